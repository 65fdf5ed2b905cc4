//! `why` and `--repair` give first drafts the same advice, which makes them no worse, and the causes behind that advice.

use serde_json::{Value, json};

use crate::support::{Folder, assert_says, json_of};

const PAY: &str = "/services/shop/handler/steps/0/by_endpoint/pay/0/guards";

fn draft(name: &str) -> Value {
    json_of(format!("tests/cli/drafts/{name}.json"))
}

fn folder_with(test: &str, file: &Value) -> Folder {
    Folder::new(&format!("drafts-{test}")).with("draft.json", file.to_string())
}

/// Returns the folder, the report and the written file.
fn repaired(name: &str, code: i32) -> (Folder, Value, Value) {
    let folder = folder_with(name, &draft(name));
    let report = folder.document("weaknesses draft.json --repair out.json", code);
    let written = folder.json("out.json");
    (folder, report, written)
}

fn explanation(test: &str, file: &Value) -> String {
    folder_with(test, file).document("run draft.json", 1)["checks"][0]["explanation"]
        .as_str()
        .expect("a text")
        .to_owned()
}

#[test]
#[ignore = "long searches: use .ci/run full"]
fn both_commands_give_the_shop_three_quarters_of_its_ten_workers() {
    let (folder, _, written) = repaired("shop-ledger-hangs", 0);
    let bulkhead = json!([{ "bulkhead": { "max_concurrent": 7 } }]);

    // The review also lets the leader hang for good. Its calls then have to end before the customers give up, after 2s.
    assert_eq!(written.pointer(PAY), Some(&json!([bulkhead[0], { "timeout": "1.5s" }])));

    let rows = folder.document("why draft.json", 1)["search"]["remedies"].take();
    assert_eq!(rows[0]["edits"], json!([{ "pointer": PAY, "value": bulkhead }]));
}

#[test]
#[ignore = "long searches: use .ci/run full"]
fn an_avoided_technique_is_in_no_row_and_in_no_repair() {
    let folder = folder_with("avoid", &draft("shop-ledger-hangs"));
    for (avoided, has_bulkhead) in [("bulkhead", false), ("bulkhead:ledger", false), ("bulkhead:customers", true)] {
        let rows =
            folder.document(&format!("why draft.json --runs 200 --avoid {avoided}"), 1)["search"]["remedies"].take();
        assert_eq!(rows.to_string().contains("add bulkhead"), has_bulkhead, "{avoided}");
    }

    let folder = folder_with("avoid-balance", &draft("replicas-with-point"));
    folder.run("weaknesses draft.json --repair out.json --avoid least_request:api", 0);
    assert!(
        folder.read("out.json").contains("outlier_detection") && !folder.read("out.json").contains("least_request")
    );
}

#[test]
fn a_wrong_technique_or_service_is_refused_with_the_closest() {
    let folder = folder_with("avoid-mistakes", &draft("shop-ledger-hangs"));
    folder.check("why draft.json --avoid bulkhed", 2, "", "the closest is bulkhead");
    folder.check("weaknesses draft.json --repair out.json --avoid retry:leger", 2, "", "the closest is ledger");
    folder.check("weaknesses draft.json --avoid retry", 2, "", "--repair");
}

#[test]
#[ignore = "long searches: use .ci/run full"]
fn a_count_with_a_point_gets_the_same_repairs() {
    let (_, with_point, _) = repaired("replicas-with-point", 0);

    let mut plain = draft("replicas-with-point");
    assert!(plain["services"]["api"]["handler"]["replicas"].is_f64());
    plain["services"]["api"]["handler"]["replicas"] = json!(1);
    let plain = folder_with("plain", &plain).document("weaknesses draft.json --repair out.json", 0);
    assert_eq!(with_point["repairs"], plain["repairs"]);
    assert!(plain["repairs"].to_string().contains("the load balancer in front of api"));
}

#[test]
#[cfg_attr(debug_assertions, ignore = "slow: use --profile ci")]
fn letting_a_message_block_its_partition_is_a_decision() {
    let (_, report, written) = repaired("poison-repair", 1);
    assert_eq!(written, draft("poison-repair"));
    assert_eq!(report["decisions"][0]["edits"][0]["value"], "retry");
}

