//! The checks of a run: findings with their causes.

use partita_check::finding::{Finding, Link, Text};
use partita_check::{Phase, Verdict};
use partita_kernel::Time;

use crate::explain::cause::{Explainer, follow_lead};
use crate::explain::facts::chain::{Account, Cause, Chain};
use crate::explain::facts::reads::{ReadCause, SourceRole};
use crate::explain::facts::settings::{NamedSetting, named_settings};
use crate::explain::facts::signature::CauseSignature;
use crate::explain::facts::writes::WriteLoss;
use crate::explain::words::causes;
use crate::explain::words::sites::{CauseSite, sites};
use crate::judge::lead::{Judged, Lead};
use crate::observe::evidence::ServiceEvidence;
use crate::observe::finished::FinishedRun;

/// One expectation, judged: the finding of its checker, with its causes. The strings are rendered from both.
#[derive(Clone, Debug)]
pub struct Check {
    /// The expectation's name in scenario files; where several services are called, with the service that it is about:
    /// `linearizable:store`.
    pub name: String,
    /// The service that the check is about, if services are judged separately, regardless of how many are called.
    pub service: Option<String>,
    /// The phase in which the expectation had to hold.
    pub phase: Phase,
    /// Whether the expectation held.
    pub verdict: Verdict,
    /// The observed result, in a few words.
    pub observed: String,
    /// The expectation, in a few words.
    pub expected: String,
    /// The explanation of the result, in sentences.
    pub explanation: String,
    /// The kind of violation, if the expectation has several. It contains no numbers or node names, so it is the same
    /// in all runs that fail alike.
    pub anomaly: Option<String>,
    /// The operations that show the violation, as indices into the history. The clearest come first, and the list may be
    /// incomplete.
    pub operations: Vec<usize>,
    /// The result of the checker, as typed values.
    pub finding: Finding,
    causes: Chain,
    signature: CauseSignature,
    /// The start of the first operation of the witness, if that may be a call between services.
    pub(crate) shown_at: Option<Time>,
}

impl Check {
    fn new(finding: Finding, Account { causes, signature }: Account, shown_at: Option<Time>) -> Self {
        let explanation = causes::explanation(&finding, &causes);
        Self {
            name: finding.name(),
            service: finding.subject.service.clone(),
            phase: finding.phase,
            verdict: finding.verdict,
            observed: finding.observed.to_string(),
            expected: finding.expected.to_string(),
            explanation: match causes::account(&causes) {
                Some(account) => format!("{account}\n{explanation}"),
                None => explanation.to_string(),
            },
            anomaly: finding.witness.anomaly.clone(),
            operations: finding.witness.operations.clone(),
            finding,
            causes,
            signature,
            shown_at,
        }
    }

    /// Returns the combined verdict of the checks. Without any check nothing was tested, so the verdict is inconclusive.
    #[must_use]
    pub fn verdict_of(checks: &[Self]) -> Verdict {
        checks.iter().map(|check| check.verdict).reduce(Verdict::and).unwrap_or(Verdict::Inconclusive)
    }
}

#[doc(hidden)]
impl Check {
    /// Returns the one or two sentences that name the weakness of the design, or an empty text. The account begins with them, or
    /// else the explanation.
    #[must_use]
    pub fn weakness(&self) -> Text {
        causes::weakness(&self.causes)
    }

    /// Returns why requests were unanswered, late or degraded. This is the first paragraph of the explanation.
    #[must_use]
    pub fn account(&self) -> Option<Text> {
        causes::account(&self.causes)
    }

    /// Returns the checker's explanation, with all causes except the [account](Self::account).
    #[must_use]
    pub fn explanation_text(&self) -> Text {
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

    /// Returns the queue whose early acknowledgement of a write has made a read stale.
    #[must_use]
    pub fn queue_behind_stale_read(&self) -> Option<&str> {
        self.causes.0.iter().find_map(|cause| match cause {
            Cause::Read(ReadCause::Source(
                _,
                SourceRole::Unwritten { queue: Some(queue) } | SourceRole::Reverted { queue, .. },
            )) => Some(queue.0.as_str()),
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
}

impl From<Finding> for Check {
    /// Creates a check without causes.
    fn from(finding: Finding) -> Self {
        Self::new(finding, Account::default(), None)
    }
}

impl PartialEq for Check {
    /// Checks are equal if they say the same, and have the same witness. The rest of a finding may depend on the records of the run.
    fn eq(&self, other: &Self) -> bool {
        let printed = |link: Link| (link.from, link.to, link.kind, link.key, link.words.to_string());
        self.name == other.name
            && self.service == other.service
            && self.phase == other.phase
            && self.verdict == other.verdict
            && self.observed == other.observed
            && self.expected == other.expected
            && self.explanation == other.explanation
            && self.anomaly == other.anomaly
            && self.operations == other.operations
            && self.finding.witness.prefix == other.finding.witness.prefix
            && self.links().into_iter().map(printed).eq(other.links().into_iter().map(printed))
    }
}

impl Eq for Check {}

/// Follows the lead of a finding to its causes. `explainer` is `None` if the run kept no record of its requests.
pub(crate) fn explain(
    run: &FinishedRun<'_>,
    services: &[ServiceEvidence<'_>],
    explainer: Option<&Explainer<'_>>,
    Judged { finding, lead }: Judged,
) -> Check {
    let shown_at =
        lead.as_ref().and_then(|lead| start_of_witness(services, lead)).map(|at| at.min(run.ending.sealed.at));
    let account = lead.and_then(|lead| follow_lead(run, services, explainer, &finding, lead)).unwrap_or_default();
    Check::new(finding, account, shown_at)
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

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_run_without_checks_is_inconclusive() {
        assert_eq!(Check::verdict_of(&[]), Verdict::Inconclusive);
    }
}
