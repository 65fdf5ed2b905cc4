//! Partita's own format: the lines that a run writes to `history.jsonl`.

use std::collections::BTreeMap;

use serde::Deserialize;
use serde_json::Value as Json;

use super::edn::{Edn, EdnForm};
use super::flaw::Flaw;
use super::imported::{Format, Imported, Nil, ObjectKind};
use super::stores::StoreNames;
use super::transactions::MicroModel;
use super::words::Words;
use partita_check::GENERATE;
use partita_host::{Key, Request, Value};
use partita_kernel::{Arrange, Span, Time};
use partita_load::{History, Operation, Outcome};

/// One line of `history.jsonl`. The fields after `outcome` depend on the operation; a missing field counts as null.
#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct OperationLine {
    id: String,
    session: Json,
    intended_ns: Json,
    invoked_ns: Json,
    completed_ns: Json,
    operation: String,
    key: Option<Json>,
    outcome: String,
    expected: Option<Json>,
    value: Option<Json>,
    found: Option<Json>,
    element: Option<Json>,
    delta: Option<Json>,
    token: Option<Json>,
    body: Option<String>,
    parts: Option<Vec<TransactionPart>>,
    reason: Option<String>,
    #[serde(default)]
    degraded: bool,
    service: Option<String>,
    store: Option<String>,
    #[serde(default)]
    partial: bool,
}

/// One request of a transaction.
#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct TransactionPart {
    operation: String,
    key: Json,
    value: Option<Json>,
    element: Option<Json>,
}

/// Reads the whole number in a field. It may be written as `1.0`, or as a string, which Partita does above 2^53.
fn whole<N: TryFrom<i128>>(field: &str, json: &Json) -> Result<N, String> {
    let exact = |float: &f64| float.fract() == 0.0 && float.abs() < EXACT;
    let number = match json {
        Json::Number(number) => number.as_i128().or_else(|| number.as_f64().filter(exact).map(|float| float as i128)),
        Json::String(text) => text.parse().ok(),
        _ => None,
    };
    number.and_then(|number| N::try_from(number).ok()).ok_or_else(|| {
        let sign = if N::try_from(-1).is_ok() { "" } else { " that is not negative" };
        format!("\"{field}\" must be a 64-bit integer{sign}, found {json}")
    })
}

pub(super) fn read(text: &str, words: Words, kind: ObjectKind, nil: Nil) -> Result<Imported, Flaw> {
    let mut values = ValueReader { words, kind };
    let mut clients = Vec::new();
    let mut numbers: BTreeMap<String, u32> = BTreeMap::new();
    let mut operations: Vec<(usize, Operation)> = Vec::new();
    let (mut start, mut stores) = (0, StoreNames::default());
    for line in text.split_inclusive(['\n', '\r']) {
        let at = start;
        start += line.len();
        if line.trim().is_empty() {
            continue;
        }
        let read: OperationLine = serde_json::from_str(line).map_err(|error| {
            let says = error.to_string();
            let says = says.rsplit_once(" at line").map_or(says.as_str(), |(says, _)| says);
            Flaw::new(at + error.column().saturating_sub(1), says)
        })?;
        let mut client = |name: &str| {
            *numbers.entry(name.to_owned()).or_insert_with(|| {
                clients.push(name.to_owned());
                u32::try_from(clients.len() - 1).expect("fewer lines than 2^32 fit into a file that is read")
            })
        };
        let operation = read.operation(&mut values, nil, &mut client).map_err(|says| Flaw::new(at, says))?;
        operations.push((at, operation));
        stores.add(read.store, read.service);
    }
    let names = stores.separate(operations.iter_mut().map(|(_, operation)| &mut operation.request));
    operations.arrange_by_key(|(_, operation)| (operation.invoked, operation.client, operation.number));
    one_at_a_time(&operations)?;
    let operations = operations.into_iter().map(|(_, operation)| operation).collect();
    let history = History { clients, operations };
    Ok(Imported {
        history,
        format: Format::Jsonl,
        is_timed: true,
        uncertainty: Some(Span::ZERO),
        names,
        words: values.words,
        notes: stores.notes(),
    })
}

