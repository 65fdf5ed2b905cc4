//! Two spellings of one outage, limit or retry get the same label, price and shrunk size. A note changes nothing.

use partita::check::Phase;
use partita::scenario::Registry;
use serde_json::{Value as Json, json};

use super::remedies::{edited, output_of};
use crate::support::{self, scratch};

/// Returns a scenario in which the client `app` sends 20 reads a second to the service `api`.
fn system(duration: &str, services: Json) -> Json {
    json!({
        "version": 1, "title": "Spellings", "duration": duration, "services": services,
        "clients": { "app": { "calls": "api", "arrivals": { "constant": "20/s" }, "operations": { "read": 1 }, "guards": [] } },
        "hypothesis": { "always": [{ "availability": { "at_least": "99%" } }] }
    })
}

fn output(test: &str, command: &str, file: &Json, options: &str) -> Json {
    let path = scratch(format!("spellings-{test}.json"));
    std::fs::write(&path, file.to_string()).expect("a file");
    output_of(&format!("partita {command} '{}' {options}", path.display()))
}

/// Returns the words for the guarantees that a change gives up.
fn given_up(test: &str, file: &Json, change: &str) -> Vec<String> {
    let compared = output(test, "compare", file, &format!("--price --set-b '{change}'"));
    let lost = compared["gives_up"].as_array().expect("a price");
    lost.iter().map(|it| it["guarantee_words"].as_str().expect("words").to_owned()).collect()
}

#[test]
#[cfg_attr(debug_assertions, ignore = "slow: use --profile ci")]
fn more_attempts_only_outlast_an_outage_however_it_is_written() {
    let node = ["api-0"];
    let about_2s = json!({ "uniform": { "low": "1999ms", "high": "2s" } });
    let turns = json!([{ "node": "api-0", "from": "0s", "until": "2s" }]);
    let outages = [
        ("faults", json!([{ "crash": { "where": node, "at": "3s", "for": "2s" } }])),
        ("faults", json!([{ "crash_loop": { "where": node, "at": "3s", "down": "2s", "up": "10s", "for": "3s" } }])),
        ("faults", json!([{ "restart": { "where": node, "at": "3s", "after": "2s" } }])),
        ("faults", json!([{ "rolling_restart": { "where": node, "at": "3s", "down": "2s" } }])),
        ("faults", json!([{ "rolling_restart": { "steps": turns, "at": "3s" } }])),
        (
            "nemesis",
            json!({ "killer": { "crash": { "where": node }, "every": "3s", "stop": "4s", "for": about_2s } }),
        ),
        (
            "nemesis",
            json!({ "killer": { "restart": { "where": node, "after": "2s" }, "every": "3s", "stop": "4s" } }),
        ),
    ];

    for (field, outage) in outages {
        let mut file = system("10s", json!({ "api": { "single": {} } }));
        let backoff = json!({ "initial": "500ms", "max": "500ms", "jitter": "none" });
        file["clients"]["app"]["guards"] = json!([{ "retry": { "attempts": 3, "backoff": backoff } }]);
        file["clients"]["app"]["timeout"] = json!("30s");
        file[field] = outage;

        let search = output("outage", "why", &file, "--jobs 1")["search"].take();
        let five_attempts = json!([{ "pointer": "/clients/app/guards/0/retry/attempts", "value": 5 }]);
        let row = search["remedies"].as_array().unwrap().iter().find(|row| row["edits"] == five_attempts);
        let row = row.unwrap_or_else(|| panic!("{file}: {search}"));
        assert_eq!(row["harms"], json!(["outlasts_fault"]), "{file}");

        // Five attempts bridge 2s of an outage of 6s, so the 80 reads of the other 4s fail.
        let run = support::run_file(&edited(&edited(&file, &five_attempts), &row["longer_faults"]["edits"]), 1);
        let failed =
            (1.0 - run.availability(Phase::Always).unwrap() as f64 / 1e9) * run.load_operations().len() as f64;
        assert!((failed - 80.0).abs() < 2.0, "{failed} reads fail in {file}");
    }
}

