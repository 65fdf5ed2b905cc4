//! Cycle detection, without a search for the shortest cycle.
//!
//! A strongly connected component has a cycle through each of its edges. To find one without two consecutive rw
//! edges, each node is doubled: an rw edge leads to the second copy, which has no outgoing rw edges (Cerone and
//! Gotsman, "Analysing Snapshot Isolation", PODC 2016: `(ww ∪ wr) ; rw?` has no cycle).

use std::collections::{BTreeMap, VecDeque};

use petgraph::graph::{DiGraph, EdgeIndex, NodeIndex};
use petgraph::visit::EdgeRef;

use super::anomaly::AnomalyKind;
use super::cycles::{ALONE, Cycle, CycleStep, CyclicPart, components};
use super::graph::{DependencyKind, EdgeKind};
use super::level::Order;

/// Finds a cycle with rw edges among the edges that count for `order`. Unless `may_adjoin`, no two rw edges are
/// consecutive. The graph must have no cycle without rw edges.
pub(super) fn missed(core: &CyclicPart<'_>, order: Order, may_adjoin: bool) -> Option<Cycle> {
    let edges = &core.edges;
    // Odd nodes are the copies that are reached by an rw edge.
    let mut walks: DiGraph<(), EdgeIndex> = DiGraph::with_capacity(2 * edges.node_count(), 2 * edges.edge_count());
    for _ in 0..2 * edges.node_count() {
        walks.add_node(());
    }
    for edge in edges.edge_references().filter(|edge| edge.weight().order() <= order) {
        for is_apart in [0, 1] {
            if let Some(next) = apart(is_apart, *edge.weight(), may_adjoin) {
                let [from, to] = [(edge.source(), is_apart), (edge.target(), next)];
                let node = |(node, is_apart): (NodeIndex, usize)| NodeIndex::new(2 * node.index() + is_apart);
                walks.add_edge(node(from), node(to), edge.id());
            }
        }
    }
    let component = components(&walks, |_| true);
    let is_inside = |from: NodeIndex, to: NodeIndex| {
        component[from.index()] != ALONE && component[from.index()] == component[to.index()]
    };
    let first = walks
        .edge_references()
        .find(|edge| edges[*edge.weight()].is(DependencyKind::AntiRead) && is_inside(edge.source(), edge.target()))?;
    let mut came: BTreeMap<NodeIndex, EdgeIndex> = BTreeMap::new();
    let mut queue = VecDeque::from([first.target()]);
    while !came.contains_key(&first.source()) {
        let node = queue.pop_front()?;
        for edge in walks.edges(node).filter(|edge| is_inside(node, edge.target())) {
            came.entry(edge.target()).or_insert_with(|| {
                match core.is_hub(NodeIndex::new(edge.target().index() / 2)) {
                    true => queue.push_front(edge.target()),
                    false => queue.push_back(edge.target()),
                }
                edge.id()
            });
        }
    }
    let (mut walk, mut node) = (Vec::new(), first.source());
    while node != first.target() || walk.is_empty() {
        let edge = came[&node];
        walk.push(walks[edge]);
        node = walks.edge_endpoints(edge)?.0;
    }
    walk.push(*first.weight());
    walk.reverse();
    let steps = simple(core.steps(&walk));
    let order = steps.iter().map(|step| step.link.order()).max()?;
    Some(Cycle { kind: class(&steps), order, steps })
}

/// Returns the copy (0 or 1) of its target that an edge leads to from the copy `is_apart`, or `None` if the edge is
/// not allowed there.
const fn apart(is_apart: usize, link: EdgeKind, may_adjoin: bool) -> Option<usize> {
    match link {
        EdgeKind::Depends { dependency: DependencyKind::Through, .. } => Some(is_apart),
        EdgeKind::Depends { dependency: DependencyKind::AntiRead, .. } if may_adjoin => Some(0),
        EdgeKind::Depends { dependency: DependencyKind::AntiRead, .. } if is_apart == 1 => None,
        EdgeKind::Depends { dependency: DependencyKind::AntiRead, .. } => Some(1),
        _ => Some(0),
    }
}

fn is_anti_read(step: &CycleStep) -> bool {
    step.link.is(DependencyKind::AntiRead)
}

/// Whether a cycle has two consecutive rw edges.
fn adjoins(steps: &[CycleStep]) -> bool {
    let next = steps.iter().cycle().skip(1);
    steps.len() > 1 && steps.iter().zip(next).any(|(one, other)| is_anti_read(one) && is_anti_read(other))
}

fn class(steps: &[CycleStep]) -> AnomalyKind {
    match steps.iter().filter(|step| is_anti_read(step)).count() {
        0 | 1 => AnomalyKind::GSingle,
        _ if adjoins(steps) => AnomalyKind::G2Item,
        _ => AnomalyKind::GNonadjacent,
    }
}

/// Reduces a closed walk to a simple cycle. A repeated transaction splits the walk in two, and if the walk has no
/// consecutive rw edges, neither has one of the halves.
fn simple(mut steps: Vec<CycleStep>) -> Vec<CycleStep> {
    loop {
        let mut met: BTreeMap<usize, usize> = BTreeMap::new();
        let again = steps.iter().enumerate().find_map(|(place, step)| Some((met.insert(step.from, place)?, place)));
        let Some((from, to)) = again else { return steps };
        let inner: Vec<CycleStep> = steps.drain(from..to).collect();
        if adjoins(&steps) {
            steps = inner;
        }
    }
}
