//! A log of requests that a client replays.

use partita_host::{EndpointId, Key, RequestSizes};
use partita_kernel::{Span, Time, stable_hash};

/// The requests of a log, in the order of their times. An optional column is empty, or has a value for each request.
#[derive(Clone, PartialEq, Debug)]
pub struct RequestLog {
    /// When the requests are due in the run. There is at least one.
    pub times: Vec<Time>,
    pub sizes: Vec<RequestSizes>,
    pub keys: Vec<Key>,
    pub endpoints: Vec<EndpointId>,
    /// The time that one pass through the log takes. It is longer than the last of the `times`.
    pub length: Span,
    pub repeats: bool,
    /// The rate per second at which requests are drawn from the log, if its times do not count.
    pub steady_rate: Option<f64>,
}

/// The peak of a log lasts at least this long, and has at least this many requests. Chance would decide the rate of fewer.
const SHORTEST_PEAK: Span = Span::from_secs(10);
const FEWEST_IN_PEAK: usize = 300;

/// What a log says about one request, besides its time.
#[derive(Clone, Copy, Default)]
pub(super) struct LoggedRequest {
    pub(super) sizes: Option<RequestSizes>,
    pub(super) key: Option<Key>,
    pub(super) endpoint: Option<EndpointId>,
}

impl RequestLog {
    /// Returns the number of requests that are due before an instant.
    pub fn count_before(&self, at: Time) -> u64 {
        let passes = if self.repeats { at.as_nanos() / self.length.as_nanos() } else { 0 };
        let within_pass = Time::from_nanos(at.as_nanos() - passes * self.length.as_nanos());
        let of_last_pass = self.times.partition_point(|&time| time < within_pass) as u64;
        passes.saturating_mul(self.times.len() as u64).saturating_add(of_last_pass)
    }

    pub(super) fn expected_by(&self, at: Time) -> f64 {
        self.steady_rate.map_or_else(|| self.count_before(at) as f64, |rate| rate * at.as_nanos() as f64 / 1e9)
    }

    /// Returns when the request is due before which this many are expected, or [`Time::MAX`] if the log has ended.
    pub(super) fn instant_of(&self, place: f64) -> Time {
        if let Some(rate) = self.steady_rate {
            return Time::from_nanos((place / rate * 1e9 + 0.5) as u64);
        }

        let passes = place as u64 / self.times.len() as u64;
        if passes > 0 && !self.repeats {
            return Time::MAX;
        }
        self.times[self.row_at(place)] + self.length.times(passes)
    }

    pub(super) fn request_at(&self, place: f64) -> LoggedRequest {
        let row = self.row_at(place);
        LoggedRequest {
            sizes: self.sizes.get(row).copied(),
            key: self.keys.get(row).copied(),
            endpoint: self.endpoints.get(row).copied(),
        }
    }

    /// At a steady rate the place is random, so its hash draws a row.
    fn row_at(&self, place: f64) -> usize {
        let number = if self.steady_rate.is_some() { stable_hash(&place.to_bits()) } else { place as u64 };
        (number % self.times.len() as u64) as usize
    }

    /// Returns the mean number of requests in a second.
    pub fn mean_rate(&self) -> f64 {
        self.steady_rate.unwrap_or(self.times.len() as f64 * 1e9 / self.length.as_nanos() as f64)
    }

    /// Returns the rate of the busiest part of the log, which is at least the mean rate.
    pub fn peak_rate(&self) -> f64 {
        let rate_from = |(first, &start): (usize, &Time)| {
            let later = &self.times[first..];
            let count = later.partition_point(|&at| at < start + SHORTEST_PEAK).max(FEWEST_IN_PEAK);
            Some(count as f64 * 1e9 / later.get(count)?.since(start).as_nanos() as f64)
        };
        self.times.iter().enumerate().map_while(rate_from).fold(self.mean_rate(), f64::max)
    }
}
