//! The calls behind a guard that explain its refusals and waits.

use std::collections::{BTreeMap, BTreeSet};

use partita_host::{NodeId, RequestSpan, SpanKind, SpanOutcome};
use partita_kernel::{Gather, Time};

use super::explainer::Explainer;
use super::failure::Cause;

/// A guard's place: its node, and the service behind it.
type GuardSite = (NodeId, Option<usize>);

impl Explainer<'_> {
    fn site_of(&self, cause: &Cause<'_>) -> GuardSite {
        (cause.node, self.service(cause.behind))
    }

    /// The calls, or at an entry the servings, that have passed the guards which refused or delayed a group of requests.
    pub(super) fn admitted(&self, group: &[Cause<'_>]) -> Vec<(GuardSite, usize)> {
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

    /// The calls that ended as circuit breakers opened. No call starts while a breaker is open, so the call that opens it ends between the
    /// start of the last admitted call and the refusal.
    pub(super) fn opening_calls(&self, refusals: &[Cause<'_>]) -> Vec<usize> {
        let (admitted, spans) = (self.admitted(refusals), self.trees.all());
        let starts: BTreeSet<_> = admitted.iter().map(|&(site, call)| (site, spans[call].start)).gather();
        let last_start =
            |site: GuardSite, by: Time| starts.range((site, Time::ZERO)..=(site, by)).next_back().copied();
        let mut refused_until = BTreeMap::<_, Time>::new();
        for refusal in refusals {
            let Some(start) = last_start(self.site_of(refusal), refusal.to) else { continue };
            let until = refused_until.entry(start).or_insert(refusal.to);
            *until = refusal.to.min(*until);
        }
        let is_opening = |&(site, call): &(GuardSite, usize)| {
            let until = last_start(site, spans[call].end).and_then(|start| refused_until.get(&start));
            spans[call].outcome != SpanOutcome::Open && until.is_some_and(|&until| spans[call].end <= until)
        };
        admitted.into_iter().filter(is_opening).map(|(_, call)| call).collect()
    }

    /// Whether a guard counts a call as failed.
    pub(super) fn is_failure_to_guard(&self, call: usize) -> bool {
        let span = &self.trees.all()[call];
        span.has_failed() && !matches!(span.outcome, SpanOutcome::Redirected | SpanOutcome::Degraded)
    }
}
