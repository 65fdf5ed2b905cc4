//! A history as JSONL: one operation a line.

use serde::Serialize;
use serde_json::{Value as Json, json};

use partita_host::{Request, Value};
use partita_load::{History, Operation, Outcome};
use partita_scenario::{Run, Scenario};

use super::values::integer;

/// The lines of a history, each ended by a line feed.
pub fn history_lines(history: &History) -> String {
    lines(history, &[], false)
}

/// The lines of a run's history, which name the service and the store of each operation.
pub fn history_lines_of(scenario: &Scenario, run: &Run) -> String {
    lines(run.history(), &scenario.stores_of_clients(), scenario.has_partial_history())
}

/// Whether `value` is the result of a custom request, and more than an acknowledgement.
pub(super) fn is_custom_result(operation: &Operation, value: &Value) -> bool {
    matches!(operation.request, Request::Custom { .. }) && *value != Value::Nil
}

/// `stores` has the service and the store of each client, where they are known.
fn lines(history: &History, stores: &[(&str, String)], partial: bool) -> String {
    let line = |operation: &Operation| {
        let (service, store) = stores.get(operation.client as usize).map(|(it, store)| (*it, store.as_str())).unzip();
        json!(HistoryLine { service, store, partial, ..HistoryLine::new(history, operation) }).to_string() + "\n"
    };
    history.operations.iter().map(line).collect()
}

/// One line of `history.jsonl`. The fields after `outcome` are written only where they apply.
#[derive(Serialize)]
struct HistoryLine<'a> {
    id: String,
    session: Json,
    intended_ns: Json,
    invoked_ns: Json,
    completed_ns: Json,
    operation: String,
    key: Option<Json>,
    outcome: &'static str,
    /// The value that a compare-and-set expects.
    #[serde(skip_serializing_if = "Option::is_none")]
    expected: Option<Json>,
    /// The value that a write or compare-and-set writes.
    #[serde(skip_serializing_if = "Option::is_none")]
    value: Option<Json>,
    /// The element that is added to a set, a log or a queue.
    #[serde(skip_serializing_if = "Option::is_none")]
    element: Option<i64>,
    /// The amount that is added to a counter.
    #[serde(skip_serializing_if = "Option::is_none")]
    delta: Option<i64>,
    /// The fencing token of a release.
    #[serde(skip_serializing_if = "Option::is_none")]
    token: Option<i64>,
    /// The argument of a custom request.
    #[serde(skip_serializing_if = "Option::is_none")]
    body: Option<String>,
    /// The requests of a transaction, in order.
    #[serde(skip_serializing_if = "Option::is_none")]
    parts: Option<Vec<Json>>,
    /// The result, except for a write. For a transaction, the result of each read.
    #[serde(skip_serializing_if = "Option::is_none")]
    found: Option<Json>,
    /// The reason why the operation failed or has an unknown outcome.
    #[serde(skip_serializing_if = "Option::is_none")]
    reason: Option<String>,
    /// Marks a read that got a fallback answer.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    degraded: bool,
    /// The service that was called.
    #[serde(skip_serializing_if = "Option::is_none")]
    service: Option<&'a str>,
    /// The store that has the object.
    #[serde(skip_serializing_if = "Option::is_none")]
    store: Option<&'a str>,
    /// Marks the history of a run with endpoints or side calls, whose objects the clients' operations do not describe.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    partial: bool,
}

impl HistoryLine<'_> {
    fn new(history: &History, operation: &Operation) -> Self {
        let (outcome, answer, reason) = match &operation.outcome {
            Outcome::Ok(value) => ("ok", Some(value), None),
            Outcome::No(value) => ("no", Some(value), None),
            Outcome::Fail(reason) => ("fail", None, Some(reason)),
            Outcome::Info(reason) => ("info", None, Some(reason)),
        };
        let (expected, value) = match &operation.request {
            Request::Write { value, .. } => (None, Some(value)),
            Request::CompareAndSet { expected, new, .. } => (Some(expected), Some(new)),
            _ => (None, None),
        };
        let (element, delta, token) = match operation.request {
            Request::Insert { element, .. } | Request::Append { element, .. } | Request::Enqueue { element, .. } => {
                (Some(element), None, None)
            }
            Request::Add { delta, .. } => (None, Some(delta), None),
            Request::Release { token, .. } => (None, None, Some(token)),
            _ => (None, None, None),
        };
        let parts = match &operation.request {
            Request::Transaction(parts) => Some(parts.iter().map(part).collect()),
            _ => None,
        };
        let body = match &operation.request {
            Request::Custom { body, .. } if !body.is_empty() => Some(body.clone()),
            _ => None,
        };
        let is_write = matches!(operation.request, Request::Write { .. });
        Self {
            id: history.id(operation),
            session: integer(operation.session),
            intended_ns: integer(operation.intended.as_nanos()),
            invoked_ns: integer(operation.invoked.as_nanos()),
            completed_ns: integer(operation.completed.as_nanos()),
            operation: operation.request.kind().to_owned(),
            key: operation.request.key().map(|key| integer(key.0)),
            outcome,
            expected: expected.map(plain),
            value: value.map(plain),
            element,
            delta,
            token,
            body,
            parts,
            found: answer.filter(|_| !is_write).map(plain),
            reason: reason.cloned(),
            degraded: operation.is_degraded(),
            service: None,
            store: None,
            partial: false,
        }
    }
}

/// Converts one request of a transaction to JSON, with the field names of a line.
fn part(request: &Request) -> Json {
    let (operation, key) = (request.kind(), request.key().map(|key| integer(key.0)));
    match request {
        Request::Write { value, .. } => json!({ "operation": operation, "key": key, "value": plain(value) }),
        Request::Append { element, .. } => json!({ "operation": operation, "key": key, "element": element }),
        _ => json!({ "operation": operation, "key": key }),
    }
}

/// A value as JSON: nil is `null`.
fn plain(value: &Value) -> Json {
    match value {
        Value::Nil => Json::Null,
        Value::Int(number) => json!(number),
        Value::List(elements) => json!(elements),
        Value::Siblings(values) => json!({ "siblings": values.iter().map(plain).collect::<Vec<_>>() }),
        Value::Answers(values) => values.iter().map(plain).collect(),
    }
}
