//! The times of an experiment, from the timers of the design and the rates of the control run. A fault has to outlast the timers
//! that react to it: a deep health check survives an outage of 10s, and fails under one of 40s.

use partita_check::Phase;
use partita_host::TcpSettings;
use partita_kernel::Span;
use partita_scenario::settings::design::{Concern, Replication, ServiceFacts};

use super::control::{Control, SHORTEST_WINDOW, has_endless_load};
use super::experiment::{Experiment, Mode, Place, Strength};
use super::timeline::{seconds, whole_seconds};

const SHORTEST_WAIT: Span = Span::from_secs(5);
pub(super) const LONGEST_WAIT: Span = Span::from_secs(90);

pub(super) const SHORTEST_FAULT: Span = Span::from_secs(10);
const LONGEST_FIRST_WINDOW: Span = Span::from_secs(9);
/// Under a light load, a fault lasts for this many requests, but at most a minute.
const FAULT_REQUESTS: f64 = 40.0;
pub(super) const LONGEST_OUTAGE: Span = Span::from_secs(180);

/// A cut is lengthened for the retransmissions up to this time.
const LONGEST_STALL: Span = Span::from_secs(60);

/// The part of a timeout that is waited for. A caller that takes longer to notice a fault has hardly any timeout.
const LONGEST_TIMEOUT: Span = Span::from_secs(10);
/// A primary without failover gets this time, so that an ordinary failover repairs the scenario of its finding.
const USUAL_FAILOVER: Span = Span::from_secs(10);
/// The number of calls by which a caller may be expected to recognise a bad replica.
const CALLS_TO_EJECT: usize = 10;

/// Recovery may take this many times as long as the fault: enough for a backlog at a utilisation of 75%.
const RECOVERY_FACTOR: u64 = 3;
const SHORTEST_DEADLINE: Span = Span::from_secs(15);
const LONGEST_DEADLINE: Span = Span::from_secs(60);

/// Fills in the times of an experiment.
pub(super) fn timed(control: &Control, mut experiment: Experiment) -> Experiment {
    let facts = control.facts();
    experiment.reaction = whole_seconds(seconds(reaction(control, &experiment))).clamp(SHORTEST_WAIT, LONGEST_WAIT);
    experiment.length = length(control, &experiment);

    // The items of a job are used up while they fail, so none may be left after a wait.
    experiment.wait =
        facts.time_to_mask.unwrap_or(if has_endless_load(facts) { experiment.reaction } else { Span::ZERO });

    // A consumer group stands still until the session of a lost member has ended, and an interrupted message waits to come back.
    let faulty = || faulty_services(control, &experiment);
    let stall =
        faulty().map(|it| it.declaration.session_timeout().min(LONGEST_WAIT)).fold(experiment.length, Span::max);
    let redelivery = faulty().map(|service| redelivery(control, service)).max().unwrap_or_default();
    let for_requests = experiment.length.times(RECOVERY_FACTOR).clamp(SHORTEST_DEADLINE, LONGEST_DEADLINE);
    let for_backlog = (stall - experiment.length + stall.times(RECOVERY_FACTOR) + redelivery).max(for_requests);

    experiment.backlog_deadline = facts.time_to_recover.unwrap_or(for_backlog);
    experiment.deadline =
        facts.time_to_recover.unwrap_or(if waits_for_workers(control) { for_backlog } else { for_requests });
    experiment
}

fn faulty_services<'a>(control: &'a Control, experiment: &'a Experiment) -> impl Iterator<Item = &'a ServiceFacts> {
    let used = control.facts().services.iter().enumerate().filter(|(_, service)| service.is_used);
    let faulty = used.filter(|(index, service)| match experiment.place {
        Place::Service(faulty) => *index == faulty,
        Place::Zone => service.zones.contains(&experiment.part),
        Place::Client(_) | Place::Load => false,
    });
    faulty.map(|(_, service)| service)
}

fn length(control: &Control, experiment: &Experiment) -> Span {
    let usual = whole_seconds(FAULT_REQUESTS / control.total_rate()).clamp(SHORTEST_FAULT, Span::from_secs(60));
    match (experiment.mode, experiment.strength) {
        (Mode::Empty, _) => Span::from_millis(100),
        (Mode::Blip, _) => faulty_services(control, experiment)
            .map(|it| time_to_open(control, it))
            .fold(Span::from_secs(1), Span::max),
        (Mode::CrashLoop, _) => usual.times(2),
        (Mode::Pauses, Strength::Time(pause)) => pause.times(20).min(LONGEST_OUTAGE),
        (Mode::LongOutage, Strength::Time(limit)) => whole_seconds(seconds(with_margin(limit))) + SHORTEST_FAULT,
        _ => {
            // A few more seconds here save a second run.
            let window = Some(control.window_for_rate(control.total_rate())).filter(|&it| it <= LONGEST_FIRST_WINDOW);
            let length = usual.max(experiment.reaction + window.unwrap_or(SHORTEST_WINDOW));

            let mut transports = faulty_services(control, experiment).filter_map(|service| service.tcp);
            let stalls = experiment.mode == Mode::Cut && transports.any(|tcp| tcp.is_multiplexed);
            if stalls { worst_cut(length) } else { length }
        }
    }
}

/// Lengthens a cut so that it ends just after a retransmission, because a multiplexed connection then recovers latest.
fn worst_cut(length: Span) -> Span {
    // The first loss comes a little after the start of the cut.
    const MARGIN: f64 = 1.05;

    let mut retransmission = TcpSettings::retransmission_from(SHORTEST_FAULT);
    while retransmission <= LONGEST_STALL {
        let cut = whole_seconds(MARGIN * seconds(retransmission));
        if cut >= length {
            return cut;
        }
        retransmission = TcpSettings::retransmission_from(cut);
    }
    length
}

