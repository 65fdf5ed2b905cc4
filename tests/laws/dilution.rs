//! Silence or a trickle around a load, in any spelling, never turns a refutation into a pass.
//!
//! Each row is a system that a burst of 100 requests a second strains, and one expectation of load. Its limit is set a little beyond
//! what the burst alone achieves, so that the short run is refuted.

use partita_check::finding::Measure;
use partita_check::{BILLION, Verdict};
use partita_kernel::{Draw, SplitMix64};
use serde_json::{Value as Json, json};

use super::spelt_loads::{SPELLINGS, Spelling, Step, spell};
use super::{cases_of_rows, run};
use crate::support::extended;

const BURST: u64 = 4;
const RATE: f64 = 100.0;

struct Row {
    services: Json,
    client: Json,
    operation: &'static str,
    /// The expectation, and the pointer to its limit.
    expectation: (Json, &'static str),
}

fn rows() -> Vec<Row> {
    let api = |settings: Json| json!({ "api": { "handler": extended(json!({ "steps": [{ "work": "15ms" }] }), &settings) } });
    let queueing = api(json!({}));
    let refusing = api(json!({ "max_concurrent": 1, "max_waiting": 0 }));
    let busy = api(json!({ "steps": [{ "work": "9ms" }] }));
    let cached = json!({ "db": { "single": {} }, "api": { "cache": { "of": "db", "ttl": "1ms" } } });
    let degrading = json!({
        "inner": refusing["api"], "api": { "handler": { "steps": [{ "call": "inner", "guards": [{ "fallback": {} }] }] } },
    });
    let worker = |from| json!({ "handler": { "from": from, "steps": [{ "wait": "15ms" }] } });
    let queue = json!({ "api": { "queue": { "replies": "notified" } }, "worker": worker(json!({ "queue": "api", "at_once": 1 })) });
    let topic = json!({ "api": { "topic": { "partitions": 1 } }, "worker": worker(json!({ "topic": "api", "group": "all", "commit_every": "0s" })) });

    let patient = json!({ "timeout": "30s" });
    let retrying = json!({ "guards": [{ "retry": { "attempts": 2, "backoff": { "initial": "1ms" } } }] });
    let reads = |services: &Json, client: &Json, expectation: Json, pointer| Row {
        services: services.clone(),
        client: client.clone(),
        operation: "read",
        expectation: (expectation, pointer),
    };
    let appends = |services, expectation, pointer| Row {
        operation: "append",
        ..reads(services, &patient, expectation, pointer)
    };
    let figure = |of: &str, name: &str| json!({ "of": of, "figure": { "name": name } });

    vec![
        reads(&refusing, &patient, json!({ "availability": {} }), "/availability/at_least"),
        reads(&degrading, &patient, json!({ "of": "inner", "availability": {} }), "/availability/at_least"),
        reads(&queueing, &patient, json!({ "latency": { "quantile": "50%" } }), "/latency/at_most"),
        reads(&degrading, &patient, json!({ "degraded": {} }), "/degraded/at_most"),
        reads(&refusing, &retrying, json!({ "attempts": {} }), "/attempts/at_most"),
        reads(&busy, &patient, json!({ "busy": {} }), "/busy/at_most"),
        reads(&busy, &patient, json!({ "of": "api", "busy": { "each": false } }), "/busy/at_most"),
        reads(&queueing, &json!({ "timeout": "500ms" }), json!({ "wasted": {} }), "/wasted/at_most"),
        reads(&cached, &patient, json!({ "of": "api", "hits": {} }), "/hits/at_least"),
        reads(&queueing, &patient, json!({ "waiting": {} }), "/waiting/at_most"),
        reads(&queueing, &patient, json!({ "waited": {} }), "/waited/at_most"),
        appends(&queue, json!({ "notified": { "within": "1s" } }), "/notified/at_least"),
        appends(&topic, json!({ "lag": {} }), "/lag/at_most"),
        reads(&busy, &patient, figure("api", "busy"), "/figure/at_most"),
        reads(&refusing, &patient, figure("app", "availability"), "/figure/at_least"),
        reads(&queueing, &patient, figure("app", "latency_p50"), "/figure/at_most"),
        reads(&queueing, &patient, figure("app", "answered_latency_mean"), "/figure/at_most"),
        reads(&refusing, &retrying, figure("app", "attempts_per_operation"), "/figure/at_most"),
    ]
}

fn file(row: &Row, limit: &Json, steps: &[Step], duration: u64, spelling: Spelling) -> Json {
    let mut client = extended(json!({ "calls": "api" }), &row.client);
    spell(&mut client, row.operation, steps, duration, spelling);

    let (mut expectation, pointer) = row.expectation.clone();
    let (check, bound) = pointer[1..].split_once('/').expect("two names");
    expectation[check][bound] = limit.clone();
    json!({
        "version": 1, "title": "A burst", "duration": format!("{duration}s"), "services": row.services,
        "clients": { "app": client }, "hypothesis": { "always": [expectation] },
    })
}

/// Returns a limit that the burst alone misses by about a twentieth, and by more under random arrivals.
fn missed_limit(row: &Row, spelling: Spelling) -> Json {
    let (written, pointer) = &row.expectation;
    let is_of_time = written.to_string().contains("latency") || written.get("waited").is_some();
    let any_limit = if is_of_time { json!("1h") } else { json!(1) };
    let short = run(&file(row, &any_limit, &[(0, RATE)], BURST, spelling));

    let margin = if spelling == Spelling::RandomSchedule { 0.6 } else { 0.95 };
    match short.checks[0].finding.measured.expect("a value").value {
        Measure::Share(share) if pointer.ends_with("at_least") => {
            json!(format!("{:.3}%", 100.0 - 100.0 * margin * (1.0 - share as f64 / BILLION as f64)))
        }
        Measure::Share(share) => json!(format!("{:.3}%", 100.0 * margin * share as f64 / BILLION as f64)),
        Measure::Ratio(ratio) => json!((1e3 + 1e3 * margin * (ratio as f64 / BILLION as f64 - 1.0)).floor() / 1e3),
        // The lag of a group includes its current batch, whose size depends on when the load begins.
        Measure::Count(count) => json!((0.8 * margin * count as f64) as u64),
        Measure::Duration(span) => json!(format!("{}ns", (margin * span.as_nanos() as f64) as u64)),
        Measure::Never => panic!("each row measures something"),
    }
}

/// Returns one burst or two, with a silence or a trickle before, between and after them, and the duration.
fn surrounded(draws: &mut SplitMix64) -> (Vec<Step>, u64) {
    let trickle = *draws.pick(&[0.0, 0.1, 1.0, 4.0]).expect("a choice");
    let before = *draws.pick(&[0, 7, 45]).expect("a choice");
    let mut steps = Vec::from_iter((before > 0).then_some((0, trickle)));

    let mut end = before;
    for _ in 0..draws.in_range(1..=2) {
        steps.extend([(end, RATE), (end + BURST, trickle)]);
        end += BURST + draws.in_range(15..=90);
    }
    (steps, end)
}

#[test]
#[cfg_attr(debug_assertions, ignore = "slow: use --profile ci")]
fn silence_or_a_trickle_never_turns_a_refutation_into_a_pass() {
    let rows = rows();
    let mut passes = Vec::new();
    for case in cases_of_rows(rows.len()) {
        let row = &rows[case as usize % rows.len()];
        let spelling = SPELLINGS[case as usize / rows.len() % SPELLINGS.len()];
        let limit = missed_limit(row, spelling);

        let short = file(row, &limit, &[(0, RATE)], BURST, spelling);
        assert!(matches!(run(&short).verdict, Verdict::Refuted(_)), "PARTITA_LAW_CASE={case}: {short}");

        let (steps, duration) = surrounded(&mut SplitMix64::new(case));
        let long = run(&file(row, &limit, &steps, duration, spelling));
        if long.verdict == Verdict::Holds {
            let check = &long.checks[0];
            passes.push(format!(
                "PARTITA_LAW_CASE={case}: {spelling:?} {steps:?}: {} for {}",
                check.observed, check.expected
            ));
        }
    }
    assert!(passes.is_empty(), "{} cases hold:\n{}", passes.len(), passes.join("\n"));
}

/// A request takes 5 ms of one core, so the bursts use half of it, and none waits for long.
#[test]
#[cfg_attr(debug_assertions, ignore = "slow: use --profile ci")]
fn a_system_that_serves_its_bursts_holds() {
    let services = json!({ "api": { "handler": { "steps": [{ "work": "5ms" }] } } });
    let row =
        Row { services, client: json!({}), operation: "read", expectation: (json!({ "busy": {} }), "/busy/at_most") };
    for case in cases_of_rows(SPELLINGS.len()).take(48) {
        let (steps, duration) = surrounded(&mut SplitMix64::new(case));
        let mut file = file(&row, &json!("65%"), &steps, duration, SPELLINGS[case as usize % SPELLINGS.len()]);
        let others = [
            json!({ "availability": { "at_least": "99%" } }),
            json!({ "latency": { "quantile": "90%", "at_most": "50ms" } }),
            json!({ "of": "api", "figure": { "name": "busy", "at_most": "65%" } }),
        ];
        file["hypothesis"]["always"].as_array_mut().expect("a list").extend(others);

        let run = run(&file);
        assert_eq!(run.verdict, Verdict::Holds, "PARTITA_LAW_CASE={case}: {steps:?} {:#?}", run.checks);
    }
}
