//! The errors and endpoints of the OTLP export.

use serde_json::{Value, json};

use super::*;

/// The spans of a run of 1 s with these services and clients, after its trace was stored and read again.
fn spans(services: Value, clients: Value) -> Vec<Value> {
    spans_of_file(&json!({
        "version": 1, "title": "Spans", "duration": "1s", "settle": "1s", "services": services, "clients": clients
    }))
}

fn spans_of_file(file: &Value) -> Vec<Value> {
    let scenario = Scenario::parse("spans", file.to_string().as_bytes(), &Registry::standard());
    let file = named(&run(&scenario.unwrap_or_else(|problems| panic!("{problems}")), 1));
    let document: Value =
        serde_json::from_str(&TraceForm::Otlp.text_between(&file, Time::ZERO, None).to_string()).expect("JSON");
    let resources = document["resourceSpans"].as_array().expect("resources");
    resources
        .iter()
        .flat_map(|resource| resource["scopeSpans"][0]["spans"].as_array().expect("spans").clone())
        .collect()
}

fn attribute<'a>(span: &'a Value, key: &str) -> Option<&'a str> {
    span["attributes"].as_array()?.iter().find(|attribute| attribute["key"] == key)?["value"]["stringValue"].as_str()
}

fn handler(steps: Value) -> Value {
    json!({ "handler": { "replicas": 1, "deadlines": "ignore", "steps": steps } })
}

#[test]
fn error_types_are_fixed_words_and_the_status_has_the_detail() {
    let client = |timeout: &str, guards: Value| {
        json!({
            "calls": "api", "arrivals": { "constant": "20/s" }, "operations": { "read": 1 }, "timeout": timeout, "guards": guards
        })
    };
    let clients = json!({
        "brief": client("30ms", json!([])),
        "guarded": client("70ms", json!([{ "rate_limit": { "rate": "1/s", "burst": 1 } }])),
    });
    let spans = spans(json!({ "api": handler(json!([{ "wait": "200ms" }])) }), clients);
    let errors =
        spans.iter().filter_map(|span| Some((attribute(span, "error.type")?, span["status"]["message"].as_str()?)));
    let errors: Vec<_> = errors.collect();
    assert_eq!(BTreeSet::from_iter(errors.iter().map(|(word, _)| *word)), BTreeSet::from(["rejected", "timeout"]));
    for (word, detail) in [("timeout", "30ms"), ("timeout", "70ms"), ("rejected", "rate_limit")] {
        assert!(errors.iter().any(|error| error.0 == word && error.1.contains(detail)), "{detail}: {errors:?}");
    }
}

#[test]
fn a_lost_lock_and_an_injected_error_have_their_own_types() {
    let partition =
        json!({ "partition": { "groups": [["api-0"], { "all": { "of": "locks" } }], "at": "1.2s", "for": "4s" } });
    let errors = json!({ "errors": { "where": ["api-0"], "share": "100%", "at": "500ms", "for": "1s" } });
    let locked = json!({ "by": "locks", "renew_every": "300ms", "steps": [{ "wait": "2s" }, { "wait": "1s" }] });
    let script = json!([{ "number": 0, "at": "1s", "read": { "key": 0 } }]);

    for (fault, expected) in [(partition, "lock_lost"), (errors, "injected_error")] {
        let spans = spans_of_file(&json!({
            "version": 1, "title": "Errors", "duration": "2s", "faults": [fault],
            "services": { "locks": { "lock": { "lease": "1s" } }, "api": handler(json!([{ "locked": locked }])) },
            "clients": { "app": { "calls": "api", "timeout": "5s", "guards": [], "operations": { "script": script } } },
        }));

        let types: BTreeSet<_> = spans.iter().filter_map(|span| attribute(span, "error.type")).collect();
        assert!(types.contains(expected) && !types.contains("_OTHER"), "{expected}: {types:?}");
    }
}

#[test]
fn spans_name_their_endpoints() {
    let users = json!({ "users": { "calls": "api", "arrivals": { "constant": "1/s" }, "endpoints": { "home": { "read": 1 } } } });
    let endpoints = |services| -> BTreeSet<String> {
        let line = |span: &Value| {
            let (name, method) = (span["name"].as_str()?, attribute(span, "rpc.method").unwrap_or("-"));
            Some(format!("{} {name} {method} {}", span["kind"], attribute(span, "partita.endpoint")?))
        };
        spans(services, users.clone()).iter().filter_map(line).collect()
    };
    // The kinds are 2 for a server and 3 for a client.
    let of_api = ["3 read - home", "3 api/home api/home home", "2 api/home api/home home"];
    let of_rows = ["3 rows/list rows/list list", "2 rows/list rows/list list"];
    assert_eq!(endpoints(json!({ "api": { "single": {} } })), BTreeSet::from(of_api.map(str::to_owned)));
    let services = json!({
        "api": handler(json!([{ "call": "rows", "endpoint": "list" }])),
        "rows": handler(json!([{ "by_endpoint": { "list": [{ "work": "1ms" }] } }])),
    });
    assert_eq!(endpoints(services), BTreeSet::from_iter(of_api.into_iter().chain(of_rows).map(str::to_owned)));
}
