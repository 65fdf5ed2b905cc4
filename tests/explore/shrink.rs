//! Shrinking: what is left fails as the original does, is no larger, and cannot be shrunk again.

use std::cell::Cell;
use std::collections::BTreeSet;
use std::sync::atomic::{AtomicBool, Ordering};

use partita::check::Verdict;
use partita::scenario::{Registry, Run, RunError, RunOptions, Scenario};
use partita_explore::{Failure, ShrinkError, Shrinking, Shrunk, shrink};
use proptest::prelude::*;
use proptest::strategy::ValueTree;
use proptest::test_runner::TestRunner;
use serde_json::{Value, json};

use crate::support::{assert_says, bundled, in_parallel, read, run};

/// A register that forgets what it did not sync, with faults and clients of which most do not matter.
fn scenario(seed: u64, crash_at: u64, decoys: usize, clients: usize) -> Scenario {
    let crash = json!({ "id": "power", "crash": { "where": ["store-0"], "at": format!("{crash_at}ms"), "for": "50ms",
        "silent": true, "disk_keeps": "nothing" } });
    let decoy = |number: usize| {
        json!({ "id": format!("decoy-{number}"), "pause": { "where": ["store-0"], "at": format!("{}ms", 40 + 97 * number),
            "for": "5ms" } })
    };
    let client = |number: usize| {
        let client = json!({ "calls": "store", "arrivals": { "poisson": "60/s" }, "operations": { "read": 1, "write": 1 },
            "keys": { "uniform": { "count": 4 } }, "timeout": "200ms" });
        (format!("client{number}"), client)
    };
    let faults: Vec<_> = (0..decoys).map(decoy).chain([crash]).collect();
    let text = json!({
        "version": 1, "title": "Planted", "seed": seed, "duration": "1s",
        "network": { "latency": { "exponential": { "mean": "1ms" } } },
        "services": { "store": { "single": { "sync": "never", "without": ["sync_before_ack"] } } },
        "clients": (0..clients).map(client).collect::<serde_json::Map<_, _>>(),
        "faults": faults,
        "hypothesis": { "always": [{ "lost_writes": { "at_most": 0 } }, "linearizable"] }
    });
    read(&text)
}

fn shrunk(scenario: &Scenario, budget: u64) -> Result<Shrunk, ShrinkError> {
    shrink(scenario, scenario.seed, &Registry::standard(), budget)
}

#[test]
fn what_does_not_fail_is_not_shrunk() {
    let holds = bundled("first/one-node", &[]);
    assert!(matches!(shrunk(&holds, 100), Err(ShrinkError::Holds)));
}

/// The planted failure is a handful of events, whatever was around it.
#[test]
#[cfg_attr(debug_assertions, ignore = "slow: use --profile ci")]
fn a_planted_failure_is_found_among_decoys() {
    let found = shrunk(&scenario(7, 500, 5, 3), 600).expect("it fails");
    assert_eq!((found.before.faults, found.after.faults), (6, 1), "{}", found.scenario);
    // The store reports the loss, so one write shows it without a read.
    assert_eq!(found.after.operations, 1, "{}", found.scenario);
    assert_eq!(found.after.clients, 1);
    assert!(found.irrelevant.iter().any(|what| what.to_string() == "5 of 6 faults"), "{:?}", found.irrelevant);
}

#[test]
#[cfg_attr(debug_assertions, ignore = "slow: use --profile ci")]
fn points_that_do_not_matter_are_switched_off() {
    let text = json!({
        "version": 1, "title": "Refused", "duration": "500ms",
        "services": { "store": { "single": {} } },
        "clients": { "a": { "calls": "store", "arrivals": { "poisson": "60/s" }, "operations": { "write": 1 }, "attempts": 1 } },
        "maybe": { "single.refuse_write": 1, "single.hold_answers": { "ratio": 1, "may_miss": true } },
        "hypothesis": { "always": [{ "availability": { "at_least": "50%" } }] }
    });
    let found = shrunk(&read(&text), 400).expect("it fails");
    let left = found.scenario["maybe"].as_object().expect("an object").keys().collect::<Vec<_>>();
    assert_eq!(left, ["single.refuse_write"], "{:#}", found.scenario);
}

