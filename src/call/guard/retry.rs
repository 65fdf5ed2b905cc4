//! Retries.

use partita_kernel::{Draw, Span, Time};

use super::super::Backoff;
use super::{Attempts, Failures, Repeater, RetryBudget};

/// When and how often to try again.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Retry {
    /// The largest number of attempts, the first included. Zero counts as one.
    pub attempts: u32,
    /// The wait before each attempt but the first.
    pub backoff: Backoff,
    /// The failures after which it tries again.
    pub on: Failures,
    /// Limits the retries of all requests together.
    pub budget: Option<RetryBudget>,
    /// Whether a request that changes something is sent again although it may have taken effect: safe where the service
    /// applies an operation once, however often it arrives ([`IdempotencyKey`](partita_host::IdempotencyKey)).
    pub resends_writes: bool,
}

impl Default for Retry {
    /// 3 attempts after any failure of the service, without a budget; a write that may have had an effect is not sent again.
    fn default() -> Self {
        Self {
            attempts: 3,
            backoff: Backoff::default(),
            on: Failures::OF_SERVICE,
            budget: None,
            resends_writes: false,
        }
    }
}

impl Repeater for Retry {
    fn begin(&mut self, now: Time) {
        self.budget.iter_mut().for_each(|budget| budget.deposit(now));
    }

    fn next(&mut self, attempts: Attempts, draws: &mut dyn Draw) -> Option<Span> {
        let Attempts { now, made, last_wait, failed } = attempts;
        let may = self.on.contains(failed?) && self.budget.as_ref().is_none_or(|budget| budget.left(now) > 0);
        may.then(|| self.backoff.wait(made + 1, last_wait, draws))
    }

    fn may_start(&mut self, now: Time) -> bool {
        self.budget.as_mut().is_none_or(|budget| budget.withdraw(now))
    }

    fn level(&self, now: Time) -> Option<(&'static str, u64)> {
        self.budget.as_ref().map(|budget| ("retries left in budgets", budget.left(now)))
    }

    fn resends_writes(&self) -> bool {
        self.resends_writes
    }

    fn most_attempts(&self) -> u32 {
        self.attempts
    }

    fn boxed_clone(&self) -> Box<dyn Repeater> {
        Box::new(self.clone())
    }
}
