//! Expectations observe a run, and do not change it.

use partita::check::{Class, Verdict};
use partita::store::Promise;
use serde_json::{Value as Json, json};

use super::generator::STORES;
use super::{expecting, for_all, read, run};

/// The promises of the stores of a file, as expectations.
fn promises(file: &Json) -> Vec<Json> {
    let scenario = read(file);
    let stores =
        scenario.services().filter(|(name, _)| STORES.iter().any(|kind| file["services"][name].get(kind).is_some()));
    let expectations = stores.flat_map(|(name, what)| {
        what.promises().into_iter().filter_map(move |promise| match promise {
            Promise::Linearizable if !super::replication::has_replica_reads(file) => {
                Some(json!({ "of": name, "linearizable": {} }))
            }
            Promise::Durable => Some(json!({ "of": name, "lost_writes": {} })),
            Promise::Convergent if file["heal"] != "nothing" => Some(json!({ "of": name, "convergence": {} })),
            _ => None,
        })
    });
    expectations.collect()
}

/// `liveness` is left out: it makes clients ask once more.
#[test]
#[cfg_attr(debug_assertions, ignore = "slow: use --profile ci")]
fn an_added_expectation_changes_no_digest_and_no_other_check() {
    for_all(|file| {
        let mut all = promises(file);
        all.extend([
            json!({ "availability": { "at_least": "90%" } }),
            json!({ "latency": { "at_most": "200ms" } }),
            json!({ "attempts": { "at_most": 1.5 } }),
            json!({ "busy": { "at_most": "50%" } }),
            json!({ "busy": { "at_most": "50%", "each": false } }),
            json!({ "waiting": { "at_most": 3 } }),
            json!({ "waited": { "at_most": "100ms" } }),
            json!({ "wasted": { "at_most": "5%" } }),
            json!({ "degraded": { "at_most": "5%" } }),
            json!({ "completion_time": { "at_most": "1s" } }),
            json!("lost_writes"),
            json!("stale_reads"),
            json!("invariants"),
        ]);
        let with = |expectations: &[Json]| run(&expecting(file, json!(expectations)));
        let place = file["seed"].as_u64().expect("a seed") as usize % all.len();
        let (one, many) = (with(&all[place..=place]), with(&all));
        assert_eq!(one.digest().value(), many.digest().value());
        assert_eq!(one.figures, many.figures);
        one.checks.iter().for_each(|check| assert!(many.checks.contains(check), "{check:#?}\n{:#?}", many.checks));
        true
    });
}

#[test]
#[cfg_attr(debug_assertions, ignore = "slow: use --profile ci")]
fn final_reads_refute_no_promise_of_a_store() {
    for_all(|file| {
        let mut file = file.clone();
        (file["hypothesis"], file["final_reads"]) = (json!({ "always": promises(&file) }), json!(true));
        let with_reads = run(&file);
        let mut patient = file.clone();
        patient["settle"] = json!("60s");
        file["final_reads"] = json!(false);
        let without = run(&file);

        let is_refuted = |verdict| matches!(verdict, Verdict::Refuted(_));
        let mut services = file["services"].as_object().expect("services").values();
        let has_consumer = services.any(|service| service["handler"].get("from").is_some());
        for (index, (check, before)) in with_reads.checks.iter().zip(&without.checks).enumerate() {
            if is_refuted(check.verdict) && !is_refuted(before.verdict) {
                // Final reads move the end of the run, which may then meet a write from the backlog of a consumer.
                assert!(has_consumer && check.verdict == Verdict::Refuted(Class::Liveness), "{check:#?}");
                assert_eq!(run(&patient).checks[index].verdict, Verdict::Holds, "{check:#?}");
            }
        }
        with_reads.checks.iter().any(|check| check.verdict == Verdict::Holds)
    });
}
