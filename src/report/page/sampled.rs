//! The choice of the requests that the picture of a run shows in motion.

use std::collections::BTreeSet;

use serde_json::Value;

use partita_kernel::Gather;
use partita_scenario::Run;

/// A run with at most this many operations shows them all.
pub(super) const COUNTABLE: usize = 24;

/// The run is cut into this many stretches, and each gets a request if nothing else happens in it.
const STRETCHES: u64 = 6;

/// The limits on the faults that get sampled requests, on the clients sampled at one instant, and on the concurrent
/// requests shown with each.
const FAULTS: usize = 4;
const CLIENTS: usize = 2;
const COMPANIONS: usize = 2;

/// Returns places in `shown`, the most important first: the operations of the `moments`, then the next ones of each client after
/// some instants. These are chosen by their start alone, so their outcomes are a fair sample.
pub(super) fn sampled(run: &Run, warm_up: u64, shown: &[usize], moments: &[Value]) -> Vec<usize> {
    let operations = run.load_operations();
    let loaded = shown.partition_point(|&index| index < operations.len());
    let operation = |place: usize| &operations[shown[place]];
    let of_moments = moments.iter().map(|moment| &moment["chosen"]).filter(|chosen| chosen["kind"] == "operation");
    let mut places: Vec<usize> = of_moments.filter_map(|chosen| chosen["index"].as_u64()?.try_into().ok()).collect();
    if loaded <= COUNTABLE {
        places.extend(0..loaded);
    } else {
        let end = operation(loaded - 1).invoked.as_nanos();
        let window = run.records.trace_window;
        let begin = window.map_or(warm_up, |window| window.from.as_nanos());
        let end = window.and_then(|window| window.until).map_or(end, |until| until.as_nanos().min(end));

        let clients = run.clients().max(1);
        for (turn, instant) in instants(run, begin.min(end), end).into_iter().enumerate() {
            let next = shown[..loaded].partition_point(|&index| operations[index].intended.as_nanos() < instant);
            let soon = |&place: &usize| operation(place).invoked.as_nanos() <= instant + end / STRETCHES;
            for client in (0..CLIENTS.min(clients)).map(|offset| (turn * CLIENTS + offset) % clients) {
                let is_own = |&place: &usize| operation(place).client as usize == client;
                let Some(first) = (next..loaded).take_while(soon).find(is_own) else { continue };
                let overlaps = |&place: &usize| operation(place).invoked < operation(first).completed;
                places.push(first);
                places.extend((first + 1..loaded).take_while(overlaps).take(COMPANIONS));
            }
        }
    }
    let mut left: BTreeSet<usize> = places.iter().copied().gather();
    places.retain(|place| left.remove(place));
    places
}

/// Returns the beginning; the start, middle and end of the first faults; and instants in the gaps between them.
fn instants(run: &Run, begin: u64, end: u64) -> Vec<u64> {
    let mut instants = vec![begin];
    for fault in run.faults.iter().filter(|fault| fault.started).take(FAULTS) {
        let from = fault.start.map_or(begin, |start| start.as_nanos().max(begin));
        let to = fault.end.map_or(end, |end| end.as_nanos()).min(end).max(from);
        instants.extend([from, from.midpoint(to)].into_iter().chain((to < end).then_some(to)));
    }
    instants.extend(instants.get(1).map(|&fault| begin.midpoint(fault)));
    let stretch = (end - begin) / STRETCHES;
    for instant in (1..STRETCHES).map(|number| begin + number * stretch) {
        if instants.iter().all(|known| known.abs_diff(instant) > stretch / 2) {
            instants.push(instant);
        }
    }
    instants
}
