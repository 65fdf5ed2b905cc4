//! Compares the template `products/shop` with the recorded series of the real shop, and with the table of
//! `docs/internals/validation.md`.
//! `tests/real/run shop` records the series.

use std::ops::Range;

use partita::check::Verdict;
use partita::scenario::Run;
use partita_host::EndpointId;
use serde_json::{Value, json};

use super::{entries, typical};
use crate::support::{bundled_file, in_parallel, json_of, read, root, run, text_of};

const ENDPOINTS: [&str; 4] = ["home", "product", "orders", "checkout"];
const FAULT_START: u64 = 17;

/// An endpoint is harmed if more than this percentage of the requests that are sent during the fault fail.
const HARM: f64 = 5.0;

/// The requests of one endpoint that were sent in each second, and those of them that failed.
struct Counts {
    sent: Vec<u64>,
    failed: Vec<u64>,
}

/// The figures of one run, whether real or simulated.
struct Figures {
    failed_percent: Vec<f64>,
    /// The time from the end of the fault to the end of the last second in which a failed request was sent.
    aftermath_seconds: f64,
    payments_without_order: f64,
}

fn fault(experiment: &Value) -> Value {
    let nodes = match experiment["target"].as_str().unwrap() {
        "replica" => json!(["app-0"]),
        service => json!({ "all": { "of": service } }),
    };
    let (family, mut settings) = match experiment["fault"].as_str().unwrap() {
        "hang" => ("pause", json!({ "where": nodes })),
        "down" => ("crash", json!({ "where": nodes })),
        "cut" => ("partition", json!({ "links": { "of": nodes } })),
        "slow" => ("latency", json!({ "links": { "from": nodes, "to": { "all": { "of": "app" } } }, "add": "2s" })),
        "resets" => {
            ("connections", json!({ "links": { "from": ["proxy-0"], "to": nodes }, "share": "20%", "how": "reset" }))
        }
        other => panic!("the shop has no fault {other}"),
    };
    settings["at"] = json!(format!("{FAULT_START}s"));
    settings["for"] = json!(format!("{}s", experiment["seconds"]));
    json!({ family: settings })
}

fn scenario(experiment: &Value) -> Value {
    let mut file = bundled_file("products/shop");
    let seconds = FAULT_START + experiment["seconds"].as_u64().unwrap() + experiment["after"].as_u64().unwrap();
    file["duration"] = json!(format!("{seconds}s"));
    file["faults"] = json!([fault(experiment)]);
    file["hypothesis"] = json!({ "always": [{ "agree": { "stores": ["pay", "db"], "endpoint": "checkout" } }] });

    let payment = &mut file["services"]["app"]["handler"]["steps"][1]["by_endpoint"]["checkout"][0];
    match experiment["repair"].as_str() {
        None => {}
        Some("pay-bulkhead") => payment["guards"] = json!([{ "bulkhead": { "max_concurrent": 4 } }]),
        Some("pay-timeout") => payment["guards"] = json!([{ "timeout": "700ms" }]),
        Some("cache-timeout") => file["parameters"]["redis_socket_timeout"] = json!("1s"),
        Some("cache-timeout-no-retry") => {
            file["parameters"]["redis_socket_timeout"] = json!("1s");
            file["parameters"]["redis_attempts"] = json!(1);
        }
        Some(other) => panic!("the shop has no repair {other}"),
    }
    file
}

fn simulated_counts(run: &Run, endpoint: &str, seconds: usize) -> Counts {
    let mut counts = Counts { sent: vec![0; seconds], failed: vec![0; seconds] };
    let endpoint = Some(EndpointId::new(endpoint));
    for operation in
        run.history().operations.iter().filter(|it| run.recording.endpoint(it.client, it.number) == endpoint)
    {
        let second = (operation.intended.as_nanos() / 1_000_000_000) as usize;
        counts.sent[second] += 1;
        counts.failed[second] += u64::from(!operation.outcome.is_answered());
    }
    counts
}

fn figures(counts: &[Counts], fault: &Range<usize>, payments_without_order: u64) -> Figures {
    let during = |list: &[u64]| list[fault.clone()].iter().sum::<u64>() as f64;
    let last_failure = counts.iter().filter_map(|it| it.failed.iter().rposition(|&failed| failed > 0)).max();
    Figures {
        failed_percent: counts.iter().map(|it| 100.0 * during(&it.failed) / during(&it.sent)).collect(),
        aftermath_seconds: last_failure.map_or(0, |second| (second + 1).saturating_sub(fault.end)) as f64,
        payments_without_order: payments_without_order as f64,
    }
}

