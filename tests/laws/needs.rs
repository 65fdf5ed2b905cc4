//! A run that computes less, or that shares its start with others, has the same results.

use partita_check::{Figure, FigureSpec, Subject};
use partita_scenario::{Needs, Run, SharedStarts};
use serde_json::{Value as Json, json};

use super::cases::for_a_sample;
use super::{duration_millis, generator};
use crate::support::read;

/// The laws take many runs of each case, and leave out the few long ones.
const LONGEST_MILLIS: u64 = 10_000;

/// Compares everything but the figures.
fn assert_same_course(one: &Run, other: &Run, what: &str) {
    assert_eq!(one.digest().value(), other.digest().value(), "{what}");
    assert_eq!((one.events, one.facts.epilogue_events), (other.events, other.facts.epilogue_events), "{what}");
    assert_eq!((one.verdict, &one.checks), (other.verdict, &other.checks), "{what}");
    assert_eq!(one.history().operations, other.history().operations, "{what}");
    assert_eq!(one.faults, other.faults, "{what}");
    assert_eq!(one.facts.replica_loads, other.facts.replica_loads, "{what}");
    assert_eq!(one.needed_memory, other.needed_memory, "{what}");
}

fn run_for(file: &Json, needs: Needs<'_>) -> Run {
    let scenario = read(file);
    scenario.run_with(scenario.seed, needs).expect("a run")
}

#[test]
#[cfg_attr(debug_assertions, ignore = "slow: use --profile ci")]
fn no_figure_depends_on_which_others_are_requested() {
    let of_nodes = FigureSpec::all().filter(|row| row.counted_by.is_some()).map(|row| row.name);
    let of_host: &[&str] = of_nodes.chain(["lag", "most_waiting", "restarts"]).collect::<Vec<_>>().leak();

    for_a_sample(4, generator::scenario, |file| {
        if duration_millis(file) > LONGEST_MILLIS {
            return false;
        }

        let whole = run_for(file, Needs::FIGURES);
        for names in [&[], of_host, &["lost_writes", "unavailable_by_design", "most_waiting"]] {
            let part = run_for(file, Needs { only_figures: Some(names), ..Needs::FIGURES });
            assert_same_course(&part, &whole, &names.join(" "));

            let wanted: Vec<Figure> = whole.figures.iter().filter(|it| names.contains(&it.name)).cloned().collect();
            assert_eq!(part.figures, wanted);
        }
        whole.figures.iter().any(|figure| of_host.contains(&figure.name))
    });
}

#[test]
#[should_panic(expected = "the figure availability was not requested")]
fn a_figure_that_was_not_requested_cannot_be_read() {
    let file = json!({
        "version": 1, "title": "One store", "duration": "1s", "only_measures": true,
        "services": { "db": { "single": {} } },
        "clients": { "app": { "calls": "db", "arrivals": { "poisson": "10/s" }, "operations": { "read": 1 } } },
    });
    let _ = run_for(&file, Needs::VERDICT).figure(&Subject::Run, "availability");
}

/// Returns files that differ from each other as the experiments of a review do, and then the file itself.
fn experiments(file: &Json) -> Vec<Json> {
    // Most generated files have some fault that rules a shared start out.
    let families = ["crash", "pause", "slow", "partition", "loss", "connections", "clock_drift", "surge", "latency"];
    let is_plain = |fault: &&Json| families.iter().any(|&family| fault[family]["at"].is_string());
    let faults: Vec<_> = file["faults"].as_array().into_iter().flatten().filter(is_plain).cloned().collect();

    let mut muted = faults.clone();
    muted.iter_mut().for_each(|fault| fault["muted"] = json!(true));
    let changes = [
        ("duration", json!(format!("{}ms", duration_millis(file) + 1_500))),
        ("settle", json!("1s")),
        ("faults", json!(muted)),
        ("warm_up", json!(format!("{}ms", duration_millis(file) - 1))),
        ("hypothesis", json!({ "always": ["lost_writes", "doubled", "stale_reads"] })),
    ];

    let changed = changes.into_iter().map(|(field, value)| {
        let mut changed = file.clone();
        changed["faults"] = json!(faults);
        changed[field] = value;
        changed
    });
    changed.chain([file.clone()]).collect()
}

#[test]
#[cfg_attr(debug_assertions, ignore = "slow: use --profile ci")]
fn a_run_that_shares_its_start_equals_one_that_is_made_by_itself() {
    for_a_sample(4, generator::scenario, |file| {
        if !file["faults"].is_array() || duration_millis(file) > LONGEST_MILLIS {
            return false;
        }

        let mut starts = SharedStarts::default();
        for (place, file) in experiments(file).iter().enumerate() {
            // The later runs must not inherit the limit of the first.
            let scenario = read(file).with_event_limit(if place == 0 { 5_000 } else { 200_000 });
            let alone = scenario.run_with(scenario.seed, Needs::FIGURES).expect("a run");
            let shared = starts.run(&scenario, scenario.seed, Needs::FIGURES).expect("a run");

            assert_same_course(&shared, &alone, &file.to_string());
            assert_eq!(shared.figures, alone.figures, "{file}");
        }
        starts.forks() > 0
    });
}
