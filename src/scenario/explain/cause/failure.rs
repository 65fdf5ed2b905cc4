//! The cause of one failed request: the last failed attempt, followed to the deepest failed span.

use std::collections::{BTreeMap, BTreeSet};

use partita_call::Guard;
use partita_host::{CallLoss, NodeId, Request, RequestSpan, SpanKind, SpanOutcome};
use partita_kernel::{Gather, Span, Time};

use super::critical_path::PathSegment;
use super::explainer::Explainer;
use super::faults::Whereabouts;
use crate::explain::facts::time::TimeUse;

/// A kind of cause.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub(crate) enum CauseKind {
    /// The request or the reply did not arrive.
    Lost(CallLoss),
    /// The process died while it served the request.
    Died,
    /// The replica could reach only this many replicas of its service, including itself.
    TooFewReplicas(usize),
    /// The primary was up, but could reach only this many replicas, too few to confirm the request.
    Unconfirmed(usize),
    /// The service has a primary that no replica can replace, and it was out of reach.
    NoFixedPrimary,
    NoLeader,
    /// Health probes had left the service without a replica to call.
    NoReadyReplica,
    /// The process was down or died, because it had failed its liveness probe.
    Killed,
    RefusedAtEntry,
    /// A guard of the caller refused the request.
    RefusedByGuard,
    /// The span ended with this outcome, and none of its children had failed.
    Ended(SpanOutcome),
    /// The request timed out, and this activity took the largest share of its time.
    Slow(TimeUse),
}

impl CauseKind {
    /// Whether the request was refused at the entry of a service, or timed out while it waited there.
    pub(crate) const fn is_at_entry(self) -> bool {
        matches!(self, Self::RefusedAtEntry | Self::Slow(TimeUse::Within(SpanKind::EntryWait)))
    }
}

/// Why one request failed.
#[derive(Clone, Copy, Debug)]
pub(crate) struct RequestCause<'a> {
    pub(crate) kind: CauseKind,
    /// The node at which the request failed.
    pub(crate) node: NodeId,
    /// For a guard, a replica of the service behind it.
    pub(crate) behind: NodeId,
    /// The name of the guard or fault, or the service's error message.
    pub(crate) name: Option<&'a str>,
    pub(crate) from: Time,
    pub(crate) to: Time,
    pub(crate) request: &'a Request,
    /// The parent of the span that failed or took too long.
    pub(crate) parent: Option<usize>,
    /// For a timeout, whether the reported activity dominates only the call that timed out. The request as a whole then spent
    /// more time on another activity, such as a backoff.
    pub(crate) is_of_call_only: bool,
    /// For a timeout of a call between services: the caller, and how long it waited.
    pub(crate) timeout: Option<(NodeId, Span)>,
}

/// The next step of the search.
enum SearchStep<'a> {
    /// Continue the search in this span, as of this time.
    Descend(usize, Time),
    Found(RequestCause<'a>),
}

