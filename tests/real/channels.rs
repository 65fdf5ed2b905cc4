//! Compares `tcp` with the recorded figures of a real gRPC channel to three servers, of which one fails, and with the table of
//! `docs/internals/validation.md`. `tests/real/run channels` records the figures.

use partita::scenario::Run;
use serde_json::{Value, json};

use super::{entries, recorded, typical};
use crate::support::{bundled_file, read, run_traced, text_of};

const FIGURES: [&str; 3] = ["failed", "last_failure", "answers_again"];

fn seconds(settings: &Value, name: &str) -> f64 {
    settings[name].as_f64().unwrap()
}

/// Translates the options of a channel as the manual does.
fn tcp(options: &Value) -> Value {
    let mut tcp = json!({ "multiplexed": true, "reconnect_backoff": {} });
    let millis = |name: &str| options.get(name).map(|millis| format!("{millis}ms"));
    let Some(time) = millis("grpc.keepalive_time_ms") else { return tcp };

    // The pings with which grpcio estimates the bandwidth have the same timeout, and come much more often on a busy channel.
    let time = if options["grpc.http2.bdp_probe"] == 0 { &time } else { "1s" };
    let timeout = millis("grpc.http2.ping_timeout_ms");
    tcp["keepalive"] = json!({ "time": time, "timeout": timeout.as_deref().unwrap_or("60s") });
    tcp["reconnect_after"] = json!(millis("grpc.keepalive_timeout_ms"));
    tcp
}

fn scenario(settings: &Value) -> Value {
    let [before, length, after] = ["before", "seconds", "after"].map(|name| seconds(settings, name));
    let mut file = bundled_file("products/grpc");
    file["duration"] = json!(format!("{}s", before + length + after));
    file["hypothesis"] = json!({});
    file["parameters"]["deadline"] = json!(format!("{}s", settings["timeout"]));
    file["clients"]["app"]["arrivals"]["constant"] = json!(format!("{}/s", settings["rate"]));

    // A run keeps the single calls of a client only if it has a guard. This one never acts.
    file["clients"]["app"]["guards"] = json!([{ "bulkhead": { "max_concurrent": 100_000 } }]);

    let api = &mut file["services"]["api"];
    api["handler"]["replicas"] = settings["servers"].clone();
    api["tcp"] = tcp(&settings["options"]);

    let (at, length) = (format!("{before}s"), format!("{length}s"));
    file["faults"] = match settings["fault"].as_str().unwrap() {
        "cut" => json!([{ "partition": { "groups": [["app"], ["api-0"]], "at": at, "for": length } }]),
        _ => json!([{ "pause": { "where": ["api-0"], "at": at, "for": length } }]),
    };
    file
}

fn figures(run: &Run, settings: &Value) -> [f64; 3] {
    let start = seconds(settings, "before");
    let end = start + seconds(settings, "seconds");
    let sent_at = |time: partita::kernel::Time| time.as_nanos() as f64 / 1e9;

    let calls = &run.history().operations;
    let failed: Vec<_> = calls.iter().filter(|it| !it.outcome.is_answered()).map(|it| sent_at(it.invoked)).collect();
    let during = calls.iter().filter(|call| (start..end).contains(&sent_at(call.invoked))).count();
    let failed_during = failed.iter().filter(|at| (start..end).contains(at)).count();

    let of_server =
        run.records.exchanges.iter().filter(|call| call.callee.0 == 0).filter_map(|call| call.ended.as_ref());
    let mut answers = of_server.filter(|(_, result)| result.is_ok()).map(|(at, _)| sent_at(*at));
    let answers_again = answers.find(|&at| at >= end).map_or(f64::INFINITY, |at| at - end);
    [
        100.0 * failed_during as f64 / during as f64,
        failed.iter().copied().fold(start, f64::max) - start,
        answers_again,
    ]
}

#[test]
#[cfg_attr(debug_assertions, ignore = "slow: use --profile ci")]
fn a_channel_to_three_servers_agrees_with_real_grpc_as_the_manual_says() {
    let manual = text_of("docs/internals/validation.md");
    let mut missing = Vec::new();

    for (name, series) in entries("channels") {
        let settings = &series["settings"];
        let scenario = read(&scenario(settings));
        let runs: Vec<_> = (1..=5).map(|seed| figures(&run_traced(&scenario, seed), settings)).collect();
        let real = FIGURES.map(|figure| typical(figure, recorded(&series, figure)));
        let predicted = [0, 1, 2].map(|place| typical(FIGURES[place], runs.iter().map(|run| run[place]).collect()));

        let cells: String =
            real.iter().zip(predicted).map(|(real, model)| format!(" {real:.1} / {model:.1} |")).collect();
        missing.extend(Some(format!("| `{name}` |{cells}")).filter(|row| !manual.contains(row)));

        // The margins are those of the series with one server: three points, and a fifth of the outage.
        let agrees = (real[0] - predicted[0]).abs() <= 3.0 && (real[1] - predicted[1]).abs() <= real[1] / 5.0;
        assert!(agrees, "{name}: real {real:?}, predicted {predicted:?}");
    }
    assert!(missing.is_empty(), "docs/internals/validation.md lacks these rows:\n{}", missing.join("\n"));
}
