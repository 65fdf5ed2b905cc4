//! Checks with several stores behind a service, and the reasons that they give. Clients follow scripts, so the counts are known.

use partita::check::{Class, Quantity, Verdict};
use partita::scenario::{Registry, Run};
use serde_json::{Value as Json, json};

use super::{check, figure, of_service, run, scenario, script};

const UNSAFE: Verdict = Verdict::Refuted(Class::Safety);

pub(super) fn handler(steps: Json) -> Json {
    json!({ "handler": { "replicas": 1, "steps": steps } })
}

fn worker(queue: &str, steps: Json) -> Json {
    json!({ "handler": { "replicas": 1, "from": queue, "steps": steps } })
}

pub(super) fn single() -> Json {
    json!({ "single": {} })
}

/// Four writes to four keys, one each 100 ms from 1 s on.
fn four_writes(services: &Json, always: Json) -> Run {
    let clients = json!({ "operations": script("write", &[1_000, 1_100, 1_200, 1_300]), "guards": [] });
    run(services, &json!({ "duration": "2s", "clients": clients, "hypothesis": { "always": always } }))
}

/// A run of these requests, each with its millisecond and a session of its own.
fn scripted(services: &Json, requests: &[(u64, &str, Json)], faults: Json, always: Json) -> Run {
    let operation = |(number, (at, kind, what)): (usize, &(u64, &str, Json))| json!({ "number": number, "session": number, "at": format!("{at}ms"), *kind: what });
    let operations = json!({ "script": requests.iter().enumerate().map(operation).collect::<Vec<_>>() });
    let clients = json!({ "operations": operations, "guards": [] });
    run(
        services,
        &json!({ "duration": "3s", "clients": clients, "faults": faults, "hypothesis": { "always": always } }),
    )
}

fn write(at: u64, value: u64) -> (u64, &'static str, Json) {
    (at, "write", json!({ "key": 0, "value": value }))
}

fn read(at: u64) -> (u64, &'static str, Json) {
    (at, "read", json!({ "key": 0 }))
}

fn switch_at_one_second() -> Json {
    json!({ "switch": { "name": "s", "where": ["api-0"], "at": "1s" } })
}

#[track_caller]
fn assert_says(run: &Run, name: &str, verdict: Verdict, parts: &[&str]) {
    let check = check(run, name);
    let said = format!("{} | {}", check.observed, check.explanation);
    assert_eq!(check.verdict, verdict, "{said}");
    for part in parts {
        match part.strip_prefix('!') {
            Some(part) => assert!(!said.contains(part), "{said}"),
            None => assert!(said.contains(part), "{said}"),
        }
    }
}

fn switched() -> Json {
    let steps = json!([{ "if": { "switch": "s", "then": [{ "call": "a" }], "else": [{ "call": "b" }] } }]);
    json!({ "a": single(), "b": single(), "api": handler(steps) })
}

#[test]
fn a_switch_between_two_stores_hides_a_write_and_loses_none() {
    let requests = [write(100, 1), read(200), read(1_200), write(1_300, 2), read(1_400)];
    let always = json!(["linearizable", "lost_writes", "stale_reads"]);
    let run = scripted(&switched(), &requests, json!([switch_at_one_second()]), always);
    assert_says(&run, "linearizable", UNSAFE, &["reads nil", "came from \"b\"", "went to \"a\" only"]);
    assert_says(&run, "stale_reads", UNSAFE, &["1 stale read"]);
    assert_says(&run, "lost_writes", Verdict::Holds, &["Store \"a\": Each of 1 ", "Store \"b\": Each of 1 "]);
}

#[test]
fn equal_requests_that_go_different_ways_are_not_called_lost() {
    // The last write equals the first one, and only that had to reach "a", which rightly holds 2.
    let requests = [write(100, 1), write(500, 2), write(1_500, 1)];
    let run = scripted(&switched(), &requests, json!([switch_at_one_second()]), json!(["lost_writes"]));
    assert_says(&run, "lost_writes", Verdict::Holds, &["Store \"a\": Each of 2 ", "Store \"b\": Each of 1 "]);
}

#[test]
fn writes_are_looked_for_in_the_store_of_writes() {
    let steps = json!([{ "by_request": { "reads": [{ "call": "a" }], "writes": [{ "call": "b" }] } }]);
    let services = json!({ "a": single(), "b": { "majority_register": {} }, "api": handler(steps) });
    let run = four_writes(&services, json!(["lost_writes", { "of": "api", "convergence": {} }]));
    assert_says(&run, "lost_writes", Verdict::Holds, &["Store \"b\": Each of 4 ", "!\"a\""]);
    assert_says(&run, "convergence", Verdict::Holds, &["agree on 4 objects"]);
}

