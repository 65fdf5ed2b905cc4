//! Gates alone, on a clock of milliseconds.

use std::collections::VecDeque;

use proptest::prelude::*;

use super::*;
use partita_kernel::{SplitMix64, Time};

const fn at(milliseconds: u64) -> Time {
    Time::from_nanos(milliseconds * 1_000_000)
}

const fn ms(milliseconds: u64) -> Span {
    Span::from_millis(milliseconds)
}

/// A gate, and the permits of what is under way.
struct Tried {
    gate: Box<dyn Gate>,
    draws: SplitMix64,
}

impl Tried {
    fn new(guard: &Guard) -> Self {
        Self { gate: guard.gate().expect("a gate"), draws: SplitMix64::new(1) }
    }

    fn admit(&mut self, now: u64) -> Option<Permit> {
        let next = Candidate { now: at(now), since: at(now), has_waited: false, waiting: 0 };
        match self.gate.admit(next, &mut self.draws) {
            Admission::Passes(permit) => Some(permit),
            _ => None,
        }
    }

    /// Lets a request through that ends at another time; answers whether it went through.
    fn request(&mut self, from: u64, until: u64, feedback: Feedback) -> bool {
        let permit = self.admit(from);
        permit.into_iter().for_each(|permit| self.gate.settle(permit, feedback, at(until)));
        permit.is_some()
    }
}

const FAILS: Feedback = Feedback::Failure(FailureKind::Timeout);

#[test]
fn a_circuit_breaker_looks_at_a_window_of_time_too() {
    let window = BreakerWindow::Time(ms(100));
    let breaker =
        CircuitBreaker { window, min_calls: 3, open_for: ms(50), half_open_calls: 2, ..CircuitBreaker::default() };
    // A quiet caller never has enough of them at once, though the service is dead.
    let mut quiet = Tried::new(&Guard::CircuitBreaker(breaker.clone()));
    assert!((0..20).all(|number| quiet.request(number * 100, number * 100, FAILS)));
    let mut tried = Tried::new(&Guard::CircuitBreaker(breaker));
    // Two of three within the window fail, but the first has left it.
    assert!(tried.request(0, 0, FAILS) && tried.request(90, 90, FAILS) && tried.request(110, 110, Feedback::Success));
    assert_eq!(tried.gate.state(), "closed");
    assert!(tried.request(120, 120, FAILS));
    assert_eq!(tried.gate.state(), "open");
    assert!(!tried.request(169, 169, Feedback::Success));
    // Half of the probes fail, which is as much as opens it.
    assert!(tried.request(170, 170, Feedback::Success));
    assert_eq!(tried.gate.state(), "half_open");
    assert!(tried.request(171, 171, FAILS) && !tried.request(172, 172, Feedback::Success));
    assert!(tried.request(221, 221, Feedback::Success) && tried.request(222, 222, Feedback::Success));
    assert_eq!(tried.gate.state(), "closed");
}

#[test]
fn a_circuit_breaker_is_not_half_open_for_ever() {
    let breaker = CircuitBreaker {
        window: BreakerWindow::Calls(1),
        open_for: ms(10),
        half_open_calls: 1,
        half_open_for: Some(ms(100)),
        ..CircuitBreaker::default()
    };
    let mut tried = Tried::new(&Guard::CircuitBreaker(breaker));
    assert!(tried.request(0, 0, FAILS));
    // A probe that never ends takes the only place.
    assert!(tried.admit(10).is_some() && tried.admit(109).is_none());
    // Then it opens again, and another may try.
    assert!(tried.admit(110).is_none() && tried.admit(120).is_some());
}

#[test]
fn slow_answers_count_as_failures() {
    let breaker =
        CircuitBreaker { window: BreakerWindow::Calls(2), slow_after: Some(ms(50)), ..CircuitBreaker::default() };
    let mut tried = Tried::new(&Guard::CircuitBreaker(breaker));
    assert!(tried.request(0, 49, Feedback::Success) && tried.request(100, 150, Feedback::Success));
    assert_eq!(tried.gate.state(), "open");
}

/// A client's mistake opens no breaker, and failures that it does not count neither.
#[test]
fn what_is_no_failure_teaches_a_circuit_breaker_nothing() {
    let on = [FailureKind::Timeout].into_iter().collect();
    let breaker = CircuitBreaker { window: BreakerWindow::Calls(4), on, ..CircuitBreaker::default() };
    let mut tried = Tried::new(&Guard::CircuitBreaker(breaker));
    let others =
        [Feedback::Nothing, Feedback::Failure(FailureKind::Overloaded), Feedback::Failure(FailureKind::Rejected)];
    assert!((0..300).all(|now| tried.request(now, now, others[now as usize % 3])));
    assert!((300..304).all(|now| tried.request(now, now, FAILS)) && !tried.request(305, 305, FAILS));
}

