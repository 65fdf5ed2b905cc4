//! Laws of the deep search. Its resolved scenarios are ordinary files, so the other laws carry over to its runs.

use partita::check::{Check, Class, Verdict};
use partita::scenario::Registry;
use partita_scenario::Needs;
use serde_json::{Value as Json, json};

use super::cases::for_a_sample;
use super::fates::sound_system;
use super::lost_disks::has_volatile_disks;
use super::{each_with, for_all, for_all_from, generator, healthy, remove};
use crate::support::{self, by_tier};

fn seeds(file: &Json, count: u64) -> std::ops::Range<u64> {
    let first = file["seed"].as_u64().expect("a seed") * count;
    first..first + count
}

fn blames_stuck_call(check: &Check) -> bool {
    check.verdict.class() == Some(Class::Liveness) && check.explanation.contains("has no timeout")
}

/// Whether a check has missed its deadline because writes were still queued, or because a replica was still working them off.
fn blames_backlog(check: &Check) -> bool {
    let has_caught_up = check.explanation.contains("They agreed after the run");
    check.verdict.class() == Some(Class::Liveness) && (check.finding.witness.late_writes > 0 || has_caught_up)
}

#[test]
#[cfg_attr(debug_assertions, ignore = "slow: use --profile ci")]
fn a_hunt_does_not_refute_a_sound_system() {
    for_all_from(sound_system, |file| {
        // Not every store has counters, and a worker would retry an addition for ever.
        let mut file: Json = serde_json::from_str(&file.to_string().replace("\"add\":", "\"insert\":")).unwrap();
        remove(&mut file, &["faults", "limits", "heal"]);
        file["swarm"] = json!("deep");
        file["settle"] = json!("5s");
        let scenario = support::read(&file);

        let mut has_held = false;
        for seed in seeds(&file, by_tier(1, 2, 8)) {
            let mut run = support::run(&scenario, seed);

            // A call without a timeout can be stuck for ever, and a replica or a worker can need longer than 5s to work off a burst.
            let is_stuck = run.checks.iter().any(blames_stuck_call);
            if is_stuck {
                each_with(&mut run.resolved["services"], "call", &mut |call| {
                    let guards = call["guards"].as_array().into_iter().flatten().cloned();
                    call["guards"] = [json!({ "timeout": "20s" })].into_iter().chain(guards).collect();
                });
            }
            if run.verdict.class() == Some(Class::Liveness) && (is_stuck || run.checks.iter().any(blames_backlog)) {
                run.resolved["settle"] = json!("60s");
                run = support::run_file(&run.resolved, seed);
            }

            let refuted = run.checks.iter().find(|check| check.verdict.class().is_some());
            assert_eq!(refuted.map(|check| &check.explanation), None, "seed {seed}");
            has_held |= run.verdict == Verdict::Holds;
        }
        has_held
    });
}

#[test]
#[cfg_attr(debug_assertions, ignore = "slow: use --profile ci")]
fn generated_systems_keep_their_promises_and_their_resolved_scenarios_repeat() {
    for_all(|file| {
        // A deep run of a large system takes seconds, so CI has a quarter of the cases, and each case only two seeds.
        if file["seed"].as_u64().expect("a seed") % by_tier(1, 4, 1) != 0 {
            return false;
        }

        let mut file = file.clone();
        remove(&mut file, &["faults", "hypothesis"]);
        file["swarm"] = json!("deep");
        let scenario = support::read(&file);

        // The crashes of a hunt destroy the data on a volatile disk, on which every promise of its store rests.
        let is_unsound = has_volatile_disks(&file);

        for seed in seeds(&file, 2) {
            let run = support::run(&scenario, seed);
            for check in &run.checks {
                let is_broken = matches!(check.verdict.class(), Some(Class::Safety | Class::Crash));
                assert!(
                    !is_broken
                        || is_unsound
                        || has_unsafe_setting(&run.resolved, &check.name, check.service.as_deref()),
                    "seed {seed}: {check:?}"
                );
            }
            assert_eq!(support::run_file(&run.resolved, seed).digest().value(), run.digest().value(), "seed {seed}");
        }
        true
    });
}

#[test]
#[cfg_attr(debug_assertions, ignore = "slow: use --profile ci")]
fn a_hunt_never_passes_a_design_that_a_run_without_faults_refutes() {
    // Each case takes up to eight runs.
    for_a_sample(4, generator::scenario, |file| {
        let mut calm = healthy(file);
        remove(&mut calm, &["nemesis", "maybe"]);
        let operations = support::run_file(&calm, 1).load_operations().to_vec();
        let answered = operations.iter().filter(|it| it.outcome.is_answered());
        let Some(fastest) = answered.map(|it| it.completed.since(it.intended).as_nanos()).min() else { return false };

        // Half of the requests cannot be twice as fast as the fastest one, whenever the load starts.
        let too_fast = json!([{ "latency": { "quantile": "50%", "at_most": format!("{}ns", fastest / 2 + 1) } }]);
        calm["hypothesis"] = json!({ "always": too_fast });
        if support::run_file(&calm, 1).verdict.class().is_none() {
            return false;
        }

        for phase in ["before", "always"] {
            let mut design = file.clone();
            design["hypothesis"] = json!({ phase: too_fast });
            let hunted = support::read(&design).under_deep_search(&Registry::standard());
            let failure = hunted.failure_without_faults(Needs::CAUSES).expect("it runs").expect("a failure");
            assert!(failure.run.faults.is_empty());

            // The changes of the report make the same run of the file.
            let changes = failure.changes.iter().map(|(pointer, json)| (pointer.as_str(), json.as_str()));
            let shown = support::read_document(&support::document(&design).set_all(changes).expect("they fit"));
            let run = support::run(&shown, shown.seed);
            assert_eq!((run.verdict, run.digest().value()), (failure.run.verdict, failure.run.digest().value()));
        }
        true
    });
}

/// Whether a service in front of the stores has a reason to fail a check that it does not promise, such as a worker that acknowledges
/// before its work. `file` is a resolved scenario, so it has the defaults.
fn has_unsafe_setting(file: &Json, check: &str, service: Option<&str>) -> bool {
    let is_in_front = |name: &str| {
        ["handler", "cache", "queue", "topic"].iter().any(|kind| file["services"][name].get(kind).is_some())
    };
    if !service.is_none_or(is_in_front) {
        return false;
    }

    let settings = format!("{}{}", file["services"], file["clients"]);
    let has_any = |patterns: &[&str]| patterns.iter().any(|pattern| settings.contains(pattern));
    match check.split(':').next() {
        Some("lost_writes") => has_any(&LOSING_SETTINGS),
        Some("doubled") => has_any(&REPEATING_SETTINGS),
        Some("counter_bounds") => has_any(&LOSING_SETTINGS) || has_any(&REPEATING_SETTINGS),
        // Any crash between the writes to two stores leaves them different.
        Some("agree") => true,
        _ => false,
    }
}

/// The settings under which an acknowledged write may be dropped, or overwritten by an older one.
const LOSING_SETTINGS: [&str; 11] = [
    r#""acknowledge":"before""#,
    r#""durable":false"#,
    r#""max_receives":"#,
    r#""on_failure":"skip""#,
    r#""behind":"#,
    r#""writes":true"#,
    r#""order":"none""#,
    r#""resend_writes":true"#,
    r#""failover":{"#,
    r#""sync":"never""#,
    r#""last_writer_wins""#,
];

/// The settings under which a store may get a write twice.
const REPEATING_SETTINGS: [&str; 2] = [r#""resend_writes":true"#, r#""from":{"#];
