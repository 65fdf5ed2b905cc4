//! Attaches causes to findings, and renders both as the frozen [`Check`].

use partita_check::finding::{Finding, Link, Text};
use partita_check::{Check, Edge, Quantity, Subject};
use partita_kernel::Time;

use crate::explain::cause::Explainer;
use crate::explain::cause::finding::{Cause, CauseSignature, ConsumerEvent, Origin};
use crate::explain::compensations::{Compensation, WriteFate, write_fate};
use crate::explain::first_election::first_election;
use crate::explain::origin::{origin, own_causes};
use crate::explain::words::causes;
use crate::explain::words::sentences::Account;
use crate::judge::lead::{Disagreement, Judged, Lead};
use crate::model::observations::Suspect;
use crate::observe::evidence::ServiceEvidence;
use crate::observe::finished::FinishedRun;
use crate::observe::load::Named;

/// The figures of a consumer that explain its lag.
const CONSUMER_EVENTS: [(&str, ConsumerEvent); 3] = [
    ("rebalances", ConsumerEvent::Rebalance),
    ("slow_batches", ConsumerEvent::SlowBatch),
    ("refused_commits", ConsumerEvent::RefusedCommit),
];

/// A finding with its causes.
#[derive(Clone, Debug)]
pub struct ExplainedFinding {
    /// The result of the checker.
    pub finding: Finding,
    causes: Vec<Cause>,
}

impl ExplainedFinding {
    /// Returns why requests were unanswered, late or degraded. A [`Check`] has this as the first paragraph of its explanation.
    #[must_use]
    pub fn account(&self) -> Option<&Text> {
        self.causes.iter().find_map(|cause| if let Cause::Requests(it) = cause { Some(&it.sentences) } else { None })
    }

    /// Returns the checker's explanation, with all causes except the [account](Self::account).
    #[must_use]
    pub fn explanation(&self) -> Text {
        causes::explanation(&self.finding, &self.causes)
    }

    /// Returns the links of the witness, with their causes.
    #[must_use]
    pub fn links(&self) -> Vec<Link> {
        causes::links(&self.finding, &self.causes)
    }

    /// Whether the explanation goes beyond what the checker saw.
    #[must_use]
    pub const fn has_cause(&self) -> bool {
        !self.causes.is_empty()
    }

    /// Whether all failures lie in the first election of a service.
    #[must_use]
    pub fn blames_first_election(&self) -> bool {
        self.causes.iter().any(|cause| matches!(cause, Cause::FirstElection { .. }))
    }

    /// Returns the signature of this finding's causes, which a shrunk scenario must preserve.
    #[must_use]
    pub fn signature(&self) -> Option<CauseSignature> {
        self.causes.iter().find_map(Cause::signature)
    }

    pub(crate) fn check(&self) -> Check {
        let explanation = match self.account() {
            Some(account) => format!("{account}\n{}", self.explanation()),
            None => self.explanation().to_string(),
        };
        Check { explanation, edges: self.links().iter().map(Edge::from).collect(), ..Check::from(&self.finding) }
    }
}

impl From<&Check> for ExplainedFinding {
    fn from(check: &Check) -> Self {
        Self { finding: check.into(), causes: Vec::new() }
    }
}

