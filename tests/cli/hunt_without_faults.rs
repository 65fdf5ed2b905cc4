//! A hunt does not pass a design that fails without any fault, and does not blame one for its first election.

use std::panic::catch_unwind;

use partita::property::Property;
use partita::scenario::Registry;
use serde_json::{Value as Json, json};

use crate::support::{Folder, assert_says, run_file};

/// A key is written five times a second and cached for 5s, so most answers are older than the 1s that is allowed.
fn old_answers() -> Json {
    json!({
        "version": 1, "title": "A cache keeps a value for 5 s, and answers may be 1 s old", "duration": "10s",
        "services": { "db": { "single": {} }, "edge": { "cache": { "of": "db", "ttl": "5s" } } },
        "clients": {
            "app": { "calls": "edge", "arrivals": { "poisson": "50/s" }, "operations": { "read": 1 } },
            "admin": { "calls": "db", "arrivals": { "poisson": "5/s" }, "operations": { "write": 1 } },
        },
        "hypothesis": { "always": [{ "of": "edge", "age": { "at_most": "1s" } }, { "of": "db", "lost_writes": {} }] },
    })
}

/// A handler waits for 20ms, and then calls a store. So no answer comes within 10ms, and a healthy one comes within 100ms.
fn behind_handler(store: Json, hypothesis: Json) -> Json {
    json!({
        "version": 1, "title": "A handler and its store", "duration": "3s",
        "services": { "db": store, "api": { "handler": { "steps": [{ "wait": "20ms" }, { "call": "db" }] } } },
        "clients": { "app": { "calls": "api", "arrivals": { "constant": "100/s" }, "operations": { "read": 1, "write": 1 } } },
        "hypothesis": hypothesis,
    })
}

fn p99(at_most: &str) -> Json {
    json!([{ "latency": { "quantile": "99%", "at_most": at_most } }])
}

fn folder(test: &str, file: &Json) -> Folder {
    Folder::new(&format!("without-faults-{test}")).with("a.json", file.to_string())
}

/// Asserts that a hunt refutes a check without faults, and that the command of its report does so too.
#[track_caller]
fn assert_refuted(folder: &Folder, options: &str, check: &str) -> Json {
    let report = folder.document(&format!("hunt a.json --seeds 0..2 --no-shrink {options}"), 1);
    assert_eq!((&report["verdict"], &report["without_faults"]["check"]), (&json!("refuted"), &json!(check)));

    let command = report["without_faults"]["command"].as_str().expect("a command").replace('\'', "");
    let arguments = &command[command.find(" run ").expect("it runs the file") + 1..];
    if cfg!(unix) {
        assert_says(
            &folder.run(&format!("{arguments} --no-why"), 1).stdout,
            &[check.split(':').next().expect("a name")],
        );
    }
    report
}

