//! The evidence of the final reads. They stand in for replicas that hide their objects. Of other replicas they test that clients can
//! read what those show, because a copy that nobody can read is no proof that a write is kept.
//!
//! So they can cast doubt on a write that the leader has. If nothing heals, the clients may be cut off with a stale
//! replica. The write is not lost then, but the run has not shown that anyone can read it.

use std::collections::{BTreeMap, BTreeSet};

use partita_call::Reason;
use partita_check::{LiveReplicas, Replica, lost_writes_at};
use partita_host::{Key, NodeId, ReadPreference, Request, Value};
use partita_load::{Operation, Outcome};

use crate::model::indices::{ServiceIndex, StoreIndex};
use crate::observe::evidence::ServiceEvidence;
use crate::observe::survey::{LastReads, Presence, ReadObject, StoreEvidence, Survey};
use crate::run::ending::Moment;
use crate::run::repeated_reads::ObjectsToRead;
use crate::run::system_state::{ProcessState, SystemState};

/// The values that reads have returned for each object.
type Answers<'v> = BTreeMap<Key, Vec<&'v Value>>;

impl ServiceEvidence<'_> {
    /// Returns the latest answers to the final reads of a store that hides its objects. Reads tell nothing of other stores than the
    /// one that answers them.
    pub(super) fn last_reads(&self, store: &StoreEvidence, state: &SystemState) -> Option<LastReads> {
        if self.run.final_reads == 0 || !self.scenario.judges_by_final_reads() || !self.is_answering(store) {
            return None;
        }

        let first_final_read = self.run.history().operations.len() - self.run.final_reads;
        let history = self.history_at(store);
        let mut answers: BTreeMap<Key, Vec<(Option<NodeId>, &Value)>> = BTreeMap::new();
        let mut objects = BTreeMap::new();
        for (index, read) in history.operations.iter().enumerate() {
            let Some(place) = self.place_in_run(index).filter(|&place| place >= first_final_read) else { continue };
            let through = self.scenario.service_of(self.run.history().operations[place].client).map(ServiceIndex);
            let is_refused = matches!(&read.outcome, Outcome::Fail(why) if Reason::parse(why) == Reason::Unsupported);
            if let (Some(key), Some(through), false) = (read.request.key(), through, is_refused) {
                objects.insert(key, ReadObject { through, is_repeated: false });
                answers
                    .entry(key)
                    .or_default()
                    .extend(value_of(read).map(|value| (self.run.recording.replica_of(place), value)));
            }
        }

        for (&key, object) in &mut objects {
            if let Some(values) = state.repeated_answers.get(&(object.through, key)) {
                answers.insert(key, values.iter().map(|(replica, value)| (*replica, value)).collect());
                object.is_repeated = true;
            }
        }

        let mut values = self.objects_without_answers(store);
        values.extend(answers.iter().map(|(&key, answers)| (key, answers.iter().map(|&(_, value)| value).collect())));
        answers.retain(|key, _| objects[key].through.0 == self.scope.holder);
        let (of_replicas, incomplete) = self.answers_of_replicas(&answers, state);
        Some(LastReads { answers: as_replicas(&values), objects, of_replicas, incomplete })
    }

    /// Sorts answers by the replicas of the store that gave them. Also returns the objects that lack an answer of one.
    fn answers_of_replicas(
        &self,
        answers: &BTreeMap<Key, Vec<(Option<NodeId>, &Value)>>,
        state: &SystemState,
    ) -> (LiveReplicas, Vec<Key>) {
        let expected = state.replicas(ServiceIndex(self.scope.holder)).iter();
        let expected = expected.filter(|it| !matches!(it.process, ProcessState::Parked | ProcessState::Lost));
        let nodes: Vec<_> = expected.map(|it| it.node).filter(|node| !self.run.frozen.contains(node)).collect();

        let name = |node| self.run.simulation.name(node).to_owned();
        let mut replicas: Vec<_> =
            nodes.iter().map(|&node| Replica { node: name(node), ..Replica::default() }).collect();
        let mut assigned = Vec::new();
        for (&key, answers) in answers {
            let mut answering = Vec::new();
            for (index, &node) in nodes.iter().enumerate() {
                if let Some(&(_, value)) = answers.iter().rfind(|(replica, _)| *replica == Some(node)) {
                    replicas[index].entries.push((key, 0, value.clone()));
                    answering.push(index);
                }
            }
            assigned.push((key, answering));
        }

        let group = nodes.len().min(self.scenario.services[self.scope.holder].group_size() as usize);
        let incomplete =
            assigned.iter().filter(|(_, answering)| answering.len() < group).map(|&(key, _)| key).collect();
        (LiveReplicas::new(replicas, assigned), incomplete)
    }

    fn is_answering(&self, store: &StoreEvidence) -> bool {
        store.store == Some(StoreIndex(self.scope.holder)) && self.scope.stores.contains(&self.scope.holder)
    }

    fn objects_without_answers(&self, store: &StoreEvidence) -> Answers<'_> {
        let keys = self.history_at(store).operations.iter().filter_map(|operation| operation.request.key());
        keys.map(|key| (key, Vec::new())).collect()
    }

    /// Adds the objects whose last reads were not answered, or lack a write that nothing else proves lost.
    pub(crate) fn add_unconfirmed_objects(&self, store: &StoreEvidence, survey: &Survey, all: &mut ObjectsToRead) {
        let Some(reads) = &survey.reads else { return };
        let proven = self.proven_losses(store);

        for &(write, presence) in self.writes_in(store, survey) {
            let Some(key) = self.history().operations[write].request.key() else { continue };
            let is_unconfirmed = presence == Presence::Missing || reads.has_no_answer_for(key);
            if is_unconfirmed
                && !proven.contains(&write)
                && let Some(object) = reads.objects.get(&key)
            {
                all.entry(object.through).or_default().insert(key);
            }
        }
    }

    /// Returns, as if they were replicas, the last read of each log in which an element is repeated.
    pub(crate) fn reads_with_duplicates(&self, store: &StoreEvidence) -> Option<LiveReplicas> {
        if !self.scenario.judges_by_final_reads() || !self.is_answering(store) {
            return None;
        }

        let mut answers = self.objects_without_answers(store);
        for read in self.history_at(store).operations.iter().rev() {
            if let (Request::Read { key }, Some(value)) = (&read.request, value_of(read))
                && answers[key].is_empty()
                && has_repeated_element(value)
            {
                answers.insert(*key, vec![value]);
            }
        }
        Some(as_replicas(&answers))
    }

    /// Whether any read of the history has returned the value or the element of a write.
    pub(crate) fn was_ever_read(&self, write: usize) -> bool {
        let operations = &self.history().operations;
        let write = &operations[write].request;
        let reads = operations.iter().filter(|it| it.request.is_read() && it.request.key() == write.key());

        reads.filter_map(value_of).any(|found| match (write, found) {
            (Request::Append { element, .. } | Request::Insert { element, .. }, Value::List(list)) => {
                list.contains(element)
            }
            (Request::Write { value, .. } | Request::CompareAndSet { new: value, .. }, _) => value == found,
            _ => false,
        })
    }

    /// Returns the writes that a replica shows at the end of the run, and that all answered final reads of the store lack.
    pub(super) fn unreadable_writes(&self, store: &StoreEvidence) -> Vec<usize> {
        let survey = self.survey(store, Moment::Sealed);
        let Some(index) = store.store.filter(|_| self.run.final_reads > 0 && survey.replicas.is_some()) else {
            return Vec::new();
        };

        // A write that came after the reads explains a gap in a counter before any other does.
        let answers = self.final_answers(index);
        let came_later = |write| !self.was_stored_before_reads(write, index);
        let lacking = lost_writes_at(
            self.history_at(store),
            &as_replicas(&answers),
            &|key| answers.contains_key(&key),
            &came_later,
            &|_| false,
        );

        let shown = self.writes_in(store, survey);
        let is_shown = |write| {
            shown.binary_search_by_key(&write, |it| it.0).is_ok_and(|place| shown[place].1 == Presence::Present)
        };
        lacking.found.iter().map(|lost| lost.write).filter(|&write| is_shown(write) && !came_later(write)).collect()
    }

    /// Returns the answers to the final reads that have certainly come from a store.
    fn final_answers(&self, store: StoreIndex) -> Answers<'_> {
        let readers = (0..).zip(self.scenario.services_of_clients()).skip(self.scenario.clients.len());
        let readers = readers.filter(|&(_, service)| self.only_forwards_to(service, store));

        let mut answers = Answers::new();
        for (_, read) in readers.flat_map(|(client, _)| self.recording.operations_of(client)) {
            if let (Request::Read { key }, Some(value)) = (&read.request, value_of(read)) {
                answers.entry(*key).or_default().push(value);
            }
        }
        answers
    }

    /// Whether every answer of a service is that of a store. A cache, a switch or a read preference may lead elsewhere.
    fn only_forwards_to(&self, mut service: usize, store: StoreIndex) -> bool {
        for _ in 0..self.scenario.services.len() {
            let spec = &self.scenario.services[service];
            let declaration = spec.what.declaration();
            let reads_replicas =
                declaration.read_preferences.iter().any(|(_, reads)| *reads != ReadPreference::Primary);
            if !declaration.is_router() || reads_replicas || !declaration.caches.is_empty() || !spec.others.is_empty()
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

pub(crate) fn has_repeated_element(value: &Value) -> bool {
    matches!(value, Value::List(list) if BTreeSet::from_iter(list).len() < list.len())
}

fn value_of(read: &Operation) -> Option<&Value> {
    match &read.outcome {
        Outcome::Ok(value) if !read.is_degraded() => Some(value),
        _ => None,
    }
}

/// Returns a replica for the first answers, one for the second answers, and so on. No replica has an object without answers.
fn as_replicas(answers: &Answers<'_>) -> LiveReplicas {
    let mut replicas = vec![Replica::default(); answers.values().map(Vec::len).max().unwrap_or_default()];
    for (&key, values) in answers {
        for (replica, &value) in replicas.iter_mut().zip(values) {
            replica.entries.push((key, 0, value.clone()));
        }
    }

    let assigned = answers.iter().map(|(&key, values)| (key, (0..values.len()).collect())).collect();
    LiveReplicas::new(replicas, assigned)
}
