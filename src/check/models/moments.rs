//! The order of events within one instant.
//!
//! Operations that touch at one instant are concurrent, unless one session ran both. To express that with intervals
//! alone, the instant is subdivided: invocations come first, completions last, and a session that continues moves
//! from one operation to the next in between.

use std::collections::BTreeMap;

use crate::precedence::precedes;
use partita_kernel::Time;
use partita_load::{History, Outcome};

/// A time, and a place within that instant.
pub(super) type Slot = (Time, u32);

/// The latest possible slot.
pub(super) const NEVER: Slot = (Time::MAX, u32::MAX);

/// The moments at which operations begin and end.
#[derive(Default)]
pub(super) struct Moments {
    /// The start and end positions, within their instants, of the operations that a session runs back to back.
    places: BTreeMap<usize, [u32; 2]>,
    /// Whether several sessions continue at one instant. Their true order is unknown, so that of the history is used.
    pub(super) are_guessed: bool,
}

/// The default positions: first within the instant of invocation, and last within that of completion.
const WHOLE: [u32; 2] = [0, u32::MAX];

impl Moments {
    /// Computes the moments of these operations, which are in invocation order.
    pub(super) fn new(history: &History, operations: &[usize]) -> Self {
        let mut moments = Self::default();
        // Each session's latest operation or drain; and for each instant, the first session that continues at it and
        // the last position used.
        let mut latest: BTreeMap<u64, Vec<usize>> = BTreeMap::new();
        let mut going_on: BTreeMap<Time, (u64, u32)> = BTreeMap::new();
        for &index in operations {
            let operation = &history.operations[index];
            if matches!(operation.outcome, Outcome::Fail(_)) {
                continue;
            }
            let latest = latest.entry(operation.session).or_default();
            let before = latest.last().map(|&before| (before, &history.operations[before]));
            match before {
                Some((before, other)) if other.is_in_series_with(operation) => {
                    moments.places.insert(index, moments.places_of(before));
                }
                Some((_, other)) if other.completed == operation.invoked && precedes(other, operation) => {
                    let (session, place) = going_on.entry(operation.invoked).or_insert((operation.session, 0));
                    moments.are_guessed |= *session != operation.session;
                    *place += 2;
                    for before in latest.drain(..) {
                        moments.places.entry(before).or_insert(WHOLE)[1] = *place - 1;
                    }
                    moments.places.insert(index, [*place, WHOLE[1]]);
                }
                _ => latest.clear(),
            }
            latest.push(index);
        }
        moments
    }

    fn places_of(&self, operation: usize) -> [u32; 2] {
        self.places.get(&operation).copied().unwrap_or(WHOLE)
    }

    /// Returns the slot at which an operation begins.
    pub(super) fn beginning(&self, history: &History, operation: usize) -> Slot {
        (history.operations[operation].invoked, self.places_of(operation)[0])
    }

    /// Returns the slot by which an operation must have taken effect.
    pub(super) fn end(&self, history: &History, operation: usize) -> Slot {
        let at = &history.operations[operation];
        match at.outcome {
            Outcome::Info(_) => NEVER,
            _ => (at.completed, self.places_of(operation)[1]),
        }
    }
}
