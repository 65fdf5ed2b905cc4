//! What a run says of the services on the way: where a refutation began, and the subject of an expectation.

use std::collections::BTreeMap;

use partita::check::Verdict;
use partita::load::Outcome;
use partita::prelude::*;
use partita::scenario::{Document, Scenario};
use serde_json::{Value as Json, json};

use super::{check, of_client, of_service, run, scenario, share};
use crate::support::{self, assert_says, extended};

/// A cache that never forgets: it answers reads with what it once found.
#[derive(Clone, Default)]
struct Cache {
    /// Whether it remembers nothing, and only passes requests on.
    is_honest: bool,
    known: BTreeMap<Key, Value>,
    asked: BTreeMap<CallId, (RequestId, Request)>,
}

impl Node for Cache {
    type Message = std::convert::Infallible;
    type Timer = ();

    fn request(&mut self, id: RequestId, request: &Request, cx: &mut Context<'_, Self>) {
        if let Request::Read { key } = request
            && let Some(known) = self.known.get(key)
        {
            return cx.reply(id, Reply::Ok(known.clone()));
        }
        let store = cx.service("store").and_then(|mut replicas| replicas.next()).expect("a store");
        let call = cx.forward(store, request, Span::from_secs(1));
        self.asked.insert(call, (id, request.clone()));
    }

    fn answer(&mut self, call: CallId, result: Result<&Reply, CallError>, cx: &mut Context<'_, Self>) {
        let Some((id, request)) = self.asked.remove(&call) else { return };
        if let (Request::Read { key }, Ok(Reply::Ok(value)), false) = (request, result, self.is_honest) {
            self.known.insert(key, value.clone());
        }
        cx.pass_back(id, result);
    }
}

struct Caching {
    is_honest: bool,
}

impl Protocol for Caching {
    type Node = Cache;

    fn node(&self, _: Birth) -> Cache {
        Cache { is_honest: self.is_honest, ..Cache::default() }
    }

    fn calls(&self) -> Vec<Dependency> {
        vec![Dependency { service: "store".to_owned(), attempts: 1, patience: None, attempt: None }]
    }

    fn passes_on_to(&self) -> Option<String> {
        Some("store".to_owned())
    }
}

#[test]
fn a_cache_that_lies_is_named() {
    let registry =
        Registry::standard().with("cache", "It never forgets.", 1..=1, |_| Some(Caching { is_honest: false }));
    let services = json!({
        "api": { "handler": { "replicas": 2, "steps": [{ "work": "1ms" }, { "call": "cache" }] } },
        "cache": { "cache": { "replicas": 1 } },
        "store": { "single": {} },
    });
    let parts = json!({
        "duration": "2s",
        "clients": { "operations": { "read": 1, "write": 1 }, "keys": { "uniform": { "count": 20 } } },
        "hypothesis": { "always": ["linearizable", { "of": "store", "linearizable": {} }] },
    });
    let run = support::run(&scenario(&registry, &services, &parts), 1);
    let whole = check(&run, "linearizable");
    assert_eq!(whole.verdict.name(), "refuted");
    let says = "It began in \"cache\": the answers that came from \"store\" were correct.";
    assert!(whole.explanation.ends_with(says), "{}", whole.explanation);
    assert_eq!(check(&run, "linearizable:store").verdict, Verdict::Holds);
}

/// What clients have seen of an object passes through, so a store with version vectors sees no writes side by side that were made one after
/// the other.
#[test]
fn what_is_forwarded_keeps_its_context() {
    let registry =
        Registry::standard().with("gateway", "It passes on.", 1..=1, |_| Some(Caching { is_honest: true }));
    let services =
        json!({ "api": { "gateway": {} }, "store": { "quorum": { "replicas": 3, "versions": "version_vectors" } } });
    let parts = json!({
        "duration": "5s",
        "clients": { "arrivals": { "constant": "50/s" }, "operations": { "read": 1, "write": 1 }, "keys": "single", "sessions": 1 },
        "hypothesis": { "always": ["conflicting_reads"] },
    });
    let run = support::run(&scenario(&registry, &services, &parts), 1);
    let siblings =
        run.history().operations.iter().filter(|it| matches!(&it.outcome, Outcome::Ok(Value::Siblings(_))));
    assert_eq!(siblings.count(), 0);
    assert!(run.history().operations.iter().filter(|it| it.outcome.is_answered()).count() > 200);
}

