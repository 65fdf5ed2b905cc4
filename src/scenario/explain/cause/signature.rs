//! The signatures of the causes of failed and late requests.

use partita_host::{CallLoss, NodeId, SpanKind};

use super::diagnosis::Diagnosis;
use super::failure::{CauseKind, RequestCause, nodes_of, places_of};
use super::faults::Whereabouts;
use crate::explain::facts::requests::Failed;
use crate::explain::facts::signature::{CauseSignature, Mechanism};
use crate::explain::facts::time::TimeUse;

impl<'a> Diagnosis<'_, 'a> {
    /// Returns the signature of a group's cause.
    pub(crate) fn signature(&self, group: &[RequestCause<'a>], population: Failed) -> CauseSignature {
        let RequestCause { kind, name, from, node, .. } = group[0];
        let mechanism = match kind {
            CauseKind::TooFewReplicas(_) | CauseKind::Unconfirmed(_) => Mechanism::TooFewReplicas,
            CauseKind::NoFixedPrimary => Mechanism::NoLeader { is_first_election: false },
            CauseKind::NoLeader => {
                let first_gap = self.explainer.leaderless(node).first();
                Mechanism::NoLeader { is_first_election: first_gap.is_some_and(|&(_, end)| from < end) }
            }
            // Whether a crash hits a request in transit or during processing is only a matter of timing.
            CauseKind::Died => Mechanism::Lost(CallLoss::Down),
            CauseKind::Lost(loss) => Mechanism::Lost(loss),
            CauseKind::Ended(outcome) => Mechanism::Ended(outcome),
            CauseKind::Slow(used) => self.slowness(used, name, &nodes_of(group), &places_of(group)),
            CauseKind::NoReadyReplica => Mechanism::NoReadyReplica,
            CauseKind::Killed => Mechanism::Killed,
            CauseKind::RefusedAtEntry | CauseKind::RefusedByGuard => {
                Mechanism::Refused { is_at_entry: kind == CauseKind::RefusedAtEntry, guard: name.map(str::to_owned) }
            }
        };
        let behind = match kind {
            CauseKind::NoReadyReplica | CauseKind::Killed => self.failed_probes(group, population),
            CauseKind::Slow(TimeUse::Within(SpanKind::EntryWait | SpanKind::GuardWait))
            | CauseKind::RefusedAtEntry
            | CauseKind::RefusedByGuard => self.guard_of(group, population),
            _ => None,
        };
        CauseSignature::of(mechanism).caused_by(behind.as_ref().map(|it| &it.signature))
    }

    /// Returns the mechanism of a slow activity: its service, and whether a fault prolonged it.
    pub(crate) fn slowness(
        &self,
        used: TimeUse,
        guard: Option<&str>,
        nodes: &[NodeId],
        places: &[Whereabouts],
    ) -> Mechanism {
        Mechanism::Slow {
            used,
            service: nodes.first().and_then(|&node| self.explainer.service_name(node)),
            guard: guard.map(str::to_owned),
            has_fault: !self.prolonging_faults(used, nodes, places).0.is_empty(),
        }
    }
}
