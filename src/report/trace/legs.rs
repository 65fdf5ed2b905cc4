//! The *legs* of one operation: the spans that the run recorded, and below each served request the replica messages
//! and disk work that it caused.

use std::collections::BTreeSet;

use partita_host::Tag;
use partita_kernel::Time;

use super::error_types::ErrorType;
use super::file::TraceFile;
use super::operations::TraceOperation;
use super::reading::{TraceReading, TracedCall};
use super::stored_spans::{LegKind, StoredSpan};

/// A part of an operation.
#[derive(Clone, PartialEq, Eq, Debug)]
pub(crate) struct Leg<'a> {
    pub(crate) kind: LegKind,
    /// For a message, the sender.
    pub(crate) node: u32,
    /// For a message, the receiver.
    pub(crate) peer: u32,
    pub(crate) start: Time,
    pub(crate) end: Time,
    /// The index of the parent leg; `None` if the parent is the operation itself.
    pub(crate) parent: Option<usize>,
    /// The kind of a message or request, or what a wait was for.
    pub(crate) said: &'a str,
    /// The name of the error with which it ended, such as `timeout`.
    pub(crate) error: Option<&'a str>,
    /// Why the message, or the request or reply of the call, was dropped.
    pub(crate) death: Option<&'a str>,
    /// The endpoint of a call, and of the serving or delivery that follows from it.
    pub(super) endpoint: Option<&'a str>,
    /// The span that the run recorded.
    pub(super) span: Option<&'a StoredSpan>,
}

impl<'a> Leg<'a> {
    pub(super) const fn new(
        kind: LegKind,
        (node, peer): (u32, u32),
        (start, end): (Time, Time),
        parent: Option<usize>,
        said: &'a str,
    ) -> Self {
        Self { kind, node, peer, start, end, parent, said, error: None, death: None, endpoint: None, span: None }
    }

    /// Returns the class of the leg's failure, as a fixed word.
    pub(super) fn error_type(&self) -> Option<&str> {
        self.error.map(|outcome| ErrorType::of_outcome(outcome).name()).or(self.death)
    }

    /// Describes the failure of the leg: `timeout`, `partition` or `timeout: partition`.
    pub(crate) fn failure(&self) -> Option<String> {
        match (self.error, self.death) {
            (Some(error), Some(death)) => Some(format!("{error}: {death}")),
            (error, death) => error.or(death).map(str::to_owned),
        }
    }
}