/// A register without write-back fails only when messages overtake each other. What is left names these messages, on a network
/// that is otherwise the same for all.
#[test]
#[cfg_attr(debug_assertions, ignore = "slow: use --profile ci")]
fn messages_that_matter_are_named() {
    let text = json!({
        "version": 1, "title": "Overtaking", "duration": "400ms",
        "network": { "latency": { "exponential": { "mean": "20ms" } } },
        "services": { "store": { "majority_register": { "replicas": 3, "without": ["read_write_back"] } } },
        "clients": { "a": { "calls": "store", "arrivals": { "poisson": "75/s" }, "operations": { "read": 2, "write": 1 } } },
        "hypothesis": { "always": ["linearizable"] }
    });
    let mut scenario = read(&text);
    scenario.seed = (0..300).find(|&seed| Failure::of_run(&run(&scenario, seed)).is_some()).expect("some seed fails");
    let found = shrunk(&scenario, 1_000).expect("it fails");
    assert!(found.before.operations >= 20 && found.after.operations <= 4, "{:#}", found.scenario);
    assert!((1..=8).contains(&found.after.messages), "{:#}", found.scenario);
    assert!(found.scenario["network"]["latency"].is_string(), "{:#}", found.scenario["network"]);
    assert!(
        found.irrelevant.iter().any(|what| what.to_string() == "the distribution of latency"),
        "{:?}",
        found.irrelevant
    );
}

/// A register that goes back in time under a long load needs three operations: a write, a read that finds it, a read that does not.
#[test]
#[cfg_attr(debug_assertions, ignore = "slow: use --profile ci")]
fn a_register_that_goes_back_in_time_does_so_in_three_operations() {
    let original = bundled("first/read-write-back", &[]);
    let found = shrunk(&original, BUDGET).expect("it fails");
    assert!(found.before.operations > 2_000 && !found.is_exhausted, "{} runs", found.runs);
    assert_eq!((found.after.faults, found.after.operations), (0, 3), "{:#}", found.scenario);
}

/// Transactions that are half lost contradict each other in many ways, and which of them a checker names depends on what else there
/// was. One transaction is enough for all.
#[test]
#[cfg_attr(debug_assertions, ignore = "slow: use --profile ci")]
fn a_failure_is_the_same_whatever_shows_it() {
    let crash = |number: u64| {
        json!({ "id": format!("power-{number}"), "crash": { "where": [format!("store-{number}")], "at": format!("{}ms", 500 + 500 * number),
            "for": "150ms", "silent": true, "disk_keeps": "nothing" } })
    };
    let text = json!({
        "version": 1, "title": "Halves", "duration": "2s", "final_reads": true,
        "network": { "latency": { "lognormal": { "median": "2ms", "p99": "10ms" } } },
        "services": { "store": {
            "transactional": { "replicas": 3, "isolation": "snapshot", "without": ["durable_decision"] }, "host": { "disk": { "sync": "20ms" } } } },
        "clients": { "accounts": { "calls": "store", "arrivals": { "poisson": "200/s" }, "operations": { "transaction": 1 }, "attempts": 5,
            "transactions": { "at_least": 2, "at_most": 4, "reads": 0.4, "objects": "lists" }, "keys": { "uniform": { "count": 30 } } } },
        "faults": (0..3).map(crash).collect::<Vec<_>>(),
        "hypothesis": { "always": [{ "isolation": { "at_least": "strong_snapshot_isolation" } }] }
    });
    let mut original = read(&text);
    let mut kinds = BTreeSet::new();
    for seed in 0..4 {
        original.seed = seed;
        kinds.insert(Failure::of_run(&run(&original, seed)).expect("it fails").anomaly);
        let found = shrunk(&original, BUDGET).expect("it fails");
        assert!(found.after.faults == 1 && found.after.operations <= 2, "seed {seed}: {:#}", found.scenario);
    }
    assert!(kinds.len() > 1, "only {kinds:?}");
}

