//! The value of one object on each replica over a run, for the picture and for the narration of an anomaly.
//!
//! A replay inspects a replica after each of its events, so every change has its exact instant. An inspection copies all objects of
//! the replica, so a run with many events and many objects exhausts a budget, and its values end there.

use std::collections::BTreeMap;

use serde_json::{Value as Json, json};

use partita_check::{Class, Verdict};
use partita_host::{Key, NodeId, Request, Simulation, Tag, Value, View};
use partita_kernel::{Record, Time};
use partita_scenario::{Run, Scenario};

use super::super::json::integer;
use super::super::side_by_side::Side;
use super::checks::evidence;
use super::operation_words::written;
use super::sampled::COUNTABLE;
use super::texts::TextPool;

/// The number of bytes of values that the inspections of a run may copy.
const BUDGET: u64 = 40_000_000;

/// The cost of an inspection apart from its values, in the same unit.
const INSPECTION: u64 = 200;

/// Only a narration shows logs, so runs with more operations than this leave them out.
const MOST_WITH_LOGS: usize = 6;

/// A replica's state for the tracked object.
#[derive(Clone, PartialEq, Default)]
struct Holding {
    /// `None` while the replica is down or recovering.
    value: Option<Value>,
    /// Whether its disk has had unsynced writes ever since the value changed.
    is_unsynced: bool,
    /// The last entries of its log, each as `[index, term, command, committed]`.
    log: Vec<Json>,
}

#[derive(Default)]
struct Track {
    changes: Vec<(Time, Holding)>,
    /// Whether the replica reports its objects, so that a missing entry means a missing object.
    reports: bool,
    /// Whether the object belongs to other replicas, so that this one can only stand in for them.
    is_stranger: bool,
    keeps_log: bool,
}

/// Returns null if the page shows no object, or the run writes none or has only an excerpt of its trace, and else:
///
/// - `name`: the object;
/// - `until`: the instant from which the values are unknown, or null;
/// - `strangers`: the replicas that do not own it;
/// - `replicas`: `[replica, changes]` for each that could hold the object. A change is `[instant, value, unsynced, log]`, and its value is
///   in the table of texts, or null while the replica is down or recovering. An empty log is left out.
pub(super) fn values(scenario: &Scenario, run: &Run, shared: Option<Key>, texts: &mut TextPool) -> Json {
    if shared.is_none() || run.records.trace_window.is_some() {
        return Json::Null;
    }

    let groups = groups(scenario);
    let shared = shared.filter(|&key| run.history().operations.iter().any(|it| it.request.key() == Some(key)));
    let Some(key) =
        shared.or_else(|| violated_object(run)).or_else(|| busiest_object(run)).filter(|_| !groups.is_empty())
    else {
        return Json::Null;
    };
    let mut strangers = strangers(scenario, key);
    let keeps_log = run.load_operations().len() <= MOST_WITH_LOGS;
    let track = |node| Track { is_stranger: strangers.contains(&node), keeps_log, ..Track::default() };
    let mut tracks: BTreeMap<NodeId, Track> =
        groups.iter().flat_map(|(_, nodes)| nodes).map(|&node| (node, track(node))).collect();
    // A panic may have ended the run, and would end the replay too.
    let is_of_replica = |Record { fact, .. }: &&Record| {
        let is_about_node = Tag::from_number(fact.tag).is_some_and(Tag::is_about_nodes);
        is_about_node && fact.time < run.simulated && tracks.contains_key(&NodeId(fact.a))
    };
    let records = run.trace.records().iter().filter(is_of_replica);
    let mut events: Vec<_> = records.map(|record| (record.fact.time, NodeId(record.fact.a))).collect();
    events.dedup();
    let mut until = events.get((BUDGET / INSPECTION) as usize).map(|&(at, _)| at);
    events.truncate((BUDGET / INSPECTION) as usize);
    let instants: Vec<_> = events.iter().map(|&(at, _)| at).collect();
    let (mut nodes, mut spent) = (events.iter().map(|&(_, node)| node), 0);
    // The scenario has run before, so it can be built.
    let _ = scenario.replay_to(run.seed, &instants, |at, simulation, _| {
        let Some(node) = nodes.next().filter(|_| spent <= BUDGET) else { return };
        spent += tracks.entry(node).or_default().inspect(simulation, node, key, at);
        if spent > BUDGET {
            until = Some(at);
        }
    });
    let mut replicas = Vec::new();
    for (is_shard, nodes) in &groups {
        let any = |test: fn(&Track) -> bool| nodes.iter().any(|node| test(&tracks[node]));
        // The other shards are not responsible for the object.
        if any(|track| track.reports) && (!is_shard || any(Track::has_held)) {
            replicas.extend(nodes.iter().map(|node| json!([node.0, tracks[node].json(texts)])));
        } else {
            strangers.retain(|node| !nodes.contains(node));
        }
    }
    let until = until.map(|at| integer(at.as_nanos()));
    let strangers: Vec<_> = strangers.iter().filter(|node| tracks.contains_key(node)).map(|node| node.0).collect();
    json!({ "name": key.to_string(), "until": until, "strangers": strangers, "replicas": replicas })
}