/// Follows the lead of a finding to its causes. `explainer` is `None` if the run kept no record of its requests.
pub(crate) fn explain(
    run: &FinishedRun<'_>,
    services: &[ServiceEvidence<'_>],
    explainer: Option<&Explainer<'_>>,
    Judged { finding, lead }: Judged,
) -> ExplainedFinding {
    let (phase, scenario) = (finding.phase, run.scenario);
    let account = explainer.filter(|_| lead.is_some()).map(|explainer| Account::new(explainer, phase));
    let record = |sentences: &dyn Fn(&Account<'_, '_>) -> Option<Text>| {
        account.as_ref().and_then(sentences).map(Cause::Record)
    };
    let causes = match lead {
        None => Vec::new(),
        Some(Lead::Requests(callers, symptom)) => {
            let election =
                explainer.zip(finding.witness.failures_due).and_then(|(it, due)| first_election(it, callers, due));
            let requests = explainer
                .filter(|_| finding.is_refuted())
                .and_then(|it| it.explain_requests(callers, phase, symptom))
                .map(|account| Cause::Requests(causes::completed(account, &finding, election.as_ref())));
            let is_of_service = matches!(callers.named, Some(Named::Service(_))) && callers.endpoint.is_none();
            let calls = || record(&|it| it.of_calls_to(callers.loaded(), symptom));
            let last = requests.or_else(|| (is_of_service && finding.is_refuted()).then(calls).flatten());
            election.into_iter().chain(last).collect()
        }
        Some(Lead::Wait(node, interval)) => {
            Vec::from_iter(explainer.map(|it| it.explain_wait(phase, (node, interval))))
        }
        Some(Lead::StuckProbes) => Vec::from_iter(record(&|it| it.stuck_probes())),
        Some(Lead::BusyReplica(node)) => Vec::from_iter(record(&|it| it.busiest_service(&[node]))),
        Some(Lead::Strain(expectation, subject)) => Vec::from_iter(record(&|it| it.of_strain(&expectation, subject))),
        Some(Lead::Service { service, expectation, trail }) => {
            let service = services.iter().find(|it| it.place() == service).map(|it| it.for_expectation(&expectation));
            service.map_or_else(Vec::new, |service| {
                let origin = origin(services, service, &expectation, &finding);
                let own = own_causes(service, &finding, &trail, account.as_ref());
                let mut causes =
                    merged(own, origin, record(&|it| it.of_witness(service, (&expectation, &finding), &trail)));
                causes.extend(record(&|it| it.removed_safeguards(service)));
                causes
            })
        }
        Some(Lead::OldRead(history)) => Vec::from_iter(record(&|it| {
            it.old_read(&history, history.operations.first()?, history.operations.get(1)?)
        })),
        Some(Lead::Disagreement(disagreement)) => vec![partial_operation(run, &disagreement, account.as_ref())],
        Some(Lead::DifferentValues(key, held)) => Vec::from_iter(record(&|it| it.different_values(key, &held))),
        Some(Lead::Assessment(Suspect::BatchJob(client))) => {
            Vec::from_iter(explainer.and_then(|it| it.explain_batch(&client)).map(Cause::BatchJob))
        }
        Some(Lead::Assessment(Suspect::ConsumerGroup(service))) => {
            let oldest = record(&|it| {
                let group = scenario.subscription(scenario.routes.place(&service)?)?;
                let members: Vec<_> =
                    (0..scenario.services.len()).filter(|&it| scenario.subscription(it) == Some(group)).collect();
                let lag = it.load.largest_lag(*members.first()?);
                let uncommitted = lag.and_then(|lag| it.uncommitted_messages(group.0, &members, lag));
                uncommitted.or_else(|| it.oldest_message(group.0, &members))
            });
            oldest.into_iter().chain(consumer_events(run, service)).collect()
        }
        Some(Lead::Assessment(Suspect::FailedMessages(service))) => {
            Vec::from_iter(record(&|it| it.of_failed_work(scenario.routes.place(&service)?)))
        }
        Some(Lead::Assessment(Suspect::Shortfall)) => {
            vec![Cause::Shortfall { operations: run.history().operations.len() }]
        }
    };
    ExplainedFinding { finding, causes }
}

/// Combines the causes of a finding on a service so that each fact is stated once. The service in which a violation began goes
/// without saying if another cause names the place.
fn merged(mut causes: Vec<Cause>, origin: Option<Cause>, record: Option<Cause>) -> Vec<Cause> {
    let has_clock_order = causes.iter().any(|cause| matches!(cause, Cause::ClockOrder(_)));
    let record = record.filter(|_| !has_clock_order);
    let is_located = record.is_some() || !causes.is_empty();
    let is_news = |cause: &Cause| match cause {
        Cause::Origin(Origin::InFrontOf { resent: Some(_), .. }) | Cause::DoubledWrite(_) => true,
        Cause::Origin(Origin::Store { causes: inner, .. }) if causes.is_empty() && !inner.is_empty() => true,
        _ => !is_located,
    };
    let origin = origin.filter(is_news);
    causes.extend(origin.into_iter().chain(record));
    causes
}

fn partial_operation(run: &FinishedRun<'_>, disagreement: &Disagreement, account: Option<&Account<'_, '_>>) -> Cause {
    let (history, mut is_traced) = (run.history(), false);
    let root =
        account.and_then(|it| it.explainer.root_of_operation(history, &history.operations[disagreement.index]));
    let simulation = if disagreement.is_unfinished { &run.simulation } else { run.latest_simulation() };
    let fate = |&(store, is_in): &(usize, bool)| {
        let name = &run.scenario.services[store].name;
        let fate = write_fate(run.scenario, simulation, name, &disagreement.requests, is_in);
        let record = account.zip(root).and_then(|(account, root)| match fate {
            WriteFate::Kept(Compensation::Unacknowledged) => account.failed_compensation(root, store),
            // Several stores usually lack an operation for one reason.
            WriteFate::NeverSent(_) | WriteFate::Unacknowledged | WriteFate::Lost if !is_traced => {
                let record = match disagreement.is_unfinished {
                    true => account.late_write(root, Some(store), Time::MAX),
                    false => account.lost_write(root, Some(store), Time::MAX),
                };
                is_traced = record.is_some();
                record
            }
            _ => None,
        });
        (name.clone(), fate, record)
    };
    // Calls are recorded only if services call each other.
    let stores = disagreement.stores.iter().filter(|_| run.scenario.has_calls_between_services());
    Cause::PartialOperation { fates: stores.map(fate).collect(), is_unfinished: disagreement.is_unfinished }
}

fn consumer_events(run: &FinishedRun<'_>, service: String) -> Option<Cause> {
    let subject = Subject::Service(service.clone());
    let count =
        |(name, event)| match run.figures().iter().find(|it| it.name == name && it.subject == subject)?.quantity {
            Quantity::Count(count @ 1..) => Some((event, count)),
            _ => None,
        };
    let counts: Vec<_> = CONSUMER_EVENTS.into_iter().filter_map(count).collect();
    (!counts.is_empty()).then_some(Cause::ConsumerEvents { service, counts })
}
