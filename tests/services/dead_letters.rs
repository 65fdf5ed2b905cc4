//! Heartbeats of workers, and queues that move their dead letters to another queue.

use partita::check::{Class, Quantity, Verdict};
use partita::load::Outcome;
use partita::scenario::{Registry, Run};
use partita_host::{Reply, Request, SpanKind, SpanOutcome};
use serde_json::{Value as Json, json};

use super::{check, errors, figure, of_service, run, scenario, script, traced, warnings};

/// One job of 3.5 s at 2 s, in a queue with a visibility timeout of 1 s and two workers.
fn long_job(replicas: u32, heartbeat: Json, faults: Json) -> Run {
    let from = json!({ "queue": "api", "heartbeat": heartbeat });
    let services = json!({
        "db": { "single": {} }, "api": { "queue": { "replicas": replicas, "visibility_timeout": "1s" } },
        "w": { "handler": { "replicas": 2, "from": from, "steps": [{ "wait": "3.5s" }, { "call": "db" }] } },
    });
    let clients = json!({ "operations": script("write", &[2_000]), "attempts": 5 });
    traced(&services, &json!({ "duration": "10s", "clients": clients, "faults": faults }))
}

/// The whole seconds at which workers got a message.
fn deliveries(run: &Run) -> Vec<u64> {
    let ends = run.records.exchanges.iter().filter_map(|call| call.ended.as_ref());
    let mut times: Vec<_> = ends.filter(|(_, it)| matches!(it, Ok(Reply::Message(_)))).map(|it| it.0).collect();
    times.sort_unstable();
    times.iter().map(|at| at.as_nanos() / 1_000_000_000).collect()
}

#[test]
fn heartbeats_keep_a_long_job_from_other_workers() {
    for replicas in [1, 3] {
        let run = long_job(replicas, json!("400ms"), json!([]));
        assert_eq!(deliveries(&run), [2]);
        // 3.5 s hold 8 intervals.
        assert_eq!(
            run.records.exchanges.iter().filter(|call| matches!(call.asked.0, Request::Extend { .. })).count(),
            8
        );
        // The last heartbeat is at 3.2 s, so the message is back at 4.2 s.
        let limited = long_job(replicas, json!({ "every": "400ms", "for_at_most": "1.3s" }), json!([]));
        assert_eq!(deliveries(&limited)[..2], [2, 4]);
    }
}

#[test]
fn a_message_comes_back_one_timeout_after_its_worker_has_died() {
    // The last heartbeat is at 4.4 s.
    let crash = json!([{ "restart": { "where": { "all": { "of": "w" } }, "at": "4.5s", "after": "10ms" } }]);
    assert_eq!(deliveries(&long_job(1, json!("400ms"), crash)), [2, 5]);
}

#[test]
fn heartbeats_and_the_acknowledgement_find_the_next_leader() {
    for silent in [false, true] {
        let crash = json!([{ "crash": { "where": { "leader": { "of": "api" } }, "at": "3s", "silent": silent } }]);
        let run = long_job(3, json!("200ms"), crash);
        assert_eq!(deliveries(&run), [2]);
        let acknowledgement =
            run.records.exchanges.iter().find(|call| matches!(call.asked.0, Request::Acknowledge { .. }));
        assert!(matches!(acknowledgement.and_then(|it| it.ended.as_ref()), Some((_, Ok(Reply::Ok(_))))));
    }
}

#[test]
fn a_heartbeat_that_can_have_no_effect_gets_a_warning() {
    let said = |from: Json| {
        let services = json!({ "api": { "queue": {} }, "w": { "handler": { "from": from, "steps": [] } } });
        warnings(&services, &json!({ "clients": { "operations": { "write": 1 } } })).concat()
    };
    assert_eq!(said(json!({ "queue": "api", "heartbeat": "10s" })), "");
    assert!(said(json!({ "queue": "api", "heartbeat": "30s" })).ends_with("its message is back after 30s"));
    assert!(said(json!({ "queue": "api", "heartbeat": "10s", "acknowledge": "before" })).contains("has no effect"));
}

/// A queue whose workers fail every message, and a queue for its dead letters, whose workers write to `db`.
fn poisoned(replicas: u32, replies: &str) -> Json {
    let broken = json!({ "call": "old", "version": 1 });
    json!({
        "db": { "raft": { "replicas": 3 } }, "old": { "handler": { "steps": [{ "understands": 0 }] } },
        "api": { "queue": {
            "replicas": replicas, "replies": replies, "visibility_timeout": "100ms", "max_receives": 2,
            "deduplicate_for": "1m", "dead_letters_to": "dead",
        } },
        "w": { "handler": { "from": "api", "steps": [broken, { "call": "db" }] } },
        "dead": { "queue": { "replicas": replicas, "replies": "notified" } },
        "repair": { "handler": { "from": "dead", "steps": [{ "call": "db" }] } },
    })
}

fn three_writes(faults: Json) -> Json {
    json!({
        "duration": "6s", "settle": "25s", "faults": faults, "hypothesis": { "always": ["lost_writes"] },
        "clients": { "operations": script("write", &[2_000, 2_010, 2_020]), "attempts": 5 },
    })
}

