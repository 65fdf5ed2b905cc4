//! A hunt draws only the faults that a user's kind tolerates.

use partita::check::Verdict;
use partita::prelude::*;
use partita::scenario::Scenario;
use serde_json::json;

use crate::support::{self, by_tier};

/// A replica that needs 30 ms to recover.
#[derive(Clone)]
struct Slow;

impl Node for Slow {
    type Message = std::convert::Infallible;
    type Timer = ();

    fn start(&mut self, cx: &mut Context<'_, Self>) {
        cx.set_timer((), Span::from_millis(30));
    }

    fn timer(&mut self, (): (), cx: &mut Context<'_, Self>) {
        cx.ready();
    }

    fn request(&mut self, id: RequestId, _: &Request, cx: &mut Context<'_, Self>) {
        cx.reply(id, Reply::Ok(Value::Nil));
    }
}

struct Tolerating(Tolerance);

impl Protocol for Tolerating {
    type Node = Slow;

    fn node(&self, _: Birth) -> Slow {
        Slow
    }

    fn tolerates(&self) -> Tolerance {
        self.0
    }
}

fn scenario(tolerance: Tolerance) -> Scenario {
    let file = json!({
        "version": 1, "title": "Tolerances", "duration": "3s", "swarm": "deep",
        "services": { "store": { "slow": {} } },
        "clients": { "app": { "calls": "store", "arrivals": { "poisson": "10/s" }, "operations": { "read": 1 } } },
        "hypothesis": { "always": [{ "liveness": { "within": "5s" } }] },
    });
    support::read_with(&file, &Registry::standard().with("slow", "", 3..=3, move |_| Some(Tolerating(tolerance))))
}

#[test]
fn a_kind_that_tolerates_nothing_is_inconclusive() {
    let run = support::run(&scenario(Tolerance::NOTHING), 0);
    assert_eq!((run.verdict, run.faults.len()), (Verdict::Inconclusive, 0));
    assert!(run.checks.iter().any(|check| check.explanation.contains("`Protocol::tolerates`")));
}

#[test]
#[cfg_attr(debug_assertions, ignore = "slow: use --profile ci")]
fn a_majority_is_never_down_or_recovering_if_only_a_minority_may_crash() {
    use partita_host::Tag;

    let scenario = scenario(Tolerance::asynchronous(Crashes::Minority));
    let mut crashes = 0;
    for seed in 0..by_tier(12, 400, 4_000) {
        let run = support::run_traced(&scenario, seed);
        let mut is_out = [false; 3];
        for fact in run.trace.records().iter().map(|record| record.fact).filter(|fact| fact.a < 3) {
            match Tag::from_number(fact.tag) {
                Some(Tag::Crash) => {
                    is_out[fact.a as usize] = true;
                    crashes += 1;
                }
                Some(Tag::Ready) => is_out[fact.a as usize] = false,
                _ => {}
            }
            assert!(
                is_out.iter().filter(|&&is_out| is_out).count() <= 1,
                "seed {seed}, at {}: {:?}",
                fact.time,
                run.chaos
            );
        }
    }
    assert!(crashes > 12);
}
