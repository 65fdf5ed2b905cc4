//! The jobs whose effect no store shows, such as the mails that a worker sends through another company's API.
//!
//! Each acknowledged message is done, still open, or lost by its queue or its worker. It is done if a worker has completed it, or if
//! all services at which its steps end have answered.

use std::cell::{LazyCell, OnceCell};
use std::collections::{BTreeMap, BTreeSet};

use partita_host::IdempotencyKey;
use partita_kernel::Time;
use partita_store::RoutedRequest;

use crate::model::consumers::Consumers;
use crate::model::routes::keeps_messages;
use crate::observe::evidence::ServiceEvidence;
use crate::observe::evidence::generated_writes::Arrival;
use crate::observe::hops;
use crate::observe::ledger::{Fate, Ledger, LedgerEntry, Loss};
use crate::observe::route_state::{Destination, RouteState};
use crate::run::ending::Moment;

/// The work of some consumers at the end of the epilogue.
struct JobProgress {
    completed: BTreeSet<IdempotencyKey>,
    /// The first answer of each service to a call that was made for a message.
    answers: BTreeMap<(IdempotencyKey, usize), Time>,
    route: RouteState,
}

impl ServiceEvidence<'_> {
    /// Returns a part for each group of consumers on the route whose work a store does not show.
    pub(super) fn parts_of_jobs(&self) -> Vec<Self> {
        // Any run that could lose such a job keeps its calls, and with them the completions.
        if !self.simulation.keeps_needed_calls() {
            return Vec::new();
        }

        let mut all = self.message_handlers();
        all.retain(|consumers| self.scenario.has_unseen_work(consumers));
        all.iter().filter_map(|consumers| self.part_of_jobs(consumers)).collect()
    }

    fn part_of_jobs(&self, consumers: &Consumers) -> Option<Self> {
        let mut part = self.messages_of(consumers);

        // The workers of a dead-letter queue may make up for the others.
        let members = [&consumers.members[..], self.scenario.heirs_of(consumers)].concat();
        let workers = Consumers { members, ..*consumers };
        let done_in_time = self.completed_keys(&workers, self.run.settled_simulation());
        let endpoints = self.endpoints_at(consumers.source);
        let progress = LazyCell::new(|| self.progress_of_jobs(&workers));
        let mut sinks = BTreeMap::new();
        let mut seen = BTreeSet::new();
        let has_stores = !self.scenario.routes.stores(self.place()).is_empty();

        let mut entries = Vec::new();
        for write in part.acknowledged_writes() {
            let Some(key) = part.key_of(write) else { continue };

            // If there are stores, their writes are the evidence, and a job that is done needs no entry.
            let is_done = done_in_time.contains(&key);
            if has_stores && is_done || !seen.insert(key) || !self.is_required(key) {
                continue;
            }

            let request = &part.history().operations[write].request;
            let asked = RoutedRequest { request: request.clone(), endpoint: endpoints.get(&key).copied() };
            let sinks = sinks
                .entry((asked.endpoint, request.kind()))
                .or_insert_with(|| self.scenario.sinks(consumers, &asked));
            let Some(sinks) = sinks else { continue };

            let fate = match is_done {
                true => None,
                false => part.fate_of_job(write, progress.arrival(key, sinks), &progress.route),
            };
            let fate = fate.or((!has_stores).then_some(Fate::Kept));
            entries.extend(fate.map(|fate| LedgerEntry { write, store: None, fate }));
        }
        if entries.is_empty() {
            return None;
        }

        part.ledger = OnceCell::from(Ledger::new(entries));
        Some(part)
    }

    fn fate_of_job(&self, write: usize, arrival: Arrival, route: &RouteState) -> Option<Fate> {
        // A queue without workers keeps its dead letters for ever.
        let scenario = self.scenario;
        let holder = route.holder_of(self.write_id(write)).filter(|wait| {
            !keeps_messages(&*scenario.service(wait.service).what)
                || !scenario.routes.workers(wait.service.0).is_empty()
        });

        match self.fate_of_unfinished(write, arrival, holder, route)? {
            Fate::Lost(_) => Some(Fate::Lost(Loss::NeverCompleted)),
            fate => Some(fate),
        }
    }

    fn progress_of_jobs(&self, workers: &Consumers) -> JobProgress {
        let scenario = self.scenario;

        // Other consumer groups get the same messages, and may call the same services.
        let own_keys = self.keys_sent_by(&workers.members);
        let mut answers = BTreeMap::new();
        for service in scenario.routes.reached_from(workers.members.iter().copied()) {
            for call in hops::received(self.simulation, &scenario.services[service].name) {
                let Some((key, answered)) = call.asked.1.idempotency.zip(call.answered) else { continue };
                for message in self.ancestry().chain(key).skip_while(|sent| !own_keys.contains(sent)) {
                    let first = answers.entry((message, service)).or_insert(answered);
                    *first = answered.min(*first);
                }
            }
        }

        let anywhere = Destination { stores: Vec::new(), is_anywhere: true };
        let route = RouteState::new(scenario, &self.ids, self.run.ending.state(Moment::Last), &anywhere);
        JobProgress { completed: self.completed_keys(workers, self.simulation), answers, route }
    }
}

impl JobProgress {
    /// Returns when a job that was not completed in time had all its effects.
    fn arrival(&self, message: IdempotencyKey, sinks: &BTreeSet<usize>) -> Arrival {
        let by_completion = if self.completed.contains(&message) { Arrival::At(Time::MAX) } else { Arrival::Never };
        let at_sink =
            |&sink: &usize| self.answers.get(&(message, sink)).map_or(Arrival::Never, |&at| Arrival::At(at));
        sinks.iter().map(at_sink).max().unwrap_or(Arrival::Never).min(by_completion)
    }
}
