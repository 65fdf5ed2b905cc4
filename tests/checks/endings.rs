//! Runs that end before their system has come to rest. Each file in `endings/` once got a wrong verdict or a wrong sentence.

use partita::check::{Class, Verdict};
use partita::scenario::{Registry, Run};
use serde_json::{Value as Json, json};

use crate::support::{self, by_tier, check, json_of, on_one_line, run_in_process};

pub const UNSAFE: Verdict = Verdict::Refuted(Class::Safety);
pub const LATE: Verdict = Verdict::Refuted(Class::Liveness);

fn file(name: &str) -> Json {
    json_of(format!("tests/checks/endings/{name}.json"))
}

pub fn run(file: &Json) -> Run {
    support::run_file(file, file["seed"].as_u64().unwrap_or(1))
}

/// Returns all that `partita run` prints for a file, on one line.
fn report(name: &str) -> String {
    let path = support::root().join(format!("tests/checks/endings/{name}.json"));
    let (_, out, errors) = run_in_process(&Registry::standard(), &["run", path.to_str().unwrap()]);
    on_one_line(&(out + &errors))
}

/// Returns the omissions of all checks that could change a verdict.
pub fn doubts(run: &Run) -> Vec<(&'static str, u64)> {
    let omissions = run.checks.iter().flat_map(|check| check.finding.not_judged.clone());
    omissions.filter(|it| it.could_change_verdict).map(|it| (it.reason.name(), it.count)).collect()
}

#[test]
fn writes_that_survive_on_a_disk_are_not_lost() {
    for name in ["raft-power-cut", "slow-standby", "drift", "reads-of-one-store"] {
        assert_eq!(run(&file(name)).verdict, Verdict::Holds, "{name}");
    }
}

#[test]
fn writes_that_return_only_after_healing_are_stranded() {
    for (name, writes) in
        [("all-restarted-apart", 18), ("raft-majority-down", 9), ("durable-queue-down", 10), ("hints", 7)]
    {
        let run = run(&file(name));
        assert_eq!((run.verdict, doubts(&run)[0]), (Verdict::Inconclusive, ("stranded", writes)), "{name}");
    }
}

#[test]
fn a_state_that_is_not_final_refutes_nothing() {
    for name in ["core-without-primary", "limit-convergence", "limit-lost-writes"] {
        assert_eq!(run(&file(name)).checks[0].verdict, Verdict::Inconclusive, "{name}");
    }
}

#[test]
#[cfg_attr(debug_assertions, ignore = "slow: use --profile ci")]
fn harm_is_found_however_it_is_hidden() {
    for (name, observed) in [
        ("wiped-and-down", "21 lost writes"),
        ("dead-letters-dead-shard", "15 lost writes"),
        ("two-disks-destroyed", "15 lost writes"),
        ("agree-dead-shard", "10 "),
        ("repeated-value-failover", "1 lost write"),
        ("repeated-value-queue", "1 lost write"),
        ("replicas-disagree", "1 lost write"),
        ("loss-in-the-warm-up", "4 lost writes"),
        ("doubt-beyond-the-limit", "4 lost writes"),
        ("late-redelivery", "1 doubled"),
        ("stale-reads-of-two-endpoints", "13 stale reads"),
    ] {
        let check = run(&file(name)).checks.pop().unwrap();
        assert!(check.verdict == UNSAFE && check.observed.starts_with(observed), "{name}: {check:?}");
    }
}

#[test]
fn a_write_that_shows_only_for_a_while_is_lost_whatever_the_settle() {
    let mut file = file("shown-then-lost");
    for settle in ["1ns", "10ms", "50ms", "10s"] {
        file["settle"] = json!(settle);
        assert_eq!(run(&file).verdict, UNSAFE, "{settle}");
    }
}

#[test]
#[cfg_attr(debug_assertions, ignore = "slow: use --profile ci")]
fn a_backlog_is_no_violation_if_nothing_heals() {
    for seed in 0..20 {
        assert_eq!(support::run_file(&file("backlog-dead-shard"), seed).verdict, Verdict::Holds, "seed {seed}");
    }
}

#[test]
#[cfg_attr(debug_assertions, ignore = "slow: use --profile ci")]
fn etcd_loses_no_write_in_harsh_chaos() {
    let scenario = support::bundled("products/etcd", &[("/chaos", "\"harsh\""), ("/faults", "null")]);
    for seed in 0..by_tier(2, 10, 200) {
        assert_eq!(check(&support::run(&scenario, seed), "lost_writes").verdict, Verdict::Holds, "seed {seed}");
    }
}

#[test]
#[cfg_attr(debug_assertions, ignore = "slow: use --profile ci")]
fn replicas_that_still_catch_up_are_late_and_the_named_settle_suffices() {
    let mut file = file("still-catching-up");
    let late = run(&file);
    assert_eq!(late.verdict, LATE);

    let explanation = &check(&late, "convergence").explanation;
    let (_, advice) = explanation.split_once("a `settle` of ").expect(explanation);
    file["settle"] = json!(advice.split(' ').next());

    // The replicas agree then, but each write of this file is applied only after its client has given up.
    let settled = run(&file);
    assert_eq!(settled.verdict, Verdict::Inconclusive);
    assert!(doubts(&settled).iter().all(|&(reason, _)| reason == "unanswered_kind"), "{:?}", doubts(&settled));
}

#[test]
fn a_missed_deadline_between_two_faults_is_refuted() {
    assert!(matches!(run(&file("between-faults")).verdict, Verdict::Refuted(_)));
}

#[test]
#[cfg_attr(debug_assertions, ignore = "slow: use --profile ci")]
fn a_permanent_crash_takes_its_disk_and_starts_the_phase_after() {
    for (name, verdict) in [("broker-never-returns", UNSAFE), ("primary-lost", Verdict::Holds)] {
        let mut file = file(name);
        file["faults"][0]["crash"]["permanent"] = json!(true);
        let run = run(&file);
        assert_eq!(run.verdict, verdict, "{name}: {:?}", run.checks);
    }
}

#[test]
fn a_budget_counts_replicas_that_still_recover() {
    let mut file = file("budget-recovering");
    assert_eq!(run(&file).verdict, Verdict::Holds);

    let rolling = json!({ "where": ["store-0", "store-1", "store-2"], "at": "6s", "down": "10ms", "every": "200ms" });
    file["faults"] = json!([{ "rolling_restart": rolling }]);
    assert!(matches!(run(&file).verdict, Verdict::Refuted(_)));

    file["faults"][0]["keep"] = json!("majority");
    assert_eq!(run(&file).verdict, Verdict::Holds);
}

#[test]
#[cfg_attr(debug_assertions, ignore = "slow: use --profile ci")]
fn the_report_says_what_a_file_does_not_test() {
    for (name, words) in [
        ("broker-never-returns", "`heal` brought orders-0 back"),
        ("primary-lost", "neither \"for\" nor \"permanent\""),
        ("misspelt-endpoint", "No endpoint is named \"hom\""),
        ("two-expectations", "Both expectations hold"),
    ] {
        let report = report(name);
        assert!(report.contains(words), "{name}: {report}");
    }
}

#[test]
fn a_health_probe_in_flight_excuses_no_lost_write() {
    assert_eq!(run(&file("probed-quorum")).verdict, UNSAFE);
}
