//! The state of the replicas at the moments of a run, as rows of a table.

use std::collections::BTreeMap;

use serde_json::{Value, json};

use partita_host::{Key, NodeId, Simulation, View};
use partita_kernel::{Arrange, Time};
use partita_scenario::{Run, Scenario};

use super::super::fallback::shortened;
use super::super::value_names::ValueNames;
use super::levels::ReplicaLevels;

/// The largest number of replicas that are shown: a longer table would hide the diagram.
const MOST_REPLICAS: usize = 12;

/// For a step without a key, a replica's objects are shown only if there are at most this many.
const OBJECTS: usize = 2;

/// The state that a replica reports at an instant.
struct ReplicaState {
    node: NodeId,
    is_up: bool,
    role: Option<(&'static str, u64)>,
    view: View,
}

/// For each moment, given by its instant and its key, returns the rows `[replica, { column: text }]`. The same replay
/// fills `levels`.
pub(super) fn replicas(
    scenario: &Scenario,
    run: &Run,
    moments: &[(Time, Option<Key>)],
    levels: &mut ReplicaLevels,
) -> Vec<Value> {
    let shown = shown(scenario);
    let instants = moments.iter().map(|&(at, _)| at).chain(ReplicaLevels::instants(run));
    let mut instants: Vec<_> = instants.filter(|&at| at < run.simulated).collect();
    instants.arrange();
    instants.dedup();
    let mut states = BTreeMap::new();
    // The scenario has run before, so it can be built.
    let _ = scenario.replay_to(run.seed, &instants, |at, simulation, guards| {
        levels.look(at, simulation, guards);
        if Some(&at) == instants.last() {
            levels.discarded = scenario.services().flat_map(|(name, _)| simulation.discarded_by(name)).collect();
        }
        if !shown.is_empty() && moments.iter().any(|moment| moment.0 == at) {
            states.insert(at, states_now(scenario, simulation));
        }
    });

    let names = ValueNames::of(run);
    let rows = |&(at, key): &(Time, Option<Key>)| {
        let states = states.get(&at).map_or(&[][..], Vec::as_slice);
        states.iter().filter(|state| shown.contains(&state.node.0)).map(|state| row(state, key, names)).collect()
    };
    moments.iter().map(rows).collect()
}

fn states_now(scenario: &Scenario, simulation: &Simulation) -> Vec<ReplicaState> {
    let nodes = scenario.services().flat_map(|(name, _)| simulation.replicas(name));
    let look = |node| ReplicaState {
        node,
        is_up: simulation.is_up(node),
        role: simulation.role(node),
        view: simulation.observe(node),
    };
    nodes.map(look).collect()
}

/// Returns the numbers of the replicas to show: whole services or shards as far as they fit, and routers and caches last.
fn shown(scenario: &Scenario) -> Vec<u32> {
    let (mut groups, mut first) = (Vec::new(), 0);
    for (_, what) in scenario.services() {
        let (shards, declaration) = (what.shards().unwrap_or(1), what.declaration());
        let (size, is_stateless) = (what.replicas() / shards, declaration.is_router() || declaration.is_cache());
        groups.extend((0..shards).map(|shard| (is_stateless, first + shard * size, size)));
        first += what.replicas();
    }
    groups.arrange();
    let mut shown = Vec::new();
    for (_, first, size) in groups {
        if shown.len() + size as usize <= MOST_REPLICAS {
            shown.extend(first..first + size);
        }
    }
    shown
}

fn row(state: &ReplicaState, key: Option<Key>, names: ValueNames) -> Value {
    let ReplicaState { node, is_up, role, view } = state;
    let mut cells = serde_json::Map::new();
    let mut tell = |name: &str, says: String| cells.insert(name.to_owned(), names.print(&says).into());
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
    // A node's view has finished strings, which may have times with nine decimals.
    for (name, says) in &view.facts {
        tell(name, shortened(says));
    }
    if let Some(reason) = view.waits_for.first() {
        tell("waits for", shortened(reason));
    }
    json!([node.0, cells])
}

/// Returns the entry for `key`, or without a key all entries if there are few.
fn objects(view: &View, key: Option<Key>) -> impl Iterator<Item = &(Key, u64, partita_host::Value)> {
    let few = view.entries.len() <= OBJECTS;
    view.entries.iter().filter(move |(held, ..)| key.map_or(few, |key| key == *held))
}
