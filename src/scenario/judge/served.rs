//! The population of `availability` and `latency`: all that the callers wanted, whether or not it was sent.

use std::collections::BTreeSet;

use partita_check::finding::{Omission, Text, UnservedDemand, text};
use partita_check::{Phase, by_number};
use partita_kernel::Span;
use partita_load::{Arrivals, History, Operation, UnstartedOperation, Workload};

use crate::judge::stalls::suppressed_operations;
use crate::model::scenario::ClientSpec;
use crate::observe::endpoints::CallerFilter;
use crate::observe::finished::FinishedRun;
use crate::observe::load::Named;
use crate::observe::{demand, hops};

/// The demand of some callers in a phase.
pub(crate) struct Demand {
    /// The operations and their indices in the run's history; `None` stands for that whole history.
    pub(crate) history: Option<(History, Vec<Option<usize>>)>,
    pub(crate) unserved: UnservedDemand,
}

/// Returns the demand of the callers. `limit` is that of a latency: an operation that has waited longer for a session is late.
pub(crate) fn demand_of(run: &FinishedRun<'_>, callers: CallerFilter, phase: Phase, limit: Span) -> Demand {
    let FinishedRun { scenario, recording, simulation, windows, .. } = run;
    let is_meant = |it: &&UnstartedOperation| {
        windows.contains(phase, it.planned.at) && callers.contains_unstarted(scenario, recording, it)
    };
    let unstarted = recording.unstarted().iter().filter(is_meant);
    let suppressed = |history: &History, is_counted: &dyn Fn(&Operation) -> bool| {
        let due = history.operations.iter().filter(|it| windows.contains(phase, it.intended) && is_counted(it));
        suppressed_operations(due.collect(), &run.load_in(phase).window(), limit)
    };
    let Some(Named::Service(service)) = callers.named else {
        let is_late = |it: &&UnstartedOperation| it.waited > demand::timeout_of(scenario, it).min(limit);
        let history = callers.history(scenario, recording, simulation);
        let judged = history.as_ref().map_or(&recording.history, |(history, _)| history);
        let unserved = UnservedDemand {
            never_started: unstarted.clone().filter(is_late).count() as u64,
            left_out: without_session(unstarted.filter(|it| !is_late(it))).into(),
            suppressed: suppressed(judged, &|it| {
                scenario.clients.get(it.client as usize).is_some_and(is_closed_loop)
            }),
            is_of_service: false,
        };
        return Demand { history, unserved };
    };
    let calls = demand::of_services(scenario, service, simulation, callers.of_calls(scenario, service));
    let (History { clients, operations }, mut held_back, mut places) =
        (&recording.history, calls.held_back, Vec::new());
    for index in (0..operations.len()).filter(|&index| callers.contains(scenario, recording, &operations[index])) {
        match demand::own_limit_of(recording, index) {
            Some(guard) => held_back.push((operations[index].intended, guard)),
            None => places.push(index),
        }
    }
    held_back.retain(|&(at, _)| windows.contains(phase, at));
    let own =
        History { clients: clients.clone(), operations: places.iter().map(|&it| operations[it].clone()).collect() };
    // The sessions of a client are a limit of its own, like its bulkhead.
    let left_out = std::iter::once(own_limits(held_back.iter().map(|(_, guard)| guard.as_str())));
    let left_out = left_out.chain(without_session(unstarted)).collect();
    let (history, places) = hops::with_calls(own, &places, calls.history);
    let suppressed = suppressed(&history, &|_| true);
    Demand {
        history: Some((history, places)),
        unserved: UnservedDemand { never_started: 0, left_out, suppressed, is_of_service: true },
    }
}

/// Whether a client sends less while its operations take long. A batch job sends its remaining items later.
const fn is_closed_loop(client: &ClientSpec) -> bool {
    let Workload::Generated(generated) = &client.written.workload else { return false };
    matches!(generated.arrivals, Arrivals::ClosedLoop { .. }) && client.written.batch.is_none()
}

/// Describes the requests that limits of their callers held back, from the name of the guard of each.
fn own_limits<'g>(guards: impl ExactSizeIterator<Item = &'g str>) -> Omission {
    let count = guards.len() as u64;
    let mut names = BTreeSet::new();
    guards.for_each(|guard| _ = names.insert(guard));
    let words =
        text!("{} that the caller's own {} held back", Text::count(count, "request"), Text::join(names, " or "));
    Omission { reason: "own_limit", count, words, could_change_verdict: false }
}

fn without_session<'r>(unstarted: impl Iterator<Item = &'r UnstartedOperation> + Clone) -> [Omission; 2] {
    let count =
        |is_client_down: bool| unstarted.clone().filter(|it| it.is_client_down == is_client_down).count() as u64;
    let omission = |reason, count, words| Omission { reason, count, words, could_change_verdict: false };
    let (waiting, down) = (count(false), count(true));
    let operations = |count| Text::count(count, "operation");
    [
        omission("no_session", waiting, text!("{} that still waited for a session at the end", operations(waiting))),
        omission(
            "client_down",
            down,
            text!(
                "{} that never started, because {} client was down",
                operations(down),
                by_number(down, "its", "their")
            ),
        ),
    ]
}
