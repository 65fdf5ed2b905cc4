//! The primary: it logs writes, acknowledges them when `wait_for` is satisfied, and answers reads.
//!
//! With a fence it answers only while it holds a lease. A voter that has heard a shipment votes for no other node for
//! `failover.after`, so the lease runs from the sending of the newest shipment that a majority has answered.
//!
//! A primary that may not answer and hears no majority is isolated, and its shipments say so. After `failover.after` the voters
//! stop counting these shipments as signs of life, so that a primary which can only send does not block a failover.
//!
//! They wait that long to leave short cuts alone: a voter cannot know whether the others are up without polling them,
//! and a poll changes the run. A voter then waits for `after` once more, because one of its earlier answers may still
//! have renewed the lease.

use std::collections::VecDeque;

use partita_host::{Headers, Key, NodeId, NotDone, ReadPreference, Reply, Request, RequestId};
use partita_kernel::Span;

use super::entry::{LoggedWrite, SharedEntry, WalContent, WalEntry};
use super::message::Echo;
use super::settings::PrimaryReplicaSafeguard as Safeguard;
use super::shipping::Shipper;
use super::{Cx, FALLBACKS, NodeRole, PrimaryReplicaNode, ReplicationTimer};
use crate::topic::coordinator::GroupCoordinator;

/// The state of a node while it is the primary. All times are on its monotonic clock.
#[derive(Clone, Debug)]
pub(super) struct Primacy {
    pub(super) shipper: Shipper,
    since: u64,
    /// The last index of the log when this node became the primary. It answers nothing until that entry has satisfied `wait_for`.
    pub(super) inherited: u64,
    /// The index up to which the entries have satisfied `wait_for`.
    pub(super) confirmed: Option<u64>,
    /// The index up to which it has answered the writes.
    pub(super) answered: u64,
    /// Whether it has restarted, and no majority has confirmed its epoch yet.
    pub(super) is_in_doubt: bool,
    /// Whether it waits for `promote_after`.
    pub(super) is_being_promoted: bool,
    /// During the wait for `demote_after`: the newest epoch that this node has heard of, and that epoch's primary if it is known.
    pub(super) successor: Option<(u64, Option<NodeId>)>,
    /// Whether it has declared the role `leader`.
    pub(super) is_leading: bool,
    /// After a fallback to asynchronous replication: the index that the replicas have to reach, and the time at which this target
    /// was set.
    pub(super) catch_up: Option<(u64, u64)>,
    is_fallback_due: bool,
    writes: VecDeque<PendingWrite>,
    reads: Vec<PendingRead>,
    /// The sessions of the groups that follow the change feed.
    pub(super) coordinator: Option<GroupCoordinator>,
}

#[derive(Clone, Debug)]
struct PendingWrite {
    index: u64,
    id: RequestId,
    headers: Headers,
    /// Its reply, once it is applied.
    reply: Option<Reply>,
}

#[derive(Clone, Copy, Debug)]
struct PendingRead {
    id: RequestId,
    key: Key,
    headers: Headers,
    /// The index that must be applied before the read is answered, because its session has already seen it at a replica.
    needs: u64,
}

impl Primacy {
    /// Notes that a caller waits for the reply to the entry at an index.
    pub(super) fn await_reply(&mut self, index: u64, id: RequestId, headers: Headers) {
        self.writes.push_back(PendingWrite { index, id, headers, reply: None });
    }

    /// Keeps the reply to the write at an index, if a caller waits for it.
    pub(super) fn keep_reply(&mut self, index: u64, reply: Reply) {
        if let Ok(place) = self.writes.binary_search_by_key(&index, |write| write.index) {
            self.writes[place].reply = Some(reply);
        }
    }
}

impl PrimaryReplicaNode {
    /// Becomes the primary of the current epoch. It answers only after the `delay`.
    pub(super) fn take_office(&mut self, is_in_doubt: bool, delay: Option<Span>, cx: &mut Cx<'_>) {
        delay.into_iter().for_each(|delay| cx.set_timer(ReplicationTimer::Promotion, delay));
        let inherited = self.wal.last().index;
        // Without failover no entry is ever discarded, and an empty log has none to discard.
        let is_settled = self.settings.failover.is_none() || inherited == 0;
        self.role = NodeRole::Primary(Box::new(Primacy {
            shipper: Shipper::new(&self.wal, &self.settings, cx),
            since: cx.monotonic_now(),
            inherited,
            confirmed: is_settled.then_some(inherited),
            answered: inherited,
            is_in_doubt,
            is_being_promoted: delay.is_some(),
            successor: None,
            is_leading: false,
            catch_up: None,
            is_fallback_due: false,
            writes: VecDeque::new(),
            reads: Vec::new(),
            coordinator: None,
        }));
        self.primary = Some(cx.me());
        cx.cancel_timer(ReplicationTimer::Failover);
        self.heartbeat(cx);
        self.advance(cx);
    }

