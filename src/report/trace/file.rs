//! The file of a trace: a header that maps numbers to names, then the records as the kernel keeps them.

use std::borrow::Cow;
use std::collections::BTreeSet;
use std::io::{self, BufWriter, Write};

use serde::{Deserialize, Serialize};
use serde_json::Value;

use partita_host::Tag;
use partita_kernel::{DecodedTrace, Record, Time, Trace, TraceError, stable_hash_str};
use partita_scenario::{Run, SIMULATION_REVISION, TraceWindow};

use super::super::json::{digest, integer};
use super::operations::Operations;
use super::payloads::StoredPayload;

/// The names and descriptions that a trace's records refer to by number.
#[derive(Debug, Default, Serialize, Deserialize)]
#[serde(default)]
pub(super) struct TraceHeader<'a> {
    pub(super) scenario: String,
    pub(super) seed: Value,
    /// The revision of the simulation. Releases before 0.7.0 recorded none.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(super) revision: Option<u32>,
    /// The names of the nodes, by number.
    pub(super) nodes: Vec<String>,
    /// The service of each node; `None` for a client.
    pub(super) services: Vec<Option<String>>,
    /// The zone of each node; empty where the scenario names none.
    pub(super) zones: Vec<String>,
    pub(super) faults: Vec<TracedFault>,
    #[serde(skip_serializing_if = "Operations::is_empty")]
    pub(super) operations: Operations<'a>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(super) truncated: Option<Truncation>,
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub(super) payloads: Vec<StoredPayload>,
}

/// The mark of a trace that has only a window of its run.
#[derive(Clone, PartialEq, Debug, Serialize, Deserialize)]
pub(super) struct Truncation {
    pub(super) from_ns: u64,
    pub(super) until_ns: Option<u64>,
    /// The digest and the number of events of the whole run.
    pub(super) run_digest: String,
    run_events: u64,
}

/// A fault.
#[derive(Clone, PartialEq, Debug, Serialize, Deserialize)]
pub(super) struct TracedFault {
    pub(super) id: String,
    /// The fault's key in records: the stable hash of its id, in hexadecimal.
    pub(super) number: String,
    pub(super) kind: String,
    /// The numbers of the targeted nodes.
    pub(super) targets: Vec<u32>,
    pub(super) start_ns: Option<u64>,
    pub(super) end_ns: Option<u64>,
}

impl<'a> TraceHeader<'a> {
    fn of(scenario: &str, run: &'a Run) -> Self {
        Self {
            scenario: scenario.to_owned(),
            seed: integer(run.seed),
            revision: Some(SIMULATION_REVISION),
            nodes: run.names.clone(),
            services: run.homes.iter().map(|home| home.service.clone()).collect(),
            zones: run.homes.iter().map(|home| home.zone.clone()).collect(),
            faults: faults(run),
            operations: Operations::of(run),
            payloads: run.records.payloads.iter().map(StoredPayload::of).collect(),
            truncated: run.records.trace_window.map(|window| Truncation {
                from_ns: window.from.as_nanos(),
                until_ns: window.until.map(Time::as_nanos),
                run_digest: digest(run.digest().value()),
                run_events: run.digest().count(),
            }),
        }
    }
}

fn faults(run: &Run) -> Vec<TracedFault> {
    let acted = |fault: &partita_fault::FaultReport| fault.started && !fault.is_muted;
    let fault = |fault: &partita_fault::FaultReport| TracedFault {
        id: fault.id.clone(),
        number: digest(stable_hash_str(&fault.id)),
        kind: fault.kind.to_owned(),
        targets: fault.targets.iter().map(|node| node.0).collect(),
        start_ns: fault.start.filter(|_| acted(fault)).map(|start| start.as_nanos()),
        end_ns: fault.end.filter(|_| acted(fault)).map(|end| end.as_nanos()),
    };
    run.faults.iter().map(fault).collect()
}

/// Encodes a run's trace in its canonical binary form, after a descriptive header. Returns `None` if the run did not
/// keep its trace. `scenario` is the scenario's name.
pub fn trace_file(scenario: &str, run: &Run) -> Option<Vec<u8>> {
    let mut bytes = Vec::new();
    write_trace_file(scenario, run, &mut bytes).ok()?;
    run.trace.is_keeping().then_some(bytes)
}

/// Writes the bytes of [`trace_file`] piece by piece.
///
/// # Errors
/// If a write fails.
pub fn write_trace_file(scenario: &str, run: &Run, out: &mut dyn Write) -> io::Result<()> {
    let Some(TraceFile { header, .. }) = TraceFile::of(scenario, run) else { return Ok(()) };

    // The length of the header precedes it, and the header may be as large as the records. So it is built twice instead of being kept.
    let mut length = ByteCounter(0);
    serde_json::to_writer(&mut length, &header)?;
    run.trace.encode_into(out, length.0, &|out| {
        let mut buffered = BufWriter::new(out);
        serde_json::to_writer(&mut buffered, &header)?;
        buffered.flush()
    })
}

struct ByteCounter(u64);

impl Write for ByteCounter {
    fn write(&mut self, bytes: &[u8]) -> io::Result<usize> {
        self.0 += bytes.len() as u64;
        Ok(bytes.len())
    }

    fn flush(&mut self) -> io::Result<()> {
        Ok(())
    }
}

