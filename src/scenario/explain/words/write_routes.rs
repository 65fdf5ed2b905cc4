//! The sentences on what the span tree of a lost, late or doubled write shows.

use partita_check::finding::{Text, text};
use partita_host::{SpanKind, SpanOutcome};
use partita_kernel::Time;

use crate::explain::cause::repetitions::RepeatKind;
use crate::explain::cause::write_route::WriteStop;
use crate::explain::words::names::{named, rounded};
use crate::explain::words::sentences::Account;

impl Account<'_, '_> {
    /// Says why the write with this root is missing from a store for good. Only the crashes until `lost_by` can be the cause.
    pub(crate) fn lost_write(&self, root: usize, store: Option<usize>, lost_by: Time) -> Option<Text> {
        match self.explainer.write_stop(root, store, Time::MAX)? {
            WriteStop::Failed(cause) => Some(self.about("Its last attempt", cause)),
            WriteStop::Held(serve) => {
                let span = &self.explainer.trees.all()[serve];
                let is_unsynced = self.explainer.loses_only_unsynced_writes(span.node, span.end);
                let unsynced = is_unsynced.then_some("The write had not been synced to a disk yet.");
                self.kills(span.node, (span.end, lost_by)).map(|kills| kills.then(unsynced))
            }
        }
    }

    /// Says why the last attempt to pass on the write with this root failed, if it did.
    pub(crate) fn failed_write(&self, root: usize, store: Option<usize>) -> Option<Text> {
        let WriteStop::Failed(cause) = self.explainer.write_stop(root, store, Time::MAX)? else { return None };
        Some(self.about("Its last attempt", cause))
    }

    /// Says why the write with this root had not reached a store by some time.
    pub(crate) fn late_write(&self, root: usize, store: Option<usize>, until: Time) -> Option<Text> {
        match self.explainer.write_stop(root, store, until)? {
            WriteStop::Failed(cause) => Some(self.about("Its last attempt", cause)),
            WriteStop::Held(serve) => self.message_at(serve, store),
        }
    }

    /// Says why the last call that a request made to a store, which is its compensation, failed.
    pub(crate) fn failed_compensation(&self, root: usize, store: usize) -> Option<Text> {
        let (explainer, spans) = (self.explainer, self.explainer.trees.all());
        let is_attempt = |&index: &usize| {
            matches!(spans[index].kind, SpanKind::Call | SpanKind::Failure)
                && explainer.service(spans[index].peer) == Some(store)
        };
        let last = explainer.subtree(root).into_iter().map(|(index, _)| index).rfind(is_attempt)?;
        Some(self.about("The last compensation", explainer.failure_of(last)?))
    }

    /// Says why the write with this root was sent or delivered again after it had taken effect.
    pub(crate) fn doubled_write(&self, root: usize) -> Option<Text> {
        let (explainer, spans) = (self.explainer, self.explainer.trees.all());
        let repetition = explainer.duplicating_repetition(root)?;
        let (previous, again) = (repetition.previous(), &spans[repetition.attempt()]);
        let (first, who) = (&spans[previous], explainer.who(&[spans[previous].node]));
        if repetition.kind == RepeatKind::Hedge {
            return Some(text!("{} sent a hedge while its first attempt was still open.", who));
        }
        if repetition.kind != RepeatKind::Redelivery {
            let forgotten = explainer.goes_to_deduplication(repetition.attempt()).then(|| {
                let (later, callee) = (rounded(again.start.since(first.start)), explainer.owner(again.peer));
                text!("The repetition came {} later, when {} no longer knew its idempotency key.", later, callee)
            });
            return Some(
                self.about(text!("The attempt that {} repeated", who), explainer.failure_of(previous)?)
                    .then(forgotten),
            );
        }
        if let Some(cause) = explainer.failure_of(previous) {
            return Some(self.about("The delivery before the repetition", cause));
        }
        let source = explainer.run.scenario.services[explainer.service(first.peer)?].what.declaration();
        let took = first.end.since(first.start);
        if let Some(timeout) =
            source.visibility_timeout().filter(|&timeout| took > timeout && again.start < first.end)
        {
            let slow =
                text!("The first delivery took {}, and the `visibility_timeout` is {}.", rounded(took), timeout);
            let stop = self.hindrance(first.node, None, (first.start, first.end));
            let shares = explainer.time_shares(std::iter::once(previous), |_| true);
            return Some(
                slow.then(stop.or_else(|| self.largest_share(&shares, "It".into(), "its").map(|it| it.sentences))),
            );
        }
        let is_failed_acknowledgement = |&call: &usize| {
            spans[call].has_failed() && explainer.service(spans[call].peer) == explainer.service(first.peer)
        };
        if let Some(call) = explainer.trees.children(previous).rfind(is_failed_acknowledgement) {
            return Some(self.about("The acknowledgement of the first delivery", explainer.failure_of(call)?));
        }
        let between = (first.end, again.start);
        let killed = [first.node, first.peer].into_iter().find_map(|node| {
            let faults = named(&explainer.kills(node, between))?;
            Some(text!("{} was killed by {}", explainer.who(&[node]), faults))
        });
        let stop = killed
            .or_else(|| Some(self.impairment(&explainer.hindrance(first.node, Some(first.peer), between)?)))?;
        (first.outcome == SpanOutcome::Done)
            .then(|| text!("{} had done the work at {}. Before the next delivery, {}.", who, first.end, stop))
    }
}
