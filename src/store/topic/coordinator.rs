//! The coordinator of consumer groups: sessions, rebalances, and the fetches that wait for a message.
//!
//! A rebalance begins when a member joins, leaves or lets its session expire. From then on no member gets messages, but commits of the
//! current generation still count. It ends when all members have joined again, or when the longest `max_poll` has passed. The new
//! generation is an entry of the log, so every commit that counts is in the offsets that its members are told.

use std::collections::BTreeMap;

use partita_host::{Context, GroupAction, GroupReply, Node, NotDone, Reply, Request, RequestId, Value};
use partita_kernel::{Span, Time};

use super::TopicSafeguard;
use super::state::{GroupMeasures, StoredGroup, TopicState};
use super::step::{GroupMember, MemberId, TopicStep};

const SESSION_EXPIRED: &str = "topic.session_expired";
const TOO_SLOW_TO_JOIN: &str = "topic.rebalance_timed_out";
pub(crate) const PATHS: [&str; 2] = [SESSION_EXPIRED, TOO_SLOW_TO_JOIN];

/// How long an empty group waits for further members, so that replicas that start together need one rebalance.
const FIRST_JOIN_DELAY: Span = Span::from_millis(250);

/// The time after which unchanged groups are reported again, because a deposed coordinator may have overwritten their measures.
const REPORT_AGAIN_AFTER: Span = Span::from_millis(50);

/// The volatile state of the replica that coordinates the groups.
#[derive(Clone, Debug)]
pub(crate) struct GroupCoordinator {
    groups: Vec<LiveGroup>,
    /// The number of messages that had been published at the last [`Self::advance`].
    published: u64,
    /// When all groups are reported next, whether they have changed or not.
    next_full_report: Time,
}

#[derive(Clone, Debug)]
struct LiveGroup {
    /// The generation for which `stage` holds.
    generation: u64,
    stage: GroupStage,
    sessions: BTreeMap<MemberId, MemberSession>,
    /// Until this time, only a request, a new message or a new generation gives the group work.
    idle_until: Time,
    reported: Option<GroupMeasures>,
}

#[derive(Clone, Copy, PartialEq, Eq, Debug)]
enum GroupStage {
    Stable,
    /// Members have been joining since this time.
    Joining(Time),
    /// The next generation is in the log, but not applied yet.
    Storing,
}

#[derive(Clone, Debug)]
struct MemberSession {
    member: GroupMember,
    heard_at: Time,
    /// Whether the member has asked to join the next generation.
    has_joined: bool,
    held: Option<HeldRequest>,
}

/// A join or a fetch that is answered later, at `until` at the latest.
#[derive(Clone, Debug)]
struct HeldRequest {
    id: RequestId,
    until: Time,
    action: GroupAction,
}

const REJOIN: Reply = Reply::No(Value::Nil);

fn reply_of(reply: GroupReply) -> Reply {
    Reply::Group(Box::new(reply))
}

impl MemberSession {
    const fn new(member: GroupMember, now: Time) -> Self {
        Self { member, heard_at: now, has_joined: false, held: None }
    }

    fn release<N: Node>(&mut self, reply: Reply, cx: &mut Context<'_, N>) {
        if let Some(held) = self.held.take() {
            cx.reply(held.id, reply);
        }
    }

    /// Holds a request. The member has given up any earlier one.
    fn hold<N: Node>(&mut self, held: HeldRequest, cx: &mut Context<'_, N>) {
        self.release(Reply::NotDone(NotDone::Unavailable), cx);
        self.held = Some(held);
    }
}

impl LiveGroup {
    fn begin_rebalance(&mut self, now: Time) {
        if self.stage == GroupStage::Stable {
            self.stage = GroupStage::Joining(now);
        }
    }

    /// Removes the members that meet a condition. Returns whether there were any.
    fn remove<N: Node>(&mut self, is_out: impl Fn(&MemberSession) -> bool, cx: &mut Context<'_, N>) -> bool {
        let before = self.sessions.len();
        self.sessions.retain(|_, session| {
            let is_out = is_out(session);
            if is_out {
                session.release(REJOIN, cx);
            }
            !is_out
        });
        self.sessions.len() < before
    }

