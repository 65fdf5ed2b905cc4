//! The recorded results of a load.

use std::collections::BTreeMap;

use partita_host::{CallId, EndpointId, IdempotencyKey, NodeId, RequestSizes};
use partita_kernel::{Arrange, Span, Time, permute};

use super::by_client::OperationsByClient;
use super::plan::Planned;
use super::session::EndedOperation;
use super::{Counted, FoldedGroup, FoldedHistory, History, Operation, ScriptedOperation};

/// The history of a run, and what else is known of its operations.
#[derive(Clone, PartialEq, Eq, Debug, Default)]
pub struct Recording {
    /// What the clients did.
    pub history: History,
    /// For each operation of the history: the targets of its attempts, in order.
    pub contacts: Vec<Vec<NodeId>>,
    /// For each operation of the history: the ids of its attempts, as the trace has them.
    pub calls: Vec<Vec<CallId>>,
    /// For each operation of the history: the client's own number for its session, and how many replicas had to answer and its
    /// sizes, if the operation set those.
    scripted: Vec<(u32, Option<u32>, Option<RequestSizes>)>,
    /// For each operation of the history: the number of its attempts.
    attempts: Vec<u32>,
    /// For each operation of the history: the target that answered it, or else the one that was asked last.
    replicas: Vec<Option<NodeId>>,
    /// For each operation of the history: the idempotency key of its last request.
    keys: Vec<IdempotencyKey>,
    /// Whether `contacts`, `calls` and `scripted` stay empty. No figure and no check needs them.
    pub(super) omits_details: bool,
    /// Whether `keys` stays empty.
    pub(super) omits_keys: bool,
    /// The operations that the history lacks. Only Partita's own commands let a run fold any.
    folded: FoldedHistory,
    by_client: OperationsByClient,
    unstarted: Vec<UnstartedOperation>,
    /// The endpoints of the operations that have one, by client and number.
    endpoints: BTreeMap<(u32, u64), EndpointId>,
}

/// An operation that was due and never started, because its client was down or had no free session.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct UnstartedOperation {
    /// The number of its client.
    pub client: u32,
    /// The operation, as a script has it.
    pub planned: ScriptedOperation,
    /// How long it waited for a session, until its client crashed or the load ended.
    pub waited: Span,
    /// Whether its client crashed while it waited, or was down when it was due.
    pub is_client_down: bool,
}

/// A recording with fewer operations says too little about their rate.
const SAMPLE: usize = 32;

/// The capacity for a full recording of `count` operations at `now`, if the load lasts until `stop`.
///
/// A growing list is copied and briefly needs twice its memory, whereas untouched capacity needs none. So the capacity aims at one
/// and a half times the expected length, and grows towards it by factors of 16, which keeps the last copy short.
fn capacity(count: usize, now: Time, stop: Time) -> usize {
    let count = count as u128;
    let mut capacity = count * u128::from(stop.as_nanos()) / u128::from(now.as_nanos().max(1)) * 3 / 2;
    while capacity > 32 * count {
        capacity /= 16;
    }
    usize::try_from(capacity.max(2 * count)).unwrap_or(usize::MAX)
}

impl Recording {
    /// How many operations have ended.
    pub(super) const fn ended(&self) -> usize {
        self.attempts.len()
    }

    /// If the recording is full, reserves room for the operations expected from `now` until `stop`.
    pub(super) fn make_room(&mut self, now: Time, stop: Time) {
        let count = self.ended();
        if count == self.attempts.capacity() && count >= SAMPLE && stop < Time::MAX {
            let more = capacity(count, now, stop) - count;
            // It is only a forecast: without that much address space, the lists grow as usual.
            let _ = self.history.operations.try_reserve_exact(more);
            let _ = self.attempts.try_reserve_exact(more);
            let _ = self.replicas.try_reserve_exact(more);
            if !self.omits_keys {
                let _ = self.keys.try_reserve_exact(more);
            }
            if !self.omits_details {
                let _ = self.contacts.try_reserve_exact(more);
                let _ = self.calls.try_reserve_exact(more);
                let _ = self.scripted.try_reserve_exact(more);
            }
        }
    }

