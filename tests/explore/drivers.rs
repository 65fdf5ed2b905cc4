//! A hunt gives a driver to some of its plain clients, and changes the calls of no other.

use serde_json::{Value as Json, json};

use crate::support;

const DRIVER_FIELDS: [&str; 4] = ["attempts", "attempt_timeout", "backoff", "resend_writes"];

/// Returns the scenarios that a hunt draws for a store whose client has these further fields.
fn drawn_with(fields: &Json) -> Vec<Json> {
    let mut file = json!({
        "version": 1, "title": "Driven", "duration": "2s", "services": { "store": { "raft": {} } },
        "clients": { "app": { "calls": "store", "arrivals": { "poisson": "20/s" }, "operations": { "read": 1, "write": 1 } } },
        "swarm": { "level": "deep", "walks": false },
        "hypothesis": { "always": ["linearizable"] },
    });
    file["clients"]["app"] = support::extended(file["clients"]["app"].take(), fields);

    let scenario = support::read(&file);
    (0..64).map(|seed| scenario.drawn(seed).unwrap().resolved).collect()
}

fn clients_of(scenario: &Json) -> impl Iterator<Item = &Json> {
    scenario["clients"].as_object().unwrap().values()
}

fn has_driver(client: &Json) -> bool {
    DRIVER_FIELDS.iter().any(|name| client.get(name).is_some())
}

#[test]
#[cfg_attr(debug_assertions, ignore = "slow: use --profile ci")]
fn an_empty_list_of_guards_changes_no_draw() {
    assert_eq!(drawn_with(&json!({ "guards": [] })), drawn_with(&json!({})));
}

#[test]
#[cfg_attr(debug_assertions, ignore = "slow: use --profile ci")]
fn some_recipes_give_a_plain_client_a_driver_that_resends_no_write() {
    let scenarios = drawn_with(&json!({}));
    let driven = scenarios.iter().filter(|scenario| clients_of(scenario).any(has_driver)).count();
    assert!(0 < driven && driven < scenarios.len(), "{driven} scenarios have a driver");

    for client in scenarios.iter().flat_map(clients_of) {
        assert_ne!(client["resend_writes"], true, "{client}");
    }
}

#[test]
#[cfg_attr(debug_assertions, ignore = "slow: use --profile ci")]
fn a_client_with_guards_or_a_balancer_never_gets_a_driver() {
    for fields in [json!({ "guards": [{ "timeout": "200ms" }] }), json!({ "balance": "least_request" })] {
        for client in drawn_with(&fields).iter().flat_map(clients_of) {
            assert!(!has_driver(client), "{fields}: {client}");
        }
    }
}
