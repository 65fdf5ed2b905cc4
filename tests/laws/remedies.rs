//! Every row of `partita why` is true when its command is run, and no remedy makes the world kinder or damages data.

use std::collections::BTreeSet;
use std::ops::Range;

use partita_scenario::{Scenario, duration};
use serde_json::{Value as Json, json};

use super::harms::{self, Harm};
use super::{cases_of_harms, each_with, generator, remove};
use crate::support::{self, by_tier, scratch};

/// A search costs as much as dozens of runs, so only one case in this many is used.
const ONE_IN: usize = 10;

/// Runs a printed command with JSON output.
pub(super) fn output_of(command: &str) -> Json {
    let (mut words, mut quote) = (vec![String::new()], None);
    for c in command.chars() {
        match (quote, c) {
            (None, '\'' | '"') => quote = Some(c),
            (None, ' ') => words.push(String::new()),
            _ if quote == Some(c) => quote = None,
            _ => words.last_mut().expect("a word").push(c),
        }
    }
    let arguments = words.into_iter().chain(["--format".into(), "json".into()]).map(Into::into);
    let (mut stdout, mut stderr) = (Vec::new(), Vec::new());
    partita::cli::run_with(&harms::registry(), arguments, &mut stdout, &mut stderr, false);
    serde_json::from_slice(&stdout).unwrap_or_else(|_| panic!("{command}: {}", String::from_utf8_lossy(&stderr)))
}

/// Returns the verdicts without and with the change, for each seed of a row's command.
fn verdicts(compared: &Json) -> Vec<[&Json; 2]> {
    let Some(groups) = compared["verdicts"].as_array() else {
        return vec![[0, 1].map(|side| &compared["runs"][side]["verdict"])];
    };
    let pairs = groups.iter().map(|it| vec![[0, 1].map(|side| &it["verdicts"][side]); rows(&it["seeds"]).len()]);
    pairs.flatten().collect()
}

fn rows(list: &Json) -> &[Json] {
    list.as_array().map_or(&[], Vec::as_slice)
}

/// Returns the parts of a resolved scenario that no remedy may change.
pub(super) fn world(mut file: Json) -> Vec<Json> {
    for (part, design) in ["may_miss", "wait_for_ready", "drain", "max_surge"]
        .map(|it| ("faults", it))
        .into_iter()
        .chain([("services", "health")])
    {
        each_with(&mut file[part], design, &mut |object| remove(object, &[design]));
    }
    let mut parts: Vec<_> = ["faults", "nemesis", "swarm", "network", "hypothesis", "duration", "settle", "warm_up"]
        .map(|part| file[part].clone())
        .into();
    for client in file["clients"].as_object().expect("clients").values() {
        parts.extend(
            ["calls", "arrivals", "operations", "endpoints", "keys", "timeout", "sessions"]
                .map(|it| client[it].clone()),
        );
    }
    for field in ["work", "wait", "call", "times", "optional", "apply", "disk", "cpu", "speed", "ready_after"] {
        each_with(&mut file["services"], field, &mut |object| parts.push(object[field].clone()));
    }
    parts
}

fn check_remedy(file: &Json, search: &Json, remedy: &Json) {
    let compared = output_of(remedy["command"].as_str().expect("a command"));
    let verdicts = verdicts(&compared);
    let count = |is_counted: &dyn Fn(&[&Json; 2]) -> bool| verdicts.iter().filter(|pair| is_counted(pair)).count();
    assert_eq!(
        json!([verdicts.len(), count(&|pair| pair[1] == "holds")]),
        json!([remedy["seeds"], remedy["holding"]])
    );
    assert_eq!(count(&|pair| pair[0] == "holds" && pair[1] != "holds"), 0, "{remedy}");
    let mended = count(&|pair| pair[0] == "refuted" && pair[1] == "holds");
    if remedy["confirmed"] == true {
        assert!(mended >= 5 && json!(mended) == search["seeds"]["failing"], "{remedy}");
    }
    if remedy["seeds"] == search["seeds"]["count"] {
        for field in ["price", "gives_up", "breaks", "price_words"] {
            assert_eq!(compared[field], remedy[field], "{remedy}");
        }
    }
    let of_clients = rows(&remedy["price"]).iter().filter(|it| it["client"].is_string() && it["phase"] == "always");
    for cost in of_clients.filter(|cost| cost["name"] == "availability" && verdicts.len() > 1) {
        let column = format!("{}.availability", cost["client"].as_str().expect("a client"));
        let figure = rows(&compared["figures"]).iter().find(|it| it["name"] == *column).expect("it differs");
        for (side, name) in ["before", "after"].into_iter().enumerate() {
            let [printed, measured] =
                [&cost[name]["ratio"], &figure["means"][side]].map(|it| it.as_f64().expect("a share"));
            assert!((printed - measured).abs() < 1e-6, "{cost} against {figure}");
        }
    }

    let changed = edited(file, &remedy["edits"]);
    assert_eq!(world(read(&changed).resolved), world(read(file).resolved), "{remedy}");

    let first = search["seeds"]["first"].as_u64().expect("a seed");
    let seeds = first..first + search["seeds"]["count"].as_u64().expect("a count");
    if remedy["confirmed"] == true && remedy["harms"] == json!([]) {
        let [before, after] = [file, &changed].map(|file| refuted_checks_of_data(file, seeds.clone()));
        assert!(after.is_subset(&before), "{before:?} -> {after:?} with {remedy}");
    }

    let is_refuted = |file: &Json, seed: u64| read(file).measure(seed).expect("a run").verdict.class().is_some();
    let fresh = (seeds.end..).take(remedy["fresh_seeds"]["count"].as_u64().expect("a count") as usize);
    assert_eq!(fresh.filter(|&seed| is_refuted(&changed, seed)).collect::<Json>(), remedy["fresh_seeds"]["failing"]);
    if let Some(holds) = remedy["longer_faults"]["holds"].as_bool() {
        let longer = edited(&changed, &remedy["longer_faults"]["edits"]);
        assert_eq!(is_refuted(&longer, first), !holds, "{remedy}");

        let [before, after] = [&changed, &longer].map(|file| time_out_of_order(file, first));
        assert!(after > before || before == 0, "{before}ns -> {after}ns with {remedy}");
    }
}

