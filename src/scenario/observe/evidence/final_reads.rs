//! Compares the final reads of a store with what its replicas show. A copy that no client can read is no proof that a write is kept.

use std::collections::BTreeMap;

use partita_check::{LiveReplicas, Replica, lost_writes_at};
use partita_host::{Key, ReadPreference, Request};
use partita_load::Outcome;

use crate::model::indices::StoreIndex;
use crate::observe::evidence::ServiceEvidence;
use crate::observe::survey::{Presence, StoreEvidence};
use crate::run::ending::Moment;

impl ServiceEvidence<'_> {
    /// Returns the writes that a replica shows at the end of the run, and that all answered final reads of the store lack.
    pub(super) fn unreadable_writes(&self, store: &StoreEvidence) -> Vec<usize> {
        let survey = self.survey(store, Moment::Sealed);
        let Some(index) = store.store.filter(|_| self.run.final_reads > 0 && survey.replicas.is_some()) else {
            return Vec::new();
        };

        // A write that came after the reads explains a gap in a counter before any other does.
        let (answers, readers) = self.final_answers(index);
        let came_later = |write| !self.was_stored_before_reads(write, index);
        let lacking =
            lost_writes_at(self.history_at(store), &answers, &|key| readers.contains_key(&key), &came_later, &|_| {
                false
            });

        let shown = self.writes_in(store, survey);
        let is_shown = |write| {
            shown.binary_search_by_key(&write, |it| it.0).is_ok_and(|place| shown[place].1 == Presence::Present)
        };
        lacking.found.iter().map(|lost| lost.write).filter(|&write| is_shown(write) && !came_later(write)).collect()
    }

    /// Returns the answers to the final reads of a store as if each came from a replica, and the number of answers for each object.
    fn final_answers(&self, store: StoreIndex) -> (LiveReplicas, BTreeMap<Key, usize>) {
        let readers = (0..).zip(self.scenario.services_of_clients()).skip(self.scenario.clients.len());
        let readers = readers.filter(|&(_, service)| self.only_forwards_to(service, store));

        let mut replicas = Vec::<Replica>::new();
        let mut counts = BTreeMap::<Key, usize>::new();
        for (_, read) in readers.flat_map(|(client, _)| self.recording.operations_of(client)) {
            let (Request::Read { key }, Outcome::Ok(value), false) =
                (&read.request, &read.outcome, read.is_degraded())
            else {
                continue;
            };
            let count = counts.entry(*key).or_default();
            replicas.resize_with(replicas.len().max(*count + 1), Replica::default);
            replicas[*count].entries.push((*key, 0, value.clone()));
            *count += 1;
        }

        let assigned = counts.iter().map(|(&key, &count)| (key, (0..count).collect())).collect();
        (LiveReplicas::new(replicas, assigned), counts)
    }

    /// Whether every answer of a service is that of a store. A cache, a switch or a read preference may lead elsewhere.
    fn only_forwards_to(&self, mut service: usize, store: StoreIndex) -> bool {
        for _ in 0..self.scenario.services.len() {
            let spec = &self.scenario.services[service];
            let declaration = spec.what.declaration();
            let reads_replicas =
                declaration.read_preferences().iter().any(|(_, reads)| *reads != ReadPreference::Primary);
            if !declaration.is_router()
                || reads_replicas
                || !declaration.caches().is_empty()
                || !spec.others.is_empty()
            {
                break;
            }
            let Some(next) = spec.what.passes_on_to().and_then(|name| self.scenario.routes.place(&name)) else {
                break;
            };
            service = next;
        }
        service == store.0
    }

    fn was_stored_before_reads(&self, write: usize, store: StoreIndex) -> bool {
        let start = self.run.final_reads_start;
        if self.service == store.0 {
            return self.history().operations[write].completed < start;
        }
        let mut deliveries = self.deliveries().of(self.write_id(write)).iter();
        deliveries.any(|delivery| delivery.to == store.0 && delivery.call.answered.is_some_and(|at| at < start))
    }
}
