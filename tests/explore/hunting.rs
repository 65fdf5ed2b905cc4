//! The deep search finds planted bugs, spares their corrected twins, and stays within what kinds tolerate.

use partita::check::Verdict;
use partita::explore::shrink;
use partita::scenario::{Registry, Run};
use partita_fault::FaultReport;
use partita_report::{failed_story, shrunk_story};
use serde_json::{Value as Json, json};

use crate::support::{self, assert_says, by_tier, json_of, run_in_process};

fn found(name: &str) -> Json {
    json_of(format!("tests/explore/hunting/{name}.json"))
}

/// Returns all that a command prints for a file of `hunting/`.
fn printed(command: &str, name: &str, options: &[&str]) -> String {
    let path = support::root().join(format!("tests/explore/hunting/{name}.json"));
    let (_, out, errors) =
        run_in_process(&Registry::standard(), &[&[command, path.to_str().unwrap()], options].concat());
    out + &errors
}

fn deep_runs(file: &Json, seeds: u64) -> impl Iterator<Item = Run> + use<> {
    let mut file = file.clone();
    file.as_object_mut().unwrap().shift_remove("chaos");
    file["swarm"] = json!({ "level": "deep", "walks": false });
    let scenario = support::read(&file);
    (0..seeds).map(move |seed| support::run(&scenario, seed))
}

fn first_failure(file: &Json, seeds: u64) -> Option<Run> {
    deep_runs(file, seeds).find(|run| run.verdict.class().is_some())
}

/// Returns a system whose client calls `front`.
fn system(services: Json, operations: Json, expectations: Json) -> Json {
    json!({
        "version": 1, "title": "Hunted", "duration": "3s", "services": services,
        "clients": { "app": { "calls": "front", "arrivals": { "poisson": "20/s" }, "operations": operations } },
        "hypothesis": { "always": expectations },
    })
}

#[test]
#[cfg_attr(debug_assertions, ignore = "slow: use --profile ci")]
fn a_cluster_that_a_script_enlarges_keeps_a_majority_of_its_members() {
    // Without faults both servers join at once. If faults keep them out, two of the five replicas are a majority of the members.
    let mut file = json_of("examples/safeguards/plain/raft-members.json");
    let script = &mut file["clients"]["operator"]["operations"]["script"];
    script[0]["at"] = json!("10ms");
    script[1]["at"] = json!("500ms");
    assert_eq!(first_failure(&file, 64).map(|run| run.seed), None);
}

#[track_caller]
fn assert_only_the_bug_is_found(with_bug: impl Fn(bool) -> Json) {
    assert_eq!(support::run_file(&with_bug(true), 1).verdict, Verdict::Holds, "the bug needs a fault");
    let failure = first_failure(&with_bug(true), 128).expect("the bug is found");

    let mut kept = failure.for_keeping(&failure.resolved);
    assert_eq!(support::run_file(&kept, failure.seed).verdict, failure.verdict);
    kept["services"] = with_bug(false)["services"].take();
    assert_eq!(support::run_file(&kept, failure.seed).verdict.class(), None, "the repair passes");

    assert_eq!(first_failure(&with_bug(false), by_tier(4, 48, 500)).map(|run| (run.seed, failed_story(&run))), None);
}

#[test]
#[cfg_attr(debug_assertions, ignore = "slow: use --profile ci")]
fn a_retry_without_deduplication_is_found() {
    assert_only_the_bug_is_found(|has_bug| {
        let call =
            json!({ "call": "db", "guards": [{ "retry": { "resend_writes": true } }, { "timeout": "200ms" }] });
        let db = json!({ "primary_replica": { "replicas": 2, "deduplicate": !has_bug } });
        system(
            json!({ "front": { "handler": { "steps": [call] } }, "db": db }),
            json!({ "append": 1 }),
            json!(["doubled"]),
        )
    });
}

