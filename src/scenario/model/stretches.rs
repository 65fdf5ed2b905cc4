//! The planned load of each client over time, as stretches of about one rate. A schedule, a log and a script of the same requests have
//! about the same stretches, so no check has to know how a load is spelt. Faults cut no stretch.

mod listed;
mod stretch;

use partita_check::Interval;
use partita_kernel::{Arrange, Sampler, Span, SplitMix64, Time};
use partita_load::{ArrivalSchedule, Arrivals, Generated, RateSchedule, RequestLog, Workload};

pub(super) use self::listed::dispersion;
use self::stretch::TRICKLE;
pub(crate) use self::stretch::{FEWEST_REQUESTS, Stretch, seconds};
use crate::model::hypothesis::Clause;
use crate::model::scenario::{ClientSpec, Scenario};

/// A rate defines the load of a run if this share of all requests arrives at least as fast. A short spike does not.
const SHARE_OF_LOAD: f64 = 0.1;

/// A ramp is divided into at most this many stretches.
const STEPS_OF_RAMP: f64 = 10.0;

/// A log that repeats counts as a steady load after this many stretches.
const MOST_REPEATED: usize = 10_000;

/// The answers decide the rate of a closed loop. This latency stands in for them.
const NOMINAL_LATENCY: Span = Span::from_millis(100);

/// The stretches of each client, in order. There is none for a silence.
#[derive(Clone, Default)]
pub(crate) struct PlannedLoad(Vec<Vec<Stretch>>);

impl PlannedLoad {
    /// A hunt's own load has no stretches, unless the hypothesis judges it.
    pub(crate) fn of(scenario: &Scenario) -> Self {
        if scenario.deep_run.is_some() && !scenario.hypothesis.has_check_of_load() {
            return Self::default();
        }
        Self(scenario.clients.iter().map(|client| stretches_of(client, scenario.duration)).collect())
    }

    pub(crate) const fn is_empty(&self) -> bool {
        self.0.is_empty()
    }

    /// Replaces the plan of a batch job by the time in which it has run.
    pub(crate) fn end_batch(&mut self, client: usize, interval: Interval, items: u64) {
        if let Some(own) = self.0.get_mut(client)
            && !interval.is_empty()
        {
            *own = vec![Stretch::written(interval.start, interval.end, items as f64 / seconds(interval.length()))];
        }
    }

    /// Returns the instants at which the stretches of all clients start or end.
    pub(crate) fn boundaries(&self) -> Vec<Time> {
        boundaries(self.0.iter())
    }

    /// Returns the stretch of a client that an instant lies in.
    pub(crate) fn at(&self, client: usize, at: Time) -> Option<&Stretch> {
        let own = self.0.get(client)?;
        own.get(own.partition_point(|it| it.interval.end <= at)).filter(|it| it.interval.contains(at))
    }

    /// Returns the stretches of the load that some clients send together within an interval.
    pub(crate) fn combined(&self, clients: &[usize], within: Interval) -> Vec<Stretch> {
        let mut instants = boundaries(clients.iter().filter_map(|&client| self.0.get(client)));
        instants.retain(|&at| within.start < at && at < within.end);
        instants.insert(0, within.start);
        instants.push(within.end);

        let mut combined = Vec::new();
        for &[start, end] in instants.array_windows() {
            let own = clients.iter().filter_map(|&client| self.at(client, start));
            let rate: f64 = own.clone().map(|it| it.rate).sum();
            if rate > 0.0 && start < end {
                let dispersion = own.map(|it| it.dispersion * it.rate).sum::<f64>() / rate;
                combined.push(Stretch { interval: Interval { start, end }, rate, dispersion });
            }
        }
        combined
    }

    /// Returns the parts of an interval in which some clients send more than a trickle.
    fn time_with_load(&self, clients: &[usize], within: Interval) -> Vec<Interval> {
        let stretches = self.combined(clients, within);
        let mut by_rate = stretches.clone();
        by_rate.sort_by(|one, other| other.rate.total_cmp(&one.rate));

        let mut wanted = SHARE_OF_LOAD * stretches.iter().map(Stretch::requests).sum::<f64>();
        let defining = by_rate.iter().find(|stretch| {
            wanted -= stretch.requests();
            wanted <= 0.0
        });
        let least_rate = defining.map_or(0.0, |stretch| TRICKLE * stretch.rate);

        let mut intervals: Vec<Interval> = Vec::new();
        for &Stretch { interval, .. } in stretches.iter().filter(|it| it.rate >= least_rate) {
            match intervals.last_mut() {
                Some(last) if last.end == interval.start => last.end = interval.end,
                _ => intervals.push(interval),
            }
        }
        intervals
    }

