//! Divides the writes of a service among its stores, and surveys each store.

use std::cell::{LazyCell, OnceCell};
use std::collections::{BTreeMap, BTreeSet};

use partita_check::{LiveReplicas, lost_writes_at};
use partita_host::NodeSet;
use partita_load::{History, Outcome};

use crate::model::consumers::Consumers;
use crate::model::indices::StoreIndex;
use crate::model::object_scopes::is_acknowledged_write;
use crate::model::required_stores::RequiredStores;
use crate::observe::evidence::ServiceEvidence;
use crate::observe::route_state::{Destination, RouteState, Wait};
use crate::observe::survey::{Presence, StoreEvidence, Survey};
use crate::observe::write_ids::WriteId;
use crate::run::ending::Moment;
use crate::run::replicas::{live_replicas, overruled_replicas};
use crate::run::system_state::SystemState;

impl ServiceEvidence<'_> {
    /// Returns the evidence for each store that had to receive a write. There is always at least one.
    pub(crate) fn stores(&self) -> &[StoreEvidence] {
        self.stores.get_or_init(|| match self.has_one_store() && !self.scope.has_other_stores {
            true => vec![self.holder()],
            false => self.divide_among_stores(),
        })
    }

    /// Returns the evidence for the service that holds the objects, with all operations.
    pub(crate) fn holder(&self) -> StoreEvidence {
        self.store_evidence(Some(StoreIndex(self.scope.holder)))
    }

    fn store_evidence(&self, store: Option<StoreIndex>) -> StoreEvidence {
        let destination = Destination::of(store, self.scope);
        StoreEvidence { store, destination, projection: None, is_ambiguous: false, surveys: Default::default() }
    }

    fn divide_among_stores(&self) -> Vec<StoreEvidence> {
        let mut required = RequiredStores::new(self.scenario);
        let of_members = required.of(self.members(), None);
        let behind = self.behind();
        let completions = self.completions_on_route();

        let mut due = BTreeMap::<Option<StoreIndex>, Vec<usize>>::new();
        for write in self.acknowledged_writes() {
            let id = self.write_id(write);
            let mut stores = self.due_stores(id, &behind, &mut required);
            for (_, consumers) in completions.iter().filter(|(completed, _)| !completed.contains_key(&id)) {
                stores.extend(self.stores_of_unfinished(id, consumers, &mut required));
            }

            let is_due_elsewhere = self.scope.is_silent || self.scope.has_other_stores && !stores.is_empty();
            if stores.is_disjoint(&self.scope.stores) && !is_due_elsewhere {
                due.entry(None).or_default().push(write);
            }
            for &store in stores.intersection(&self.scope.stores) {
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

    /// Returns the stores that a write has to reach: those of each service `behind` this one that has acknowledged it.
    fn due_stores(
        &self,
        write: WriteId,
        behind: &BTreeSet<usize>,
        required: &mut RequiredStores<'_>,
    ) -> BTreeSet<usize> {
        let mut stores = BTreeSet::new();
        for delivery in self.deliveries().of(write).iter().filter(|delivery| delivery.is_acknowledged()) {
            if behind.contains(&delivery.to) {
                stores.extend(required.of(&[delivery.to], delivery.endpoint));
            }
            if self.source() == Some(delivery.to) {
                stores.extend(required.of(self.members(), delivery.endpoint));
            }
        }
        stores
    }

    /// Returns the built-in consumers on the route, each with the messages that it has completed.
    fn completions_on_route(&self) -> Vec<(BTreeMap<WriteId, usize>, Consumers)> {
        let reporting = self.consumers_on_route().into_iter().filter(|it| self.scenario.reports_completions(it));
        reporting.map(|consumers| (self.completed_by(&consumers.members), consumers)).collect()
    }

    /// Returns the stores that a write has to reach if these consumers have not completed it, although their steps leave a choice.
    fn stores_of_unfinished(
        &self,
        write: WriteId,
        consumers: &Consumers,
        required: &mut RequiredStores<'_>,
    ) -> BTreeSet<usize> {
        if !self.deliveries().acknowledged_by(write).contains(&consumers.source) {
            return BTreeSet::new();
        }

        // A call that failed still shows which branch was taken.
        let behind: BTreeSet<_> =
            consumers.members.iter().flat_map(|&member| self.scenario.routes.behind(member)).collect();
        let calls = self
            .deliveries()
            .of(write)
            .iter()
            .filter(|it| !it.is_from_queue() && it.from.is_some_and(|from| behind.contains(&from)));
        let mut stores: BTreeSet<_> = calls.flat_map(|call| required.of(&[call.to], call.endpoint)).collect();

        // The steps may leave a silent store out, but this message never got to that choice.
        if stores.is_empty() && self.scope.is_silent && behind.contains(&self.scope.holder) {
            stores.insert(self.scope.holder);
        }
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
        let moment = self.run.ending.moment_of_figures();
        if self.has_one_store() {
            return self.survey(&self.stores()[0], moment).replicas.as_ref();
        }
        let holder = StoreIndex(self.scope.holder);
        self.replicas
            .get_or_init(|| self.replicas_in(&[holder], self.run.ending.state(moment), &NodeSet::default()))
            .as_ref()
    }

    /// Whether the service receives operations on objects, or its replicas expose their objects.
    pub(crate) fn has_data(&self) -> bool {
        !self.history().operations.is_empty() || self.replicas().is_some()
    }

    fn replicas_in(&self, stores: &[StoreIndex], state: &SystemState, left_out: &NodeSet) -> Option<LiveReplicas> {
        let requests = self.history().operations.iter().map(|operation| &operation.request);
        let of_stores = stores
            .iter()
            .map(|&store| live_replicas(self.scenario, store, self.simulation, state, left_out, requests.clone()));
        of_stores.collect::<Option<_>>().map(LiveReplicas::of_stores)
    }

    pub(crate) fn survey<'s>(&self, store: &'s StoreEvidence, moment: Moment) -> &'s Survey {
        let ending = &self.run.ending;
        store.surveys[ending.distinct(moment) as usize].get_or_init(|| self.survey_in(store, ending.state(moment)))
    }

    pub(crate) fn survey_in(&self, store: &StoreEvidence, state: &SystemState) -> Survey {
        let stores = &store.destination.stores;
        let overruled: NodeSet =
            stores.iter().flat_map(|&store| overruled_replicas(self.scenario, store, state)).collect();
        let replicas = self.replicas_in(stores, state, &NodeSet::default());
        Survey {
            at: state.at,
            reads: if replicas.is_none() { self.last_reads(store, state) } else { None },
            replicas,
            of_leaders: if overruled.is_empty() { None } else { self.replicas_in(stores, state, &overruled) },
            route: RouteState::new(self.scenario, &self.ids, state, &store.destination),
            writes: OnceCell::new(),
        }
    }

    /// Returns the replica upstream that holds a write at the time of a survey.
    pub(crate) fn queue_of(&self, write: usize, survey: &Survey) -> Option<Wait> {
        // A healthy run has no queued write, and then needs no ids.
        if !survey.route.has_queued_writes() {
            return None;
        }

        // A generated write comes again with the message for which it was generated.
        let mut ids = std::iter::once(self.write_id(write)).chain(self.generating_requests(write));
        ids.find_map(|id| survey.route.holder_of(id))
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
        let replicas = survey.contents().unwrap_or(&no_replicas);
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
                Some(key) if survey.reads.as_ref().is_some_and(|reads| reads.has_no_answer_for(key)) => {
                    Presence::Unread
                }
                Some(key) if by_operation[index] == Presence::Unread && replicas.shows(key) => Presence::Undecidable,
                Some(_) => by_operation[index],
            };
            writes.push((index, presence));
        }
        writes
    }
}
