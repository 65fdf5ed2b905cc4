//! With a remedy applied to the design, no failure that its search has met is refuted, and its command gives the printed result.
//! The repair of a whole design keeps its world, has the verdict of the written file, and leaves nothing for a second repair.

use std::collections::BTreeSet;

use partita::check::Phase;
use partita_advice::remedies::Search;
use partita_advice::remedies::repair::RepairSearch;
use partita_explore::{Hunt, Pool};
use partita_kernel::{Draw, SplitMix64};
use partita_scenario::{Registry, WholeFailure};
use serde_json::{Value as Json, json};

use super::cases::{for_a_sample, for_pairs};
use super::cases_of_harms;
use super::remedies::{edited, output_of, world};
use crate::support::{self, by_tier, scratch};

/// Returns a design with one or two independent mistakes.
fn unsafe_design(case: u64) -> Json {
    let has_second = case / 4 % 2 == 1;
    let safeguards = ["read_write_back", "quorum_query"];
    let (store, check) = match case % 4 {
        0 => (json!({ "quorum": { "replicas": if has_second { 5 } else { 3 }, "r": 1 } }), "stale_reads"),
        1 => (
            json!({ "raft": { "reads": "local", "without": Vec::from_iter(has_second.then_some("persist_log")) } }),
            "linearizable",
        ),
        2 => (
            json!({ "primary_replica": { "failover": { "after": "300ms" } } }),
            if has_second { "linearizable" } else { "lost_writes" },
        ),
        _ => (json!({ "majority_register": { "without": safeguards[..=usize::from(has_second)] } }), "linearizable"),
    };
    json!({
        "version": 1, "title": "Unsafe", "seed": case, "duration": "2s", "services": { "db": store },
        "network": { "latency": { "exponential": { "mean": format!("{}ms", 1 + case % 3) } } },
        "clients": { "app": { "calls": "db", "arrivals": { "poisson": format!("{}/s", 20 + case % 17) }, "operations": { "read": 1, "write": 1 } } },
        "hypothesis": { "always": [check] },
    })
}

#[test]
#[cfg_attr(debug_assertions, ignore = "slow: use --profile ci")]
fn a_remedy_survives_the_failures_of_its_search_and_its_command() {
    let registry = Registry::standard();
    for case in cases_of_harms().step_by(5).take(by_tier(1, 2, 16)) {
        let file = unsafe_design(case);
        let [path, kept] =
            ["design", "kept"].map(|it| scratch(format!("repair-{case}-{it}.json")).display().to_string());
        std::fs::write(&path, file.to_string()).expect("a file");
        println!("case {case}: {path}");

        let hunt = output_of(&format!("partita hunt '{path}' --jobs 1 --no-shrink --out '{kept}'"));
        let row = output_of(&format!("partita why '{kept}' --jobs 1"))["search"]["remedies"][0].take();
        assert_eq!(json!([row["confirmed"], row["harms"]]), json!([true, []]), "{row:#}");

        let again = output_of(row["design_command"].as_str().expect("a command"));
        let [runs, inconclusive] = ["runs", "inconclusive"].map(|field| again[field].as_u64().expect("a count"));
        assert_eq!(
            json!([again["verdict"], runs, runs - inconclusive]),
            json!(["holds", row["seeds"], row["holding"]])
        );

        let seed = hunt["failure"]["seed"].as_u64().expect("a seed");
        let design = support::read(&file);
        let story = support::run_file(&hunt["failure"]["scenario"], seed);
        let mut search =
            RepairSearch::new(&support::document(&file), &registry, &design, seed, &story, RepairSearch::BUDGET);
        search.run(&Pool::new(1, [&design], || false), &|_| ());

        let repaired = support::read(&edited(&file, &row["design_edits"]));
        let kind = repaired.kind_of("db").expect("a kind");
        let replays = &search.result().remedies.remove(0).replays.expect("replays").scenarios;
        assert_eq!(replays.len(), row["replayed"]);
        for replay in replays {
            assert_eq!(replay.resolved["services"]["db"][kind], repaired.resolved["services"]["db"][kind]);
            assert_eq!(Hunt::failure_of(&support::run(replay, replay.seed)), None);
        }
    }
}

