//! The file of a trace: a header that maps numbers to names, then the records as the kernel keeps them.

use std::borrow::Cow;
use std::collections::{BTreeMap, BTreeSet};

use serde::{Deserialize, Serialize};
use serde_json::Value;

use partita_host::{CallId, Tag};
use partita_kernel::{DecodedTrace, Gather, Record, Time, TraceError, stable_hash_str};
use partita_load::{Operation, Outcome};
use partita_scenario::{Run, SIMULATION_REVISION, TraceWindow};

use super::super::json::{digest, integer};
use super::payloads::StoredPayload;
use super::stored_spans::StoredSpan;

/// The names and descriptions that a trace's records refer to by number.
#[derive(Clone, PartialEq, Debug, Default, Serialize, Deserialize)]
#[serde(default)]
pub(super) struct TraceHeader {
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
    /// The operations of the clients, in the order in which they began.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub(super) operations: Vec<TraceOperation>,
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

/// An operation of a client.
#[derive(Clone, PartialEq, Debug, Serialize, Deserialize)]
pub(super) struct TraceOperation {
    pub(super) id: String,
    pub(super) request: String,
    /// The endpoint that was called. Older files lack it.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(super) endpoint: Option<String>,
    pub(super) invoked_ns: u64,
    pub(super) completed_ns: u64,
    /// `ok`, `no`, `fail` or `info`.
    pub(super) outcome: String,
    /// The reason why the operation was not answered.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(super) reason: Option<String>,
    /// The operation's calls, one per attempt. They are recorded explicitly, because times cannot distinguish two
    /// sessions that send the same request at once.
    pub(super) calls: Vec<u64>,
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub(super) degraded: bool,
    /// The node of its client. Files from before 0.3.0 have neither this nor the spans.
    pub(super) client: Option<u32>,
    pub(super) spans: Option<Vec<StoredSpan>>,
}

impl TraceOperation {
    /// Its invocation and its completion.
    pub(super) fn ends(&self) -> (Time, Time) {
        (Time::from_nanos(self.invoked_ns), Time::from_nanos(self.completed_ns.max(self.invoked_ns)))
    }

