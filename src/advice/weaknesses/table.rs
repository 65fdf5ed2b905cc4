//! The table of experiments. It is linear in the number of services, and the strengths follow from the design.
//!
//! The loss of a zone spares its single points of failure with `except`, and not with a list of machines, so that
//! another placement can repair its scenario.
//!
//! No experiment invents a deployment. It would have to choose the procedure and the bug, and that choice would be
//! the verdict. A release that fails its requests but passes its probes harms every design alike.

use partita_check::Phase;
use partita_kernel::Span;
use partita_scenario::settings::design::{DesignFacts, Pacing, Replication, ServiceFacts};

use super::control::Control;
use super::experiment::{Experiment, LONGEST_TIMER, Mode, Place, Stage, Strength, Target};
use super::goal::{Goal, Scope};
use super::timing::timed;

/// The delay of a detour in the network.
pub(super) const LAG: Span = Span::from_millis(50);
/// The delay of a bad link to one replica, which is about that of a retransmission.
const REPLICA_LAG: Span = Span::from_millis(300);
const LONGEST_DELAY: Span = Span::from_secs(2);

/// A surge takes the busiest replica to this utilisation, unless that needs more than [`LARGEST_SURGE`] times the load.
pub(super) const OVERLOAD: f64 = 1.5;
const LARGEST_SURGE: f64 = 2.5;
const SPIKE: f64 = 4.0;
const LARGEST_CLIENT_SURGE: f64 = 10.0;

/// Growth that an autoscaler should carry leaves every replica below this utilisation.
const COMFORTABLE: f64 = 0.7;

pub(super) fn experiments(control: &Control) -> Vec<Experiment> {
    let mut table = Table { control, experiments: Vec::new() };
    for (index, service) in control.facts().services.iter().enumerate().filter(|(_, service)| service.is_used) {
        table.add_service_faults(index, service);
        if !service.is_external {
            table.add_replica_faults(index, service);
        }
        if service.gets_writes && control.goals_in(Phase::During).any(Goal::is_of_data) {
            table.add_faults_for_data(index, service);
        }
    }
    table.add_zone_faults();
    if !has_processes(control.facts()) {
        table.add_surges();
    }

    table.experiments.sort_by_key(|experiment| (experiment.builds_on_others(), experiment.mode));
    table.experiments
}

/// Returns a milder twin of each experiment in which a replica fails all requests. It evades an ejection by failures in a row.
pub(super) fn flaky_replicas(planned: &[Experiment]) -> Vec<Experiment> {
    let failing = planned.iter().filter(|it| it.mode == Mode::ReplicaErrors && it.stage != Stage::Brief);
    failing.map(|it| Experiment { mode: Mode::ReplicaFlaky, stage: Stage::Only, ..it.clone() }).collect()
}

/// Whether a design has real processes. Their computation takes no simulated time, and each run takes seconds.
pub(super) fn has_processes(facts: &DesignFacts) -> bool {
    facts.services.iter().any(|service| service.declaration.external().is_some())
}

/// Whether no other machine takes over from this replica.
pub(super) fn is_single_point(service: &ServiceFacts, replica: usize) -> bool {
    match service.replication {
        Replication::Lone => replica < service.shards,
        Replication::Primary { fails_over } => !fails_over && replica.is_multiple_of(service.running),
        Replication::Peers | Replication::Elected => false,
    }
}

/// Returns the numbers of the nodes of a shard in a run.
pub(super) const fn nodes_of_shard(service: &ServiceFacts, shard: usize) -> std::ops::Range<usize> {
    let first = service.nodes.start + shard * service.running;
    first..first + service.running
}

fn is_called(facts: &DesignFacts, index: usize) -> bool {
    !facts.services[index].callers.is_empty() || facts.clients.iter().any(|client| client.service == index)
}

/// Returns a delay just within a timeout. It fails no call and opens no breaker, but holds the caller's workers.
pub(super) const fn within_timeout(timeout: Span) -> Span {
    Span::from_nanos(timeout.as_nanos().div_ceil(5) * 4)
}

/// Returns the delay of each answer of a slow service.
pub(super) fn slow_delay(service: &ServiceFacts) -> Span {
    service.timeout.map_or(Span::MAX, within_timeout).min(LONGEST_DELAY)
}

pub(super) fn factor(value: f64) -> Strength {
    Strength::Factor((10.0 * value).round() / 10.0)
}

struct Table<'a> {
    control: &'a Control,
    experiments: Vec<Experiment>,
}

