//! Log replication and commitment (sections 3.5 and 3.6.2).
//!
//! Messages are pipelined: the next one does not wait for the answer to the last (section 10.2.2). After a rejection the
//! leader first finds out where the logs agree, one message at a time.
//!
//! Raft assumes that a follower keeps the entries that it has confirmed, so a leader never goes back behind them. A
//! wiped disk breaks that assumption, and the leader cannot tell the resulting rejections from delayed ones. So each
//! append names the confirmed index, and a follower that lacks it says so.

use partita_host::NodeId;

use super::entry::{Entry, Position, RaftCommand, Shared};
use super::membership::Joining;
use super::message::RaftMessage as Message;
use super::reads::Rounds;
use super::settings::RaftSafeguard;
use super::snapshot::Snapshot;
use super::transfer::Transfer;
use super::{Cx, RaftNode, RaftTimer, Role, points};

/// The state that only a leader has.
#[derive(Clone, Debug, Default)]
pub(super) struct Leadership {
    /// The index of this leader's first entry.
    pub(super) first: u64,
    /// The replicas to which the leader replicates.
    pub(super) peers: Vec<Peer>,
    pub(super) rounds: Rounds,
    pub(super) joining: Vec<Joining>,
    pub(super) transfer: Option<Transfer>,
    /// Whether this leader has ever sent `TimeoutNow`.
    pub(super) has_sent_timeout_now: bool,
}

/// A follower, as its leader sees it.
#[derive(Clone, Debug)]
pub(super) struct Peer {
    pub(super) id: NodeId,
    /// The index up to which the follower's durable log is known to match.
    pub(super) matched: u64,
    /// The last round that the follower has answered.
    pub(super) round: u64,
    /// The time of the follower's last answer, on the leader's monotonic clock.
    heard_at: u64,
    /// The index of the next entry to send.
    next: u64,
    stage: PeerStage,
}

#[derive(Clone, Debug)]
enum PeerStage {
    /// The leader searches for the last matching entry. `is_asked` says whether a probe awaits its answer.
    Probing { is_asked: bool },
    /// The logs match, so the leader sends without waiting for answers.
    Streaming,
    /// The follower gets a snapshot. It has `received` bytes, and `has_grown` says whether that number rose since the last
    /// heartbeat.
    Installing { snapshot: Snapshot, received: u64, has_grown: bool },
}

/// The largest number of full messages in flight to one follower.
const WINDOW: u64 = 16;

impl Leadership {
    pub(super) fn new(first: u64) -> Self {
        Self { first, ..Self::default() }
    }

    /// Sets the peers to exactly `wanted`. Replication to a new one starts at the index `next`.
    pub(super) fn set_peers(&mut self, wanted: &[NodeId], next: u64, now: u64) {
        self.peers.retain(|peer| wanted.contains(&peer.id));
        for &id in wanted {
            if self.place(id).is_none() {
                let stage = PeerStage::Probing { is_asked: false };
                self.peers.push(Peer { id, matched: 0, round: 0, heard_at: now, next, stage });
            }
        }
    }

    fn place(&self, id: NodeId) -> Option<usize> {
        self.peers.iter().position(|peer| peer.id == id)
    }
}

impl RaftNode {
    pub(super) fn append_no_op(&mut self, cx: &mut Cx<'_>) {
        // A restarted replica wins with an empty log only if all messages are lost, which then no longer wait.
        let holds_messages = self.machine.queue().is_some() || self.machine.topic.is_some();
        if holds_messages && self.birth.incarnation > 0 && self.log.last_index() == 0 {
            cx.recover_messages([]);
        }
        self.append(RaftCommand::NoOp, cx);
    }

