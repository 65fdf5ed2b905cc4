//! The kind `primary_replica`: latencies and losses against closed forms, failover, and the promises of its settings.

use partita::host::Value;
use partita::kernel::Span;
use partita::load::Outcome;
use partita::scenario::Run;
use partita::store::Promise;
use partita_check::{Quantity, Subject, Verdict};
use serde_json::{Value as Json, json};

use crate::support::{assert_says, check, run_file, try_read};

/// A store `db` with these settings, links of 1 ms, a disk that takes 2 ms for an entry, and a client `c` that writes to `db-0`.
fn file(settings: &Json) -> Json {
    json!({
        "version": 1, "title": "A test", "duration": "6s", "settle": "2s",
        "network": { "latency": "1ms" },
        "services": { "db": { "primary_replica": settings, "host": { "disk": { "write": "0s", "sync": "2ms" } } } },
        "clients": { "c": {
            "calls": "db", "prefer": "db-0", "arrivals": { "constant": "20/s" }, "operations": { "write": 1 }, "timeout": "500ms"
        } },
        "hypothesis": { "always": ["lost_writes", "invariants"] }
    })
}

fn figure(run: &Run, name: &str) -> Option<Quantity> {
    crate::support::figure(run, name, &Subject::Service("db".to_owned()))
}

fn count(run: &Run, name: &str) -> u64 {
    if let Some(Quantity::Count(count)) = figure(run, name) { count } else { 0 }
}

/// The start and the latency of each acknowledged operation, in milliseconds.
fn acknowledged(run: &Run) -> Vec<(f64, f64)> {
    let done = run.load_operations().iter().filter(|operation| matches!(operation.outcome, Outcome::Ok(_)));
    let millis = |nanos: u64| nanos as f64 / 1e6;
    done.map(|it| (millis(it.invoked.as_nanos()), millis(it.completed.since(it.invoked).as_nanos()))).collect()
}

/// Puts the client and `db-0` into one zone, and the other nodes into another at this distance.
fn with_distance(mut file: Json, nodes: usize, latency: &Json) -> Json {
    let placement: Vec<_> = (0..nodes).map(|node| if node == 0 { "near" } else { "far" }).collect();
    file["hosts"] = json!({ "zones": { "near": {}, "far": {} }, "placement": { "db": placement } });
    file["network"]["between"] = json!([{ "zones": ["near", "far"], "latency": latency }]);
    file
}

#[test]
fn each_stage_of_wait_for_adds_its_time() {
    // The client's round trip and the primary's sync take 4 ms. Then come the replica's round trip, its sync, and its work.
    for (until, expected) in [(None, 4.0), (Some("received"), 24.0), (Some("synced"), 26.0), (Some("applied"), 31.0)]
    {
        let mut settings = json!({ "apply": "5ms" });
        until.into_iter().for_each(|until| settings["wait_for"] = json!({ "until": until }));
        let done = acknowledged(&run_file(&with_distance(file(&settings), 3, &json!("10ms")), 1));
        assert!(done.len() >= 119 && done[1..].iter().all(|it| it.1 == expected), "{until:?}: {done:?}");
    }
}

#[test]
#[cfg_attr(debug_assertions, ignore = "slow: use --profile ci")]
fn the_latency_of_wait_for_is_an_order_statistic() {
    // A round trip is the sum of two uniform times up to 20 ms. The mean of the k-th fastest of four is the integral of the
    // probability that fewer than k have ended. The client's round trip and two syncs add 6 ms.
    let ended = |t: f64| if t < 20.0 { t * t / 800.0 } else { 1.0 - (40.0 - t) * (40.0 - t) / 800.0 };
    let power = |base: f64, exponent: usize| std::iter::repeat_n(base, exponent).product::<f64>();
    let exactly = |j: usize, p: f64| [1.0, 4.0, 6.0, 4.0][j] * power(p, j) * power(1.0 - p, 4 - j);
    for k in 1..=4 {
        let fewer = |step: u32| (0..k).map(|j| exactly(j, ended(f64::from(step) / 100.0))).sum::<f64>() / 100.0;
        let expected = 6.0 + (0..4_000).map(fewer).sum::<f64>();
        let settings = json!({ "replicas": 5, "heartbeat": "1m", "wait_for": { "replicas": k } });
        let mut file = with_distance(file(&settings), 5, &json!({ "uniform": { "low": "0ms", "high": "20ms" } }));
        file["duration"] = json!("30s");
        let done = acknowledged(&run_file(&file, 1));
        let mean = done.iter().map(|it| it.1).sum::<f64>() / done.len() as f64;
        // The standard error of 600 writes is below 0.25 ms.
        assert!((mean - expected).abs() < 0.8, "{k}: {mean} and not {expected}");
    }
}

