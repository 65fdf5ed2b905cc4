//! The end of a run: work in flight finishes and, if the scenario asks for it, every key is read once more.
//!
//! Final reads may reuse idempotency keys. Built-in stores that clients call directly ignore the key of a read, and
//! reuse preserves the digests of these runs. If services call each other, or a kind may deduplicate reads, probes
//! and final reads get unique keys.

use std::collections::BTreeSet;

use partita_call::Reason;
use partita_check::{LiveReplicas, Quantity};
use partita_host::{Key, NodeId, Request, Simulation, Value};
use partita_kernel::{Span, Time};
use partita_load::{ClientSettings, Load, Outcome, Recording, ScriptedOperation, Workload};

use crate::model::faults::Heal;
use crate::model::scenario::{ClientSpec, Scenario, ServiceSpec};
use crate::run::clients::{client_settings, later_load};
use crate::run::replicas::{LastComparison, add_keys, live_entries};

/// The number of times that the replicas are compared while the run settles.
const LOOKS: u64 = 100;

/// The shortest time between two comparisons.
const LOOKS_APART: Span = Span::from_millis(1);

/// The number of concurrent final reads per replica.
const READS_AT_ONCE: u64 = 16;

/// The loads that make final reads use `LOADS` consecutive numbers, starting at `FIRST_LOAD`.
const FIRST_LOAD: u32 = 2;
const LOADS: u32 = 6;

/// Returns the number of the load that follows this many loads of final reads. Late answers to the one before are not taken for its own.
pub(super) const fn number_of_load(earlier_loads: usize) -> u32 {
    FIRST_LOAD + earlier_loads as u32 % LOADS
}

/// Whether a run ends with final reads. By default they stand in for the objects that a store does not show.
pub(crate) fn has_final_reads(scenario: &Scenario, simulation: &Simulation) -> bool {
    let hides_objects = |&store: &usize| {
        let live = simulation.replicas(&scenario.services[store].name).filter(|&node| simulation.is_up(node));
        let mut views = live.map(|node| simulation.inspect(node)).peekable();
        let is_process = scenario.services[store].what.declaration().external().is_some();
        is_process || views.peek().is_some() && views.all(|view| view.hides_objects)
    };
    scenario.final_reads || scenario.possibly_opaque_stores.iter().any(hides_objects)
}

/// The state of a run while it settles. The replicas are compared periodically by direct inspection, which creates no event and
/// leaves no trace.
#[derive(Clone)]
pub(crate) struct Settling {
    /// The time at which all faults healed.
    healed: Time,
    apart: Span,
    next_look: Time,
    /// The run's event count at the last comparison.
    seen: Option<u64>,
    /// For each service that clients call, the service that holds its objects.
    holders: Vec<(usize, LastComparison)>,
    /// For each called service, the time since which its live replicas have agreed.
    agreed: Vec<Option<Time>>,
    reads: Option<FinalReads>,
    /// The final reads of the earlier stores, if the stores are read one after the other.
    earlier_reads: Vec<Recording>,
    /// The keys that any client has requested, once the final reads of the stores have begun.
    requested: Option<BTreeSet<Key>>,
}

/// Reads of every key through every replica.
#[derive(Clone)]
struct FinalReads {
    load: Load,
    total: usize,
    /// Whether the reads have ended, after which the run settles again.
    is_over: bool,
    /// The time at which the reads are abandoned. A client whose faults never heal may never get its answers.
    deadline: Time,
    /// Whether a read has failed while the system was overloaded, which the other reads may have caused.
    has_met_overload: bool,
    are_repeated: bool,
}

impl Settling {
    /// Starts the settling stage of a run whose faults healed at `healed`.
    pub(crate) fn new(scenario: &Scenario, healed: Time) -> Self {
        let apart = Span::from_nanos(scenario.settle.as_nanos() / LOOKS).max(LOOKS_APART);
        let holder = |service| (scenario.holder(service), LastComparison::default());
        let holders: Vec<_> = scenario.called().into_iter().map(holder).collect();
        let agreed = vec![None; holders.len()];
        Self {
            healed,
            apart,
            next_look: healed,
            seen: None,
            holders,
            agreed,
            reads: None,
            earlier_reads: Vec::new(),
            requested: None,
        }
    }

    /// When the replicas are to be compared next.
    pub(crate) const fn next_look(&self) -> Time {
        self.next_look
    }

