//! The figures that operators ask for first: the longest outage, and the time to recover.

use partita_check::{Figure, Quantity, Subject};
use partita_fault::FaultReport;
use partita_kernel::{Arrange, Span, Time};
use partita_load::Operation;

use crate::observe::demand;
use crate::observe::finished::{FinishedRun, start_of_recovery};

/// A run has not recovered if an operation fails within this time before the end of its load.
pub(crate) const LAST_STRETCH: Span = Span::from_secs(1);

/// An operation that is open when the last fault ends has been held up by it if it takes this much longer than any answer before
/// the faults.
const HELD_UP: Span = Span::from_secs(1);

/// An operation of a client. One that never got a session ends when its wait ended.
#[derive(Clone, Copy)]
struct Demand {
    client: u32,
    is_write: bool,
    due: Time,
    end: Time,
    is_answered: bool,
}

impl Demand {
    fn of(operation: &Operation) -> Self {
        Self {
            client: operation.client,
            is_write: !operation.request.is_read(),
            due: operation.intended,
            end: operation.completed,
            is_answered: operation.outcome.is_answered(),
        }
    }
}

/// Returns the time from which a recovery is measured.
pub(crate) fn end_of_faults(run: &FinishedRun<'_>) -> Option<Time> {
    let end_of = |fault: &FaultReport| fault.started.then(|| start_of_recovery(fault));
    // A muted fault must not hide a slow recovery from an earlier one.
    run.unmuted_faults().filter_map(end_of).max().or_else(|| run.faults.iter().filter_map(end_of).max())
}

/// Returns the interval of the longest outage that these operations saw.
pub(crate) fn longest_among<'a>(
    run: &FinishedRun<'_>,
    operations: impl Iterator<Item = &'a Operation>,
) -> Option<(Time, Time)> {
    let start = Time::ZERO + run.scenario.warm_up;
    let mut demands: Vec<_> = operations.map(Demand::of).filter(|demand| demand.end >= start).collect();
    demands.arrange_by_key(|demand| demand.due);
    longest_outage(demands.into_iter(), start, Time::ZERO + run.scenario.duration)
}

/// Returns the figures of all clients together, and of each.
pub(crate) fn figures(run: &FinishedRun<'_>) -> Vec<Figure> {
    let FinishedRun { scenario, recording, .. } = run;
    let (start, end) = (Time::ZERO + scenario.warm_up, Time::ZERO + scenario.duration);
    let (operations, overdue) =
        (&recording.history.operations, demand::overdue(scenario, recording).collect::<Vec<_>>());
    // A long history leaves no room for a copy, so the lists below hold indices of the operations, followed by the overdue ones.
    let demand = |&index: &u32| match operations.get(index as usize) {
        Some(operation) => Demand::of(operation),
        None => {
            let it = overdue[index as usize - operations.len()];
            let (is_write, due) = (!it.planned.request.is_read(), it.planned.at);
            Demand { client: it.client, is_write, due, end: due + it.waited, is_answered: false }
        }
    };
    let mut all: Vec<u32> = (0..(operations.len() + overdue.len()) as u32).collect();
    all.retain(|index| (demand(index).client as usize) < scenario.clients.len() && demand(index).end >= start);
    all.arrange_by_key(|index| demand(index).due);
    let healed = end_of_faults(run).filter(|&healed| healed + LAST_STRETCH <= end);
    let first_start = run.faults.iter().filter_map(|fault| fault.start).min().unwrap_or(Time::MAX);
    let before =
        recording.history.operations.iter().filter(|it| it.completed < first_start && it.outcome.is_answered());
    let too_slow = before.map(|it| it.completed.since(it.intended)).max().unwrap_or_default() + HELD_UP;
    let measure = |indices: &[u32]| {
        let demands = || indices.iter().map(demand);
        let writes: Vec<_> = indices.iter().copied().filter(|index| demand(index).is_write).collect();
        let recovery = healed.map_or(Quantity::Nothing, |healed| recovered_after(demands(), too_slow, healed, end));
        let outages = [longest_outage(demands(), start, end), longest_outage(writes.iter().map(demand), start, end)];
        let [of_all, of_writes] =
            outages.map(|it| it.map_or(Quantity::Nothing, |(from, to)| Quantity::Time(to.since(from))));
        [of_all, of_writes, recovery]
    };
    let whole = measure(&all);
    let mut by_client = vec![Vec::new(); if scenario.clients.len() > 1 { scenario.clients.len() } else { 0 }];
    all.iter()
        .for_each(|&it| by_client.get_mut(demand(&it).client as usize).into_iter().for_each(|own| own.push(it)));
    let of_clients = scenario.clients.iter().enumerate().map(|(index, client)| {
        (Subject::Client(client.name.clone()), by_client.get(index).map_or(whole, |own| measure(own)))
    });
    let named = |(subject, quantities): (Subject, [Quantity; 3])| {
        let names = ["longest_outage", "longest_write_outage", "recovered_after"].into_iter().zip(quantities);
        names.map(move |(name, quantity)| Figure { name, subject: subject.clone(), quantity })
    };
    std::iter::once((Subject::Run, whole)).chain(of_clients).flat_map(named).collect()
}

/// Returns the longest interval from `start` on in which operations were due and none was answered. An outage begins with an answer
/// that leaves another operation open, or else when the next one is due. If no answer ends it, it lasts until the last failure, but
/// not beyond the `end` of the load. `demands` is sorted by due time.
fn longest_outage(
    demands: impl ExactSizeIterator<Item = Demand> + Clone,
    start: Time,
    end: Time,
) -> Option<(Time, Time)> {
    let (mut answers, mut last_end) = (Vec::with_capacity(demands.len()), None);
    for demand in demands.clone() {
        answers.extend(demand.is_answered.then_some(demand.end));
        last_end = last_end.max(Some(demand.end));
    }
    answers.sort_unstable();
    let last_end = last_end?;

    let (mut longest, mut since, mut open_until, mut rest) = ((start, start), start, Time::ZERO, demands.peekable());
    for until in answers.into_iter().chain([last_end.min(end)]) {
        while let Some(first) = rest.next_if(|first| first.due < since) {
            open_until = open_until.max(first.end);
        }
        let begin = if open_until > since { Some(since) } else { rest.peek().map(|next| next.due) };
        if let Some(begin) = begin.filter(|&begin| until.since(begin) > longest.1.since(longest.0)) {
            longest = (begin, until);
        }
        since = since.max(until);
    }
    Some(longest)
}

/// Returns the time from the end of the last fault until the last failure, or the last answer that the faults have held up.
fn recovered_after(demands: impl Iterator<Item = Demand>, too_slow: Span, healed: Time, end: Time) -> Quantity {
    let is_held_up = |it: &Demand| it.due <= healed && it.end.since(it.due) > too_slow;
    match demands.filter(|it| !it.is_answered || is_held_up(it)).map(|it| it.end).max() {
        Some(last) if last + LAST_STRETCH > end => Quantity::Never,
        last => Quantity::Time(last.filter(|&last| last > healed).map_or(Span::ZERO, |last| last.since(healed))),
    }
}
