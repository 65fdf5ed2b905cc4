//! Read atomicity and causal consistency of transactions.
//!
//! Both ask for one order of all transactions, in which each reads the last write of every object among the transactions that it sees.
//! What a transaction reads from, and what its session ran before, it sees; in a causal history also what those see. So of two writes of
//! a register that a reader sees, the one that it did not read came first, and the history has the model if and only if all that goes
//! together (Biswas and Enea, "On the Complexity of Checking Transactional Consistency", OOPSLA 2019, section 4). A list shows which
//! transactions its reader sees: those with an element in it, and none that appended later.

mod clocks;
mod columns;
mod views;
mod witness;

use std::collections::BTreeMap;

use super::anomaly::Anomaly;
use super::graph::DependencyGraph;
use super::history::TransactionHistory;
use super::level::Order;
use super::objects::ObjectVersions;
use crate::Budget;
use views::Views;
use witness::Witness;

/// A transaction sees another one.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
struct VisibilityEdge {
    reader: usize,
    /// It writes an object that the other one reads.
    writer: usize,
    object: usize,
    /// If it sees it directly, the order that this takes.
    by: Option<Order>,
}

/// What follows from visibility.
#[derive(Default)]
struct Followed {
    /// Reads of an object as it was before a visible transaction wrote it.
    missed: Vec<VisibilityEdge>,
    /// Of two transactions that write one register which comes first, with a reader who sees both and reads the second.
    replaced: BTreeMap<(usize, usize), VisibilityEdge>,
}

/// How many of those who miss a write are looked at for a short explanation.
const TRIES: usize = 100;

impl Followed {
    fn note(&mut self, views: &Views<'_>, sight: VisibilityEdge) {
        match views.read_instead(sight) {
            views::Instead::Same => (),
            views::Instead::Older if self.missed.len() < TRIES => self.missed.push(sight),
            views::Instead::Older => (),
            views::Instead::Of(other) => {
                let known = self.replaced.entry((sight.writer, other)).or_insert(sight);
                if sight.by < known.by {
                    *known = sight;
                }
            }
        }
    }
}

/// A history of which nothing but visibility rules read atomicity out, and whose reads tell their writers.
pub(super) struct Visibility<'h> {
    views: Views<'h>,
    graph: &'h DependencyGraph,
}

impl<'h> Visibility<'h> {
    pub(super) fn new(
        history: &'h TransactionHistory,
        objects: &'h [ObjectVersions<'h>],
        took_effect: &[bool],
        graph: &'h DependencyGraph,
    ) -> Self {
        Self { views: Views::new(history, objects, took_effect), graph }
    }

    /// Why the history is not read atomic, if it is not.
    pub(super) fn against_read_atomic(&self) -> Option<Anomaly> {
        Witness::new(&self.views, self.graph).against(&self.views.directly())
    }

    /// Why it is not causal, if it is not; `None` if the budget was spent before that was certain.
    pub(super) fn against_causal(&self, budget: &mut Budget) -> Option<Option<Anomaly>> {
        let witness = Witness::new(&self.views, self.graph);
        Some(witness.against(&clocks::causally(&self.views, &witness.sight, budget)?))
    }
}
