//! The final state of the stores behind a service, and the acknowledged writes that each store lacks.

use crate::model::scenario::Scenario;
use crate::observe::evidence::ServiceEvidence;
use crate::observe::evidence::deliveries::Deliveries;
use crate::observe::evidence::missing::MissingWrites;
use partita_check::{LiveReplicas, lost_writes_describing};
use partita_host::{DiscardedWrite, Request, Simulation};
use partita_kernel::{Gather, stable_hash};
use partita_load::{History, Operation, Outcome};
use std::borrow::Cow;
use std::collections::{BTreeMap, BTreeSet};

/// The history of a service as it concerns one store, and the final state of that store.
pub(crate) struct StoreEvidence<'e> {
    /// The index of the store, or `None` for the writes that no particular store had to receive. Such writes are searched for
    /// in all stores.
    pub(crate) store: Option<usize>,
    /// The service's operations, at their original indices. Operations that say nothing about this store have an unknown
    /// outcome.
    pub(crate) history: Cow<'e, History>,
    /// The store's live replicas, or `None` if they do not expose their objects.
    pub(crate) replicas: Option<Cow<'e, LiveReplicas>>,
    /// Whether identical requests took different routes, so that it is unknown which of them had to reach the store.
    pub(crate) is_ambiguous: bool,
}

/// Returns the stores that a write has to reach, whichever of these services takes it.
pub(super) fn required_by_all(required: &[BTreeSet<usize>], services: &[usize]) -> BTreeSet<usize> {
    services.iter().map(|&it| required[it].clone()).reduce(|one, other| &one & &other).unwrap_or_default()
}

pub(crate) fn is_acknowledged_write(operation: &Operation) -> bool {
    !operation.request.is_read() && matches!(operation.outcome, Outcome::Ok(_))
}

/// Returns a copy of the history in which the answered operations that match `is_left_out` have an unknown outcome.
fn without_answers(history: &History, is_left_out: impl Fn(&Operation) -> bool) -> History {
    let mut history = history.clone();
    for operation in history.operations.iter_mut().filter(|it| it.outcome.is_answered() && is_left_out(it)) {
        operation.outcome = Outcome::Info("it was not due at this store".to_owned());
    }
    history
}

/// Returns the hashes of the requests that live nodes upstream of `store` (of any store, if `None`) have acknowledged but not
/// yet forwarded.
pub(super) fn captured(scenario: &Scenario, simulation: &Simulation, store: Option<usize>) -> BTreeSet<u64> {
    let routes = &scenario.routes;
    let leads_there = |place| !routes.is_store(place) && store.is_none_or(|to| routes.stores(place).contains(&to));
    let in_front = (0..scenario.services.len()).filter(|&place| leads_there(place));
    let groups: BTreeSet<_> = in_front.clone().filter_map(|place| scenario.subscription(place)).gather();
    let holders: BTreeSet<_> = in_front.chain(groups.iter().map(|&(source, _)| source)).gather();
    let requests = holders.into_iter().flat_map(|place| captured_at(scenario, simulation, place, &groups));
    requests.map(|request| stable_hash(&request)).gather()
}

/// Returns the requests that the live replicas of a service have not yet forwarded. A consumer group's backlog counts only if
/// `groups` lists the group with its source.
pub(crate) fn captured_at(
    scenario: &Scenario,
    simulation: &Simulation,
    service: usize,
    groups: &BTreeSet<(usize, &str)>,
) -> Vec<Request> {
    let live = simulation.replicas(&scenario.services[service].name).filter(|&node| simulation.is_up(node));
    let all = live.flat_map(|node| simulation.inspect(node).into_captured());
    let meant = all.filter(|(group, _)| group.as_deref().is_none_or(|group| groups.contains(&(service, group))));
    meant.map(|(_, request)| request).collect()
}

impl StoreEvidence<'_> {
    /// Returns the writes that the store lacks, and all writes for which there is evidence.
    fn lost(&self, history: &History, service: &ServiceEvidence<'_>) -> (BTreeSet<usize>, Vec<usize>) {
        let none = LiveReplicas::default();
        let answer = lost_writes_describing(history, self.replicas.as_deref().unwrap_or(&none), &|_| false);
        let absent = answer.found.into_iter().map(|lost| lost.write);
        (absent.chain(service.discarded_writes(history, self.store)).gather(), answer.examined)
    }
}

