//! The scenario that repeats the operations of a run as scripts.

use std::collections::BTreeMap;

use partita_host::{EndpointId, Request, SizeKind};
use partita_kernel::Gather;
use partita_load::ScriptedOperation;
use serde_json::{Value, json};

use crate::explain::outcome::Run;
use crate::format::clients::BATCH;
use crate::format::clients::sizes::written_size;
use crate::model::client::SIZES;

/// Returns the resolved scenario of a run with scripted clients. Each script lists the client's operations and the replica that
/// each operation contacted first. A batch job is left unchanged, because the start of each item depends on earlier answers.
pub fn scripted(run: &Run) -> Value {
    let mut scripted = run.resolved.clone();
    for (index, name) in (0u32..).zip(&run.history().clients) {
        let endpoints = endpoint_names(&run.resolved["clients"][name]);
        let entry = |operation: &ScriptedOperation| {
            let mut entry = script_entry(operation, run);
            if let Some(endpoint) = run.recording.endpoint(index, operation.number) {
                entry["endpoint"] = json!(endpoints.get(&endpoint));
            }
            entry
        };
        let script: Vec<_> = run.recording.script(index).iter().map(entry).collect();
        let client = scripted["clients"].get_mut(name.as_str()).and_then(Value::as_object_mut);
        if let Some(client) = client.filter(|client| client.get("arrivals").is_none_or(|it| it.get(BATCH).is_none()))
        {
            for replaced in ["arrivals", "endpoints", "keys", "sessions", "transactions"] {
                client.remove(replaced);
            }
            client.insert("operations".to_owned(), json!({ "script": script }));
        }
    }
    scripted
}

/// Returns the names of the endpoints of a resolved client.
fn endpoint_names(client: &Value) -> BTreeMap<EndpointId, &str> {
    let weighted = client["endpoints"].as_object().into_iter().flat_map(|all| all.keys()).map(String::as_str);
    let script = client["operations"]["script"].as_array().into_iter().flatten();
    let listed = script.filter_map(|operation| operation["endpoint"].as_str());
    weighted.chain(listed).map(|name| (EndpointId::new(name), name)).gather()
}

fn script_entry(operation: &ScriptedOperation, run: &Run) -> Value {
    let ScriptedOperation { number, session, at, request, answers, asks, sizes } = operation;
    let mut entry = json!({ "number": number, "session": session, "at": at.to_string() });
    if let Some(answers) = answers {
        entry["answers"] = json!(answers);
    }
    if let Some(asks) = asks {
        entry["asks"] = json!(run.name(*asks));
    }
    if let Some(sizes) = sizes {
        // An operation without either field would get the sizes of its client.
        for (name, kind) in SIZES.into_iter().filter(|&(_, kind)| kind == SizeKind::Request || sizes.get(kind) != 1.0)
        {
            entry[name] = written_size(sizes.get(kind));
        }
    }
    let kind = if let Request::Custom { .. } = request { "custom" } else { request.kind() };
    entry[kind] = settings(request);
    entry
}

/// Returns the JSON fields that describe a request in a script.
fn settings(request: &Request) -> Value {
    match request {
        Request::Transaction(parts) => parts.iter().map(|part| json!({ part.kind(): settings(part) })).collect(),
        Request::Custom { name, body } => json!({ "name": name, "body": body }),
        Request::Write { key, value } => json!({ "key": key.0, "value": plain(value) }),
        Request::CompareAndSet { key, expected, new } => {
            json!({ "key": key.0, "expected": plain(expected), "new": plain(new) })
        }
        Request::Append { key, element } | Request::Insert { key, element } | Request::Enqueue { key, element } => {
            json!({ "key": key.0, "element": element })
        }
        Request::Add { key, delta } => json!({ "key": key.0, "delta": delta }),
        Request::Release { key, token } => json!({ "key": key.0, "token": token }),
        request => json!({ "key": request.key().map(|key| key.0) }),
    }
}

/// Converts a register's value to the JSON form that scripts use.
fn plain(value: &partita_host::Value) -> Value {
    match value {
        partita_host::Value::Nil => json!("nil"),
        partita_host::Value::Int(number) => json!(number),
        partita_host::Value::List(elements) => json!(elements),
        partita_host::Value::Siblings(values) | partita_host::Value::Answers(values) => {
            values.iter().map(plain).collect()
        }
    }
}
