//! `raft`: a replicated state machine with a leader.
//!
//! Ongaro, Consensus: Bridging Theory and Practice, Stanford 2014; the comments cite its sections and figures. A replica that times
//! out starts an [election]. The winner [replicates](replication) its log. An entry is committed once a majority holds it durably,
//! and every replica then [applies](machine) it; [sessions] filter out duplicates. [storage] keeps the persistent state, and a
//! [snapshot] replaces a long log. Some [reads] bypass the log. The [membership] can change, and a leader can [transfer] its
//! leadership.

mod election;
mod entries;
mod entry;
mod fencing;
mod invariants;
mod lock;
mod machine;
mod membership;
mod message;
mod order;
mod points;
mod queue;
mod reads;
mod replication;
mod sessions;
mod settings;
mod snapshot;
mod storage;
#[cfg(test)]
mod tests;
mod topic;
mod transfer;

use std::collections::BTreeMap;

use partita_host::{
    Birth, CallError, CallId, Context, DiskId, DiskResult, Key, Node, NodeId, NodeSet, NotDone, Reply, Request,
    RequestId, View, Watch,
};

use super::fences::{Fences, REFUSED_BY_FENCE};
use super::log::TORN_TAIL;
use super::tombstones::Tombstones;
use super::{Crashes, Declaration, Promise, Protocol, RarePoint, ServiceProperties, Tolerance};
use election::ElectionDeadline;
use entries::Entries;
use entry::{Position, RaftCommand, RaftOperation};
use invariants::RaftInvariants;
pub use lock::{LockSafeguard, LockService};
use machine::StateMachine;
use membership::Membership;
use message::{Election, RaftMessage as Message};
use order::LogOrder;
pub use queue::ReplicatedQueue;
use queue::Takers;
use reads::WaitingRead;
use replication::Leadership;
pub(crate) use sessions::{SessionLookup, Sessions};
pub use settings::{Raft, RaftReads, RaftSafeguard};
use snapshot::{Arriving, Snapshot};
use storage::{Postponed, RaftRecord, Storage, StorageEvent};

impl Protocol for Raft {
    type Node = RaftNode;

    fn node(&self, birth: Birth) -> RaftNode {
        let first = birth.id.0 - birth.replica;
        let members = first..first + self.members.map_or(birth.replicas, |count| count.min(birth.replicas));
        let mut machine = StateMachine::new(self.sessions());
        if !self.keeps_tombstones {
            machine.tombstones = Tombstones::switched_off();
        }

        RaftNode {
            storage: Storage::new(self),
            settings: self.clone(),
            birth,
            term: 0,
            vote: None,
            leader: None,
            role: Role::Recovering,
            election_deadline: ElectionDeadline::default(),
            log: Entries::default(),
            commit: 0,
            machine,
            members: Membership::new(members.map(NodeId).collect()),
            snapshot: None,
            arriving: None,
            has_rejected: false,
            first_leader: self.first_leader.map(|number| NodeId(first + number)),
            asked: BTreeMap::new(),
            takers: Takers::default(),
            volatile_fences: Fences::default(),
            topic: None,
        }
    }

    fn declaration(&self) -> Declaration {
        let properties = ServiceProperties {
            follows_leader: true,
            has_fences: true,
            election_timeout: Some(self.election_timeout_max),
            ..ServiceProperties::of(self)
        };
        Declaration { properties }.counting([REFUSED_BY_FENCE])
    }

    fn memory_bytes(&self, objects: u64) -> Option<u64> {
        // The length of the log varies between half of `snapshot_after` and all of it.
        let entries = u64::from(self.snapshot_after.unwrap_or(1_000)) * 3 / 4;
        Some(objects.saturating_add(entries).saturating_mul(ITEM_BYTES))
    }

