//! The families of faults, as scenario files write them: each makes a difference, says so, heals, and replays.

use std::collections::{BTreeMap, BTreeSet};

use partita::check::Verdict;
use partita::scenario::{Registry, Run, Scenario};
use partita_fault::FAMILIES;
use serde_json::{Value, json};

use crate::support::{assert_says, extended, read, run, try_read};

const SEED: u64 = 7;

/// What every fault may say.
const COMMON: [&str; 3] = ["at", "for", "note"];

#[test]
fn families_and_parameters_are_described_as_in_the_schema() {
    let schema = Scenario::plain_schema(&Registry::standard());
    let properties = |schema: &Value| schema["properties"].as_object().cloned().unwrap_or_default();
    let text = |schema: &Value| schema["description"].as_str().unwrap_or_default().to_owned();
    let mut read = BTreeMap::new();
    for (family, schema) in properties(&schema["properties"]["faults"]["items"]) {
        if schema["type"] == "object" {
            read.insert((family.clone(), String::new()), text(&schema));
            let own = properties(&schema).into_iter().filter(|(field, _)| !COMMON.contains(&field.as_str()));
            read.extend(own.map(|(field, schema)| ((family.clone(), field), text(&schema))));
        }
    }
    let mut described = BTreeMap::new();
    for family in FAMILIES {
        described.insert((family.name.to_owned(), String::new()), family.does.to_owned());
        let parameters = family.parameters.iter();
        described.extend(parameters.map(|it| ((family.name.to_owned(), it.name.to_owned()), it.says.to_owned())));
    }
    assert_eq!(
        described, read,
        "`FAMILIES` in src/fault/ against the fields of the entries in src/scenario/format/faults/"
    );
}

/// Five replicas, a client, and these faults.
fn scenario(faults: &Value) -> Scenario {
    read(&written(faults))
}

fn written(faults: &Value) -> Value {
    json!({
        "version": 1,
        "title": "One fault",
        "duration": "4s",
        "network": { "latency": { "lognormal": { "median": "2ms", "p99": "15ms" } } },
        "services": { "store": { "majority_register": { "replicas": 5 } } },
        "clients": {
            "shoppers": {
                "calls": "store",
                "arrivals": { "poisson": "100/s" },
                "operations": { "read": 0.5, "write": 0.5 },
                "keys": { "uniform": { "count": 5 } },
                "timeout": "500ms",
                "attempts": 5
            }
        },
        "faults": faults,
        "hypothesis": { "always": ["linearizable", { "lost_writes": { "at_most": 0 } }] }
    })
}

#[test]
fn a_fault_is_beyond_a_service_that_it_may_hit() {
    let noted = |whom: &str| {
        let mut written =
            written(&json!([{ "id": "blow", "crash": { "where": [whom], "at": "1s", "for": "500ms" } }]));
        written["services"]["log"] = json!({ "single": { "sync": "never" } });
        let note = "\"log\" does not promise to tolerate the fault \"blow\" (crash).";
        run(&read(&written), SEED).notes.iter().any(|said| said == note)
    };
    assert!(noted("log-0"));
    assert!(!noted("shoppers"), "a client is no replica");
    assert!(!noted("store-0"), "a replica of another service");
}

