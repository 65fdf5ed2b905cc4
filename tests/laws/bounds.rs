//! The expectation `figure` sees the figures that the run reports.

use partita_check::{Figure, Quantity, Subject};
use serde_json::{Value as Json, json};

use super::{expecting, for_all, run, waits_for_stuck_call};

const DOUBTS_OF_LOAD: [&str; 4] = ["overload", "unsent_load", "idle_end", "cold_cache"];

/// An expectation that the figure is at least its own value plus `excess` smallest units, and without an excess no more than that.
fn bound(figure: &Figure, excess: u64) -> Option<Json> {
    let value = match figure.quantity {
        Quantity::Count(count) => json!(count + excess),
        Quantity::Time(span) => json!(format!("{}ns", span.as_nanos() + excess)),
        Quantity::Share(share) if share < 1_000_000_000 => json!((share + excess) as f64 / 1e9),
        _ => return None,
    };
    let mut expectation = json!({ "figure": { "name": figure.name, "at_least": value } });
    if excess == 0 {
        expectation["figure"]["at_most"] = value;
    }
    match &figure.subject {
        Subject::Run => {}
        Subject::Client(name) | Subject::Service(name) => match name.split_once('/') {
            Some((service, shard)) if matches!(figure.subject, Subject::Service(_)) => {
                (expectation["of"], expectation["shard"]) = (json!(service), json!(shard.parse::<u32>().ok()?))
            }
            Some((client, endpoint)) => {
                (expectation["of"], expectation["endpoint"]) = (json!(client), json!(endpoint))
            }
            None => expectation["of"] = json!(name),
        },
        Subject::ClientDuringFaults(_) => return None,
    }
    Some(expectation)
}

#[test]
#[cfg_attr(debug_assertions, ignore = "slow: use --profile ci")]
fn every_figure_can_be_bounded_exactly() {
    for_all(|file| {
        let with = |expectations: &[Json]| run(&expecting(file, json!(expectations)));
        let first = with(&[json!({ "figure": { "name": "operations", "at_least": 0 } })]);
        let [exact, beyond] =
            [0, 1].map(|excess| first.figures.iter().filter_map(|figure| bound(figure, excess)).collect::<Vec<_>>());
        let second = with(&[&exact[..], &beyond].concat());
        assert_eq!(first.digest().value(), second.digest().value());

        // Only work that outlasts the run can leave a bound undecided, or refute it with a stuck call. `open_work.rs` compares
        // those runs with longer ones.
        let may_have_open_work = second.facts.epilogue_events > 0 || file.to_string().contains("one_message");
        for (place, check) in second.checks[..2 * exact.len()].iter().enumerate() {
            let is_of_service =
                file["services"].get(exact[place % exact.len()]["of"].as_str().unwrap_or_default()).is_some();
            let is_waiting = check.verdict.name() == "inconclusive" || waits_for_stuck_call(check);

            // A value that meets its bound may still depend on the length of the run.
            let mut doubts =
                check.finding.not_judged.iter().filter(|it| it.is_doubt()).map(|it| it.reason.name()).peekable();
            if doubts.peek().is_some() && doubts.all(|reason| DOUBTS_OF_LOAD.contains(&reason)) {
                assert!(place < exact.len() || check.observed.starts_with("hit"), "{check:#?}");
            } else if !is_waiting || !may_have_open_work || !is_of_service {
                assert_eq!(check.verdict.name(), if place < exact.len() { "holds" } else { "refuted" }, "{check:#?}");
            }
        }
        true
    });
}