impl Table<'_> {
    fn add(&mut self, part: &str, place: Place, mode: Mode, target: Target, strength: Strength) {
        self.experiments.extend(timed(self.control, &Experiment::untimed(part, place, mode, target, strength)));
    }

    fn add_for(&mut self, service: usize, mode: Mode, target: Target, strength: Strength) {
        self.add(&self.control.facts().services[service].name, Place::Service(service), mode, target, strength);
    }

    fn add_service_faults(&mut self, index: usize, service: &ServiceFacts) {
        self.add_for(index, Mode::Hang, Target::Whole, Strength::Full);
        self.add_for(index, Mode::Down, Target::Whole, Strength::Full);
        if is_called(self.control.facts(), index) {
            self.add_for(index, Mode::Resets, Target::Whole, Strength::Full);
        }
        if service.declaration.is_cache() {
            self.add_for(index, Mode::Empty, Target::Whole, Strength::Full);
        }

        // Nothing tells the peers of a real program that their connections are dead, so they may wait on them for ever.
        if service.declaration.is_program {
            if self.control.facts().services.iter().filter(|it| it.is_used && it.declaration.is_program).count() > 1 {
                self.add_for(index, Mode::PowerLoss, Target::Whole, Strength::Full);
            } else if service.running > 1 {
                self.add_for(index, Mode::PowerLoss, Target::Replica(0), Strength::Full);
            }
        }

        // After a hang or a cut, each waiting call still gets its answer. After a lost connection, only a timeout frees its worker.
        if service.waits.has_unlimited_call && !service.declaration.is_program && !has_processes(self.control.facts())
        {
            self.add_for(index, Mode::HalfOpen, Target::Whole, Strength::Full);
        }

        // A breaker delays recovery most if the fault ends just after it has opened.
        let has_breaker = service.counted_calls > 0 || !service.counted_time.is_zero();
        if has_breaker && self.control.facts().time_to_recover.is_some() {
            self.add_for(index, Mode::Blip, Target::Whole, Strength::Full);
        }

        // A cache that hangs gets its invalidations late, and one that crashes needs none. Only a cut makes it miss them.
        // Over TCP, a cut outlasts its end, and delivers requests that their callers have given up.
        if service.declaration.is_cache_beside() || service.tcp.is_some() && is_called(self.control.facts(), index) {
            self.add_for(index, Mode::Cut, Target::Whole, Strength::Full);
        }

        if !service.callers.is_empty() {
            self.add_for(index, Mode::Slow, Target::Whole, Strength::Time(slow_delay(service)));
            self.add_for(index, Mode::Lag, Target::Whole, Strength::Time(LAG));
        }

        // Probes turn a hang into quick failures, and so hide a missing timeout.
        if !service.callers.is_empty() && !service.probe_time.is_zero() {
            self.add_for(index, Mode::Stall, Target::Whole, Strength::Full);
        }
    }

    fn add_replica_faults(&mut self, index: usize, service: &ServiceFacts) {
        let rate = |shard: &usize| self.control.contacts.rate(&nodes_of_shard(service, *shard));
        let shard = (0..service.shards).rev().max_by(|one, other| rate(one).total_cmp(&rate(other))).unwrap_or(0);
        let first = shard * service.running;
        let leader = Target::Leader { shard: (service.shards > 1).then_some(shard) };
        if service.shards > 1 {
            self.add_for(index, Mode::ShardHang, Target::Shard(shard), Strength::Full);
        }

        // Nobody knows which replica of a real store leads, so each has to fail.
        if service.declaration.external().is_some() && service.is_store && service.running > 1 {
            for mode in [Mode::ReplicaDown, Mode::ReplicaHang, Mode::ReplicaCut] {
                (0..service.running).for_each(|it| self.add_for(index, mode, Target::Replica(it), Strength::Full));
            }
            return;
        }

        let (target, modes): (_, &[Mode]) = match service.replication {
            // The outage of the whole service is already that of its only machine.
            Replication::Lone if service.nodes.len() == 1 => return,
            Replication::Lone | Replication::Primary { fails_over: false } => {
                (Target::Replica(first), &[Mode::ReplicaDown])
            }
            Replication::Peers => {
                (Target::Replica(first + self.busy_replica(service, shard)), &[Mode::ReplicaDown, Mode::ReplicaHang])
            }
            Replication::Elected | Replication::Primary { .. } => {
                (leader, &[Mode::ReplicaDown, Mode::ReplicaHang, Mode::ReplicaCut])
            }
        };
        for &mode in modes {
            self.add_for(index, mode, target.clone(), Strength::Full);
        }

        if matches!(service.replication, Replication::Primary { .. }) && !service.declaration.is_witness(1) {
            for mode in [Mode::FollowerDown, Mode::FollowerHang, Mode::FollowerCut] {
                self.add_for(index, mode, Target::Replica(first + 1), Strength::Full);
            }
        }

        let is_modelled = service.declaration.external().is_none();
        if service.replication == Replication::Peers && is_modelled && is_called(self.control.facts(), index) {
            self.add_for(index, Mode::ReplicaErrors, target.clone(), Strength::Full);
            if service.is_store {
                self.add_for(index, Mode::ReplicaCut, target.clone(), Strength::Full);
            }

            // Late answers fail no call and no probe, so nothing that counts failures avoids this replica.
            self.add_for(
                index,
                Mode::ReplicaLag,
                target.clone(),
                Strength::Time(slow_delay(service).min(REPLICA_LAG)),
            );

            let busy = self.control.busy(index);
            if busy >= 0.01 {
                self.add_for(index, Mode::ReplicaSlow, target, factor((2.0 / busy).round().clamp(4.0, 10.0)));
            }
        }
    }

    /// Returns the first replica of a shard that gets about as many calls as any other. Routing by key or by zone may spare some.
    fn busy_replica(&self, service: &ServiceFacts, shard: usize) -> usize {
        let nodes = nodes_of_shard(service, shard);
        self.control.contacts.busy_nodes(nodes.clone()).next().map_or(0, |node| node - nodes.start)
    }

    /// One crash rarely falls between two steps of a request or between two syncs, and a short outage exhausts no limit on deliveries.
    fn add_faults_for_data(&mut self, index: usize, service: &ServiceFacts) {
        let facts = self.control.facts();
        let writes_onward = facts.services.iter().any(|other| other.gets_writes && other.callers.contains(&index));
        let has_no_leader = matches!(service.replication, Replication::Lone | Replication::Peers);
        if (writes_onward || service.is_volatile) && has_no_leader && !service.is_external {
            self.add_for(index, Mode::CrashLoop, Target::Whole, Strength::Full);
        }
        if !service.lease.is_zero() && service.lease <= LONGEST_TIMER && !service.is_external {
            self.add_for(
                index,
                Mode::Pauses,
                Target::Replica(self.busy_replica(service, 0)),
                Strength::Time(service.lease + Span::from_secs(1)),
            );
        }

        let limits = service.upstream.iter().filter_map(|&source| facts.services[source].gives_up_after);
        if let Some(limit) = limits.min().filter(|&limit| limit <= LONGEST_TIMER)
            && (service.is_store || service.is_external)
        {
            self.add_for(index, Mode::LongOutage, Target::Whole, Strength::Time(limit));
        }
    }

    fn add_zone_faults(&mut self) {
        let facts = self.control.facts();
        let used = || facts.services.iter().filter(|service| service.is_used);
        let has_services = |zone: &String| used().any(|service| !service.is_external && service.zones.contains(zone));

        // A zone that only clients or external services live in, such as the internet, is no second place for a service.
        let is_site = |zone: &&String| {
            has_services(zone)
                || facts.clients.iter().all(|client| client.zone != **zone)
                    && used().all(|it| !it.zones.contains(zone))
        };
        if facts.zones.iter().filter(is_site).count() < 2 {
            return;
        }

        let occupied: Vec<_> = facts.zones.iter().filter(|zone| has_services(zone)).collect();
        for &zone in &occupied {
            // A single point of failure has its own finding, and would hide what else the loss of its zone does.
            let mut hit = Vec::new();
            let mut spared = Vec::new();
            for service in used() {
                for replica in (0..service.zones.len()).filter(|&replica| service.zones[replica] == *zone) {
                    let list =
                        if service.is_external || is_single_point(service, replica) { &mut spared } else { &mut hit };
                    list.push(format!("{}-{replica}", service.name));
                }
            }

            if !hit.is_empty() {
                let target = if spared.is_empty() { Target::Whole } else { Target::Except(spared) };
                self.add(zone, Place::Zone, Mode::ZoneDown, target, Strength::Full);
            }
            if occupied.len() > 1 {
                self.add(zone, Place::Zone, Mode::ZoneCut, Target::Whole, Strength::Full);
            }
        }
    }

    fn add_surges(&mut self) {
        let control = self.control;
        let facts = control.facts();
        let open: Vec<_> = (0..facts.clients.len()).filter(|&it| facts.clients[it].pacing == Pacing::Open).collect();
        let target =
            |clients: &[usize]| Target::Clients(clients.iter().map(|&it| facts.clients[it].name.clone()).collect());
        if open.is_empty() {
            return;
        }

        let used = || (0..facts.services.len()).filter(|&index| facts.services[index].is_used);
        let needed = OVERLOAD / used().map(|index| control.busy(index)).fold(0.0, f64::max);
        let surge = needed.clamp(OVERLOAD, LARGEST_SURGE);
        self.add("load", Place::Load, Mode::Surge, target(&open), factor(surge));
        if needed > 1.25 * LARGEST_SURGE {
            self.add("load", Place::Load, Mode::Spike, target(&open), factor(SPIKE));
        }

        // A minor client adds as much load as the surge of all clients does.
        for &client in &open {
            let share = control.rate(&Scope::of_client(facts, client).flows) / control.total_rate();
            if share > 0.0 && share < 0.55 {
                let strength = factor((1.0 + (surge - 1.0) / share).round().min(LARGEST_CLIENT_SURGE));
                self.add(
                    &facts.clients[client].name,
                    Place::Client(client),
                    Mode::Surge,
                    target(&[client]),
                    strength,
                );
            }
        }

        let room = |index: usize| {
            let service = &facts.services[index];
            COMFORTABLE * service.nodes.len() as f64 / (service.running * service.shards) as f64 / control.busy(index)
        };
        let affordable = used().map(room).fold(5.0, f64::min);
        for index in
            used().filter(|&index| facts.services[index].scale_time.is_some() && !facts.services[index].is_external)
        {
            let service = &facts.services[index];
            let growth =
                affordable.min(1.3 / control.busy(index)).min(service.nodes.len() as f64 / service.running as f64);
            if growth > 1.2 {
                self.add_for(index, Mode::Growth, target(&open), factor(growth));
            }
        }
    }
}
