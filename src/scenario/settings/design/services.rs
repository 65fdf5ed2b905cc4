//! The place of each service in a design, and the timers that react to its faults.

use std::collections::BTreeSet;
use std::ops::Range;

use crate::settings::WholeNumber;
use partita_host::TcpSettings;
use partita_kernel::Span;
use partita_service::LONG_POLL;
use partita_store::{HealthChecks, ProbeTiming, Promise, ServiceProperties};

use crate::model::scenario::{Scenario, ServiceSpec};
use crate::model::service::{ScaleSpec, Target};
use crate::model::topology::Connection;
use crate::reader::input::role::{Part, Role};
use crate::settings::index::IndexedSetting;

use super::waits::{CallerWaits, caller_waits, guarded_service};

const USUAL_ELECTION: Span = Span::from_secs(1);

#[derive(Clone, Debug)]
pub struct ServiceFacts {
    pub name: String,
    pub declaration: ServiceProperties,
    /// The numbers of its nodes in a run without rollouts, which may add spares.
    pub nodes: Range<usize>,
    /// The zone of each node.
    pub zones: Vec<String>,
    pub shards: usize,
    /// The number of replicas in each shard that run at the start.
    pub running: usize,
    pub replication: Replication,
    pub is_store: bool,
    pub is_external: bool,
    /// Whether it acknowledges writes without a promise that they survive a crash.
    pub is_volatile: bool,
    /// The behaviour of the connections to it, if calls use TCP.
    pub tcp: Option<TcpSettings>,
    pub gets_writes: bool,
    /// Whether a request or a probe can reach it.
    pub is_used: bool,
    /// The services whose requests or probes call it.
    pub callers: BTreeSet<usize>,
    /// The other services whose requests, messages or probes lead to it.
    pub upstream: BTreeSet<usize>,
    /// The services that take their messages from it.
    pub consumers: Vec<usize>,
    /// The shortest time for which a caller, or one of that caller's callers, waits for an attempt.
    pub timeout: Option<Span>,
    pub waits: CallerWaits,
    /// The largest number of calls that a guard of a caller counts before it acts.
    pub counted_calls: u64,
    /// The longest time window of such a guard.
    pub counted_time: Span,
    /// The longest time after which a caller tries a replica again that it has ejected.
    pub ejection: Span,
    /// The time until its probes have acted on a bad replica.
    pub probe_time: Span,
    /// The same for the probes that the fault of another service can fail.
    pub deep_probe_time: Span,
    /// The time until its replicas have replaced one of their own.
    pub failover_time: Span,
    /// The time that its autoscaler needs for one step.
    pub scale_time: Option<Span>,
    pub scale_target: Option<ScaleTarget>,
    /// The longest lease of the locks that it takes.
    pub lease: Span,
    /// For a queue or topic: the time until an interrupted delivery is repeated.
    pub redelivery: Span,
    /// An upper bound on the time for which it holds back a write that it has acknowledged.
    pub write_delay: Span,
    /// For a queue or topic: the time after which it gives up a message that nobody completes.
    pub gives_up_after: Option<Span>,
}

impl ServiceFacts {
    /// Returns the time by which the service has elected its first leader, if it has to.
    pub fn first_election(&self) -> Option<Span> {
        // Queues, topics and locks declare no timeout, but they elect a leader too, even among one replica.
        let elects = self.replication == Replication::Elected
            || !self.consumers.is_empty() && !self.is_store
            || self.declaration.lease.is_some();
        self.declaration.election_timeout.map(|timeout| timeout.times(2)).or(elects.then_some(USUAL_ELECTION))
    }
}

#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Replication {
    /// Each shard runs on one machine.
    Lone,
    /// All replicas are alike.
    Peers,
    /// The replicas elect a leader.
    Elected,
    /// The first replica is the primary at the start.
    Primary { fails_over: bool },
}

/// The load of one replica at which an autoscaler rests.
#[derive(Clone, Copy, Debug)]
pub struct ScaleTarget {
    /// The share of the time in which its cores are busy.
    pub busy: Option<f64>,
    /// The number of its concurrent requests. If neither is set, the autoscaler follows a backlog.
    pub requests: Option<f64>,
    /// The relative excess that causes no scaling.
    pub tolerance: f64,
}