    /// Notes the endpoint of an operation that is planned, if it has one.
    pub(super) fn note_endpoint(&mut self, client: u32, planned: &Planned) {
        self.endpoints.extend(planned.endpoint.map(|endpoint| ((client, planned.number), endpoint)));
    }

    /// Adds an operation that has ended, in whatever order.
    pub(super) fn add(&mut self, client: u32, ended: EndedOperation) {
        let EndedOperation { planned, session, replaced, invoked, completed, contacts, calls, outcome, .. } = ended;
        let Planned { number, at: intended, request, answers, sizes, .. } = planned;
        self.attempts.push(contacts.len() as u32);
        self.replicas.push(ended.replica);
        if !self.omits_keys {
            self.keys.push(ended.key);
        }
        if !self.omits_details {
            self.scripted.push((session, answers, sizes));
            self.contacts.push(contacts);
            self.calls.push(calls);
        }
        // A temporary id that tells a session from its replacements, until `finish` numbers all sessions.
        let session = u64::from(session) << u32::BITS | u64::from(replaced);
        let operation = Operation { client, number, session, request, intended, invoked, completed, outcome };
        self.history.operations.push(operation);
    }

    /// Puts the operations in order, when all have ended.
    pub(super) fn finish(mut self, clients: Vec<String>, unstarted: Vec<UnstartedOperation>) -> Self {
        let order = self.history.invocation_order();
        let operations = &mut self.history.operations;
        // In place: a long history leaves no room for a second one.
        permute(order, &mut |one, other| {
            operations.swap(one, other);
            self.attempts.swap(one, other);
            self.replicas.swap(one, other);
            if !self.omits_keys {
                self.keys.swap(one, other);
            }
            if !self.omits_details {
                self.contacts.swap(one, other);
                self.calls.swap(one, other);
                self.scripted.swap(one, other);
            }
        });
        // Numbered in the order of their first operations, sessions are unique in the whole history.
        let mut ids = BTreeMap::new();
        for operation in operations {
            let unused = ids.len() as u64;
            operation.session = *ids.entry((operation.client, operation.session)).or_insert(unused);
        }
        self.history.clients = clients;
        self.by_client.extend(&self.history.operations);
        Self { unstarted, ..self }
    }

    /// Appends the recording of clients that ran later. They and their sessions are numbered after the existing ones.
    pub fn append(&mut self, later: Self) {
        let first_client = self.history.append(later.history);
        self.by_client.extend(&self.history.operations);
        self.attempts.extend(later.attempts);
        self.replicas.extend(later.replicas);
        if !self.omits_keys {
            self.keys.extend(later.keys);
        }
        if !self.omits_details {
            self.contacts.extend(later.contacts);
            self.calls.extend(later.calls);
            self.scripted.extend(later.scripted);
        }
        let unstarted =
            later.unstarted.into_iter().map(|it| UnstartedOperation { client: first_client + it.client, ..it });
        self.unstarted.extend(unstarted);
    }

    /// How many operations were meant to start and never did, because no session was free in time. They are not in
    /// the history.
    #[must_use]
    pub fn never_started(&self) -> usize {
        self.unstarted.len()
    }

    /// Returns the operations of a client as a script, which replays to the same history and digest if nothing else changes. Each
    /// operation names its first target, so that removing others does not change it.
    #[must_use]
    pub fn script(&self, client: u32) -> Vec<ScriptedOperation> {
        let started = self.history.operations.iter().zip(&self.scripted).zip(&self.contacts);
        let mut script: Vec<_> = started
            .filter(|((operation, _), _)| operation.client == client)
            .map(|((operation, &(session, answers, sizes)), contacts)| ScriptedOperation {
                number: operation.number,
                session: Some(session),
                at: operation.intended,
                request: operation.request.clone(),
                answers,
                asks: contacts.first().copied(),
                sizes,
            })
            .chain(self.unstarted.iter().filter(|it| it.client == client).map(|it| it.planned.clone()))
            .collect();
        script.arrange_by_key(|operation| (operation.at, operation.number));
        script
    }
}