#[test]
#[cfg_attr(debug_assertions, ignore = "slow: use --profile ci")]
fn an_asynchronous_failover_loses_the_write_rate_times_the_lag() {
    for (rate, lag) in [(100, 200), (400, 100)] {
        let settings = json!({ "failover": { "after": "1s" } });
        let mut file = with_distance(file(&settings), 3, &json!(format!("{lag}ms")));
        file["clients"]["c"]["arrivals"] = json!({ "constant": format!("{rate}/s") });
        // The cut takes the entries that are on their way. All writes go to one register, so later ones cover the lost ones.
        file["faults"] = json!([
            { "partition": { "groups": [["db-0"], "rest"], "at": "2s" } },
            { "crash": { "where": ["db-0"], "at": "2s" }, "may_miss": true },
        ]);
        file["clients"]["c"].as_object_mut().expect("a client").remove("prefer");
        file["clients"]["c"]["guards"] = json!([]);
        let run = run_file(&file, 1);
        let (lost, check) = (count(&run, "lost_writes"), check(&run, "lost_writes"));
        assert!(lost.abs_diff(rate * lag / 1_000) <= 1, "{lost}");
        assert_eq!(check.observed, format!("{lost} lost writes"));
        assert!(check.explanation.contains("db-0 acknowledged it as the primary of epoch 1, and db-1"), "{check:?}");
    }
}

/// The primary and its client are cut off from 2 s to 5 s.
fn split(settings: &Json) -> Run {
    let mut file = file(settings);
    file["faults"] = json!([{ "partition": { "groups": [["db-0", "c"], "rest"], "at": "2010ms", "for": "2980ms" } }]);
    file["hypothesis"]["always"] = json!(["lost_writes", "invariants", "convergence"]);
    let run = run_file(&file, 1);
    assert_eq!([check(&run, "invariants").verdict, check(&run, "convergence").verdict], [Verdict::Holds; 2]);
    run
}

fn acknowledged_in_split(run: &Run) -> u64 {
    acknowledged(run).iter().filter(|(at, latency)| *at > 2_010.0 && at + latency < 4_990.0).count() as u64
}

#[test]
fn a_cut_off_primary_loses_what_it_acknowledges() {
    let unfenced = split(&json!({ "failover": { "after": "1s" } }));
    assert_eq!(acknowledged_in_split(&unfenced), 59);
    assert!((59..=60).contains(&count(&unfenced, "lost_writes")));
    assert!((59..=60).contains(&count(&unfenced, "discarded_entries")));
    // The lease of 0.98 s began at 2 s.
    let fenced = split(&json!({ "failover": { "after": "1s", "fence": true } }));
    assert_eq!((acknowledged_in_split(&fenced), count(&fenced, "lost_writes")), (19, 19));
    let synchronous = split(&json!({ "failover": { "after": "1s" }, "wait_for": {} }));
    assert_eq!((acknowledged_in_split(&synchronous), count(&synchronous, "lost_writes")), (0, 0));
    let without_failover = split(&json!({}));
    assert_eq!((acknowledged_in_split(&without_failover), count(&without_failover, "lost_writes")), (59, 0));
}

#[test]
fn else_after_falls_back_until_the_replicas_have_caught_up() {
    let run = split(&json!({ "wait_for": { "else_after": "300ms" } }));
    assert_eq!(count(&run, "fallbacks_to_async"), 1);
    let latency = |at: f64| acknowledged(&run).into_iter().find(|it| it.0 >= at).map(|it| it.1);
    assert_eq!([1_000.0, 2_010.0, 3_000.0, 5_500.0].map(latency), [8.0, 304.0, 4.0, 8.0].map(Some));
}

