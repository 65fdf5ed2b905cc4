//! Gathers the observations of a finished run for the judge of an expectation, and makes a check of its result.

use std::cell::OnceCell;

use partita_call::refusal_counts;
use partita_check::{Check, Subject};

use crate::explain::cause::Explainer;
use crate::model::hypothesis::Clause;
use crate::model::observations::{BatchProgress, Judge, Observations};
use crate::model::scenario::Scenario;
use crate::observe::endpoints::CallerFilter;
use crate::observe::finished::FinishedRun;
use crate::observe::load::Named;

/// Lets a judge assess the observations of the subject of a clause.
pub(crate) fn check(
    run: &FinishedRun<'_>,
    explainer: Option<&Explainer<'_>>,
    clause: &Clause,
    judge: &dyn Judge,
) -> Check {
    let FinishedRun { scenario, recording, windows, figures, simulation, batches, .. } = run;
    let (Clause { phase, subject, what, .. }, whole) = (clause, &recording.history);
    let (callers, suffix) = (CallerFilter::of(scenario, clause), clause.suffix());
    let name = subject.as_ref().map(|subject| subject.value.clone());
    let full_name = suffix.trim_start_matches(':').to_owned();
    let subject = match callers.named {
        Some(Named::Service(_) | Named::Shard(..)) => Subject::Service(full_name),
        None if callers.endpoint.is_none() => Subject::Run,
        // An endpoint of all clients has no figures.
        None => Subject::Client(format!("/{full_name}")),
        Some(Named::Client(_)) => Subject::Client(full_name),
    };
    let own = OnceCell::new();
    let own = || own.get_or_init(|| callers.history(scenario, recording, simulation)).as_ref();
    let history = || own().map_or(whole, |(history, _)| history);
    let counts = declared_counts(scenario);
    let load = run.load_in(*phase);
    let explain_batch = |job: &BatchProgress<'_>| {
        let check = format!("{}{suffix}", what.name);
        explainer?.explain_batch(check, job.client, load)
    };
    let observations = Observations {
        subject,
        phase: *phase,
        windows,
        history: &history,
        figures,
        counts: &counts,
        batches,
        explain_batch: &explain_batch,
        largest_lag: &|| load.largest_lag_among(callers.named),
    };
    let assessment = judge.judge(&observations);
    let needs_all_operations = assessment.needs_all_operations;
    let mut check = assessment.into_check(&what.name, *phase, judge.expected());
    if !check.operations.is_empty() {
        check.operations.retain(|&operation| operation < history().operations.len());
        own().into_iter().for_each(|(_, places)| check.moved_to(places));
    }
    check.name += &suffix;
    check.service = name.filter(|_| matches!(callers.named, Some(Named::Service(_))));
    if let Some(explainer) = explainer.filter(|_| needs_all_operations) {
        explainer.note_cause(check.name.clone(), format!("too little of {} operations", whole.operations.len()));
    }
    check
}

/// Returns the counts that clients and services may have, also with the settings that faults give them.
fn declared_counts(scenario: &Scenario) -> Vec<(Subject, &str)> {
    let mut counts = Vec::new();
    for service in &scenario.services {
        let names =
            std::iter::once(&service.what).chain(&service.others).flat_map(|what| what.declaration().counts());
        counts.extend(names.map(|name| (Subject::Service(service.name.clone()), name.as_str())));
    }
    for client in &scenario.clients {
        let names =
            client.written.guarded.iter().flat_map(|(guards, balance)| refusal_counts(guards, &balance.common));
        counts.extend(names.map(|name| (Subject::Client(client.name.clone()), name)));
    }
    counts
}
