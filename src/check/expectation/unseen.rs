//! Services whose replicas do not show their objects ([`View::hides_objects`](partita_host::View::hides_objects)): their final
//! state is inferred from the reads of clients.

use super::{Evidence, Expectation};
use crate::durability::{FinalState, lost_writes};
use crate::sentence::{by_number, count};
use crate::verdict::{Check, Verdict};
use crate::window::Phase;
use crate::writes::can_be_lost;

impl Expectation {
    /// Judges the expectation of such a service. `evidence` has no replicas. What speaks of the final state holds only where
    /// reads show all of it. `advice` says how it could be shown, if it is asked.
    #[doc(hidden)]
    pub fn judge_unseen(&self, phase: Phase, evidence: &Evidence<'_>, advice: &dyn Fn() -> Option<String>) -> Check {
        let check = self.judge(phase, evidence);
        let missing = match self {
            Self::LostWrites { .. } => evidence.unread_writes(),
            Self::Resurrected { .. } | Self::Convergence => Some("nothing shows their final state".to_owned()),
            _ => None,
        };
        let Some(missing) = missing.filter(|_| !matches!(check.verdict, Verdict::Refuted(_))) else { return check };
        let usual = match self {
            Self::LostWrites { .. } => "Implement `Node::observe`, or set \"final_reads\".",
            _ => "Implement `Node::observe`.",
        };
        let advice = advice().unwrap_or_else(|| usual.to_owned());
        let explanation = format!("The replicas do not show their objects, and {missing}. {advice}");
        Check { verdict: Verdict::Inconclusive, observed: "unknown".to_owned(), explanation, ..check }
    }
}

impl Evidence<'_> {
    /// How many acknowledged writes no later read tells of, in words; `None` if there is none.
    fn unread_writes(&self) -> Option<String> {
        let all = self.history.operations.iter().filter(|operation| can_be_lost(operation)).count();
        let unread = all - lost_writes(self.history, &FinalState::default()).examined;
        let were = by_number(unread, "was", "were");
        (unread > 0).then(|| format!("{unread} of {} {were} not read later", count(all, "acknowledged write")))
    }
}
