//! Designs with one planted weakness: the explanation begins with it, and the first row of `why` removes it at its true price.

use serde_json::{Value as Json, json};

use super::advice::{cost, output, row, rows};
use crate::support::{Folder, assert_says, bundled, refutation, run_file};

/// Returns a design whose users read from "web" 40 times a second, with one fault from 2s to the end of the load.
fn design(services: Json, family: &str, mut fault: Json) -> Json {
    fault["at"] = json!("2s");
    fault["for"] = json!("10s");
    json!({
        "version": 1, "title": "A weak design", "duration": "11s", "warm_up": "7s", "services": services,
        "clients": { "users": { "calls": "web", "arrivals": { "constant": "40/s" }, "operations": { "read": 1 }, "timeout": "1s" } },
        "faults": [{ "id": "f", family: fault }],
        "hypothesis": { "always": [{ "availability": { "at_least": "95%" } }] },
    })
}

/// Returns a design in which "web" makes this call to "back", whose three replicas take 28ms and are hit by a fault.
fn with_call(mut call: Json, family: &str, mut fault: Json) -> Json {
    call["call"] = json!("back");
    fault["where"] = fault.get("where").cloned().unwrap_or(json!({ "all": { "of": "back" } }));
    let back = json!({ "handler": { "replicas": 3, "steps": [{ "work": "28ms" }] }, "host": { "cores": 16 } });
    design(json!({ "back": back, "web": { "handler": { "steps": [call] } } }), family, fault)
}

fn in_zones(kind: Json, zones: Json) -> Json {
    let mut file = design(json!({ "web": kind }), "crash", json!({ "where": { "zone": "a" } }));
    file["hosts"] = json!({ "zones": { "a": {}, "b": {}, "c": {} }, "placement": { "web": zones } });
    file["clients"]["users"]["zone"] = json!("c");
    file
}

fn explanation(file: &Json) -> String {
    refutation(&run_file(file, 1))
}

#[track_caller]
fn assert_begins(file: &Json, start: &str) {
    let found = explanation(file);
    assert!(found.starts_with(start), "{found}");
}

fn remedies(test: &str, file: &Json) -> Vec<Json> {
    let found = Folder::new(test).write("a.json", file.to_string()).document("why a.json --jobs 1", 1);
    found["search"]["remedies"].as_array().expect("rows").clone()
}

#[test]
#[cfg_attr(debug_assertions, ignore = "slow: use --profile ci")]
fn a_timeout_is_missing_only_if_the_call_has_none() {
    let call = r#"The call from "web" to "back""#;
    let hanging = |call: Json| with_call(call, "pause", json!({}));

    assert_begins(&hanging(json!({})), &format!("{call} has no timeout. All"));
    assert_begins(&hanging(json!({ "guards": [{ "timeout": "200ms" }] })), "All 160 unanswered");
    assert_begins(&hanging(json!({ "optional": true })), &format!("{call} has no timeout, although"));
    assert_begins(
        &hanging(json!({ "optional": true, "guards": [{ "timeout": "5s" }] })),
        &format!("{call} has a timeout as long as 5s"),
    );
}

/// Returns a design in which "web" has one step for its two endpoints, and a fault hits the store "db".
fn with_endpoints(step: Json, family: &str) -> Json {
    let services = json!({ "db": { "single": {} }, "web": { "handler": { "steps": [step] } } });
    let mut file = design(services, family, json!({ "where": ["db-0"] }));
    file["clients"]["users"] = json!({
        "calls": "web", "arrivals": { "constant": "40/s" }, "guards": [],
        "endpoints": { "home": { "read": 1 }, "account": { "write": 1 } },
    });
    file
}

/// Returns three steps that choose between two calls: by the endpoint, by the kind of request, and by chance.
fn choices(sound: &Json, weak: &Json) -> [Json; 3] {
    [
        json!({ "by_endpoint": { "home": [sound], "account": [weak] } }),
        json!({ "by_request": { "reads": [sound], "writes": [weak] } }),
        json!({ "chance": { "share": 0.5, "then": [sound], "else": [weak] } }),
    ]
}

#[test]
fn of_two_breakers_the_one_that_refused_is_named() {
    let [short, long] = ["1s", "60s"].map(|open_for| {
        json!({ "call": "db", "guards": [{ "circuit_breaker": { "min_calls": 10, "open_for": open_for } }] })
    });
    let sentences = [
        r#"The circuit breaker of the call from "web" to "db" for "account" stays open for 60s."#,
        r#"The circuit breaker of the call from "web" to "db" stays open for 60s."#,
        r#"The circuit breaker of a call from "web" to "db" stays open too long (`open_for`)."#,
    ];

    for (step, sentence) in choices(&short, &long).into_iter().zip(sentences) {
        let mut file = with_endpoints(step, "crash");
        file["faults"][0]["crash"]["for"] = json!("3s");
        let found = explanation(&file);
        assert!(found.contains(sentence), "{found}");
    }
}

