//! The route of one write through its span tree: where it stopped, and which attempt was repeated.

use std::collections::{BTreeMap, BTreeSet};

use partita_host::{Key, NodeId, SpanKind, SpanOutcome};
use partita_kernel::Time;

use super::compensations::COMPENSATIONS;
use super::diagnosis::Diagnosis;
use super::explainer::Explainer;
use super::failure::{CauseKind, RequestCause};
use super::faults::fault_names;
use super::repetitions::Repetition;
use crate::explain::facts::chain::Chain;
use crate::explain::facts::load::RepeatKind;
use crate::explain::facts::messages::MessageCause;
use crate::explain::facts::requests::Attempt;
use crate::explain::facts::writes::WriteCause;
use crate::model::faults::Heal;
use crate::model::routes::keeps_messages;

/// The furthest point that a write reached on its way to a store.
pub(crate) enum WriteStop<'a> {
    /// Every attempt to get further failed. This is the cause of the last one.
    Failed(RequestCause<'a>),
    /// A write-behind cache accepted the write in this serve span, and did not pass it on. It has no messages and no workers.
    Held(usize),
    /// Another service, such as a queue, accepted the write in this serve span, and no attempt followed.
    Accepted(usize),
}

impl<'a> Explainer<'a> {
    /// Follows the write with this root towards a store, or towards any store, as far as it had come by `until`.
    pub(crate) fn write_stop(&self, root: usize, store: Option<usize>, until: Time) -> Option<WriteStop<'a>> {
        let spans = self.trees.all();
        let mut attempts = BTreeMap::<usize, (usize, Vec<usize>)>::new();
        for (index, depth) in self.subtree(root).into_iter().filter(|&(index, _)| spans[index].start <= until) {
            let span = &spans[index];
            let target = match span.kind {
                SpanKind::Call if self.trees.summary(index).is_change => span.peer,
                SpanKind::Failure if span.peer != span.node => span.peer,
                SpanKind::Delivery if span.peer != span.node => span.node,
                _ => continue,
            };
            if let Some(service) = self.service(target) {
                attempts.entry(service).or_insert((depth, Vec::new())).1.push(index);
            }
        }
        attempts.retain(|&service, _| store.is_none_or(|store| self.run.scenario.routes.leads_to(service, store)));
        let has_ended =
            |&it: &usize| spans[it].has_failed() || spans[it].outcome == SpanOutcome::Done && spans[it].end <= until;
        attempts.retain(|_, (_, attempts)| attempts.iter().any(has_ended));
        let (_, furthest) = attempts.values().max()?;

        // A store that has compensated a write refuses it for good, whatever it had acknowledged before.
        if let Some(&refused) = furthest.iter().rfind(|&&it| self.is_refused_as_compensated(it)) {
            return self.failure_of(refused).map(WriteStop::Failed);
        }