/// The queue redelivers only after 30 s, which is far beyond the file's `settle`.
#[test]
#[cfg_attr(debug_assertions, ignore = "slow: use --profile ci")]
fn an_early_acknowledgement_is_found() {
    assert_only_the_bug_is_found(|has_bug| {
        let from = json!({ "queue": "front", "acknowledge": if has_bug { "before" } else { "after" } });
        let workers =
            json!({ "handler": { "from": from, "steps": [{ "call": "db", "guards": [{ "timeout": "1s" }] }] } });
        let services = json!({ "front": { "queue": { "visibility_timeout": "30s" } }, "workers": workers, "db": { "single": {} } });
        system(services, json!({ "insert": 1 }), json!(["lost_writes"]))
    });
}

#[test]
#[cfg_attr(debug_assertions, ignore = "slow: use --profile ci")]
fn a_dual_write_is_found() {
    assert_only_the_bug_is_found(|has_bug| {
        let mut services = json!({ "a": { "primary_replica": { "replicas": 2 } }, "b": { "single": {} } });
        if has_bug {
            services["front"] = json!({ "handler": { "steps": [{ "call": "a" }, { "call": "b" }] } });
        } else {
            services["front"] = json!({ "handler": { "steps": [{ "call": "a" }] } });
            services["relay"] = json!({ "handler": { "from": { "changes": "a" }, "steps": [{ "call": "b", "guards": [{ "timeout": "1s" }] }] } });
        }
        system(services, json!({ "insert": 1 }), json!([{ "agree": { "stores": ["a", "b"] } }]))
    });
}

#[test]
#[cfg_attr(debug_assertions, ignore = "slow: use --profile ci")]
fn an_unfenced_lock_is_found() {
    assert_only_the_bug_is_found(|has_bug| under_lock("300ms", !has_bug));
}

fn under_lock(lease: &str, has_fencing: bool) -> Json {
    let locked = json!({ "locked": { "by": "locks", "steps": [{ "call": "db", "inserts": "by_caller", "fencing": has_fencing }] } });
    let services = json!({ "front": { "handler": { "replicas": 2, "steps": [locked] } }, "locks": { "lock": { "lease": lease } }, "db": { "raft": {} } });
    system(services, json!({ "insert": 1 }), json!(["lost_writes"]))
}

/// No pause outlasts this lease. But a request that reaches its deadline releases its lock, while its write is still under way.
#[test]
#[cfg_attr(debug_assertions, ignore = "slow: use --profile ci")]
fn an_unfenced_lease_that_is_longer_than_the_timeout_is_found() {
    assert_only_the_bug_is_found(|has_bug| {
        let mut file = under_lock("30s", !has_bug);
        file["services"]["front"]["handler"]["deadlines"] = json!("propagate");
        file
    });
}

#[test]
#[cfg_attr(debug_assertions, ignore = "slow: use --profile ci")]
fn the_resolved_scenario_repeats_a_run_with_each_focus() {
    let file = system(json!({ "front": { "raft": {} } }), json!({ "read": 1, "write": 1 }), json!([]));
    let mut missing = vec![
        "changing quorums",
        "partial broadcasts",
        "interrupted recoveries",
        "replayed messages",
        "on each link",
        "late calls",
        "of a pair",
        "at full strength",
        "until the end",
    ];

    for run in deep_runs(&file, 120) {
        assert_eq!(run.verdict.class(), None, "seed {}", run.seed);
        let repeated = support::run_file(&run.resolved, run.seed);
        assert_eq!(repeated.digest().value(), run.digest().value(), "seed {}", run.seed);
        missing.retain(|words| !run.chaos.as_ref().unwrap().contains(words));
    }
    assert_eq!(missing, [""; 0]);
}

#[test]
#[cfg_attr(debug_assertions, ignore = "slow: use --profile ci")]
fn the_probe_waits_for_a_slow_failover() {
    assert_only_the_bug_is_found(|has_bug| {
        let without: &[&str] = if has_bug { &["reject_old_epochs"] } else { &[] };
        let db = json!({ "primary_replica": { "wait_for": {}, "failover": { "after": "30s" }, "without": without } });
        system(json!({ "front": db }), json!({ "read": 1, "write": 1 }), json!(["lost_writes"]))
    });
}

