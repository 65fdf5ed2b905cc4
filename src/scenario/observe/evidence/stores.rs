//! Divides the writes of a service among its stores, and surveys each store.

use std::cell::{LazyCell, OnceCell};
use std::collections::{BTreeMap, BTreeSet};

use partita_check::{LiveReplicas, lost_writes_at};
use partita_host::Request;
use partita_load::{History, Operation, Outcome};

use crate::model::indices::StoreIndex;
use crate::observe::evidence::ServiceEvidence;
use crate::observe::route_state::{Destination, RouteState, Wait};
use crate::observe::survey::{Presence, StoreEvidence, Survey};
use crate::observe::write_ids::WriteId;
use crate::run::epilogue::Moment;
use crate::run::replicas::live_replicas;
use crate::run::system_state::SystemState;

/// Returns the stores that a write has to reach, whichever of these services takes it.
pub(super) fn required_by_all(required: &[BTreeSet<usize>], services: &[usize]) -> BTreeSet<usize> {
    services.iter().map(|&it| required[it].clone()).reduce(|one, other| &one & &other).unwrap_or_default()
}

/// Whether an operation has changed a register, a log, a set or a counter, and was acknowledged.
pub(crate) fn is_acknowledged_write(operation: &Operation) -> bool {
    let is_write = match operation.request {
        Request::Write { .. } | Request::CompareAndSet { .. } | Request::Append { .. } | Request::Insert { .. } => {
            true
        }
        Request::Add { delta, .. } => delta != 0,
        Request::Transaction(_) => !operation.request.is_read(),
        _ => false,
    };
    is_write && matches!(operation.outcome, Outcome::Ok(_))
}

