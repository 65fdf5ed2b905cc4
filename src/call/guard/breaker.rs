//! Circuit breakers.

use std::collections::VecDeque;

use partita_kernel::{Draw, Span, Time};

use super::gate::reaches;
use super::{Admission, Candidate, Failures, Feedback, Gate, Permit};

/// When to refuse requests because earlier ones have failed, and when to try the service again.
///
/// Closed, it lets all requests through. Once too many of the last ones have failed, it is open and refuses all. After
/// [`open_for`](Self::open_for) the next request finds it half-open: a few are let through, and when all of these have ended it
/// closes or opens again. Requests that were admitted in an earlier state are ignored.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct CircuitBreaker {
    /// The share of failures at which it opens, in parts per billion.
    pub failure_rate: u64,
    /// The requests that it looks at.
    pub window: BreakerWindow,
    /// The fewest requests in the window for which the failure rate is evaluated.
    pub min_calls: u32,
    /// How long it refuses all requests.
    pub open_for: Span,
    /// The number of requests that it lets through when it is half-open.
    pub half_open_calls: u32,
    /// How long it is half-open at most; then it opens again. `None`: until the last of these requests has ended.
    pub half_open_for: Option<Span>,
    /// Requests that take as long as this count like failures, whatever their answer.
    pub slow_after: Option<Span>,
    /// The failures that it counts. Others are ignored.
    pub on: Failures,
}

/// The requests that a circuit breaker looks at.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum BreakerWindow {
    /// A number of the last ones.
    Calls(u32),
    /// Those that have ended within this time.
    Time(Span),
}

impl Default for CircuitBreaker {
    /// Opens at 50% of the last 100 requests, for 60 s; then 10 requests decide.
    fn default() -> Self {
        Self {
            failure_rate: 500_000_000,
            window: BreakerWindow::Calls(100),
            min_calls: 100,
            open_for: Span::from_secs(60),
            half_open_calls: 10,
            half_open_for: None,
            slow_after: None,
            on: Failures::OF_SERVICE,
        }
    }
}

impl CircuitBreaker {
    pub(super) fn gate(&self) -> Box<dyn Gate> {
        Box::new(Breaker {
            settings: self.clone(),
            state: BreakerState::Closed,
            generation: 0,
            ended: VecDeque::new(),
            failed: 0,
        })
    }
}

#[derive(Clone, Debug)]
struct Breaker {
    settings: CircuitBreaker,
    state: BreakerState,
    generation: u64,
    /// The requests in the window: when each ended, and whether it failed. Half-open, those that were let through.
    ended: VecDeque<(Time, bool)>,
    /// How many of them failed.
    failed: u64,
}

#[derive(Clone, Copy, PartialEq, Eq, Debug)]
enum BreakerState {
    Closed,
    Open {
        until: Time,
    },
    /// `admitted` counts the trial requests, except those whose result was ignored.
    HalfOpen {
        until: Option<Time>,
        admitted: u32,
    },
}

impl Breaker {
    fn turn(&mut self, state: BreakerState) {
        self.state = state;
        self.generation += 1;
        self.ended.clear();
        self.failed = 0;
    }

    fn open(&mut self, now: Time) {
        self.turn(BreakerState::Open { until: now + self.settings.open_for });
    }

    /// Notes a request that has ended, and forgets those that have left the window.
    fn note(&mut self, has_failed: bool, now: Time) {
        self.ended.push_back((now, has_failed));
        self.failed += u64::from(has_failed);
        let window = self.settings.window;
        let has_left = |count: usize, at: Time| match window {
            BreakerWindow::Calls(calls) => count > calls.max(1) as usize,
            BreakerWindow::Time(span) => now.since(at) >= span && count > 1,
        };
        while let Some(&(at, has_failed)) = self.ended.front()
            && has_left(self.ended.len(), at)
        {
            self.ended.pop_front();
            self.failed -= u64::from(has_failed);
        }
    }

    fn fails(&self) -> bool {
        reaches(self.failed, self.ended.len() as u64, self.settings.failure_rate)
    }

    /// Returns the fewest requests for which the failure rate is evaluated.
    fn enough(&self) -> usize {
        match self.settings.window {
            BreakerWindow::Calls(calls) => self.settings.min_calls.min(calls) as usize,
            BreakerWindow::Time(_) => self.settings.min_calls as usize,
        }
    }
}

impl Gate for Breaker {
    fn admit(&mut self, next: Candidate, _: &mut dyn Draw) -> Admission {
        let now = next.now;
        self.catch_up(now);
        if matches!(self.state, BreakerState::Open { until } if until <= now) {
            let until = self.settings.half_open_for.map(|span| now + span);
            self.turn(BreakerState::HalfOpen { until, admitted: 0 });
        }
        let most = self.settings.half_open_calls.max(1);
        let passes = match &mut self.state {
            BreakerState::Closed => true,
            BreakerState::Open { .. } => false,
            BreakerState::HalfOpen { admitted, .. } => {
                let may = *admitted < most;
                *admitted += u32::from(may);
                may
            }
        };
        match passes {
            true => Admission::Passes(Permit { since: now, generation: self.generation }),
            false => Admission::Refused,
        }
    }

    fn settle(&mut self, permit: Permit, feedback: Feedback, now: Time) {
        self.catch_up(now);
        if permit.generation != self.generation {
            return;
        }
        let is_slow = self.settings.slow_after.is_some_and(|slow| now.since(permit.since) >= slow);
        let has_failed = match feedback.among(self.settings.on) {
            Feedback::Success => is_slow,
            Feedback::Failure(_) => true,
            Feedback::Nothing | Feedback::GivenUp => {
                // Free the trial's place for another request.
                if let BreakerState::HalfOpen { admitted, .. } = &mut self.state {
                    *admitted -= 1;
                }
                return;
            }
        };
        if matches!(self.state, BreakerState::HalfOpen { .. }) {
            self.ended.push_back((now, has_failed));
            self.failed += u64::from(has_failed);
            if self.ended.len() < self.settings.half_open_calls as usize {
                return;
            }
            match self.fails() {
                true => self.open(now),
                false => self.turn(BreakerState::Closed),
            }
            return;
        }
        self.note(has_failed, now);
        if self.ended.len() >= self.enough() && self.fails() {
            self.open(now);
        }
    }

    fn catch_up(&mut self, now: Time) -> Option<Time> {
        let BreakerState::HalfOpen { until: Some(until), .. } = self.state else { return None };
        (until <= now).then(|| {
            self.open(until);
            until
        })
    }

    fn state(&self) -> &'static str {
        match self.state {
            BreakerState::Closed => "closed",
            BreakerState::Open { .. } => "open",
            BreakerState::HalfOpen { .. } => "half_open",
        }
    }

    fn boxed_clone(&self) -> Box<dyn Gate> {
        Box::new(self.clone())
    }
}
