//! A run follows its work to the end. Each file in `open_work/` once got a wrong verdict or a wrong cause.

use partita::check::{Class, Verdict};
use partita::kernel::Span;
use partita::scenario::Run;
use serde_json::{Value as Json, json};

use super::endings::{LATE, UNSAFE, doubts, run};
use crate::support::{self, Folder, assert_says, json_of};

const EXCEEDED: Verdict = Verdict::Refuted(Class::Availability);

fn file(name: &str) -> Json {
    json_of(format!("tests/checks/open_work/{name}.json"))
}

fn with(name: &str, field: &str, value: Json) -> Json {
    let mut file = file(name);
    file[field] = value;
    file
}

fn explanation(run: &Run) -> &str {
    &run.checks[0].explanation
}

#[test]
fn slow_work_is_late_only_after_a_written_deadline() {
    for name in ["five-second-jobs", "write-behind", "consumer-restart", "durable-saga", "late-convergence"] {
        let (free, bounded) = (run(&file(name)), run(&with(name, "settle", json!("1s"))));
        assert_eq!((free.verdict, bounded.verdict), (Verdict::Holds, LATE), "{name}");
        assert_eq!(free.digest().value(), bounded.digest().value(), "{name}");
        assert_says(&free.notes[0], &["after the load to finish its work"]);
    }
}

#[test]
fn healthy_work_after_the_load_raises_no_doubt() {
    for name in ["healthy-notices", "healthy-jobs-without-store"] {
        assert_eq!(run(&file(name)).verdict, Verdict::Holds, "{name}");
        assert_eq!(run(&with(name, "settle", json!("0s"))).verdict, Verdict::Holds, "{name}");
    }
}

#[test]
#[cfg_attr(debug_assertions, ignore = "slow: use --profile ci")]
fn waits_and_counts_are_those_of_a_run_that_goes_on_for_five_minutes() {
    let names = [
        "dead-worker-waits",
        "backlog-waits",
        "unfinished-wait",
        "optional-calls-fail-later",
        "lease-expires-later",
        "letters-die-later",
        "late-dead-letters",
    ];
    for name in names {
        let long = run(&with(name, "settle", json!("300s")));
        assert_eq!((long.verdict, long.facts.epilogue_events), (EXCEEDED, 0), "{name}");

        for short in [file(name), with(name, "settle", json!("1s"))] {
            let short = run(&short);
            assert_eq!((short.verdict, &short.checks[0].observed), (EXCEEDED, &long.checks[0].observed), "{name}");
        }
    }
}

#[test]
fn the_last_of_a_backlog_waits_as_long_as_arithmetic_says() {
    // 600 jobs arrive within 20 s. Each takes 100 ms and a few calls of 1 ms, so the last begins after 60 to 66 s.
    let run = run(&file("backlog-waits"));
    let waited = support::figure(&run, "waited", &partita_check::Subject::Service("jobs".into()));
    let Some(partita::check::Quantity::Time(waited)) = waited else { panic!("{waited:?}") };
    assert!((Span::from_secs(40)..Span::from_secs(46)).contains(&waited), "{waited}");
}

#[test]
#[cfg_attr(debug_assertions, ignore = "slow: use --profile ci")]
fn a_replica_that_works_off_its_log_is_not_stuck() {
    // The replicas need 120 s for 600 entries, and differ on all objects until shortly before the end.
    let file = json!({
        "version": 1, "title": "Slow replicas", "duration": "30s",
        "services": { "db": { "primary_replica": { "replicas": 2, "apply": "200ms" } } },
        "clients": { "app": {
            "calls": "db", "arrivals": { "constant": "20/s" }, "operations": { "write": 1 }, "keys": { "uniform": { "count": 5 } },
        } },
        "hypothesis": { "always": ["convergence"] },
    });
    assert_eq!(run(&file).verdict, Verdict::Holds);
}

