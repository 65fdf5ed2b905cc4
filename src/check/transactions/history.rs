//! Transactions as clients saw them.

use std::collections::{BTreeMap, BTreeSet};

use partita_host::{Key, Request, Value, parts_of};
use partita_kernel::{Arrange, Time};
use partita_load::{History, Outcome};

/// One read or write within a transaction (Elle's micro-operation). An object is either a list, which is read and
/// appended to, or a register.
#[derive(Clone, PartialEq, Eq, Debug)]
pub enum MicroOperation {
    /// Puts an element at the end of a list.
    Append {
        /// The list.
        key: Key,
        /// The element; unique per list, or nothing can be inferred from it.
        element: i64,
    },
    /// Reads a list. A list that was never written is empty.
    ReadList {
        /// The list.
        key: Key,
        /// The elements that the read returned.
        found: Vec<i64>,
    },
    /// Sets a register.
    Write {
        /// The register.
        key: Key,
        /// Its new value; unique per register, or nothing can be inferred from it.
        value: i64,
    },
    /// Reads a register. A register that was never written is nil (`None`).
    ReadRegister {
        /// The register.
        key: Key,
        /// The value that the read returned.
        found: Option<i64>,
    },
}

impl MicroOperation {
    /// The object that it concerns.
    pub const fn key(&self) -> Key {
        match self {
            Self::Append { key, .. }
            | Self::ReadList { key, .. }
            | Self::Write { key, .. }
            | Self::ReadRegister { key, .. } => *key,
        }
    }

    /// Returns the value or element that the operation writes, if any.
    pub const fn written(&self) -> Option<i64> {
        match self {
            Self::Append { element, .. } => Some(*element),
            Self::Write { value, .. } => Some(*value),
            _ => None,
        }
    }

    pub(super) const fn is_on_list(&self) -> bool {
        matches!(self, Self::Append { .. } | Self::ReadList { .. })
    }
}

/// How a transaction ended (Jepsen's ok, fail, info).
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Fate {
    /// It took effect.
    Committed,
    /// It certainly had no effect.
    Aborted,
    /// It may have taken effect, or may at any later time, or never.
    Unknown,
}

/// One transaction of one session.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Transaction {
    /// The transaction's name in explanations.
    pub name: String,
    /// The session (Jepsen: process) that ran it.
    pub session: u64,
    /// When it was first sent.
    pub invoked: Time,
    /// The time of the answer. A transaction with [`Fate::Unknown`] may take effect later.
    pub completed: Time,
    /// How it ended.
    pub fate: Fate,
    /// The operations in order. Reads are known only for committed transactions.
    pub operations: Vec<MicroOperation>,
}

/// All transactions in the order of invocation, each object of one type.
#[derive(Clone, PartialEq, Eq, Debug, Default)]
pub struct TransactionHistory {
    transactions: Vec<Transaction>,
}

/// The reason why the input is not a valid [`TransactionHistory`].
#[derive(Clone, PartialEq, Eq, Debug, thiserror::Error)]
pub enum TransactionError {
    /// An object is used as a list and as a register.
    #[error("{0} is used as a list and as a register; use separate keys for each type of object")]
    MixedTypes(Key),
    /// An operation that is not a read, write or append: its id and its request.
    #[error(
        "{0} ({1}) is not a transaction; transactions consist of reads, writes of registers and appends to lists"
    )]
    Unsupported(String, Request),
    /// A transaction whose numbers of reads and of results differ: its id and both numbers.
    #[error("{0} needs one result for each read (reads: {1}, results: {2})")]
    Answers(String, usize, usize),
    /// An operation (its id) that reads or writes a value that its object cannot hold.
    #[error("{0} has {2} for {1}; a list must hold a list and a register one number, and nil cannot be written")]
    WrongValue(String, Key, Value),
}