/// What fails by chance alone, one run in three, needs neither a fault nor more than one operation: other seeds show it.
#[test]
#[cfg_attr(debug_assertions, ignore = "slow: use --profile ci")]
fn other_seeds_are_tried_for_a_smaller_scenario() {
    let mut original = scenario(7, 500, 3, 2);
    let fails = |run: &Run| run.digest().value().is_multiple_of(3) && !run.history().operations.is_empty();
    let judge = |run: &Run| fails(run).then(|| Failure::of_safety("chance"));
    original.seed = (0..100).find(|&seed| fails(&run(&original, seed))).expect("some seed fails");
    let registry = Registry::standard();
    let shrinking = Shrinking { judge: &judge, ..Shrinking::new(&registry, 1_000) };
    let found = shrinking.shrink(&original, original.seed).expect("it fails");
    assert_eq!((found.after.faults, found.after.operations, found.after.clients), (0, 1, 1), "{:#}", found.scenario);
}

/// Neither of two pauses is long enough to keep a request waiting for so long. One in place of both is.
#[test]
#[cfg_attr(debug_assertions, ignore = "slow: use --profile ci")]
fn faults_that_follow_each_other_become_one() {
    let pause = |id: &str, at: &str| json!({ "id": id, "pause": { "where": ["store-0"], "at": at, "for": "300ms" } });
    let text = json!({
        "version": 1, "title": "Two pauses", "duration": "1s",
        "services": { "store": { "single": {} } },
        "clients": { "a": { "calls": "store", "operations": {
            "script": [{ "number": 1, "session": 0, "at": "310ms", "write": { "key": 0, "value": 1 } }] } } },
        "faults": [pause("one", "300ms"), pause("two", "600ms")],
        "hypothesis": { "always": [{ "latency": { "quantile": 1, "at_most": "400ms" } }] }
    });
    let found = shrunk(&read(&text), 1_000).expect("it fails");
    assert_eq!((found.before.faults, found.after.faults), (2, 1), "{:#}", found.scenario);
}

/// Whatever it is that fails, shrinking ends: nothing is kept that is not less. Here a run fails if it is long enough, has enough
/// operations, and is lucky.
#[test]
#[ignore = "long searches: use .ci/run full"]
fn shrinking_ends_whatever_fails() {
    const ENDLESS: u64 = 200_000;
    let mut runner = TestRunner::deterministic();
    for (number, family) in (0..24).zip(FAMILIES.iter().cycle()) {
        let text = small(family).new_tree(&mut runner).expect("a scenario").current();
        let original = read(&text);
        let (luck, operations) = (number % 3, number / 3);
        let fails = |run: &Run| {
            let is_lucky = luck == 0 || !run.digest().value().is_multiple_of(luck + 1);
            run.history().operations.len() as u64 >= operations && is_lucky
        };
        let failure = || Failure { check: "own".into(), service: None, class: "safety".into(), anomaly: None };
        let judge = |run: &Run| fails(run).then(failure);
        let asked = Cell::new(0);
        let is_over = || asked.replace(asked.get() + 1) > ENDLESS;
        let registry = Registry::standard();
        let shrinking = Shrinking { judge: &judge, is_over: &is_over, ..Shrinking::new(&registry, u64::MAX) };
        match shrinking.shrink(&original, original.seed) {
            // Luck does not last if the resolved scenario is another one.
            Err(ShrinkError::Holds | ShrinkError::NotReplayed) => {}
            found => {
                let found = found.unwrap_or_else(|error| panic!("{error}: {text:#}"));
                assert!(!found.is_exhausted, "after {} runs of {text:#}", found.runs);
                assert!(luck > 0 || found.after.operations as u64 == operations, "{:#}", found.scenario);
            }
        }
    }
}

