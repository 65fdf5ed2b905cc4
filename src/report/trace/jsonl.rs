//! Partita's own JSONL format: a header, then one event a line. `docs/reference/trace-format.md` describes it.

use std::fmt::{self, Display};

use serde_json::{Value, json};

use partita_host::Tag;

use super::super::json::{integer, signed};
use super::file::{TraceFile, TracedFault};
use super::reading::TraceReading;
use super::select::Selection;
use super::words::clock_change;

/// The version of the lines: it changes when the meaning of a field does, not when one is added.
const VERSION: u32 = 1;

impl Selection {
    /// The selected events as JSONL, behind the header.
    pub fn jsonl(&self, file: &TraceFile<'_>) -> impl Display {
        fmt::from_fn(move |out| {
            let reading = TraceReading::new(file);
            writeln!(out, "{}", header(file))?;
            self.of(&reading).try_for_each(|number| writeln!(out, "{}", line(&reading, number)))
        })
    }
}

fn header(file: &TraceFile<'_>) -> Value {
    let header = &file.header;
    let fault = |fault: &TracedFault| {
        json!({
            "id": fault.id,
            "number": fault.number,
            "kind": fault.kind,
            "targets": fault.targets.iter().map(|&node| file.name(node)).collect::<Vec<_>>(),
            "start_ns": fault.start_ns.map(integer),
            "end_ns": fault.end_ns.map(integer),
        })
    };
    let mut line = json!({
        "version": VERSION,
        "scenario": header.scenario,
        "seed": header.seed,
        "digest": file.run_digest(),
        "events": file.len(),
        "nodes": header.nodes,
        "services": header.services,
        "zones": header.zones,
        "faults": header.faults.iter().map(fault).collect::<Vec<_>>(),
    });
    if let Some(revision) = header.revision {
        line["revision"] = json!(revision);
    }
    if let Some(truncated) = &header.truncated {
        line["truncated"] = json!(truncated);
    }
    line
}

fn line(reading: &TraceReading<'_>, number: usize) -> Value {
    let file = reading.file;
    let record = reading.record(number);
    let fact = &record.fact;
    let tag = Tag::from_number(fact.tag);
    let (kind, content) = file.label(record);
    let node = |node| tag.filter(|tag| tag.is_about_nodes()).map(|_| file.name(node));
    let occasion = (tag == Some(Tag::Token)).then(|| file.words(number));
    let change = (tag == Some(Tag::Clock)).then(|| clock_change(fact));
    let operation = reading.call_of(record).and_then(|call| reading.operation_of(call));
    let mut line = json!({
        "event": number,
        "t_ns": integer(fact.time.as_nanos()),
        "what": tag.map_or("?", Tag::name),
        "node": node(fact.a),
        "peer": node(fact.b),
        "number": change.map_or_else(|| integer(fact.c), |(by, _)| signed(by)),
        "kind": occasion.as_deref().unwrap_or(kind),
        "content": content,
        "cause": record.cause,
    });
    if let Some((_, unit)) = change {
        line["unit"] = json!(unit);
    }
    if let Some(message) = reading.message(number) {
        let is_from_before_window = message.cause.is_none() && file.header.truncated.is_some();
        if !is_from_before_window {
            line["sent_ns"] = integer(message.sent.as_nanos());
        }
        if let Some(death) = message.death {
            line["died_of"] = json!(death);
            line["fault"] = json!(file.killer(record));
        }
    }
    if let Some(operation) = operation {
        line["operation"] = json!(operation.id);
    }
    line
}
