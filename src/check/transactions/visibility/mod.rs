//! Read atomicity and causal consistency of transactions.
//!
//! Both models require a total order of the transactions in which each read returns the last visible write of its
//! object. A transaction sees those that it reads from and the earlier ones of its session; under causal consistency
//! visibility is also transitive. So if a reader sees two writes of a register, the one that it did not read came
//! first. The history satisfies the model if and only if these constraints are acyclic (Biswas and Enea, "On the
//! Complexity of Checking Transactional Consistency", OOPSLA 2019, section 4). The read of a list sees the
//! transactions whose elements it contains, and no later appender.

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

/// The fact that a reader sees a writer of an object that it reads.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
struct VisibilityEdge {
    reader: usize,
    /// The visible transaction, which writes `object`.
    writer: usize,
    object: usize,
    /// The order that makes the writer directly visible; `None` if it is visible only transitively.
    by: Option<Order>,
}

/// The violations and ordering constraints that visibility implies.
#[derive(Default)]
struct Followed {
    /// The reads that miss the write of a visible transaction.
    missed: Vec<VisibilityEdge>,
    /// Ordered pairs of writers of one register, each with a reader that sees both and reads from the second.
    replaced: BTreeMap<(usize, usize), VisibilityEdge>,
}

/// The maximum number of missed writes that are kept to choose a short explanation from.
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

/// The checker of the visibility models. The history must have no other anomaly against read atomicity, and its reads
/// must identify their writers.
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

    /// Returns an anomaly that violates read atomicity, if there is one.
    pub(super) fn against_read_atomic(&self) -> Option<Anomaly> {
        Witness::new(&self.views, self.graph).against(&self.views.directly())
    }

    /// Returns an anomaly that violates causal consistency, if there is one. The outer `None` means that the budget
    /// ran out.
    pub(super) fn against_causal(&self, budget: &mut Budget) -> Option<Option<Anomaly>> {
        let witness = Witness::new(&self.views, self.graph);
        Some(witness.against(&clocks::causally(&self.views, &witness.sight, budget)?))
    }
}
