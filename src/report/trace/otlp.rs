//! OTLP in JSON: each operation of a client is a trace.
//!
//! Its root is the operation, as a client of a database (`CLIENT`). Below it are the calls (`CLIENT`, or `PRODUCER` for a message to a
//! queue), their serving (`SERVER`), deliveries to workers (`CONSUMER`), messages between replicas (`PRODUCER`, from sending to receipt),
//! and work, waits and refusals (`INTERNAL`). Each replica is a resource
//! (`service.name`, `service.instance.id`, `host.name`, `cloud.availability_zone`). Attributes follow OpenTelemetry's semantic
//! conventions where these have one, else they begin with `partita.`.

use std::collections::{BTreeMap, BTreeSet};
use std::fmt;

use serde_json::{Value, json};

use partita_call::Reason;
use partita_host::{Request, Tag};
use partita_kernel::{Time, stable_hash_str};

use super::error_types::ErrorType;
use super::file::TraceFile;
use super::legs::Leg;
use super::operations::TraceOperation;
use super::reading::TraceReading;
use super::stored_spans::{DEGRADED, LegKind};
use super::window::Window;

/// OpenTelemetry's numbers of span kinds.
const INTERNAL: u32 = 1;
const SERVER: u32 = 2;
const CLIENT: u32 = 3;
const PRODUCER: u32 = 4;
const CONSUMER: u32 = 5;

/// The status of a span that failed.
const ERROR: u32 = 2;

/// The attribute for the name of an endpoint. The conventions have one only for RPC spans, where it includes the service.
const ENDPOINT: &str = "partita.endpoint";

/// Writes the operations as one OTLP document. Time 0 of the run is the first instant of 1970.
///
/// The document groups spans by node. So the legs of an operation are built again for each of its nodes, instead of being kept.
pub(super) fn write(file: &TraceFile<'_>, window: Window, out: &mut fmt::Formatter<'_>) -> fmt::Result {
    let reading = TraceReading::new(file);
    let queues = queues(&reading);
    // Ids include the digest, so that one tool can hold two runs of the same scenario.
    let run = stable_hash_str(&format!("{} {:016x}", file.header.scenario, file.digest_of_records()));
    let scope = json!({ "name": "partita", "version": env!("CARGO_PKG_VERSION") });

    out.write_str("{\"resourceSpans\":[")?;
    for (number, (node, places)) in operations_by_node(&reading, window).into_iter().enumerate() {
        let about = json!({ "attributes": resource(file, node) });
        let comma = if number == 0 { "" } else { "," };
        write!(out, "{comma}{{\"resource\":{about},\"scopeSpans\":[{{\"scope\":{scope},\"spans\":[")?;

        let spans = places.into_iter().flat_map(|place| spans_at(&reading, &queues, (run, place), node));
        for (number, span) in spans.enumerate() {
            write!(out, "{}{span}", if number == 0 { "" } else { ",\n" })?;
        }
        out.write_str("]}]}")?;
    }
    out.write_str("]}\n")
}

/// Returns for each node the places of the operations that have a span there.
fn operations_by_node(reading: &TraceReading<'_>, window: Window) -> BTreeMap<u32, Vec<usize>> {
    let mut by_node: BTreeMap<u32, Vec<usize>> = BTreeMap::new();
    let operations = reading.file.header.operations.iter().enumerate();
    for (place, operation) in operations.filter(|(_, operation)| window.overlaps(operation.ends())) {
        for node in reading.legs(&operation).iter().map(|leg| leg.node).chain(operation.client) {
            let places = by_node.entry(node).or_default();
            if places.last() != Some(&place) {
                places.push(place);
            }
        }
    }
    by_node
}

/// Returns the spans that the operation at a place has on one node.
fn spans_at(
    reading: &TraceReading<'_>,
    queues: &BTreeSet<&str>,
    (run, place): (u64, usize),
    node: u32,
) -> Vec<Value> {
    let operation = reading.file.header.operations.get(place);
    let legs = reading.legs(&operation);
    let (trace, root) = ids(run, place);

    // In an older file, only the first call of an operation names its client.
    let mut spans = Vec::new();
    if operation.client.or(legs.first().map(|leg| leg.node)) == Some(node) {
        // The root span begins when the operation was due, before any wait for a session.
        let start = legs.iter().map(|leg| leg.start).fold(operation.ends().0, Time::min);
        spans.push(root_span(&operation, &trace, root, start));
    }

    for (number, leg) in (root + 1..).zip(&legs).filter(|(_, leg)| leg.node == node) {
        let parent = leg.parent.map_or(root, |parent| root + 1 + parent as u64);
        let mut span = span(reading.file, leg, queues, &trace, (number, parent));
        if let Some((trace, root)) = leg.span.and_then(|span| span.shared).map(|place| ids(run, place)) {
            span["links"] = json!([{ "traceId": trace, "spanId": format!("{root:016x}") }]);
        }
        spans.push(span);
    }
    spans
}

/// The id of the trace of the operation at this place, and that of its root span.
fn ids(run: u64, place: usize) -> (String, u64) {
    let number = (place as u64).wrapping_add(1);
    (format!("{run:016x}{number:016x}"), number << 32)
}

/// The services that workers poll for messages.
fn queues<'a>(reading: &TraceReading<'a>) -> BTreeSet<&'a str> {
    let requests = reading.file.records().iter().filter(|record| record.fact.tag == Tag::Request as u8);
    let polls = requests.filter(|request| [Request::Take.kind(), "fetch"].contains(&reading.file.label(request).0));
    let mut queues = BTreeSet::new();
    queues.extend(polls.filter_map(|poll| reading.file.service(poll.fact.a)));
    queues
}

