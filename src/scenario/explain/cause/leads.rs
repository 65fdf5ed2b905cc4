//! Follows the lead of a finding to its causes.

use partita_check::finding::Finding;
use partita_check::{Expectation, Figure, FigureSpec, Quantity, Subject};
use partita_kernel::Time;

use super::compensations::write_fate;
use super::diagnosis::Diagnosis;
use super::explainer::Explainer;
use super::figures::check_of_data;
use super::first_election::first_election;
use super::origin::{origin, own_causes};
use crate::explain::facts::chain::{Account, Cause, Chain, Origin};
use crate::explain::facts::messages::{ConsumerEvent, MessageCause};
use crate::explain::facts::names::Owner;
use crate::explain::facts::requests::FailureCause;
use crate::explain::facts::signature::{CauseSignature, Mechanism};
use crate::explain::facts::weaknesses::Hop;
use crate::explain::facts::writes::{Compensation, WriteCause, WriteFate};
use crate::judge::lead::{Disagreement, Lead, ServiceFinding, ServiceTrail, Symptom};
use crate::model::observations::Suspect;
use crate::observe::endpoints::CallerFilter;
use crate::observe::evidence::ServiceEvidence;
use crate::observe::finished::FinishedRun;
use crate::observe::load::Named;

/// The figures of a consumer that explain its lag.
const CONSUMER_EVENTS: [(&str, ConsumerEvent); 3] = [
    ("rebalances", ConsumerEvent::Rebalance),
    ("slow_batches", ConsumerEvent::SlowBatch),
    ("refused_commits", ConsumerEvent::RefusedCommit),
];

