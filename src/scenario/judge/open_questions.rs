//! Decides whether a state of the system can be judged, or whether the epilogue has to go on.
//!
//! The figure `lost_writes` must not depend on the hypothesis, so the writes of all clients are watched in any case.

use std::collections::BTreeSet;

use partita_check::{Expectation, Phase};
use partita_host::Request;
use partita_load::Outcome;
use partita_store::Promise;

use crate::judge::agreement::Comparison;
use crate::judge::final_state::StateCheck;
use crate::model::descriptor::{JudgedBy, is_of_final_state};
use crate::model::indices::{ServiceIndex, StoreIndex};
use crate::observe::evidence::ServiceEvidence;
use crate::observe::evidence::final_reads::has_repeated_element;
use crate::observe::finished::FinishedRun;
use crate::observe::route_state::{Destination, RouteState};
use crate::observe::survey::{StoreEvidence, Survey};
use crate::observe::write_ids::{WriteIds, is_opaque};
use crate::run::ending::Moment;
use crate::run::repeated_reads::ObjectsToRead;
use crate::run::system_state::SystemState;

const LOST_WRITES: Expectation = Expectation::LostWrites { at_most: 0 };

/// The stores and the expectations that the epilogue of a run watches.
pub(crate) struct OpenQuestions<'e, 'a> {
    run: &'a FinishedRun<'a>,
    ids: WriteIds<'a>,
    watched: Vec<WatchedScope<'e, 'a>>,
    comparisons: Vec<Comparison<'a>>,
    /// The stores behind services with side writes. A write that is still to be generated is in no history yet.
    side_routes: Vec<Destination>,
}

/// A service or a group of its endpoints, with the expectations about its final state.
struct WatchedScope<'e, 'a> {
    evidence: &'e ServiceEvidence<'a>,
    expectations: Vec<Expectation>,
}

impl<'e, 'a> OpenQuestions<'e, 'a> {
    pub(crate) fn new(run: &'a FinishedRun<'a>, services: &'e [ServiceEvidence<'a>]) -> Self {
        let mut questions = Self {
            run,
            ids: WriteIds::new(run.scenario, &run.simulation),
            watched: Vec::new(),
            comparisons: Vec::new(),
            side_routes: Vec::new(),
        };

        let mut of_services = Vec::new();
        for clause in run.scenario.hypothesis.clauses() {
            match &clause.what.judged_by {
                JudgedBy::Stores(stores) => questions.comparisons.push(Comparison::new(run, clause, stores)),
                JudgedBy::EachService(it) if is_of_final_state(it) => {
                    let followers = run.scenario.followers_judged_by(clause);
                    of_services.push((clause.subject.clone(), followers, it.clone()));
                }
                _ => {}
            }
        }

        for service in services {
            let own = of_services.iter().filter(|(subject, followers, expectation)| match subject {
                None if followers.contains(&service.place()) => true,
                Some(subject) => subject.value == service.name,
                None => service.is_called || expectation.is_of_replicas() && service.scope.holder == service.place(),
            });
            let expectations: Vec<_> = own.map(|(.., expectation)| expectation.clone()).collect();
            questions.watch(service, expectations);
        }
        questions
    }

    fn watch(&mut self, service: &'e ServiceEvidence<'a>, expectations: Vec<Expectation>) {
        if !service.is_called && expectations.is_empty() {
            return;
        }

        if service.scope.has_side_writes {
            let stores = self.run.scenario.routes.stores(service.place()).into_iter().map(StoreIndex).collect();
            self.side_routes.push(Destination { stores, is_anywhere: false });
        }

        // The lost writes of a consumer are those of its whole group.
        let group = Some(service.for_expectation(&LOST_WRITES)).filter(|&group| !std::ptr::eq(group, service));
        for evidence in service.parts_of_writes().chain(group.into_iter().flat_map(ServiceEvidence::parts_of_writes))
        {
            let has_writes = !evidence.scope.stores.is_empty() && evidence.acknowledged_writes().next().is_some();
            if has_writes || !expectations.is_empty() {
                self.watched.push(WatchedScope { evidence, expectations: expectations.clone() });
            }
        }
    }

    /// Whether a state can be judged without an epilogue.
    pub(crate) fn are_answered_in(&self, state: &SystemState) -> bool {
        self.awaited_services(state).is_empty() && self.unconfirmed_objects(state).is_empty()
    }

    /// Returns the objects whose final reads have to be repeated.
    pub(crate) fn unconfirmed_objects(&self, state: &SystemState) -> ObjectsToRead {
        let mut objects = ObjectsToRead::new();
        for scope @ WatchedScope { evidence, .. } in &self.watched {
            for store in evidence.stores() {
                if evidence.survey(store, Moment::Sealed).reads.is_some() {
                    let survey = evidence.survey_in(store, state);
                    evidence.add_unconfirmed_objects(store, &survey, &mut objects);
                    scope.add_unsettled_objects(&survey, &mut objects);
                }
            }
        }
        objects
    }

    /// Returns the services that have to act before a state can be judged.
    pub(crate) fn awaited_services(&self, state: &SystemState) -> BTreeSet<ServiceIndex> {
        let is_end_of_run = std::ptr::eq(state, &self.run.ending.sealed);
        let mut awaited = BTreeSet::new();

        for scope @ WatchedScope { evidence, .. } in &self.watched {
            for store in evidence.stores() {
                // If nothing is open at the end of the run, the checks use the same survey.
                let survey = if is_end_of_run {
                    evidence.survey(store, Moment::Sealed)
                } else {
                    &evidence.survey_in(store, state)
                };
                if scope.is_open(store, survey) {
                    awaited.extend(self.holders(&store.destination, &survey.route, state));
                }
            }
        }

        for destination in &self.side_routes {
            let route = RouteState::new(self.run.scenario, &self.ids, state, destination);
            if !route.unfinished.is_empty() {
                awaited.extend(self.holders(destination, &route, state));
            }
        }

        for comparison in &self.comparisons {
            let route = comparison.route_in(state);
            if !route.unfinished.is_empty() || comparison.has_differences_in(state) {
                awaited.extend(self.holders(&comparison.destination, &route, state));
            }
        }
        awaited
    }

    /// Returns the stores, and the services upstream that may still have a write for them. The long poll of an idle worker does not
    /// prolong the epilogue.
    fn holders(&self, destination: &Destination, route: &RouteState, state: &SystemState) -> Vec<ServiceIndex> {
        let scenario = self.run.scenario;
        let has_backlog = route.unfinished.iter().any(|&service| destination.is_fed_by(scenario, service));

        let upstream = scenario
            .service_indices()
            .filter(|service| {
                has_backlog || state.unsettled.binary_search(service).is_ok() || is_opaque(scenario.service(*service))
            })
            .filter(|&service| destination.is_fed_by(scenario, service));
        destination.stores.iter().map(|&store| store.into()).chain(upstream).collect()
    }
}

