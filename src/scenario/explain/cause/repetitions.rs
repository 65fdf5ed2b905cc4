//! The calls and deliveries that repeat an earlier attempt, and the work that they cause.

use std::collections::BTreeMap;

use crate::explain::facts::load::RepeatKind;
use partita_host::{NodeId, SpanKind, SpanOutcome, SpanTrees};
use partita_kernel::Span;

/// The longest time that a caller is taken to need for going on to another replica.
const AT_ONCE: Span = Span::from_millis(1);

/// An attempt that repeats an earlier one. Both are indices of spans.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Repetition {
    pub(crate) kind: RepeatKind,
    attempt: u32,
    previous: u32,
}

impl Repetition {
    pub(crate) const fn attempt(self) -> usize {
        self.attempt as usize
    }

    pub(crate) const fn previous(self) -> usize {
        self.previous as usize
    }

    /// Whether the service may do the work of both attempts.
    pub(crate) const fn adds_load(self) -> bool {
        matches!(self.kind, RepeatKind::Retry | RepeatKind::Hedge | RepeatKind::Redelivery)
    }
}

/// The repetitions of a run, by span.
pub(crate) struct Repetitions {
    of_spans: Vec<Option<Repetition>>,
    is_followed_at_once: Vec<bool>,
}

impl Repetitions {
    /// Returns the repetition that a span is, or else the nearest one above it that adds load.
    pub(crate) fn of(&self, span: usize) -> Option<Repetition> {
        self.of_spans[span]
    }

    /// Whether a caller went on to another replica right after this call, below its guards.
    pub(crate) fn is_followed_at_once(&self, call: usize) -> bool {
        self.is_followed_at_once[call]
    }

    /// Finds the repetitions in the trees. `service` returns the service of a node.
    pub(crate) fn find(trees: &SpanTrees, service: impl Fn(NodeId) -> Option<usize>) -> Self {
        let spans = trees.all();
        let mut found: Vec<Option<Repetition>> = vec![None; spans.len()];
        let mut is_followed_at_once = vec![false; spans.len()];
        for parent in 0..spans.len() {
            let (inherited, mut last) = (found[parent].filter(|it| it.adds_load()), BTreeMap::new());
            for child in trees.children(parent) {
                found[child] = inherited;
                let span = &spans[child];
                let target = match span.kind {
                    SpanKind::Call => span.peer,
                    SpanKind::Delivery => span.node,
                    _ => continue,
                };
                let key = (span.kind, service(target), trees.summary(child).identity);
                let Some(previous) = last.insert(key, child) else { continue };
                let Some(kind) = Self::repeat_kind(trees, previous, child) else { continue };
                let own = Repetition { kind, attempt: child as u32, previous: previous as u32 };
                is_followed_at_once[previous] = !own.adds_load();
                found[child] = found[previous].filter(|it| it.adds_load() && !own.adds_load()).or(Some(own));
            }
        }
        Self { of_spans: found, is_followed_at_once }
    }

    fn repeat_kind(trees: &SpanTrees, previous: usize, attempt: usize) -> Option<RepeatKind> {
        let (before, span) = (&trees.all()[previous], &trees.all()[attempt]);
        let is_at_once = span.start.since(before.end) <= AT_ONCE && before.peer != span.peer;
        match before.outcome {
            _ if span.kind == SpanKind::Delivery => Some(RepeatKind::Redelivery),
            // Without an idempotency key, parallel calls may be different requests.
            _ if before.end > span.start => (trees.summary(attempt).identity != 0).then_some(RepeatKind::Hedge),
            SpanOutcome::Redirected if is_at_once => Some(RepeatKind::Redirect),
            SpanOutcome::ConnectionRefused | SpanOutcome::Unavailable if is_at_once => Some(RepeatKind::Failover),
            _ => before.has_failed().then_some(RepeatKind::Retry),
        }
    }
}
