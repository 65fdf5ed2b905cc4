//! Compares the templates in `scenarios/products/` with the recorded figures of the real programs, and with the table of
//! `docs/internals/validation.md`. `tests/real/run` records the figures and prints the table.

mod calls;
mod channels;
mod shop;

use partita::scenario::{Run, Scenario};
use partita_check::{Figure, Quantity, Subject};
use serde_json::{Map, Value};

use crate::support::{self, bundled_document, text_of};

fn entries(name: &str) -> Map<String, Value> {
    serde_json::from_str(&text_of(format!("tests/real/{name}.json"))).unwrap()
}

/// Returns the recorded values of a figure, with "never" as infinity.
fn recorded(entry: &Value, figure: &str) -> Vec<f64> {
    entry["figures"][figure].as_array().unwrap().iter().map(|it| it.as_f64().unwrap_or(f64::INFINITY)).collect()
}

fn figure_names(experiment: &Value) -> impl Iterator<Item = &str> {
    experiment["figures"].as_array().unwrap().iter().map(|it| it.as_str().unwrap())
}

fn scenario(experiment: &Value) -> Scenario {
    let template = experiment["template"].as_str().unwrap();
    let mut document = bundled_document(&format!("products/{template}"));
    for (place, value) in experiment["set"].as_object().into_iter().flatten() {
        let pointer = if place.starts_with('/') { place.clone() } else { format!("/parameters/{place}") };
        document = document.set(&pointer, &value.to_string()).unwrap();
    }
    support::read_document(&document)
}

/// Returns the value of a figure such as `availability of reader`, or the count of the check `doubled`.
fn value(Run { figures, checks, .. }: &Run, description: &str) -> f64 {
    if description == "doubled" {
        let check = checks.iter().find(|check| check.name == description).unwrap();
        return check.observed.split(' ').next().unwrap().parse().unwrap();
    }

    let (name, of) = description.split_once(" of ").unwrap_or((description, ""));
    let is_described = |figure: &&Figure| match &figure.subject {
        Subject::Run => figure.name == name && of.is_empty(),
        Subject::Client(subject) | Subject::Service(subject) => figure.name == name && subject == of,
        Subject::ClientDuringFaults(_) => false,
    };
    match figures.iter().find(is_described).map(|figure| figure.quantity) {
        Some(Quantity::Count(count)) => count as f64,
        Some(Quantity::Share(ppb)) => ppb as f64 / 1e9,
        Some(Quantity::Time(span)) => span.as_nanos() as f64 / 1e9,
        Some(Quantity::Never) => f64::INFINITY,
        Some(Quantity::Nothing) | None => panic!("the run has no {description}"),
    }
}

/// Returns the median, or for `recovered_after` the share of the runs that never recover.
fn typical(figure: &str, mut values: Vec<f64>) -> f64 {
    if figure == "recovered_after" {
        return values.iter().filter(|it| it.is_infinite()).count() as f64 / values.len() as f64;
    }
    values.sort_by(f64::total_cmp);
    f64::midpoint(values[(values.len() - 1) / 2], values[values.len() / 2])
}

fn tolerance(figure: &str, real: f64) -> f64 {
    match figure.split(' ').next().unwrap() {
        "availability" | "stale_share" => 0.03,
        "recovered_after" => 0.25,
        "lost_writes" | "doubled" | "restarts" | "answered_latency_p50" | "answered_latency_p99" => real / 5.0,
        _ => (real / 5.0).max(0.3),
    }
}

#[test]
#[cfg_attr(debug_assertions, ignore = "slow: use --profile ci")]
fn the_recorded_predictions_are_those_of_the_templates() {
    let predictions = entries("predictions");
    for (name, experiment) in entries("experiments") {
        let scenario = scenario(&experiment);
        // The other seeds would show nothing more: any change of a run changes its figures.
        for seed in 0..3_u8 {
            let run = support::run(&scenario, seed.into());
            for figure in figure_names(&experiment) {
                let (now, then) = (value(&run, figure), recorded(&predictions[&name], figure)[usize::from(seed)]);
                let is_same = (now - then).abs() < 1e-4 || now.is_infinite() && then.is_infinite();
                assert!(is_same, "{name}: {figure} is {now}, not {then}; run `tests/real/run predict`");
            }
        }
    }
}

#[test]
fn each_prediction_matches_the_real_program_or_the_manual_explains_the_difference() {
    let (measurements, predictions, manual) =
        (entries("measurements"), entries("predictions"), text_of("docs/internals/validation.md"));
    let guide = text_of("docs/products.md");
    let differences = guide.split("\n## ").find(|section| section.starts_with("Differences")).unwrap();
    for (name, experiment) in entries("experiments") {
        let rows = manual.lines().skip_while(|line| !line.starts_with(&format!("| `{name}`")));
        let mut rows = rows.map(|row| row.split('|').map(str::trim).collect::<Vec<_>>());
        for figure in figure_names(&experiment) {
            let [real, predicted] =
                [&measurements, &predictions].map(|it| typical(figure, recorded(&it[&name], figure)));
            let is_match = (real - predicted).abs() <= tolerance(figure, real);
            let row = rows.next().unwrap_or_else(|| panic!("the manual has no row for {name}"));
            let expected = (format!("`{figure}`"), if is_match { "yes" } else { "**no**" });
            assert_eq!((row[2].to_owned(), row[5]), expected, "{name}: real {real}, predicted {predicted}");
            assert!(is_match || differences.contains(&format!("`{name}`")), "the manual does not explain {name}");
        }
    }
}