    /// Ends the requests that wait at a primary which has learnt of a newer epoch.
    pub(super) fn leave_office(&self, primacy: Primacy, cx: &mut Cx<'_>) {
        cx.reached("a primary learnt of a newer epoch");
        for write in primacy.writes {
            cx.reply(write.id, Reply::Unknown("the primary was replaced".to_owned()));
        }
        for read in primacy.reads {
            cx.reply(read.id, Reply::NotDone(NotDone::Redirect(self.primary)));
        }
        if let Some(coordinator) = primacy.coordinator {
            coordinator.resign(&Reply::NotDone(NotDone::Redirect(self.primary)), cx);
            cx.cancel_timer(ReplicationTimer::Groups);
        }
        for timer in [
            ReplicationTimer::Heartbeat,
            ReplicationTimer::LeaseEnd,
            ReplicationTimer::Fallback,
            ReplicationTimer::Promotion,
        ] {
            cx.cancel_timer(timer);
        }
        Shipper::close(cx);
    }

    pub(super) fn heartbeat(&mut self, cx: &mut Cx<'_>) {
        if let NodeRole::Primary(primacy) = &mut self.role
            && cx.others().next().is_some()
        {
            if let Some(silence) = self.settings.allowed_silence() {
                primacy.shipper.judge_isolation(primacy.is_leading, silence, cx);
            }
            primacy.shipper.heartbeat(&self.wal, cx);
            cx.set_timer(ReplicationTimer::Heartbeat, self.settings.heartbeat);
        }
    }

    /// Handles a request at the primary.
    pub(super) fn serve(&mut self, id: RequestId, request: &Request, cx: &mut Cx<'_>) {
        let may_answer = self.declare_authority(cx);
        if !may_answer {
            let successor = if let NodeRole::Primary(primacy) = &self.role { primacy.successor } else { None };
            let refusal = successor.map_or(NotDone::Unavailable, |(_, primary)| NotDone::Redirect(primary));
            return cx.reply(id, Reply::NotDone(refusal));
        }
        if let Request::Group { .. } = request {
            return self.serve_group(id, request, cx);
        }
        let headers = cx.headers();
        let Some(token) = self.pass_fence(request, cx) else { return cx.reply(id, Reply::NotDone(NotDone::Fenced)) };
        let NodeRole::Primary(primacy) = &mut self.role else { return };
        let content = match (request, token.0) {
            (&Request::Read { key }, None) => {
                let has_position = headers.reads() == ReadPreference::OwnWrites;
                let (epoch, index) = if has_position { cx.session_position(headers) } else { (0, 0) };
                if epoch > self.wal.epoch() {
                    return cx.reply(id, Reply::NotDone(NotDone::Redirect(None)));
                }
                let needs = if epoch == self.wal.epoch() { index } else { 0 };
                primacy.reads.push(PendingRead { id, key, headers, needs });
                return self.answer_pending(cx);
            }
            (&Request::Read { key }, Some(token)) => WalContent::FencedRead(key, token),
            _ => match LoggedWrite::of(request, cx.terms().idempotency, headers) {
                Some(write) => {
                    let origin = self.tables.feed.is_some().then(|| Box::new((cx.version(id), headers)));
                    WalContent::Write(LoggedWrite { token, origin, ..write })
                }
                None => return cx.reply(id, Reply::NotDone(NotDone::Unsupported)),
            },
        };
        let entry = SharedEntry::new(WalEntry { epoch: self.wal.epoch(), content });
        let index = self.wal.append(entry, self.tables.applied, cx);
        primacy.await_reply(index, id, headers);
    }

    /// Notes that a voter has answered the shipment that was sent at this time.
    pub(super) fn note_contact(&mut self, from: NodeId, Echo { sent_at, renews }: Echo, cx: &mut Cx<'_>) {
        let NodeRole::Primary(primacy) = &mut self.role else { return };
        if sent_at >= primacy.since {
            let at = if self.settings.has(Safeguard::LeaseFromSending) { sent_at } else { cx.monotonic_now() };
            primacy.shipper.note_contact(from, at, renews && primacy.successor.is_none());
            primacy.is_in_doubt = primacy.is_in_doubt && primacy.shipper.majority_contact().is_none();
        }
    }

    /// Confirms, applies and answers as much as the progress of the disk and the replicas allows.
    pub(super) fn advance(&mut self, cx: &mut Cx<'_>) {
        self.confirm(cx);
        self.apply(cx);
        if self.declare_authority(cx) {
            self.answer_pending(cx);
            self.coordinate(cx);
        }
    }

