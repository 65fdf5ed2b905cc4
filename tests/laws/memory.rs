//! No optional record decides a result, and no result needs a call that the run has not kept.

use partita::check::{Check, Verdict};
use partita::kernel::Time;
use partita_explore::recheck;
use partita_host::End;
use partita_report::{TraceFile, TraceForm};
use partita_scenario::{Needs, Run, Scenario};
use serde_json::json;

use super::cases::for_a_sample;
use super::{expecting, generator, run, traced};
use crate::support::read;

fn assert_same_result(one: &Run, other: &Run, what: &str) {
    let results = |run: &Run| -> Vec<(String, Verdict, String)> {
        run.checks.iter().map(|it: &Check| (it.name.clone(), it.verdict, it.observed.clone())).collect()
    };
    assert_eq!(one.digest().value(), other.digest().value(), "{what}");
    assert_eq!(results(one), results(other), "{what}");
    assert_eq!(one.figures, other.figures, "{what}");
}

fn measured(scenario: &Scenario) -> Run {
    scenario.measure(scenario.seed).expect("a run")
}

/// A traced run keeps every call. Each hypothesis needs other calls.
#[test]
#[ignore = "long searches: use .ci/run full"]
fn results_equal_those_of_a_run_that_keeps_every_call() {
    for_a_sample(4, generator::scenario, |file| {
        let of_callers = expecting(file, json!([{ "availability": { "at_least": "99%" } }]));
        let of_data = expecting(file, json!(["lost_writes", "doubled", "stale_reads"]));

        let mut has_inner_reads = false;
        for file in [file, &of_callers, &of_data] {
            let whole = traced(file);
            assert_same_result(&measured(&read(file)), &whole, &file["hypothesis"].to_string());

            let mut inner =
                whole.records.exchanges.iter().filter(|it| whole.homes[it.caller.0 as usize].service.is_some());
            has_inner_reads |= inner.any(|call| call.asked.0.is_read());
        }
        assert_eq!(run(&of_data).checks, traced(&of_data).checks, "the explanations are the same too");
        has_inner_reads
    });
}

#[test]
#[cfg_attr(debug_assertions, ignore = "slow: use --profile ci")]
fn every_output_has_the_result_of_the_plain_run_under_any_limit() {
    for_a_sample(4, generator::scenario, |file| {
        let free = measured(&read(file));

        // The tightest of these limits leaves room for no record, and the widest for the requests.
        let percent = [102, 130, 200, 600][(free.digest().value() % 4) as usize];
        let mut file = file.clone();
        file["limits"]["memory"] = json!(format!("{}B", 1_000 + free.needed_memory * percent / 100));
        let scenario = read(&file);
        let plain = measured(&scenario);

        let watched = |needs| scenario.run_with(scenario.seed, needs).expect("a run");
        let page = watched(Needs { page: true, ..Needs::CAUSES });
        let from = Some(Time::from_nanos(plain.simulated.as_nanos() / 3));
        let export = watched(Needs { export: true, from, ..Needs::CAUSES });
        let (rechecked, difference) = recheck(&scenario, scenario.seed, false).expect("two runs");

        assert_same_result(&plain, &watched(Needs::CAUSES), "causes");
        assert_same_result(&plain, &page, "a page");
        assert_same_result(&plain, &export, "an export");
        assert_same_result(&plain, &rechecked, "a recheck");
        assert!(difference.is_none());

        let audited = measured(&scenario.clone().audited());
        assert_eq!((audited.verdict, audited.digest().value()), (plain.verdict, plain.digest().value()));

        let is_truncated = (export.trace.records().len() as u64) < export.digest().count();
        let trace = TraceFile::of("law", &export).expect("a trace");
        assert_eq!(TraceForm::Chrome.write(&trace).contains("\"truncated\":{"), is_truncated);
        is_truncated && plain.ended_early != Some(End::MemorySpent)
    });
}
