//! How retry strategies fare when requests fail independently of each other, against the numbers of Brooker, "Fixing retries with token
//! buckets and circuit breakers", 2022: the share of the operations that succeed, and the requests for each.

use std::collections::VecDeque;
use std::sync::Arc;

use partita::host::{CallError, Key, NodeId, Reply, Request, Value};
use partita_call::{Attempts, Balance, CallSite, Directive, Done, Guard, Repeater, Retry, RetryBudget, Ticket};
use partita_kernel::{Draw, Span, SplitMix64, Time};

/// Three retries, but none while a tenth of the last attempts or more have failed: the circuit breaker of the article, which lets first
/// attempts through.
#[derive(Clone, Debug, Default)]
struct UnlessFailing {
    last: VecDeque<bool>,
}

impl UnlessFailing {
    fn note(&mut self, has_failed: bool) {
        self.last.push_back(has_failed);
        if self.last.len() > 100 {
            self.last.pop_front();
        }
    }
}

impl Repeater for UnlessFailing {
    fn next(&mut self, attempts: Attempts, _: &mut dyn Draw) -> Option<Span> {
        attempts.failed?;
        self.note(true);
        let failed = self.last.iter().filter(|&&has_failed| has_failed).count();
        (failed * 10 < self.last.len()).then_some(Span::from_millis(1))
    }

    fn answered(&mut self, _: Span) {
        self.note(false);
    }

    fn most_attempts(&self) -> u32 {
        4
    }

    fn boxed_clone(&self) -> Box<dyn Repeater> {
        Box::new(self.clone())
    }
}

/// Lets a hundred callers make ten calls a second each, of whose attempts this share fails; answers the share of calls that succeed, and the
/// attempts for each.
fn with(guards: &[Guard], failing: f64) -> (f64, f64) {
    const CALLS: u64 = 400;
    let mut draws = SplitMix64::new(7);
    let (mut succeeded, mut sent) = (0, 0);
    for _ in 0..100 {
        let mut site = CallSite::new(guards.into(), [NodeId(0)].into(), Balance::default(), 0);
        for call in 1..=CALLS {
            let mut now = Time::ZERO + Span::from_millis(100).times(call);
            site.begin(&Request::Read { key: Key(0) }, Span::from_secs(1), None, now, &mut draws);
            let mut wakes: Vec<(Time, Ticket)> = Vec::new();
            loop {
                match site.next_directive() {
                    Some(Directive::Send { ticket, .. }) => {
                        sent += 1;
                        let has_failed = draws.chance((failing * 1e9) as u64);
                        let result = if has_failed { Err(CallError::Reset) } else { Ok(&Reply::Ok(Value::Nil)) };
                        site.answered(ticket, result, now, &mut draws);
                    }
                    Some(Directive::Wake { ticket, after }) => wakes.push((now + after, ticket)),
                    Some(Directive::Finish { done, .. }) => {
                        succeeded += u64::from(matches!(done, Done::Ok(_)));
                        break;
                    }
                    Some(_) => {}
                    None => {
                        let (at, ticket) = wakes.remove(0);
                        now = at;
                        site.woken(ticket, now, &mut draws);
                    }
                }
            }
        }
    }
    let calls = (100 * CALLS) as f64;
    (succeeded as f64 / calls, sent as f64 / calls)
}

#[test]
#[cfg_attr(debug_assertions, ignore = "slow: use --profile ci")]
fn retry_strategies_fare_as_published() {
    let retries = |budget| Guard::Retry(Retry { attempts: 4, budget, ..Retry::default() });
    let budget = RetryBudget::new(100_000_000, 0, Span::from_secs(10));
    // What succeeds and the load, as published, when a tenth and when half of the requests fail.
    let strategies = [
        ("none", Vec::new(), [(0.90, 1.00), (0.49, 1.00)]),
        ("three retries", vec![retries(None)], [(1.00, 1.11), (0.94, 1.88)]),
        ("a budget", vec![retries(Some(budget))], [(0.99, 1.10), (0.56, 1.12)]),
        ("a breaker", vec![Guard::Repeater(Arc::new(UnlessFailing::default()))], [(0.93, 1.03), (0.49, 1.00)]),
    ];
    for (name, guards, published) in strategies {
        for (failing, (success, load)) in [0.1, 0.5].into_iter().zip(published) {
            let (our_success, our_load) = with(&guards, failing);
            let is_near = (our_success - success).abs() < 0.035 && (our_load - load).abs() < 0.035;
            assert!(
                is_near,
                "{name} at {failing}: {our_success:.3} and {our_load:.3}, published {success} and {load}"
            );
        }
    }
}
