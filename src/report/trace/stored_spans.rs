//! The spans of an operation, as a trace file stores them.

use serde::{Deserialize, Serialize};

use partita_host::{CallId, RequestSpan, SpanKind, SpanOutcome, SpanTrees};

use super::error_types::ErrorType;

/// The kinds of leg. Trace files store their names.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
pub(crate) enum LegKind {
    /// A call, from its request to its end, as the caller sees it.
    Call,
    /// The handling of a request by a node, from its arrival until the reply leaves.
    Serve,
    /// The handling of a queue's message by a worker.
    Delivery,
    /// A message between replicas, from its sending to its receipt.
    Message,
    Disk,
    /// A core at work.
    Work,
    Wait,
    /// An instant at which a node refused the request.
    Failure,
}

/// A span below an operation. `docs/reference/trace-format.md` describes the fields.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub(super) struct StoredSpan {
    pub(super) kind: LegKind,
    /// The start and the end, in nanoseconds.
    pub(super) ns: (u64, u64),
    /// The node and its peer.
    pub(super) at: (u32, u32),
    /// An earlier span of the operation; `None` for the operation itself.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(super) parent: Option<usize>,
    /// The number of a call.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(super) call: Option<u64>,
    /// The endpoint that a call asks for.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(super) endpoint: Option<String>,
    /// What a wait was for.
    #[serde(default, skip_serializing_if = "String::is_empty")]
    pub(super) name: String,
    /// Empty if the span ended with a full answer.
    #[serde(default, skip_serializing_if = "String::is_empty")]
    pub(super) outcome: String,
    /// The operation whose work the span waited for, by its place in the header.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(super) shared: Option<usize>,
}

/// The outcomes that are not errors.
pub(super) const DEGRADED: &str = "degraded";
const REDIRECTED: &str = "redirected";
const OPEN: &str = "open";

impl StoredSpan {
    pub(super) fn is_error(&self) -> bool {
        !["", DEGRADED, REDIRECTED, OPEN].contains(&self.outcome.as_str())
    }

    /// The spans below a root, each after its parent. `place_of` returns the place of the operation that has a given root.
    pub(super) fn below(
        trees: &SpanTrees,
        root: usize,
        place_of: impl Fn(usize) -> Option<usize>,
        endpoint_of: impl Fn(CallId) -> Option<String>,
    ) -> Vec<Self> {
        let all = trees.all();
        let root_of = |span: usize| std::iter::successors(Some(span), |&span| all[span].parent()).last();
        let (mut stored, mut open) = (Vec::new(), Vec::new());
        open.extend(trees.children(root).rev().map(|child| (child, None)));
        while let Some((index, parent)) = open.pop() {
            let span = &all[index];
            if span.kind == SpanKind::Queued && span.start == span.end {
                continue;
            }
            let guard = trees.name_of(span).unwrap_or("guard");
            let (kind, name) = kind_and_name(span.kind, guard);
            open.extend(trees.children(index).rev().map(|child| (child, Some(stored.len()))));
            stored.push(Self {
                kind,
                ns: (span.start.as_nanos(), span.end.as_nanos()),
                at: (span.node.0, span.peer.0),
                parent,
                call: span.call().map(|call| call.number()),
                endpoint: span.call().and_then(&endpoint_of),
                name: name.to_owned(),
                outcome: outcome(span, guard),
                shared: span.shared().and_then(root_of).and_then(&place_of),
            });
        }
        stored
    }
}

fn kind_and_name(kind: SpanKind, guard: &str) -> (LegKind, &str) {
    match kind {
        SpanKind::Operation | SpanKind::Call => (LegKind::Call, ""),
        SpanKind::Serve => (LegKind::Serve, ""),
        SpanKind::Delivery => (LegKind::Delivery, ""),
        SpanKind::Work => (LegKind::Work, ""),
        SpanKind::Failure => (LegKind::Failure, ""),
        SpanKind::Queued => (LegKind::Wait, "queue"),
        SpanKind::Sleep => (LegKind::Wait, "step"),
        SpanKind::SessionWait => (LegKind::Wait, "session"),
        SpanKind::EntryWait => (LegKind::Wait, "entry"),
        SpanKind::CoreWait => (LegKind::Wait, "core"),
        SpanKind::HostWait => (LegKind::Wait, "process"),
        SpanKind::GuardWait => (LegKind::Wait, guard),
        SpanKind::Backoff => (LegKind::Wait, "backoff"),
        SpanKind::LockWait => (LegKind::Wait, "lock"),
        SpanKind::SharedWait => (LegKind::Wait, "shared"),
    }
}

fn outcome(span: &RequestSpan, guard: &str) -> String {
    let error = match span.outcome {
        SpanOutcome::Refused => return format!("{}{guard}", ErrorType::Rejected.outcome()),
        SpanOutcome::Done => return String::new(),
        SpanOutcome::Open => return OPEN.to_owned(),
        SpanOutcome::Degraded => return DEGRADED.to_owned(),
        SpanOutcome::Redirected => return REDIRECTED.to_owned(),
        SpanOutcome::Overloaded => ErrorType::Overloaded,
        SpanOutcome::Unavailable if span.kind == SpanKind::Failure => ErrorType::NoReadyReplica,
        SpanOutcome::Unavailable => ErrorType::Unavailable,
        SpanOutcome::Unsupported => ErrorType::Unsupported,
        SpanOutcome::NotUnderstood => ErrorType::NotUnderstood,
        SpanOutcome::Compensated => ErrorType::Compensated,
        SpanOutcome::Fenced => ErrorType::Fenced,
        SpanOutcome::LockHeld => ErrorType::LockHeld,
        SpanOutcome::LockLost => ErrorType::LockLost,
        SpanOutcome::InjectedError => ErrorType::InjectedError,
        SpanOutcome::UnknownEndpoint => ErrorType::UnknownEndpoint,
        SpanOutcome::Failed | SpanOutcome::FailedOnPurpose => ErrorType::Failed,
        SpanOutcome::Unknown => ErrorType::Unknown,
        SpanOutcome::ConnectionRefused => ErrorType::Refused,
        SpanOutcome::ConnectionReset => ErrorType::Reset,
        SpanOutcome::TimedOut => ErrorType::Timeout,
        SpanOutcome::Crashed => ErrorType::Crashed,
    };
    error.outcome().to_owned()
}