/// Returns the object that all sides of a page show if they use it. Values help to follow a violation of safety or a
/// handful of requests, so other pages have no object.
pub(super) fn shown_object(sides: &[Side<'_>]) -> Option<Key> {
    let mut runs = sides.iter().map(|side| side.run).filter(|run| {
        run.load_operations().len() <= COUNTABLE
            || run.checks.iter().any(|check| check.verdict == Verdict::Refuted(Class::Safety))
    });
    runs.clone().find_map(violated_object).or_else(|| runs.find_map(busiest_object))
}

/// Returns the object of the first safety violation.
fn violated_object(run: &Run) -> Option<Key> {
    let violated = run.checks.iter().filter(|check| check.verdict == Verdict::Refuted(Class::Safety));
    violated.flat_map(evidence).find_map(|index| run.history().operations.get(index)?.request.key())
}

/// Returns the object that is written most often.
fn busiest_object(run: &Run) -> Option<Key> {
    let mut writes: BTreeMap<Key, usize> = BTreeMap::new();
    let requests = run.history().operations.iter().map(|operation| &operation.request);
    for key in requests.filter_map(|request| written(request).and(request.key())) {
        *writes.entry(key).or_default() += 1;
    }
    writes.into_iter().rev().max_by_key(|&(_, count)| count).map(|(key, _)| key)
}

/// Returns the replicas that store data, by service or shard, and whether each group is a shard.
fn groups(scenario: &Scenario) -> Vec<(bool, Vec<NodeId>)> {
    let (mut groups, mut first) = (Vec::new(), 0);
    for (_, what) in scenario.services() {
        let (shards, declaration) = (what.shards().unwrap_or(1), what.declaration());
        let size = what.replicas() / shards;
        for shard in (0..shards).filter(|_| !declaration.is_router() && !declaration.is_cache()) {
            let holders = (0..size).filter(|&replica| !declaration.is_witness(replica as usize));
            groups.push((shards > 1, holders.map(|replica| NodeId(first + shard * size + replica)).collect()));
        }
        first += what.replicas();
    }
    groups
}

/// Returns the replicas of all services that do not own an object.
fn strangers(scenario: &Scenario, key: Key) -> Vec<NodeId> {
    let (mut strangers, mut first) = (Vec::new(), 0);
    for (_, service) in scenario.services() {
        let replicas: Vec<_> = (first..first + service.replicas()).map(NodeId).collect();
        strangers.extend(replicas.iter().filter(|&&node| !service.holds(key, node, &replicas)));
        first += service.replicas();
    }
    strangers
}

/// Reads the facts `committed` and `log`, whose format is `index (term): command; …`.
fn log_entries(view: &View) -> Option<Vec<Json>> {
    let fact = |name: &str| view.facts.iter().find(|(it, _)| *it == name).map(|(_, value)| value);
    let committed: u64 = fact("committed")?.parse().ok()?;
    let entry = |text: &str| {
        let (index, rest) = text.split_once(" (")?;
        let (term, command) = rest.split_once("): ")?;
        Some(json!([index, term, command, index.parse::<u64>().ok()? <= committed]))
    };
    fact("log")?.split("; ").map(entry).collect()
}

impl Track {
    /// Records a change of the replica's holding, and returns the cost of the inspection.
    fn inspect(&mut self, simulation: &Simulation, node: NodeId, key: Key, at: Time) -> u64 {
        let before = self.changes.last().map(|(_, holding)| holding);
        let (mut now, mut cost) = (Holding::default(), INSPECTION);
        if simulation.is_up(node) && simulation.is_ready(node) {
            let view = simulation.inspect(node);
            cost += view.entries.iter().map(|(.., value)| u64::from(value.size_bytes())).sum::<u64>();
            self.reports |= !view.hides_objects && (view.applied.is_some() || !view.entries.is_empty());
            let log =
                if self.keeps_log { log_entries(&simulation.observe(node)).unwrap_or_default() } else { Vec::new() };
            let mut hints = view.captured.into_iter().filter(|held| held.key.is_none() && held.group.is_none());
            let hint = hints.find_map(|held| match held.request {
                Request::Write { key: written, value } if self.is_stranger && written == key => Some(value),
                _ => None,
            });
            let value = view.entries.into_iter().find(|(held, ..)| *held == key).map(|(.., value)| value);
            let value = value.or(hint).unwrap_or_default();
            let is_recent = before
                .is_some_and(|before| before.is_unsynced || before.value.as_ref().is_some_and(|old| *old != value));
            now = Holding {
                value: Some(value),
                is_unsynced: is_recent && simulation.disk(node).unsynced_bytes() > 0,
                log,
            };
        }
        if before != Some(&now) {
            self.changes.push((at, now));
        }
        cost
    }

    fn has_held(&self) -> bool {
        self.changes.iter().any(|(_, holding)| holding.value.as_ref().is_some_and(|value| *value != Value::Nil))
    }

    fn json(&self, texts: &mut TextPool) -> Json {
        let change = |(at, Holding { value, is_unsynced, log }): &(Time, Holding)| {
            let value = value.as_ref().map(|value| texts.id(&value.in_brief()));
            let fields = [integer(at.as_nanos()), json!(value), json!(is_unsynced)];
            fields.into_iter().chain((!log.is_empty()).then(|| json!(log))).collect::<Json>()
        };
        self.changes.iter().map(change).collect()
    }
}
