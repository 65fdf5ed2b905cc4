//! Maps each message of a run to the operation that caused it, if any. This keeps single-message faults attached to
//! the right messages when operations are removed.

use std::collections::BTreeMap;

use serde_json::{Value, json};

use partita_host::{NodeId, SentMessage, Tag};
use partita_kernel::Gather;
use partita_load::Operation;
use partita_scenario::Run;
use partita_scenario::settings::WholeNumber;

use super::edit::{Scripted, scripts};

/// A link and a kind of message, by name.
type Route = (String, String, String);
/// The index of an operation in the history.
pub(super) type Place = usize;

/// The operation that caused each message of a run.
pub(super) struct Lineage {
    /// The index of each operation, by client and operation number.
    places: BTreeMap<(String, u64), Place>,
    /// For each route, the operation that caused each of its messages, in sending order.
    origins: BTreeMap<Route, Vec<Option<Place>>>,
}

impl Lineage {
    /// Builds the lineage of a traced run.
    pub(super) fn of(run: &Run) -> Self {
        let history = run.history();
        let id = |operation: &Operation| (history.clients[operation.client as usize].clone(), operation.number);
        let places = history.operations.iter().map(id).zip(0..).gather();
        let mut origins: BTreeMap<Route, Vec<_>> = BTreeMap::new();
        let found = Origins::of_run(run);
        for message in &run.records.messages {
            let of_route = origins.entry(route(message, run)).or_default();
            of_route.push(found.of(message));
        }
        Self { places, origins }
    }

    /// Returns the operation that caused a message.
    pub(super) fn origin(&self, message: &SentMessage, run: &Run) -> Option<Place> {
        let of_route = self.origins.get(&route(message, run))?;
        *of_route.get(usize::try_from(message.nth).ok()?.checked_sub(1)?)?
    }

    /// Returns the client and the number of the operation that caused the message which a fault targets.
    pub(super) fn of_fault(&self, message: &Value) -> Option<(String, u64)> {
        let nth = usize::try_from(message["nth"].as_count()?).ok()?;
        let place = (*self.origins.get(&route_of_fault(message))?.get(nth.checked_sub(1)?)?)?;
        self.places.iter().find(|(_, of)| **of == place).map(|(id, _)| id.clone())
    }

    /// Returns, for each operation of the run, whether it is among `operations`.
    pub(super) fn present<'o>(&self, operations: impl IntoIterator<Item = &'o Scripted>) -> Vec<bool> {
        let mut present = vec![false; self.places.len()];
        for (client, operation) in operations {
            let id = operation["number"].as_count().map(|number| (client.clone(), number));
            if let Some(&place) = id.and_then(|id| self.places.get(&id)) {
                present[place] = true;
            }
        }
        present
    }

    /// Renumbers the single-message faults of a scenario from which operations were removed, so that they target the
    /// same messages as before. Drops a fault if the operation that caused its message was removed.
    pub(super) fn renumbered(&self, mut scenario: Value) -> Value {
        let present = self.present(&scripts(&scenario));
        if let Some(faults) = scenario["faults"].as_array_mut() {
            faults.retain_mut(|fault| {
                let Some(message) = fault.get_mut("message") else { return true };
                let origins = self.origins.get(&route_of_fault(message));
                let nth = message["nth"].as_count().and_then(|nth| usize::try_from(nth).ok());
                let (Some(origins), Some(nth)) = (origins, nth.filter(|&nth| nth > 0)) else { return true };
                let is_gone = |origin: &Option<Place>| origin.is_some_and(|place| !present[place]);
                let earlier = origins.iter().take(nth - 1).filter(|origin| is_gone(origin)).count();
                message["nth"] = json!(nth - earlier);
                !origins.get(nth - 1).is_some_and(is_gone)
            });
        }
        scenario
    }
}

fn route_of_fault(message: &Value) -> Route {
    let word = |field: &str| message[field].as_str().unwrap_or_default().to_owned();
    (word("from"), word("to"), word("kind"))
}

fn route(message: &SentMessage, run: &Run) -> Route {
    (run.name(message.from).to_owned(), run.name(message.to).to_owned(), message.kind.to_owned())
}

/// Traces messages back to the client calls that caused them.
struct Origins {
    /// The operation that caused each trace record.
    of_records: Vec<Option<Place>>,
    /// For each client and contact, the operations of the calls between them, in call order.
    asked: BTreeMap<(NodeId, NodeId), Vec<Place>>,
}

impl Origins {
    fn of_run(run: &Run) -> Self {
        let mut calls: BTreeMap<u64, (Place, NodeId)> = BTreeMap::new();
        let recording = &run.recording;
        for (place, (made, contacts)) in recording.calls.iter().zip(&recording.contacts).enumerate() {
            calls.extend(made.iter().zip(contacts).map(|(&call, &contact)| (call.number(), (place, contact))));
        }
        let mut of_records: Vec<Option<Place>> = Vec::with_capacity(run.trace.records().len());
        for record in run.trace.records() {
            let is_request = Tag::from_number(record.fact.tag) == Some(Tag::Request);
            let asked = calls.get(&record.fact.c).filter(|_| is_request).map(|&(place, _)| place);
            let led_to = || *of_records.get(usize::try_from(record.cause?).ok()?)?;
            of_records.push(asked.or_else(led_to));
        }
        let mut asked: BTreeMap<_, Vec<_>> = BTreeMap::new();
        let clients: BTreeMap<_, _> = run.names.iter().map(String::as_str).zip((0..).map(NodeId)).gather();
        for &(place, contact) in calls.values() {
            let client = &run.history().clients[run.history().operations[place].client as usize];
            let client = clients.get(client.as_str()).copied().unwrap_or(contact);
            asked.entry((client, contact)).or_default().push(place);
        }
        Self { of_records, asked }
    }

    fn of(&self, message: &SentMessage) -> Option<Place> {
        if message.kind == "request"
            && let Some(asked) = self.asked.get(&(message.from, message.to))
        {
            return asked.get(usize::try_from(message.nth - 1).ok()?).copied();
        }
        *self.of_records.get(usize::try_from(message.cause?).ok()?)?
    }
}
