//! The change feed: the applied writes as a topic of one partition, which consumer groups follow.
//!
//! The feed is part of the state machine, so it has a write exactly when the tables have it, and the groups' offsets are entries of
//! the same log. A primary applies only what has satisfied `wait_for`. A store that no group follows has no feed.

use std::sync::Arc;

use partita_host::{Headers, NotDone, Reply, Request, RequestId, Terms};
use partita_kernel::{Span, Time};

use super::entry::{LoggedWrite, SharedEntry, WalContent, WalEntry};
use super::{Cx, NodeRole, PrimaryReplicaNode, ReplicationTimer};
use crate::queue::message::QueueItem;
use crate::topic::TopicSpec;
use crate::topic::coordinator::GroupCoordinator;
use crate::topic::state::TopicState;
use crate::topic::step::TopicStep;

/// The interval at which the primary checks the sessions of its consumer groups.
const LOOK_EVERY: Span = Span::from_millis(50);

/// An offset that keeps the idempotency keys of repeated writes distinct from those that handlers derive for their calls.
const REPEAT: u64 = 1 << 48;

/// Returns the feed before the first entry, if any group follows it.
pub(super) fn empty_feed(groups: Vec<Arc<str>>) -> Option<Box<TopicState>> {
    let settings =
        TopicSpec { partitions: 1, keep_for: Span::MAX, deduplicate_for: Span::ZERO, without: Default::default() };
    (!groups.is_empty()).then(|| Box::new(TopicState::new(&settings, groups)))
}

impl LoggedWrite {
    /// Returns the message for this write, once it has had an effect. If the feed has `earlier` changes with its idempotency key,
    /// the message gets a key of its own, because a mirror has to apply each of them.
    pub(super) fn message(&self, earlier: u64) -> Option<TopicStep> {
        let (version, headers) = **self.origin.as_ref()?;
        let request = match self.change.request() {
            Request::CompareAndSet { key, new, .. } => Request::Write { key, value: new },
            request => request,
        };
        let terms = Terms { idempotency: self.idempotency, ..Terms::NONE };
        let idempotency = if earlier == 0 { self.idempotency } else { terms.for_call(REPEAT + earlier).idempotency };
        Some(TopicStep::Publish(QueueItem { request, idempotency, version, notify: None, headers }))
    }
}

impl PrimaryReplicaNode {
    /// Handles a request from a member of a consumer group. The caller has checked that this primary may answer.
    pub(super) fn serve_group(&mut self, id: RequestId, request: &Request, cx: &mut Cx<'_>) {
        let NodeRole::Primary(primacy) = &mut self.role else { return };
        let (Some(coordinator), Some(feed)) = (&mut primacy.coordinator, &self.tables.feed) else {
            return cx.reply(id, Reply::NotDone(NotDone::Unavailable));
        };
        match coordinator.request((id, request), feed, cx) {
            Some(step) => self.append_step(Some(id), step, cx),
            None => self.coordinate(cx),
        }
    }

    fn append_step(&mut self, id: Option<RequestId>, step: TopicStep, cx: &mut Cx<'_>) {
        let entry = SharedEntry::new(WalEntry { epoch: self.wal.epoch(), content: WalContent::Feed(Box::new(step)) });
        let index = self.wal.append(entry, self.tables.applied, cx);
        if let (NodeRole::Primary(primacy), Some(id)) = (&mut self.role, id) {
            primacy.await_reply(index, id, Headers::default());
        }
    }

    /// Runs the coordinator of the consumer groups, once the primary has confirmed and applied the log that it inherited.
    pub(super) fn coordinate(&mut self, cx: &mut Cx<'_>) {
        let (NodeRole::Primary(primacy), Some(feed)) = (&mut self.role, &self.tables.feed) else { return };
        if primacy.confirmed.is_none() || self.tables.applied < primacy.inherited {
            return;
        }
        let coordinator = primacy.coordinator.get_or_insert_with(|| {
            cx.set_timer(ReplicationTimer::Groups, LOOK_EVERY);
            GroupCoordinator::new(feed, Time::from_nanos(cx.monotonic_now()))
        });
        let steps = coordinator.advance(feed, cx);
        steps.into_iter().for_each(|step| self.append_step(None, step, cx));
    }

    pub(super) fn look_at_groups(&mut self, cx: &mut Cx<'_>) {
        cx.set_timer(ReplicationTimer::Groups, LOOK_EVERY);
        if self.declare_authority(cx) {
            self.coordinate(cx);
        }
    }
}