#[test]
#[cfg_attr(debug_assertions, ignore = "slow: use --profile ci")]
fn two_operations_fill_a_limit_however_it_is_written() {
    let steps = json!([{ "wait": "800ms" }]);
    let bulkhead = json!([{ "bulkhead": { "max_concurrent": 40, "max_waiting": 0 } }]);
    let limits = [
        ("handler/max_concurrent", json!({ "handler": { "max_concurrent": 40, "max_waiting": 0, "steps": steps } })),
        ("handler/guards/0/bulkhead/max_concurrent", json!({ "handler": { "guards": bulkhead, "steps": steps } })),
        ("host/max_connections", json!({ "handler": { "steps": steps }, "host": { "max_connections": 40 } })),
    ];

    for (limit, service) in limits {
        let pointer = format!("/services/api/{limit}");
        let mut file = system("1s", json!({ "api": service }));
        file["clients"]["app"]["arrivals"]["constant"] = json!("100/s");
        file["clients"]["app"]["timeout"] = json!("1s");
        file["hypothesis"]["always"][0]["availability"]["at_least"] = json!("100%");

        let shrunk =
            partita::explore::shrink(&support::read(&file), 1, &Registry::standard(), 2_000).expect("a failure");
        assert_eq!((shrunk.after.operations, shrunk.scenario.pointer(&pointer)), (2, Some(&json!(1))), "{limit}");

        // A link that names the replica keeps the search from adding others.
        file["network"] = json!({ "links": [{ "from": "app", "to": "api-0", "latency": "1ms" }] });
        let search = output("limit", "why", &file, "--jobs 1")["search"].take();
        let rows = search["remedies"].as_array().unwrap();
        let mut raised = rows.iter().filter(|row| row["edits"][0]["pointer"] == *pointer).peekable();
        assert!(raised.peek().is_some() && raised.all(|row| row["adds_capacity"] == true), "{search}");
    }
}

#[test]
fn fewer_attempts_have_one_price_however_they_are_written() {
    let mut guarded = system("1s", json!({ "api": { "single": {} } }));
    let mut plain = guarded.clone();
    guarded["clients"]["app"]["guards"] = json!([{ "retry": { "attempts": 3 } }, { "timeout": "100ms" }]);
    super::remove(&mut plain["clients"]["app"], &["guards"]);
    plain["clients"]["app"]["attempts"] = json!(3);
    plain["clients"]["app"]["attempt_timeout"] = json!("100ms");

    for (file, attempts) in [(guarded, "/clients/app/guards/0/retry/attempts"), (plain, "/clients/app/attempts")] {
        let lost = given_up("attempts", &file, &format!("{attempts}=1"));
        assert_eq!(lost, ["3 attempts for a call that fails", "retrying a call that has timed out"]);
        assert_eq!(given_up("attempts", &file, &format!("{attempts}=4")), [""; 0]);
    }
}

