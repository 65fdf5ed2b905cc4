//! Reduction of the limits of services. A service with room for a hundred requests needs a hundred operations to be full; with room for
//! one, two operations show the same cause.

use std::ops::ControlFlow::{self, Continue};

use serde_json::json;

use super::edit::{limits, with, without};
use super::search::Shrinker;

/// Removes each limit that does not matter, and lowers the others.
pub(super) fn capacities(shrinker: &mut Shrinker<'_>) -> ControlFlow<()> {
    for (pointer, value, least) in limits(&shrinker.best) {
        if !shrinker.keep(|best| without(best, &pointer))? {
            let lower = std::iter::successors(Some(least), |&it| Some((it * 3).max(1))).take_while(|&it| it < value);
            shrinker.keep_first(lower, |best, &it| with(best, &pointer, json!(it)))?;
        }
    }
    Continue(())
}
