//! Explanations of refuted availability and latency: each begins with the cause that the run shows.

use serde_json::{Value as Json, json};

use super::{run, script};
use crate::support::{refutation, run_bundled};

/// The explanation of the first refuted expectation of a bundled scenario.
fn explanation(name: &str) -> String {
    refutation(&run_bundled(name, &[]))
}

#[test]
#[cfg_attr(debug_assertions, ignore = "slow: use --profile ci")]
fn a_refusal_is_explained_by_its_cause() {
    let check = |name: &str, cause: &str| {
        let found = explanation(name);
        assert!(found.starts_with(cause), "{name}: expected {cause:?} at the start of {found:?}");
    };
    // Who was down, cut off, or stood still.
    check(
        "patterns/database-down",
        "All 206 unanswered requests were sent to orders-0, orders-1 and orders-2, which were down: the fault \"down\" (crash).",
    );
    check(
        "fallacies/5-topology",
        "All 592 unanswered requests waited for store-0, out of reach: the fault \"moved\" (stale_name).",
    );
    check(
        "patterns/sick-replica",
        "Nothing takes a bad replica of \"stock\" out of service: it has no readiness probe, and its callers have no `outlier_detection`. 1004 of 1006 unanswered requests timed out. The longest part of their time was spent waiting for the process of stock-2, while the fault \"sick\" (pause) was active there.",
    );
    // How long there was no leader.
    check(
        "chaos/a-fifth-of-the-nodes",
        "A failover of \"store\" takes up to 300ms to notice the loss (`election_timeout`). 22 of 25 unanswered requests found no leader: \"store\" had none for 175.192553ms from 20s, due to the fault \"fifth\" (crash).",
    );
    // What got lost or broke.
    check(
        "fallacies/1-reliable",
        "No call to \"store\" has a retry. All 72 unanswered requests timed out because the fault \"rain\" (loss) lost a message to or from store-0, store-1 and store-2.",
    );
    check(
        "patterns/five-in-series",
        "All 293 unanswered requests could not connect to one of 5 nodes: the fault \"errors\" (connections).",
    );
    // Who refused, and what for.
    check(
        "patterns/no-bulkhead",
        "The calls to \"ledger\" held most workers of \"shop\", and no bulkhead limits them. All 686 unanswered requests were rejected by shop-0, which was full. The requests that it had admitted spent 98% of their time waiting for the process of ledger-0, while the fault \"slow\" (pause) was active there.",
    );
    check(
        "patterns/breaker-over-shards",
        "One circuit breaker of \"api\" covers all replicas of \"shards\", so it also cut off the healthy ones. 1979 of 1997 unanswered requests were refused by the circuit breaker of api-0. The ",
    );
    check(
        "patterns/bulkhead-too-small",
        "All 384 unanswered requests were refused by the bulkhead of shop-0. The requests that it had admitted spent 83% of their time in a `wait` of ledger-0.",
    );
    // Which service was the bottleneck, and whether the overload has outlived its trigger.
    check(
        "patterns/crawler",
        "All 1020 unanswered requests were rejected by api-0, which could not keep up: its cores were busy 99% of the time, and up to 50 requests waited.",
    );
    check(
        "patterns/late-work",
        "The overload has outlived its trigger: the fault \"busy\" (slow) ended at 9s. \"reports\" mostly worked for callers that had already given up. All 782 unanswered requests timed out. The longest part of their time was spent waiting for a core of reports-0, which could not keep up: its cores were busy 92% of the time, and up to 263 requests waited. The load was 104 requests per second from \"readers\" up to the peak of the backlog, and the capacity 33. A request took 30.3ms of work (7.87ms before).",
    );
}

/// The account of an expectation.
fn account(services: &Json, client: Json, mut parts: Json, expectation: Json) -> String {
    (parts["clients"], parts["hypothesis"]) = (client, json!({ "always": [expectation] }));
    run(services, &parts).checks[0].explanation.lines().next().expect("a line").to_owned()
}

fn failures(services: &Json, client: Json, parts: Json) -> String {
    account(services, client, parts, json!({ "availability": { "at_least": "100%" } }))
}

fn two_reads() -> Json {
    json!({ "operations": script("read", &[1_000, 2_000]), "guards": [] })
}

fn works(time: &str) -> Json {
    json!({ "api": { "handler": { "steps": [{ "work": time }] } } })
}

