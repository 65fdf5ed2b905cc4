//! The record of each request is complete, and the accounts that are made from it add up and name the right cause.

use std::collections::BTreeSet;

use partita::explore::shrink;
use partita::kernel::Span;
use partita::load::Operation;
use partita::scenario::{Registry, Run};
use partita_host::{Key, Reply, Request, SpanKind};
use serde_json::{Value as Json, json};

use super::defaults::DRIVER_FIELDS;
use super::{each_with, expecting, for_all, healthy, read, remove, run, shared};

#[test]
fn every_call_is_in_the_tree_of_its_request_or_is_background_work() {
    for_all(|file| {
        let run = shared(file);
        let (trees, history) = (run.records.spans.as_ref().expect("spans"), run.history());
        let spans = trees.all();

        // Only a poll that has brought no message may lack its span.
        let mut calls = Vec::new();
        for (number, exchange) in (0..).zip(&run.records.exchanges) {
            let is_empty_poll =
                matches!((&exchange.asked.0, &exchange.ended), (Request::Take, Some((_, Ok(Reply::No(_))))));
            assert!(trees.call(number).is_some() || is_empty_poll, "{exchange:?}");
            calls.extend(trees.call(number).map(|index| (index, exchange)));
        }
        let of_calls = (0..spans.len()).filter(|&index| spans[index].kind == SpanKind::Call);
        assert_eq!(BTreeSet::from_iter(of_calls), calls.iter().map(|&(index, _)| index).collect());

        let mut operations = vec![None; spans.len()];
        for (client, name) in history.clients.iter().enumerate() {
            let root_of = trees.roots_of(name);
            for operation in history.operations.iter().filter(|it| it.client as usize == client) {
                let root = root_of(operation.number).expect("each operation has a tree");
                assert_eq!(operations[root].replace(operation), None);
            }
        }
        for index in 0..spans.len() {
            operations[index] = operations[index].or(spans[index].parent().and_then(|parent| operations[parent]));
        }
        let has_caches = file.to_string().contains("\"cache\"");
        for (index, exchange) in calls {
            let (span, request) = (&spans[index], &exchange.asked.0);
            assert_eq!((span.node, span.peer), (exchange.caller, exchange.callee));
            assert!(span.parent().is_none_or(|parent| spans[parent].node == span.node), "{exchange:?}");
            // Every generated service passes on the request that it got, so a call in the wrong tree has the wrong request.
            match operations[index].filter(|_| request.key().is_some()) {
                Some(_) if super::applications::generates_requests(file) => {}
                Some(operation)
                    if matches!(
                        request,
                        Request::Acquire { .. } | Request::Renew { .. } | Request::Release { .. }
                    ) =>
                {
                    assert!([operation.request.key(), Some(Key(0))].contains(&request.key()), "{exchange:?}");
                }
                // Generated insertions are a read and a write of the set.
                Some(operation) if matches!(operation.request, Request::Insert { .. }) => {
                    assert_eq!(operation.request.key(), request.key())
                }
                Some(operation) if matches!(request, Request::Forget { .. } | Request::Fill { .. }) => {
                    assert_eq!(operation.request.key(), request.key())
                }
                Some(operation) => assert_eq!(&operation.request, request, "{exchange:?}"),
                // Only polls, heartbeats, a cache's own work and what follows from that are for no request.
                None if span.parent().is_none() => {
                    let service = run.homes[span.node.0 as usize].service.as_ref().expect("no client");
                    let is_of_cache = file["services"][service].get("cache").is_some();
                    assert!(
                        is_of_cache
                            || matches!(
                                request,
                                Request::Take
                                    | Request::Extend { .. }
                                    | Request::Return { .. }
                                    | Request::Group { .. }
                            ),
                        "{exchange:?}"
                    );
                }
                None if request.key() == Some(Key::PROBE) => {}
                // A health probe takes the lock of a step with a fixed key.
                None if matches!(
                    request,
                    Request::Acquire { key: Key(0) }
                        | Request::Renew { key: Key(0), .. }
                        | Request::Release { key: Key(0), .. }
                ) =>
                {
                    assert!(file.to_string().contains("\"health\""), "{exchange:?}");
                }
                None => assert!(has_caches || request.key().is_none(), "{exchange:?}"),
            }
        }
        true
    });
}

/// The operations that an expectation for the whole run is about.
fn counted<'r>(run: &'r Run, file: &Json) -> Vec<&'r Operation> {
    let scenario = read(file);
    let load = scenario.warm_up.as_nanos()..scenario.duration.as_nanos();
    run.history().operations.iter().filter(|it| load.contains(&it.intended.as_nanos())).collect()
}

/// The account of the only expectation, which is this one.
fn account(file: &Json, expectation: Json) -> (Run, String) {
    let file = expecting(file, json!([expectation]));
    let run = run(&file);
    let check = run.checks.iter().find(|check| expectation.get(check.name.as_str()).is_some()).expect("the check");
    let account = crate::support::after_weakness(&run, check).lines().next().unwrap_or_default().to_owned();
    (run, account)
}

fn failures(file: &Json) -> (Run, String) {
    account(file, json!({ "availability": { "at_least": "100%" } }))
}

#[test]
fn the_counts_of_the_causes_sum_to_the_failed_requests() {
    for_all(|file| {
        let (run, account) = failures(file);
        let failed = counted(&run, file).iter().filter(|it| !it.outcome.is_answered()).count();
        let count = |sentence: &str| match sentence.split(' ').collect::<Vec<_>>()[..] {
            ["The", "one", "unanswered", ..] | ["One" | "Another", "request", ..] => Some(1),
            ["Both", "unanswered", ..] => Some(2),
            ["All", count, "unanswered", ..] | [count, "of", _, "unanswered", ..] => count.parse::<usize>().ok(),
            ["Another", count, ..] | ["The", "other", count, ..] => count.parse().ok(),
            _ => None,
        };
        assert_eq!(account.split(". ").filter_map(count).sum::<usize>(), failed, "{account}");
        failed > 0
    });
}

