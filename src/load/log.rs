//! A log of requests that a client replays.

use partita_host::{EndpointId, Key, RequestSizes};
use partita_kernel::{Span, Time};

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
}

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

    /// Returns when the request with this number is due, or [`Time::MAX`] if the log has ended.
    pub(super) fn time_of(&self, number: u64) -> Time {
        let passes = number / self.times.len() as u64;
        if passes > 0 && !self.repeats {
            return Time::MAX;
        }
        self.times[self.row_of(number)] + self.length.times(passes)
    }

    pub(super) fn request(&self, number: u64) -> LoggedRequest {
        let row = self.row_of(number);
        LoggedRequest {
            sizes: self.sizes.get(row).copied(),
            key: self.keys.get(row).copied(),
            endpoint: self.endpoints.get(row).copied(),
        }
    }

    const fn row_of(&self, number: u64) -> usize {
        (number % self.times.len() as u64) as usize
    }

    /// Returns the mean number of requests in a second.
    pub fn mean_rate(&self) -> f64 {
        self.times.len() as f64 * 1e9 / self.length.as_nanos() as f64
    }

    /// Returns the start of the first interval of this length that has the most requests.
    pub fn busiest(&self, length: Span) -> Time {
        let count_from = |first: usize| self.times[first..].partition_point(|&at| at < self.times[first] + length);
        let first = (0..self.times.len()).rev().max_by_key(|&first| count_from(first));
        first.map_or(Time::ZERO, |first| self.times[first])
    }
}