/// Returns the nanoseconds for which the faults of a run hit their targets. Of a fault that takes turns, only those count.
fn time_out_of_order(file: &Json, seed: u64) -> u64 {
    let nanos = |time: &Json| time.as_str().and_then(|it| duration(it).ok()).unwrap_or_default().as_nanos();
    let run = support::run(&read(file), seed);

    let mut total = 0;
    for settings in
        rows(&run.resolved["faults"]).iter().flat_map(|fault| fault.as_object().expect("a fault").values())
    {
        total += match settings["steps"].as_array() {
            Some(turns) => turns.iter().map(|turn| nanos(&turn["until"]) - nanos(&turn["from"])).sum(),
            None => nanos(&settings["for"]) + nanos(&settings["after"]),
        };
    }
    total
}

fn read(file: &Json) -> Scenario {
    Scenario::read(&support::document(file), &harms::registry()).expect("a scenario")
}

pub(super) fn edited(file: &Json, edits: &Json) -> Json {
    let mut document = support::document(file);
    for edit in rows(edits) {
        document =
            document.set(edit["pointer"].as_str().expect("a pointer"), &edit["value"].to_string()).expect("an edit");
    }
    document.tree().to_value()
}

/// Returns the checks of data that any of these seeds refutes when a user writes them into the hypothesis.
fn refuted_checks_of_data(file: &Json, seeds: Range<u64>) -> BTreeSet<String> {
    let mut checks = vec!["lost_writes", "doubled", "resurrected", "stale_reads", "linearizable", "invariants"];
    checks.extend((file["heal"] != "nothing").then_some("convergence"));
    let mut file = file.clone();
    file["hypothesis"] = json!({ "always": checks });
    file["hypothesis"]["always"]
        .as_array_mut()
        .expect("a list")
        .push(json!({ "session_guarantees": ["read_your_writes"] }));

    let scenario = read(&file);
    let all = seeds.flat_map(|seed| scenario.measure(seed).expect("a run").checks);
    all.filter(|check| check.verdict.class().is_some()).map(|check| check.name).collect()
}

/// Returns the scenario of a search. With one expectation, the verdict of a run is that of the check which the report speaks of.
///
/// Most scenarios of the general generator have too many defects for one remedy, so three in four have a planted harm instead.
fn scenario(number: u64, table: &[Harm]) -> Json {
    let expectation = match number % 8 {
        0 => json!({ "availability": { "at_least": "80%" } }),
        4 => json!({ "latency": { "quantile": 0.6, "at_most": "100ms" } }),
        // The factor spreads few searches over the table.
        _ => return table[(number * 17) as usize % table.len()].plant(number).harmed,
    };
    let mut file = generator::scenario(number + generator::FIRST_SHORT_CASE);
    file["hypothesis"] = json!({ "always": [expectation] });
    file
}

#[test]
#[cfg_attr(debug_assertions, ignore = "slow: use --profile ci")]
fn every_row_of_why_is_true_when_its_command_is_run() {
    let (mut all, mut remedies, table) = (0_usize, 0, harms::table());
    let events = by_tier(100_000, 400_000, 400_000);
    for case in cases_of_harms().step_by(ONE_IN * by_tier(1, 3, 1)) {
        let file = scenario(case / ONE_IN as u64, &table);
        let path = scratch(format!("why-{case}.json"));
        std::fs::write(&path, file.to_string()).expect("a file");
        println!("case {case}: {}", path.display());
        let search =
            output_of(&format!("partita why '{}' --runs 130 --events {events} --jobs 1", path.display()))["search"]
                .take();
        rows(&search["remedies"]).iter().for_each(|remedy| check_remedy(&file, &search, remedy));
        for near in rows(&search["closest"]) {
            let compared = output_of(near["command"].as_str().expect("a command"));
            for check in rows(&near["checks"]) {
                let is_it = |it: &Json| it["name"] == check["name"] && it["verdict"] == check["verdict"];
                assert!(rows(&compared["runs"][1]["checks"]).iter().any(is_it), "{near}");
            }
        }
        if let Some(command) = search["muted"]["command"].as_str() {
            let compared = output_of(command);
            let refuted = |side: usize| verdicts(&compared).iter().filter(|pair| pair[side] == "refuted").count();
            assert_eq!(
                json!([refuted(0), refuted(1)]),
                json!([search["seeds"]["failing"], search["muted"]["failing"]])
            );
        }
        (all, remedies) = (all + 1, remedies + rows(&search["remedies"]).len());
    }
    println!("{remedies} remedies in {all} cases");

    // For few cases the share is rounded down, so that a single case needs no remedy.
    let fewest = if all < 20 { all / 5 } else { all.div_ceil(5) };
    assert!(remedies >= fewest, "only {remedies} remedies in {all} cases");
}
