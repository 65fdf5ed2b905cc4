//! Services whose replicas do not show their objects ([`View::hides_objects`](partita_host::View::hides_objects)): their final
//! state is inferred from the reads of clients.

use super::{Evidence, Expectation};
use crate::durability::lost_writes_describing;
use crate::final_state::LiveReplicas;
use crate::finding::{Finding, Text, text};
use crate::sentence::by_number;
use crate::verdict::Verdict;
use crate::window::Phase;
use crate::writes::can_be_lost;

impl Finding {
    /// Judges an expectation for a service that hides its objects, so that `evidence` has no replicas. An expectation about the
    /// final state holds only if reads show all of that state. `advice` replaces the usual advice on how to expose it.
    #[must_use]
    pub fn of_hidden_objects(
        expectation: &Expectation,
        phase: Phase,
        evidence: &Evidence<'_>,
        advice: Option<Text>,
    ) -> Self {
        let finding = Self::of(expectation, phase, evidence);
        let missing = match expectation {
            Expectation::LostWrites { .. } => evidence.unread_writes(),
            Expectation::Resurrected { .. } | Expectation::Convergence => {
                Some("nothing shows their final state".into())
            }
            _ => None,
        };
        let Some(missing) = missing.filter(|_| !finding.is_refuted()) else { return finding };
        let advice = advice.unwrap_or_else(|| match expectation {
            Expectation::LostWrites { .. } => text!("Implement `Node::observe`, or set \"final_reads\"."),
            _ => text!("Implement `Node::observe`."),
        });
        let explanation = text!("The replicas do not show their objects, and {}. {}", missing, advice);
        Self { verdict: Verdict::Inconclusive, observed: "unknown".into(), measured: None, explanation, ..finding }
    }
}

impl Evidence<'_> {
    /// Says how many acknowledged writes were not read later; `None` if all were.
    fn unread_writes(&self) -> Option<Text> {
        let all = self.history.operations.iter().filter(|operation| can_be_lost(operation)).count();
        let unread = all - lost_writes_describing(self.history, &LiveReplicas::default(), &|_| false).examined.len();
        let were = by_number(unread, "was", "were");
        (unread > 0)
            .then(|| text!("{} of {} {} not read later", unread, Text::count(all, "acknowledged write"), were))
    }
}
