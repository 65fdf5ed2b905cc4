//! Failover: a majority of the voters that has not heard from the primary promotes the most recent replica.
//!
//! A replica that has lost the primary first polls the voters, which changes no epoch. It gives way to a more recent replica that has
//! lost the primary too. Then it asks for votes in the next epoch. A voter makes its vote durable before it sends it, votes only for a
//! log that is at least as recent as its own, and from then on rejects older epochs.
//!
//! If only witnesses vote, no voter has a log to compare. A replica then gives way to any more recent one that answers its poll.

use std::collections::BTreeMap;

use partita_host::{NodeId, NodeSet};
use partita_kernel::{Draw, Span};

use super::entry::{SharedEntry, WalContent, WalEntry, WalPosition};
use super::message::ReplicationMessage as Message;
use super::settings::PrimaryReplicaSafeguard as Safeguard;
use super::{Cx, FAILOVERS, NodeRole, PrimaryReplicaNode, ReplicationTimer};

/// The number of polls in which a replica defers to a more recent one. It is limited because that one may be unable to reach a
/// majority.
const POLLS_GIVING_WAY: u32 = 5;

/// A voter's view of the primary's silence. All times are on its monotonic clock.
#[derive(Clone, Debug, Default)]
pub(super) struct Suspicion {
    /// The last time that the voter heard from a primary. A restart resets it too, because the voter may have renewed a lease just
    /// before its crash.
    heard_at: u64,
    /// The earliest time for the next poll, so that an election in progress can finish.
    waits_until: u64,
    /// The answers to its polls: whether each node has lost the primary too, and the end of its log.
    opinions: BTreeMap<NodeId, (bool, WalPosition)>,
    /// The number of polls in which this node has deferred to a better candidate.
    gave_way: u32,
    /// Whether its vote, or its request for votes, waits for the disk.
    is_vote_unsent: bool,
}

impl PrimaryReplicaNode {
    pub(super) fn hear_primary(&mut self, cx: &mut Cx<'_>) {
        if self.settings.failover.is_some() {
            self.suspicion = Suspicion { heard_at: cx.monotonic_now(), ..Suspicion::default() };
        }
    }

    /// Becomes a replica or witness in an epoch that is at least the current one.
    pub(super) fn follow(&mut self, epoch: u64, primary: Option<NodeId>, cx: &mut Cx<'_>) {
        if epoch > self.wal.epoch() {
            self.wal.set_epoch(epoch, None, cx);
        }
        self.primary = primary;
        self.suspicion.is_vote_unsent = false;
        match std::mem::replace(&mut self.role, NodeRole::Replica) {
            NodeRole::Primary(primacy) => {
                self.leave_office(*primacy, cx);
                self.begin_watching(cx);
            }
            NodeRole::Recovering => self.begin_watching(cx),
            NodeRole::Replica | NodeRole::Candidate(_) => {}
        }
        if self.is_witness() {
            cx.role("witness", epoch);
        } else {
            cx.role("follower", epoch);
        }
        self.apply(cx);
    }

    fn begin_watching(&mut self, cx: &mut Cx<'_>) {
        self.hear_primary(cx);
        if let Some(failover) = self.settings.failover.filter(|_| !self.is_witness()) {
            cx.set_timer(ReplicationTimer::Failover, failover.after);
        }
    }

    /// Returns the time until this node counts the primary as lost; `None` if it never does.
    fn patience_left(&self, cx: &mut Cx<'_>) -> Option<Span> {
        let failover = self.settings.failover.filter(|_| !matches!(self.role, NodeRole::Primary(_)))?;
        let end = self.suspicion.heard_at.saturating_add(failover.after.as_nanos());
        Some(Span::from_nanos(end.saturating_sub(cx.monotonic_now())))
    }

    fn has_lost_primary(&self, cx: &mut Cx<'_>) -> bool {
        self.patience_left(cx) == Some(Span::ZERO)
    }

    pub(super) fn failover_timer(&mut self, cx: &mut Cx<'_>) {
        let Some(left) = self.patience_left(cx) else { return };
        if !left.is_zero() {
            return cx.set_timer(ReplicationTimer::Failover, left);
        }
        cx.set_timer(ReplicationTimer::Failover, self.settings.heartbeat);
        if cx.monotonic_now() < self.suspicion.waits_until {
            return self.send_vote(cx);
        }
        if matches!(self.role, NodeRole::Candidate(_)) {
            cx.reached("an election had no winner");
            self.follow(self.wal.epoch(), None, cx);
        }
        if !self.conclude_poll(true, cx) {
            cx.others().for_each(|voter| cx.send(voter, Message::Poll));
        }
    }

    pub(super) fn answer_poll(&self, from: NodeId, cx: &mut Cx<'_>) {
        let has_lost_primary = self.has_lost_primary(cx);
        cx.send(from, Message::Opinion { epoch: self.wal.epoch(), has_lost_primary, last: self.wal.last() });
    }