        let Some(&done) =
            furthest.iter().rfind(|&&it| spans[it].outcome == SpanOutcome::Done && spans[it].end <= until)
        else {
            // Later deliveries of a message may have failed before they came as far.
            let failed = *furthest.iter().rfind(|&&it| spans[it].has_failed())?;
            let later = attempts.values().flat_map(|(_, attempts)| attempts).filter(|&&it| it > failed);
            let delivery = later
                .filter(|&&it| spans[it].kind == SpanKind::Delivery && spans[it].outcome == SpanOutcome::Failed)
                .max();
            return delivery
                .and_then(|&it| self.failure_of(it))
                .or_else(|| self.failure_of(failed))
                .map(WriteStop::Failed);
        };
        match spans[done].kind {
            SpanKind::Call => {
                let serve = self.trees.children(done).next()?;
                let is_held = self.declaration_of(spans[serve].node)?.writes_behind;
                Some(if is_held { WriteStop::Held(serve) } else { WriteStop::Accepted(serve) })
            }
            // The worker acknowledged the message before its work.
            _ => self.crash_within(done).map(WriteStop::Failed),
        }
    }

    fn is_refused_as_compensated(&self, attempt: usize) -> bool {
        let span = &self.trees.all()[attempt];
        (span.kind, span.outcome) == (SpanKind::Call, SpanOutcome::Compensated)
    }

    /// Returns the cause of a failed attempt; `None` for a delivery in which nothing failed.
    pub(crate) fn failure_of(&self, attempt: usize) -> Option<RequestCause<'a>> {
        let span = &self.trees.all()[attempt];
        if span.outcome == SpanOutcome::Crashed {
            return Some(self.cause_at(CauseKind::Died, span.node, span, self.request_of(attempt)));
        }
        if span.kind == SpanKind::Delivery
            && !self.trees.children(attempt).any(|it| self.trees.all()[it].has_failed())
        {
            return None;
        }
        span.has_failed().then(|| self.cause_of(attempt, self.request_of(attempt)))
    }

    /// Returns the crash that ended the work for a delivery.
    fn crash_within(&self, delivery: usize) -> Option<RequestCause<'a>> {
        let mut children = self.trees.children(delivery);
        self.failure_of(children.find(|&child| self.trees.all()[child].outcome == SpanOutcome::Crashed)?)
    }

    /// Returns the first serve span below a root in which a service acknowledged a change of an object.
    pub(crate) fn acknowledgement(&self, root: usize, service: usize, key: Key) -> Option<usize> {
        let spans = self.trees.all();
        let is_meant = |&index: &usize| {
            let (span, summary) = (&spans[index], self.trees.summary(index));
            (span.kind, span.outcome, summary.key) == (SpanKind::Serve, SpanOutcome::Done, Some(key))
                && summary.is_change
                && self.service(span.node) == Some(service)
        };
        self.subtree(root).into_iter().map(|(index, _)| index).filter(is_meant).min_by_key(|&index| spans[index].end)
    }

    /// Finds the first repetition of an attempt whose write had already reached a store or a queue.
    pub(crate) fn duplicating_repetition(&self, root: usize) -> Option<Repetition> {
        let (scenario, spans, tree) = (self.run.scenario, self.trees.all(), self.subtree(root));
        let mut with_effect = BTreeSet::new();
        for &(index, _) in tree.iter().rev() {
            let span = &spans[index];
            let keeps = |it: usize| scenario.routes.is_store(it) || keeps_messages(&*scenario.services[it].what);
            let is_effect = span.kind == SpanKind::Serve
                && self.trees.summary(index).is_change
                && matches!(
                    span.outcome,
                    SpanOutcome::Done | SpanOutcome::Open | SpanOutcome::Unknown | SpanOutcome::Crashed
                )
                && self.service(span.node).is_some_and(keeps);
            if is_effect || with_effect.contains(&index) {
                with_effect.extend([Some(index), span.parent()].into_iter().flatten());
            }
        }
        let own = |&(index, _): &(usize, usize)| self.repetitions().of(index).filter(|it| it.attempt() == index);
        let repetitions: Vec<_> =
            tree.iter().filter_map(own).filter(|it| with_effect.contains(&it.previous())).collect();
        // A queue has forgotten a key if a repeated call, and no failure, lies between two deliveries of the message.
        let redelivery = repetitions.iter().find(|it| it.kind == RepeatKind::Redelivery).filter(|it| {
            spans[it.previous()].outcome == SpanOutcome::Done
                && !self.trees.children(it.previous()).any(|it| spans[it].has_failed())
        });
        let is_forgotten = |call: usize| {
            redelivery
                .is_some_and(|it| (spans[it.previous()].end..spans[it.attempt()].start).contains(&spans[call].start))
        };
        repetitions.iter().copied().find(|it| !self.goes_to_deduplication(it.attempt()) || is_forgotten(it.attempt()))
    }

    /// Whether an attempt is a call to a service that recognises idempotency keys.
    pub(crate) fn goes_to_deduplication(&self, attempt: usize) -> bool {
        let span = &self.trees.all()[attempt];
        let callee = self.service(span.peer).filter(|_| span.kind == SpanKind::Call);
        callee.is_some_and(|callee| self.run.scenario.services[callee].what.declaration().applies_once)
    }
}

impl Diagnosis<'_, '_> {
    /// Finds why the write with this root is missing from a store for good. Only the crashes until `lost_by` can be the cause.
    pub(crate) fn lost_write(&self, root: usize, store: Option<usize>, lost_by: Time) -> Option<Chain> {
        let explainer = self.explainer;
        match explainer.write_stop(root, store, Time::MAX)? {
            WriteStop::Failed(cause) => {
                Some(self.of_attempt(Attempt::Last, cause).then(self.lost_with_queue(root, lost_by)))
            }
            WriteStop::Held(serve) | WriteStop::Accepted(serve) => {
                let span = &explainer.trees.all()[serve];
                let Some(kill) = self.killed_after(span.node, (span.end, lost_by)) else {
                    return self.emptied_by_healing(span.node).map(Chain::from);
                };
                Some(kill.then(self.lost_on_disk(span.node, span.end)))
            }
        }
    }

