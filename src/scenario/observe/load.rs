//! The load on clients and services in a time window. Load expectations observe these values, which come from the host's
//! measurements.
//!
//! `duration` only stops the arrivals. So a window that reaches it goes on at each node, for the work that the load has caused.

use std::cmp::Reverse;
use std::collections::BTreeMap;
use std::ops::Range;

use partita_check::{Expectation, Interval, Phase, Strain, Windows};
use partita_host::{
    CACHE_HITS, CACHE_MISSES, CONNECTIONS, CacheCorrections, CallCounts, EXPIRED_AT_WORK, GROUP_LAG, NodeId,
    REQUESTS, ReplicaLoad, ReplyTo, Request, Simulation, shard_name,
};
use partita_kernel::{Span, Time};

use crate::model::routes::keeps_messages;
use crate::model::scenario::Scenario;
use crate::observe::finished::{FinishedRun, start_of_recovery};

/// The reads from a cache, as its callers experienced them.
#[derive(Clone, Copy)]
pub(crate) struct CacheReads {
    /// The reads that got an answer from memory.
    pub(crate) hits: u64,
    /// All other reads, except those that were held back.
    pub(crate) misses: u64,
    /// The misses that the cache did not serve at all.
    pub(crate) unserved: u64,
    /// The reads that a limit of their caller kept from the cache.
    pub(crate) held_back: u64,
    /// The misses that a warm cache need not have had.
    pub(crate) cold: u64,
}

/// The name of a handler's counter of the requests that it dropped before any work, because their callers had given up.
const EXPIRED_IN_LINE: &str = "expired_while_waiting";

/// A client, service or shard that an expectation names.
#[derive(Clone, Copy)]
pub(crate) enum Named {
    Client(u32),
    Service(usize),
    Shard(usize, u32),
}

impl Named {
    pub(crate) fn find(scenario: &Scenario, name: &str) -> Option<Self> {
        let service = scenario.services.iter().position(|service| service.name == name).map(Self::Service);
        let mut clients = (0..).zip(&scenario.clients);
        service.or_else(|| clients.find(|(_, client)| client.name == name).map(|(place, _)| Self::Client(place)))
    }
}

/// Whether a request counts towards the load of a service. Workers' requests do not: they wait for as long as the queue is
/// empty, which is not the queue's fault.
pub(crate) const fn is_operation(request: &Request) -> bool {
    !request.is_of_worker()
}

/// The host's measures of a finished run, restricted to some intervals.
#[derive(Clone, Copy)]
pub(crate) struct LoadWindow<'a> {
    pub(crate) run: &'a FinishedRun<'a>,
    /// The intervals in which the measured operations were due.
    pub(crate) intervals: &'a [Interval],
    /// The end of the phase, if it outlasts the load; otherwise the end of the load.
    end_of_phase: Time,
}

impl FinishedRun<'_> {
    /// The measures of the load in a phase.
    pub(crate) fn load_in(&self, phase: Phase) -> LoadWindow<'_> {
        LoadWindow::new(self, &self.windows, phase)
    }
}

impl<'a> LoadWindow<'a> {
    pub(crate) fn new(run: &'a FinishedRun<'a>, windows: &'a Windows, phase: Phase) -> Self {
        let intervals = windows.of(phase);
        let end_of_load = Time::ZERO + run.scenario.duration;
        debug_assert!(intervals.array_windows().all(|[one, next]| one.end <= next.start), "{intervals:?}");

        let end_of_phase = match phase {
            _ if intervals.last().is_none_or(|last| last.end <= end_of_load) => end_of_load,
            Phase::During => {
                let faults = run.faults.iter().filter(|fault| fault.started);
                faults.map(start_of_recovery).fold(end_of_load, Time::max)
            }
            Phase::Before | Phase::After | Phase::Always => Time::MAX,
        };
        Self { run, intervals, end_of_phase }
    }

    /// Returns the same measures without the work that follows the load.
    pub(crate) fn until_end_of_load(self) -> Self {
        Self { end_of_phase: Time::ZERO + self.run.scenario.duration, ..self }
    }

    /// Returns the measures of the whole run, with its warm-up.
    const fn whole_run(&self) -> Self {
        Self { run: self.run, intervals: &[Interval { start: Time::ZERO, end: Time::MAX }], end_of_phase: Time::MAX }
    }