    /// Switches to a newly stored generation. If members have joined or left meanwhile, another rebalance begins.
    fn adopt(&mut self, stored: &StoredGroup, now: Time) {
        (self.generation, self.stage) = (stored.generation, GroupStage::Stable);
        for member in &stored.members {
            self.sessions.entry(member.id).and_modify(|session| session.has_joined = false);
        }
        if !self.sessions.keys().eq(stored.members.iter().map(|member| &member.id)) {
            self.begin_rebalance(now);
        }
    }

    /// Ends a rebalance if that is due, and returns the members of the next generation.
    fn end_rebalance<N: Node>(
        &mut self,
        stored: &StoredGroup,
        now: Time,
        cx: &mut Context<'_, N>,
    ) -> Option<Vec<GroupMember>> {
        let GroupStage::Joining(since) = self.stage else { return None };
        let patience = self.sessions.values().map(|session| session.member.max_poll).max().unwrap_or_default();
        if now.since(since) >= patience && self.remove(|session| !session.has_joined, cx) {
            cx.reached(TOO_SLOW_TO_JOIN);
        }
        let is_early = stored.members.is_empty() && now.since(since) < FIRST_JOIN_DELAY;
        if is_early || self.sessions.values().any(|session| !session.has_joined) {
            return None;
        }
        self.stage = GroupStage::Storing;
        Some(self.sessions.values().map(|session| session.member).collect())
    }

    /// Returns the time at which a session expires or a held request has to be answered. A rebalance always has work.
    fn next_deadline(&self) -> Time {
        let of_session = |MemberSession { member, heard_at, held, .. }: &MemberSession| {
            (*heard_at + member.session_timeout).min(held.as_ref().map_or(Time::MAX, |held| held.until))
        };
        match self.stage {
            GroupStage::Stable => self.sessions.values().map(of_session).min().unwrap_or(Time::MAX),
            GroupStage::Joining(_) | GroupStage::Storing => Time::ZERO,
        }
    }

    /// Answers the held requests that can or must be answered.
    fn answer_held<N: Node>(&mut self, state: &TopicState, stored: &StoredGroup, now: Time, cx: &mut Context<'_, N>) {
        for (&member, session) in &mut self.sessions {
            let Some(HeldRequest { until, action, .. }) = &session.held else { continue };
            let reply = match action {
                GroupAction::Fetch { from, at_most, .. } if self.stage == GroupStage::Stable => {
                    let messages = state.fetch(from, *at_most);
                    (!messages.is_empty() || now >= *until).then(|| reply_of(GroupReply::Messages(messages)))
                }
                GroupAction::Join { .. } if session.has_joined => (now >= *until).then_some(REJOIN),
                GroupAction::Join { .. } => Some(stored.assignment(member).map_or(REJOIN, |offsets| {
                    reply_of(GroupReply::Assigned { generation: stored.generation, offsets })
                })),
                _ => Some(REJOIN),
            };
            reply.into_iter().for_each(|reply| session.release(reply, cx));
        }
    }
}

impl GroupCoordinator {
    /// Takes over the stored groups. Each member gets a whole session timeout.
    pub(crate) fn new(state: &TopicState, now: Time) -> Self {
        let live = |stored: &StoredGroup| LiveGroup {
            generation: stored.generation,
            stage: GroupStage::Stable,
            sessions: stored.members.iter().map(|&member| (member.id, MemberSession::new(member, now))).collect(),
            idle_until: Time::ZERO,
            reported: None,
        };
        Self { groups: state.groups().iter().map(live).collect(), published: 0, next_full_report: now }
    }