    /// Appends a new entry at the leader, and replicates it while the disk writes it. The leader's own copy counts once it is
    /// durable (section 10.2.1).
    pub(super) fn append(&mut self, command: RaftCommand, cx: &mut Cx<'_>) {
        let is_change = matches!(command, RaftCommand::Configure(_));
        self.extend_log(Shared::new(Entry { term: self.term, command }), cx);
        if is_change {
            self.update_peers(cx);
        }
        self.spread(cx);
        self.advance_commit(cx);
    }

    /// Appends an entry to the log. A change of members takes effect at once (section 4.1).
    fn extend_log(&mut self, entry: Shared, cx: &mut Cx<'_>) {
        let index = self.log.push(Shared::clone(&entry));
        if let RaftCommand::Configure(members) = &entry.command {
            self.members.change(index, members.clone());
        }
        self.storage.keep_entry(index, entry, cx);
    }

    /// Sends each follower the entries that it lacks.
    pub(super) fn spread(&mut self, cx: &mut Cx<'_>) {
        let Role::Leader(leadership) = &self.role else { return };
        for place in 0..leadership.peers.len() {
            self.replicate(place, cx);
        }
    }

    /// Sends a follower the entries that it lacks, as far as its stage and the window allow.
    fn replicate(&mut self, place: usize, cx: &mut Cx<'_>) {
        let last = self.log.last_index();
        let window = WINDOW * u64::from(self.settings.entries_per_append);
        loop {
            let Role::Leader(leadership) = &self.role else { return };
            let peer = &leadership.peers[place];
            let may_send = match peer.stage {
                PeerStage::Probing { is_asked } => !is_asked,
                PeerStage::Streaming => peer.next <= last && peer.next <= peer.matched + window,
                PeerStage::Installing { .. } => false,
            };
            if !may_send {
                return;
            }
            self.send_append(place, true, cx);
        }
    }

    /// Sends a follower its next entries if `with_entries` is set and there are any, and otherwise a heartbeat.
    fn send_append(&mut self, place: usize, with_entries: bool, cx: &mut Cx<'_>) {
        let Role::Leader(leadership) = &mut self.role else { return };
        let round = leadership.rounds.last;
        let peer = &mut leadership.peers[place];
        let index = peer.next - 1;
        let Some(term) = self.log.term_at(index) else { return self.begin_to_install(place, cx) };
        let mut entries =
            if with_entries { self.log.batch(peer.next, self.settings.entries_per_append) } else { Vec::new() };
        if entries.len() > 1 && cx.maybe(points::SHORT_APPEND.name) {
            entries.truncate(1);
        }
        match &mut peer.stage {
            PeerStage::Probing { is_asked } => *is_asked = true,
            _ => peer.next += entries.len() as u64,
        }
        let previous = Position { term, index };
        let confirmed = peer.matched;
        cx.send(
            peer.id,
            Message::Append { term: self.term, previous, confirmed, entries, commit: self.commit, round },
        );
    }

    /// Begins to send a follower the snapshot, because the entries that it lacks were compacted (section 5.1).
    fn begin_to_install(&mut self, place: usize, cx: &mut Cx<'_>) {
        let (Role::Leader(leadership), Some(snapshot)) = (&mut self.role, &self.snapshot) else { return };
        leadership.peers[place].stage =
            PeerStage::Installing { snapshot: snapshot.clone(), received: 0, has_grown: true };
        self.send_piece(place, true, cx);
    }

    /// Sends the next piece of a snapshot, or only asks how many bytes the follower has.
    fn send_piece(&mut self, place: usize, with_data: bool, cx: &mut Cx<'_>) {
        let Role::Leader(leadership) = &self.role else { return };
        let peer = &leadership.peers[place];
        let PeerStage::Installing { snapshot, received, .. } = &peer.stage else { return };
        let length = snapshot.image.len();
        let first = usize::try_from(*received).map_or(length, |received| received.min(length));
        let limit = if with_data { self.settings.snapshot_chunk_bytes as usize } else { 0 };
        let end = first.saturating_add(limit).min(length);
        let piece = Message::InstallSnapshot {
            term: self.term,
            last: snapshot.last,
            offset: *received,
            data: snapshot.image[first..end].into(),
            is_end: with_data && end == length,
            round: leadership.rounds.last,
        };
        cx.send(peer.id, piece);
    }

