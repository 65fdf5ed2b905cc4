//! Availability and latency count what callers wanted, also if it was never sent. Arrivals are constant, so all counts are arithmetic.

use partita::scenario::{Registry, Run};
use partita_check::{Class, Quantity, Subject, Verdict};
use partita_explore::{Detail, Row};
use partita_report::{Audience, document, outcome};
use serde_json::{Value as Json, json};

use super::{check, figure, of_client, of_service, run, scenario, share};
use crate::support::{self, assert_says, extended, on_one_line};

/// The parts of a scenario with 1,000 reads, one every 10 ms, and these further settings of the client.
fn parts(client: &Json, faults: &Json, hypothesis: &Json) -> Json {
    let all = extended(json!({ "arrivals": { "constant": "100/s" }, "guards": [] }), client);
    json!({ "duration": "10s", "clients": all, "faults": faults, "hypothesis": hypothesis })
}

fn available(of: Option<&str>, at_least: &str) -> Json {
    let mut expectation = json!({ "availability": { "at_least": at_least } });
    of.into_iter().for_each(|of| expectation["of"] = json!(of));
    json!({ "always": [expectation] })
}

fn calling(db: &Json, guards: &Json) -> Json {
    json!({ "db": db, "api": { "handler": { "replicas": 1, "steps": [{ "call": "db", "guards": guards }] } } })
}

fn working(time: &str) -> Json {
    json!({ "api": { "handler": { "replicas": 1, "steps": [{ "work": time }] } } })
}

/// Returns `judged` of the first check in JSON, and each part of `not_judged` as its reason, its count and whether it matters.
fn account(run: &Run) -> (u64, Vec<(String, u64, bool)>) {
    let check = &document("test", run)["checks"][0];
    let part = |it: &Json| {
        let reason = it["reason"].as_str().expect("a reason").to_owned();
        (reason, it["count"].as_u64().expect("a count"), it["could_change_verdict"] == true)
    };
    (
        check["judged"].as_u64().expect("a count"),
        check["not_judged"].as_array().expect("a list").iter().map(part).collect(),
    )
}

fn report(services: &Json, parts: &Json) -> String {
    let scenario = scenario(&Registry::standard(), services, parts);
    let run = support::run(&scenario, 1);
    outcome(
        &scenario,
        &run,
        &[],
        &Audience { program: "partita", scenario: "a", width: 400, colour: false, options: &[] },
    )
}

#[test]
#[cfg_attr(debug_assertions, ignore = "slow: use --profile ci")]
fn no_guard_hides_a_service_that_is_down_for_half_of_the_run() {
    let breaker = json!({ "circuit_breaker": { "window": 5, "min_calls": 5, "open_for": "1s" } });
    let probed =
        json!({ "handler": { "replicas": 1, "steps": [], "health": { "readiness": { "period": "100ms" } } } });
    let ejecting = json!({ "db": { "single": {} }, "api": { "handler": { "replicas": 1, "steps": [
        { "call": "db", "balance": { "outlier_detection": { "max_ejected": "100%" } } }
    ] } } });
    let retrying = json!([{ "retry": { "attempts": 3, "on": ["unavailable", "rejected"] } }, breaker]);
    let systems = [
        calling(&json!({ "single": {} }), &json!([breaker])),
        calling(&json!({ "single": {} }), &json!([{ "throttle": {} }])),
        calling(&json!({ "single": {} }), &json!([{ "fallback": {} }, breaker])),
        calling(&json!({ "queue": { "deduplicate_for": "1min" } }), &retrying),
        calling(&probed, &json!([])),
        ejecting,
        json!({ "db": { "single": {} }, "api": { "cache": { "of": "db", "ttl": "1ms", "guards": [breaker] } } }),
    ];
    let crash = json!([{ "crash": { "where": ["db-0"], "at": "5005ms" } }]);
    for services in systems {
        let client = match services["db"].get("queue") {
            Some(_) => json!({ "operations": { "write": 1 } }),
            None => json!({}),
        };
        let run = run(&services, &parts(&client, &crash, &available(Some("db"), "90%")));
        assert_eq!(run.verdict, Verdict::Refuted(Class::Availability), "{services}");
        assert_eq!(check(&run, "availability:db").observed, "50.1% (501 of 1000)", "{services}");
        // Without the expectation the run keeps no calls, and the figure comes from counters.
        let counted = super::run(&services, &parts(&client, &crash, &available(None, "1%")));
        for run in [run, counted] {
            assert!((share(&run, "availability", &of_service("db")) - 0.501).abs() < 1e-8, "{services}");
        }
    }
}