#[test]
#[cfg_attr(debug_assertions, ignore = "slow: use --profile ci")]
fn retries_are_added_at_one_layer() {
    let file = json!({
        "version": 1, "title": "Two hops lose calls", "duration": "20s",
        "services": {
            "edge": { "handler": { "steps": [{ "call": "api" }] } },
            "api": { "handler": { "steps": [{ "call": "db" }] } },
            "db": { "single": {} },
        },
        "clients": { "app": { "calls": "edge", "arrivals": { "constant": "30/s" }, "operations": { "read": 1 }, "guards": [] } },
        "faults": [{ "errors": { "where": ["api-0", "db-0"], "share": "10%", "at": "2s" } }],
        "hypothesis": { "always": [{ "availability": { "at_least": "98%" } }] },
    });
    let rows = folder_with("layers", &file).document("why draft.json", 1)["search"]["remedies"].take();
    let retries =
        rows.as_array().expect("rows").iter().map(|row| row["change"].to_string().matches("add retry").count());
    assert_eq!(retries.max(), Some(1), "{rows:#}");
}

#[test]
#[ignore = "each repair takes half a minute"]
fn the_bank_rides_out_a_late_ledger_and_its_timeouts_fit_into_each_other() {
    let (folder, report, written) = repaired("bank", 1);
    let guards = json!([{ "bulkhead": { "max_concurrent": 150 } }, { "timeout": "3s" }]);
    assert_eq!(written["services"]["writer"]["handler"]["steps"][1]["guards"], guards);
    assert!(report["prices"].to_string().contains("degraded"), "{}", report["prices"]);
    assert!(report["repairs"].to_string().contains("Gunicorn, 4 threads"));
    assert_eq!(report["left_alone"].as_array().map(Vec::len), Some(4));

    let late = r#"/faults=[{"latency":{"links":{"from":{"all":{"of":"ledger"}}},"add":"300ms","at":"25s"}}]"#;
    let payments = r#"/hypothesis={"always":[{"endpoint":"pay","availability":{"at_least":"99%"}}]}"#;
    folder.run(&format!("run out.json --seed 11 --set {late} --set {payments}"), 0);

    // With the default time of an ejection, 1.0% of the requests would fail, and this seed would refute the limit of 1%.
    assert!(report["repairs"].to_string().contains("passes so narrowly"));
    let decided = "--accept isolation:ledger.slow_endpoint --accept redundancy:ledger.single";
    folder.run(&format!("weaknesses out.json --seed 7 {decided}"), 0);
}

#[test]
#[ignore = "each repair takes half a minute"]
fn public_drafts_get_their_usual_repairs_and_decisions() {
    let (_, report, written) = repaired("loki", 1);
    assert_eq!(written["clients"]["alerts"]["balance"]["by"], "least_request");
    assert!(report["decisions"][0]["edits"].to_string().contains("rate_limit"));

    let (_, _, written) = repaired("webhooks", 0);
    assert_eq!(written["services"]["api"]["handler"]["replicas"], 2);

    assert_says(&repaired("bookinfo", 0).1["prices"].to_string(), &["optional_calls_failed", "ejections"]);

    assert_says(&repaired("serverless", 1).1["decisions"].to_string(), &["conditional write", "/dead_letters_to"]);
}

#[test]
#[cfg_attr(debug_assertions, ignore = "slow: use --profile ci")]
fn more_replicas_are_not_offered_against_one_that_answers_with_errors() {
    // Round robin would still give it one request in five.
    let folder = folder_with("round-robin", &draft("round-robin"));
    let report = folder.document("weaknesses draft.json --repair out.json --avoid least_request", 1);
    assert!(!report["decisions"].to_string().contains("/replicas"), "{}", report["decisions"]);
}