#[doc(hidden)]
impl Recording {
    /// Returns the endpoint of the operation of a client with this number.
    pub fn endpoint(&self, client: u32, number: u64) -> Option<EndpointId> {
        self.endpoints.get(&(client, number)).copied()
    }

    /// Returns the operations of a client in the order of the history, each with its index.
    pub fn operations_of(&self, client: u32) -> impl Iterator<Item = (usize, &Operation)> + Clone {
        self.by_client.of(client).map(|index| (index, &self.history.operations[index]))
    }

    /// Returns the operations that the history lacks.
    pub const fn folded(&self) -> &FoldedHistory {
        &self.folded
    }

    /// Returns the folded operations of a client.
    pub fn folded_of(&self, client: u32) -> impl Iterator<Item = &FoldedGroup> + Clone {
        self.folded.groups.iter().filter(move |group| group.example.client == client)
    }

    /// Returns all operations of a client, whether they are folded or not.
    pub fn counted_of(&self, client: u32) -> impl Iterator<Item = Counted<'_>> + Clone {
        let kept = self.operations_of(client).map(|(_, operation)| Counted::One(operation));
        kept.chain(self.folded_of(client).map(Counted::Group))
    }

    /// Returns the folded operations, for the caller that adds to them.
    pub const fn folded_mut(&mut self) -> &mut FoldedHistory {
        &mut self.folded
    }

    /// Removes the operations that were added to the folded ones. The recording is unfinished, and has neither details nor keys.
    pub fn remove_folded(&mut self, is_folded: &[bool]) {
        assert!(self.omits_details && self.omits_keys && is_folded.len() == self.ended());

        let examples = self.folded.groups.iter().map(|group| (group.example.client, group.example.number));
        let endpoints_of_examples: Vec<_> = examples.filter_map(|id| Some((id, *self.endpoints.get(&id)?))).collect();

        let operations = &mut self.history.operations;
        let mut kept = 0;
        for (index, &is_folded) in is_folded.iter().enumerate() {
            if is_folded {
                self.endpoints.remove(&(operations[index].client, operations[index].number));
            } else {
                operations.swap(kept, index);
                self.attempts.swap(kept, index);
                self.replicas.swap(kept, index);
                kept += 1;
            }
        }

        operations.truncate(kept);
        self.attempts.truncate(kept);
        self.replicas.truncate(kept);
        self.endpoints.extend(endpoints_of_examples);
    }

    /// Returns the target that answered an operation of the history, or else the one that was asked last.
    pub fn replica_of(&self, operation: usize) -> Option<NodeId> {
        self.replicas.get(operation).copied().flatten()
    }

    /// Returns the number of attempts of each operation of the history.
    pub fn attempts(&self) -> &[u32] {
        &self.attempts
    }

    /// Returns the idempotency key of an operation of the history.
    pub fn idempotency_key(&self, operation: usize) -> Option<IdempotencyKey> {
        self.keys.get(operation).copied()
    }

    /// Returns the operations that [never started](Self::never_started).
    pub fn unstarted(&self) -> &[UnstartedOperation] {
        &self.unstarted
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_steady_load_is_copied_only_while_it_is_short() {
        for all in [1_000, 4_097, 65_537, 434_000, 10_000_000] {
            let time = |operations: usize| Time::from_nanos(operations as u64 * 1_000);
            let (mut room, mut copied) = (SAMPLE, 0);
            while room < all {
                copied += room;
                room = capacity(room, time(room), time(all));
            }
            assert!(copied < all / 7 && room <= all * 3 / 2, "{all}: {copied} copied, room for {room}");
        }
        assert!(capacity(1_000, Time::ZERO, Time::MAX) <= 32_000, "a burst at the start");
    }
}