impl ServiceEvidence<'_> {
    /// Returns the evidence for each store that had to receive a write. There is always at least one.
    pub(crate) fn stores(&self) -> &[StoreEvidence] {
        self.stores.get_or_init(|| match self.has_one_store() {
            true => vec![self.holder()],
            false => self.divide_among_stores(),
        })
    }

    /// Returns the evidence for the service that holds the objects, with all operations.
    pub(crate) fn holder(&self) -> StoreEvidence {
        self.store_evidence(Some(StoreIndex(self.scope.holder)))
    }

    /// Returns the stores that the service reaches only by side calls.
    pub(crate) fn side_stores(&self) -> BTreeSet<StoreIndex> {
        let others =
            self.behind().into_iter().filter(|&other| other != self.service && !self.scope.stores.contains(&other));
        others.filter(|&other| self.scenario.routes.is_store(other)).map(StoreIndex).collect()
    }

    fn store_evidence(&self, store: Option<StoreIndex>) -> StoreEvidence {
        let destination = Destination::of(store, self.scope);
        StoreEvidence { store, destination, projection: None, is_ambiguous: false, surveys: Default::default() }
    }

    fn divide_among_stores(&self) -> Vec<StoreEvidence> {
        let required = self.scenario.required_stores();
        let of_members = required_by_all(&required, self.members());
        let behind = self.behind();

        // A write has to reach the stores of each service that has acknowledged it.
        let mut due = BTreeMap::<Option<StoreIndex>, Vec<usize>>::new();
        for write in self.acknowledged_writes() {
            let services = self.deliveries().acknowledged_by(self.write_id(write));
            let as_message = self.source().filter(|source| services.contains(source)).map(|_| &of_members);
            let all = services.intersection(&behind).map(|&service| &required[service]).chain(as_message).flatten();
            let stores: BTreeSet<_> = all.filter(|store| self.scope.stores.contains(store)).collect();

            if stores.is_empty() {
                due.entry(None).or_default().push(write);
            }
            for &store in stores {
                due.entry(Some(StoreIndex(store))).or_default().push(write);
            }
        }
        if due.is_empty() {
            due.insert(self.scope.stores.first().copied().map(StoreIndex), Vec::new());
        }

        let mut stores = Vec::new();
        for (store, writes) in due {
            let gets_all_writes = store.is_some_and(|store| of_members.contains(&store.0));
            stores.push(StoreEvidence {
                projection: Some(self.projection(store, &writes)),
                is_ambiguous: self.ids.compares_content
                    && !gets_all_writes
                    && self.equal_requests_parted(store, &writes),
                ..self.store_evidence(store)
            });
        }
        stores.sort_by_key(|evidence| evidence.store.is_none());
        stores
    }

    /// Returns the history with the outcomes at one store, at which these writes were due.
    fn projection(&self, store: Option<StoreIndex>, writes: &[usize]) -> History {
        let answers_reads = store == Some(StoreIndex(self.scope.holder));

        let mut history = self.history().clone();
        for (index, operation) in history.operations.iter_mut().enumerate() {
            let is_due =
                if operation.request.is_read() { answers_reads } else { writes.binary_search(&index).is_ok() };
            if operation.outcome.is_answered() && !is_due {
                operation.outcome = Outcome::Info("it was not due at this store".to_owned());
            }
        }
        history
    }

    /// Whether a store has acknowledged only some of several equal requests among these writes.
    fn equal_requests_parted(&self, store: Option<StoreIndex>, writes: &[usize]) -> bool {
        let mut counts = BTreeMap::<WriteId, usize>::new();
        for &write in writes {
            *counts.entry(self.write_id(write)).or_default() += 1;
        }

        counts.into_iter().filter(|&(_, count)| count > 1).any(|(id, count)| {
            let arrived =
                self.deliveries().of(id).iter().filter(|it| Some(StoreIndex(it.to)) == store && it.is_acknowledged());
            arrived.map(|delivery| delivery.call.asked.1.idempotency).collect::<BTreeSet<_>>().len() < count
        })
    }

    /// Returns the indices of the acknowledged writes in the service's history.
    pub(crate) fn acknowledged_writes(&self) -> impl Iterator<Item = usize> {
        let operations = self.history().operations.iter().enumerate();
        operations.filter(|(_, operation)| is_acknowledged_write(operation)).map(|(index, _)| index)
    }

    /// Returns the service's operations with their outcomes at a store.
    pub(crate) fn history_at<'s>(&'s self, store: &'s StoreEvidence) -> &'s History {
        store.projection.as_ref().unwrap_or_else(|| self.history())
    }

    /// Returns the live replicas of the service's only store at the end of the run; `None` if they hide their objects.
    pub(crate) fn replicas(&self) -> Option<&LiveReplicas> {
        if self.has_one_store() {
            return self.survey(&self.stores()[0], Moment::Settled).replicas.as_ref();
        }
        let holder = StoreIndex(self.scope.holder);
        self.replicas.get_or_init(|| self.replicas_in(holder, &self.run.ending.settled)).as_ref()
    }

    /// Whether the service receives operations on objects, or its replicas expose their objects.
    pub(crate) fn has_data(&self) -> bool {
        !self.history().operations.is_empty() || self.replicas().is_some()
    }

    fn replicas_in(&self, store: StoreIndex, state: &SystemState) -> Option<LiveReplicas> {
        let requests = self.history().operations.iter().map(|operation| &operation.request);
        live_replicas(self.scenario, store, self.simulation, state, requests)
    }

    pub(crate) fn survey<'s>(&self, store: &'s StoreEvidence, moment: Moment) -> &'s Survey {
        let ending = &self.run.ending;
        store.surveys[ending.distinct(moment) as usize].get_or_init(|| self.survey_in(store, ending.state(moment)))
    }

    pub(crate) fn survey_in(&self, store: &StoreEvidence, state: &SystemState) -> Survey {
        let replicas: Option<Vec<_>> =
            store.destination.stores.iter().map(|&store| self.replicas_in(store, state)).collect();
        Survey {
            at: state.at,
            replicas: replicas.map(LiveReplicas::of_stores),
            route: RouteState::new(self.scenario, &self.ids, state, &store.destination),
            writes: OnceCell::new(),
        }
    }

    /// Returns the replica upstream that holds a write at the time of a survey.
    pub(crate) fn queue_of(&self, write: usize, survey: &Survey) -> Option<Wait> {
        // A healthy run has no queued write, and then needs no ids.
        survey.route.has_queued_writes().then(|| survey.route.holder_of(self.write_id(write)))?
    }

    /// Returns a test of whether a store has a reason to lack a write at the time of a survey. Of several writes that cannot be told
    /// apart, those are the missing ones.
    pub(crate) fn suspects(&self, store: &StoreEvidence, survey: &Survey) -> impl Fn(usize) -> bool {
        let proven = LazyCell::new(move || self.proven_losses(store));
        move |write| {
            self.history().operations[write].completed > survey.at
                || self.queue_of(write, survey).is_some()
                || proven.contains(&write)
        }
    }

    /// Returns what a survey shows of each write that had to reach its store.
    pub(crate) fn writes_in<'s>(&self, store: &StoreEvidence, survey: &'s Survey) -> &'s [(usize, Presence)] {
        survey.writes.get_or_init(|| self.compare_writes(store, survey))
    }

    fn compare_writes(&self, store: &StoreEvidence, survey: &Survey) -> Vec<(usize, Presence)> {
        let history = self.history_at(store);
        let no_replicas = LiveReplicas::default();
        let replicas = survey.replicas.as_ref().unwrap_or(&no_replicas);
        let compared = lost_writes_at(history, replicas, &|_| true, &self.suspects(store, survey), &|_| false);

        let without_evidence = if survey.replicas.is_some() { Presence::Undecidable } else { Presence::Unread };
        let mut by_operation = vec![without_evidence; history.operations.len()];
        compared.examined.iter().for_each(|&write| by_operation[write] = Presence::Present);
        compared.found.iter().for_each(|lost| by_operation[lost.write] = Presence::Missing);

        let may_be_down = !survey.route.unfinished.is_empty() || survey.route.has_lost_machine();
        let mut writes = Vec::new();
        for (index, write) in history.operations.iter().enumerate().filter(|(_, it)| is_acknowledged_write(it)) {
            let presence = match write.request.key() {
                None => Presence::Undecidable,
                // Another service made this call later in the epilogue.
                Some(_) if write.completed > survey.at => Presence::Present,
                // The checker has used the last read instead, which may have been stale.
                Some(key) if may_be_down && survey.replicas.is_some() && !replicas.shows(key) => Presence::Down,
                Some(_) if may_be_down && survey.route.has_lost_all_holders(self.scenario, &write.request) => {
                    Presence::Down
                }
                Some(_) => by_operation[index],
            };
            writes.push((index, presence));
        }
        writes
    }
}
