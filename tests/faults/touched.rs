//! What "touched nothing" means: without that fault, nodes and clients see the very same run.

use std::collections::BTreeMap;

use partita::scenario::Run;
use partita_host::Tag;
use partita_kernel::Fact;
use serde_json::{Value, json};

use crate::support::{missing_families, run_file_traced};

/// Replicas that go by their clocks, a few requests, and many short faults, of which half find nothing to do.
fn scenario(mut store: Value, has_daemons: bool) -> Value {
    let (one, few) = (json!({ "one": { "of": "store" } }), json!({ "minority": { "of": "store" } }));
    let lasts = json!({ "uniform": { "low": "1ms", "high": "400ms" } });
    let mut families = json!({
        "drift": { "clock_drift": { "where": one, "rate": "-8%" } },
        "offset": { "clock_offset": { "where": one, "by": "30ms" } },
        "strobe": { "clock_strobe": { "where": few, "by": "-1s", "period": "5ms" } },
        "killer": { "crash": { "where": few } },
        "power": { "crash": { "where": one, "silent": true, "disk_keeps": "prefix" } },
        "sleeper": { "pause": { "where": one } },
        "snail": { "slow": { "where": one, "cpu": 3, "disk": 2, "network": 2 } },
        "rot": { "bit_rot": { "where": one, "share": "5%" } },
        "astray": { "misdirected_writes": { "where": one, "share": "5%" } },
        "stall": { "disk_stall": { "where": one } },
        "sync": { "failed_sync": { "where": one, "share": "50%" } },
        "memory": { "memory_limit": { "where": one, "limit": "1B" } },
        "bug": { "panic": { "where": one, "nth": 3 } },
        "cut": { "partition": { "groups": [one, "rest"] } },
        "holder": { "clog": { "links": { "of": one } } },
        "late": { "latency": { "links": { "of": one }, "share": "5%", "factor": 4 } },
        "narrow": { "bandwidth": { "links": { "of": one }, "rate": "100kB/s" } },
        "broken": { "connections": { "how": "half_open", "share": 0.5 } },
        "unheard": { "clock_sync_loss": { "where": one } },
        "sure": { "clock_bound": { "where": one, "bound": "0s" } },
        "bursts": { "burst_loss": { "links": { "of": one }, "starts": "1%", "ends": "30%", "within": 1, "between": "0%" } },
        "copier": { "duplication": { "links": { "of": one }, "share": "5%", "after": "30ms" } },
        "shuffler": { "reordering": { "links": { "of": one }, "share": "5%", "within": "30ms" } },
        "forger": { "tampering": { "links": { "of": one }, "share": "5%" } },
        "flapper": { "flapping": { "links": { "of": one }, "down": "1ms", "up": "50ms" } },
        "moved": { "stale_name": { "links": { "to": one }, "old_place": "host" } },
        "errors": { "disk_errors": { "where": one, "of": "both", "share": "5%" } },
        "bugs": { "errors": { "where": one, "share": "20%" } },
        "full": { "disk_full": { "where": one } },
        "crawl": { "disk_slow": { "where": one, "factor": 3 } },
        "looper": { "crash_loop": { "where": one, "up": "200ms", "down": "10ms" } },
        "rack": { "correlated_crash": { "where": few, "likelihood": 0.3, "within": "1ms" } },
        "swizzle": { "swizzle_clog": { "where": few } },
        "dropper": { "loss": { "links": { "of": one }, "share": "5%" } },
        "noise": { "corruption": { "links": { "of": one }, "share": "5%" } },
        "halts": { "pauses": { "where": few, "every": "20ms", "length": "1ms" } }
    });
    for (_, nemesis) in families.as_object_mut().expect("by name") {
        nemesis["every"] = json!({ "exponential": { "mean": "2s" } });
        nemesis["for"] = lasts.clone();
    }
    let mut host = json!({ "cpu": "10us", "restart_after": "50ms" });
    if has_daemons {
        host["clock_drift"] = json!("100ppm");
        host["clock_sync"] = json!({ "poll": "700ms", "stepout": "1s" });
    }
    store["host"] = host;
    json!({
        "version": 1, "title": "Faults that find nothing to do", "duration": "6s",
        "services": { "store": store, "idle": { "single": {} } },
        "clients": { "a": {
            "calls": "store", "arrivals": { "poisson": "8/s" }, "operations": { "read": 1, "write": 1 }, "timeout": "200ms"
        } },
        "nemesis": families
    })
}

#[test]
fn the_generator_has_every_family_that_lasts_for_a_time() {
    // `wrong_settings` always restarts its process, a `surge` shifts the later arrivals even if it adds none, `switch` needs a handler,
    // and the others have no length for the nemesis to draw.
    let others = [
        "restart",
        "clock_step",
        "wrong_settings",
        "surge",
        "switch",
        "rolling_restart",
        "rolling_upgrade",
        "message",
    ];

    let file = scenario(json!({ "single": {} }), false);
    assert_eq!(missing_families(file["nemesis"].as_object().unwrap().values()), others);
}

/// What nodes and clients see of a run: what they handle and when, and what they say of themselves.
fn seen(run: &Run) -> Vec<Fact> {
    let is_seen = |fact: &Fact| {
        use Tag::{Answer, CallTimeout, Deliver, Disk, Note, Reached, Ready, Request, Role, Start, Timer};
        let tags = [Answer, CallTimeout, Deliver, Disk, Note, Reached, Ready, Request, Role, Start, Timer];
        Tag::from_number(fact.tag).is_some_and(|tag| tags.contains(&tag))
    };
    run.trace.records().iter().map(|record| record.fact).filter(is_seen).collect()
}

#[test]
#[cfg_attr(debug_assertions, ignore = "slow: use --profile ci")]
fn a_fault_that_touched_nothing_changed_nothing() {
    let stores = [
        json!({ "quorum": { "replicas": 3, "versions": "last_writer_wins" } }),
        json!({ "raft": { "replicas": 3 } }),
        json!({ "single": {} }),
    ];
    let mut tried = BTreeMap::<&str, u32>::new();
    for (seed, store) in (0..).zip(stores.iter().cycle()).take(6) {
        let first = run_file_traced(&scenario(store.clone(), seed % 2 == 1), seed);
        let with = seen(&first);
        for (number, fault) in
            first.faults.iter().enumerate().filter(|(_, fault)| fault.started && fault.touched == 0)
        {
            // A few of each family are enough.
            let tries = tried.entry(fault.kind).or_default();
            if *tries == 2 {
                continue;
            }
            *tries += 1;
            let mut fewer = first.resolved.clone();
            fewer["faults"].as_array_mut().expect("a list").remove(number);
            let without = seen(&run_file_traced(&fewer, seed));
            let parting = with.iter().zip(&without).find(|(with, without)| with != without);
            assert!(
                with == without,
                "seed {seed}: {} touched nothing, and the run is another one without it: {parting:?}\n{:#}",
                fault.id,
                first.resolved["faults"][number]
            );
        }
    }
    println!("{tried:?}");
    assert!(tried.len() >= 10, "{tried:?}");
}
