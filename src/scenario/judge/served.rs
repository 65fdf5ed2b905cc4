//! The population of `availability` and `latency`: all that the callers wanted, whether or not it was sent.

use std::borrow::Cow;
use std::collections::BTreeSet;

use partita_check::finding::{Omission, Reason, Text, UnservedDemand, text};
use partita_check::{Expectation, Phase, Windows, by_number};
use partita_host::CallId;
use partita_kernel::{Span, Time};
use partita_load::{History, Operation, UnstartedOperation};

use crate::judge::stalls::{OfferedLoad, Sample};
use crate::model::scenario::{ClientSpec, Scenario};
use crate::observe::endpoints::CallerFilter;
use crate::observe::finished::FinishedRun;
use crate::observe::load::{LoadWindow, Named};
use crate::observe::{demand, hops};

/// The demand of some callers in a phase.
pub(crate) struct Demand {
    /// The operations and their indices in the run's history; `None` stands for that whole history.
    pub(crate) history: Option<(History, Vec<Option<usize>>)>,
    pub(crate) unserved: UnservedDemand,
}

/// Returns the windows in which the requests of some callers count. The calls to a service count however long after the load they
/// are made.
pub(super) fn windows_of_calls<'w>(
    load: LoadWindow<'_>,
    callers: CallerFilter,
    windows: &'w Windows,
    phase: Phase,
) -> Cow<'w, Windows> {
    let later = callers.named.and_then(|named| Some(load.after_load(*load.nodes(Some(named)).first()?)));
    match later {
        Some(later) if !later.is_empty() => Cow::Owned(windows.prolonged(phase, later.end)),
        _ => Cow::Borrowed(windows),
    }
}

/// Returns the requests of some callers that an expectation judges.
pub(super) fn demand_for(load: LoadWindow<'_>, callers: CallerFilter, expectation: &Expectation) -> Demand {
    match *expectation {
        Expectation::Availability { .. } => demand_of(load, callers, Span::MAX),
        Expectation::Latency { at_most, .. } => demand_of(load, callers, at_most),
        _ => {
            let history = callers.history(load.run.scenario, &load.run.recording, load.simulation());
            Demand { history, unserved: UnservedDemand::default() }
        }
    }
}

/// Returns the demand of the callers. `limit` is that of a latency: an operation that has waited longer for a session is late.
pub(crate) fn demand_of(load: LoadWindow<'_>, callers: CallerFilter, limit: Span) -> Demand {
    let FinishedRun { scenario, recording, .. } = load.run;
    let simulation = load.simulation();
    let is_meant =
        |it: &&UnstartedOperation| load.counts(it.planned.at) && callers.contains_unstarted(scenario, recording, it);
    let unstarted = recording.unstarted().iter().filter(is_meant);
    let window = load.time_of_arrivals();

    // A stall that has begun before a window also holds back the operations within it.
    let starts: Vec<_> = window.iter().map(|part| part.start).collect();
    let stalls_next_window = |it: &Operation| {
        let next = starts.get(starts.partition_point(|&start| start <= it.intended));
        next.zip(sample(it, limit).excess).is_some_and(|(&start, excess)| start < it.intended + excess)
    };
    let is_sampled = |it: &&Operation| load.counts(it.intended) || stalls_next_window(it);

    let Some(Named::Service(service)) = callers.named else {
        let is_late = |it: &&UnstartedOperation| it.waited > demand::timeout_of(scenario, it).min(limit);
        let history = callers.history(scenario, recording, simulation);
        let judged = history.as_ref().map_or(&recording.history, |(history, _)| history);
        let is_of_loop =
            |it: &&Operation| scenario.clients.get(it.client as usize).is_some_and(ClientSpec::is_closed_loop);
        let samples = judged.operations.iter().filter(is_of_loop).filter(is_sampled).map(|it| sample(it, limit));
        let unserved = UnservedDemand {
            never_started: unstarted.clone().filter(is_late).count() as u64,
            left_out: without_session(unstarted.filter(|it| !is_late(it))).into(),
            suppressed: OfferedLoad { window, arrivals: None }.suppressed_operations(samples.collect()),
            is_of_closed_loop: true,
            is_of_service: false,
        };
        return Demand { history, unserved };
    };
    let calls = demand::of_services(scenario, service, simulation, callers.of_calls(scenario, service));
    let (History { clients, operations }, mut held_back, mut places) =
        (&recording.history, calls.held_back, Vec::new());
    let of_load = 0..operations.len() - load.run.final_reads;
    for index in of_load.filter(|&index| callers.contains(scenario, recording, &operations[index])) {
        match demand::own_limit_of(recording, index) {
            Some(guard) => held_back.push((operations[index].intended, guard)),
            None => places.push(index),
        }
    }
    let replica = load.run.reach.replicas(service)[0];
    held_back.retain(|&(at, _)| load.counts_at(replica, at));
    let own =
        History { clients: clients.clone(), operations: places.iter().map(|&it| operations[it].clone()).collect() };
    // The sessions of a client are a limit of its own, like its bulkhead.
    let left_out = std::iter::once(own_limits(held_back.iter().map(|(_, guard)| guard.as_str())));
    let left_out = left_out.chain(without_session(unstarted)).collect();
    let (history, places) = hops::with_calls(own, &places, calls.history);
    let samples =
        history.operations.iter().zip(&places).filter(|(it, _)| is_sampled(it)).map(|(operation, place)| {
            // Attempts with one idempotency key are one operation, which stalled until the last of them was answered.
            let first_call = simulation.exchange(CallId::from_number(operation.number)).filter(|_| place.is_none());
            let was_repeated = first_call.is_some_and(|call| call.answered.is_none());
            sample(operation, if was_repeated { Span::ZERO } else { limit })
        });
    let samples: Vec<_> = samples.collect();
    let suppressed = match samples.iter().any(|sample| sample.excess.is_some()) {
        true => OfferedLoad { window, arrivals: open_arrivals(load, service) }.suppressed_operations(samples),
        false => None,
    };
    Demand {
        history: Some((history, places)),
        unserved: UnservedDemand {
            never_started: 0,
            left_out,
            suppressed,
            is_of_closed_loop: has_closed_loop_in_front(scenario, service),
            is_of_service: true,
        },
    }
}

