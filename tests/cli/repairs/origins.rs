//! The field `found_in`: the commands that write it and follow it, and property tests whose design has changed.

use std::panic::{AssertUnwindSafe, catch_unwind};

use partita::property::Property;
use partita::scenario::Registry;
use serde_json::{Value as Json, json};

use super::{WAITING, arguments, design, first_remedy, hunted, search};
use crate::support::Folder;

#[test]
#[cfg_attr(debug_assertions, ignore = "slow: use --profile ci")]
fn the_origin_changes_no_run_and_is_kept_by_shrink() {
    let folder = hunted("origin", &design("early-ack"));
    let mut kept = folder.json("b.json");
    let origin = kept.as_object_mut().and_then(|it| it.shift_remove("found_in")).expect("an origin");
    assert_eq!(json!([origin["search"], origin["design"]]), json!(["hunt", design("early-ack")]));

    folder.write("bare.json", kept.to_string());
    assert_eq!(folder.digest("run b.json --out results"), folder.digest("run bare.json"));
    assert!(!folder.read("results/scenario.json").contains("found_in"));
    assert_eq!(folder.digest("run b.json#design"), folder.digest("run a.json"));

    folder.run("shrink b.json --out c.json", 0);
    assert_eq!(folder.json("c.json")["found_in"]["design"], origin["design"]);
    folder.check("hunt bare.json --design", 2, "", "has no \"found_in\"");

    // Without --design the kept file is itself the design of the next failure.
    folder.check("hunt b.json --no-shrink --out d.json", 1, "REFUTED", "is searched as it is written");
    assert_eq!(folder.json("d.json")["found_in"]["design"], kept);
}

#[test]
#[cfg_attr(debug_assertions, ignore = "slow: use --profile ci")]
fn only_a_change_of_the_run_makes_a_file_hand_written() {
    let folder = hunted("edited", &design("early-ack"));
    let check = |field: &str, value: Json, options: &str, says: &str| {
        let mut kept = folder.json("b.json");
        kept[field] = value;
        kept.sort_all_objects();
        let report = folder.write("c.json", kept.to_string()).document(&format!("why c.json --runs 30 {options}"), 1);
        assert!(report["design_words"][0].as_str().is_some_and(|it| it.contains(says)), "{}", report["design_words"]);
    };

    check("title", json!("Mine"), "", "a copy of the design");
    check("note", json!("Mine"), "--set /clients/app/reads=\"replicas\"", "a copy of the design");
    check("note", json!("Mine"), "--set /settle=\"9s\"", "hand-written");
    check("settle", json!("9s"), "", "was edited");
}

#[test]
#[cfg_attr(debug_assertions, ignore = "slow: use --profile ci")]
fn a_damaged_origin_is_refused_or_ignored() {
    let folder = hunted("damaged", &design("early-ack"));
    let kept = folder.json("b.json");
    let cases = [
        ("search", json!("luck"), 2),
        ("search", json!("weaknesses"), 2),
        ("search", json!("run"), 1),
        ("finding", json!("isolation:db.hang"), 2),
        ("seed", json!(-1), 2),
        ("seed", json!(u64::MAX), 1),
        ("fingerprint", json!(""), 1),
        ("design", json!([]), 2),
        ("design", kept.clone(), 2),
        ("design", json!({}), 1),
        ("design", design("raft-local"), 1),
    ];
    for (field, value, code) in cases {
        let mut damaged = kept.clone();
        damaged["found_in"][field] = value;
        folder.write("c.json", damaged.to_string()).run("why c.json --runs 20", code);
    }
}

#[test]
#[ignore = "long searches: use .ci/run full"]
fn the_design_keeps_its_parameters_and_needs_no_other_file() {
    let mut design = design("last-writer-wins");
    design["parameters"] = json!({ "one": 1, "load": { "schedule": { "file": "rates.csv" } } });
    design["services"]["store"]["quorum"]["versions"] = json!("version_vectors");
    design["services"]["store"]["quorum"]["r"] = json!("$one");
    design["clients"]["app"]["operations"]["read"] = json!("$one");
    design["clients"]["app"]["arrivals"] = json!("$load");

    let folder = Folder::new("repairs-parameters");
    folder.write("own/a.json", design.to_string()).write("own/rates.csv", "0s,30/s\n2s,20/s\n");
    folder.run("hunt own/a.json --out b.json", 1);
    assert_eq!(folder.digest("run b.json#design --set one=2"), folder.digest("run own/a.json --set one=2"));
    assert_eq!(first_remedy(&search(&folder, "")), "/services/store/quorum/r=2");
}

#[test]
#[cfg_attr(debug_assertions, ignore = "slow: use --profile ci")]
fn a_shrunk_run_gets_the_remedies_of_its_whole_file_and_a_repair_has_the_same_fields() {
    let mut design = design("failover-lost");
    design["clients"]["app"]["arrivals"] = json!({ "poisson": "15/s" });
    let folder = hunted("shrunk", &design);
    let repaired = search(&folder, "--runs 5");

    // The remedy refuses the only write of the shrunk run, which could therefore not confirm it.
    folder.run("shrink a.json --out b.json", 0);
    let found = search(&folder, "");
    assert_eq!(first_remedy(&found), WAITING);
    let compared = folder.document(&arguments(&found["remedies"][0]["design_command"]), 1);
    assert_eq!(compared["holding"]["rates"][1]["value"], 1.0);
    assert_eq!(
        folder.document(&arguments(&found["remedies"][0]["command"]), 1)["runs"][1]["verdict"],
        "inconclusive"
    );

    for (usual, of_repair) in [(&found, &repaired), (&found["remedies"][0], &repaired["remedies"][0])] {
        let mut fields = usual.as_object().expect("an object").keys();
        assert_eq!(fields.find(|field| of_repair.get(field).is_none()), None);
    }
}

#[test]
#[cfg_attr(debug_assertions, ignore = "slow: use --profile ci")]
fn a_property_test_passes_once_its_design_is_repaired() {
    let folder = Folder::new("repairs-property");
    let test = |design: &Json, seeds| {
        let path = folder.write("a.json", design.to_string()).path("a.json");
        let property = Property::new(Registry::standard()).named("repaired").regressions(folder.path("kept"));
        let failure = catch_unwind(AssertUnwindSafe(|| property.hunt_file(path, seeds))).err();
        failure.map(|story| *story.downcast::<String>().expect("a text")).unwrap_or_default()
    };

    let mut design = design("early-ack");
    assert!(test(&design, 0..20).contains("\nkept: "));
    assert!(test(&design, 0..0).contains("as it was kept in"));

    // A store that never syncs passes any hunt, because it is never crashed. The kept failure still has its crash.
    design["services"]["db"]["single"]["sync"] = json!("never");
    assert!(test(&design, 0..5).contains("in the changed design"));

    design["services"]["db"] = json!({ "single": {} });
    assert_eq!(test(&design, 0..5), "");
    assert_eq!(folder.files("kept").len(), 2);

    // The faults name a service that is gone, so the failure's seed is run in their place.
    design["clients"]["app"]["calls"] = json!("other");
    design["services"] = json!({ "other": { "single": {} } });
    assert_eq!(test(&design, 0..5), "");
    design["services"]["other"] = json!({ "primary_replica": {} });
    design["clients"]["app"]["reads"] = json!("replicas");
    assert!(test(&design, 0..0).contains("seed 0 of"));
}
