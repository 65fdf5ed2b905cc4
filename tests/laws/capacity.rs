//! The capacity of machines and the pools of calls: their part of the generator, and their laws.

use partita_host::{CallLoss, SpanKind};
use partita_kernel::{Draw, SplitMix64};
use serde_json::{Value as Json, json};

use super::{assert_alike, each_with, for_all, members, read, remove, run, shared};

/// Adds `host.work`, `speed`, `max_connections`, pools and upgrades of machines to a generated scenario.
pub fn add_to(file: &mut Json, case: u64) {
    let mut draws = SplitMix64::new(!case);
    let mut between = |low: u64, high: u64| draws.in_range(low..=high);
    let mut upgrades = Vec::new();
    for (name, service) in members(&mut file["services"]) {
        each_with(service, "call", &mut |call| {
            if between(0, 3) == 0 {
                call["pool"] = json!(between(1, 4));
            }
        });
        if between(0, 3) == 0 {
            let write = json!({ "exponential": { "mean": format!("{}ms", between(1, 20)) } });
            service["host"]["work"] = json!({ "read": format!("{}ms", between(0, 8)), "write": write });
            service["host"]["speed"] = json!(between(1, 4) as f64 / 2.0);
        }
        // One law takes any refusal by a service that scales for a fault of the scaler.
        if between(0, 3) == 0 && service.get("scale").is_none() {
            service["host"]["max_connections"] = json!(between(1, 12));
        }
        if between(0, 7) == 0 {
            let host = json!({ "cores": between(1, 4), "speed": 2, "work": { "read": "2ms" } });
            let upgrade = json!({ "where": [format!("{name}-0")], "to": { "host": host }, "at": "1500ms" });
            upgrades.push(json!({ "rolling_upgrade": upgrade, "may_miss": true }));
        }
    }
    file.get_mut("faults").and_then(Json::as_array_mut).into_iter().for_each(|faults| faults.append(&mut upgrades));
}

#[test]
#[cfg_attr(debug_assertions, ignore = "slow: use --profile ci")]
fn limits_of_connections_that_are_never_reached_change_nothing() {
    for_all(|file| {
        let (mut limited, mut unlimited) = (file.clone(), file.clone());
        each_with(&mut limited, "pool", &mut |call| call["pool"] = json!(10_000));
        each_with(&mut limited, "max_connections", &mut |host| host["max_connections"] = json!(1_000_000));
        each_with(&mut unlimited, "pool", &mut |call| remove(call, &["pool"]));
        each_with(&mut unlimited, "max_connections", &mut |host| remove(host, &["max_connections"]));
        assert_alike(&run(&limited), &run(&unlimited), &["most_connections"]);
        limited != unlimited
    });
}

#[test]
fn a_replica_refuses_connections_only_at_its_limit_and_counts_them() {
    for_all(|file| {
        let (run, scenario, mut is_limited) = (shared(file), read(file), false);
        let (warm_up, duration) = (scenario.warm_up.as_nanos(), scenario.duration.as_nanos());
        let spans = run.records.spans.as_ref().expect("spans").all();
        for (name, service) in file["services"].as_object().expect("services") {
            let Some(limit) = service["host"]["max_connections"].as_u64() else { continue };
            let count = |figure: &str| crate::support::count(&run, figure, name);
            let is_replica = |node: u32| run.homes[node as usize].service.as_ref() == Some(name);
            let lost =
                spans.iter().filter(|it| it.kind == SpanKind::Call && it.loss.is_some() && is_replica(it.peer.0));
            let refused: Vec<_> = lost.clone().filter(|it| it.loss == Some(CallLoss::NoConnection)).collect();
            // A refusal happens between the start and the end of its call.
            let surely = refused.iter().filter(|it| it.start.as_nanos() >= warm_up && it.end.as_nanos() < duration);
            // If the refusal is lost on its way back, the call shows that loss.
            let recorded = lost.filter(|it| it.end.as_nanos() >= warm_up).count() as u64;
            // The record lacks the calls of the epilogue.
            let perhaps = if run.facts.epilogue_events > 0 { u64::MAX } else { recorded };
            let (expected, counted) = (surely.clone().count() as u64..=perhaps, count("refused_connections"));
            assert!(expected.contains(&counted), "{name}: {counted} is not in {expected:?}");
            let is_during_load = surely.count() > 0;
            assert!((if is_during_load { limit } else { 0 }..=limit).contains(&count("most_connections")), "{name}");
            is_limited = true;
        }
        is_limited
    });
}
