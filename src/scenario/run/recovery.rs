//! Recovery after the load: healing, and the check that clients then make progress.

use std::collections::BTreeMap;

use partita_call::{BalanceBy, Guard, Policy};
use partita_check::{Expectation, Recovery, probes};
use partita_fault::FaultReport;
use partita_host::{CrashKeeps, CrashSettings, FaultId, NodeId, NodeSet, Simulation};
use partita_kernel::{Draw, Gather, Purpose, Span, Streams, Time, stable_hash_str};
use partita_load::{ClientSettings, History, Load, Operation, Recording, ScriptedOperation, Workload};
use partita_store::{RoutedRequest, SideCalls};

use crate::model::client::Guarded;
use crate::model::faults::Heal;
use crate::model::scenario::{ClientSpec, Scenario};
use crate::run::clients::{client_settings, later_load};
use crate::run::congestion::CongestionControl;
use crate::run::probe_queue::{Probe, ProbeQueue, is_unsupported};
use crate::run::reach::Reach;

const CORE: Purpose = Purpose::new("core");

/// The replicas outside the core crash as in a power failure.
const FAILS: CrashSettings = CrashSettings { silent: true, keeps: CrashKeeps::Independent };

fn outside_the_core() -> FaultId {
    FaultId(stable_hash_str("outside the core"))
}

/// Returns the machines that permanent crashes have hit.
pub(crate) fn lost_machines(faults: &[FaultReport]) -> NodeSet {
    let permanent = faults.iter().filter(|fault| fault.is_permanent);
    permanent.flat_map(|fault| fault.targets.iter().copied()).collect()
}

/// Crashes the replicas outside a random majority of every service or shard, and returns these replicas. The majority has as few
/// `lost` machines as possible.
pub(crate) fn freeze(simulation: &mut Simulation, scenario: &Scenario, seed: u64, lost: &NodeSet) -> Vec<NodeId> {
    let mut frozen = Vec::new();
    for service in &scenario.services {
        let groups = simulation.groups_of(&service.name);
        let groups = groups.iter().map(|group| simulation.present(group).collect());
        frozen.extend(random_minorities(seed, &service.name, groups, |&node| lost.contains(node)));
    }
    frozen.sort_unstable();
    frozen.iter().for_each(|&node| simulation.crash(outside_the_core(), node, FAILS));
    frozen
}

/// Returns the replicas that are outside the core of each shard of a service under a seed.
pub(crate) fn random_minorities<T>(
    seed: u64,
    service: &str,
    groups: impl Iterator<Item = Vec<T>>,
    is_lost: impl Fn(&T) -> bool,
) -> Vec<T> {
    let mut stream = Streams::new(seed).open(CORE, service).expect("the first stream has none to clash with");
    let mut outside = Vec::new();
    for mut replicas in groups {
        stream.shuffle(&mut replicas);
        replicas.sort_by_key(&is_lost);
        let core = replicas.len() / 2 + 1;
        outside.extend(replicas.into_iter().skip(core));
    }
    outside
}

/// Restarts the replicas that [`freeze`] has crashed.
pub(crate) fn thaw(simulation: &mut Simulation, frozen: &[NodeId]) {
    frozen.iter().for_each(|&node| simulation.restart(outside_the_core(), node));
}

/// The liveness probes after healing, in which each client requests every object that it uses once more.
#[derive(Clone)]
pub(crate) struct Probing {
    pub(crate) load: Load,
    healed: Time,
    within: Span,
    queue: ProbeQueue,
    /// The time at which unfinished probes are abandoned, unless it is [extended](Self::extend_deadline).
    pub(crate) deadline: Time,
}

/// The probes start within the first `1 / STARTS_WITHIN` of their time limit. Starting them all at once would cause a stampede.
const STARTS_WITHIN: u64 = 10;

/// The delay between healing and the first probe. An operation that is open at the instant of healing counts as open during the
/// faults.
const AFTER: Span = Span::from_nanos(1);

/// The number of probes for an object if one operation with retries does not suffice.
const TRIES: usize = 12;

/// Returns how many probes a client sends for each object. A read that causes a write may be compensated, and the store then
/// refuses its key permanently, so only a new operation can succeed.
fn tries(scenario: &Scenario) -> usize {
    if scenario.side_calls() == SideCalls::Writes { TRIES } else { 1 }
}