impl WatchedScope<'_, '_> {
    /// Adds the objects on which the replicas may still come to agree, and the logs in which a job may still appear a second time.
    fn add_unsettled_objects(&self, survey: &Survey, all: &mut ObjectsToRead) {
        let Some(reads) = &survey.reads else { return };
        let mut keys = Vec::new();
        if self.expectations.contains(&Expectation::Convergence) {
            keys.extend(reads.divergent_objects(self.evidence.history()));
            keys.extend(&reads.incomplete);
        }

        let has_duplicate = || reads.answers.entries().any(|(_, value)| has_repeated_element(value));
        let may_be_doubled =
            |it: &Expectation| matches!(*it, Expectation::Doubled { at_most } if at_most > 0 || !has_duplicate());
        if self.evidence.run.keeps_watch_at(survey.at) && self.expectations.iter().any(may_be_doubled) {
            let requests = self.evidence.history().operations.iter().map(|operation| &operation.request);
            let additions = requests.filter(|it| matches!(it, Request::Append { .. } | Request::Insert { .. }));
            keys.extend(additions.filter_map(Request::key));
        }

        for key in keys {
            if let Some(object) = reads.objects.get(&key) {
                all.entry(object.through).or_default().insert(key);
            }
        }
    }

    fn is_open(&self, store: &StoreEvidence, survey: &Survey) -> bool {
        let has_data = !self.evidence.scope.stores.is_empty() || survey.replicas.is_some();
        has_data
            && (!survey.route.unfinished.is_empty()
                || self.awaits_convergence(store, survey)
                || self.evidence.has_unexplained_gap(store, survey)
                || self.expectations.iter().any(|expectation| self.awaits_other_writes(expectation, store, survey)))
    }

    fn awaits_convergence(&self, store: &StoreEvidence, survey: &Survey) -> bool {
        let (Some(store), Some(replicas)) = (store.store, &survey.replicas) else { return false };
        let has_to_converge = self.expectations.contains(&Expectation::Convergence)
            || self.evidence.scenario.service(store).what.promises().contains(&Promise::Convergent);
        has_to_converge && !replicas.diverged_as_asked(self.evidence.history()).is_empty()
    }

    /// Whether a store lacks something that is not in the ledger: an enqueued element, or a write that was read and never acknowledged.
    fn awaits_other_writes(&self, expectation: &Expectation, store: &StoreEvidence, survey: &Survey) -> bool {
        let mut operations = self.evidence.history().operations.iter();
        let may_lack = match expectation {
            Expectation::Resurrected { .. } => {
                operations.any(|it| !it.request.is_read() && matches!(it.outcome, Outcome::Info(_)))
            }
            expectation => matches!(expectation, Expectation::Queue(_)),
        };
        may_lack
            && StateCheck { service: self.evidence, store, expectation, phase: Phase::Always }.lacks_something(survey)
    }
}
