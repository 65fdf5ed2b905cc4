//! The tree of a request, as OTLP, Chrome traces and `trace --operation` show it. Messages take 1 ms.

use partita_report::{Selection, TraceFile, TraceForm, trace_file};
use serde_json::{Value as Json, json};

use super::{script, traced};

fn trace(services: &Json, client: &Json, faults: &Json) -> TraceFile<'static> {
    let run = traced(services, &json!({ "duration": "1s", "clients": client, "faults": faults }));
    TraceFile::decode(trace_file("test", &run).expect("it was kept")).expect("a trace")
}

fn reads(milliseconds: &[u64], guards: Json) -> Json {
    json!({ "operations": script("read", milliseconds), "guards": guards })
}

/// All spans of the OTLP export, each with the name of its node.
fn spans(file: &TraceFile<'_>) -> Vec<(String, Json)> {
    let document: Json = serde_json::from_str(&TraceForm::Otlp.write(file)).expect("JSON");
    let of_resource = |resource: &Json| {
        let node = resource["resource"]["attributes"][1]["value"]["stringValue"].as_str().expect("a name").to_owned();
        let spans = resource["scopeSpans"][0]["spans"].as_array().expect("spans").clone();
        spans.into_iter().map(move |span| (node.clone(), span))
    };
    document["resourceSpans"].as_array().expect("resources").iter().flat_map(of_resource).collect()
}

/// The trees as indented lines of kind, node, name, times in milliseconds and error, without the work of disks.
fn outline(file: &TraceFile<'_>) -> String {
    fn add(spans: &[(String, Json)], parent: &Json, depth: usize, lines: &mut String) {
        let ms = |time: &Json| time.as_str().expect("a text").parse::<u64>().expect("a number") / 1_000_000;
        let is_child = |span: &Json| span["parentSpanId"] == parent["spanId"] && span["name"] != "disk";
        let mut children: Vec<_> = spans.iter().filter(|(_, span)| is_child(span)).collect();
        children.sort_by_key(|(_, span)| ms(&span["startTimeUnixNano"]));
        for (node, span) in children {
            assert!(parent.is_null() || parent["traceId"] == span["traceId"]);
            let kinds = ["", "internal", "server", "client", "producer", "consumer"];
            let (kind, name) =
                (kinds[span["kind"].as_u64().expect("a kind") as usize], span["name"].as_str().expect("a name"));
            let (start, end) = (ms(&span["startTimeUnixNano"]), ms(&span["endTimeUnixNano"]));
            let error = span["status"]["message"].as_str().map_or(String::new(), |error| format!(" ({error})"));
            *lines += &format!("\n{}{kind} {node} {name} {start}-{end}{error}", "  ".repeat(depth));
            add(spans, span, depth + 1, lines);
        }
    }
    let mut lines = String::new();
    add(&spans(file), &Json::Null, 0, &mut lines);
    lines
}

fn events_of(file: &TraceFile<'_>, operation: &str) -> String {
    let selection = Selection { operations: vec![operation.to_owned()], ..Selection::default() };
    assert_eq!(selection.mistake(file), None);
    selection.lines(file).to_string()
}

#[test]
fn a_call_after_a_wait_and_after_a_backoff_belongs_to_its_request() {
    let retry = json!({ "retry": { "backoff": { "initial": "50ms", "jitter": "none" } } });
    let services = json!({
        "db": { "handler": { "steps": [{ "work": "5ms" }] } },
        "api": { "handler": { "steps": [{ "wait": "10ms" }, { "call": "db", "guards": [retry] }] } },
    });
    let crash = json!([{ "crash": { "where": ["db-0"], "at": "50ms", "for": "70ms" } }]);
    let file = trace(&services, &reads(&[100], json!([])), &crash);
    let expected = "
client c read 100-171
  client c call api-0 100-171
    server api-0 read 101-170
      internal api-0 wait step 101-111
      client api-0 call db-0 111-113 (refused)
      internal api-0 wait backoff 113-163
      client api-0 call db-0 163-170
        server db-0 read 164-169
          internal db-0 work 164-169";
    assert_eq!(outline(&file), expected);
    // The request, the timer, the refusal and its arrival, the timer, the request, the work, and two replies.
    let events = events_of(&file, "c-0");
    let times: Vec<_> = events.lines().map(|line| line.split_whitespace().nth(1).expect("a time")).collect();
    assert_eq!(times, ["101ms", "111ms", "112ms", "113ms", "163ms", "164ms", "169ms", "170ms", "171ms"], "{events}");
}

