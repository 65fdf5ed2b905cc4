//! The finished record of a run's requests.

use std::collections::BTreeMap;

use partita_kernel::Time;

use super::{CallStall, CallSummary, NONE, RequestSpan, SpanKind, SpanOutcome};
use crate::CallId;
use crate::calls::kept::place_of_call;

/// All spans of a run, by index. A span comes after its parent, and no span ends after the run.
#[derive(Clone, PartialEq, Eq, Debug, Default)]
pub struct SpanTrees {
    spans: Vec<RequestSpan>,
    names: Vec<String>,
    /// The client's name, the number and the root of each operation, sorted.
    operations: Vec<(u32, u64, u32)>,
    call_ids: Vec<CallId>,
    /// For each of those: its span and its summary.
    calls: Vec<(u32, CallSummary)>,
    /// For each span, where its children begin in `children`.
    first_child: Vec<u32>,
    children: Vec<u32>,
    pub(super) stalls: CallStalls,
}

/// The stalls of calls, by the span of the call and whether the packet is its reply.
pub(super) type CallStalls = BTreeMap<(u32, bool), CallStall>;

impl SpanTrees {
    pub(super) fn new(
        spans: Vec<RequestSpan>,
        names: Vec<String>,
        mut operations: Vec<(u32, u64, u32)>,
        calls: Vec<(CallId, (u32, CallSummary))>,
        end: Time,
    ) -> Self {
        operations.sort_unstable();
        let mut first_child = vec![0; spans.len() + 1];
        spans.iter().filter_map(RequestSpan::parent).for_each(|parent| first_child[parent + 1] += 1);
        (0..spans.len()).for_each(|index| first_child[index + 1] += first_child[index]);
        let (mut next, mut children) = (first_child.clone(), vec![0; first_child[spans.len()] as usize]);
        for (child, parent) in (0..).zip(&spans).filter_map(|(child, span)| Some((child, span.parent()?))) {
            children[next[parent] as usize] = child;
            next[parent] += 1;
        }
        let (call_ids, calls) = calls.into_iter().unzip();
        let mut trees =
            Self { spans, names, operations, call_ids, calls, first_child, children, stalls: CallStalls::new() };
        (0..trees.spans.len()).for_each(|index| trees.complete(index, end));
        trees
    }

    /// Fills in the times that only the whole tree knows.
    fn complete(&mut self, index: usize, end_of_run: Time) {
        let mut span = self.spans[index];
        let siblings =
            || span.parent().into_iter().flat_map(|parent| self.children(parent)).map(|it| (it, &self.spans[it]));
        match (span.kind, span.outcome) {
            (SpanKind::SharedWait, _) => {
                let earlier = siblings().filter(|&(sibling, it)| sibling < index && it.end <= span.end);
                span.start = earlier.map(|(_, it)| it.end).fold(span.start, Time::max);
            }
            // While a worker has a message, it does not wait in the queue. It may still wait for other groups.
            (SpanKind::Queued, _) => {
                let earlier = siblings().filter(|&(sibling, it)| {
                    sibling < index && (it.kind, it.link) == (SpanKind::Delivery, span.link)
                });
                span.start = earlier.map(|(_, it)| it.end.min(span.end)).fold(span.start, Time::max);
            }
            // A delivery lasts as long as the work for it. Without an acknowledgement it has failed.
            (SpanKind::Delivery, SpanOutcome::Open | SpanOutcome::Done) => {
                let last = self.children(index).map(|child| self.spans[child].end).fold(span.start, Time::max);
                span.end = last;
                if span.outcome == SpanOutcome::Open && last <= end_of_run {
                    span.outcome = SpanOutcome::Failed;
                }
            }
            // The computation was taken back, or the request ended while it waited.
            (SpanKind::CoreWait | SpanKind::EntryWait | SpanKind::GuardWait, SpanOutcome::Open) => {
                span.end = span.parent().map_or(span.end, |parent| self.spans[parent].end.max(span.start));
            }
            _ => {}
        }
        span.end = span.end.min(end_of_run);
        self.spans[index] = span;
    }

    pub fn all(&self) -> &[RequestSpan] {
        &self.spans
    }

    /// The children of a span, in the order in which they were recorded.
    pub fn children(&self, index: usize) -> impl DoubleEndedIterator<Item = usize> + Clone {
        self.children[self.first_child[index] as usize..self.first_child[index + 1] as usize]
            .iter()
            .map(|&it| it as usize)
    }

    /// The span of the call with this number.
    pub fn call(&self, number: u64) -> Option<usize> {
        place_of_call(&self.call_ids, CallId(number)).map(|place| self.calls[place].0 as usize)
    }

    /// The summary of a call, or of the call that a span serves. It is empty for other spans.
    pub fn summary(&self, index: usize) -> CallSummary {
        let span = &self.spans[index];
        let call = if span.kind == SpanKind::Serve { span.parent().map(|it| &self.spans[it]) } else { Some(span) };
        let place = call.and_then(RequestSpan::call).and_then(|call| place_of_call(&self.call_ids, call));
        place.map(|place| self.calls[place].1).unwrap_or_default()
    }

    /// The span of a call.
    pub fn span_of(&self, call: CallId) -> Option<usize> {
        self.call(call.0)
    }

    /// The guard, fault or reason that a span names.
    pub fn name_of(&self, span: &RequestSpan) -> Option<&str> {
        (span.name != NONE).then(|| self.names[span.name as usize].as_str())
    }

    /// Returns the stall of a call's request, and then that of its reply, as far as it has any.
    pub fn stalls_of(&self, call: usize) -> impl Iterator<Item = &CallStall> {
        self.stalls.range((call as u32, false)..=(call as u32, true)).map(|(_, stall)| stall)
    }

    /// Returns all stalls, each with its call and the name of its fault.
    pub fn stalls(&self) -> impl Iterator<Item = (&RequestSpan, &CallStall, Option<&str>)> {
        self.stalls.iter().map(|(&(call, _), stall)| {
            (&self.spans[call as usize], stall, self.names.get(stall.name as usize).map(String::as_str))
        })
    }

    /// Returns a function that finds the root of an operation of this client by its number.
    pub fn roots_of(&self, client: &str) -> impl Fn(u64) -> Option<usize> + use<'_> {
        let name = self.names.iter().position(|name| name == client).map(|name| name as u32);
        move |number| {
            // A probe has the id of an earlier operation, which comes first.
            let place = self.operations.partition_point(|&(of, other, _)| (Some(of), other) < (name, number));
            self.operations
                .get(place)
                .filter(|&&(of, other, _)| (Some(of), other) == (name, number))
                .map(|it| it.2 as usize)
        }
    }
}
