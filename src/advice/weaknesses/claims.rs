//! What a design should still do while a fault lasts: the questions of isolation and redundancy, as goals for each experiment.

use partita_check::Phase;
use partita_kernel::Span;
use partita_scenario::settings::design::{Concern, Flow, Pacing, Replication, ServiceFacts};
use serde_json::json;

use super::control::Control;
use super::experiment::{Experiment, Mode, PARTIAL_SHARE, Place, Stage, Strength, Target};
use super::goal::{Basis, Goal, GoalKind, Level, Purpose, Scope, ShareGoal};
use super::objectives::{DEFAULT_LIMIT, backlog_goals, flows_of_check};
use super::result::{Mechanism, Question, WeaknessId};
use super::table::{LAG, is_single_point, nodes_of_shard};

/// A partial fault may fail this many times the requests that it hits.
pub(super) const FAIR_FACTOR: f64 = 1.5;
/// Under more load, at least this part of the usual rate of answers has to remain.
const KEPT_THROUGHPUT: f64 = 0.5;
/// A delay of each answer may add this many times as much to a request.
const LAG_FACTOR: u64 = 4;

pub(super) struct Claim {
    pub(super) question: Question,
    pub(super) mechanism: Mechanism,
    pub(super) goals: Vec<Goal>,
    /// Whether it is a tighter form of another claim, and so matters only if the design has met that one.
    pub(super) is_second_look: bool,
}

impl Claim {
    pub(super) fn id(&self, experiment: &Experiment) -> WeaknessId {
        WeaknessId { question: self.question, part: experiment.part.clone(), mechanism: self.mechanism }
    }
}

pub(super) fn claims(control: &Control, experiment: &Experiment) -> Vec<Claim> {
    if experiment.stage == Stage::Brief {
        return Vec::new();
    }

    let claims = [
        (Question::Isolation, isolation(control, experiment)),
        (Question::Redundancy, redundancy(control, experiment)),
    ];
    let made = claims.into_iter().filter_map(|(question, claim)| {
        let (mechanism, goals) = claim.filter(|(_, goals)| !goals.is_empty())?;
        Some(Claim { question, mechanism, goals, is_second_look: false })
    });

    let mut claims: Vec<_> = made.collect();
    if experiment.mode == Mode::Lag {
        claims.extend(strict_tolerance_of_lag(control));
    }
    claims
}

fn isolation(control: &Control, experiment: &Experiment) -> Option<(Mechanism, Vec<Goal>)> {
    let (mechanism, mut goals) = match (experiment.mode, experiment.place) {
        (Mode::Hang | Mode::Stall | Mode::Cut, Place::Service(it)) => {
            (Mechanism::Hang, containment(control, experiment, it))
        }
        (Mode::Down, Place::Service(it)) => (Mechanism::Down, containment(control, experiment, it)),
        (Mode::Slow, Place::Service(it)) => (Mechanism::Slow, containment(control, experiment, it)),
        (Mode::Resets, Place::Service(it)) => (Mechanism::Resets, containment(control, experiment, it)),
        (Mode::ShardHang, Place::Service(it)) => (Mechanism::Shard, containment(control, experiment, it)),
        (Mode::ReplicaHang | Mode::ReplicaErrors | Mode::ReplicaSlow | Mode::ReplicaLag, Place::Service(index)) => {
            let service = &control.facts().services[index];
            if service.is_store || is_defended(service, experiment.mode) {
                return None;
            }
            (Mechanism::Replica, fair_shares(control, experiment, index))
        }
        (Mode::Lag, _) => (Mechanism::Lag, tolerance_of_lag(control)),
        (Mode::Surge, Place::Client(client)) => (Mechanism::Surge, neighbours(control, client)),
        (Mode::Surge, _) => (Mechanism::Surge, throughput(control, experiment, Level::Weakness)),
        (Mode::Spike, _) => return Some((Mechanism::Spike, throughput(control, experiment, Level::Note))),
        // The table plans these experiments only for services.
        (Mode::Hang | Mode::Stall | Mode::Cut | Mode::Down | Mode::Slow | Mode::Resets | Mode::ShardHang, _)
        | (Mode::ReplicaHang | Mode::ReplicaErrors | Mode::ReplicaSlow | Mode::ReplicaLag, _) => return None,
        // A design should mask these faults altogether, which is a matter of redundancy.
        (Mode::ReplicaDown | Mode::ReplicaCut | Mode::FollowerDown | Mode::FollowerHang, _)
        | (Mode::ReplicaFlaky | Mode::ZoneDown | Mode::Growth, _) => return None,
        // These experiments test only data or recovery.
        (Mode::Blip | Mode::PowerLoss | Mode::Empty | Mode::CrashLoop | Mode::Pauses | Mode::LongOutage, _)
        | (Mode::HalfOpen | Mode::FollowerCut | Mode::ZoneCut, _) => return None,
        // These have their own modules and goals.
        (
            Mode::Hunt | Mode::OwnFaults | Mode::SlowEndpoint | Mode::AimedSurge | Mode::BadMessage | Mode::ShardJobs,
            _,
        ) => return None,
    };

    goals.extend(restraint_of_probes(control, experiment));
    Some((mechanism, goals))
}