#[test]
fn a_restart_of_the_queue_is_not_blamed_on_its_visibility_timeout() {
    let file = json!({
        "version": 1, "title": "Long jobs with heartbeats", "duration": "20s",
        "services": {
            "db": { "single": {} },
            "jobs": { "queue": { "visibility_timeout": "30s" } },
            "worker": { "handler": {
                "from": { "queue": "jobs", "at_once": 50, "heartbeat": "10s" }, "steps": [{ "wait": "60s" }, { "call": "db" }],
            } },
        },
        "clients": { "app": { "calls": "jobs", "arrivals": { "constant": "1/s" }, "operations": { "append": 1 } } },
        "faults": [{ "id": "deploy", "restart": { "where": ["jobs-0"], "at": "15s" } }],
        "hypothesis": { "always": ["doubled"] },
    });

    let run = run(&file);
    assert_says(explanation(&run), &["jobs-0 was killed by the fault \"deploy\""]);
    assert!(!explanation(&run).contains("visibility_timeout"), "{}", explanation(&run));
}

#[test]
fn generated_files_keep_the_meaning_of_their_settle() {
    let free = run(&file("five-second-jobs"));
    assert_eq!((&free.resolved["settle"], &free.resolved["settle_is_deadline"]), (&json!("1s"), &json!(false)));
    assert_eq!(run(&free.resolved).verdict, Verdict::Holds);

    // This is how an earlier release resolved the same file.
    let mut earlier = free.resolved.clone();
    earlier.as_object_mut().unwrap().remove("settle_is_deadline");
    let bounded = run(&earlier);
    assert_eq!((bounded.verdict, bounded.digest().value()), (LATE, free.digest().value()));
    assert_eq!(bounded.resolved, earlier);
}

#[test]
fn a_settle_that_a_program_changes_is_a_deadline() {
    let mut scenario = support::read(&file("five-second-jobs"));
    scenario.settle = Span::from_secs(2);

    let changed = support::run(&scenario, 1);
    assert_eq!(changed.verdict, LATE);
    assert!(changed.resolved.get("settle_is_deadline").is_none());
}

#[test]
fn a_stuck_backlog_is_refuted_and_named() {
    let crash = json!([{ "crash": { "where": ["worker-0"], "at": "5s", "permanent": true } }]);
    let mut file = with("backlog-waits", "faults", crash);
    file["hypothesis"]["always"] = json!(["lost_writes", { "of": "jobs", "waited": { "at_most": "10h" } }]);

    let run = run(&file);
    assert_eq!((run.checks[0].verdict, run.checks[1].verdict), (LATE, Verdict::Inconclusive));
    assert_says(&run.notes[0], &["made no more progress", "messages in \"jobs\""]);
}

#[test]
#[cfg_attr(debug_assertions, ignore = "slow: use --profile ci")]
fn work_that_outlasts_a_limit_is_inconclusive_and_named() {
    // The worker needs ten hours for its 600 jobs.
    let mut file = file("backlog-waits");
    file["services"]["jobs"]["queue"]["visibility_timeout"] = json!("2m");
    file["services"]["worker"]["handler"]["steps"][0]["wait"] = json!("60s");
    file["hypothesis"]["always"] = json!([
        "lost_writes",
        { "of": "jobs", "waited": { "at_most": "5h" } },
        { "of": "jobs", "waited": { "at_most": "5m" } },
        { "figure": { "name": "operations", "at_most": 700 } },
    ]);

    let events = run(&file).events;
    for (limits, limit) in
        [(json!({}), "its limit of an hour"), (json!({ "events": events + 200 }), "its limit of events")]
    {
        file["limits"] = limits;
        let run = run(&file);
        let verdicts: Vec<_> = run.checks.iter().map(|check| check.verdict).collect();
        assert_eq!(verdicts, [Verdict::Inconclusive, Verdict::Inconclusive, EXCEEDED, Verdict::Holds], "{limit}");
        assert_says(&run.notes[0], &[limit, "messages in \"jobs\""]);
    }
}

/// Returns a store whose replicas compare their objects once a day, and have no other repair.
fn rarely_repaired(faults: Json, check: &str) -> Json {
    let keys = json!({ "uniform": { "count": 1000 } });
    json!({
        "version": 1, "title": "A rare repair", "duration": "10s",
        "services": {
            "db": { "quorum": { "r": 1, "w": 1, "anti_entropy_every": "24h", "without": ["read_repair", "hinted_handoff"] } },
        },
        "clients": { "app": { "calls": "db", "arrivals": { "constant": "5/s" }, "operations": { "write": 1 }, "keys": keys } },
        "faults": faults,
        "hypothesis": { "always": [check] },
    })
}

