//! Files that a lenient judge would pass, and sound ones that a strict judge would blame.

use partita::scenario::Run;
use partita_check::finding::Measure;
use partita_check::{Class, Quantity, Subject, Verdict};
use serde_json::{Value as Json, json};

use super::endings::{UNSAFE, run};
use crate::support::{self, Folder, figure, files_below, json_of, text_of};

const UNAVAILABLE: Verdict = Verdict::Refuted(Class::Availability);

fn file(name: &str) -> Json {
    json_of(format!("tests/checks/passes/{name}.json"))
}

fn doubts(run: &Run) -> Vec<&'static str> {
    let omissions = run.checks.iter().flat_map(|check| check.finding.not_judged.clone());
    omissions.filter(|it| it.is_doubt()).map(|it| it.reason.name()).collect()
}

fn folder(test: &str) -> Folder {
    Folder::new(&format!("passes-{test}")).with("a.json", file(test).to_string())
}

#[test]
#[cfg_attr(debug_assertions, ignore = "slow: use --profile ci")]
fn a_doubt_is_inconclusive() {
    for (name, reasons) in [
        ("closed-loop", &["suppressed"; 2][..]),
        ("writes-never-recover", &["failing_writes"]),
        ("fault-after-job", &["nothing_after_fault"; 2]),
        ("silent-after-fault", &["nothing_after_fault"; 2]),
        ("unfinished-upgrade", &[]),
        ("unasked-version", &[]),
    ] {
        let mut file = file(name);
        let doubted = run(&file);
        assert_eq!((doubted.verdict, &doubts(&doubted)[..]), (Verdict::Inconclusive, reasons), "{name}");

        file["faults"][0]["may_miss"] = json!(true);
        let is_accepted = reasons.iter().all(|reason| *reason == "nothing_after_fault");
        assert_eq!(run(&file).verdict == Verdict::Holds, is_accepted, "{name} with may_miss");
    }
}

#[test]
#[cfg_attr(debug_assertions, ignore = "slow: use --profile ci")]
fn a_deadline_is_judged_when_it_passes() {
    for name in ["diluted-after", "diluted-during", "between-faults", "backlog-between-faults", "backlog-gone"] {
        assert_eq!(run(&file(name)).verdict, UNAVAILABLE, "{name}");
    }

    // The breaker opens soon after 10s and stays open for 11s, so it fails the 100 requests from 14s to 19s.
    let mut diluted = file("diluted-after");
    assert_eq!(run(&diluted).checks[0].observed, "0% (0 of 100) after the deadline");
    diluted["hypothesis"]["after"]["hold"] = json!([{ "latency": { "quantile": 0.9, "at_most": "1s" } }]);
    assert_eq!(doubts(&run(&diluted)), ["late_at_deadline"]);
    diluted["hypothesis"]["after"]["within"] = json!("10s");
    assert_eq!(run(&diluted).verdict, Verdict::Holds);

    // The recovery from the first fault is no evidence for one that never ends.
    diluted["faults"].as_array_mut().unwrap().push(json!({ "crash": { "where": ["db-0"], "at": "100s" } }));
    assert_eq!(run(&diluted).verdict, Verdict::Inconclusive);
}

#[test]
#[cfg_attr(debug_assertions, ignore = "slow: use --profile ci")]
fn no_sound_file_is_blamed() {
    for path in files_below("tests/checks/passes/sound") {
        // This file has the one seed in a hundred whose burst of late answers comes right after the deadline.
        let expected = if path.ends_with("bursts-of-queueing.json") { Verdict::Inconclusive } else { Verdict::Holds };
        assert_eq!(run(&json_of(&path)).verdict, expected, "{}", path.display());
    }
}

