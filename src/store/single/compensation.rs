//! Compensations at a [`SingleNode`]. Like all its decisions, they take the pending records into account.

use partita_host::{IdempotencyKey, NotDone, Reply, Value};

use super::SingleNode;
use crate::object_change::{ObjectAction, ObjectChange};
use crate::tombstones::has_element;

impl SingleNode {
    /// Returns the refusal of a write that was compensated, and the number of the record on which that depends.
    pub(super) fn refusal_by_tombstone(&self, key: Option<IdempotencyKey>) -> Option<(u64, Reply)> {
        let key = key.filter(|_| self.ledger.tombstones.are_kept())?;
        let pending = || self.log.pending().find(|(_, change)| change.action.compensates() == Some(key));
        let record = if self.ledger.tombstones.contains(key) { 0 } else { pending()?.0 };
        Some((record, Reply::NotDone(NotDone::Compensated)))
    }

    /// Fills in the sum that a compensation subtracts. Returns a refusal, with the number of the record that it depends on, if
    /// `unless_applied` is set and the write was applied.
    pub(super) fn prepare_compensation(
        &self,
        change: &mut ObjectChange,
        unless_applied: bool,
    ) -> Option<(u64, Reply)> {
        let is_applied = match &mut change.action {
            ObjectAction::Remove(element, _) => {
                unless_applied && has_element(&self.newest(change.key, |_| true).1, *element)
            }
            ObjectAction::Subtract(sum, of) => {
                let added = self.added_under(*of);
                *sum = added.unwrap_or(0);
                added.is_some()
            }
            _ => false,
        };
        (unless_applied && is_applied).then(|| (self.log.last(), Reply::No(Value::Nil)))
    }

    /// Returns the sum of the additions with a key that are not compensated, if there are any.
    fn added_under(&self, key: IdempotencyKey) -> Option<i64> {
        self.log.pending().fold(self.ledger.added(key), |sum, (_, change)| match change.action {
            ObjectAction::Add(delta, Some(own)) if own == key => Some(sum.unwrap_or(0).saturating_add(delta)),
            ObjectAction::Subtract(_, of) if of == key => None,
            _ => sum,
        })
    }
}
