//! Reads that need no entry in the log (section 6.4).
//!
//! A leader may have been replaced without knowing it, and its state may be stale. So before it answers a read, a majority must
//! answer a round of heartbeats that began after the read arrived (section 6.4). With leases an earlier round is enough: a replica
//! that answered it votes for no other until the minimum election timeout has passed (section 6.4.1).

use std::collections::VecDeque;

use partita_host::{Key, NotDone, Reply, RequestId};
use partita_kernel::Span;

use super::settings::{Raft, RaftReads, RaftSafeguard};
use super::{Cx, RaftNode, Role};

/// A read that waits until the leadership is confirmed.
#[derive(Clone, Copy, Debug)]
pub(super) struct WaitingRead {
    pub(super) id: RequestId,
    pub(super) key: Key,
}

/// Rounds of heartbeats of one leadership, and the reads that wait for them.
#[derive(Clone, Debug, Default)]
pub(super) struct Rounds {
    /// The number of the last round.
    pub(super) last: u64,
    /// Rounds that no majority has answered yet, and when each began.
    open: VecDeque<(u64, u64)>,
    /// The start time of the latest round that a majority has answered.
    confirmed_at: Option<u64>,
    /// Reads for which no round has begun.
    fresh: Vec<WaitingRead>,
    /// The round in progress for reads, and the reads that wait for it.
    waiting: Option<(u64, Vec<WaitingRead>)>,
}

impl Rounds {
    /// Begins a round of heartbeats.
    pub(super) fn begin(&mut self, now: u64) {
        self.last += 1;
        self.open.push_back((self.last, now));
    }

    /// Records that a majority has answered a round, which also confirms earlier ones. Returns the reads that waited for them.
    fn confirm(&mut self, round: u64) -> Vec<WaitingRead> {
        while let Some((_, began)) = self.open.pop_front_if(|(number, _)| *number <= round) {
            self.confirmed_at = Some(began);
        }
        self.waiting.take_if(|(number, _)| *number <= round).map(|(_, reads)| reads).unwrap_or_default()
    }

    /// Returns all waiting reads, when the leader steps down.
    pub(super) fn give_up(self) -> impl Iterator<Item = WaitingRead> {
        self.fresh.into_iter().chain(self.waiting.into_iter().flat_map(|(_, reads)| reads))
    }
}

impl Raft {
    /// Returns the length of a lease on the leader's clock, from the start of a round. It is the minimum election timeout,
    /// shortened because that clock may be slow and a follower's fast (section 6.4.1).
    pub(super) fn lease(&self) -> Span {
        let RaftReads::Lease { clock_drift_bound_ppb } = self.reads else { return Span::ZERO };
        if !self.has(RaftSafeguard::LeaseClockBound) {
            return self.election_timeout_min;
        }
        const BILLION: u128 = 1_000_000_000;
        let bound = u128::from(clock_drift_bound_ppb).min(BILLION);
        let nanos = u128::from(self.election_timeout_min.as_nanos()) * (BILLION - bound) / (BILLION + bound);
        Span::from_nanos(u64::try_from(nanos).unwrap_or(u64::MAX))
    }
}

impl RaftNode {
    /// Handles a read at the leader, without the log.
    pub(super) fn read(&mut self, read: WaitingRead, cx: &mut Cx<'_>) {
        let holds_lease = self.holds_lease(cx);
        let knows_commits = self.knows_commits();
        let Role::Leader(leadership) = &mut self.role else { return };
        let is_confirmed = holds_lease || !self.settings.has(RaftSafeguard::ReadIndexConfirmation);
        if is_confirmed && knows_commits {
            cx.reply(read.id, Reply::Ok(self.machine.read(read.key)));
        } else {
            leadership.rounds.fresh.push(read);
            self.confirm_reads(cx);
        }
    }

    /// Whether this replica is a leader that has committed an entry of its own term. Only then does it know all committed entries
    /// (section 6.4).
    pub(super) fn knows_commits(&self) -> bool {
        let Role::Leader(leadership) = &self.role else { return false };
        self.commit >= leadership.first
    }

    /// Whether the lease is valid: no other leader can have been elected yet, if clocks stay within their bound on drift.
    fn holds_lease(&self, cx: &mut Cx<'_>) -> bool {
        let (Role::Leader(leadership), RaftReads::Lease { .. }) = (&self.role, self.settings.reads) else {
            return false;
        };
        // The target of a transfer does not wait for the timeout, so a transfer voids the lease.
        let began = leadership.rounds.confirmed_at.filter(|_| !leadership.has_sent_timeout_now);
        began.is_some_and(|began| cx.monotonic_now() < began.saturating_add(self.settings.lease().as_nanos()))
    }

    /// Begins a round for the new reads, unless one is in progress for earlier reads. Reads that arrive meanwhile share the next
    /// round.
    pub(super) fn confirm_reads(&mut self, cx: &mut Cx<'_>) {
        if !self.knows_commits() {
            return;
        }
        let Role::Leader(leadership) = &mut self.role else { return };
        let rounds = &mut leadership.rounds;
        if rounds.waiting.is_some() || rounds.fresh.is_empty() {
            return;
        }
        let reads = std::mem::take(&mut rounds.fresh);
        rounds.waiting = Some((rounds.last + 1, reads));
        self.broadcast_heartbeat(cx);
    }

    /// Closes the rounds that a majority has answered by now.
    pub(super) fn close_rounds(&mut self, cx: &mut Cx<'_>) {
        let Role::Leader(leadership) = &mut self.role else { return };
        let Some(&(oldest, _)) = leadership.rounds.open.front() else { return };
        let (me, majority, members) = (cx.me(), self.members.majority(), self.members.current());
        // Most calls end here, without a search of the members.
        if leadership.peers.iter().filter(|peer| peer.round >= oldest).count() + 1 < majority {
            return;
        }
        let answered = |round: u64| {
            let others = leadership.peers.iter().filter(|peer| peer.round >= round && members.contains(&peer.id));
            others.count() + usize::from(members.contains(&me))
        };
        let rounds = leadership.rounds.open.iter().map(|&(number, _)| number);
        let Some(round) = rounds.take_while(|&round| answered(round) >= majority).last() else { return };
        for read in leadership.rounds.confirm(round) {
            cx.reply(read.id, Reply::Ok(self.machine.read(read.key)));
        }
        self.confirm_reads(cx);
    }

    /// Redirects the waiting reads, when the leader steps down.
    pub(super) fn refuse_reads(&self, rounds: Rounds, cx: &mut Cx<'_>) {
        for read in rounds.give_up() {
            cx.reply(read.id, Reply::NotDone(NotDone::Redirect(self.leader)));
        }
    }
}