/// All sessions wait from about 1s until their timeout at 9s, although the store is reachable again from 2s on.
#[test]
#[cfg_attr(debug_assertions, ignore = "slow: use --profile ci")]
fn a_closed_loop_does_not_hide_a_stall_at_the_deadline() {
    let file = |duration, within| {
        json!({
            "version": 1, "title": "Stalled", "duration": duration, "services": { "db": { "single": {}, "tcp": false } },
            "clients": { "app": { "calls": "db", "arrivals": { "closed": { "sessions": 2, "think": "200ms" } },
                "operations": { "read": 1 }, "timeout": "8s", "guards": [] } },
            "faults": [{ "partition": { "groups": [["app"], ["db-0"]], "at": "1s", "for": "1s" } }],
            "hypothesis": { "after": { "within": within, "hold": [{ "availability": { "at_least": "99%" } }] } },
        })
    };

    for duration in ["30s", "600s"] {
        assert_eq!(doubts(&run(&file(duration, "3s"))), ["suppressed"], "{duration}");
        assert_eq!(run(&file(duration, "8s")).verdict, Verdict::Holds, "{duration}");
    }

    let folder = Folder::new("passes-stalled");
    let result = folder.write("a.json", file("30s", "3s").to_string()).document("run a.json", 3);
    for field in ["reason", "count", "description", "could_change_verdict"] {
        assert!(result["checks"][0]["not_judged"][0].get(field).is_some(), "{field}: {result}");
    }
}

/// One key is written every 100ms from 0s on, so that later writes hide every loss from the final state.
#[test]
fn a_crash_reports_the_writes_that_it_destroys() {
    let script: Vec<_> = (0..40)
        .map(|n| json!({ "number": n, "at": format!("{}ms", n * 100), "write": { "key": 0, "value": n } }))
        .collect();
    let cache = |behind| json!({ "cache": { "of": "db", "ttl": "9s", "writes": { "behind": behind } } });

    for (front, keeps, lost) in [
        (json!({ "single": {} }), "nothing", 0),
        (json!({ "single": {} }), "wiped", 16),
        (json!({ "single": { "sync": "never" } }), "nothing", 16),
        // The sync at 1.05s saves eleven writes, and so does the flush.
        (json!({ "single": { "sync": { "interval": "1050ms" } } }), "nothing", 5),
        (cache("1050ms"), "nothing", 5),
        (cache("20ms"), "nothing", 0),
        (json!({ "transactional": {} }), "nothing", 0),
        (json!({ "transactional": {} }), "wiped", 16),
    ] {
        let run = run(&json!({
            "version": 1, "title": "Overwritten", "duration": "4s", "settle": "3s", "services": { "db": { "single": {} }, "front": front },
            "clients": { "app": { "calls": "front", "operations": { "script": script } } },
            "faults": [{ "crash": { "where": { "all": { "of": "front" } }, "at": "1570ms", "for": "10ms", "disk_keeps": keeps } }],
            "hypothesis": { "always": ["lost_writes"] },
        }));

        let measured = run.checks[0].finding.measured.map(|it| it.value);
        assert_eq!(measured, Some(Measure::Count(lost)), "{front} {keeps}");
        assert_eq!(run.verdict, if lost == 0 { Verdict::Holds } else { UNSAFE }, "{front} {keeps}");
        assert_eq!(figure(&run, "lost_writes", &Subject::Service("front".into())), Some(Quantity::Count(lost)));
    }
    assert_eq!(run(&file("wiped-and-read")).verdict, UNSAFE);
}