#[test]
fn packet_loss_is_not_called_queueing() {
    let found = failures(&works("2ms"), two_reads(), json!({ "network": { "loss": "100%", "tcp": false } }));
    assert_eq!(
        found,
        "Both unanswered requests timed out because the network's `loss` lost a message to or from api-0. \
         TCP would resend such messages, but the file sets `\"tcp\": false`."
    );
}

#[test]
fn time_on_the_network_is_not_called_work() {
    let latency = json!({ "latency": { "quantile": 0.5, "at_most": "10ms" } });
    let client = json!({ "operations": script("read", &Vec::from_iter((0..20).map(|number| number * 100))) });
    assert_eq!(
        account(&works("20ms"), client, json!({ "network": { "latency": "30ms" } }), latency),
        "The 20 late answers took 80ms on average: 75% on the network to and from api-0, 25% computing at api-0."
    );
}

#[test]
fn a_wait_in_the_clients_own_guard_is_named() {
    let limit = json!({ "rate_limit": { "rate": "10/s", "burst": 1, "max_wait": "1s" } });
    let client = json!({ "operations": script("read", &[100, 101]), "guards": [limit], "timeout": "110ms" });
    assert_eq!(
        failures(&works("20ms"), client, json!({})),
        "The one unanswered request timed out. The longest part of its time was spent waiting for the rate limit of c."
    );
}

#[test]
fn an_operation_that_a_store_lacks_is_no_failed_connection() {
    let client = json!({ "operations": { "script": [{ "number": 0, "at": "100ms", "append": { "key": 0, "element": 1 } }] }, "guards": [] });
    let found = failures(&json!({ "api": { "majority_register": {} } }), client, json!({}));
    assert_eq!(found, "The one unanswered request asked api-0 for an operation that it does not have.");
}

#[test]
fn the_cause_is_the_deepest_failure() {
    let call = |service: &str| json!({ "call": service, "guards": [{ "timeout": "1s" }] });
    let services = json!({
        "email": { "single": {} },
        "db": { "single": {} },
        "checkout": { "handler": { "steps": [{ "all": [[{ "wait": "5ms" }, call("email")], [call("db")]] }] } },
        "api": { "handler": { "steps": [call("checkout")] } },
    });
    let faults = json!({ "faults": [{ "id": "down", "crash": { "where": ["email-0"], "at": "500ms" } }] });
    assert_eq!(
        failures(&services, two_reads(), faults),
        "There is only one replica of \"email\". Both unanswered requests were sent to email-0, which was down: the fault \"down\" (crash)."
    );
}

#[test]
fn a_lost_majority_is_called_that() {
    let faults =
        json!({ "faults": [{ "id": "most", "crash": { "where": ["api-0", "api-1", "api-2"], "at": "500ms" } }] });
    for kind in ["majority_register", "raft"] {
        assert_eq!(
            failures(&json!({ "api": { kind: { "replicas": 5 } } }), two_reads(), faults.clone()),
            "Both unanswered requests found no majority: only 2 of the 5 replicas of \"api\" were up and in reach, due to the fault \"most\" (crash).",
        );
    }
}

#[test]
#[cfg_attr(debug_assertions, ignore = "slow: use --profile ci")]
fn an_overload_that_precedes_a_fault_did_not_begin_with_it() {
    // The service can do 100 requests a second, and half as many during the fault.
    let explained = |rate: &str| {
        let parts = json!({
            "clients": { "arrivals": { "constant": rate }, "timeout": "200ms", "guards": [] },
            "faults": [{ "id": "slow", "slow": { "where": ["api-0"], "cpu": 2, "at": "5s", "for": "10s" } }],
            "hypothesis": { "during": [{ "availability": { "at_least": "100%" } }] },
        });
        run(&works("10ms"), &parts).checks[0].explanation.clone()
    };
    assert!(explained("80/s").contains("It began after the start of the fault \"slow\""), "{}", explained("80/s"));
    assert!(explained("120/s").contains("could not keep up") && !explained("120/s").contains("It began"));
}

#[test]
fn work_after_the_answer_is_no_part_of_a_request() {
    let services = json!({
        "store": { "single": {}, "host": { "disk": { "sync": "20ms" } } },
        "api": { "cache": { "of": "store", "ttl": "5s", "writes": { "behind": "20ms" } } },
    });
    let run = run(&services, &json!({ "clients": { "operations": script("write", &[100]) } }));
    let note = "The slowest 1% of the answered requests took 2ms or more: 100% on the network to and from api-0.";
    assert!(run.notes.iter().any(|it| it == note), "{:?}", run.notes);
}

