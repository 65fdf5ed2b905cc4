//! `all` with `required`, and the number of requests that the topology expects for several calls.

use partita::check::Verdict;
use partita::host::Request;
use partita::load::Outcome;
use partita::scenario::{Registry, Run};
use serde_json::{Value as Json, json};

use super::{asked, check, errors, milliseconds, scenario, traced};

/// `slow` takes 100 ms, and `down` refuses connections.
fn system(steps: &Json) -> Json {
    json!({
        "api": { "handler": { "replicas": 1, "steps": steps } }, "db": { "single": {} }, "down": { "single": {} },
        "slow": { "handler": { "replicas": 1, "steps": [{ "wait": "98ms" }] } },
    })
}

/// One read at 1 s, or one append.
fn once(steps: &Json, is_read: bool) -> Run {
    let (kind, what) =
        if is_read { ("read", json!({ "key": 0 })) } else { ("append", json!({ "key": 0, "element": 7 })) };
    let parts = json!({
        "duration": "2s", "clients": { "operations": { "script": [{ "number": 0, "at": "1s", kind: what }] }, "guards": [] },
        "faults": [{ "id": "outage", "crash": { "where": ["down-0"], "at": "0s" } }],
        "hypothesis": { "always": [{ "availability": { "at_least": "50%" } }] },
    });
    traced(&system(steps), &parts)
}

fn required(branches: Json) -> Json {
    json!({ "all": branches, "required": true })
}

fn outcome(run: &Run) -> &Outcome {
    &run.load_operations()[0].outcome
}

#[test]
fn a_required_branch_fails_the_request_at_once() {
    let branches = json!([[{ "call": "slow" }], [{ "call": "down" }]]);
    let run = once(&json!([required(branches.clone())]), true);
    assert!(matches!(outcome(&run), Outcome::Fail(_)) && milliseconds(&run.load_operations()[0]) == 2.0);
    for plain in [json!({ "all": branches }), json!({ "all": branches, "required": false })] {
        assert!(once(&json!([plain]), true).load_operations()[0].is_degraded());
    }
}

#[test]
fn the_failed_branch_is_the_cause() {
    let steps = json!([required(json!([[{ "call": "slow" }], [{ "call": "down" }]]))]);
    let parts = json!({
        "duration": "1s", "clients": { "arrivals": { "constant": "20/s" }, "guards": [] },
        "faults": [{ "id": "outage", "crash": { "where": ["down-0"], "at": "0s" } }],
        "hypothesis": { "always": [{ "availability": { "at_least": "50%" } }] },
    });
    let run = traced(&system(&steps), &parts);
    let check = check(&run, "availability");
    assert!(matches!(check.verdict, Verdict::Refuted(_)));
    assert!(check.explanation.contains("down-0, which was down: the fault \"outage\""), "{}", check.explanation);
}

#[test]
fn an_optional_call_or_a_fallback_does_not_fail_its_branch() {
    let with = |call: Json| once(&json!([required(json!([[{ "call": "slow" }], [call]]))]), true);
    assert!(matches!(outcome(&with(json!({ "call": "down", "optional": true }))), Outcome::Ok(_)));
    assert!(with(json!({ "call": "down", "guards": [{ "fallback": {} }] })).load_operations()[0].is_degraded());
}

#[test]
fn a_write_fails_only_if_no_branch_can_have_had_an_effect() {
    let beside = |first: Json| once(&json!([required(json!([first, [{ "call": "down" }]]))]), false);
    let unsent = beside(json!([{ "wait": "50ms" }, { "call": "db" }]));
    assert!(matches!(outcome(&unsent), Outcome::Fail(_)) && asked(&unsent, "db", 0..9) == [0]);
    assert!(matches!(outcome(&beside(json!([{ "call": "slow" }]))), Outcome::Info(_)));
    let late = required(json!([[{ "call": "db" }], [{ "wait": "50ms" }, { "call": "down" }]]));
    assert!(matches!(outcome(&once(&json!([late]), false)), Outcome::Info(_)));
}

#[test]
fn a_saga_compensates_the_branch_that_was_cancelled() {
    let run = once(&json!([required(json!([[{ "call": "db", "undo": {} }], ["fail"]]))]), false);
    assert_eq!(run.records.exchanges.iter().filter(|call| matches!(call.asked.0, Request::Undo { .. })).count(), 1);
}

/// The outer `all` does without its second list, and the request goes on for 200 ms.
#[test]
fn a_nested_failure_cancels_its_branches_and_frees_their_places() {
    let inner = required(json!([[{ "call": "slow", "pool": 1 }, { "call": "db" }], [{ "call": "down" }]]));
    let run = once(&json!([{ "all": [[{ "wait": "200ms" }], [inner]] }]), true);
    assert!(run.load_operations()[0].is_degraded() && asked(&run, "db", 0..9) == [0]);
    let pool = run.records.gauges.iter().find(|gauge| gauge.name == "pooled connections in use").expect("a gauge");
    assert_eq!(pool.steps.last().map(|&(at, used)| (at.as_nanos() / 1_000_000, used)), Some((1_003, 0)));
    // The cancelled write still makes the outcome of a later failure unknown.
    let run = once(&json!([{ "all": [[{ "wait": "200ms" }], [inner]] }, "fail"]), false);
    assert!(matches!(outcome(&run), Outcome::Info(_)));
}

#[test]
fn required_belongs_to_all_and_makes_every_branch_indispensable() {
    let errors = errors(&system(&json!([{ "call": "db", "required": true }])), &json!({}));
    assert!(errors.len() == 1 && errors[0].contains("only to an \"all\""), "{errors:?}");
    let steps =
        json!([required(json!([[{ "call": "db" }], [{ "call": "slow" }], [{ "call": "down", "optional": true }]]))]);
    let topology = scenario(&Registry::standard(), &system(&steps), &json!({})).topology();
    let mut names: Vec<_> = topology.indispensable.iter().map(|point| point.name.as_str()).collect();
    names.sort_unstable();
    assert_eq!(names, ["api", "db", "slow"]);
}

#[test]
fn the_topology_adds_up_the_calls_of_one_operation() {
    let times = |service: &str, times: u32| json!({ "call": service, "as": "read", "times": times });
    let retried = json!({ "call": "slow", "guards": [{ "retry": { "attempts": 3 } }] });
    for (steps, requests, path) in [
        (json!([{ "call": "db" }, times("db", 4)]), 1 + 4, "c api db"),
        (json!([{ "all": [[times("db", 2)], [times("db", 3)]] }]), 2 + 3, "c api db"),
        (json!([{ "chance": { "share": 0.5, "then": [times("db", 2)], "else": [times("db", 3)] } }]), 3, "c api db"),
        // The client only reads.
        (json!([{ "by_request": { "reads": [times("db", 2)], "writes": [times("db", 9)] } }]), 2, "c api db"),
        (json!([{ "call": "db" }, retried]), 1 + 3 * 2, "c api slow db"),
    ] {
        let mut services = system(&steps);
        services["slow"]["handler"]["steps"] = json!([times("db", 2)]);
        let multiplied = scenario(&Registry::standard(), &services, &json!({})).topology().multiplied;
        assert_eq!((multiplied[0].requests, &*multiplied[0].path.join(" ")), (requests, path), "{steps}");
    }
}