pub(super) fn of(scenario: &Scenario) -> Vec<ServiceFacts> {
    let index = scenario.indexed();
    let calls = scenario.connections();

    let mut services: Vec<ServiceFacts> = Vec::new();
    for (place, settings) in index.parts(Part::Service).take(scenario.services.len()).enumerate() {
        debug_assert_eq!(settings.name, scenario.services[place].name);
        let first_node = services.last().map_or(0, |previous| previous.nodes.end);
        services.push(own_facts(scenario, place, settings, first_node));
    }

    add_callers(scenario, &mut services);
    add_timeouts(scenario, &calls, &mut services);
    let waits = caller_waits(scenario, &index, &calls, |from, to| services[to].callers.contains(&from));
    services.iter_mut().zip(waits).for_each(|(service, waits)| service.waits = waits);
    add_thresholds(scenario, &index, &calls, &mut services);
    for visit in scenario.possible_visits() {
        services[visit.service].gets_writes |= !visit.asked.request.is_read();
    }
    services
}

/// Returns the facts that follow from the settings of the service itself.
fn own_facts(scenario: &Scenario, place: usize, settings: &IndexedSetting<'_>, first_node: usize) -> ServiceFacts {
    let spec = &scenario.services[place];
    let declaration = spec.what.declaration();
    let scale = spec.operated.scale.as_ref().map(|scale| &scale.value);
    let running = scale.map_or_else(|| spec.regular_group_size(), |scale| scale.initial) as usize;
    let placement = &spec.placement[..spec.regular_replicas() as usize];
    let holds_writes = scenario.routes.is_store(place) || declaration.writes_behind;
    let consumers = [scenario.routes.workers(place), scenario.routes.followers(place)].concat();
    let leases = declaration.locks.iter().filter_map(|name| scenario.declaration(name)?.lease);

    let kind = settings.kind().unwrap_or(settings);
    let visibility = declaration.visibility_timeout;
    let last_delivery = visibility.zip(declaration.max_deliveries()).map(|(each, count)| each.times(count.into()));
    let retention = kind.with_role(Role::Capacity).find_map(IndexedSetting::span);
    let longest_timer = kind.with_role(Role::Timer).filter_map(IndexedSetting::span).max();

    ServiceFacts {
        name: spec.name.clone(),
        declaration: declaration.clone(),
        nodes: first_node..first_node + placement.len(),
        zones: placement.iter().map(|it| scenario.zones.get(it.0 as usize).cloned().unwrap_or_default()).collect(),
        shards: spec.what.shards().unwrap_or(1) as usize,
        running,
        replication: replication(spec, kind, running),
        is_store: scenario.routes.is_store(place),
        is_external: spec.operated.is_external,
        is_volatile: holds_writes && !spec.what.promises().contains(&Promise::Durable),
        tcp: spec.operated.tcp,
        gets_writes: false,
        is_used: false,
        callers: BTreeSet::new(),
        upstream: BTreeSet::new(),
        timeout: None,
        waits: CallerWaits::default(),
        counted_calls: 0,
        counted_time: Span::ZERO,
        ejection: Span::ZERO,
        probe_time: probe_time(spec, |_, _| true),
        deep_probe_time: probe_time(spec, |health, probe| probe.is_through_entry || !health.calls.is_empty()),
        failover_time: failover_time(spec, kind),
        scale_time: scale.map(ScaleSpec::time_of_step),
        scale_target: scale.map(scale_target),
        lease: leases.max().unwrap_or_default(),
        redelivery: if consumers.is_empty() { Span::ZERO } else { visibility.unwrap_or_default().max(LONG_POLL) },
        write_delay: if declaration.writes_behind { longest_timer.unwrap_or_default() } else { Span::ZERO },
        gives_up_after: last_delivery.or(retention).filter(|_| !consumers.is_empty()),
        consumers,
    }
}

fn scale_target(scale: &ScaleSpec) -> ScaleTarget {
    let of_backlog = ScaleTarget { busy: None, requests: None, tolerance: scale.tolerance as f64 / 1e9 };
    match scale.target {
        Target::Busy(share) => ScaleTarget { busy: Some(share as f64 / 1e9), ..of_backlog },
        Target::Requests(count) => ScaleTarget { requests: Some(count as f64), ..of_backlog },
        Target::Messages(_) => ScaleTarget { tolerance: 0.0, ..of_backlog },
    }
}

fn replication(spec: &ServiceSpec, kind: &IndexedSetting<'_>, running: usize) -> Replication {
    if running == 1 {
        Replication::Lone
    } else if spec.what.declaration().serves_replica_reads() {
        Replication::Primary { fails_over: kind.with_role(Role::Detector).next().is_some() }
    } else if spec.what.roles().contains(&"leader") {
        Replication::Elected
    } else {
        Replication::Peers
    }
}

