//! Messages that a queue gave up or a group skipped, and what `lost_writes` and `doubled` leave out.

use partita::check::{Class, Quantity, Verdict};
use partita::scenario::Run;
use partita_host::{Exchange, Reply, Request};
use serde_json::{Value as Json, json};

use super::{check, figure, of_service, run};

const LOST: Verdict = Verdict::Refuted(Class::Safety);

/// Six writes to one register: at 1 s, four from 3 s on, and at 8 s. The node `down` is down from 2 s to 7 s.
fn six_writes(of: &str, down: &str) -> Json {
    let write = |(number, at): (usize, &u64)| json!({ "number": number, "at": format!("{at}ms"), "write": { "key": 0, "value": number + 1 } });
    let script: Vec<_> = [1_000, 3_000, 3_100, 3_200, 3_300, 8_000].iter().enumerate().map(write).collect();
    json!({
        "duration": "9s", "warm_up": "0s", "settle": "3s", "clients": { "operations": { "script": script }, "attempts": 5 },
        "faults": [{ "crash": { "where": [down], "at": "2s", "for": "5s" } }],
        "hypothesis": { "always": [{ "of": of, "lost_writes": {} }] },
    })
}

fn queue(steps: Json) -> Json {
    json!({
        "api": { "queue": { "visibility_timeout": "200ms", "max_receives": 2 } },
        "w": { "handler": { "replicas": 1, "from": { "queue": "api", "at_once": 8 }, "steps": steps } },
        "db": { "single": {} }, "other": { "single": {} },
    })
}

fn call(store: &str) -> Json {
    json!({ "call": store, "guards": [{ "timeout": "50ms" }] })
}

fn skipping(group: &str, steps: Json) -> Json {
    let from = json!({ "topic": "api", "group": group, "on_failure": "skip", "commit_every": "0s" });
    json!({ "handler": { "replicas": 1, "from": from, "steps": steps } })
}

/// The verdict, the count and the number of judged writes of the first check.
fn result(run: &Run) -> (Verdict, &str, Option<u64>) {
    let check = &run.checks[0];
    (check.verdict, &check.observed, check.finding.judged)
}

/// What the first check left out: each reason, its count, and whether it could change the verdict.
fn left_out(run: &Run) -> Vec<(&'static str, u64, bool)> {
    let finding = &run.checks[0].finding;
    finding.not_judged.iter().map(|it| (it.reason.name(), it.count, it.could_change_verdict)).collect()
}

fn lost_figure(run: &Run) -> Option<Quantity> {
    figure(run, "lost_writes", &of_service("api"))
}

#[test]
fn a_later_overwrite_does_not_excuse_a_dead_letter() {
    for (of, replicas) in [("api", 1), ("api", 3), ("w", 1)] {
        let mut services = queue(json!([call("db")]));
        services["api"]["queue"]["replicas"] = json!(replicas);
        let run = run(&services, &six_writes(of, "db-0"));
        assert_eq!(result(&run), (LOST, "4 lost writes", Some(6)));
        assert!(run.checks[0].explanation.contains("\"api\" gave it up after 2 deliveries"), "{:?}", run.checks);
        assert_eq!(lost_figure(&run), Some(Quantity::Count(4)));
    }
}

#[test]
fn a_later_overwrite_does_not_excuse_a_write_that_the_steps_skip() {
    let steps = |share: &str| json!([{ "chance": { "share": share, "then": [call("db")] } }]);
    let direct = |share| json!({ "api": { "handler": { "steps": steps(share) } }, "db": { "single": {} } });
    let parts = json!({
        "duration": "5s", "warm_up": "0s", "hypothesis": { "always": [{ "of": "api", "lost_writes": {} }] },
        "clients": { "arrivals": { "constant": "20/s" }, "operations": { "write": 1 }, "keys": "single" },
    });

    for services in [direct("50%"), queue(steps("50%"))] {
        // The final state of a log shows each skipped append, and the same seed skips the same requests.
        let mut appending = parts.clone();
        appending["clients"]["operations"] = json!({ "append": 1 });
        let skipped = lost_figure(&run(&services, &appending));
        assert!(matches!(skipped, Some(Quantity::Count(35..=65))), "{skipped:?}");

        let run = run(&services, &parts);
        assert_eq!((run.verdict, lost_figure(&run)), (LOST, skipped));
    }

    // Both branches store the write, but in different stores.
    let either = json!([{ "chance": { "share": "50%", "then": [call("db")], "else": [call("other")] } }]);
    assert_eq!(run(&queue(either), &parts).verdict, Verdict::Holds);
}

