//! The critical path of a span: the one activity that the span was waiting for at each instant.

use partita_host::{NodeId, RequestSpan, SpanKind, SpanOutcome};
use partita_kernel::{Span, Time};

use super::explainer::Explainer;
use crate::explain::facts::time::TimeUse;

/// A segment of a critical path.
#[derive(Clone, Copy, Debug)]
pub(crate) struct PathSegment {
    pub(crate) used: TimeUse,
    /// The index of the span that contains the segment.
    pub(crate) span: usize,
    /// The node at which the time was spent; for a call, the callee.
    pub(crate) node: NodeId,
    pub(crate) from: Time,
    pub(crate) to: Time,
}

impl PathSegment {
    pub(crate) fn length(&self) -> Span {
        self.to.since(self.from)
    }
}

impl Explainer<'_> {
    /// The segments that cover a span exactly once, in no particular order.
    pub(crate) fn critical_path(&self, span: usize) -> Vec<PathSegment> {
        let spans = self.trees.all();
        let (mut path, mut open) = (Vec::new(), vec![(span, spans[span].start, spans[span].end)]);
        while let Some((index, from, to)) = open.pop() {
            let span = &spans[index];
            let mut add = |used, node, from, to| {
                path.extend((from < to).then_some(PathSegment { used, span: index, node, from, to }))
            };
            if span.kind == SpanKind::Call {
                // TCP may deliver a request long after its call was lost.
                let is_stalled = self.trees.stalls_of(index).next().is_some();
                let serve = self.trees.children(index).find(|&serve| !is_stalled || spans[serve].start <= span.end);
                let (arrived, replied) = serve.map_or((from, from), |serve| (spans[serve].start, spans[serve].end));
                let (arrived, replied) = (arrived.clamp(from, to), replied.clamp(from, to));
                let is_lost = self.is_lost(index);
                for (from, to, is_lost) in [(from, arrived, false), (replied, to, is_lost)] {
                    let (used, node) = self.use_between_hosts(span, is_lost, (from, to));
                    let mut cursor = from;
                    for stall in self.trees.stalls_of(index).filter(|_| used == TimeUse::Network) {
                        let start = stall.start.clamp(cursor, to);
                        let end = stall.end.clamp(start, to);
                        add(used, node, cursor, start);
                        add(TimeUse::Retransmission, node, start, end);
                        cursor = end;
                    }
                    add(used, node, cursor, to);
                }
                open.extend(serve.map(|serve| (serve, arrived, replied)));
                continue;
            }
            let (owner, mut cursor) = (span.shared().unwrap_or(index), to);
            while cursor > from {
                let Some(child) = self.awaited_child(owner, from, cursor) else { break };
                let (start, end) = (spans[child].start.max(from), spans[child].end.min(cursor));
                // After a failed delivery, the message counts as queued, even if it is never redelivered.
                let is_back = (spans[child].kind, spans[child].has_failed()) == (SpanKind::Delivery, true);
                add(TimeUse::Within(if is_back { SpanKind::Queued } else { span.kind }), span.node, end, cursor);
                open.push((child, start, end));
                cursor = start;
            }
            add(TimeUse::Within(span.kind), span.node, from, cursor);
        }
        path
    }

    /// Whether a span is a call that timed out because a message was dropped or the callee died silently.
    fn is_lost(&self, index: usize) -> bool {
        let (spans, call) = (self.trees.all(), &self.trees.all()[index]);
        let has_died = |serve: usize| spans[serve].outcome == SpanOutcome::Crashed && spans[serve].end <= call.end;
        (call.kind, call.outcome) == (SpanKind::Call, SpanOutcome::TimedOut)
            && (call.loss.is_some() || self.trees.children(index).any(has_died))
    }

    /// Classifies a part of a call that lies outside the callee's serve span, and returns the node to attribute it to.
    fn use_between_hosts(&self, call: &RequestSpan, is_lost: bool, (from, to): (Time, Time)) -> (TimeUse, NodeId) {
        // A paused client holds its requests and their replies.
        let is_paused = || self.simulation.time_responsive(call.node, from, to).times(2) < to.since(from);
        match is_lost {
            true => (TimeUse::LostCall, call.peer),
            false if self.service(call.node).is_none() && is_paused() => {
                (TimeUse::Within(SpanKind::HostWait), call.node)
            }
            false => (TimeUse::Network, call.peer),
        }
    }

    /// Returns the child that a span was waiting for up to `cursor`. It prefers a child that ends exactly then, next the
    /// longest child that is still open, and finally the child that ended last.
    fn awaited_child(&self, span: usize, from: Time, cursor: Time) -> Option<usize> {
        let spans = self.trees.all();
        let overlaps = |&child: &usize| spans[child].start < cursor.min(spans[child].end) && spans[child].end > from;
        let rank = |&child: &usize| {
            let RequestSpan { start, end, outcome, .. } = spans[child];
            // Among attempts that end together, prefer an answer to a timeout, and an attempt that could have been answered to
            // a lost attempt.
            (
                end == cursor,
                end.min(cursor),
                outcome == SpanOutcome::Done,
                !self.is_lost(child),
                std::cmp::Reverse(start),
            )
        };
        self.trees.children(span).filter(overlaps).max_by_key(rank)
    }
}
