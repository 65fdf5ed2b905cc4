//! Writes that lost to older ones because the clocks that order them disagree.

use partita_host::{Request, Simulation, Stamp};
use partita_load::History;

use crate::explain::facts::writes::{ClockInversion, ClockReading};
use crate::observe::evidence::ServiceEvidence;

/// The largest number of writes whose clock readings are looked up.
const MOST: usize = 8;

/// Finds the clock inversions among the first few `operations`, which are indices into the service's history.
pub(crate) fn clock_inversions(service: &ServiceEvidence<'_>, operations: &[usize]) -> Vec<ClockInversion> {
    if service.simulation.stamps().is_empty() {
        return Vec::new();
    }
    let inversion = |&write: &usize| {
        let (older, newer) = inverted_readings(service.history(), service.simulation, write)?;
        let write = service.own().places.as_ref().map_or(Some(write), |places| places[write]);
        Some(ClockInversion { write, older, newer })
    };
    operations.iter().take(MOST).filter_map(inversion).collect()
}

/// Returns the clock readings of the older write that won and of the given write, in that order.
fn inverted_readings(
    history: &History,
    simulation: &Simulation,
    write: usize,
) -> Option<(ClockReading, ClockReading)> {
    let operation = history.operations.get(write)?;
    let Request::Write { key, value } = &operation.request else { return None };
    let of_key = || simulation.stamps().iter().filter(|stamp| stamp.key == *key);
    // A write that was resent has more than one timestamp.
    let sent =
        |stamp: &&Stamp| (operation.invoked..=operation.completed).contains(&stamp.at) && stamp.value == *value;
    let mine = of_key().filter(sent).max_by_key(|stamp| stamp.reading)?;
    let earlier = of_key().filter(|stamp| stamp.at < operation.invoked && stamp.reading > mine.reading);
    let winner = earlier.max_by_key(|stamp| stamp.reading)?;
    let older = history.operations.iter().find(|known| {
        matches!(&known.request, Request::Write { key, value } if (key, value) == (&winner.key, &winner.value))
            && (known.invoked..=known.completed).contains(&winner.at)
    })?;
    let reading = |stamp: &Stamp, write| ClockReading {
        node: simulation.name(stamp.node).to_owned(),
        nanos: stamp.reading,
        write: history.id(write),
    };
    Some((reading(winner, older), reading(mine, operation)))
}
