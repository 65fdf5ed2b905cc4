//! Connections that a caller gives up, by `reconnect_after` or by `keepalive`. One of three replicas fails at 5 s for 40 s.

use partita::check::Verdict;
use partita::scenario::Run;
use serde_json::{Value as Json, json};

use super::{asked, script, unanswered};
use crate::support::{assert_says, extended, read, reviews, run_file, run_file_traced, try_read};

fn fault(how: &str) -> Json {
    let mut fault = match how {
        "cut" => json!({ "partition": { "groups": [["c"], ["api-0"]] } }),
        "silent" => json!({ "crash": { "where": ["api-0"], "silent": true } }),
        _ => json!({ "pause": { "where": ["api-0"] } }),
    };
    let settings = fault.as_object_mut().unwrap().values_mut().next().unwrap();
    settings["at"] = json!("5s");
    settings["for"] = json!("40s");
    fault
}

fn channel(timers: Json, how: &str) -> Json {
    let tcp = extended(json!({ "multiplexed": true, "reconnect_backoff": {} }), &timers);
    json!({
        "version": 1, "title": "A channel", "duration": "44s", "faults": [fault(how)],
        "services": { "api": { "handler": { "replicas": 3, "steps": [{ "wait": "1ms" }] }, "tcp": tcp } },
        "clients": { "c": { "calls": "api", "arrivals": { "constant": "15/s" }, "operations": { "read": 1 }, "timeout": "1s", "guards": [] } },
        "hypothesis": { "always": [{ "availability": { "at_least": "99%" } }] },
    })
}

fn pings() -> Json {
    json!({ "keepalive": { "time": "12s", "timeout": "4s" } })
}

/// Returns the whole seconds from the start of the fault to the sending of the last failed call.
fn last_failure(run: &Run) -> u64 {
    let failed = run.history().operations.iter().filter(|it| !it.outcome.is_answered());
    (failed.map(|it| it.invoked.as_nanos()).max().unwrap() + 500_000_000) / 1_000_000_000 - 5
}

#[test]
#[cfg_attr(debug_assertions, ignore = "slow: use --profile ci")]
fn callers_avoid_a_replica_from_the_moment_at_which_they_give_up_its_connection() {
    let reconnect = json!({ "reconnect_after": "10s" });
    let pings_alone = json!({ "keepalive": pings()["keepalive"], "reconnect_after": "15m" });

    for (timers, expected) in [
        (json!({}), [39, 39, 39]),
        // The machine of a paused process acknowledges every packet.
        (reconnect, [10, 10, 39]),
        // The timeout of a ping is also that of unacknowledged data.
        (pings(), [4, 4, 16]),
        (pings_alone, [16, 16, 16]),
    ] {
        let found = ["cut", "silent", "pause"].map(|how| last_failure(&run_file(&channel(timers.clone(), how), 1)));
        assert_eq!(found, expected, "{timers}");
    }
}

#[test]
fn without_a_backoff_callers_return_to_the_silent_replica() {
    let mut file = channel(pings(), "pause");
    file["services"]["api"]["tcp"].as_object_mut().unwrap().remove("reconnect_backoff");

    assert_eq!(last_failure(&run_file(&file, 1)), 39);
    assert!(read(&file).warnings.iter().any(|warning| warning.says.contains("straight back")));
}

#[test]
fn a_replica_gets_calls_again_as_soon_as_it_resumes() {
    let mut file = channel(pings(), "pause");
    file["services"]["api"]["handler"]["replicas"] = json!(1);
    file["duration"] = json!("50s");
    assert_eq!(last_failure(&run_file(&file, 1)), 40);
}