/// Every family of links, at work from 1 s to 2 s where it has a time.
fn link_faults() -> Vec<Value> {
    let minority = || json!({ "minority": { "of": "store" } });
    let of = || json!({ "of": minority() });
    let mut faults = vec![
        json!({ "swizzle_clog": { "where": { "all": { "of": "store" } } } }),
        json!({ "swizzle_clog": { "steps": [{ "node": "store-1", "from": "0s", "until": "500ms" }] } }),
        json!({ "clog": {} }),
        json!({ "clog": { "links": of() } }),
        json!({ "loss": { "links": [{ "from": ["store-0"] }, { "to": minority() }], "share": "30%" } }),
        json!({ "burst_loss": { "links": of(), "starts": "5%", "ends": "20%", "within": "90%", "between": "1%" } }),
        json!({ "duplication": { "links": of(), "share": 0.5 } }),
        json!({ "duplication": { "share": 0.5, "after": { "uniform": { "low": "100ms", "high": "1s" } } } }),
        json!({ "reordering": { "share": 0.5, "within": "30ms" } }),
        json!({ "corruption": { "links": { "among": minority() }, "share": 0.5 } }),
        json!({ "latency": { "links": of(), "factor": 2.5, "add": "10ms" } }),
        json!({ "latency": { "share": "1%", "add": { "pareto": { "scale": "50ms", "shape": 1.5 } } } }),
        json!({ "bandwidth": { "links": of(), "rate": "20kB/s", "queue": "50ms" } }),
        json!({ "flapping": { "links": of(), "down": "30ms", "up": "70ms" } }),
        json!({ "connections": { "how": "refuse", "share": 0.5 } }),
        json!({ "connections": { "how": "reset", "links": { "from": ["shoppers"], "to": minority() } } }),
        json!({ "connections": { "how": "half_open", "links": { "between": [["shoppers"], ["store-0"]] } } }),
        json!({ "stale_name": { "links": { "to": minority() } } }),
        json!({ "stale_name": { "links": { "from": ["shoppers"], "to": ["store-0"] }, "old_place": "host" } }),
        json!({ "stale_name": { "links": { "to": ["store-0"] }, "old_place": { "taken_by": "store-1" } } }),
        json!({ "partition": { "links": { "between": [["shoppers"], minority()] } } }),
        json!({ "partition": { "links": { "to": ["store-3"] }, "cut": "send" } }),
    ];
    let patterns = ["halves", "split_one", "majority", "bridge", "majorities_ring"];
    faults.extend(patterns.map(|pattern| json!({ "partition": { "pattern": { pattern: { "of": "store" } } } })));
    faults.push(json!({ "partition": { "pattern": { "groups": { "of": "store", "n": 3 } } } }));
    for fault in &mut faults {
        let settings = fault.as_object_mut().and_then(|fault| fault.values_mut().next()).expect("one family");
        settings["at"] = json!("1s");
        settings["for"] = json!("1s");
    }
    let message = |deed: Value| {
        let settings = extended(json!({ "from": "store-0", "to": "store-1", "nth": 30 }), &deed);
        json!({ "message": settings })
    };
    faults
        .extend([json!({ "drop": true }), json!({ "delay": "300ms" }), json!({ "duplicate": "300ms" })].map(message));
    faults.push(
        json!({ "message": { "from": "shoppers", "to": "store-2", "kind": "request", "nth": 9, "drop": true } }),
    );
    faults
}

#[test]
#[cfg_attr(debug_assertions, ignore = "slow: use --profile ci")]
fn every_fault_of_links_makes_a_difference_heals_and_replays() {
    let without = run(&scenario(&json!([])), SEED);
    assert_eq!(without.verdict, Verdict::Holds);
    let mut shown = BTreeSet::from(["tampering"]);
    for fault in link_faults() {
        let with = run(&scenario(&json!([fault])), SEED);
        let report = &with.faults[0];
        shown.insert(report.kind);
        assert_eq!(report.tally.total(), report.touched);
        assert!(report.started && report.touched > 0 && !report.targets.is_empty(), "{fault}: {report:?}");
        let outcome = |run: &Run| (run.census.clone(), format!("{:?}", run.history().operations));
        assert_ne!(outcome(&with), outcome(&without), "{fault}");
        assert!(with.census.balances() && with.census.in_flight < 50, "{fault}: {:?}", with.census);
        // A register that keeps its safeguards stands all of them, and works again when they are over.
        assert_eq!(with.verdict, Verdict::Holds, "{fault}: {:?}", with.checks);
        let late = with.history().operations.iter().filter(|operation| operation.intended.as_nanos() > 3_000_000_000);
        assert!(
            late.clone().count() > 50 && late.clone().all(|operation| operation.outcome.is_answered()),
            "{fault}"
        );
        let replayed = run(&read(&with.resolved), SEED);
        assert_eq!(replayed.digest().value(), with.digest().value(), "{fault}: {:#}", with.resolved["faults"]);
        assert_eq!(replayed.resolved, with.resolved);
        assert_eq!(replayed.faults, with.faults);
        let mut muted = fault.clone();
        muted["muted"] = json!(true);
        let muted = run(&scenario(&json!([muted])), SEED);
        assert!(outcome(&muted) == outcome(&without), "{fault} makes a difference although it is muted");
        assert_eq!((muted.verdict, &muted.windows), (Verdict::Holds, &with.windows), "{fault}");
    }
    let of_links: BTreeSet<_> =
        FAMILIES.iter().map(|family| family.name).skip_while(|&name| name != "partition").collect();
    assert!(shown.is_superset(&of_links), "{shown:?}");
}