/// When time is up no scenario is made any more, however many could be.
#[test]
#[cfg_attr(debug_assertions, ignore = "slow: use --profile ci")]
fn nothing_is_tried_when_time_is_up() {
    let original = scenario(7, 500, 5, 3);
    let registry = Registry::standard();
    for least in [0, 1, 10, 20] {
        let (runs, late) = (Cell::new(0), Cell::new(0));
        let is_over = || {
            let is_over = runs.get() >= least;
            late.set(late.get() + u64::from(is_over));
            is_over
        };
        let watch = |made, _| runs.set(made);
        let shrinking = Shrinking { is_over: &is_over, watch: &watch, ..Shrinking::new(&registry, BUDGET) };
        let found = shrinking.shrink(&original, original.seed).expect("it fails");
        assert!(found.is_exhausted && found.runs <= least + 3, "{} runs, {least} were wanted", found.runs);
        assert!(late.get() <= 100, "asked {} times after the end", late.get());
        assert_eq!(
            Failure::of_run(&run(&read(&found.scenario), found.scenario["seed"].as_u64().expect("a seed"))),
            Some(found.failure)
        );
    }
}

/// A run that would take for ever is given up, and what was found before is the answer.
#[test]
#[cfg_attr(debug_assertions, ignore = "slow: use --profile ci")]
fn a_search_is_cancelled_in_the_midst_of_a_run() {
    static CANCELLED: AtomicBool = AtomicBool::new(false);
    let original = scenario(7, 500, 5, 3).cancelled_by(&CANCELLED);
    let watch = |runs, _| CANCELLED.store(runs >= 20, Ordering::Relaxed);
    let registry = Registry::standard();
    let shrinking = Shrinking { watch: &watch, ..Shrinking::new(&registry, BUDGET) };
    let found = shrinking.shrink(&original, original.seed).expect("it fails");
    assert!(found.is_exhausted && found.runs <= 22, "{} runs", found.runs);
    assert!(found.after.operations < found.before.operations, "{} after {}", found.after, found.before);
    // Now its first run is none.
    assert!(matches!(shrinking.shrink(&original, original.seed), Err(ShrinkError::Run(RunError::Cancelled))));
}

/// With its trace a run keeps what was sent: every message that the census counts, but for those that nodes send themselves.
#[test]
fn every_message_is_logged_with_a_trace() {
    let scenario = scenario(7, 500, 2, 2);
    let run = |keep_trace| scenario.run(RunOptions { seed: 7, keep_trace }).expect("a run");
    let (counted, kept) = (run(false), run(true));
    assert_eq!(counted.digest().value(), kept.digest().value());
    assert!(counted.records.messages.is_empty());
    assert_eq!(kept.records.messages.len() as u64, kept.census.sent);
    let requests = kept.records.messages.iter().filter(|message| message.kind == "request").count();
    assert!(requests >= kept.history().operations.len());
}