#[test]
#[cfg_attr(debug_assertions, ignore = "slow: use --profile ci")]
fn a_caller_reconnects_at_the_next_syn_after_a_cut() {
    for (reconnect_after, length, reconnected) in [
        // The first attempt begins at 30 s, lasts 20 s, and resends its SYN after 1, 2, 3, 4, 5, 7, 11 and 19 s.
        ("25s", "27500ms", 33),
        ("25s", "33s", 41),
        ("25s", "38s", 49),
        ("25s", "46500ms", 52),
        // Attempts begin at 9, 13 and 17 s, because each lasts only 4 s.
        ("4s", "6500ms", 12),
        ("4s", "13500ms", 19),
    ] {
        let mut file = channel(json!({ "reconnect_after": reconnect_after }), "cut");
        file["duration"] = json!("60s");
        // A run keeps the calls of a client only if that has a guard.
        file["clients"]["c"]["guards"] = json!([{ "timeout": "1s" }]);
        file["faults"][0]["partition"]["for"] = json!(length);

        let run = run_file_traced(&file, 1);
        assert_eq!(
            (reconnected - 2..60).find(|&second| asked(&run, "api", second..second + 1)[0] > 0),
            Some(reconnected),
            "{length}"
        );
    }
}

#[test]
fn pings_end_a_long_call_only_if_its_server_is_silent() {
    // The call begins at 1 s, so the ping is sent at 13 s.
    for (how, length, ended_seconds, is_answered) in [
        ("pause", "40s", 17, false),
        ("cut", "40s", 17, false),
        ("silent", "40s", 17, false),
        ("pause", "11s", 31, true),
        ("cut", "9s", 31, true),
        // The next process knows nothing of the connection.
        ("silent", "1s", 13, false),
    ] {
        let mut file = channel(pings(), how);
        file["faults"][0].as_object_mut().unwrap().values_mut().for_each(|settings| settings["for"] = json!(length));
        file["services"]["api"]["handler"] = json!({ "steps": [{ "wait": "30s" }] });
        file["clients"]["c"] =
            json!({ "calls": "api", "operations": script("read", &[1_000]), "timeout": "5m", "guards": [] });

        let run = run_file(&file, 1);
        let ended = run.history().operations[0].completed.as_nanos() / 1_000_000_000;
        assert_eq!((ended, unanswered(&run) == 0), (ended_seconds, is_answered), "{how} for {length}");
    }
}

#[test]
fn the_cause_names_the_timer_that_ends_the_harm() {
    let explanation = |timers, how| run_file(&channel(timers, how), 1).checks.remove(0).explanation;

    assert!(explanation(pings(), "pause").contains("avoid a silent replica only after 16s (`keepalive`)"));
    assert!(explanation(json!({ "reconnect_after": "10s" }), "cut").contains("only after 10s (`reconnect_after`)"));
    assert!(explanation(json!({ "reconnect_after": "10s" }), "pause").contains("Nothing takes a bad replica"));

    let mut file = channel(pings(), "pause");
    file["clients"]["c"]["timeout"] = json!("1m");
    let run = run_file(&file, 1);
    assert_says(&run.checks[0].explanation, &["a `keepalive` ping had no answer: the fault \"pause-1\""]);
}

#[test]
#[cfg_attr(debug_assertions, ignore = "slow: use --profile ci")]
fn a_review_waits_for_the_pings() {
    for (timers, is_masked) in [(json!({}), false), (json!({ "keepalive": { "time": "30s" } }), true)] {
        let review = reviews::review(&channel(timers.clone(), "pause"));
        let weakness = reviews::finding(&review, "redundancy:api.bad_replica");

        // Pings do not notice a replica that answers with errors.
        assert_eq!(weakness.scenario["faults"][0].get("errors").is_some(), is_masked, "{timers}");
    }
}

#[test]
fn pings_need_a_shared_connection() {
    let mut file = channel(pings(), "pause");
    assert!(matches!(run_file(&file, 1).verdict, Verdict::Refuted(_)));

    file["services"]["api"]["tcp"]["multiplexed"] = json!(false);
    assert!(try_read(&file).err().unwrap().contains("need \"multiplexed\""));
}
