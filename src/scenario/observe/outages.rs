//! The figures that operators ask for first: the longest outage, and the time to recover.

use partita_check::{Figure, Quantity, Subject};
use partita_fault::FaultReport;
use partita_kernel::{Arrange, Span, Time};
use partita_load::Operation;

use crate::model::scenario::Scenario;
use crate::observe::demand;
use crate::observe::finished::{FinishedRun, start_of_recovery};
use crate::observe::outage_scan::{Demand, OutageScan, OutageScans};

/// A run has not recovered if an operation that was wanted within this time before the last one is affected.
pub(crate) const LAST_STRETCH: Span = Span::from_secs(1);

/// An operation that is open when the last fault ends has been held up by it if it takes this much longer than any answer before
/// the faults.
const HELD_UP: Span = Span::from_secs(1);

pub(crate) fn start_of_faults(faults: &[FaultReport]) -> Time {
    faults.iter().filter_map(|fault| fault.start).min().unwrap_or(Time::MAX)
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
    let mut demands: Vec<_> = operations.map(Demand::of).collect();
    demands.arrange_by_key(|demand| demand.due);

    let mut scan = OutageScan::new(Time::ZERO + run.scenario.warm_up);
    demands.into_iter().for_each(|demand| scan.add(demand));
    scan.finish()
}

/// Returns the latency above which the faults have held an operation up.
pub(crate) fn too_slow(operations: &[Operation], first_fault: Time) -> Span {
    let before = operations.iter().filter(|it| it.completed < first_fault && it.outcome.is_answered());
    before.map(Operation::latency).max().unwrap_or_default() + HELD_UP
}

/// Returns the figures of all clients together, and of each.
pub(crate) fn figures(run: &FinishedRun<'_>) -> Vec<Figure> {
    let FinishedRun { scenario, recording, .. } = run;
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
    let start = Time::ZERO + scenario.warm_up;
    let mut all: Vec<u32> = (0..(operations.len() + overdue.len()) as u32).collect();
    all.retain(|index| (demand(index).client as usize) < scenario.clients.len());
    all.arrange_by_key(|index| demand(index).due);

    let mut scans = run.folded_outages.clone().unwrap_or_else(|| OutageScans::new(scenario));
    let scanned_until = recording.folded().until();
    all.iter().map(demand).filter(|it| it.due >= scanned_until).for_each(|it| scans.add(it));

    // The subjects are in the order of the scans. A single client has no subject of its own.
    let mut by_subject = vec![Vec::new(); scans.by_subject.len()];
    let healed = end_of_faults(run);
    if healed.is_some() {
        all.retain(|index| demand(index).end >= start);
        for index in &all {
            by_subject.get_mut(1 + demand(index).client as usize).into_iter().for_each(|own| own.push(*index));
        }
        by_subject[0] = all;
    }

    let too_slow = too_slow(operations, start_of_faults(&run.faults));
    let mut measured = Vec::new();
    for (scans, indices) in scans.by_subject.into_iter().zip(&by_subject) {
        let [of_all, of_writes] =
            scans.map(|scan| scan.finish().map_or(Quantity::Nothing, |(from, to)| Quantity::Time(to.since(from))));
        let recovery = healed.map(|healed| recovered_after(scenario, indices.iter().map(demand), too_slow, healed));
        measured.push([of_all, of_writes, recovery.unwrap_or(Quantity::Nothing)]);
    }

    let of_clients = (1..)
        .zip(&scenario.clients)
        .map(|(place, client)| (Subject::Client(client.name.clone()), *measured.get(place).unwrap_or(&measured[0])));
    let named = |(subject, quantities): (Subject, [Quantity; 3])| {
        let names = ["longest_outage", "longest_write_outage", "recovered_after"].into_iter().zip(quantities);
        names.map(move |(name, quantity)| Figure { name, subject: subject.clone(), quantity })
    };
    std::iter::once((Subject::Run, measured[0])).chain(of_clients).flat_map(named).collect()
}

/// Returns the time from the end of the last fault until the last failure, or the last answer that the faults have held up.
fn recovered_after(
    scenario: &Scenario,
    demands: impl Iterator<Item = Demand> + Clone,
    too_slow: Span,
    healed: Time,
) -> Quantity {
    // A closed loop would have sent further operations for as long as this one was open.
    let wanted_until = |it: Demand| match scenario.clients[it.client as usize].is_closed_loop() {
        true => it.end.min(Time::ZERO + scenario.duration),
        false => it.due,
    };
    let last_wanted = demands.clone().map(wanted_until).max().unwrap_or(Time::ZERO);
    if last_wanted <= healed {
        return Quantity::Nothing;
    }

    let affected = demands.filter(|it| !it.is_answered || it.due <= healed && it.end.since(it.due) > too_slow);
    if affected.clone().any(|it| wanted_until(it) + LAST_STRETCH > last_wanted) {
        // So soon after the fault, a failure says nothing about the recovery.
        return if healed + LAST_STRETCH <= last_wanted { Quantity::Never } else { Quantity::Nothing };
    }
    Quantity::Time(affected.map(|it| it.end.since(healed)).max().unwrap_or_default())
}