fn probe_time(spec: &ServiceSpec, is_meant: fn(&HealthChecks, &ProbeTiming) -> bool) -> Span {
    let Some(health) = spec.what.declaration().health() else { return Span::ZERO };
    let of_scale = spec.operated.scale.as_ref().map(|scale| scale.value.callers_learn_after);
    let notice = health.callers_learn_after.or(of_scale).unwrap_or(Span::from_secs(1));

    let probes = health.readiness.iter().chain(&health.liveness).filter(|probe| is_meant(health, probe));
    let times = probes.map(|probe| {
        let interval =
            if probe.counts_from_end { probe.period + probe.timeout } else { probe.period.max(probe.timeout) };
        probe.initial_delay + interval.times(probe.failure_threshold.into()) + probe.timeout + notice
    });
    times.max().unwrap_or_default()
}

fn failover_time(spec: &ServiceSpec, kind: &IndexedSetting<'_>) -> Span {
    let declaration = spec.what.declaration();
    let longest = |role| kind.with_role(role).flat_map(IndexedSetting::spans).max().unwrap_or_default();

    // The first election may fail.
    if let Some(timeout) = declaration.election_timeout {
        return timeout.times(2);
    }
    // The detectors of consumers, queues and locks watch other services.
    if !declaration.may_hold_objects() || declaration.takes_from().is_some() || declaration.lease.is_some() {
        return Span::ZERO;
    }

    // The durations of a user's kind have no roles, so any of them may be its failure detector.
    let reactions = kind.with_role(Role::Reaction).filter_map(|setting| setting.spans().max());
    let declared = reactions.fold(longest(Role::Detector), |sum, reaction| sum + reaction);
    if declared.is_zero() { longest(Role::Timer).times(2) } else { declared }
}

fn add_callers(scenario: &Scenario, services: &mut [ServiceFacts]) {
    let mut next: Vec<_> = services.iter().map(|service| service.consumers.clone()).collect();
    for (caller, spec) in scenario.services.iter().enumerate() {
        let declaration = spec.what.declaration();

        // Polling a queue is no call, but a consumer may also send to its own queue.
        let mut calls: Vec<_> = declaration.calls.iter().collect();
        if let Some(poll) = calls.iter().rposition(|call| declaration.takes_from() == Some(&call.service)) {
            calls.remove(poll);
        }
        calls.extend(declaration.probe_calls().iter().filter(|call| declaration.takes_from() != Some(&call.service)));

        for callee in calls.iter().filter_map(|call| scenario.routes.place(&call.service)) {
            services[callee].callers.insert(caller);
            next[caller].push(callee);
        }
    }

    let reachable = |start| crate::model::routes::reachable(&next, start);
    let used: BTreeSet<_> = scenario.called().into_iter().flat_map(reachable).collect();
    for &service in &used {
        services[service].is_used = true;
        services[service].callers.retain(|caller| used.contains(caller));
        for behind in reachable(service).into_iter().filter(|&behind| behind != service) {
            services[behind].upstream.insert(service);
        }
    }
}

/// Passes the timeouts down the calls until none gets shorter. `calls` begins with the call of each client.
fn add_timeouts(scenario: &Scenario, calls: &[Connection], services: &mut [ServiceFacts]) {
    let (of_clients, of_services) = calls.split_at(scenario.clients.len());
    for (client, call) in scenario.clients.iter().zip(of_clients) {
        let timeout = &mut services[client.service].timeout;
        *timeout = call.attempt.into_iter().chain(*timeout).min();
    }

    let mut has_changed = true;
    while std::mem::take(&mut has_changed) {
        for call in of_services {
            let ends = scenario.routes.place(&call.from).zip(scenario.routes.place(&call.to));
            let Some((from, to)) = ends.filter(|(from, to)| services[*to].callers.contains(from)) else { continue };

            let shortest = [call.attempt, services[from].timeout, services[to].timeout].into_iter().flatten().min();
            has_changed |= shortest != services[to].timeout;
            services[to].timeout = shortest;
        }
    }
}

fn add_thresholds(
    scenario: &Scenario,
    index: &IndexedSetting<'_>,
    calls: &[Connection],
    services: &mut [ServiceFacts],
) {
    for setting in index.with_role(Role::Threshold).filter(|it| it.owner.is_design() && it.owner.guard.is_some()) {
        let Some(callee) = guarded_service(scenario, calls, setting) else { continue };
        let service = &mut services[callee];
        service.counted_calls = service.counted_calls.max(setting.value.as_count().unwrap_or(0));
        service.counted_time = service.counted_time.max(setting.span().unwrap_or_default());
    }

    for setting in index.with_role(Role::Reaction).filter(|it| it.owner.is_design() && it.name == "ejected_for") {
        let Some(callee) = guarded_service(scenario, calls, setting) else { continue };
        services[callee].ejection = services[callee].ejection.max(setting.span().unwrap_or_default());
    }
}
