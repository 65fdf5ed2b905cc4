//! The settings that model the behaviour of real products: their part of the generator.

use partita_kernel::{Draw, SplitMix64};
use serde_json::{Value as Json, json};

use super::{each_with, members};

/// Adds each setting to about a third of the places that can have it. It has draws of its own, so the rest of a case stays as it is.
pub fn add_to(file: &mut Json, case: u64) {
    let draws = &mut SplitMix64::new(case ^ 0x7072_6f64);
    let mut failing = Vec::new();
    for (name, service) in members(&mut file["services"]) {
        if is_drawn(draws) {
            service["tcp_backoff"] =
                if is_drawn(draws) { json!({ "reconnect_after": time(draws, 300, 2_000) }) } else { json!({}) };
        }
        if service["host"].get("max_connections").is_some() && is_drawn(draws) {
            service["host"]["keeps_abandoned_connections"] = json!(true);
        }
        if let Some(queue) = service.get_mut("queue").filter(|_| is_drawn(draws)) {
            queue["redeliver_on_disconnect"] = json!(true);
        }
        each_with(service, "failover", &mut |store| failover(&mut store["failover"], draws));
        if draws.below(8) == 0 {
            failing.push(errors(name, draws));
        }
    }
    each_with(file, "balance", &mut |caller| balance(&mut caller["balance"], draws));
    for probe in ["readiness", "liveness"] {
        each_with(file, probe, &mut |health| {
            if is_drawn(draws) {
                (health[probe]["period_from"], health[probe]["phase"]) = (json!("end"), json!("random"));
            }
        });
    }
    each_with(file, "locked", &mut |step| {
        if is_drawn(draws) {
            step["locked"]["renew_every"] = time(draws, 10, 300);
        }
    });
    each_with(file, "rolling_upgrade", &mut |fault| {
        if is_drawn(draws) {
            fault["rolling_upgrade"]["wait_for_ready"] = json!(true);
        }
    });
    file.get_mut("faults").and_then(Json::as_array_mut).into_iter().for_each(|faults| faults.append(&mut failing));

    add_deployments(file, draws);
}

/// Adds the settings of proxies, probes and queues that matter with errors and restarts, and rollouts that drain or surge.
fn add_deployments(file: &mut Json, draws: &mut SplitMix64) {
    let settings = [
        ("balance", "pass_errors", json!("all")),
        ("balance", "pass_errors", json!("non_idempotent")),
        ("queue", "dispatch", json!("round_robin")),
        ("readiness", "after_restart", json!("unchanged")),
        ("readiness", "through_entry", json!(true)),
        ("liveness", "through_entry", json!(true)),
    ];
    for (object, field, value) in settings {
        each_with(file, object, &mut |owner| {
            if owner[object].is_object() && is_drawn(draws) {
                owner[object][field] = value.clone();
            }
        });
    }

    let mut rollouts = Vec::new();
    for (name, service) in members(&mut file["services"]) {
        if service.get("handler").is_some() && draws.below(5) == 0 {
            let drain = json!({ "delay": time(draws, 10, 300), "grace": time(draws, 300, 600) });
            let rollout = json!({ "where": { "all": { "of": name } }, "drain": drain, "down": "50ms", "every": "100ms", "at": "1100ms" });
            rollouts.push(json!({ "rolling_restart": rollout, "may_miss": true }));
        }
    }
    for (name, service) in members(&mut file["services"]) {
        if service.get("handler").is_some() && draws.below(6) == 0 {
            rollouts.push(surging_rollout(name, draws));
        }
    }
    file.get_mut("faults").and_then(Json::as_array_mut).into_iter().for_each(|faults| faults.append(&mut rollouts));
}

fn surging_rollout(service: &str, draws: &mut SplitMix64) -> Json {
    let mut rollout = json!({
        "where": { "all": { "of": service } }, "max_surge": draws.in_range(1..=2), "down": time(draws, 10, 300), "every": "100ms",
        "at": time(draws, 500, 2_000),
    });
    if is_drawn(draws) {
        rollout["drain"] = json!({ "delay": time(draws, 10, 300), "grace": "600ms" });
    }
    if is_drawn(draws) {
        rollout["to"] = json!({ "host": { "cores": 2 } });
        return json!({ "rolling_upgrade": rollout, "may_miss": true });
    }
    json!({ "rolling_restart": rollout, "may_miss": true })
}

fn is_drawn(draws: &mut SplitMix64) -> bool {
    draws.below(3) == 0
}

fn time(draws: &mut SplitMix64, low: u64, high: u64) -> Json {
    json!(format!("{}ms", draws.log_uniform(low, high)))
}

fn failover(failover: &mut Json, draws: &mut SplitMix64) {
    if failover["witnesses"].as_u64() > Some(0) && is_drawn(draws) {
        failover["voters"] = json!("witnesses");
    }
    for delay in ["promote_after", "demote_after"] {
        if is_drawn(draws) {
            failover[delay] = time(draws, 20, 600);
        }
    }
}

fn balance(balance: &mut Json, draws: &mut SplitMix64) {
    if balance.is_object() && is_drawn(draws) {
        balance["redispatch"] = json!(draws.below(3) == 0);
    }
    if let Some(detection) = balance.get_mut("outlier_detection").filter(|_| is_drawn(draws)) {
        let count = draws.in_range(1..=4);
        detection["failures"] =
            json!({ "count": count, "forgotten_after": time(draws, 100, 2_000), "reset_by_any_end": count % 2 == 1 });
    }
}

fn errors(service: &str, draws: &mut SplitMix64) -> Json {
    let (share, of) = (format!("{}%", draws.log_uniform(5, 100)), draws.pick(&["reads", "writes", "both"]).copied());
    let fault = json!({ "where": { "all": { "of": service } }, "share": share, "of": of, "at": "1300ms", "for": time(draws, 100, 1_000) });
    json!({ "errors": fault, "may_miss": true })
}