#[test]
#[cfg_attr(debug_assertions, ignore = "slow: use --profile ci")]
fn a_replay_repeats_its_run_and_keeps_nothing_of_an_old_design() {
    let registry = Registry::standard();
    let mut file = unsafe_design(1);
    let design = support::read(&file).under_deep_search(&registry);
    let [logged, leased] = [json!("log"), json!({ "lease": { "clock_drift_bound": "1%" } })].map(|reads| {
        file["services"]["db"]["raft"]["reads"] = reads;
        support::read(&file)
    });

    for seed in 0..by_tier(2, 60, 400) {
        let run = support::run(&design, seed);
        let whole = WholeFailure::new(&design, seed, &run.resolved).expect("it was drawn");
        let [same, logged, leased] = [&design, &logged, &leased].map(|it| whole.on(it, &registry).expect("it fits"));
        assert_eq!(support::run(&same, seed).digest().value(), run.digest().value(), "seed {seed}");

        // Faults with other settings copy those of the service. A lease tolerates neither them nor a drift of 50%.
        assert!(!logged.resolved.to_string().contains("\"local\""), "seed {seed}");
        assert_eq!(
            logged.resolved["faults"].as_array().map(Vec::len),
            run.resolved["faults"].as_array().map(Vec::len)
        );
        let faults = leased.resolved["faults"].to_string();
        assert!(!faults.contains("500000000ppb") && !faults.contains("election_timeout"), "seed {seed}");
    }
}

/// Runs the command of a price on both files. Replicas, cores and zones are no figures of a run, but stand in the files.
fn check_price(price: &Json, [design, out]: [&String; 2]) {
    let command = price["command"].as_str().expect("a command").replace(" --details", "");
    for (side, command) in [("before", command.replace(out, design)), ("after", command)] {
        let figures = output_of(&command)["figures"].take();
        for cost in price["price"].as_array().expect("costs") {
            let is_same =
                |it: &&Json| ["name", "client", "service", "phase"].iter().all(|field| it[field] == cost[field]);

            match figures.as_array().expect("figures").iter().find(is_same) {
                // A run without answers has no share of degraded ones, which a price counts as zero.
                Some(figure) if figure["value"].is_null() && cost["name"] == "degraded" => {
                    assert_eq!(cost[side]["ratio"], 0.0, "{cost} by {command}");
                }
                Some(figure) => assert_eq!(figure["value"], cost[side], "{cost} by {command}"),
                None if ["replicas", "cores", "zones"].iter().any(|name| cost["name"] == *name) => {}
                None => assert!(cost[side]["count"] == 0 || cost[side]["ratio"] == 0.0, "{cost} by {command}"),
            }
        }
    }
}

fn weaknesses_of(review: &Json) -> BTreeSet<&str> {
    let findings = review["findings"].as_array().expect("findings").iter();
    findings.filter(|it| it["level"] == "weakness").map(|it| it["id"].as_str().expect("an id")).collect()
}

/// Returns whether anything was repaired.
fn check_whole_repair(test: &str, file: &Json) -> bool {
    let [design, out, again] =
        ["design", "out", "again"].map(|it| scratch(format!("whole-{test}-{it}.json")).display().to_string());
    let text = |path: &str| std::fs::read_to_string(path).expect("a file");
    let repair = |from: &str, to: &str, jobs: u32| {
        let _ = std::fs::remove_file(to);
        output_of(&format!("partita weaknesses '{from}' --repair '{to}' --jobs {jobs}"))
    };

    std::fs::write(&design, format!("{file:#}")).expect("a file");
    let result = repair(&design, &out, 1);
    if result["repairs"] == json!([]) {
        assert_eq!(text(&out), text(&design));
        return false;
    }

    let [before, after] = [file, &serde_json::from_str(&text(&out)).expect("JSON")].map(support::read);
    assert!(after.warnings.len() <= before.warnings.len(), "{}", after.warnings);
    assert_eq!(world(after.resolved), world(before.resolved));
    result["prices"].as_array().expect("prices").iter().for_each(|price| check_price(price, [&design, &out]));

    for repair in result["repairs"].as_array().expect("repairs") {
        if let Some(command) = repair["precaution"]["command"].as_str() {
            let without = output_of(command);
            assert_eq!(without["verdict"] == "refuted", result["verdict"] == "refuted", "{command}");
            assert!(weaknesses_of(&without).is_subset(&weaknesses_of(&result)), "{command}");
        }
    }

    // Without a repair, the result is the plain review of the written file.
    let second = repair(&out, &again, 2);
    assert_eq!(second["edits"], json!([]), "after {}", result["edits"]);
    assert_eq!(
        [&second["verdict"], &second["questions"], &second["events"]],
        [&result["verdict"], &result["questions"], &result["events"]]
    );

    if by_tier(false, false, true) {
        let parallel = repair(&design, &again, 3);
        assert_eq!([&parallel["edits"], &parallel["effort"]], [&result["edits"], &result["effort"]]);
    }
    true
}

#[test]
#[ignore = "long searches: use .ci/run full"]
fn the_repair_of_a_generated_design_keeps_its_world_and_is_final() {
    for_a_sample(64, super::weaknesses::design, |file| check_whole_repair("generated", file));
}