    /// Compares the replicas, and attributes the result to the time for which the comparison was scheduled.
    pub(crate) fn look(&mut self, scenario: &Scenario, simulation: &Simulation) {
        let at = self.next_look;
        self.next_look = at + self.apart;
        let events = Some(simulation.events());
        // The replicas cannot have changed if there was no event since the last comparison.
        if std::mem::replace(&mut self.seen, events) == events {
            return;
        }
        for (agreed, (holder, last)) in self.agreed.iter_mut().zip(&mut self.holders) {
            *agreed = agree(&scenario.services[*holder], last, simulation).then(|| agreed.unwrap_or(at));
        }
    }

    /// Returns how long the replicas of a service took to converge permanently. `place` is the service's index among the called
    /// services, `agree` says whether its replicas agree now, and `end` is the end of the run. `last_change` is present if
    /// the replicas went on changing after that.
    pub(crate) fn converged(
        &self,
        place: usize,
        (replicas, agree): (&LiveReplicas, bool),
        end: Time,
        last_change: Option<Time>,
    ) -> Quantity {
        if replicas.replicated_objects() == 0 {
            return Quantity::Nothing;
        }
        if !agree {
            return Quantity::Never;
        }
        let since = last_change.or(self.agreed.get(place).copied().flatten()).unwrap_or(end);
        Quantity::Time(since.since(self.healed))
    }