/// Where the store loses what it had acknowledged, the api is not to blame.
#[test]
fn a_store_that_forgets_is_named() {
    let services = json!({
        "api": { "handler": { "replicas": 2, "steps": [{ "call": "store" }] } },
        "store": { "single": { "without": ["sync_before_ack"] }, "host": { "disk": { "sync": "200ms" } } },
    });
    let crash = json!({ "id": "power", "crash": { "where": ["store-0"], "at": "1s", "for": "100ms", "silent": true, "disk_keeps": "nothing" } });
    let parts = json!({
        "duration": "2s",
        "clients": { "operations": { "read": 1, "write": 1 }, "keys": { "uniform": { "count": 50 } } },
        "faults": [crash],
        "hypothesis": { "always": ["linearizable"] },
    });
    let run = run(&services, &parts);
    assert_says(&check(&run, "linearizable").explanation, &["killed by the fault \"power\""]);
}

/// A service without objects has callers, too.
#[test]
#[cfg_attr(debug_assertions, ignore = "slow: use --profile ci")]
fn a_service_behind_another_is_judged_by_its_callers() {
    let services = json!({
        "api": { "handler": { "deadlines": "propagate", "steps": [{ "call": "prices" }] } },
        "prices": { "handler": { "replicas": 1, "max_concurrent": 1, "steps": [{ "wait": "3ms" }] } },
    });
    let always = json!([
        { "of": "prices", "latency": { "at_most": "6ms" } },
        { "of": "prices", "availability": { "at_least": "90%" } },
    ]);
    let run = run(&services, &json!({ "duration": "5s", "hypothesis": { "always": always } }));
    assert_eq!(check(&run, "latency:prices").verdict.name(), "refuted");
    assert_eq!(check(&run, "availability:prices").verdict.name(), "refuted");
    assert!(share(&run, "availability", &of_service("prices")) > 0.1);
}

#[test]
fn an_expectation_can_be_about_one_of_them() {
    let services = json!({
        "api": { "handler": { "replicas": 1, "steps": [
            { "work": "1ms" },
            { "call": "store", "guards": [{ "fallback": {} }, { "retry": { "attempts": 3, "backoff": { "initial": "1ms" } } }] },
        ] } },
        "store": { "single": {} },
    });
    let away = json!({ "id": "away", "connections": {
        "at": "1s", "for": "1s", "links": [{ "from": ["api-0"], "to": ["store-0"] }], "share": 1, "how": "refuse" } });
    let always = json!([
        { "availability": { "at_least": 1 } },
        { "of": "store", "availability": { "at_least": 1 } },
        { "of": "c", "degraded": { "at_most": "40%" } },
        { "of": "store", "attempts": { "at_most": 1.5 } },
        { "of": "api", "busy": { "at_most": "10%" } },
        "linearizable",
    ]);
    let run = run(&services, &json!({ "duration": "2s", "faults": [away], "hypothesis": { "always": always } }));
    let verdicts: Vec<_> = run.checks.iter().map(|check| (check.name.as_str(), check.verdict.name())).collect();
    let expected = [
        ("availability", "holds"),
        ("availability:store", "refuted"),
        ("degraded:c", "refuted"),
        ("attempts:store", "refuted"),
        ("busy:api", "refuted"),
        ("linearizable", "inconclusive"),
    ];
    assert_eq!(verdicts, expected);
    assert!((share(&run, "degraded", &of_client()) - 0.5).abs() < 0.05);
}

