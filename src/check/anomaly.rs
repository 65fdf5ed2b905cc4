//! The kinds of violation that several checkers find, by the names of the literature where it has one.
//!
//! A name contains no number, node or value. It therefore groups runs that fail alike, and stays the same while a
//! failure shrinks. A stale read, a new-old inversion and two values at once share one kind, because one bug can show
//! as any of them, depending on who reads when. Transactions and queues have their own names:
//! [`super::transactions::AnomalyKind`] and [`super::QueueAnomaly`].
//!
//! Separate kinds for these three would hinder shrinking: one failure shrinks to 8 faults and 6 operations with them,
//! and to 4 and 2 with a single kind.

use super::transactions::AnomalyKind;

/// Each answer is possible by itself, but no order of the operations explains them all.
pub(super) const NO_ORDER: &str = "no order";
/// A value was read that was never written (Elle).
pub(super) const GARBAGE_READ: &str = "garbage read";
/// A read returned the value of a failed write (Adya's G1a).
pub(super) const ABORTED_READ: &str = "aborted read";
/// A value was read before it was written.
pub(super) const FUTURE_READ: &str = "future read";
/// An element that was added once appears twice (Elle).
pub(super) const DUPLICATE_ELEMENT: &str = "duplicate element";
/// An answer that is impossible in every state of the object.
pub(super) const CONTRADICTORY_ANSWER: &str = "contradictory answer";

/// Whether two kinds of violation may come from the same bug. With more or fewer operations, "no order" may turn into
/// a named anomaly, and one kind of transaction cycle into another. An anomaly that a single answer shows matches
/// only itself.
pub fn may_be_one(one: &str, other: &str) -> bool {
    const OF_ONE_ANSWER: [&str; 5] =
        [GARBAGE_READ, ABORTED_READ, FUTURE_READ, DUPLICATE_ELEMENT, CONTRADICTORY_ANSWER];
    let is_unnamed = |one: &str, other: &str| one == NO_ORDER && !OF_ONE_ANSWER.contains(&other);
    let are_of_order = [one, other].into_iter().all(AnomalyKind::is_of_order);
    one == other || is_unnamed(one, other) || is_unnamed(other, one) || are_of_order
}