/// Checks that each session runs one operation at a time, and none after an unknown outcome.
fn one_at_a_time(operations: &[(usize, Operation)]) -> Result<(), Flaw> {
    let mut latest: BTreeMap<u64, &Operation> = BTreeMap::new();
    for (at, operation) in operations {
        let Some(before) = latest.insert(operation.session, operation) else { continue };
        let session = operation.session;
        if matches!(before.outcome, Outcome::Info(_)) && !before.is_in_series_with(operation) {
            let says = format!("session {session} continues, although the outcome of its last operation is unknown");
            return Err(Flaw::new(*at, says));
        }
        if before.completed > operation.invoked && !before.is_in_series_with(operation) {
            return Err(Flaw::new(
                *at,
                format!("session {session} invokes this operation before its previous one ended"),
            ));
        }
    }
    Ok(())
}

impl OperationLine {
    fn operation(
        &self,
        values: &mut ValueReader,
        nil: Nil,
        client: &mut impl FnMut(&str) -> u32,
    ) -> Result<Operation, String> {
        let no_id = || format!("the id {:?} is not a name and a number, as in \"shoppers-17\"", self.id);
        let (name, number) = self.id.rsplit_once('-').ok_or_else(no_id)?;
        let time = |field: &str, json: &Json| whole(field, json).map(Time::from_nanos);
        let request = self.request(values)?;
        let (invoked, completed) = (time("invoked_ns", &self.invoked_ns)?, time("completed_ns", &self.completed_ns)?);
        let mut outcome = self.outcome(values, &request, nil)?;
        if let Some(model) = MicroModel::of(values.kind) {
            model.check(&request)?;
            if let Outcome::Ok(found) = &mut outcome {
                model.settle(found);
            }
        }
        if completed < invoked {
            return Err("the operation is completed before it is invoked".to_owned());
        }
        Ok(Operation {
            client: client(name),
            number: number.parse().map_err(|_| no_id())?,
            session: whole("session", &self.session)?,
            intended: time("intended_ns", &self.intended_ns)?,
            invoked,
            completed,
            request,
            outcome,
        })
    }

    fn request(&self, values: &mut ValueReader) -> Result<Request, String> {
        let missing = |name: &str| format!("a line of the operation {:?} needs \"{name}\"", self.operation);
        let key = || Ok::<_, String>(Key(whole("key", self.key.as_ref().ok_or_else(|| missing("key"))?)?));
        let mut element = || values.element(self.element.as_ref().ok_or_else(|| missing("element"))?);
        Ok(match self.operation.as_str() {
            "read" => Request::Read { key: key()? },
            "write" => Request::Write { key: key()?, value: values.value(self.value.as_ref())? },
            "compare_and_set" => Request::CompareAndSet {
                key: key()?,
                expected: values.value(self.expected.as_ref())?,
                new: values.value(self.value.as_ref())?,
            },
            "add" => Request::Add {
                key: key()?,
                delta: whole("delta", self.delta.as_ref().ok_or_else(|| missing("delta"))?)?,
            },
            "insert" => Request::Insert { key: key()?, element: element()? },
            "append" => Request::Append { key: key()?, element: element()? },
            "enqueue" => Request::Enqueue { key: key()?, element: element()? },
            "dequeue" => Request::Dequeue { key: key()? },
            "acquire" => Request::Acquire { key: key()? },
            "release" => Request::Release {
                key: key()?,
                token: whole("token", self.token.as_ref().ok_or_else(|| missing("token"))?)?,
            },
            "transaction" => {
                let parts = self.parts.as_ref().ok_or_else(|| missing("parts"))?;
                Request::Transaction(parts.iter().map(|part| part.request(values)).collect::<Result<_, _>>()?)
            }
            GENERATE => Request::Custom { name: GENERATE.to_owned(), body: String::new() },
            other if self.body.is_some() => {
                return Err(format!("{other:?} is a custom operation, which only the checks of its run can judge"));
            }
            other => return Err(format!("the operation {other:?} is unknown")),
        })
    }

    fn outcome(&self, values: &mut ValueReader, request: &Request, nil: Nil) -> Result<Outcome, String> {
        if self.partial {
            return Err(super::event::PARTIAL.to_owned());
        }
        let mut found = || match (request, &self.found) {
            (Request::Transaction(_), Some(Json::Array(found))) => {
                Ok(Value::Answers(found.iter().map(|found| values.found(Some(found))).collect::<Result<_, _>>()?))
            }
            (_, found) => values.found(found.as_ref()),
        };
        let reason = || self.reason.clone().unwrap_or_default();
        Ok(match self.outcome.as_str() {
            // A degraded read says nothing about the object. Earlier versions wrote it with the outcome "no" and
            // without the field `degraded`.
            "ok" | "no" if request.is_read() && (self.degraded || self.outcome == "no") => {
                Outcome::Fail("degraded".to_owned())
            }
            "ok" | "no" if self.degraded => Outcome::Info("degraded".to_owned()),
            "ok" => match found()? {
                Value::Nil if request.is_read() && nil == Nil::Unknown => {
                    Outcome::Info("what it found is not known".to_owned())
                }
                found => Outcome::Ok(found),
            },
            "no" => Outcome::No(found()?),
            "fail" => Outcome::Fail(reason()),
            "info" => Outcome::Info(reason()),
            other => return Err(format!("{other:?} is not one of the outcomes ok, no, fail, info")),
        })
    }
}

