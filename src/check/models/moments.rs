//! The order of events within one instant.
//!
//! Operations that touch at one instant are concurrent, unless they are of one session, which goes on there after the one and before the
//! other. If only the beginning and the end of each operation are known, the instant is divided: what begins there begins first, what
//! ends there ends last, and a session goes on somewhere between.

use std::collections::BTreeMap;

use crate::precedence::precedes;
use partita_kernel::Time;
use partita_load::{History, Outcome};

/// A time, and a place within that instant.
pub(super) type Slot = (Time, u32);

/// The last moment of all.
pub(super) const NEVER: Slot = (Time::MAX, u32::MAX);

/// The moments at which operations begin and end.
#[derive(Default)]
pub(super) struct Moments {
    /// The places at which operations begin and end whose session goes on at that very instant.
    places: BTreeMap<usize, [u32; 2]>,
    /// Whether several sessions go on at one instant. Which of them does so first is not known, and here it is as the history has them.
    pub(super) are_guessed: bool,
}

/// What begins at an instant begins first, and what ends there ends last.
const WHOLE: [u32; 2] = [0, u32::MAX];

impl Moments {
    /// The moments of some operations, in the order of invocation.
    pub(super) fn new(history: &History, operations: &[usize]) -> Self {
        let mut moments = Self::default();
        // Of each session its latest operation, or series of them; and who goes on at each instant, with the place where.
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

    /// When an operation begins.
    pub(super) fn beginning(&self, history: &History, operation: usize) -> Slot {
        (history.operations[operation].invoked, self.places_of(operation)[0])
    }

    /// By when it must have taken effect.
    pub(super) fn end(&self, history: &History, operation: usize) -> Slot {
        let at = &history.operations[operation];
        match at.outcome {
            Outcome::Info(_) => NEVER,
            _ => (at.completed, self.places_of(operation)[1]),
        }
    }
}
