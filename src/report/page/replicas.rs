//! The state of the replicas at the moments of a run, as rows of a table.

use std::collections::BTreeMap;

use serde_json::{Value, json};

use crate::host::{Key, NodeId, View};
use crate::kernel::{Arrange, Gather, Time};
use crate::scenario::{ReplicaState, Run, Scenario, newest};

use super::super::prose::shortened;

/// With more replicas than this, none are shown: the table would hide the diagram.
const MOST_REPLICAS: usize = 12;

/// Of an operation on no single object, as many objects are shown.
const OBJECTS: usize = 2;

/// For each moment, given by its instant and the object that it is about: `[replica, { what: text }]` in the order of the replicas; and
/// those that have the newest value of the object, if not all do.
pub(super) fn replicas(scenario: &Scenario, run: &Run, moments: &[(Time, Option<Key>)]) -> Vec<(Value, Vec<NodeId>)> {
    let count = run.homes.iter().filter(|home| home.service.is_some()).count();
    let mut instants: Vec<_> = moments.iter().map(|&(at, _)| at).filter(|&at| at < run.simulated).collect();
    instants.arrange();
    instants.dedup();
    let states = if count > MOST_REPLICAS { Ok(Vec::new()) } else { scenario.replica_states(run.seed, &instants) };
    let states: BTreeMap<_, _> = instants.into_iter().zip(states.unwrap_or_default()).gather();
    let rows = |&(at, key): &(Time, Option<Key>)| {
        let states = states.get(&at).map_or(&[][..], Vec::as_slice);
        let rows: Vec<_> = states.iter().map(|state| row(state, key)).collect();
        (Value::from(rows), key.map_or_else(Vec::new, |key| newest(states, key)))
    };
    moments.iter().map(rows).collect()
}

fn row(state: &ReplicaState, key: Option<Key>) -> Value {
    let ReplicaState { node, is_up, role, view } = state;
    let mut cells = serde_json::Map::new();
    let mut tell = |name: &str, says: String| cells.insert(name.to_owned(), shortened(&says).into());
    if !is_up {
        tell("role", "down".to_owned());
        return json!([node.0, cells]);
    }
    if let Some((role, epoch)) = role {
        tell("role", format!("{role} {epoch}"));
    }
    for (key, version, value) in objects(view, key) {
        tell(&key.to_string(), format!("{} (version {version})", value.in_brief()));
    }
    for (name, says) in &view.facts {
        tell(name, says.clone());
    }
    if let Some(reason) = view.waits_for.first() {
        tell("waits for", reason.clone());
    }
    json!([node.0, cells])
}

/// The object that is asked for, or the few that there are.
fn objects(view: &View, key: Option<Key>) -> impl Iterator<Item = &(Key, u64, crate::host::Value)> {
    let few = view.entries.len() <= OBJECTS;
    view.entries.iter().filter(move |(held, ..)| key.map_or(few, |key| key == *held))
}
