//! A user's own expectation works in scenario files, the schema, reports, sweeps and shrinking.

use partita::check::{Class, Expectation, Phase, Verdict};
use partita::scenario::input::count;
use partita::scenario::{Assessment, Judge, Observations, Registry, Scenario};
use serde_json::{Value, json};

use crate::support::{self, run, run_in_process, scratch, scratch_json};

struct FailuresInARow {
    at_most: usize,
}

impl Judge for FailuresInARow {
    fn expected(&self) -> String {
        format!("at most {} failures in a row", self.at_most)
    }

    fn judge(&self, seen: &Observations<'_>) -> Assessment {
        let operations: Vec<_> = seen.operations().collect();
        if operations.len() <= self.at_most {
            return Assessment::inconclusive("too few operations", "Even a total outage would pass.");
        }
        let rows = operations.split(|(_, operation)| operation.outcome.is_answered());
        let longest = rows.max_by_key(|row| row.len()).unwrap_or_default();
        let observed = format!("{} in a row", longest.len());
        let explanation = format!("The longest series of failures had {} operations.", longest.len());
        if longest.len() <= self.at_most {
            return Assessment::holds(observed, explanation);
        }
        Assessment::refuted(Class::Availability, observed, explanation)
            .with_operations(longest.iter().map(|(index, _)| *index))
    }
}

fn registry() -> Registry {
    Registry::standard().with_expectation("failures_in_a_row", "The longest series of failures.", |fields| {
        let at_most = fields.optional("at_most", "The largest number.", count(0..=1_000_u32), 0);
        Some(FailuresInARow { at_most: at_most? as usize })
    })
}

/// Two clients read every 100 ms, each from its own store. That of `b` is down for five of its reads.
fn file(hypothesis: Value) -> Value {
    let reads = |store: &str| {
        let read =
            |number: u64| json!({ "number": number, "at": format!("{}ms", 50 + 100 * number), "read": { "key": 0 } });
        json!({ "calls": store, "attempts": 1, "timeout": "20ms", "operations": { "script": (0..20).map(read).collect::<Vec<_>>() } })
    };
    json!({
        "version": 1, "title": "An outage", "duration": "2s", "network": { "latency": "1ms" },
        "services": { "one": { "single": {} }, "two": { "single": {} } },
        "clients": { "a": reads("one"), "b": reads("two") },
        "faults": [{ "crash": { "where": ["two-0"], "at": "1s", "for": "500ms" } }],
        "hypothesis": hypothesis,
    })
}

fn limit(of: &str, at_most: u32) -> Value {
    json!({ "of": of, "failures_in_a_row": { "at_most": at_most } })
}

fn scenario(hypothesis: Value, registry: &Registry) -> Scenario {
    support::read_with(&file(hypothesis), registry)
}

const REFUTED: Verdict = Verdict::Refuted(Class::Availability);

#[test]
fn it_is_judged_for_its_subject_and_phase() {
    let hypothesis = json!({
        "before": [limit("b", 0)],
        "during": [limit("b", 4), limit("b", 5)],
        "after": { "hold": ["failures_in_a_row"] },
        "always": [limit("a", 0), limit("two", 4), limit("two", 5)],
    });
    let run = run(&scenario(hypothesis, &registry()), 1);
    let verdicts: Vec<_> = run.checks.iter().map(|check| check.verdict).collect();
    let holds = Verdict::Holds;
    assert_eq!(verdicts, [holds, REFUTED, Verdict::Inconclusive, holds, holds, REFUTED, holds]);
    for (check, name) in [(&run.checks[1], "failures_in_a_row:b"), (&run.checks[5], "failures_in_a_row:two")] {
        let operations = check.operations.iter().map(|&index| &run.history().operations[index]);
        let due: Vec<_> = operations.map(|it| (it.client, it.intended.as_nanos() / 1_000_000)).collect();
        assert_eq!((&*check.name, due), (name, [1_050, 1_150, 1_250, 1_350, 1_450].map(|at| (1, at)).to_vec()));
    }
}

#[test]
fn the_public_list_of_expectations_can_still_be_changed() {
    let mut scenario =
        scenario(json!({ "always": [{ "availability": { "at_least": "50%" } }, limit("a", 0)] }), &registry());
    scenario.hypothesis.expectations.push((Phase::Always, Expectation::Availability { at_least: 900_000_000 }));
    let verdicts: Vec<_> = run(&scenario, 1).checks.iter().map(|check| check.verdict).collect();
    // 35 of 40 reads are answered.
    assert_eq!(verdicts, [Verdict::Holds, Verdict::Holds, REFUTED]);
}

#[test]
fn it_replaces_a_built_in_expectation_of_its_name() {
    let registry =
        Registry::standard().with_expectation("availability", "Mine.", |_| Some(FailuresInARow { at_most: 9 }));
    let run = run(&scenario(json!({ "always": ["availability"] }), &registry), 1);
    assert_eq!(run.checks[0].expected, "at most 9 failures in a row");
}

#[test]
#[should_panic(expected = "an expectation cannot be called \"of\"")]
fn it_cannot_have_the_name_of_a_common_field() {
    let _ = Registry::new().with_expectation("of", "", |_| Some(FailuresInARow { at_most: 0 }));
}

#[test]
#[cfg_attr(debug_assertions, ignore = "slow: use --profile ci")]
fn every_command_knows_it() {
    let path =
        scratch_json("own-expectation/outage.json", &file(json!({ "always": [limit("a", 0), limit("b", 2)] })));
    let [small, page] =
        ["small.json", "run.html"].map(|name| scratch("own-expectation").join(name).display().to_string());
    let check = |arguments: &[&str], code: u8, says: &str| {
        let (found, stdout, stderr) = run_in_process(&registry(), arguments);
        assert!(found == code && stdout.contains(says), "{arguments:?} ends with {found}:\n{stdout}{stderr}");
    };
    check(&["schema"], 0, "The longest series of failures.");
    check(&["schema", "--markdown"], 0, "`failures_in_a_row`");
    check(&["run", &path, "--report", &page], 1, "The longest series of failures had 5 operations.");
    assert!(std::fs::read_to_string(&page).expect("a page").contains("at most 2 failures in a row"));
    check(&["run", &path], 1, "It holds without \"crash-1\".");
    check(&["run", &path, "--format", "json"], 1, "failures_in_a_row:b");
    check(&["sweep", &path, "--seeds", "0..3"], 1, "failures_in_a_row:b");
    let (_, stdout, stderr) = run_in_process(&registry(), &["shrink", &path, "--out", &small]);
    assert!(stdout.contains("failures_in_a_row"), "{stdout}{stderr}");
    // Three failures are the fewest that refute it.
    check(&["run", &small], 1, "The longest series of failures had 3 operations.");
}
