//! The state machine: registers, sets, append logs and client sessions. Every replica applies the same entries in the same order.

use std::collections::BTreeMap;

use crate::fences::Fences;
use crate::log::{RecordReader, put_number, put_value};
use crate::tombstones::{Tombstones, has_element, remove_element};
use crate::topic::state::{TopicEvent, TopicState};
use partita_host::{IdempotencyKey, Key, NotDone, Reply, Value, View};

use super::Cx;
use super::entry::{Entry, Position, RaftCommand, RaftOperation};
use super::lock::LockTable;
use super::queue::QueueState;
use super::sessions::{SessionLookup, Sessions};

/// The state after applying all entries up to an index.
#[derive(Clone, PartialEq, Eq, Debug, Default)]
pub(super) struct StateMachine {
    /// The index of the last entry that was applied.
    applied: u64,
    /// The value of each object, with the index of its last change.
    objects: BTreeMap<Key, (u64, Value)>,
    /// The sessions for deduplication; `None` if it is off.
    sessions: Option<Sessions>,
    /// The messages, if this is a queue.
    queue: Option<QueueState>,
    /// The locks that are held, if this is a lock service.
    pub(super) locks: Option<Box<LockTable>>,
    pub(super) topic: Option<Box<TopicState>>,
    pub(super) tombstones: Tombstones,
    fences: Fences,
}

impl StateMachine {
    /// Returns the state before the first entry. It deduplicates the operations of up to `sessions` sessions; `None` turns that
    /// off.
    pub(super) fn new(sessions: Option<u32>) -> Self {
        Self { sessions: sessions.map(Sessions::new), ..Self::default() }
    }

    /// Turns the state machine into a queue.
    pub(super) fn with_queue(self, queue: QueueState) -> Self {
        Self { queue: Some(queue), ..self }
    }

    pub(super) const fn queue(&self) -> Option<&QueueState> {
        self.queue.as_ref()
    }

    /// Whether it holds objects, and neither messages nor locks.
    pub(super) const fn is_store(&self) -> bool {
        self.queue.is_none() && self.topic.is_none() && self.locks.is_none()
    }

    /// How many objects, locks and messages it holds.
    pub(super) fn len(&self) -> u64 {
        (self.objects.len()
            + self.locks.as_ref().map_or(0, |locks| locks.len())
            + self.queue.as_ref().map_or(0, QueueState::len)
            + self.topic.as_deref().map_or(0, TopicState::len)) as u64
    }

    pub(super) const fn applied(&self) -> u64 {
        self.applied
    }

    /// Returns the value of an object.
    pub(super) fn read(&self, key: Key) -> Value {
        self.objects.get(&key).map_or(Value::Nil, |(_, value)| value.clone())
    }

    /// Applies the next entry, and returns the reply to its request. A read is skipped unless a request waits for it here
    /// (`is_asked`).
    pub(super) fn apply(&mut self, entry: &Entry, (is_asked, leads): (bool, bool), cx: &mut Cx<'_>) -> Reply {
        self.applied += 1;
        match &entry.command {
            RaftCommand::NoOp | RaftCommand::Configure(_) => Reply::Ok(Value::Nil),
            RaftCommand::Queue(at, step) => match &mut self.queue {
                Some(queue) => queue.apply(self.applied, (*at, step), (is_asked, leads), cx),
                None => Reply::NotDone(NotDone::Unsupported),
            },
            RaftCommand::Topic(at, step) => match &mut self.topic {
                Some(topic) => topic.apply((self.applied, *at, step), &mut |event| match event {
                    TopicEvent::Reached(path) => cx.reached(path),
                    TopicEvent::Message(index, event) if leads => drop(cx.track_message(index, event)),
                    TopicEvent::Message(..) => {}
                }),
                None => Reply::NotDone(NotDone::Unsupported),
            },
            RaftCommand::Apply(RaftOperation::Read(key), _) if is_asked => Reply::Ok(self.read(*key)),
            RaftCommand::Apply(RaftOperation::Read(_), _) => Reply::Ok(Value::Nil),
            // A compensation is idempotent, so it needs no session.
            RaftCommand::Apply(operation @ RaftOperation::Undo { .. }, _) => self.operate(operation),
            RaftCommand::Apply(_, Some(key)) | RaftCommand::Fenced(.., Some(key))
                if self.tombstones.contains(*key) =>
            {
                Reply::NotDone(NotDone::Compensated)
            }
            RaftCommand::Fenced(token, RaftOperation::Read(key), _) => match self.fences.raise(*key, *token) {
                true if is_asked => Reply::Ok(self.read(*key)),
                true => Reply::Ok(Value::Nil),
                false => Reply::NotDone(NotDone::Fenced),
            },
            RaftCommand::Apply(operation, key) => self.once(*key, |machine| machine.operate(operation), cx),
            RaftCommand::Fenced(token, operation, key) => {
                let fenced = |machine: &mut Self| match machine.fences.raise(operation.key(), *token) {
                    true => machine.operate(operation),
                    false => Reply::NotDone(NotDone::Fenced),
                };
                self.once(*key, fenced, cx)
            }
            RaftCommand::Lock(step, key) => {
                let at = Position { term: entry.term, index: self.applied };
                let change = |machine: &mut Self| {
                    machine.locks.as_mut().map_or(Reply::NotDone(NotDone::Unsupported), |locks| locks.apply(at, step))
                };
                self.once(*key, change, cx)
            }
        }
    }

