//! Sagas, `agree` and `same_values`.

use partita::check::{Class, Quantity, Verdict};
use partita::host::{Request, Value};
use partita::load::Outcome;
use partita::scenario::Run;
use serde_json::{Value as Json, json};

use super::{check, figure, located_errors, of_service, run, traced};
use crate::support::assert_says;

fn shop(steps: Json) -> Json {
    json!({ "api": { "handler": { "steps": steps } }, "a": { "single": {} }, "b": { "raft": {} } })
}

fn orders(operation: &str, always: Json) -> Json {
    let client = json!({ "arrivals": { "poisson": "30/s" }, "operations": { operation: 1 }, "guards": [] });
    json!({ "duration": "2s", "clients": client, "hypothesis": { "always": always } })
}

fn agreeing() -> Json {
    orders("append", json!([{ "agree": { "stores": ["a", "b"] } }]))
}

fn one_order() -> Json {
    let mut parts = agreeing();
    let script = json!([{ "number": 0, "at": "1s", "append": { "key": 0, "element": 7 } }]);
    parts["clients"] = json!({ "operations": { "script": script }, "guards": [], "timeout": "100ms" });
    parts
}

fn compensated_at(run: &Run) -> Vec<&str> {
    let undos = run.records.exchanges.iter().filter(|call| matches!(call.asked.0, Request::Undo { .. }));
    let mut services: Vec<_> =
        undos.filter_map(|call| run.homes[call.callee.0 as usize].service.as_deref()).collect();
    services.dedup();
    services
}

fn half_fail() -> Json {
    json!({ "chance": { "share": "50%", "then": ["fail"] } })
}

#[test]
fn calls_are_compensated_in_reverse_order_even_after_the_deadline() {
    for last in [json!("fail"), json!({ "work": "200ms" })] {
        let mut services = shop(json!([{ "call": "a", "undo": {} }, { "call": "b", "undo": {} }, last]));
        services["api"]["handler"]["deadlines"] = json!("propagate");
        let run = traced(&services, &one_order());
        assert_eq!(compensated_at(&run), ["b", "a"]);
        assert!(matches!(run.load_operations()[0].outcome, Outcome::Info(_)));
        assert_eq!(check(&run, "agree").observed, "no effects");
        assert_eq!(figure(&run, "compensations", &of_service("api")), Some(Quantity::Count(2)));
    }
}

#[test]
fn agree_finds_half_done_operations_also_of_side_writes() {
    for second in
        [json!({ "call": "b" }), json!({ "call": "b", "as": "insert", "key": { "uniform": { "count": 9 } } })]
    {
        let with = |first: Json| run(&shop(json!([first, half_fail(), second])), &agreeing());
        let broken = with(json!({ "call": "a" }));
        let failed = broken.load_operations().iter().filter(|it| !it.outcome.is_answered()).count();
        let agree = check(&broken, "agree");
        assert_eq!(agree.verdict, Verdict::Refuted(Class::Safety));
        assert!(agree.observed.starts_with(&format!("{failed} of ")), "{agree:?}");
        assert_says(&agree.explanation, &["is in \"a\", but not in \"b\". The write was never sent to \"b\"."]);
        assert!(agree.explanation.contains("reached a `fail` step"), "{agree:?}");
        assert_eq!(with(json!({ "call": "a", "as": "append", "times": 2, "undo": {} })).verdict, Verdict::Holds);
    }
}

/// The compensation passes through a handler and a cache, which derive other idempotency keys.
#[test]
fn a_counter_ends_with_the_acknowledged_additions() {
    let mut services = shop(json!([{ "call": "proxy", "undo": {} }, half_fail()]));
    services["proxy"] = json!({ "handler": { "steps": [{ "call": "cache" }] } });
    services["cache"] = json!({ "cache": { "of": "a", "ttl": "1ms" } });
    let mut parts = orders("add", json!([]));
    parts["final_reads"] = json!(true);
    parts["faults"] = json!([{ "crash": { "where": ["a-0"], "at": "1999ms", "for": "1ms" }, "may_miss": true }]);
    parts["clients"] =
        json!({ "arrivals": { "constant": "20/s" }, "endpoints": { "pay": { "add": 1 } }, "guards": [] });
    let run = run(&services, &parts);
    let acknowledged = run.load_operations().iter().filter(|it| it.outcome.is_answered()).count();
    assert!((5..35).contains(&acknowledged));
    assert_eq!(
        run.history().operations.last().expect("a final read").outcome,
        Outcome::Ok(Value::Int(acknowledged as i64))
    );
}