/// The same to the end of the load: then it heals, every client is served, and the replicas come to hold the same.
#[test]
#[cfg_attr(debug_assertions, ignore = "slow: use --profile ci")]
fn every_fault_of_links_that_lasts_to_the_end_heals() {
    for mut fault in link_faults() {
        let settings = fault.as_object_mut().and_then(|fault| fault.values_mut().next()).expect("one family");
        // Nodes are clogged one by one in the first half.
        if settings.get("for").is_some() {
            settings["for"] = json!("6s");
        }
        let mut value = written(&json!([fault]));
        value["final_reads"] = json!(true);
        value["hypothesis"] =
            json!({ "always": [{ "liveness": { "within": "5s" } }, "convergence", "linearizable"] });
        let healed = run(&read(&value), SEED);
        assert_eq!(healed.verdict, Verdict::Holds, "{fault}: {:?}", healed.checks);
    }
}

/// What a fault touched, it says by kinds.
#[test]
fn a_fault_says_what_it_touched() {
    let kinds = |fault: Value| {
        let run = run(&scenario(&json!([fault])), SEED);
        run.faults[0].tally.iter().map(|(what, _)| what.name()).collect::<Vec<_>>()
    };
    let all = json!({ "all": { "of": "store" } });
    assert_eq!(kinds(json!({ "loss": { "share": 0.1, "at": "1s", "for": "1s" } })), ["messages", "requests"]);
    assert_eq!(
        kinds(json!({ "connections": { "how": "reset", "share": 0.1, "at": "1s", "for": "1s" } })),
        ["requests"]
    );
    assert_eq!(
        kinds(json!({ "disk_slow": { "where": all, "factor": 3, "at": "1s", "for": "1s" } })),
        ["disk_operations"]
    );
    let drift = json!({ "clock_drift": { "where": all, "rate": "1%", "at": "1s", "for": "1s" } });
    assert_eq!(kinds(drift), ["clock_readings"]);
    let pause = json!({ "pause": { "where": { "minority": { "of": "store" } }, "at": "1s", "for": "1s" } });
    assert_eq!(kinds(pause)[..2], ["messages", "requests"]);
}

/// Without a checksum, undetected damage breaks what a register promises, and with a checksum
/// it is only lost.
#[test]
fn damage_that_no_checksum_finds_is_refuted_and_found_damage_is_not() {
    let verdict = |checksums: bool| {
        let fault = json!({ "corruption": {
            "links": { "among": { "all": { "of": "store" } } }, "share": 0.2, "checksums": checksums, "at": "1s", "for": "2s"
        } });
        run(&scenario(&json!([fault])), SEED).verdict
    };
    assert!(matches!(verdict(false), Verdict::Refuted(_)), "{:?}", verdict(false));
    assert_eq!(verdict(true), Verdict::Holds);
}

/// Who forges what a client and a store say to each other breaks every promise, and the network, unless both ends prove who
/// they are; then what is forged is only lost.
#[test]
#[cfg_attr(debug_assertions, ignore = "slow: use --profile ci")]
fn forgeries_are_refuted_and_authenticated_links_find_them() {
    let verdict = |authenticated: bool, links: Value| {
        let fault =
            json!({ "id": "mallory", "tampering": { "links": links, "share": 0.2, "at": "1s", "for": "2s" } });
        let mut value = written(&json!([fault]));
        value["network"]["authenticated"] = json!(authenticated);
        let first = run(&read(&value), SEED);
        let again = run(&read(&first.resolved), SEED);
        assert_eq!(again.digest().value(), first.digest().value());
        assert!(first.faults[0].touched > 20, "{:?}", first.faults);
        assert_eq!(first.faults[0].dropped > 0, authenticated);
        first.verdict
    };
    for links in [json!({ "of": ["shoppers"] }), json!({ "among": { "all": { "of": "store" } } })] {
        assert!(matches!(verdict(false, links.clone()), Verdict::Refuted(_)), "{links}");
        assert_eq!(verdict(true, links), Verdict::Holds);
    }
}

