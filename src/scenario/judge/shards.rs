//! Checks of roles in a service with shards. Each shard has its own leader and its own epochs.

use partita_check::finding::{Finding, text};
use partita_check::{Evidence, Expectation, Phase, Verdict};

use crate::observe::evidence::{ServiceEvidence, roles};

impl ServiceEvidence<'_> {
    /// Judges a role expectation for each shard, and returns the first finding with the most severe verdict. Returns `None` if
    /// the service has no shards.
    pub(crate) fn judge_shards(
        &self,
        phase: Phase,
        expectation: &Expectation,
        evidence: &Evidence<'_>,
    ) -> Option<Finding> {
        expectation.role().and(self.scenario.services[self.service].what.shards())?;
        let judge = |shard: &String| {
            Finding::of(expectation, phase, &Evidence { roles: &roles(self.simulation, shard), ..*evidence })
        };
        let mut findings: Vec<Finding> = self.simulation.groups_of(self.name).iter().map(judge).collect();
        // In a phase, most shards may have had no change of roles.
        let holds = |finding: &Finding| finding.verdict == Verdict::Holds;
        let Some(shard) = findings.iter().position(Finding::is_refuted).or_else(|| findings.iter().position(holds))
        else {
            return findings.pop().map(|last| last.with_accounts_of(&findings));
        };
        let finding = findings.swap_remove(shard).with_accounts_of(&findings);
        let others = (holds(&finding) && !findings.is_empty()).then_some("No other shard broke the limit.");
        Some(Finding { explanation: text!("Shard {}: {}", shard, finding.explanation).then(others), ..finding })
    }
}
