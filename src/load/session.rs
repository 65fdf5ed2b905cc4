//! The sessions of a client, and the operations that they run.

use std::collections::{BTreeMap, VecDeque};

use partita_call::{Driver, with_element};
use partita_host::{CallId, CausalContext, IdempotencyKey, NodeId, Request, SpanId, Value};
use partita_kernel::{Table, Time};

use super::Outcome;
use super::plan::Planned;

/// The sessions of one client by their numbers, which a script may choose freely.
#[derive(Clone, Debug, Default)]
pub(super) struct ClientSessions {
    /// The index of each number in `all`.
    indices: Table<u32, usize>,
    all: Vec<(u32, Session)>,
    highest: Option<u32>,
}

impl ClientSessions {
    pub(super) const fn len(&self) -> usize {
        self.all.len()
    }

    /// The number after the highest one in use, if there is one.
    pub(super) fn unused(&self) -> Option<u32> {
        self.highest.map_or(Some(0), |highest| highest.checked_add(1))
    }

    pub(super) fn get(&self, place: u32) -> Option<&Session> {
        Some(&self.all[*self.indices.get(place)?].1)
    }

    pub(super) fn get_mut(&mut self, place: u32) -> Option<&mut Session> {
        Some(&mut self.all[*self.indices.get(place)?].1)
    }

    pub(super) fn get_or_open(&mut self, place: u32, open: impl FnOnce() -> Session) -> &mut Session {
        let index = self.indices.get(place).copied().unwrap_or_else(|| {
            self.indices.insert(place, self.all.len());
            self.highest = self.highest.max(Some(place));
            self.all.push((place, open()));
            self.all.len() - 1
        });
        &mut self.all[index].1
    }

    /// The sessions in the order of their numbers.
    pub(super) fn iter(&self) -> impl Iterator<Item = &Session> {
        self.indices.sorted().into_iter().map(|(_, &index)| &self.all[index].1)
    }

    /// For each session in any order: the key of the operation that it runs.
    pub(super) fn keys(&self) -> impl Iterator<Item = Option<IdempotencyKey>> {
        self.all.iter().map(|(_, session)| session.running.is_some().then(|| session.key()))
    }

    /// The sessions in the order of their numbers, each with its number.
    pub(super) fn iter_mut(&mut self) -> impl Iterator<Item = (u32, &mut Session)> {
        let mut all: Vec<_> = self.all.iter_mut().map(|(place, session)| (*place, session)).collect();
        all.sort_unstable_by_key(|&(place, _)| place);
        all.into_iter()
    }
}

/// One of a client's sessions: it runs one operation at a time, over a connection of its own.
#[derive(Clone, Debug)]
pub(super) struct Session {
    pub(super) driver: Driver,
    /// The shard that `driver` is connected to; 0 without shards.
    pub(super) shard: usize,
    /// Its connections to the other shards that it has used.
    pub(super) other_drivers: BTreeMap<usize, Driver>,
    /// Its number, unique in the run.
    pub(super) id: u64,
    /// How many operations it began.
    pub(super) began: u64,
    /// How often it was replaced after an unknown outcome.
    pub(super) replaced: u32,
    pub(super) running: Option<RunningOperation>,
    /// Whether no replica was ready when its last attempt ended.
    pub(super) found_none_ready: bool,
    /// Operations that wait for this session.
    pub(super) waiting: VecDeque<Planned>,
}

/// An operation under way.
#[derive(Clone, Debug)]
pub(super) struct RunningOperation {
    pub(super) planned: Planned,
    pub(super) invoked: Time,
    /// The targets of its attempts, in order.
    pub(super) contacts: Vec<NodeId>,
    /// The target that has answered or was asked last. With a hedge, that need not be its last contact.
    pub(super) replica: Option<NodeId>,
    /// The ids of its attempts.
    pub(super) calls: Vec<CallId>,
    pub(super) step: OperationStep,
    pub(super) span: SpanId,
}

/// The current step of an operation. An insert by the client has two steps, and every other operation has one.
#[derive(Clone, Debug)]
pub(super) struct OperationStep {
    pub(super) request: Request,
    pub(super) began: Time,
    /// The causal context that it sends; `None`: the client's latest one for the object.
    pub(super) seen: Option<CausalContext>,
}

impl RunningOperation {
    /// Whether this step only reads what the next one is to write.
    pub(super) fn is_preparing(&self) -> bool {
        self.step.request.is_read() && !self.planned.request.is_read()
    }

    /// Returns the write that follows when the first step of an insert by the client has read `found`.
    pub(super) fn next_step(&self, found: &Value) -> Option<Request> {
        match &self.planned.request {
            Request::Insert { key, element } if self.is_preparing() => {
                Some(Request::Write { key: *key, value: with_element(found, *element) })
            }
            _ => None,
        }
    }
}

/// An operation that is over.
#[derive(Clone, Debug)]
pub(super) struct EndedOperation {
    pub(super) planned: Planned,
    pub(super) session: u32,
    /// How often the session had been replaced before.
    pub(super) replaced: u32,
    pub(super) invoked: Time,
    pub(super) completed: Time,
    /// The idempotency key of its last request.
    pub(super) key: IdempotencyKey,
    pub(super) contacts: Vec<NodeId>,
    pub(super) replica: Option<NodeId>,
    pub(super) calls: Vec<CallId>,
    pub(super) outcome: Outcome,
    pub(super) span: SpanId,
}

impl Session {
    pub(super) fn new(id: u64, driver: Driver) -> Self {
        Self {
            driver,
            shard: 0,
            other_drivers: BTreeMap::new(),
            id,
            began: 0,
            replaced: 0,
            running: None,
            found_none_ready: false,
            waiting: VecDeque::new(),
        }
    }

    /// Returns the idempotency key of its last request.
    pub(super) const fn key(&self) -> IdempotencyKey {
        IdempotencyKey { session: self.id, number: self.began }
    }

    /// Ends the running operation. After an unknown outcome, a new session replaces this one.
    pub(super) fn end(&mut self, place: u32, outcome: Outcome, now: Time) -> Option<EndedOperation> {
        let RunningOperation { planned, invoked, contacts, replica, calls, span, .. } = self.running.take()?;
        let replaced = self.replaced;
        self.replaced += u32::from(matches!(outcome, Outcome::Info(_)));
        Some(EndedOperation {
            planned,
            session: place,
            replaced,
            invoked,
            completed: now,
            key: self.key(),
            contacts,
            replica,
            calls,
            outcome,
            span,
        })
    }
}