#[test]
fn each_promotion_after_the_warm_up_is_a_change_of_leader() {
    let changes = |crashes: &[&str], warm_up: &str| {
        let mut file = file(&json!({ "replicas": 3, "failover": { "after": "500ms" } }));
        let crash = |at| json!({ "crash": { "where": { "leader": { "of": "db" } }, "at": at, "for": "1500ms" } });
        file["faults"] = crashes.iter().map(crash).collect();
        file["warm_up"] = warm_up.into();
        figure(&run_file(&file, 1), "leader_changes")
    };

    assert_eq!(changes(&[], "0s"), Some(Quantity::Count(0)));
    assert_eq!(changes(&["1s", "4s"], "0s"), Some(Quantity::Count(2)));
    assert_eq!(changes(&["1s", "4s"], "3s"), Some(Quantity::Count(1)));
}

#[test]
fn the_most_recent_replica_is_promoted() {
    // The witnesses alone would give `db-1` a majority.
    let mut file = file(&json!({ "failover": { "after": "1s", "witnesses": 2 } }));
    file["faults"] = json!([
        { "partition": { "groups": [["db-0"], ["db-1"]], "at": "1s" } },
        { "crash": { "where": ["db-0"], "at": "1525ms" } },
    ]);
    let run = run_file(&file, 1);
    assert_eq!((count(&run, "failovers"), count(&run, "lost_writes")), (1, 0));
    assert!(acknowledged(&run).iter().any(|it| (2_500.0..2_800.0).contains(&it.0)));
}

#[test]
fn a_replica_that_applies_too_slowly_lags_by_the_difference() {
    // 200 writes need 8 s of work, and the last one comes after 4 s.
    let mut file = file(&json!({ "apply": "40ms" }));
    (file["duration"], file["settle"]) = (json!("4s"), json!("5s"));
    file["clients"]["c"]["arrivals"] = json!({ "constant": "50/s" });
    let Some(Quantity::Time(lag)) = figure(&run_file(&file, 1), "replication_lag") else { panic!("no lag") };
    assert!((Span::from_millis(3_950)..Span::from_millis(4_100)).contains(&lag), "{lag}");
}

#[test]
fn deduplicate_survives_a_failover() {
    for (deduplicate, expected) in [(false, 2), (true, 1)] {
        let mut file = file(&json!({ "wait_for": {}, "failover": { "after": "500ms" }, "deduplicate": deduplicate }));
        let script = json!([{ "number": 0, "at": "1s", "add": { "key": 0, "delta": 1 } }, { "number": 1, "at": "4s", "read": { "key": 0 } }]);
        file["clients"]["c"] = json!({
            "calls": "db", "operations": { "script": script }, "timeout": "2s", "attempts": 100, "backoff": "50ms", "resend_writes": true
        });
        // The entry has reached the replicas, and their confirmation is not back.
        file["faults"] = json!([{ "crash": { "where": ["db-0"], "at": "1005ms" } }]);
        assert_eq!(run_file(&file, 1).load_operations()[1].outcome, Outcome::Ok(Value::Int(expected)));
    }
}

#[test]
fn promises_follow_from_the_settings() {
    use Promise::{Convergent, Durable, Linearizable};
    let (all, durable, least) =
        (&[Linearizable, Durable, Convergent][..], &[Durable, Convergent][..], &[Convergent][..]);
    let fenced = json!({ "fence": true });
    for (settings, expected) in [
        (json!({}), all),
        (json!({ "failover": fenced }), least),
        (json!({ "failover": {}, "wait_for": {} }), durable),
        (json!({ "failover": fenced, "wait_for": { "until": "applied" } }), all),
        (json!({ "failover": fenced, "wait_for": { "until": "received" } }), least),
        (json!({ "failover": fenced, "wait_for": { "else_after": "1s" } }), least),
        (json!({ "failover": fenced, "wait_for": {}, "replicas": 5 }), least),
        (json!({ "failover": fenced, "wait_for": { "replicas": 2 }, "replicas": 5 }), all),
        (json!({ "failover": { "witnesses": 1 }, "wait_for": {}, "replicas": 2 }), durable),
        (json!({ "failover": { "witnesses": 2 }, "wait_for": {}, "replicas": 3 }), least),
    ] {
        let scenario = try_read(&file(&settings)).expect("a scenario");
        assert_eq!(scenario.services().next().expect("a store").1.promises(), expected, "{settings}");
    }
}