#[test]
fn an_ejected_healthy_replica_and_a_late_acknowledgement_are_named() {
    let mut file = json!({
        "version": 1, "title": "The healthy replica is ejected first", "duration": "10s",
        "services": { "api": { "handler": { "replicas": 2, "steps": [{ "call": "db" }] } }, "db": { "single": {} } },
        "clients": { "app": {
            "calls": "api", "arrivals": { "constant": "50/s" }, "operations": { "read": 1 }, "guards": [], "balance": { "outlier_detection": {} },
        } },
        "faults": [{ "crash": { "where": ["db-0"], "at": "1s", "for": "500ms" } }, { "crash": { "at": "4s" } }],
        "hypothesis": { "always": [{ "availability": { "at_least": "80%" } }] },
    });

    // The outage of the store ejects one replica, so only the crash of the other one refutes the expectation.
    let causes = ["api-0", "api-1"].map(|replica| {
        file["faults"][1]["crash"]["where"] = json!([replica]);
        let run = crate::support::run_file(&file, 1);
        run.checks[0].explanation.contains("which had no fault of its own")
    });
    assert_ne!(causes[0], causes[1]);

    assert_says(&explanation("acknowledge", &draft("acknowledge-before")), &["acknowledgement is lost or late"]);
}

#[test]
#[cfg_attr(debug_assertions, ignore = "slow: use --profile ci")]
fn a_cache_that_requests_pass_through_is_named_when_its_origin_is_overloaded() {
    // The origin serves 50 requests a second. A warm cache needs at most 300 in 20s, and an empty one nearly all 200 a second.
    let rates = json!([{ "at": "0s", "rate": "30/s" }, { "at": "20s", "rate": "200/s" }]);
    let mut file = json!({
        "version": 1, "title": "A cache in front", "duration": "90s", "warm_up": "40s",
        "services": {
            "edge": { "handler": { "replicas": 2, "max_concurrent": 200, "max_waiting": 200, "steps": [{ "call": "cdn" }] } },
            "cdn": { "cache": { "of": "origin", "ttl": "20s" } },
            "origin": { "single": {}, "host": { "cores": 1, "work": { "read": "20ms" } } },
        },
        "clients": { "app": {
            "calls": "edge", "arrivals": { "schedule": { "rates": rates } }, "operations": { "read": 1 },
            "keys": { "uniform": { "count": 300 } }, "timeout": "2s", "guards": [],
        } },
        "faults": [{ "crash": { "where": ["cdn-0"], "at": "45s", "for": "100ms" } }],
        "hypothesis": { "after": { "within": "1s", "hold": [{ "availability": { "at_least": "99%" } }] } },
    });
    assert_says(&explanation("cache", &file), &[r#"The cache "cdn" was empty after a restart"#]);

    file["faults"] = json!([{ "crash": { "where": ["origin-0"], "at": "45s", "for": "25s" } }]);
    assert_says(&explanation("cache", &file), &[r#"The cache "cdn" had let its entries expire"#]);
}

#[test]
#[ignore = "the repair takes half a minute"]
fn a_worker_that_repeats_its_messages_also_gets_them_in_order() {
    let (_, report, written) = repaired("voting", 1);
    assert_eq!(written["services"]["worker"]["handler"]["from"]["acknowledge"], "after");
    assert_eq!(written["services"]["redis"]["queue"]["order"], "by_key");
    assert_eq!(report["open"], json!([]));
}

#[test]
#[ignore = "the repair takes a minute"]
fn no_timeout_is_shortened_for_a_weakness_that_stays() {
    let (_, report, written) = repaired("gitlab", 1);
    let dependency = "/services/puma/handler/dependencies/patroni";
    assert_eq!(written.pointer(dependency), draft("gitlab").pointer(dependency));
    assert!(!report["decisions"].to_string().contains("optional"), "{}", report["decisions"]);
}

#[test]
#[ignore = "the repair takes two minutes"]
fn no_bulkhead_refuses_an_order_after_its_payment() {
    let folder = folder_with("magento", &draft("magento"));
    folder.run("weaknesses draft.json --repair out.json", 1);

    let pause = r#"/faults=[{"pause":{"where":["mysql-0"],"at":"5s","for":"15s"}}]"#;
    let orders = r#"/hypothesis={"always":[{"endpoint":"checkout","availability":{"at_least":"100%"}}]}"#;
    folder.run(&format!(r#"run out.json --set {pause} --set {orders} --set /duration="45s""#), 0);
}
