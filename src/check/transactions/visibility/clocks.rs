//! The transactions visible to each transaction in a causal history: those that happened before it.
//!
//! A transaction sees a prefix of each column ([`Columns`]), and only the last write of an object in that prefix
//! matters. So the work is the number of transactions times the number of sessions or of lists, whichever is less
//! (Møldrup and Pavlogiannis, "AWDIT: An Optimal Weak Database Isolation Tester", PLDI 2025). Columns are processed
//! in batches, each only over the span in which it matters.

use std::cmp::Reverse;
use std::collections::BinaryHeap;
use std::ops::Range;

use petgraph::Direction::{Incoming, Outgoing};
use petgraph::graph::{DiGraph, NodeIndex};

use super::columns::Columns;
use super::views::{ExternalSource, Views};
use super::{Followed, VisibilityEdge};
use crate::Budget;
use crate::transactions::level::Order;

/// The number of columns in a batch. It is small in tests, whose histories have few columns.
pub(super) const WIDTH: usize = if cfg!(test) { 2 } else { 32 };

/// A vector clock for one batch: the number of visible transactions in each column.
type Counts = [u32; WIDTH];

struct Clocks<'c> {
    views: &'c Views<'c>,
    sight: &'c DiGraph<(), Order>,
    /// The nodes in topological order, and the position of each in that order.
    order: &'c [NodeIndex],
    at: &'c [usize],
    columns: &'c Columns,
}

/// Derives the constraints of causal visibility, or returns `None` if the budget runs out. `sight` has an edge from
/// each transaction to those that see it directly, and its first nodes are the transactions.
pub(super) fn causally(views: &Views<'_>, sight: &DiGraph<(), Order>, budget: &mut Budget) -> Option<Followed> {
    let count = views.reads.len();
    let order = in_time(sight, count);
    let mut at = vec![0; order.len()];
    order.iter().enumerate().for_each(|(place, node)| at[node.index()] = place);
    let transactions: Vec<usize> = order.iter().map(|node| node.index()).filter(|&node| node < count).collect();
    let ways = [true, false].map(|are_lists_apart| {
        let columns = Columns::new(views, &transactions, are_lists_apart);
        let spans = columns.spans(views, &at);
        (columns, spans)
    });
    let cost = |spans: &[Range<usize>]| spans.iter().map(ExactSizeIterator::len).sum::<usize>();
    let (columns, spans) = ways.into_iter().min_by_key(|(_, spans)| cost(spans))?;
    let clocks = Clocks { views, sight, order: &order, at: &at, columns: &columns };
    let mut followed = Followed::default();
    let mut seen = vec![[0; WIDTH]; order.len()];
    for (first, span) in (0..).step_by(WIDTH).zip(spans) {
        if budget.is_spent() && first > 0 {
            return None;
        }
        budget.steps = budget.steps.saturating_sub((span.len() * WIDTH / 2) as u64);
        clocks.run(first, span, &mut seen, &mut followed);
    }
    Some(followed)
}

impl Clocks<'_> {
    /// Computes the vector clocks for the batch of columns that starts at `first`.
    fn run(&self, first: usize, span: Range<usize>, seen: &mut [Counts], followed: &mut Followed) {
        let start = span.start;
        for place in span {
            let node = self.order[place];
            let mut now = [0; WIDTH];
            for before in self.sight.neighbors_directed(node, Incoming).map(|node| self.at[node.index()]) {
                if before >= start {
                    now.iter_mut().zip(&seen[before]).for_each(|(now, before)| *now = (*now).max(*before));
                }
            }
            if let Some(places) = self.columns.places.get(node.index()) {
                self.follow(node.index(), first, &now, &seen[start..place], followed);
                for &(column, number) in places {
                    if let Some(own) = column.checked_sub(first).and_then(|column| now.get_mut(column)) {
                        *own = number.max(*own);
                    }
                }
            }
            seen[place] = now;
        }
    }

    /// Derives the constraints from the reads of a transaction with the clock `now`. `seen` has the clocks of the
    /// earlier nodes.
    fn follow(&self, reader: usize, first: usize, now: &Counts, seen: &[Counts], followed: &mut Followed) {
        let start = self.at[reader] - seen.len();
        for read in &self.views.reads[reader] {
            let object = read.object;
            for (&(_, column), writers) in self.columns.writers.range((object, first)..(object, first + WIDTH)) {
                let count = writers.partition_point(|&(number, _)| number <= now[column - first]);
                let Some(&(number, writer)) = count.checked_sub(1).map(|last| &writers[last]) else { continue };
                // The writer of the value read may have seen the other write itself.
                let is_known = match read.source {
                    ExternalSource::One(Some(source)) => {
                        let source = self.at[source].checked_sub(start).map(|source| &seen[source]);
                        source.is_some_and(|source| source[column - first] >= number)
                    }
                    _ => false,
                };
                if !is_known {
                    followed.note(self.views, VisibilityEdge { reader, writer, object, by: None });
                }
            }
        }
    }
}

/// Sorts the nodes topologically (Kahn 1962), breaking ties by invocation order.
fn in_time(sight: &DiGraph<(), Order>, transactions: usize) -> Vec<NodeIndex> {
    let mut waits: Vec<usize> =
        sight.node_indices().map(|node| sight.neighbors_directed(node, Incoming).count()).collect();
    let priority = |node: NodeIndex| Reverse((if node.index() < transactions { node.index() + 1 } else { 0 }, node));
    let mut ready: BinaryHeap<_> =
        sight.node_indices().filter(|node| waits[node.index()] == 0).map(priority).collect();
    let mut order = Vec::with_capacity(waits.len());
    while let Some(Reverse((_, node))) = ready.pop() {
        order.push(node);
        for next in sight.neighbors_directed(node, Outgoing) {
            waits[next.index()] -= 1;
            if waits[next.index()] == 0 {
                ready.push(priority(next));
            }
        }
    }
    assert_eq!(order.len(), waits.len(), "no transaction reads from the future at read committed");
    order
}