impl<'a> Explainer<'a> {
    /// Finds why an operation, call or serve span failed.
    pub(crate) fn cause_of(&self, span: usize, request: &'a Request) -> RequestCause<'a> {
        let mut next = (span, self.trees.all()[span].end);
        // Each step goes to a child, or to an earlier time.
        loop {
            match self.search(next, request) {
                SearchStep::Descend(span, until) => next = (span, until),
                SearchStep::Found(cause) if self.was_killed(&cause) => {
                    return RequestCause { kind: CauseKind::Killed, ..cause };
                }
                SearchStep::Found(cause @ RequestCause { kind: CauseKind::Slow(used), node, .. })
                    if next.0 != span =>
                {
                    let path = self.critical_path(span);
                    let longest = self.longest_part(&path).map(|part| (part.used, self.service(part.node)));
                    return RequestCause { is_of_call_only: longest != Some((used, self.service(node))), ..cause };
                }
                SearchStep::Found(cause) => return cause,
            }
        }
    }

    /// Finds why an operation had no answer when it was abandoned: by its last failed attempt, or else by its longest wait.
    pub(crate) fn cause_of_unfinished(&self, root: usize, request: &'a Request) -> RequestCause<'a> {
        let spans = self.trees.all();
        let is_failure = |&child: &usize| spans[child].has_failed() && spans[child].outcome != SpanOutcome::Open;
        if let Some(failed) = self.trees.children(root).rfind(is_failure) {
            return self.cause_of(failed, request);
        }
        match self.search_timeout(root, request) {
            SearchStep::Descend(span, _) => self.cause_of(span, request),
            SearchStep::Found(cause) => cause,
        }
    }

    /// Whether a liveness probe, rather than a fault, killed the process that a request needed.
    fn was_killed(&self, &RequestCause { kind, node, name, from, to, .. }: &RequestCause<'a>) -> bool {
        matches!((kind, name), (CauseKind::Died | CauseKind::Lost(CallLoss::Down), None))
            && self.health_of(node).is_some_and(|log| log.kill_within(node, (from, to)).is_some())
    }

    pub(crate) fn cause_at(
        &self,
        kind: CauseKind,
        node: NodeId,
        span: &RequestSpan,
        request: &'a Request,
    ) -> RequestCause<'a> {
        let name = self.trees.name_of(span);
        RequestCause {
            kind,
            node,
            behind: span.peer,
            name,
            from: span.start,
            to: span.end,
            request,
            parent: span.parent(),
            is_of_call_only: false,
            timeout: None,
        }
    }

    fn search(&self, (index, until): (usize, Time), request: &'a Request) -> SearchStep<'a> {
        let span = &self.trees.all()[index];
        let found = |kind, node| SearchStep::Found(self.cause_at(kind, node, span, request));
        match (span.kind, span.outcome) {
            (SpanKind::Call, _) => self.search_call(self.refusal_before(index).unwrap_or(index), request),
            (SpanKind::Failure, SpanOutcome::Refused) if span.peer == span.node => {
                found(CauseKind::RefusedAtEntry, span.node)
            }
            (SpanKind::Failure, SpanOutcome::Refused) => found(CauseKind::RefusedByGuard, span.node),
            (SpanKind::Failure, SpanOutcome::Unavailable) => found(CauseKind::NoReadyReplica, span.peer),
            (SpanKind::Operation, SpanOutcome::Open | SpanOutcome::Crashed) => {
                found(CauseKind::Ended(span.outcome), span.node)
            }
            (_, SpanOutcome::Crashed) => found(CauseKind::Died, span.node),
            (SpanKind::Serve, SpanOutcome::TimedOut) => self.search_timeout(index, request),
            _ => match self.last_failure(index, until) {
                Some((child, _)) if self.is_out_of_time(span, child) => self.search_timeout(index, request),
                Some((child, until)) => SearchStep::Descend(child, until),
                None => found(CauseKind::Ended(span.outcome), span.node),
            },
        }
    }

    /// Whether a failed child is a timeout to which all of its parent's time contributed: the timeout of an operation or of a
    /// guard wait.
    fn is_out_of_time(&self, parent: &RequestSpan, child: usize) -> bool {
        let child = &self.trees.all()[child];
        let is_own = parent.kind == SpanKind::Operation && child.node == parent.node;
        child.outcome == SpanOutcome::TimedOut && (is_own || child.kind == SpanKind::GuardWait)
    }

    /// Returns the last child of a span that failed by `until`, and the time of its failure. Shared work counts as a child.
    fn last_failure(&self, span: usize, until: Time) -> Option<(usize, Time)> {
        self.last_failure_among(span, until, false)
    }

    /// Returns the last failure by `until` among a span's incidental children, or among its other children if `is_incidental`
    /// is false.
    fn last_failure_among(&self, span: usize, until: Time, is_incidental: bool) -> Option<(usize, Time)> {
        let spans = self.trees.all();
        let failure = |child: usize| match spans[child].shared() {
            Some(owner) => {
                self.trees.children(owner).rfind(|&it| spans[it].has_failed() && spans[it].end == spans[child].end)
            }
            None => (spans[child].has_failed() && spans[child].is_incidental == is_incidental).then_some(child),
        };
        let failed = self.trees.children(span).filter(|&child| spans[child].end <= until).filter_map(failure);
        failed.max_by_key(|&child| (spans[child].end, child)).map(|child| (child, spans[child].end))
    }

    /// For a redirected call, returns the earlier attempt that found no free connection at a replica of the same service. A
    /// caller that the leader refuses tries the followers, which only redirect it back to the leader.
    fn refusal_before(&self, call: usize) -> Option<usize> {
        let spans = self.trees.all();
        let is_redirect = |attempt: &usize| spans[*attempt].outcome == SpanOutcome::Redirected;
        let attempts = self.trees.children(spans[Some(call).filter(is_redirect)?].parent()?).filter(|&it| {
            it < call
                && spans[it].kind == SpanKind::Call
                && self.service(spans[it].peer) == self.service(spans[call].peer)
        });
        attempts.rev().find(|it| !is_redirect(it)).filter(|&it| spans[it].loss == Some(CallLoss::NoConnection))
    }

    fn search_call(&self, index: usize, request: &'a Request) -> SearchStep<'a> {
        let spans = self.trees.all();
        let (call, serve) = (&spans[index], self.trees.children(index).next());
        let died = serve.map(|serve| &spans[serve]).filter(|serve| serve.outcome == SpanOutcome::Crashed);
        let (kind, named_by) = match (call.outcome, call.loss, died) {
            (SpanOutcome::ConnectionReset | SpanOutcome::TimedOut, None, Some(serve)) if serve.end <= call.end => {
                (CauseKind::Died, serve)
            }
            (SpanOutcome::ConnectionRefused | SpanOutcome::TimedOut, Some(loss), _)
            | (
                _,
                Some(loss @ (CallLoss::SilentConnection | CallLoss::DeadConnection | CallLoss::UnansweredPing)),
                _,
            ) => (CauseKind::Lost(loss), call),
            (SpanOutcome::TimedOut, ..) => return self.search_timeout(index, request),
            (SpanOutcome::ConnectionReset | SpanOutcome::Redirected | SpanOutcome::Unavailable, ..) => {
                (CauseKind::Ended(call.outcome), call)
            }
            _ => match serve {
                // A store does not know the outcome of a request if it has lost its majority.
                Some(serve) if self.last_failure(serve, spans[serve].end).is_none() => {
                    (CauseKind::Ended(call.outcome), &spans[serve])
                }
                Some(serve) => return SearchStep::Descend(serve, spans[serve].end),
                None => (CauseKind::Ended(call.outcome), call),
            },
        };
        let cause =
            RequestCause { from: call.start, to: call.end, ..self.cause_at(kind, call.peer, named_by, request) };
        SearchStep::Found(self.of_whole_service(cause, index))
    }

    /// Finds the cause of a timeout: the loss of the last awaited call, or else the longest part of the critical path.
    fn search_timeout(&self, index: usize, request: &'a Request) -> SearchStep<'a> {
        let (spans, mut path) = (self.trees.all(), self.critical_path(index));
        let span = &spans[index];
        path.extend(self.wait_in_pool(index).into_iter().flat_map(|wait| self.critical_path(wait)));
        let lost = path.iter().find(|segment| segment.used == TimeUse::LostCall && segment.to == span.end);
        let Some(&segment) = lost.or_else(|| self.longest_part(&path)) else {
            return SearchStep::Found(self.cause_at(
                CauseKind::Ended(SpanOutcome::TimedOut),
                span.node,
                span,
                request,
            ));
        };
        if let Some(failed) = self.failure_behind(&segment) {
            return SearchStep::Descend(failed, spans[failed].end);
        }
        let part = &spans[segment.span];
        let name = self.trees.name_of(part).filter(|_| part.kind == SpanKind::GuardWait);
        let PathSegment { used, node, from, to, .. } = segment;
        let is_of_service = span.kind == SpanKind::Call && self.service(span.node).is_some();
        let timeout = is_of_service.then(|| (span.node, span.end.since(span.start)));
        let cause =
            RequestCause { name, from, to, timeout, ..self.cause_at(CauseKind::Slow(used), node, part, request) };
        let serve = part.parent().filter(|_| part.kind == SpanKind::HostWait).map_or(part, |parent| &spans[parent]);
        let call = serve.parent().filter(|_| serve.kind == SpanKind::Serve);
        SearchStep::Found(call.map_or(cause, |call| self.of_whole_service(cause, call)))
    }

    /// Returns the span in which a call waited for a pooled connection. The pool is the innermost guard, so the wait used up
    /// part of the call's timeout.
    fn wait_in_pool(&self, call: usize) -> Option<usize> {
        let spans = self.trees.all();
        let call = Some(&spans[call]).filter(|span| span.kind == SpanKind::Call)?;
        self.trees.children(call.parent()?).find(|&sibling| {
            let wait = &spans[sibling];
            (wait.kind, wait.end, self.service(wait.peer))
                == (SpanKind::GuardWait, call.start, self.service(call.peer))
                && self.trees.name_of(wait) == Some(Guard::Pool(1).name())
        })
    }

    /// Returns the failure that caused a segment's delay: a lost call, the attempt before a backoff, or the delivery before a
    /// redelivery.
    pub(crate) fn failure_behind(&self, segment: &PathSegment) -> Option<usize> {
        let span = &self.trees.all()[segment.span];
        match segment.used {
            TimeUse::LostCall => Some(segment.span),
            TimeUse::Within(SpanKind::Backoff) => {
                self.last_failure_among(span.parent()?, span.start, span.is_incidental).map(|(failed, _)| failed)
            }
            TimeUse::Within(SpanKind::Queued) => {
                let (spans, serve) =
                    (self.trees.all(), if span.kind == SpanKind::Queued { span.parent()? } else { segment.span });
                let (delivery, end) =
                    self.last_failure(serve, segment.from).filter(|&(it, _)| spans[it].kind == SpanKind::Delivery)?;
                // A worker that was merely too slow has no failed span to report.
                (spans[delivery].outcome == SpanOutcome::Crashed || self.last_failure(delivery, end).is_some())
                    .then_some(delivery)
            }
            _ => None,
        }
    }

    /// Finds the pair of activity and service that took the most time in total, and returns its longest segment.
    fn longest_part<'p>(&self, path: &'p [PathSegment]) -> Option<&'p PathSegment> {
        let key = |segment: &PathSegment| (segment.used, self.service(segment.node));
        let mut totals = BTreeMap::<_, Span>::new();
        for segment in path {
            let total = totals.entry(key(segment)).or_default();
            *total = *total + segment.length();
        }
        path.iter().max_by_key(|segment| (totals[&key(segment)], segment.length(), segment.to))
    }
}

pub(crate) fn nodes_of(causes: &[RequestCause<'_>]) -> Vec<NodeId> {
    causes.iter().map(|cause| cause.node).gather::<BTreeSet<_>>().into_iter().collect()
}

pub(crate) fn places_of(causes: &[RequestCause<'_>]) -> Vec<Whereabouts> {
    causes.iter().map(|cause| (cause.node, (cause.from, cause.to))).collect()
}
