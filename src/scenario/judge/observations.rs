//! Gathers the observations of a finished run for the judge of an expectation.

use std::cell::OnceCell;
use std::ops::Range;

use partita_call::refusal_counts;
use partita_check::finding::FindingSubject;
use partita_check::{Subject, Windows};
use partita_host::NodeId;
use partita_kernel::Time;

use crate::judge::lead::{Judged, Lead};
use crate::model::hypothesis::Clause;
use crate::model::indices::ServiceIndex;
use crate::model::observations::{Assessment, DEAD_LETTERS, Judge, Observations};
use crate::model::scenario::Scenario;
use crate::observe::endpoints::CallerFilter;
use crate::observe::finished::FinishedRun;
use crate::observe::load::{LoadWindow, Named};
use crate::run::epilogue::Moment;

/// Runs a judge on the observations of a clause's subject.
pub(crate) fn assess(run: &FinishedRun<'_>, clause: &Clause, judge: &dyn Judge, windows: &Windows) -> Judged {
    let FinishedRun { scenario, recording, simulation, batches, .. } = run;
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
    let own = || own.get_or_init(|| callers.history(scenario, recording, simulation)).as_ref();
    let history = || own().map_or(whole, |(history, _)| history);
    let counts = declared_counts(scenario);
    let load = LoadWindow { run, intervals: windows.of(*phase) };
    let observations = Observations {
        subject,
        phase: *phase,
        windows,
        history: &history,
        figures: run.figures(),
        counts: &counts,
        batches,
        largest_lag: &|| load.largest_lag_among(callers.named),
        later_dead_letters: &|| later_dead_letters(run, &load.nodes(callers.named)),
        simulation,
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

/// Counts the dead letters of some replicas since the final reads began, and the messages that they hold in the last state if those
/// have a limit of deliveries.
fn later_dead_letters(run: &FinishedRun<'_>, nodes: &[NodeId]) -> u64 {
    let counts =
        run.latest_simulation().counts().filter(|(node, name, _)| *name == DEAD_LETTERS && nodes.contains(node));
    let all: u64 = counts.map(|(.., count)| count).sum();

    let until_final_reads = [Range { start: Time::ZERO, end: run.final_reads_start }];
    let earlier =
        nodes.iter().filter_map(|&node| run.simulation.counts_in(node, &until_final_reads).remove(DEAD_LETTERS));

    let services = run.scenario.services.iter().enumerate();
    let queues = services.filter(|(_, service)| service.what.declaration().max_deliveries().is_some());
    let held = queues.filter_map(|(place, _)| {
        let replicas = run.ending.state(Moment::Last).replicas(ServiceIndex(place)).iter();
        replicas.filter(|replica| nodes.contains(&replica.node)).map(|replica| replica.held.len() as u64).max()
    });
    all.saturating_sub(earlier.sum()) + held.sum::<u64>()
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
