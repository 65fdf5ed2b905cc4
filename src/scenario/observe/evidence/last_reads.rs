//! The reads that stand in for the final state of an object whose replicas are all down.
//!
//! A read that misses an acknowledged write shows a loss only if it cannot be stale. So it counts only if the store answered it, the
//! store's reads are fresh, and no acknowledged write of the object was still on its way to the store.

use std::collections::{BTreeMap, BTreeSet};

use partita_host::{Key, Request};
use partita_kernel::{Gather, Time, stable_hash};
use partita_load::{History, Operation, Outcome};
use partita_store::Promise;

use crate::observe::evidence::ServiceEvidence;
use crate::observe::evidence::stores::{StoreEvidence, is_acknowledged_write};
use crate::observe::hops;

impl ServiceEvidence<'_> {
    /// As [`Self::stores`], but the answers about objects without a live replica have an unknown outcome if they may be stale.
    pub(crate) fn stores_for_losses(&self) -> Vec<StoreEvidence<'_>> {
        let (mut stores, holder) = (self.stores(), self.scope.holder);
        if !self.has_dead_replica(holder) {
            return stores;
        }
        let (promises_fresh_reads, unreplicated) = (self.promises_fresh_reads(), self.unreplicated_keys());
        // A trace keeps the calls of further runs, but must not change their results.
        let is_behind = holder != self.service && self.scenario.keeps_calls(false);
        let at_store = is_behind.then(|| (StoreAnswers::of(self), WritesInTransit::of(self)));
        let is_current = |read: &Operation| {
            let agrees =
                |(answers, writes): &(StoreAnswers, WritesInTransit)| answers.contain(read) && !writes.overlap(read);
            let is_fresh = promises_fresh_reads || read.request.key().is_some_and(|key| unreplicated.contains(&key));
            is_fresh && at_store.as_ref().is_none_or(agrees)
        };
        for StoreEvidence { history, replicas, .. } in &mut stores {
            let Some(replicas) = replicas else { continue };
            for index in 0..history.operations.len() {
                let read = &history.operations[index];
                if answer(read).is_some_and(|(key, _)| !replicas.shows(key)) && !is_current(read) {
                    history.to_mut().operations[index].outcome = Outcome::Info("it may be stale".to_owned());
                }
            }
        }
        stores
    }

    pub(crate) fn has_dead_replica(&self, service: usize) -> bool {
        self.simulation.replicas(&self.scenario.services[service].name).any(|node| !self.simulation.is_up(node))
    }

    /// Whether the store answers a read with every acknowledged write that it has not lost.
    fn promises_fresh_reads(&self) -> bool {
        let (scenario, holder) = (self.scenario, self.scope.holder);
        let store = &scenario.services[holder];
        let is_fresh = |promise: &Promise| matches!(promise, Promise::Linearizable | Promise::Fresh);
        let has_own_quorums = store.what.declaration().has_quorums()
            && scenario.clients.iter().any(|client| client.written.has_own_quorums());
        !has_own_quorums
            && !scenario.has_reads_at_replicas(holder)
            && store.versions().all(|what| what.promises().iter().any(is_fresh))
    }

    /// Returns the keys of the objects that have a single copy, which cannot lag behind. In a quorum, a stand-in may answer for it.
    fn unreplicated_keys(&self) -> BTreeSet<Key> {
        let store = &self.scenario.services[self.scope.holder];
        if store.what.declaration().has_quorums() {
            return BTreeSet::new();
        }
        let keys: BTreeSet<_> = self.history().operations.iter().filter_map(|it| it.request.key()).gather();
        let (keys, replicas): (Vec<_>, Vec<_>) =
            (keys.into_iter().collect(), self.simulation.replicas(&store.name).collect());
        let holders = store.what.holders(&keys, &replicas);
        keys.into_iter().zip(holders).filter(|(_, holders)| holders.len() == 1).map(|(key, _)| key).gather()
    }
}

/// Returns the key and the hash of the value that an operation found: a read, or a compare-and-set that found another value.
fn answer(operation: &Operation) -> Option<(Key, u64)> {
    let value = match &operation.outcome {
        Outcome::Ok(value) if operation.request.is_read() => value,
        Outcome::No(value) => value,
        _ => return None,
    };
    Some((operation.request.key()?, stable_hash(value)))
}