#[test]
#[cfg_attr(debug_assertions, ignore = "slow: use --profile ci")]
fn the_price_of_a_change_to_one_call_does_not_depend_on_another() {
    let guards = json!([{ "retry": { "attempts": 3 } }, "circuit_breaker", { "timeout": "200ms" }]);
    let resending = json!([{ "retry": { "attempts": 9, "resend_writes": true } }]);
    let others = [
        json!({ "call": "stock" }),
        json!({ "call": "stock", "guards": guards }),
        json!({ "call": "orders", "guards": guards }),
        json!({ "call": "stock", "guards": resending }),
        json!({ "call": "stock", "undo": { "guards": resending } }),
    ];
    let unguarded = [
        "the protection of its `circuit_breaker`",
        "the protection of its `timeout`",
        "retrying a call that has timed out",
    ];
    let changes: [(&str, &[&str]); 5] = [
        ("/1/guards/0/retry/resend_writes=true", &["at-most-once writes"]),
        ("/1/guards/0/retry/attempts=2", &["3 attempts for a call that fails"]),
        (r#"/1/guards=[{"retry":{"attempts":3}}]"#, &unguarded),
        (r#"/1/undo={"guards":[{"retry":{"resend_writes":true}}]}"#, &[]),
        (r#"/1={"wait":"1ms"}"#, &[]),
    ];

    for other in others {
        let api = json!({ "handler": { "steps": [other, { "call": "orders", "guards": guards }] } });
        let mut file = system("1s", json!({ "api": api, "stock": { "single": {} }, "orders": { "single": {} } }));
        file["clients"]["app"]["operations"] = json!({ "append": 1 });
        for (change, lost) in changes {
            assert_eq!(
                given_up("calls", &file, &format!("/services/api/handler/steps{change}")),
                lost,
                "{change} beside {other}"
            );
        }
    }
}

#[test]
#[cfg_attr(debug_assertions, ignore = "slow: use --profile ci")]
fn a_note_changes_no_run_of_a_hunt() {
    let digests = |note: &str| -> Vec<_> {
        let mut file = system("3s", json!({ "api": { "single": { "note": note } } }));
        file["clients"]["app"]["operations"] = json!({ "write": 1 });
        file["hypothesis"] = json!({ "always": ["lost_writes"] });
        file["swarm"] = json!({ "level": "deep", "walks": false });
        let scenario = support::read(&file);
        (0..16).map(|seed| support::run(&scenario, seed).digest().value()).collect()
    };
    assert_eq!(digests("30s"), digests("a"));
}

#[test]
#[cfg_attr(debug_assertions, ignore = "slow: use --profile ci")]
fn a_call_keeps_its_price_when_others_move() {
    let plain = json!({ "call": "db", "guards": [] });
    let guarded = json!({ "call": "db", "guards": [{ "timeout": "1s" }] });
    let read = json!({ "call": "db", "as": "read", "guards": [] });
    let resent_read = json!({ "call": "db", "as": "read", "guards": [{ "retry": { "resend_writes": true } }] });
    let fenced = |other: bool| json!([{ "locked": { "by": "locks", "steps": [{ "call": "db", "fencing": other }, { "call": "raft", "fencing": true }] } }]);
    let endpoints = json!([{ "by_endpoint": { "a": [guarded], "b": [plain] } }]);

    let timeout = &["the protection of its `timeout`"][..];
    let changes = [
        (json!([guarded, plain]), json!([plain, guarded]), &[][..]),
        (json!([guarded]), json!([read, guarded]), &[]),
        (json!([read, plain]), json!([resent_read, plain]), &[]),
        (json!([read, guarded]), json!([plain]), timeout),
        (endpoints.clone(), json!([plain]), timeout),
        (json!([guarded]), endpoints.clone(), timeout),
        (endpoints.clone(), json!([guarded]), &[]),
        (endpoints.clone(), json!([{ "by_endpoint": { "b": [plain], "a": [guarded] } }]), &[]),
        (endpoints, json!([{ "by_endpoint": { "b": [guarded], "a": [plain] } }]), timeout),
        (fenced(true), fenced(false), &["fencing"]),
    ];

    for (before, after, lost) in changes {
        let api = json!({ "handler": { "steps": before } });
        let mut file = system(
            "1s",
            json!({ "api": api, "db": { "primary_replica": {} }, "raft": { "raft": {} }, "locks": { "lock": {} } }),
        );
        super::remove(&mut file["clients"]["app"], &["operations"]);
        file["clients"]["app"]["endpoints"] = json!({ "a": { "append": 1 }, "b": { "append": 1 } });
        assert_eq!(
            given_up("moves", &file, &format!("/services/api/handler/steps={after}")),
            lost,
            "{before} to {after}"
        );
    }
}

#[test]
#[cfg_attr(debug_assertions, ignore = "slow: use --profile ci")]
fn a_new_retry_and_the_default_of_attempts_only_outlast_an_outage() {
    let mut guarded = system("2s", json!({ "api": { "single": {} } }));
    guarded["clients"]["app"]["arrivals"]["constant"] = json!("100/s");
    guarded["hypothesis"]["always"][0]["availability"]["at_least"] = json!("99.5%");
    guarded["faults"] = json!([{ "crash": { "where": ["api-0"], "at": "990ms", "for": "200ms" } }]);

    // The default of five attempts, 100 ms apart, just bridges 400 ms.
    let mut plain = guarded.clone();
    super::remove(&mut plain["clients"]["app"], &["guards"]);
    plain["clients"]["app"]["attempts"] = json!(2);
    plain["clients"]["app"]["backoff"] = json!("100ms");
    plain["faults"][0]["crash"]["for"] = json!("400ms");

    for (file, setting) in [(guarded, "retry"), (plain, "/attempts")] {
        let search = output("retry", "why", &file, "--jobs 1 --runs 400")["search"].take();
        let rows =
            search["remedies"].as_array().unwrap().iter().filter(|row| row["edits"].to_string().contains(setting));
        let outlasting: Vec<_> = rows.filter(|row| row["longer_faults"]["holds"] == false).collect();
        assert!(!outlasting.is_empty(), "{search}");
        assert!(
            outlasting.iter().all(|row| row["harms"].as_array().unwrap().contains(&json!("outlasts_fault"))),
            "{search}"
        );
    }
}