/// A failure is one of its service: the other goes, and the failure does not become one of it.
#[test]
#[cfg_attr(debug_assertions, ignore = "slow: use --profile ci")]
fn of_several_services_the_one_that_fails_is_left() {
    let store = json!({ "single": { "sync": "never", "without": ["sync_before_ack"] } });
    let power = |id: &str, whom: &str, at: &str| json!({ "id": id, "restart": { "where": [whom], "at": at, "disk_keeps": "nothing" } });
    let client = |calls: &str| json!({ "calls": calls, "arrivals": { "poisson": "40/s" }, "operations": { "read": 1, "write": 1 } });
    let text = json!({
        "version": 1, "title": "Two services that forget", "duration": "1s",
        "services": { "cart": store, "stock": store },
        "clients": { "a": client("stock"), "b": client("cart") },
        "faults": [power("early", "stock-0", "500ms"), power("late", "cart-0", "600ms")],
        "hypothesis": { "always": ["linearizable"] }
    });
    let mut original = read(&text);
    let fails = |seed: &u64| Failure::of_run(&run(&original, *seed)).is_some();
    original.seed = (0..100).find(fails).expect("some seed fails");
    let found = shrunk(&original, 1_000).expect("it fails");
    let named = Failure::of_run(&run(&original, original.seed)).expect("it fails");
    let service = named.service.clone().expect("several services are called");
    assert_eq!(named.to_string(), format!("safety by linearizable:{service} (no order)"));
    assert_eq!(found.failure, Failure { service: None, ..named });
    let left = found.scenario["services"].as_object().expect("services").keys().collect::<Vec<_>>();
    assert_eq!(left, [&service], "{:#}", found.scenario);
    assert_eq!((found.after.faults, found.after.operations, found.after.clients), (1, 2, 1), "{:#}", found.scenario);
}

/// The replica that an operation asks is left out where it does not matter, and stays where it does: here it is what fails.
#[test]
#[cfg_attr(debug_assertions, ignore = "slow: use --profile ci")]
fn contacts_are_left_out_unless_they_matter() {
    let operation = |number: u64, asks: &str| json!({ "number": number, "session": 0, "at": format!("{}ms", 100 * number), "asks": asks, "write": { "key": 0, "value": number } });
    let text = |isolated: &str, asks: [&str; 3]| {
        let script: Vec<_> = (1..).zip(asks).map(|(number, asks)| operation(number, asks)).collect();
        json!({
            "version": 1, "title": "Contacts", "duration": "1s",
            "services": { "store": { "majority_register": { "replicas": 3 } } },
            "clients": { "a": { "calls": "store", "timeout": "300ms", "operations": { "script": script } } },
            "faults": [{ "id": "cut", "partition": { "groups": [[isolated], "rest"], "at": "50ms", "for": "900ms" } }],
            "hypothesis": { "always": [{ "availability": { "at_least": "100%" } }] }
        })
    };
    let check = |isolated: &str, asks: [&str; 3], expected: Value| {
        let found = shrunk(&read(&text(isolated, asks)), 1_000).expect("it fails");
        let script = &found.scenario["clients"]["a"]["operations"]["script"];
        assert_eq!(found.after.operations, 1, "{:#}", found.scenario);
        assert_eq!(script[0]["asks"], expected, "{:#}", found.scenario);
    };
    check("store-2", ["store-1", "store-2", "store-1"], json!("store-2"));
    check("store-0", ["store-1", "store-1", "store-0"], Value::Null);
}

/// A scenario to be made smaller: half a second of load on one or two services, and faults of which most do not matter.
fn small(family: &'static Family) -> impl Strategy<Value = Value> {
    let fault = (0..family.faults.len(), 20u64..400, 20u64..250, 1u64..8);
    (0u64..10_000, 1usize..=2, prop::collection::vec(fault, 1..=4)).prop_map(move |(seed, clients, faults)| {
        let services: Value = serde_json::from_str(family.services).expect("JSON");
        let called: Vec<_> = services.as_object().expect("services").keys().cloned().collect();
        let clients = clients.max(called.len());
        let client = |number: usize| {
            let client = json!({ "calls": called[number % called.len()], "arrivals": { "poisson": "60/s" },
                "operations": { "read": 1, "write": 1 }, "keys": { "uniform": { "count": 2 } }, "timeout": "200ms",
                "attempt_timeout": "50ms" });
            (format!("client{number}"), client)
        };
        let fault = |(number, (which, at, lasts, nth)): (usize, (usize, u64, u64, u64))| {
            let fault = family.faults[which].replace("AT", &format!("{at}ms")).replace("FOR", &format!("{lasts}ms"));
            let fault: Value = serde_json::from_str(&fault.replace("NTH", &nth.to_string())).expect("JSON");
            let (kind, settings) = fault.as_object().and_then(|fault| fault.iter().next()).expect("a family");
            json!({ "id": format!("fault-{number}"), kind: settings, "may_miss": true })
        };
        json!({
            "version": 1, "title": "Small", "seed": seed, "duration": "500ms", "settle": "500ms",
            "network": { "latency": { "exponential": { "mean": "3ms" } } },
            "services": services,
            "clients": (0..clients).map(client).collect::<serde_json::Map<_, _>>(),
            "faults": faults.into_iter().enumerate().map(fault).collect::<Vec<_>>(),
            "hypothesis": serde_json::from_str::<Value>(family.hypothesis).expect("JSON"),
        })
    })
}

