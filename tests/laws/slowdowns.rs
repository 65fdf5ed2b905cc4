//! A slowdown never finishes a piece of work later than a full stop in the same window does.
//!
//! Each operation has to be the same piece of work in both runs. So the store is a single server, and a disk gets at
//! most two writes: a third could share its sync with the second in one run only.

use partita_kernel::{Draw, SplitMix64};
use serde_json::{Value as Json, json};

use super::{for_all_from, run};

/// Returns a scenario with one or two slowdowns of a processor or a disk, and operations around their start.
fn scenario(case: u64) -> Json {
    let mut draws = SplitMix64::new(case);
    let cost = format!("{}us", draws.in_range(2_000..=20_000));
    let cores = draws.in_range(1..=3);
    let (resource, host, operations) = match case % 3 {
        0 => ("cpu", json!({ "cores": cores, "work": { "read": cost } }), 12),
        1 => ("disk", json!({ "disk": { "sync": cost } }), 2),
        _ => ("cpu", json!({ "cores": cores, "cpu": cost }), 12),
    };

    let mut script = Vec::new();
    for number in 0..operations {
        let at = format!("{}us", draws.in_range(990_000..=1_040_000));
        script.push(match resource {
            "disk" => json!({ "number": number, "at": at, "write": { "key": number, "value": 1 } }),
            _ => json!({ "number": number, "at": at, "read": { "key": number } }),
        });
    }

    let mut faults = Vec::new();
    for _ in 0..draws.in_range(1..=2) {
        let factor = [1.5, 7.0, 100.0, 1000.0][draws.in_range(0..=3) as usize];
        let at = format!("{}ms", draws.in_range(1_000..=1_020));
        let length = format!("{}ms", draws.in_range(5..=60));
        faults.push(json!({ "slow": { "where": ["db-0"], resource: factor, "at": at, "for": length } }));
    }

    json!({
        "version": 1, "title": "Slowdowns", "duration": "2s",
        "services": { "db": { "single": {}, "host": host } },
        "clients": { "app": { "calls": "db", "timeout": "10s", "operations": { "script": script } } },
        "faults": faults
    })
}

fn with_full_stops(file: &Json) -> Json {
    let mut file = file.clone();
    for fault in file["faults"].as_array_mut().expect("faults") {
        let slow = &fault["slow"];
        let family = if slow.get("disk").is_some() { "disk_stall" } else { "pause" };
        *fault = json!({ family: { "where": slow["where"], "at": slow["at"], "for": slow["for"] } });
    }
    file
}

#[test]
fn a_slowdown_never_finishes_work_later_than_a_full_stop() {
    for_all_from(scenario, |file| {
        let slowed = run(file);
        let stopped = run(&with_full_stops(file));

        assert_eq!(slowed.history().operations.len(), stopped.history().operations.len());
        for (slowed, stopped) in slowed.history().operations.iter().zip(&stopped.history().operations) {
            assert!(slowed.outcome.is_answered() && slowed.completed <= stopped.completed, "{slowed:?}\n{stopped:?}");
        }
        slowed.faults.iter().any(|fault| fault.touched > 0)
    });
}
