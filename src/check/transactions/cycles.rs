//! Cycles of dependencies, by class.
//!
//! Only transactions in a strongly connected component can lie on a cycle. For each class of cycle, a breadth-first
//! search starts at every edge that the class requires and follows the edges that it allows. Its state is a node and
//! a *phase*, which records the rw edges passed so far. The shortest simple cycle is kept. If the budget runs out
//! before any is found, a linear-time fallback takes over ([`closed`](super::closed)).

use std::collections::{BTreeSet, VecDeque};

use petgraph::algo::kosaraju_scc;
use petgraph::graph::{DiGraph, EdgeIndex, NodeIndex};
use petgraph::visit::{EdgeFiltered, EdgeRef};

use super::anomaly::AnomalyKind;
use super::closed::missed;
use super::criterion::Criterion;
use super::graph::{DependencyGraph, DependencyKind, EdgeEvidence, EdgeKind};
use super::level::Order;
use crate::budget::Budget;

/// One edge of a cycle, between two transactions.
#[derive(Clone, Copy, Debug)]
pub(super) struct CycleStep {
    pub(super) from: usize,
    pub(super) to: usize,
    pub(super) link: EdgeKind,
    /// The evidence from which a dependency was inferred.
    pub(super) fact: Option<EdgeEvidence>,
}

pub(super) struct Cycle {
    pub(super) kind: AnomalyKind,
    pub(super) order: Order,
    pub(super) steps: Vec<CycleStep>,
}

impl Cycle {
    /// Returns the weakest visibility model that the cycle violates, if it shows a transaction that misses a write of
    /// a transaction that it sees.
    pub(super) fn model(&self) -> Option<Criterion> {
        let (missed, sight): (Vec<&CycleStep>, Vec<&CycleStep>) =
            self.steps.iter().partition(|step| step.link.is(DependencyKind::AntiRead));
        let is_session = |step: &&CycleStep| matches!(step.link, EdgeKind::Precedes(Order::Session));
        let is_sight = |step: &&CycleStep| is_session(step) || step.link.is(DependencyKind::Read);
        match missed[..] {
            [missed] if missed.link.order() <= Order::Session && sight.iter().all(is_sight) => {
                let is_direct = sight.len() == 1 || sight.iter().all(is_session);
                let is_atomic = is_direct && missed.link.order() == Order::Any;
                Some(if is_atomic { Criterion::ReadAtomic } else { Criterion::Causal })
            }
            _ => None,
        }
    }
}

const CLASSES: [AnomalyKind; 5] =
    [AnomalyKind::G0, AnomalyKind::G1c, AnomalyKind::GSingle, AnomalyKind::GNonadjacent, AnomalyKind::G2Item];

/// Returns the shortest cycle found of each class, under the weakest order that has one. The search for each class
/// and order may examine as many edges as the budget has steps, and at least every edge once. Whatever the budget,
/// each of these is found if it exists, or a more serious one instead: a ww cycle, a cycle of ww and wr edges, a
/// cycle without consecutive rw edges, and any cycle.
pub(super) fn cycles(graph: &DependencyGraph, budget: Budget) -> Vec<Cycle> {
    let core = CyclicPart::new(graph);
    let mut found: Vec<Cycle> = Vec::new();
    if core.edges.edge_count() == 0 {
        return found;
    }
    for order in Order::ALL {
        let mut is_cut_short = false;
        for class in CLASSES {
            if found.iter().any(|cycle| cycle.kind == class) {
                continue;
            }
            let mut search = CycleSearch::new(&core, class, order, budget);
            found.extend(search.shortest());
            is_cut_short |= search.is_cut_short;
        }
        for may_adjoin in [false, true] {
            let is_worse = |cycle: &Cycle| may_adjoin || cycle.kind < AnomalyKind::G2Item;
            if is_cut_short && !found.iter().any(is_worse) {
                found.extend(missed(&core, order, may_adjoin));
            }
        }
    }
    found
}

/// The part of the graph that cycles can lie on.
pub(super) struct CyclicPart<'g> {
    graph: &'g DependencyGraph,
    /// The subgraph. Each node carries its index in the whole graph.
    pub(super) edges: DiGraph<usize, EdgeKind>,
}

impl<'g> CyclicPart<'g> {
    fn new(graph: &'g DependencyGraph) -> Self {
        let components = components(&graph.edges, |_| true);
        let edges = graph.edges.filter_map(
            |node, ()| (components[node.index()] != ALONE).then_some(node.index()),
            |edge, link| {
                let (from, to) = graph.edges.edge_endpoints(edge)?;
                (components[from.index()] == components[to.index()]).then_some(*link)
            },
        );
        Self { graph, edges }
    }