fn ten_a_second() -> Json {
    json!({ "arrivals": { "constant": "10/s" }, "timeout": "300ms" })
}

#[test]
fn a_fault_beside_the_way_of_the_requests_is_not_named() {
    let mut services = works("200ms");
    services["other"] = json!({ "single": {} });
    let faults = json!({ "faults": [
        { "id": "rush", "surge": { "where": ["c"], "factor": 5, "at": "3s", "for": "17s" } },
        { "id": "aside", "crash": { "where": ["other-0"], "at": "3020ms", "for": "1s" } },
        { "id": "links", "may_miss": true, "latency": { "links": { "from": ["other-0"] }, "add": "1ms", "at": "0s" } },
    ] });
    let found =
        failures(&services, json!({ "arrivals": { "constant": "3/s" }, "timeout": "500ms", "guards": [] }), faults);
    assert!(found.ends_with("It began after the start of the fault \"rush\" (surge)."), "{found}");
    let delay = json!({ "faults": [{ "latency": { "add": "1ms", "at": "0s" } }] });
    let client = json!({ "operations": script("read", &[100]), "timeout": "100ms" });
    assert!(failures(&works("200ms"), client, delay).ends_with("was spent computing at api-0."));
}

#[test]
fn the_first_election_is_due_to_no_fault() {
    let faults = json!({ "faults": [{ "crash": { "where": ["api-2"], "at": "20ms", "for": "20ms" } }] });
    let client = json!({ "operations": script("read", &[50, 60]), "guards": [] });
    let found = failures(&json!({ "api": { "raft": {} } }), client, faults);
    assert!(
        found.starts_with("Both unanswered requests found no leader") && found.ends_with("from the start."),
        "{found}"
    );
}

#[test]
fn a_breaker_is_explained_by_the_calls_that_opened_it() {
    let breaker = json!({ "circuit_breaker": { "window": 4, "min_calls": 4, "slow_after": "50ms" } });
    let services = json!({
        "db": { "handler": { "steps": [{ "work": "10ms" }] } },
        "api": { "handler": { "steps": [{ "call": "db", "guards": [breaker] }] } },
    });
    let faults = json!({ "faults": [
        { "id": "old", "crash": { "where": ["db-0"], "at": "150ms", "for": "100ms" } },
        { "id": "slow", "slow": { "where": ["db-0"], "cpu": 8, "at": "1550ms", "for": "1s" } },
    ] });
    // 80 of 82 ms.
    let cause = "were answered, and spent 98% of their time computing at db-0, while the fault \"slow\" (slow) was active there.";
    let found = failures(&services, ten_a_second(), faults);
    assert!(found.contains(cause) && !found.contains("old"), "{found}");
}

#[test]
fn a_breaker_that_opens_for_two_faults_is_explained_by_the_one_with_more_refusals() {
    let breaker =
        json!({ "circuit_breaker": { "window": 2, "min_calls": 2, "open_for": "300ms", "half_open_calls": 1 } });
    let services = json!({
        "db": { "handler": { "steps": [] } },
        "api": { "handler": { "steps": [{ "call": "db", "guards": [breaker, { "timeout": "150ms" }] }] } },
    });
    let faults = json!({ "faults": [
        { "id": "short", "crash": { "where": ["db-0"], "at": "150ms", "for": "200ms" } },
        { "id": "long", "pause": { "where": ["db-0"], "at": "1050ms", "for": "2s" } },
    ] });
    let found = failures(&services, ten_a_second(), faults);
    let (_, behind) = found.split_once("The last failed calls before ").expect(&found);
    assert!(behind.split(". ").nth(1).is_some_and(|it| it.contains("\"long\" (pause)")), "{found}");
}

#[test]
fn the_wait_for_a_redelivery_is_explained_by_the_failed_delivery() {
    let services = json!({
        "db": { "single": {} },
        "w": { "handler": { "from": "api", "steps": [{ "call": "db" }] } },
        "api": { "queue": { "replies": "done", "visibility_timeout": "1s" } },
    });
    let client = json!({ "operations": script("write", &[1_000]), "guards": [], "timeout": "5s" });
    let crash =
        |length| json!({ "faults": [{ "id": "f", "crash": { "where": ["db-0"], "at": "900ms", "for": length } }] });
    let cause = "was sent to db-0, which was down: the fault \"f\" (crash).";
    let late = account(
        &services,
        client.clone(),
        crash("500ms"),
        json!({ "latency": { "quantile": 1, "at_most": "500ms" } }),
    );
    assert!(late.contains("waiting in the queue") && late.contains(cause), "{late}");
    assert_eq!(
        failures(&services, client, crash("9s")),
        format!("There is only one replica of \"db\". The one unanswered request {cause}")
    );
}

