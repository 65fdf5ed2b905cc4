//! The input of the search: the version of each object that each transaction read, and the one that it wrote.

use std::collections::BTreeMap;

use super::history::{Fate, MicroOperation, TransactionHistory};
use super::objects::{ObjectVersions, ReadResult, Writer};
use partita_host::Key;
use partita_kernel::Gather;

/// A transaction's externally visible read and write of one object.
#[derive(Clone, Debug)]
pub(super) struct Access<'h> {
    /// The index of the transaction among those that take effect.
    pub(super) transaction: u32,
    /// The version from other transactions that this one read, if any.
    pub(super) found: Option<ReadResult<'h>>,
    pub(super) left: Option<Left>,
}

/// A transaction's net write to an object.
#[derive(Clone, PartialEq, Eq, Debug)]
pub(super) enum Left {
    /// The value of a register.
    Value(i64),
    /// More elements of a list.
    Elements(Vec<i64>),
}

impl Left {
    /// Returns the appended elements, or none for a register.
    pub(super) const fn elements(&self) -> &[i64] {
        match self {
            Self::Value(_) => &[],
            Self::Elements(elements) => elements.as_slice(),
        }
    }
}

/// All that an execution has to explain.
pub(super) struct Plans<'h> {
    /// The history indices of the transactions that take effect.
    pub(super) transactions: Vec<usize>,
    /// The accesses to each object, sorted by transaction.
    pub(super) objects: Vec<Vec<Access<'h>>>,
}

impl<'h> Plans<'h> {
    /// Collects the transactions that took effect, and those of unknown fate that may have written a value that was
    /// read. Including the latter is safe: an unread transaction without successors can go last. Transactions must be
    /// internally consistent.
    pub(super) fn new(history: &'h TransactionHistory, objects: &[ObjectVersions<'h>], took_effect: &[bool]) -> Self {
        let place_of: BTreeMap<Key, usize> = (0..).zip(objects).map(|(place, object)| (object.key, place)).gather();
        let mut plans = Self { transactions: Vec::new(), objects: vec![Vec::new(); objects.len()] };
        for (index, transaction) in history.transactions().iter().enumerate() {
            let is_ambiguous = |operation: &MicroOperation| {
                let object = &objects[place_of[&operation.key()]];
                operation.written().is_some_and(|value| object.writers.get(&value) == Some(&Writer::Several))
            };
            let may_be_read = transaction.fate == Fate::Unknown && transaction.operations.iter().any(is_ambiguous);
            if took_effect[index] || may_be_read {
                let number = u32::try_from(plans.transactions.len()).expect("less than 2^32 transactions");
                plans.transactions.push(index);
                for operation in &transaction.operations {
                    plans.note(place_of[&operation.key()], number, operation);
                }
            }
        }
        plans
    }

    fn note(&mut self, object: usize, transaction: u32, operation: &'h MicroOperation) {
        let accesses = &mut self.objects[object];
        if accesses.last().is_none_or(|last| last.transaction != transaction) {
            accesses.push(Access { transaction, found: None, left: None });
        }
        let Some(access) = accesses.last_mut() else { return };
        match (operation, &mut access.left) {
            (MicroOperation::Write { value, .. }, left) => *left = Some(Left::Value(*value)),
            (MicroOperation::Append { element, .. }, Some(Left::Elements(elements))) => elements.push(*element),
            (MicroOperation::Append { element, .. }, left) => *left = Some(Left::Elements(vec![*element])),
            (MicroOperation::ReadRegister { found, .. }, None) => {
                access.found.get_or_insert(ReadResult::Register(*found));
            }
            (MicroOperation::ReadRegister { .. }, Some(_)) => {}
            (MicroOperation::ReadList { found, .. }, left) => {
                let own = left.as_ref().map_or(0, |left| left.elements().len());
                access.found.get_or_insert(ReadResult::List(&found[..found.len().saturating_sub(own)]));
            }
        }
    }
}