#[test]
fn the_figure_and_the_limit_count_dead_letters_too() {
    let (services, mut parts) = (queue(json!([call("db")])), six_writes("api", "db-0"));
    parts["hypothesis"] = json!({ "always": [{ "lost_writes": { "at_most": 4 } }] });
    let allowed = run(&services, &parts);
    assert_eq!(result(&allowed), (Verdict::Holds, "4 lost writes", Some(6)));
    assert!(allowed.checks[0].explanation.contains("never applied it"), "{:?}", allowed.checks);
    parts["hypothesis"] = json!({});
    assert_eq!(lost_figure(&run(&services, &parts)), Some(Quantity::Count(4)));
}

#[test]
fn a_dead_letter_that_a_store_applied_is_not_lost() {
    // The store applies the writes after its pause, when the worker has long given up.
    let mut paused = six_writes("api", "db-0");
    paused["faults"] = json!([{ "pause": { "where": ["db-0"], "at": "2s", "for": "5s" } }]);
    let mut repaired = queue(json!([call("db")]));
    repaired["api"]["queue"]["dead_letters_to"] = json!("dead");
    repaired["dead"] = json!({ "queue": { "visibility_timeout": "200ms", "order": "fifo" } });
    repaired["repair"] = json!({ "handler": { "from": "dead", "steps": [call("db")] } });
    let too_slow = queue(json!([call("db"), { "wait": "300ms" }]));
    for (services, parts) in [
        (queue(json!([call("db")])), paused),
        (repaired, six_writes("api", "db-0")),
        (too_slow, six_writes("api", "other-0")),
    ] {
        let run = run(&services, &parts);
        assert!(matches!(figure(&run, "dead_letters", &of_service("api")), Some(Quantity::Count(4..))), "{services}");
        assert_eq!(
            (result(&run), left_out(&run)),
            ((Verdict::Holds, "0 lost writes", Some(6)), vec![]),
            "{services}"
        );
    }
}

#[test]
fn a_call_that_timed_out_is_judged_by_the_order_of_its_store() {
    let mut parts = six_writes("api", "db-0");
    parts["faults"] = json!([{ "partition": { "groups": [["w-0"], ["db-0"]], "at": "2s", "for": "5s" } }]);
    let mut services = queue(json!([call("db")]));
    assert_eq!(result(&run(&services, &parts)), (LOST, "4 lost writes", Some(6)));
    // A quorum store has no order.
    services["db"] = json!({ "quorum": {} });
    parts["faults"][0]["partition"]["groups"][1] = json!(["db-0", "db-1", "db-2"]);
    assert_eq!(left_out(&run(&services, &parts)), [("unknown_effect", 4, true)]);
}

#[test]
fn a_dead_letter_that_reached_one_of_two_stores_is_listed() {
    let run = run(&queue(json!([call("other"), call("db")])), &six_writes("api", "db-0"));
    assert_eq!(result(&run), (Verdict::Inconclusive, "0 lost writes", Some(2)));
    assert_eq!(left_out(&run), [("partly_applied", 4, true)]);
}

#[test]
fn a_write_that_a_switch_keeps_from_its_store_is_lost_as_an_append_would_be() {
    // The switch is off while the four writes arrive.
    let steps = json!([{ "if": { "switch": "storing", "then": [call("db")] } }]);
    let group = json!({ "api": { "topic": {} }, "w": skipping("g", steps.clone()), "db": { "single": {} } });
    for services in [queue(steps), group] {
        let mut parts = six_writes("api", "db-0");
        parts["faults"] = json!([{ "switch": { "name": "storing", "where": ["w-0"], "at": "2s", "for": "5s" } }]);
        let run = run(&services, &parts);
        assert_eq!((result(&run), left_out(&run)), ((LOST, "4 lost writes", Some(6)), vec![]));
    }
}

