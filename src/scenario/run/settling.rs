//! The end of a run: work in flight finishes and, if the scenario asks for it, every key is read once more.

use std::collections::BTreeSet;

use partita_check::{Quantity, Replica, diverged};
use partita_host::{Key, NodeId, Request, Simulation, Value};
use partita_kernel::{Span, Time};
use partita_load::{ClientSettings, Load, Recording, ScriptedOperation, Workload};

use crate::model::scenario::{ClientSpec, Scenario};
use crate::run::clients::{client_settings, later_load};
use crate::run::replicas::live_replicas;

/// How often the replicas are compared while the run settles.
const LOOKS: u64 = 100;

/// The shortest time between two comparisons.
const LOOKS_APART: Span = Span::from_millis(1);

/// How many reads each replica answers at a time at the end.
const READS_AT_ONCE: u64 = 16;

/// The numbers of the loads that make final reads: this many from the first.
const FIRST_LOAD: u32 = 2;
const LOADS: u32 = 6;

/// A run that settles. Replicas are compared from time to time, by looking: it is no event and leaves no trace.
#[derive(Clone)]
pub(crate) struct Settling {
    /// Since when everything has healed.
    healed: Time,
    apart: Span,
    next_look: Time,
    /// How many events the run had had at the last comparison.
    seen: Option<u64>,
    /// The services that are called, each with the one that has the objects.
    called: Vec<(usize, usize)>,
    /// By service that is called: since when its live replicas hold the same.
    agreed: Vec<Option<Time>>,
    reads: Option<FinalReads>,
    /// The reads of the stores that were read before, if they are read one after the other.
    earlier_reads: Vec<Recording>,
}

/// Reads of every key through every replica.
#[derive(Clone)]
struct FinalReads {
    load: Load,
    total: usize,
    /// Whether they have ended, and the run settles again.
    is_over: bool,
    /// When they are given up: a client that nothing heals may never get its answers.
    deadline: Time,
}

impl Settling {
    /// A run in which everything has just healed.
    pub(crate) fn new(scenario: &Scenario, healed: Time) -> Self {
        let apart = Span::from_nanos(scenario.settle.as_nanos() / LOOKS).max(LOOKS_APART);
        let called: Vec<_> =
            scenario.called().into_iter().map(|service| (service, scenario.holder(service))).collect();
        let agreed = vec![None; called.len()];
        Self { healed, apart, next_look: healed, seen: None, called, agreed, reads: None, earlier_reads: Vec::new() }
    }

    /// When the replicas are to be compared next.
    pub(crate) const fn next_look(&self) -> Time {
        self.next_look
    }

    /// Compares the replicas at the instant for which that was meant.
    pub(crate) fn look(&mut self, scenario: &Scenario, simulation: &Simulation) {
        let at = self.next_look;
        self.next_look = at + self.apart;
        let events = Some(simulation.events());
        // Without an event nothing has changed.
        if std::mem::replace(&mut self.seen, events) == events {
            return;
        }
        for (agreed, &service) in self.agreed.iter_mut().zip(&self.called) {
            *agreed = agree(scenario, service, simulation).then(|| agreed.unwrap_or(at));
        }
    }

    /// How long the replicas of the service, number `place` of those that are called, took to converge permanently, if they
    /// `agree` now; the run ended at `end`.
    pub(crate) fn converged(&self, place: usize, (replicas, agree): (&[Replica], bool), end: Time) -> Quantity {
        let has_copy =
            |key: &Key| replicas.iter().filter(|replica| !replica.elsewhere.contains(key)).nth(1).is_some();
        if !replicas.iter().flat_map(|replica| &replica.entries).any(|entry| has_copy(&entry.0)) {
            return Quantity::Nothing;
        }
        if !agree {
            return Quantity::Never;
        }
        let since = self.agreed.get(place).copied().flatten().unwrap_or(end);
        Quantity::Time(since.since(self.healed))
    }

    /// The run has settled: begins to read every key that `load` has asked for. Answers whether there is one.
    pub(crate) fn begin_reads(
        &mut self,
        scenario: &Scenario,
        seed: u64,
        load: &Load,
        simulation: &mut Simulation,
    ) -> bool {
        if scenario.has_unsafe_reads() {
            return self.read_next_store(scenario, seed, load, simulation);
        }
        let at = start_of_reads(scenario, simulation);
        let of_service = |&service: &usize| {
            let client = scenario.clients.iter().find(|it| it.service == service && simulation.is_up(it.node))?;
            let keys = requested_keys(load, |client| scenario.service_of(client) == Some(service));
            reader(scenario, (client, service), keys, (simulation, at))
        };
        let clients = scenario.called().iter().filter_map(of_service).collect();
        self.start_reads(scenario, (seed, FIRST_LOAD), clients, simulation)
    }

    /// Begins to read the next store that has objects, where final reads go to the stores. Returns whether there is one. A client
    /// calls one service at a time, so the stores are read one after the other.
    pub(crate) fn read_next_store(
        &mut self,
        scenario: &Scenario,
        seed: u64,
        load: &Load,
        simulation: &mut Simulation,
    ) -> bool {
        let stores = if scenario.has_unsafe_reads() { scenario.read_at_end() } else { Vec::new() };
        let Some(client) = scenario.clients.iter().find(|client| simulation.is_up(client.node)) else { return false };
        if !stores.is_empty() {
            // The pools of the services may hold all connections.
            simulation.exempt_from_connection_limits(client.node);
        }
        for &store in stores.iter().skip(self.earlier_reads.len() + usize::from(self.reads.is_some())) {
            self.earlier_reads.extend(self.reads.take().map(|reads| reads.load.finish(simulation.now())));
            let mut keys = requested_keys(load, |_| true);
            let replicas = live_replicas(scenario, store, simulation).unwrap_or_default();
            keys.extend(replicas.iter().flat_map(|replica| &replica.entries).map(|entry| entry.0));
            let at = start_of_reads(scenario, simulation);
            let clients = reader(scenario, (client, store), keys, (simulation, at)).into_iter().collect();
            // Late answers to the last store's reads must not be taken for those of this one.
            let number = FIRST_LOAD + self.earlier_reads.len() as u32 % LOADS;
            if self.start_reads(scenario, (seed, number), clients, simulation) {
                return true;
            }
        }
        false
    }

