//! The sentences on where late answers spent their time.

use partita_check::finding::{Text, text};
use partita_host::SpanKind;
use partita_kernel::Span;
use partita_load::Operation;

use crate::explain::cause::critical_path::{PathSegment, TimeUse};
use crate::explain::cause::failure::CauseKind;
use crate::explain::cause::finding::{CauseSignature, RequestAccount};
use crate::explain::cause::time_shares::TimeShares;
use crate::explain::words::sentences::{Account, FailureSubject};

impl<'a> Account<'_, 'a> {
    /// Explains where the late answers spent their time.
    pub(crate) fn of_late_answers(&self, late: &[(&'a Operation, usize)]) -> Option<RequestAccount> {
        let explainer = self.explainer;
        let shares = explainer.time_shares(late.iter().map(|&(_, root)| root), |_| true);
        let (words, largest) = (shares.in_words(explainer)?, shares.0.first()?);
        let mean = shares.0.iter().map(|share| share.nanos).sum::<u128>() / late.len() as u128;
        let mean = Span::from_nanos(u64::try_from(mean / 1_000 * 1_000).unwrap_or(u64::MAX));
        let took = if late.len() == 1 {
            text!("The one late answer took {}", mean)
        } else {
            text!("The {} late answers took {} on average", late.len(), mean)
        };
        let (nodes, used) = (largest.nodes(), largest.used);
        let places = largest.long_segments();
        let is_explained_behind =
            matches!(used, TimeUse::LostCall | TimeUse::Within(SpanKind::Backoff | SpanKind::GuardWait));
        let condition = (!is_explained_behind).then(|| self.condition_of_largest(&shares)).flatten();
        let behind = match used {
            TimeUse::LostCall | TimeUse::Within(SpanKind::Backoff | SpanKind::Queued) => {
                self.failures_before(late, used)
            }
            TimeUse::Within(SpanKind::GuardWait | SpanKind::EntryWait) => {
                let wait = |it: &PathSegment| {
                    let span = &explainer.trees.all()[it.span];
                    explainer.cause_at(CauseKind::Slow(used), span.node, span, &late[0].0.request)
                };
                let admitter = match largest.guard {
                    Some(guard) => text!("the {}", guard.replace('_', " ")),
                    None => explainer.who(&nodes),
                };
                self.behind_guard(&largest.segments.iter().map(wait).collect::<Vec<_>>(), admitter)
            }
            _ => None,
        };
        let signature =
            CauseSignature::of(self.slowness(used, largest.guard, &nodes, &places)).caused_by(behind.as_ref());
        let detail = condition.or_else(|| behind.map(|behind| behind.sentences));
        Some(RequestAccount {
            signature,
            sentences: text!("{}: {}.", took, words).then(detail).then(self.late_by_peers(&shares, late)),
        })
    }

    /// Says for which peers the late answers waited, if they spent at least a third of their time inside replicas.
    fn late_by_peers(&self, shares: &TimeShares<'_>, late: &[(&'a Operation, usize)]) -> Option<Text> {
        let (used, total) =
            (TimeUse::Within(SpanKind::Serve), shares.0.iter().map(|share| share.nanos).sum::<u128>());
        let share = shares.0.iter().find(|share| share.used == used && share.nanos * 3 >= total)?;
        let writes = late.iter().filter(|(operation, _)| !operation.request.is_read());
        let (typical, _) = if writes.clone().count() * 2 >= late.len() {
            writes.clone().next()?
        } else {
            late.iter().find(|(it, _)| it.request.is_read())?
        };
        let cause = |it: &PathSegment| {
            self.explainer.cause_at(
                CauseKind::Slow(used),
                it.node,
                &self.explainer.trees.all()[it.span],
                &typical.request,
            )
        };
        self.wait_for_peers(used, &share.segments.iter().map(cause).collect::<Vec<_>>())
    }

    /// Returns a sentence that says why the activity with the largest share took long, if the run shows a reason.
    pub(crate) fn condition_of_largest(&self, shares: &TimeShares<'_>) -> Option<Text> {
        let largest = shares.0.first()?;
        let nodes = largest.nodes();
        let condition = self.condition(largest.used, &nodes, &largest.long_segments())?;
        Some(text!(
            "The largest part was spent {}{}",
            self.explainer.use_in_words(largest.used, &nodes, largest.guard),
            condition
        ))
    }

    /// Explains the failed calls on the critical paths of these operations: calls that were lost, or that led to a backoff or a
    /// redelivery.
    fn failures_before(&self, operations: &[(&'a Operation, usize)], used: TimeUse) -> Option<RequestAccount> {
        let (explainer, mut causes) = (self.explainer, Vec::new());
        for &(operation, root) in operations {
            let segments = explainer.critical_path(root).into_iter().filter(|segment| segment.used == used);
            let failed = segments.filter_map(|segment| explainer.failure_behind(&segment));
            causes.extend(failed.map(|span| explainer.cause_of(span, &operation.request)));
        }
        let which = match used {
            TimeUse::LostCall => "without a reply",
            TimeUse::Within(SpanKind::Queued) => "of workers that led to a redelivery",
            _ => "before a backoff",
        };
        self.of_failures(causes, FailureSubject::Behind("call", which))
    }
}
