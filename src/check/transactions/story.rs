//! Cycles in plain words, a sentence per edge.

use super::anomaly::Anomaly;
use super::cycles::{Cycle, CycleStep};
use super::graph::{DependencyKind, EdgeEvidence, EdgeKind};
use super::history::{Transaction, TransactionHistory};
use super::level::Order;
use crate::finding::{Link, Text, text};

pub(super) fn explain(history: &TransactionHistory, cycle: Cycle) -> Anomaly {
    let edges: Vec<_> = cycle.steps.iter().map(|step| edge(history, step)).collect();
    let story = edges.iter().map(|edge| edge.words.to_string()).collect();
    let transactions = cycle.steps.iter().map(|step| step.from).collect();
    Anomaly { kind: cycle.kind, order: cycle.order, transactions, story, edges }
}

pub(super) fn edge(history: &TransactionHistory, step: &CycleStep) -> Link {
    let kind = match step.link {
        EdgeKind::Precedes(Order::Realtime) => "realtime",
        EdgeKind::Precedes(_) => "session",
        EdgeKind::Depends { dependency: DependencyKind::Write, .. } => "ww",
        EdgeKind::Depends { dependency: DependencyKind::Read, .. } => "wr",
        EdgeKind::Depends { .. } => "rw",
    };
    let key = step.fact.map(|fact| fact.key);
    Link::between(step.from, step.to, kind, key, sentence(history, step))
}

/// Why the second transaction of an edge comes after the first.
fn sentence(history: &TransactionHistory, step: &CycleStep) -> Text {
    let (a, b) = (history.name(step.from), history.name(step.to));
    let (one, two) = (&history.transactions()[step.from], &history.transactions()[step.to]);
    match (step.link, step.fact) {
        (EdgeKind::Depends { dependency, by, .. }, Some(fact)) => Text::data(dependence(a, b, dependency, by, &fact)),
        (EdgeKind::Precedes(Order::Realtime), _) => real_time_order(one, two),
        (EdgeKind::Precedes(_) | EdgeKind::Depends { .. }, _) => {
            Text::data(format!("{a} comes before {b} in session {}.", one.session))
        }
    }
}

fn real_time_order(first: &Transaction, second: &Transaction) -> Text {
    text!("{} ended at {}, before {} began at {}.", first.name, first.completed, second.name, second.invoked)
}

impl Anomaly {
    /// Returns the story as one text.
    pub(crate) fn explanation(&self) -> Text {
        // The story of a cycle has one sentence for each edge, and a short report needs all of them.
        if self.edges.len() == self.story.len() {
            Text::join(self.edges.iter().map(|edge| &edge.words), " ")
        } else {
            Text::join(self.story.iter().map(Text::data), " ")
        }
    }
}

fn dependence(a: &str, b: &str, dependency: DependencyKind, by: Order, fact: &EdgeEvidence) -> String {
    let EdgeEvidence { key, is_list, .. } = fact;
    let shown = |version: Option<i64>| version.map_or_else(|| "nil".into(), |value| value.to_string());
    let (from, to) = (shown(fact.from), shown(fact.to));
    match (dependency, is_list) {
        // Write dependencies arise only for lists.
        (DependencyKind::Write, _) => format!("{a} appends {from} to {key}, and {b} appends {to} after it."),
        (DependencyKind::Read, true) => format!("{a} appends {from} to {key}, which {b} reads."),
        (DependencyKind::Read, false) => format!("{a} writes {key} = {from}, which {b} reads."),
        (_, true) => match fact.from {
            None => format!("{a} reads {key} when it is empty, without {to}, which {b} appends."),
            Some(_) => format!("{a} reads {key} up to {from}, without {to}, which {b} appends."),
        },
        (_, false) => match by {
            Order::Any => format!("{a} reads {key} = {from}, which {b} replaces with {to}."),
            Order::Session => {
                format!("{a} reads {key} = {from}, and {b} writes {to}; in one session {from} preceded {to}.")
            }
            Order::Realtime => {
                format!("{a} reads {key} = {from}, and {b} writes {to}; in real time {from} preceded {to}.")
            }
        },
    }
}