    /// Healing only a core stops the other replicas without any fault, which empties their disks unless those are persistent.
    fn emptied_by_healing(&self, node: NodeId) -> Option<WriteCause> {
        let explainer = self.explainer;
        let scenario = explainer.run.scenario;
        let is_volatile = !scenario.services[explainer.service(node)?].machine.is_persistent;
        (is_volatile && scenario.heal == Heal::Core).then(|| WriteCause::VolatileDisk(explainer.owner(node)))
    }

    /// Finds why the only replica of a store had lost a write after its restart.
    fn lost_on_disk(&self, node: NodeId, acknowledged: Time) -> Option<WriteCause> {
        let explainer = self.explainer;
        if !explainer.loses_only_unsynced_writes(node, acknowledged) {
            return None;
        }

        let machine = &explainer.run.scenario.services[explainer.service(node)?].machine;
        let store = explainer.owner(node);
        Some(if machine.is_persistent { WriteCause::Unsynced(store) } else { WriteCause::VolatileDisk(store) })
    }

    /// Finds why a queue did not repeat a failed delivery: its worker had acknowledged the message, or a crash destroyed it.
    fn lost_with_queue(&self, root: usize, lost_by: Time) -> Option<MessageCause> {
        let explainer = self.explainer;
        let mut tree = explainer.subtree(root).into_iter().map(|(index, _)| &explainer.trees.all()[index]);
        let delivery = tree.rfind(|span| span.kind == SpanKind::Delivery)?;
        if explainer.declaration_of(delivery.node)?.acknowledges_before_work {
            return Some(MessageCause::AcknowledgedEarly(explainer.owner(delivery.node)));
        }
        if !delivery.has_failed() || explainer.peers(delivery.peer).len() > 1 {
            return None;
        }

        let is_durable = explainer.run.scenario.services[explainer.service(delivery.peer)?].what.recovers();
        let mut kills = explainer.kills(delivery.peer, (delivery.start, lost_by));
        kills.retain(|kill| !is_durable || explainer.damages_disk(kill));
        Some(MessageCause::Destroyed(explainer.node_name(delivery.peer), fault_names(&kills).non_empty()?))
    }

    /// Finds why the last attempt to pass on the write with this root failed, if it did.
    pub(crate) fn failed_write(&self, root: usize, store: Option<usize>, attempt: Attempt) -> Option<Chain> {
        let WriteStop::Failed(cause) = self.explainer.write_stop(root, store, Time::MAX)? else { return None };
        Some(self.of_attempt(attempt, cause))
    }

    /// Finds why the write with this root had not reached a store by some time.
    pub(crate) fn late_write(&self, root: usize, store: Option<usize>, until: Time) -> Option<Chain> {
        match self.explainer.write_stop(root, store, until)? {
            WriteStop::Failed(cause) => Some(self.of_attempt(Attempt::Last, cause)),
            WriteStop::Held(_) => self.lost_write(root, store, until),
            WriteStop::Accepted(serve) => self.message_at(serve, store),
        }
    }

    /// Finds the crash that ended the saga of a request before it had made all its compensations.
    pub(crate) fn forgotten_compensation(&self, root: usize) -> Option<WriteCause> {
        let explainer = self.explainer;
        let compensates = |node| {
            explainer.declaration_of(node).is_some_and(|it| it.counts.iter().any(|count| count == COMPENSATIONS))
        };
        let spans = explainer.subtree(root).into_iter().map(|(index, _)| &explainer.trees.all()[index]);

        let last = spans.filter(|span| compensates(span.node)).max_by_key(|span| span.end)?;
        let faults = explainer.killers(last.node, (last.start, last.end))?;
        Some(WriteCause::SagaKilled { node: explainer.node_name(last.node), faults })
    }

    /// Finds why the last call that a request made to a store, which is its compensation, failed.
    pub(crate) fn failed_compensation(&self, root: usize, store: usize) -> Option<Chain> {
        let explainer = self.explainer;
        let (last, _) = explainer.subtree(root).into_iter().rfind(|&(index, _)| {
            let span = &explainer.trees.all()[index];
            matches!(span.kind, SpanKind::Call | SpanKind::Failure) && explainer.service(span.peer) == Some(store)
        })?;
        Some(self.of_attempt(Attempt::Compensation, explainer.failure_of(last)?))
    }
}
