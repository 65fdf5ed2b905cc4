//! Calls without a timeout that nothing can answer, and calls that only seem so. One write passes `api` and `back` at 1 s.

use partita::check::{Class, Verdict};
use partita::scenario::Run;
use serde_json::{Value as Json, json};

use crate::support::{check, run_file};

const STUCK: Verdict = Verdict::Refuted(Class::Liveness);
const CAUSE: &str = r#"The call from "api" to "back" has no timeout, so 1 request will wait for an answer for ever."#;

/// `back` dies silently in the middle of its 100 ms, and returns a second later.
fn chain() -> Json {
    json!({
        "version": 1, "title": "A call without a timeout", "duration": "5s",
        "services": {
            "db": { "single": {} },
            "back": { "handler": { "steps": [{ "wait": "100ms" }, { "call": "db" }] } },
            "api": { "handler": { "steps": [{ "call": "back" }] } },
        },
        "clients": { "c": {
            "calls": "api", "operations": { "script": [{ "number": 0, "at": "1s", "append": { "key": 0, "element": 1 } }] },
        } },
        "faults": [{ "crash": { "where": ["back-0"], "at": "1050ms", "for": "1s", "silent": true } }],
        "hypothesis": { "always": [{ "liveness": { "within": "5s" } }] },
    })
}

/// Like [`chain`], but `api` is the only worker of a queue, which has acknowledged the write.
fn behind_queue(acknowledge: &str) -> Json {
    let mut file = chain();
    file["services"]["jobs"] = json!({ "queue": { "visibility_timeout": "2s" } });
    file["services"]["api"]["handler"]["from"] = json!({ "queue": "jobs", "at_once": 1, "acknowledge": acknowledge });
    file["clients"]["c"]["calls"] = json!("jobs");
    file["hypothesis"] = json!({ "always": ["lost_writes"] });
    file
}

fn set_guards(file: &mut Json, guards: Json) {
    file["services"]["api"]["handler"]["steps"][0]["guards"] = guards;
}

fn cut(length: &str) -> Json {
    json!([{ "partition": { "groups": [["api-0"], ["back-0"]], "at": "900ms", "for": length } }])
}

fn explanations_and_notes(run: &Run) -> String {
    let explanations = run.checks.iter().map(|check| &check.explanation);
    Vec::from_iter(explanations.chain(&run.notes).map(String::as_str)).join("\n")
}

#[track_caller]
fn assert_stuck(file: &Json, name: &str) {
    let run = run_file(file, 1);
    let text = explanations_and_notes(&run);

    assert_eq!((run.verdict, check(&run, name).verdict), (STUCK, STUCK), "{text}");
    assert!(check(&run, name).explanation.contains(CAUSE), "{text}");
    assert_eq!(text.matches("has no timeout").count(), 1, "{text}");

    let settings = check(&run, name).settings();
    assert!(settings.iter().any(|setting| setting.name == "timeout" && setting.is_cause), "{text}");
}

#[track_caller]
fn assert_not_stuck(file: &Json, verdict: Verdict) -> Run {
    let run = run_file(file, 1);
    let text = explanations_and_notes(&run);

    assert_eq!(run.verdict, verdict, "{text}");
    assert!(!text.contains("for ever"), "{text}");
    run
}

#[test]
fn a_silent_crash_of_the_callee_refutes_liveness() {
    assert_stuck(&chain(), "liveness");
}

#[test]
fn a_lost_datagram_is_stuck_but_tcp_resends_it() {
    let mut file = chain();
    file["faults"] = cut("1s");
    assert_not_stuck(&file, Verdict::Holds);

    file["services"]["back"]["tcp"] = json!(false);
    assert_stuck(&file, "liveness");
}

#[test]
fn a_write_behind_a_stuck_call_is_late_and_not_lost() {
    for acknowledge in ["before", "after"] {
        let mut file = behind_queue(acknowledge);
        assert_stuck(&file, "lost_writes");

        file["settle"] = json!("3s");
        assert_stuck(&file, "lost_writes");
    }
}

#[test]
fn faults_that_have_not_healed_make_a_stuck_call_inconclusive() {
    for acknowledge in ["before", "after"] {
        let mut file = behind_queue(acknowledge);
        file["heal"] = json!("nothing");

        let run = run_file(&file, 1);
        assert_eq!(run.verdict, Verdict::Inconclusive, "{:?}", run.checks);
        assert!(explanations_and_notes(&run).contains(CAUSE), "{:?}", run.checks);
    }
}

#[test]
fn a_stuck_call_is_only_a_note_if_no_check_waits_for_it() {
    let mut of_clients = chain();
    of_clients["hypothesis"] = json!({ "always": [{ "availability": { "at_least": "0%" } }] });

    // The message comes back, and the second place of the worker takes it.
    let mut redelivered = behind_queue("after");
    redelivered["services"]["api"]["handler"]["from"]["at_once"] = json!(2);

    for file in [of_clients, redelivered] {
        let run = run_file(&file, 1);
        assert_eq!(run.verdict, Verdict::Holds, "{:?}", run.checks);
        assert!(run.notes.iter().any(|note| note.starts_with(CAUSE)), "{:?}", run.notes);
    }
}

#[test]
fn a_timeout_a_ping_or_a_reset_ends_the_call() {
    for file in [chain(), behind_queue("after")] {
        let mut guarded = file.clone();
        set_guards(&mut guarded, json!([{ "timeout": "1s" }]));
        assert_not_stuck(&guarded, Verdict::Holds);

        let mut pinged = file.clone();
        pinged["services"]["back"]["tcp"] =
            json!({ "multiplexed": true, "keepalive": { "time": "10s", "timeout": "20s" } });
        assert_not_stuck(&pinged, Verdict::Holds);

        let mut loud = file;
        loud["faults"][0]["crash"]["silent"] = json!(false);
        assert_not_stuck(&loud, Verdict::Holds);
    }
}

