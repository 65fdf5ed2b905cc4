//! The builder of a simulation.

use std::collections::BTreeMap;

use petgraph::data::{Element, FromElements};
use petgraph::graph::{DiGraph, NodeIndex};
use petgraph::visit::EdgeRef;

use partita_kernel::{Agenda, Span, Streams, Time, Trace, stable_hash_str};

use crate::calls::call::OpenCalls;
use crate::calls::connections::OpenConnections;
use crate::calls::shards::{HostedShard, RoutingKey, ShardMap};
use crate::core::{CLIENT, Core, CoreDraws, CurrentEvent, NO_RECORD};
use crate::disk::drive::DiskTiming;
use crate::network::priorities::{Priorities, PrioritySettings};
use crate::network::{Endpoint, Link, Network};
use crate::point::Point;
use crate::pool::Pool;
use crate::processes::parts::{NodeParts, NodeState};
use crate::service::{Birth, ErasedService, ReplicaGroup};
use crate::simulation::{Limits, Simulation};
use crate::telemetry::measures::Accumulators;
use crate::telemetry::readings::Readings;
use crate::telemetry::record::{Census, Tag};
use crate::telemetry::sign::TriggerWatches;
use crate::{ClockSync, DEFAULT_CAPACITY, Drift, Node, NodeId, Watch};

/// A zone of the network (a rack, a data centre), as [`Builder::zone`] numbers them.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug)]
pub struct ZoneId(pub u32);

/// The settings that all hosts of a service share.
#[derive(Clone, Debug, PartialEq)]
pub struct HostSettings {
    /// The number of handlers that may run at once; at least 1.
    pub cores: u32,
    /// The processor time of every event, before the work that its handler adds.
    pub cpu: Span,
    /// The processor time for each message, request or reply that a handler sends to another node.
    pub send_cpu: Span,
    /// The factor on all processor time, in parts per billion: 2 * 10^9 is half the speed.
    pub slowness_ppb: u64,
    /// The number of messages that may wait while a node is busy; further ones are dropped.
    pub queue: u32,
    /// How long disk operations take.
    pub disk: DiskTiming,
    /// The capacity of the disk in bytes.
    pub disk_capacity: u64,
    /// The error bound that the wall clock reports.
    pub clock_error_bound: Span,
    /// The maximum drift of a host's oscillator; each host draws its own once. Below 100%, and not negative.
    pub clock_drift: Drift,
    /// Clock synchronisation; `None` disables it.
    pub clock_sync: Option<ClockSync>,
    /// The delay before a process that has exited ([`crate::Context::exit`]) is restarted.
    pub restart_after: Span,
}

impl Default for HostSettings {
    /// One core, events cost nothing, a queue without limit, a disk of 1 GiB.
    fn default() -> Self {
        Self {
            cores: 1,
            cpu: Span::ZERO,
            send_cpu: Span::ZERO,
            slowness_ppb: 1_000_000_000,
            queue: u32::MAX,
            disk: DiskTiming::default(),
            disk_capacity: DEFAULT_CAPACITY,
            clock_error_bound: Span::ZERO,
            clock_drift: Drift::default(),
            clock_sync: None,
            restart_after: Span::from_secs(1),
        }
    }
}

/// Why a simulation cannot be built.
#[derive(Clone, PartialEq, Eq, Debug, thiserror::Error)]
pub enum BuildError {
    /// Two nodes or services have this name.
    #[error("the name \"{0}\" is taken twice")]
    NameTaken(String),
    /// Two names hash to the same random stream: rename one.
    #[error("\"{0}\" and \"{1}\" would share one random stream; rename one of them")]
    StreamClash(String, String),
    /// There are more nodes than node ids.
    #[error("a simulation has at most 2^24 nodes")]
    TooManyNodes,
    /// There are more than [`MOST_ZONES`].
    #[error("a simulation has at most {MOST_ZONES} zones")]
    TooManyZones,
}

/// The largest number of nodes. The agenda could not hold one pending event for each of more.
const MOST_NODES: usize = 1 << 24;

/// The maximum number of zones. Link settings are stored for every pair of zones.
pub const MOST_ZONES: usize = 1_024;

/// Collects hosts, services, clients and links; [`Self::finish`] builds the simulation.
pub struct Builder {
    seed: u64,
    /// Zones, and the links from one to another that have settings of their own.
    topology: DiGraph<(), Link>,
    link: Link,
    node_links: Vec<(NodeId, NodeId, Link)>,
    states: Vec<NodeState>,
    parts: Vec<NodeParts>,
    groups: Vec<Box<dyn ErasedService>>,
    services: BTreeMap<String, (u32, u32)>,
    shards: Vec<ShardMap>,
    limits: Limits,
    keep_trace: bool,
    shuffle_ties: bool,
    priorities: Option<PrioritySettings>,
    maybes: BTreeMap<String, Point>,
}

