//! Explanations of refused availability and latency: each begins with the cause that the run shows.

use partita::check::Verdict;
use partita::scenario::{Document, Registry, RunOptions, Scenario};

/// What the first refuted expectation of a bundled scenario is explained by.
fn explanation(name: &str) -> String {
    let path = format!("{}/scenarios/{name}.json", env!("CARGO_MANIFEST_DIR"));
    let document = Document::parse(name, &std::fs::read(path).expect("a bundled scenario")).expect("JSON");
    let scenario = Scenario::read(&document, &Registry::standard()).unwrap_or_else(|problems| panic!("{problems}"));
    let run = scenario.run(RunOptions { seed: scenario.seed, keep_trace: false }).expect("a run");
    let refuted = run.checks.into_iter().find(|check| matches!(check.verdict, Verdict::Refuted(_)));
    refuted.unwrap_or_else(|| panic!("{name} is refuted")).explanation
}

#[test]
#[cfg_attr(debug_assertions, ignore = "needs --profile ci")]
fn a_refusal_is_explained_by_its_cause() {
    let check = |name: &str, cause: &str| {
        let found = explanation(name);
        assert!(found.starts_with(cause), "{name}: expected {cause:?} at the start of {found:?}");
    };
    // Who was down, cut off, or stood still.
    check(
        "patterns/database-down",
        "All 206 unanswered requests were sent to orders-0, orders-1 and orders-2, which were down: the fault \"down\" (crash).",
    );
    check(
        "fallacies/5-topology",
        "All 61 unanswered requests waited for store-0, out of reach: the fault \"moved\" (stale_name).",
    );
    check(
        "patterns/sick-replica",
        "All 1002 unanswered requests waited for stock-2, which stalled: the fault \"sick\" (pause).",
    );
    // How long there was no leader.
    check(
        "chaos/a-fifth-of-the-nodes",
        "All 25 unanswered requests found no leader: \"store\" had none for 177.676392ms from 20s, due to the fault \"fifth\" (crash).",
    );
    // What got lost or broke.
    check(
        "fallacies/1-reliable",
        "All 72 unanswered requests waited for store-0, store-1 and store-2 while the fault \"rain\" (loss) lost 247 messages.",
    );
    check(
        "patterns/five-in-series",
        "All 293 unanswered requests lost the connection to one of 5 nodes due to the fault \"errors\" (connections).",
    );
    // Who refused, and what for.
    check(
        "patterns/no-bulkhead",
        "All 686 unanswered requests were turned away by shop-0, which was full of requests that waited for \"ledger\", where the fault \"slow\" (pause) was active.",
    );
    check(
        "patterns/breaker-over-shards",
        "1979 of 1997 unanswered requests were refused by the circuit breaker of api-0. The 18 failed calls behind it waited for shards-0, which stalled: the fault \"one\" (pause).",
    );
    check(
        "patterns/bulkhead-too-small",
        "All 384 unanswered requests were refused by the bulkhead of shop-0. No call behind it had failed.",
    );
    // Which service was the bottleneck, and whether the overload has outlived its trigger.
    check(
        "patterns/crawler",
        "All 1020 unanswered requests were turned away by api-0, which could not keep up: its cores were busy 99% of the time, and up to 50 requests waited.",
    );
    check(
        "patterns/late-work",
        "All 782 unanswered requests waited for reports-0, which could not keep up: its cores were busy 92% of the time, and up to 261 requests waited. The overload has outlived its trigger: the fault \"busy\" (slow) ended at 9s.",
    );
    check(
        "patterns/slow-tail",
        "All 69 late requests waited for search-0, search-1 and search-2, where nothing queued up: the work itself was too slow.",
    );
    // What is known where no cause is.
    check(
        "fallacies/8-homogeneous",
        "All 667 late requests waited for store-0, store-1 and store-2, where no fault was active.",
    );
}
