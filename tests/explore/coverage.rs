//! What runs cover: every kind declares what it may reach, and what a sweep never covered is what it says.

use std::collections::BTreeSet;
use std::path::PathBuf;

use partita_explore::{Coverage, Detail, Row};
use partita_scenario::{Aspect, Registry, Scenario};
use serde_json::{Value, json};

use crate::support::{files_with_extension, read, read_path, run};

/// What the sources of a kind pass to this method of their context, as far as it is written there.
fn said(kind: &str, method: &str) -> BTreeSet<String> {
    let is_code = |path: &PathBuf| !path.to_string_lossy().contains("tests");
    let sources = files_with_extension(format!("src/store/{kind}"), "rs").into_iter().filter(is_code);
    let text: String = sources.map(|path| std::fs::read_to_string(path).expect("a source")).collect();
    let call = format!("cx.{method}(\"");
    let parts = text.split(&call).skip(1).map(|rest| rest.split('"').next());
    parts.flatten().map(str::to_owned).collect()
}

#[test]
fn every_kind_declares_its_rare_paths_and_roles() {
    // A queue, a topic and a lock run the code of `raft`, and the other two are in another package.
    let has_sources = |kind: &&str| !["queue", "topic", "lock", "cache", "handler"].contains(kind);
    for kind in Registry::standard().names().map(|(kind, _)| kind).filter(has_sources) {
        let scenario =
            read(&json!({ "version": 1, "title": "Kind", "duration": "1s", "services": { "store": { kind: {} } } }));
        let declared = scenario.coverable();
        let mut paths = said(kind, "reached");
        // The log that all of them keep is no part of their sources.
        paths.insert("cut the torn tail of a log".to_owned());
        // Neither is the coordinator of consumer groups.
        paths.extend(declared.paths.iter().filter(|path| path.starts_with("topic.")).cloned());
        assert_eq!(declared.paths, paths, "{kind}");
        let roles: BTreeSet<_> = said(kind, "role").into_iter().map(|role| format!("store {role}")).collect();
        assert_eq!(declared.roles, roles, "{kind}");
        assert!(declared.hits.is_empty(), "nothing breaks");
    }
}

/// Those that are bundled are held to the same by `tests/scenarios/digests.rs`, which runs them anyway.
#[test]
#[cfg_attr(debug_assertions, ignore = "slow: use --profile ci")]
fn what_the_profiles_of_safeguards_cover_is_declared() {
    for path in files_with_extension("examples/safeguards", "json") {
        let scenario = read_path(&path.to_string_lossy());
        let (coverable, covered) = (scenario.coverable(), run(&scenario, scenario.seed).facts.covered);
        for aspect in Aspect::ALL {
            let undeclared: Vec<_> = covered.of(aspect).difference(coverable.of(aspect)).collect();
            assert!(undeclared.is_empty(), "{}: {undeclared:?}", path.display());
        }
    }
}

/// Three replicas of raft, and these faults.
fn raft(faults: &Value) -> Scenario {
    read(&json!({
        "version": 1, "title": "Coverage", "duration": "3s",
        "network": { "latency": { "exponential": { "mean": "2ms" } } },
        "services": { "store": { "raft": { "replicas": 3 } } },
        "clients": { "a": { "calls": "store", "arrivals": { "constant": "20/s" }, "operations": { "read": 1, "write": 1 } } },
        "faults": faults,
        "hypothesis": { "always": ["linearizable"] }
    }))
}

fn coverage(scenario: &Scenario) -> Coverage {
    let run = |seed| run(scenario, seed);
    let rows: Vec<Row> = (0..3).map(|seed| Row::new(seed, 0, &run(seed), Detail::default())).collect();
    Coverage::of(rows.iter(), &scenario.coverable())
}

#[test]
fn faults_are_told_by_whom_they_hit() {
    let crash = |whom: Value| json!([{ "id": "crash", "crash": { "where": whom, "at": "1500ms", "for": "500ms" } }]);
    let seen = |faults: &Value| -> Vec<String> {
        coverage(&raft(faults)).seen(Aspect::Hit).map(|(name, sight)| format!("{name}: {}", sight.runs)).collect()
    };
    assert_eq!(seen(&json!([])), [""; 0]);
    assert_eq!(seen(&crash(json!({ "leader": { "of": "store" } }))), ["crash of store leader: 3"]);
    assert_eq!(seen(&crash(json!({ "followers": { "of": "store" } }))), ["crash of store follower: 3"]);
    let cut = json!([{ "partition": { "groups": [{ "leader": { "of": "store" } }, "rest"], "at": "1500ms", "for": "500ms" } }]);
    assert_eq!(seen(&cut), ["partition of store leader: 3"]);
    // Of links it is the ones whose links they are, and a client is a client.
    let slow = json!([{ "latency": { "links": { "of": ["a"] }, "factor": 2, "at": "1500ms", "for": "500ms" } }]);
    assert_eq!(seen(&slow), ["latency of client: 3"]);
    // One that is hit again while it starts is recovering.
    let again = json!([
        { "id": "crash", "restart": { "where": { "leader": { "of": "store" } }, "at": "1500ms", "after": "10ms" } },
        { "id": "again", "crash_loop": { "where": { "all": { "of": "store" } }, "up": "1us", "down": "1ms", "at": "1600ms", "for": "20ms" } }
    ]);
    assert!(seen(&again).iter().any(|name| name == "crash_loop of store recovering: 3"), "{:?}", seen(&again));
}

#[test]
fn what_is_never_covered_is_reported() {
    let none = coverage(&raft(&json!([])));
    let never: Vec<_> = none.never(Aspect::Path).collect();
    assert!(never.contains(&"a follower's log was overwritten"), "{never:?}");
    assert_eq!(none.never(Aspect::Hit).count(), 0, "no fault can hit a node");
    assert_eq!(none.seen(Aspect::Role).map(|(name, _)| name).filter(|name| *name == "store leader").count(), 1);
    // A crash that may hit any node and has not hit a candidate says so.
    let crash = json!([{ "crash": { "where": { "leader": { "of": "store" } }, "at": "1500ms", "for": "500ms" } }]);
    let crashed = coverage(&raft(&crash));
    let never: Vec<_> = crashed.never(Aspect::Hit).collect();
    assert!(never.contains(&"crash of store candidate") && !never.contains(&"crash of store leader"), "{never:?}");
}

/// What a fault finds is looked at, and changes nothing.
#[test]
fn a_swarm_can_cover_what_its_preset_has() {
    let with = |field: &str| {
        read(&json!({ "version": 1, "title": "Chaos", "duration": "5s", "services": { "store": { "raft": { "replicas": 3 } } }, field: "harsh" }))
            .coverable()
    };
    assert_eq!(with("swarm"), with("chaos"));
    assert!(with("swarm").hits.contains("crash of store leader"));
}