impl Builder {
    /// Returns an empty builder with one zone, [`ZoneId`] 0.
    pub fn new(seed: u64) -> Self {
        Self {
            seed,
            topology: DiGraph::from_elements([Element::Node { weight: () }]),
            link: Link::default(),
            node_links: Vec::new(),
            states: Vec::new(),
            parts: Vec::new(),
            groups: Vec::new(),
            services: BTreeMap::new(),
            shards: Vec::new(),
            limits: Limits::default(),
            keep_trace: false,
            shuffle_ties: false,
            priorities: None,
            maybes: BTreeMap::new(),
        }
    }

    /// Adds a zone.
    pub fn zone(&mut self) -> ZoneId {
        ZoneId(u32::try_from(self.topology.add_node(()).index()).unwrap_or(u32::MAX))
    }

    /// Sets the default behaviour of links.
    pub fn links(&mut self, link: Link) -> &mut Self {
        self.link = link;
        self
    }

    /// Sets the behaviour of the links from one zone to another, in that direction. A later call overrides an earlier one.
    pub fn zone_link(&mut self, from: ZoneId, to: ZoneId, link: Link) -> &mut Self {
        self.topology.update_edge(NodeIndex::new(from.0 as usize), NodeIndex::new(to.0 as usize), link);
        self
    }

    /// Sets the behaviour of one link, in one direction.
    pub fn link(&mut self, from: NodeId, to: NodeId, link: Link) -> &mut Self {
        self.node_links.push((from, to, link));
        self
    }

    /// Sets the limits of the run.
    pub const fn limits(&mut self, limits: Limits) -> &mut Self {
        self.limits = limits;
        self
    }

    /// Keeps every record of the trace, not only its digest.
    pub const fn keep_trace(&mut self) -> &mut Self {
        self.keep_trace = true;
        self
    }

    /// Processes events of the same instant and class in random order instead of first-in first-out.
    pub const fn shuffle_ties(&mut self) -> &mut Self {
        self.shuffle_ties = true;
        self
    }

    /// Delays messages according to random priorities of the links.
    pub const fn prioritize(&mut self, settings: PrioritySettings) -> &mut Self {
        self.priorities = Some(settings);
        self
    }

    /// Enables a point of [`crate::Context::maybe`] from `start` (inclusive) to `stop` (exclusive).
    pub fn switch_on(&mut self, name: &str, ppb: u64, start: Time, stop: Time) -> &mut Self {
        self.maybes.insert(name.to_owned(), Point { start, stop, ..Point::always(ppb) });
        self
    }

    /// Adds a service: `name-0`, `name-1` ... one replica for each zone in `placement`. The factory builds a
    /// replica at every start.
    pub fn service<N: Node>(
        &mut self,
        name: &str,
        placement: &[ZoneId],
        settings: &HostSettings,
        factory: impl Fn(Birth) -> N + Send + Sync + 'static,
    ) -> std::ops::Range<u32> {
        self.watched_service(name, placement, settings, factory, None)
    }

    /// As [`Self::service`], with invariants that are checked after every event of the service.
    pub fn watched_service<N: Node>(
        &mut self,
        name: &str,
        placement: &[ZoneId],
        settings: &HostSettings,
        factory: impl Fn(Birth) -> N + Send + Sync + 'static,
        watch: Option<Box<dyn Watch<N>>>,
    ) -> std::ops::Range<u32> {
        let index = u32::try_from(self.groups.len()).unwrap_or(u32::MAX);
        let first = u32::try_from(self.states.len()).unwrap_or(u32::MAX);
        let count = u32::try_from(placement.len()).unwrap_or(u32::MAX);
        for (replica, &zone) in placement.iter().enumerate() {
            self.host(format!("{name}-{replica}"), zone, index, settings);
        }
        self.groups.push(Box::new(ReplicaGroup::new(first, count, std::sync::Arc::new(factory), watch)));
        self.services.insert(name.to_owned(), (first, count));
        first..first.saturating_add(count)
    }

    /// As [`Self::watched_service`], with the replicas split into `count` shards of equal size. Each has its own copy of the watch.
    pub fn sharded_service<N: Node>(
        &mut self,
        (name, count, key): (&str, u32, RoutingKey),
        placement: &[ZoneId],
        settings: &HostSettings,
        factory: impl Fn(Birth) -> N + Send + Sync + 'static,
        watch: Option<&dyn Watch<N>>,
    ) -> std::ops::Range<u32> {
        let first = u32::try_from(self.states.len()).unwrap_or(u32::MAX);
        let size = u32::try_from(placement.len()).unwrap_or(u32::MAX) / count;
        let (map, factory) = (ShardMap { first, size, count, key }, std::sync::Arc::new(factory));
        for shard in 0..count {
            let index = u32::try_from(self.groups.len()).unwrap_or(u32::MAX);
            for replica in shard * size..(shard + 1) * size {
                self.host(format!("{name}-{replica}"), placement[replica as usize], index, settings);
            }
            let group =
                ReplicaGroup::new(map.range(shard).start, size, factory.clone(), watch.map(Watch::boxed_clone));
            self.groups.push(Box::new(group.into_shard(HostedShard::new(map.clone(), shard))));
        }
        self.shards.push(map);
        self.services.insert(name.to_owned(), (first, size * count));
        first..first + size * count
    }

