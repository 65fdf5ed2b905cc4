//! The fates of writes that cannot be told apart, and of those whose machines never return.

use partita::check::Verdict;
use serde_json::{Value as Json, json};

use super::endings::{LATE, UNSAFE, doubts, run};
use crate::support::check;

/// Returns a file in which a single node gets `early`, loses its disk, and then gets `late`.
fn wiped_between(early: &[Json], late: &[Json], hypothesis: Json) -> Json {
    let times = (100..).step_by(100).zip(early).chain((3_000..).step_by(100).zip(late));
    let script = times.map(|(millis, request)| {
        let mut operation = request.clone();
        operation["number"] = json!(millis / 100);
        operation["at"] = json!(format!("{millis}ms"));
        operation
    });
    json!({
        "version": 1, "title": "A wiped disk", "duration": "4s", "services": { "db": { "single": {} } },
        "clients": { "app": { "calls": "db", "operations": { "script": script.collect::<Vec<_>>() } } },
        "faults": [{ "crash": { "where": ["db-0"], "at": "1s", "for": "500ms", "disk_keeps": "wiped" } }],
        "hypothesis": hypothesis,
    })
}

fn add(delta: i64) -> Json {
    json!({ "add": { "key": 0, "delta": delta } })
}

#[test]
fn a_log_needs_as_many_copies_of_an_element_as_were_appended() {
    let appends = vec![json!({ "append": { "key": 0, "element": 1 } }); 3];
    let hypothesis = json!({ "always": ["lost_writes"] });

    assert_eq!(
        run(&wiped_between(&appends[..2], &appends[2..], hypothesis.clone())).checks[0].observed,
        "2 lost writes"
    );
    assert_eq!(run(&wiped_between(&[], &appends, hypothesis)).verdict, Verdict::Holds);
}

#[test]
fn a_limit_holds_only_if_the_smallest_additions_stay_within_it() {
    for (limit, verdict) in [(0, UNSAFE), (4, Verdict::Inconclusive), (5, Verdict::Holds)] {
        let hypothesis = json!({ "always": [{ "lost_writes": { "at_most": limit } }] });
        assert_eq!(run(&wiped_between(&vec![add(1); 5], &[add(100)], hypothesis)).verdict, verdict, "{limit}");
    }
}

#[test]
fn a_phase_is_blamed_only_for_the_additions_that_no_other_phase_can_explain() {
    let hypothesis = json!({ "before": ["lost_writes"], "after": { "within": "0s", "hold": ["lost_writes"] } });
    let run = run(&wiped_between(&vec![add(1); 5], &vec![add(1); 2], hypothesis));

    // Five of seven additions are missing, and at most two of them can be the late ones.
    assert_eq!((run.checks[0].verdict, &*run.checks[0].observed), (UNSAFE, "3 lost writes"));
    assert_eq!(run.checks[1].verdict, Verdict::Inconclusive);
}

#[test]
fn repeated_additions_do_not_hide_lost_ones() {
    let mut file = wiped_between(&vec![add(1); 2], &vec![add(1); 2], json!({ "always": ["lost_writes"] }));
    file["services"]["api"] = json!({ "handler": { "steps": [{ "call": "db" }, { "call": "db" }] } });
    file["clients"]["app"]["calls"] = json!("api");

    // The counter shows 4, as was acknowledged, but only because the last two additions count twice.
    let masked = run(&file);
    assert_eq!((masked.verdict, doubts(&masked)), (Verdict::Inconclusive, vec![("interchangeable", 2)]));

    file["faults"][0]["crash"]["disk_keeps"] = json!("nothing");
    assert_eq!(run(&file).verdict, Verdict::Holds);
}

#[test]
fn failovers_discard_as_many_additions_as_insertions() {
    let text = crate::support::text_of("tests/checks/endings/two-failovers.json");
    for operation in ["\"add\"", "\"insert\""] {
        let file = serde_json::from_str(&text.replace("\"add\"", operation)).unwrap();
        assert_eq!(run(&file).checks[0].observed, "20 lost writes", "{operation}");
    }
}

/// Returns a file in which one of two consumers is lost before its first commit.
fn lost_consumer(session_timeout: &str) -> Json {
    let from = json!({ "topic": "events", "group": "g", "session_timeout": session_timeout });
    json!({
        "version": 1, "title": "A consumer never returns", "duration": "4s",
        "services": {
            "events": { "topic": { "partitions": 2 } }, "db": { "single": {} },
            "worker": { "handler": { "replicas": 2, "from": from, "steps": [{ "call": "db" }] } },
        },
        "clients": { "app": {
            "calls": "events", "arrivals": { "constant": "10/s" }, "operations": { "append": 1 }, "keys": { "uniform": { "count": 10 } },
        } },
        "faults": [{ "crash": { "where": ["worker-1"], "at": "3990ms", "permanent": true } }],
        "hypothesis": { "always": ["doubled"] },
    })
}

#[test]
fn the_epilogue_waits_for_the_session_of_a_lost_consumer() {
    assert_eq!(run(&lost_consumer("45s")).verdict, UNSAFE);
}

#[test]
#[cfg_attr(debug_assertions, ignore = "slow: use --profile ci")]
fn a_redelivery_beyond_the_epilogue_is_listed() {
    let run = run(&lost_consumer("2h"));
    assert!(doubts(&run).iter().any(|&(reason, _)| reason == "redelivery_pending"), "{:?}", doubts(&run));
}

#[test]
fn a_lost_machine_is_not_explained_by_a_missing_sync() {
    let write = json!({ "write": { "key": 0, "value": 1 } });
    let mut file = wiped_between(&[write], &[], json!({ "always": ["lost_writes"] }));
    file["faults"] = json!([{ "crash": { "where": ["db-0"], "at": "1s", "permanent": true } }]);

    let run = crate::support::run_file_traced(&file, 1);
    let explanation = &check(&run, "lost_writes").explanation;
    assert!(explanation.contains("was then killed") && !explanation.contains("synced"), "{explanation}");
}

#[test]
fn writes_behind_lost_workers_are_out_of_reach() {
    let mut file = lost_consumer("1s");
    file["faults"] = json!([{ "crash": { "where": ["worker-0", "worker-1"], "at": "0s", "permanent": true } }]);
    file["hypothesis"] = json!({ "always": ["lost_writes"] });

    let check = run(&file).checks.remove(0);
    assert!(check.verdict == LATE && check.observed.ends_with("out of reach"), "{check:?}");
}

#[test]
fn every_write_behind_a_cache_is_late_although_the_cache_merges_them() {
    let file = json!({
        "version": 1, "title": "Forty writes to four keys", "duration": "4s", "settle": "1s",
        "services": { "cache": { "cache": { "of": "db", "ttl": "5s", "writes": { "behind": "20s" } } }, "db": { "single": {} } },
        "clients": { "app": {
            "calls": "cache", "arrivals": { "constant": "10/s" }, "operations": { "write": 1 }, "keys": { "uniform": { "count": 4 } },
        } },
        "hypothesis": { "always": [{ "lost_writes": { "at_most": 10 } }] },
    });
    let run = run(&file);

    assert_eq!(run.verdict, LATE);
    assert_eq!(run.checks[0].observed, "no lost write, but 40 acknowledged writes late");
}
