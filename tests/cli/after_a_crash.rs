//! A crash leaves an empty cache, a session or a lease behind. An explanation names each if it is the cause, and only then.

use serde_json::{Value as Json, json};

use crate::support::{refuted_checks, run_file};

/// Returns a fault of some nodes that begins just after 10s.
fn fault(family: &str, nodes: &[&str], length: &str) -> Json {
    json!({ family: { "where": nodes, "at": "10050ms", "for": length } })
}

fn scenario(services: Json, users: Json, fault: Json, checks: Json) -> Json {
    json!({
        "version": 1, "title": "After a crash", "duration": "20s", "warm_up": "9s", "services": services,
        "clients": { "users": users }, "faults": [fault], "hypothesis": { "always": checks },
    })
}

fn of_requests() -> Json {
    json!([{ "availability": { "at_least": "99%" } }, { "latency": { "at_most": "200ms" } }])
}

fn of_waits(service: &str) -> Json {
    json!([{ "of": service, "waiting": { "at_most": 10 } }, { "of": service, "waited": { "at_most": "200ms" } }])
}

fn push(list: &mut Json, element: Json) {
    list.as_array_mut().expect("a list").push(element);
}

/// Returns the explanations of the refuted checks.
#[track_caller]
fn explanations(file: &Json) -> Vec<String> {
    let found: Vec<_> = refuted_checks(&run_file(file, 1)).iter().map(|check| check.explanation.clone()).collect();
    assert!(!found.is_empty(), "nothing is refuted in {file}");
    found
}

#[track_caller]
fn assert_named(file: &Json, words: &str) {
    let found = explanations(file);
    assert!(found.iter().all(|explanation| explanation.contains(words)), "{found:#?}");
}

#[track_caller]
fn assert_not_named(file: &Json, words: &str) {
    let found = explanations(file);
    assert!(found.iter().all(|explanation| !explanation.contains(words)), "{found:#?}");
}

/// Returns a store for 50 reads a second behind a cache that gets 150, and that is down for some time.
fn cached_store(outage: &str, checks: Json) -> Json {
    let services = json!({
        "db": { "single": {}, "host": { "work": { "read": "20ms" } } },
        "cache": { "cache": { "of": "db", "ttl": "1h" } },
        "web": { "handler": { "steps": [{ "call": "cache" }] } },
    });
    let users = json!({
        "calls": "web", "arrivals": { "poisson": "150/s" }, "operations": { "read": 1 },
        "keys": { "uniform": { "count": 100 } }, "guards": [],
    });
    scenario(services, users, fault("crash", &["cache-0"], outage), checks)
}

#[test]
#[cfg_attr(debug_assertions, ignore = "slow: use --profile ci")]
fn a_cache_in_front_of_its_store_is_empty_after_a_long_outage_too() {
    let words = r#"The cache "cache" was empty after a restart, and "db" cannot carry the load"#;
    assert_named(&cached_store("10ms", of_requests()), words);
    assert_named(&cached_store("6s", of_waits("db")), words);
}

#[test]
#[cfg_attr(debug_assertions, ignore = "slow: use --profile ci")]
fn an_empty_cache_is_named_without_an_overload() {
    let words = r#"The cache "cache" was empty after a restart, and most of the harmed requests were misses."#;

    let mut limited = cached_store("10ms", of_requests());
    limited["services"]["cache"]["cache"]["guards"] = json!([{ "bulkhead": { "max_concurrent": 2 } }]);
    assert_named(&limited, words);

    let mut distant = cached_store("10ms", of_requests());
    distant["services"]["db"] = json!({ "handler": { "steps": [{ "wait": "300ms" }] } });
    assert_named(&distant, words);
}

#[test]
#[cfg_attr(debug_assertions, ignore = "slow: use --profile ci")]
fn an_empty_cache_is_not_blamed_for_its_outage_or_for_another_fault() {
    assert_not_named(&cached_store("6s", of_requests()), "was empty");

    let mut file = cached_store("10ms", of_requests());
    file["services"]["db"] = json!({ "single": {} });
    push(&mut file["faults"], fault("pause", &["web-0"], "700ms"));
    assert_not_named(&file, "was empty");

    // The cache is warm again when the writes wait for the store.
    file["clients"]["users"]["operations"] = json!({ "read": 30, "write": 1 });
    file["faults"][1] = json!({ "pause": { "where": ["db-0"], "at": "16s", "for": "2s" } });
    assert_not_named(&file, "was empty");
}

fn group(members: u32, session_timeout: &str, fault: Json) -> Json {
    let from =
        json!({ "topic": "events", "group": "g", "commit_every": "200ms", "session_timeout": session_timeout });
    let services = json!({
        "events": { "topic": { "partitions": 4 } },
        "db": { "single": {} },
        "w": { "handler": { "replicas": members, "from": from, "steps": [{ "work": "5ms" }, { "call": "db" }] } },
    });
    let users = json!({
        "calls": "events", "arrivals": { "poisson": "40/s" }, "operations": { "insert": 1 },
        "keys": { "uniform": { "count": 50 } },
    });

    let mut checks = of_waits("events");
    push(&mut checks, json!({ "of": "w", "lag": { "at_most": 40 } }));
    scenario(services, users, fault, checks)
}