fn seconds_of_fault(experiment: &Value) -> Range<usize> {
    FAULT_START as usize..(FAULT_START + experiment["seconds"].as_u64().unwrap()) as usize
}

fn measured(name: &str, experiment: &Value) -> Figures {
    let series = json_of(format!("tests/real/shop/series/{name}.json"));
    let list = |value: &Value| value.as_array().unwrap().iter().map(|it| it.as_u64().unwrap()).collect();
    let counts = ENDPOINTS.map(|it| Counts { sent: list(&series[it]["sent"]), failed: list(&series[it]["failed"]) });
    figures(&counts, &seconds_of_fault(experiment), series["payments_without_order"].as_u64().unwrap())
}

/// Returns the medians of five seeds.
fn predicted(experiment: &Value) -> Figures {
    let scenario = read(&scenario(experiment));
    let seconds = (scenario.duration.as_nanos() / 1_000_000_000) as usize;

    let mut runs = Vec::new();
    for seed in 1..=5 {
        let run = run(&scenario, seed);
        let incomplete = match run.checks[0].verdict {
            Verdict::Holds => 0,
            _ => run.checks[0].observed.split(' ').next().unwrap().parse().unwrap(),
        };
        let counts = ENDPOINTS.map(|endpoint| simulated_counts(&run, endpoint, seconds));
        runs.push(figures(&counts, &seconds_of_fault(experiment), incomplete));
    }

    let median = |figure: &dyn Fn(&Figures) -> f64| typical("", runs.iter().map(figure).collect());
    Figures {
        failed_percent: (0..ENDPOINTS.len()).map(|place| median(&|it| it.failed_percent[place])).collect(),
        aftermath_seconds: median(&|it| it.aftermath_seconds),
        payments_without_order: median(&|it| it.payments_without_order),
    }
}

fn cells(figures: &Figures) -> impl Iterator<Item = f64> {
    figures.failed_percent.iter().copied().chain([figures.aftermath_seconds, figures.payments_without_order])
}

#[test]
#[cfg_attr(debug_assertions, ignore = "slow: use --profile ci")]
fn an_experiment_is_predicted_before_it_is_measured() {
    let is_new = |name: &str| !root().join(format!("tests/real/shop/series/{name}.json")).exists();

    for (name, experiment) in entries("shop/experiments").into_iter().filter(|(name, _)| is_new(name)) {
        let prediction = format!("{:.0?}", Vec::from_iter(cells(&predicted(&experiment))));
        let expected: Value = serde_json::from_str(&prediction).unwrap();
        assert!(experiment["first_prediction"] == expected, "give {name} the \"first_prediction\": {prediction}");
    }
}

#[test]
#[cfg_attr(debug_assertions, ignore = "slow: use --profile ci")]
fn the_template_agrees_with_the_real_shop_as_the_manual_says() {
    let manual = text_of("docs/internals/validation.md");
    let experiments = Vec::from_iter(entries("shop/experiments"));
    let results = in_parallel(&experiments, |(name, experiment)| (measured(name, experiment), predicted(experiment)));

    let mut missing = Vec::new();
    let mut shares = Vec::new();
    for ((name, _), (real, model)) in experiments.iter().zip(&results) {
        let row: String =
            cells(real).zip(cells(model)).map(|(real, model)| format!(" {real:.0} / {model:.0} |")).collect();
        missing.extend(Some(format!("| `{name}` |{row}")).filter(|row| !manual.contains(row)));
        shares.extend(real.failed_percent.iter().copied().zip(model.failed_percent.iter().copied()));
    }
    assert!(missing.is_empty(), "docs/internals/validation.md lacks these rows:\n{}", missing.join("\n"));

    // The aim for blind predictions is 23 of 24 endpoints right about harm, and 20 within ten points.
    let right_about_harm = shares.iter().filter(|&&(real, model)| (real > HARM) == (model > HARM)).count();
    let close = shares.iter().filter(|(real, model)| (real - model).abs() <= 10.0).count();
    assert!(
        right_about_harm * 24 >= shares.len() * 23,
        "{right_about_harm} of {} are right about harm",
        shares.len()
    );
    assert!(close * 24 >= shares.len() * 20, "{close} of {} are within ten points", shares.len());
}