fn sample(operation: &Operation, limit: Span) -> Sample {
    let lasted = operation.completed.since(operation.intended);
    let excess =
        if operation.outcome.is_answered() { (lasted > limit).then(|| lasted - limit) } else { Some(lasted) };
    Sample { due: operation.intended, excess }
}

/// Returns the times at which the operations of the clients in front of a service were due, unless one of those is a closed loop.
fn open_arrivals(load: LoadWindow<'_>, service: usize) -> Option<Vec<Time>> {
    let FinishedRun { scenario, recording, .. } = load.run;
    let is_in_front: Vec<bool> =
        scenario.clients.iter().map(|it| scenario.routes.leads_to(it.service, service)).collect();
    if has_closed_loop_in_front(scenario, service) {
        return None;
    }
    let started = recording.history.operations.iter().map(|it| (it.client, it.intended));
    let all = started.chain(recording.unstarted().iter().map(|it| (it.client, it.planned.at)));
    let meant = all.filter(|&(client, at)| is_in_front.get(client as usize) == Some(&true) && load.counts(at));
    let mut arrivals: Vec<_> = meant.map(|(_, at)| at).collect();
    arrivals.sort_unstable();
    Some(arrivals)
}

fn has_closed_loop_in_front(scenario: &Scenario, service: usize) -> bool {
    scenario.clients.iter().any(|client| client.is_closed_loop() && scenario.routes.leads_to(client.service, service))
}

/// Describes the requests that limits of their callers held back, from the name of the guard of each.
fn own_limits<'g>(guards: impl ExactSizeIterator<Item = &'g str>) -> Omission {
    let count = guards.len() as u64;
    let mut names = BTreeSet::new();
    guards.for_each(|guard| _ = names.insert(guard));
    let words =
        text!("{} that the caller's own {} held back", Text::count(count, "request"), Text::join(names, " or "));
    Omission { reason: Reason::OwnLimit, count, words, could_change_verdict: false }
}

fn without_session<'r>(unstarted: impl Iterator<Item = &'r UnstartedOperation> + Clone) -> [Omission; 2] {
    let count =
        |is_client_down: bool| unstarted.clone().filter(|it| it.is_client_down == is_client_down).count() as u64;
    let omission = |reason, count, words| Omission { reason, count, words, could_change_verdict: false };
    let (waiting, down) = (count(false), count(true));
    let operations = |count| Text::count(count, "operation");
    [
        omission(
            Reason::NoSession,
            waiting,
            text!("{} that still waited for a session at the end", operations(waiting)),
        ),
        omission(
            Reason::ClientDown,
            down,
            text!(
                "{} that never started, because {} client was down",
                operations(down),
                by_number(down, "its", "their")
            ),
        ),
    ]
}
