//! Head-of-line blocking: short requests wait for a core behind a few long computations.

use std::collections::{BTreeMap, BTreeSet};

use partita_host::{NodeId, SpanKind};
use partita_kernel::Span;

use super::diagnosis::Diagnosis;
use super::faults::Whereabouts;
use crate::explain::facts::load::LoadCause;
use crate::explain::facts::time::TimeUse;

/// A long computation takes at least this many times as long as the median one.
const LONG: u64 = 20;

impl Diagnosis<'_, '_> {
    /// Finds that most of the waits at `places` passed mostly during a single long computation, which no fault had prolonged.
    pub(crate) fn long_jobs(&self, nodes: &[NodeId], places: &[Whereabouts]) -> Option<LoadCause> {
        let explainer = self.explainer;
        let is_meant = explainer.among(nodes);
        let work = explainer.trees.all().iter().filter(|span| span.kind == SpanKind::Work && is_meant(span.node));

        let mut lengths: Vec<_> = work.clone().map(|span| span.end.since(span.start)).collect();
        lengths.sort_unstable();
        let usual = *lengths.get(lengths.len() / 2)?;
        let long = work.filter(|span| span.end.since(span.start) >= usual.times(LONG));
        let ends: BTreeMap<_, _> = long.map(|span| ((span.node, span.start), span.end)).collect();

        let mut blocked = 0;
        let mut jobs = BTreeSet::new();
        for &(node, (from, to)) in places {
            let middle = from + Span::from_nanos(to.since(from).as_nanos() / 2);
            let Some((&(at, start), &end)) = ends.range(..=(node, middle)).next_back() else { continue };
            if at == node && middle <= end && end.min(to).since(start.max(from)).times(2) >= to.since(from) {
                blocked += 1;
                jobs.insert((node, (start, end)));
            }
        }

        let jobs = Vec::from_iter(jobs);
        let longest = jobs.iter().map(|(_, (start, end))| end.since(*start)).max()?;
        let (faults, _) = self.prolonging_faults(TimeUse::Within(SpanKind::Work), nodes, &jobs);
        (blocked * 2 > places.len() && faults.is_empty()).then(|| LoadCause::LongJobs {
            service: explainer.owner(nodes[0]),
            count: jobs.len(),
            longest,
            usual,
        })
    }
}
