//! Hedged requests: another attempt in parallel with a slow one.

use std::collections::VecDeque;

use partita_kernel::{Draw, Span, Time};

use super::{Attempts, FailureKind, Failures, Repeater, RetryBudget};

/// When and how often to start another attempt beside those under way. The first answer counts.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Hedge {
    /// The time that an attempt is given alone. A failure starts the next at once.
    pub after: HedgeAfter,
    /// The largest number of attempts, the first included. Zero counts as one.
    pub attempts: u32,
    /// The failures after which the next starts at once. Another failure of the service ends the call and all its attempts.
    pub on: Failures,
    /// Limits the further attempts of all requests together.
    pub budget: Option<RetryBudget>,
    /// Whether requests that change something are hedged too: safe where the service applies an operation once, however often it
    /// arrives ([`IdempotencyKey`](partita_host::IdempotencyKey)).
    pub resends_writes: bool,
}

/// How long an attempt is given alone.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum HedgeAfter {
    /// Always this long.
    Time(Span),
    /// This quantile of the recent latencies, in parts per billion. Nothing is hedged until 100 requests were answered.
    Quantile(u64),
}

impl Hedge {
    /// Two attempts, the second after this time; reads only, without a budget.
    pub const fn new(after: HedgeAfter) -> Self {
        Self { after, attempts: 2, on: Failures::OF_SERVICE, budget: None, resends_writes: false }
    }

    pub(super) fn repeater(&self) -> Box<dyn Repeater> {
        Box::new(Hedging { settings: self.clone(), recent: VecDeque::new(), sorted: Vec::new() })
    }
}

/// The answers that a quantile is taken of.
const RECENT: usize = 1_000;
/// The fewest answers from which a quantile is computed.
const ENOUGH: usize = 100;

#[derive(Clone, Debug)]
struct Hedging {
    settings: Hedge,
    /// How long the last answers took, in their order, and sorted.
    recent: VecDeque<Span>,
    sorted: Vec<Span>,
}

impl Hedging {
    fn alone(&self) -> Option<Span> {
        match self.settings.after {
            HedgeAfter::Time(span) => Some(span),
            HedgeAfter::Quantile(_) if self.sorted.len() < ENOUGH => None,
            HedgeAfter::Quantile(quantile) => {
                let rank = self.sorted.len() as u128 * u128::from(quantile) / 1_000_000_000;
                let place = usize::try_from(rank).unwrap_or(usize::MAX).min(self.sorted.len() - 1);
                Some(self.sorted[place])
            }
        }
    }
}

impl Repeater for Hedging {
    fn begin(&mut self, now: Time) {
        self.settings.budget.iter_mut().for_each(|budget| budget.deposit(now));
    }

    fn next(&mut self, attempts: Attempts, _: &mut dyn Draw) -> Option<Span> {
        match attempts.failed {
            None => self.alone(),
            Some(kind) => self.settings.on.contains(kind).then_some(Span::ZERO),
        }
    }

    fn is_fatal(&self, failure: FailureKind) -> bool {
        // A guard that refuses a further attempt says nothing about those under way.
        failure != FailureKind::Rejected && !self.settings.on.contains(failure)
    }

    fn may_start(&mut self, now: Time) -> bool {
        self.settings.budget.as_mut().is_none_or(|budget| budget.withdraw(now))
    }

    fn answered(&mut self, after: Span) {
        if !matches!(self.settings.after, HedgeAfter::Quantile(_)) {
            return;
        }
        if self.recent.len() == RECENT
            && let Some(oldest) = self.recent.pop_front()
        {
            let place = self.sorted.partition_point(|&span| span < oldest);
            self.sorted.remove(place);
        }
        self.recent.push_back(after);
        self.sorted.insert(self.sorted.partition_point(|&span| span < after), after);
    }

    fn level(&self, now: Time) -> Option<(&'static str, u64)> {
        self.settings.budget.as_ref().map(|budget| ("retries left in budgets", budget.left(now)))
    }

    fn resends_writes(&self) -> bool {
        self.settings.resends_writes
    }

    fn most_attempts(&self) -> u32 {
        self.settings.attempts
    }

    fn boxed_clone(&self) -> Box<dyn Repeater> {
        Box::new(self.clone())
    }
}
