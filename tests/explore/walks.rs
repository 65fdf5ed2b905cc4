//! The walks of a hunt find planted bugs, and otherwise leave a seed its recipe.

use partita::check::{Class, Verdict};
use partita::scenario::Scenario;
use partita_explore::Hunt;
use serde_json::{Value as Json, json};

use crate::support;

fn design(store: Json, check: Json) -> Json {
    json!({
        "version": 1, "title": "Walked", "duration": "2s", "services": { "store": store },
        "clients": { "app": { "calls": "store", "arrivals": { "poisson": "20/s" }, "operations": { "read": 1, "write": 1 } } },
        "hypothesis": { "always": [check] },
    })
}

fn hunted(file: &Json, has_walks: bool) -> Scenario {
    let mut file = file.clone();
    file["swarm"] = json!({ "level": "deep", "walks": has_walks });
    support::read(&file)
}

fn hunt(file: &Json, seeds: u64, jobs: usize) -> Hunt {
    Hunt::run(&hunted(file, true), 0..seeds, jobs, &|| false, |_| {}).unwrap()
}

#[test]
#[cfg_attr(debug_assertions, ignore = "slow: use --profile ci")]
fn a_walk_refutes_each_kind_of_check_and_its_scenario_holds_without_the_bug() {
    let cases = [
        ("majority_register", "sync_before_ack", "linearizable"),
        ("majority_register", "quorum_query", "stale_reads"),
        ("raft", "persist_vote", "invariants"),
    ];
    for (kind, safeguard, check) in cases {
        let scenario = hunted(&design(json!({ kind: { "without": [safeguard] } }), json!(check)), true);
        let is_walk = |run: &partita::scenario::Run| run.chaos.as_ref().is_some_and(|it| it.contains(": walk "));
        let run = (0..32).map(|seed| support::run(&scenario, seed)).find(is_walk).expect(safeguard);
        assert_eq!(run.verdict, Verdict::Refuted(Class::Safety));

        let mut file = run.resolved.clone();
        assert_eq!(support::run(&support::read(&file), run.seed).digest().value(), run.digest().value());
        file["services"]["store"][kind]["without"] = json!([]);
        assert_eq!(support::run(&support::read(&file), run.seed).verdict.class(), None, "{safeguard}");
    }
}

#[test]
#[cfg_attr(debug_assertions, ignore = "slow: use --profile ci")]
fn a_seed_whose_walks_hold_runs_its_recipe_and_is_charged_for_both() {
    let file = design(json!({ "raft": {} }), json!("linearizable"));
    let [recipe, after_walks] = [false, true].map(|has_walks| support::run(&hunted(&file, has_walks), 0));
    assert_eq!(recipe.digest().value(), after_walks.digest().value());

    let [alone, parallel] = [1, 2].map(|jobs| hunt(&file, 2, jobs));
    assert_eq!((alone.events, alone.exposure), (parallel.events, parallel.exposure));
    assert!(alone.exposure.walks > 2 && alone.events > alone.exposure.walk_events + recipe.events);

    let without_walks = Hunt::run(&hunted(&file, false), 0..2, 1, &|| false, |_| {}).unwrap();
    assert_eq!((without_walks.exposure.walks, without_walks.exposure.faults), (0, alone.exposure.faults));
}

#[test]
#[cfg_attr(debug_assertions, ignore = "slow: use --profile ci")]
fn a_client_with_guards_gets_walks() {
    let mut file = design(json!({ "raft": {} }), json!("linearizable"));
    file["clients"]["app"]["guards"] = json!([{ "retry": { "attempts": 3 } }, { "timeout": "200ms" }]);
    assert!(hunt(&file, 1, 1).exposure.walks > 0);
}

#[test]
#[cfg_attr(debug_assertions, ignore = "slow: use --profile ci")]
fn a_design_gets_no_walks_if_they_could_not_judge_it_or_would_change_its_clients() {
    let of_final_state = design(json!({ "raft": {} }), json!("convergence"));
    let mut pinned = design(json!({ "raft": {} }), json!("linearizable"));
    pinned["clients"]["app"]["prefer"] = json!("store-0");

    for file in [of_final_state, pinned, design(json!({ "single": {} }), json!("linearizable"))] {
        assert_eq!(hunt(&file, 1, 1).exposure.walks, 0, "{file}");
    }
}

#[test]
#[cfg_attr(debug_assertions, ignore = "slow: use --profile ci")]
fn a_minority_of_seven_replicas_stays_down_in_some_seed() {
    let mut file =
        design(json!({ "majority_register": { "replicas": 7 } }), json!({ "liveness": { "within": "10s" } }));
    file["clients"]["app"]["prefer"] = json!("store-0");

    let scenario = hunted(&file, true);
    let seed = (0..64).find(|&seed| scenario.drawn(seed).unwrap().resolved["heal"] == "core");
    assert_eq!(support::run(&scenario, seed.expect("a seed draws a minority")).verdict.class(), None);
}
