//! Shards in generated scenarios, and their laws.

use std::collections::BTreeMap;

use partita_kernel::{Draw, SplitMix64};
use serde_json::{Value as Json, json};

use super::generator::STORES;
use super::{assert_alike, each_with, for_all, members, remove, run, shared};

/// Gives a quarter of the stores shards, and some of these a fault in one shard. It has draws of its own, so the rest of a case stays as it is.
pub fn add_to(file: &mut Json, case: u64) {
    let mut draws = SplitMix64::new(case ^ 0x0005_4a2d);
    let (mut faults, text) = (Vec::new(), file.to_string());
    for (name, service) in members(&mut file["services"]) {
        if STORES.iter().chain(&["primary_replica"]).all(|kind| service.get(kind).is_none()) || draws.below(4) > 0 {
            continue;
        }
        // A store with shards has no change feed.
        if text.contains(&format!("\"changes\":\"{name}\"")) {
            continue;
        }
        let count = draws.in_range(2..=3);
        service["shards"] = json!({ "count": count });
        let selector = *draws.pick(&["one", "leader", "majority", "all"]).expect("a choice");
        let target = json!({ selector: { "of": name, "shard": draws.below(count) } });
        faults.push(json!({ "crash": { "where": target, "at": "1200ms", "for": "600ms" }, "may_miss": true }));
    }
    file.get_mut("faults").and_then(Json::as_array_mut).into_iter().for_each(|all| all.append(&mut faults));
}

#[test]
fn a_single_shard_changes_nothing() {
    for_all(|file| {
        let mut single = file.clone();
        each_with(&mut single, "shards", &mut |service| service["shards"]["count"] = json!(1));
        each_with(&mut single, "shard", &mut |selector| selector["shard"] = json!(0));
        if single == *file {
            return false;
        }
        let mut whole = single.clone();
        each_with(&mut whole, "shards", &mut |service| remove(service, &["shards"]));
        each_with(&mut whole, "shard", &mut |selector| remove(selector, &["shard"]));
        let (mut single, whole) = (run(&single), run(&whole));
        single
            .figures
            .retain(|figure| !matches!(&figure.subject, partita_check::Subject::Service(it) if it.contains('/')));
        assert_alike(&single, &whole, &[]);
        assert_eq!(single.digest().value(), whole.digest().value());
        true
    });
}

#[test]
fn all_calls_for_a_key_go_to_one_shard() {
    for_all(|file| {
        let services = file["services"].as_object().expect("services");
        let sharded: Vec<_> =
            services.iter().filter_map(|(name, it)| Some((name, it["shards"]["count"].as_u64()?))).collect();
        let Some(run) = (!sharded.is_empty()).then(|| shared(file)) else { return false };
        for (name, count) in sharded {
            let homes = (0..).zip(&run.homes).filter(|(_, home)| home.service.as_ref() == Some(name));
            let replicas: Vec<u32> = homes.map(|(node, _)| node).collect();
            let mut shards = BTreeMap::new();
            for call in &run.records.exchanges {
                let Some(place) = replicas.iter().position(|&node| node == call.callee.0) else { continue };
                let shard = place / (replicas.len() / count as usize);
                assert_eq!(*shards.entry(call.asked.0.key()).or_insert(shard), shard, "{call:?}");
            }
        }
        true
    });
}
