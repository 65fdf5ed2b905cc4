//! The timers of a design that the fault of an experiment sets off.
//!
//! A brief fault stays beside a long one, because the time to recover grows with the fault. A breaker that stays open
//! for a minute passes after a long outage, and fails after a brief one.

use partita_check::Phase;
use partita_kernel::Span;
use partita_scenario::settings::design::{Concern, LimitSize, Replication, ServiceFacts};

use super::contacts::{Occupation, Usage};
use super::control::Control;
use super::experiment::{Experiment, LONGEST_TIMER, Mode, Place};
use super::timeline::{seconds, whole_seconds};

pub(super) const SHORTEST_FAULT: Span = Span::from_secs(10);
const SHORTEST_REACTION: Span = Span::from_secs(5);

/// The default of `max_poll`. Waiting for it would lengthen every experiment behind a consumer group.
pub(super) const USUAL_MAX_POLL: Span = Span::from_secs(300);

/// The part of a timeout, and of any other timer, that a brief fault waits for.
const BRIEF_TIMEOUT: Span = Span::from_secs(10);
pub(super) const BRIEF_WAIT: Span = Span::from_secs(90);

/// A primary without failover gets this time, so that an ordinary failover repairs the scenario of its finding.
const USUAL_FAILOVER: Span = Span::from_secs(10);
/// The number of calls by which a caller may be expected to recognise a bad replica, and the longest time for them.
const CALLS_TO_EJECT: usize = 10;
const TIME_FOR_CALLS: Span = Span::from_secs(60);

/// The limits on the duration and the number of requests of a fault that outlasts the longest timer, so that a backlog can build up.
const LONGEST_PILE_UP: Span = Span::from_secs(3_600);
const REQUESTS_OF_PILE_UP: f64 = 50_000.0;

#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Horizon {
    Brief,
    Full,
}

#[derive(Clone, Copy)]
pub(super) struct Timers<'a> {
    pub(super) control: &'a Control,
    pub(super) experiment: &'a Experiment,
    pub(super) horizon: Horizon,
}