    /// Begins the final reads of every key that `load` has requested, once the run has settled. Returns whether there is a key to
    /// read.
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
            reader(scenario, (client, service), keys, (simulation, at), 0)
        };
        let clients = scenario.called().iter().filter_map(of_service).collect();
        self.start_reads(scenario, (seed, FIRST_LOAD), clients, simulation)
    }

    /// If final reads go directly to the stores, begins to read the next store that has objects. Returns whether there is such a
    /// store. A client calls one service at a time, so the stores are read one after the other.
    pub(crate) fn read_next_store(
        &mut self,
        scenario: &Scenario,
        seed: u64,
        load: &Load,
        simulation: &mut Simulation,
    ) -> bool {
        let stores = if scenario.has_unsafe_reads() { &scenario.read_at_end[..] } else { &[] };
        let Some(client) = scenario.clients.iter().find(|client| simulation.is_up(client.node)) else { return false };
        if !stores.is_empty() {
            // The pools of the services may hold all connections.
            simulation.exempt_from_connection_limits(client.node);
        }
        for &store in stores.iter().skip(self.earlier_reads.len() + usize::from(self.reads.is_some())) {
            self.earlier_reads.extend(self.reads.take().map(|reads| reads.load.finish(simulation.now())));
            let mut keys = self.requested.get_or_insert_with(|| requested_keys(load, |_| true)).clone();
            keys.extend(live_entries(scenario, store, simulation).into_iter().flatten().map(|(key, ..)| key));
            let at = start_of_reads(scenario, simulation);
            let clients = reader(scenario, (client, store), keys, (simulation, at), 0).into_iter().collect();
            if self.start_reads(scenario, (seed, number_of_load(self.earlier_reads.len())), clients, simulation) {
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
        self.reads =
            Some(FinalReads { load, total, is_over: false, deadline, has_met_overload: false, are_repeated: false });
        total > 0
    }

    /// Returns the load that makes the final reads, if they have begun.
    pub(crate) fn load(&mut self) -> Option<&mut Load> {
        self.reads.as_mut().map(|reads| &mut reads.load)
    }

    /// Notes whether a final read has just failed under overload. Call this after each answer.
    pub(crate) fn watch_for_overload(&mut self, simulation: &Simulation) {
        if let Some(reads) = &mut self.reads
            && let Some(read) = reads.load.ended_operations().last()
            && let Outcome::Fail(why) | Outcome::Info(why) = &read.outcome
            && read.completed == simulation.now()
        {
            reads.has_met_overload |= match Reason::parse(why) {
                Reason::Overloaded => true,
                Reason::Unsupported => false,
                _ => simulation.has_waiting_work(),
            };
        }
    }

    /// Repeats the unanswered final reads slowly if they have overloaded the system, and returns whether it did so.
    pub(crate) fn repeat_reads(&mut self, scenario: &Scenario, simulation: &mut Simulation) -> bool {
        let Some(reads) = &mut self.reads else { return false };
        // If nothing heals, work also waits because of faults, such as a pause.
        let are_to_blame = reads.has_met_overload && scenario.heal != Heal::Nothing;
        if !are_to_blame || reads.are_repeated || reads.load.ended() < reads.total {
            return false;
        }

        let repeated = reads.load.repeat_unanswered(simulation);
        reads.total += repeated;
        reads.deadline = simulation.now() + scenario.longest_timeout().times(2 * repeated as u64);
        reads.are_repeated = true;
        reads.is_over = false;
        true
    }

    /// Whether the final reads have just ended, because the last read has finished or the deadline has passed.
    pub(crate) fn reads_end(&mut self, now: Time) -> bool {
        // The simulation's clock stands still while no event occurs, but the time of the next comparison keeps advancing.
        let now = now.max(self.next_look);
        let Some(reads) = &mut self.reads else { return false };
        let ended = !reads.is_over && (reads.load.ended() == reads.total || now >= reads.deadline);
        reads.is_over |= ended;
        ended
    }

    /// Returns the recording of the final reads, if there were any.
    pub(crate) fn finish(&mut self, now: Time) -> Option<Recording> {
        joined(self.earlier_reads.drain(..).chain(self.reads.take().map(|reads| reads.load.finish(now))).collect())
    }
}

/// Joins recordings in their order. It joins halves, because each `append` reads all earlier operations.
fn joined(mut recordings: Vec<Recording>) -> Option<Recording> {
    if recordings.len() < 2 {
        return recordings.pop();
    }
    let later = joined(recordings.split_off(recordings.len() / 2))?;
    let mut earlier = joined(recordings)?;
    earlier.append(later);
    Some(earlier)
}

/// Whether the live replicas of a service agree. Usually those of each shard report the same entries, which avoids computing which
/// replica is responsible for which key.
fn agree(holder: &ServiceSpec, last: &mut LastComparison, simulation: &Simulation) -> bool {
    let nodes: Vec<_> = simulation.replicas(&holder.name).collect();
    holder.groups(&nodes).all(|group| show_the_same(group, simulation)) || last.agree(holder, simulation)
}

/// Whether the live ones among these nodes report the same keys and values.
fn show_the_same(nodes: &[NodeId], simulation: &Simulation) -> bool {
    let live = nodes.iter().filter(|&&node| simulation.is_up(node));
    let mut views = live.map(|&node| simulation.inspect(node).entries);
    let Some(first) = views.next() else { return true };
    let same = |(one, other): (&(Key, u64, Value), &(Key, u64, Value))| (one.0, &one.2) == (other.0, &other.2);
    views.all(|entries| entries.len() == first.len() && entries.iter().zip(&first).all(same))
}

/// How many operations a script has.
pub(super) fn scripted(workload: &Workload) -> usize {
    if let Workload::Scripted(operations) = workload { operations.len() } else { 0 }
}

/// Returns when the final reads begin. They begin after the end of the load, because operations that start at that instant would
/// be measured with the load.
fn start_of_reads(scenario: &Scenario, simulation: &Simulation) -> Time {
    simulation.now().max(Time::ZERO + scenario.duration + Span::from_nanos(1))
}

/// Returns the keys requested by the clients that `is_meant` accepts.
fn requested_keys(load: &Load, is_meant: impl Fn(u32) -> bool) -> BTreeSet<Key> {
    let mut keys = BTreeSet::new();
    load.requests().filter(|&(client, _)| is_meant(client)).for_each(|(_, request)| add_keys(request, &mut keys));
    keys
}

/// Returns a client that reads these keys through every listed replica of a service, with the node and the timeouts of `client`.
/// Each read requires an answer from all replicas that hold the object, if the service supports that. Each `round` has sessions of its
/// own, so that no store takes a repeated read for a retry.
pub(super) fn reader(
    scenario: &Scenario,
    (client, service): (&ClientSpec, usize),
    keys: BTreeSet<Key>,
    (simulation, at): (&Simulation, Time),
    round: u64,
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
            // Session s first asks replica s modulo the number of replicas.
            let session = u32::try_from(round * READS_AT_ONCE + turn % READS_AT_ONCE).ok()? * replicas + replica;
            let read = ScriptedOperation::new(operations.len() as u64, at, Request::Read { key });
            operations.push(ScriptedOperation { session: Some(session), answers, ..read });
        }
    }
    let (node, settings) = client_settings(scenario, client);
    let name = format!("final-reads:{}", scenario.services[service].name);
    let workload = Workload::Scripted(operations);
    Some((node, ClientSettings { name, targets, prefer: None, stop: Time::MAX, workload, ..settings }))
}