/// Returns the causes of a finding. `explainer` is `None` if the run kept no record of its requests.
pub(crate) fn follow_lead(
    run: &FinishedRun<'_>,
    services: &[ServiceEvidence<'_>],
    explainer: Option<&Explainer<'_>>,
    finding: &Finding,
    lead: Lead,
) -> Option<Account> {
    let Some(explainer) = explainer else { return of_lead(run, services, None, finding, lead) };
    let diagnosis = Diagnosis::new(explainer, finding.phase);

    // Data has to survive a failed call, so the reason for that failure is no weakness behind wrong data.
    let is_of_requests = matches!(
        lead,
        Lead::Requests(..) | Lead::Wait(..) | Lead::Busy(..) | Lead::Strain(..) | Lead::Assessment(..)
    );
    let log = &diagnosis.weaknesses;
    let mut account = log.noting_if(is_of_requests, || of_lead(run, services, Some(&diagnosis), finding, lead))?;

    let weaknesses = log.ranked();
    if !weaknesses.is_empty() {
        account.causes.0.insert(0, Cause::Weaknesses(weaknesses));
    }
    Some(account)
}

fn of_lead(
    run: &FinishedRun<'_>,
    services: &[ServiceEvidence<'_>],
    diagnosis: Option<&Diagnosis<'_, '_>>,
    finding: &Finding,
    lead: Lead,
) -> Option<Account> {
    let causes = match lead {
        Lead::Requests(callers, symptom) => return Some(of_requests(diagnosis?, finding, callers, symptom)),
        Lead::Wait(node, interval) => return Some(diagnosis?.of_wait((node, interval))),
        Lead::StuckProbes => diagnosis?.stuck_probes()?,
        Lead::StuckCalls(calls) => {
            let owner = |service| Owner(run.scenario.service(service).name.clone());
            Cause::StuckCalls(Hop { caller: owner(calls.caller), callee: owner(calls.callee) }).into()
        }
        Lead::Busy(nodes, stretch) => diagnosis?.busiest_service(&nodes, stretch)?,
        Lead::Strain(expectation, subject) => diagnosis?.of_strain(&expectation, subject)?,
        Lead::Service { service, expectation, trail } => {
            of_service(services, service, diagnosis, (&expectation, finding), &trail)?
        }
        Lead::OldRead(history) => {
            diagnosis?.old_read(&history, history.operations.first()?, history.operations.get(1)?)?
        }
        Lead::Disagreement(disagreement) => partial_operation(run, &disagreement, diagnosis),
        Lead::DifferentValues(key, held) => diagnosis?.different_values(key, &held)?,
        Lead::Assessment(Suspect::BatchJob(client), _) => return diagnosis?.of_batch(&client),
        Lead::Assessment(Suspect::ConsumerGroup(service), _) => {
            let place = run.scenario.routes.place(&service)?;
            Chain::from(diagnosis.and_then(|it| it.of_group_lag(place)))
                .then(consumer_events(run.figures(services), service))
        }
        Lead::Assessment(Suspect::Figure(name), callers) => {
            let causes = diagnosis.and_then(|it| of_figure(services, it, &name, callers, finding));
            let mut account = Account::without_signature(causes.and_then(Chain::non_empty).map(Cause::Requests));

            // Less load would also keep a figure below its minimum, so shrinking must keep the operations.
            if !finding.limit?.is_upper {
                account.signature =
                    CauseSignature::of(Mechanism::Shortfall { operations: run.history().operations.len() });
            }
            return Some(account);
        }
    };
    Some(Account::without_signature(causes))
}

fn of_requests(diagnosis: &Diagnosis<'_, '_>, finding: &Finding, callers: CallerFilter, symptom: Symptom) -> Account {
    let election =
        Chain::from(finding.witness.failures_due.and_then(|due| first_election(diagnosis.explainer, callers, due)));
    if !finding.is_refuted() {
        return Account::without_signature(election);
    }

    if let Some(Account { causes, signature }) = diagnosis.of_callers(callers, symptom) {
        diagnosis.weaknesses.note(|| diagnosis.costly_promotion(callers, finding));
        let unstarted =
            Some(finding.witness.never_started).filter(|&count| count > 0).map(FailureCause::NeverStarted);
        return Account { causes: election.then(Cause::Requests(causes.then(unstarted))), signature };
    }

    let is_of_service = matches!(callers.named, Some(Named::Service(_))) && callers.endpoint.is_none();
    Account::without_signature(election.then(is_of_service.then(|| diagnosis.of_calls_to(callers.loaded(), symptom))))
}

/// Explains a figure that is beyond its bound on the side that is worse.
fn of_figure(
    services: &[ServiceEvidence<'_>],
    diagnosis: &Diagnosis<'_, '_>,
    name: &str,
    callers: CallerFilter,
    finding: &Finding,
) -> Option<Chain> {
    let is_too_low = !finding.limit?.is_upper;
    let figure = FigureSpec::named(name).filter(|figure| figure.is_worse_if_lower == is_too_low)?;
    let (Some(expectation), Some(Named::Service(service))) = (check_of_data(figure), callers.named) else {
        return diagnosis.of_figure(figure, callers, finding);
    };

    let evidence = services.iter().find(|it| it.place() == service)?;
    let ServiceFinding { finding, trail } = evidence.judge(finding.phase, &expectation);
    if !finding.is_refuted() {
        return None;
    }
    let causes = diagnosis
        .weaknesses
        .ignoring(|| of_service(services, service, Some(diagnosis), (&expectation, &finding), &trail))?;
    Some(Cause::Check(Box::new(finding), causes).into())
}

/// Combines the causes of a finding on a service so that each fact is stated once.
fn of_service(
    services: &[ServiceEvidence<'_>],
    service: usize,
    diagnosis: Option<&Diagnosis<'_, '_>>,
    (expectation, finding): (&Expectation, &Finding),
    trail: &ServiceTrail,
) -> Option<Chain> {
    let service = services.iter().find(|it| it.place() == service)?.for_expectation(expectation);
    let own = own_causes(service, finding, trail, diagnosis);
    let has_clock_order = own.0.iter().any(|cause| matches!(cause, Cause::ClockOrder(_)));
    let witness =
        diagnosis.filter(|_| !has_clock_order).and_then(|it| it.of_witness(service, (expectation, finding), trail));

    // The service in which a violation began goes without saying if another cause names the place.
    let origin = origin(services, service, expectation, finding, trail).filter(|origin| match origin {
        Cause::Origin(Origin::InFrontOf { resent: Some(_), .. }) | Cause::Write(_) => true,
        Cause::Origin(Origin::Store { causes, .. }) if !causes.0.is_empty() => own.0.is_empty(),
        _ => witness.is_none() && own.0.is_empty(),
    });
    Some(own.then(origin).then(witness).then(diagnosis.map(|it| it.removed_safeguards(service))))
}

/// Finds the fate of an operation at each of the compared stores.
fn partial_operation(
    run: &FinishedRun<'_>,
    disagreement: &Disagreement,
    diagnosis: Option<&Diagnosis<'_, '_>>,
) -> Chain {
    let Disagreement { index, requests, stores, is_unfinished } = disagreement;
    let root =
        diagnosis.and_then(|it| it.explainer.root_of_operation(run.history(), &run.history().operations[*index]));
    let simulation = if *is_unfinished { run.settled_simulation() } else { run.latest_simulation() };

    let mut causes = Chain::default();
    let mut is_traced = false;
    // Calls are recorded only if services call each other.
    for &(store, is_in) in stores.iter().filter(|_| run.scenario.has_calls_between_services()) {
        let name = &run.scenario.services[store].name;
        let fate = write_fate(run.scenario, simulation, name, requests, is_in);
        causes = causes.then(WriteCause::Fate(Owner(name.clone()), fate));

        let Some((diagnosis, root)) = diagnosis.zip(root) else { continue };
        match fate {
            WriteFate::Kept(Compensation::Withheld | Compensation::Unacknowledged) => {
                causes = causes.then(diagnosis.failed_compensation(root, store))
            }
            WriteFate::Kept(Compensation::NotSent) => causes = causes.then(diagnosis.forgotten_compensation(root)),
            // Several stores usually lack an operation for one reason.
            WriteFate::NeverSent(_) | WriteFate::Unacknowledged | WriteFate::Lost if !is_traced => {
                let reason = match is_unfinished {
                    true => diagnosis.late_write(root, Some(store), diagnosis.explainer.deadline()),
                    false => diagnosis.lost_write(root, Some(store), Time::MAX),
                };
                is_traced = reason.is_some();
                causes = causes.then(reason);
            }
            _ => {}
        }
    }
    causes.then(is_unfinished.then_some(WriteCause::Unfinished))
}

fn consumer_events(figures: &[Figure], service: String) -> Option<MessageCause> {
    let subject = Subject::Service(service.clone());
    let mut counts = Vec::new();
    for (name, event) in CONSUMER_EVENTS {
        let figure = figures.iter().find(|it| it.name == name && it.subject == subject);
        if let Some(Quantity::Count(count @ 1..)) = figure.map(|figure| figure.quantity) {
            counts.push((event, count));
        }
    }
    (!counts.is_empty()).then_some(MessageCause::ConsumerEvents(Owner(service), counts))
}
