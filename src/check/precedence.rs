//! Real-time order, shared by all checkers.

use std::collections::BTreeMap;

use partita_host::{Key, Request};
use partita_kernel::{Arrange, Time};
use partita_load::{History, Operation, Outcome};

/// Whether `a` was over before `b` began. Strict: operations of two sessions that touch at one instant are
/// concurrent, because the history does not say which event of that instant came first.
pub(super) fn precedes(a: &Operation, b: &Operation) -> bool {
    let bounded = !matches!(a.outcome, Outcome::Info(_));
    let same_session = a.session == b.session && (a.invoked, a.number) < (b.invoked, b.number);
    bounded && (a.completed < b.invoked || (same_session && a.completed <= b.invoked))
}

/// Returns, for each operation, the operation of the same session that ends exactly when it is invoked. This is the
/// only precedence that times alone do not show. Operations are (session, invocation, end), in invocation order. A
/// session's operations may overlap if reads were shifted to an earlier start.
pub(super) fn predecessors(operations: impl Iterator<Item = (u64, Time, Option<Time>)>) -> Vec<Option<u32>> {
    // For each session, the operations that may still touch a later one; only the last is kept per end time.
    let mut latest: BTreeMap<u64, Vec<(u32, Time)>> = BTreeMap::new();
    let predecessor = |(place, (session, call, end)): (u32, (u64, Time, Option<Time>))| {
        let own = latest.entry(session).or_default();
        own.retain(|&(_, other)| other >= call);
        let touching = own.iter().find(|&&(_, other)| other == call).map(|&(other, _)| other);
        if let Some(end) = end {
            own.retain(|&(_, other)| other != end);
            own.push((place, end));
        }
        touching
    };
    (0..).zip(operations).map(predecessor).collect()
}

/// Returns the drains among these operations, each as its dequeues in order.
pub(super) fn series(history: &History, operations: &[usize]) -> Vec<Vec<usize>> {
    let operation = |index: usize| &history.operations[index];
    let mut takings: Vec<usize> = operations.to_vec();
    takings.retain(|&index| operation(index).is_in_series_with(operation(index)));
    takings.arrange_by_key(|&index| {
        let Operation { session, invoked, completed, number, .. } = operation(index);
        (*session, *invoked, *completed, *number)
    });
    let runs = takings.chunk_by(|&one, &next| operation(one).is_in_series_with(operation(next)));
    runs.filter(|run| run.len() > 1).map(<[usize]>::to_vec).collect()
}

/// The operations of each object, by index, in the order of invocation. Requests that concern no single object
/// are left out.
pub(super) fn objects(history: &History) -> BTreeMap<Key, Vec<usize>> {
    objects_by(history, Request::key)
}

/// As [`objects`], with a custom mapping from requests to objects.
pub(super) fn objects_by(history: &History, object: impl Fn(&Request) -> Option<Key>) -> BTreeMap<Key, Vec<usize>> {
    let mut objects: BTreeMap<Key, Vec<usize>> = BTreeMap::new();
    for (index, operation) in history.operations.iter().enumerate() {
        if let Some(key) = object(&operation.request) {
            // Allocating at once takes fewer instructions than the first growth of an empty vector.
            objects.entry(key).or_insert_with(|| Vec::with_capacity(4)).push(index);
        }
    }
    if !history.operations.is_sorted_by_key(|operation| operation.invoked) {
        objects.values_mut().for_each(|them| them.arrange_by_key(|&index| history.operations[index].invoked));
    }
    objects
}