    fn rare_paths(&self) -> &'static [&'static str] {
        &[
            "a change of members had to wait for another",
            "a follower was told to take over",
            "a follower went on from the leader's snapshot",
            "a follower's log was overwritten",
            "a leader left that was removed",
            "a leader stepped down that no majority answers",
            "a leader went back several entries at once",
            "a server joined that had caught up",
            "a server was too slow to join",
            "a session was forgotten",
            "a transfer of leadership was given up",
            "a vote was asked for while a leader is heard",
            "a vote was denied for a log that lacks something",
            "an election had no winner",
            "an entry lost its place to another",
            "an entry of an earlier term waits on a majority",
            "an operation that came again was not applied again",
            TORN_TAIL,
        ]
    }

    fn rare_points() -> &'static [RarePoint] {
        &points::ALL
    }

    fn roles(&self) -> &'static [&'static str] {
        &["candidate", "follower", "leader", "pre_candidate"]
    }

    fn recovers(&self) -> bool {
        true
    }

    fn promises(&self) -> Vec<Promise> {
        match self.reads {
            RaftReads::Local => vec![Promise::Durable],
            _ => vec![Promise::Linearizable, Promise::Durable],
        }
    }

    fn reads_wall_clock(&self) -> bool {
        false
    }

    fn applies_once(&self) -> bool {
        self.sessions().is_some()
    }

    fn understands(&self, request: &Request) -> bool {
        RaftOperation::of(request).is_some() || matches!(request, Request::Custom { .. })
    }

    /// Only leases depend on clocks. They need bounded drift of the monotonic clock, and must be shorter than *every* replica's
    /// election timeout.
    fn tolerates(&self) -> Tolerance {
        let drift_ppb = match self.reads {
            RaftReads::Lease { clock_drift_bound_ppb } => clock_drift_bound_ppb,
            _ => Tolerance::ANY_DRIFT,
        };
        let timings: &[_] = match self.reads {
            RaftReads::Lease { .. } => &[],
            _ => &["election_timeout/min", "election_timeout/max", "heartbeat"],
        };
        Tolerance { drift_ppb, timings, ..Tolerance::asynchronous(Crashes::All) }
    }

    fn invariants(&self) -> Option<Box<dyn Watch<RaftNode>>> {
        Some(Box::new(RaftInvariants::default()))
    }

    fn order(&self) -> Option<Box<dyn Watch<RaftNode>>> {
        Some(Box::new(LogOrder::default()))
    }

    /// Custom requests change the members or the leader, and touch no object.
    fn is_about_objects(&self, request: &Request) -> bool {
        !matches!(request, Request::Custom { .. })
    }

    fn refuses(&self, replicas: u32) -> Option<String> {
        if let Some(members) = self.members.filter(|&members| members > replicas) {
            return Some(format!("{members} of them are set to be initial members"));
        }
        let number = self.first_leader.filter(|&number| number >= replicas)?;
        Some(format!("`first_leader` is {number}, and the numbers of the replicas begin at 0"))
    }

    fn recognises_reads(&self) -> bool {
        false
    }

    fn needs_leader(&self, request: &Request) -> bool {
        !(self.reads == RaftReads::Local && request.is_read())
    }

    /// A replica that reaches a majority can be elected. The current members are not known here, so a majority of either the initial
    /// members or all replicas counts.
    fn can_serve(&self, request: &Request, contact: NodeId, reachable: &NodeSet, replicas: &[NodeId]) -> bool {
        let is_local = !self.needs_leader(request);
        let first = &replicas[..self.members.map_or(replicas.len(), |count| replicas.len().min(count as usize))];
        reachable.contains(contact) && (is_local || reachable.majority_of(first) || reachable.majority_of(replicas))
    }
}

/// The approximate memory of one log entry or object.
const ITEM_BYTES: u64 = 64;

/// A replica of [`Raft`].
#[derive(Clone, Debug)]
pub struct RaftNode {
    settings: Raft,
    birth: Birth,
    storage: Storage,
    term: u64,
    /// This replica's vote in the current term.
    vote: Option<NodeId>,
    /// The leader of the current term, if it is known.
    leader: Option<NodeId>,
    role: Role,
    election_deadline: ElectionDeadline,
    log: Entries,
    /// The commit index.
    commit: u64,
    machine: StateMachine,
    members: Membership,
    /// The latest snapshot, which covers a prefix of the log.
    snapshot: Option<Snapshot>,
    /// The part of the leader's snapshot that has arrived so far.
    arriving: Option<Arriving>,
    /// Whether the rare point `raft.reject_append` rejected the previous append.
    has_rejected: bool,
    /// The replica for which term 1 is decided from the start.
    first_leader: Option<NodeId>,
    /// The requests that wait for their entry to be applied, by the entry's index and term.
    asked: BTreeMap<(u64, u64), RequestId>,
    /// The workers that wait for a message, if this is a queue.
    takers: Takers,
    /// The fences, if they are not in the log.
    volatile_fences: Fences,
    /// The sessions of consumer groups, while this replica leads a topic.
    topic: Option<Box<topic::TopicLeadership>>,
}