impl Timers<'_> {
    pub(super) fn faulty_services(&self) -> impl Iterator<Item = &ServiceFacts> {
        let used = self.control.facts().services.iter().enumerate().filter(|(_, service)| service.is_used);
        let faulty = used.filter(|(index, service)| match self.experiment.place {
            Place::Service(faulty) => *index == faulty,
            Place::Zone => service.zones.contains(&self.experiment.part),
            Place::Client(_) | Place::Load | Place::Design => false,
        });
        faulty.map(|(_, service)| service)
    }

    /// Returns the longest of a time over the faulty services.
    pub(super) fn longest(&self, time: impl Fn(&ServiceFacts) -> Span) -> Span {
        self.faulty_services().map(time).max().unwrap_or_default()
    }

    fn upstream<'s>(&'s self, service: &'s ServiceFacts) -> impl Iterator<Item = &'s ServiceFacts> {
        service.upstream.iter().map(|&index| &self.control.facts().services[index])
    }

    /// Returns the part of a timer that the fault waits for.
    pub(super) fn awaited(&self, timer: Span) -> Span {
        if self.horizon == Horizon::Full && timer <= LONGEST_TIMER { timer } else { timer.min(BRIEF_WAIT) }
    }

    /// Returns the time that the design takes to react to the fault.
    pub(super) fn reaction(&self) -> Span {
        let used = self.control.facts().services.iter().filter(|service| service.is_used);
        let time = match self.experiment.mode {
            Mode::Blip
            | Mode::PowerLoss
            | Mode::Empty
            | Mode::CrashLoop
            | Mode::Pauses
            | Mode::LongOutage
            | Mode::Lag
            | Mode::Spike
            | Mode::Hunt
            | Mode::OwnFaults
            | Mode::BadMessage => Span::ZERO,

            Mode::Surge | Mode::AimedSurge => {
                with_margin(used.map(|it| self.awaited(it.probe_time)).max().unwrap_or_default())
            }
            Mode::Growth => self.longest(|it| self.awaited(time_to_grow(it))),

            Mode::Hang
            | Mode::Stall
            | Mode::Cut
            | Mode::Down
            | Mode::Slow
            | Mode::Resets
            | Mode::HalfOpen
            | Mode::ShardHang
            | Mode::SlowEndpoint
            | Mode::ShardJobs => self.longest(|service| self.reaction_to_outage(service)),

            Mode::ReplicaDown
            | Mode::ReplicaHang
            | Mode::ReplicaCut
            | Mode::ReplicaErrors
            | Mode::ReplicaFlaky
            | Mode::ReplicaSlow
            | Mode::ReplicaLag
            | Mode::FollowerDown
            | Mode::FollowerHang
            | Mode::FollowerCut
            | Mode::ZoneDown
            | Mode::ZoneCut => self.longest(|service| self.reaction_to_replica(service)),
        };

        let time = whole_seconds(seconds(time)).max(SHORTEST_REACTION);
        if self.horizon == Horizon::Brief { time.min(BRIEF_WAIT) } else { time }
    }

    /// Returns the longest time for which the fault holds a request.
    pub(super) fn hold(&self) -> Span {
        whole_seconds(seconds(self.longest(|service| self.time_held(service, service.waits.hold))))
    }

    /// Returns the longest timer whose end may damage data or add load, such as a timeout after which a write is resent.
    pub(super) fn longest_set_off(&self) -> Span {
        if self.horizon == Horizon::Brief || !self.experiment.mode.is_silent() {
            return self.hold();
        }

        let others = self.longest(|service| {
            let own = [service.probe_time, service.declaration.session_timeout, service.lease];
            let above = self
                .upstream(service)
                .flat_map(|it| [it.lease, it.declaration.visibility_timeout.unwrap_or_default()]);
            own.into_iter().chain(above).filter(|&timer| timer <= LONGEST_TIMER).max().unwrap_or_default()
        });
        others.max(self.hold())
    }

    /// Returns the time that a caller spends on a faulty service. A crash is refused at once, and so costs only the backoffs.
    fn time_held(&self, service: &ServiceFacts, if_silent: Span) -> Span {
        let time = match self.horizon {
            Horizon::Brief => Span::ZERO,
            Horizon::Full if self.experiment.mode.is_silent() => if_silent,
            Horizon::Full if self.experiment.mode == Mode::Down => service.waits.backoff,
            Horizon::Full => Span::ZERO,
        };
        time.min(LONGEST_TIMER)
    }

    fn time_to_fail(&self, service: &ServiceFacts, if_silent: Span) -> Span {
        let at_least = service.timeout.unwrap_or_default().min(BRIEF_TIMEOUT);
        at_least.max(self.time_held(service, if_silent)) + Span::from_secs(2)
    }

    /// Returns the time until the guards and probes in front of a service have noticed that it fails.
    fn reaction_to_outage(&self, service: &ServiceFacts) -> Span {
        let polls = self.upstream(service).filter_map(|it| it.declaration.max_poll);
        let polls = polls.filter(|&limit| limit != USUAL_MAX_POLL && self.awaited(limit) == limit);
        let probes = self.upstream(service).map(|it| with_margin(self.awaited(it.deep_probe_time)));

        let breakers = self.upstream(service).chain([service]).map(|it| self.time_to_open(it));
        let guards = breakers.max().unwrap_or_default() + self.time_to_fail(service, service.waits.hold);
        let filling = self.time_to_exhaust_limits(service).into_iter().chain(self.time_to_overfill_batch(service));
        probes.chain(polls).chain(filling.filter_map(|time| self.affordable(time))).fold(guards, Span::max)
    }

    /// Returns the times in which calls without a timeout take all places of each limit in front of a silent service.
    fn time_to_exhaust_limits(&self, service: &ServiceFacts) -> Vec<f64> {
        if !service.waits.is_endless || !self.experiment.mode.is_silent() {
            return Vec::new();
        }

        let facts = self.control.facts();
        let rate = self.control.contacts.rate(&service.nodes);
        let in_front = facts.limits.iter().filter(|limit| service.upstream.contains(&limit.owner));
        let times = in_front.filter_map(|limit| match limit.size {
            LimitSize::Concurrent(places) => Some(places * facts.services[limit.owner].running as f64 / rate),
            LimitSize::PerSecond(_) => None,
        });
        times.collect()
    }

    /// Returns the time in which a consumer that is down gets a backlog whose first batch outlasts `max_poll`, if a full batch would.
    fn time_to_overfill_batch(&self, service: &ServiceFacts) -> Option<f64> {
        let max_poll = seconds(service.declaration.max_poll?);
        let index = self.control.facts().services.iter().position(|it| it.name == service.name)?;
        let at_once = f64::from(service.declaration.messages_at_once?);

        let Usage { per_second, concurrent } = self.control.contacts.usage(index, Occupation::Messages);
        let longest_batch = max_poll * at_once / (concurrent / per_second);
        let may_overfill = longest_batch < f64::from(service.declaration.batch);
        may_overfill.then(|| longest_batch * service.running as f64 / per_second)
    }

    /// Returns a time in which work piles up, with a margin, if a long fault can wait for it. Such a time is long only under a light
    /// load, which is cheap to simulate.
    fn affordable(&self, time: f64) -> Option<Span> {
        let is_cheap = time <= seconds(LONGEST_PILE_UP) && time * self.control.total_rate() <= REQUESTS_OF_PILE_UP;
        let is_affordable = is_cheap || time <= seconds(LONGEST_TIMER);
        (self.horizon == Horizon::Full && is_affordable).then(|| with_margin(whole_seconds(time)))
    }

    /// Returns the time until a service has replaced a faulty replica, or its callers avoid that replica.
    fn reaction_to_replica(&self, service: &ServiceFacts) -> Span {
        let mode = self.experiment.mode;
        let calls = CALLS_TO_EJECT * service.running * service.shards;
        let mut timers = vec![self.time_for_calls(service, calls).min(TIME_FOR_CALLS)];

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
        let longest = timers.into_iter().map(|timer| self.awaited(timer)).max().unwrap_or_default();
        let masked = with_margin(longest) + self.time_to_fail(service, service.waits.attempt);

        // The messages that have piled up meanwhile need as long again.
        let interruption = self.redelivery(service).max(self.awaited(service.declaration.session_timeout));
        let mut concerns = self.control.goals_in(Phase::During).filter_map(|goal| goal.concern());
        let is_watched = concerns.any(|concern| matches!(concern, Concern::Backlog | Concern::Quality));
        if !interruption.is_zero() && (is_watched || waits_for_workers(self.control)) {
            (masked + interruption).times(2)
        } else {
            masked
        }
    }

    /// Returns the time in which failures fill the window of each breaker in front of a service.
    pub(super) fn time_to_open(&self, service: &ServiceFacts) -> Span {
        let mut for_calls = self.time_for_calls(service, service.counted_calls as usize);
        if self.horizon == Horizon::Brief || for_calls > LONGEST_TIMER {
            for_calls = for_calls.min(TIME_FOR_CALLS);
        }
        self.awaited(service.counted_time).max(for_calls)
    }

    /// Returns the time in which each caller of a service makes this many calls to it.
    fn time_for_calls(&self, service: &ServiceFacts, calls: usize) -> Span {
        let callers: usize =
            service.callers.iter().map(|&caller| self.control.facts().services[caller].running).sum();
        let rate = self.control.contacts.rate(&service.nodes);
        if rate == 0.0 { Span::ZERO } else { whole_seconds((calls * callers.max(1)) as f64 / rate) }
    }

    /// Returns the time after which the messages that a fault of this service has interrupted are delivered again.
    pub(super) fn redelivery(&self, service: &ServiceFacts) -> Span {
        let timeouts = self.upstream(service).filter_map(|source| source.declaration.visibility_timeout);
        self.awaited(timeouts.fold(service.redelivery, Span::max))
    }
}

/// Returns the time in which the autoscaler of a service makes two steps.
pub(super) fn time_to_grow(service: &ServiceFacts) -> Span {
    service.scale_time.map(|step| step.times(2) + SHORTEST_FAULT).unwrap_or_default()
}

/// Returns the time after which callers give up their connection to a faulty replica, and avoid it. The 15 minutes of plain TCP are
/// no reaction of the design.
fn time_to_disconnect(service: &ServiceFacts, mode: Mode) -> Span {
    let Some(tcp) = service.tcp else { return Span::ZERO };
    let time = tcp.time_to_avoid(mode == Mode::ReplicaHang);
    time.filter(|&time| tcp.keepalive.is_some() || time <= LONGEST_TIMER).unwrap_or_default()
}

pub(super) fn waits_for_workers(control: &Control) -> bool {
    let facts = control.facts();
    let mut needed = facts.flows.iter().flat_map(|flow| &flow.needs);
    needed.any(|&service| facts.services[service].declaration.takes_from().is_some())
}

pub(super) fn with_margin(time: Span) -> Span {
    time + Span::from_nanos(time.as_nanos() / 5)
}