impl TransactionHistory {
    /// Builds a history. The reads of transactions that did not commit are dropped, because their clients never got
    /// the results.
    ///
    /// # Errors
    ///
    /// [`TransactionError::MixedTypes`].
    pub fn new(mut transactions: Vec<Transaction>) -> Result<Self, TransactionError> {
        let mut is_list = BTreeMap::new();
        for operation in transactions.iter().flat_map(|transaction| &transaction.operations) {
            let key = operation.key();
            if *is_list.entry(key).or_insert(operation.is_on_list()) != operation.is_on_list() {
                return Err(TransactionError::MixedTypes(key));
            }
        }
        for transaction in &mut transactions {
            transaction.completed = transaction.completed.max(transaction.invoked);
            if transaction.fate != Fate::Committed {
                transaction.operations.retain(|operation| operation.written().is_some());
            }
        }
        transactions.arrange_by_key(|transaction| transaction.invoked);
        Ok(Self { transactions })
    }

    /// Converts a recorded history. A single read, write or append becomes a transaction. The results of a committed
    /// [`Request::Transaction`] come from its [`Value::Answers`]; without those, its reads are dropped.
    ///
    /// # Errors
    ///
    /// Returns a [`TransactionError`] if an operation is not a transaction on lists and registers.
    pub fn from_history(history: &History) -> Result<Self, TransactionError> {
        let lists = Lists::of(history);
        let mut transactions = Vec::new();
        for operation in &history.operations {
            let (fate, found) = match (&operation.outcome, &operation.request) {
                (Outcome::Ok(Value::Answers(found)), Request::Transaction(_)) => {
                    (Fate::Committed, Some(found.clone()))
                }
                (Outcome::Ok(found), Request::Read { .. }) => (Fate::Committed, Some(vec![found.clone()])),
                (Outcome::Ok(_), _) => (Fate::Committed, None),
                (Outcome::No(_) | Outcome::Fail(_), _) => (Fate::Aborted, None),
                (Outcome::Info(_), _) => (Fate::Unknown, None),
            };
            let name = history.id(operation);
            let parts = parts_of(&operation.request);
            transactions.push(Transaction {
                operations: lists.operations(&name, parts, found)?,
                name,
                session: operation.session,
                invoked: operation.invoked,
                completed: operation.completed,
                fate,
            });
        }
        Self::new(transactions)
    }

    /// Returns the transactions in invocation order. Results refer to them by their index here.
    pub fn transactions(&self) -> &[Transaction] {
        &self.transactions
    }

    pub(super) fn name(&self, transaction: usize) -> &str {
        &self.transactions[transaction].name
    }
}

/// The objects that are known to be lists, because some request appends to them.
struct Lists(BTreeSet<Key>);

impl Lists {
    fn of(history: &History) -> Self {
        let mut lists = BTreeSet::new();
        for operation in &history.operations {
            let parts = parts_of(&operation.request);
            for part in parts {
                if let Request::Append { key, .. } = part {
                    lists.insert(*key);
                }
            }
        }
        Self(lists)
    }

    fn operations(
        &self,
        name: &str,
        parts: &[Request],
        found: Option<Vec<Value>>,
    ) -> Result<Vec<MicroOperation>, TransactionError> {
        let reads = parts.iter().filter(|part| matches!(part, Request::Read { .. })).count();
        if let Some(values) = found.as_ref().filter(|values| values.len() != reads) {
            return Err(TransactionError::Answers(name.to_owned(), reads, values.len()));
        }
        let mut found = found.map(Vec::into_iter);
        let mut operations = Vec::new();
        for part in parts {
            let wrong = |key, value| TransactionError::WrongValue(name.to_owned(), key, value);
            operations.push(match *part {
                Request::Append { key, element } => MicroOperation::Append { key, element },
                Request::Write { key, value: Value::Int(value) } => MicroOperation::Write { key, value },
                Request::Write { key, ref value } => return Err(wrong(key, value.clone())),
                Request::Read { key } => match (found.as_mut().and_then(Iterator::next), self.0.contains(&key)) {
                    (None, _) => continue,
                    (Some(Value::Nil), true) => MicroOperation::ReadList { key, found: Vec::new() },
                    (Some(Value::List(found)), _) => MicroOperation::ReadList { key, found },
                    (Some(Value::Nil), false) => MicroOperation::ReadRegister { key, found: None },
                    (Some(Value::Int(found)), false) => MicroOperation::ReadRegister { key, found: Some(found) },
                    (Some(value), _) => return Err(wrong(key, value)),
                },
                ref other => return Err(TransactionError::Unsupported(name.to_owned(), other.clone())),
            });
        }
        Ok(operations)
    }
}