/// The role of a replica.
#[derive(Clone, Debug)]
enum Role {
    /// The replica is reading its log from disk.
    Recovering,
    Follower,
    Candidate {
        election: Election,
        votes: NodeSet,
    },
    Leader(Box<Leadership>),
}

/// A timer of [`RaftNode`].
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug)]
pub enum RaftTimer {
    /// The election timeout.
    Election,
    /// Sends the leader's next heartbeat.
    Heartbeat,
    /// Gives up a transfer of leadership.
    Transfer,
    /// The visibility timeout of the delivery with this receipt.
    Back(u64),
    /// Resends the dead letter with this number to its queue.
    DeadLetter(u64),
    /// Ends the lease of this lock.
    Lease(Key),
}

type Cx<'a> = Context<'a, RaftNode>;

impl Node for RaftNode {
    type Message = Message;
    type Timer = RaftTimer;

    fn start(&mut self, cx: &mut Cx<'_>) {
        self.declare_groups(cx);
        self.storage.open(cx);
    }

    fn request(&mut self, id: RequestId, request: &Request, cx: &mut Cx<'_>) {
        if self.fence(id, request, cx) {
            return;
        }
        match (&self.role, request) {
            (_, Request::Read { key }) if self.settings.reads == RaftReads::Local => {
                cx.reply(id, Reply::Ok(self.machine.read(*key)));
            }
            (Role::Leader(leadership), _) if leadership.transfer.is_some() => {
                cx.reply(id, Reply::NotDone(NotDone::Unavailable));
            }
            (Role::Leader(_), _) if self.machine.locks.is_some() => self.lock(id, request, cx),
            (Role::Leader(_), Request::Custom { name, body }) => self.administer(id, name, body, cx),
            (Role::Leader(_), _) if self.machine.topic.is_some() => self.serve_topic(id, request, cx),
            (Role::Leader(_), _) if self.machine.queue().is_some() => self.queue(id, request, cx),
            (Role::Leader(_), Request::Read { key }) if self.settings.reads != RaftReads::Log => {
                self.read(WaitingRead { id, key: *key }, cx);
            }
            (Role::Leader(_), _) => self.operate(id, request, cx),
            _ => cx.reply(id, Reply::NotDone(NotDone::Redirect(self.leader))),
        }
    }

    fn receive(&mut self, from: NodeId, message: &Message, cx: &mut Cx<'_>) {
        if matches!(self.role, Role::Recovering) {
            return;
        }
        if let Message::RequestVote { election: Election::Trial | Election::Usual, .. } = message
            && self.is_led(cx)
        {
            return cx.reached("a vote was asked for while a leader is heard");
        }
        // Follow the leader of the current term, and become a follower in any higher term (section 3.3).
        if let Some(term) = message.term() {
            let leader = message.is_of_leader().then_some(from);
            if term > self.term || term == self.term && leader.is_some() && leader != self.leader {
                self.follow(term, leader, cx);
            } else if term < self.term && leader.is_some() {
                return self.refuse_old_leader(from, cx);
            } else if term < self.term && message.round().is_some() {
                return;
            }
        }
        if let Some(round) = message.round() {
            self.hear_follower(from, round, cx);
        }
        match message {
            Message::RequestVote { term, last, election } => self.request_vote(from, *term, *last, *election, cx),
            Message::Vote { term, is_granted: true, is_trial } => {
                if *term == self.term + u64::from(*is_trial) {
                    self.count_vote(from, *is_trial, cx);
                }
            }
            Message::Vote { .. } => {}
            Message::Append { previous, confirmed, entries, commit, round, .. } => {
                self.take_append(from, *previous, *confirmed, entries, (*commit, *round), cx);
            }
            Message::Appended { matched, .. } => self.appended(from, *matched, cx),
            Message::Rejected { previous, conflict, lost, .. } => {
                self.rejected(from, *previous, *conflict, *lost, cx)
            }
            Message::InstallSnapshot { last, offset, data, is_end, round, .. } => {
                self.take_piece(from, (*last, *offset, data, *is_end), *round, cx);
            }
            Message::PieceTaken { last, received, .. } => self.piece_taken(from, *last, *received, cx),
            Message::TimeoutNow { .. } => self.timeout_now(cx),
        }
    }

