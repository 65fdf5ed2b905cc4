//! The causes of a finding on a service, and the service in which its violation began.

use std::collections::BTreeSet;

use partita_check::finding::Finding;
use partita_check::{Class, Consistency, Expectation, Phase, Verdict};
use partita_host::{Key, Request, Value};
use partita_kernel::Gather;
use partita_load::{Operation, Outcome};

use super::clock_order::clock_inversions;
use super::diagnosis::Diagnosis;
use crate::explain::facts::chain::{Cause, Chain, Origin};
use crate::explain::facts::requests::Attempt;
use crate::explain::facts::writes::{Obstacle, WriteCause};
use crate::judge::lead::{LateWrites, LostWrite, ServiceFinding, ServiceTrail};
use crate::model::scenario::Scenario;
use crate::observe::evidence::ServiceEvidence;

/// The largest number of late writes that are followed in search of a failure.
const FOLLOWED: usize = 8;

/// Returns the causes of a refutation that can be derived from one service's history and deliveries. With a `diagnosis`, the record
/// of requests is used too.
pub(crate) fn own_causes(
    service: &ServiceEvidence<'_>,
    finding: &Finding,
    trail: &ServiceTrail,
    diagnosis: Option<&Diagnosis<'_, '_>>,
) -> Chain {
    let part = service.part_at(trail.part);
    let is_of_safety = finding.verdict == Verdict::Refuted(Class::Safety);
    let inversions = is_of_safety.then(|| clock_inversions(part, &trail.operations)).filter(|it| !it.is_empty());
    let lost = trail.lost.iter().enumerate().filter_map(|(explanation, lost)| {
        let LostWrite { part, write, store, replicas, lost_by } = lost;
        let part = service.part_at(*part);
        let history = part.history();
        let store = store.map(|store| store.0);
        let loss = part.why_lost(*write, store, replicas.as_ref());

        // If clocks have put an older write first, a later crash is not to blame.
        let diagnosis = diagnosis.filter(|_| loss.is_some() || inversions.is_none());
        let write = &history.operations[*write];
        let behind = diagnosis.and_then(|it| it.of_loss(history, (write, store), loss.as_ref(), *lost_by));
        let cut_off =
            diagnosis.and_then(|it| it.explainer.acknowledged_in_minority(history, (write, store?), finding));
        let behind = if cut_off.is_some() { Some(Chain::from(cut_off).then(behind)) } else { behind };
        (loss.is_some() || behind.is_some()).then_some(Cause::LostWrite { explanation, loss, behind: behind.into() })
    });

    Chain(lost.collect())
        .then(trail.late.as_ref().map(|late| late_causes(part, late, diagnosis)))
        .then(inversions.map(Cause::ClockOrder))
}

/// Returns the obstacle of writes that are still pending, and the failure or the backlog that holds up one of them.
fn late_causes(
    service: &ServiceEvidence<'_>,
    LateWrites { writes, store }: &LateWrites,
    diagnosis: Option<&Diagnosis<'_, '_>>,
) -> Chain {
    let history = service.history();
    let store = store.map(|store| store.0);
    let obstacle = service.why_late(writes, store);
    let is_short_of_time = matches!(obstacle, Some(Obstacle::ShortSettle));
    let obstacle = obstacle.map(|obstacle| WriteCause::Late(writes.len(), obstacle));
    let Some(diagnosis) = diagnosis else { return obstacle.filter(|_| !is_short_of_time).into() };

    let followed = writes.iter().take(FOLLOWED).map(|&write| &history.operations[write]);
    let mut roots = followed.filter_map(|write| diagnosis.explainer.root_of_operation(history, write));
    if let Some(failure) =
        roots.clone().find_map(|root| diagnosis.failed_write(root, store, Attempt::LastOfLateWrite))
    {
        // More time does not help a write that fails.
        return failure.then(obstacle.filter(|_| !is_short_of_time));
    }

    let has_write_behind =
        service.behind().iter().any(|&it| service.scenario.services[it].what.declaration().writes_behind);
    let backlog = roots
        .next()
        .filter(|_| !has_write_behind)
        .and_then(|root| diagnosis.late_write(root, store, diagnosis.explainer.deadline()));
    Chain::from(backlog.map(|backlog| Chain::from(WriteCause::Queued).then(backlog))).then(obstacle)
}

