//! Cycles in plain words, a sentence per edge.

use super::super::verdict::Edge;
use super::anomaly::Anomaly;
use super::cycles::{Cycle, CycleStep};
use super::graph::{DependencyKind, EdgeEvidence, EdgeKind};
use super::history::{Transaction, TransactionHistory};
use super::level::Order;
use crate::finding::{Link, Text, text};
use partita_load::History;

pub(super) fn explain(history: &TransactionHistory, cycle: Cycle) -> Anomaly {
    let edges: Vec<_> = cycle.steps.iter().map(|step| edge(history, step)).collect();
    let story = edges.iter().map(|edge| edge.words.clone()).collect();
    let transactions = cycle.steps.iter().map(|step| step.from).collect();
    Anomaly { kind: cycle.kind, order: cycle.order, transactions, story, edges }
}

pub(super) fn edge(history: &TransactionHistory, step: &CycleStep) -> Edge {
    let kind = match step.link {
        EdgeKind::Precedes(Order::Realtime) => "realtime",
        EdgeKind::Precedes(_) => "session",
        EdgeKind::Depends { dependency: DependencyKind::Write, .. } => "ww",
        EdgeKind::Depends { dependency: DependencyKind::Read, .. } => "wr",
        EdgeKind::Depends { .. } => "rw",
    };
    let key = step.fact.map(|fact| fact.key);
    Edge { from: step.from, to: Some(step.to), kind, key, words: sentence(history, step) }
}

/// Why the second transaction of an edge comes after the first.
fn sentence(history: &TransactionHistory, step: &CycleStep) -> String {
    let (a, b) = (history.name(step.from), history.name(step.to));
    let (one, two) = (&history.transactions()[step.from], &history.transactions()[step.to]);
    match (step.link, step.fact) {
        (EdgeKind::Depends { dependency, by, .. }, Some(fact)) => dependence(a, b, dependency, by, &fact),
        (EdgeKind::Precedes(Order::Realtime), _) => real_time_order(one, two).to_string(),
        (EdgeKind::Precedes(_) | EdgeKind::Depends { .. }, _) => {
            format!("{a} comes before {b} in session {}.", one.session)
        }
    }
}

fn real_time_order(first: &Transaction, second: &Transaction) -> Text {
    text!("{} ended at {}, before {} began at {}.", first.name, first.completed, second.name, second.invoked)
}

impl Anomaly {
    /// Returns the edges and the story as typed text. Only the sentences of `realtime` edges have times.
    pub(crate) fn typed(&self, history: &History) -> (Vec<Link>, Text) {
        let has_times = |edge: &Edge| edge.kind == "realtime";
        let timed =
            self.edges.iter().any(has_times).then(|| TransactionHistory::from_history(history).ok()).flatten();
        let with_times = |edge: &Edge| {
            let transactions = timed.as_ref().filter(|_| has_times(edge))?.transactions();
            Some(real_time_order(transactions.get(edge.from)?, transactions.get(edge.to?)?))
        };
        let link = |edge: &Edge| Link {
            words: with_times(edge).unwrap_or_else(|| Text::data(&edge.words)),
            ..Link::from(edge)
        };
        let links: Vec<_> = self.edges.iter().map(link).collect();
        // The story of a cycle has one sentence for each edge, and a short report needs all of them.
        let story = match links.len() == self.story.len() {
            true => Text::join(links.iter().map(|link| &link.words), " "),
            false => Text::join(self.story.iter().map(Text::data), " "),
        };
        (links, story)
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