/// Returns the time that the design takes to react to the fault, without an upper bound.
fn reaction(control: &Control, experiment: &Experiment) -> Span {
    let faulty = faulty_services(control, experiment);
    let used = control.facts().services.iter().filter(|service| service.is_used);

    let longest = match experiment.mode {
        Mode::Blip | Mode::Empty | Mode::CrashLoop | Mode::Pauses | Mode::LongOutage | Mode::Lag | Mode::Spike => {
            None
        }
        Mode::Surge => used.map(|service| with_margin(service.probe_time)).max(),
        Mode::Growth => {
            faulty.filter_map(|service| service.scale_time).map(|step| step.times(2) + SHORTEST_FAULT).max()
        }
        Mode::Hang | Mode::Stall | Mode::Cut | Mode::Down | Mode::Slow | Mode::Resets | Mode::ShardHang => {
            faulty.map(|service| reaction_to_outage(control, service)).max()
        }
        mode => faulty.map(|service| reaction_to_replica(control, service, mode)).max(),
    };
    longest.unwrap_or_default()
}

/// Returns the time until the guards and probes in front of a service have noticed that it fails.
fn reaction_to_outage(control: &Control, service: &ServiceFacts) -> Span {
    let upstream = || service.upstream.iter().map(|&index| &control.facts().services[index]);
    let polls = upstream().filter_map(|it| it.declaration.max_poll()).filter(|&limit| limit < LONGEST_WAIT);
    let timers = upstream().map(|it| with_margin(it.deep_probe_time)).chain(polls);

    let breakers = upstream().chain([service]).map(|it| time_to_open(control, it));
    timers.fold(breakers.max().unwrap_or_default() + time_to_fail(service), Span::max)
}

/// Returns the time until a service has replaced a faulty replica, or its callers avoid that replica.
fn reaction_to_replica(control: &Control, service: &ServiceFacts, mode: Mode) -> Span {
    let mut timers = vec![time_for_calls(control, service, CALLS_TO_EJECT * service.running * service.shards)];
    // Errors spare the probes of a replica and its messages to its peers.
    if mode != Mode::ReplicaErrors {
        timers.extend([
            service.failover_time,
            service.lease,
            time_to_disconnect(service, mode),
            service.probe_time + service.scale_time.unwrap_or_default(),
        ]);
    }
    if service.replication == (Replication::Primary { fails_over: false }) && mode == Mode::ReplicaDown {
        timers.push(USUAL_FAILOVER);
    }
    let masked = with_margin(timers.into_iter().max().unwrap_or_default()) + time_to_fail(service);

    // The messages that have piled up meanwhile need as long again.
    let interruption = redelivery(control, service).max(service.declaration.session_timeout());
    let is_about_messages = |concern| matches!(concern, Concern::Backlog | Concern::Quality);
    let is_watched = control.goals_in(Phase::During).filter_map(|goal| goal.concern()).any(is_about_messages);
    if !interruption.is_zero() && (is_watched || waits_for_workers(control)) {
        (masked + interruption).times(2)
    } else {
        masked
    }
}

/// Returns the time after which callers give up their connection to a faulty replica, and avoid it. The 15 minutes of plain TCP are
/// no reaction of the design.
fn time_to_disconnect(service: &ServiceFacts, mode: Mode) -> Span {
    let Some(tcp) = service.tcp else { return Span::ZERO };
    let time = tcp.time_to_avoid(mode == Mode::ReplicaHang);
    time.filter(|&time| tcp.keepalive.is_some() || time < LONGEST_WAIT).unwrap_or_default()
}

/// Returns the time in which failures fill the window of each breaker in front of a service.
fn time_to_open(control: &Control, service: &ServiceFacts) -> Span {
    service.counted_time.min(LONGEST_WAIT).max(time_for_calls(control, service, service.counted_calls as usize))
}

fn time_to_fail(service: &ServiceFacts) -> Span {
    service.timeout.unwrap_or_default().min(LONGEST_TIMEOUT) + Span::from_secs(2)
}

/// Returns the time in which each caller of a service makes this many calls to it.
fn time_for_calls(control: &Control, service: &ServiceFacts, calls: usize) -> Span {
    let callers: usize = service.callers.iter().map(|&caller| control.facts().services[caller].running).sum();
    let rate = control.contacts.rate(&service.nodes);
    if rate == 0.0 {
        Span::ZERO
    } else {
        whole_seconds((calls * callers.max(1)) as f64 / rate).min(Span::from_secs(60))
    }
}

/// Returns the time after which the messages that a fault of this service has interrupted are delivered again.
fn redelivery(control: &Control, service: &ServiceFacts) -> Span {
    let upstream = service.upstream.iter().map(|&index| &control.facts().services[index]);
    let timeouts = upstream.filter_map(|source| source.declaration.visibility_timeout());
    timeouts.fold(service.redelivery, Span::max).min(LONGEST_WAIT)
}

fn waits_for_workers(control: &Control) -> bool {
    let facts = control.facts();
    let mut needed = facts.flows.iter().flat_map(|flow| &flow.needs);
    needed.any(|&service| facts.services[service].declaration.takes_from().is_some())
}

fn with_margin(time: Span) -> Span {
    time + Span::from_nanos(time.as_nanos() / 5)
}
