//! Expansion of a queue drain into consecutive dequeues of one process, until one finds the queue empty.
//!
//! The time of each dequeue within a drain is unknown, so all share the drain's session and interval. They get their
//! own client and are numbered from 0, which is how [`Operation::is_in_series_with`] recognizes them.
//!
//! The last dequeue finds the queue empty, which proves that a missing element is lost, as in Jepsen's `total-queue`.
//! Unlike that checker, Partita also judges a drain of unknown outcome.

use std::collections::BTreeMap;

use super::flaw::Flaw;
use partita_host::{Key, Request, Value};
use partita_kernel::Gather;
use partita_load::{Operation, Outcome};

/// The maximum number of dequeues that drains of unknown outcome may expand to.
const MOST: usize = 1_000_000;

/// Expands a drain into one dequeue per element, and a last one that finds the queue empty. All copy the client and
/// the times of `drain`.
pub(super) fn takings(drain: &Operation, elements: Vec<i64>) -> impl Iterator<Item = Operation> {
    let found = elements.into_iter().map(Value::Int).chain([Value::Nil]);
    (0..).zip(found).map(|(number, found)| Operation { number, outcome: Outcome::Ok(found), ..drain.clone() })
}

/// Expands each drain of unknown outcome into dequeues of unknown outcome, one for each element that it may have
/// removed. `drains` has the index of each drain and its byte offset in the file.
pub(super) fn unknown_takings(operations: Vec<Operation>, drains: &[(usize, usize)]) -> Result<Vec<Operation>, Flaw> {
    let Some(&(_, at)) = drains.first() else { return Ok(operations) };
    let left = left(&operations);
    let takings = |place: usize| {
        let key = operations[place].request.key();
        key.and_then(|key| left.get(&key)).copied().unwrap_or(0).max(1)
    };
    let all = drains.iter().map(|&(place, _)| takings(place)).fold(0, usize::saturating_add);
    if all > MOST {
        let says = format!(
            "the {} drains with an unknown outcome are too large to judge: {all} dequeues, and the limit is \
             {MOST}; leave out the drains that do not matter",
            drains.len()
        );
        return Err(Flaw::new(at, says));
    }
    let copies: BTreeMap<usize, usize> = drains.iter().map(|&(place, _)| (place, takings(place))).gather();
    let mut told = Vec::with_capacity(operations.len() + all);
    for (place, operation) in operations.into_iter().enumerate() {
        match copies.get(&place) {
            None => told.push(operation),
            Some(&count) => {
                told.extend((0..count as u64).map(|number| Operation { number, ..operation.clone() }));
            }
        }
    }
    Ok(told)
}

/// Counts for each queue the elements that were, or may have been, enqueued and that no dequeue returned.
fn left(operations: &[Operation]) -> BTreeMap<Key, usize> {
    let mut counts: BTreeMap<(Key, i64), i64> = BTreeMap::new();
    for operation in operations {
        match (&operation.request, &operation.outcome) {
            (Request::Enqueue { key, element }, Outcome::Ok(_) | Outcome::Info(_)) => {
                *counts.entry((*key, *element)).or_default() += 1;
            }
            (Request::Dequeue { key }, Outcome::Ok(Value::Int(element))) => {
                *counts.entry((*key, *element)).or_default() -= 1;
            }
            _ => {}
        }
    }
    let mut left: BTreeMap<Key, usize> = BTreeMap::new();
    for ((key, _), count) in counts {
        *left.entry(key).or_default() += usize::try_from(count).unwrap_or(0);
    }
    left
}
