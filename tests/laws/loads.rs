//! Adds changing rates, patience and further distributions to generated scenarios. It draws from a stream of its own.

use partita_kernel::{Draw, SplitMix64};
use serde_json::{Value as Json, json};

pub fn add_to(file: &mut Json, case: u64) {
    let mut draws = SplitMix64::new(case ^ 0x10ad);
    match draws.below(10) {
        0 => file["network"]["latency"] = json!({ "gamma": { "mean": "1ms", "shape": 2 }, "offset": "500us" }),
        1 => file["network"]["latency"] = json!({ "weibull": { "scale": "2ms", "shape": 1.5 } }),
        _ => {}
    }
    for (_, client) in super::members(&mut file["clients"]) {
        if let Some(rate) = client["arrivals"].get("poisson").cloned().filter(|_| draws.below(8) == 0) {
            let rates =
                json!([{ "at": "0s", "rate": rate }, { "at": "2s", "rate": "0/s" }, { "at": "2.5s", "rate": rate }]);
            client["arrivals"] =
                json!({ "schedule": { "rates": rates, "between": draws.pick(&["steps", "linear"]) } });
        }
        if draws.below(10) == 0 {
            client["patience"] = json!({ "uniform": { "low": "300ms", "high": "1s" } });
        }
    }
}