impl TraceFile<'_> {
    /// Passes the legs of some operations, which are given by their places in the trace, to `visit`.
    pub(crate) fn visit_legs<T>(&self, operations: Vec<(usize, T)>, mut visit: impl FnMut(T, &[Leg<'_>])) {
        let reading = TraceReading::new(self);
        for (place, tag) in operations {
            visit(tag, &reading.legs(&self.header.operations.get(place)));
        }
    }
}

impl<'a> TraceReading<'a> {
    /// The legs of an operation, each after its parent.
    pub(super) fn legs(&self, operation: &'a TraceOperation) -> Vec<Leg<'a>> {
        self.request_tree(operation).legs
    }

    /// The records of an operation.
    pub(super) fn records_of(&self, operation: &'a TraceOperation) -> BTreeSet<usize> {
        let mut tree = self.request_tree(operation);
        tree.add_ends_of_spans();
        tree.records
    }

    fn request_tree(&self, operation: &'a TraceOperation) -> RequestTree<'_, 'a> {
        let (_, until) = operation.ends();
        let mut tree = RequestTree { reading: self, legs: Vec::new(), records: BTreeSet::new() };
        match &operation.spans {
            Some(spans) => tree.add_spans(spans, until),
            None => tree.infer(&operation.calls, until),
        }
        tree
    }
}

/// The legs and the records of an operation.
pub(super) struct RequestTree<'r, 'a> {
    pub(super) reading: &'r TraceReading<'a>,
    pub(super) legs: Vec<Leg<'a>>,
    pub(super) records: BTreeSet<usize>,
}

impl<'a> RequestTree<'_, 'a> {
    fn add_spans(&mut self, spans: &'a [StoredSpan], until: Time) {
        let reading = self.reading;
        let call_of = |span: &StoredSpan| reading.call(span.call?);
        let mut served = Vec::new();
        for (place, span) in spans.iter().enumerate() {
            // A damaged file cannot make a cycle.
            let parent = span.parent.filter(|&parent| parent < place);
            let call = call_of(span).unwrap_or_default();
            let said = match span.kind {
                LegKind::Call => {
                    call.request.map_or("request", |request| reading.file.label(reading.record(request)).0)
                }
                LegKind::Serve | LegKind::Delivery => parent.map_or("request", |parent| self.legs[parent].said),
                LegKind::Work => "work",
                _ => &span.name,
            };
            let times = (Time::from_nanos(span.ns.0), Time::from_nanos(span.ns.1.max(span.ns.0)));
            let error = span.is_error().then_some(span.outcome.as_str());
            let death = error.filter(|_| call.answer.is_none()).and_then(|_| self.death_of(&call));
            let endpoint = match span.kind {
                LegKind::Serve | LegKind::Delivery => parent.and_then(|parent| self.legs[parent].endpoint),
                _ => span.endpoint.as_deref(),
            };
            self.legs.push(Leg {
                error,
                death,
                endpoint,
                span: Some(span),
                ..Leg::new(span.kind, span.at, times, parent, said)
            });
            self.add_records_of(&call);
            let request = parent.and_then(|parent| call_of(&spans[parent])?.request);
            served.extend(request.filter(|_| span.kind == LegKind::Serve).map(|request| (request, place)));
        }
        for (request, place) in served {
            let serve = &self.legs[place];
            let until = if serve.start <= until { until } else { serve.end };
            self.add_replication(request, place, until);
        }
    }

    pub(super) fn add_records_of(&mut self, call: &TracedCall) {
        self.records.extend(call.records());
    }

    /// Why the request or the reply of a call was dropped.
    pub(super) fn death_of(&self, call: &TracedCall) -> Option<&'static str> {
        self.reading.message(call.lost_request.or(call.lost_answer)?)?.death
    }

    /// Adds the messages, the disk work and the other replicas' work that a request caused until the given time.
    fn add_replication(&mut self, request: usize, serve: usize, until: Time) {
        let reading = self.reading;
        let mut open = vec![(request, serve)];
        while let Some((record, parent)) = open.pop() {
            for &effect in reading.effects(record).iter().filter(|_| reading.time(record) <= until) {
                let next = match reading.tag(effect) {
                    Some(Tag::Deliver | Tag::Drop) if reading.call_of(reading.record(effect)).is_none() => {
                        self.add_message(effect, parent)
                    }
                    Some(Tag::Disk) => Some(self.add_own(LegKind::Disk, record, effect, parent)),
                    // Work that starts when other work ends belongs to another request.
                    Some(Tag::WorkDone) if reading.tag(record) == Some(Tag::WorkDone) => None,
                    Some(Tag::WorkDone) if parent == serve => Some(parent),
                    Some(Tag::WorkDone) => Some(self.add_own(LegKind::Work, record, effect, parent)),
                    _ => None,
                };
                open.extend(next.map(|parent| (effect, parent)));
            }
        }
    }

    /// Adds the records that end work and waits, and those that begin deliveries.
    fn add_ends_of_spans(&mut self) {
        let (reading, records) = (self.reading, self.reading.file.records());
        for leg in self.legs.iter().filter(|leg| leg.span.is_some()) {
            let (tag, at) = match leg.kind {
                LegKind::Work => (Tag::WorkDone, leg.end),
                LegKind::Wait if matches!(leg.said, "step" | "backoff") => (Tag::Timer, leg.end),
                LegKind::Delivery => (Tag::Answer, leg.start),
                _ => continue,
            };
            let first = records.partition_point(|record| record.fact.time < at);
            let instant = (first..records.len()).take_while(|&number| reading.time(number) == at);
            let is_match = |&number: &usize| reading.tag(number) == Some(tag) && records[number].fact.a == leg.node;
            let mut matches: Vec<_> = instant.filter(is_match).collect();
            // If several records match, keep those whose cause or effect belongs to the operation.
            if matches.len() > 1 {
                let neighbours =
                    |number: usize| reading.effects(number).iter().copied().chain(reading.file.cause(number));
                matches.retain(|&number| neighbours(number).any(|other| self.records.contains(&other)));
            }
            self.records.extend(matches);
        }
    }

    /// Adds a message, and returns the place of its leg if it arrived.
    pub(super) fn add_message(&mut self, end: usize, parent: usize) -> Option<usize> {
        let message = self.reading.message(end)?;
        let (nodes, times) = ((message.from, message.to), (message.sent, message.ended));
        let death = message.death;
        self.legs.push(Leg { death, ..Leg::new(LegKind::Message, nodes, times, Some(parent), message.kind) });
        self.records.insert(end);
        message.death.is_none().then_some(self.legs.len() - 1)
    }

    /// Adds a leg for disk or processor work between two records. Returns `parent`, which also owns the effects of
    /// that work.
    pub(super) fn add_own(&mut self, kind: LegKind, from: usize, to: usize, parent: usize) -> usize {
        let node = self.reading.record(to).fact.a;
        let times = (self.reading.time(from), self.reading.time(to));
        let said = if kind == LegKind::Disk { "disk" } else { "work" };
        self.legs.push(Leg::new(kind, (node, node), times, Some(parent), said));
        self.records.insert(to);
        parent
    }
}
