//! Gathers the observations of a finished run for the judge of an expectation.

use std::cell::OnceCell;

use partita_call::refusal_counts;
use partita_check::finding::FindingSubject;
use partita_check::{Phase, Subject, Windows};

use crate::judge::lead::{Judged, Lead};
use crate::model::hypothesis::Clause;
use crate::model::observations::{Assessment, Judge, Observations};
use crate::model::scenario::Scenario;
use crate::observe::endpoints::CallerFilter;
use crate::observe::evidence::ServiceEvidence;
use crate::observe::finished::FinishedRun;
use crate::observe::load::{LoadWindow, Named};

/// Runs a judge on the observations of a clause's subject.
pub(crate) fn assess(
    load: LoadWindow<'_>,
    windows: &Windows,
    services: &[ServiceEvidence<'_>],
    clause: &Clause,
    judge: &dyn Judge,
) -> Judged {
    let run = load.run;
    let FinishedRun { scenario, recording, batches, .. } = run;
    let (Clause { phase, what, .. }, whole) = (clause, &recording.history);
    let callers = CallerFilter::of(scenario, clause);
    let full_name = clause.subject_name().unwrap_or_default();
    let subject = match callers.named {
        Some(Named::Service(_) | Named::Shard(..)) => Subject::Service(full_name),
        None if callers.endpoint.is_none() => Subject::Run,
        // No figures exist for an endpoint across all clients.
        None => Subject::Client(format!("/{full_name}")),
        Some(Named::Client(_)) => Subject::Client(full_name),
    };
    let own = OnceCell::new();
    let own = || own.get_or_init(|| callers.history(scenario, recording, run.worked_simulation())).as_ref();
    let history = || own().map_or(whole, |(history, _)| history);
    let counts = declared_counts(scenario);

    // A bound on an average is also judged for the time with load alone.
    let is_whole_run = windows.of(Phase::Always) == run.windows.of(Phase::Always);
    let of_part = OnceCell::new();
    let figures = || {
        if is_whole_run { run.figures(services) } else { &of_part.get_or_init(|| run.figures_in(&load, windows))[..] }
    };

    let observations = Observations {
        subject,
        phase: *phase,
        windows,
        history: &history,
        figures: &figures,
        counts: &counts,
        batches,
        largest_lag: &|| load.largest_lag_among(callers.named),
        simulation: run.settled_simulation(),
    };
    let Assessment { mut finding, suspect } = judge.judge(&observations);
    if !finding.witness.operations.is_empty() {
        // A user's judge may name operations that do not exist.
        finding.witness.operations.retain(|&operation| operation < history().operations.len());
        if let Some((_, places)) = own() {
            finding = finding.renumbered(places);
        }
    }
    let finding = finding.of_check(&what.name, *phase, judge.expected()).about(subject_of(clause, callers));
    Judged { finding, lead: suspect.map(|suspect| Lead::Assessment(suspect, callers)) }
}

/// Returns the subject of the finding on a clause that is about these callers.
pub(crate) fn subject_of(clause: &Clause, callers: CallerFilter) -> FindingSubject {
    let service = clause.subject.as_ref().filter(|_| matches!(callers.named, Some(Named::Service(_))));
    FindingSubject { name: clause.subject_name(), service: service.map(|service| service.value.clone()) }
}

/// Returns the counters that clients and services may report, including under settings that faults apply.
fn declared_counts(scenario: &Scenario) -> Vec<(Subject, &str)> {
    let mut counts = Vec::new();
    for service in &scenario.services {
        let names = std::iter::once(&service.what).chain(&service.others).flat_map(|what| &what.declaration().counts);
        counts.extend(names.map(|name| (Subject::Service(service.name.clone()), name.as_str())));
    }
    for client in &scenario.clients {
        let names = client.written.guarded.iter().flat_map(|(guards, balance)| refusal_counts(guards, balance));
        counts.extend(names.map(|name| (Subject::Client(client.name.clone()), name)));
    }
    counts
}