/// The last write before the wipe reaches the store only after it, and a cache goes on showing older ones.
#[test]
fn a_buffer_in_front_of_a_wiped_store_does_not_hide_the_loss() {
    let write = |number, at| json!({ "number": number, "at": at, "write": { "key": 0, "value": number } });
    let read = |number, at| json!({ "number": number, "at": at, "read": { "key": 0 } });
    let script = [write(0, "1s"), write(1, "2990ms"), read(2, "4500ms"), write(3, "5s")];

    let by_request = json!({ "by_request": { "reads": [{ "call": "db" }], "writes": [{ "call": "jobs" }] } });
    let queue = json!({
        "jobs": { "queue": { "visibility_timeout": "500ms" } },
        "worker": { "handler": { "from": { "queue": "jobs" }, "steps": [{ "wait": "200ms" }, { "call": "db" }] } },
        "front": { "handler": { "steps": [by_request] } },
    });
    let behind = json!({ "front": { "cache": { "of": "db", "ttl": "9s", "writes": { "behind": "700ms" } } } });
    let through = json!({ "front": { "cache": { "of": "db", "ttl": "9s", "writes": "through" } } });

    for mut services in [queue, behind, through] {
        services["db"] = json!({ "majority_register": {} });
        let mut file = json!({
            "version": 1, "title": "Wiped", "duration": "6s", "settle": "3s", "services": services,
            "clients": { "app": { "calls": "front", "operations": { "script": script } } },
            "faults": [{ "crash": { "where": { "all": { "of": "db" } }, "at": "3s", "for": "10ms", "disk_keeps": "wiped" } }],
            "hypothesis": { "always": ["lost_writes"] },
        });
        assert_eq!(doubts(&run(&file)), ["overwritten_after_crash"], "{services}");

        file["faults"][0]["crash"]["disk_keeps"] = json!("nothing");
        assert_eq!(run(&file).verdict, Verdict::Holds, "{services}");
    }
}

#[test]
fn a_program_that_works_on_its_own_jobs_has_each_write_once() {
    let mut file = file("sound/own-worker");
    assert!(support::read(&file).warnings.is_empty());

    file["faults"] = json!([{ "restart": { "where": ["db-0"], "at": "1999ms", "disk_keeps": "wiped" } }]);
    let run = run(&file);
    assert_eq!(run.checks[0].observed, format!("{} lost writes", run.history().operations.len()));
}

#[test]
#[cfg_attr(debug_assertions, ignore = "slow: use --profile ci")]
fn a_review_finds_losses_behind_later_writes_and_other_expectations() {
    folder("review-write-behind").check("weaknesses a.json", 1, "data:cache.lost", "");

    let stated = r#"weaknesses a.json --set /hypothesis={"always":[{"of":"orders","lost_writes":{}}]}"#;
    folder("two-stores").check(stated, 1, "data:payments.lost", "");
}

#[test]
#[cfg_attr(debug_assertions, ignore = "slow: use --profile ci")]
fn a_review_breaks_the_queue_of_a_program_that_works_on_its_own_jobs() {
    let folder = Folder::new("passes-own-queue");
    let objective = r#"weaknesses a.json --set /hypothesis={"always":[{"availability":{"at_least":"99%"}}]}"#;
    folder.write("a.json", file("sound/own-worker").to_string()).check(objective, 1, "redundancy:jobs.single", "");
}

#[test]
#[cfg_attr(debug_assertions, ignore = "slow: use --profile ci")]
fn a_hunt_judges_data_unless_the_file_does() {
    let folder = folder("forgetful-raft");
    let with_liveness =
        r#"hunt a.json --seeds 0..40 --no-shrink --set /hypothesis={"always":[{"liveness":{"within":"20s"}}]}"#;
    folder.check(with_liveness, 1, "REFUTED (safety)", "");

    folder
        .write("shop.json", text_of("examples/shop.json"))
        .write("repaired.json", text_of("examples/shop-repaired.json"));
    folder.check("hunt shop.json --no-shrink", 1, "lost_writes", "");
    folder.check("hunt repaired.json --seeds 0..30", 0, "HOLDS for lost_writes and doubled only.", "");

    let only_doubled = r#"hunt shop.json --seeds 0..8 --set /hypothesis={"always":["doubled"]}"#;
    folder.check(only_doubled, 0, "HOLDS for doubled only; not judged: lost_writes:shop.", "");
}

#[test]
#[cfg_attr(debug_assertions, ignore = "slow: use --profile ci")]
fn a_price_includes_the_agreement_of_stores() {
    let bulkhead = r#"/services/shop/handler/steps/0/by_endpoint/pay/1/guards=[{"bulkhead":{"max_concurrent":5}}]"#;
    let report =
        folder("half-done").run(&format!("compare a.json --set-b {bulkhead} --seeds 1..11 --price"), 1).stdout;
    assert!(report.contains("price: agree of pay is refuted"), "{report}");
}