    /// Handles a follower's report of how many bytes of a snapshot it has.
    pub(super) fn piece_taken(&mut self, from: NodeId, last: Position, now_there: u64, cx: &mut Cx<'_>) {
        let Role::Leader(leadership) = &mut self.role else { return };
        let Some(place) = leadership.place(from) else { return };
        if let PeerStage::Installing { snapshot, received, has_grown } = &mut leadership.peers[place].stage
            && snapshot.last == last
        {
            // Send a piece only after progress, or after a heartbeat without any, so that late answers cause no duplicates.
            let is_lost = now_there == *received && !*has_grown;
            let is_news = now_there != *received && (now_there > *received || !*has_grown);
            if is_lost || is_news {
                *received = now_there;
                *has_grown = true;
                self.send_piece(place, true, cx);
            }
        }
    }

    /// Handles the heartbeat timer: sends heartbeats, or steps down if no majority has answered recently (section 6.2).
    pub(super) fn heartbeat(&mut self, cx: &mut Cx<'_>) {
        let now = cx.monotonic_now();
        let patience = self.settings.election_timeout_max.as_nanos();
        let Role::Leader(leadership) = &self.role else { return };
        let members = self.members.current();
        let is_heard = |peer: &&Peer| members.contains(&peer.id) && now <= peer.heard_at.saturating_add(patience);
        let heard = leadership.peers.iter().filter(is_heard).count() + usize::from(members.contains(&cx.me()));
        if self.settings.check_quorum && heard < self.members.majority() {
            cx.reached("a leader stepped down that no majority answers");
            return self.follow(self.term, None, cx);
        }
        if cx.maybe(points::STEP_DOWN.name) {
            return self.follow(self.term, None, cx);
        }
        self.check_joining(cx);
        self.end_expiring_polls(cx);
        self.coordinate(cx);
        self.enforce_retention(cx);
        cx.set_timer(RaftTimer::Heartbeat, self.settings.heartbeat);
        if cx.maybe(points::HAND_OVER.name) {
            self.hand_over(cx);
        }
        self.broadcast_heartbeat(cx);
    }

    /// Begins a round by sending a heartbeat to every follower. The answers also reveal lost messages.
    pub(super) fn broadcast_heartbeat(&mut self, cx: &mut Cx<'_>) {
        let now = cx.monotonic_now();
        let Role::Leader(leadership) = &mut self.role else { return };
        leadership.rounds.begin(now);
        for place in 0..leadership.peers.len() {
            let Role::Leader(leadership) = &mut self.role else { return };
            if let PeerStage::Installing { has_grown, .. } = &mut leadership.peers[place].stage {
                *has_grown = false;
                self.send_piece(place, false, cx);
            } else {
                self.send_append(place, false, cx);
            }
        }
        self.close_rounds(cx);
    }

