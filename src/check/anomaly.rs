//! The kinds of violation that several checkers find, by the names of the literature where it has one.
//!
//! A name says of what kind a violation is and nothing of this one: no number, no node, no value. So runs that fail alike can be told by
//! it, and it stays what it is while a failure is made smaller. A stale read, a new-old inversion and two values at once are therefore one
//! kind: which of them shows depends on who happened to read when, and one bug shows as all of them. Transactions have names of
//! their own ([`super::transactions::AnomalyKind`]), queues theirs ([`super::QueueAnomaly`]).
//!
//! With a kind for each of these three, a failure shrank to 8 faults and 6 operations, and with one kind to 4 and 2.

use super::transactions::AnomalyKind;

/// No order of the operations explains the answers, although each could have been given.
pub(super) const NO_ORDER: &str = "no order";
/// A value was read that was never written (Elle).
pub(super) const GARBAGE_READ: &str = "garbage read";
/// Something was read that certainly was not written: its write failed (Adya's G1a).
pub(super) const ABORTED_READ: &str = "aborted read";
/// Something was read before it was written.
pub(super) const FUTURE_READ: &str = "future read";
/// What was put in once is there twice (Elle).
pub(super) const DUPLICATE_ELEMENT: &str = "duplicate element";
/// An answer that no object gives, whatever happened before.
pub(super) const CONTRADICTORY_ANSWER: &str = "contradictory answer";

/// Whether two kinds of violation may be of one bug. That there is no order is all that some operations show; with others among them, or with
/// fewer, a model may have a name for it, and transactions have one for each shape of a cycle. What a single answer shows is always of its own kind.
pub fn may_be_one(one: &str, other: &str) -> bool {
    const OF_ONE_ANSWER: [&str; 5] =
        [GARBAGE_READ, ABORTED_READ, FUTURE_READ, DUPLICATE_ELEMENT, CONTRADICTORY_ANSWER];
    let is_unnamed = |one: &str, other: &str| one == NO_ORDER && !OF_ONE_ANSWER.contains(&other);
    let are_of_order = [one, other].into_iter().all(AnomalyKind::is_of_order);
    one == other || is_unnamed(one, other) || is_unnamed(other, one) || are_of_order
}