    /// Takes the answer to a poll: whether the node has lost the primary too, and the end of its log.
    pub(super) fn take_opinion(&mut self, from: NodeId, opinion: (bool, WalPosition), cx: &mut Cx<'_>) {
        if !self.has_lost_primary(cx) || cx.monotonic_now() < self.suspicion.waits_until {
            return;
        }
        self.suspicion.opinions.insert(from, opinion);
        let agrees = |voter| matches!(self.suspicion.opinions.get(&voter), Some((true, _)));
        if cx.others().all(|voter| Some(voter) == self.primary || agrees(voter)) {
            self.conclude_poll(false, cx);
        }
    }

    /// Becomes a candidate if the answers to the poll allow it, and returns whether it did. `is_over` says that the poll has timed
    /// out.
    fn conclude_poll(&mut self, is_over: bool, cx: &mut Cx<'_>) -> bool {
        let (me, own) = (cx.me(), self.wal.last());
        let compares = self.settings.has(Safeguard::PromoteMostRecent);
        let opinions = || self.suspicion.opinions.iter().map(|(&node, &(has_lost, last))| (node, has_lost, last));
        let would_vote = |&(node, has_lost, last): &_| has_lost && self.is_voter(node) && (!compares || last <= own);
        if opinions().filter(would_vote).count() < self.settings.others_needed() {
            return false;
        }
        // Among equal logs the lowest node number wins. Witnesses have the highest numbers, so they never do.
        let is_better = |(node, has_lost, last)| {
            compares && last > own && (has_lost || !self.is_voter(node)) || has_lost && last == own && node < me
        };
        if opinions().any(is_better) && self.suspicion.gave_way < POLLS_GIVING_WAY {
            self.suspicion.gave_way += u32::from(is_over);
            return false;
        }
        self.role = NodeRole::Candidate([me].into_iter().collect::<NodeSet>());
        self.primary = None;
        self.cast_vote(self.wal.epoch() + 1, self.birth.replica, cx);
        cx.role("candidate", self.wal.epoch());
        true
    }

    pub(super) fn take_vote_request(&mut self, from: NodeId, (epoch, last): (u64, WalPosition), cx: &mut Cx<'_>) {
        if epoch < self.wal.epoch() {
            return cx.send(from, Message::NewerEpoch { epoch: self.wal.epoch() });
        }
        if !self.has_lost_primary(cx) {
            return cx.reached("a voter that still hears the primary was asked for its vote");
        }
        if epoch > self.wal.epoch() {
            self.follow(epoch, None, cx);
        }
        if self.settings.has(Safeguard::PromoteMostRecent) && last < self.wal.last() {
            return cx.reached("a vote was denied to a replica that is behind");
        }
        match (self.wal.vote(), self.number_of(from)) {
            (None, candidate) => self.cast_vote(epoch, candidate, cx),
            (Some(vote), candidate) if vote == candidate => self.send_vote(cx),
            _ => {}
        }
    }

    /// Votes for a replica, and then waits before polling again. The wait is random, so that two candidates do not collide again.
    fn cast_vote(&mut self, epoch: u64, candidate: u32, cx: &mut Cx<'_>) {
        let after = self.settings.failover.map_or(0, |failover| failover.after.as_nanos());
        let wait = cx.random().in_range(after / 2..=after);
        self.suspicion.waits_until = cx.monotonic_now().saturating_add(wait);
        self.suspicion.opinions.clear();
        self.suspicion.gave_way = 0;
        self.wal.set_epoch(epoch, Some(candidate), cx);
        self.send_vote(cx);
    }

    /// Sends the vote, or a candidate's requests for votes, as soon as it is durable.
    fn send_vote(&mut self, cx: &mut Cx<'_>) {
        self.suspicion.is_vote_unsent = !self.wal.is_epoch_synced();
        let (epoch, last) = (self.wal.epoch(), self.wal.last());
        match (&self.role, self.wal.vote().and_then(|vote| cx.replicas().nth(vote as usize))) {
            _ if self.suspicion.is_vote_unsent => {}
            (NodeRole::Candidate(votes), _) => {
                let missing = cx.others().filter(|&voter| !votes.contains(voter));
                missing.for_each(|voter| cx.send(voter, Message::RequestVote { epoch, last }));
            }
            (_, Some(candidate)) if candidate != cx.me() => cx.send(candidate, Message::Vote { epoch }),
            _ => {}
        }
    }

    /// Sends a vote that has waited for the disk.
    pub(super) fn send_synced_vote(&mut self, cx: &mut Cx<'_>) {
        if self.suspicion.is_vote_unsent {
            self.send_vote(cx);
        }
    }

    pub(super) fn count_vote(&mut self, from: NodeId, cx: &mut Cx<'_>) {
        let is_voter = self.is_voter(from);
        let NodeRole::Candidate(votes) = &mut self.role else { return };
        if is_voter {
            votes.insert(from);
        }
        if votes.len() > self.settings.others_needed() {
            cx.count(FAILOVERS);
            let entry = WalEntry { epoch: self.wal.epoch(), content: WalContent::Promotion(self.birth.replica) };
            self.wal.append(SharedEntry::new(entry), self.tables.applied, cx);
            let delay = self.settings.promote_after.as_ref().map(|delay| delay.sample(cx.random()));
            self.take_office(false, delay, cx);
        }
    }
}
