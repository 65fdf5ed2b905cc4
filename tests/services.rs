//! Services in front of others: queueing against closed forms, calls, guards, and the hop at which a refutation begins.

mod caches;
mod causes;
mod hops;
mod notices;
mod overload;
mod queueing;
mod strain;
mod strategies;
mod swarm;
mod waiting;

use partita::check::{Check, Quantity, Subject};
use partita::load::Operation;
use partita::scenario::{Document, Registry, Run, RunOptions, Scenario};
use serde_json::{Value as Json, json};

/// A scenario of these services and other parts: messages take 1 ms, and clients call `api` once.
fn scenario(registry: &Registry, services: &Json, parts: &Json) -> Scenario {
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
            }
            _ => file[name] = part.clone(),
        }
    }
    let document = Document::parse("test", file.to_string().as_bytes()).expect("JSON");
    Scenario::read(&document, registry).unwrap_or_else(|problems| panic!("{problems}"))
}

fn run(services: &Json, parts: &Json) -> Run {
    let scenario = scenario(&Registry::standard(), services, parts);
    scenario.run(RunOptions { seed: 1, keep_trace: false }).expect("a run")
}

fn check<'r>(run: &'r Run, name: &str) -> &'r Check {
    run.checks.iter().find(|check| check.name == name).unwrap_or_else(|| panic!("{name}: {:?}", run.checks))
}

/// A figure of a client or service that is a share.
fn share(run: &Run, name: &str, subject: &Subject) -> f64 {
    let figure = run.figures.iter().find(|figure| figure.name == name && figure.subject == *subject);
    match figure.map(|figure| figure.quantity) {
        Some(Quantity::Share(ppb)) => ppb as f64 / 1e9,
        other => panic!("{name}: {other:?}"),
    }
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
