//! A steady load of at least 102% of a capacity, with 3,000 requests, never holds unless its excess is refused. A load of 90% holds.
//!
//! Each system serves 100 requests a second, by arithmetic. Its limits are so generous that no run of this length misses them.

use partita_check::Verdict;
use partita_kernel::{Draw, SplitMix64};
use serde_json::{Value as Json, json};

use super::spelt_loads::{SPELLINGS, Spelling, Step, spell};
use super::{cases_of_rows, run};
use crate::support::extended;

/// The services, the settings of the client, and its operation.
type System = (Json, Json, &'static str);

/// A message takes 1 ms, so a call holds its place for 2 ms more than its callee works.
fn systems() -> Vec<System> {
    let handler = |settings: Json| json!({ "handler": settings });
    let waiting = |time: &str| handler(json!({ "steps": [{ "wait": time }] }));
    let reads = |services: Json| (services, json!({}), "read");
    let worker =
        |from: Json, time: &str| handler(json!({ "replicas": 2, "from": from, "steps": [{ "wait": time }] }));
    let unbounded = |places: u32| json!({ "max_concurrent": places, "max_waiting": 1_000_000 });

    vec![
        reads(json!({ "api": handler(json!({ "steps": [{ "work": "10ms" }] })) })),
        reads(
            json!({ "api": { "handler": { "replicas": 3, "steps": [{ "work": "60ms" }] }, "host": { "cores": 2 } } }),
        ),
        reads(json!({ "api": { "primary_replica": { "replicas": 3 }, "host": { "work": { "read": "10ms" } } } })),
        reads(json!({ "api": handler(extended(unbounded(5), &json!({ "steps": [{ "wait": "50ms" }] }))) })),
        reads(
            json!({ "api": handler(json!({ "steps": [{ "call": "inner", "pool": 4 }] })), "inner": waiting("38ms") }),
        ),
        reads(json!({
            "api": handler(json!({ "steps": [{ "call": "inner" }, { "call": "inner" }] })),
            "inner": handler(json!({ "steps": [{ "work": "5ms" }] })),
        })),
        (json!({ "api": waiting("38ms") }), json!({ "guards": [{ "bulkhead": unbounded(4) }] }), "read"),
        (
            json!({ "api": { "queue": {} }, "worker": worker(json!({ "queue": "api", "at_once": 10 }), "198ms") }),
            json!({}),
            "append",
        ),
        (
            json!({ "api": { "topic": { "partitions": 2 } }, "worker": worker(json!({ "topic": "api", "group": "all" }), "20ms") }),
            json!({}),
            "append",
        ),
    ]
}

fn file(
    (services, settings, operation): &System,
    steps: &[Step],
    duration: u64,
    spelling: Spelling,
    seed: u64,
) -> Json {
    let mut client = extended(json!({ "calls": "api", "timeout": "10m" }), settings);
    spell(&mut client, operation, steps, duration, spelling);
    json!({
        "version": 1, "title": "Near the capacity", "seed": seed, "duration": format!("{duration}s"),
        "network": { "latency": "1ms" }, "services": services, "clients": { "app": client },
        "hypothesis": { "always": [{ "availability": { "at_least": "99%" } }] },
    })
}

/// Returns the cases whose verdict is not the expected one. `load` draws the steps of a case and its duration.
fn surprises(load: fn(&mut SplitMix64) -> (Vec<Step>, u64), expected: Verdict) -> (Vec<String>, usize) {
    let systems = systems();
    let cases = cases_of_rows(systems.len() * SPELLINGS.len());
    let mut surprises = Vec::new();
    for case in cases.clone() {
        let system = &systems[case as usize % systems.len()];
        let spelling = SPELLINGS[case as usize / systems.len() % SPELLINGS.len()];
        let (steps, duration) = load(&mut SplitMix64::new(case));

        let run = run(&file(system, &steps, duration, spelling, case));
        if run.verdict != expected {
            let says = &run.checks[0].explanation;
            surprises.push(format!("PARTITA_LAW_CASE={case}: {spelling:?} {steps:?} {}: {says}", system.0));
        }
    }
    (surprises, cases.count())
}

#[test]
#[cfg_attr(debug_assertions, ignore = "slow: use --profile ci")]
fn a_load_above_a_capacity_never_holds() {
    let overload = |draws: &mut SplitMix64| {
        let rate = *draws.pick(&[102.0, 102.0, 105.0, 150.0]).expect("a choice");
        if draws.below(2) == 0 { (vec![(0, rate)], 30) } else { (vec![(0, 20.0), (10, rate)], 40) }
    };
    let (surprises, _) = surprises(overload, Verdict::Inconclusive);
    assert!(surprises.is_empty(), "{}", surprises.join("\n"));
}

#[test]
#[cfg_attr(debug_assertions, ignore = "slow: use --profile ci")]
fn a_load_within_a_capacity_holds_under_all_but_one_seed_in_a_hundred() {
    let sound_load = |draws: &mut SplitMix64| match draws.below(3) {
        0 => (vec![(0, 90.0)], draws.in_range(2..=30)),
        // A schedule ends a burst, or the whole load.
        1 => (vec![(0, 50.0), (5, 150.0), (10, 50.0)], 20),
        _ => (vec![(0, 150.0), (5, 0.0)], 8),
    };
    let (surprises, cases) = surprises(sound_load, Verdict::Holds);
    assert!(surprises.len() <= cases / 100, "{}", surprises.join("\n"));
}

/// Returns six bursts of five seconds. Each is followed by a silence as long.
fn bursts(rate: f64) -> Vec<Step> {
    (0..6).flat_map(|number| [(10 * number, rate), (10 * number + 5, 0.0)]).collect()
}

/// Bursts of 220 requests a second average 110% of the capacity, and bursts of 170 average 85%.
#[test]
#[cfg_attr(debug_assertions, ignore = "slow: use --profile ci")]
fn bursts_that_recur_are_judged_by_their_mean() {
    let (overloads, _) = surprises(|_| (bursts(220.0), 60), Verdict::Inconclusive);
    assert!(overloads.is_empty(), "{}", overloads.join("\n"));

    // A long silence ends the heavier bursts.
    let sound_load =
        |draws: &mut SplitMix64| if draws.below(2) == 0 { (bursts(170.0), 60) } else { (bursts(220.0), 80) };
    let (surprises, cases) = surprises(sound_load, Verdict::Holds);
    assert!(surprises.len() <= cases / 100, "{}", surprises.join("\n"));
}

/// With exponential work, the measured work of 3,000 requests has a standard error of 1.8%.
#[test]
#[cfg_attr(debug_assertions, ignore = "slow: use --profile ci")]
fn random_work_is_told_apart_too() {
    let steps = json!([{ "work": { "exponential": { "mean": "10ms" } } }]);
    let system = (json!({ "api": { "handler": { "steps": steps } } }), json!({}), "read");
    let passes = |rate, duration| {
        let verdict = |seed| run(&file(&system, &[(0, rate)], duration, Spelling::RandomSchedule, seed)).verdict;
        (0..200).filter(|&seed| verdict(seed) == Verdict::Holds).count()
    };

    assert_eq!(passes(102.0, 30), 0);
    for duration in [3, 30] {
        assert!(passes(90.0, duration) >= 198, "{duration} s: {}", passes(90.0, duration));
    }
}

/// A worker that is not at work is in a poll, which waits for the next message.
#[test]
fn a_worker_that_waits_for_even_arrivals_is_not_full() {
    let worker = json!({ "handler": { "from": { "queue": "api", "at_once": 1 }, "steps": [{ "wait": "50ms" }] } });
    let system = (json!({ "api": { "queue": {} }, "worker": worker }), json!({}), "append");
    for rate in [5.0, 10.0, 18.0] {
        assert_eq!(run(&file(&system, &[(0, rate)], 20, Spelling::Schedule, 1)).verdict, Verdict::Holds, "{rate}");
    }
}

/// Of 125 requests a second, 100 are served. They are the newest ones, or else they are later and later.
#[test]
#[cfg_attr(debug_assertions, ignore = "slow: use --profile ci")]
fn an_excess_that_its_callers_abandon_is_a_doubt_only_for_the_backlog() {
    let verdicts = |order: Json| {
        let api =
            extended(json!({ "max_concurrent": 1, "max_waiting": 100_000, "steps": [{ "work": "10ms" }] }), &order);
        let system = (json!({ "api": { "handler": api } }), json!({ "timeout": "500ms" }), "read");
        let mut file = file(&system, &[(0, 125.0)], 30, Spelling::RandomSchedule, 1);
        file["hypothesis"]["always"] =
            json!([{ "availability": { "at_least": "1%" } }, { "waiting": { "at_most": 5_000 } }]);
        Vec::from_iter(run(&file).checks.iter().map(|check| check.verdict))
    };
    assert_eq!(verdicts(json!({ "order": "adaptive_lifo" })), [Verdict::Holds, Verdict::Inconclusive]);
    assert_eq!(verdicts(json!({})), [Verdict::Inconclusive; 2]);
}

/// A third of 150 requests a second is refused.
#[test]
fn an_excess_that_is_refused_is_no_doubt() {
    let api = json!({ "handler": { "max_concurrent": 1, "max_waiting": 10, "steps": [{ "work": "10ms" }] } });
    for spelling in SPELLINGS {
        let mut file = file(&(json!({ "api": api }), json!({}), "read"), &[(0, 150.0)], 4, spelling, 1);
        file["hypothesis"]["always"] =
            json!([{ "availability": { "at_least": "55%" } }, { "waited": { "at_most": "200ms" } }]);
        assert_eq!(run(&file).verdict, Verdict::Holds, "{spelling:?}");
    }
}
