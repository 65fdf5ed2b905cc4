//! One stretch of a load.

use partita_check::Interval;
use partita_kernel::{Span, Time};

/// A stretch with fewer requests is not judged by itself.
pub(crate) const FEWEST_REQUESTS: f64 = 100.0;

/// A rate below this share of another one is a trickle beside it.
pub(super) const TRICKLE: f64 = 0.1;

/// A time in which requests arrive at about one rate.
#[derive(Clone, Copy, PartialEq, Debug)]
pub(crate) struct Stretch {
    pub(crate) interval: Interval,
    /// The requests per second.
    pub(crate) rate: f64,
    /// The variance of the number of requests, per request: 0 for a written rate or an even log, and 1 for a log of random arrivals.
    pub(crate) dispersion: f64,
}

impl Stretch {
    pub(super) const fn written(start: Time, end: Time, rate: f64) -> Self {
        Self { interval: Interval { start, end }, rate, dispersion: 0.0 }
    }

    pub(crate) fn requests(&self) -> f64 {
        self.rate * seconds(self.interval.length())
    }

    /// Returns the stretch that has this one and the one after it.
    pub(crate) fn joined(&self, next: &Self) -> Self {
        let interval = Interval { start: self.interval.start, end: next.interval.end };
        let requests = self.requests() + next.requests();
        let variance = self.dispersion * self.requests() + next.dispersion * next.requests();
        Self { interval, rate: requests / seconds(interval.length()), dispersion: variance / requests }
    }

    /// Whether another stretch has a rate that differs by more than a quarter, and by more than chance.
    pub(super) fn differs_from(&self, other: &Self) -> bool {
        let variance = |it: &Self| it.dispersion * it.rate * it.rate / it.requests();
        let noise = (variance(self) + variance(other)).sqrt();
        (self.rate - other.rate).abs() > self.rate.min(other.rate) / 4.0 + 3.0 * noise
    }
}

pub(crate) fn seconds(span: Span) -> f64 {
    span.as_nanos() as f64 / 1e9
}
