//! The node from which an outdated answer came, and what the record shows about its copy of the object.

use partita_check::LEADER;
use partita_host::{Key, NodeId, SpanKind, SpanOutcome};
use partita_kernel::Time;

use super::explainer::Explainer;
use super::failure::RequestCause;

/// Why a cache still had an old value.
pub(crate) enum OldEntry<'a> {
    /// The cache asked for a fresh value, and that call failed.
    RefreshFailed(RequestCause<'a>),
    /// The write sent this replica nothing. It may have told another replica.
    NotInvalidated(Option<NodeId>),
    InvalidationLost(RequestCause<'a>),
    /// The cache stored an old value after the invalidation. `source` is the serve span in which a store supplied the value.
    Refilled {
        invalidated: Time,
        filled: Time,
        source: Option<usize>,
    },
}

impl<'a> Explainer<'a> {
    /// Returns the serve span in which the value of a read originated; `None` if several services supplied one.
    pub(crate) fn source_of_answer(&self, read: usize, key: Key) -> Option<usize> {
        let spans = self.trees.all();
        let mut at = if spans[read].kind == SpanKind::Call { self.trees.children(read).next()? } else { read };
        loop {
            let supplies = |&call: &usize| {
                let (span, summary) = (&spans[call], self.trees.summary(call));
                (span.kind, span.outcome, summary.key) == (SpanKind::Call, SpanOutcome::Done, Some(key))
                    && summary.is_read
                    && !summary.is_denied
                    && span.end <= spans[at].end
            };
            let mut calls = self.trees.children(at).filter(supplies);
            let Some(first) = calls.next() else {
                match self.trees.children(at).find(|&child| spans[child].kind == SpanKind::SharedWait) {
                    // The owner of shared work began before the wait for it.
                    Some(wait) => at = spans[wait].shared().filter(|&owner| owner < at)?,
                    None => return (spans[at].kind == SpanKind::Serve).then_some(at),
                }
                continue;
            };
            if calls.any(|other| self.service(spans[other].peer) != self.service(spans[first].peer)) {
                return None;
            }
            let earliest = self.trees.children(at).filter(supplies).min_by_key(|&call| spans[call].end)?;
            at = self.trees.children(earliest).next()?;
        }
    }

    /// Finds why the cache that served `answer` lacked the effect of the write with this root.
    pub(crate) fn old_entry(&self, answer: usize, write: usize, key: Key) -> Option<OldEntry<'a>> {
        let spans = self.trees.all();
        let (node, read_at) = (spans[answer].node, spans[answer].end);
        let mut failures =
            self.trees.children(answer).filter(|&it| spans[it].has_failed() && spans[it].end <= read_at);
        if let Some(failed) = failures.next_back() {
            return self.failure_of(failed).map(OldEntry::RefreshFailed);
        }
        let is_invalidation = |&call: &usize| {
            let (span, summary) = (&spans[call], self.trees.summary(call));
            (span.kind, summary.key, summary.is_change) == (SpanKind::Call, Some(key), true)
                && self.service(span.peer) == self.service(node)
                && span.start <= read_at
        };
        let all: Vec<_> = self.subtree(write).into_iter().map(|(index, _)| index).filter(is_invalidation).collect();
        let mut own = all.iter().copied().filter(|&call| spans[call].peer == node);
        let Some(served) = own.clone().find_map(|call| self.trees.children(call).next()) else {
            return match own.next_back() {
                Some(lost) => self.failure_of(lost).map(OldEntry::InvalidationLost),
                None => Some(OldEntry::NotInvalidated(all.last().map(|&call| spans[call].peer))),
            };
        };
        let invalidated = spans[served].end;
        // A cache beside its store is filled by its callers, and another one fetches values itself.
        let refill = |index: usize| {
            let (span, summary) = (&spans[index], self.trees.summary(index));
            let (filled, read) = match span.kind {
                SpanKind::Serve if summary.is_fill => (span.end, spans[span.parent()?].parent()?),
                SpanKind::Call if summary.is_read && span.outcome == SpanOutcome::Done => (span.end, index),
                _ => return None,
            };
            let is_meant = span.node == node && summary.key == Some(key) && (invalidated..=read_at).contains(&filled);
            is_meant.then_some((filled, read))
        };
        let (filled, read) = (0..spans.len()).filter_map(refill).max()?;
        Some(OldEntry::Refilled { invalidated, filled, source: self.source_of_answer(read, key) })
    }

    /// Returns the epoch that a node led at an instant, and since when.
    pub(crate) fn leadership(&self, node: NodeId, at: Time) -> Option<(u64, Time)> {
        let mut led = self.run.simulation.roles().iter().filter(|taken| (taken.node, taken.role) == (node, LEADER));
        led.rfind(|taken| taken.at <= at && taken.until.is_none_or(|until| at <= until)).map(|it| (it.epoch, it.at))
    }
}