/// Returns the guards and the balancer that choose the replicas of a client, if it is tied to one that is still out of reach. The usual
/// retries would take its probes to replicas that its own requests never ask. Under [`Heal::Core`] Partita has stopped the replicas
/// itself, to test the service.
fn stranded_routing(scenario: &Scenario, client: &ClientSpec, reachable: &NodeSet) -> Option<Guarded> {
    // A driver leaves a dead replica by itself.
    let (guards, balance) = client.written.guarded.as_ref()?;
    if balance.outlier_detection.is_some() || scenario.heal == Heal::Core {
        return None;
    }

    let has_replica_for_key = balance.by == BalanceBy::ByKey || balance.subset == Some(1);
    let is_tied_to = |replica: NodeId| client.prefer.map_or(has_replica_for_key, |preferred| preferred == replica);
    if !client.targets.iter().any(|&replica| is_tied_to(replica) && !reachable.contains(replica)) {
        return None;
    }

    let makes_attempts = |guard: &&Guard| {
        matches!(
            guard,
            Guard::Timeout(_) | Guard::Retry(_) | Guard::Hedge(_) | Guard::Repeater(_) | Guard::NamedRepeater(..)
        )
    };
    Some((guards.iter().filter(makes_attempts).cloned().collect(), balance.clone()))
}

/// Returns how long a client waits for the answer to one attempt.
fn patience(client: &ClientSpec) -> Span {
    client.written.policy.attempt_timeout.unwrap_or(client.written.timeout)
}

/// Returns how long a probe may wait behind others: half of the shortest timeout or time limit.
fn tolerated_wait(scenario: &Scenario) -> Span {
    let limits = scenario.hypothesis.clauses().iter().filter_map(|clause| match clause.expectation()? {
        Expectation::Liveness { within } => Some(*within),
        _ => None,
    });
    let shortest = scenario.clients.iter().map(patience).chain(limits).min().unwrap_or_default();
    Span::from_nanos(shortest.as_nanos() / 2)
}

impl Probing {
    /// Schedules the probes that follow `load`. Returns `None` if the hypothesis has no liveness expectation.
    pub(crate) fn new(
        scenario: &Scenario,
        load: &Load,
        reach: &Reach,
        seed: u64,
        simulation: &mut Simulation,
    ) -> Option<Self> {
        let within = scenario.hypothesis.needs().probes?;
        let healed = simulation.now();
        let deadline = healed + within;
        let recording = load.clone().finish(healed);

        let mut clients = Vec::new();
        let mut routings = Vec::new();
        let mut endpoints = Vec::new();
        let mut planned = BTreeMap::new();
        for (index, client) in (0..).zip(&scenario.clients) {
            let mut tries = tries(scenario);
            if let Some(routing) = stranded_routing(scenario, client, &reach.reachable_at(client.node, healed)) {
                tries = TRIES;
                routings.push((client.node, routing));
            }
            let starts_within = if tries == 1 { Span::from_nanos(within.as_nanos() / STARTS_WITHIN) } else { within };

            let reads = reads_of(scenario, &recording, index);
            let apart = Span::from_nanos(starts_within.as_nanos() / (reads.len() * tries).max(1) as u64);

            let mut script = Vec::new();
            let mut of_script = BTreeMap::new();
            for (first, read) in (0..).zip(&reads) {
                let object = (healed + AFTER + apart.times(first), (index, first));
                let is_servable = reach.is_servable(scenario, index, read);
                for number in (first..).step_by(reads.len()).take(tries) {
                    let at = healed + AFTER + apart.times(number);
                    let request = read.request.clone();
                    planned.insert((index, number), Probe { request: request.clone(), object, is_servable });
                    script.push(ScriptedOperation::new(number, at, request));
                    of_script.extend(read.endpoint.map(|endpoint| (number, endpoint)));
                }
            }
            endpoints.push((client.node, of_script));

            // The probing client keeps retrying. Each attempt has the same timeout as an attempt of the client's normal
            // operations.
            let (node, settings) = client_settings(scenario, client);
            let attempts = if tries == 1 { u32::MAX } else { settings.policy.attempts };
            let policy = Policy { attempts, attempt_timeout: Some(patience(client)), ..settings.policy };
            let workload = Workload::Scripted(script);
            clients.push((node, ClientSettings { policy, timeout: within, stop: deadline, workload, ..settings }));
        }

        let congestion = CongestionControl::new(&recording.history.operations, tolerated_wait(scenario), simulation);
        let mut load = later_load(scenario, 1, clients, endpoints, seed, simulation)?;
        for (client, (guards, balance)) in routings {
            load.guard(client, guards, balance);
        }
        Some(Self { load, healed, within, queue: ProbeQueue::new(planned, congestion), deadline })
    }

    /// Handles a token of the clients.
    pub(crate) fn wake(&mut self, simulation: &mut Simulation) {
        self.queue.wake(&mut self.load, simulation);
    }

    /// Sends the probes for which an answer has made room.
    pub(crate) fn advance(&mut self, simulation: &mut Simulation) {
        self.queue.advance(&mut self.load, simulation);
    }