    fn answer(&mut self, call: CallId, result: Result<&Reply, CallError>, cx: &mut Cx<'_>) {
        self.take_move_result(call, result, cx);
    }

    fn disk(&mut self, operation: DiskId, result: &DiskResult, cx: &mut Cx<'_>) {
        match self.storage.disk(operation, result, &self.log, cx) {
            StorageEvent::Nothing => {}
            StorageEvent::Recovered(records) => records.into_iter().for_each(|record| self.recover(record)),
            StorageEvent::Opened => self.finish_recovery(cx),
            StorageEvent::Durable => {
                let term = self.term;
                while let Some(action) = self.storage.next_due(term) {
                    self.act(Some(action), cx);
                }
                self.advance_commit(cx);
            }
            StorageEvent::Failed => cx.exit("its disk has failed"),
        }
        cx.holds((self.log.len() + self.machine.len()) * ITEM_BYTES);
    }

    fn timer(&mut self, timer: RaftTimer, cx: &mut Cx<'_>) {
        match timer {
            RaftTimer::Election => self.election_timer(cx),
            RaftTimer::Heartbeat => self.heartbeat(cx),
            RaftTimer::Lease(key) => self.expire(key, cx),
            RaftTimer::Transfer => self.give_up_transfer(cx),
            RaftTimer::Back(receipt) => self.take_back(receipt, cx),
            RaftTimer::DeadLetter(number) => self.resend_dead_letter(number, cx),
        }
    }

    fn observe(&self, view: &mut View) {
        self.machine.observe(view);
        view.waits_for.extend(self.storage.waits_for().map(str::to_owned));
        let (term, members) = (self.term, self.members.current().len());
        if !view.is_for_checks {
            if let Some(vote) = self.vote {
                view.fact("vote", (vote.0 - (self.birth.id.0 - self.birth.replica)).to_string());
            }
            view.fact("log", self.log.in_brief());
            view.fact("committed", self.commit.to_string());
        }
        match &self.role {
            Role::Follower if self.leader.is_none() => {
                view.waits_for(format!("a leader in term {term}"));
            }
            Role::Candidate { votes, .. } => {
                view.waits_for(format!("votes in term {term} (it has {} of {members})", votes.len()));
            }
            Role::Leader(_) if self.commit < self.log.last_index() => {
                let (first, last) = (self.commit + 1, self.log.last_index());
                view.waits_for(format!("a majority to hold entries {first} to {last} in term {term}"));
            }
            _ => {}
        }
    }
}

impl RaftNode {
    /// Replays a recovered record.
    fn recover(&mut self, record: RaftRecord) {
        match record {
            RaftRecord::Ballot { term, vote } => {
                self.term = term;
                self.vote = vote;
            }
            RaftRecord::Entry { index, entry } => {
                // If votes are not persisted, only the entries reveal the term.
                if entry.term > self.term {
                    self.term = entry.term;
                    self.vote = None;
                }
                self.log.truncate(index);
                self.members.truncate(index);
                if let RaftCommand::Configure(members) = &entry.command {
                    self.members.change(index, members.clone());
                }
                self.log.push(entry);
            }
            RaftRecord::Snapshot(snapshot) => {
                self.restore(snapshot);
            }
        }
    }

