//! Locks and critical sections in generated scenarios, and their law.

use partita::check::Verdict;
use partita_kernel::{Draw, SplitMix64};
use serde_json::{Value as Json, json};

use super::{for_all, members, run};

/// Adds a lock service to a quarter of the scenarios, with a fenced set of its own, and puts some handlers under its locks. It has draws of
/// its own, so the rest of a case stays as it is.
pub fn add_to(file: &mut Json, case: u64) {
    let mut draws = SplitMix64::new(case ^ 0x0010_c4ed);
    if draws.below(4) > 0 {
        return;
    }
    let locked = |steps: Json, draws: &mut SplitMix64| {
        let (every, wait) = (draws.log_uniform(20, 200), draws.log_uniform(50, 2_000));
        let mut step = json!({ "by": "locks", "steps": steps, "guards": [], "retry_every": format!("{every}ms"), "max_wait": format!("{wait}ms") });
        if draws.below(4) == 0 {
            step["key"] = json!(0);
        }
        json!([{ "locked": step }])
    };
    for handler in members(&mut file["services"]).filter_map(|(_, service)| service.get_mut("handler")) {
        if draws.below(3) == 0 {
            handler["steps"] = locked(handler["steps"].take(), &mut draws);
        }
    }
    let call = json!({ "call": "sets", "inserts": "by_caller", "fencing": true, "guards": [] });
    let steps = locked(json!([{ "wait": { "exponential": { "mean": "10ms" } } }, call]), &mut draws);
    let services = &mut file["services"];
    services["locks"] = json!({ "lock": { "replicas": 3, "lease": format!("{}ms", draws.log_uniform(15, 1_000)) } });
    if draws.below(4) == 0 {
        services["locks"]["shards"] = json!({ "count": 2 });
    }
    services["sets"] = json!({ *draws.pick(&["raft", "primary_replica"]).expect("a kind"): { "replicas": 3 } });
    services["merger"] = json!({ "handler": { "replicas": 2, "guards": [], "steps": steps } });
    let seconds =
        file["duration"].as_str().and_then(|text| text.trim_end_matches('s').parse::<u64>().ok()).expect("seconds");
    file["clients"]["adder"] = json!({
        "calls": "merger", "arrivals": { "poisson": format!("{}/s", 60_u64.div_ceil(seconds)) }, "operations": { "insert": 1 },
        "keys": { "uniform": { "count": 2 } }, "timeout": "2s", "guards": [],
    });
    if file.get("hosts").is_some() {
        ["locks", "sets", "merger"].into_iter().for_each(|name| file["hosts"]["placement"][name] = json!(["a", "b"]));
        file["clients"]["adder"]["zone"] = json!("a");
    }
}

#[test]
#[cfg_attr(debug_assertions, ignore = "slow: use --profile ci")]
fn no_fenced_insertion_is_lost() {
    // Only a quarter of the cases have a lock, so the others get one too.
    for_all(|file| {
        let mut file = file.clone();
        let mut case = file["seed"].as_u64().expect("a seed");
        while file["services"].get("locks").is_none() {
            case += 1 << 32;
            add_to(&mut file, case);
        }
        file["hypothesis"] =
            json!({ "always": [{ "of": "merger", "lost_writes": {} }, { "of": "locks", "invariants": {} }] });
        let run = run(&file);
        assert!(!matches!(run.verdict, Verdict::Refuted(_)), "{:?}", run.checks);
        run.checks[0].verdict == Verdict::Holds
    });
}