    fn start_reads(
        &mut self,
        scenario: &Scenario,
        (seed, number): (u64, u32),
        clients: Vec<(NodeId, ClientSettings)>,
        simulation: &mut Simulation,
    ) -> bool {
        let total = clients.iter().map(|(_, settings)| scripted(&settings.workload)).sum();
        let Some(load) = later_load(scenario, number, clients, Vec::new(), seed, simulation) else { return false };
        let deadline = start_of_reads(scenario, simulation) + scenario.longest_timeout().times(2 * total as u64);
        self.reads = Some(FinalReads { load, total, is_over: false, deadline });
        total > 0
    }

    /// The clients that read, if they do.
    pub(crate) fn load(&mut self) -> Option<&mut Load> {
        self.reads.as_mut().map(|reads| &mut reads.load)
    }

    /// Whether the last read has just ended, or they are given up.
    pub(crate) fn reads_end(&mut self, now: Time) -> bool {
        // Where nothing happens for long, looking goes on.
        let now = now.max(self.next_look);
        let Some(reads) = &mut self.reads else { return false };
        let ended = !reads.is_over && (reads.load.ended() == reads.total || now >= reads.deadline);
        reads.is_over |= ended;
        ended
    }

    /// What was read.
    pub(crate) fn finish(&mut self, now: Time) -> Vec<Recording> {
        self.earlier_reads.drain(..).chain(self.reads.take().map(|reads| reads.load.finish(now))).collect()
    }
}

/// Whether the live replicas of a service hold the same. Mostly they show the same, and it need not be found out who of them
/// is to hold what.
fn agree(scenario: &Scenario, (service, holder): (usize, usize), simulation: &Simulation) -> bool {
    let holder = &scenario.services[holder].name;
    let nodes = simulation.replicas(holder).filter(|&node| simulation.is_up(node));
    let mut views = nodes.map(|node| simulation.inspect(node).entries);
    let Some(first) = views.next() else { return true };
    let same = |(one, other): (&(Key, u64, Value), &(Key, u64, Value))| (one.0, &one.2) == (other.0, &other.2);
    let shows_the_same = |entries: Vec<_>| entries.len() == first.len() && entries.iter().zip(&first).all(same);
    views.all(shows_the_same)
        || live_replicas(scenario, service, simulation).is_none_or(|replicas| diverged(&replicas).is_empty())
}

/// How many operations a script has.
fn scripted(workload: &Workload) -> usize {
    if let Workload::Scripted(operations) = workload { operations.len() } else { 0 }
}

/// Returns when final reads begin. Operations that begin with the last of the load would be measured with it.
fn start_of_reads(scenario: &Scenario, simulation: &Simulation) -> Time {
    simulation.now().max(Time::ZERO + scenario.duration + Span::from_nanos(1))
}

/// Returns the keys that some clients have asked for.
fn requested_keys(load: &Load, is_meant: impl Fn(u32) -> bool) -> BTreeSet<Key> {
    let mut keys = BTreeSet::new();
    load.requests().filter(|&(client, _)| is_meant(client)).for_each(|(_, request)| add_keys(request, &mut keys));
    keys
}

/// Returns a reader of these keys through every listed replica of a service, with the place and the patience of a client. All replicas
/// that hold the object are to answer, where the service can be asked for that.
fn reader(
    scenario: &Scenario,
    (client, service): (&ClientSpec, usize),
    keys: BTreeSet<Key>,
    (simulation, at): (&Simulation, Time),
) -> Option<(NodeId, ClientSettings)> {
    let targets: Vec<_> = simulation.replicas(&scenario.services[service].name).collect();
    let listed = targets.iter().filter(|&&replica| simulation.client_directory().is_listed(replica));
    let replicas = u32::try_from(listed.count()).ok()?.min(scenario.services[service].group_size());
    let mut operations = Vec::new();
    let holder = &scenario.services[scenario.holder(service)];
    let keys: Vec<_> = keys.into_iter().collect();
    let holders = holder.what.holders(&keys, &simulation.replicas(&holder.name).collect::<Vec<_>>());
    for ((turn, key), holders) in (0u64..).zip(keys).zip(holders) {
        let answers = u32::try_from(holders.len()).ok();
        for replica in 0..replicas {
            // Session s asks replica s first, modulo their number.
            let session = u32::try_from(turn % READS_AT_ONCE).ok()? * replicas + replica;
            let (number, request) = (operations.len() as u64, Request::Read { key });
            operations.push(ScriptedOperation { number, session: Some(session), at, request, answers, asks: None });
        }
    }
    let (node, settings) = client_settings(scenario, client);
    let name = format!("final-reads:{}", scenario.services[service].name);
    let workload = Workload::Scripted(operations);
    Some((node, ClientSettings { name, targets, prefer: None, stop: Time::MAX, workload, ..settings }))
}

/// The keys that a request concerns.
fn add_keys(request: &Request, keys: &mut BTreeSet<Key>) {
    match request {
        Request::Transaction(parts) => parts.iter().for_each(|part| add_keys(part, keys)),
        request => keys.extend(request.key()),
    }
}