/// A planted failure: services that lack a safeguard, and the faults that may bring it about.
struct Family {
    services: &'static str,
    faults: &'static [&'static str],
    hypothesis: &'static str,
}

const SAFE: &str = r#"{ "always": ["linearizable", { "lost_writes": { "at_most": 0 } }] }"#;
const PARTITION: &str =
    r#"{ "partition": { "groups": [{ "one": { "of": "store" } }, "rest"], "at": "AT", "for": "FOR" } }"#;
const RESTART: &str =
    r#"{ "restart": { "where": { "one": { "of": "store" } }, "at": "AT", "disk_keeps": "nothing" } }"#;
const PAUSE: &str = r#"{ "pause": { "where": { "one": { "of": "store" } }, "at": "AT", "for": "FOR" } }"#;
const LOSS: &str = r#"{ "loss": { "share": "20%", "at": "AT", "for": "FOR" } }"#;
const DROP: &str =
    r#"{ "message": { "from": "client0", "to": "store-0", "kind": "request", "nth": NTH, "drop": true } }"#;
const COPY: &str =
    r#"{ "message": { "from": "client0", "to": "store-0", "kind": "request", "nth": NTH, "duplicate": "FOR" } }"#;

const FAMILIES: [Family; 4] = [
    Family {
        services: r#"{ "store": { "single": { "sync": "never", "without": ["sync_before_ack"] } } }"#,
        faults: &[RESTART, PAUSE, LOSS, DROP, COPY],
        hypothesis: SAFE,
    },
    Family {
        services: r#"{ "store": { "majority_register": { "replicas": 3, "without": ["quorum_query"] } } }"#,
        faults: &[PARTITION, PAUSE, LOSS, DROP],
        hypothesis: SAFE,
    },
    Family {
        services: r#"{ "store": { "raft": { "replicas": 3, "without": ["persist_log"] } } }"#,
        faults: &[PARTITION, RESTART, PAUSE, LOSS],
        hypothesis: r#"{ "always": ["linearizable", { "lost_writes": { "at_most": 0 } }, "invariants"] }"#,
    },
    Family {
        services: r#"{ "store": { "single": { "sync": "never", "without": ["sync_before_ack"] } },
            "other": { "majority_register": { "replicas": 3 } } }"#,
        faults: &[RESTART, PAUSE, LOSS],
        hypothesis: SAFE,
    },
];

/// The failures that are shrunk of each family, and the most scenarios that are drawn for them.
const FAILURES: usize = 2;
const DRAWN: usize = 200;
const BUDGET: u64 = 2_000;

