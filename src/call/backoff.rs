//! Backoff: the wait before a retry.

use partita_kernel::{Draw, Span};

/// Waits that grow from attempt to attempt.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct Backoff {
    /// The wait before the second attempt, before its jitter.
    pub initial: Span,
    /// The longest wait.
    pub max: Span,
    /// The ratio of each wait to the one before, in billionths: 2 * 10^9 doubles it.
    pub growth_ppb: u64,
    /// The random variation of each wait.
    pub jitter: Jitter,
}

/// The random variation of a wait of length v, after the cap (Brooker, Exponential Backoff And Jitter, AWS Architecture Blog,
/// 2015).
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default)]
pub enum Jitter {
    /// Exactly v, so callers that failed together retry together.
    None,
    /// Anything from 0 to v.
    #[default]
    Full,
    /// Anything from v/2 to v.
    Equal,
    /// Anything from the initial wait to three times the last one, capped; the growth does not matter.
    Decorrelated,
}

impl Default for Backoff {
    /// 50 ms, doubled each time up to 1 s, with full jitter.
    fn default() -> Self {
        Self {
            initial: Span::from_millis(50),
            max: Span::from_secs(1),
            growth_ppb: 2 * BILLION,
            jitter: Jitter::Full,
        }
    }
}

const BILLION: u64 = 1_000_000_000;

impl Backoff {
    /// Returns the wait before attempt `number`, from 2. `last` is the previous wait, or zero.
    #[must_use]
    pub fn wait(&self, number: u32, last: Span, draws: &mut dyn Draw) -> Span {
        let mut between = |low: Span, high: Span| Span::from_nanos(draws.in_range(low.as_nanos()..=high.as_nanos()));
        let capped = self.capped(number);
        match self.jitter {
            Jitter::None => capped,
            Jitter::Full => between(Span::ZERO, capped),
            Jitter::Equal => between(Span::from_nanos(capped.as_nanos() / 2), capped),
            Jitter::Decorrelated => between(self.initial, last.max(self.initial).times(3)).min(self.max),
        }
    }

    /// The longest wait before attempt `number`.
    pub fn longest(&self, number: u32) -> Span {
        if self.jitter == Jitter::Decorrelated { self.max } else { self.capped(number) }
    }

    fn capped(&self, number: u32) -> Span {
        let max = u128::from(self.max.as_nanos());
        let mut wait = u128::from(self.initial.as_nanos());
        for _ in 2..number {
            wait = wait * u128::from(self.growth_ppb) / u128::from(BILLION);
            if wait >= max {
                break;
            }
        }
        Span::from_nanos(u64::try_from(wait.min(max)).unwrap_or(u64::MAX))
    }
}

#[cfg(test)]
mod tests;