#[test]
fn a_breaker_does_not_hide_unanswered_calls_from_latency() {
    let services =
        calling(&json!({ "single": {} }), &json!([{ "circuit_breaker": { "window": 5, "min_calls": 5 } }]));
    let hypothesis = json!({ "always": [{ "of": "db", "latency": { "quantile": "90%", "at_most": "10ms" } }] });
    let crash = json!([{ "crash": { "where": ["db-0"], "at": "5005ms" } }]);
    assert_eq!(run(&services, &parts(&json!({}), &crash, &hypothesis)).verdict, Verdict::Refuted(Class::Latency));
    assert_eq!(run(&services, &parts(&json!({}), &json!([]), &hypothesis)).verdict, Verdict::Holds);
}

#[test]
#[cfg_attr(debug_assertions, ignore = "slow: use --profile ci")]
fn a_callers_own_limit_is_left_out_and_listed() {
    // A call takes 17 ms, so every second one finds the only place taken.
    let slow = json!({ "handler": { "replicas": 1, "steps": [{ "wait": "15ms" }] } });
    let bulkhead = json!([{ "bulkhead": { "max_concurrent": 1 } }]);
    let cases = [
        (calling(&slow, &bulkhead), json!({}), "db"),
        (json!({ "api": slow }), json!({ "guards": bulkhead }), "api"),
    ];
    for (services, client, of) in cases {
        let parts = parts(&client, &json!([]), &available(Some(of), "99%"));
        let run = run(&services, &parts);
        assert_eq!(run.verdict, Verdict::Holds);
        assert_eq!(account(&run), (500, vec![("own_limit".to_owned(), 500, true)]));
        assert_eq!(share(&run, "availability", &of_service(of)), 1.0);
        assert_says(&report(&services, &parts), &["500 requests that the caller's own bulkhead held back"]);
    }
}

#[test]
fn an_operation_that_waits_too_long_for_a_session_is_unanswered() {
    // One session starts an operation every 20 ms: 500 in all. Of the other 500, those due before 9 s wait for longer than 1 s.
    let parts = parts(&json!({ "sessions": 1, "timeout": "1s" }), &json!([]), &available(None, "99%"));
    let run = run(&working("18ms"), &parts);
    assert_eq!(run.verdict, Verdict::Refuted(Class::Availability));
    assert_eq!(account(&run), (900, vec![("no_session".to_owned(), 100, false)]));
    assert_eq!((run.metrics.invoked, figure(&run, "operations", &Subject::Run)), (500, Some(Quantity::Count(500))));
    let row = Row::new(0, 0, &run, Detail::default());
    let of_json = document("test", &run)["availability"].as_f64();
    for share in
        [Some(share(&run, "availability", &of_client())), Some(row.answered as f64 / row.due() as f64), of_json]
    {
        assert!((share.expect("a share") - 500.0 / 900.0).abs() < 1e-8);
    }
    assert_eq!(figure(&run, "latency_p90", &Subject::Run), Some(Quantity::Never));
    assert_says(&report(&working("18ms"), &parts), &["500 of 900 operations were answered."]);
}

#[test]
fn an_operation_that_waits_for_longer_than_the_limit_is_late() {
    // The operation of 5.01 s holds the only session to the end. Those due from 5.02 s to 9.89 s wait for longer than 100 ms.
    let pause = json!([{ "pause": { "where": ["api-0"], "at": "5005ms", "for": "6s" } }]);
    let hypothesis = json!({ "always": [{ "latency": { "quantile": "90%", "at_most": "100ms" } }] });
    let run = run(&working("1ms"), &parts(&json!({ "sessions": 1, "timeout": "30s" }), &pause, &hypothesis));
    assert_eq!(run.verdict, Verdict::Refuted(Class::Latency));
    assert_eq!(account(&run), (990, vec![("no_session".to_owned(), 10, false)]));
}

