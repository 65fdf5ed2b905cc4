//! Endpoints: their way through services and queues, their figures, and the checks of their objects.

use partita_check::{Quantity, Subject, Verdict};
use partita_scenario::{Registry, scripted};
use serde_json::{Value as Json, json};

use super::{asked, check, figure, located_errors, run, scenario, traced};
use crate::support;

fn by_endpoint(branches: Json) -> Json {
    json!({ "handler": { "steps": [{ "by_endpoint": branches }] } })
}

fn load(endpoints: Json, always: Json) -> Json {
    let client =
        json!({ "endpoints": endpoints, "arrivals": { "constant": "100/s" }, "keys": { "uniform": { "count": 3 } } });
    json!({ "duration": "2s", "clients": client, "hypothesis": { "always": always } })
}

fn operations(run: &partita::scenario::Run, endpoint: &str) -> u64 {
    match figure(run, "operations", &Subject::Client(format!("c/{endpoint}"))) {
        Some(Quantity::Count(count)) => count,
        other => panic!("{other:?}"),
    }
}

#[test]
fn each_endpoint_has_its_share_its_figures_and_its_checks() {
    let api = by_endpoint(json!({ "fast": [], "slow": [{ "wait": "10ms" }], "broken": ["fail"] }));
    let available = |endpoint| json!({ "endpoint": endpoint, "availability": { "at_least": "100%" } });
    let always = json!([
        available("fast"), available("broken"), { "of": "c", "endpoint": "slow", "latency": { "at_most": "5ms" } },
        { "of": "c", "endpoint": "fast", "figure": { "name": "latency_max", "at_most": "2ms" } },
    ]);
    let endpoints = json!({ "fast": { "read": 4, "write": 2 }, "slow": { "read": 3 }, "broken": { "read": 1 } });
    let run = run(&json!({ "api": api }), &load(endpoints, always));
    // The deviations are at most 7.
    for (endpoint, expected) in [("fast", 120), ("slow", 60), ("broken", 20)] {
        assert!(operations(&run, endpoint).abs_diff(expected) < 25, "{endpoint}");
    }
    assert_eq!(check(&run, "availability:fast").verdict, Verdict::Holds);
    assert_eq!(check(&run, "figure:c/fast").verdict, Verdict::Holds);
    let broken = format!("All {} unanswered requests reached a `fail` step of api-0.", operations(&run, "broken"));
    assert!(check(&run, "availability:broken").explanation.starts_with(&broken));
    let slow = format!("The {} late answers took 12ms", operations(&run, "slow"));
    assert!(check(&run, "latency:c/slow").explanation.starts_with(&slow));
}

#[test]
fn an_endpoint_passes_through_caches_and_queues_and_survives_their_crash() {
    for replicas in [1, 3] {
        let mut worker = by_endpoint(json!({ "a": [{ "call": "x" }], "renamed": [{ "call": "y" }] }));
        worker["handler"]["from"] = json!("inbox");
        worker["handler"]["steps"].as_array_mut().expect("steps").insert(0, json!({ "wait": "15ms" }));
        let services = json!({
            "api": by_endpoint(json!({ "a": [{ "call": "cache" }], "b": [{ "call": "cache", "endpoint": "renamed" }] })),
            "cache": { "cache": { "of": "inbox", "ttl": "1s" } }, "inbox": { "queue": { "replicas": replicas, "visibility_timeout": "1s" } },
            "worker": worker, "x": { "single": {} }, "y": { "single": {} },
        });
        let mut parts = load(json!({ "a": { "write": 1 }, "b": { "write": 1 } }), json!(["lost_writes"]));
        parts["faults"] =
            json!([{ "crash": { "where": { "all": { "of": "inbox" } }, "at": "1.6s", "for": "300ms" } }]);
        parts["settle"] = json!("8s");
        let run = traced(&services, &parts);
        assert_eq!(run.verdict, Verdict::Holds, "{:?}", run.checks);
        assert!(asked(&run, "x", 2..20)[0] > 0 && asked(&run, "y", 2..20)[0] > 0);
        for call in run.records.exchanges.iter().filter(|call| ["x-0", "y-0"].contains(&run.name(call.callee))) {
            let write = run.history().operations.iter().find(|it| it.request == call.asked.0).expect("a write");
            let is_a = run.recording.endpoint(0, write.number) == Some(partita_host::EndpointId::new("a"));
            assert_eq!(is_a, run.name(call.callee) == "x-0");
        }
    }
}

fn shop() -> (Json, Json) {
    let api = by_endpoint(json!({
        "cart": [{ "call": "carts" }], "profile": [{ "call": "users" }], "health": [{ "work": "1ms" }],
        "checkout": [{ "call": "carts", "as": "write" }, { "call": "mail", "optional": true }],
    }));
    let services = json!({ "api": api, "carts": { "single": {} }, "users": { "single": {} }, "mail": { "handler": { "steps": [] } } });
    let both = json!({ "read": 1, "write": 1 });
    (services, json!({ "cart": both, "profile": both, "health": { "read": 1 }, "checkout": { "write": 1 } }))
}