#[test]
fn dead_letters_count_after_the_run_has_settled() {
    // Each of the ten messages fails its only delivery, and dies when its visibility timeout ends.
    let file = |visibility: &str, settle: &str, share: &str, limit: u64| {
        json!({
            "version": 1, "title": "Late dead letters", "duration": "10s", "settle": settle,
            "services": {
                "db": { "single": {} },
                "q": { "queue": { "visibility_timeout": visibility, "max_receives": 1 } },
                "worker": { "handler": { "steps": [{ "call": "db" }], "from": { "queue": "q" } } },
            },
            "clients": { "c": { "calls": "q", "arrivals": { "constant": "1/s" }, "operations": { "append": 1 } } },
            "faults": [{ "errors": { "where": ["db-0"], "share": share, "at": "0s" }, "may_miss": true }],
            "hypothesis": { "always": [{ "of": "q", "figure": { "name": "dead_letters", "at_most": limit } }] },
        })
    };

    assert_eq!(run(&file("60s", "5s", "100%", 9)).verdict, UNAVAILABLE);
    let beyond_the_epilogue = run(&file("12h", "5s", "100%", 9));
    assert_eq!(
        (beyond_the_epilogue.verdict, doubts(&beyond_the_epilogue)),
        (Verdict::Inconclusive, vec!["later_dead_letter"])
    );

    for visibility in ["60s", "12h"] {
        assert_eq!(run(&file(visibility, "5s", "100%", 10)).verdict, Verdict::Holds, "{visibility}");
    }
    assert_eq!(run(&file("60s", "70s", "100%", 9)).verdict, UNAVAILABLE);
    assert_eq!(run(&file("60s", "5s", "0.0001%", 0)).verdict, Verdict::Holds);
}

#[test]
fn messages_that_a_group_gives_up_count_after_the_run_has_settled() {
    // Twenty messages arrive within two seconds, and each takes ten. So none has failed or expired after a `settle` of one second.
    let file = |figure: &str, on_failure: &str, settle: &str, limit: u64| {
        json!({
            "version": 1, "title": "A slow group", "duration": "2s", "settle": settle,
            "services": {
                "events": { "topic": { "replicas": 1, "partitions": 1, "keep_for": "30s" } },
                "worker": { "handler": {
                    "steps": [{ "wait": "10s" }, "fail"],
                    "from": { "topic": "events", "group": "g", "batch": 1, "on_failure": on_failure },
                } },
            },
            "clients": { "c": { "calls": "events", "arrivals": { "constant": "10/s" }, "operations": { "append": 1 } } },
            "hypothesis": { "always": [{ "of": "worker", "figure": { "name": figure, "at_most": limit } }] },
        })
    };

    for figure in ["skipped_messages", "expired_messages"] {
        assert_eq!(run(&file(figure, "skip", "1s", 0)).verdict, UNAVAILABLE, "{figure}");
        assert_eq!(run(&file(figure, "skip", "60s", 0)).verdict, UNAVAILABLE, "{figure}");
        assert_eq!(run(&file(figure, "skip", "1s", 20)).verdict, Verdict::Holds, "{figure}");
    }
    assert_eq!(run(&file("skipped_messages", "retry", "1s", 0)).verdict, Verdict::Holds);
}

#[test]
fn a_compensation_that_fails_counts_after_the_run_has_settled() {
    // The only request reserves at once, and fails after ten seconds. By then its client has left, and the store is down.
    let file = |settle: &str, limit: u64| {
        json!({
            "version": 1, "title": "A late compensation", "duration": "2s", "settle": settle,
            "services": {
                "stock": { "single": {} },
                "saga": { "handler": { "deadlines": "ignore", "steps": [
                    { "call": "stock", "undo": {} }, { "wait": "10s" }, "fail",
                ] } },
            },
            "clients": { "c": { "calls": "saga", "arrivals": { "batch": { "items": 1 } }, "operations": { "insert": 1 }, "timeout": "2s", "guards": [] } },
            "faults": [{ "crash": { "where": ["stock-0"], "at": "1s", "permanent": true }, "may_miss": true }],
            "hypothesis": { "always": [{ "of": "saga", "figure": { "name": "compensations_failed", "at_most": limit } }] },
        })
    };

    assert_eq!(run(&file("1s", 0)).verdict, UNAVAILABLE);
    assert_eq!(run(&file("100s", 0)).verdict, UNAVAILABLE);
    assert_eq!(run(&file("1s", 1)).verdict, Verdict::Holds);
}

