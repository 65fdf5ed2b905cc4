//! Rate limits.

use std::num::NonZeroU64;

use partita_kernel::{Draw, Span, Time};

use super::{Admission, Candidate, Feedback, Gate, Permit};

/// How many requests go on over time: a bucket of tokens, one for each request, that is filled at a constant rate.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct RateLimit {
    /// The number of requests that are allowed in each `per`.
    pub requests: NonZeroU64,
    /// The period of the rate.
    pub per: Span,
    /// The tokens that the bucket holds: the largest number of requests at one instant after a pause.
    pub burst: NonZeroU64,
    /// The longest wait for a token. Zero: a request without one is refused at once.
    pub max_wait: Span,
}

impl RateLimit {
    pub(super) fn gate(&self) -> Box<dyn Gate> {
        let full = u128::from(self.burst.get()) * self.price();
        Box::new(TokenBucket { settings: self.clone(), level: full, at: Time::ZERO })
    }

    /// Returns the cost of a request in units of which each nanosecond adds [`Self::requests`], so that no fraction is lost.
    fn price(&self) -> u128 {
        u128::from(self.per.as_nanos().max(1))
    }
}

#[derive(Clone, Debug)]
struct TokenBucket {
    settings: RateLimit,
    level: u128,
    /// The time at which `level` was last updated.
    at: Time,
}

impl Gate for TokenBucket {
    fn admit(&mut self, Candidate { now, since, has_waited, waiting }: Candidate, _: &mut dyn Draw) -> Admission {
        let (price, speed) = (self.settings.price(), u128::from(self.settings.requests.get()));
        let added = u128::from(now.since(self.at).as_nanos()) * speed;
        self.level = (self.level + added).min(u128::from(self.settings.burst.get()) * price);
        self.at = now;
        let ahead = if has_waited { 0 } else { waiting as u128 };
        let needed = price * (ahead + 1);
        if self.level >= needed {
            self.level -= price;
            return Admission::Passes(Permit { since: now, generation: 0 });
        }
        let wait = u64::try_from((needed - self.level).div_ceil(speed)).unwrap_or(u64::MAX);
        let at = now + Span::from_nanos(wait);
        if at > since + self.settings.max_wait { Admission::Refused } else { Admission::Waits(Some(at)) }
    }

    fn settle(&mut self, _: Permit, _: Feedback, _: Time) {}

    fn state(&self) -> &'static str {
        if self.level < self.settings.price() { "empty" } else { "" }
    }

    fn state_ends(&self) -> Option<Time> {
        let missing = self.settings.price().checked_sub(self.level).filter(|&missing| missing > 0)?;
        let wait = missing.div_ceil(u128::from(self.settings.requests.get()));
        Some(self.at + Span::from_nanos(u64::try_from(wait).unwrap_or(u64::MAX)))
    }

    fn level(&self) -> Option<(&'static str, u64)> {
        Some(("tokens of rate limits", u64::try_from(self.level / self.settings.price()).unwrap_or(u64::MAX)))
    }

    fn boxed_clone(&self) -> Box<dyn Gate> {
        Box::new(self.clone())
    }
}
