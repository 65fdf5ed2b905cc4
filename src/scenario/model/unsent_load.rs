//! The part of a log or a schedule that comes after `duration`, if it is heavier than anything that the run has measured.

use partita_check::Interval;
use partita_kernel::{Span, Time};
use partita_load::{ArrivalSchedule, RateSchedule, RequestLog};

use crate::model::client::SIZES;
use crate::model::scenario::Scenario;
use crate::model::stretches::dispersion;

/// A load is compared over these times, as far as they fit into the measured time, and over all of that.
const LENGTHS: [Span; 3] = [Span::from_secs(1), Span::from_secs(10), Span::from_secs(100)];

/// A later part is heavier if it exceeds the measured peak by the first number of standard deviations, and the measured mean by the
/// second. A long log of random arrivals has higher peaks than its start, which is no change of the load.
const ABOVE_PEAK: f64 = 2.0;
const ABOVE_MEAN: f64 = 5.5;

/// The requests of a log or a schedule, weighted by their sizes.
struct Demand<'a> {
    /// Returns the weight of the requests before an instant.
    before: &'a dyn Fn(Time) -> f64,
    /// The instants at which the busiest interval of a length may start or end.
    edges: &'a [Time],
    /// The variance of a weight, per unit of it.
    dispersion: f64,
}

impl Scenario {
    /// Returns the instant from which a client's load would have been heavier than in the measured time.
    pub(crate) fn heavier_load_from(&self, client: usize) -> Option<Time> {
        if self.context.has_chosen_load {
            return None;
        }

        match self.clients[client].written.schedule.as_deref()? {
            ArrivalSchedule::Rates(schedule) => of_schedule(schedule, self.measured_time()),
            ArrivalSchedule::Log(log) => of_log(log, self.measured_time()),
        }
    }
}

fn of_schedule(schedule: &RateSchedule, measured: Interval) -> Option<Time> {
    // A rate that only goes on is the subject of the test for an overload. So is the top of a ramp that ends with the run.
    let is_ramp = schedule.segments().any(|(.., slope)| slope != 0.0);
    let is_later = |start| start > measured.end || start == measured.end && !is_ramp;
    schedule.segments().find(|&(start, rate, _)| is_later(start) && rate > 0.0)?;

    let edges: Vec<_> = schedule.segments().map(|(start, ..)| start).collect();
    Demand { before: &|at| schedule.expected_by(at), edges: &edges, dispersion: 0.0 }.heavier_from(measured)
}

fn of_log(log: &RequestLog, measured: Interval) -> Option<Time> {
    let sent = log.times.partition_point(|&time| time < measured.end);
    if log.steady_rate.is_some() || sent == log.times.len() {
        return None;
    }

    // An endpoint that never ran may cost anything.
    let (earlier, later) = log.endpoints.split_at(sent.min(log.endpoints.len()));
    let mut known = earlier.to_vec();
    known.sort_unstable();
    known.dedup();
    if let Some(place) = later.iter().position(|endpoint| !known.contains(endpoint)) {
        return Some(log.times[sent + place]);
    }

    let by_size = SIZES.into_iter().filter(|&(_, kind)| log.sizes.iter().any(|sizes| sizes.get(kind) != 1.0));
    let by_size = by_size.map(|(_, kind)| log.sizes.iter().map(|sizes| f64::from(sizes.get(kind))).collect());
    std::iter::once(vec![1.0; log.times.len()])
        .chain(by_size)
        .find_map(|weights| of_weights(log, &weights, sent, measured))
}

fn of_weights(log: &RequestLog, weights: &[f64], sent: usize, measured: Interval) -> Option<Time> {
    let mut sums = vec![0.0];
    weights.iter().for_each(|weight| sums.push(sums[sums.len() - 1] + weight));

    let mean = sums[sent] / sent.max(1) as f64;
    let of_weights: f64 = weights[..sent].iter().map(|weight| (weight - mean) * (weight - mean)).sum();
    let of_arrivals = dispersion(&log.times[..sent]) * mean;
    let dispersion = if sums[sent] > 0.0 { of_arrivals + of_weights / sums[sent] } else { 0.0 };

    let before = |at| sums[log.times.partition_point(|&time| time < at)];
    Demand { before: &before, edges: &log.times, dispersion }.heavier_from(measured)
}

impl Demand<'_> {
    fn heavier_from(&self, measured: Interval) -> Option<Time> {
        let mut lengths = LENGTHS.into_iter().filter(|&length| length < measured.length()).chain([measured.length()]);
        lengths.find_map(|length| self.heavier_interval(measured, length))
    }

    /// Returns the start of the first interval of a length that ends after the measured time, and is heavier than any within it.
    fn heavier_interval(&self, measured: Interval, length: Span) -> Option<Time> {
        let weight_from = |start: Time| (self.before)(start + length) - (self.before)(start);
        let earlier = |at: Time| Time::from_nanos(at.as_nanos().saturating_sub(length.as_nanos()));
        let starts = self.edges.iter().flat_map(|&edge| [earlier(edge), edge]);
        let last_measured = earlier(measured.end);

        let within = starts.clone().filter(|&start| measured.start < start && start < last_measured);
        let peak = within.chain([measured.start, last_measured]).map(weight_from).fold(0.0, f64::max);
        let share = length.as_nanos() as f64 / measured.length().as_nanos() as f64;
        let mean = share * ((self.before)(measured.end) - (self.before)(measured.start));

        let deviation = |weight: f64| (self.dispersion * weight).sqrt();
        let by_chance = (peak + ABOVE_PEAK * deviation(peak)).max(mean + ABOVE_MEAN * deviation(mean));

        // An even log has one request more in some intervals than in others.
        let limit = by_chance * 1.005 + 1.0;
        let mut later = starts.filter(|&start| start > last_measured);
        later.find(|&start| weight_from(start) > limit).map(|start| start.max(measured.end))
    }
}
