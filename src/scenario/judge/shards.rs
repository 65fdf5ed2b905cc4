//! Checks of roles in a service with shards. Each shard has its own leader and its own epochs.

use partita_check::{Check, Evidence, Expectation, Phase, Verdict};

use crate::observe::evidence::{ServiceEvidence, roles};

impl ServiceEvidence<'_> {
    /// Judges an expectation of roles for each shard, and returns the first of the gravest checks; `None` without shards.
    pub(crate) fn judge_shards(
        &self,
        phase: Phase,
        expectation: &Expectation,
        evidence: &Evidence<'_>,
    ) -> Option<Check> {
        expectation.role().and(self.scenario.services[self.service].what.shards())?;
        let judge = |shard: &String| {
            expectation.judge(phase, &Evidence { roles: &roles(self.simulation, shard), ..*evidence })
        };
        let mut checks: Vec<Check> = self.simulation.groups_of(self.name).iter().map(judge).collect();
        // In a phase, most shards may have had no change of roles.
        let is_refuted = |check: &Check| matches!(check.verdict, Verdict::Refuted(_));
        let holds = |check: &Check| check.verdict == Verdict::Holds;
        let Some(shard) = checks.iter().position(is_refuted).or_else(|| checks.iter().position(holds)) else {
            return checks.pop();
        };
        let mut check = checks.swap_remove(shard);
        let others = if holds(&check) && !checks.is_empty() { " No other shard broke the limit." } else { "" };
        check.explanation = format!("Shard {shard}: {}{others}", check.explanation);
        Some(check)
    }
}
