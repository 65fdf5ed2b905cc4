//! The usual times and numbers of the calls in a run. The search for remedies fits new guards to them.

use std::collections::BTreeMap;

use partita_host::{NodeId, RequestSpan, SpanKind, SpanOutcome};
use partita_kernel::{Span, Time};

use crate::explain::cause::Explainer;

/// The smallest number of answers from which usual values are taken.
const FEWEST: usize = 10;

/// The calls from a service or a client to one service, or the requests at the entry of a service.
#[derive(Clone, Debug)]
#[non_exhaustive]
pub struct CallProfile {
    /// The service or the client.
    pub owner: String,
    /// `None` for the entry of the owner.
    pub callee: Option<String>,
    /// The p99 of the answers before the first fault.
    pub latency: Option<Span>,
    /// The largest number of those calls that one replica had open at once.
    pub concurrency: Option<u64>,
    /// The longest time in which all calls failed.
    pub outage: Span,
}

pub(crate) fn call_profiles(explainer: &Explainer<'_>) -> Vec<CallProfile> {
    let faults = explainer.run.faults.iter().filter(|fault| fault.touched > 0);
    let calm_until = faults.filter_map(|fault| fault.start).min().unwrap_or(Time::MAX);

    let mut groups = BTreeMap::<_, Vec<&RequestSpan>>::new();
    for span in explainer.trees.all().iter().filter(|span| span.parent().is_some()) {
        let callee = match span.kind {
            SpanKind::Call => explainer.service(span.peer),
            SpanKind::Serve => None,
            _ => continue,
        };
        groups.entry((explainer.service(span.node).ok_or(span.node), callee)).or_default().push(span);
    }

    let mut profiles = Vec::new();
    for ((_, callee), spans) in groups {
        let mut calm = spans.clone();
        calm.retain(|span| span.outcome == SpanOutcome::Done && span.end < calm_until);
        let mut latencies: Vec<_> = calm.iter().map(|span| span.end.since(span.start)).collect();
        latencies.sort_unstable();

        let is_known = calm.len() >= FEWEST;
        profiles.push(CallProfile {
            owner: explainer.owner(spans[0].node).0,
            callee: callee.and_then(|_| explainer.service_name(spans[0].peer)),
            latency: is_known.then(|| latencies[latencies.len() * 99 / 100]),
            concurrency: is_known.then(|| most_at_once(&calm)),
            outage: longest_outage(&spans),
        });
    }
    profiles
}

fn most_at_once(spans: &[&RequestSpan]) -> u64 {
    let mut changes: Vec<(NodeId, Time, i64)> =
        spans.iter().flat_map(|span| [(span.node, span.start, 1), (span.node, span.end, -1)]).collect();
    changes.sort_unstable();

    let mut open = 0;
    let mut most = 1;
    for (_, _, change) in changes {
        open += change;
        most = open.max(most);
    }
    most.unsigned_abs()
}

/// Returns the longest time between the starts of failed calls without a success between them. `spans` are ordered by their start.
fn longest_outage(spans: &[&RequestSpan]) -> Span {
    let outages = spans.split(|span| !span.has_failed());
    outages.filter_map(|failed| Some(failed.last()?.start.since(failed.first()?.start))).max().unwrap_or_default()
}
