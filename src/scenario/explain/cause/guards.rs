//! The calls behind a guard that explain its refusals and waits.

use std::collections::{BTreeMap, BTreeSet};

use partita_call::Guard;
use partita_host::{NodeId, RequestSpan, SpanKind, SpanOutcome};
use partita_kernel::{Gather, Span, Time};

use super::explainer::Explainer;
use super::failure::RequestCause;

/// The location of a guard: its node, and the service behind the guard.
type GuardSite = (NodeId, Option<usize>);

impl Explainer<'_> {
    fn site_of(&self, cause: &RequestCause<'_>) -> GuardSite {
        (cause.node, self.service(cause.behind))
    }

    /// Returns the spans admitted by the guards that refused or delayed a group of requests: calls, or serve spans for an entry
    /// guard.
    pub(crate) fn admitted(&self, group: &[RequestCause<'_>]) -> Vec<(GuardSite, usize)> {
        let sites: BTreeSet<_> = group.iter().map(|cause| self.site_of(cause)).gather();
        let (is_entry, spans) = (group[0].behind == group[0].node, self.trees.all());
        let is_own_refusal = |child: usize| {
            let child = &spans[child];
            child.kind == SpanKind::Failure && child.peer == child.node && self.trees.name_of(child) == group[0].name
        };
        let admitted = |(index, span): (usize, &RequestSpan)| {
            let (kind, behind) = if is_entry { (SpanKind::Serve, span.node) } else { (SpanKind::Call, span.peer) };
            let site = (span.node, self.service(behind));
            let is_admitted =
                span.kind == kind && sites.contains(&site) && !self.trees.children(index).any(is_own_refusal);
            is_admitted.then_some((site, index))
        };
        spans.iter().enumerate().filter_map(admitted).collect()
    }

    /// For each refusal by a circuit breaker, returns the last call before it that the breaker counted as a failure: one that
    /// failed or, with `slow_after`, one that took too long. If there is none, it is the last call that ended.
    pub(crate) fn opening_calls(&self, refusals: &[RequestCause<'_>]) -> Vec<usize> {
        let spans = self.trees.all();
        let mut ended = self.admitted(refusals);
        ended.retain(|&(_, call)| spans[call].outcome != SpanOutcome::Open);
        ended.sort_unstable_by_key(|&(site, call)| (site, spans[call].end, call));
        let mut opening = BTreeMap::new();
        for calls in ended.chunk_by(|one, other| one.0 == other.0) {
            let (slow_after, mut last_failure) = (self.slow_after(calls[0].0.0), None);
            for &(site, call) in calls {
                let is_slow = slow_after.is_some_and(|limit| spans[call].end.since(spans[call].start) >= limit);
                last_failure = Some(call).filter(|&call| is_slow || self.is_failure_to_guard(call)).or(last_failure);
                opening.insert((site, spans[call].end), last_failure.unwrap_or(call));
            }
        }
        let of_refusal = |refusal: &RequestCause<'_>| {
            let site = self.site_of(refusal);
            opening.range((site, Time::ZERO)..=(site, refusal.to)).next_back().map(|(_, &call)| call)
        };
        refusals.iter().filter_map(of_refusal).collect()
    }

    /// Returns the time after which a circuit breaker of a node counts an answer as a failure.
    fn slow_after(&self, node: NodeId) -> Option<Span> {
        let scenario = self.run.scenario;
        if let Some(service) = self.service(node) {
            return scenario.services[service].versions().filter_map(|what| what.declaration().slow_after()).min();
        }
        let (guards, _) = scenario.clients.iter().find(|client| client.node == node)?.written.guarded.as_ref()?;
        guards
            .iter()
            .filter_map(|guard| if let Guard::CircuitBreaker(it) = guard { it.slow_after } else { None })
            .min()
    }

    /// Whether a guard counts a call as failed. It sees a redirect or a refused connection only if no other replica was tried next.
    pub(crate) fn is_failure_to_guard(&self, call: usize) -> bool {
        let span = &self.trees.all()[call];
        let is_left = matches!(
            span.outcome,
            SpanOutcome::Redirected | SpanOutcome::ConnectionRefused | SpanOutcome::Unavailable
        );
        span.has_failed()
            && span.outcome != SpanOutcome::Degraded
            && !(is_left && self.repetitions().is_followed_at_once(call))
    }
}