#[test]
#[cfg_attr(debug_assertions, ignore = "slow: use --profile ci")]
fn a_vote_that_harsh_levels_miss_is_found() {
    for name in ["swarm-misses", "harsh-hides"] {
        assert!(first_failure(&found(name), 400).is_some(), "{name}");
    }
}

#[test]
#[cfg_attr(debug_assertions, ignore = "slow: use --profile ci")]
fn impatient_clients_do_not_refute_the_liveness_of_a_slow_service() {
    assert_eq!(first_failure(&found("impatient-probe"), 40).map(|run| run.seed), None);
}

#[test]
#[cfg_attr(debug_assertions, ignore = "slow: use --profile ci")]
fn copies_on_ordered_links_do_not_refute_the_liveness_of_a_sound_store() {
    assert_eq!(first_failure(&found("ordered-links"), 100).map(|run| run.seed), None);
}

#[test]
#[cfg_attr(debug_assertions, ignore = "slow: use --profile ci")]
fn a_sweep_warns_if_its_faults_leave_nothing_running() {
    for name in ["harsh-blackout", "harsh-hides"] {
        assert!(printed("sweep", name, &["--seeds", "0..6"]).contains("answered next to nothing"), "{name}");
        assert!(
            !printed("sweep", name, &["--seeds", "0..6", "--set", "/chaos=\"calm\""]).contains("next to nothing"),
            "{name}"
        );
    }
}

/// Returns the number of faults of a family, none of which may overlap at a node.
fn count_disjoint(run: &Run, family: &str) -> usize {
    let faults: Vec<&FaultReport> = run.faults.iter().filter(|fault| fault.kind == family).collect();
    for (index, one) in faults.iter().enumerate() {
        for other in
            faults[..index].iter().filter(|other| other.targets.iter().any(|node| one.targets.contains(node)))
        {
            assert!(
                one.end <= other.start || other.end <= one.start,
                "seed {}: {} and {}",
                run.seed,
                one.id,
                other.id
            );
        }
    }
    faults.len()
}

#[test]
#[cfg_attr(debug_assertions, ignore = "slow: use --profile ci")]
fn drifts_and_surges_never_overlap() {
    let file = found("chaos-drift");
    assert!((0..8).map(|seed| count_disjoint(&support::run_file(&file, seed), "clock_drift")).sum::<usize>() > 0);

    let runs: Vec<_> = deep_runs(&file, 40).collect();
    for family in ["clock_drift", "surge"] {
        assert!(runs.iter().map(|run| count_disjoint(run, family)).sum::<usize>() > 40, "{family}");
    }
}

#[test]
#[cfg_attr(debug_assertions, ignore = "slow: use --profile ci")]
fn a_kind_gets_no_fault_that_it_does_not_tolerate() {
    let file =
        system(json!({ "front": { "single": { "sync": "never" } } }), json!({ "read": 1, "write": 1 }), json!([]));
    for run in deep_runs(&file, by_tier(8, 100, 1_000)) {
        assert_eq!(run.facts.exposure.restarts, 0, "seed {}", run.seed);
        assert_eq!(run.checks[0].name.split(':').next(), Some("linearizable"));
    }
}

#[test]
fn a_report_names_the_direction_of_a_cut_and_of_a_lost_message() {
    for options in [&[][..], &["--details"]] {
        assert_says(&printed("run", "story-direction", options), &["the links from store-0 to store-1, store-2"]);
        assert_says(&printed("run", "message-direction", options), &["from store-2 to store-0 is lost"]);
    }
}

