//! The stretches of a log or a script. Its requests are first divided into bursts and the silences or trickles between them, and each
//! burst then into ten seconds at a time.

use std::ops::Range;

use partita_check::Interval;
use partita_kernel::{Span, Time};

use super::stretch::{FEWEST_REQUESTS, Stretch, TRICKLE, seconds};

const USUAL_LENGTH: Span = Span::from_secs(10);

/// Many logs have whole seconds, so neither a stretch nor a silence is shorter.
const SHORTEST: Span = Span::from_secs(1);

/// A trickle may have bursts of its own, and so on, down to this depth.
const LEVELS: u32 = 4;

/// Fewer requests do not show whether they are evenly spaced.
const FEWEST_FOR_DISPERSION: usize = 20;

/// Returns the stretches of requests at these times, which ascend. Each lasts from its first request until one gap after its last.
pub(super) fn stretches(times: &[Time]) -> Vec<Stretch> {
    let mut parts = Vec::new();
    divide(times, 0..times.len(), LEVELS, &mut parts);

    let mut stretches = Vec::new();
    for part in parts {
        let own = &times[part.clone()];
        let next = times.get(part.end).copied().unwrap_or(Time::MAX);
        let end = end_of(own).min(next);

        // The busiest ten seconds must not be shared between two stretches.
        let (earlier, later) = own.split_at(busiest_start(own));
        add_in_steps(earlier, later[0], &mut stretches);
        add_in_steps(later, end, &mut stretches);
    }
    stretches
}

/// Returns the longest time without a request that is no silence after a stretch.
pub(super) fn longest_gap(stretch: &Stretch) -> Span {
    SHORTEST.max(Span::from_nanos((5e9 / stretch.rate) as u64))
}

/// Divides a part of the requests into its bursts and the lighter parts between them.
fn divide(times: &[Time], part: Range<usize>, levels: u32, parts: &mut Vec<Range<usize>>) {
    let bursts = if levels == 0 { Vec::new() } else { bursts(&times[part.clone()]) };
    if bursts.is_empty() {
        return parts.extend((!part.is_empty()).then_some(part));
    }

    let mut next = part.start;
    for burst in bursts {
        divide(times, next..part.start + burst.start, levels - 1, parts);
        next = part.start + burst.end;
        parts.push(part.start + burst.start..next);
    }
    divide(times, next..part.end, levels - 1, parts);
}

/// Returns the runs of requests that come faster than a trickle beside the highest rate.
///
/// A run scores its requests, less those that a trickle would have sent in its time. It ends at its best score, once it has fallen
/// behind that by a second of the trickle. So the gaps between random arrivals end no run.
fn bursts(times: &[Time]) -> Vec<Range<usize>> {
    let sample = (times.len() / 4).clamp(5, FEWEST_REQUESTS as usize);
    let Some((_, highest_rate)) = busiest(times, sample, SHORTEST) else { return Vec::new() };
    let trickle = TRICKLE * highest_rate;

    let mut bursts = Vec::new();
    let mut start = 0;
    while start < times.len() {
        let mut best = (0.0, start);
        for (last, time) in times.iter().enumerate().skip(start + 1) {
            let score = (last - start) as f64 - trickle * seconds(time.since(times[start]));
            if score > best.0 {
                best = (score, last);
            } else if score < 0.0 || best.0 - score > trickle * seconds(SHORTEST) {
                break;
            }
        }

        let end = best.1 + 1;
        if end - start >= sample.min(10) {
            bursts.push(start..end);
        }
        start = end;
    }
    bursts
}

/// Returns the first request and the rate of the busiest time that has at least this many requests and this length.
fn busiest(times: &[Time], fewest: usize, shortest: Span) -> Option<(usize, f64)> {
    let mut busiest: Option<(usize, f64)> = None;
    let mut after = 0;
    for first in 0..times.len().saturating_sub(fewest) {
        let end = times[first + fewest].max(times[first] + shortest);
        after += times[after..].iter().take_while(|&&time| time < end).count();

        let rate = (after - first) as f64 / seconds(end.since(times[first]));
        if busiest.is_none_or(|(_, highest)| rate > highest) {
            busiest = Some((first, rate));
        }
    }
    busiest
}