    /// Whether a node is a hub, which stands for several transactions and adds nothing to a cycle's length.
    pub(super) fn is_hub(&self, node: NodeIndex) -> bool {
        self.graph.is_hub(self.edges[node])
    }

    /// The edges of a walk, with hubs left out.
    pub(super) fn steps(&self, walk: &[EdgeIndex]) -> Vec<CycleStep> {
        let mut steps: Vec<CycleStep> = Vec::new();
        for &edge in walk {
            let (from, to) = self.edges.edge_endpoints(edge).expect("an edge of this graph");
            let (from, to, link) = (self.edges[from], self.edges[to], self.edges[edge]);
            let fact = match link {
                EdgeKind::Depends { fact, .. } => Some(self.graph.facts[fact as usize]),
                EdgeKind::Precedes(_) => None,
            };
            match (self.graph.is_hub(from), steps.last_mut()) {
                (true, Some(half)) => {
                    half.to = to;
                    if let (Some(whole), Some(fact)) = (&mut half.fact, fact) {
                        whole.to = fact.to;
                    }
                }
                _ => steps.push(CycleStep { from, to, link, fact }),
            }
        }
        steps
    }
}

/// The component number of a node that lies on no cycle.
pub(super) const ALONE: u32 = u32::MAX;

/// The number of each node's strongly connected component, among the edges that `keep` names. (Kosaraju's algorithm,
/// since petgraph's form of Tarjan's is recursive and a long chain would overflow the stack.)
pub(super) fn components<N, E: Copy>(graph: &DiGraph<N, E>, keep: impl Fn(E) -> bool) -> Vec<u32> {
    let mut component = vec![ALONE; graph.node_count()];
    let kept = EdgeFiltered::from_fn(graph, |edge| keep(*edge.weight()));
    for (number, members) in (0..).zip(kosaraju_scc(&kept)) {
        if members.len() > 1 {
            for node in members {
                component[node.index()] = number;
            }
        }
    }
    component
}

/// Returns the phase of a search for `class` after following `link`, or `None` if the class forbids that edge.
///
/// Phase 0 is directly after the first edge. For G-nonadjacent, phases 0 and 2 directly follow an rw edge and 1 and 3
/// do not, and 2 and 3 have passed a second rw edge. For G2-item, phase 1 has passed two consecutive ones.
const fn next_phase(class: AnomalyKind, phase: u8, link: EdgeKind) -> Option<u8> {
    let dependency = match link {
        EdgeKind::Precedes(_) => None,
        EdgeKind::Depends { dependency, .. } => Some(dependency),
    };
    match (class, dependency, phase) {
        (_, Some(DependencyKind::Through), _) => Some(phase),
        (AnomalyKind::G2Item, Some(DependencyKind::AntiRead), _) | (AnomalyKind::G2Item, _, 1) => Some(1),
        (AnomalyKind::GNonadjacent, Some(DependencyKind::AntiRead), 1 | 3) => Some(2),
        (AnomalyKind::G2Item, ..) | (_, Some(DependencyKind::AntiRead), _) => None,
        (AnomalyKind::G0, Some(DependencyKind::Read), _) => None,
        (AnomalyKind::GNonadjacent, _, _) => Some(phase | 1),
        _ => Some(0),
    }
}

/// Whether a walk may close its cycle in this phase.
const fn may_end(class: AnomalyKind, phase: u8) -> bool {
    match class {
        AnomalyKind::GNonadjacent => phase == 3,
        AnomalyKind::G2Item => phase == 1,
        _ => true,
    }
}

const PHASES: usize = 4;

struct CycleSearch<'c, 'g> {
    core: &'c CyclicPart<'g>,
    class: AnomalyKind,
    order: Order,
    component: Vec<u32>,
    /// For each node and phase: the last walk that visited it, and the edge and phase that it came from.
    walks: Vec<(u32, EdgeIndex, u8)>,
    walk: u32,
    allowance: u64,
    budget: Budget,
    is_cut_short: bool,
}

impl<'c, 'g> CycleSearch<'c, 'g> {
    fn new(core: &'c CyclicPart<'g>, class: AnomalyKind, order: Order, budget: Budget) -> Self {
        let is_allowed = |link: EdgeKind| {
            let banned = match class {
                AnomalyKind::G0 => link.is(DependencyKind::Read) || link.is(DependencyKind::AntiRead),
                AnomalyKind::G1c => link.is(DependencyKind::AntiRead),
                _ => false,
            };
            link.order() <= order && !banned
        };
        let component = components(&core.edges, is_allowed);
        let walks = vec![(0, EdgeIndex::end(), 0); core.edges.node_count() * PHASES];
        let allowance = budget.steps.max(core.edges.edge_count() as u64);
        Self { core, class, order, component, walks, walk: 0, allowance, budget, is_cut_short: false }
    }

