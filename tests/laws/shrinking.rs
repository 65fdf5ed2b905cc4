//! Shrinking never weakens the property: a repair that makes the original scenario hold does not leave the shrunk one refuted.

mod rumour;

use partita::check::{Class, Verdict};
use partita::explore::{Shrunk, shrink};
use partita::property::Property;
use partita::scenario::Registry;
use partita_kernel::{Draw, SplitMix64};
use serde_json::{Value as Json, json};

use super::{for_all_from, members, remove};
use crate::support::{self, read_with, run};

/// Systems with a planted bug. `repair` has the settings that switch it off, `faults` are those that can expose it, and
/// `expectations` those that can notice it.
const BUGS: &str = include_str!("shrinking/bugs.json");

/// Enough runs for the passes that remove parts and settings, and for most searches to end.
const BUDGET: u64 = 150;

/// Returns a planted bug under random load, faults and timing. Its repair is in the `note`, as JSON.
fn planted(case: u64) -> Json {
    let bugs: Vec<Json> = serde_json::from_str(BUGS).expect("JSON");
    let mut file = bugs[case as usize % bugs.len()].clone();
    let mut draws = SplitMix64::new(case);
    let mut pick = |list: &Json| draws.pick(list.as_array().expect("a list")).expect("an item").clone();
    let (mut fault, expectation) = (pick(&file["faults"]), pick(&file["expectations"]));
    let defaults = json!({
        "version": 1, "seed": case, "note": file["repair"].to_string(), "hypothesis": { "always": [expectation] },
        "duration": pick(&json!(["1200ms", "1500ms"])), "warm_up": pick(&json!(["0s", "0s", "200ms"])),
        "settle": pick(&json!(["300ms", "1s", "2s"])), "heal": pick(&json!(["everything", "everything", "nothing"])),
        "network": { "latency": pick(&json!(["2ms", { "uniform": { "low": "1ms", "high": "5ms" } }])) },
    });
    fill_in(&mut file, &defaults);
    remove(&mut file, &["repair", "expectations"]);
    if expectation == "convergence" || expectation.get("liveness").is_some() {
        remove(&mut file, &["heal"]);
    }
    for (_, client) in members(&mut file["clients"]) {
        fill_in(client, &json!({ "calls": "store", "timeout": pick(&json!(["500ms", "1s"])) }));
        if client["operations"].get("script").is_none() {
            fill_in(client, &json!({ "arrivals": { "poisson": "20/s" }, "keys": { "uniform": { "count": 2 } } }));
        }
    }
    let mut time = |low, high| format!("{}ms", draws.in_range(low..=high));
    for (family, settings) in members(&mut fault) {
        settings["at"] = json!(time(100, 400));
        if family != "restart" {
            fill_in(settings, &json!({ "for": time(300, 700) }));
        }
    }
    let harmless = json!({ "pause": { "where": ["store-0"], "at": time(0, 1_000), "for": time(1, 10) } });
    file["faults"] = json!([harmless, fault]);
    file["faults"].as_array_mut().expect("a list").iter_mut().for_each(|fault| fault["may_miss"] = json!(true));
    file
}

/// Adds the members of `defaults` that `object` lacks.
fn fill_in(object: &mut Json, defaults: &Json) {
    for (name, value) in defaults.as_object().expect("an object") {
        object.as_object_mut().expect("an object").entry(name).or_insert_with(|| value.clone());
    }
}

/// Returns the file with each value of `repair` at its pointer, as `--set` does.
fn repaired(file: &Json, repair: &Json) -> Json {
    let mut document = support::document(file);
    for (pointer, value) in repair.as_object().expect("an object") {
        document = document.set(pointer, &value.to_string()).unwrap_or_else(|says| panic!("{says}: {file}"));
    }
    document.tree().to_value()
}

fn verdict(file: &Json, registry: &Registry) -> Verdict {
    let scenario = read_with(file, registry);
    run(&scenario, scenario.seed).verdict
}

fn shrunk(file: &Json, registry: &Registry) -> Shrunk {
    let scenario = read_with(file, registry);
    shrink(&scenario, scenario.seed, registry, BUDGET).expect("it fails")
}

#[test]
#[cfg_attr(debug_assertions, ignore = "slow: use --profile ci")]
fn a_shrunk_scenario_does_not_refute_the_repaired_system() {
    let registry = rumour::registry(true);
    for_all_from(planted, |file| {
        let repair: Json = serde_json::from_str(file["note"].as_str().expect("a note")).expect("JSON");
        let with_repair = |file: &Json| verdict(&repaired(file, &repair), &registry);
        let is_refuted = matches!(verdict(file, &registry), Verdict::Refuted(Class::Safety | Class::Liveness));
        if !is_refuted || with_repair(file) != Verdict::Holds {
            return false;
        }
        let small = shrunk(file, &registry);
        assert!(!matches!(with_repair(&small.scenario), Verdict::Refuted(_)), "{}", small.scenario);
        // The law must not hold for want of shrinking.
        assert!(small.after.faults + small.after.operations < small.before.faults + small.before.operations);
        true
    });
}

/// The first round of gossip comes after 5 s, and the third before the partition ends.
fn given_up_rumour() -> Json {
    json!({
        "version": 1, "title": "Do the replicas agree a minute after a partition?", "duration": "40s", "settle": "60s",
        "services": { "store": { "rumour": { "bug": true } } },
        "clients": { "users": { "calls": "store", "operations": {
            "script": [{ "number": 0, "at": "2s", "write": { "key": 0, "value": 7 } }] } } },
        "faults": [{ "partition": { "groups": [["store-2"], "rest"], "at": "1s", "for": "30s" } }],
        "hypothesis": { "always": ["convergence"] }
    })
}

#[test]
#[cfg_attr(debug_assertions, ignore = "slow: use --profile ci")]
fn a_failure_to_converge_keeps_its_time_to_settle_its_partition_and_its_bug() {
    let registry = rumour::registry(true);
    let Shrunk { scenario, after, irrelevant, .. } = shrunk(&given_up_rumour(), &registry);
    assert_eq!(
        read_with(&scenario, &registry).settle.to_string(),
        read_with(&given_up_rumour(), &registry).settle.to_string()
    );
    assert_eq!((after.faults, &scenario["services"]["store"]["rumour"]["bug"]), (1, &json!(true)), "{scenario}");
    assert_eq!(irrelevant, []);
    let switched_off = repaired(&scenario, &json!({ "/services/store/rumour/bug": false }));
    assert_eq!(verdict(&switched_off, &registry), Verdict::Holds);
}

#[test]
fn the_failure_that_a_property_test_keeps_passes_once_the_code_is_repaired() {
    let folder = tempfile::tempdir().expect("a folder");
    let (file, kept) = (folder.path().join("rumour.json"), folder.path().join("kept"));
    std::fs::write(&file, given_up_rumour().to_string()).expect("a file");
    let test = |has_bug| Property::new(rumour::registry(has_bug)).regressions(&kept).check_file(&file, 0..1);
    assert!(std::panic::catch_unwind(|| test(true)).is_err());
    assert_eq!(std::fs::read_dir(&kept).expect("a folder").count(), 2, "the shrunk failure, and the original");
    test(false);
}