#[test]
fn tcp_gives_up_a_call_that_gets_no_packet_through() {
    let mut file = chain();
    file["duration"] = json!("60s");
    file["faults"] = cut("50s");
    file["services"]["back"]["tcp"] = json!({ "reconnect_after": "30s" });
    file["clients"]["c"]["timeout"] = json!("50s");

    let run = assert_not_stuck(&file, Verdict::Holds);
    let write = &run.history().operations[0];
    assert!(!write.outcome.is_answered(), "{write:?}");
    assert_eq!(write.completed.since(write.invoked).as_nanos() / 1_000_000_000, 30, "{write:?}");
}

/// The caller repeats its unacknowledged request, and gets an answer to that after the cut.
#[test]
fn a_lost_refusal_is_not_stuck_if_the_callee_crashes_again() {
    for silent in [false, true] {
        let file = json!({
            "version": 1, "title": "A refusal behind a cut", "duration": "10s",
            "services": { "db": { "single": {} }, "api": { "handler": { "steps": [{ "call": "db" }] } } },
            "clients": { "app": { "calls": "api", "timeout": "5m", "operations": { "script": [{ "number": 0, "at": "1.1s", "read": { "key": 0 } }] } } },
            "faults": [
                { "partition": { "from": ["db-0"], "to": ["api-0"], "at": "1s", "for": "1s" } },
                { "crash": { "where": ["db-0"], "at": "1.05s", "for": "100ms" } },
                { "crash": { "where": ["db-0"], "at": "1.5s", "for": "10ms", "silent": silent } },
            ],
            "hypothesis": { "always": [{ "liveness": { "within": "30s" } }] },
        });
        assert_not_stuck(&file, Verdict::Holds);
    }
}

#[test]
fn a_slow_callee_is_not_stuck() {
    let many_steps = vec![json!({ "wait": "5s" }); 100];
    for mut steps in [vec![json!({ "wait": "90s" })], vec![json!({ "wait": "20m" })], many_steps] {
        steps.push(json!({ "call": "db" }));
        let mut file = behind_queue("before");
        file["faults"] = json!([]);
        file["services"]["back"]["handler"]["steps"] = json!(steps);
        assert_not_stuck(&file, Verdict::Holds);
    }
}

#[test]
fn a_paused_callee_is_not_stuck() {
    for mut file in [chain(), behind_queue("before")] {
        file["faults"] = json!([{ "pause": { "where": ["back-0"], "at": "1050ms" } }]);
        assert_not_stuck(&file, Verdict::Holds);
    }
}

#[test]
fn the_calls_for_a_poison_message_are_not_stuck() {
    // A call is open nearly all the time, but each one gets its answer.
    let mut file = behind_queue("after");
    file["faults"] = json!([]);
    file["services"]["back"]["handler"]["steps"] = json!([{ "wait": "1900ms" }, "fail", { "call": "db" }]);

    let run = assert_not_stuck(&file, Verdict::Refuted(Class::Liveness));
    assert!(run.checks[0].explanation.contains("`fail` step"), "{:?}", run.checks);
}

#[test]
fn a_lost_attempt_is_not_stuck_if_its_hedge_is_answered() {
    let mut file = chain();
    file["clients"]["c"]["operations"] = json!({ "script": [{ "number": 0, "at": "1s", "read": { "key": 0 } }] });
    file["faults"][0]["crash"]["for"] = json!("10ms");
    assert_stuck(&file, "liveness");

    set_guards(&mut file, json!([{ "hedge": { "after": "200ms" } }]));
    assert_not_stuck(&file, Verdict::Holds);
}

#[test]
fn a_chain_of_calls_names_the_innermost() {
    let mut file = chain();
    file["services"]["a_front"] = json!({ "handler": { "steps": [{ "call": "api" }] } });
    file["clients"]["c"]["calls"] = json!("a_front");
    assert_stuck(&file, "liveness");
}

#[test]
fn a_drifting_clock_gives_a_call_no_timeout() {
    // The drift begins before the call, or while it is open.
    for (rate, at) in [("50%", "500ms"), ("-50%", "500ms"), ("50%", "1020ms"), ("-50%", "1020ms")] {
        let mut file = chain();
        let drift = json!({ "clock_drift": { "where": ["api-0"], "rate": rate, "at": at, "for": "1s" } });
        file["faults"].as_array_mut().unwrap().push(drift);
        assert_stuck(&file, "liveness");
    }
}

#[test]
#[ignore = "long searches: use .ci/run full"]
fn a_hunt_never_takes_a_stuck_call_for_lost_data() {
    let mut file = behind_queue("after");
    file["faults"] = json!([]);
    file["swarm"] = json!("deep");
    file["clients"]["c"] =
        json!({ "calls": "jobs", "arrivals": { "constant": "10/s" }, "operations": { "append": 1 } });
    let verdicts = |file: &Json| Vec::from_iter((0..150).map(|seed| run_file(file, seed).verdict));

    let without_timeouts = verdicts(&file);
    assert!(without_timeouts.contains(&STUCK), "{without_timeouts:?}");
    assert!(!without_timeouts.contains(&Verdict::Refuted(Class::Safety)), "{without_timeouts:?}");

    set_guards(&mut file, json!([{ "timeout": "1s" }]));
    file["services"]["back"]["handler"]["steps"][1]["guards"] = json!([{ "timeout": "1s" }]);
    let with_timeouts = verdicts(&file);
    assert!(with_timeouts.iter().all(|verdict| verdict.class().is_none()), "{with_timeouts:?}");
}
