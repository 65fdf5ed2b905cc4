//! What was stored opens, and comes to what it came to.

use std::path::Path;

use partita::property::Property;
use partita::scenario::{Registry, Scenario};
use serde_json::{Value, json};

use super::{
    copies, copy, files, keep_old_defaults, outcome, outcome_of, promises, stored_outcome, with_old_defaults,
};
use crate::support::{Folder, by_tier, in_parallel, run};

/// Scenarios that together use each field, kind and word of format 1, one a line behind the outcome of its run.
/// An outcome may change only where it was wrong, and the changelog then lists the correction.
#[test]
#[cfg_attr(debug_assertions, ignore = "slow: use --profile ci")]
fn scenarios_keep_their_outcomes() {
    let text = std::fs::read_to_string(promises("scenarios.txt")).expect("the scenarios");
    assert!(text.lines().count() > 100);
    let lines: Vec<_> = (1..).zip(text.lines()).step_by(by_tier(7, 1, 1)).collect();

    let differences = in_parallel(&lines, |(number, line)| {
        let name = format!("scenarios.txt:{number}");
        let (stored, scenario) = line.split_once(' ').expect("an outcome and a scenario");
        let scenario = Scenario::parse(&name, with_old_defaults(scenario).as_bytes(), &Registry::standard());
        let scenario = scenario.unwrap_or_else(|problems| panic!("{problems}"));
        let verdict = run(&scenario, scenario.seed).verdict;
        let found = outcome_of(&json!({ "verdict": verdict.name(), "class": verdict.class().map(|it| it.name()) }));
        (found != stored).then(|| format!("{name}: {found}, not {stored}"))
    });

    let others: Vec<_> = differences.into_iter().flatten().collect();
    assert!(others.is_empty(), "{} of {} runs are others:\n{}", others.len(), lines.len(), others.join("\n"));
}

fn assert_replays(folder: &Folder, results: &str) {
    assert_eq!(outcome(folder, &format!("{results}/scenario.json")), stored_outcome(folder, results), "{results}");
}

/// Asserts that `diff` reads the whole of a stored trace, and compares it with `now.trace`. The hashes of their events may differ.
fn assert_comparable(folder: &Folder, trace: &str) {
    folder.check(&format!("diff {trace} {trace}"), 0, "The traces agree in all ", "");

    let compared = folder.command(&format!("diff {trace} now.trace")).output().expect("the binary runs");
    assert!(matches!(compared.status.code(), Some(0 | 1)), "{trace}: {compared:?}");
}

#[test]
#[cfg_attr(debug_assertions, ignore = "slow: use --profile ci")]
fn results_replay_and_their_histories_are_judged() {
    for folder in copies("results") {
        for results in ["held", "lost", "words", "lists", "log", "set"] {
            assert_replays(&folder, results);
        }
        for (history, model, code) in [
            ("held", "register", 0),
            ("lost", "register", 1),
            ("lists", "list-append", 0),
            ("log", "append-log", 0),
            ("set", "set", 0),
        ] {
            for file in ["history.jsonl", "history.edn"] {
                folder.run(&format!("history {history}/{file} --model {model}"), code);
            }
        }
    }
}

#[test]
#[cfg_attr(debug_assertions, ignore = "slow: use --profile ci")]
fn traces_are_read_and_compared() {
    for folder in copies("traces") {
        keep_old_defaults(&folder, &["tiny.json", "lost.json"]);
        folder.run("run tiny.json --trace binary=now.trace", 0);
        assert_comparable(&folder, "tiny.trace");
        folder.run("run lost.json --seed 3 --trace binary=now.trace", 1);
        assert_comparable(&folder, "lost/trace.bin");
        let events = folder.read("tiny.jsonl").lines().count();
        assert_eq!(folder.run("trace tiny.trace --as jsonl", 0).stdout.lines().count(), events);
        folder.run("trace lost/trace.bin --why 50", 0);
    }
}

/// Returns the outcome of each run of a sweep, in the order of its rows.
fn outcomes_of_sweep(folder: &Folder, sweep: &str) -> Vec<String> {
    let journal = folder.read(&format!("{sweep}/rows.jsonl"));
    let rows = journal.lines().skip(1).map(|line| serde_json::from_str::<Value>(line).expect("a row"));
    rows.map(|row| outcome_of(&row)).collect()
}

/// Asserts that a command refuses to add today's runs to the stored ones in `journal`, whose digests are of another revision.
pub(super) fn assert_not_continued(folder: &Folder, command: &str, journal: &str) {
    let rows = folder.read(journal);
    folder.check(command, 2, "", "finish the sweep with that build");
    assert_eq!(folder.read(journal), rows);
}

#[test]
#[cfg_attr(debug_assertions, ignore = "slow: use --profile ci")]
fn sweeps_are_drawn_and_collected() {
    for folder in copies("sweeps") {
        keep_old_defaults(&folder, &["small.json"]);
        folder.run("plot sweep", 0);
        assert!(folder.files("sweep/plots").len() > 4);
        for place in 0..2 {
            folder.run(&format!("run sweep/scenarios/point-{place}.json"), 0);
        }

        folder.run("sweep small.json --seeds 0..3 --out now", 0);
        folder.run("collect shard-1 shard-2 --out whole", 0);
        assert_eq!(outcomes_of_sweep(&folder, "whole"), outcomes_of_sweep(&folder, "now"));

        let resume = "sweep small.json --seeds 0..3 --shard 1/2 --out shard-1 --resume";
        assert_not_continued(&folder, resume, "shard-1/rows.jsonl");

        // The cut one has some runs, and the first half of another.
        assert!(folder.read("cut/rows.partial.jsonl").lines().count() > 4);
        assert_not_continued(&folder, "sweep small.json --seeds 0..20 --out cut --resume", "cut/rows.partial.jsonl");
    }
}

