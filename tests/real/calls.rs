//! Compares `tcp` with the recorded figures of real gRPC and HTTP clients, and with the table of
//! `docs/internals/validation.md`.
//! `tests/real/run calls` records the figures.

use partita::kernel::{Span, Time};
use partita::scenario::Run;
use serde_json::{Value, json};

use super::{entries, recorded, typical};
use crate::support::{bundled_file, read, run, text_of};

const FIGURES: [&str; 3] = ["failed", "slow", "recovery"];
const FAULT_START: f64 = 2.0;

fn scenario(settings: &Value) -> Value {
    let seconds = |name: &str| json!(format!("{}s", settings[name]));
    let mut file = bundled_file("products/grpc");
    file["duration"] = seconds("length");
    file["hypothesis"] = json!({});
    file["parameters"]["deadline"] = seconds("timeout");
    file["clients"]["app"]["arrivals"]["constant"] = json!(format!("{}/s", settings["rate"]));

    if settings["reconnect_after"] != 0 {
        file["parameters"]["tcp_user_timeout"] = seconds("reconnect_after");
    }
    if settings["client"] == "http" {
        file["services"]["api"]["tcp"] = json!({});
    }

    let length = seconds("amount");
    file["faults"] = match settings["fault"].as_str().unwrap() {
        "cut" => json!([{ "partition": { "groups": [["app"], ["api-0"]], "at": "2s", "for": length } }]),
        "replies" => json!([{ "partition": { "from": ["api-0"], "to": ["app"], "at": "2s", "for": length } }]),
        "restart" => json!([{ "crash": { "where": ["api-0"], "at": "2s", "for": length } }]),
        _ => {
            file["network"]["loss"] = settings["amount"].clone();
            json!([])
        }
    };
    file
}

fn figures(run: &Run, fault_end: f64) -> [f64; 3] {
    let calls = &run.history().operations;
    let failed: Vec<_> = calls.iter().filter(|call| !call.outcome.is_answered()).collect();
    let slow = calls
        .iter()
        .filter(|it| !it.outcome.is_answered() || it.completed.since(it.invoked) > Span::from_millis(100));

    let last_failure = failed.iter().map(|call| call.invoked).max().unwrap_or(Time::ZERO).as_nanos() as f64 / 1e9;
    let percent = |count: usize| 100.0 * count as f64 / calls.len() as f64;
    [percent(failed.len()), percent(slow.count()), (last_failure - fault_end).max(0.0)]
}

/// Returns the row of the manual for a series, and whether all its figures agree.
fn row(name: &str, series: &Value) -> (String, bool) {
    let settings = &series["settings"];
    let amount = settings["amount"].as_f64().unwrap();
    let fault_end = if settings["fault"] == "loss" { f64::INFINITY } else { FAULT_START + amount };
    let scenario = read(&scenario(settings));
    let runs: Vec<_> = (1..=5).map(|seed| figures(&run(&scenario, seed), fault_end)).collect();

    let mut row = format!("| `{name}` |");
    let mut agrees = true;
    for (place, figure) in FIGURES.into_iter().enumerate() {
        let predicted = typical(figure, runs.iter().map(|run| run[place]).collect());
        let real = recorded(series, figure);
        let low = real.iter().copied().fold(f64::INFINITY, f64::min);
        let high = real.iter().copied().fold(0.0, f64::max);

        let margin = |value: f64| {
            if figure == "recovery" { ((value + amount) / 5.0).max(0.2) } else { (value / 5.0).max(3.0) }
        };
        agrees &= (low - margin(low)..=high + margin(high)).contains(&predicted);
        row += &format!(" {:.1} / {predicted:.1} |", typical(figure, real));
    }
    (row + if agrees { " yes |" } else { " **no** |" }, agrees)
}

#[test]
#[cfg_attr(debug_assertions, ignore = "slow: use --profile ci")]
fn calls_over_tcp_agree_with_real_clients_as_the_manual_says() {
    let manual = text_of("docs/internals/validation.md");
    let mut missing = Vec::new();
    let mut agreeing = 0;

    for (name, series) in entries("calls") {
        let (row, agrees) = row(&name, &series);
        agreeing += usize::from(agrees && series["blind"] != true);
        missing.extend(Some(row).filter(|row| !manual.contains(row)));
    }

    assert!(missing.is_empty(), "docs/internals/validation.md lacks these rows:\n{}", missing.join("\n"));
    assert!(agreeing >= 15, "only {agreeing} of the 17 series that shaped the model agree");
}