#[test]
fn data_checks_are_net_of_compensations() {
    let writes = json!([{ "call": "a", "undo": {} }, { "wait": "30ms" }, half_fail()]);
    let services = shop(json!([{ "by_request": { "reads": [{ "call": "a" }], "writes": writes } }]));
    let always =
        json!(["linearizable", "lost_writes", { "of": "a", "linearizable": {} }, { "of": "a", "lost_writes": {} }]);
    let mut parts = orders("append", always);
    parts["clients"]["operations"]["read"] = json!(1);
    let run = run(&services, &parts);
    assert_eq!(run.verdict, Verdict::Holds, "{:?}", run.checks);
}

#[test]
fn a_pivot_that_was_applied_commits_the_saga() {
    let run = traced(
        &shop(json!([{ "call": "a", "undo": {} }, { "call": "b", "undo": { "pivot": true } }, "fail"])),
        &one_order(),
    );
    assert_eq!((compensated_at(&run), run.verdict), (vec!["b"], Verdict::Inconclusive));

    // The stores agree, but the only order has failed.
    assert_says(&check(&run, "agree").explanation, &["depends on the operation `append`", "never answered"]);
}

/// Without its tombstone, `raft` recognises the redelivered charge as done although it was refunded.
#[test]
fn a_redelivered_order_ships_unpaid_without_tombstones() {
    let verdict = |without: Json| {
        let steps = json!([{ "call": "b", "undo": {} }, half_fail(), { "call": "a" }]);
        let services = json!({
            "api": { "queue": { "visibility_timeout": "200ms", "max_receives": 3, "replies": "done" } },
            "clerk": { "handler": { "from": "api", "steps": steps } },
            "a": { "single": {} }, "b": { "raft": { "without": without, "snapshot_after": 10 } },
        });
        let run = run(&services, &agreeing());
        (run.verdict, check(&run, "agree").explanation.contains("It was compensated at \"b\"."))
    };
    assert_eq!(verdict(json!([])), (Verdict::Holds, false));
    assert_eq!(verdict(json!(["tombstones"])), (Verdict::Refuted(Class::Safety), true));
}

#[test]
fn work_that_waits_in_a_queue_is_a_matter_of_liveness() {
    let clerk =
        json!({ "handler": { "from": "api", "steps": [{ "call": "a" }, { "wait": "1h" }, { "call": "b" }] } });
    let services = json!({ "api": { "queue": {} }, "clerk": clerk, "a": { "single": {} }, "b": { "single": {} } });
    let mut parts = one_order();
    parts["settle"] = json!("1s");
    parts["hypothesis"]["always"] =
        json!([{ "agree": { "stores": ["a", "b"] } }, { "same_values": { "stores": ["a", "b"] } }]);
    let verdicts: Vec<_> = run(&services, &parts).checks.iter().map(|check| check.verdict).collect();
    assert_eq!(verdicts, [Verdict::Refuted(Class::Liveness); 2]);
}

#[test]
fn same_values_compares_registers() {
    let verdict = |steps: Json| {
        let mut parts = one_order();
        parts["clients"]["operations"] = super::script("write", &[1000, 1100]);
        parts["hypothesis"]["always"] = json!([{ "same_values": { "stores": ["a", "b"] } }]);
        let run = run(&shop(steps), &parts);
        (run.verdict, run.checks[0].explanation.clone())
    };
    assert_eq!(verdict(json!([{ "call": "a" }, { "call": "b" }])).0, Verdict::Holds);
    let says = "At the end, k0 is 0 in \"a\", and nil in \"b\". \"b\" lacks the write c-0. Its last attempt reached a `fail` step of api-0.".to_owned();
    assert_eq!(verdict(json!([{ "call": "a" }, "fail", { "call": "b" }])), (Verdict::Refuted(Class::Safety), says));
}