/// Billing rejects every message.
fn fan_out(queue: Json) -> Json {
    json!({
        "to-mail": { "queue": {} }, "to-bill": { "queue": queue }, "mails": single(), "ledger": single(),
        "mailer": worker("to-mail", json!([{ "call": "mails" }])),
        "billing": worker("to-bill", json!([{ "understands": 0 }, { "call": "ledger" }])),
        "api": handler(json!([{ "all": [[{ "call": "to-mail" }], [{ "call": "to-bill", "version": 1 }]] }])),
    })
}

#[test]
fn each_branch_of_all_is_judged() {
    let run = four_writes(&fan_out(json!({})), json!(["lost_writes", { "of": "to-bill", "lost_writes": {} }]));
    let (late, reason) = (Verdict::Refuted(Class::Liveness), "had a newer version than billing-0 can understand");
    assert_says(
        &run,
        "lost_writes",
        late,
        &["4 acknowledged writes had not reached \"ledger\"", reason, "!`settle`"],
    );
    assert_says(&run, "lost_writes:to-bill", late, &[reason, "`understands`", "!`settle`"]);
}

#[test]
fn dead_letters_are_the_reason_for_an_empty_store() {
    let services = fan_out(json!({ "visibility_timeout": "100ms", "max_receives": 1 }));
    let run = four_writes(&services, json!(["lost_writes"]));
    let parts = [
        "4 lost writes",
        "No write reached \"ledger\"",
        "\"to-bill\" gave it up after 1 delivery, and has 4 dead letters",
        "!hides_objects",
    ];
    assert_says(&run, "lost_writes", UNSAFE, &parts);
    assert_eq!(figure(&run, "lost_writes", &of_service("api")), Some(Quantity::Count(4)));
    let allowed = four_writes(&services, json!([{ "lost_writes": { "at_most": 4 } }]));
    assert_says(&allowed, "lost_writes", Verdict::Holds, &["4 lost writes"]);
}

#[test]
fn more_time_is_advised_for_a_slow_worker_with_a_deadline() {
    let slow = worker("api", json!([{ "wait": "20s" }, { "call": "a" }]));
    let free = four_writes(&json!({ "api": { "queue": {} }, "a": single(), "slow": slow }), json!(["lost_writes"]));
    assert_eq!(free.verdict, Verdict::Holds);

    let mut file = free.resolved;
    file["settle_is_deadline"] = json!(true);
    let run = crate::support::run_file(&file, free.seed);
    assert_says(&run, "lost_writes", Verdict::Refuted(Class::Liveness), &["A longer `settle`"]);
}

#[test]
fn groups_of_workers_share_the_messages_of_a_queue() {
    let to = |store: &str| worker("api", json!([{ "call": store }]));
    let services = json!({ "api": { "queue": {} }, "a": single(), "b": single(), "one": to("a"), "other": to("b") });
    assert_says(&four_writes(&services, json!(["lost_writes"])), "lost_writes", Verdict::Holds, &["0 lost"]);
}

/// The copy of the first write takes two seconds, and overwrites the write after the failover.
#[test]
fn a_late_copy_overwrites_a_write_after_a_failover() {
    let primary = json!([{ "call": "east" }, { "call": "log" }]);
    let services = json!({
        "east": single(), "west": single(), "log": { "queue": {} },
        "applier": worker("log", json!([{ "wait": "2s" }, { "call": "west" }])),
        "api": handler(json!([{ "if": { "switch": "s", "then": primary, "else": [{ "call": "west" }] } }])),
    });
    let run = scripted(
        &services,
        &[write(100, 1), write(1_200, 2)],
        json!([switch_at_one_second()]),
        json!(["lost_writes"]),
    );
    assert_says(&run, "lost_writes", UNSAFE, &["1 lost write", "Store \"west\"", "\"applier\" sent the older value"]);
}

#[test]
fn a_service_may_read_what_another_has_written() {
    let services = json!({ "a": single(), "api": handler(json!([{ "call": "a" }])) });
    let file = json!({
        "version": 1, "title": "Two ways", "duration": "1s", "services": services, "hypothesis": { "always": ["linearizable"] },
        "clients": {
            "direct": { "calls": "a", "operations": script("write", &[100]) },
            "reader": { "calls": "api", "operations": script("read", &[500]) },
        },
    });
    let scenario = crate::support::read(&file);
    assert!(scenario.needs_inner_histories());
    let run = crate::support::run(&scenario, 1);
    assert_says(&run, "linearizable:api", Verdict::Holds, &[]);
}