#[test]
fn each_group_is_judged_as_a_whole() {
    let services = json!({
        "api": { "topic": {} }, "db": { "single": {} }, "other": { "single": {} },
        "blue": skipping("billing", json!([call("db")])), "green": skipping("billing", json!([call("db")])),
        "index": skipping("search", json!([call("other")])),
    });
    for of in ["api", "blue", "green"] {
        let run = run(&services, &six_writes(of, "db-0"));
        assert_eq!(result(&run), (LOST, "4 lost writes", Some(6)), "{of}");
        assert!(run.checks[0].explanation.contains("for the group \"billing\", and skipped 4"), "{:?}", run.checks);
        assert_eq!(lost_figure(&run), Some(Quantity::Count(4)));
    }
    assert_eq!(result(&run(&services, &six_writes("index", "db-0"))), (Verdict::Holds, "0 lost writes", Some(6)));
    assert_eq!(result(&run(&services, &six_writes("blue", "other-0"))), (Verdict::Holds, "0 lost writes", Some(6)));
}

#[test]
fn a_consumer_with_callers_is_judged_by_its_messages_too() {
    // The client calls `api`, which publishes writes and reads through the consumer.
    let mut services = json!({
        "api": { "handler": { "steps": [{ "by_request": { "writes": [{ "call": "events" }], "reads": [{ "call": "w" }] } }] } },
        "events": { "topic": {} }, "w": skipping("g", json!([call("db")])), "db": { "single": {} },
    });
    services["w"]["handler"]["from"]["topic"] = json!("events");
    assert_eq!(result(&run(&services, &six_writes("w", "db-0"))), (LOST, "4 lost writes", Some(6)));
}

#[test]
fn an_expired_message_is_lost_and_a_waiting_one_is_listed() {
    let from = json!({ "topic": "api", "group": "g", "commit_every": "0s", "session_timeout": "1s" });
    let services = json!({
        "api": { "topic": { "keep_for": "2s" } }, "db": { "single": {} },
        "w": { "handler": { "replicas": 1, "from": from, "steps": [call("db")] } },
    });
    assert_eq!(result(&run(&services, &six_writes("w", "w-0"))), (LOST, "4 lost writes", Some(6)));
    let mut services = queue(json!([call("db")]));
    // The epilogue lasts an hour at most.
    services["api"] = json!({ "queue": { "visibility_timeout": "2h" } });
    let waiting = run(&services, &six_writes("api", "db-0"));
    assert_eq!(result(&waiting), (Verdict::Holds, "0 lost writes", Some(2)));
    assert_eq!(left_out(&waiting), [("still_queued", 4, true)]);
}

#[test]
fn writes_without_a_live_replica_are_listed() {
    let script = json!([
        { "number": 0, "at": "1s", "write": { "key": 0, "value": 1 } }, { "number": 1, "at": "2s", "read": { "key": 0 } },
        { "number": 2, "at": "3s", "write": { "key": 1, "value": 2 } },
    ]);
    let parts = json!({
        "duration": "5s", "warm_up": "0s", "heal": "nothing", "clients": { "operations": { "script": script } },
        "faults": [{ "crash": { "where": ["api-0"], "at": "4s" } }], "hypothesis": { "always": ["lost_writes"] },
    });
    let run = run(&json!({ "api": { "single": {} } }), &parts);
    assert_eq!(result(&run), (Verdict::Holds, "0 lost writes", Some(0)));
    assert_eq!(left_out(&run), [("stranded", 2, true)]);
}