/// For each [`answer`] that a store gave to other services, the times at which they asked.
struct StoreAnswers(BTreeMap<(Key, u64), BTreeSet<Time>>);

impl StoreAnswers {
    fn of(service: &ServiceEvidence<'_>) -> Self {
        let History { operations, .. } =
            hops::history(service.scenario, service.scope.holder, service.simulation, |_, _| true);
        let mut answers = BTreeMap::<_, BTreeSet<Time>>::new();
        for (answer, asked) in operations.iter().filter_map(|it| Some((answer(it)?, it.invoked))) {
            answers.entry(answer).or_default().insert(asked);
        }
        Self(answers)
    }

    /// Whether the store gave the answer of a read while the read ran. If not, a cache or a fallback gave it.
    fn contain(&self, read: &Operation) -> bool {
        let times = answer(read).and_then(|answer| self.0.get(&answer));
        times.and_then(|times| times.range(read.invoked..).next()).is_some_and(|&asked| asked <= read.completed)
    }
}

/// The periods between the acknowledgement of a write to its client and its acknowledgement by the store. For each object, they are
/// sorted by their start, and each end is the latest one so far.
struct WritesInTransit(BTreeMap<Key, Vec<(Time, Time)>>);

impl WritesInTransit {
    fn of(service: &ServiceEvidence<'_>) -> Self {
        let mut acknowledged = BTreeMap::<u64, (&Request, Vec<Time>)>::new();
        for write in service.history().operations.iter().filter(|it| is_acknowledged_write(it)) {
            let (_, times) = acknowledged.entry(stable_hash(&write.request)).or_insert((&write.request, Vec::new()));
            times.push(write.completed);
        }
        let mut writes = BTreeMap::<Key, Vec<(Time, Arrival)>>::new();
        for (request, mut starts) in acknowledged.into_values() {
            let Some(key) = request.key() else { continue };
            let deliveries = service.deliveries().of(request).iter();
            let to_store = deliveries.filter(|it| it.to == service.scope.holder && it.may_count());
            // A delivery with an unknown outcome may take effect at any time.
            let mut ends: Vec<_> = to_store.map(|it| it.acknowledged_at().unwrap_or(Time::MAX)).collect();
            // Equal requests cannot be told apart, so they are paired in the order of time.
            starts.sort_unstable();
            ends.sort_unstable();
            let undelivered =
                if matches!(request, Request::Write { .. }) { Arrival::Replaceable } else { Arrival::Never };
            let arrivals = ends.into_iter().map(Arrival::At).chain(std::iter::repeat(undelivered));
            writes.entry(key).or_default().extend(starts.into_iter().zip(arrivals));
        }
        Self(writes.into_iter().map(|(key, writes)| (key, periods(writes))).collect())
    }

    /// Whether a write of the read's object was in transit when the read began.
    fn overlap(&self, read: &Operation) -> bool {
        let periods = read.request.key().and_then(|key| self.0.get(&key)).map_or(&[][..], Vec::as_slice);
        let begun = &periods[..periods.partition_point(|&(start, _)| start <= read.invoked)];
        begun.last().is_some_and(|&(_, end)| read.invoked < end)
    }
}

/// When an acknowledged write reached the store.
#[derive(Clone, Copy)]
enum Arrival {
    At(Time),
    /// It was never delivered, but a write-behind cache may send a later write of the register in its place.
    Replaceable,
    Never,
}

/// Returns the periods of [`WritesInTransit`] for one object. A write that neither arrives nor is replaced has none: it is late or lost.
fn periods(mut writes: Vec<(Time, Arrival)>) -> Vec<(Time, Time)> {
    writes.sort_by_key(|&(start, _)| start);
    let (mut periods, mut next_arrival) = (Vec::new(), None);
    for (start, arrival) in writes.into_iter().rev() {
        let end = match arrival {
            Arrival::At(at) => Some(at),
            Arrival::Replaceable => next_arrival,
            Arrival::Never => None,
        };
        periods.extend(end.map(|end| (start, end)));
        next_arrival = Some(end.unwrap_or(Time::MAX));
    }
    periods.reverse();
    let mut latest = Time::ZERO;
    for (_, end) in &mut periods {
        latest = latest.max(*end);
        *end = latest;
    }
    periods
}