#[test]
fn a_sweep_is_not_resumed_under_other_defaults() {
    let folder = copy("other-defaults", "stored");

    for seeds in ["0..20", "0..21"] {
        let resume = format!("sweep small.json --seeds {seeds} --out cut --resume");
        assert_not_continued(&folder, &resume, "cut/rows.partial.jsonl");
    }
}

#[test]
#[cfg_attr(debug_assertions, ignore = "slow: use --profile ci")]
fn kept_and_smaller_failures_fail_alike() {
    for folder in copies("failures") {
        let is_of_this_version = folder.read("corpus.jsonl").contains(concat!('"', env!("CARGO_PKG_VERSION"), '"'));
        let warning = if is_of_this_version { "" } else { "are among them" };
        folder.check("corpus run corpus.jsonl", 0, "runs match their saved results", warning);
        let of = |name: &str| {
            let names = files(&folder.path(name)).into_iter().map(move |file| format!("{name}/{file}"));
            names.filter(|file| file.ends_with(".json")).collect::<Vec<_>>()
        };
        let mut smaller = of("failures/shrunk");
        assert!(!smaller.is_empty());
        smaller.push("smaller.json".to_owned());
        for file in smaller {
            // A run that is not the one that the file keeps is told on the error stream.
            folder.check(&format!("run {file}"), 1, "REFUTED (safety)", "");
        }
    }
}

#[test]
fn regressions_of_property_tests_are_replayed() {
    for folder in copies("regressions") {
        let property =
            Property::new(Registry::standard()).named("stored::lost").regressions(folder.path("regressions"));
        let test = || property.check_file(Path::new("tests/promises/inputs/small.json"), 0..1);
        let story = *std::panic::catch_unwind(std::panic::AssertUnwindSafe(test))
            .expect_err("the kept failure fails")
            .downcast::<String>()
            .expect("a story");
        assert!(story.contains("as it was kept in "), "{story}");
    }
}

#[test]
#[cfg_attr(debug_assertions, ignore = "slow: use --profile ci")]
fn results_of_services_replay() {
    for stored in ["stored-2db0a8a", "stored-a3aadc6a", "stored-cc420d80"] {
        let folder = copy(&format!("services-{stored}"), stored);
        assert_replays(&folder, "services");
        keep_old_defaults(&folder, &["services.json"]);
        folder.run("run services.json --trace binary=now.trace", 0);
        assert_comparable(&folder, "services/trace.bin");
        folder.run("trace services.trace --operation a-1", 0);
        folder.run("plot services-sweep", 0);
    }
}

/// The scenario has parameters, variants, endpoints, shards, a lock, a `primary_replica` with a change feed, and a topic.
#[test]
#[cfg_attr(debug_assertions, ignore = "slow: use --profile ci")]
fn results_of_a_pipeline_replay() {
    for stored in ["stored-a3aadc6a", "stored-cc420d80"] {
        let folder = copy(&format!("pipeline-{stored}"), stored);
        assert_replays(&folder, "pipeline");
        keep_old_defaults(&folder, &["pipeline.json"]);
        folder.run("run pipeline.json --set variant=far --set shards=3 --trace binary=now.trace", 0);
        assert_comparable(&folder, "pipeline/trace.bin");
        folder.check("trace pipeline.trace --as otlp", 0, "resourceSpans", "");
        for file in ["api@orders.jsonl", "api@orders.edn"] {
            folder.run(&format!("history pipeline/objects/{file} --model set"), 0);
        }

        let resume = "sweep pipeline.json --seeds 0..2 --out variants --resume";
        assert_not_continued(&folder, resume, "variants/rows.jsonl");
        folder.run("plot variants", 0);
    }
}

/// The scenarios have the settings of the products' templates, a muted fault, and chaos with a target and a time factor.
#[test]
fn results_with_the_settings_of_products_replay() {
    let folder = copy("products", "stored-cc420d80");
    for results in ["products", "chaos"] {
        assert_replays(&folder, results);
    }

    keep_old_defaults(&folder, &["products.json"]);
    folder.run("run products.json --trace binary=now.trace", 0);
    assert_comparable(&folder, "products/trace.bin");
}

#[test]
#[cfg_attr(debug_assertions, ignore = "slow: use --profile ci")]
fn a_planned_sweep_is_left_to_its_own_build() {
    for stored in ["stored-a3aadc6a", "stored-cc420d80"] {
        let folder = copy(&format!("planned-{stored}"), stored);
        folder.run("collect planned", 2);
        assert_not_continued(&folder, "shard planned 2", "planned/shards/1/rows.jsonl");
    }
}

#[test]
fn a_plan_is_not_continued_if_its_runs_are_different_now() {
    let folder = copy("planned-differently", "stored-a3aadc6a");
    keep_old_defaults(&folder, &["small.json"]);
    let rows = "planned/shards/1/rows.jsonl";
    folder.write(rows, folder.read(rows).replace("\"verdict\":\"holds\"", "\"verdict\":\"inconclusive\""));
    for command in ["shard planned 2", "sweep small.json --seeds 0..4 --out planned --resume"] {
        folder.check(
            command,
            2,
            "",
            "this sweep has runs of Partita 0.4.0, whose run of seed 0 differs in its verdict",
        );
    }
}