/// A trace as its file has it. It is either read from one, or a view of a run.
#[derive(Debug)]
pub struct TraceFile<'a> {
    pub(super) header: TraceHeader<'a>,
    source: RecordSource<'a>,
}

#[derive(Debug)]
enum RecordSource<'a> {
    File(DecodedTrace),
    Run(&'a Trace),
}

impl<'a> TraceFile<'a> {
    /// Returns the trace of a run, or `None` if it was not kept. `scenario` is the scenario's name.
    pub fn of(scenario: &str, run: &'a Run) -> Option<Self> {
        let view = || Self { header: TraceHeader::of(scenario, run), source: RecordSource::Run(&run.trace) };
        run.trace.is_keeping().then(view)
    }

    /// Reads a trace. Bytes that are passed by value are freed before the header is parsed.
    ///
    /// # Errors
    /// Fails if the bytes are damaged or are not a trace of this version.
    pub fn decode(bytes: impl AsRef<[u8]>) -> Result<Self, TraceError> {
        let mut trace = DecodedTrace::decode(bytes.as_ref())?;
        drop(bytes);

        // The header is only descriptive, and another program may write a different one.
        let header = serde_json::from_slice(&std::mem::take(&mut trace.header)).unwrap_or_default();
        Ok(Self { header, source: RecordSource::File(trace) })
    }

    /// Returns the number of events.
    pub fn len(&self) -> usize {
        self.records().len()
    }

    /// Whether the trace has no events.
    pub fn is_empty(&self) -> bool {
        self.records().is_empty()
    }

    /// If the trace is truncated, returns the words that say so.
    pub fn truncation(&self) -> Option<String> {
        let Truncation { from_ns, until_ns, run_events, .. } = self.header.truncated.as_ref()?;
        let window = TraceWindow { from: Time::from_nanos(*from_ns), until: until_ns.map(Time::from_nanos) };
        Some(format!("truncated: it has {} of {run_events} events, {window}", self.len()))
    }

    /// Returns the digest of the whole run.
    pub fn run_digest(&self) -> String {
        self.header.truncated.as_ref().map_or_else(|| digest(self.digest_of_records()), |it| it.run_digest.clone())
    }

    pub(super) fn records(&self) -> &[Record] {
        match &self.source {
            RecordSource::File(trace) => &trace.records,
            RecordSource::Run(trace) => trace.records(),
        }
    }

    pub(super) fn digest_of_records(&self) -> u64 {
        match &self.source {
            RecordSource::File(trace) => trace.digest,
            RecordSource::Run(trace) => trace.digest_of_records(),
        }
    }

    /// Returns the label of a record with all its parts, which tabs separate.
    pub(super) fn whole_label(&self, record: &Record) -> &str {
        match &self.source {
            RecordSource::File(trace) => trace.label(record.label),
            RecordSource::Run(trace) => trace.label(record.label),
        }
    }

    /// Returns the interval in which a fault was active, or `None` if it never started. Without an end it lasts until
    /// the end of the trace.
    pub(super) fn span_of(&self, fault: &TracedFault) -> Option<(Time, Time)> {
        let start = Time::from_nanos(fault.start_ns?);
        let last = self.records().last().map_or(Time::ZERO, |record| record.fact.time);
        Some((start, fault.end_ns.map_or(last, Time::from_nanos).max(start)))
    }

    /// The name of a node; its number if the header has none.
    pub(super) fn name(&self, node: u32) -> Cow<'_, str> {
        let name = self.header.nodes.get(node as usize);
        name.map_or_else(|| Cow::Owned(format!("node-{node}")), |name| Cow::Borrowed(name.as_str()))
    }

    /// Every node that the header names, or a record is about.
    pub(super) fn nodes(&self) -> BTreeSet<u32> {
        let is_about_nodes = |record: &&Record| Tag::from_number(record.fact.tag).is_some_and(Tag::is_about_nodes);
        let acting = self.records().iter().filter(is_about_nodes).flat_map(|record| [record.fact.a, record.fact.b]);

        // Collecting would first copy the nodes of all records.
        let mut nodes = BTreeSet::new();
        nodes.extend(acting.chain((0..).zip(&self.header.nodes).map(|(node, _)| node)));
        nodes
    }

    /// The service of a node; `None` for a client.
    pub(super) fn service(&self, node: u32) -> Option<&str> {
        self.header.services.get(node as usize).and_then(Option::as_deref)
    }

    /// The kind and the content of a record's label.
    pub(super) fn label(&self, record: &Record) -> (&str, &str) {
        let label = self.whole_label(record);
        let (kind, content) = label.split_once('\t').unwrap_or((label, ""));
        // The label of a dropped message ends with the fault that dropped it.
        let is_death = record.fact.tag == Tag::Drop as u8;
        (kind, if is_death { content.rsplit_once('\t').map_or(content, |(content, _)| content) } else { content })
    }

    /// Returns the fault that dropped a message, if a fault did.
    pub(super) fn killer(&self, record: &Record) -> Option<&str> {
        let (_, fault) = self.whole_label(record).rsplit_once('\t')?;
        (record.fact.tag == Tag::Drop as u8 && !fault.is_empty()).then_some(fault)
    }

    /// The record that led to this one, by its number.
    pub(super) fn cause(&self, number: usize) -> Option<usize> {
        let record = self.records().get(number)?;
        record.cause.and_then(|cause| usize::try_from(cause).ok())
    }
}
