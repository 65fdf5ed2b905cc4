//! Where late answers spent their time.

use partita_host::{Request, SpanKind};
use partita_kernel::Span;
use partita_load::Operation;

use super::diagnosis::Diagnosis;
use super::failure::{CauseKind, RequestCause};
use super::time_shares::{TimeShare, TimeShares};
use crate::explain::facts::chain::{Account, Chain};
use crate::explain::facts::nodes::NodeCause;
use crate::explain::facts::requests::Failed;
use crate::explain::facts::signature::CauseSignature;
use crate::explain::facts::time::{Admitter, TimeCause, TimeUse};

impl<'a> Diagnosis<'_, 'a> {
    /// Explains these operations, each of which comes with the root of its tree.
    pub(crate) fn of_late_answers(&self, late: &[(&'a Operation, usize)]) -> Option<Account> {
        let explainer = self.explainer;
        let shares = explainer.time_shares(late.iter().map(|&(_, root)| root), |_| true);
        let largest = shares.0.first()?;
        let mean =
            Span::from_nanos(u64::try_from(shares.total() / late.len() as u128 / 1_000 * 1_000).unwrap_or(u64::MAX));
        let breakdown = TimeCause::LateAnswers { count: late.len(), mean, shares: shares.breakdown(explainer)? };

        self.note_long_waits(&shares);
        self.weaknesses.note(|| self.serial_calls(late.iter().map(|&(_, root)| root).collect()));

        // The failure of a lost call names its fault, so the fault is not also reported as a condition.
        let used = largest.used;
        let reason = if used == TimeUse::LostCall { None } else { self.of_largest_part(&shares) };
        let behind = match used {
            TimeUse::LostCall => self.failures_before(late, used, Failed::CallsWithoutReply),
            TimeUse::Within(SpanKind::Backoff) => self.failures_before(late, used, Failed::CallsBeforeBackoff),
            TimeUse::Within(SpanKind::Queued) => self.failures_before(late, used, Failed::CallsBeforeRedelivery),
            TimeUse::Within(SpanKind::GuardWait | SpanKind::EntryWait) => {
                let admitter = match largest.guard {
                    Some(guard) => Admitter::Guard(guard.to_owned()),
                    None => Admitter::Entry(explainer.node_names(&largest.nodes())),
                };
                self.behind_guard(&self.waits_in(largest, &late[0].0.request), admitter)
            }
            _ => None,
        };

        let mechanism = self.slowness(used, largest.guard, &largest.nodes(), &largest.long_segments());
        Some(Account {
            signature: CauseSignature::of(mechanism).caused_by(behind.as_ref().map(|it| &it.signature)),
            causes: Chain::from(breakdown)
                .then(reason.unwrap_or(behind.into()))
                .then(self.late_by_peers(&shares, late)),
        })
    }

    /// Returns each segment of a share as the cause of a slow request.
    fn waits_in(&self, share: &TimeShare<'_>, request: &'a Request) -> Vec<RequestCause<'a>> {
        let spans = share.segments.iter().map(|segment| &self.explainer.trees.all()[segment.span]);
        spans.map(|span| self.explainer.cause_at(CauseKind::Slow(share.used), span.node, span, request)).collect()
    }

    /// Finds the peers for which the late answers waited, if they spent at least a third of their time inside replicas.
    fn late_by_peers(&self, shares: &TimeShares<'_>, late: &[(&'a Operation, usize)]) -> Option<NodeCause> {
        let used = TimeUse::Within(SpanKind::Serve);
        let share = shares.0.iter().find(|share| share.used == used && share.nanos * 3 >= shares.total())?;

        let are_reads = late.iter().filter(|(it, _)| it.request.is_read()).count() * 2 > late.len();
        let (typical, _) = late.iter().find(|(it, _)| it.request.is_read() == are_reads)?;
        self.wait_for_peers(used, &self.waits_in(share, &typical.request))
    }

    /// Explains the failed calls that made these operations spend time on an activity, such as a backoff.
    fn failures_before(
        &self,
        operations: &[(&'a Operation, usize)],
        used: TimeUse,
        population: Failed,
    ) -> Option<Account> {
        let explainer = self.explainer;
        let mut causes = Vec::new();
        for &(operation, root) in operations {
            let segments = explainer.critical_path(root).into_iter().filter(|segment| segment.used == used);
            let failed = segments.filter_map(|segment| explainer.failure_behind(&segment));
            causes.extend(failed.map(|span| explainer.cause_of(span, &operation.request)));
        }
        self.of_failures(&causes, population)
    }
}
