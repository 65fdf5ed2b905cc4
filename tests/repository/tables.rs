//! The generated tables of fields, promises, faults and figures. They include the kind `process`, which needs Linux.

use std::collections::BTreeMap;

use partita::process::Processes;
use partita::scenario::{Registry, Scenario};
use partita::store::{Crashes, Promise, Tolerance};
use partita_check::{Figure, FigureExtent, FigureSpec, FigureUnit, Quantity, Subject};
use serde_json::json;

use super::generated::assert_printed;
use crate::input::absurd::everything;
use crate::support::{assert_current, root, text_of};

fn registry() -> Registry {
    Processes::in_folder(root().join("examples/processes/programs")).register(Registry::standard())
}

#[test]
fn the_committed_reference_is_what_is_printed() {
    assert_printed("reference/scenario-reference.md", "schema --markdown --programs .");
}

/// The settings that change what a kind promises or tolerates.
const DECISIVE_SETTINGS: [(&str, &str); 14] = [
    ("primary_replica", r#""failover": {}"#),
    ("primary_replica", r#""failover": {}, "wait_for": {}"#),
    ("primary_replica", r#""failover": { "fence": true }, "wait_for": {}"#),
    ("queue", r#""durable": false"#),
    ("quorum", r#""sloppy": false"#),
    ("quorum", r#""versions": "last_writer_wins""#),
    ("quorum", r#""tombstones_for": "1m""#),
    ("raft", r#""reads": "local""#),
    ("raft", r#""reads": { "lease": { "clock_drift_bound": "1%" } }"#),
    ("single", r#""sync": "never""#),
    ("single", r#""sync": { "interval": "1s" }"#),
    ("transactional", r#""isolation": "snapshot""#),
    ("transactional", r#""isolation": "read_committed""#),
    ("transactional", r#""isolation": "read_uncommitted""#),
];

fn promise_words(promise: Promise) -> &'static str {
    match promise {
        Promise::Linearizable => "linearizability",
        Promise::Durable => "no lost writes",
        Promise::Fresh => "no stale reads",
        Promise::Convergent => "convergence",
        Promise::StrictSerializable => "strict serializability",
        Promise::SnapshotIsolation => "snapshot isolation",
        Promise::ReadCommitted => "read committed",
        other => {
            assert_eq!(other, Promise::ReadUncommitted, "a new promise needs its words");
            "read uncommitted"
        }
    }
}

/// Returns the row of `docs/reference/promises.md` for a kind with some fields of JSON.
fn promises_row(kind: &str, settings: &str) -> String {
    let fields = match kind {
        "cache" => json!({ "of": "db", "ttl": "1s" }),
        "handler" => json!({ "steps": [{ "call": "db" }] }),
        "process" => json!({ "program": "redis" }),
        _ => serde_json::from_str(&format!("{{{settings}}}")).expect("JSON"),
    };
    let services = json!({ "subject": { kind: fields }, "db": { "single": {} } });
    let file = json!({ "version": 1, "title": kind, "duration": "1s", "services": services });
    let scenario = Scenario::parse(kind, file.to_string().as_bytes(), &registry()).expect("a scenario");
    let (_, service) = scenario.services().find(|(name, _)| *name == "subject").expect("the service");

    // `docs/stores.md` says this of all kinds.
    let tolerance = service.tolerates();
    assert!(tolerance.partitions && tolerance.messages && tolerance.pauses && !tolerance.damage, "{kind}");

    let settings = if settings.is_empty() { "defaults".to_owned() } else { format!("`{settings}`") };
    let promises: Vec<_> = service.promises().into_iter().map(promise_words).collect();
    let promises = if promises.is_empty() { "none".to_owned() } else { promises.join(", ") };
    let crashes = match tolerance.crashes {
        Crashes::None => "no",
        Crashes::Minority => "of a minority",
        Crashes::All => "yes",
    };
    let clocks = if tolerance.clocks { "yes" } else { "no" };
    let drift = match tolerance.drift_ppb {
        0 => "no".to_owned(),
        Tolerance::ANY_DRIFT => "yes".to_owned(),
        ppb => format!("up to {}%", ppb / 10_000_000),
    };
    format!("| `{kind}` | {settings} | {promises} | {crashes} | {clocks} | {drift} |\n")
}

/// Aims one fault of each family at a real process, and returns a row for each that the reader refuses.
fn refused_faults() -> String {
    let mut reasons = BTreeMap::new();
    for fault in everything()["faults"].as_array().expect("a list") {
        let mut entries = fault.as_object().expect("an object").iter();
        let (family, fields) = entries.find(|(_, fields)| fields.is_object()).expect("a family");
        let mut fields = fields.clone();
        if fields.get("where").is_some() {
            fields["where"] = json!(["log-0"]);
        }
        if fields["to"].is_object() {
            fields["to"] = json!({ "process": { "program": "etcd" } });
        }

        let services = json!({ "log": { "process": { "program": "redis" } } });
        let file = json!({ "version": 1, "title": family, "duration": "1s", "services": services, "faults": [{ family: fields }] });
        let problems = Scenario::parse(family, file.to_string().as_bytes(), &registry()).err();
        let problems = problems.map(|problems| problems.to_string()).unwrap_or_default();
        let reason = problems.lines().find_map(|line| line.split_once(r#"the real processes of "log": "#));
        reasons.entry(family.clone()).or_insert(reason.map(|(_, reason)| format!("| `{family}` | {reason} |\n")));
    }
    reasons.into_values().flatten().collect()
}

#[test]
fn the_table_of_promises_is_what_the_kinds_declare() {
    let mut page = "# What each kind promises and tolerates\n\n\
        These tables are generated from the code. [Stores](../stores.md#promises) explains the first.\n\n\
        | kind | settings | promises | tolerates crashes | wrong wall clocks | clock drift |\n|---|---|---|---|---|---|\n"
        .to_owned();
    for (kind, _) in registry().names() {
        page += &promises_row(kind, "");
        for (_, settings) in DECISIVE_SETTINGS.iter().filter(|(of, _)| *of == kind) {
            page += &promises_row(kind, settings);
        }
    }

    page += "\n## Faults that real processes refuse\n\n| [family](fault-families.md) | reason |\n|---|---|\n";
    assert_current("docs/reference/promises.md", &(page + &refused_faults()));
}

/// Returns the cells of a figure that the catalogue knows: its unit, its subjects, and the part of a run that it covers.
fn figure_cells(spec: &FigureSpec) -> String {
    let unit = match spec.unit {
        FigureUnit::Count => "count",
        FigureUnit::Share => "share",
        FigureUnit::Number => "number",
        FigureUnit::Time => "time",
    };
    let extent = match spec.extent {
        FigureExtent::Load => "the load",
        FigureExtent::Settle => "until `settle`",
        FigureExtent::Work => "all work",
        FigureExtent::Abandoned | FigureExtent::GivenUp => "all work, with the warm-up",
    };

    let mut subjects = Vec::new();
    for (subject, words) in [
        (Subject::Run, "all clients"),
        (Subject::Client(String::new()), "a client"),
        (Subject::ClientDuringFaults(String::new()), "a client during faults"),
        (Subject::Service(String::new()), "a service"),
    ] {
        if spec.describes(&Figure { name: spec.name, subject, quantity: Quantity::Nothing }) {
            subjects.push(words);
        }
    }
    format!("{unit} | {} | {extent}", subjects.join(", "))
}

/// A line of `meanings.txt` has a name, in which one `*` may stand for any text, and the meaning of those figures.
#[test]
fn the_table_of_figures_has_the_whole_catalogue() {
    let meanings = text_of("src/check/figures/meanings.txt");
    let mut page = "# Figures\n\n\
        This table is generated from the code. [Sweeps](../sweeps.md#figures) says which part of a run a figure covers.\n\n\
        | figure | unit | of | covers | meaning |\n|---|---|---|---|---|\n"
        .to_owned();
    for spec in FigureSpec::all() {
        let matches = |pattern: &str| match pattern.split_once('*') {
            Some((start, end)) => spec.name.starts_with(start) && spec.name.ends_with(end),
            None => spec.name == pattern,
        };
        let line = meanings.lines().filter_map(|line| line.split_once(": ")).find(|(pattern, _)| matches(pattern));
        let (_, meaning) = line.unwrap_or_else(|| panic!("add {} to src/check/figures/meanings.txt", spec.name));
        page += &format!("| `{}` | {} | {meaning} |\n", spec.name, figure_cells(spec));
    }
    assert_current("docs/reference/figures.md", &page);
}