#[test]
fn settings_that_cannot_work_are_refused() {
    for (settings, expected) in [
        (json!({ "wait_for": { "replicas": 3 } }), "needs at least 4"),
        (json!({ "replicas": 2, "failover": {} }), "one of two voters is not a majority"),
        (json!({ "replicas": 1, "failover": { "witnesses": 2 } }), "a second replica"),
        (json!({ "heartbeat": "1s", "failover": { "after": "1s" } }), "after 1s of silence"),
        (json!({ "failover": { "after": "1ns" } }), "at least 1ms"),
        (json!({ "failover": { "clock_drift_bound": "100%" } }), "at most 50%"),
    ] {
        let problems = try_read(&file(&settings)).err().unwrap_or_default();
        assert!(problems.contains(expected), "{settings}: {problems}");
    }
}

/// Two sessions read and write faster than the replicas apply. `shape` may put services between them and the store.
fn lagging(reads: &str, shape: impl Fn(&mut Json)) -> Run {
    let mut file = file(&json!({ "apply": "50ms", "failover": { "witnesses": 2 } }));
    file["duration"] = json!("2s");
    file["clients"]["c"] = json!({
        "calls": "db", "reads": reads, "arrivals": { "closed": { "sessions": 2, "think": "10ms" } },
        "operations": { "read": 1, "write": 1 }, "keys": { "uniform": { "count": 3 } }
    });
    file["hypothesis"]["always"] = json!([{ "session_guarantees": ["read_your_writes", "monotonic_reads"] }, { "availability": { "at_least": "100%" } }]);
    shape(&mut file);
    run_file(&file, 1)
}

#[test]
#[cfg_attr(debug_assertions, ignore = "slow: use --profile ci")]
fn only_reads_at_any_replica_miss_the_own_writes() {
    let shapes: [fn(&mut Json); 4] = [
        |_| {},
        |file| file["clients"]["c"]["guards"] = json!([]),
        |file| {
            file["services"]["api"] = json!({ "handler": { "replicas": 2, "steps": [{ "call": "db" }] } });
            file["clients"]["c"]["calls"] = json!("api");
        },
        |file| {
            let reads = std::mem::replace(&mut file["clients"]["c"]["reads"], json!("replicas"));
            file["services"]["api"] = json!({ "handler": { "steps": [{ "call": "db", "reads": reads }] } });
            file["clients"]["c"]["calls"] = json!("api");
        },
    ];
    for (number, shape) in shapes.into_iter().enumerate() {
        for (reads, holds) in [("primary", true), ("replicas", false), ("own_writes", true)] {
            let run = lagging(reads, shape);
            assert_eq!(check(&run, "session_guarantees").verdict == Verdict::Holds, holds, "{number}: {reads}");
            assert_eq!(check(&run, "availability").verdict, Verdict::Holds, "{number}: {reads}");
        }
    }
}

#[test]
fn reads_are_spread_over_the_nodes_with_data() {
    for (reads, guards) in [("replicas", false), ("own_writes", false), ("own_writes", true)] {
        let mut file = file(&json!({ "failover": { "witnesses": 2 } }));
        file["clients"]["c"] =
            json!({ "calls": "db", "reads": reads, "arrivals": { "constant": "20/s" }, "operations": { "read": 1 } });
        if guards {
            file["clients"]["c"]["guards"] = json!([]);
        }
        let done = acknowledged(&run_file(&with_distance(file, 5, &json!("10ms")), 1));
        let taking = |latency: f64| done.iter().filter(|it| it.1 == latency).count();
        assert_eq!((taking(2.0), taking(20.0)), (40, 80), "{reads}");
    }
}

