//! Membership, and changes of it (chapter 4).
//!
//! Members change one at a time, so that any old and new majority overlap (section 4.1). A leader begins a change only after it has
//! committed both the previous change and an entry of its own term. Without the second rule, two leaders can begin changes whose
//! majorities do not overlap (Ongaro, bug in single-server membership changes, raft-dev mailing list, 2015).

use std::sync::Arc;

use partita_host::{NodeId, NotDone, Reply, RequestId, Value};
use partita_kernel::Span;

use super::entry::RaftCommand;
use super::settings::RaftSafeguard;
use super::{Cx, RaftNode, Role};

/// Members in ascending order.
pub(super) type Members = Arc<[NodeId]>;

/// The configurations in the log. A replica uses the latest one, whether or not it is committed (section 4.1).
#[derive(Clone, Debug)]
pub(super) struct Membership {
    /// The members in the snapshot, or the initial members.
    base: Members,
    /// Each change in the log, with the index of its entry.
    changes: Vec<(u64, Members)>,
}

impl Membership {
    pub(super) const fn new(base: Members) -> Self {
        Self { base, changes: Vec::new() }
    }

    pub(super) fn current(&self) -> &Members {
        self.changes.last().map_or(&self.base, |(_, members)| members)
    }

    /// Returns the index of the latest change; 0 if the log has none.
    pub(super) fn changed_at(&self) -> u64 {
        self.changes.last().map_or(0, |(index, _)| *index)
    }

    /// Returns the members as of the entry at an index.
    pub(super) fn at(&self, index: u64) -> &Members {
        let change = self.changes.iter().rev().find(|(at, _)| *at <= index);
        change.map_or(&self.base, |(_, members)| members)
    }

    /// Returns the size of a majority of the current members.
    pub(super) fn majority(&self) -> usize {
        self.current().len() / 2 + 1
    }

    pub(super) fn contains(&self, node: NodeId) -> bool {
        self.current().contains(&node)
    }

    /// Whether a node should stand for election when it hears no leader: it is a member, or its removal is not known to be
    /// committed. Until then the others may need it, since a removed member of two may be the only one that can win (section 4.2.2,
    /// figure 4.6).
    pub(super) fn may_need(&self, node: NodeId, commit: u64) -> bool {
        let later = self.changes.iter().filter(|(index, _)| *index > commit).map(|(_, members)| members);
        later.chain([self.at(commit)]).any(|members| members.contains(&node))
    }

    /// Records the change of members that the entry at an index makes.
    pub(super) fn change(&mut self, index: u64, members: Members) {
        self.changes.push((index, members));
    }

    /// Drops the changes from an index on, after the log was truncated there.
    pub(super) fn truncate(&mut self, from: u64) {
        self.changes.retain(|(index, _)| *index < from);
    }

    /// Folds the changes up to an index into `base`, because a snapshot covers them.
    pub(super) fn forget(&mut self, upto: u64) {
        self.base = Arc::clone(self.at(upto));
        self.changes.retain(|(index, _)| *index > upto);
    }
}

/// A server that catches up before it joins (section 4.2.1). Each round replicates the log as it was at the round's start. The
/// server joins when a round takes no longer than the minimum election timeout.
#[derive(Clone, Debug)]
pub(super) struct Joining {
    pub(super) server: NodeId,
    id: RequestId,
    /// The last index that the current round replicates, and the time at which the round began.
    end: u64,
    began: u64,
    rounds_left: u32,
}

/// "The algorithm waits a fixed number of rounds (such as 10)" (section 4.2.1).
const ROUNDS: u32 = 10;

impl RaftNode {
    /// Parses the number of a replica in this service, and returns its id if it exists.
    pub(super) fn replica_of(&self, text: &str) -> Option<NodeId> {
        let number: u32 = text.trim().parse().ok()?;
        (number < self.birth.replicas).then(|| NodeId(self.birth.id.0 - self.birth.replica + number))
    }

    /// Whether a change may begin.
    fn may_change(&self) -> bool {
        let Role::Leader(leadership) = &self.role else { return false };
        if !self.settings.has(RaftSafeguard::SingleServerChange) {
            return true;
        }
        self.knows_commits() && self.members.changed_at() <= self.commit && leadership.joining.is_empty()
    }