    /// A call or a wait that began in the window may end only in the epilogue.
    pub(crate) fn simulation(&self) -> &'a Simulation {
        self.run.worked_simulation()
    }

    /// Measures the quantity that a load expectation other than `busy` limits, for the named client or service, or else for all. Returns `None`
    /// if there was no such load.
    pub(crate) fn strain(&self, expectation: &Expectation, named: Option<Named>) -> Option<Strain> {
        let place = |node: NodeId, at: Time| (self.simulation().name(node).to_owned(), at);
        Some(match (expectation, named) {
            (Expectation::Attempts { .. }, Some(Named::Service(_) | Named::Shard(..))) => {
                let CallCounts { attempts, operations, .. } = self.received(&self.nodes(named));
                Strain::Attempts { sent: attempts, operations }
            }
            (Expectation::Attempts { .. }, _) => {
                let (sent, operations) = self.attempts_of(named);
                Strain::Attempts { sent, operations }
            }
            (Expectation::Wasted { .. }, _) => self.wasted(named),
            (Expectation::Hits { .. }, _) => {
                let CacheReads { hits, misses, .. } = self.cache_reads(named);
                Strain::Hits { hits, reads: hits + misses }
            }
            (Expectation::Waiting { .. }, _) => {
                let loads = self.loads(&self.nodes(named)).into_iter();
                match loads
                    .filter_map(|load| load.most_waiting.map(|(most, at)| (most, Reverse(at), load.node)))
                    .max()
                {
                    Some((most, Reverse(at), node)) => Strain::Waiting(most, Some(place(node, at))),
                    None => self.could_have_waited(named).then_some(Strain::Waiting(0, None))?,
                }
            }
            (Expectation::Waited { .. }, _) => {
                let loads = self.loads(&self.nodes(named)).into_iter();
                let has_backlog = loads.clone().any(|load| load.most_waiting.is_some_and(|(most, _)| most > 0));
                match loads.filter_map(|load| load.waited.map(|(span, at)| (span, Reverse(at), load.node))).max() {
                    Some((longest, Reverse(at), node)) => Strain::Waited(longest, Some(place(node, at))),
                    // The backlog is older than the window, and nothing has arrived that would show its length.
                    None if has_backlog && self.received(&self.nodes(named)).calls == 0 => return None,
                    None => self.could_have_waited(named).then_some(Strain::Waited(Span::ZERO, None))?,
                }
            }
            (Expectation::Notified { within, .. }, _) => {
                let waits = self.notices(named);
                let is_in_time =
                    |wait: &&Option<Span>| wait.is_some_and(|wait| within.is_none_or(|within| wait <= within));
                Strain::Notified {
                    captured: waits.len() as u64,
                    in_time: waits.iter().filter(is_in_time).count() as u64,
                    never: waits.iter().filter(|wait| wait.is_none()).count() as u64,
                }
            }
            _ => return None,
        })
    }

    /// Whether the absence of waits is a result: a service ran in the window, and had load at some time. A drained backlog is a
    /// valid result, even if no load followed.
    fn could_have_waited(&self, named: Option<Named>) -> bool {
        let has_run = |service| {
            let replicas: Vec<_> = self.replicas_meant(service, named).collect();
            self.loads(&replicas).iter().any(|load| !load.core_time.is_zero())
        };
        self.services(named).any(|service| self.whole_run().is_loaded(service) && has_run(service))
    }

    /// Returns the node and the interval of the longest wait or the longest queue.
    pub(crate) fn place_of(&self, strain: &Strain) -> Option<(NodeId, (Time, Time))> {
        let (name, interval) = match *strain {
            Strain::Waited(longest, Some((ref name, at))) => (name, (at, at + longest)),
            Strain::Waiting(_, Some((ref name, at))) => (name, (at, at)),
            _ => return None,
        };
        Some((self.simulation().nodes().find(|&node| self.simulation().name(node) == name)?, interval))
    }

    /// Whether an operation that is due at an instant is measured.
    pub(crate) fn counts(&self, at: Time) -> bool {
        self.intervals.get(self.intervals.partition_point(|it| it.end <= at)).is_some_and(|next| next.contains(at))
    }

    /// Whether something that begins at a node at an instant is measured.
    pub(crate) fn counts_at(&self, node: NodeId, at: Time) -> bool {
        self.counts(at) || self.after_load(node).contains(&at)
    }

    /// Returns the measured time at a node that follows the end of the load. It is empty unless the phase outlasts the load.
    pub(crate) fn after_load(&self, node: NodeId) -> Range<Time> {
        let end_of_load = Time::ZERO + self.run.scenario.duration;
        end_of_load..self.end_of_phase.min(self.run.load_ends.at(node)).max(end_of_load)
    }

    /// Returns the measured time in which operations arrive, for rates. The load's last instant has no duration, and is excluded.
    pub(crate) fn time_of_arrivals(&self) -> Vec<Range<Time>> {
        let end = Time::ZERO + self.run.scenario.duration;
        let parts = self.intervals.iter().map(|interval| interval.start..interval.end.min(end));
        parts.filter(|part| !part.is_empty()).collect()
    }

    /// Returns the total length of [`Self::time_of_arrivals`].
    pub(crate) fn duration_of_arrivals(&self) -> Span {
        self.time_of_arrivals().iter().fold(Span::ZERO, |sum, part| sum + part.end.since(part.start))
    }

    /// Returns the measured time at a node.
    pub(crate) fn window(&self, node: NodeId) -> Vec<Range<Time>> {
        let mut window = self.time_of_arrivals();
        let later = self.after_load(node);
        if let Some(last) = window.last_mut().filter(|last| last.end == later.start) {
            last.end = later.end;
        }
        window
    }

    /// The indices of the named service, or of all services if nothing is named; none for a client.
    pub(crate) fn services(&self, named: Option<Named>) -> Range<usize> {
        match named {
            None => 0..self.run.scenario.services.len(),
            Some(Named::Service(service) | Named::Shard(service, _)) => service..service + 1,
            Some(Named::Client(_)) => 0..0,
        }
    }

    /// The replicas of a service, or of its shard if one is named.
    fn replicas_meant(&self, service: usize, named: Option<Named>) -> impl Iterator<Item = NodeId> + use<> {
        let name = &self.run.scenario.services[service].name;
        match named {
            Some(Named::Shard(_, shard)) => self.simulation().replicas(&shard_name(name, shard)),
            _ => self.simulation().replicas(name),
        }
    }

    /// The replicas of the named service or shard, or of all services if nothing is named.
    pub(crate) fn nodes(&self, named: Option<Named>) -> Vec<NodeId> {
        self.services(named).flat_map(|service| self.replicas_meant(service, named)).collect()
    }

    /// Returns those of the named services that had load, each with the replicas that are meant.
    pub(crate) fn loaded_services(&self, named: Option<Named>) -> impl Iterator<Item = (usize, Vec<NodeId>)> {
        let loaded = self.services(named).filter(|&service| self.is_loaded(service));
        loaded.map(move |service| (service, self.replicas_meant(service, named).collect()))
    }

    /// Returns the reads from the named cache, or from all caches.
    pub(crate) fn cache_reads(&self, named: Option<Named>) -> CacheReads {
        let simulation = self.simulation();
        // Without the counts of a user's cache, only its failures would be known.
        let counts_hits = |&service: &usize| {
            let has_counted =
                |node| simulation.counts_in(node, &[]).keys().any(|name| [CACHE_HITS, CACHE_MISSES].contains(name));
            self.run.scenario.services[service].what.declaration().counts.iter().any(|name| name == CACHE_HITS)
                || self.replicas_meant(service, None).any(has_counted)
        };
        let nodes = self.services(named).filter(counts_hits).flat_map(|service| self.replicas_meant(service, named));
        let CacheCorrections { void_hits, void_misses, unserved, held_back, first_fills } =
            nodes.map(|node| simulation.cache_corrections(node, &self.window(node))).sum();
        let own_misses = self.count(named, CACHE_MISSES);
        CacheReads {
            hits: self.count(named, CACHE_HITS).saturating_add_signed(-void_hits),
            misses: own_misses.saturating_add_signed(unserved - void_misses),
            cold: own_misses.saturating_add_signed(-void_misses).min(first_fills.cast_unsigned()),
            unserved: unserved.try_into().unwrap_or(0),
            held_back: held_back.try_into().unwrap_or(0),
        }
    }

    /// Returns the load of each node. The replicas of a service have to follow each other.
    pub(crate) fn loads(&self, nodes: &[NodeId]) -> Vec<ReplicaLoad> {
        let service_of = |node: &NodeId| self.run.homes[node.0 as usize].service.as_deref();

        let mut loads = Vec::with_capacity(nodes.len());
        for replicas in nodes.chunk_by(|one, other| service_of(one) == service_of(other)) {
            let service = service_of(&replicas[0]).and_then(|name| self.run.scenario.routes.place(name));
            let mut own: Vec<_> = replicas.iter().map(|&node| self.load_of(node, service)).collect();
            self.add_later_work(&mut own);
            loads.append(&mut own);
        }
        loads
    }

    /// Returns the load of a node, with the use of its cores only until the end of the load.
    fn load_of(&self, node: NodeId, service: Option<usize>) -> ReplicaLoad {
        let scenario = self.run.scenario;
        let arrivals = self.time_of_arrivals();
        let ReplicaLoad { busy, core_time, .. } = self.simulation().load_in(node, &arrivals);
        let load = ReplicaLoad { busy, core_time, ..self.simulation().load_in(node, &self.window(node)) };

        // The messages of a queue without workers wait for as long as anyone watches, so the epilogue must not add to their waits.
        if service
            .is_some_and(|it| scenario.routes.workers(it).is_empty() && keeps_messages(&*scenario.services[it].what))
        {
            return ReplicaLoad { most_waiting: load.most_waiting, ..self.run.simulation.load_in(node, &arrivals) };
        }
        load
    }

    /// Prolongs the use of a service's cores until its own last work, if that raises their utilisation. Otherwise a single slow
    /// request would dilute a busy front end. Returns the new end.
    fn add_later_work(&self, replicas: &mut [ReplicaLoad]) -> Option<Time> {
        let simulation = self.simulation();
        let last_work = |load: &ReplicaLoad| simulation.last_work_in(load.node, self.after_load(load.node));
        let (end, _) = replicas.iter().filter_map(last_work).max()?;

        let mut prolonged = replicas.to_vec();
        for load in &mut prolonged {
            let core_time = simulation.core_time(load.node, self.after_load(load.node).start, end);
            load.busy = load.busy + last_work(load).map_or(Span::ZERO, |(_, busy)| busy.min(core_time));
            load.core_time = load.core_time + core_time;
        }

        let ((busy, time), (longer_busy, longer_time)) = (use_of_cores(replicas), use_of_cores(&prolonged));
        let product = |one: Span, other: Span| u128::from(one.as_nanos()) * u128::from(other.as_nanos());

        // The last requests of any load end a little after it, which must not turn 40% into 40.03%.
        let is_material = (longer_time - time).times(100) > time;
        if !is_material || !time.is_zero() && product(longer_busy, time) <= product(busy, longer_time) {
            return None;
        }
        debug_assert!(prolonged.iter().all(|load| load.busy <= load.core_time));
        replicas.copy_from_slice(&prolonged);
        Some(end)
    }

    /// Returns the time over which the utilisation of the replicas of a service is measured.
    pub(crate) fn time_of_cores(&self, replicas: &[NodeId]) -> Vec<Range<Time>> {
        let mut window = self.time_of_arrivals();
        let mut loads: Vec<_> = replicas.iter().map(|&node| self.load_of(node, None)).collect();
        if let Some((last, end)) = window.last_mut().zip(self.add_later_work(&mut loads)) {
            last.end = end;
        }
        window
    }

    pub(crate) fn received(&self, nodes: &[NodeId]) -> CallCounts {
        nodes.iter().map(|&node| self.simulation().calls_received(node, &self.window(node))).sum()
    }

    fn count(&self, named: Option<Named>, name: &str) -> u64 {
        let count_at = |node| self.simulation().counts_in(node, &self.window(node)).remove(name);
        self.nodes(named).into_iter().filter_map(count_at).sum()
    }

    /// Whether a service was called, or had work of another origin, such as the messages of a queue.
    fn is_loaded(&self, service: usize) -> bool {
        let nodes = self.nodes(Some(Named::Service(service)));
        self.received(&nodes).calls > 0
            || self.loads(&nodes).iter().any(|load| !load.busy.is_zero() || load.most_waiting.is_some())
            || nodes.iter().any(|&node| self.simulation().highest_in(node, REQUESTS, &self.window(node)) > 0)
    }

    /// Returns the total busy time of the nodes' cores, and the total core time available while the nodes were up.
    pub(crate) fn busy_nodes(&self, nodes: &[NodeId]) -> Option<(Span, Span)> {
        (!nodes.is_empty()).then(|| use_of_cores(&self.loads(nodes)))
    }

    /// As [`Self::busy_nodes`], only until the end of the load.
    pub(crate) fn busy_under_load(&self, nodes: &[NodeId]) -> Option<(Span, Span)> {
        let loads: Vec<_> = nodes.iter().map(|&node| self.load_of(node, None)).collect();
        (!nodes.is_empty()).then(|| use_of_cores(&loads))
    }

    /// Returns the peak length of the queues for a node itself and the time at which it was first reached, or `None` if nothing
    /// waited for the node.
    pub(crate) fn most_waiting(&self, node: NodeId) -> Option<(u64, Time)> {
        self.simulation().load_in(node, &self.window(node)).own_backlog.0
    }

    /// The largest number of open connections at one of these nodes; `None` if they have no limit, and so do not count them.
    pub(crate) fn most_connections(&self, nodes: &[NodeId]) -> Option<u64> {
        let counting = nodes.iter().filter(|&&node| self.simulation().gauge_level(node, CONNECTIONS).is_some());
        counting.map(|&node| self.simulation().highest_in(node, CONNECTIONS, &self.window(node))).max()
    }

    /// Returns the largest lag of a service's consumer group, or `None` if the service is not in a group.
    pub(crate) fn largest_lag(&self, service: usize) -> Option<u64> {
        let service =
            Some(&self.run.scenario.services[service]).filter(|it| it.what.declaration().group().is_some())?;
        let node = self.simulation().replicas(&service.name).next()?;
        Some(self.simulation().highest_in(node, GROUP_LAG, &self.window(node)))
    }

    /// Returns the largest consumer lag of the named service, or else of all services, with the service's name. Returns `None`
    /// if no message tested the lag.
    pub(crate) fn largest_lag_among(&self, named: Option<Named>) -> Option<(u64, &'a str)> {
        let tested = self
            .services(named)
            .filter(|&it| self.whole_run().largest_lag(it) > Some(0) && !self.time_of_arrivals().is_empty());
        tested.filter_map(|it| Some((self.largest_lag(it)?, self.run.scenario.services[it].name.as_str()))).max()
    }

    /// Returns how long each caller waited between an early answer and the completion notice. An entry is `None` if no notice
    /// came.
    pub(crate) fn notices(&self, named: Option<Named>) -> Vec<Option<Span>> {
        let nodes = self.nodes(named);
        let mut captured: BTreeMap<ReplyTo, Time> = BTreeMap::new();
        for answer in self.simulation().early_answers() {
            let is_meant = match named {
                Some(Named::Client(place)) => answer.to.client == self.run.scenario.clients[place as usize].node,
                _ => nodes.contains(&answer.callee),
            };
            if is_meant && self.counts_at(answer.callee, answer.made) {
                captured.entry(answer.to).or_insert(answer.at);
            }
        }
        let mut told: BTreeMap<ReplyTo, Time> = BTreeMap::new();
        for notice in self.simulation().notices() {
            told.entry(notice.to).or_insert(notice.at);
        }
        captured.into_iter().map(|(sender, at)| told.get(&sender).map(|told| told.since(at))).collect()
    }

    /// Returns the number of requests that one client or all clients sent, and the number of their operations.
    pub(crate) fn attempts_of(&self, client: Option<Named>) -> (u64, u64) {
        let recording = &self.run.recording;
        let clients = match client {
            Some(Named::Client(client)) => client..client + 1,
            _ => 0..recording.history.clients.len() as u32,
        };

        let kept = clients.clone().flat_map(|client| recording.operations_of(client));
        let kept = kept.map(|(index, it)| (it.intended, u64::from(recording.attempts()[index]), 1));
        let folded = clients.flat_map(|client| recording.folded_of(client));
        let folded = folded.map(|group| (group.example.intended, group.attempts, group.latencies.count()));

        let counted = kept.chain(folded).filter(|&(due, ..)| self.counts(due));
        counted.fold((0, 0), |(sent, operations), (_, attempts, count)| (sent + attempts, operations + count))
    }

    /// Counts the calls that a client has sent, or that services have received.
    fn calls_of(&self, named: Option<Named>) -> CallCounts {
        match named {
            Some(Named::Client(place)) => {
                let client = self.run.scenario.clients[place as usize].node;
                self.simulation().calls_sent(client, &self.window(client))
            }
            _ => self.received(&self.nodes(named)),
        }
    }

    /// Counts the calls that timed out without any answer, apart from those that their callee is known to have dropped.
    pub(crate) fn timed_out_unanswered(&self, named: Option<Named>) -> u64 {
        let dropped = self.count(named, EXPIRED_AT_WORK) + self.count(named, EXPIRED_IN_LINE);
        self.calls_of(named).timed_out.saturating_sub(dropped)
    }

    /// Measures the wasted work: replies that were late or duplicated, and requests that expired during processing.
    pub(crate) fn wasted(&self, named: Option<Named>) -> Strain {
        let CallCounts { too_late, twice, replies, .. } = self.calls_of(named);
        Strain::Wasted { too_late, twice, unanswered: self.count(named, EXPIRED_AT_WORK), answers: replies }
    }
}

/// Returns the total busy time of some replicas, and the total time of their cores.
pub(crate) fn use_of_cores(replicas: &[ReplicaLoad]) -> (Span, Span) {
    replicas.iter().fold((Span::ZERO, Span::ZERO), |(busy, time), load| (busy + load.busy, time + load.core_time))
}
