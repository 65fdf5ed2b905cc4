//! Convergence: the comparison of the replicas' final states.

use super::final_state::{LiveReplicas, ObjectCopy};
use super::growing::elements;
use super::precedence::objects;
use super::writes::{InferredKind, Kinds};
use partita_host::{Key, Value};
use partita_load::History;

/// An object on whose value the replicas disagree.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Divergence {
    /// The object.
    pub key: Key,
    /// The node, version and value of each replica, in the order of the replicas.
    pub held: Vec<(String, u64, Value)>,
}

impl LiveReplicas {
    /// Returns the objects on which the replicas of a service disagree, ignoring replicas that an object is not assigned
    /// to. Versions are not compared, because replicas may number the same value differently. An empty log or set equals
    /// nil.
    pub fn diverged(&self) -> Vec<Divergence> {
        let is_same = |a: &Value, b: &Value| a == b || (elements(a) == Some(&[]) && elements(b) == Some(&[]));
        let divergence = |key: Key| {
            let mut values = self.assigned(key).map(|copy| copy.value);
            let first = values.next()?;
            let held = |copy: ObjectCopy<'_>| (copy.node.to_owned(), copy.version, copy.value.clone());
            let differs = values.any(|value| !is_same(first, value));
            differs.then(|| Divergence { key, held: self.assigned(key).map(held).collect() })
        };
        self.keys().into_iter().filter_map(divergence).collect()
    }

    /// As [`Self::diverged`], but infers from the history which objects are counters. A counter at 0 equals a missing one.
    pub fn diverged_as_asked(&self, history: &History) -> Vec<Divergence> {
        let mut diverged = self.diverged();
        if diverged.iter().any(is_without_sum) {
            let (kinds, objects) = (Kinds::of(history), objects(history));
            let is_counter = |key: &Key| {
                objects.get(key).and_then(|operations| kinds.kind(operations)) == Some(InferredKind::Counter)
            };
            diverged.retain(|divergence| !(is_without_sum(divergence) && is_counter(&divergence.key)));
        }
        diverged
    }
}

/// Whether every replica holds either nil or 0.
fn is_without_sum(divergence: &Divergence) -> bool {
    divergence.held.iter().all(|(_, _, value)| matches!(value, Value::Nil | Value::Int(0)))
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeSet;

    use super::super::testing::value;
    use super::*;
    use crate::Replica;

    #[test]
    fn replicas_differ_where_their_values_do() {
        let replica = |node: &str, entries: &[(u64, u64, i64)]| Replica {
            node: node.into(),
            entries: entries.iter().map(|&(key, version, value)| (Key(key), version, Value::Int(value))).collect(),
            elsewhere: BTreeSet::new(),
        };
        let check = |replicas: &[Replica], expected: &[u64]| {
            let keys: Vec<u64> =
                LiveReplicas::from_reports(replicas).diverged().iter().map(|divergence| divergence.key.0).collect();
            assert_eq!(keys, expected);
        };
        let (a, b, c) = (
            replica("a", &[(1, 1, 5), (2, 1, 6)]),
            replica("b", &[(2, 7, 6), (1, 1, 5)]),
            replica("c", &[(1, 1, 4)]),
        );
        check(&[], &[]);
        check(std::slice::from_ref(&a), &[]);
        check(&[a.clone(), b.clone()], &[]);
        check(&[a, b, c.clone()], &[1, 2]);
        let holding =
            |value: Value| Replica { node: "e".into(), entries: vec![(Key(1), 1, value)], ..Replica::default() };
        let list = |elements: &[i64]| holding(Value::List(elements.to_vec()));
        check(&[list(&[1, 2]), list(&[1, 2])], &[]);
        check(&[list(&[1, 2]), list(&[1])], &[1]);
        check(&[list(&[]), replica("d", &[])], &[]);
        check(&[holding(Value::Siblings(vec![value(1), value(2)])), replica("d", &[(1, 1, 1)])], &[1]);
        let elsewhere = |keys: &[u64]| keys.iter().copied().map(Key).collect();
        check(&[c.clone(), Replica { elsewhere: elsewhere(&[1]), ..replica("d", &[]) }], &[]);
        check(&[c.clone(), Replica { elsewhere: elsewhere(&[2]), ..replica("d", &[]) }], &[1]);
        let divergence = LiveReplicas::from_reports(&[replica("d", &[]), c]).diverged().remove(0);
        let expected = vec![("d".into(), 0, Value::Nil), ("c".into(), 1, Value::Int(4))];
        assert_eq!(divergence.held, expected);
    }
}