    /// Handles an append from the leader of this term.
    pub(super) fn take_append(
        &mut self,
        leader: NodeId,
        previous: Position,
        confirmed: u64,
        entries: &[Shared],
        (commit, round): (u64, u64),
        cx: &mut Cx<'_>,
    ) {
        self.hear_leader(cx);
        // Entries that a snapshot covers are committed, so they match those of any leader.
        let is_covered = previous.index < self.log.before().index;
        if !is_covered && !self.log.has(previous) {
            let has_lost_entries = previous.index <= confirmed || self.log.last_index() < confirmed;
            let conflict = self.log.conflict_at(previous.index);
            let lost = has_lost_entries.then_some(confirmed);
            let rejected = Message::Rejected { term: self.term, previous: previous.index, conflict, lost, round };
            return self.answer_leader(leader, rejected, cx);
        }
        // The rare point rejects the append as if it had overtaken an earlier one. That only makes the leader probe again.
        let may_reject = !entries.is_empty() && previous.index > 0 && !self.has_rejected;
        self.has_rejected = may_reject && cx.maybe(points::REJECT_APPEND.name);
        if self.has_rejected {
            let conflict = Position { term: 0, index: previous.index };
            let rejected =
                Message::Rejected { term: self.term, previous: previous.index, conflict, lost: None, round };
            return self.answer_leader(leader, rejected, cx);
        }
        for (index, entry) in (previous.index + 1..).zip(entries) {
            if index > self.log.before().index {
                self.take_entry(index, entry, cx);
            }
        }
        let end = previous.index + entries.len() as u64;
        self.commit_to(commit.min(end), cx);
        let durable = self.storage.durable();
        if entries.is_empty() || end <= durable {
            let appended = Message::Appended { term: self.term, matched: end.min(durable), round };
            self.answer_leader(leader, appended, cx);
        } else {
            let appended = Message::Appended { term: self.term, matched: end, round };
            self.answer_leader_durably(leader, appended, cx);
        }
    }

    /// Appends the leader's entry unless the log already has it, and first removes any conflicting entries.
    fn take_entry(&mut self, index: u64, entry: &Shared, cx: &mut Cx<'_>) {
        match self.log.term_at(index) {
            Some(term) if term == entry.term => return,
            Some(_) => {
                cx.reached("a follower's log was overwritten");
                self.log.truncate(index);
                self.members.truncate(index);
                self.storage.truncated(index);
            }
            None => {}
        }
        self.extend_log(Shared::clone(entry), cx);
    }

    /// Records a follower's answer, which shows that it still followed this leader after the round began.
    pub(super) fn hear_follower(&mut self, from: NodeId, round: u64, cx: &mut Cx<'_>) {
        let now = cx.monotonic_now();
        let Role::Leader(leadership) = &mut self.role else { return };
        let Some(place) = leadership.place(from) else { return };
        let peer = &mut leadership.peers[place];
        peer.heard_at = now;
        if round > peer.round {
            peer.round = round;
            self.close_rounds(cx);
        }
    }

    /// Handles a follower's confirmation that its log matches up to `matched`.
    pub(super) fn appended(&mut self, from: NodeId, matched: u64, cx: &mut Cx<'_>) {
        let Role::Leader(leadership) = &mut self.role else { return };
        let Some(place) = leadership.place(from) else { return };
        let peer = &mut leadership.peers[place];
        let is_news = matched > peer.matched;
        peer.matched = peer.matched.max(matched);
        let is_busy = matches!(&peer.stage, PeerStage::Installing { snapshot, .. } if matched < snapshot.last.index);
        if !is_busy {
            peer.next = peer.next.max(matched + 1);
            peer.stage = PeerStage::Streaming;
        }
        if is_news {
            self.advance_commit(cx);
            self.advance_joining(from, matched, cx);
            self.advance_transfer(cx);
        }
        // The commit may have removed this leader from the members.
        if let Role::Leader(leadership) = &self.role
            && let Some(place) = leadership.place(from)
        {
            self.replicate(place, cx);
        }
    }