#[test]
fn a_preference_without_a_primary_gets_a_warning() {
    let mut file = file(&json!({}));
    file["clients"]["c"]["reads"] = json!("replicas");
    assert!(try_read(&file).expect("a scenario").warnings.is_empty());
    file["services"]["db"] = json!({ "raft": {} });
    assert!(try_read(&file).expect("a scenario").warnings.to_string().contains("`reads` of \"c\" has no effect"));
}

#[test]
fn own_writes_has_a_position_for_each_shard() {
    for (reads, holds) in [("replicas", false), ("own_writes", true)] {
        let run = lagging(reads, |file| file["services"]["db"]["shards"] = json!({ "count": 2 }));
        assert_eq!(check(&run, "session_guarantees").verdict == Verdict::Holds, holds, "{reads}");
    }
}

#[test]
fn an_outage_is_explained_by_the_node_that_is_missing() {
    for (settings, node, expected) in [
        (json!({}), "db-0", "needed db-0, the primary of \"db\", which was down"),
        (json!({ "wait_for": { "replicas": 2 } }), "db-2", "of a replica (`wait_for`): only 2 of the 3"),
    ] {
        let mut file = file(&settings);
        file["faults"] = json!([{ "crash": { "where": [node], "at": "2s", "for": "2s" } }]);
        file["hypothesis"]["always"] = json!([{ "availability": { "at_least": "99%" } }]);
        let run = run_file(&file, 1);
        assert!(run.checks[0].explanation.contains(expected), "{}", run.checks[0].explanation);
    }
}

/// The client appends ten elements, one a second from 0 s on, and `db-0` is down for 100 ms from `at`.
fn restarted(settings: &Json, at: &str, disk_keeps: &str) -> Json {
    let mut file = file(settings);
    file["duration"] = json!("10s");
    let append =
        |n: u64| json!({ "number": n, "at": format!("{}ms", n * 1_000 + 100), "append": { "key": 0, "element": n } });
    file["clients"]["c"] =
        json!({ "calls": "db", "operations": { "script": (0..10).map(append).collect::<Vec<_>>() } });
    file["faults"] = json!([{ "crash": { "where": ["db-0"], "at": at, "for": "100ms", "disk_keeps": disk_keeps } }]);
    file["hypothesis"]["always"] = json!(["lost_writes", "convergence"]);
    file
}

#[test]
fn replicas_lose_their_data_with_a_primary_that_returns_empty() {
    let synchronous = json!({ "wait_for": { "replicas": 2 } });
    for settings in [json!({}), synchronous, json!({ "failover": { "after": "3s", "fence": true } })] {
        // Later writes fill more positions than were lost, as many, or none.
        for (at, earlier) in [("1500ms", 2), ("4500ms", 5), ("9500ms", 10)] {
            let run = run_file(&restarted(&settings, at, "wiped"), 1);
            assert_eq!(acknowledged(&run).len(), 10, "{settings}, {at}");
            assert_eq!((count(&run, "lost_writes"), count(&run, "discarded_entries")), (earlier, 2 * earlier));
            // Without a later write, no node has an object to compare.
            let converged = if earlier < 10 { Verdict::Holds } else { Verdict::Inconclusive };
            assert_eq!(check(&run, "convergence").verdict, converged, "{settings}, {at}");
            assert_says(&check(&run, "lost_writes").explanation, &["db-0 acknowledged it, restarted without it"]);
        }
        let intact = run_file(&restarted(&settings, "4500ms", "nothing"), 1);
        assert_eq!((intact.verdict, count(&intact, "discarded_entries")), (Verdict::Holds, 0), "{settings}");
    }
}

#[test]
fn a_replica_that_was_away_does_not_splice_the_logs() {
    // When `db-2` returns, its log of 3 entries is shorter than the primary's new one, as long, or longer.
    for back in ["5s", "3s", "2s"] {
        let mut file = restarted(&json!({}), "2600ms", "wiped");
        let away = json!({ "crash": { "where": ["db-2"], "at": "2500ms", "for": back } });
        file["faults"].as_array_mut().expect("faults").push(away);
        let run = run_file(&file, 1);
        assert_eq!((count(&run, "lost_writes"), count(&run, "discarded_entries")), (3, 6), "{back}");
        assert_eq!(check(&run, "convergence").verdict, Verdict::Holds, "{back}");
    }
}

