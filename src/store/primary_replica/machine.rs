//! The state machine: registers, append logs, sets and counters. Every node applies the same entries in the same order.

use std::collections::BTreeMap;

use partita_host::{IdempotencyKey, Key, NotDone, Reply, Value, View};

use super::PrimaryReplica;
use super::entry::{LoggedWrite, WalContent, WalEntry};
use crate::fences::Fences;
use crate::object_change::{KeyLedger, ObjectAction, ObjectChange};
use crate::raft::{SessionLookup, Sessions};
use crate::tombstones::{Tombstones, has_element};
use crate::topic::state::TopicState;

#[derive(Clone, Debug, Default)]
pub(super) struct Tables {
    /// The index of the last applied entry.
    pub(super) applied: u64,
    /// The value of each object, with the index of its last change.
    objects: BTreeMap<Key, (u64, Value)>,
    ledger: KeyLedger,
    pub(super) fences: Fences,
    /// The replies by idempotency key, with `deduplicate`.
    sessions: Option<Sessions>,
    /// The change feed, if a consumer group follows it.
    pub(super) feed: Option<Box<TopicState>>,
    /// The number of changes in the feed for each idempotency key.
    published: BTreeMap<IdempotencyKey, u64>,
}

impl Tables {
    /// Returns the state before the first entry.
    pub(super) fn new(settings: &PrimaryReplica) -> Self {
        let mut ledger = KeyLedger::default();
        if !settings.keeps_tombstones {
            ledger.tombstones = Tombstones::switched_off();
        }
        let sessions = settings.deduplicate.then(|| Sessions::new(u32::MAX));
        Self { ledger, sessions, ..Self::default() }
    }

    pub(super) fn len(&self) -> u64 {
        self.objects.len() as u64
    }

    pub(super) fn read(&self, key: Key) -> Value {
        self.objects.get(&key).map_or(Value::Nil, |(_, value)| value.clone())
    }

    /// Applies the next entry, and returns the reply to its request.
    pub(super) fn apply(&mut self, entry: &WalEntry) -> Reply {
        self.applied += 1;
        if let Some((key, token)) = entry.fence() {
            self.fences.raise(key, token);
        }
        match (&entry.content, &mut self.feed) {
            (WalContent::Write(write), _) => return self.apply_write(write),
            (WalContent::FencedRead(key, _), _) => return Reply::Ok(self.read(*key)),
            (WalContent::Feed(step), Some(feed)) => return feed.apply((self.applied, 0, step), &mut |_| {}),
            (WalContent::Promotion(_), Some(feed)) => feed.begin_epoch(entry.epoch),
            (_, None) => {}
        }
        Reply::Ok(Value::Nil)
    }

    /// Applies a write, and adds it to the change feed if it has had an effect. Compensations do not appear in the feed.
    fn apply_write(&mut self, write: &LoggedWrite) -> Reply {
        let reply = self.decide(write);
        if let Some(feed) = &mut self.feed
            && self.objects.get(&write.change.key).is_some_and(|&(version, _)| version == self.applied)
            && write.change.action.compensates().is_none()
        {
            let earlier = write.idempotency.map_or(0, |key| {
                let count = self.published.entry(key).or_default();
                std::mem::replace(count, *count + 1)
            });
            if let Some(message) = write.message(earlier) {
                feed.apply((self.applied, 0, &message), &mut |_| {});
            }
        }
        reply
    }

    fn decide(&mut self, write: &LoggedWrite) -> Reply {
        match write.idempotency {
            // A compensation is idempotent, so it needs no session.
            _ if write.change.action.compensates().is_some() => self.compensate(write),
            Some(key) if self.ledger.tombstones.contains(key) => Reply::NotDone(NotDone::Compensated),
            Some(key) => self.write_once(&write.change, key),
            None => self.write(&write.change),
        }
    }

    fn write_once(&mut self, change: &ObjectChange, key: IdempotencyKey) -> Reply {
        match self.sessions.as_ref().map_or(SessionLookup::New, |sessions| sessions.recognise(key)) {
            SessionLookup::Applied(reply) => reply,
            SessionLookup::Over => Reply::Unknown("the session went on to a later operation".to_owned()),
            SessionLookup::New => {
                let reply = self.write(change);
                if let Some(sessions) = &mut self.sessions {
                    sessions.remember(key, self.applied, reply.clone());
                }
                reply
            }
        }
    }

    fn write(&mut self, ObjectChange { key, action }: &ObjectChange) -> Reply {
        let held = self.objects.get(key).map_or(&Value::Nil, |(_, value)| value);
        if matches!(action, ObjectAction::Set { expected: Some(expected), .. } if expected != held) {
            return Reply::No(held.clone());
        }
        if !action.fits(held) {
            return Reply::NotDone(NotDone::Unsupported);
        }
        let (version, held) = self.objects.entry(*key).or_default();
        *version = self.applied;
        self.ledger.apply(action);
        action.clone().apply(held);
        Reply::Ok(Value::Nil)
    }

    fn compensate(&mut self, write: &LoggedWrite) -> Reply {
        let mut change = write.change.clone();
        let is_applied = match &mut change.action {
            ObjectAction::Subtract(sum, of) => {
                let added = self.ledger.added(*of);
                *sum = added.unwrap_or(0);
                added.is_some()
            }
            ObjectAction::Remove(element, _) => {
                self.objects.get(&change.key).is_some_and(|(_, held)| has_element(held, *element))
            }
            _ => false,
        };
        if write.unless_applied && is_applied { Reply::No(Value::Nil) } else { self.write(&change) }
    }

    pub(super) fn observe(&self, view: &mut View) {
        view.entries.extend(self.objects.iter().map(|(key, (version, value))| (*key, *version, value.clone())));
        view.applied(self.applied);
        if !view.is_for_checks {
            self.fences.in_brief().into_iter().for_each(|fences| view.fact("fences", fences));
        }
        self.feed.iter().for_each(|feed| feed.observe(view));
    }
}
