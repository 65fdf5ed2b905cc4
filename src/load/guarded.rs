//! A client whose calls go through guards.

use std::sync::Arc;

use partita_call::{Balance, CallSite, Directive, Guard, Ticket};
use partita_host::{Activity, CallError, GuardAccount, NodeId, ReadPreference, Reply, Request};
use partita_kernel::{FateKey, LinkKey, Purpose, Span, SplitMix64, Table, Time, stable_hash_str};

use super::targets::ClientTargets;

/// The random draws of a client's guards: jitter, and the choice of replicas.
const GUARDS: Purpose = Purpose::new("client guards");

/// The calls of a client to its service, through guards that all its sessions share.
#[derive(Clone, Debug)]
pub(super) struct GuardedCalls {
    guards: Arc<[Guard]>,
    balance: Balance,
    node: NodeId,
    site: CallSite,
    /// What its guards had counted before the last crash.
    past: Vec<GuardAccount>,
    /// The session of each open call, by the number of the call.
    sessions: Table<u64, u32>,
    /// The attempts that wait for a reply, by the lower half of their tags.
    asked: Table<u32, SentAttempt>,
    sent: u32,
    chances: LinkKey,
    drawn: u64,
}

#[derive(Clone, Copy, Debug)]
struct SentAttempt {
    call: u64,
    ticket: Ticket,
    to: NodeId,
}

impl GuardedCalls {
    pub(super) fn new(
        guards: Arc<[Guard]>,
        targets: &ClientTargets,
        (node, balance): (NodeId, Balance),
        (seed, name): (u64, &str),
    ) -> Self {
        let mut calls = Self {
            site: CallSite::new(Arc::clone(&guards), Arc::clone(&targets.all), balance.clone(), 0).with_caller(node),
            node,
            past: Vec::new(),
            guards,
            balance,
            sessions: Table::new(),
            asked: Table::new(),
            sent: 0,
            chances: FateKey::new(seed, GUARDS).link(stable_hash_str(name), 0),
            drawn: 0,
        };
        calls.follow(targets);
        calls
    }

    /// Forgets everything, as a crash does. Replies to earlier attempts are ignored.
    pub(super) fn reset(&mut self, targets: &ClientTargets, now: Time) {
        self.past.extend(self.site.accounts(now));
        self.site = CallSite::new(Arc::clone(&self.guards), Arc::clone(&targets.all), self.balance.clone(), 0)
            .with_caller(self.node);
        self.follow(targets);
        self.sessions.clear();
        self.asked.clear();
    }

    /// Returns the accounts of its guards, including those from before crashes.
    pub(super) fn accounts(&self, now: Time) -> impl Iterator<Item = GuardAccount> + '_ {
        self.past.iter().cloned().chain(self.site.accounts(now))
    }

    pub(super) fn levels(&self, now: Time) -> impl Iterator<Item = (&'static str, u64)> + '_ {
        self.site.levels(now)
    }

    pub(super) fn take_ejections(&mut self) -> Option<(&'static str, u64)> {
        self.site.take_ejections()
    }

    /// Updates the list of targets that it may call.
    pub(super) fn follow(&mut self, targets: &ClientTargets) {
        self.site.refresh(&targets.directory);
    }

    pub(super) fn begin(
        &mut self,
        session: u32,
        request: (&Request, ReadPreference),
        patience: Span,
        first: Option<NodeId>,
        now: Time,
    ) {
        let mut draws = self.draws();
        let call = self.site.begin_at(0, request, patience, first, now, &mut draws);
        self.sessions.insert(call, session);
    }

    /// Handles the result of the attempt with this tag. Returns its session and its target, unless its call was over already.
    pub(super) fn answered(
        &mut self,
        tag: u32,
        result: Result<&Reply, CallError>,
        now: Time,
    ) -> Option<(u32, NodeId)> {
        let SentAttempt { call, ticket, to } = self.asked.remove(tag)?;
        let mut draws = self.draws();
        self.site.answered(ticket, result, now, &mut draws);
        Some((self.session(call)?, to))
    }

    pub(super) fn woken(&mut self, ticket: Ticket, now: Time) {
        let mut draws = self.draws();
        self.site.woken(ticket, now, &mut draws);
    }

    /// Takes the waits and refusals of the last step, each with its session.
    pub(super) fn take_activities(&mut self) -> Vec<(u32, Activity)> {
        self.site
            .take_activities()
            .filter_map(|(call, activity)| Some((*self.sessions.get(call)?, activity)))
            .collect()
    }

    /// Takes the attempts that its guards did not send in their last step: the session, the callee, and whether one of the client's
    /// own limits was the reason.
    pub(super) fn take_withheld(&mut self) -> impl Iterator<Item = (u32, NodeId, bool)> {
        let sessions = &self.sessions;
        let withheld = self.site.take_withheld();
        withheld.filter_map(move |(call, callee, reason)| {
            Some((*sessions.get(call)?, callee, reason.own_limit().is_some()))
        })
    }

    pub(super) fn next_directive(&mut self) -> Option<Directive> {
        self.site.next_directive()
    }

    /// The session of a call, and the lower half of the tag under which its request is sent.
    pub(super) fn route(&mut self, call: u64, ticket: Ticket, to: NodeId) -> Option<(u32, u32)> {
        let session = *self.sessions.get(call)?;
        self.sent = self.sent.wrapping_add(1);
        self.asked.insert(self.sent, SentAttempt { call, ticket, to });
        Some((session, self.sent))
    }

    /// See [`CallSite::time_for_attempt`].
    pub(super) fn time_for_attempt(
        &mut self,
        ticket: Ticket,
        timeout: Span,
        is_connecting: impl FnOnce() -> bool,
    ) -> Span {
        self.site.time_for_attempt(ticket, timeout, is_connecting)
    }

    /// The session of a call.
    pub(super) fn session(&self, call: u64) -> Option<u32> {
        self.sessions.get(call).copied()
    }

    /// Forgets a call that has ended, and returns its session.
    pub(super) fn finish(&mut self, call: u64) -> Option<u32> {
        self.sessions.remove(call)
    }

    const fn draws(&mut self) -> SplitMix64 {
        self.drawn += 1;
        self.chances.draws(self.drawn)
    }
}