#[test]
fn wrong_sagas_are_explained_at_their_place() {
    let check = |step: Json, operation: &str, always: Json, expected: &str| {
        let mut services = shop(json!([step]));
        services["inbox"] = json!({ "queue": {} });
        let said = located_errors(
            &services,
            &json!({ "operations": { operation: 1 } }),
            &json!({ "hypothesis": { "always": always } }),
        );
        assert!(said.len() == 1 && said[0].starts_with(expected), "{said:?}");
    };
    let (step, undo) = ("/services/api/handler/steps/0", |service| json!({ "call": service, "undo": {} }));
    check(undo("a"), "write", json!([]), &format!("{step}: `undo` exists for logs, sets and counters"));
    check(undo("b"), "add", json!([]), &format!("{step}: \"b\" cannot undo `add`"));
    check(undo("inbox"), "append", json!([]), &format!("{step}: \"inbox\" cannot undo `append`"));
    let agree = |stores: Json| json!([{ "agree": { "stores": stores } }]);
    let (call, at) = (json!({ "call": "a" }), "/hypothesis/always/0/agree/stores");
    check(call.clone(), "append", agree(json!(["a"])), &format!("{at}: name from 2"));
    check(call.clone(), "append", agree(json!(["a", "api"])), &format!("{at}/1: \"agree\" compares stores"));
    check(call, "write", agree(json!(["a", "b"])), &format!("{at}/0: \"agree\" is for logs and sets"));
}

#[test]
fn a_pivot_is_the_last_call_with_an_undo() {
    let services = shop(json!([{ "call": "a", "undo": { "pivot": true } }, { "call": "b", "undo": {} }]));
    let said = located_errors(&services, &json!({ "operations": { "append": 1 } }), &json!({}));
    assert!(
        said.len() == 1 && said[0].starts_with("/services/api/handler/steps: the call to \"b\" has an `undo`"),
        "{said:?}"
    );
}

#[test]
fn writes_that_no_data_check_judges_get_a_note() {
    let notes = |step: Json| run(&shop(json!([step])), &orders("append", json!(["lost_writes"]))).notes;
    let note = "The data checks of \"api\" leave out its writes, because no store provides their answer.".to_owned();
    assert!(notes(json!({ "call": "a", "optional": true })).contains(&note));
    assert!(!notes(json!({ "call": "a" })).contains(&note));
}

#[test]
fn a_cache_that_returns_a_compensated_element_is_not_linearizable() {
    // The append is in the store from 1.002 s to 1.104 s. The first read sees it; the second begins after the compensation.
    let script = json!([
        { "number": 0, "at": "1s", "append": { "key": 0, "element": 7 } },
        { "number": 1, "at": "1.05s", "read": { "key": 0 } },
        { "number": 2, "at": "1.5s", "read": { "key": 0 } },
    ]);
    let parts = json!({
        "duration": "2s", "clients": { "operations": { "script": script }, "guards": [] },
        "hypothesis": { "always": ["linearizable"] },
    });
    let reading = |from: &str| {
        let saga = json!([{ "call": "a", "undo": {} }, { "wait": "100ms" }, "fail"]);
        let mut services = shop(json!([{ "by_request": { "reads": [{ "call": from }], "writes": saga } }]));
        services["cache"] = json!({ "cache": { "of": "a", "ttl": "10s" } });
        check(&run(&services, &parts), "linearizable").clone()
    };
    assert_eq!(reading("a").verdict.class(), None);
    let cached = reading("cache");
    assert_eq!(cached.verdict, Verdict::Refuted(Class::Safety));
    assert!(cached.explanation.starts_with("c-2 began at 1.5s and found the element 7 in k0"), "{cached:?}");
}

#[test]
fn the_reads_of_checks_do_not_write() {
    let mut services = shop(json!([{ "call": "a", "as": "add" }, { "call": "b" }]));
    let mut parts =
        orders("add", json!([{ "same_values": { "stores": ["a", "b"] } }, { "liveness": { "within": "1s" } }]));
    parts["final_reads"] = json!(true);
    services["b"] = json!({ "single": {} });
    assert_eq!(check(&run(&services, &parts), "same_values").verdict, Verdict::Holds);
}

#[test]
fn a_saga_that_sometimes_aborts_is_live() {
    let steps =
        json!([{ "call": "a", "as": "append", "undo": {} }, { "chance": { "share": "30%", "then": ["fail"] } }]);
    let mut parts = orders("read", json!([{ "liveness": { "within": "2s" } }]));
    parts["clients"]["keys"] = json!({ "uniform": { "count": 20 } });
    assert_eq!(check(&run(&shop(steps), &parts), "liveness").verdict, Verdict::Holds);
}

#[test]
fn final_reads_are_in_no_count() {
    let mut parts = orders("write", json!([]));
    parts["final_reads"] = json!(true);
    let run = run(&shop(json!(["fail"])), &parts);
    let operations = run.load_operations().len() as u64;
    assert!(run.final_reads > 0);
    assert_eq!(figure(&run, "failed_by_step", &of_service("api")), Some(Quantity::Count(operations)));
}