#[test]
fn the_parts_of_the_critical_paths_sum_to_the_latencies() {
    for_all(|file| {
        let (run, account) = account(file, json!({ "latency": { "quantile": 1, "at_most": "1us" } }));
        let answered = counted(&run, file).into_iter().filter(|it| it.outcome.is_answered());
        let late: Vec<_> =
            answered.map(|it| it.completed.since(it.intended).as_nanos()).filter(|&it| it > 1_000).collect();
        if late.len() < 2 {
            return false;
        }
        let mean = Span::from_nanos(late.iter().sum::<u64>() / late.len() as u64 / 1_000 * 1_000);
        let beginning = format!("The {} late answers took {mean} on average: ", late.len());
        let (_, shares) = account.split_once(&beginning).unwrap_or_else(|| panic!("{beginning}\n{account}"));
        let shares = shares.split(". ").next().expect("a sentence").split(' ');
        assert_eq!(
            shares.filter_map(|word| word.strip_suffix('%')?.parse::<u64>().ok()).sum::<u64>(),
            100,
            "{account}"
        );
        true
    });
}

#[test]
#[cfg_attr(debug_assertions, ignore = "slow: use --profile ci")]
fn a_planted_cause_is_named_and_no_other() {
    for_all(|file| {
        let mut file = healthy(file);
        each_with(&mut file, "guards", &mut |owner| owner["guards"] = json!([]));
        each_with(&mut file, "balance", &mut |owner| remove(owner, &["balance"]));
        // Probes would notice the crash, and be a second cause.
        each_with(&mut file, "health", &mut |handler| remove(handler, &["health"]));
        file["clients"] = json!({ "u0": file["clients"]["u0"] });
        remove(&mut file["clients"]["u0"], &DRIVER_FIELDS);
        file["clients"]["u0"]["guards"] = json!([]);
        let (sound, _) = failures(&file);
        if counted(&sound, &file).iter().any(|it| !it.outcome.is_answered()) {
            return false;
        }
        let entry = file["clients"]["u0"]["calls"].as_str().expect("a name").to_owned();
        let mut plant_step = |step: Json| {
            let front = json!({ "handler": { "steps": [step, { "call": entry }] } });
            file["services"]["front"] = front;
            file["clients"]["u0"]["calls"] = json!("front");
        };
        let cause = match sound.seed % 5 {
            0 => {
                plant_step(json!({ "wait": "5s" }));
                let client = file["clients"]["u0"].as_object_mut().expect("a client");
                client.entry("timeout").or_insert(json!("1s"));
                "timed out. The longest part of their time was spent in a `wait` of front-0."
            }
            1 => {
                plant_step(json!({ "understands": 1 }));
                file["services"]["new"] = json!({ "handler": { "steps": [{ "call": "front", "version": 2 }] } });
                file["clients"]["u0"]["calls"] = json!("new");
                "had a newer version than front-0 can understand (`understands`)."
            }
            2 => {
                // A service that scales would replace its crashed replicas.
                remove(&mut file["services"][&entry], &["scale"]);
                file["faults"] =
                    json!([{ "id": "planted", "crash": { "where": { "all": { "of": entry } }, "at": "500ms" } }]);
                "down: the fault \"planted\" (crash)."
            }
            3 => {
                file["faults"] = json!([{ "id": "planted", "loss": { "share": "100%", "at": "500ms" } }]);
                if *file["services"][&entry].get("tcp").unwrap_or(&file["network"]["tcp"]) == false {
                    "timed out because the fault \"planted\" (loss) lost a message"
                } else {
                    // A connection that is given up would add a second cause.
                    each_with(&mut file, "reconnect_after", &mut |tcp| remove(tcp, &["reconnect_after"]));
                    each_with(&mut file, "keepalive", &mut |tcp| remove(tcp, &["keepalive"]));
                    "timed out. The longest part of their time was spent waiting for a TCP retransmission"
                }
            }
            _ => {
                file["clients"]["u0"]["guards"] = json!([{ "rate_limit": { "rate": "1/h", "burst": 1 } }]);
                "were refused by the rate limit of u0."
            }
        };
        let (planted, account) = failures(&file);
        // The only session of a closed loop may wait from the warm-up to the end.
        if counted(&planted, &file).is_empty() {
            return false;
        }
        let is_single = account.starts_with("The one ");
        let is_of_all = account.starts_with("All ") || account.starts_with("Both ");
        assert!(is_single || is_of_all && account.contains(cause), "{cause}\n{account}");
        !is_single
    });
}

#[test]
#[cfg_attr(debug_assertions, ignore = "slow: use --profile ci")]
fn a_shrunk_scenario_fails_for_the_same_largest_cause() {
    for_all(|file| {
        let file = expecting(file, json!([{ "availability": { "at_least": "100%" } }]));
        let (scenario, run) = (read(&file), run(&file));
        // Shrinking costs dozens of runs, so half of the cases do.
        let signature = |run: &partita::scenario::Run| run.checks[0].signature();
        let Some(cause) = signature(&run).filter(|_| run.seed % 2 == 0) else {
            return false;
        };
        let small = shrink(&scenario, scenario.seed, &Registry::standard(), 8).expect("it fails").scenario;
        assert_eq!(signature(&super::run(&small)), Some(cause));
        true
    });
}