#[test]
fn the_top_of_a_diamond_doubles_a_write() {
    let services = json!({
        "store": { "transactional": {} },
        "left": handler(json!([{ "call": "store" }])),
        "right": handler(json!([{ "wait": "20ms" }, { "call": "store" }])),
        "api": handler(json!([{ "all": [[{ "call": "left" }], [{ "call": "right" }]] }])),
    });
    let requests = [(1_000, "append", json!({ "key": 0, "element": 1 })), read(2_000)];
    let run = scripted(&services, &requests, json!([]), json!(["doubled", "linearizable"]));
    for name in ["doubled", "linearizable"] {
        assert_says(
            &run,
            name,
            UNSAFE,
            &["It began in \"api\", which passed this write on to \"left\" and \"right\""],
        );
    }
}

#[test]
#[cfg_attr(debug_assertions, ignore = "slow: use --profile ci")]
fn a_handler_is_not_blamed_for_the_local_reads_of_its_store() {
    let steps = json!([{ "by_request": { "reads": [{ "call": "db" }], "writes": [{ "call": "db" }] } }]);
    let services = json!({ "db": { "raft": { "reads": "local" } }, "api": handler(steps) });
    let clients = json!({ "arrivals": { "closed": { "sessions": 1, "think": "1ms" } }, "operations": { "read": 1, "write": 1 }, "guards": [] });
    let always = json!([{ "session_guarantees": ["read_your_writes"] }]);
    let run = run(&services, &json!({ "duration": "3s", "clients": clients, "hypothesis": { "always": always } }));
    assert_says(&run, "session_guarantees", UNSAFE, &["The value came from the replica db-"]);
}

#[test]
fn each_note_names_its_service_once() {
    let limited = |steps: Json| json!({ "handler": { "max_concurrent": 8, "steps": steps } });
    let call = json!({ "call": "a", "guards": [{ "circuit_breaker": { "failure_rate": 0 } }] });
    let run = four_writes(&json!({ "a": limited(json!([])), "api": limited(json!([call, call])) }), json!([]));
    let count = |begins: &str| run.notes.iter().filter(|note| note.starts_with(begins)).count();
    let notes = ["Service \"a\": requests wait", "Service \"api\": requests wait", "Service \"api\": the circuit"];
    assert_eq!(notes.map(count), [1; 3], "{:?}", run.notes);
}

#[test]
fn inner_histories_are_needed_only_where_they_are_judged() {
    let needs = |services: &Json, always: Json| {
        scenario(&Registry::standard(), services, &json!({ "hypothesis": { "always": always } }))
            .needs_inner_histories()
    };
    let chain = json!({ "a": single(), "api": handler(json!([{ "call": "a" }])) });
    assert!(!needs(&chain, json!(["linearizable", "lost_writes"])));
    assert!(needs(&chain, json!([{ "of": "a", "linearizable": {} }])));
    assert!(needs(&switched(), json!([])));
}

#[test]
fn a_write_that_stops_short_of_a_store_has_its_reason() {
    let says = |services: Json| {
        let client = json!({ "arrivals": { "constant": "20/s" }, "operations": { "append": 1 } });
        let parts = json!({ "duration": "2s", "clients": client, "hypothesis": { "always": ["lost_writes"] } });
        run(&services, &parts).checks.remove(0)
    };
    let sometimes =
        |to: &str| json!({ "handler": { "steps": [{ "chance": { "share": "50%", "then": [{ "call": to }] } }] } });
    let skipped = says(json!({ "api": sometimes("db"), "db": { "single": {} } }));
    assert!(skipped.explanation.contains("\"api\" acknowledged it without passing it on"), "{skipped:?}");
    let either = json!({ "chance": { "share": "50%", "then": [{ "call": "db" }], "else": [{ "call": "q" }] } });
    let waiting =
        says(json!({ "api": { "handler": { "steps": [either] } }, "db": { "single": {} }, "q": { "queue": {} } }));
    assert_eq!(waiting.verdict, Verdict::Refuted(Class::Liveness));
    assert!(waiting.explanation.ends_with("No handler consumes \"q\"."), "{waiting:?}");
}

#[test]
fn a_service_is_not_blamed_for_the_resends_of_its_callers() {
    // The first attempt reaches the store at 1.002 s and times out. The second overwrites the other write at 1.2 s.
    let script = json!([
        { "number": 0, "at": "1s", "write": { "key": 0, "value": 1 } },
        { "number": 1, "at": "1.02s", "read": { "key": 0 } },
        { "number": 2, "at": "1.04s", "write": { "key": 0, "value": 2 } },
        { "number": 3, "at": "1.5s", "read": { "key": 0 } },
    ]);
    let services = json!({ "api": { "handler": { "steps": [{ "call": "db" }] } }, "db": { "single": {} } });
    let guards = json!([{ "retry": { "attempts": 2, "resend_writes": true } }, { "timeout": "200ms" }]);
    let parts = json!({
        "duration": "2s", "clients": { "operations": { "script": script }, "guards": guards },
        "faults": [{ "id": "x", "message": { "from": "api-0", "to": "c", "nth": 1, "drop": true } }],
        "hypothesis": { "always": ["linearizable"] },
    });
    let says = run(&services, &parts).checks.remove(0).explanation;
    assert!(
        says.contains("\"api\" got the write c-0 2 times from its callers") && !says.contains("It began"),
        "{says}"
    );
}