impl<'a> ServiceEvidence<'a> {
    /// Returns the evidence for each store that had to receive a write, or for the only store.
    pub(crate) fn stores(&self) -> Vec<StoreEvidence<'_>> {
        let scenario = self.scenario;
        let (stores, history) = (self.scope.stores.iter().copied().collect::<Vec<_>>(), self.history());
        let holder = self.scope.holder;
        let as_one = || StoreEvidence {
            store: Some(holder),
            history: Cow::Borrowed(history),
            replicas: self.replicas().map(Cow::Borrowed),
            is_ambiguous: false,
        };
        if self.has_one_store() {
            return vec![as_one()];
        }
        let (deliveries, required, behind) = (self.deliveries(), scenario.required_stores(), self.behind());
        let of_members = required_by_all(&required, self.members());
        // For each acknowledged request, record the number of operations that made it and the stores that had to receive it.
        let mut writes: BTreeMap<u64, (&Request, usize, BTreeSet<usize>)> = BTreeMap::new();
        for Operation { request, .. } in history.operations.iter().filter(|it| is_acknowledged_write(it)) {
            let due = || {
                let services = deliveries.acknowledged_by(request);
                let as_message = self.source().filter(|source| services.contains(source)).map(|_| &of_members);
                services.intersection(&behind).map(|&it| &required[it]).chain(as_message).flatten().copied().gather()
            };
            writes.entry(stable_hash(request)).or_insert_with(|| (request, 0, due())).1 += 1;
        }
        let of_store = |store: Option<usize>| {
            let is_due = |due: &BTreeSet<usize>| store.map_or(due.is_empty(), |store| due.contains(&store));
            let is_left_out = |operation: &Operation| match operation.request.is_read() {
                true => store != Some(holder),
                false => !writes.get(&stable_hash(&operation.request)).is_some_and(|(.., due)| is_due(due)),
            };
            let is_unclear = |(request, operations, _): &(&Request, usize, _)| {
                let arrived = deliveries.of(request).iter().filter(|it| Some(it.to) == store && it.is_acknowledged());
                let keys: BTreeSet<_> = arrived.map(|it| it.call.asked.1.idempotency).gather();
                *operations > 1 && keys.len() < *operations && store.is_none_or(|it| !of_members.contains(&it))
            };
            let mut due = writes.values().filter(|(.., due)| is_due(due)).peekable();
            due.peek()?;
            let shown = stores.iter().filter(|&&it| store.is_none_or(|store| store == it));
            let replicas: Option<Vec<_>> = shown.map(|&store| self.replicas_of(store)).collect();
            Some(StoreEvidence {
                store,
                history: Cow::Owned(without_answers(history, is_left_out)),
                replicas: replicas.map(|replicas| Cow::Owned(LiveReplicas::of_stores(replicas))),
                is_ambiguous: due.any(is_unclear),
            })
        };
        let written: Vec<_> = stores.iter().copied().map(Some).chain([None]).filter_map(of_store).collect();
        if !written.is_empty() {
            return written;
        }
        let replicas = self.replicas_of(stores[0]).map(Cow::Owned);
        let history = Cow::Owned(without_answers(history, |operation| operation.request.is_read()));
        vec![StoreEvidence { store: Some(stores[0]), history, replicas, is_ambiguous: false }]
    }

    /// Returns the store's history with the writes that are still pending upstream treated as unacknowledged, or `None` if no
    /// write is pending.
    pub(crate) fn without_captured(&self, evidence: &StoreEvidence<'_>) -> Option<History> {
        let captured = captured(self.scenario, self.simulation, evidence.store);
        let waits = |operation: &Operation| captured.contains(&stable_hash(&operation.request));
        (!captured.is_empty()).then(|| without_answers(&evidence.history, waits))
    }

    /// Returns the acknowledged writes that a store lacks. A figure and a check share the result.
    pub(crate) fn missing_writes(&self) -> &MissingWrites {
        self.missing.get_or_init(|| self.find_missing_writes(&self.stores_for_losses()))
    }

    fn find_missing_writes(&self, stores: &[StoreEvidence<'_>]) -> MissingWrites {
        let (mut missing, mut unseen) = (MissingWrites::default(), BTreeSet::new());
        for evidence in stores {
            let (absent, compared) = evidence.lost(&evidence.history, self);
            // For this many elements, `collect` takes fewer instructions than `gather`.
            let mut compared: BTreeSet<_> = compared.into_iter().collect();
            let due = evidence.history.operations.iter().enumerate().filter(|(_, it)| is_acknowledged_write(it));
            unseen.extend(due.map(|(write, _)| write).filter(|write| !compared.contains(write)));
            missing.compared.append(&mut compared);
            if evidence.is_ambiguous {
                unseen.extend(absent);
                continue;
            }
            let settled = if absent.is_empty() { None } else { self.without_captured(evidence) };
            let lost = settled.map_or_else(|| absent.clone(), |history| evidence.lost(&history, self).0);
            missing.late.extend(absent.difference(&lost).map(|&write| (write, evidence.store)));
            missing.lost.extend(lost);
        }
        missing.compared.retain(|write| !unseen.contains(write));
        let dropped = self.dropped_writes().lost.iter().map(|(&write, &store)| (write, store));
        missing.overwritten = dropped.filter(|&(write, _)| missing.lost.insert(write)).gather();
        missing
    }

    pub(crate) fn deliveries(&self) -> &Deliveries<'a> {
        self.deliveries.get_or_init(|| Deliveries::new(self.scenario, self.simulation))
    }

    pub(crate) fn discarded_at(&self, store: Option<usize>) -> Vec<DiscardedWrite> {
        let stores = store.map_or_else(|| self.scope.stores.iter().copied().collect(), |store| vec![store]);
        stores
            .into_iter()
            .flat_map(|store| self.simulation.discarded_by(&self.scenario.services[store].name))
            .collect()
    }

    /// Returns the indices of the acknowledged writes that a store discarded and no retry repeated. Equal additions are
    /// indistinguishable, so a counter is judged by its sum alone.
    pub(crate) fn discarded_writes(&self, history: &History, store: Option<usize>) -> BTreeSet<usize> {
        let mut discarded = BTreeMap::<u64, usize>::new();
        for write in self.discarded_at(store) {
            if !write.has_copy && !matches!(write.request, Request::Add { .. }) {
                *discarded.entry(stable_hash(&write.request)).or_default() += 1;
            }
        }
        if discarded.is_empty() {
            return BTreeSet::new();
        }
        let mut take = |request: &Request| {
            discarded.get_mut(&stable_hash(request)).filter(|left| **left > 0).map(|left| *left -= 1).is_some()
        };
        let operations = history.operations.iter().enumerate();
        operations.filter(|(_, it)| matches!(it.outcome, Outcome::Ok(_)) && take(&it.request)).map(|it| it.0).gather()
    }
}