    /// Returns the instants at which the rate of a client changes substantially. A log that repeats has one rate in the long run.
    pub(crate) fn changes(&self, scenario: &Scenario, client: usize) -> Vec<Time> {
        let spec = &scenario.clients[client];
        let Some(own) = self.0.get(client) else { return Vec::new() };
        if spec.written.log().is_some_and(|log| log.repeats) {
            return Vec::new();
        }

        let mut changes = Vec::new();
        let mut reference: Option<&Stretch> = None;
        for (place, stretch) in own.iter().enumerate() {
            if reference.is_none_or(|reference| reference.differs_from(stretch)) {
                changes.push(stretch.interval.start);
                reference = Some(stretch);
            }

            // The last request of a log may come a few gaps before its end.
            let slack = if spec.lists_its_requests() { listed::longest_gap(stretch) } else { Span::ZERO };
            let silent_from = stretch.interval.end + slack;
            if silent_from < own.get(place + 1).map_or(Time::MAX, |next| next.interval.start) {
                changes.push(silent_from);
                reference = None;
            }
        }
        changes
    }

    /// Returns the measured instants at which the rate of a client begins to rise, at first or after it has fallen.
    pub(crate) fn starts_of_bursts(&self, scenario: &Scenario, client: usize) -> Vec<Time> {
        let mut starts = Vec::new();
        let mut earlier_rate = 0.0;
        let mut is_rising = false;
        for at in self.changes(scenario, client) {
            let rate = self.at(client, at).map_or(0.0, |it| it.rate);
            if rate > earlier_rate && !is_rising && scenario.measured_time().contains(at) {
                starts.push(at);
            }
            is_rising = rate > earlier_rate;
            earlier_rate = rate;
        }
        starts
    }
}

impl ClientSpec {
    /// Whether a log or a script has the time of each request, and then ends.
    pub(crate) fn lists_its_requests(&self) -> bool {
        matches!(self.written.workload, Workload::Scripted(_))
            || self.written.log().is_some_and(|log| log.steady_rate.is_none() && !log.repeats)
    }
}

impl Scenario {
    /// Returns the clients whose requests can lead to any of these services.
    pub(crate) fn clients_reaching(&self, services: &[usize]) -> Vec<usize> {
        let is_in_front = |called| services.iter().any(|&service| self.routes.leads_to(called, service));
        let mut called = self.called();
        called.retain(|&service| is_in_front(service));
        (0..self.clients.len()).filter(|&client| called.contains(&self.clients[client].service)).collect()
    }

    /// Returns the clients whose load a clause judges.
    pub(crate) fn clients_of(&self, subject: Option<&str>) -> Vec<usize> {
        match subject.and_then(|name| self.routes.place(name)) {
            Some(service) => self.clients_reaching(&[service]),
            None => {
                let is_meant = |&client: &usize| subject.is_none_or(|name| name == self.clients[client].name);
                (0..self.clients.len()).filter(is_meant).collect()
            }
        }
    }

    /// Returns the measured time in which the subject of a clause gets more than a trickle. The last instant of the load belongs to
    /// the time before it.
    pub(crate) fn time_with_load(&self, planned: &PlannedLoad, clause: &Clause) -> Vec<Interval> {
        let measured = self.measured_time();
        let mut intervals = planned.time_with_load(&self.clients_of(clause.subject()), measured);
        if let Some(last) = intervals.last_mut()
            && last.end == measured.end
        {
            last.end = Time::MAX;
        }
        intervals
    }

    /// Returns the time from the end of the warm-up to the end of the load.
    pub(crate) fn measured_time(&self) -> Interval {
        Interval { start: Time::ZERO + self.warm_up, end: Time::ZERO + self.duration }
    }
}

fn boundaries<'s>(clients: impl Iterator<Item = &'s Vec<Stretch>>) -> Vec<Time> {
    let mut instants: Vec<_> = clients.flatten().flat_map(|it| [it.interval.start, it.interval.end]).collect();
    instants.retain(|&at| at < Time::MAX);
    instants.arrange();
    instants.dedup();
    instants
}

