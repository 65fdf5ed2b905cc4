//! The load and the lag of each replica and the state of each circuit breaker, sampled over a run for its picture.

use std::collections::BTreeMap;

use serde_json::{Map, Value, json};

use partita_host::{
    CONNECTIONS, DiscardedWrite, FOR_CORE, GROUP_LAG, GuardAccount, MESSAGES, NodeId, REQUESTS, RUN_QUEUE,
    Simulation, WAITING,
};
use partita_kernel::{Span, Time};
use partita_scenario::{HeldCopies, Run, Scenario, Versions};

use super::super::json::integer;

/// The number of evenly spaced samples.
const SAMPLES: u64 = 240;

/// Load is averaged over at least this time, and a replica lags if it has not caught up within it. Short runs use less.
const SMOOTHING: Span = Span::from_millis(250);

/// A sample compares about this many objects of a group of replicas; a larger group is compared less often.
const OBJECTS: usize = 2000;

/// The columns of a replica, in the order in which [`ReplicaLevels::look`] fills them.
const COLUMNS: [&str; 8] =
    ["waiting", "messages", "requests", "connections", "group_lag", "unready", "busy", "behind"];

/// Collects the samples while a run is replayed.
pub(super) struct ReplicaLevels {
    smoothing: Span,
    at: Vec<Time>,
    /// The samples of each replica.
    rows: Vec<Vec<[u64; COLUMNS.len()]>>,
    groups: Vec<CopyGroup>,
    /// Two earlier samples, the older of which is at least `smoothing` old: the time, and how long each replica had been busy.
    marks: [(Time, Vec<u128>); 2],
    /// By caller and a replica of the callee: how long its breakers had been open at each sample.
    open: BTreeMap<(NodeId, NodeId), Vec<u64>>,
    /// The writes that failovers have discarded by the end of the run.
    pub(super) discarded: Vec<DiscardedWrite>,
}

/// The replicas of one service or shard, which hold copies of the same data.
#[derive(Default)]
struct CopyGroup {
    nodes: Vec<NodeId>,
    /// The newest versions at each of the two marks in [`ReplicaLevels`].
    newest: [Versions; 2],
    behind: Vec<u64>,
    /// The number of samples until the next comparison.
    pause: usize,
}

impl ReplicaLevels {
    pub(super) fn new(scenario: &Scenario, run: &Run) -> Self {
        let groups =
            scenario.copy_groups().into_iter().map(|nodes| CopyGroup { nodes, ..CopyGroup::default() }).collect();
        let replicas: usize = scenario.services().map(|(_, what)| what.replicas() as usize).sum();
        let end = run.simulated.as_nanos();
        let mark = || (Time::ZERO, vec![0; replicas]);
        Self {
            smoothing: SMOOTHING.min(Span::from_nanos(end / 20)),
            at: Vec::new(),
            rows: vec![Vec::new(); replicas],
            groups,
            marks: [mark(), mark()],
            open: BTreeMap::new(),
            discarded: Vec::new(),
        }
    }

    /// Returns the instants to sample: evenly spaced ones, and the starts of the first faults.
    pub(super) fn instants(run: &Run) -> impl Iterator<Item = Time> {
        let step = run.simulated.as_nanos().div_ceil(SAMPLES);
        let starts = run.faults.iter().filter_map(|fault| fault.start).take(16);
        (0..SAMPLES).map(move |sample| Time::from_nanos(sample.saturating_mul(step))).chain(starts)
    }

    /// Takes a sample. `of_clients` are the guards of the clients.
    pub(super) fn look(&mut self, at: Time, simulation: &Simulation, of_clients: &[(NodeId, GuardAccount)]) {
        let now = simulation.now();
        let is_mark = at.since(self.marks[1].0) >= self.smoothing;
        if is_mark {
            let busy = (0..).take(self.rows.len()).map(|node| simulation.busy_time(NodeId(node))).collect();
            self.marks[0] = std::mem::replace(&mut self.marks[1], (now, busy));
        }
        let mut behind = vec![0; self.rows.len()];
        for group in &mut self.groups {
            group.compare(simulation, is_mark);
            group.nodes.iter().zip(&group.behind).for_each(|(node, &by)| behind[node.0 as usize] = by);
        }
        let (since, busy_then) = &self.marks[0];
        for (node, rows) in (0..).map(NodeId).zip(&mut self.rows) {
            let level = |gauge| simulation.gauge_level(node, gauge).unwrap_or(0);
            let available = u128::from(now.since(*since).as_nanos()) * u128::from(simulation.cores(node));
            let worked = simulation.busy_time(node).saturating_sub(busy_then[node.0 as usize]);
            rows.push([
                level(WAITING) + level(FOR_CORE) + level(RUN_QUEUE),
                level(MESSAGES),
                level(REQUESTS),
                level(CONNECTIONS),
                level(GROUP_LAG),
                u64::from(!simulation.is_ready(node)),
                (worked * 100).checked_div(available).map_or(0, |percent| percent.min(100) as u64),
                behind[node.0 as usize],
            ]);
        }
        self.at.push(at);
        for (caller, account) in simulation.guards().iter().chain(of_clients) {
            let open = account.states.iter().find(|state| state.state == "open");
            let (Some(callee), Some(open)) = (account.to, open) else { continue };
            let times = self.open.entry((*caller, callee)).or_default();
            times.resize(self.at.len(), 0);
            times[self.at.len() - 1] += open.time.as_nanos();
        }
    }

    /// Returns `at`, the instants of the samples; `replicas`, each with those of its [`COLUMNS`] that are not all zero (`busy` is in
    /// percent); and `breakers`, each `[caller, a replica of the callee, nanoseconds open so far]`.
    pub(super) fn json(&self) -> Value {
        let columns = |rows: &Vec<[u64; COLUMNS.len()]>| -> Map<_, _> {
            let used = COLUMNS.iter().enumerate().filter(|&(column, _)| rows.iter().any(|row| row[column] > 0));
            used.map(|(column, &name)| (name.to_owned(), rows.iter().map(|row| integer(row[column])).collect()))
                .collect()
        };
        let breaker = |((caller, callee), times): (&(NodeId, NodeId), &Vec<u64>)| {
            json!([caller.0, callee.0, times.iter().map(|&time| integer(time)).collect::<Value>()])
        };
        json!({
            "at": self.at.iter().map(|at| integer(at.as_nanos())).collect::<Value>(),
            "replicas": self.rows.iter().map(columns).collect::<Value>(),
            "breakers": self.open.iter().map(breaker).collect::<Value>(),
        })
    }
}

impl CopyGroup {
    /// Finds how far each replica is behind: in entries of the log if the replicas share one, and else in objects.
    fn compare(&mut self, simulation: &Simulation, is_mark: bool) {
        if let Some(left) = self.pause.checked_sub(1) {
            self.pause = left;
            return;
        }

        let copies = HeldCopies::of(simulation, &self.nodes);
        self.pause = copies.objects() / OBJECTS;

        let lag = |place| if copies.is_leader(place) { 0 } else { copies.lag(place, &self.newest[0]) };
        self.behind = (0..self.nodes.len()).map(lag).collect();
        if is_mark {
            self.newest[0] = std::mem::replace(&mut self.newest[1], copies.newest().clone());
        }
    }
}