#[test]
fn a_throttle_refuses_about_as_many_as_fail_beyond_the_surplus() {
    let refused = |fails: u64| {
        let mut tried = Tried::new(&Guard::Throttle(Throttle::default()));
        let feedback = |now: u64| if now % 100 < fails { FAILS } else { Feedback::Success };
        (0..4_000).filter(|&now| !tried.request(now, now, feedback(now * 37))).count()
    };
    assert!(refused(40) < 200, "{}", refused(40));
    assert!(refused(90) > 2_000, "{}", refused(90));
}

/// A service that handles a number of requests at once as fast as one, and queues the others.
/// 50 requests at once take 10 ms each, and others wait for them. Four times as many come as are served, and none waits for more than
/// 50 ms: without a limit nearly all would come too late.
#[test]
fn adaptive_limits_find_what_a_service_bears() {
    for (algorithm, percent_in_time) in [(Algorithm::Vegas, 80), (Algorithm::Aimd, 40), (Algorithm::Gradient, 80)] {
        let limit = AdaptiveLimit { algorithm, min: 5, max: 2_000 };
        let mut tried = Tried::new(&Guard::AdaptiveLimit(limit));
        let (mut free_at, mut under_way, mut in_time) = ([0; 50], VecDeque::new(), 0);
        for now in 0..3_000 {
            while under_way.front().is_some_and(|&(end, _)| end <= now) {
                let (_, permit): (u64, Permit) = under_way.pop_front().expect("the first");
                let is_late = at(now).since(permit.since) > ms(50);
                in_time += u64::from(!is_late);
                tried.gate.settle(permit, if is_late { FAILS } else { Feedback::Success }, at(now));
            }
            for permit in std::iter::from_fn(|| tried.admit(now)).take(20) {
                let place = free_at.iter_mut().min().expect("50 places");
                *place = now.max(*place) + 10;
                under_way.push_back((*place, permit));
            }
        }
        let possible = 3_000 / 10 * 50;
        assert!(in_time * 100 > possible * percent_in_time, "{algorithm:?}: {in_time} of {possible}");
    }
}

/// What a quick refusal takes is no latency, and calls that all end at one timeout are no steady service.
#[test]
fn adaptive_limits_take_no_failure_for_a_good_answer() {
    let after = |algorithm, feedback, takes: u64| {
        let mut tried = Tried::new(&Guard::AdaptiveLimit(AdaptiveLimit { algorithm, min: 5, max: 100 }));
        for round in 0..200 {
            let permits: Vec<_> = std::iter::from_fn(|| tried.admit(round * 10_000)).collect();
            permits.into_iter().for_each(|permit| tried.gate.settle(permit, feedback, at(round * 10_000 + takes)));
        }
        std::iter::from_fn(|| tried.admit(9_000_000)).count()
    };
    for algorithm in [Algorithm::Vegas, Algorithm::Aimd, Algorithm::Gradient] {
        assert_eq!(after(algorithm, Feedback::Failure(FailureKind::Unavailable), 1), 5, "{algorithm:?}");
        assert_eq!(after(algorithm, FAILS, 5_000), 5, "{algorithm:?}");
    }
}

/// The gradient compares with the mean: it shrinks when answers become slower, and gets used to what lasts.
#[test]
fn a_gradient_shrinks_when_answers_become_slower() {
    let limit = AdaptiveLimit { algorithm: Algorithm::Gradient, min: 5, max: 2_000 };
    let mut tried = Tried::new(&Guard::AdaptiveLimit(limit));
    let mut round = |now: u64, takes: u64| {
        let permits: Vec<_> = std::iter::from_fn(|| tried.admit(now)).collect();
        let served = permits.len();
        permits.into_iter().for_each(|permit| tried.gate.settle(permit, Feedback::Success, at(now + takes)));
        served
    };
    let calm = (0..50).map(|number| round(number * 1_000, 10)).max().expect("some");
    let slow = (50..52).map(|number| round(number * 1_000, 100)).min().expect("some");
    assert!(slow * 3 < calm * 2, "{calm}, then {slow}");
}

proptest! {
    /// In no time span does more go through than the rate and the burst allow.
    #[test]
    fn a_rate_limit_is_never_passed(
        requests in 1u64..50,
        burst in 1u64..20,
        times in prop::collection::vec(0u64..5_000, 1..200),
    ) {
        let number = |number| std::num::NonZeroU64::new(number).expect("above 0");
        let limit =
            RateLimit { requests: number(requests), per: ms(1_000), burst: number(burst), max_wait: Span::ZERO };
        let mut tried = Tried::new(&Guard::RateLimit(limit));
        let mut times = times;
        times.sort_unstable();
        times.retain(|&now| tried.request(now, now, Feedback::Success));
        for (first, &from) in times.iter().enumerate() {
            for (last, &to) in times.iter().enumerate().skip(first) {
                let passed = (last - first + 1) as u64;
                prop_assert!((passed - 1) * 1_000 <= (to - from) * requests + (burst - 1) * 1_000 + 999, "{:?}", times);
            }
        }
    }
}