fn messaging(operation: &str, name: &str, destination: &str) -> Vec<Value> {
    vec![
        text("messaging.system", "partita"),
        text("messaging.operation.type", operation),
        text("messaging.operation.name", name),
        text("messaging.destination.name", destination),
    ]
}

fn rpc(address: Value, method: Option<&str>) -> Vec<Value> {
    let method = method.map(|method| text("rpc.method", method));
    [address, text("rpc.system.name", "partita")].into_iter().chain(method).collect()
}

fn degraded() -> Value {
    json!({ "key": "partita.degraded", "value": { "boolValue": true } })
}

fn resource(file: &TraceFile<'_>, node: u32) -> Vec<Value> {
    let name = file.name(node);
    let mut attributes = vec![
        text("service.name", file.service(node).unwrap_or(&name)),
        text("service.instance.id", &name),
        text("host.name", &name),
    ];
    if let Some(zone) = file.header.zones.get(node as usize).filter(|zone| !zone.is_empty()) {
        attributes.push(text("cloud.availability_zone", zone));
    }
    attributes.extend(file.truncation().map(|words| text("partita.trace", &words)));
    attributes
}

fn text(key: &str, value: &str) -> Value {
    json!({ "key": key, "value": { "stringValue": value } })
}

fn root_span(operation: &TraceOperation, trace: &str, id: u64, start: Time) -> Value {
    let name = operation.request.split(' ').next().unwrap_or("operation");
    let mut attributes = vec![
        text("db.system.name", "partita"),
        text("db.operation.name", name),
        text("db.query.text", &operation.request),
        text("partita.operation", &operation.id),
        text("partita.outcome", &operation.outcome),
    ];
    let reason = operation.reason.as_deref().filter(|_| !operation.is_answered());
    attributes.extend(operation.endpoint.as_ref().map(|endpoint| text(ENDPOINT, endpoint)));
    attributes.extend(reason.map(|reason| text("error.type", ErrorType::of_reason(&Reason::parse(reason)).name())));
    attributes.extend(operation.degraded.then(degraded));
    finished(trace, (id, None), (name, CLIENT), (start, operation.ends().1), attributes, reason)
}

fn span(
    file: &TraceFile<'_>,
    leg: &Leg<'_>,
    queues: &BTreeSet<&str>,
    trace: &str,
    (id, parent): (u64, u64),
) -> Value {
    let peer = file.name(leg.peer);
    let service = file.service(leg.peer).unwrap_or(&peer);
    let method = |service: &str| leg.endpoint.map(|endpoint| format!("{service}/{endpoint}"));
    let (kind, name, mut attributes) = match leg.kind {
        LegKind::Call if queues.contains(service) => {
            let is_acknowledgement = leg.said == "acknowledge";
            let (kind, operation) = if is_acknowledgement { (CLIENT, "settle") } else { (PRODUCER, "send") };
            let mut about = messaging(operation, leg.said, service);
            about.push(text("server.address", &peer));
            (kind, format!("{operation} {service}"), about)
        }
        LegKind::Delivery => (CONSUMER, format!("process {service}"), messaging("process", "process", service)),
        LegKind::Call => {
            let method = method(service);
            let about = rpc(text("server.address", &peer), method.as_deref());
            (CLIENT, method.unwrap_or_else(|| format!("call {peer}")), about)
        }
        LegKind::Serve => {
            let method = file.service(leg.node).and_then(method);
            let about = rpc(text("client.address", &peer), method.as_deref());
            (SERVER, method.unwrap_or_else(|| leg.said.to_owned()), about)
        }
        LegKind::Message => (PRODUCER, format!("{} {peer}", leg.said), messaging("send", leg.said, &peer)),
        LegKind::Wait => (INTERNAL, format!("wait {}", leg.said), Vec::new()),
        LegKind::Failure => (INTERNAL, "refusal".to_owned(), Vec::new()),
        LegKind::Disk | LegKind::Work => (INTERNAL, leg.said.to_owned(), Vec::new()),
    };
    attributes.extend(leg.endpoint.map(|endpoint| text(ENDPOINT, endpoint)));
    attributes.extend(leg.error_type().map(|error_type| text("error.type", error_type)));
    attributes.extend(leg.span.filter(|span| span.outcome == DEGRADED).map(|_| degraded()));
    let times = (leg.start, leg.end);
    finished(trace, (id, Some(parent)), (&name, kind), times, attributes, leg.failure().as_deref())
}

fn finished(
    trace: &str,
    (id, parent): (u64, Option<u64>),
    (name, kind): (&str, u32),
    (start, end): (Time, Time),
    attributes: Vec<Value>,
    failure: Option<&str>,
) -> Value {
    let mut span = json!({
        "traceId": trace,
        "spanId": format!("{id:016x}"),
        "name": name,
        "kind": kind,
        "startTimeUnixNano": start.as_nanos().to_string(),
        "endTimeUnixNano": end.as_nanos().to_string(),
        "attributes": attributes,
    });
    if let Some(parent) = parent {
        span["parentSpanId"] = json!(format!("{parent:016x}"));
    }
    if let Some(failure) = failure {
        span["status"] = json!({ "code": ERROR, "message": failure });
    }
    span
}
