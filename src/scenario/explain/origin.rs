//! The service in which a refutation began, where the calls of the run show it.

use std::collections::BTreeSet;

use partita_check::{Check, Class, Consistency, Expectation, Phase, Verdict, Windows};
use partita_host::{Key, Request, Value};
use partita_kernel::Gather;
use partita_load::{Operation, Outcome};

use crate::model::scenario::Scenario;
use crate::observe::evidence::ServiceEvidence;

/// Returns the sentence on where the refutation in `check` began, if that is known.
pub(crate) fn origin(
    scenario: &Scenario,
    services: &[ServiceEvidence<'_>],
    service: &ServiceEvidence<'_>,
    (phase, expectation, windows): (Phase, &Expectation, &Windows),
    check: &Check,
) -> Option<String> {
    let witnesses = service.operations_of_run(&check.operations);
    if let Expectation::Doubled { .. } = expectation {
        return service.why_doubled(&witnesses.first()?.request);
    }
    if let Some(append) = witnesses.iter().find_map(|read| read_twice(read)) {
        return service.why_doubled(&append);
    }
    // Replicas and roles are those of one service.
    if expectation.is_of_replicas() {
        return None;
    }
    let search = OriginSearch { scenario, services, phase, expectation, windows, witnesses };
    search.behind(service, None, &mut BTreeSet::new())
}

/// The append whose element a read has found twice.
fn read_twice(read: &Operation) -> Option<Request> {
    let Outcome::Ok(Value::List(elements)) = &read.outcome else { return None };
    let mut seen = BTreeSet::new();
    let element = *elements.iter().find(|&&element| !seen.insert(element))?;
    Some(Request::Append { key: read.request.key()?, element })
}

struct OriginSearch<'s, 'a> {
    scenario: &'s Scenario,
    services: &'s [ServiceEvidence<'a>],
    phase: Phase,
    expectation: &'s Expectation,
    windows: &'s Windows,
    /// The operations of clients that show the refutation.
    witnesses: Vec<&'s Operation>,
}

/// What the history of a service says about a refutation in front of it.
enum Conduct {
    Kept,
    /// With the sentence that blames it.
    Broke(String),
    Unknown,
}

impl<'s, 'a> OriginSearch<'s, 'a> {
    /// Follows the refutation from a service that has it; `blame` is the sentence for that service if nothing is behind it.
    fn behind(
        &self,
        service: &ServiceEvidence<'_>,
        blame: Option<String>,
        visited: &mut BTreeSet<usize>,
    ) -> Option<String> {
        if !visited.insert(service.place()) {
            return None;
        }
        let routes = &self.scenario.routes;
        let callees = self.callees(service.place());
        if callees.is_empty() {
            return blame.filter(|_| routes.is_store(service.place()));
        }
        // If two of them lead to one store, each sees effects of the other that its own history lacks.
        let stores: Vec<usize> = callees.iter().flat_map(|callee| routes.stores(callee.place())).collect();
        if stores.iter().gather::<BTreeSet<_>>().len() < stores.len() {
            return None;
        }
        let mut is_known = true;
        for callee in &callees {
            match self.conduct(callee) {
                Conduct::Broke(blame) => return self.behind(callee, Some(blame), visited),
                Conduct::Unknown => is_known = false,
                Conduct::Kept => {}
            }
        }
        let names = callees.iter().map(|callee| service.quoted(callee.place())).collect::<Vec<_>>().join(" and ");
        let workers = routes.workers(service.place()).iter().map(|&worker| service.quoted(worker));
        let own = self.scenario.only_source(service.place()).into_iter().chain([service.place()]);
        let place = own.map(|it| service.quoted(it)).chain(workers).collect::<Vec<_>>().join(" or ");
        // A caller that resends a write may be the cause as well.
        let blame = || match service.resent(&self.keys()) {
            Some(resent) => format!("Behind {place}, {names} kept the promise. {resent}"),
            None => format!("It began in {place}: behind it, {names} kept the promise."),
        };
        is_known.then(blame)
    }

    fn keys(&self) -> BTreeSet<Key> {
        self.witnesses.iter().filter_map(|witness| witness.request.key()).gather()
    }

    /// The services with objects that a service or its workers have called.
    fn callees(&self, service: usize) -> Vec<&'s ServiceEvidence<'a>> {
        let routes = &self.scenario.routes;
        let workers = routes.workers(service);
        let next: BTreeSet<usize> =
            workers.iter().chain([&service]).flat_map(|&caller| routes.next(caller)).copied().gather();
        let callers =
            || workers.iter().chain([&service]).map(|&caller| self.scenario.services[caller].what.declaration());
        let locks: Vec<usize> = callers().flat_map(|it| it.locks()).filter_map(|name| routes.place(name)).collect();
        let is_callee =
            |place| next.contains(&place) && !locks.contains(&place) && !workers.contains(&place) && place != service;
        self.services.iter().filter(|it| is_callee(it.place()) && it.operations() > 0).collect()
    }

    fn conduct(&self, service: &ServiceEvidence<'_>) -> Conduct {
        // Each call between services is a session of its own, so only linearizability says something about clients' sessions.
        let has_sessions = matches!(
            self.expectation,
            Expectation::Consistent(Consistency::Session(_) | Consistency::Sequential | Consistency::Causal)
        );
        let expectation = if has_sessions { &Expectation::Linearizable } else { self.expectation };
        let check = service.judge(self.phase, expectation, self.windows, self.scenario.budget());
        let name = service.quoted(service.place());
        match check.verdict {
            // Isolation levels may order sessions, too.
            Verdict::Holds if matches!(expectation, Expectation::Isolation { .. }) => Conduct::Unknown,
            Verdict::Holds => Conduct::Kept,
            // It may have broken the promise elsewhere.
            Verdict::Refuted(_) if !self.is_passed_through(service) => Conduct::Unknown,
            Verdict::Refuted(Class::Safety) if has_sessions => {
                Conduct::Broke(format!("It began in {name}, which gave these answers itself."))
            }
            Verdict::Refuted(Class::Safety) if self.concerns_same_objects(service) => Conduct::Broke(format!(
                "It began in {name}, which broke the promise to its callers: {}",
                check.explanation
            )),
            _ => Conduct::Unknown,
        }
    }

    /// Whether a service gave each witness its answer.
    fn is_passed_through(&self, service: &ServiceEvidence<'_>) -> bool {
        let calls = &service.history().operations;
        if let (Expectation::LostWrites { .. }, Some(write)) = (self.expectation, self.witnesses.first()) {
            // A queue may have acknowledged it earlier.
            return calls.iter().any(|call| call.request == write.request && call.outcome.is_answered());
        }
        let is_call_of = |witness: &Operation, call: &Operation| {
            call.request == witness.request
                && (!witness.outcome.is_answered()
                    || call.outcome == witness.outcome && call.completed <= witness.completed)
                && call.invoked >= witness.invoked
        };
        !self.witnesses.is_empty()
            && self.witnesses.iter().all(|witness| calls.iter().any(|call| is_call_of(witness, call)))
    }

    /// Whether a service that is not linearizable is so on the objects of the witnesses. It is true for other expectations.
    fn concerns_same_objects(&self, service: &ServiceEvidence<'_>) -> bool {
        let keys = self.keys();
        *self.expectation != Expectation::Linearizable || keys.is_empty() || service.is_refuted_on(&keys)
    }
}
