//! The kind `primary_replica` and read preferences: their part of the generator.

use partita_kernel::{Draw, SplitMix64};
use serde_json::{Value as Json, json};

use super::{each_with, members, remove};

/// Replaces a third of the stores `single` and `raft`. It has draws of its own, so the rest of a case stays as it is.
pub fn add_to(file: &mut Json, case: u64) {
    let mut draws = SplitMix64::new(case ^ 0x009e_911c);
    for (_, service) in members(&mut file["services"]) {
        if ["single", "raft"].iter().any(|kind| service.get(kind).is_some()) && draws.below(3) == 0 {
            remove(service, &["single", "raft"]);
            let mut replaced = json!({ "primary_replica": settings(&mut draws) });
            members(service).for_each(|(name, value)| replaced[name] = value.take());
            *service = replaced;
        }
    }
    if file["services"].to_string().contains("primary_replica") {
        let mut choose = |caller: &mut Json| {
            if let Some(reads) = ["primary", "replicas", "own_writes"].get(draws.below(6) as usize) {
                caller["reads"] = json!(reads);
            }
        };
        each_with(&mut file["services"], "call", &mut choose);
        members(&mut file["clients"]).for_each(|(_, client)| choose(client));
    }
}

/// Whether some caller accepts reads from replicas, which are not linearizable.
pub fn has_replica_reads(file: &Json) -> bool {
    ["replicas", "own_writes"].iter().any(|reads| file.to_string().contains(&format!("\"reads\":\"{reads}\"")))
}

fn settings(draws: &mut SplitMix64) -> Json {
    let mut settings = json!({ "replicas": 3, "deduplicate": draws.below(2) == 0 });
    if draws.below(3) == 0 {
        settings["apply"] = json!({ "exponential": { "mean": format!("{}ms", draws.log_uniform(1, 20)) } });
    }
    if draws.below(3) > 0 {
        let until = draws.pick(&["received", "synced", "applied"]).copied();
        settings["wait_for"] = json!({ "replicas": draws.in_range(1..=2), "until": until });
        if draws.below(3) == 0 {
            settings["wait_for"]["else_after"] = json!(format!("{}ms", draws.log_uniform(50, 1_000)));
        }
    }
    if draws.below(4) > 0 {
        let (after, fence) = (format!("{}ms", draws.log_uniform(300, 1_000)), draws.below(2) == 0);
        settings["failover"] =
            json!({ "after": after, "witnesses": draws.below(3), "fence": fence, "clock_drift_bound": "5%" });
    }
    settings
}