#[test]
fn the_work_of_a_request_that_waited_is_in_its_own_trace() {
    let services = json!({
        "db": { "single": {} },
        "api": { "handler": { "max_concurrent": 1, "steps": [{ "work": "10ms" }, { "call": "db" }] } },
    });
    let file = trace(&services, &reads(&[100, 101], json!([])), &json!([]));
    let expected = "
client c read 100-114
  client c call api-0 100-114
    server api-0 read 101-113
      internal api-0 work 101-111
      client api-0 call db-0 111-113
        server db-0 read 112-112
client c read 101-126
  client c call api-0 101-126
    server api-0 read 102-125
      internal api-0 wait entry 102-113
      internal api-0 work 113-123
      client api-0 call db-0 123-125
        server db-0 read 124-124";
    assert_eq!(outline(&file), expected);
    let (first, second) = (events_of(&file, "c-0"), events_of(&file, "c-1"));
    assert_eq!((first.lines().count(), second.lines().count()), (5, 5), "{first}{second}");
    assert!(first.lines().all(|line| !second.contains(line)));
}

#[test]
fn a_trace_crosses_a_queue() {
    let services = json!({
        "api": { "queue": { "durable": false } },
        "db": { "handler": { "steps": [{ "work": "5ms" }] } },
        "w": { "handler": { "from": { "queue": "api", "at_once": 1 }, "steps": [{ "call": "db" }] } },
    });
    let file = trace(&services, &json!({ "operations": script("write", &[100]), "guards": [] }), &json!([]));
    let expected = "
client c write 100-102
  producer c send api 100-102
    server api-0 write 101-101
      consumer w-0 process api 102-111
        client w-0 call db-0 102-109
          server db-0 write 103-108
            internal db-0 work 103-108
        client w-0 settle api 109-111
          server api-0 acknowledge 110-110";
    assert_eq!(outline(&file), expected);
    assert!(events_of(&file, "c-0").contains("db-0"));
}

#[test]
fn refusals_have_the_status_error() {
    let services =
        json!({ "api": { "handler": { "max_concurrent": 1, "max_waiting": 0, "steps": [{ "work": "10ms" }] } } });
    let file =
        trace(&services, &reads(&[100, 101, 102], json!([{ "bulkhead": { "max_concurrent": 2 } }])), &json!([]));
    let expected = "
client c read 101-103 (the service is overloaded)
  client c call api-0 101-103 (overloaded)
    server api-0 read 102-102 (overloaded)
      internal api-0 refusal 102-102 (refused by bulkhead)
client c read 102-102 (refused by the guard bulkhead)
  internal c refusal 102-102 (refused by bulkhead)";
    assert!(outline(&file).ends_with(expected), "{}", outline(&file));
}

#[test]
fn a_call_ends_at_its_timeout_and_a_fallback_is_marked() {
    let services = json!({
        "db": { "handler": { "deadlines": "ignore", "steps": [{ "work": "150ms" }] } },
        "api": { "handler": { "steps": [{ "call": "db", "guards": ["fallback", { "timeout": "50ms" }] }] } },
    });
    let file = trace(&services, &reads(&[100], json!([])), &json!([]));
    let expected = "
client c read 100-152
  client c call api-0 100-152
    server api-0 read 101-151
      client api-0 call db-0 101-151 (timeout)
        server db-0 read 102-252
          internal db-0 work 102-252";
    assert_eq!(outline(&file), expected);
    let degraded = spans(&file).into_iter().filter(|(_, span)| span.to_string().contains("partita.degraded"));
    assert_eq!(degraded.count(), 3);
}

#[test]
fn a_request_that_shares_a_fetch_links_to_its_owner() {
    let services = json!({
        "db": { "handler": { "steps": [{ "wait": "20ms" }] } },
        "api": { "cache": { "of": "db", "ttl": "1s", "coalesce": true } },
    });
    let file = trace(&services, &reads(&[100, 110], json!([])), &json!([]));
    assert!(outline(&file).ends_with("\n      internal api-0 wait shared 111-123"), "{}", outline(&file));
    let spans = spans(&file);
    let link = spans.iter().find_map(|(_, span)| span["links"].get(0)).expect("a link");
    let owner = spans.iter().find(|(_, span)| span["spanId"] == link["spanId"]).expect("its target");
    assert_eq!((&owner.1["traceId"], &owner.1["startTimeUnixNano"]), (&link["traceId"], &json!("100000000")));
}

#[test]
fn hedged_attempts_have_ids_of_their_own_in_a_chrome_trace() {
    let services = json!({ "api": { "handler": { "replicas": 2, "steps": [{ "work": "100ms" }] } } });
    let file = trace(&services, &reads(&[100], json!([{ "hedge": { "after": "50ms" } }])), &json!([]));
    let document: Json = serde_json::from_str(&TraceForm::Chrome.write(&file)).expect("JSON");
    let events = document["traceEvents"].as_array().expect("events").iter();
    let begun: Vec<_> = events.filter(|it| it["cat"] == "operation" && it["ph"] == "b").map(|it| &it["id"]).collect();
    assert_eq!(begun, ["c-0", "c-0/1", "c-0/2"]);
}
