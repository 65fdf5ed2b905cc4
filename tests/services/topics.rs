//! Topics and their consumer groups.

use partita::check::{Class, Quantity, Verdict};
use partita::scenario::Run;
use partita_host::{Reply, Request, SpanKind};
use serde_json::{Value as Json, json};

use super::{check, errors, figure, of_service, run, traced, warnings};

/// A member of the group that has the name of its store.
fn consumer(store: &str, replicas: u32, mut from: Json, step: Json) -> Json {
    (from["topic"], from["group"]) = (json!("api"), json!(store));
    json!({ "handler": { "replicas": replicas, "from": from, "steps": [step, { "call": store }] } })
}

fn system(topic: Json, consumer: Json) -> Json {
    json!({ "api": { "topic": topic }, "x": { "single": {} }, "a": consumer })
}

fn wait(milliseconds: u64) -> Json {
    json!({ "wait": format!("{milliseconds}ms") })
}

/// Appends at a constant rate for some seconds, with further parts.
fn load(rate: u64, seconds: u64, mut parts: Json) -> Json {
    (parts["duration"], parts["warm_up"], parts["settle"]) = (json!(format!("{seconds}s")), json!("0s"), json!("8s"));
    parts["clients"] = json!({
        "arrivals": { "constant": format!("{rate}/s") }, "operations": { "append": 1 }, "keys": { "uniform": { "count": 50 } }
    });
    parts
}

fn count(run: &Run, name: &str, service: &str) -> u64 {
    match figure(run, name, &of_service(service)) {
        Some(Quantity::Count(count)) => count,
        other => other.map_or(0, |other| panic!("{name}: {other:?}")),
    }
}

/// The lag of a service's group at the start of a second.
fn lag_at(run: &Run, service: &str, second: u64) -> u64 {
    let gauge = run.records.gauges.iter().find(|gauge| gauge.name == "lag" && gauge.of == service).expect("a lag");
    gauge.steps.iter().rfind(|(at, _)| at.as_nanos() <= second * 1_000_000_000).map_or(0, |step| step.1)
}

/// The times of the appends that reached stores, in milliseconds.
fn stored_at(run: &Run, store: &str) -> Vec<u64> {
    let calls = run.records.exchanges.iter().filter(|call| run.name(call.callee).starts_with(store));
    calls.map(|call| call.made.as_nanos() / 1_000_000).collect()
}

#[test]
#[cfg_attr(debug_assertions, ignore = "slow: use --profile ci")]
fn the_lag_of_each_group_grows_at_the_difference_of_the_rates() {
    // A message takes its wait and 3 ms at the store, and a batch 5 ms more for its fetch and its commit.
    let from = json!({ "batch": 5, "commit_every": "0s" });
    let mut services = system(json!({}), consumer("x", 1, from.clone(), wait(46)));
    (services["y"], services["b"]) = (json!({ "single": {} }), consumer("y", 1, from, wait(1)));
    let run = traced(&services, &load(50, 12, json!({})));
    let growth = lag_at(&run, "a", 12) - lag_at(&run, "a", 2);
    assert!(growth.abs_diff((50 - 20) * 10) <= 5, "{growth}");
    assert!(lag_at(&run, "b", 12) <= 2);
    assert!(count(&run, "lag", "a").abs_diff(lag_at(&run, "a", 12)) <= 5);
}

#[test]
#[cfg_attr(debug_assertions, ignore = "slow: use --profile ci")]
fn partitions_limit_the_members_that_work() {
    // Each member with a partition does 10 messages a second, from 0.3 s on.
    for (partitions, working) in [(1, 1), (2, 2), (8, 4)] {
        let services = system(json!({ "partitions": partitions }), consumer("x", 4, json!({}), wait(97)));
        let parts = load(200, 4, json!({}));
        let done = stored_at(&traced(&services, &parts), "x").into_iter().filter(|at| (1_000..4_000).contains(at));
        assert!(done.count().abs_diff(30 * working) <= 2 * working, "{partitions}");
        assert_eq!(warnings(&services, &parts).len(), usize::from(partitions < 4));
    }
}