/// What is left fails alike, alone, is no larger, and cannot be shrunk again.
fn check_soundness(family: &'static Family) {
    let mut runner = TestRunner::deterministic();
    let mut failed = 0;
    for _ in 0..DRAWN {
        let text = small(family).new_tree(&mut runner).expect("a scenario").current();
        let original = read(&text);
        let failure = Failure::of_run(&run(&original, original.seed));
        let found = match shrunk(&original, BUDGET) {
            Err(ShrinkError::Holds) => {
                assert_eq!(failure, None, "{text:#}");
                continue;
            }
            found => found.unwrap_or_else(|error| panic!("{error}: {text:#}")),
        };
        let failure = failure.expect("it fails");
        failed += 1;
        let Shrunk { scenario, before, after, .. } = &found;
        // It names its service only where others are called, too.
        let service = found.failure.service.clone();
        assert!(service.is_none() || service == failure.service, "{scenario:#}");
        assert_eq!(found.failure, Failure { service, ..failure }, "{scenario:#}");
        assert!(!found.is_exhausted, "{} runs are enough for {text:#}", found.runs);
        assert!(after.faults <= before.faults && after.operations <= before.operations, "{scenario:#}");
        assert!(after.clients <= before.clients && after.replicas <= before.replicas, "{scenario:#}");
        assert!(after.messages <= 8, "{scenario:#}");
        // It stands alone.
        let left = read(scenario);
        let again = run(&left, left.seed);
        assert_eq!(Failure::of_run(&again).as_ref(), Some(&found.failure), "{scenario:#}");
        assert_eq!(again.digest().value(), found.run.digest().value(), "{scenario:#}");
        // And it is stable.
        let again = shrunk(&left, BUDGET).expect("it fails");
        assert!(!again.is_exhausted, "{scenario:#}");
        assert_eq!(again.after, *after, "{scenario:#}\n{:#}", again.scenario);
        if failed == FAILURES {
            return;
        }
    }
    panic!("only {failed} of {DRAWN} scenarios fail: {}", family.services);
}

#[test]
#[cfg_attr(debug_assertions, ignore = "slow: use --profile ci")]
fn shrinking_is_sound_for_every_family() {
    in_parallel(&FAMILIES.each_ref(), |&family| check_soundness(family));
}

/// Without the outage, two requests before the first election fail the expectation too, but for another reason.
#[test]
#[cfg_attr(debug_assertions, ignore = "slow: use --profile ci")]
fn the_cause_of_a_failure_stays() {
    let scenario = read(&json!({
        "version": 1, "title": "An outage", "duration": "6s",
        "services": { "store": { "raft": {} }, "api": { "handler": { "steps": [{ "call": "store" }] } } },
        "clients": { "users": { "calls": "api", "arrivals": { "poisson": "50/s" }, "operations": { "read": 1, "write": 1 }, "guards": [] } },
        "faults": [{ "id": "outage", "crash": { "where": { "all": { "of": "store" } }, "at": "2s", "for": "2s" } }],
        "hypothesis": { "always": [{ "availability": { "at_least": "90%" } }] }
    }));
    let small = read(&shrunk(&scenario, 400).expect("it fails").scenario);
    assert_says(&run(&small, small.seed).checks[0].explanation, &["down: the fault \"outage\" (crash)"]);
}

#[test]
#[cfg_attr(debug_assertions, ignore = "slow: use --profile ci")]
fn a_full_service_is_shown_with_few_requests_and_keeps_the_fault_that_filled_it() {
    let api =
        json!({ "max_concurrent": 100, "max_waiting": 0, "deadlines": "ignore", "steps": [{ "call": "store" }] });
    let scenario = read(&json!({
        "version": 1, "title": "A stalled store", "duration": "5s", "services": { "store": { "single": {} }, "api": { "handler": api } },
        "clients": { "users": { "calls": "api", "arrivals": { "poisson": "100/s" }, "operations": { "read": 1 }, "guards": [] } },
        "faults": [{ "id": "stall", "pause": { "where": ["store-0"], "at": "1s", "for": "4s" } }],
        "hypothesis": { "always": [{ "availability": { "at_least": "90%" } }] }
    }));
    let small = shrunk(&scenario, 400).expect("it fails");
    assert!(small.after.operations < 20 && small.after.faults == 1, "{}", small.after);
    assert_says(&small.run.checks[0].explanation, &["which was full", "\"stall\" (pause)"]);
}