#[test]
#[cfg_attr(debug_assertions, ignore = "slow: use --profile ci")]
fn liveness_alone_does_not_answer_the_question_about_data() {
    let file = json!({
        "version": 1, "title": "Only reads", "duration": "5s",
        "services": { "db": { "single": {} } },
        "clients": { "c": { "calls": "db", "arrivals": { "constant": "20/s" }, "operations": { "read": 1 } } },
        "hypothesis": { "always": [{ "liveness": { "within": "5s" } }] },
    });
    let folder = Folder::new("passes-liveness");
    folder.write("a.json", file.to_string()).check("weaknesses a.json", 0, "no check of data applies", "");
}

/// The only request reserves at once, and fails after two seconds. Its compensation is tried at 2 s, 3 s, 5 s and 9 s.
fn saga_with_outage(length: &str) -> serde_json::Value {
    let retry = json!({ "attempts": 4, "resend_writes": true, "backoff": { "initial": "1s", "max": "30s", "jitter": "none" } });
    json!({
        "version": 1, "title": "A compensation with retries", "duration": "30s",
        "services": {
            "stock": { "single": {} },
            "saga": { "handler": { "steps": [
                { "call": "stock", "undo": { "timeout": "60s", "guards": [{ "retry": retry }] } }, { "wait": "2s" }, "fail",
            ] } },
        },
        "clients": { "c": { "calls": "saga", "arrivals": { "batch": { "items": 1 } }, "operations": { "insert": 1 }, "timeout": "5s", "guards": [] } },
        "faults": [{ "crash": { "where": ["stock-0"], "at": "1s", "for": length }, "may_miss": true }],
        "hypothesis": { "always": [{ "of": "saga", "figure": { "name": "compensations_failed", "at_most": 0 } }] },
    })
}

#[test]
fn a_compensation_that_a_crash_interrupts_counts_as_failed() {
    for (at, verdict) in [("4s", UNAVAILABLE), ("12s", Verdict::Holds)] {
        let mut file = saga_with_outage("5s");
        let crash = json!({ "crash": { "where": ["saga-0"], "at": at, "for": "1s" }, "may_miss": true });
        file["faults"].as_array_mut().expect("a list").push(crash);
        assert_eq!(run(&file).verdict, verdict, "{at}");
    }
}

#[test]
#[cfg_attr(debug_assertions, ignore = "slow: use --profile ci")]
fn a_steeper_backoff_only_outlasts_the_fault() {
    let folder = Folder::new("passes-backoff").with("a.json", saga_with_outage("12s").to_string());
    folder.check("why a.json", 1, "multiplier 2 -> 4.0  [only outlasts the fault]", "");
}

#[test]
#[cfg_attr(debug_assertions, ignore = "slow: use --profile ci")]
fn a_set_that_its_caller_writes_back_can_be_searched_beside_another_store() {
    // Two callers that read the same set overwrite each other's element. `agree` does not apply to such a store.
    let file = json!({
        "version": 1, "title": "A set and a journal", "duration": "5s",
        "services": {
            "sets": { "single": {} },
            "journal": { "single": {} },
            "api": { "handler": { "steps": [{ "call": "journal" }, { "call": "sets", "inserts": "by_caller" }] } },
        },
        "clients": { "c": { "calls": "api", "arrivals": { "constant": "10/s" }, "operations": { "insert": 1 } } },
    });
    let folder = Folder::new("passes-written-back").with("a.json", file.to_string());
    for command in ["hunt a.json --seeds 0..50", "weaknesses a.json"] {
        assert!(folder.run(command, 1).stdout.contains("lost_writes"), "{command}");
    }
}