fn busiest_start(times: &[Time]) -> usize {
    busiest(times, FEWEST_REQUESTS as usize, USUAL_LENGTH).map_or(0, |(first, _)| first)
}

fn end_of(times: &[Time]) -> Time {
    let (first, last) = (times[0], times[times.len() - 1]);
    let mean_gap = last.since(first).as_nanos() / (times.len() as u64 - 1).max(1);
    (last + Span::from_nanos(mean_gap)).max(first + SHORTEST)
}

/// Adds the stretches of requests that go on until `end`.
fn add_in_steps(mut times: &[Time], end: Time, stretches: &mut Vec<Stretch>) {
    while let Some(&start) = times.first() {
        let earliest_end = times.get(FEWEST_REQUESTS as usize).map_or(end, |&time| time.max(start + USUAL_LENGTH));
        let (own, rest) = times.split_at(times.partition_point(|&time| time < earliest_end).max(1));
        let interval = Interval { start, end: rest.first().copied().unwrap_or(end) };

        if !interval.is_empty() {
            let rate = own.len() as f64 / seconds(interval.length());
            stretches.push(Stretch { interval, rate, dispersion: dispersion(own) });
        }
        times = rest;
    }
}

/// Returns the squared coefficient of variation of the gaps between requests, up to that of random arrivals.
pub(crate) fn dispersion(times: &[Time]) -> f64 {
    if times.len() < FEWEST_FOR_DISPERSION {
        return 1.0;
    }

    let gaps = times.array_windows().map(|[earlier, later]| seconds(later.since(*earlier)));
    let (sum, squares) = gaps.fold((0.0, 0.0), |(sum, squares), gap| (sum + gap, squares + gap * gap));
    if sum == 0.0 { 1.0 } else { ((times.len() - 1) as f64 * squares / (sum * sum) - 1.0).clamp(0.0, 1.0) }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Returns the times of requests that come evenly in each of some parts: `(from, until, per second)`.
    fn requests(parts: &[(u64, u64, u64)]) -> Vec<Time> {
        let of_part = |&(from, until, rate): &(u64, u64, u64)| {
            (from * rate..until * rate).map(move |number| Time::from_nanos(number * 1_000_000_000 / rate))
        };
        parts.iter().flat_map(of_part).collect()
    }

    /// Returns the stretches in the same form, rounded.
    fn rounded(times: &[Time]) -> Vec<(u64, u64, u64)> {
        let second = |at: Time| seconds(at.since(Time::ZERO)).round() as u64;
        let all = stretches(times);
        assert!(all.array_windows().all(|[one, next]| one.interval.end <= next.interval.start));
        assert_eq!(all.iter().map(Stretch::requests).sum::<f64>().round(), times.len() as f64);
        all.iter().map(|it| (second(it.interval.start), second(it.interval.end), it.rate.round() as u64)).collect()
    }

    #[test]
    fn silences_and_trickles_cut_a_log() {
        for parts in [
            &[(90, 100, 100)][..],
            &[(0, 5, 100), (95, 100, 100)],
            &[(0, 1, 10), (100, 101, 10)],
            &[(0, 4, 1_000), (20, 30, 50)],
        ] {
            assert_eq!(rounded(&requests(parts)), parts);
        }
        assert_eq!(
            rounded(&requests(&[(0, 33, 2), (33, 38, 100), (39, 70, 2)])),
            [(0, 33, 2), (33, 38, 100), (39, 70, 2)]
        );
    }

    #[test]
    fn the_busiest_ten_seconds_are_one_stretch() {
        let found = rounded(&requests(&[(0, 25, 30), (25, 35, 100), (35, 45, 30)]));
        assert_eq!(found, [(0, 10, 30), (10, 20, 30), (20, 25, 30), (25, 35, 100), (35, 45, 30)]);
    }

    #[test]
    fn requests_at_one_instant_take_a_second() {
        assert_eq!(rounded(&[Time::ZERO; 300]), [(0, 1, 300)]);
        assert_eq!(rounded(&[Time::ZERO]), [(0, 1, 1)]);
        assert_eq!(rounded(&[]), []);

        // A log in whole seconds has no silences.
        let whole_seconds: Vec<_> = (0..1_000).map(|number| Time::ZERO + Span::from_secs(number / 100)).collect();
        assert_eq!(stretches(&whole_seconds).len(), 1);
    }
}