    /// Whether no probe is left that is worth waiting for.
    pub(crate) fn is_over(&self, now: Time) -> bool {
        self.queue.is_empty() || (now >= self.healed + self.within && self.queue.is_answered())
    }

    /// Moves a deadline that has come, so that each object gets `within` from its first probe. Returns `false` instead
    /// if an object has used up that time, and no answers arrive for the objects that wait behind it.
    pub(crate) fn extend_deadline(&mut self, now: Time) -> bool {
        let deadlines = self.queue.unanswered_since().map(|start| start + self.within);
        let (passed, coming): (Vec<_>, Vec<_>) = deadlines.partition(|&deadline| deadline <= now + AFTER);
        if !passed.is_empty() && !self.queue.is_catching_up(now - self.within) {
            return false;
        }

        self.deadline = coming.into_iter().min().unwrap_or(now + self.within);
        true
    }

    /// Ends the probing and returns its results.
    pub(crate) fn finish(self, scenario: &Scenario, simulation: &Simulation, reach: &Reach) -> Recovery {
        let now = simulation.now();
        let mut recording = self.load.finish(now);
        recording.history.operations.extend(self.queue.unsent(now));

        let by_design = reach.unavailable_by_design(scenario, &recording, now);
        let is_answered = recording.history.operations.iter().all(|probe| probe.outcome.is_answered());
        let pending = if is_answered { Vec::new() } else { pending(simulation) };
        let probes = by_endpoint(scenario, recording);
        let excused = excused(&probes, &by_design);
        Recovery { healed: self.healed, probes, excused, pending }
    }
}

/// Returns for each probe whether it is excused: no replica could serve it, the service has no such operation, or another probe
/// of the same object had a better outcome.
fn excused(probes: &History, by_design: &[bool]) -> Vec<bool> {
    let mut best = BTreeMap::new();
    for (place, probe) in probes.operations.iter().enumerate() {
        let rank = (!probe.outcome.is_answered(), probe.completed, place);
        let known = best.entry((probe.client, probe.request.key())).or_insert(rank);
        *known = rank.min(*known);
    }
    let is_excused = |(place, probe): (usize, &Operation)| {
        by_design[place] || is_unsupported(probe) || best[&(probe.client, probe.request.key())].2 != place
    };
    probes.operations.iter().enumerate().map(is_excused).collect()
}

/// Returns the history in which each endpoint of a client is a client of its own, such as `users/home`.
fn by_endpoint(scenario: &Scenario, mut recording: Recording) -> History {
    let (mut history, mut numbers) = (std::mem::take(&mut recording.history), BTreeMap::new());
    for operation in &mut history.operations {
        let Some(endpoint) = recording.endpoint(operation.client, operation.number) else { continue };
        let client = operation.client as usize;
        operation.client = *numbers.entry((client, endpoint)).or_insert_with(|| {
            history.clients.push(format!("{}/{}", history.clients[client], scenario.endpoint_name(endpoint)));
            history.clients.len() as u32 - 1
        });
    }
    history
}

/// Returns the reads with which a client probes its objects.
fn reads_of(scenario: &Scenario, recording: &Recording, client: u32) -> Vec<RoutedRequest> {
    if scenario.clients[client as usize].written.endpoints.names.is_empty() && tries(scenario) == 1 {
        let reads = probes(&recording.history, client);
        return reads.into_iter().map(|request| RoutedRequest { request, endpoint: None }).collect();
    }

    // An object is read at each endpoint at which the client has read it. Others may have no steps for a read.
    let reads = recording.history.operations.iter().filter(|it| it.client == client && it.request.is_read());
    let last: BTreeMap<_, _> =
        reads.map(|it| ((recording.endpoint(client, it.number), it.request.key()), &it.request)).gather();
    last.into_iter().map(|((endpoint, _), request)| RoutedRequest { request: request.clone(), endpoint }).collect()
}

/// Returns the name of each waiting node, with the things that it is waiting for.
fn pending(simulation: &Simulation) -> Vec<(String, Vec<String>)> {
    let mut pending = Vec::new();
    for node in simulation.nodes() {
        let mut reasons = simulation.inspect(node).waits_for;
        if !simulation.is_up(node) {
            reasons.push("its process, which is down".to_owned());
        } else if !simulation.is_ready(node) {
            reasons.push("its own readiness".to_owned());
        }
        reasons.extend(simulation.waiting_tasks(node).map(|tasks| format!("something to wake its tasks ({tasks})")));

        if !reasons.is_empty() {
            pending.push((simulation.name(node).to_owned(), reasons));
        }
    }
    pending
}