#[test]
fn a_repair_that_is_due_after_the_limit_refutes_nothing() {
    let partition = json!([{ "partition": { "groups": [["db-2"], ["db-0", "db-1", "app"]], "at": "5s" } }]);
    let mut file = rarely_repaired(partition, "convergence");
    let early = run(&file);
    assert_eq!(early.verdict, Verdict::Inconclusive);
    assert_says(explanation(&early), &["its limit of an hour", "`\"settle\": \"2h\"`"]);

    // Each of the two other replicas needs at most two intervals.
    file["settle"] = json!("96h");
    file["settle_is_deadline"] = json!(false);
    assert_eq!(run(&file).verdict, Verdict::Holds);
}

#[test]
fn a_rare_repair_does_not_excuse_writes_that_no_replica_has() {
    let wipe = json!([{ "restart": { "where": ["db-0", "db-1", "db-2"], "at": "5s", "after": "1s", "disk_keeps": "wiped" } }]);
    assert_eq!(run(&rarely_repaired(wipe, "lost_writes")).verdict, UNSAFE);
}

#[test]
fn a_long_settle_does_not_hide_that_work_is_stuck() {
    let crash = json!([{ "crash": { "where": ["worker-0"], "at": "5s", "permanent": true } }]);
    let mut file = with("backlog-waits", "faults", crash);
    file["hypothesis"]["always"] = json!(["lost_writes"]);
    file["settle"] = json!("2h");
    file["settle_is_deadline"] = json!(false);
    assert_eq!(run(&file).verdict, LATE);
}

#[test]
fn abandoned_work_counts_once_and_from_the_start() {
    for (name, observed) in [
        ("crash-before-undo", "compensations_failed is 8"),
        ("skipped-in-warm-up", "skipped_messages is 18"),
        ("skipped-twice", "skipped_messages is 1"),
    ] {
        assert_eq!(run(&file(name)).checks[0].observed, observed);
    }
}

#[test]
fn poison_that_heals_with_the_load_has_not_run_its_course() {
    let mut file = file("poison-blocks");
    let healed = run(&file);
    assert_eq!((healed.verdict, doubts(&healed)), (Verdict::Inconclusive, vec![("later_abandoned", 1)]));

    // The message blocks its partition, so any number of others could expire behind it.
    file["hypothesis"]["always"] =
        json!([{ "of": "billing", "figure": { "name": "expired_messages", "at_most": 5 } }]);
    assert_eq!(run(&file).verdict, Verdict::Inconclusive);

    file["hypothesis"]["always"] = json!(["lost_writes"]);
    file["faults"][0]["errors"]["for"] = json!("5s");
    assert_eq!(run(&file).verdict, Verdict::Holds);
}

#[test]
fn an_age_beyond_the_run_holds_only_if_no_copy_can_reach_it() {
    let mut file = file("age-above-duration");
    let untested = run(&file);
    assert_eq!((untested.verdict, doubts(&untested)[0].0), (Verdict::Inconclusive, "stale_copy"));

    file["duration"] = json!("120s");
    assert_eq!(run(&file).verdict, UNSAFE);

    // No copy outlives the limit of 60 s.
    file["duration"] = json!("30s");
    file["services"]["cache"]["cache"]["ttl"] = json!("55s");
    assert_eq!(run(&file).verdict, Verdict::Holds);
}

#[test]
fn a_replica_that_nothing_repairs_leaves_an_age_undecided() {
    let mut file = json!({
        "version": 1, "title": "A replica misses the writes of five seconds", "duration": "10s",
        "services": { "db": { "quorum": { "r": 1, "w": 1 } } },
        "clients": { "app": { "calls": "db", "arrivals": { "constant": "50/s" }, "operations": { "read": 1, "write": 1 }, "guards": [] } },
        "faults": [{ "partition": { "groups": [["db-2"], ["db-0", "db-1"]], "at": "5s" } }],
        "hypothesis": { "always": [{ "age": { "at_most": "60s" } }] },
    });
    assert_eq!(run(&file).verdict, Verdict::Holds);

    file["heal"] = json!("nothing");
    assert_eq!(run(&file).verdict, Verdict::Inconclusive);
}