    /// Makes a change, unless one with this idempotency key was made before.
    fn once(
        &mut self,
        key: Option<IdempotencyKey>,
        change: impl FnOnce(&mut Self) -> Reply,
        cx: &mut Cx<'_>,
    ) -> Reply {
        let (Some(sessions), Some(key)) = (&self.sessions, key) else { return change(self) };
        match sessions.recognise(key) {
            SessionLookup::Applied(reply) => {
                cx.reached("an operation that came again was not applied again");
                return reply;
            }
            SessionLookup::Over => return Reply::Unknown("the session went on to a later operation".to_owned()),
            SessionLookup::New => {}
        }
        let reply = change(self);
        // Do not remember a fenced operation, because it may be retried with a newer token.
        if let Some(sessions) = &mut self.sessions
            && reply != Reply::NotDone(NotDone::Fenced)
            && sessions.remember(key, self.applied, reply.clone())
        {
            cx.reached("a session was forgotten");
        }
        reply
    }

    fn operate(&mut self, operation: &RaftOperation) -> Reply {
        let (version, held) = self.objects.entry(operation.key()).or_default();
        match operation {
            RaftOperation::Read(_) => return Reply::Ok(held.clone()),
            &RaftOperation::Undo { element, of, unless_applied, .. } => {
                if unless_applied && has_element(held, element) {
                    return Reply::No(Value::Nil);
                }
                remove_element(held, element);
                self.tombstones.add(of);
            }
            RaftOperation::Write(_, value) => value.clone_into(held),
            RaftOperation::CompareAndSet { expected, new, .. } => {
                if held != expected {
                    return Reply::No(held.clone());
                }
                new.clone_into(held);
            }
            RaftOperation::Append(_, element) => match held {
                Value::Nil => *held = Value::List(vec![*element]),
                Value::List(elements) => elements.push(*element),
                _ => return Reply::NotDone(NotDone::Unsupported),
            },
            RaftOperation::Insert(_, element) => match held {
                Value::Nil => *held = Value::List(vec![*element]),
                Value::List(elements) => {
                    if let Err(place) = elements.binary_search(element) {
                        elements.insert(place, *element);
                    }
                }
                _ => return Reply::NotDone(NotDone::Unsupported),
            },
        }
        *version = self.applied;
        Reply::Ok(Value::Nil)
    }

    pub(super) fn observe(&self, view: &mut View) {
        if let Some(queue) = &self.queue {
            queue.observe(view);
        }
        self.locks.iter().for_each(|locks| locks.observe(view));
        if !view.is_for_checks {
            self.fences.in_brief().into_iter().for_each(|fences| view.fact("fences", fences));
        }
        if let Some(topic) = &self.topic {
            view.hides_objects();
            topic.observe(view);
        }
        view.entries.reserve(self.objects.len());
        for (key, (version, value)) in &self.objects {
            view.entry(*key, *version, value.clone());
        }
        view.applied(self.applied);
    }

    pub(super) fn encode(&self, bytes: &mut Vec<u8>) {
        put_number(self.applied, bytes);
        put_number(self.objects.len() as u64, bytes);
        for (key, (version, value)) in &self.objects {
            put_number(key.0, bytes);
            put_number(*version, bytes);
            put_value(value, bytes);
        }
        if let Some(sessions) = &self.sessions {
            sessions.encode(bytes);
        }
        if let Some(queue) = &self.queue {
            queue.encode(bytes);
        }
        self.locks.iter().for_each(|locks| locks.encode(bytes));
        if let Some(topic) = &self.topic {
            topic.encode(bytes);
        }
        self.tombstones.encode(bytes);
        self.fences.encode(bytes);
    }

    /// Decodes the state that a replica with the same settings has encoded.
    pub(super) fn decode(&self, sessions: Option<u32>, fields: &mut RecordReader<'_>) -> Option<Self> {
        let mut machine = Self::new(sessions);
        machine.applied = fields.number()?;
        for _ in 0..fields.number()? {
            let (key, version) = (Key(fields.number()?), fields.number()?);
            machine.objects.insert(key, (version, fields.value()?));
        }
        if let Some(limit) = sessions {
            machine.sessions = Some(Sessions::decode(limit, fields)?);
        }
        if let Some(queue) = &self.queue {
            machine.queue = Some(queue.decode(fields)?);
        }
        if let Some(locks) = &self.locks {
            machine.locks = Some(Box::new(locks.decode(fields)?));
        }
        if let Some(topic) = &self.topic {
            machine.topic = Some(Box::new(topic.decode(fields)?));
        }
        machine.tombstones = self.tombstones.decode(fields);
        machine.fences = Fences::decode(fields);
        Some(machine)
    }
}
