//! The cells of `requests.csv` for the client, the replica, the values that were written and found, and the waiting time.

use partita_host::{Request, Value};
use partita_kernel::Span;
use partita_load::{Operation, Outcome};
use partita_scenario::Run;

/// A longer list is exported only by its length. Each read of a growing set returns all of it, so the table would grow quadratically.
const LONGEST_LIST: usize = 100;

/// Returns the cells of each operation of a run's load.
pub(super) fn request_cells(run: &Run, waiting_times: &[Option<Span>]) -> Vec<Vec<String>> {
    let mut cells = Vec::new();
    for (index, operation) in run.load_operations().iter().enumerate() {
        let client = run.history().clients[operation.client as usize].clone();
        let replica = run.recording.replica_of(index).map_or("", |node| run.name(node)).to_owned();
        let found = found(operation);
        let length = if let Some(Value::List(elements)) = found { elements.len().to_string() } else { String::new() };
        let waited = waiting_times.get(index).copied().flatten().map(|time| time.as_nanos().to_string());

        let (written, found) = (written(&operation.request), found.map(cell).unwrap_or_default());
        cells.push(vec![client, replica, written, found, length, waited.unwrap_or_default()]);
    }
    cells
}

/// Returns the value, element or amount that a request writes.
fn written(request: &Request) -> String {
    match request {
        Request::Write { value, .. } | Request::CompareAndSet { new: value, .. } => cell(value),
        Request::Insert { element, .. } | Request::Append { element, .. } | Request::Enqueue { element, .. } => {
            element.to_string()
        }
        Request::Add { delta, .. } => delta.to_string(),
        _ => String::new(),
    }
}

/// Returns the result of an operation. That of a write is only an acknowledgement.
const fn found(operation: &Operation) -> Option<&Value> {
    match (&operation.request, &operation.outcome) {
        (Request::Write { .. }, _) | (_, Outcome::Fail(_) | Outcome::Info(_)) => None,
        (_, Outcome::Ok(value) | Outcome::No(value)) => Some(value),
    }
}

/// Nil is an empty cell, so that a column of numbers stays numeric.
fn cell(value: &Value) -> String {
    if *value == Value::Nil || has_long_list(value) { String::new() } else { value.to_string() }
}

fn has_long_list(value: &Value) -> bool {
    match value {
        Value::Nil | Value::Int(_) => false,
        Value::List(elements) => elements.len() > LONGEST_LIST,
        Value::Siblings(values) | Value::Answers(values) => values.iter().any(has_long_list),
    }
}
