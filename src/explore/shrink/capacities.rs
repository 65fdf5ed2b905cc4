//! Reduction of the limits of services. A service with room for a hundred requests needs a hundred operations to be full; with room for
//! one, two operations show the same cause.

use std::ops::ControlFlow::{self, Continue};

use serde_json::{Value, json};

use partita_scenario::escaped;

use super::edit::{kinds, names_at, with, without};
use super::search::Shrinker;

/// The settings that limit the requests at a replica, each with its least value.
const LIMITS: [(&str, u64); 2] = [("max_waiting", 0), ("max_concurrent", 1)];

/// The limits of a scenario that could be lower, and the sizes of its batch jobs: the pointer, the value and the least value.
pub(super) fn limits(scenario: &Value) -> Vec<(String, u64, u64)> {
    let of_kind = |kind: String| {
        LIMITS.into_iter().filter_map(move |(name, least)| {
            let pointer = format!("{kind}/{name}");
            let value = scenario.pointer(&pointer)?.as_u64().filter(|&value| value > least)?;
            Some((pointer, value, least))
        })
    };
    let of_batch = |client: String| {
        let pointer = format!("/clients/{}/arrivals/batch/items", escaped(&client));
        let items = scenario.pointer(&pointer)?.as_u64().filter(|&items| items > 1)?;
        Some((pointer, items, 1))
    };
    let batches = names_at(scenario, "/clients").into_iter().filter_map(of_batch);
    kinds(scenario).into_iter().flat_map(of_kind).chain(batches).collect()
}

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