#[test]
fn a_dead_member_is_replaced_after_its_session_and_repeats_what_it_had_not_committed() {
    let from = json!({ "commit_every": "2s", "session_timeout": "1500ms" });
    let crash = json!({ "crash": { "where": ["a-0"], "at": "3400ms" } });
    let hypothesis = json!({ "always": ["lost_writes", { "of": "a", "doubled": {} }] });
    let parts = load(20, 7, json!({ "faults": [crash], "hypothesis": hypothesis }));
    let run = traced(&system(json!({}), consumer("x", 2, from, wait(1))), &parts);
    assert_eq!(check(&run, "lost_writes").verdict, Verdict::Holds);
    // The group began at 0.4 s, so its last commit was a second before the crash.
    let doubled = check(&run, "doubled:a");
    assert!(["19", "20", "21"].contains(&&doubled.observed[..2]), "{doubled:?}");
    assert!(doubled.explanation.contains("\"api\" delivered this write 2 times to \"a\""), "{doubled:?}");
    let resumed = stored_at(&run, "x").into_iter().find(|&at| at > 3_400).expect("a successor");
    assert!((4_850..5_000).contains(&resumed), "{resumed}");
    // The second one is for its return, when the load has ended.
    assert_eq!(count(&run, "rebalances", "a"), 2);
}

#[test]
fn a_batch_that_exceeds_max_poll_is_never_committed() {
    // The first fetch finds about 25 messages, which take 2.5 s.
    for (batch, is_stuck) in [(500, true), (5, false)] {
        let from = json!({ "batch": batch, "commit_every": "0s", "max_poll": "1s" });
        let run = traced(&system(json!({}), consumer("x", 1, from, wait(97))), &load(100, 1, json!({})));
        let is_commit = |call: &&partita_host::Exchange| call.asked.0.kind() == "commit_offsets";
        let commits = run.records.exchanges.iter().filter(is_commit);
        let accepted = commits.filter(|call| matches!(call.ended, Some((_, Ok(Reply::Ok(_)))))).count();
        assert_eq!((accepted == 0, count(&run, "refused_commits", "a") > 0), (is_stuck, is_stuck));
    }
}

#[test]
fn each_group_has_its_own_contract_and_a_failure_blocks_or_is_skipped() {
    let newer =
        json!({ "if": { "switch": "old", "then": [{ "call": "log" }], "else": [{ "call": "log", "version": 2 }] } });
    let reader = |store, version: u32, on_failure| {
        let mut reader = consumer(store, 1, json!({ "on_failure": on_failure }), json!({ "understands": version }));
        reader["handler"]["from"]["topic"] = json!("log");
        reader
    };
    let services = json!({
        "api": { "handler": { "steps": [newer] } }, "log": { "topic": {} },
        "x": { "single": {} }, "y": { "single": {} }, "z": { "single": {} },
        "a": reader("x", 1, "retry"), "b": reader("y", 1, "skip"), "d": reader("z", 2, "retry"),
    });
    // Of the 40 messages, the ten in the second second are new.
    let switch = json!({ "switch": { "name": "old", "where": ["api-0"], "at": "1050ms", "for": "1s" } });
    let always = ["a", "b", "d"].map(|group| json!({ "of": group, "lost_writes": {} }));
    let run = run(&services, &load(10, 4, json!({ "faults": [switch], "hypothesis": { "always": always } })));
    let later = run.history().operations.iter().filter(|it| it.invoked.as_nanos() > 1_050_000_000).count();
    let [blocked, skipped, done] = ["a", "b", "d"].map(|group| check(&run, &format!("lost_writes:{group}")));
    assert_eq!(blocked.verdict, Verdict::Refuted(Class::Liveness));
    assert_eq!(blocked.observed, format!("no lost write, but {later} acknowledged writes late"));
    assert_eq!((skipped.verdict, &*skipped.observed), (Verdict::Refuted(Class::Safety), "10 lost writes"));
    assert!(skipped.explanation.contains("skipped 10 messages"), "{skipped:?}");
    assert_eq!(done.verdict, Verdict::Holds);
}

#[test]
fn retention_loses_what_a_group_has_not_read() {
    let down = json!({ "crash": { "where": ["a-0"], "at": "0s", "for": "4s" } });
    let parts = load(20, 5, json!({ "faults": [down], "hypothesis": { "always": ["lost_writes"] } }));
    let from = json!({ "commit_every": "0s" });
    let run = run(&system(json!({ "keep_for": "2s" }), consumer("x", 1, from, wait(1))), &parts);
    // The first fetch is at 4.3 s, when the messages of the first 2.3 s are gone.
    let lost = check(&run, "lost_writes");
    let number: u64 = lost.observed.split(' ').next().and_then(|it| it.parse().ok()).expect("a number");
    assert!(number.abs_diff(46) <= 2 && count(&run, "expired_messages", "a").abs_diff(46) <= 4, "{lost:?}");
    assert!(lost.explanation.contains("see its `keep_for`"), "{lost:?}");
}