#[test]
fn endpoints_with_different_stores_have_different_objects() {
    let (mut services, endpoints) = shop();
    let mut parts =
        load(endpoints, json!(["linearizable", "lost_writes", "stale_reads", { "liveness": { "within": "1s" } }]));
    parts["final_reads"] = json!(true);
    let sound = run(&services, &parts);
    assert_eq!(sound.verdict, Verdict::Holds, "{:?}", sound.checks);
    assert_eq!(sound.final_reads, 6, "three keys in each of two stores");
    assert_eq!(figure(&sound, "stale_reads", &Subject::Service("api".to_owned())), Some(Quantity::Count(0)));

    services["users"] = json!({ "single": { "sync": "never" } });
    parts["faults"] =
        json!([{ "crash": { "where": ["users-0"], "at": "1s", "for": "100ms", "disk_keeps": "nothing" } }]);
    let forgetful = run(&services, &parts);
    let check = check(&forgetful, "linearizable");
    assert!(
        matches!(check.verdict, Verdict::Refuted(_)) && check.explanation.starts_with("Objects of \"users\": "),
        "{check:?}"
    );
}

#[test]
fn a_script_carries_the_endpoints() {
    let (services, endpoints) = shop();
    let first = run(&services, &load(endpoints, json!([])));
    let again = support::run_file(&scripted(&first), 1);
    assert_eq!(again.digest().value(), first.digest().value());
    assert_eq!(operations(&again, "checkout"), operations(&first, "checkout"));
}

#[test]
fn each_endpoint_has_its_own_single_points_of_failure() {
    let (services, endpoints) = shop();
    let topology = scenario(&Registry::standard(), &services, &load(endpoints, json!([]))).topology();
    let needed =
        |name: &str| topology.indispensable.iter().find(|it| it.name == name).map(|it| it.needed_for.join(", "));
    assert_eq!(needed("carts").as_deref(), Some("reads of c/cart, writes of c/cart, writes of c/checkout"));
    assert_eq!(needed("users").as_deref(), Some("reads of c/profile, writes of c/profile"));
    assert_eq!(needed("mail"), None);
}

#[test]
fn wrong_endpoints_are_explained_at_their_place() {
    let services = json!({ "api": by_endpoint(json!({ "home": [] })) });
    let check = |client: Json, expectation: Json, expected: &str| {
        let said = located_errors(&services, &client, &json!({ "hypothesis": { "always": [expectation] } }));
        assert!(said.len() == 1 && said[0].starts_with(expected), "{said:?}");
    };
    let (home, plain) = (json!({ "endpoints": { "home": { "read": 1 } } }), json!("linearizable"));
    let step = "/services/api/handler/steps/0/by_endpoint: \"api\"";
    check(
        json!({ "endpoints": { "pay": { "write": 1 } } }),
        plain.clone(),
        &format!("{step} has no branch for the endpoint \"pay\""),
    );
    check(json!({ "operations": { "read": 1 } }), plain.clone(), &format!("{step} chooses its steps by endpoint"));
    check(json!({ "endpoints": { "home": {} } }), plain.clone(), "/clients/c/endpoints: at least one");
    check(json!({ "endpoints": home["endpoints"], "operations": { "read": 1 } }), plain, "/clients/c/endpoints: ");
    let at = "/hypothesis/always/0/endpoint: ";
    check(home.clone(), json!({ "endpoint": "hom", "availability": { "at_least": 1 } }), at);
    check(home.clone(), json!({ "endpoint": "home", "linearizable": {} }), &format!("{at}\"linearizable\" cannot"));
    check(
        home,
        json!({ "endpoint": "home", "figure": { "name": "availability", "at_least": 1 } }),
        &format!("{at}the figures"),
    );
}

#[test]
fn final_reads_pass_pools_that_hold_all_connections() {
    let services = json!({
        "api": { "handler": { "steps": [{ "call": "db", "pool": 2 }] } },
        "db": { "single": {}, "host": { "max_connections": 2 } },
    });
    let mut parts = load(json!({ "save": { "write": 1 } }), json!([]));
    parts["final_reads"] = json!(true);
    let run = run(&services, &parts);
    let reads = &run.history().operations[run.load_operations().len()..];
    assert!(!reads.is_empty() && reads.iter().all(|read| read.outcome.is_answered()), "{reads:?}");
}

#[test]
fn liveness_names_the_endpoint_and_the_failure() {
    let services = json!({ "api": { "handler": { "steps": [{ "by_endpoint": { "good": [], "bad": ["fail"] } }] } } });
    let endpoints = json!({ "good": { "read": 1 }, "bad": { "read": 1 } });
    let says =
        run(&services, &load(endpoints, json!([{ "liveness": { "within": "1s" } }]))).checks.remove(0).explanation;
    assert!(says.starts_with("The load had ended at") && says.contains("c/bad on k0"), "{says}");
    assert!(says.contains("They ended with") && !says.contains("c/good"), "{says}");
}
