//! Arrivals that follow a schedule of rates, or a log. They are drawn at a rate of one, and placed by inverting the expected number of
//! arrivals up to each instant.

use partita_kernel::{Span, Time};

use super::log::RequestLog;

/// The course of an open load over time.
#[derive(Clone, PartialEq, Debug)]
pub enum ArrivalSchedule {
    Rates(RateSchedule),
    /// A surge sends some of its requests again, or all of them several times.
    Log(RequestLog),
}

impl ArrivalSchedule {
    /// Returns the expected number of arrivals up to an instant.
    pub fn expected_by(&self, at: Time) -> f64 {
        match self {
            Self::Rates(rates) => rates.expected_by(at),
            Self::Log(log) => log.expected_by(at),
        }
    }

    /// Returns the last instant by which the given number of arrivals is expected, or [`Time::MAX`].
    pub(super) fn instant_of(&self, arrivals: f64) -> Time {
        match self {
            Self::Rates(rates) => rates.instant_of(arrivals),
            Self::Log(log) => log.instant_of(arrivals),
        }
    }

    /// Returns the instant from which operations arrive, or `None` if none does.
    pub fn start(&self) -> Option<Time> {
        match self {
            Self::Rates(rates) => rates.start(),
            Self::Log(log) => Some(log.instant_of(0.0)),
        }
    }

    pub const fn rates(&self) -> Option<&RateSchedule> {
        if let Self::Rates(rates) = self { Some(rates) } else { None }
    }

    pub const fn log(&self) -> Option<&RequestLog> {
        if let Self::Log(log) = self { Some(log) } else { None }
    }
}

/// Rates from given instants on. There are no arrivals before the first, and the last rate lasts.
#[derive(Clone, PartialEq, Debug)]
pub struct RateSchedule(Box<[ScheduleSegment]>);

#[derive(Clone, PartialEq, Debug)]
struct ScheduleSegment {
    start: Time,
    /// Arrivals per second at the start.
    rate: f64,
    /// The change of the rate per second.
    slope: f64,
    /// The expected arrivals before the start.
    before: f64,
}

fn seconds(span: Span) -> f64 {
    span.as_nanos() as f64 / 1e9
}

impl ScheduleSegment {
    fn expected_by(&self, at: Time) -> f64 {
        let elapsed = seconds(at.since(self.start));
        self.before + elapsed * (self.rate + self.slope * elapsed / 2.0)
    }
}

impl RateSchedule {
    /// `rates` has strictly ascending instants, each with its arrivals per second. A linear schedule interpolates between them.
    pub fn new(rates: &[(Time, f64)], is_linear: bool) -> Self {
        let mut segments: Vec<ScheduleSegment> = Vec::with_capacity(rates.len());
        for (place, &(start, rate)) in rates.iter().enumerate() {
            let next = rates.get(place + 1).filter(|_| is_linear);
            let slope = next.map_or(0.0, |&(end, to)| (to - rate) / seconds(end.since(start)));
            let before = segments.last().map_or(0.0, |last| last.expected_by(start));
            segments.push(ScheduleSegment { start, rate, slope, before });
        }
        Self(segments.into())
    }

    /// Returns the expected number of arrivals up to an instant.
    pub fn expected_by(&self, at: Time) -> f64 {
        let begun = &self.0[..self.0.partition_point(|segment| segment.start <= at)];
        begun.last().map_or(0.0, |segment| segment.expected_by(at))
    }

    fn start(&self) -> Option<Time> {
        self.0.iter().find(|segment| segment.rate > 0.0 || segment.slope > 0.0).map(|segment| segment.start)
    }

    /// Returns each instant of the schedule, with the rate from then on and its change per second.
    pub fn segments(&self) -> impl Iterator<Item = (Time, f64, f64)> + Clone {
        self.0.iter().map(|segment| (segment.start, segment.rate, segment.slope))
    }

    /// Returns the first of the instants before `end` that have the highest rate.
    pub fn peak_before(&self, end: Time) -> Time {
        let begun = self.0.iter().rev().filter(|segment| segment.start < end);
        begun.max_by(|one, other| one.rate.total_cmp(&other.rate)).map_or(Time::ZERO, |segment| segment.start)
    }

    fn instant_of(&self, arrivals: f64) -> Time {
        let reached = &self.0[..self.0.partition_point(|segment| segment.before <= arrivals)];
        let Some(ScheduleSegment { start, rate, slope, before }) = reached.last() else { return Time::MAX };
        let rest = arrivals - before;
        let mean_rate = (rate + (rate * rate + 2.0 * slope * rest).max(0.0).sqrt()) / 2.0;
        match mean_rate > 0.0 {
            true => *start + Span::from_nanos((rest / mean_rate * 1e9 + 0.5) as u64),
            false if *slope > 0.0 => *start,
            false => Time::MAX,
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn at(milliseconds: u64) -> Time {
        Time::ZERO + Span::from_millis(milliseconds)
    }

    #[test]
    fn arrivals_follow_steps_and_ramps() {
        let steps =
            RateSchedule::new(&[(at(1_000), 2.0), (at(2_000), 0.0), (at(5_000), 10.0), (at(6_000), 0.0)], false);
        assert_eq!(
            [0.0, 1.0, 2.0, 3.0, 12.0].map(|it| steps.instant_of(it)),
            [at(1_000), at(1_500), at(5_000), at(5_100), Time::MAX]
        );
        assert_eq!([500, 3_000, 9_000].map(|it| steps.expected_by(at(it))), [0.0, 2.0, 12.0]);
        // The rate 2t gives t^2 arrivals.
        let ramp = RateSchedule::new(&[(at(0), 0.0), (at(4_000), 8.0)], true);
        assert_eq!([0.0, 1.0, 9.0, 24.0].map(|it| ramp.instant_of(it)), [0, 1_000, 3_000, 5_000].map(at));
    }
}