#[test]
fn overwritten_writes_that_a_disk_has_lost_are_counted() {
    // The 40 writes of the first two seconds go to the same register as the later ones.
    let mut file = file(&json!({ "replicas": 1 }));
    file["faults"] =
        json!([{ "crash": { "where": ["db-0"], "at": "1975ms", "for": "10ms", "disk_keeps": "wiped" } }]);
    let run = run_file(&file, 1);
    let earlier = acknowledged(&run).iter().filter(|(at, _)| *at < 1_975.0).count() as u64;
    assert!((39..=40).contains(&earlier));
    assert_eq!(count(&run, "lost_writes"), earlier);
}

/// `db-0` can send but hears no other node from 2 s on. Any node may take the client's writes.
fn deaf(failover: &Json, lasts: &str) -> Json {
    let mut file = file(&json!({ "heartbeat": "100ms", "wait_for": {}, "failover": failover }));
    file["duration"] = json!("10s");
    file["clients"]["c"].as_object_mut().expect("a client").remove("prefer");
    file["clients"]["c"]["guards"] = json!([]);
    file["faults"] = json!([{ "partition": { "from": ["db-1", "db-2"], "to": ["db-0"], "at": "2s", "for": lasts } }]);
    file
}

/// The start of the first acknowledged write from 2 s on, in milliseconds.
fn resumed(run: &Run) -> f64 {
    acknowledged(run).into_iter().map(|(at, _)| at).find(|&at| at >= 2_000.0).unwrap_or(f64::INFINITY)
}

#[test]
fn a_primary_that_may_not_answer_and_hears_nobody_is_replaced() {
    // The lease ends at 2.9 s. The voters count heartbeats for another second, and then wait for 1 s.
    let fenced = run_file(&deaf(&json!({ "after": "1s", "fence": true }), "7s"), 1);
    assert_eq!((fenced.verdict, count(&fenced, "failovers")), (Verdict::Holds, 1));
    assert!((4_800.0..5_200.0).contains(&resumed(&fenced)), "{}", resumed(&fenced));
    // Without a fence, a primary that restarts at 2.1 s may not answer either.
    let mut file = deaf(&json!({ "after": "1s" }), "7s");
    let restart = json!({ "crash": { "where": ["db-0"], "at": "2s", "for": "100ms" } });
    file["faults"].as_array_mut().expect("faults").push(restart);
    let restarted = run_file(&file, 1);
    assert_eq!((restarted.verdict, count(&restarted, "failovers")), (Verdict::Holds, 1));
    assert!((4_000.0..4_400.0).contains(&resumed(&restarted)), "{}", resumed(&restarted));
}

#[test]
fn an_isolated_primary_that_nobody_can_replace_regains_its_lease() {
    // `db-1` alone is no majority. After the cut, one heartbeat ends the isolation and the next one renews the lease.
    let mut file = deaf(&json!({ "after": "1s", "fence": true }), "4s");
    file["faults"].as_array_mut().expect("faults").push(json!({ "crash": { "where": ["db-2"], "at": "1s" } }));
    let run = run_file(&file, 1);
    assert_eq!((run.verdict, count(&run, "failovers")), (Verdict::Holds, 0));
    assert!((6_000.0..6_300.0).contains(&resumed(&run)), "{}", resumed(&run));
}

#[test]
fn a_voter_in_the_minority_of_a_fenced_primary_helps_to_replace_it() {
    // Of four nodes, `db-0` reaches only `db-1`, whose vote the other two need. The times are those of a primary that hears nobody.
    let mut file = deaf(&json!({ "after": "1s", "fence": true }), "7s");
    file["services"]["db"]["primary_replica"]["replicas"] = json!(4);
    file["faults"] = json!([{ "partition": { "groups": [["db-0"], ["db-2", "db-3"]], "at": "2s", "for": "7s" } }]);
    let run = run_file(&file, 1);
    assert_eq!((run.verdict, count(&run, "failovers")), (Verdict::Holds, 1));
    assert!(acknowledged(&run).iter().any(|(at, _)| (4_900.0..5_700.0).contains(at)));
}
