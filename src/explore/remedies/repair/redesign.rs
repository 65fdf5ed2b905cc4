//! The failures that usually need another structure than any setting gives. For them the search makes no guesses.

use std::collections::BTreeSet;

use partita_scenario::{Guarantee, Run, Scenario};

#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Redesign {
    /// Stores disagree, and one service writes to several others.
    Outbox,
    /// A write has overwritten another one that it had not read, and no call is fenced.
    FencedLock,
    /// A history is not linearizable, and the stores only have quorums.
    Consensus,
}

impl Redesign {
    /// Returns the pattern against the failure of a run of a design.
    pub(crate) fn against(design: &Scenario, run: &Run) -> Option<Self> {
        let check = run.checks.iter().find(|check| check.verdict == run.verdict)?;
        let explained = run.details().finding(check);
        let given: BTreeSet<_> = design.guarantees().into_iter().flat_map(|(_, own)| own).collect();

        match explained.finding.check.as_str() {
            "agree" if design.has_dual_write() => Some(Self::Outbox),
            "linearizable" if design.has_only_weak_quorums() => Some(Self::Consensus),
            _ if given.contains(&Guarantee::Fencing) => None,
            _ => {
                explained.settings().iter().any(|it| it.is_cause && it.name == "fencing").then_some(Self::FencedLock)
            }
        }
    }
}