impl TransactionPart {
    fn request(&self, values: &mut ValueReader) -> Result<Request, String> {
        let key = Key(whole("key", &self.key)?);
        Ok(match (self.operation.as_str(), &self.element) {
            ("read", None) => Request::Read { key },
            ("write", None) => Request::Write { key, value: values.value(self.value.as_ref())? },
            ("append", Some(element)) => Request::Append { key, element: values.element(element)? },
            ("append", None) => return Err("an \"append\" needs \"element\"".to_owned()),
            (other, _) => {
                return Err(format!("a transaction has no operation {other:?}; it has read, write, append"));
            }
        })
    }
}

/// Converts the JSON values in the lines to the values of a history.
struct ValueReader {
    words: Words,
    kind: ObjectKind,
}

impl ValueReader {
    /// Converts the result of an operation. For sets and lists, an array holds the elements.
    fn found(&mut self, json: Option<&Json>) -> Result<Value, String> {
        let has_elements = matches!(self.kind, ObjectKind::Set | ObjectKind::Log | ObjectKind::TransactionalList);
        match json {
            Some(Json::Array(elements)) if has_elements => {
                let elements: Result<Vec<i64>, String> =
                    elements.iter().map(|element| self.element(element)).collect();
                let mut elements = elements?;
                if self.kind == ObjectKind::Set {
                    elements.sort_unstable();
                }
                Ok(Value::List(elements))
            }
            json => self.value(json),
        }
    }

    /// Converts a JSON value. Null is nil. Anything but an integer, a list of integers or siblings is encoded by
    /// [`Words`].
    fn value(&mut self, json: Option<&Json>) -> Result<Value, String> {
        let Some(json) = json else { return Ok(Value::Nil) };
        match json {
            Json::Null => return Ok(Value::Nil),
            Json::Array(elements) => {
                if let Some(elements) = elements.iter().map(Json::as_i64).collect() {
                    return Ok(Value::List(elements));
                }
            }
            Json::Object(fields) if fields.len() == 1 => {
                if let Some(Json::Array(values)) = fields.get("siblings") {
                    let values = values.iter().map(|json| self.value(Some(json)));
                    return Ok(Value::Siblings(values.collect::<Result<_, _>>()?));
                }
            }
            _ => {}
        }
        Ok(Value::Int(self.element(json)?))
    }

    /// Returns a 64-bit integer unchanged, and encodes any other value by [`Words`].
    fn element(&mut self, json: &Json) -> Result<i64, String> {
        Ok(self.words.element(&form(json)?))
    }
}

/// 2^53. Below this, a float represents every integer exactly.
const EXACT: f64 = 9_007_199_254_740_992.0;

/// Converts a JSON value to an EDN form.
fn form(json: &Json) -> Result<EdnForm, String> {
    let value = match json {
        Json::Null => Edn::Nil,
        Json::Bool(flag) => Edn::Other(flag.to_string()),
        Json::String(text) => Edn::Text(text.clone()),
        // At this size, different numbers parse to the same float.
        Json::Number(number) if number.as_f64().is_some_and(|float| number.is_f64() && float.abs() >= EXACT) => {
            return Err(format!(
                "{json} has too many digits to be compared exactly: write it as a string, in quotes"
            ));
        }
        Json::Number(number) => number.as_i64().map_or_else(|| Edn::Other(number.to_string()), Edn::Integer),
        Json::Array(elements) => Edn::Sequence(elements.iter().map(form).collect::<Result<_, _>>()?),
        Json::Object(fields) => {
            let mut entries = Vec::with_capacity(2 * fields.len());
            for (name, value) in fields {
                entries.extend([EdnForm { at: 0, value: Edn::Text(name.clone()) }, form(value)?]);
            }
            Edn::Map(entries)
        }
    };
    Ok(EdnForm { at: 0, value })
}