#[test]
#[cfg_attr(debug_assertions, ignore = "slow: use --profile ci")]
fn of_two_timeouts_that_of_the_awaited_call_is_named() {
    let guarded = json!({ "call": "db", "optional": true, "guards": [{ "timeout": "20ms" }] });
    let unguarded = json!({ "call": "db", "optional": true });
    let sentences = [
        r#"The call from "web" to "db" for "account" has no timeout, although"#,
        r#"The call from "web" to "db" has no timeout, although"#,
        r#"Requests wait too long for a call from "web" to "db", although"#,
    ];
    for (step, sentence) in choices(&guarded, &unguarded).into_iter().zip(sentences) {
        assert_begins(&with_endpoints(step, "pause"), sentence);
    }

    let mut in_a_row = with_endpoints(json!({}), "pause");
    in_a_row["services"]["web"]["handler"]["steps"] = json!([guarded, { "call": "db" }]);
    assert_says(&explanation(&in_a_row), &[r#"The call from "web" to "db" has no timeout."#]);
}

#[test]
fn a_bad_replica_stays_only_if_nothing_could_eject_it() {
    let one_hangs = |call: Json| with_call(call, "pause", json!({ "where": ["back-1"] }));
    assert_begins(
        &one_hangs(json!({})),
        r#"Nothing takes a bad replica of "back" out of service: it has no readiness"#,
    );

    let lenient =
        json!({ "balance": { "outlier_detection": { "consecutive_failures": 1_000, "success_rate": "off" } } });
    assert!(!explanation(&one_hangs(lenient)).contains("Nothing takes"));
}

#[test]
fn a_probe_or_a_failover_that_comes_late_is_named() {
    let mut probed = with_call(json!({}), "pause", json!({ "where": ["back-1"] }));
    probed["services"]["back"]["handler"]["health"] =
        json!({ "readiness": { "period": "1s", "failure_threshold": 5 } });
    probed["warm_up"] = json!("2s");
    assert_begins(&probed, r#"The probes of "back" needed"#);

    let store = json!({ "web": { "primary_replica": { "failover": { "after": "8s" } } } });
    assert_begins(&design(store, "pause", json!({ "where": ["web-0"] })), r#"A failover of "web" takes 8s"#);
}

#[test]
fn a_backlog_outlives_its_fault_if_the_workers_have_no_reserve() {
    let services =
        json!({ "web": { "queue": {} }, "w": { "handler": { "from": "web", "steps": [{ "wait": "16ms" }] } } });
    let mut file = design(services, "pause", json!({ "where": ["w-0"] }));
    file["duration"] = json!("20s");
    file["warm_up"] = json!("0s");
    file["clients"]["users"]["operations"] = json!({ "write": 1 });
    file["hypothesis"] =
        json!({ "after": { "within": "3s", "hold": [{ "of": "web", "waiting": { "at_most": 30 } }] } });
    assert_begins(&file, "The backlog has outlived its trigger, which ended at 12s. The workers have little spare");
}

#[test]
#[cfg_attr(debug_assertions, ignore = "slow: use --profile ci")]
fn two_calls_get_their_timeouts_together_and_reach_their_fallbacks_without_harm() {
    let mut file = with_call(json!({ "guards": ["fallback"] }), "pause", json!({}));
    let steps = file["services"]["web"]["handler"]["steps"].as_array_mut().expect("steps");
    steps.push(steps[0].clone());
    file["hypothesis"]["always"] = json!([{ "latency": { "quantile": 0.9, "at_most": "300ms" } }]);

    let rows = remedies("twin-calls", &file);
    assert_eq!(row(&rows[..1], ", and add timeout")["harms"], json!([]));
}

#[test]
fn a_zone_is_blamed_only_if_the_whole_zone_was_lost() {
    let mut file = in_zones(json!({ "raft": {} }), json!(["a", "a", "b"]));
    assert_begins(&file, r#"The zone "a" held the majority of the 3 replicas of "web"."#);

    file["faults"][0]["crash"]["where"] = json!(["web-1", "web-2"]);
    assert_begins(&file, "All 160 unanswered");
}

#[test]
fn a_breaker_ignores_slow_answers_only_without_slow_after() {
    let slowed = |breaker: Json| {
        let mut file = with_call(json!({ "guards": [{ "circuit_breaker": breaker }] }), "slow", json!({ "cpu": 20 }));
        file["hypothesis"]["always"] = json!([{ "latency": { "quantile": 0.5, "at_most": "200ms" } }]);
        file
    };
    assert_begins(&slowed(json!({})), r#"The circuit breaker of the call from "web" to "back" ignores slow answers"#);
    assert_begins(&slowed(json!({ "slow_after": "900ms" })), "The 160 late answers");
}

#[test]
#[cfg_attr(debug_assertions, ignore = "slow: use --profile ci")]
fn the_weakness_of_a_bundled_pattern_is_in_its_first_two_sentences() {
    let cases = [
        ("patterns/metastable", r#"retries by "users", which have no `budget`"#),
        ("patterns/cold-cache", r#"The cache "cache" was empty after a restart"#),
        ("systems/deep-health-checks", r#"The readiness probe of "shop" depends on "db""#),
        ("systems/n-plus-one", r#"The calls of "shop" run one after the other"#),
    ];
    for (name, weakness) in cases {
        let found = explanation(&bundled(name, &[]).resolved);
        assert!(found.split(". ").take(2).any(|sentence| sentence.contains(weakness)), "{name}: {found}");
    }
}

#[test]
#[cfg_attr(debug_assertions, ignore = "slow: use --profile ci")]
fn an_optional_call_gets_half_of_the_usual_objective() {
    // An answer takes only 28ms and two hops of 1ms, and the file states no latency, so the objective is one second.
    let mut file = with_call(json!({ "optional": true }), "pause", json!({}));
    file["network"] = json!({ "latency": "1ms" });
    assert_eq!(remedies("fitted-timeout", &file)[0]["change"], "web, call to back: add timeout 500ms");
}

#[test]
#[cfg_attr(debug_assertions, ignore = "slow: use --profile ci")]
fn a_new_retry_only_outlasts_an_outage() {
    assert_eq!(row(&rows("store-restarts", 300), "add retry (attempts")["harms"], json!(["outlasts_fault"]));
}

#[test]
#[cfg_attr(debug_assertions, ignore = "slow: use --profile ci")]
fn a_removed_timeout_only_outlasts_a_pause() {
    // The users wait for 1s, which covers a pause of 700ms but not one of 2.1s.
    let mut file = with_call(json!({ "guards": [{ "timeout": "40ms" }] }), "pause", json!({}));
    file["faults"][0]["pause"]["at"] = json!("8s");
    file["faults"][0]["pause"]["for"] = json!("700ms");

    let rows = remedies("removed-timeout", &file);
    assert!(!rows.is_empty() && rows.iter().all(|row| row["harms"] != json!([])), "{rows:#?}");
}

#[test]
#[cfg_attr(debug_assertions, ignore = "slow: use --profile ci")]
fn a_pool_that_is_far_too_small_is_enlarged_rather_than_removed() {
    // 40 calls a second of 300ms each need 12 connections, so twice the pool is not enough.
    let mut file = with_call(json!({ "pool": 4 }), "pause", json!({}));
    file["faults"] = json!([]);
    file["services"]["back"]["handler"]["steps"] = json!([{ "wait": "300ms" }]);
    row(&remedies("small-pool", &file)[..1], "pool 4 -> ");
}

#[test]
#[cfg_attr(debug_assertions, ignore = "slow: use --profile ci")]
fn isolation_ranks_above_more_workers() {
    let rows = remedies("isolation-first", &bundled("patterns/no-bulkhead", &[]).resolved);
    assert_eq!(row(&rows[..1], "call to ledger")["adds_capacity"], false);
}

#[test]
#[ignore = "long searches: use .ci/run full"]
fn an_early_acknowledgement_is_named_and_moved() {
    let file = bundled("patterns/acknowledged-too-early", &[]).resolved;
    assert!(explanation(&file).contains(r#""sender" acknowledges a message before its work"#));
    row(&remedies("early-acknowledgement", &file)[..1], "acknowledge before -> after");
}

#[test]
#[cfg_attr(debug_assertions, ignore = "slow: use --profile ci")]
fn a_failover_is_the_sum_of_its_timers() {
    // 8s of 30s are 27%: more than an error budget of 15%, and less than one of 50%.
    let report = output("why", "slow-promotion", &[]);
    assert!(report.contains("takes 10s to notice the loss (`after`) plus 8s to promote"), "{report}");
    assert!(report.contains("`promote_after` alone exceeds the error budget"), "{report}");
    assert!(report.contains(r#"It does not change `promote_after` of "db""#), "{report}");

    let lenient = output("run", "slow-promotion", &["--set", "/hypothesis/always/0/availability/at_least=0.5"]);
    assert!(!lenient.contains("alone exceeds"), "{lenient}");
}

#[test]
#[cfg_attr(debug_assertions, ignore = "slow: use --profile ci")]
fn a_witness_is_no_spare_standby() {
    let report = output("why", "stalled-standby", &[]);
    assert_says(&report, &["waits for both replicas that hold data", r#"It did not add replicas to "db""#]);
}

#[test]
fn long_jobs_are_not_averaged_with_short_requests() {
    let report = output("run", "long-job", &[]);
    assert!(report.contains("6 long jobs of up to 2s held up requests that typically need 5ms"), "{report}");
    assert!(!report.contains("the capacity") && !report.contains("of work"), "{report}");
}

#[test]
#[cfg_attr(debug_assertions, ignore = "slow: use --profile ci")]
fn a_tiny_budget_goes_to_the_change_that_the_cause_names() {
    let report = output("why", "slow-chain", &["--events", "24000"]);
    assert!(report.contains("not confirmed c: ") && report.contains("cannot confirm a remedy"), "{report}");
}

#[test]
#[cfg_attr(debug_assertions, ignore = "slow: use --profile ci")]
fn cores_are_a_price_and_further_answers_are_none() {
    let rows = rows("few-cores", 200);
    let cores = row(&rows, "host.cores 1 -> 2");
    assert_eq!(cost(cores, "cores"), [1, 2]);
    assert!(!cores["price"].to_string().contains("messages"), "{cores}");

    let rows = remedies("more-answers", &bundled("systems/deep-health-checks", &[]).resolved);
    assert_eq!(row(&rows[..1], "remove the call to db")["harms"], json!([]));
}

#[test]
#[cfg_attr(debug_assertions, ignore = "slow: use --profile ci")]
fn a_fallback_degrades_answers_even_if_there_were_none_before() {
    assert_eq!(row(&rows("shared-breaker", 300), "add fallback")["harms"], json!(["degrades_answers"]));
}

#[test]
#[cfg_attr(debug_assertions, ignore = "slow: use --profile ci")]
fn leaving_out_a_protective_setting_has_a_price() {
    let call = json!({ "call": "db", "undo": {}, "guards": [{ "retry": { "budget": 0.1 } }] });
    let services = json!({
        "db": { "single": {} },
        "web": { "queue": {} },
        "w": { "handler": { "from": { "queue": "web", "remember_for": "1m" }, "max_concurrent": 4, "max_waiting": 4, "steps": [call] } },
    });
    let file = json!({
        "version": 1, "title": "Healthy", "duration": "1s", "services": services, "hypothesis": { "always": ["lost_writes"] },
        "clients": { "users": { "calls": "web", "arrivals": { "constant": "10/s" }, "operations": { "append": 1 } } },
    });
    let folder = Folder::new("protections").with("a.json", file.to_string());

    for path in ["max_waiting", "from/remember_for", "steps/0/undo", "steps/0/guards/0/retry/budget"] {
        let compared = folder.document(&format!("compare a.json --price --set-b /services/w/handler/{path}=null"), 0);
        let words = format!("the protection of its `{}`", path.rsplit('/').next().expect("a name"));
        assert_eq!(compared["gives_up"], json!([{ "of": "w", "guarantee_words": words }]));
    }

    // Without the retry, its budget is not missed.
    let compared = folder.document("compare a.json --price --set-b /services/w/handler/steps/0/guards=[]", 0);
    assert!(!compared["gives_up"].to_string().contains("budget"), "{compared}");
}

#[test]
fn a_full_bulkhead_is_explained_by_its_own_calls_and_their_wait_for_a_shared_pool() {
    let report = json!({ "call": "back", "guards": [{ "bulkhead": { "max_concurrent": 2 } }] });
    let steps = json!([{ "by_endpoint": { "report": [report], "login": [{ "call": "back" }] } }]);
    let services = json!({ "back": { "single": {} }, "web": { "handler": { "steps": steps, "dependencies": { "back": { "pool": 4 } } } } });

    let links = json!({ "from": ["back-0"], "to": ["web-0"] });
    let mut file = design(services, "latency", json!({ "links": links, "endpoint": "login", "add": "500ms" }));
    let endpoints = json!({ "report": { "read": 1 }, "login": { "read": 1 } });
    file["clients"]["users"] = json!({ "calls": "web", "arrivals": { "constant": "40/s" }, "endpoints": endpoints, "timeout": "30s", "guards": [] });

    assert_says(&explanation(&file), &["bulkhead", "waiting for the connection pool"]);
}