/// The faults that are left when a run of `api` with these faults is shrunk for an expectation, and the operations.
fn left_of(faults: Value, expectation: Value) -> (Vec<String>, usize) {
    let scenario = read(&json!({
        "version": 1, "title": "Two faults", "duration": "4s", "faults": faults, "hypothesis": { "always": [expectation] },
        "services": { "db": { "single": {} }, "api": { "handler": { "steps": [{ "work": "5ms" }, { "call": "db" }] } } },
        "clients": { "u": { "calls": "api", "arrivals": { "constant": "100/s" }, "operations": { "read": 1 }, "timeout": "5s" } },
    }));
    let small = shrunk(&scenario, 60).expect("it fails");
    (small.run.faults.iter().map(|fault| fault.id.clone()).collect(), small.after.operations)
}

#[test]
#[cfg_attr(debug_assertions, ignore = "slow: use --profile ci")]
fn an_earlier_and_smaller_fault_does_not_replace_the_cause() {
    let pause = json!({ "id": "pause", "pause": { "where": ["api-0"], "at": "500ms", "for": "150ms" } });
    let links = json!({ "from": ["api-0"], "to": ["db-0"] });
    let late = json!({ "id": "link", "latency": { "links": links, "add": "100ms", "at": "2s", "for": "2s" } });
    let latency = json!({ "latency": { "quantile": 0.9, "at_most": "50ms" } });
    assert_eq!(left_of(json!([pause, late]), latency).0, ["link"]);
    let slow = json!({ "id": "slow", "slow": { "where": ["api-0"], "cpu": 4, "at": "2s", "for": "1s" } });
    assert_eq!(left_of(json!([pause, slow]), json!({ "of": "api", "waited": { "at_most": "100ms" } })).0, ["slow"]);
}

#[test]
#[cfg_attr(debug_assertions, ignore = "slow: use --profile ci")]
fn a_lower_bound_on_a_figure_keeps_its_load_and_its_fault() {
    let crash = json!({ "id": "crash", "crash": { "where": ["api-0"], "at": "1s", "for": "1s" } });
    let answers = json!({ "figure": { "name": "ok", "at_least": 390 } });
    assert_eq!(left_of(json!([crash]), answers), (vec!["crash".to_owned()], 400));
}

#[test]
#[cfg_attr(debug_assertions, ignore = "slow: use --profile ci")]
fn a_figure_that_needs_a_fault_is_not_shrunk_to_a_cold_start_or_a_missing_worker() {
    let check = |services: Value, operation: &str, fault: Value, expectation: Value| {
        let scenario = read(&json!({
            "version": 1, "title": "A fault", "duration": "4s", "services": services, "faults": [fault],
            "clients": { "u": { "calls": "api", "arrivals": { "constant": "20/s" }, "operations": { operation: 1 }, "keys": { "uniform": { "count": 4 } } } },
            "hypothesis": { "always": [expectation] },
        }));
        let mut small = shrunk(&scenario, 100).expect("it fails").scenario;
        assert_eq!(small["services"].as_object().map(|it| it.len()), Some(2), "{small}");
        small["faults"] = json!([]);
        let healthy = read(&small);
        assert!(!matches!(run(&healthy, healthy.seed).verdict, Verdict::Refuted(_)), "{small}");
    };
    // Four misses of 80 reads hold, and eight do not.
    check(
        json!({ "db": { "single": {} }, "api": { "cache": { "of": "db", "ttl": "1h" } } }),
        "read",
        json!({ "restart": { "where": ["api-0"], "at": "2010ms", "after": "1ms" } }),
        json!({ "of": "api", "hits": { "at_least": "93%" } }),
    );
    check(
        json!({ "api": { "queue": {} }, "w": { "handler": { "from": "api", "steps": [{ "work": "1ms" }] } } }),
        "write",
        json!({ "pause": { "where": ["w-0"], "at": "2s", "for": "1s" } }),
        json!({ "of": "api", "waiting": { "at_most": 5 } }),
    );
}
