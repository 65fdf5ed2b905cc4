//! Twins: operations that have the same effect in every state, so that a search needs to try only one of their orders.

use std::collections::BTreeMap;

use partita_host::{Request, Value};
use partita_kernel::stable_hash;
use partita_load::{History, Outcome};

use super::object::{Action, ObjectEntry};

/// All that a model sees of an operation. An open operation has no answer.
#[derive(PartialEq, Eq, Hash)]
enum ModelInput<'h> {
    Open(&'h Request),
    Accepted(&'h Request, &'h Value),
    Declined(&'h Request, &'h Value),
}

/// Returns the input from which the model computes the effect, or `None` if the action itself is the effect.
fn model_input<'h>(history: &'h History, entry: &ObjectEntry) -> Option<ModelInput<'h>> {
    if !matches!(entry.action, Action::Step | Action::Look) {
        return None;
    }

    // In a prefix of the history, an entry may be open although its operation was answered later.
    let operation = &history.operations[entry.operation];
    Some(match &operation.outcome {
        Outcome::Ok(value) if !entry.is_open() => ModelInput::Accepted(&operation.request, value),
        Outcome::No(value) if !entry.is_open() => ModelInput::Declined(&operation.request, value),
        _ => ModelInput::Open(&operation.request),
    })
}

/// Returns the class of each entry, which is the index of the first of its twins.
pub(super) fn twin_classes(history: &History, entries: &[ObjectEntry]) -> Vec<usize> {
    let mut firsts: BTreeMap<(Action, Option<u64>), usize> = BTreeMap::new();
    let mut classes = Vec::with_capacity(entries.len());

    for (index, entry) in entries.iter().enumerate() {
        let input = model_input(history, entry);
        let first = *firsts.entry((entry.action, input.as_ref().map(stable_hash))).or_insert(index);

        // If two different inputs have one hash, the later entry stays alone. That costs only time.
        let is_twin = input == model_input(history, &entries[first]);
        classes.push(if is_twin { first } else { index });
    }
    classes
}

#[cfg(test)]
mod tests {
    use crate::testing::history;
    use crate::{Budget, Counter, Linearizability, Model, QueueModel, linearizable};

    /// Forty operations have 2^40 subsets, so a search that tries them all spends this budget.
    const BUDGET: Budget = Budget { steps: 1_000_000, entries: 20_000, cancelled: None };

    /// Judges forty concurrent operations, each in a session of its own, and further operations.
    fn holds(model: &impl Model, concurrent: impl Fn(u64) -> String, rest: &str) -> bool {
        let lines: String = (1..=40).map(|session| format!("{session} {}\n", concurrent(session))).collect();
        match linearizable(model, &history(&(lines + rest)), BUDGET) {
            Linearizability::Linearizable => true,
            Linearizability::Refuted { .. } => false,
            Linearizability::Unknown { why } => panic!("{why}"),
        }
    }

    /// All these sums lie within their bounds, so only the search can decide.
    #[test]
    fn equal_additions_are_interchangeable() {
        let unknown: fn(u64) -> String = |_| "a1 info 0 -".to_owned();
        let answered_together: fn(u64) -> String = |_| "a1 ok 0 50".to_owned();
        let answered_in_turn: fn(u64) -> String = |session| format!("a1 ok 0 {}", 50 + session);

        for addition in [unknown, answered_together, answered_in_turn] {
            assert!(holds(&Counter::default(), addition, "0 r ok19 1 2\n0 r ok20 3 4"));
            assert!(!holds(&Counter::default(), addition, "0 r ok20 1 2\n0 r ok19 3 4"));
        }
    }

    #[test]
    fn different_additions_are_refuted_by_their_bounds() {
        assert!(!holds(&Counter::default(), |delta| format!("a{delta} info 0 -"), "0 a1 ok 1 2\n0 r ok0 3 4"));
    }

    #[test]
    fn equal_enqueues_are_interchangeable() {
        let enqueue = |_| "e7 ok 0 1".to_owned();
        assert!(holds(&QueueModel, enqueue, "0 e8 ok 2 3\n0 d ok7 4 5"));
        assert!(!holds(&QueueModel, enqueue, "0 e8 ok 2 3\n0 d ok8 4 5"));
    }

    #[test]
    fn a_twin_may_go_first_if_its_session_waits_for_it() {
        let history = history("1 a1 ok 0 5\n1 r ok2 5 6\n2 a1 ok 0 5\n2 r ok1 5 6");
        assert_eq!(linearizable(&Counter::default(), &history, BUDGET), Linearizability::Linearizable);
    }
}