fn redundancy(control: &Control, experiment: &Experiment) -> Option<(Mechanism, Vec<Goal>)> {
    let facts = control.facts();
    let service = experiment.service().map(|index| &facts.services[index]);
    let mechanism = match (experiment.mode, service) {
        (Mode::Down, Some(service)) if service.nodes.len() == 1 && !service.is_external => Mechanism::Single,
        (Mode::ReplicaDown, Some(service)) if is_single_point(service, 0) => Mechanism::Single,
        (Mode::ReplicaDown, _) => Mechanism::Down,
        (Mode::ReplicaHang, Some(service)) if is_defended(service, Mode::ReplicaHang) => Mechanism::Hang,
        (Mode::ReplicaCut, Some(service)) if is_defended(service, Mode::ReplicaCut) => Mechanism::Cut,
        (
            Mode::ReplicaHang
            | Mode::ReplicaCut
            | Mode::ReplicaErrors
            | Mode::ReplicaSlow
            | Mode::ReplicaLag
            | Mode::FollowerHang,
            _,
        ) => Mechanism::BadReplica,
        (Mode::ReplicaFlaky, _) => Mechanism::FlakyReplica,
        (Mode::FollowerDown, _) => Mechanism::Follower,
        (Mode::ZoneDown, _) => Mechanism::Zone,
        (Mode::Growth, _) => Mechanism::Growth,
        // No spare replica can mask the fault of a whole service or shard, or of the load.
        (Mode::Hang | Mode::Stall | Mode::Cut | Mode::Down | Mode::Slow | Mode::Resets | Mode::ShardHang, _)
        | (Mode::Lag | Mode::Surge | Mode::Spike, _) => return None,
        // These experiments test only data or recovery.
        (Mode::Blip | Mode::PowerLoss | Mode::Empty | Mode::CrashLoop | Mode::Pauses | Mode::LongOutage, _)
        | (Mode::HalfOpen | Mode::FollowerCut | Mode::ZoneCut, _) => return None,
        // These have their own modules and goals.
        (
            Mode::Hunt | Mode::OwnFaults | Mode::SlowEndpoint | Mode::AimedSurge | Mode::BadMessage | Mode::ShardJobs,
            _,
        ) => return None,
    };

    // A design that has nothing against a fault does not claim to mask it, unless its objectives do.
    let is_claimed = !matches!(mechanism, Mechanism::Single | Mechanism::BadReplica);
    let defaults = (0..facts.flows.len()).flat_map(|flow| control.default_goals(Phase::During, flow, Level::Note));
    let mut goals = control.objectives(Phase::During);
    goals.extend(defaults.map(|goal| goal.at_most(if is_claimed { Level::Weakness } else { Level::Note })));
    if experiment.mode.only_gives_note() {
        goals = goals.into_iter().map(|goal| goal.at_most(Level::Note)).collect();
    }

    // The harm of a lone machine to requests that do not need it is a matter of isolation.
    if let Some(index) = experiment.service().filter(|_| mechanism == Mechanism::Single) {
        let is_in_need =
            |share: &ShareGoal| share.scope.flows.iter().any(|&it| facts.flows[it].needs.contains(&index));
        goals.retain(|goal| goal.share().is_none_or(is_in_need));
        goals.extend(backlog_goals(facts, &control.run).into_iter().map(|goal| goal.at_most(Level::Note)));
    }
    Some((mechanism, goals))
}