/// The first attempt fails at 2 s, and its compensation at 5 s. The second fails at 11 s, and its compensation would at 14 s.
#[test]
fn a_failed_compensation_does_not_hide_an_interrupted_one() {
    for at in ["6s", "12s"] {
        let mut file = saga_with_outage("20s");
        file["services"]["saga"]["handler"]["steps"][0] =
            json!({ "call": "stock", "guards": [{ "timeout": "1s" }], "undo": { "timeout": "3s", "guards": [] } });
        file["clients"]["c"]["timeout"] = json!("20s");
        file["clients"]["c"]["guards"] = json!([
            { "retry": { "attempts": 2, "resend_writes": true, "backoff": { "initial": "8s", "max": "8s", "jitter": "none" } } },
        ]);
        file["faults"] = json!([
            { "pause": { "where": ["stock-0"], "at": "1s", "for": "20s" } },
            { "crash": { "where": ["saga-0"], "at": at, "for": "1s" }, "may_miss": true },
        ]);
        file["hypothesis"]["always"][0]["figure"]["at_most"] = json!(1);
        assert_eq!(run(&file).verdict, UNAVAILABLE, "{at}");

        file["hypothesis"]["always"][0]["figure"]["at_most"] = json!(2);
        assert_eq!(run(&file).verdict, Verdict::Holds, "{at}");
    }
}

/// The message is delivered at 1 s, 3 s, 5 s and 7 s.
#[test]
fn a_poison_message_that_heals_with_the_end_of_the_load_keeps_its_bound_from_holding() {
    let cases = [
        ("4s", None, 0, Verdict::Inconclusive),
        ("4s", None, 1, Verdict::Holds),
        ("4s", Some("1s"), 0, Verdict::Holds),
        ("10s", None, 0, UNAVAILABLE),
        ("10s", None, 1, Verdict::Holds),
    ];
    for (duration, length, limit, verdict) in cases {
        let mut file = json!({
            "version": 1, "title": "A poison message", "duration": duration, "settle": "20s",
            "services": {
                "jobs": { "queue": { "visibility_timeout": "2s", "max_receives": 4 } },
                "workers": { "handler": { "from": "jobs", "steps": [{ "wait": "1ms" }] } },
            },
            "clients": { "app": { "calls": "jobs", "arrivals": { "constant": "20/s" }, "operations": { "add": 1 } } },
            "faults": [{ "errors": { "where": ["workers-0"], "of": "one_message", "at": "1s" } }],
            "hypothesis": { "always": [{ "of": "jobs", "figure": { "name": "dead_letters", "at_most": limit } }] },
        });
        if let Some(length) = length {
            file["faults"][0]["errors"]["for"] = json!(length);
        }
        assert_eq!(run(&file).verdict, verdict, "{file}");
    }
}

#[test]
fn the_rate_of_arrivals_includes_the_messages_that_expire() {
    let file = json!({
        "version": 1, "title": "A slow consumer", "duration": "20s", "settle": "100s",
        "services": {
            "events": { "topic": { "partitions": 3, "keep_for": "60s" } },
            "worker": { "handler": { "from": { "topic": "events", "group": "g", "batch": 10 }, "steps": [{ "wait": "1s" }] } },
        },
        "clients": { "app": { "calls": "events", "arrivals": { "constant": "10/s" }, "operations": { "append": 1 } } },
        "hypothesis": { "always": [{ "of": "worker", "figure": { "name": "expired_messages", "at_most": 0 } }] },
    });

    let folder = Folder::new("passes-expired-rate");
    folder.write("a.json", file.to_string()).check("run a.json", 1, "10 messages arrived", "");
}

fn consumer_with(on_failure: &str, faults: Json, expectation: Json) -> Json {
    json!({
        "version": 1, "title": "A consumer", "duration": "10s",
        "services": {
            "db": { "single": {} },
            "events": { "topic": { "keep_for": "60s" } },
            "worker": { "handler": { "from": { "topic": "events", "group": "g", "on_failure": on_failure }, "steps": [{ "call": "db" }] } },
        },
        "clients": { "app": { "calls": "events", "arrivals": { "constant": "2/s" }, "operations": { "append": 1 } } },
        "faults": faults,
        "hypothesis": { "always": [expectation] },
    })
}