    /// Handles the request of a member; call [`Self::advance`] afterwards. If the request needs an entry in the log, returns that
    /// step, whose result is the reply.
    pub(crate) fn request<N: Node>(
        &mut self,
        (id, request): (RequestId, &Request),
        state: &TopicState,
        cx: &mut Context<'_, N>,
    ) -> Option<TopicStep> {
        let Request::Group { group, member, generation, action } = request else { return None };
        let Ok(place) = state.groups().binary_search_by(|stored| stored.name.cmp(group)) else {
            cx.reply(id, Reply::NotDone(NotDone::Unsupported));
            return None;
        };
        let (now, member) = (Time::from_nanos(cx.monotonic_now()), MemberId { node: id.from(), process: *member });
        let (stored, group) = (&state.groups()[place], &mut self.groups[place]);
        group.idle_until = Time::ZERO;
        let held = |wait: Span| HeldRequest { id, until: now + wait, action: (**action).clone() };
        group.sessions.entry(member).and_modify(|session| session.heard_at = now);
        let is_listed = group.sessions.contains_key(&member) && stored.members.iter().any(|it| it.id == member);
        let is_current = is_listed && *generation == stored.generation;
        let reply = match &**action {
            &GroupAction::Join { session_timeout, max_poll, wait } => {
                let new = MemberSession::new(GroupMember { id: member, session_timeout, max_poll }, now);
                let session = group.sessions.entry(member).or_insert(new);
                session.hold(held(wait), cx);
                // A member that has missed its assignment only needs to hear it again.
                if !(is_listed && *generation < stored.generation && group.stage == GroupStage::Stable) {
                    session.has_joined = true;
                    group.begin_rebalance(now);
                }
                return None;
            }
            &GroupAction::Fetch { wait, .. } if is_current => {
                group.sessions.get_mut(&member)?.hold(held(wait), cx);
                return None;
            }
            GroupAction::Commit(offsets) if is_current || !state.settings().has(TopicSafeguard::GenerationCheck) => {
                return Some(TopicStep::Commit {
                    group: place as u32,
                    generation: *generation,
                    offsets: offsets.clone(),
                });
            }
            GroupAction::Heartbeat if is_current => Reply::Ok(Value::Nil),
            GroupAction::Leave if group.sessions.contains_key(&member) => {
                group.remove(|session| session.member.id == member, cx);
                group.begin_rebalance(now);
                Reply::Ok(Value::Nil)
            }
            _ => REJOIN,
        };
        cx.reply(id, reply);
        None
    }

    /// Expires sessions, ends rebalances, answers held requests and reports the groups. Returns the steps to append to the log.
    pub(crate) fn advance<N: Node>(&mut self, state: &TopicState, cx: &mut Context<'_, N>) -> Vec<TopicStep> {
        let (now, mut steps) = (Time::from_nanos(cx.monotonic_now()), Vec::new());
        let published = state.published();
        let has_new_messages = std::mem::replace(&mut self.published, published) != published;
        for ((place, group), stored) in (0..).zip(&mut self.groups).zip(state.groups()) {
            if stored.generation != group.generation {
                group.adopt(stored, now);
            } else if now < group.idle_until && !has_new_messages {
                continue;
            }
            if group.remove(|session| now.since(session.heard_at) >= session.member.session_timeout, cx) {
                cx.reached(SESSION_EXPIRED);
                group.begin_rebalance(now);
            }
            let members = group.end_rebalance(stored, now, cx);
            steps.extend(members.map(|members| TopicStep::Generation { group: place, members }));
            group.answer_held(state, stored, now, cx);
            group.idle_until = group.next_deadline();
        }
        self.report(state, now, cx);
        steps
    }

    /// Reports the lag and the counts of the groups to the host.
    fn report<N: Node>(&mut self, state: &TopicState, now: Time, cx: &mut Context<'_, N>) {
        let is_full = now >= self.next_full_report;
        if is_full {
            self.next_full_report = now + REPORT_AGAIN_AFTER;
        }
        for (group, stored) in self.groups.iter_mut().zip(state.groups()) {
            let measures = stored.measures();
            if group.reported.replace(measures) != Some(measures) || is_full {
                measures.report(&stored.name, cx);
            }
        }
    }

    /// Gives all held requests this reply, because the replica no longer coordinates.
    pub(crate) fn resign<N: Node>(self, reply: &Reply, cx: &mut Context<'_, N>) {
        let sessions = self.groups.into_iter().flat_map(|group| group.sessions.into_values());
        sessions.for_each(|mut session| session.release(reply.clone(), cx));
    }
}