    /// Adds a client: it is part of the network and has no process.
    pub fn client(&mut self, name: &str, zone: ZoneId) -> NodeId {
        self.host(name.to_owned(), zone, CLIENT, &HostSettings::default())
    }

    fn host(&mut self, name: String, zone: ZoneId, service: u32, settings: &HostSettings) -> NodeId {
        let node = NodeId(u32::try_from(self.states.len()).unwrap_or(u32::MAX));
        let end = Endpoint::new(stable_hash_str(&name), zone.0);
        let mut part = NodeParts::new(name, settings);
        self.states.push(NodeState::new(service, part.works_for_nothing(), end));
        part.clock.set_error_bound(settings.clock_error_bound);
        self.parts.push(part);
        node
    }

    /// Builds the simulation.
    ///
    /// # Errors
    /// If names clash or there are too many nodes.
    pub fn finish(mut self) -> Result<Simulation, BuildError> {
        if self.states.len() > MOST_NODES {
            return Err(BuildError::TooManyNodes);
        }
        if self.topology.node_count() > MOST_ZONES {
            return Err(BuildError::TooManyZones);
        }
        let mut names = BTreeMap::new();
        for part in &self.parts {
            if let Some(other) = names.insert(part.name_hash, &part.name) {
                return Err(if *other == part.name {
                    BuildError::NameTaken(part.name.clone())
                } else {
                    BuildError::StreamClash(other.clone(), part.name.clone())
                });
            }
        }
        let zones = u32::try_from(self.topology.node_count()).unwrap_or(u32::MAX);
        let mut network = Network::new(self.seed, zones, self.link);
        for edge in self.topology.edge_references() {
            let zone = |index: NodeIndex| u32::try_from(index.index()).unwrap_or(u32::MAX);
            network.set_zone_link(zone(edge.source()), zone(edge.target()), edge.weight().clone());
        }
        for (from, to, link) in self.node_links {
            network.set_link(&mut self.states, from, to, link);
        }
        if self.keep_trace {
            network.faults.keep_log();
        }
        if let Some(settings) = self.priorities {
            network.faults.prioritize(Priorities::new(settings, self.seed));
        }
        let homes = self.states.iter().map(|state| state.end.zone).collect();
        let directory =
            crate::Directory::new(self.parts.iter().map(|part| part.name_hash).collect(), homes, self.shards);
        let mut core = Core {
            seed: self.seed,
            agenda: Agenda::default(),
            trace: if self.keep_trace { Trace::keeping() } else { Trace::counting() },
            sink: Default::default(),
            network,
            nodes: self.states,
            parts: self.parts,
            calls: OpenCalls::default(),
            probes: Default::default(),
            connections: OpenConnections::default(),
            moment: CurrentEvent { node: NodeId(0), record: NO_RECORD, work: Span::ZERO, tag: Tag::Token },
            ended: None,
            census: Census::default(),
            touched: BTreeMap::new(),
            killed: BTreeMap::new(),
            fault_names: BTreeMap::new(),
            reached: BTreeMap::new(),
            violations: Vec::new(),
            roles: Vec::new(),
            stamps: Vec::new(),
            outbox: Vec::new(),
            posts: Pool::default(),
            disk_operations: Pool::default(),
            services: self.services,
            groups: Vec::new(),
            streams: Streams::new(self.seed),
            shuffle_ties: self.shuffle_ties,
            maybes: self.maybes,
            draws: CoreDraws::new(self.seed),
            keys: Default::default(),
            branches: Default::default(),
            accounts: Vec::new(),
            measures: Accumulators::default(),
            readings: Readings::default(),
            spans: None,
            misuse: None,
            panic: None,
            remarks: Vec::new(),
            is_isolated: crate::ambient::is_isolated(),
            notes: None,
            outages: Default::default(),
            directory,
            limits_callers: false,
            has_returns: false,
            has_keepalive: false,
            tcp: Default::default(),
            lookouts: TriggerWatches::default(),
            client_turns: Vec::new(),
        };
        if core.trace.is_keeping() {
            core.readings.keep();
        }
        let mut simulation = Simulation {
            core,
            services: self.groups,
            limits: self.limits,
            events: 0,
            at_this_instant: 0,
            next_check: 0,
            pending_at_next_check: 0,
            told: None,
            cancelled: None,
            memory_limit: u64::MAX,
            usage: Default::default(),
            records: Default::default(),
            sealed: None,
            panic_in_observe: Default::default(),
        };
        simulation.schedule_starts();
        Ok(simulation)
    }
}
