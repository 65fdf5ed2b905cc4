//! Calls over TCP, and the guards that the steps of a handler share.

use std::collections::BTreeMap;

use partita_kernel::{Draw, SplitMix64};
use serde_json::{Value as Json, json};

use super::{assert_alike, each_with, for_all, generator, healthy, members, remove, run, shared};

/// Gives some generated scenarios settings of TCP, and some handlers dependencies.
pub fn add_to(file: &mut Json, case: u64) {
    let mut draws = SplitMix64::new(!case ^ 0x7463_7073);
    if draws.below(4) == 0 {
        file["network"]["tcp"] = tcp(&mut draws);
    }

    for (_, service) in members(&mut file["services"]) {
        if draws.below(12) == 0 {
            service["tcp"] = tcp(&mut draws);
        }
        if let Some(handler) = service.get_mut("handler").filter(|_| draws.below(3) == 0) {
            declare_dependencies(handler, |guards| draws.in_range(0..=guards as u64) as usize);
        }
    }

    add_real_clients(file, &mut draws);
}

/// Adds pings to connections, guards to the calls of caches, and proxies that do not count abandoned requests.
fn add_real_clients(file: &mut Json, draws: &mut SplitMix64) {
    let time = |draws: &mut SplitMix64| json!(format!("{}ms", draws.log_uniform(50, 1_000)));
    each_with(file, "multiplexed", &mut |tcp| {
        if tcp["multiplexed"] == true && draws.below(2) == 0 {
            tcp["keepalive"] = json!({ "time": time(draws), "timeout": time(draws) });
        }
    });
    each_with(file, "outlier_detection", &mut |balance| {
        if draws.below(3) == 0 {
            balance["outlier_detection"]["count_abandoned"] = json!(false);
        }
    });
    each_with(file, "call", &mut |step| {
        if step["cache"].is_string() && draws.below(2) == 0 {
            let guards = generator::cache_guards(draws.next_u64());
            step["cache"] = json!({ "service": step["cache"], "timeout": time(draws), "guards": guards });
        }
    });
    each_with(file, "by", &mut |balance| {
        if balance["by"] == "two_choices" && draws.below(2) == 0 {
            balance["with_replacement"] = json!(true);
        }
        if balance["outlier_detection"].is_object() && draws.below(2) == 0 {
            balance["connect_timeout"] = time(draws);
        }
    });
}

fn tcp(draws: &mut SplitMix64) -> Json {
    let mut tcp = json!({ "multiplexed": draws.below(2) == 0 });
    if draws.below(2) == 0 {
        tcp["reconnect_after"] = json!(format!("{}ms", draws.log_uniform(100, 3_000)));
    }
    if draws.below(2) == 0 {
        tcp["reconnect_backoff"] = json!({ "initial": format!("{}ms", draws.log_uniform(20, 1_000)) });
    }
    tcp
}

/// Declares each callee with the settings of the first step to it. `kept` takes the number of that step's guards, and returns how many
/// of them stay with the step.
fn declare_dependencies(handler: &mut Json, mut kept: impl FnMut(usize) -> usize) {
    let mut declared = BTreeMap::new();
    each_with(handler, "call", &mut |step| {
        let callee = step["call"].as_str().expect("a name").to_owned();
        declared.entry(callee).or_insert_with(|| {
            let guards = step.get_mut("guards").and_then(Json::as_array_mut);
            let guards = guards.map(|guards| guards.split_off(kept(guards.len()))).unwrap_or_default();
            let others = ["pool", "balance"].into_iter().filter_map(|name| Some((name, step.get(name)?.clone())));
            others.chain([("guards", guards.into())]).collect::<Json>()
        });
        remove(step, &["pool", "balance"]);
    });
    handler["dependencies"] = json!(declared);
}

#[test]
fn tcp_changes_nothing_unless_a_packet_is_lost_or_refused() {
    for_all(|file| {
        let mut plain = healthy(file);
        each_with(&mut plain, "tcp", &mut |owner| remove(owner, &["tcp"]));
        plain["network"]["tcp"] = json!(false);
        let without = shared(&plain);
        if !without.census.dropped.is_empty() {
            return false;
        }

        let pings = json!({ "time": "50ms", "timeout": "1ms" });
        plain["network"]["tcp"] =
            json!({ "multiplexed": true, "reconnect_after": "1ms", "reconnect_backoff": {}, "keepalive": pings });
        assert_eq!(run(&plain).digest().value(), without.digest().value());
        true
    });
}

#[test]
fn steps_without_guards_behave_like_one_step_with_those_of_their_dependency() {
    for_all(|file| {
        let mut steps = Vec::new();
        each_with(&mut file["services"].clone(), "call", &mut |step| steps.push(step.clone()));
        let Some(mut step) = steps.into_iter().max_by_key(|step| step["guards"].as_array().map(Vec::len)) else {
            return false;
        };
        step.as_object_mut()
            .expect("an object")
            .retain(|name, _| ["guards", "pool", "balance"].contains(&name.as_str()));
        step["call"] = json!("db");

        // The callee draws nothing, because the idempotency key of a call depends on its step.
        let system = |handler: Json| {
            json!({
                "version": 1, "title": "t", "seed": file["seed"], "duration": "3s",
                "services": { "api": { "handler": handler }, "db": { "handler": { "replicas": 2, "steps": [{ "work": "25ms" }] } } },
                "clients": { "u": { "calls": "api", "arrivals": { "poisson": "60/s" }, "operations": { "read": 1, "write": 1 }, "guards": [] } },
                "faults": [{ "crash": { "where": ["db-0"], "at": "1s", "for": "1s", "silent": true }, "may_miss": true }],
            })
        };
        let mut two_steps = json!({ "steps": [{ "by_request": { "reads": [step], "writes": [{ "call": "db" }] } }] });
        declare_dependencies(&mut two_steps, |_| 0);

        let one = run(&system(json!({ "steps": [step] })));
        let two = run(&system(two_steps));
        assert_alike(&one, &two, &[]);
        assert_eq!(one.guards, two.guards);
        !one.guards.is_empty()
    });
}
