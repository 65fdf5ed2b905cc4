//! The final reads that the epilogue repeats, because a store that hides its objects has not shown a write yet.
//!
//! Such a store cannot say that it is still recovering, or that a job is still queued. So an absence counts only once it has lasted.

use std::collections::{BTreeMap, BTreeSet};

use partita_host::{Key, Simulation, Step, Value, class};
use partita_kernel::Time;
use partita_load::{Load, Outcome};

use crate::model::indices::ServiceIndex;
use crate::model::scenario::Scenario;
use crate::run::clients::later_load;
use crate::run::settling::{number_of_load, reader, scripted};
use crate::run::system_state::RepeatedAnswers;

/// Some objects, by the service through which the final reads have asked for them.
pub(crate) type ObjectsToRead = BTreeMap<ServiceIndex, BTreeSet<Key>>;

pub(crate) struct RepeatedReads {
    seed: u64,
    loads: usize,
    open: Option<OpenReads>,
    pub(super) answers: RepeatedAnswers,
    /// The values that any round has returned for each object.
    known_values: BTreeMap<(ServiceIndex, Key), BTreeSet<Value>>,
}

/// The reads of one round through one service.
struct OpenReads {
    service: ServiceIndex,
    load: Load,
    total: usize,
}

impl RepeatedReads {
    pub(crate) const fn new(seed: u64) -> Self {
        Self { seed, loads: 0, open: None, answers: BTreeMap::new(), known_values: BTreeMap::new() }
    }

    /// Begins to read some objects at an instant. Returns the time by which the reads have ended, unless no client can make them.
    pub(super) fn begin(
        &mut self,
        scenario: &Scenario,
        simulation: &mut Simulation,
        (service, keys): (ServiceIndex, BTreeSet<Key>),
        at: Time,
    ) -> Option<Time> {
        self.answers.extend(keys.iter().map(|&key| ((service, key), Vec::new())));
        self.loads += 1;

        let mut clients = scenario.clients.iter().filter(|client| simulation.is_up(client.node));
        let client = clients.find(|client| client.service == service.0 || scenario.has_unsafe_reads())?;
        let reader = reader(scenario, (client, service.0), keys, (simulation, at), self.loads as u64)?;
        let total = scripted(&reader.1.workload);

        let load = later_load(scenario, number_of_load(self.loads), vec![reader], Vec::new(), self.seed, simulation)?;
        self.open = Some(OpenReads { service, load, total });
        Some(at + scenario.longest_timeout().times(2 * total as u64))
    }

    /// Lets the open reads react to a step. Returns whether the last of them has ended.
    pub(super) fn follow(&mut self, simulation: &mut Simulation, step: Step) -> bool {
        let Some(OpenReads { load, total, .. }) = &mut self.open else { return false };
        match step {
            Step::Token { class: class::CLIENT, .. } => load.wake(simulation),
            Step::Answer { client, tag, result, seen, .. } => load.answer(simulation, client, tag, result, seen),
            _ => {}
        }
        load.ended() == *total
    }

    /// Gives up the reads that are still open, and notes the answers of the others. Returns whether an object has changed to a value
    /// that no earlier round has returned.
    pub(super) fn finish(&mut self, now: Time) -> bool {
        let Some(OpenReads { service, load, .. }) = self.open.take() else { return false };
        let recording = load.finish(now);
        for (place, read) in recording.history.operations.iter().enumerate() {
            if let (Some(key), false, Outcome::Ok(value)) = (read.request.key(), read.is_degraded(), &read.outcome) {
                self.answers.entry((service, key)).or_default().push((recording.replica_of(place), value.clone()));
            }
        }

        let mut has_changed = false;
        for (&object, answers) in &self.answers {
            let known = self.known_values.entry(object).or_default();
            let known_before = known.len();
            known.extend(answers.iter().map(|(_, value)| value.clone()));
            has_changed |= known_before > 0 && known.len() > known_before;
        }
        has_changed
    }
}
