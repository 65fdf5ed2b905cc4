//! One load in each of its spellings, for the laws of dilution and of overloads.

use serde_json::{Value as Json, json};

/// From this second on, this many requests arrive in each second.
pub type Step = (u64, f64);

#[derive(Clone, Copy, PartialEq, Debug)]
pub enum Spelling {
    Schedule,
    RandomSchedule,
    Log,
    Script,
}

pub const SPELLINGS: [Spelling; 4] = [Spelling::Schedule, Spelling::RandomSchedule, Spelling::Log, Spelling::Script];

/// Returns the microseconds of evenly spaced requests.
fn times(steps: &[Step], duration: u64) -> Vec<u64> {
    let ends = steps.iter().skip(1).map(|&(start, _)| start).chain([duration]);
    let of_step = |(&(start, rate), end): (&Step, u64)| {
        let count = ((end - start) as f64 * rate).ceil() as u64;
        (0..count).map(move |number| start * 1_000_000 + (number as f64 * 1e6 / rate) as u64)
    };
    steps.iter().zip(ends).flat_map(of_step).collect()
}

/// Gives a client a load of one kind of operation on a thousand keys. A log begins with its first request, so it gets one at time zero.
pub fn spell(client: &mut Json, operation: &str, steps: &[Step], duration: u64, spelling: Spelling) {
    let rates = steps.iter().map(|(start, rate)| json!({ "at": format!("{start}s"), "rate": format!("{rate}/s") }));
    let schedule = |spacing| json!({ "schedule": { "rates": Vec::from_iter(rates), "spacing": spacing } });

    client["arrivals"] = match spelling {
        Spelling::Schedule => schedule("constant"),
        Spelling::RandomSchedule => schedule("poisson"),
        Spelling::Log => {
            let mut all = [vec![0], times(steps, duration)].concat();
            all.dedup();
            json!({ "log": { "unit": "us", "times": Vec::from_iter(all.iter().map(u64::to_string)).join(" ") } })
        }
        Spelling::Script => {
            let entry = |(number, at): (u64, u64)| {
                let mut request = json!({ "key": number % 1_000 });
                if operation == "append" {
                    request["element"] = json!(number);
                }
                json!({ "number": number, "at": format!("{at}us"), operation: request })
            };
            client["operations"] = json!({ "script": Vec::from_iter((0..).zip(times(steps, duration)).map(entry)) });
            return;
        }
    };
    client["operations"] = json!({ operation: 1 });
    client["keys"] = json!({ "sequential": { "count": 1_000 } });
}
