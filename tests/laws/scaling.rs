//! A fault means the same whatever the autoscaler does.

use partita::scenario::Run;
use partita_kernel::{Draw, Span, SplitMix64, Time};
use serde_json::{Value as Json, json};

use super::generator::scaling::swinging_service;
use super::harms::evidence::is_of;
use super::{for_all_from, run, traced};

fn ready_replicas(run: &Run) -> &[(Time, u64)] {
    &run.records
        .gauges
        .iter()
        .find(|gauge| gauge.name == "ready_replicas" && gauge.of == "api")
        .expect("a gauge")
        .steps
}

/// Separates all of `api` from `db`, from some time before the load until its end.
fn separated(case: u64) -> Json {
    let api = json!({ "all": { "of": "api" } });
    let db = json!({ "all": { "of": "db" } });
    let (family, mut settings) = match case % 5 {
        0 => ("partition", json!({ "groups": [api, db] })),
        1 => ("partition", json!({ "from": db, "to": api })),
        2 => ("loss", json!({ "links": { "between": [api, db] }, "share": "100%" })),
        3 => ("connections", json!({ "links": { "from": api, "to": db }, "share": "100%", "how": "refuse" })),
        _ => ("clog", json!({ "links": { "from": api, "to": db } })),
    };
    settings["at"] = json!("500ms");

    let mut file = swinging_service(case);
    file["faults"] = json!([{ family: settings }]);
    file
}

#[test]
fn no_replica_gets_an_answer_across_a_cut_of_all() {
    for_all_from(separated, |file| {
        let original = traced(file);
        let load_end = Time::ZERO + Span::from_secs(4);

        for call in original.records.exchanges.iter().filter(|call| is_of(&original, call.caller, "api")) {
            assert!(!matches!(call.ended, Some((at, Ok(_))) if at < load_end), "{call:?}");
        }
        assert_eq!(run(&original.resolved).digest().value(), original.digest().value());

        let first_new = format!("api-{}", file["services"]["api"]["scale"]["min"]);
        original.records.exchanges.iter().any(|call| original.name(call.caller) == first_new)
    });
}

/// Stops all of `api` within a budget. The half millisecond keeps the fault apart from the steps of the autoscaler.
fn stopped_within_budget(case: u64) -> Json {
    let mut draws = SplitMix64::new(!case);
    let family = if case.is_multiple_of(2) { "crash" } else { "pause" };
    let at = format!("{}500us", draws.in_range(1_000..=3_500));

    let mut file = swinging_service(case);
    file["faults"] = json!([{
        "keep": draws.in_range(1..=3), "may_miss": true, family: { "where": { "all": { "of": "api" } }, "at": at, "for": "300ms" },
    }]);
    file
}

#[test]
#[cfg_attr(debug_assertions, ignore = "slow: use --profile ci")]
fn a_budget_spares_exactly_its_number_of_ready_replicas() {
    for_all_from(stopped_within_budget, |file| {
        let original = traced(file);
        let fault = &original.faults[0];
        let keep = file["faults"][0]["keep"].as_u64().expect("a number");

        let &(_, ready) =
            ready_replicas(&original).iter().rfind(|&&(at, _)| Some(at) < fault.start).expect("a count");
        assert_eq!(fault.targets.len() as u64, ready.saturating_sub(keep));
        assert_eq!(run(&original.resolved).digest().value(), original.digest().value());
        ready > keep
    });
}