    fn confirm(&mut self, cx: &mut Cx<'_>) {
        let NodeRole::Primary(primacy) = &mut self.role else { return };
        let mut upto = self.wal.synced();
        if let Some(wait) = self.settings.wait_for {
            let (replicated, now) = (primacy.shipper.confirmed(wait), cx.monotonic_now());
            if let Some((_, since)) = primacy.catch_up.filter(|&(index, _)| replicated >= index) {
                let is_in_time = wait.else_after.is_some_and(|limit| now - since < limit.as_nanos());
                primacy.catch_up = (!is_in_time).then_some((upto, now));
                if is_in_time {
                    cx.reached("replication became synchronous again");
                }
            }
            if primacy.catch_up.is_none() {
                upto = upto.min(replicated);
            }
        }
        // Entries of earlier epochs can still be replaced until a later entry of this epoch is confirmed.
        if upto >= primacy.inherited {
            primacy.confirmed = primacy.confirmed.max(Some(upto));
        }
        if !primacy.is_fallback_due {
            self.check_fallback(cx);
        }
    }

    /// Falls back to asynchronous replication if an entry has waited for `else_after`, or else sets the timer for that.
    pub(super) fn check_fallback(&mut self, cx: &mut Cx<'_>) {
        let NodeRole::Primary(primacy) = &mut self.role else { return };
        primacy.is_fallback_due = false;
        let Some(limit) = self.settings.wait_for.and_then(|wait| wait.else_after) else { return };
        let confirmed = primacy.confirmed.unwrap_or(primacy.inherited.saturating_sub(1));
        let Some(since) = primacy.shipper.synced_at_after(confirmed).filter(|_| confirmed < self.wal.synced()) else {
            return;
        };
        let now = cx.monotonic_now();
        let waited = Span::from_nanos(now - since);
        if waited < limit {
            primacy.is_fallback_due = true;
            cx.set_timer(ReplicationTimer::Fallback, limit - waited);
        } else if primacy.catch_up.is_none() {
            cx.reached("replication fell back to asynchronous");
            cx.count(FALLBACKS);
            primacy.catch_up = Some((self.wal.synced(), now));
            self.advance(cx);
        }
    }

    /// Returns the rest of the lease, or `None` without a fence.
    fn lease_left(&self, primacy: &Primacy, cx: &mut Cx<'_>) -> Option<Span> {
        let lease = self.settings.lease()?.as_nanos();
        let end = primacy.shipper.majority_contact().map_or(0, |at| at.saturating_add(lease));
        Some(Span::from_nanos(end.saturating_sub(cx.monotonic_now())))
    }

    /// Returns whether this node may answer as the primary now, and declares its role accordingly.
    pub(super) fn declare_authority(&mut self, cx: &mut Cx<'_>) -> bool {
        let NodeRole::Primary(primacy) = &self.role else { return false };
        let left = self.lease_left(primacy, cx);
        let NodeRole::Primary(primacy) = &mut self.role else { return false };
        let may_answer = !primacy.is_in_doubt && !primacy.is_being_promoted && left != Some(Span::ZERO);
        match (std::mem::replace(&mut primacy.is_leading, may_answer), may_answer, left) {
            (false, true, Some(left)) => cx.set_timer(ReplicationTimer::LeaseEnd, left),
            (true, false, _) => cx.reached("the lease of a primary ran out"),
            _ => {}
        }
        if let Some(silence) = self.settings.allowed_silence() {
            primacy.shipper.judge_isolation(may_answer, silence, cx);
        }
        match (may_answer, primacy.is_being_promoted) {
            (true, _) => cx.role("leader", self.wal.epoch()),
            (false, true) => cx.role("candidate", self.wal.epoch()),
            (false, false) => cx.role("fenced", self.wal.epoch()),
        }
        may_answer
    }

    /// Handles the timer for the end of the lease: stops answering, or sets the timer again if the lease was renewed.
    pub(super) fn check_lease(&mut self, cx: &mut Cx<'_>) {
        if self.declare_authority(cx)
            && let NodeRole::Primary(primacy) = &self.role
            && let Some(left) = self.lease_left(primacy, cx)
        {
            cx.set_timer(ReplicationTimer::LeaseEnd, left);
        }
    }

    /// Answers the requests that need not wait any longer. The caller has checked the lease.
    fn answer_pending(&mut self, cx: &mut Cx<'_>) {
        let NodeRole::Primary(primacy) = &mut self.role else { return };
        let Some(confirmed) = primacy.confirmed.filter(|_| self.tables.applied >= primacy.inherited) else { return };
        primacy.answered = confirmed.min(self.tables.applied);
        while primacy.writes.front().is_some_and(|write| write.index <= primacy.answered) {
            if let Some(PendingWrite { index, id, headers, reply: Some(reply) }) = primacy.writes.pop_front() {
                cx.raise_session_position(headers, self.wal.position(index).into());
                cx.reply(id, reply);
            }
        }
        let applied = self.wal.position(self.tables.applied);
        for PendingRead { id, key, headers, .. } in primacy.reads.extract_if(.., |read| read.needs <= applied.index) {
            cx.raise_session_position(headers, applied.into());
            cx.reply(id, Reply::Ok(self.tables.read(key)));
        }
    }
}