#[test]
fn a_lost_attempt_does_not_hide_why_its_hedge_failed() {
    let services = json!({
        "db": { "handler": { "replicas": 2, "steps": [{ "wait": "500ms" }] } },
        "api": { "handler": { "steps": [{ "call": "db", "guards": [{ "hedge": { "after": "30ms" } }] }] } },
    });
    let faults = json!({ "faults": [{ "crash": { "where": ["db-0"], "silent": true, "at": "0s" } }] });
    assert_eq!(
        failures(&services, ten_a_second(), faults),
        "All 200 unanswered requests timed out. The longest part of their time was spent in a `wait` of db-1."
    );
}

#[test]
fn a_request_that_dies_with_its_server_was_not_sent_to_a_dead_one() {
    let faults =
        json!({ "faults": [{ "id": "c", "crash": { "where": ["api-0"], "at": "1050ms", "for": "100ms" } }] });
    assert_eq!(
        failures(&works("100ms"), two_reads(), faults),
        "The one unanswered request was being served by api-0 at the time of a crash: the fault \"c\" (crash)."
    );
}

#[test]
fn a_wait_in_a_queue_names_the_fault_of_its_workers() {
    let services = json!({
        "api": { "queue": { "replies": "done" } },
        "w": { "handler": { "from": "api", "steps": [{ "work": "10ms" }] } },
    });
    let faults = json!({ "faults": [{ "id": "c", "crash": { "where": ["w-0"], "at": "50ms", "for": "5s" } }] });
    let client = json!({ "operations": script("write", &[2_000, 2_100, 2_200]), "timeout": "300ms" });
    let found = failures(&services, client, faults);
    assert!(
        found.ends_with("in the queue api-0, while the fault \"c\" (crash) was active at its workers."),
        "{found}"
    );
}

#[test]
fn a_wait_that_outlasts_the_run_is_named() {
    // The first request holds the only place for an hour. The three others wait when the run ends.
    let client = json!({ "operations": script("read", &[1_000, 2_000, 3_000, 4_000]), "timeout": "1s" });
    let slow = json!({ "wait": "1h" });
    let entry = json!({ "api": { "handler": { "deadlines": "ignore", "max_concurrent": 1, "steps": [slow] } } });
    let said = failures(&entry, client.clone(), json!({}));
    let waiting = "3 of 4 unanswered requests timed out. The longest part of their time was spent waiting";
    assert!(said.starts_with(&format!("{waiting} at the entry of api-0.")), "{said}");
    assert!(said.contains("admitted spent 100% of their time in a `wait` of api-0."), "{said}");
    let guards =
        json!([{ "timeout": "2h" }, { "bulkhead": { "max_concurrent": 1, "max_waiting": 9, "max_wait": "2h" } }]);
    let guarded = json!({
        "db": { "handler": { "deadlines": "ignore", "steps": [slow] } },
        "api": { "handler": { "deadlines": "ignore", "steps": [{ "call": "db", "guards": guards }] } },
    });
    let said = failures(&guarded, client, json!({}));
    assert!(said.starts_with(waiting) && said.contains("bulkhead of api-0"), "{said}");
}

/// Three attempts of 20 ms and two backoffs of at least 200 ms: the `wait` has less than a sixth of a request's time.
#[test]
fn the_time_of_an_attempt_is_not_called_that_of_the_request() {
    let services = json!({ "api": { "handler": { "steps": [{ "wait": "100ms" }] } } });
    let with_backoff = |initial: &str| {
        let retry = json!({ "retry": { "attempts": 3, "backoff": { "initial": initial, "jitter": "none" } } });
        let client = json!({ "operations": script("read", &[100]), "guards": [retry, { "timeout": "20ms" }] });
        failures(&services, client, json!({}))
    };
    let (long, short) = (with_backoff("200ms"), with_backoff("1ms"));
    let place = "time was spent in a `wait` of api-0.";
    assert!(long.ends_with(&format!("In the call that timed out, the longest part of the {place}")), "{long}");
    assert!(short.ends_with(&format!("The longest part of its {place}")), "{short}");
}
