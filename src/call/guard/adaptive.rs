//! Adaptive concurrency limits, which follow the latency.

use partita_kernel::{Draw, Span, Time};

use super::{Admission, Candidate, FailureKind, Feedback, Gate, Permit};

/// A limit on concurrent requests that adapts to the latency of their answers. Requests above it are refused.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct AdaptiveLimit {
    /// The rule by which the limit adapts.
    pub algorithm: Algorithm,
    /// The smallest limit.
    pub min: u32,
    /// The largest limit.
    pub max: u32,
}

/// How a limit follows the latency: the rules of Netflix's concurrency-limits. All grow only while at least half of the limit is in use, and
/// take timeouts and refusals because of load for signs of overload.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Algorithm {
    /// Compares the latency of now with the mean of the last 600 answers, so it gets used to an overload that lasts.
    Gradient,
    /// Estimates the queue at the service by the lowest latency seen, and keeps it short (TCP Vegas).
    Vegas,
    /// Grows by one with each answer, and shrinks by a tenth with each sign of overload.
    Aimd,
}

impl Default for AdaptiveLimit {
    /// By the gradient, from 20 to 200.
    fn default() -> Self {
        Self { algorithm: Algorithm::Gradient, min: 20, max: 200 }
    }
}

impl AdaptiveLimit {
    pub(super) fn gate(&self) -> Box<dyn Gate> {
        Box::new(Adaptive {
            settings: self.clone(),
            limit: f64::from(self.min.max(1)),
            busy: 0,
            long: Mean::default(),
            lowest: None,
            samples: 0,
        })
    }
}

#[derive(Clone, Debug)]
struct Adaptive {
    settings: AdaptiveLimit,
    limit: f64,
    busy: u32,
    /// The long-term average of the latency.
    long: Mean,
    /// The latency without load, as far as it is known, and the answers since.
    lowest: Option<f64>,
    samples: u32,
}

/// An exponential moving average, which begins as the mean of its first samples.
#[derive(Clone, Copy, Debug, Default)]
struct Mean {
    value: f64,
    samples: u32,
}

/// The weight of a sample is that of one among this many.
const LONG: f64 = 600.0;
/// The number of initial samples that are averaged equally.
const WARM_UP: u32 = 10;

impl Mean {
    fn add(&mut self, sample: f64) -> f64 {
        self.samples = self.samples.saturating_add(1);
        let weight = if self.samples <= WARM_UP { 1.0 / f64::from(self.samples) } else { 2.0 / (LONG + 1.0) };
        self.value += (sample - self.value) * weight;
        self.value
    }
}

/// The latency above which AIMD assumes overload.
const TOO_LONG: Span = Span::from_secs(5);

impl Adaptive {
    /// The limit after an answer that took `latency` nanoseconds, or a sign of overload.
    fn follow(&mut self, latency: f64, is_overloaded: bool) -> f64 {
        let limit = self.limit;
        let is_used = f64::from(self.busy) >= limit / 2.0;
        match self.settings.algorithm {
            Algorithm::Aimd => match is_overloaded || latency > TOO_LONG.as_nanos() as f64 {
                true => limit * 0.9,
                false if is_used => limit + 1.0,
                false => limit,
            },
            // How long a refusal takes says nothing of the latency.
            Algorithm::Gradient if is_overloaded => limit * 0.9,
            Algorithm::Gradient => {
                let long = self.long.add(latency);
                if long > 2.0 * latency {
                    self.long.value *= 0.95;
                }
                if !is_used {
                    return limit;
                }
                let gradient = (1.5 * long / latency).clamp(0.5, 1.0);
                limit * 0.8 + (limit * gradient + 4.0) * 0.2
            }
            Algorithm::Vegas => {
                self.samples += 1;
                let is_old = f64::from(self.samples) >= 30.0 * limit;
                if is_old || self.lowest.is_none_or(|lowest| latency < lowest) {
                    (self.lowest, self.samples) = (Some(latency), 0);
                    return limit;
                }
                let step = libm::log10(limit).max(1.0);
                if is_overloaded {
                    return limit - step;
                }
                let queue = libm::ceil(limit * (1.0 - self.lowest.unwrap_or(latency) / latency));
                match queue {
                    _ if !is_used => limit,
                    queue if queue <= step => limit + 6.0 * step,
                    queue if queue < 3.0 * step => limit + step,
                    queue if queue > 6.0 * step => limit - step,
                    _ => limit,
                }
            }
        }
    }
}

impl Gate for Adaptive {
    fn admit(&mut self, next: Candidate, _: &mut dyn Draw) -> Admission {
        if f64::from(self.busy) + 1.0 > self.limit {
            return Admission::Refused;
        }
        self.busy += 1;
        Admission::Passes(next.permit())
    }

    fn settle(&mut self, permit: Permit, feedback: Feedback, now: Time) {
        let is_overloaded = match feedback {
            Feedback::Success => Some(false),
            Feedback::Failure(FailureKind::Timeout | FailureKind::Overloaded) => Some(true),
            // A quick failure must not count as a low latency.
            _ => None,
        };
        if let Some(is_overloaded) = is_overloaded {
            let latency = now.since(permit.since).as_nanos().max(1) as f64;
            let (min, max) = (f64::from(self.settings.min.max(1)), f64::from(self.settings.max.max(1)));
            self.limit = self.follow(latency, is_overloaded).clamp(min.min(max), max);
        }
        self.busy -= 1;
    }

    fn state(&self) -> &'static str {
        if f64::from(self.busy) + 1.0 > self.limit { "full" } else { "" }
    }

    fn level(&self) -> Option<(&'static str, u64)> {
        Some(("adaptive limits", self.limit as u64))
    }

    fn boxed_clone(&self) -> Box<dyn Gate> {
        Box::new(self.clone())
    }
}