#[test]
fn two_groups_have_keys_and_branches_of_their_own() {
    let mut services = system(json!({}), consumer("x", 1, json!({}), wait(1)));
    (services["x"], services["b"]) = (json!({ "raft": {} }), consumer("x", 1, json!({}), wait(30)));
    services["b"]["handler"]["from"]["group"] = json!("other");
    let run = traced(&services, &load(5, 2, json!({})));
    let is_done = |call: &&partita_host::Exchange| matches!(call.ended, Some((_, Ok(Reply::Ok(_)))));
    let writes = run.records.exchanges.iter().filter(|call| run.name(call.callee).starts_with('x')).filter(is_done);
    let keys: std::collections::BTreeSet<_> = writes.map(|call| call.asked.1.idempotency).collect();
    let last = run.history().operations.last().expect("an operation");
    assert_eq!(keys.len(), 2 * run.history().operations.iter().filter(|it| it.outcome.is_answered()).count());
    assert!(matches!(last.request, Request::Append { .. }));
    let trees = run.records.spans.as_ref().expect("spans");
    let (mut open, mut deliveries) = (Vec::from_iter(trees.roots_of("c")(last.number)), Vec::new());
    while let Some(index) = open.pop() {
        let span = trees.all()[index];
        deliveries.extend((span.kind == SpanKind::Delivery && !span.has_failed()).then(|| run.name(span.node)));
        open.extend(trees.children(index));
    }
    deliveries.sort_unstable();
    assert_eq!(deliveries, ["a-0", "b-0"]);
}

#[test]
#[cfg_attr(debug_assertions, ignore = "slow: use --profile ci")]
fn messages_and_offsets_survive_the_loss_of_the_leader_and_a_restart_from_a_snapshot() {
    let restart = json!({ "restart": { "where": { "all": { "of": "api" } }, "at": "4s", "after": "100ms" } });
    let leader =
        json!({ "crash": { "where": { "leader": { "of": "api" } }, "at": "2s", "for": "1s", "silent": true } });
    let hypothesis = json!({ "always": ["lost_writes", "doubled", "invariants"] });
    for replicas in [1, 3] {
        let topic = json!({ "replicas": replicas, "partitions": 4 });
        let from = json!({ "at_once": 2, "commit_every": "0s" });
        let parts = load(300, 5, json!({ "faults": [leader, restart], "hypothesis": hypothesis }));
        let run = run(&system(topic, consumer("x", 2, from, wait(1))), &parts);
        assert_eq!(run.verdict, Verdict::Holds, "{:?}", run.checks);
        assert_eq!(count(&run, "rebalances", "a"), 0);
    }
}

#[test]
fn consumers_scale_with_their_own_lag_and_leave_without_repeating_work() {
    let mut services =
        system(json!({ "partitions": 4 }), consumer("x", 4, json!({ "batch": 5, "commit_every": "0s" }), wait(47)));
    services["a"]["scale"] = json!({ "min": 1, "target": { "messages": 10 }, "every": "1s", "ready_after": "100ms", "stabilize_down": "1s" });
    let run = run(&services, &load(35, 10, json!({ "hypothesis": { "always": ["lost_writes", "doubled"] } })));
    assert_eq!(run.verdict, Verdict::Holds, "{:?}", run.checks);
    assert!(count(&run, "most_replicas", "a") > 1 && count(&run, "rebalances", "a") > 1);
}

#[test]
fn a_source_that_does_not_fit_is_an_error() {
    let said = |source: Json, from: Json| {
        errors(&json!({ "api": source, "a": { "handler": { "from": from, "steps": [] } } }), &json!({})).concat()
    };
    let (topic, queue) = (|| json!({ "topic": {} }), || json!({ "queue": {} }));
    assert_eq!(said(topic(), json!("api")), "\"a\" takes its work from the topic \"api\" as from a queue");
    assert_eq!(
        said(queue(), json!({ "topic": "api", "group": "g" })),
        "\"a\" reads \"api\" as a topic, which it is not"
    );
    assert!(said(topic(), json!({ "topic": "api" })).contains("add \"group\""));
    assert!(said(queue(), json!({ "queue": "api", "batch": 3 })).starts_with("`batch` is for a consumer group"));
    let upgrade = json!({ "where": ["api-0"], "to": { "topic": { "partitions": 2 } }, "at": "1s" });
    let said = errors(&json!({ "api": topic() }), &json!({ "faults": [{ "rolling_upgrade": upgrade }] }));
    assert_eq!(said, ["\"api\" cannot change its number of partitions during a run"]);
}