#[test]
#[cfg_attr(debug_assertions, ignore = "slow: use --profile ci")]
fn a_hunt_reports_the_failure_and_still_searches() {
    let folder = folder("age", &old_answers());
    let report = assert_refuted(&folder, "--out bug.json", "age:edge");
    assert_eq!((&report["runs"], &report["failure"]), (&json!(2), &Json::Null));
    folder.run("run bug.json --no-why", 1);

    let text = folder.run("hunt a.json --seeds 0..2", 1).stdout;
    assert!(text.starts_with("REFUTED") && !text.contains("HOLDS"), "{text}");
    assert_says(&text, &["see:      partita run a.json\n"]);

    // A value that is cached for 500ms is never 1s old.
    let report = folder.document(r#"hunt a.json --seeds 0..2 --set /services/edge/cache/ttl="500ms""#, 0);
    assert_eq!(report["without_faults"], Json::Null);

    // The kept failure is searched as it is written, but its design gets the run again.
    assert_eq!(folder.document("hunt bug.json --seeds 0..2", 0)["without_faults"], Json::Null);
    folder.run("hunt bug.json --design --seeds 0..2", 1);
}

#[test]
#[cfg_attr(debug_assertions, ignore = "slow: use --profile ci")]
fn before_counts_as_always_and_the_other_phases_do_not() {
    let mut file =
        behind_handler(json!({ "single": {} }), json!({ "before": p99("10ms"), "always": ["lost_writes"] }));
    file["faults"] = json!([{ "crash": { "where": ["db-0"], "at": "2s", "for": "100ms" } }]);
    assert_refuted(&folder("before", &file), "", "latency");

    // The crash fails 3% of the requests, and only the crash restarts a process.
    let all_answered = json!({ "availability": { "at_least": "100%" } });
    let some_unanswered = json!({ "figure": { "name": "longest_outage", "at_least": "50ms" } });
    file["hypothesis"] = json!({ "during": p99("10ms"), "always": ["lost_writes", all_answered, some_unanswered] });
    folder("during", &file).run("hunt a.json --seeds 0..2", 0);
}

#[test]
#[cfg_attr(debug_assertions, ignore = "slow: use --profile ci")]
fn a_file_with_nothing_else_to_hunt_is_refuted_too() {
    let mut file = behind_handler(json!({ "handler": { "steps": [] } }), json!({ "always": p99("10ms") }));
    file["clients"]["app"]["operations"] = json!({ "read": 1 });
    let folder = folder("nothing-else", &file);
    assert_eq!(assert_refuted(&folder, "", "latency")["runs"], 0);
    folder.run(r#"hunt a.json --set /hypothesis/always/0/latency/at_most="100ms""#, 3);
}

#[test]
#[cfg_attr(debug_assertions, ignore = "slow: use --profile ci")]
fn the_first_election_is_not_blamed_and_hides_nothing() {
    let rates = json!([{ "at": "0s", "rate": "100/s" }]);
    let loads = [json!({ "constant": "100/s" }), json!({ "schedule": { "rates": rates } })];
    for (number, arrivals) in loads.into_iter().enumerate() {
        // No leader is elected within 150ms, which is 5% of the run.
        let mut file = behind_handler(json!({ "raft": {} }), json!({ "always": p99("100ms") }));
        file["clients"]["app"]["arrivals"] = arrivals;
        assert!(run_file(&file, 1).verdict.class().is_some());

        let folder = folder(&format!("election-{number}"), &file);
        folder.run("hunt a.json --seeds 0..2", 0);
        assert_refuted(&folder, r#"--set /hypothesis/always/0/latency/at_most="10ms""#, "latency");
    }
}

#[test]
#[cfg_attr(debug_assertions, ignore = "slow: use --profile ci")]
fn a_breaker_that_the_first_election_opens_is_not_blamed() {
    let mut file = behind_handler(json!({ "raft": {} }), json!({ "always": p99("100ms") }));
    file["services"]["api"]["handler"]["steps"][1]["guards"] =
        json!([{ "circuit_breaker": { "min_calls": 5, "open_for": "60s" } }, { "timeout": "50ms" }]);
    assert_eq!(run_file(&file, 1).availability(partita::check::Phase::Always), Some(0));

    let stdout = folder("breaker", &file).command("hunt a.json --seeds 0..2 --format json").output().unwrap().stdout;
    let report: Json = serde_json::from_slice(&stdout).expect("a report");
    assert_eq!((&report["without_faults"], &report["runs"]), (&Json::Null, &json!(2)));
}

#[test]
#[cfg_attr(debug_assertions, ignore = "slow: use --profile ci")]
fn a_suite_and_a_property_test_fail_too() {
    let mut file = old_answers();
    file["swarm"] = json!("deep");
    let folder = folder("suite", &file);

    let case = &folder.document("suite a.json --seeds 0..2 --junit report.xml", 1)["scenarios"][0];
    assert_eq!((&case["verdict"], &case["without_faults"]), (&json!("refuted"), &json!(true)));
    assert_says(&folder.read("report.xml"), &["without faults; expected holds"]);
    assert_says(&folder.read("report.xml"), &["partita run a.json --set /swarm=null"]);
    folder.run("run a.json --set /swarm=null --no-why", 1);

    let hunt = |ttl: &str| {
        let property = Property::new(Registry::standard()).named("old").regressions(folder.path("kept"));
        property.set("/services/edge/cache/ttl", ttl).hunt_file(folder.path("a.json"), 0..2);
    };
    let story = catch_unwind(std::panic::AssertUnwindSafe(|| hunt("\"5s\""))).expect_err("it fails");
    assert_says(story.downcast_ref::<String>().expect("a text"), &["The design fails without any fault."]);
    hunt("\"500ms\"");
}