/// Without a query, both coordinators tag their writes with the counter 1, and the greater node wins.
#[test]
fn a_story_shows_the_messages_behind_each_answer_of_the_violation() {
    let scenario = support::read(&found("shrunk-register"));
    let story = failed_story(&support::run_traced(&scenario, scenario.seed));

    for parts in [
        ["store-2 -> ", "Store {", "counter: 1, coordinator: NodeId(2)", "Int(122)"],
        ["store-1 -> ", "Store {", "counter: 1, coordinator: NodeId(1)", "Int(124)"],
        ["-> store-0: ", "Found {", "counter: 1, coordinator: NodeId(2)", "Int(122)"],
    ] {
        assert!(story.lines().any(|line| parts.iter().all(|part| line.contains(part))), "{parts:?} in\n{story}");
    }

    // The read starts at 360 ms, and its request, the query and the reply take 1 ms each.
    assert!(
        story.lines().any(|line| line.contains("363ms") && line.ends_with("store-0 answers shoppers-129")),
        "{story}"
    );
}

#[test]
fn a_story_has_each_kill_of_a_crash_loop() {
    let script = json!({ "script": [{ "number": 0, "at": "10ms", "write": { "key": 0, "value": 1 } }] });
    let mut file = system(json!({ "front": { "single": { "sync": "never" } } }), json!({}), json!(["lost_writes"]));
    file["clients"]["app"] = json!({ "calls": "front", "operations": script });
    file["faults"] = json!([{ "crash_loop": { "where": ["front-0"], "at": "1s", "for": "1100ms", "up": "300ms", "down": "100ms" } }]);

    let story = failed_story(&support::run_file(&file, 1));
    assert_eq!(story.matches("hits front-0 for 100ms").count(), 3, "{story}");
}

#[test]
#[ignore = "long searches: use .ci/run full"]
fn a_race_shrinks_to_a_story_that_its_repair_passes() {
    let scenario = support::read(&found("shrink-stalls"));
    let mut shrunk = shrink(&scenario, scenario.seed, &Registry::standard(), 2_000).unwrap();
    assert!(shrunk.after.faults + shrunk.after.messages + shrunk.after.operations <= 20, "{}", shrunk_story(&shrunk));

    shrunk.scenario["services"]["store"]["raft"]["without"] = json!([]);
    assert_eq!(support::run_file(&shrunk.scenario, shrunk.run.seed).verdict.class(), None);
}

#[test]
fn a_hunt_includes_the_run_of_the_file() {
    let file = found("story-direction");
    assert_eq!(deep_runs(&file, 2).last().unwrap().history(), support::run_file(&file, 1).history());
}

#[test]
#[cfg_attr(debug_assertions, ignore = "slow: use --profile ci")]
fn a_deep_run_names_what_it_sets_aside_and_its_own_length() {
    let changes = [
        "--set",
        r#"/swarm={"level":"deep","walks":false}"#,
        "--set",
        r#"/hypothesis/always/-={"availability":{"at_least":"99%"}}"#,
    ];
    let text = printed("run", "story-direction", &[&changes[..], &["--seed", "0", "--details"]].concat());
    let duration = deep_runs(&found("story-direction"), 1).next().unwrap().resolved["duration"].take();

    assert_ne!(duration, "1s");
    assert_says(&text, &["does not judge availability", &format!("operations in {}:", duration.as_str().unwrap())]);
}

#[test]
fn a_topic_keeps_its_invariants_when_it_restarts_with_a_read_preference_in_a_message() {
    let mut file = system(json!({ "front": { "topic": {} } }), json!({ "write": 1 }), json!(["invariants"]));
    file["clients"]["app"]["reads"] = json!("replicas");
    file["faults"] = json!([{ "restart": { "where": ["front-0"], "at": "1s" } }]);
    assert_eq!(support::run_file(&file, 1).verdict, Verdict::Holds);
}

#[test]
#[cfg_attr(debug_assertions, ignore = "slow: use --profile ci")]
fn write_skew_is_found_in_a_file_with_one_key() {
    assert_only_the_bug_is_found(|has_bug| {
        let without: &[&str] = if has_bug { &["read_validation"] } else { &[] };
        system(
            json!({ "front": { "transactional": { "without": without } } }),
            json!({ "transaction": 1 }),
            json!(["serializable"]),
        )
    });
}
