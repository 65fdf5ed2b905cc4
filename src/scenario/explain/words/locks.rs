//! The sentences on who held a lock while requests waited for it.

use std::collections::{BTreeMap, BTreeSet};

use partita_check::finding::{Text, text};
use partita_host::{NodeId, SpanKind, SpanOutcome};
use partita_kernel::{Gather, Time};

use crate::explain::cause::explainer::Explainer;
use crate::explain::cause::faults::Whereabouts;
use crate::explain::words::names::{named, rounded_instant};
use crate::explain::words::sentences::Account;

impl Account<'_, '_> {
    /// Says what became of the requests that held the locks for which these nodes waited.
    pub(crate) fn lock_holders(&self, nodes: &[NodeId], places: &[Whereabouts]) -> Option<Text> {
        let (explainer, spans) = (self.explainer, self.explainer.trees.all());
        let (starts, ends) = (places.iter().map(|(_, (from, _))| *from), places.iter().map(|(_, (_, to))| *to));
        let grants = explainer.grants_before_waits(nodes, (starts.min()?, ends.max()?));
        let holder = |grant: usize| spans[grant].parent();
        let is_dead = |&&grant: &&usize| holder(grant).is_some_and(|it| spans[it].outcome == SpanOutcome::Crashed);
        let dead: Vec<_> = grants.iter().filter(is_dead).copied().collect();
        if dead.len() * 2 > grants.len() {
            let (grant, request) = (&spans[dead[0]], &spans[holder(dead[0])?]);
            let fault = named(&explainer.kills(grant.node, (grant.end, request.end))).map(|it| text!(" by {}", it));
            return Some(text!(
                "{} had got a lock at {}, and was killed{} before it released it.",
                explainer.who(&[grant.node]),
                rounded_instant(grant.end),
                fault
            ));
        }
        let grants: BTreeSet<_> = grants.into_iter().gather();
        let shares =
            explainer.time_shares(grants.into_iter().flat_map(|grant| explainer.steps_under_lock(grant)), |_| true);
        self.largest_share(&shares, "Under the lock, its holders".into(), "their").map(|it| it.sentences)
    }
}

impl Explainer<'_> {
    /// Returns what a request did from the call that got a lock up to the call that released it.
    fn steps_under_lock(&self, grant: usize) -> impl Iterator<Item = usize> {
        let spans = self.trees.all();
        let is_release = move |step: usize| {
            (spans[step].kind, self.service(spans[step].peer)) == (SpanKind::Call, self.service(spans[grant].peer))
                && self.trees.summary(step).key == self.trees.summary(grant).key
        };
        let steps = spans[grant].parent().into_iter().flat_map(|request| self.trees.children(request));
        steps.filter(move |&step| step > grant).take_while(move |&step| !is_release(step))
    }

    /// For each request for a lock that was denied to one of these nodes in an interval, returns the call that had last got that lock.
    fn grants_before_waits(&self, nodes: &[NodeId], (from, to): (Time, Time)) -> Vec<usize> {
        let spans = self.trees.all();
        let lock_of = |call: usize| Some((self.service(spans[call].peer)?, self.trees.summary(call).key?));
        let is_answer =
            |&call: &usize| (spans[call].kind, spans[call].outcome) == (SpanKind::Call, SpanOutcome::Done);
        let (mut grants, mut denials, mut holders) = (BTreeMap::new(), Vec::new(), BTreeSet::new());
        let mut last_denial = BTreeMap::new();
        for (index, span) in spans.iter().enumerate() {
            let Some(request) = span.parent() else { continue };
            if span.kind == SpanKind::LockWait && nodes.contains(&span.node) && span.start <= to && from <= span.end {
                denials.extend(last_denial.get(&request).map(|&lock| (lock, span.start)));
            }
            let Some(lock) = Some(index).filter(is_answer).and_then(lock_of) else { continue };
            if self.trees.summary(index).is_denied {
                last_denial.insert(request, lock);
            } else if holders.insert((request, lock)) {
                // A request's later calls for the same lock release it.
                grants.insert((lock, span.end), index);
            }
        }
        let last_grant =
            |(lock, at)| grants.range((lock, Time::ZERO)..=(lock, at)).next_back().map(|(_, &call)| call);
        denials.into_iter().filter_map(last_grant).collect()
    }
}