#[test]
fn a_redirected_read_is_no_failure_of_the_store() {
    let services = json!({
        "api": handler(json!([{ "call": "db", "reads": "own_writes" }])), "db": { "primary_replica": { "apply": "20ms" } },
    });
    let client = json!({ "arrivals": { "constant": "40/s" }, "operations": { "read": 1, "write": 1 } });
    let always = json!([{ "of": "db", "availability": { "at_least": "90%" } }, { "liveness": { "within": "1s" } }]);
    let parts = json!({ "duration": "3s", "warm_up": "1s", "clients": client, "hypothesis": { "always": always } });
    let run = run(&services, &parts);
    assert_eq!(check(&run, "availability:db").observed, "100% (80 of 80)");
    assert_eq!(figure(&run, "availability", &of_service("db")), Some(Quantity::Share(1_000_000_000)));
}

#[test]
fn an_insertion_by_the_caller_that_a_failover_discards_is_told_so() {
    let services = json!({
        "api": handler(json!([{ "call": "db", "inserts": "by_caller" }])),
        "db": { "primary_replica": { "failover": { "after": "500ms" } } },
    });
    let client = json!({ "arrivals": { "constant": "10/s" }, "operations": { "insert": 1 }, "keys": { "sequential": { "count": 2 } } });
    let faults = json!([{ "partition": { "groups": [["db-0"], "rest"], "at": "1s", "for": "2s" } }]);
    let parts =
        json!({ "duration": "4s", "clients": client, "faults": faults, "hypothesis": { "always": ["lost_writes"] } });
    let says = run(&services, &parts).checks.remove(0).explanation;
    assert!(says.contains("A failover discarded it"), "{says}");
}

#[test]
fn the_reads_of_two_services_have_to_agree_on_one_order() {
    // A write is in the store from 1 s on, and is acknowledged at 6 s. "direct" shows it at 2 s, and "cached" keeps the old value.
    let run_with_cached_read_at = |at: &str| {
        let steps =
            json!({ "reads": [{ "call": "db", "cache": "copies" }], "writes": [{ "call": "db" }, { "wait": "5s" }] });
        let script = json!([
            { "number": 1, "at": "500ms", "read": { "key": 0 } },
            { "number": 2, "at": "1s", "write": { "key": 0, "value": 1 } },
            { "number": 3, "at": at, "read": { "key": 0 } },
        ]);
        let file = json!({
            "version": 1, "title": "Two ways to one store", "duration": "10s",
            "services": {
                "db": single(), "copies": { "cache": { "ttl": "1h" } },
                "direct": handler(json!([{ "call": "db" }])), "cached": handler(json!([{ "by_request": steps }])),
            },
            "clients": {
                "first": { "calls": "direct", "operations": { "script": [{ "number": 1, "at": "2s", "read": { "key": 0 } }] } },
                "second": { "calls": "cached", "timeout": "8s", "operations": { "script": script } },
            },
            "hypothesis": { "always": ["linearizable"] },
        });
        crate::support::run_file(&file, 1)
    };
    assert_eq!(run_with_cached_read_at("1500ms").verdict, Verdict::Holds);

    let inverted = run_with_cached_read_at("3s");
    assert_eq!(inverted.verdict, UNSAFE);
    assert!(check(&inverted, "linearizable").explanation.contains(r#""direct" and "cached" together"#));
}

#[test]
fn the_reads_of_one_service_test_the_writes_of_another() {
    let client = |service: &str, kind: &str| json!({ "calls": service, "arrivals": { "constant": "20/s" }, "operations": { kind: 1 } });
    let run_with = |writer: Json| {
        let file = json!({
            "version": 1, "title": "One service writes, and one reads", "duration": "2s",
            "services": {
                "db": single(), "jobs": { "queue": {} }, "worker": worker("jobs", json!([{ "wait": "200ms" }, { "call": "db" }])),
                "commands": handler(writer), "queries": handler(json!([{ "call": "db" }])),
            },
            "clients": { "writer": client("commands", "write"), "reader": client("queries", "read") },
            "hypothesis": { "always": ["linearizable"] },
        });
        crate::support::run_file(&file, 1).verdict
    };
    assert_eq!(run_with(json!([{ "call": "db" }])), Verdict::Holds);

    // A queue acknowledges each write long before the store has it.
    assert_eq!(run_with(json!([{ "call": "jobs" }])), UNSAFE);
}
