//! Throttling by the caller.

use std::collections::VecDeque;

use partita_kernel::{Draw, Span, Time};

use super::{Admission, Candidate, Failures, Feedback, Gate, Permit};

/// Refuses requests at random while the service refuses or fails many: with a probability of
/// `(requests - multiplier * accepted) / (requests + 1)` (Beyer et al., Site Reliability Engineering, 2016, chapter 21).
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Throttle {
    /// How many requests may go out for each that is accepted, in parts per billion: 2,000,000,000 starts to refuse when half of them
    /// fail.
    pub multiplier: u64,
    /// The time over which requests are counted.
    pub over: Span,
    /// The failures that count.
    pub on: Failures,
}

impl Default for Throttle {
    /// A multiplier of 2, over 2 minutes.
    fn default() -> Self {
        Self { multiplier: 2 * BILLION, over: Span::from_secs(120), on: Failures::OF_SERVICE }
    }
}

const BILLION: u64 = 1_000_000_000;

impl Throttle {
    pub(super) fn gate(&self) -> Box<dyn Gate> {
        Box::new(Throttled { settings: self.clone(), seen: VecDeque::new(), accepted: 0 })
    }
}

#[derive(Clone, Debug)]
struct Throttled {
    settings: Throttle,
    /// When each request ended, and whether it was accepted. One that is refused here ends at once.
    seen: VecDeque<(Time, bool)>,
    accepted: u64,
}

impl Throttled {
    fn note(&mut self, is_accepted: bool, now: Time) {
        self.seen.push_back((now, is_accepted));
        self.accepted += u64::from(is_accepted);
    }

    fn forget(&mut self, now: Time) {
        while let Some(&(at, is_accepted)) = self.seen.front()
            && now.since(at) >= self.settings.over
        {
            self.seen.pop_front();
            self.accepted -= u64::from(is_accepted);
        }
    }
}

impl Gate for Throttled {
    fn admit(&mut self, next: Candidate, draws: &mut dyn Draw) -> Admission {
        self.forget(next.now);
        let requests = self.seen.len() as u64;
        let allowed = u128::from(self.accepted) * u128::from(self.settings.multiplier);
        let surplus = (u128::from(requests) * u128::from(BILLION)).saturating_sub(allowed);
        let share = u64::try_from(surplus / (u128::from(requests) + 1)).unwrap_or(BILLION);
        // While it is idle it draws nothing, so that it shifts no other random choice.
        if share > 0 && draws.chance(share) {
            self.note(false, next.now);
            return Admission::Refused;
        }
        Admission::Passes(next.permit())
    }

    fn settle(&mut self, _: Permit, feedback: Feedback, now: Time) {
        self.note(!matches!(feedback.among(self.settings.on), Feedback::Failure(_) | Feedback::GivenUp), now);
    }

    fn boxed_clone(&self) -> Box<dyn Gate> {
        Box::new(self.clone())
    }
}