    /// Returns whether to begin the change that a client asks for, and replies to the client if not. If the members are already as
    /// requested, the reply is a success only if that configuration is committed, since it could otherwise be rolled back.
    fn may_begin(&self, id: RequestId, is_in_effect: bool, cx: &mut Cx<'_>) -> bool {
        let is_committed = self.members.changed_at() <= self.commit;
        if is_in_effect && is_committed {
            cx.reply(id, Reply::Ok(Value::Nil));
        } else if is_in_effect || !self.may_change() {
            cx.reached("a change of members had to wait for another");
            cx.reply(id, Reply::NotDone(NotDone::Unavailable));
        } else {
            return true;
        }
        false
    }

    /// Starts to bring a server up to date, and adds it to the members afterwards.
    pub(super) fn add_server(&mut self, id: RequestId, server: NodeId, cx: &mut Cx<'_>) {
        if !self.may_begin(id, self.members.contains(server), cx) {
            return;
        }
        let (end, began) = (self.log.last_index(), cx.monotonic_now());
        if let Role::Leader(leadership) = &mut self.role {
            leadership.joining.push(Joining { server, id, end, began, rounds_left: ROUNDS });
        }
        self.update_peers(cx);
        self.spread(cx);
    }

    /// Removes a member.
    pub(super) fn remove_server(&mut self, id: RequestId, server: NodeId, cx: &mut Cx<'_>) {
        if self.members.contains(server) && self.members.current().len() == 1 {
            return cx.reply(id, Reply::NotDone(NotDone::Unsupported));
        }
        if !self.may_begin(id, !self.members.contains(server), cx) {
            return;
        }
        let left = self.members.current().iter().copied().filter(|&node| node != server).collect();
        self.configure(id, left, cx);
    }

    fn configure(&mut self, id: RequestId, members: Members, cx: &mut Cx<'_>) {
        self.asked.insert((self.log.last_index() + 1, self.term), id);
        self.append(RaftCommand::Configure(members), cx);
    }

    /// Sets the leader's replication targets to the other members and the joining servers.
    pub(super) fn update_peers(&mut self, cx: &mut Cx<'_>) {
        let (me, now) = (cx.me(), cx.monotonic_now());
        let next = self.log.last_index() + 1;
        let Role::Leader(leadership) = &mut self.role else { return };
        let members = self.members.current().iter().copied();
        let others =
            members.chain(leadership.joining.iter().map(|joining| joining.server)).filter(|&node| node != me);
        let wanted: Vec<_> = others.collect();
        leadership.set_peers(&wanted, next, now);
    }

    /// Handles the progress of a follower. If it is a joining server, that may end its round.
    pub(super) fn advance_joining(&mut self, server: NodeId, matched: u64, cx: &mut Cx<'_>) {
        let now = cx.monotonic_now();
        let last_index = self.log.last_index();
        let Role::Leader(leadership) = &mut self.role else { return };
        let Some(place) = leadership.joining.iter().position(|joining| joining.server == server) else { return };
        let joining = &mut leadership.joining[place];
        if matched < joining.end {
            return;
        }
        let lasted = Span::from_nanos(now.saturating_sub(joining.began));
        if lasted <= self.settings.election_timeout_min {
            let Joining { id, .. } = leadership.joining.remove(place);
            let mut members = self.members.current().to_vec();
            members.push(server);
            members.sort_unstable();
            cx.reached("a server joined that had caught up");
            return self.configure(id, members.into(), cx);
        }
        joining.rounds_left -= 1;
        joining.end = last_index;
        joining.began = now;
        if joining.rounds_left == 0 {
            self.give_up_joining(place, cx);
        }
    }

    /// Gives up on a joining server whose round has taken many election timeouts (section 4.2.1).
    pub(super) fn check_joining(&mut self, cx: &mut Cx<'_>) {
        let now = cx.monotonic_now();
        let longest = self.settings.election_timeout_max.as_nanos().saturating_mul(ROUNDS.into());
        let Role::Leader(leadership) = &self.role else { return };
        let late = leadership.joining.iter().position(|joining| now.saturating_sub(joining.began) > longest);
        if let Some(place) = late {
            self.give_up_joining(place, cx);
        }
    }

    fn give_up_joining(&mut self, place: usize, cx: &mut Cx<'_>) {
        let Role::Leader(leadership) = &mut self.role else { return };
        let Joining { id, .. } = leadership.joining.remove(place);
        cx.reached("a server was too slow to join");
        cx.reply(id, Reply::NotDone(NotDone::Unavailable));
        self.update_peers(cx);
    }

    /// Redirects the pending requests to add servers, when the leader steps down.
    pub(super) fn refuse_joining(&self, joining: Vec<Joining>, cx: &mut Cx<'_>) {
        for Joining { id, .. } in joining {
            cx.reply(id, Reply::NotDone(NotDone::Redirect(self.leader)));
        }
    }
}
