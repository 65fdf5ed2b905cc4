//! The witness that a history is not read atomic, or not causal: a cycle, in words.

use std::collections::{BTreeMap, VecDeque};

use petgraph::Direction::Outgoing;
use petgraph::graph::{DiGraph, NodeIndex};
use petgraph::visit::EdgeRef;

use super::views::{ExternalRead, ExternalSource, Views};
use super::{Followed, VisibilityEdge};
use crate::Budget;
use crate::finding::{Link, Text};
use crate::sentence::list;
use crate::transactions::anomaly::{Anomaly, AnomalyKind};
use crate::transactions::cycles::{Cycle, CycleStep, cycles};
use crate::transactions::graph::{DependencyGraph, DependencyKind, EdgeEvidence, EdgeKind};
use crate::transactions::level::Order;
use crate::transactions::story;

/// The maximum number of intermediate transactions that a sentence lists.
const NAMED: usize = 4;

pub(super) struct Witness<'w> {
    views: &'w Views<'w>,
    graph: &'w DependencyGraph,
    /// The graph of direct visibility, with the order that each edge needs. The first nodes are the transactions.
    /// Each list then has a chain of nodes, one per appender, because a reader that sees one sees all earlier ones.
    pub(super) sight: DiGraph<(), Order>,
    /// The list that each of the further nodes belongs to.
    lists: Vec<usize>,
}

impl<'w> Witness<'w> {
    pub(super) fn new(views: &'w Views<'w>, graph: &'w DependencyGraph) -> Self {
        let mut sight = DiGraph::default();
        for _ in &views.reads {
            sight.add_node(());
        }
        let (mut first, mut lists) = (Vec::new(), Vec::new());
        for (object, shown) in views.shown.iter().enumerate() {
            first.push(sight.node_count());
            for (place, &writer) in shown.iter().enumerate() {
                let node = sight.add_node(());
                lists.push(object);
                sight.add_edge(NodeIndex::new(writer), node, Order::Any);
                if place > 0 {
                    sight.add_edge(NodeIndex::new(node.index() - 1), node, Order::Any);
                }
            }
        }
        for (reader, reads) in views.reads.iter().enumerate() {
            for read in reads {
                let from = match read.source {
                    ExternalSource::One(source) => source,
                    ExternalSource::First(seen) => seen.checked_sub(1).map(|last| first[read.object] + last),
                };
                if let Some(from) = from {
                    sight.add_edge(NodeIndex::new(from), NodeIndex::new(reader), Order::Any);
                }
            }
            if let Some(prior) = views.prior[reader] {
                sight.add_edge(NodeIndex::new(prior), NodeIndex::new(reader), Order::Session);
            }
        }
        Self { views, graph, sight, lists }
    }

    /// Returns an anomaly if the constraints of visibility are contradictory.
    pub(super) fn against(&self, followed: &Followed) -> Option<Anomaly> {
        let missed = followed.missed.iter().map(|&sight| self.missed(sight));
        let missed = missed.min_by_key(|cycle| (cycle.order, cycle.steps.len()));
        match missed {
            Some(cycle) => Some(story::explain(self.views.history, cycle)),
            None if followed.replaced.is_empty() => None,
            None => self.replaced(followed),
        }
    }

    /// Returns the cycle for a read that misses the write of a visible transaction.
    fn missed(&self, sight: VisibilityEdge) -> Cycle {
        let VisibilityEdge { reader, writer, object, .. } = sight;
        let source = match self.views.source(reader, object) {
            Some(ExternalSource::First(seen)) => seen.checked_sub(1).map(|last| self.views.shown[object][last]),
            Some(ExternalSource::One(source)) => source,
            None => None,
        };
        let object = &self.views.objects[object];
        let [from, to] = [source, Some(writer)].map(|writer| object.last_writes.get(&writer?).copied());
        let fact = EdgeEvidence { key: object.key, is_list: object.is_list, from, to };
        let mut steps = vec![depends(reader, writer, DependencyKind::AntiRead, fact)];
        steps.extend(self.way(sight));
        let order = steps.iter().map(|step| step.link.order()).max().unwrap_or(Order::Any);
        Cycle { kind: AnomalyKind::GSingle, order, steps }
    }

    /// Returns an anomaly if the forced orders of register writes form a cycle.
    fn replaced(&self, followed: &Followed) -> Option<Anomaly> {
        let (ordered, known) = self.ordered(followed);
        let budget = Budget { steps: ordered.edges.edge_count() as u64, ..Budget::default() };
        let cycle = cycles(&ordered, budget).into_iter().min_by_key(|cycle| (cycle.order, cycle.steps.len()))?;
        let (mut order, mut edges) = (Order::Any, Vec::new());
        let mut transactions: Vec<usize> = cycle.steps.iter().map(|step| step.from).collect();
        for step in &cycle.steps {
            let sight = match step.link {
                EdgeKind::Depends { fact, .. } if fact as usize >= known => {
                    followed.replaced.get(&(step.from, step.to))
                }
                _ => None,
            };
            let Some(&sight) = sight else {
                order = order.max(step.link.order());
                edges.push(story::edge(self.views.history, step));
                continue;
            };
            let way = self.way(sight);
            order = way.iter().map(|step| step.link.order()).fold(order, Order::max);
            edges.push(self.edge(step, sight.reader, &way));
            if !transactions.contains(&sight.reader) {
                transactions.push(sight.reader);
            }
        }
        let story = edges.iter().map(|edge| edge.words.to_string()).collect();
        Some(Anomaly { kind: AnomalyKind::GSingle, order, transactions, story, edges })
    }