    pub(super) fn is_answered(&self) -> bool {
        matches!(self.outcome.as_str(), "ok" | "no")
    }
}

impl TraceHeader {
    fn of(scenario: &str, run: &Run) -> Self {
        Self {
            scenario: scenario.to_owned(),
            seed: integer(run.seed),
            revision: Some(SIMULATION_REVISION),
            nodes: run.names.clone(),
            services: run.homes.iter().map(|home| home.service.clone()).collect(),
            zones: run.homes.iter().map(|home| home.zone.clone()).collect(),
            faults: faults(run),
            operations: operations(run),
            payloads: run.payloads.iter().map(StoredPayload::of).collect(),
            truncated: run.trace_window.map(|window| Truncation {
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

/// Returns the indices in the history of the operations that a run's trace has, ascending.
pub(crate) fn traced_operations(run: &Run) -> Vec<usize> {
    let window = run.trace_window;
    let operations = run.history().operations.iter().take(run.recording.calls.len()).enumerate();
    operations.filter(|(_, it)| window.is_none_or(|window| window.covers(it))).map(|(index, _)| index).collect()
}

fn operations(run: &Run) -> Vec<TraceOperation> {
    let history = run.history();
    let trees = run.spans.as_ref();
    let finders: Vec<_> = history.clients.iter().map(|client| trees.map(|trees| trees.roots_of(client))).collect();
    let root_of = |operation: &Operation| finders[operation.client as usize].as_ref()?(operation.number);
    let traced = traced_operations(run);
    let places = traced.iter().map(|&index| &history.operations[index]).enumerate();
    let places: BTreeMap<_, _> = places.filter_map(|(place, operation)| Some((root_of(operation)?, place))).gather();
    let operation = |(operation, calls): (&Operation, &Vec<partita_host::CallId>)| {
        let tree = trees.zip(root_of(operation));
        let (outcome, reason) = match &operation.outcome {
            Outcome::Ok(_) => ("ok", None),
            Outcome::No(_) => ("no", None),
            Outcome::Fail(reason) => ("fail", Some(reason.clone())),
            Outcome::Info(reason) => ("info", Some(reason.clone())),
        };
        let name = |endpoint: Option<_>| run.endpoints.names.get(&endpoint?).cloned();
        let of_call = |call: CallId| run.endpoints.of_calls.get(&call.number()).copied();
        let endpoint = run.recording.endpoint(operation.client, operation.number);
        let endpoint_of = |call| name(if calls.contains(&call) { endpoint } else { of_call(call) });
        let place_of = |root| places.get(&root).copied();
        TraceOperation {
            id: history.id(operation),
            request: operation.request.to_string(),
            endpoint: name(endpoint),
            invoked_ns: operation.invoked.as_nanos(),
            completed_ns: operation.completed.as_nanos(),
            outcome: outcome.to_owned(),
            reason,
            calls: calls.iter().map(|call| call.number()).collect(),
            degraded: operation.is_degraded(),
            client: tree.map(|(trees, root)| trees.all()[root].node.0),
            spans: tree.map(|(trees, root)| StoredSpan::below(trees, root, place_of, endpoint_of)),
        }
    };
    traced.iter().map(|&index| (&history.operations[index], &run.recording.calls[index])).map(operation).collect()
}

/// Encodes a run's trace in its canonical binary form, after a descriptive header. Returns `None` if the run did not
/// keep its trace. `scenario` is the scenario's name.
pub fn trace_file(scenario: &str, run: &Run) -> Option<Vec<u8>> {
    if !run.trace.is_keeping() {
        return None;
    }
    let header = serde_json::to_vec(&TraceHeader::of(scenario, run)).unwrap_or_default();
    run.trace.encode(&header)
}

/// A trace read from a file.
#[derive(Clone, Debug)]
pub struct TraceFile {
    pub(super) header: TraceHeader,
    pub(super) trace: DecodedTrace,
}

impl TraceFile {
    /// Returns the trace of a run, or `None` if it was not kept. `scenario` is the scenario's name.
    pub fn of(scenario: &str, run: &Run) -> Option<Self> {
        Self::decode(&trace_file(scenario, run)?).ok()
    }

    /// Reads a trace.
    ///
    /// # Errors
    /// Fails if the bytes are damaged or are not a trace of this version.
    pub fn decode(bytes: &[u8]) -> Result<Self, TraceError> {
        let trace = DecodedTrace::decode(bytes)?;
        // The header is only descriptive, and another program may write a different one.
        let header = serde_json::from_slice(&trace.header).unwrap_or_default();
        Ok(Self { header, trace })
    }

    /// Returns the number of events.
    pub fn len(&self) -> usize {
        self.trace.records.len()
    }

    /// Whether the trace has no events.
    pub fn is_empty(&self) -> bool {
        self.trace.records.is_empty()
    }

    /// If the trace is truncated, returns the words that say so.
    pub fn truncation(&self) -> Option<String> {
        let Truncation { from_ns, until_ns, run_events, .. } = self.header.truncated.as_ref()?;
        let window = TraceWindow { from: Time::from_nanos(*from_ns), until: until_ns.map(Time::from_nanos) };
        Some(format!("truncated: it has {} of {run_events} events, {window}", self.len()))
    }

    /// Returns the digest of the whole run.
    pub fn run_digest(&self) -> String {
        self.header.truncated.as_ref().map_or_else(|| digest(self.trace.digest), |it| it.run_digest.clone())
    }

    pub(super) fn records(&self) -> &[Record] {
        &self.trace.records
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
        acting.chain((0..).zip(&self.header.nodes).map(|(node, _)| node)).gather()
    }

    /// The service of a node; `None` for a client.
    pub(super) fn service(&self, node: u32) -> Option<&str> {
        self.header.services.get(node as usize).and_then(Option::as_deref)
    }

    /// The kind and the content of a record's label.
    pub(super) fn label(&self, record: &Record) -> (&str, &str) {
        let label = self.trace.label(record.label);
        let (kind, content) = label.split_once('\t').unwrap_or((label, ""));
        // The label of a dropped message ends with the fault that dropped it.
        let is_death = record.fact.tag == Tag::Drop as u8;
        (kind, if is_death { content.rsplit_once('\t').map_or(content, |(content, _)| content) } else { content })
    }

    /// Returns the fault that dropped a message, if a fault did.
    pub(super) fn killer(&self, record: &Record) -> Option<&str> {
        let (_, fault) = self.trace.label(record.label).rsplit_once('\t')?;
        (record.fact.tag == Tag::Drop as u8 && !fault.is_empty()).then_some(fault)
    }

    /// The record that led to this one, by its number.
    pub(super) fn cause(&self, number: usize) -> Option<usize> {
        let record = self.records().get(number)?;
        record.cause.and_then(|cause| usize::try_from(cause).ok())
    }
}
