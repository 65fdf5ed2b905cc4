//! Detects overloaded services and the faults that preceded the overload.

use std::collections::BTreeSet;

use partita_fault::FaultReport;
use partita_host::{NodeId, RequestSpan, SpanKind};
use partita_kernel::{Gather, Span, Time};

use super::explainer::Explainer;
use super::faults::Whereabouts;
use crate::observe::load::LoadWindow;

/// The utilization, in percent, at or above which cores count as saturated.
const BUSY: u128 = 85;

/// The length of the look-back window in which events count as recent.
pub(crate) const RECENT: Span = Span::from_secs(2);

const fn is_request(span: &RequestSpan) -> bool {
    matches!(span.kind, SpanKind::Serve | SpanKind::Delivery)
}

/// Describes nodes whose cores were saturated.
pub(crate) struct Saturation<'a> {
    /// The utilization of the cores, in percent.
    pub(crate) busy: u64,
    /// The longest queue at any of the nodes, if more than one request waited.
    pub(crate) most_waiting: Option<u64>,
    /// The faults that started before the overload and may have triggered it.
    pub(crate) triggers: Vec<&'a FaultReport>,
}

impl<'a> Explainer<'a> {
    /// Returns the saturation of these nodes in a window, if they could not keep up.
    pub(crate) fn saturation(
        &self,
        load: &LoadWindow<'_>,
        nodes: &[NodeId],
        places: &[Whereabouts],
    ) -> Option<Saturation<'a>> {
        let (computed, cores) = load.busy_nodes(nodes)?;
        let busy = u128::from(computed.as_nanos()) * 100 / u128::from(cores.as_nanos().max(1));
        let first = places.iter().map(|&(_, (_, to))| to).min().filter(|_| busy >= BUSY)?;
        let most = nodes.iter().filter_map(|&node| load.most_waiting(node)).map(|(most, _)| most).max();
        let most_waiting = most.filter(|&most| most > 1);
        Some(Saturation { busy: busy as u64, most_waiting, triggers: self.triggers(nodes, first) })
    }

    /// Returns the last faults that hit the path of the nodes' requests before an overload, provided that the nodes had kept up
    /// until those faults.
    fn triggers(&self, nodes: &[NodeId], overloaded: Time) -> Vec<&'a FaultReport> {
        let way = self.way_through(nodes);
        let is_on_way = |fault: &FaultReport| {
            let mut hit = fault.targets.iter().copied().chain(fault.found.iter().map(|it| it.0));
            hit.any(|node| way.contains(&self.first_peer(node)))
        };
        let earlier = self.run.faults.iter().filter(|fault| fault.touched > 0 && is_on_way(fault));
        let mut earlier: Vec<_> =
            earlier.filter_map(|fault| Some((fault.start.filter(|&it| it <= overloaded)?, fault))).collect();
        let last = earlier.iter().map(|&(start, _)| start).max().unwrap_or(Time::ZERO);
        earlier.retain(|&(start, _)| last.since(start) <= RECENT);
        let first = earlier.iter().map(|&(start, _)| start).min();
        let is_calm = first.is_some_and(|first| self.was_calm(nodes, first));
        earlier.into_iter().map(|(_, fault)| fault).filter(|_| is_calm).collect()
    }

    /// Returns the clients, services and shards in the span trees of the requests that these nodes served. A service or shard
    /// is represented by its first replica.
    fn way_through(&self, nodes: &[NodeId]) -> BTreeSet<NodeId> {
        let spans = self.trees.all();
        let (mut roots, mut is_through) = (Vec::with_capacity(spans.len()), vec![false; spans.len()]);
        for (index, span) in spans.iter().enumerate() {
            roots.push(span.parent().map_or(index, |parent| roots[parent]));
            is_through[roots[index]] |= is_request(span) && nodes.contains(&span.node);
        }
        let on_way = spans.iter().zip(roots).filter(|&(_, root)| is_through[root]);
        let mut way = vec![false; self.run.simulation.nodes().count()];
        on_way.flat_map(|(span, _)| [span.node, span.peer]).for_each(|node| way[node.0 as usize] = true);
        self.run.simulation.nodes().filter(|node| way[node.0 as usize]).map(|node| self.first_peer(node)).gather()
    }

    /// Whether these nodes kept up shortly before `until`. The share of requests that had to wait approximates the server's
    /// utilization.
    fn was_calm(&self, nodes: &[NodeId], until: Time) -> bool {
        let spans = self.trees.all();
        let is_recent = |span: &RequestSpan| span.start < until && until.since(span.start) <= RECENT;
        let requests =
            spans.iter().enumerate().filter(|(_, it)| is_request(it) && is_recent(it) && nodes.contains(&it.node));
        let is_delay = |child: usize| {
            matches!(
                spans[child].kind,
                SpanKind::CoreWait | SpanKind::EntryWait | SpanKind::HostWait | SpanKind::Failure
            )
        };
        let (all, delayed) = requests.fold((0, 0), |(all, delayed), (index, _)| {
            (all + 1, delayed + u128::from(self.trees.children(index).any(is_delay)))
        });
        delayed * 100 <= all * BUSY
    }
}
