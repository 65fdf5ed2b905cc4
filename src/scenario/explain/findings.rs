//! Attaches causes to findings, and renders both as the frozen [`Check`].

use partita_check::finding::{Finding, Link, Text};
use partita_check::{Check, Edge, Quantity, Subject};

use crate::explain::cause::Explainer;
use crate::explain::cause::finding::{Cause, CauseSignature, ConsumerEvent};
use crate::explain::compensations::write_fate;
use crate::explain::first_election::first_election;
use crate::explain::origin::{origin, own_causes};
use crate::explain::words::causes;
use crate::judge::lead::{Disagreement, Judged, Lead};
use crate::model::observations::Suspect;
use crate::observe::evidence::ServiceEvidence;
use crate::observe::finished::FinishedRun;

/// The figures of a consumer that explain its lag.
const CONSUMER_EVENTS: [(&str, ConsumerEvent); 4] = [
    ("rebalances", ConsumerEvent::Rebalance),
    ("slow_batches", ConsumerEvent::SlowBatch),
    ("refused_commits", ConsumerEvent::RefusedCommit),
    ("failed_messages", ConsumerEvent::FailedMessage),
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
    let (mut causes, phase) = (Vec::new(), finding.phase);
    let last = match lead {
        None => None,
        Some(Lead::Requests(callers, symptom)) => {
            let election =
                explainer.zip(finding.witness.failures_due).and_then(|(it, due)| first_election(it, callers, due));
            let account = explainer
                .filter(|_| finding.is_refuted())
                .and_then(|it| it.explain_requests(callers, phase, symptom));
            let account = account.map(|account| causes::completed(account, &finding, election.as_ref()));
            causes.extend(election);
            account.map(Cause::Requests)
        }
        Some(Lead::Wait(node, interval)) => explainer.map(|it| it.explain_wait((node, interval))),
        Some(Lead::Service { service, expectation, trail }) => {
            services.iter().find(|it| it.place() == service).and_then(|service| {
                let service = service.for_expectation(&expectation);
                causes = own_causes(service, &finding, &trail);
                origin(services, service, (&expectation, &run.windows), &finding)
            })
        }
        Some(Lead::Disagreement(disagreement)) => Some(partial_operation(run, &disagreement)),
        Some(Lead::Assessment(Suspect::BatchJob(client))) => {
            explainer.and_then(|it| it.explain_batch(&client)).map(Cause::BatchJob)
        }
        Some(Lead::Assessment(Suspect::ConsumerGroup(service))) => consumer_events(run, service),
        Some(Lead::Assessment(Suspect::Shortfall)) => {
            Some(Cause::Shortfall { operations: run.history().operations.len() })
        }
    };
    causes.extend(last);
    ExplainedFinding { finding, causes }
}

fn partial_operation(run: &FinishedRun<'_>, disagreement: &Disagreement) -> Cause {
    let fate = |&(store, is_in): &(usize, bool)| {
        let name = &run.scenario.services[store].name;
        (name.clone(), write_fate(&run.simulation, name, &disagreement.requests, is_in))
    };
    // Calls are recorded only if services call each other.
    let stores = disagreement.stores.iter().filter(|_| run.scenario.has_calls_between_services());
    Cause::PartialOperation { fates: stores.map(fate).collect(), is_unfinished: disagreement.is_unfinished }
}

fn consumer_events(run: &FinishedRun<'_>, service: String) -> Option<Cause> {
    let subject = Subject::Service(service.clone());
    let count = |(name, event)| match run.figures.iter().find(|it| it.name == name && it.subject == subject)?.quantity
    {
        Quantity::Count(count @ 1..) => Some((event, count)),
        _ => None,
    };
    let counts: Vec<_> = CONSUMER_EVENTS.into_iter().filter_map(count).collect();
    (!counts.is_empty()).then_some(Cause::ConsumerEvents { service, counts })
}
