//! Reduction of the limits of services. A service with room for a hundred requests needs a hundred operations to be full; with room for
//! one, two operations show the same cause.

use std::ops::ControlFlow::{self, Continue};

use serde_json::json;

use super::edit::{limits, with};
use super::search::Shrinker;

/// Removes each limit that does not matter, and lowers the others. If the system stays as it is, only batch jobs get smaller.
pub(super) fn capacities(shrinker: &mut Shrinker<'_>) -> ControlFlow<()> {
    for (pointer, value, least) in limits(&shrinker.best) {
        let is_of_service = pointer.starts_with("/services/");
        if is_of_service && (shrinker.preserved.keeps_system || shrinker.reset(&pointer)?) {
            continue;
        }
        // A bisection: `least` is the lowest value that has not been tried.
        let (mut least, mut fails) = (least, value);
        let mut next = least;
        while least < fails {
            if shrinker.keep(|best| with(best, &pointer, json!(next)))? {
                fails = next;
            } else {
                least = next + 1;
            }
            next = least.midpoint(fails).min(least.saturating_mul(3));
        }
    }
    Continue(())
}