/// Finds where a violation of safety began, if the calls of the run show it.
pub(crate) fn origin(
    services: &[ServiceEvidence<'_>],
    service: &ServiceEvidence<'_>,
    expectation: &Expectation,
    finding: &Finding,
    trail: &ServiceTrail,
) -> Option<Cause> {
    if finding.verdict != Verdict::Refuted(Class::Safety) {
        return None;
    }
    let witnesses = service.operations_of_run(&finding.witness.operations);
    if let Expectation::Doubled { .. } = expectation {
        let part = service.part_at(trail.part);
        let append = &part.history().operations[*trail.operations.first()?];
        return part.why_doubled(&append.request).map(|it| Cause::Write(WriteCause::Doubled(it)));
    }
    if let Some(append) = witnesses.iter().find_map(|read| read_twice(read)) {
        return service.why_doubled(&append).map(|it| Cause::Write(WriteCause::Doubled(it)));
    }
    // An expectation about replicas or roles concerns only one service, so there is no origin to trace.
    if expectation.is_of_replicas() {
        return None;
    }
    // Without its reads, any service would seem to have kept its promise.
    if !service.simulation.keeps_every_call() {
        return None;
    }
    let (scenario, phase) = (service.scenario, finding.phase);
    let search = OriginSearch { scenario, services, phase, expectation, witnesses };
    search.behind(service, None, &mut BTreeSet::new()).map(Cause::Origin)
}

/// Returns the append whose element a read has found twice.
pub(crate) fn read_twice(read: &Operation) -> Option<Request> {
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
    /// The operations of clients that show the refutation.
    witnesses: Vec<&'s Operation>,
}

/// Whether a downstream service kept the guarantee that a service in front of it broke.
enum Conduct {
    Kept,
    Broke(Origin),
    Unknown,
}

impl<'s, 'a> OriginSearch<'s, 'a> {
    /// Traces a violation downstream from a service that shows it. `blame` is the result if that service is a store with no
    /// callees.
    fn behind(
        &self,
        service: &ServiceEvidence<'_>,
        blame: Option<Origin>,
        visited: &mut BTreeSet<usize>,
    ) -> Option<Origin> {
        if !visited.insert(service.place()) {
            return None;
        }
        let routes = &self.scenario.routes;
        let callees = self.callees(service);
        if callees.is_empty() {
            return blame.filter(|_| routes.is_store(service.place()));
        }
        // If two callees lead to the same store, each sees effects of the other that its own history lacks.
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
        let own = service.source().into_iter().chain(service.members().iter().copied());
        let suspects = own.chain(routes.workers(service.place()).iter().copied());
        is_known.then(|| Origin::InFrontOf {
            suspects: suspects.map(|suspect| service.name_of(suspect)).collect(),
            innocent: callees.iter().map(|callee| callee.name().to_owned()).collect(),
            is_of_lost_writes: matches!(self.expectation, Expectation::LostWrites { .. }),
            resent: service.most_resent(&self.keys()),
        })
    }

    fn keys(&self) -> BTreeSet<Key> {
        self.witnesses.iter().filter_map(|witness| witness.request.key()).gather()
    }

    /// Returns the services with objects that a service or its workers have called.
    fn callees(&self, evidence: &ServiceEvidence<'_>) -> Vec<&'s ServiceEvidence<'a>> {
        let (routes, service, members) = (&self.scenario.routes, evidence.place(), evidence.members());
        let workers = routes.workers(service);
        let next: BTreeSet<usize> =
            workers.iter().chain(members).flat_map(|&caller| routes.next(caller)).copied().gather();
        let callers =
            || workers.iter().chain(members).map(|&caller| self.scenario.services[caller].what.declaration());
        let locks: Vec<usize> = callers().flat_map(|it| &it.locks).filter_map(|name| routes.place(name)).collect();
        let is_callee =
            |place| next.contains(&place) && !locks.contains(&place) && !workers.contains(&place) && place != service;
        let callees = self.services.iter().filter(|it| is_callee(it.place()) && it.operations() > 0);
        callees.map(|callee| callee.for_expectation(self.expectation)).collect()
    }

    fn conduct(&self, service: &ServiceEvidence<'_>) -> Conduct {
        // Each call between services is its own session, so only linearizability implies anything about the clients' sessions.
        let has_sessions = matches!(
            self.expectation,
            Expectation::Consistent(Consistency::Session(_) | Consistency::Sequential | Consistency::Causal)
        );
        let expectation = if has_sessions { &Expectation::Linearizable } else { self.expectation };
        let ServiceFinding { finding, trail } = service.judge(self.phase, expectation);
        let store = service.name().to_owned();
        match finding.verdict {
            // Isolation levels may order sessions, too.
            Verdict::Holds if matches!(expectation, Expectation::Isolation { .. }) => Conduct::Unknown,
            Verdict::Holds => Conduct::Kept,
            // The service's violation may involve operations other than the witnesses.
            Verdict::Refuted(_) if !self.is_passed_through(service) => Conduct::Unknown,
            Verdict::Refuted(Class::Safety) if has_sessions => Conduct::Broke(Origin::SameAnswers { store }),
            Verdict::Refuted(Class::Safety) if self.concerns_same_objects(service) => {
                let causes = own_causes(service, &finding, &trail, None);
                Conduct::Broke(Origin::Store { store, causes })
            }
            _ => Conduct::Unknown,
        }
    }

    /// Whether the answer to each witness operation came from this service.
    fn is_passed_through(&self, service: &ServiceEvidence<'_>) -> bool {
        let calls = &service.history().operations;
        if let (Expectation::LostWrites { .. }, Some(write)) = (self.expectation, self.witnesses.first()) {
            // A queue may have acknowledged the write earlier, so the times are not compared.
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

    /// Whether a service's linearizability violation involves the objects of the witnesses. Always true for other expectations.
    fn concerns_same_objects(&self, service: &ServiceEvidence<'_>) -> bool {
        let keys = self.keys();
        *self.expectation != Expectation::Linearizable || keys.is_empty() || service.is_refuted_on(&keys)
    }
}