/// Whether the service has a failover or a probe that should mask this fault of a replica.
fn is_defended(service: &ServiceFacts, mode: Mode) -> bool {
    service.replication != Replication::Peers || mode == Mode::ReplicaHang && !service.probe_time.is_zero()
}

/// Returns the goals that a fault of a service harms only the requests that meet it.
fn containment(control: &Control, experiment: &Experiment, service: usize) -> Vec<Goal> {
    let flows = &control.facts().flows;
    let bystanders = (0..flows.len()).filter(|&flow| !flows[flow].needs.contains(&service));
    let goals = bystanders.flat_map(|flow| goals_of_flow(control, flow, |_| Level::Weakness));

    // A figure such as the attempts may grow with an optional service that fails, but a job still has to end in time.
    let checks = checks_of_flows(control, |flow, concern| match concern {
        Concern::Completion(_) => !flow.needs.contains(&service),
        _ => !flow.reaches.contains(&service),
    });
    goals.chain(checks).chain(fair_shares(control, experiment, service)).collect()
}

/// Returns the stated checks of load that cover only flows for which `is_bystander` holds.
fn checks_of_flows(control: &Control, is_bystander: impl Fn(&Flow, Concern) -> bool) -> Vec<Goal> {
    let facts = control.facts();
    let applies = |goal: &&Goal| match &goal.kind {
        // An answer may be old because of a service that only the writes reach.
        GoalKind::Check { concern: Concern::Quality, .. } | GoalKind::Share(_) => false,
        GoalKind::Check { written, concern, .. } => {
            let flows = flows_of_check(facts, written);
            !goal.is_of_data()
                && !flows.is_empty()
                && flows.iter().all(|&it| is_bystander(&facts.flows[it], *concern))
        }
    };
    control.goals_in(Phase::During).filter(applies).cloned().collect()
}

/// Returns the objectives that cover a flow, each for this flow alone, and its default goals.
pub(super) fn goals_of_flow(control: &Control, flow: usize, level_of: impl Fn(&ShareGoal) -> Level) -> Vec<Goal> {
    let stated = control.stated_for(Phase::During, flow).filter_map(|share| {
        control
            .measurable(ShareGoal { scope: Scope::of_flow(control.facts(), flow), ..share.clone() }, level_of(share))
    });
    stated.chain(control.default_goals(Phase::During, flow, Level::Note)).collect()
}

/// Returns a limit for each flow that needs a service, from the share of its requests that meet the fault.
fn fair_shares(control: &Control, experiment: &Experiment, index: usize) -> Vec<Goal> {
    let facts = control.facts();
    let service = &facts.services[index];

    // More and more requests reach a store as the entries of its cache expire. That is worth knowing, but no spreading harm.
    let mut upstream = service.upstream.iter().map(|&it| &facts.services[it].declaration);
    let is_cached = upstream.any(|it| it.is_cache() || !it.caches.is_empty());

    let mut goals = Vec::new();
    for flow in (0..facts.flows.len()).filter(|&flow| facts.flows[flow].needs.contains(&index)) {
        let hit = |nodes, probability| control.contacts.share_hit(flow, &nodes, probability);
        let calling = hit(service.nodes.clone(), 1.0);
        if calling == 0.0 {
            continue;
        }

        let fair = match experiment.target {
            Target::Shard(shard) => hit(nodes_of_shard(service, shard), 1.0),
            Target::Replica(replica) => {
                let node = service.nodes.start + replica;
                hit(node..node + 1, 1.0).max(hit(service.nodes.clone(), 1.0 / service.running as f64))
            }
            _ if experiment.mode == Mode::Resets => hit(service.nodes.clone(), PARTIAL_SHARE),
            _ => calling,
        };
        let noise = control.run.timeline.tally(&[flow], None, &control.window).bad_share();
        let allowed = (100.0 * (FAIR_FACTOR * fair + DEFAULT_LIMIT + noise)).ceil() / 100.0;
        let share =
            ShareGoal { scope: Scope::of_flow(facts, flow), latency: None, allowed, basis: Basis::FairShare(fair) };
        goals.extend(
            control.measurable(share, if is_cached && calling < 1.0 { Level::Note } else { Level::Weakness }),
        );
    }
    goals
}

