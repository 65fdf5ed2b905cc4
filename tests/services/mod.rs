//! Services in front of others: queueing against closed forms, calls, guards, and the hop at which a refutation begins.

mod balancing;
mod batches;
mod bounded_figures;
mod cache_guards;
mod caches;
mod capacity;
mod causes;
mod change_feeds;
mod connections;
mod dead_letters;
mod defaults;
mod demand;
mod dependencies;
mod deployments;
mod dropped_writes;
mod end_of_load;
mod endpoints;
mod guards;
mod health;
mod hidden_load;
mod hits;
mod hops;
mod idle_workers;
mod keepalive;
mod lasting_load;
mod late_keys;
mod load;
mod locks;
mod measures;
mod models;
mod neighbours;
mod notices;
mod objects;
mod omissions;
mod overload;
mod own_kinds;
mod parallel;
mod pools;
mod product_settings;
mod proxies;
mod queueing;
mod queues;
mod request_trees;
mod sagas;
mod scaling;
mod shards;
mod side_calls;
mod strategies;
mod stuck_calls;
mod subsets;
mod surge;
mod swarm;
mod tcp;
mod templates;
mod termination;
mod topics;
mod unset;
mod waiting;
mod witnesses;
mod zones;

use std::ops::Range;

use partita::load::Operation;
use partita::scenario::{Document, Registry, Run, Scenario};
use partita_check::{Quantity, Subject};
use serde_json::{Value as Json, json};

use crate::support::{self, check, count, figure};

/// A scenario of these services and other parts: messages take 1 ms, and clients call `api` once.
fn scenario(registry: &Registry, services: &Json, parts: &Json) -> Scenario {
    Scenario::read(&document(services, parts), registry).unwrap_or_else(|problems| panic!("{problems}"))
}

/// The errors in a scenario.
fn errors(services: &Json, parts: &Json) -> Vec<String> {
    let problems = Scenario::read(&document(services, parts), &Registry::standard()).err();
    problems.iter().flat_map(|problems| problems.iter()).map(|problem| problem.says.clone()).collect()
}

fn document(services: &Json, parts: &Json) -> Document {
    let mut file = json!({
        "version": 1,
        "title": "A test",
        "duration": "20s",
        "network": { "latency": "1ms" },
        "services": services,
        "clients": { "c": { "calls": "api", "arrivals": { "poisson": "500/s" }, "operations": { "read": 1 }, "attempts": 1 } },
    });
    for (name, part) in parts.as_object().expect("an object") {
        match (file[name].as_object_mut(), part) {
            (Some(whole), Json::Object(part)) if name == "clients" => {
                let client = whole["c"].as_object_mut().expect("a client");
                client.extend(part.clone());
                if part.contains_key("guards") {
                    client.remove("attempts");
                }
                if part.contains_key("endpoints") {
                    client.remove("operations");
                } else if client["operations"].get("script").is_some() {
                    client.remove("arrivals");
                }
            }
            _ => file[name] = part.clone(),
        }
    }
    Document::parse("test", file.to_string().as_bytes()).expect("JSON")
}

fn run(services: &Json, parts: &Json) -> Run {
    let scenario = scenario(&Registry::standard(), services, parts);
    support::run(&scenario, 1)
}

/// A run that keeps its calls and gauges.
fn traced(services: &Json, parts: &Json) -> Run {
    let scenario = scenario(&Registry::standard(), services, parts);
    support::run_traced(&scenario, 1)
}

/// The warnings about a scenario.
fn warnings(services: &Json, parts: &Json) -> Vec<String> {
    scenario(&Registry::standard(), services, parts).warnings.iter().map(|warning| warning.says.clone()).collect()
}

/// The errors in a file with these services and other parts, each with its pointer. The client `c` calls `api`.
fn located_errors(services: &Json, client: &Json, parts: &Json) -> Vec<String> {
    let mut file = json!({ "version": 1, "title": "A test", "duration": "1s", "services": services, "clients": { "c": client } });
    (file["clients"]["c"]["calls"], file["clients"]["c"]["arrivals"]) = (json!("api"), json!({ "constant": "1/s" }));
    let document = support::document(&support::extended(file, parts));
    let problems = Scenario::read(&document, &Registry::standard()).err();
    problems.iter().flat_map(|all| all.iter()).map(|it| format!("{}: {}", it.place.pointer, it.says)).collect()
}

/// The service `api`, whose replicas answer after a wait.
fn api(replicas: u32, wait: &str) -> Json {
    json!({ "api": { "handler": { "replicas": replicas, "steps": [{ "wait": wait }] } } })
}

/// The operations of a client that makes this request at each of these milliseconds.
fn script(request: &str, milliseconds: &[u64]) -> Json {
    let operation = |(number, at): (usize, &u64)| {
        let what = if request == "read" { json!({ "key": 0 }) } else { json!({ "key": number, "value": number }) };
        json!({ "number": number, "at": format!("{at}ms"), request: what })
    };
    json!({ "script": milliseconds.iter().enumerate().map(operation).collect::<Vec<_>>() })
}

/// How many calls each replica of a service was sent within these seconds of a [`traced`] run.
fn asked(run: &Run, service: &str, seconds: Range<u64>) -> Vec<usize> {
    let nodes = (0..).zip(&run.homes).filter(|(_, home)| home.service.as_deref() == Some(service));
    let calls = run.records.exchanges.iter().filter(|call| seconds.contains(&(call.made.as_nanos() / 1_000_000_000)));
    nodes.map(|(node, _)| calls.clone().filter(|call| call.callee.0 == node).count()).collect()
}

/// How many operations were not answered.
fn unanswered(run: &Run) -> usize {
    run.history().operations.iter().filter(|operation| !operation.outcome.is_answered()).count()
}

/// A figure of a client or service that is a share.
fn share(run: &Run, name: &str, subject: &Subject) -> f64 {
    match figure(run, name, subject) {
        Some(Quantity::Share(ppb)) => ppb as f64 / 1e9,
        other => panic!("{name}: {other:?}"),
    }
}

/// A figure of a client or service that is a time.
fn seconds(run: &Run, name: &str, subject: &Subject) -> f64 {
    match figure(run, name, subject) {
        Some(Quantity::Time(time)) => time.as_nanos() as f64 / 1e9,
        other => panic!("{name}: {other:?}"),
    }
}

#[track_caller]
fn assert_near(found: f64, expected: f64, tolerance: f64) {
    assert!((found - expected).abs() <= tolerance, "{found} is not within {tolerance} of {expected}");
}

fn verdicts(run: &Run) -> Vec<&str> {
    run.checks.iter().map(|check| check.verdict.name()).collect()
}

/// Whether each operation was answered.
fn answered(run: &Run) -> Vec<bool> {
    run.history().operations.iter().map(|operation| operation.outcome.is_answered()).collect()
}

fn of_service(name: &str) -> Subject {
    Subject::Service(name.to_owned())
}

fn of_client() -> Subject {
    Subject::Client("c".to_owned())
}

/// From the start of an operation to its answer, without the two messages, in milliseconds.
fn milliseconds(operation: &Operation) -> f64 {
    operation.completed.since(operation.invoked).as_nanos() as f64 / 1e6 - 2.0
}
