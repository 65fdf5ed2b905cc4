//! Attaches causes to findings, and renders both as the frozen [`Check`].

use partita_check::finding::{Finding, Link, Text};
use partita_check::{Check, Edge};

use crate::explain::cause::{Explainer, follow_lead};
use crate::explain::facts::chain::{Account, Cause, Chain};
use crate::explain::facts::settings::{NamedSetting, named_settings};
use crate::explain::facts::signature::CauseSignature;
use crate::explain::facts::writes::WriteLoss;
use crate::explain::words::causes;
use crate::explain::words::sites::{CauseSite, sites};
use crate::judge::lead::{Judged, Lead};
use crate::observe::evidence::ServiceEvidence;
use crate::observe::finished::FinishedRun;
use partita_kernel::Time;

/// A finding with its causes.
#[derive(Clone, Debug)]
pub struct ExplainedFinding {
    /// The result of the checker.
    pub finding: Finding,
    causes: Chain,
    signature: CauseSignature,
    /// The start of the first operation of the witness, if that may be a call between services.
    pub(crate) shown_at: Option<Time>,
}

impl ExplainedFinding {
    /// Returns the one or two sentences that name the weakness of the design, or an empty text. The account begins with them, or
    /// else the explanation.
    #[must_use]
    pub fn weakness(&self) -> Text {
        causes::weakness(&self.causes)
    }

    /// Returns why requests were unanswered, late or degraded. A [`Check`] has this as the first paragraph of its explanation.
    #[must_use]
    pub fn account(&self) -> Option<Text> {
        causes::account(&self.causes)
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

    /// Returns the new primary whose promotion discarded the first lost write, and the time of that promotion.
    #[must_use]
    pub fn discarding_promotion(&self) -> Option<(&str, Time)> {
        self.causes.0.iter().find_map(|cause| match cause {
            Cause::LostWrite { explanation: 0, loss: Some(WriteLoss::Discarded(it)), .. }
                if it.old != it.new && !it.is_addition =>
            {
                Some((it.new.0.as_str(), it.promoted?))
            }
            _ => None,
        })
    }

    /// Returns the places that the main cause names.
    #[must_use]
    pub fn sites(&self) -> Vec<CauseSite> {
        sites(&self.causes)
    }

    /// Whether the explanation goes beyond what the checker saw.
    #[must_use]
    pub const fn has_cause(&self) -> bool {
        !self.causes.0.is_empty()
    }

    /// Whether all failures lie in the first election of a service.
    #[must_use]
    pub fn blames_first_election(&self) -> bool {
        self.causes.0.iter().any(|cause| matches!(cause, Cause::FirstElection(..)))
    }

    /// Returns the signature of this finding's causes, which a shrunk scenario must preserve.
    #[must_use]
    pub fn signature(&self) -> Option<CauseSignature> {
        (!self.signature.is_empty()).then(|| self.signature.clone())
    }

    /// Returns the settings that the causes name.
    #[must_use]
    pub fn settings(&self) -> Vec<NamedSetting> {
        named_settings(&self.causes)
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
        Self { finding: check.into(), causes: Chain::default(), signature: CauseSignature::default(), shown_at: None }
    }
}

/// Follows the lead of a finding to its causes. `explainer` is `None` if the run kept no record of its requests.
pub(crate) fn explain(
    run: &FinishedRun<'_>,
    services: &[ServiceEvidence<'_>],
    explainer: Option<&Explainer<'_>>,
    Judged { finding, lead }: Judged,
) -> ExplainedFinding {
    let shown_at =
        lead.as_ref().and_then(|lead| start_of_witness(services, lead)).map(|at| at.min(run.ending.sealed.at));
    let Account { causes, signature } =
        lead.and_then(|lead| follow_lead(run, services, explainer, &finding, lead)).unwrap_or_default();
    ExplainedFinding { finding, causes, signature, shown_at }
}

fn start_of_witness(services: &[ServiceEvidence<'_>], lead: &Lead) -> Option<Time> {
    let operation = match lead {
        Lead::Wait(_, (start, _)) => return Some(*start),
        Lead::OldRead(history) => history.operations.first()?,
        Lead::Service { service, expectation, trail } => {
            let lost = trail.lost.first().map(|lost| (lost.part, lost.write));
            let (part, index) = lost.or_else(|| Some((trail.part, *trail.operations.first()?)))?;
            let service = services.iter().find(|it| it.place() == *service)?.for_expectation(expectation);
            service.part_at(part).history().operations.get(index)?
        }
        _ => return None,
    };
    Some(operation.invoked)
}