/// A client that is cut off from everyone waits in vain; unavailable by design, for there was no way to serve it.
#[test]
fn a_client_that_is_cut_off_could_not_have_been_served() {
    for fault in [
        json!({ "partition": { "groups": [["shoppers"], { "all": { "of": "store" } }], "at": "1s", "for": "1s" } }),
        json!({ "clog": { "links": { "of": ["shoppers"] }, "at": "1s", "for": "1s" } }),
        json!({ "connections": { "how": "refuse", "at": "1s", "for": "1s" } }),
        json!({ "loss": { "links": { "from": ["shoppers"] }, "share": 1, "at": "1s", "for": "1s" } }),
        json!({ "stale_name": { "links": { "from": ["shoppers"] }, "at": "1s", "for": "1s" } }),
    ] {
        let run = run(&scenario(&json!([fault])), SEED);
        let operations = &run.history().operations;
        let unanswered: Vec<_> =
            (0..operations.len()).filter(|&index| !operations[index].outcome.is_answered()).collect();
        assert!(unanswered.len() > 20, "{fault}: {}", unanswered.len());
        assert!(unanswered.iter().all(|&index| run.unavailable_by_design[index]), "{fault}");
    }
}

#[test]
fn what_makes_no_sense_is_refused_where_it_stands() {
    let check = |fault: Value, at: &str, says: &str| {
        let value = json!({
            "version": 1, "title": "Bad", "duration": "4s",
            "services": { "store": { "majority_register": { "replicas": 3 } } },
            "faults": [fault]
        });
        assert_says(&try_read(&value).err().expect("refused"), &[at, says]);
    };
    let clog = |links: Value| json!({ "clog": { "links": links, "at": "1s" } });
    check(clog(json!("some")), "/faults/0/clog/links", "\"all\"");
    check(clog(json!({})), "/faults/0/clog/links", "by \"from\" and \"to\", by \"between\", \"among\", or \"of\"");
    check(clog(json!({ "from": ["store-0"], "of": ["store-1"] })), "/faults/0/clog/links", "links are given");
    check(clog(json!({ "between": [["store-0"]] })), "/faults/0/clog/links/between", "name two sides");
    check(clog(json!({ "of": ["stoer-1"] })), "/faults/0/clog/links/of/0", "did you mean \"store-1\"?");
    let stale = |old_place: Value| json!({ "stale_name": { "links": { "to": ["store-0"] }, "old_place": old_place, "at": "1s" } });
    check(stale(json!("gone")), "/faults/0/stale_name/old_place", "\"empty\"");
    check(stale(json!({ "taken_by": "stoer-1" })), "/faults/0/stale_name/old_place", "did you mean \"store-1\"?");
    check(json!({ "loss": { "at": "1s" } }), "/faults/0/loss", "\"share\" is missing");
    check(
        json!({ "bandwidth": { "rate": "0B/s", "at": "1s" } }),
        "/faults/0/bandwidth/rate",
        "a bandwidth must be above zero",
    );
    check(
        json!({ "swizzle_clog": { "at": "1s", "for": "1s" } }),
        "/faults/0/swizzle_clog",
        "either \"where\" or \"steps\"",
    );
    check(
        json!({ "swizzle_clog": { "where": ["store-0"], "at": "1s" } }),
        "/faults/0/swizzle_clog",
        "\"for\" is missing",
    );
    let step = json!({ "node": "store-0", "from": "2s", "until": "1s" });
    check(
        json!({ "swizzle_clog": { "steps": [step], "at": "1s", "for": "3s" } }),
        "/faults/0/swizzle_clog/steps/0/until",
        "it would end before it begins",
    );
    let message = |more: Value| {
        let message = extended(json!({ "from": "store-0", "to": "store-1", "nth": 1 }), &more);
        json!({ "message": message })
    };
    check(message(json!({})), "/faults/0/message", "one of \"drop\", \"delay\" and \"duplicate\"");
    check(message(json!({ "drop": true, "delay": "1s" })), "/faults/0/message/drop", "one of");
    check(message(json!({ "drop": false })), "/faults/0/message/drop", "leave the field out");
    check(message(json!({ "to": "store-0", "drop": true })), "/faults/0/message/to", "crosses no link");
    check(message(json!({ "nth": 0, "drop": true })), "/faults/0/message/nth", "from 1");
    check(
        json!({ "partition": { "groups": [["store-0"], "rest"], "pattern": { "halves": { "of": "store" } }, "at": "1s" } }),
        "/faults/0/partition/groups",
        "or a \"pattern\"",
    );
    check(
        json!({ "partition": { "pattern": { "thirds": { "of": "store" } }, "at": "1s" } }),
        "/faults/0/partition/pattern",
        "no kind of pattern is named \"thirds\"",
    );
}