    /// Builds the precedence graph from the ww, wr and session edges and the write orders that visibility forces.
    /// Also returns the number of facts that belong to the former.
    fn ordered(&self, followed: &Followed) -> (DependencyGraph, usize) {
        let mut facts = Vec::new();
        let mut add = |fact: EdgeEvidence, dependency: DependencyKind, by: Order| {
            facts.push(fact);
            EdgeKind::Depends { dependency, by, fact: u32::try_from(facts.len() - 1).expect("less than 2^32 edges") }
        };
        let mut edges = self.graph.edges.filter_map(
            |_, ()| Some(()),
            |_, &link| match link {
                _ if link.order() > Order::Session => None,
                EdgeKind::Depends {
                    dependency: dependency @ (DependencyKind::Write | DependencyKind::Read),
                    by,
                    fact,
                } => Some(add(self.graph.facts[fact as usize], dependency, by)),
                EdgeKind::Depends { .. } => None,
                EdgeKind::Precedes(_) => Some(link),
            },
        );
        let known = edges.edge_weights().filter(|link| matches!(link, EdgeKind::Depends { .. })).count();
        for (&(first, second), sight) in &followed.replaced {
            let object = &self.views.objects[sight.object];
            let [from, to] = [first, second].map(|writer| object.last_writes.get(&writer).copied());
            let link = add(
                EdgeEvidence { key: object.key, is_list: false, from, to },
                DependencyKind::Write,
                sight.by.unwrap_or(Order::Session),
            );
            edges.add_edge(NodeIndex::new(first), NodeIndex::new(second), link);
        }
        (DependencyGraph { transactions: self.graph.transactions, edges, facts }, known)
    }

    /// Why one write of a register comes before another: a reader sees the first, and reads the second.
    fn edge(&self, step: &CycleStep, reader: usize, way: &[CycleStep]) -> Link {
        let name = |transaction: usize| self.views.history.name(transaction);
        let (first, second, reader) = (name(step.from), name(step.to), name(reader));
        let fact = step.fact.expect("a dependency has a fact");
        let [older, newer] = [fact.from, fact.to].map(|version| version.unwrap_or_default());
        let why = match way {
            [CycleStep { fact: Some(fact), .. }] => {
                let read = fact.from.unwrap_or_default();
                format!("reads {read} from {}, which {first} wrote", fact.key)
            }
            [_] => format!("comes after {first} in its session"),
            way => {
                let between: Vec<&str> = way.iter().skip(1).map(|step| name(step.from)).collect();
                format!("sees {first} through {}", list(&between, NAMED))
            }
        };
        let key = fact.key;
        let words =
            format!("{reader} {why}, and {key} = {newer} of {second}: so {first} wrote {key} = {older} first.");
        Link::between(step.from, step.to, "ww", Some(key), Text::data(words))
    }

    /// Returns the path by which a reader sees a writer: the direct edge, or else a shortest path, preferably without
    /// session edges.
    fn way(&self, sight: VisibilityEdge) -> Vec<CycleStep> {
        let VisibilityEdge { reader, writer, by, .. } = sight;
        if let Some(by) = by {
            let is_source = |read: &&ExternalRead| match read.source {
                ExternalSource::One(source) => source == Some(writer),
                ExternalSource::First(_) => self.views.sources(**read).contains(&writer),
            };
            let object = self.views.reads[reader].iter().find(is_source).map(|read| read.object);
            return vec![self.step(writer, reader, object.filter(|_| by == Order::Any))];
        }
        let way = [Order::Any, Order::Session].into_iter().find_map(|order| self.way_by(writer, reader, order));
        way.expect("who is seen is seen in some way")
    }

    fn way_by(&self, from: usize, to: usize, order: Order) -> Option<Vec<CycleStep>> {
        let count = self.views.reads.len();
        let mut came: BTreeMap<usize, usize> = BTreeMap::new();
        let mut queue = VecDeque::from([from]);
        while let Some(node) = queue.pop_front() {
            if node == to {
                break;
            }
            let next =
                self.sight.edges_directed(NodeIndex::new(node), Outgoing).filter(|edge| *edge.weight() <= order);
            for target in next.map(|edge| edge.target().index()) {
                if target != from && !came.contains_key(&target) {
                    came.insert(target, node);
                    // Steps along a list's chain add nothing to the length.
                    if target >= count { queue.push_front(target) } else { queue.push_back(target) }
                }
            }
        }
        let (mut steps, mut target, mut through) = (Vec::new(), to, None);
        let mut node = *came.get(&to)?;
        loop {
            if node < count {
                let is_source = |read: &&ExternalRead| read.source == ExternalSource::One(Some(node));
                let register = || self.views.reads[target].iter().find(is_source).map(|read| read.object);
                steps.push(self.step(node, target, through.or_else(register)));
                (target, through) = (node, None);
            } else {
                through = Some(self.lists[node - count]);
            }
            if node == from {
                steps.reverse();
                return Some(steps);
            }
            node = came[&node];
        }
    }

    /// How one transaction sees another directly: by an object that it reads, or by their session.
    fn step(&self, from: usize, to: usize, object: Option<usize>) -> CycleStep {
        let Some(object) = object else {
            return CycleStep { from, to, link: EdgeKind::Precedes(Order::Session), fact: None };
        };
        let object = &self.views.objects[object];
        let version = object.last_writes.get(&from).copied();
        let fact = EdgeEvidence { key: object.key, is_list: object.is_list, from: version, to: version };
        depends(from, to, DependencyKind::Read, fact)
    }
}

fn depends(from: usize, to: usize, dependency: DependencyKind, fact: EdgeEvidence) -> CycleStep {
    CycleStep { from, to, link: EdgeKind::Depends { dependency, by: Order::Any, fact: 0 }, fact: Some(fact) }
}
