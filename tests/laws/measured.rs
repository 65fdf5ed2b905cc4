//! Adds measured data to generated scenarios: logs, sizes, samples, round trips and subsets. It draws from a stream of its own.

use partita_kernel::{Draw, SplitMix64};
use serde_json::{Value as Json, json};

pub fn add_to(file: &mut Json, case: u64) {
    let mut draws = SplitMix64::new(case ^ 0x7ab1e);
    if draws.below(6) != 0 {
        return;
    }

    for (_, client) in super::members(&mut file["clients"]) {
        client["reply_size"] = json!(0.5);
        let Some(rate) = client["arrivals"]["poisson"].as_str().and_then(partita_scenario::per_second) else {
            continue;
        };
        let count = (rate * 2.0) as u64 + 1;
        let mut column = |below: u64| (0..count).map(|_| draws.below(below)).collect::<Vec<_>>();
        client["arrivals"] = json!({ "log": {
            "times": column(2_000), "unit": "ms", "sizes": column(3), "for": "2s", "repeat": true, "spread": "1ms",
        } });
        if draws.below(3) == 0 {
            client["arrivals"]["log"]["poisson"] = json!(format!("{rate}/s"));
        }
    }
    add_to_services(&mut file["services"], &mut draws);

    let zones: Vec<_> = file
        .pointer("/hosts/zones")
        .and_then(Json::as_object)
        .into_iter()
        .flat_map(|all| all.keys().cloned())
        .collect();
    if zones.len() > 1 {
        let values = vec!["2,3,6"; zones.len().pow(2)];
        file["network"]["round_trips"] = json!({ "zones": zones, "values": values, "unit": "ms" });
    } else if draws.below(2) == 0 {
        let samples = json!({ "values": "0.1 1 1.5 2 40", "unit": "ms" });
        file["network"]["latency"] = json!({ "samples": samples, "at_least": "0.5ms", "at_most": "4ms" });
    }
}

fn add_to_services(value: &mut Json, draws: &mut SplitMix64) {
    match value {
        Json::Array(items) => {
            for item in items {
                if (item.get("work").is_some() || item.get("wait").is_some()) && draws.below(2) == 0 {
                    item["per"] = json!(draws.pick(&["size", "reply_size"]));
                }
                add_to_services(item, draws);
            }
        }
        Json::Object(fields) => {
            if let Some(Json::Object(balance)) = fields.get_mut("balance") {
                balance.insert("subset".to_owned(), json!(2));
            }
            fields.values_mut().for_each(|field| add_to_services(field, draws));
        }
        _ => {}
    }
}