#[test]
fn doubled_lists_the_repeats_that_a_topic_removed() {
    // Each of three appends is published by two attempts, which both time out afterwards.
    let append = |number: u64| json!({ "number": number, "at": format!("{}s", number + 1), "append": { "key": 0, "element": number } });
    let doubled = |(window, store, at_most): (&str, &str, u64)| {
        let services = json!({
            "api": { "handler": { "steps": [{ "call": "events" }, { "wait": "200ms" }] } },
            "events": { "topic": { "deduplicate_for": window } }, "db": { store: {} },
            "w": { "handler": { "from": { "topic": "events", "group": "g" }, "steps": [{ "call": "db" }] } },
        });
        let guards = json!([{ "retry": { "attempts": 2, "resend_writes": true } }, { "timeout": "100ms" }]);
        let run = run(
            &services,
            &json!({
                "duration": "5s", "warm_up": "0s", "clients": { "operations": { "script": [append(0), append(1), append(2)] }, "guards": guards },
                "hypothesis": { "always": [{ "of": "events", "doubled": { "at_most": at_most } }] },
            }),
        );
        (check(&run, "doubled:events").observed.clone(), left_out(&run))
    };
    let none = || "0 doubled".to_owned();
    assert_eq!(doubled(("0s", "single", 0)), ("3 doubled".to_owned(), vec![]));
    assert_eq!(doubled(("1m", "single", 2)), (none(), vec![("deduplicated", 3, true)]));
    assert_eq!(doubled(("1m", "single", 3)), (none(), vec![("deduplicated", 3, false)]));
    // Raft would apply each of them once anyway.
    assert_eq!(doubled(("1m", "raft", 0)), (none(), vec![("deduplicated", 3, false)]));
}

#[test]
fn a_message_whose_transaction_aborts_comes_back() {
    // Eight workers append to one log at once, so most first attempts conflict.
    let services = json!({
        "api": { "queue": { "visibility_timeout": "100ms", "max_receives": 100 } },
        "w": { "handler": { "from": { "queue": "api", "at_once": 8 }, "steps": [{ "call": "db" }] } },
        "db": { "transactional": {} },
    });
    let append = |number| json!({ "number": number, "session": number, "at": "1s", "append": { "key": 0, "element": number + 1 } });
    let parts = json!({
        "duration": "2s", "warm_up": "0s", "settle": "5s", "hypothesis": { "always": [{ "of": "api", "lost_writes": {} }] },
        "clients": { "operations": { "script": (0..8).map(append).collect::<Vec<_>>() } },
    });
    let run = super::traced(&services, &parts);
    let is_aborted = |call: &&Exchange| {
        matches!((&call.asked.0, &call.ended), (Request::Append { .. }, Some((_, Ok(Reply::No(_))))))
    };
    assert!(run.records.exchanges.iter().filter(is_aborted).count() > 0);
    assert_eq!(run.checks[0].verdict, Verdict::Holds, "{}", run.checks[0].explanation);
}

#[test]
fn a_repeat_that_the_store_recognises_is_not_lost_at_a_handler_before_it() {
    // The first delivery stores 1 and outlasts the visibility timeout. The second comes after 2 has overwritten it.
    let services = json!({
        "api": { "queue": { "visibility_timeout": "1s" } },
        "w": { "handler": { "from": { "queue": "api", "at_once": 1 }, "steps": [{ "call": "front" }, { "wait": "500ms" }] } },
        "front": { "handler": { "steps": [{ "call": "db" }] } },
        "db": { "primary_replica": { "replicas": 1, "deduplicate": true } },
    });
    let write = |number: u64, at| json!({ "number": number, "at": at, "write": { "key": 0, "value": number + 1 } });
    let client = |calls, write| json!({ "calls": calls, "operations": { "script": [write] } });
    let parts = json!({
        "warm_up": "0s", "faults": [{ "restart": { "where": ["w-0"], "at": "1200ms", "after": "100ms" } }],
        "hypothesis": { "always": [{ "of": "front", "lost_writes": {} }] },
    });
    let clients = json!({ "first": client("api", write(0, "1s")), "second": client("front", write(1, "1500ms")) });
    let run = super::omissions::run(&services, &clients, parts);
    assert_eq!((run.checks[0].verdict, run.verdict), (Verdict::Holds, Verdict::Holds), "{:?}", run.checks);
}
