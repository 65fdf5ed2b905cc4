//! The values that each transaction that takes effect read from and left in each object.

use std::collections::BTreeMap;

use super::history::{Fate, MicroOperation, TransactionHistory};
use super::objects::{ObjectVersions, ReadResult, Writer};
use partita_host::Key;
use partita_kernel::Gather;

/// What a transaction did to an object, as others see it.
#[derive(Clone, Debug)]
pub(super) struct Access<'h> {
    /// The transaction, by its place among those that take effect.
    pub(super) transaction: u32,
    /// What others had left there, if it looked.
    pub(super) found: Option<ReadResult<'h>>,
    pub(super) left: Option<Left>,
}

/// What others find.
#[derive(Clone, PartialEq, Eq, Debug)]
pub(super) enum Left {
    /// The value of a register.
    Value(i64),
    /// More elements of a list.
    Elements(Vec<i64>),
}

impl Left {
    /// What was appended.
    pub(super) const fn elements(&self) -> &[i64] {
        match self {
            Self::Value(_) => &[],
            Self::Elements(elements) => elements.as_slice(),
        }
    }
}

/// All that an execution has to explain.
pub(super) struct Plans<'h> {
    /// The transactions that take effect, by their place in the history.
    pub(super) transactions: Vec<usize>,
    /// What was done to each object, in the order of the transactions.
    pub(super) objects: Vec<Vec<Access<'h>>>,
}

impl<'h> Plans<'h> {
    /// The transactions that took effect, and those of unknown fate that may have written a value which was read. The latter need
    /// not be told apart: what is not read and nothing has to follow can come last. Transactions must agree with themselves.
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