    /// The shortest cycle of the class that the allowance suffices to find.
    fn shortest(&mut self) -> Option<Cycle> {
        let first = match self.class {
            AnomalyKind::G0 => DependencyKind::Write,
            AnomalyKind::G1c => DependencyKind::Read,
            _ => DependencyKind::AntiRead,
        };
        let mut shortest: Option<Vec<CycleStep>> = None;
        for edge in self.core.edges.edge_references() {
            if !edge.weight().is(first) || !self.is_inside(edge.source(), edge.target(), *edge.weight()) {
                continue;
            }
            let below = shortest.as_ref().map_or(usize::MAX, Vec::len);
            // No cycle is shorter than two edges.
            if below <= 2 {
                break;
            }
            // For G0 and G1c, every start edge inside a component lies on a cycle, so the first walk succeeds and
            // needs no budget.
            let finds_one = shortest.is_none() && self.class <= AnomalyKind::G1c;
            if !finds_one && (self.allowance == 0 || self.budget.is_cancelled()) {
                self.is_cut_short = shortest.is_none();
                break;
            }
            shortest = self.home(edge.id(), below).or(shortest);
        }
        let steps = shortest?;
        let order = steps.iter().map(|step| step.link.order()).max().unwrap_or(Order::Any);
        Some(Cycle { kind: self.class, order, steps })
    }

    fn is_inside(&self, from: NodeIndex, to: NodeIndex, link: EdgeKind) -> bool {
        let component = self.component[from.index()];
        link.order() <= self.order && component != ALONE && component == self.component[to.index()]
    }

    /// Returns the shortest cycle of fewer than `below` steps that begins with the edge `start`.
    fn home(&mut self, start: EdgeIndex, below: usize) -> Option<Vec<CycleStep>> {
        let (home, first) = self.core.edges.edge_endpoints(start).expect("an edge of this graph");
        self.walk += 1;
        if self.class == AnomalyKind::G2Item {
            // The transaction between the two rw edges must not be visited again.
            self.visit(first, 1, start, 0);
        }
        self.visit(first, 0, start, 0);
        let mut queue = VecDeque::from([(first, 0, usize::from(!self.core.is_hub(first)))]);
        while let Some((node, phase, length)) = queue.pop_front() {
            if length + 1 >= below {
                return None;
            }
            for edge in self.core.edges.edges(node) {
                self.allowance = self.allowance.saturating_sub(1);
                let (target, link) = (edge.target(), *edge.weight());
                let Some(next) = next_phase(self.class, phase, link) else { continue };
                if !self.is_inside(node, target, link) {
                    continue;
                }
                if target == home {
                    if may_end(self.class, next) {
                        let steps = self.core.steps(&self.trace(start, edge.id(), node, phase));
                        if is_simple(&steps) {
                            return Some(steps);
                        }
                        // This closed walk contains a simple cycle, which the search may miss.
                        self.is_cut_short = true;
                    }
                } else if self.visit(target, next, edge.id(), phase) {
                    match self.core.is_hub(target) {
                        true => queue.push_front((target, next, length)),
                        false => queue.push_back((target, next, length + 1)),
                    }
                }
            }
        }
        None
    }

    /// Marks a node as visited in a phase. Returns `false` if this walk has visited it before.
    fn visit(&mut self, node: NodeIndex, phase: u8, by: EdgeIndex, from_phase: u8) -> bool {
        let place = &mut self.walks[node.index() * PHASES + usize::from(phase)];
        let is_new = place.0 != self.walk;
        if is_new {
            *place = (self.walk, by, from_phase);
        }
        is_new
    }

    /// The edges from `start` to `node`, and `last`.
    fn trace(&self, start: EdgeIndex, last: EdgeIndex, mut node: NodeIndex, mut phase: u8) -> Vec<EdgeIndex> {
        let mut walk = vec![last];
        loop {
            let (_, edge, from_phase) = self.walks[node.index() * PHASES + usize::from(phase)];
            walk.push(edge);
            if edge == start {
                break;
            }
            node = self.core.edges.edge_endpoints(edge).expect("an edge of this graph").0;
            phase = from_phase;
        }
        walk.reverse();
        walk
    }
}

/// Whether a closed walk visits no transaction twice.
fn is_simple(steps: &[CycleStep]) -> bool {
    let mut met = BTreeSet::new();
    steps.iter().all(|step| met.insert(step.from))
}
