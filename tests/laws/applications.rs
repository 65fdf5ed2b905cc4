//! Side calls, `chance`, `fail`, sagas and endpoints in generated scenarios, and their laws.

use partita::load::Outcome;
use partita_host::{Reply, Request, SpanKind};
use partita_kernel::{Draw, SplitMix64};
use partita_scenario::scripted;
use serde_json::{Value as Json, json};

use super::generator::STORES;
use super::{for_all, members, run, shared};

const ENDPOINTS: [&str; 2] = ["one", "two"];

/// Adds these features to two fifths of the scenarios. It has draws of its own, so the rest of a case stays as it is.
pub fn add_to(file: &mut Json, case: u64) {
    let mut draws = SplitMix64::new(case ^ 0x5eed_5ee9);
    if draws.below(5) >= 2 {
        return;
    }
    let has_endpoints = draws.below(2) == 0;
    let is_store = |service: &Json| STORES.iter().any(|kind| service.get(kind).is_some());
    let mut callees = Vec::new();
    for (name, service) in members(&mut file["services"]) {
        if is_store(service) {
            callees.push(name.clone());
        }
        let Some(handler) = service.get_mut("handler") else { continue };
        let plain = handler["steps"].take();
        handler["steps"] = with_side_steps(&plain, &callees, has_endpoints, &mut draws);
        if has_endpoints && draws.below(2) == 0 {
            let other = if draws.below(2) == 0 { json!([{ "call": callees[0] }]) } else { plain };
            handler["steps"] = json!([{ "by_endpoint": { "one": handler["steps"], "two": other } }]);
        }
    }
    add_saga(file, &mut draws);
    for (_, client) in members(&mut file["clients"]).filter(|_| has_endpoints) {
        let Some(operations) = client.as_object_mut().and_then(|client| client.remove("operations")) else {
            continue;
        };
        client["endpoints"] = json!({ "one": operations, "two": operations });
    }
}

/// Lets a handler begin with a saga over two stores of its own, in half of the cases.
fn add_saga(file: &mut Json, draws: &mut SplitMix64) {
    let handlers = members(&mut file["services"]).filter_map(|(_, service)| service.get_mut("handler"));
    let Some(handler) = handlers.last().filter(|_| draws.below(2) == 0) else { return };
    let call =
        |store, is_pivot| json!({ "call": store, "as": "append", "guards": [], "undo": { "pivot": is_pivot } });
    let saga = [call("charges", false), call("parcels", draws.below(2) == 0)];
    handler["steps"].as_array_mut().expect("steps").splice(0..0, saga);
    (file["services"]["charges"], file["services"]["parcels"]) = (json!({ "single": {} }), json!({ "single": {} }));
}

/// Returns the steps with others before or after them.
fn with_side_steps(steps: &Json, callees: &[String], has_endpoints: bool, draws: &mut SplitMix64) -> Json {
    let mut steps = steps.as_array().expect("steps").clone();
    for _ in 0..draws.below(3) {
        let mut step = json!({ "call": draws.pick(callees), "guards": [] });
        let keys = json!({ *draws.pick(&["uniform", "zipf", "sequential"]).expect("a choice"): { "count": 4 } });
        match draws.below(6) {
            0 => step = json!({ "chance": { "share": "10%", "then": [{ "fail": {} }] } }),
            1 => step["optional"] = json!(true),
            2 => (step["as"], step["key"]) = (json!("write"), keys),
            3 => (step["as"], step["optional"]) = (json!("write"), json!(true)),
            4 => (step["times"], step["key"]) = (json!({ "from": 0, "to": 2 }), keys),
            _ => (step["as"], step["times"], step["at_once"]) = (json!("read"), json!(3), json!(2)),
        }
        if has_endpoints && step.get("call").is_some() && draws.below(3) == 0 {
            step["endpoint"] = json!(draws.pick(&ENDPOINTS));
        }
        steps.insert(if draws.below(2) == 0 { 0 } else { steps.len() }, step);
    }
    steps.into()
}

/// Whether a scenario has side calls that make requests of their own.
pub fn generates_requests(file: &Json) -> bool {
    let text = file["services"].to_string();
    text.contains("\"as\":") || text.contains("\"times\":")
}

fn has_endpoints(file: &Json) -> bool {
    file["clients"].to_string().contains("\"endpoints\":")
}

#[test]
fn a_request_that_is_not_done_has_changed_no_store() {
    for_all(|file| {
        if !generates_requests(file) {
            return false;
        }
        let run = shared(file);
        let trees = run.records.spans.as_ref().expect("spans");
        // A cache may fetch for a reader after it has answered, or for several readers at once.
        let has_caches = file.to_string().contains("\"ttl\":");
        for operation in run.history().operations.iter().filter(|it| matches!(it.outcome, Outcome::Fail(_))) {
            let root = trees.roots_of(&run.history().clients[operation.client as usize])(operation.number);
            let mut open: Vec<_> = root.into_iter().filter(|_| !has_caches || !operation.request.is_read()).collect();
            while let Some(index) = open.pop() {
                open.extend(trees.children(index));
                let span = &trees.all()[index];
                let Some(call) = span.call().filter(|_| span.kind == SpanKind::Call) else { continue };
                let call = &run.records.exchanges[call.number() as usize];
                let service = run.homes[call.callee.0 as usize].service.as_ref().expect("a replica");
                let is_store = STORES.iter().any(|kind| file["services"][service].get(kind).is_some());
                let is_write = matches!(call.asked.0, Request::Write { .. } | Request::Append { .. });
                // A transaction that is aborted has changed nothing.
                let is_applied = call.answered.is_some() && !matches!(call.ended, Some((_, Ok(Reply::No(_)))));
                assert!(!(is_store && is_write && is_applied), "{operation:?}\n{call:?}");
            }
        }
        true
    });
}

#[test]
fn a_script_repeats_the_endpoints_and_the_side_calls() {
    for_all(|file| {
        if !generates_requests(file) && !has_endpoints(file) {
            return false;
        }
        let first = shared(file);
        let again = run(&scripted(&first));
        let is_unguarded = !file["clients"].to_string().contains("\"guards\":");
        // A script names each first target, which takes draws and turns away from a client's `balance`.
        assert!(!is_unguarded || first.history() == again.history());
        let endpoints = |run: &partita::scenario::Run| {
            let of = |it: &partita::load::Operation| {
                ((it.client, it.number), run.recording.endpoint(it.client, it.number))
            };
            run.history().operations.iter().map(of).collect::<std::collections::BTreeMap<_, _>>()
        };
        let before = endpoints(&first);
        assert!(endpoints(&again).iter().all(|(id, endpoint)| before.get(id).is_none_or(|it| it == endpoint)));
        true
    });
}