/// Returns the goals that a small delay fails no requests, and is not multiplied by many calls in a row.
fn tolerance_of_lag(control: &Control) -> Vec<Goal> {
    let stated = control.goals_in(Phase::During).filter_map(Goal::share).filter_map(|share| {
        let latency = share.latency.map(|limit| limit + LAG.times(LAG_FACTOR));
        control.measurable(ShareGoal { latency, ..share.clone() }, Level::Weakness)
    });
    let defaults =
        (0..control.facts().flows.len()).flat_map(|flow| control.default_goals(Phase::During, flow, Level::Note));
    stated.chain(defaults.map(|goal| goal.at_most(Level::Note))).collect()
}

/// Returns the claim that counts the allowance for a small delay from the healthy latency, so that it does not add to the slack.
fn strict_tolerance_of_lag(control: &Control) -> Option<Claim> {
    let stated = control.goals_in(Phase::During).filter_map(Goal::share).filter_map(|share| {
        let healthy = control.run.timeline.latency(&share.scope.flows, 0.99, &control.window);
        let allowed = Span::from_millis(healthy.as_nanos().div_ceil(1_000_000)) + LAG.times(LAG_FACTOR);
        control.measurable(ShareGoal { latency: Some(share.latency?.max(allowed)), ..share.clone() }, Level::Weakness)
    });

    let goals: Vec<_> = stated.collect();
    (!goals.is_empty()).then_some(Claim {
        question: Question::Isolation,
        mechanism: Mechanism::Lag,
        goals,
        is_second_look: true,
    })
}

/// Returns the goals of the other clients. Only an objective that singles out some requests claims to protect them from the rest.
pub(super) fn neighbours(control: &Control, noisy: usize) -> Vec<Goal> {
    let flows = &control.facts().flows;
    let level_of = |share: &ShareGoal| match share.scope.flows.iter().any(|&flow| flows[flow].client == noisy) {
        true => Level::Note,
        false => Level::Weakness,
    };

    let others = (0..flows.len()).filter(|&flow| flows[flow].client != noisy);
    let goals = others.flat_map(|flow| goals_of_flow(control, flow, level_of));
    goals
        .map(|goal| if goal.is_stated() { goal } else { goal.at_most(Level::Note) })
        .chain(checks_of_flows(control, |flow, _| flow.client != noisy))
        .collect()
}

/// Returns the goals that more load does not mean far fewer answers.
fn throughput(control: &Control, experiment: &Experiment, level: Level) -> Vec<Goal> {
    let facts = control.facts();
    let Strength::Factor(factor) = experiment.strength else { return Vec::new() };

    let open = (0..facts.clients.len()).filter(|&client| facts.clients[client].pacing == Pacing::Open);
    let goals = open.filter_map(|client| {
        let scope = Scope::of_client(facts, client);
        let answered = 1.0 - control.run.timeline.tally(&scope.flows, None, &control.window).bad_share();
        let basis = Basis::Throughput(answered * control.rate(&scope.flows));
        control.measurable(
            ShareGoal { scope, latency: None, allowed: 1.0 - KEPT_THROUGHPUT * answered / factor, basis },
            level,
        )
    });
    goals.collect()
}

/// Returns the goals that probes kill no process that has no fault, and that load alone does not make all replicas unready.
fn restraint_of_probes(control: &Control, experiment: &Experiment) -> Vec<Goal> {
    let mut goals = Vec::new();
    for (index, service) in control.facts().services.iter().enumerate() {
        let is_bystander = service.is_used && experiment.service() != Some(index);
        let Some(health) = service.declaration.health().filter(|_| is_bystander) else { continue };
        let name = &service.name;

        if health.liveness.is_some() && control.run.count(index, "restarts") == 0 {
            let written = json!({ "of": name, "figure": { "name": "restarts", "at_most": 0 } });
            goals.push(Goal::check(written, Concern::Figure, Purpose::NoKills(index)));
        }
        if health.readiness.is_some() && !health.lists_all_if_none && experiment.place == Place::Load {
            let written = json!({ "of": name, "figure": { "name": "fewest_ready_replicas", "at_least": 1 } });
            goals.push(Goal::check(written, Concern::Figure, Purpose::SomeReady(index)));
        }
    }
    goals
}