fn poison_message() -> Json {
    json!({ "errors": { "where": ["worker-0"], "of": "one_message", "at": "1s" } })
}

#[test]
fn a_poison_message_that_is_retried_may_still_expire() {
    let bound = json!({ "of": "worker", "figure": { "name": "expired_messages", "at_most": 0 } });
    for (on_failure, verdict) in [("retry", Verdict::Inconclusive), ("skip", Verdict::Holds)] {
        assert_eq!(run(&consumer_with(on_failure, json!([poison_message()]), bound.clone())).verdict, verdict);
    }
}

/// Both services report the figure of their group. The only partition goes to one of them, whose `on_failure` decides.
#[test]
#[cfg_attr(debug_assertions, ignore = "slow: use --profile ci")]
fn a_poison_message_may_expire_at_another_service_of_the_group() {
    let bound = json!({ "of": "worker2", "figure": { "name": "expired_messages", "at_most": 0 } });
    for (own, other, verdict, expires) in
        [("retry", "skip", Verdict::Inconclusive, true), ("skip", "retry", Verdict::Holds, false)]
    {
        let mut file = consumer_with(own, json!([poison_message()]), bound.clone());
        file["services"]["worker2"] = file["services"]["worker"].clone();
        file["services"]["worker2"]["handler"]["from"]["on_failure"] = json!(other);
        assert_eq!(run(&file).verdict, verdict, "{own}");

        file["duration"] = json!("400s");
        assert_eq!(matches!(run(&file).verdict, Verdict::Refuted(_)), expires, "{own}");
    }
}

#[test]
fn an_abandoned_message_is_explained_by_its_own_deliveries() {
    let faults = json!([poison_message(), { "crash": { "where": ["events-0"], "at": "7s", "for": "1s" } }]);
    let bound = json!({ "of": "worker", "figure": { "name": "skipped_messages", "at_most": 0 } });

    let folder = Folder::new("passes-abandoned").with("a.json", consumer_with("skip", faults, bound).to_string());
    folder.check("run a.json", 1, "got an error from worker-0", "");
}

/// The crashed worker keeps its partition for the 45 s of its session, so the last writes are late whatever `on_failure` says.
#[test]
fn writes_that_were_already_late_are_no_price_of_losing_none() {
    let faults = json!([
        { "crash": { "where": ["db-0"], "at": "1s", "for": "2s" } },
        { "crash": { "where": ["worker-0"], "at": "7s", "for": "1s" } },
    ]);
    let late_writes = ["skip", "retry"].map(|on_failure| {
        let mut file = consumer_with(on_failure, faults.clone(), json!("lost_writes"));
        file["settle"] = json!("1s");
        let run = run(&file);
        run.checks[0].finding.witness.late_writes
    });

    assert!(late_writes[0] > 0);
    assert_eq!(late_writes[0], late_writes[1]);
}

/// The message is delivered at once and after a second. The run ends at 3 s, and the compensation follows at 5 s.
#[test]
fn a_duplicate_that_is_compensated_after_the_run_keeps_its_cause() {
    let file = json!({
        "version": 1, "title": "A slow saga", "duration": "1s", "settle": "2s",
        "services": {
            "stock": { "single": {} },
            "jobs": { "queue": { "visibility_timeout": "1s", "max_receives": 2 } },
            "saga": { "handler": {
                "from": { "queue": "jobs", "at_once": 2 }, "steps": [{ "call": "stock", "undo": {} }, { "wait": "5s" }, "fail"]
            } }
        },
        "clients": { "app": { "calls": "jobs", "arrivals": { "batch": { "items": 1 } }, "operations": { "append": 1 } } },
        "hypothesis": { "always": ["doubled"] }
    });

    let check = &run(&file).checks[0];
    assert_eq!(check.verdict, UNSAFE);
    assert!(check.explanation.contains("applies every copy"), "{}", check.explanation);
}
