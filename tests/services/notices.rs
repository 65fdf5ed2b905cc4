//! Clients who get an early answer, and are told later.

use partita::check::Quantity;
use partita::scenario::Run;
use serde_json::{Value as Json, json};

use super::{of_service, run, verdicts};

/// Orders go through an api into a queue, which tells the clients when a clerk has booked them after 50 ms.
fn notified(queue: &Json, faults: &Json) -> Run {
    let mut queue = queue.clone();
    queue["replies"] = json!("notified");
    queue["visibility_timeout"] = json!("2s");
    let steps = json!([{ "wait": "50ms" }, { "call": "books", "guards": [{ "timeout": "300ms" }] }]);
    let services = json!({
        "books": { "raft": { "replicas": 3 } },
        "inbox": { "queue": queue },
        "clerks": { "handler": { "replicas": 1, "from": { "queue": "inbox", "at_once": 16 }, "steps": steps } },
        "api": { "handler": { "replicas": 1, "steps": [{ "call": "inbox" }] } },
    });
    let client = json!({ "arrivals": { "constant": "50/s" }, "operations": { "append": 1 } });
    let hypothesis = json!({ "always": [{ "of": "c", "notified": {} }, "lost_writes"] });
    let network = json!({ "latency": "1ms", "tcp": false });
    run(
        &services,
        &json!({ "clients": client, "network": network, "settle": "5s", "faults": faults, "hypothesis": hypothesis }),
    )
}

fn never(run: &Run) -> Quantity {
    super::figure(run, "never_notified", &of_service("inbox")).expect("a queue that notifies")
}

#[test]
#[cfg_attr(debug_assertions, ignore = "slow: use --profile ci")]
fn clients_are_told_when_their_work_is_done() {
    let crash = json!([{ "id": "crash", "crash": { "where": ["inbox-0"], "at": "5s", "for": "1s" } }]);
    for (queue, faults) in [(json!({}), json!([])), (json!({ "replicas": 3 }), json!([])), (json!({}), crash)] {
        let run = notified(&queue, &faults);
        assert_eq!(verdicts(&run), ["holds", "holds"], "{queue} {faults}: {:?}", run.checks);
        let soonest = run.figures.iter().find(|figure| figure.name == "notified_p50").expect("a figure").quantity;
        assert!(matches!(soonest, Quantity::Time(span) if span.as_nanos() > 50_000_000), "{soonest:?}");
    }
}

/// Nothing repeats a notice that a client could not get, nor one of a message that was given up.
#[test]
#[cfg_attr(debug_assertions, ignore = "slow: use --profile ci")]
fn who_is_never_told_is_counted() {
    let cut = json!([{ "id": "cut", "partition": { "groups": [["inbox-0"], ["c"]], "at": "5s", "for": "1s" } }]);
    let run = notified(&json!({}), &cut);
    assert_eq!((verdicts(&run), never(&run)), (vec!["refuted", "holds"], Quantity::Count(50)));
    let down = json!([{ "id": "down", "partition": { "groups": [["clerks-0"], { "all": { "of": "books" } }], "at": "5s", "for": "8s" } }]);
    let run = notified(&json!({ "max_receives": 1 }), &down);
    assert!(matches!(never(&run), Quantity::Count(count) if count > 100), "{:?}", never(&run));
}