fn stretches_of(client: &ClientSpec, duration: Span) -> Vec<Stretch> {
    let Generated { arrivals, start, .. } = match &client.written.workload {
        Workload::Generated(generated) => generated,
        Workload::Scripted(script) => {
            let mut times: Vec<_> = script.iter().map(|operation| operation.at).collect();
            times.arrange();
            return listed::stretches(&times);
        }
    };

    let steady_rate = match (client.written.schedule.as_deref(), arrivals) {
        (Some(ArrivalSchedule::Rates(schedule)), _) => return of_schedule(schedule),
        (Some(ArrivalSchedule::Log(RequestLog { steady_rate: Some(rate), .. })), _) => *rate,
        (Some(ArrivalSchedule::Log(log)), _) if log.repeats => return of_repeated_log(log, duration),
        (Some(ArrivalSchedule::Log(log)), _) => return listed::stretches(&log.times),
        (None, Arrivals::Open { rate, .. }) => rate.per_second(),
        (None, Arrivals::ClosedLoop { think, sessions }) => {
            f64::from(sessions.get()) / (usual_time(think) + seconds(NOMINAL_LATENCY))
        }
    };
    vec![Stretch::written(*start, Time::MAX, steady_rate)]
}

/// Estimates the mean of a distribution, in seconds.
fn usual_time(sampler: &Sampler) -> f64 {
    const DRAWS: u32 = 32;
    let draws = &mut SplitMix64::new(0);
    (0..DRAWS).map(|_| seconds(sampler.sample(draws))).sum::<f64>() / f64::from(DRAWS)
}

fn of_schedule(schedule: &RateSchedule) -> Vec<Stretch> {
    let ends = schedule.segments().skip(1).map(|(start, ..)| start).chain([Time::MAX]);

    let mut stretches: Vec<Stretch> = Vec::new();
    for ((start, rate, slope), end) in schedule.segments().zip(ends) {
        if slope != 0.0 {
            stretches.extend(of_ramp(Interval { start, end }, rate, slope));
        } else if let Some(last) = stretches.last_mut()
            && (last.interval.end, last.rate) == (start, rate)
        {
            last.interval.end = end;
        } else if rate > 0.0 {
            stretches.push(Stretch::written(start, end, rate));
        }
    }
    stretches
}

fn of_ramp(ramp: Interval, first_rate: f64, slope: f64) -> impl Iterator<Item = Stretch> {
    let rate_at = move |at: Time| first_rate + slope * seconds(at.since(ramp.start));
    let between = move |start, end| Stretch::written(start, end, (rate_at(start) + rate_at(end)) / 2.0);

    let steps = (between(ramp.start, ramp.end).requests() / FEWEST_REQUESTS).clamp(1.0, STEPS_OF_RAMP) as u64;
    let step = Span::from_nanos(ramp.length().as_nanos() / steps);
    let boundary = move |number| if number == steps { ramp.end } else { ramp.start + step.times(number) };
    (0..steps).map(move |number| between(boundary(number), boundary(number + 1))).filter(|it| !it.interval.is_empty())
}

fn of_repeated_log(log: &RequestLog, duration: Span) -> Vec<Stretch> {
    let end_of_pass = Time::ZERO + log.length;
    let mut pass = listed::stretches(&log.times);
    pass.iter_mut().for_each(|it| it.interval.end = it.interval.end.min(end_of_pass));

    // A short log without a silence is a steady load.
    let is_steady = matches!(pass[..], [only] if log.length - only.interval.length() <= listed::longest_gap(&only));
    let passes = if is_steady { 0 } else { duration.as_nanos().div_ceil(log.length.as_nanos()) };
    let passes = passes.min((MOST_REPEATED / pass.len()).max(1) as u64);

    let mut stretches = Vec::new();
    for offset in (0..passes).map(|number| log.length.times(number)) {
        let later = |Interval { start, end }| Interval { start: start + offset, end: end + offset };
        stretches.extend(pass.iter().map(|it| Stretch { interval: later(it.interval), ..*it }));
    }
    stretches.push(Stretch::written(Time::ZERO + log.length.times(passes), Time::MAX, log.mean_rate()));
    stretches
}
