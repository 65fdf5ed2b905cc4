//! The calls behind a guard that explain its refusals and waits.

use std::collections::{BTreeMap, BTreeSet};

use partita_host::{NodeId, RequestSpan, SpanKind, SpanOutcome};
use partita_kernel::{Gather, Time};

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

    /// For each refusal by a circuit breaker, returns the call whose completion opened the breaker or kept it open: the last
    /// failed call, or else the last call that ended. No call starts while a breaker is open, so the opening call ends after
    /// every finished call has started.
    pub(crate) fn opening_calls(&self, refusals: &[RequestCause<'_>]) -> Vec<usize> {
        let spans = self.trees.all();
        let mut ended = self.admitted(refusals);
        ended.retain(|&(_, call)| spans[call].outcome != SpanOutcome::Open);
        ended.sort_unstable_by_key(|&(site, call)| (site, spans[call].end, call));
        let mut opening = BTreeMap::new();
        for calls in ended.chunk_by(|one, other| one.0 == other.0) {
            let (mut last_start, mut last_failure) = (Time::ZERO, None);
            for &(site, call) in calls {
                last_start = last_start.max(spans[call].start);
                last_failure = Some(call).filter(|&call| self.is_failure_to_guard(call)).or(last_failure);
                let failure = last_failure.filter(|&failure| spans[failure].end >= last_start);
                opening.insert((site, spans[call].end), failure.unwrap_or(call));
            }
        }
        let of_refusal = |refusal: &RequestCause<'_>| {
            let site = self.site_of(refusal);
            opening.range((site, Time::ZERO)..=(site, refusal.to)).next_back().map(|(_, &call)| call)
        };
        refusals.iter().filter_map(of_refusal).collect()
    }

    /// Whether a guard counts a call as failed.
    pub(crate) fn is_failure_to_guard(&self, call: usize) -> bool {
        let span = &self.trees.all()[call];
        span.has_failed() && !matches!(span.outcome, SpanOutcome::Redirected | SpanOutcome::Degraded)
    }
}
