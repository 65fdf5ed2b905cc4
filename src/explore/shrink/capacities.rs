//! Reduction of the limits of services. A service with room for a hundred requests needs a hundred operations to be full; with room for
//! one, two operations show the same cause.

use std::ops::ControlFlow::{self, Continue};

use serde_json::json;

use super::edit::with;
use super::roles::{Lowerable, limits};
use super::search::Shrinker;

/// Removes each limit that does not matter, and lowers the others. If the system stays as it is, only batch jobs get smaller.
pub(super) fn capacities(shrinker: &mut Shrinker<'_>) -> ControlFlow<()> {
    for Lowerable { pointer, value, least, is_of_system, has_higher_default } in limits(&shrinker.index()) {
        if is_of_system && (shrinker.preserved.keeps_system || !has_higher_default && shrinker.reset(&pointer)?) {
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