/// Returns a first draft with a store, a handler, little load and no guards, whose review takes a fraction of a second.
fn small_draft(case: u64) -> Json {
    let mut draws = SplitMix64::new(case ^ 0x64_7261_6674);
    let stores = [
        json!({ "single": {} }),
        json!({ "single": { "sync": "never" } }),
        json!({ "primary_replica": { "replicas": 3, "failover": { "after": "2s" } } }),
    ];
    let mut services = json!({ "db": draws.pick(&stores) });

    let mut callee = "db";
    if draws.below(3) == 0 {
        let from = json!({ "queue": "jobs", "at_once": 4, "acknowledge": draws.pick(&["before", "after"]) });
        services["jobs"] = json!({ "queue": { "visibility_timeout": "2s" } });
        services["worker"] = json!({ "handler": { "from": from, "steps": [{ "call": "db" }] } });
        callee = "jobs";
    }

    let browse = json!([{ "wait": format!("{}ms", draws.in_range(1..=20)) }]);
    let steps = json!([{ "by_endpoint": { "browse": browse, "order": [{ "call": callee }] } }]);
    let (replicas, workers) = (draws.in_range(1..=2), draws.in_range(4..=10));
    services["api"] = json!({ "handler": { "replicas": replicas, "max_concurrent": workers, "steps": steps } });

    let client = json!({
        "calls": "api", "arrivals": { "poisson": format!("{}/s", draws.in_range(5..=15)) }, "timeout": "2s", "guards": [],
        "endpoints": { "browse": { "read": 2 }, "order": { "append": 1 } },
    });
    json!({
        "version": 1, "title": "A small draft", "seed": case, "duration": "10s", "services": services,
        "clients": { "users": client }, "hypothesis": { "always": [{ "availability": { "at_least": "99%" } }] },
    })
}

#[test]
#[cfg_attr(debug_assertions, ignore = "slow: use --profile ci")]
fn the_repair_of_a_small_draft_keeps_its_world_and_is_final() {
    for_a_sample(8, small_draft, |file| check_whole_repair("small", file));
}

#[test]
#[cfg_attr(debug_assertions, ignore = "slow: use --profile ci")]
fn the_repair_of_a_bundled_design_keeps_its_world_and_is_final() {
    for_pairs(|file| check_whole_repair("bundled", file));
}

/// Returns the share of the requests that are answered while the callee of `api` is late.
fn availability_under_delay(file: &Json, callee: &str, delay: &str) -> f64 {
    let mut file = file.clone();
    let links = json!({ "from": { "all": { "of": callee } }, "to": { "all": { "of": "api" } } });
    file["faults"] = json!([{ "latency": { "links": links, "add": delay, "at": "2s" } }]);
    file["warm_up"] = json!("2s");
    file["duration"] = json!("100s");
    support::run_file(&file, 77).availability(Phase::Always).expect("requests") as f64 / 1e9
}

#[test]
#[ignore = "long searches: use .ci/run full"]
fn a_remedy_that_adds_a_guard_rides_out_a_late_callee_if_the_original_does() {
    for_a_sample(4, small_draft, |draft| {
        let callee = if draft["services"]["jobs"].is_null() { "db" } else { "jobs" };
        let mut file = draft.clone();
        file["clients"]["users"]["arrivals"]["poisson"] = json!("45/s");
        file["faults"] = json!([{ "pause": { "where": { "all": { "of": callee } }, "at": "3s", "for": "6s" } }]);
        file["hypothesis"]["always"] =
            json!([{ "endpoint": "browse", "latency": { "quantile": 0.95, "at_most": "300ms" } }]);

        // The orders of two seconds need 30 workers, so they take all of them.
        let workers = &mut file["services"]["api"]["handler"]["max_concurrent"];
        *workers = json!(workers.as_u64().expect("a count") * 2);

        let path = scratch(format!("late-callee-{}.json", file["seed"])).display().to_string();
        std::fs::write(&path, file.to_string()).expect("a file");
        let rows = output_of(&format!("partita why '{path}' --runs 300 --jobs 1"))["search"]["remedies"].take();
        let remedies =
            rows.as_array().into_iter().flatten().filter(|row| row["confirmed"] == true && row["harms"] == json!([]));

        let mut has_guard = false;
        for row in remedies.filter(|row| row["edits"].to_string().contains("guards")) {
            for delay in ["100ms", "250ms"] {
                let [before, after] =
                    [&file, &edited(&file, &row["edits"])].map(|it| availability_under_delay(it, callee, delay));

                // The gate allows one point, and this run has another seed.
                assert!(
                    before < 0.99 || after > before - 0.02,
                    "{before} -> {after} at {delay} with {}",
                    row["change"]
                );
                has_guard |= before >= 0.99;
            }
        }
        has_guard
    });
}