#[test]
fn a_name_that_means_nothing_is_a_problem_at_its_place() {
    let refused = |services: &str, always: &str| {
        let file = format!(
            r#"{{ "version": 1, "title": "A test", "duration": "1s", "services": {{ "store": {{ "single": {{}} }}, {services} }},
                 "clients": {{ "c": {{ "calls": "store", "arrivals": {{ "constant": "1/s" }}, "operations": {{ "read": 1 }} }} }},
                 "hypothesis": {{ "always": [{always}] }} }}"#
        );
        let document = Document::parse("test", file.as_bytes()).expect("JSON");
        Scenario::read(&document, &Registry::standard()).err().expect("a problem").to_string()
    };
    let api = |steps: &str| format!(r#""api": {{ "handler": {{ "steps": [{steps}] }} }}"#);
    let check = |steps: &str, always: &str, says: &str| {
        assert_says(&refused(&api(steps), always), &[says]);
    };
    check(r#"{ "call": "stroe" }"#, "", "did you mean");
    check(r#"{ "work": "1ms", "guards": [] }"#, "", "this applies only to a \"call\"");
    check(r#"{ "call": "store", "guards": [{ "retries": {} }] }"#, "", "retry");
    check("", r#"{ "of": "stor", "linearizable": {} }"#, "no service or client is named \"stor\"");
    check("", r#"{ "of": "c", "linearizable": {} }"#, "applies only to a service");
    check("", r#"{ "of": "c", "liveness": { "within": "1s" } }"#, "always applies to all clients");
}

#[test]
fn orders_of_guards_that_hardly_any_system_wants_are_remarked_on() {
    let remarks = |guards: &str| {
        let api = format!(r#"{{ "handler": {{ "steps": [{{ "call": "store", "guards": [{guards}] }}] }} }}"#);
        let services = json!({ "store": { "single": {} }, "api": serde_json::from_str::<Json>(&api).expect("JSON") });
        let scenario = scenario(&Registry::standard(), &services, &json!({}));
        scenario.warnings.iter().map(|warning| warning.says.clone()).collect::<Vec<_>>().join("\n")
    };
    let check = |guards: &str, says: &str| {
        let found = remarks(guards);
        assert!(if says.is_empty() { found.is_empty() } else { found.contains(says) }, "{guards}: {found}");
    };
    let (retry, breaker, timeout) = (r#"{ "retry": {} }"#, r#"{ "circuit_breaker": {} }"#, r#"{ "timeout": "1s" }"#);
    let whole = r#"{ "timeout": "5s" }"#;
    check(&format!(r#"{{ "fallback": {{}} }}, {whole}, {retry}, {breaker}, {timeout}"#), "");
    check(&format!("{timeout}, {retry}, {timeout}"), "a slow attempt is never retried");
    check(r#"{ "circuit_breaker": { "failure_rate": 0 } }"#, "opens without any failure");
    check(r#"{ "bulkhead": { "max_wait": "1s" } }"#, "`max_wait` has no effect");
    check(&format!("{breaker}, {retry}, {timeout}"), "the circuit breaker is outside of the retry");
    check(&format!(r#"{retry}, {{ "fallback": {{}} }}"#), "the fallback is within the retry");
    check(&format!("{timeout}, {retry}, {breaker}"), "the circuit breaker is within the timeout");
    check(r#"{ "hedge": { "after": "1ms", "resend_writes": true } }"#, "writes are hedged");
    check(r#"{ "bulkhead": { "max_waiting": 9 } }"#, "as long as their callers do");
}

/// A switch could end it, and is on: each request goes through a hundred services, and not on until the end of the run.
#[test]
fn requests_do_not_go_round_for_ever() {
    let again = json!([{ "if": { "switch": "again", "then": [{ "call": "api" }] } }]);
    let client = json!({ "arrivals": { "constant": "1/s" } });
    let services = json!({ "api": { "handler": { "replicas": 1, "steps": again } } });
    let run = run(&services, &json!({ "clients": client }));
    let refused =
        run.figures.iter().find(|figure| figure.name == "refused_after_too_many_hops").map(|it| it.quantity);
    assert_eq!(refused, Some(partita::check::Quantity::Count(run.load_operations().len() as u64)));
}

#[test]
fn an_entry_where_any_number_waits_for_ever_is_remarked_on() {
    let says = |limits: Json| {
        let handler = extended(json!({ "steps": [] }), &limits);
        let scenario = scenario(&Registry::standard(), &json!({ "api": { "handler": handler } }), &json!({}));
        scenario.warnings.iter().any(|warning| warning.says.contains("without a limit"))
    };
    assert!(says(json!({ "max_concurrent": 9 })));
    assert!(!says(json!({})));
    for limit in [json!({ "max_waiting": 9 }), json!({ "max_wait": "1s" }), json!({ "codel": {} })] {
        let limits = extended(json!({ "max_concurrent": 9 }), &limit);
        assert!(!says(limits), "{limit}");
    }
}

#[test]
fn final_reads_and_probes_have_idempotency_keys_of_their_own() {
    let services = json!({ "store": { "raft": {} }, "api": { "handler": { "steps": [{ "call": "store" }] } } });
    let clients = json!({
        "arrivals": { "poisson": "50/s" }, "operations": { "read": 1, "append": 1 }, "keys": { "uniform": { "count": 5 } }, "guards": ["retry"]
    });
    let promises = json!([{ "of": "store", "linearizable": {} }, { "of": "store", "lost_writes": {} }, { "liveness": { "within": "2s" } }]);
    let parts =
        json!({ "duration": "2s", "final_reads": true, "clients": clients, "hypothesis": { "always": promises } });
    let run = super::traced(&services, &parts);
    assert_eq!(run.verdict, Verdict::Holds, "{:?}", run.checks);
    let mut requests = std::collections::BTreeMap::new();
    for (request, terms) in run.records.exchanges.iter().map(|call| &*call.asked) {
        assert_eq!(*requests.entry(terms.idempotency).or_insert(request), request);
    }
}