#[test]
fn operations_that_have_just_begun_to_wait_refute_nothing() {
    // An operation takes 10.02 ms, so the last one is still waiting at the end.
    let rates = json!([{ "at": "0s", "rate": "100/s" }, { "at": "9.999s", "rate": "0/s" }]);
    let client = json!({ "sessions": 1, "arrivals": { "schedule": { "rates": rates, "spacing": "constant" } } });
    let parts = parts(&client, &json!([]), &available(None, "99%"));
    let run = run(&working("8020us"), &parts);
    assert_eq!(run.verdict, Verdict::Holds);
    assert_eq!(account(&run), (999, vec![("no_session".to_owned(), 1, false)]));
    assert!(!report(&working("8020us"), &parts).contains("not judged"));
}

#[test]
fn operations_of_a_client_that_is_down_are_left_out_and_listed() {
    let crash = json!([{ "crash": { "where": ["c"], "at": "2005ms", "for": "3s" } }]);
    let parts = parts(&json!({}), &crash, &available(None, "99%"));
    let run = run(&working("1ms"), &parts);
    assert_eq!(run.verdict, Verdict::Holds);
    assert_eq!(account(&run), (700, vec![("client_down".to_owned(), 300, true)]));
    let report = report(&working("1ms"), &parts);
    assert_says(
        &report,
        &["not judged  availability: 300 operations that never started, because their client was down"],
    );
    assert_eq!(report.matches("never started").count(), 1, "{report}");
}

#[test]
fn degraded_answers_are_counted_beside_the_answered_ones() {
    let services = calling(&json!({ "single": {} }), &json!([{ "fallback": {} }]));
    let crash = json!([{ "crash": { "where": ["db-0"], "at": "5005ms" } }]);
    let parts = parts(&json!({}), &crash, &available(Some("api"), "99%"));
    let run = run(&services, &parts);
    assert_eq!(check(&run, "availability:api").observed, "100% (1000 of 1000, 499 degraded)");
    assert_eq!(account(&run), (1000, vec![("degraded".to_owned(), 499, true)]));
    assert_says(&report(&services, &parts), &["All 1000 operations were answered, 499 of them degraded."]);
}

#[test]
fn failed_optional_calls_are_counted_beside_the_verdict() {
    let services =
        json!({ "db": { "single": {} }, "api": { "handler": { "steps": [{ "call": "db", "optional": true }] } } });
    let crash = json!([{ "crash": { "where": ["db-0"], "at": "5005ms" } }]);
    let report = |faults: &Json| report(&services, &parts(&json!({}), faults, &available(None, "99%")));
    assert_says(&report(&crash), &["HOLDS  The expectation holds. Failed optional calls: 499."]);
    assert!(!report(&json!([])).contains("optional"));
}

#[test]
fn failures_between_faults_have_a_column() {
    // The breaker opens in the first crash, and stays open until the second has ended.
    let breaker = json!([{ "circuit_breaker": { "window": 5, "min_calls": 5, "open_for": "60s" } }]);
    let crash = |at| json!({ "crash": { "where": ["db-0"], "at": at, "for": "1s" } });
    let parts = parts(&json!({}), &json!([crash("2005ms"), crash("7005ms")]), &available(None, "99%"));
    let report = report(&calling(&json!({ "single": {} }), &breaker), &parts);
    let words = on_one_line(&report);
    assert_says(&words, &["before during faults in between after c answered 201 of 201 0 of 200 0 of 400 0 of 199"]);
}

#[test]
#[cfg_attr(debug_assertions, ignore = "slow: use --profile ci")]
fn failures_of_the_first_election_name_the_warm_up() {
    let services = calling(&json!({ "raft": { "replicas": 3 } }), &json!([]));
    let fault = |node| json!([{ "pause": { "where": [node], "at": "5s", "for": "3s" } }]);
    let hypothesis = |phase: &str, of: &str| json!({ phase: [{ "of": of, "availability": { "at_least": "100%" } }] });
    for (phase, of, verdict) in
        [("always", "c", "refuted"), ("before", "c", "inconclusive"), ("always", "db", "refuted")]
    {
        let faults = if phase == "before" { fault("api-0") } else { json!([]) };
        let report = report(&services, &parts(&json!({}), &faults, &hypothesis(phase, of)));
        for expected in [verdict, "All failures lie in the first election"] {
            assert_says(&report, &[expected]);
        }
        assert_eq!(report.matches("\"warm_up\"").count(), 1, "{report}");
    }
    let later = report(&services, &parts(&json!({}), &fault("api-0"), &hypothesis("always", "c")));
    assert!(!later.contains("warm_up"), "{later}");
}