#[test]
#[cfg_attr(debug_assertions, ignore = "slow: use --profile ci")]
fn a_cause_covers_all_messages_and_names_the_limit_that_decided() {
    let causes: [(&str, &[&str]); 9] = [
        ("late-dead-letters", &["24 messages took at least 40s", "`visibility_timeout` is 30s"]),
        ("late-duplicate", &["\"crash-1\" (crash)"]),
        ("optional-calls-fail-later", &["The 462 calls"]),
        ("expired-poison", &["expired before it was processed", "`keep_for` of 30s"]),
        ("hot-partition", &["billing-1 got 75% of the messages"]),
        ("at-once", &["`at_once` is 1"]),
        ("one-attempt", &["The 158 attempts", "`visibility_timeout`"]),
        ("two-crashes", &["checkout-1 was killed by the fault \"late\""]),
        ("crash-before-undo", &["checkout-0 was killed by the fault \"crash-1\""]),
    ];
    for (name, parts) in causes {
        assert_says(explanation(&run(&file(name))), parts);
    }

    assert_says(explanation(&run(&with("consumer-restart", "settle", json!("1s")))), &["`session_timeout`"]);
}

fn folder(test: &str, name: &str) -> Folder {
    Folder::new(test).with("design.json", file(name).to_string())
}

#[test]
#[cfg_attr(debug_assertions, ignore = "slow: use --profile ci")]
fn a_hunt_does_not_blame_slow_work() {
    // Wrong clocks would refute `last_writer_wins`.
    let vectors = r#"--set /services/db/quorum/versions="version_vectors""#;
    for (name, change) in [("slow-hints", vectors), ("five-second-jobs", ""), ("consumer-restart", "")] {
        let command = format!("hunt design.json --seeds 0..12 {change}");
        let hunt = folder(&format!("slow-work-{name}"), name).document(&command, 0);
        assert_eq!(hunt["verdict"], "holds", "{name}");
    }
}

#[test]
#[cfg_attr(debug_assertions, ignore = "slow: use --profile ci")]
fn a_hunt_does_not_start_a_deadline_while_a_backlog_shrinks() {
    // Thirteen jobs already outlast the hour for which a hunt delays `settle`.
    let file = json!({
        "version": 1, "title": "Slow jobs", "duration": "10s", "settle": "5s",
        "services": {
            "db": { "single": {} },
            "jobs": { "queue": { "visibility_timeout": "10m" } },
            "worker": { "handler": { "from": { "queue": "jobs" }, "steps": [{ "wait": "5m" }, { "call": "db" }] } },
        },
        "clients": { "app": { "calls": "jobs", "arrivals": { "constant": "2/s" }, "operations": { "append": 1 } } },
        "hypothesis": { "always": ["lost_writes"] },
    });
    let folder = Folder::new("endless-grace").with("design.json", file.to_string());

    // The file's own load is late for its `settle` even without a fault, but the seed of the hunt is not refuted.
    let hunt = folder.document("hunt design.json --seeds 0..1", 1);
    assert_eq!(
        json!([hunt["inconclusive"], hunt["failure"], hunt["without_faults"]["class"]]),
        json!([1, null, "liveness"])
    );
}

#[test]
#[cfg_attr(debug_assertions, ignore = "slow: use --profile ci")]
fn a_hunt_searches_the_upgraded_design_too() {
    let folder = folder("upgraded-design", "hunt-upgrade");
    let hunt = folder.document("hunt design.json --seeds 0..20 --out bug.json", 1);
    assert_eq!(
        (&hunt["upgrades"][0]["service"], &hunt["failure"]["check"]),
        (&json!("worker"), &json!("lost_writes"))
    );
    assert_eq!(hunt["failure"]["scenario"]["services"]["worker"]["handler"]["from"]["acknowledge"], "before");
    folder.run("run bug.json", 1);

    let harmless = r#"--set /faults/0/rolling_upgrade/to/handler/from/acknowledge="after" --set /faults/0/rolling_upgrade/to/handler/from/at_once=2"#;
    let printed = folder.run(&format!("hunt design.json --seeds 0..20 {harmless}"), 0);
    assert_says(&printed.stdout, &["After the upgrade of \"worker\""]);
}
