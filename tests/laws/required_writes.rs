//! Endpoints with several calls in any order, and the law that each of their required writes is judged exactly once.

use partita::load::Outcome;
use partita_check::{Quantity, Subject, Verdict};
use partita_kernel::{Draw, SplitMix64};
use serde_json::{Value as Json, json};

use super::generator::surroundings::Surroundings;
use super::{add_fault, for_all_from, members, run};
use crate::support::figure;

const STORES: [&str; 3] = ["wiped", "orders", "carts"];
const ENDPOINTS: [&str; 3] = ["buy", "rate", "browse"];

/// Lets a handler of some generated scenarios also pass its writes to a further store and to a service without one, in any order.
pub fn add_to(file: &mut Json, case: u64) {
    let mut draws = SplitMix64::new(case ^ 0x6f72_6465_7273);
    let has_custom_operations = file["clients"].to_string().contains("\"custom\"");
    let handler = members(&mut file["services"]).filter_map(|(_, service)| service.get_mut("handler")).last();
    let Some(handler) = handler.filter(|_| draws.below(5) == 0 && !has_custom_operations) else { return };

    let mut steps = &mut handler["steps"];
    if steps[0].get("by_endpoint").is_some() {
        steps = &mut steps[0]["by_endpoint"]["one"];
    }
    let steps = steps.as_array_mut().expect("steps");
    for callee in ["journal", "mail"] {
        let step = json!({ "by_request": { "reads": [], "writes": [{ "call": callee, "guards": [] }] } });
        steps.insert(if draws.below(3) == 0 { 0 } else { steps.len() }, step);
    }

    file["services"]["journal"] = json!({ "single": {} });
    file["services"]["mail"] = json!({ "handler": { "replicas": 1, "guards": [], "steps": [{ "work": "1ms" }] } });
}

/// Returns a sound application. Its script ends early enough for all writes to arrive before 3.9 s.
fn application(case: u64) -> Json {
    let mut system = Surroundings::new(case);
    for store in STORES {
        system.store(store, &["single", "single", "raft"]);
    }
    system.service("mail", "handler", json!({ "steps": [{ "work": "1ms" }] }));

    let mut branches = json!({});
    for endpoint in ENDPOINTS {
        branches[endpoint] = steps(&mut system, endpoint == "browse", 2);
        if system.percent(25) {
            branches[endpoint]
                .as_array_mut()
                .expect("steps")
                .push(json!({ "chance": { "share": "30%", "then": ["fail"] } }));
        }
    }
    system.service("api", "handler", json!({ "steps": [{ "by_endpoint": branches }] }));

    let mut script = Vec::new();
    for number in 0..18 {
        let endpoint = ENDPOINTS[number % 3];
        let mut operation =
            json!({ "number": number, "at": format!("{}ms", 1_000 + 50 * number), "endpoint": endpoint });
        let key = system.between(0, 2);
        match endpoint {
            "browse" => operation["read"] = json!({ "key": key }),
            _ => operation["insert"] = json!({ "key": key, "element": number }),
        }
        script.push(operation);
    }
    system.file["clients"]["users"] = json!({ "calls": "api", "guards": [], "operations": { "script": script } });
    system.file["hypothesis"] = json!({ "always": ["lost_writes"] });
    system.file
}

/// Returns up to three calls to stores, to the mail service, and to further handlers and queues with such steps.
fn steps(system: &mut Surroundings, is_read: bool, depth: u32) -> Json {
    let mut calls = Vec::new();
    for _ in 0..system.between(1, 3) {
        let mut call = json!({ "guards": ["retry"] });
        if system.percent(35) {
            call["as"] = json!("insert");
            call["times"] = json!(system.between(1, 2));
        }
        if system.percent(20) {
            call["optional"] = json!(true);
        }

        let sends_read = is_read && call.get("as").is_none();
        call["call"] = match system.between(0, if depth > 0 { 5 } else { 3 }) {
            0 => json!("mail"),
            1..=3 => json!(system.pick(&STORES)),
            choice => inner_service(system, sends_read, choice == 5 && !sends_read, depth - 1),
        };
        calls.push(call);
    }
    calls.into()
}

/// Adds a handler, or a queue or topic with its workers, and returns the name to call.
fn inner_service(system: &mut Surroundings, is_read: bool, is_queue: bool, depth: u32) -> Json {
    let steps = steps(system, is_read, depth);
    let name = format!("inner{}", members(&mut system.file["services"]).count());
    if is_queue {
        let kind = system.pick(&["queue", "topic"]);
        let mut from = json!({ kind: name, "at_once": 8 });
        if kind == "topic" {
            from["group"] = json!("workers");
        }
        system.service(&name, kind, json!({ "replicas": 1 }));
        system.service(&format!("{name}-workers"), "handler", json!({ "from": from, "steps": steps }));
    } else {
        system.service(&name, "handler", json!({ "steps": steps }));
    }
    json!(name)
}

/// The model: whether some steps have to pass their request on to the store `wiped`, and how many writes they generate for it.
fn required_writes(file: &Json, steps: &Json) -> (bool, u64) {
    let mut passes_on = false;
    let mut generated = 0;

    for call in steps.as_array().into_iter().flatten().filter(|step| step["optional"] != true) {
        let Some(callee) = call["call"].as_str() else { continue };
        let service = file["services"].get(format!("{callee}-workers")).unwrap_or(&file["services"][callee]);
        let (arrives, further) =
            if callee == "wiped" { (true, 0) } else { required_writes(file, &service["handler"]["steps"]) };

        match call["times"].as_u64() {
            Some(times) => generated += times * (u64::from(arrives) + further),
            None => {
                passes_on |= arrives;
                generated += further;
            }
        }
    }
    (passes_on, generated)
}

#[test]
fn a_wiped_store_loses_exactly_the_required_writes_of_acknowledged_requests() {
    for_all_from(application, |file| {
        assert_eq!(run(file).verdict.class(), None);

        let mut harmed = file.clone();
        add_fault(
            &mut harmed,
            "crash",
            json!({ "where": { "all": { "of": "wiped" } }, "at": "3900ms", "for": "10ms", "disk_keeps": "wiped" }),
        );
        let run = run(&harmed);

        let branches = &file["services"]["api"]["handler"]["steps"][0]["by_endpoint"];
        let mut lost = 0;
        for operation in run.history().operations.iter().filter(|it| matches!(it.outcome, Outcome::Ok(_))) {
            let (passes_on, generated) = required_writes(file, &branches[ENDPOINTS[operation.number as usize % 3]]);
            lost += generated + u64::from(passes_on && !operation.request.is_read());
        }

        let check = &run.checks[0];
        let measured = figure(&run, "lost_writes", &Subject::Service("api".to_owned())).unwrap_or(Quantity::Count(0));
        assert_eq!(measured, Quantity::Count(lost), "{}", check.explanation);
        assert_eq!(matches!(check.verdict, Verdict::Refuted(_)), lost > 0, "{}", check.explanation);
        lost > 0
    });
}
