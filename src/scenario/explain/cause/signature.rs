//! The signatures of the causes of failed and late requests.

use partita_host::{CallLoss, NodeId, SpanKind};

use crate::explain::cause::critical_path::TimeUse;
use crate::explain::cause::failure::{CauseKind, RequestCause};
use crate::explain::cause::faults::Whereabouts;
use crate::explain::cause::finding::{CauseSignature, Mechanism};
use crate::explain::words::sentences::{Account, FailureSubject, nodes_of, places_of};

impl<'a> Account<'_, 'a> {
    /// Returns the signature of a group's cause.
    pub(crate) fn signature(&self, group: &[RequestCause<'a>], subject: FailureSubject) -> CauseSignature {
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
            CauseKind::NoReadyReplica | CauseKind::Killed => self.failed_probes(group, subject),
            CauseKind::Slow(TimeUse::Within(SpanKind::EntryWait | SpanKind::GuardWait))
            | CauseKind::RefusedAtEntry
            | CauseKind::RefusedByGuard => {
                subject.is_detailed().then(|| self.behind_guard(group, "it".into())).flatten()
            }
            _ => None,
        };
        CauseSignature::of(mechanism).caused_by(behind.as_ref())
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
            has_fault: !self.prolonging(used, nodes, places).0.is_empty(),
        }
    }
}