#[test]
fn a_dead_letter_reaches_its_store_within_the_tree_of_its_request() {
    for replicas in [1, 3] {
        let mut parts = three_writes(json!([]));
        parts["hypothesis"] = json!({ "always": ["lost_writes", { "of": "c", "notified": {} }] });
        let run = traced(&poisoned(replicas, "notified"), &parts);
        assert_eq!(run.verdict, Verdict::Holds, "{:#?}", run.checks);
        assert_eq!(figure(&run, "dead_letters", &of_service("api")), Some(Quantity::Count(3)));
        let spans = run.records.spans.as_ref().expect("spans").all();
        let root =
            |index: usize| std::iter::successors(Some(index), |&it| spans[it].parent()).last().expect("a root");
        let done = (0..spans.len())
            .filter(|&it| (spans[it].kind, spans[it].outcome) == (SpanKind::Delivery, SpanOutcome::Done));
        // Each message is delivered to the second queue, and from there to a worker.
        assert_eq!(done.map(|it| spans[root(it)].kind).collect::<Vec<_>>(), [SpanKind::Operation; 6]);
    }
}

#[test]
#[cfg_attr(debug_assertions, ignore = "slow: use --profile ci")]
fn no_crash_loses_a_dead_letter() {
    for replicas in [1, 3] {
        // The messages become dead letters at about 2.2 s.
        let restart = |service: &str, at: u64| json!({ "restart": { "where": { "all": { "of": service } }, "at": format!("{at}ms"), "after": "500ms" } });
        for at in (2_200..2_240).step_by(8).chain([3_000]) {
            let outage = json!({ "crash": { "where": { "all": { "of": "dead" } }, "at": "1s", "for": "4s" } });
            for faults in
                [json!([restart("api", at)]), json!([restart("dead", at)]), json!([outage, restart("api", at)])]
            {
                let run = run(&poisoned(replicas, "captured"), &three_writes(faults.clone()));
                assert_eq!(check(&run, "lost_writes").verdict, Verdict::Holds, "{faults}: {:#?}", run.checks);
            }
        }
    }
}

#[test]
fn a_sender_never_hears_that_a_moving_dead_letter_is_done() {
    let retry = json!({ "retry": { "attempts": 12, "resend_writes": true, "backoff": { "initial": "500ms", "multiplier": 1, "jitter": "none" } } });
    let clients = json!({ "operations": script("write", &[2_000]), "timeout": "10s", "guards": [retry] });
    let faults = json!([
        { "crash": { "where": { "all": { "of": "dead" } }, "at": "0s" } },
        { "restart": { "where": { "all": { "of": "api" } }, "at": "4s", "after": "10ms" } },
    ]);
    for (replies, replicas) in [("polled", 1), ("polled", 3), ("done", 1), ("done", 3)] {
        let run =
            run(&poisoned(replicas, replies), &json!({ "duration": "9s", "clients": clients, "faults": faults }));
        assert_eq!(run.history().operations[0].outcome, Outcome::Info("given up after too many attempts".to_owned()));
        assert_eq!(figure(&run, "dead_letters", &of_service("api")), Some(Quantity::Count(1)));
    }
}

#[test]
fn a_missing_write_is_traced_to_the_second_queue() {
    let mut services = poisoned(1, "captured");
    let mut parts = three_writes(json!([{ "crash": { "where": ["dead-0"], "at": "0s" } }]));
    parts["settle"] = json!("1ms");
    let late = run(&services, &parts);
    let late = check(&late, "lost_writes");
    assert_eq!(late.verdict, Verdict::Refuted(Class::Liveness));
    assert!(late.explanation.ends_with("is a dead letter, and \"dead\" has not acknowledged it."), "{late:?}");
    services.as_object_mut().expect("services").remove("repair");
    assert_eq!(warnings(&services, &three_writes(json!([]))), [""; 0]);
    let lost = run(&services, &three_writes(json!([])));
    let lost = check(&lost, "lost_writes");
    assert_eq!((lost.verdict, &*lost.observed), (Verdict::Refuted(Class::Safety), "3 lost writes"));
    assert!(lost.explanation.contains("It went to \"dead\" as a dead letter, and no handler consumes"), "{lost:?}");
    let calls = scenario(&Registry::standard(), &services, &parts).topology().calls;
    assert!(calls.iter().any(|call| (&*call.from, &*call.to) == ("api", "dead")));
}

#[test]
fn dead_letters_need_a_limit_and_a_queue_that_takes_them() {
    let check = |queue: Json, other: Json, expected: &str| {
        let errors = errors(&json!({ "api": { "queue": queue }, "dead": other }), &json!({}));
        assert!(errors.iter().any(|error| error.contains(expected)), "{errors:?}");
    };
    let to = |name: &str| json!({ "max_receives": 1, "dead_letters_to": name });
    check(json!({ "dead_letters_to": "dead" }), json!({ "queue": {} }), "add \"max_receives\"");
    check(to("daed"), json!({ "queue": {} }), "\"daed\"");
    check(to("dead"), json!({ "single": {} }), "which is not a queue");
    check(to("dead"), json!({ "queue": to("api") }), "from where they return to it");
    check(to("dead"), json!({ "queue": { "replies": "done" } }), "does not acknowledge them at once");
}
