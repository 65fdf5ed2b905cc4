//! Property tests of the adapters, and the findings as regression tests. `PARTITA_CASES=500 cargo test` runs more seeds.

use async_examples::registry;
use partita::check::{Class, Verdict};
use partita::explore::{check_determinism, quietly, shrink};
use partita::load::Outcome;
use partita::property::Property;
use partita::report::shrunk_story;
use partita::scenario::{Document, Run, RunOptions, Scenario};

fn property() -> Property {
    Property::new(registry()).program("cargo run --")
}

fn scenario(file: &str, changes: &[(&str, &str)]) -> Scenario {
    let document = Document::parse(file, &std::fs::read(file).unwrap()).unwrap();
    let document = changes.iter().fold(document, |document, (pointer, json)| document.set(pointer, json).unwrap());
    Scenario::read(&document, &registry()).unwrap_or_else(|problems| panic!("{problems}"))
}

fn run(scenario: &Scenario, seed: u64) -> Run {
    quietly(|| scenario.run(RunOptions { seed, keep_trace: false })).unwrap()
}

#[test]
fn every_scenario_repeats() {
    for file in std::fs::read_dir("scenarios").unwrap() {
        let scenario = scenario(file.unwrap().path().to_str().unwrap(), &[]);
        assert_eq!(check_determinism(&scenario, 1).unwrap().2, None, "{}", scenario.title);
    }
}

#[test]
fn openraft_holds_in_a_harsh_swarm_and_when_its_leader_restarts() {
    property().check_file("scenarios/openraft-swarm.json", 0..50);
    property().check_file("scenarios/openraft-restarts.json", 0..30);
}

#[test]
fn short_hunts_hold_without_the_planted_bugs() {
    property().set("/services/ring/chitchat/grace_period", "\"1h\"").hunt_file("scenarios/chitchat.json", 0..4);
    property().hunt_file("scenarios/hyper.json", 0..4);
    property().hunt_file("scenarios/openraft-10.json", 0..8);
}

#[test]
fn storage_that_does_not_wait_for_the_disk_is_refuted_and_shrinks_to_its_cause() {
    let scenario = scenario("scenarios/openraft-no-sync.json", &[]);
    let seed = (0..30).find(|&seed| run(&scenario, seed).verdict == Verdict::Refuted(Class::Safety));
    let shrunk = shrink(&scenario, seed.expect("a refuted seed"), &registry(), 2_000).unwrap();
    assert!(shrunk.after.faults <= 2 && shrunk.after.operations <= 3, "{}", shrunk_story(&shrunk));
}

#[test]
fn foca_reunites_if_the_program_announces_itself_again() {
    property().set("/services/ring/foca/reannounce", "true").check_file("scenarios/foca-swarm.json", 0..20);
}

#[test]
fn each_finding_is_refuted_and_holds_with_its_workaround() {
    let all_safeguards = ("/services/store/openraft/without", "[]");
    for (name, expected, workaround) in [
        (
            "chitchat-deleted-key",
            "its copy of ring-1 at version 3",
            ("/services/ring/chitchat/grace_period", "\"1h\""),
        ),
        ("foca-split", "ring-0 lists ring-0, ring-1.", ("/services/ring/foca/reannounce", "true")),
        ("openraft-purge", "self.purge_upto()", all_safeguards),
        ("openraft-fatal", "replication channel closed", all_safeguards),
        ("openraft-stale-read", "was written and acknowledged before it began", all_safeguards),
    ] {
        let refutations = |changes: &[(&str, &str)]| {
            let scenario = scenario(&format!("findings/{name}.json"), changes);
            let checks = run(&scenario, scenario.seed).checks.into_iter();
            checks.filter(|it| matches!(it.verdict, Verdict::Refuted(_))).map(|it| it.explanation).collect::<String>()
        };
        assert!(refutations(&[]).contains(expected), "{name}: {}", refutations(&[]));
        assert_eq!(refutations(&[workaround]), "", "{name}");
    }
}

#[test]
fn a_leader_that_removes_itself_can_block_only_the_older_openraft() {
    let file = "findings/openraft-removed-leader.json";
    assert_eq!(run(&scenario(file, &[]), 1).verdict, Verdict::Refuted(Class::Liveness));

    // The newer version has another timing and may elect another leader, so the cut is tried throughout both changes.
    for voter in ["\"0\"", "\"1\""] {
        for millisecond in 1510..1524 {
            let changes = [
                ("/services/store", r#"{ "openraft_10": { "replicas": 3, "voters": 2 } }"#),
                ("/clients/operator/operations/script/0/custom/body", voter),
                ("/faults/0/partition/at", &format!("\"{millisecond}ms\"")),
            ];
            assert_eq!(run(&scenario(file, &changes), 1).verdict, Verdict::Holds, "{changes:?}");
        }
    }
}

/// Returns what the clients see behind tower's layers and behind Partita's guards: for each operation, the nanosecond of its end and its
/// result, without the wording of a failure.
fn both_proxies(changes: &[(&str, &str)]) -> [Vec<(u64, String)>; 2] {
    ["scenarios/tower.json", "scenarios/tower-built-in.json"].map(|file| {
        let result = |outcome: &Outcome| match outcome {
            Outcome::Fail(_) => "failed".to_owned(),
            Outcome::Info(_) => "unknown".to_owned(),
            answer => format!("{answer:?}"),
        };
        let run = run(&scenario(file, changes), 1);
        run.history().operations.iter().map(|it| (it.completed.as_nanos(), result(&it.outcome))).collect()
    })
}

fn count(operations: &[(u64, String)], result: &str) -> usize {
    operations.iter().filter(|(_, it)| it == result).count()
}

#[test]
fn tower_sheds_the_same_requests_as_a_handler() {
    let [tower, built_in] = both_proxies(&[("/faults", "[]"), ("/clients/users/arrivals/poisson", "\"450/s\"")]);
    assert!(tower == built_in && count(&tower, "failed") > 1_000);
}

/// tokio rounds its timers up to whole milliseconds, and simultaneous events may have another order. Here all times are whole
/// milliseconds, and a request is over before the next one begins.
#[test]
fn tower_times_out_and_retries_as_the_guards_do() {
    let [tower, built_in] = both_proxies(&[
        ("/clients/users/arrivals", r#"{ "constant": "2/s" }"#),
        ("/duration", "\"200s\""),
        ("/services/db/host/disk", r#"{ "read": "1ms", "write": "1ms", "sync": "1ms" }"#),
        ("/network/tcp", "false"),
        ("/faults/2/loss/for", "\"180s\""),
        ("/faults/2/loss/share", "\"30%\""),
    ]);
    assert!(count(&tower, "failed") > 10 && count(&tower, "unknown") > 10);
    assert_eq!(tower, built_in);
}

#[test]
fn the_comparison_of_the_guide_runs() {
    let mut commands = include_str!("../../../docs/async.md").lines();
    let options = commands.find_map(|line| line.strip_prefix("    cargo run -- compare ")).unwrap();
    let words = ["guide", "compare"].into_iter().chain(options.split(' ')).map(Into::into);

    let mut output = Vec::new();
    let code = partita::cli::run_with(&async_examples::registry(), words, &mut output, &mut std::io::stderr(), false);
    assert!(code == 0 && String::from_utf8(output).unwrap().contains("availability"));
}