    /// Handles the rejection of the entries after `previous`. It skips back a whole term at once where it can (section 3.5).
    pub(super) fn rejected(
        &mut self,
        from: NodeId,
        previous: u64,
        conflict: Position,
        lost: Option<u64>,
        cx: &mut Cx<'_>,
    ) {
        let Role::Leader(leadership) = &mut self.role else { return };
        let Some(place) = leadership.place(from) else { return };
        let peer = &mut leadership.peers[place];

        // Further reports of the same loss name an index that is no longer current, and so undo no progress.
        if lost == Some(peer.matched) {
            peer.matched = 0;
            cx.note("a follower has lost entries that it had confirmed");
        }

        let is_stale = match peer.stage {
            PeerStage::Streaming => previous <= peer.matched,
            PeerStage::Probing { .. } => previous != peer.next - 1,
            PeerStage::Installing { .. } => true,
        };
        if is_stale {
            return;
        }

        // Where the leader has entries of the term in conflict, the logs agree at most up to the last of them.
        let shared = self.log.last_of(conflict.term).filter(|_| conflict.term > 0);
        let next = shared.map_or(conflict.index, |last| last.index + 1);
        peer.next = next.min(previous).max(peer.matched + 1);
        if peer.next < previous {
            cx.reached("a leader went back several entries at once");
        }
        peer.stage = PeerStage::Probing { is_asked: false };
        self.replicate(place, cx);
    }

    /// Commits the entries that a majority holds durably, if the last of them is of this term. An older entry on a majority may
    /// still be overwritten (section 3.6.2, figure 3.7).
    pub(super) fn advance_commit(&mut self, cx: &mut Cx<'_>) {
        let Role::Leader(leadership) = &self.role else { return };
        if self.commit == self.log.last_index() {
            return;
        }
        let members = self.members.current();
        // A leader that is no longer a member does not count itself (section 4.2.2).
        let own = if members.contains(&cx.me()) { self.storage.durable() } else { 0 };
        // If a majority holds entries beyond `index`, this returns the highest index that all those holders have.
        let held_after = |&index: &u64| {
            let peers = leadership.peers.iter().filter(|peer| peer.matched > index && members.contains(&peer.id));
            let ends = peers.map(|peer| peer.matched).chain((own > index).then_some(own));
            let (holders, least) = ends.fold((0, u64::MAX), |(holders, least), end| (holders + 1, least.min(end)));
            (holders >= self.members.majority()).then_some(least)
        };
        let Some(index) = std::iter::successors(held_after(&self.commit), held_after).last() else { return };
        if self.log.term_at(index) == Some(self.term) || !self.settings.has(RaftSafeguard::CommitOnlyOwnTerm) {
            self.commit_to(index, cx);
            self.after_commit(cx);
        } else {
            cx.reached("an entry of an earlier term waits on a majority");
        }
    }

    /// Continues after the leader has committed more. It serves the reads that waited for its first entry, or steps down if its own
    /// removal is committed (section 4.2.2). In that case it will not learn the outcome of its later entries.
    fn after_commit(&mut self, cx: &mut Cx<'_>) {
        if !self.members.contains(cx.me()) && self.members.changed_at() <= self.commit {
            cx.reached("a leader left that was removed");
            self.follow(self.term, None, cx);
            self.unanswerable(u64::MAX, "its leader was removed and hears of the entry no more", cx);
        } else {
            self.confirm_reads(cx);
        }
    }

    /// Raises the commit index, applies the new entries, and answers their requests.
    pub(super) fn commit_to(&mut self, index: u64, cx: &mut Cx<'_>) {
        if index <= self.commit {
            return;
        }
        self.commit = index;
        while self.machine.applied() < self.commit {
            let index = self.machine.applied() + 1;
            let Some(entry) = self.log.get(index) else { return };
            let is_asked = !self.asked.is_empty();
            let reply = self.machine.apply(entry, (is_asked, matches!(self.role, Role::Leader(_))), cx);
            let term = entry.term;
            if let RaftCommand::Queue(_, step) = &entry.command {
                let step = step.clone();
                self.stepped(Position { term, index }, &step, &reply, cx);
            } else if let RaftCommand::Lock(step, _) = &entry.command {
                self.lock_changed(Position { term, index }, step, &reply, cx);
            }
            if is_asked {
                self.answer_applied(Position { term, index }, reply, cx);
            }
        }
        self.compact(cx);
        if self.machine.queue().is_some() {
            self.send_dead_letters(cx);
            self.hand_out(cx);
        }
        self.coordinate(cx);
    }
}