    /// Becomes a follower and accepts requests, at the end of recovery.
    fn finish_recovery(&mut self, cx: &mut Cx<'_>) {
        self.storage.recovered(self.log.last_index());
        self.role = Role::Follower;
        cx.role("follower", self.term);
        self.wait_after_restart(cx);
        if self.birth.replicas == 1 && self.machine.topic.is_some() {
            // There is no other leader to wait for.
            self.campaign(Election::Usual, cx);
        } else if let (Some(leader), 0) = (self.first_leader, self.term) {
            self.enter_first_term(leader, cx);
        }
        cx.ready();
    }

    /// Performs an action, if there is one, whose records are durable.
    fn act(&mut self, action: Option<Postponed>, cx: &mut Cx<'_>) {
        match action {
            Some(Postponed::Send(to, message)) => cx.send(to, message),
            Some(Postponed::Campaign) if matches!(self.role, Role::Candidate { .. }) => self.ask_for_votes(cx),
            Some(Postponed::Campaign) | None => {}
        }
    }

    /// Answers the leader once the term is durable.
    fn answer_leader(&mut self, leader: NodeId, message: Message, cx: &mut Cx<'_>) {
        let action = self.storage.after_ballot(self.term, Postponed::Send(leader, message));
        self.act(action, cx);
    }

    /// Answers the leader once all records written so far are durable.
    fn answer_leader_durably(&mut self, leader: NodeId, message: Message, cx: &mut Cx<'_>) {
        let action = self.storage.after_all(self.term, Postponed::Send(leader, message));
        self.act(action, cx);
    }

    /// Tells the leader of an old term about the current term.
    fn refuse_old_leader(&mut self, leader: NodeId, cx: &mut Cx<'_>) {
        let conflict = self.log.last();
        let rejected = Message::Rejected { term: self.term, previous: 0, conflict, lost: None, round: 0 };
        self.answer_leader(leader, rejected, cx);
    }

    /// Puts a client's operation into the log.
    fn operate(&mut self, id: RequestId, request: &Request, cx: &mut Cx<'_>) {
        let Some(operation) = RaftOperation::of(request) else {
            return cx.reply(id, Reply::NotDone(NotDone::Unsupported));
        };
        self.asked.insert((self.log.last_index() + 1, self.term), id);
        self.append(RaftCommand::Apply(operation, cx.terms().idempotency), cx);
    }

    /// Handles an operator's request to add or remove a replica, or to make it the leader.
    fn administer(&mut self, id: RequestId, name: &str, replica: &str, cx: &mut Cx<'_>) {
        match (name, self.replica_of(replica)) {
            ("add_server", Some(server)) => self.add_server(id, server, cx),
            ("remove_server", Some(server)) => self.remove_server(id, server, cx),
            ("transfer_leadership", Some(server)) => self.transfer_leadership(id, server, cx),
            _ => cx.reply(id, Reply::NotDone(NotDone::Unsupported)),
        }
    }

    /// Answers the request that waits for the entry just applied, and redirects those whose entries were overwritten. A deposed
    /// leader keeps its waiting requests, because its successor may still commit their entries.
    fn answer_applied(&mut self, applied: Position, reply: Reply, cx: &mut Cx<'_>) {
        let mut reply = Some(reply);
        while let Some(first) = self.asked.first_entry()
            && first.key().0 <= applied.index
        {
            let ((index, term), id) = first.remove_entry();
            let answer = if (Position { term, index }) == applied { reply.take() } else { None };
            if answer.is_none() {
                cx.reached("an entry lost its place to another");
            }
            let reply = answer.unwrap_or(Reply::NotDone(NotDone::Redirect(self.leader)));
            if reply == Reply::NotDone(NotDone::Fenced) {
                cx.count(REFUSED_BY_FENCE);
            }
            let headers = self.machine.queue().map(|queue| queue.headers(&reply)).unwrap_or_default();
            cx.reply_with_headers(id, reply, headers);
        }
    }

    /// Replies "unknown" to the requests for entries up to `upto`, whose outcome this replica will not learn.
    fn unanswerable(&mut self, upto: u64, why: &str, cx: &mut Cx<'_>) {
        while let Some(first) = self.asked.first_entry()
            && first.key().0 <= upto
        {
            cx.reply(first.remove(), Reply::Unknown(why.to_owned()));
        }
    }
}
