//! Batch jobs, and the expectation of their completion time.

use partita::check::{Check, Class, Quantity, Verdict};
use partita::explore::shrink;
use partita::kernel::Span;
use partita_scenario::{Registry, Run, scripted};
use serde_json::{Value as Json, json};

use super::{check, errors, figure, of_client, run, scenario};

/// An item takes 8 ms here, and 2 ms on the network.
fn api() -> Json {
    json!({ "api": { "handler": { "steps": [{ "wait": "8ms" }] } } })
}

/// 100 items in 4 sessions from 1 s on: 25 rounds of 10 ms.
fn job(duration: &str, limit: &str, faults: Json) -> Json {
    json!({
        "duration": duration, "faults": faults,
        "clients": { "arrivals": { "batch": { "items": 100, "sessions": 4, "at": "1s" } } },
        "hypothesis": { "always": [{ "of": "c", "completion_time": { "at_most": limit } }] },
    })
}

fn judged(run: &Run) -> &Check {
    check(run, "completion_time:c")
}

#[test]
fn a_job_takes_its_rounds() {
    let run = run(&api(), &job("2s", "250ms", json!([])));
    assert_eq!((run.verdict, run.history().operations.len()), (Verdict::Holds, 100));
    assert_eq!(figure(&run, "completion_time", &of_client()), Some(Quantity::Time(Span::from_millis(250))));
    assert_eq!(scripted(&run)["clients"]["c"]["arrivals"]["batch"]["items"], 100);
    let late = super::run(&api(), &job("2s", "249ms", json!([])));
    assert_eq!(late.verdict, Verdict::Refuted(Class::Latency));
    assert_eq!(
        judged(&late).explanation,
        "The job \"c\" took 250ms for its 100 items, from 1s to 1.25s. The time of its items was spent 80% in a `wait` of \
         api-0, 20% on the network to and from api-0."
    );
}

#[test]
fn an_unfinished_job_is_refuted_only_if_its_time_was_up() {
    // Ten rounds start before 1.1 s.
    let [open, late] = ["1s", "100ms"].map(|limit| run(&api(), &job("1.1s", limit, json!([]))));
    assert_eq!((open.verdict, &*judged(&open).observed), (Verdict::Inconclusive, "40 of 100 items done"));
    assert_eq!(late.verdict, Verdict::Refuted(Class::Latency));
    assert_eq!(figure(&open, "completion_time", &of_client()), Some(Quantity::Never));
    assert_eq!(figure(&open, "items_done", &of_client()), Some(Quantity::Count(40)));
}

#[test]
#[cfg_attr(debug_assertions, ignore = "slow: use --profile ci")]
fn a_job_with_a_failed_item_is_not_complete() {
    let crash = |node: &str, at: &str| json!([{ "id": "x", "crash": { "where": [node], "at": at, "for": "100ms" } }]);
    let crashed = run(&api(), &job("2s", "1s", crash("c", "1.005s")));
    assert_eq!(judged(&crashed).observed, "4 of 100 items failed");
    assert!(judged(&crashed).explanation.ends_with("were open when the client c crashed."), "{:?}", crashed.checks);
    let down = run(&api(), &job("2s", "1s", crash("c", "0.95s")));
    assert!(judged(&down).explanation.contains("4 of them were due while the client was down."), "{:?}", down.checks);
    // A restart before the job does not start it early.
    assert_eq!(judged(&run(&api(), &job("2s", "1s", crash("c", "0.5s")))).observed, "250ms");
    let scenario = scenario(&Registry::standard(), &api(), &job("2s", "1s", crash("api-0", "0.99s")));
    let small = shrink(&scenario, 1, &Registry::standard(), 60).expect("it fails").scenario;
    assert_eq!(small["clients"]["c"]["arrivals"]["batch"]["items"], 1);
}

#[test]
#[cfg_attr(debug_assertions, ignore = "slow: use --profile ci")]
fn a_late_job_shrinks_to_the_fewest_items_that_are_late() {
    // Four sessions do 40 items in 100 ms, so 41 items are the fewest that miss that time.
    let scenario = scenario(&Registry::standard(), &api(), &job("2s", "100ms", json!([])));
    let small = shrink(&scenario, 1, &Registry::standard(), 200).expect("it fails");
    assert_eq!(small.scenario["clients"]["c"]["arrivals"]["batch"]["items"], 41);
}

#[test]
fn a_completion_time_needs_a_job() {
    let parts = json!({ "hypothesis": { "always": [{ "completion_time": { "at_most": "1s" } }] } });
    assert_eq!(super::warnings(&api(), &parts), ["`completion_time` has no batch job to judge"]);
}

#[test]
fn a_job_must_start_within_the_load() {
    assert_eq!(errors(&api(), &job("1s", "1s", json!([]))), ["the batch job starts at 1s, but the load ends at 1s"]);
}
