//! Side calls, `chance` and `fail`.

use std::collections::BTreeSet;

use partita::check::{Quantity, Verdict};
use partita::load::Outcome;
use partita::scenario::Run;
use partita_host::{Exchange, Request};
use serde_json::{Value as Json, json};

use super::{check, figure, located_errors, milliseconds, of_service, run, script, traced, unanswered, warnings};

fn handler(steps: Json) -> Json {
    json!({ "handler": { "steps": steps } })
}

fn calls_to<'r>(run: &'r Run, service: &'r str) -> impl Iterator<Item = &'r Exchange> {
    run.records
        .exchanges
        .iter()
        .filter(move |call| run.homes[call.callee.0 as usize].service.as_deref() == Some(service))
}

fn once(request: &str) -> Json {
    json!({ "duration": "2s", "clients": { "operations": script(request, &[100]) } })
}

#[test]
fn repetitions_take_as_many_rounds_as_at_once_leaves() {
    for (times, at_once, rounds) in [(9, 1, 9.0), (9, 3, 3.0), (10, 3, 4.0), (4, 4, 1.0)] {
        let api = handler(json!([{ "call": "slow", "times": times, "at_once": at_once }]));
        let run = traced(&json!({ "api": api, "slow": handler(json!([{ "wait": "8ms" }])) }), &once("read"));
        assert_eq!(calls_to(&run, "slow").count(), times);
        assert_eq!(milliseconds(&run.load_operations()[0]), rounds * 10.0);
    }
}

#[test]
fn a_side_call_never_provides_the_answer() {
    let side = json!({ "call": "other", "as": "read" });
    for last in [side.clone(), json!({ "all": [[side], [side]] })] {
        let services = json!({ "api": handler(json!([{ "call": "db" }, last])), "db": { "single": {} }, "other": { "single": {} } });
        let load = json!({ "operations": { "read": 1, "write": 1 }, "arrivals": { "poisson": "200/s" } });
        let run = run(
            &services,
            &json!({ "duration": "1s", "clients": load, "hypothesis": { "always": ["linearizable", "lost_writes"] } }),
        );
        assert_eq!(run.verdict, Verdict::Holds, "{:?}", run.checks);
    }
}

#[test]
fn a_retry_repeats_keys_counts_and_values() {
    let side = json!({ "call": "db", "as": "append", "key": { "uniform": { "count": 1000 } }, "times": { "from": 2, "to": 6 } });
    let mut api = handler(json!([side, "fail"]));
    api["handler"]["replicas"] = json!(2);
    let client = json!({ "operations": script("write", &[1000, 1500]), "guards": [{ "retry": { "attempts": 3, "resend_writes": true } }] });
    let run = traced(&json!({ "api": api, "db": { "single": {} } }), &json!({ "duration": "3s", "clients": client }));
    let sent: Vec<_> = calls_to(&run, "db").map(|call| format!("{:?}", call.asked)).collect();
    let distinct: BTreeSet<_> = sent.iter().collect();
    assert!((4..=12).contains(&distinct.len()), "{sent:#?}");
    assert!(distinct.iter().all(|one| sent.iter().filter(|other| other == one).count() == 3), "{sent:#?}");
    let elements = calls_to(&run, "db").map(|call| match call.asked.0 {
        Request::Append { element, .. } => element,
        ref other => panic!("{other}"),
    });
    assert_eq!(elements.collect::<BTreeSet<_>>().len(), distinct.len());
}

/// Both services have the call at the same place, and get the same idempotency key from their queue.
#[test]
fn the_side_calls_of_two_services_have_different_keys() {
    let worker =
        json!({ "handler": { "from": "api", "steps": [{ "call": "db", "as": "append" }, { "wait": "1s" }] } });
    let services = json!({
        "api": { "queue": { "visibility_timeout": "200ms", "max_receives": 2 } }, "a": worker, "b": worker, "db": { "raft": {} },
    });
    let run = traced(&services, &json!({ "duration": "3s", "clients": { "operations": script("write", &[1500]) } }));
    let keys: BTreeSet<_> = calls_to(&run, "db").map(|call| call.asked.1.idempotency).collect();
    assert_eq!(keys.len(), 2);
}

#[test]
fn a_failure_after_a_side_write_has_an_unknown_outcome() {
    let outcome = |first: Json, guards: bool| {
        let services = json!({
            "api": handler(json!([first, "fail"])), "db": { "single": {} },
            "counter": handler(json!([{ "call": "db", "as": "write" }])),
        });
        let mut parts = once("read");
        if guards {
            parts["clients"]["guards"] = json!([]);
        }
        run(&services, &parts).load_operations()[0].outcome.clone()
    };
    for guards in [false, true] {
        assert!(matches!(outcome(json!({ "call": "db", "as": "read" }), guards), Outcome::Fail(_)));
        assert!(matches!(outcome(json!({ "call": "db", "as": "write" }), guards), Outcome::Info(_)));
        assert!(matches!(outcome(json!({ "call": "counter" }), guards), Outcome::Info(_)));
    }
}

