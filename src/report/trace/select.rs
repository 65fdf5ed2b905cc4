//! Filters for the events of a trace.

use std::collections::{BTreeMap, BTreeSet};
use std::fmt::{self, Display};

use partita_host::Tag;
use partita_kernel::{Gather, Time};

use super::file::TraceFile;
use super::ids::Identified;
use super::payloads;
use super::reading::TraceReading;
use super::window::Window;

/// A filter for events. An event must match every field, and an empty list matches anything.
#[derive(Clone, PartialEq, Eq, Debug, Default)]
pub struct Selection {
    /// Names of nodes or clients. An event matches if it happens at one of them or comes from one.
    pub nodes: Vec<String>,
    /// Types of event (`deliver`, `drop` ...), or kinds of messages and requests.
    pub kinds: Vec<String>,
    /// Not before this instant.
    pub from: Time,
    /// Before this instant, if there is one.
    pub until: Option<Time>,
    /// Ids of operations, whose calls and their effects are selected. The id of a service's call stands for its operation.
    pub operations: Vec<String>,
    /// A text in the words of the event, or anywhere in its segment.
    pub text: Option<String>,
}

impl Selection {
    /// Returns an error message if the selection names something that the trace lacks.
    pub fn mistake(&self, file: &TraceFile<'_>) -> Option<String> {
        let names: Vec<_> = file.nodes().into_iter().map(|node| file.name(node)).collect();
        let names = names.iter().map(AsRef::as_ref).gather();
        let nodes = self.nodes.iter().map(|name| unknown("node", name, &names));
        let kinds = self.kinds.iter().map(|name| unknown("kind of event", name, &kinds(file)));
        let reading = (!self.operations.is_empty()).then(|| TraceReading::new(file));
        let is_unknown = |id: &&String| reading.as_ref().is_none_or(|reading| reading.identify(id).is_none());
        let operations = self.operations.iter().filter(is_unknown).map(|name| unknown_operation(name, file));
        nodes.chain(kinds).chain(operations).find_map(|mistake| mistake)
    }

    /// The selected events in words, one a line.
    pub fn lines(&self, file: &TraceFile<'_>) -> impl Display {
        fmt::from_fn(move |out| {
            let reading = TraceReading::new(file);
            let width = file.len().to_string().len();
            let segments = self.matching_segments(file);

            for number in self.of(&reading) {
                writeln!(out, "{number:>width$}  {:<14} {}", reading.time(number), file.words(number))?;
                if let Some(bytes) = segments.get(&number) {
                    writeln!(out, "{:width$}  {:<14} | {bytes}", "", "")?;
                }
            }
            Ok(())
        })
    }

    fn matching_segments(&self, file: &TraceFile<'_>) -> BTreeMap<usize, String> {
        self.text.as_ref().map(|text| payloads::search(&file.header.payloads, text.as_bytes())).unwrap_or_default()
    }

    /// The selected events by number.
    pub(super) fn of(&self, reading: &TraceReading<'_>) -> impl Iterator<Item = usize> {
        let file = reading.file;
        let window = Window { from: self.from, until: self.until };
        let of_operations = (!self.operations.is_empty()).then(|| self.records_of_operations(reading));
        let segments = self.matching_segments(file);
        let is_wanted = move |&number: &usize| {
            let record = reading.record(number);
            let fact = &record.fact;
            let named = |name: &String| {
                let is_node = |node| file.name(node) == *name;
                let is_about_nodes = Tag::from_number(fact.tag).is_some_and(Tag::is_about_nodes);
                is_about_nodes && (is_node(fact.a) || is_node(fact.b))
            };
            let is_kind = |kind: &String| {
                Tag::from_number(fact.tag).is_some_and(|tag| tag.name() == kind) || file.label(record).0 == kind
            };
            window.contains(fact.time)
                && (self.nodes.is_empty() || self.nodes.iter().any(named))
                && (self.kinds.is_empty() || self.kinds.iter().any(is_kind))
                && of_operations.as_ref().is_none_or(|records| records.contains(&number))
                && self
                    .text
                    .as_ref()
                    .is_none_or(|text| segments.contains_key(&number) || file.words(number).contains(text))
        };
        (0..file.len()).filter(is_wanted)
    }

    fn records_of_operations<'a>(&self, reading: &TraceReading<'a>) -> BTreeSet<usize> {
        let records = |identified: Identified<'a>| match identified {
            Identified::Operation(operation) | Identified::Call(.., Some(operation)) => {
                reading.records_of(&operation)
            }
            Identified::Call(call, None) => reading.call(call).into_iter().flat_map(|call| call.records()).gather(),
        };
        self.operations.iter().filter_map(|id| reading.identify(id)).flat_map(records).gather()
    }
}

fn kinds<'a>(file: &'a TraceFile<'_>) -> BTreeSet<&'a str> {
    let mut kinds = BTreeSet::new();
    kinds.extend(file.records().iter().map(|record| file.label(record).0));
    kinds.remove("");
    kinds.extend(Tag::ALL.map(Tag::name));
    kinds
}

fn unknown_operation(name: &str, file: &TraceFile<'_>) -> Option<String> {
    let operations: Vec<_> = file.header.operations.heads().collect();
    unknown("operation", name, &operations.iter().map(|operation| operation.id.as_str()).gather())
}

fn unknown(what: &str, name: &str, known: &BTreeSet<&str>) -> Option<String> {
    let near = partita_scenario::closest(name, known.iter().copied());
    let hint = near.map_or(String::new(), |near| format!("; did you mean {near}?"));
    (!known.contains(name)).then(|| format!("no {what} in this trace is called {name}{hint}"))
}