#[test]
#[cfg_attr(debug_assertions, ignore = "slow: use --profile ci")]
fn a_group_waits_for_the_session_of_a_silent_member() {
    // In the last case, the run ends before the session.
    let cases = [
        (2, "5s", "crash", "100ms"),
        (1, "4s", "crash", "100ms"),
        (2, "3s", "pause", "9s"),
        (2, "45s", "crash", "1m"),
    ];
    for (members, timeout, family, length) in cases {
        let words = format!(r#"The group of "w" waits up to {timeout} for a silent member (`session_timeout`)."#);
        assert_named(&group(members, timeout, fault(family, &["w-0"], length)), &words);
    }
}

#[test]
#[cfg_attr(debug_assertions, ignore = "slow: use --profile ci")]
fn a_session_is_not_blamed_if_no_member_could_have_done_the_work() {
    for family in ["crash", "pause"] {
        assert_not_named(&group(1, "5s", fault(family, &["w-0"], "6s")), "waits up to");
    }
    assert_not_named(&group(2, "5s", fault("crash", &["w-0", "events-0"], "6s")), "waits up to");
    assert_not_named(&group(2, "2s", fault("crash", &["w-0", "db-0"], "6s")), "waits up to");

    let mut overloaded = group(2, "1s", fault("crash", &["w-0"], "9s"));
    overloaded["services"]["w"]["handler"]["steps"][0]["work"] = json!("45ms");
    assert_not_named(&overloaded, "waits up to");
}

/// Returns a handler whose requests hold one lock for 80ms of every 200ms, so that a fault meets a holder.
fn locking_handler(lease: &str, fault: Json) -> Json {
    let steps = json!([{ "locked": { "by": "locks", "steps": [{ "wait": "80ms" }, { "call": "db" }] } }]);
    let services = json!({
        "locks": { "lock": { "lease": lease } },
        "db": { "single": {} },
        "w": { "handler": { "replicas": 2, "steps": steps } },
    });
    let users =
        json!({ "calls": "w", "arrivals": { "constant": "5/s" }, "operations": { "write": 1 }, "timeout": "1s" });
    scenario(services, users, fault, of_requests())
}

fn locking_workers(lease: &str, fault: Json) -> Json {
    let mut file = locking_handler(lease, fault);
    file["services"]["jobs"] = json!({ "queue": { "visibility_timeout": "2s", "replies": "notified" } });
    file["services"]["w"]["handler"]["from"] = json!("jobs");
    file["clients"]["users"]["calls"] = json!("jobs");
    file["hypothesis"]["always"] = of_waits("jobs");
    push(&mut file["hypothesis"]["always"], json!({ "notified": { "within": "1s" } }));
    file
}

#[test]
#[cfg_attr(debug_assertions, ignore = "slow: use --profile ci")]
fn requests_and_workers_wait_for_the_lease_of_a_dead_holder() {
    let words = r#""locks" frees the lock of a dead holder only when its `lease` of 5s ends."#;
    for design in [locking_handler, locking_workers] {
        let mut file = design("5s", fault("crash", &["w-0", "w-1"], "100ms"));
        assert_named(&file, words);

        file["services"]["w"]["handler"]["steps"][0]["locked"]["max_wait"] = json!("500ms");
        assert_named(&file, words);
    }
}

#[test]
fn senders_that_await_the_work_wait_for_the_lease_too() {
    let mut file = locking_workers("5s", fault("crash", &["w-0", "w-1"], "100ms"));
    file["services"]["jobs"]["queue"]["replies"] = json!("done");
    file["hypothesis"]["always"] = of_requests();
    assert_named(&file, "`lease` of 5s");

    file["faults"][0] = fault("crash", &["w-0", "w-1"], "4s");
    assert_not_named(&file, "`lease`");
}

#[test]
#[cfg_attr(debug_assertions, ignore = "slow: use --profile ci")]
fn a_lease_is_not_blamed_for_a_slow_holder_an_outage_or_a_late_redelivery() {
    for design in [locking_handler, locking_workers] {
        assert_not_named(&design("5s", fault("pause", &["db-0"], "3s")), "`lease`");
        assert_not_named(&design("5s", fault("crash", &["w-0", "w-1"], "4s")), "`lease`");
    }

    let mut file = locking_workers("5s", fault("crash", &["w-0", "w-1"], "100ms"));
    file["services"]["jobs"]["queue"]["visibility_timeout"] = json!("8s");
    file["hypothesis"]["always"] = json!([{ "of": "jobs", "waited": { "at_most": "7s" } }]);
    assert_not_named(&file, "`lease`");
}