#[test]
fn a_failed_optional_call_leaves_a_full_answer_and_is_no_cause() {
    let with = |steps: Json| {
        let services = json!({ "api": handler(steps), "db": { "single": {} }, "mail": handler(json!(["fail"])) });
        let always = json!([{ "availability": { "at_least": "100%" } }, { "degraded": { "at_most": "0%" } }]);
        let load = json!({ "operations": script("read", &[100, 200, 300]) });
        run(&services, &json!({ "duration": "1s", "clients": load, "hypothesis": { "always": always } }))
    };
    let mail = json!({ "call": "mail", "optional": true });
    let run = with(json!([{ "call": "db" }, mail]));
    assert_eq!(run.verdict, Verdict::Holds, "{:?}", run.checks);
    assert_eq!(figure(&run, "optional_calls_failed", &of_service("api")), Some(Quantity::Count(3)));
    let run = with(json!([{ "all": [[{ "call": "db" }], ["fail"]] }, mail]));
    let cause = &check(&run, "degraded").explanation;
    assert!(cause.starts_with("All 3 degraded requests reached a `fail` step of api-0."), "{cause}");
}

#[test]
fn a_thousand_calls_that_end_at_once_need_no_deep_stack() {
    let guards = json!([{ "rate_limit": { "rate": "1/h", "burst": 1 } }]);
    let api = handler(json!([{ "call": "db", "times": 1000, "optional": true, "guards": guards }]));
    let run = run(&json!({ "api": api, "db": { "single": {} } }), &once("read"));
    assert_eq!(figure(&run, "optional_calls_failed", &of_service("api")), Some(Quantity::Count(999)));
}

/// With two attempts, 0.3 * 0.3 of 1,000 requests fail; the deviation is 9.
#[test]
fn chance_draws_anew_for_each_attempt() {
    let api = handler(json!([{ "chance": { "share": "30%", "then": ["fail"] } }]));
    let load = json!({ "arrivals": { "constant": "1000/s" }, "guards": [{ "retry": { "attempts": 2 } }] });
    let run = run(&json!({ "api": api }), &json!({ "duration": "1s", "clients": load }));
    assert!(unanswered(&run).abs_diff(90) < 36, "{}", unanswered(&run));
}

#[test]
fn readers_may_see_side_writes() {
    let side = json!({ "call": "cart", "as": "write" });
    let api = handler(
        json!([{ "by_request": { "reads": [side, { "call": "cart" }], "writes": [{ "call": "cart" }, side] } }]),
    );
    let load = json!({ "operations": { "read": 1, "write": 1 }, "arrivals": { "poisson": "100/s" } });
    let parts =
        json!({ "duration": "1s", "clients": load, "hypothesis": { "always": ["linearizable", "lost_writes"] } });
    let run = run(&json!({ "api": api, "cart": { "single": {} } }), &parts);
    assert_eq!(run.verdict, Verdict::Holds, "{:?}", run.checks);
}

#[test]
fn wrong_side_calls_are_explained_at_their_place() {
    let check = |step: Json, expected: &str| {
        let services = json!({ "api": handler(json!([step])), "db": { "majority_register": {} } });
        let said = located_errors(&services, &json!({ "operations": { "read": 1 } }), &json!({}));
        assert!(
            said.len() == 1 && said[0].starts_with(&format!("/services/api/handler/steps/0{expected}")),
            "{said:?}"
        );
    };
    check(json!({ "call": "db", "times": 1001 }), "/times: ");
    check(json!({ "call": "db", "times": { "from": 3, "to": 2 } }), "/times/to: the range is empty");
    check(json!({ "call": "db", "at_once": 2 }), "/at_once: this applies only to a \"call\" with \"times\"");
    check(json!({ "work": "1ms", "optional": true }), "/optional: this applies only to a \"call\"");
    check(
        json!({ "call": "db", "as": "append" }),
        ": \"api\" generates `append` requests, but \"db\" has no such operation",
    );
}

#[test]
fn an_operation_that_a_store_in_any_branch_lacks_gets_a_warning() {
    let api = handler(json!([{ "all": [[{ "call": "log" }], [{ "call": "db" }]] }]));
    let services = json!({ "api": api, "log": { "raft": {} }, "db": { "majority_register": {} } });
    let said = warnings(&services, &json!({ "clients": { "operations": { "append": 1 } } }));
    assert_eq!(said, ["\"c\" requests `append`, but \"db\" has no such operation"]);
}
