//! The result of an import, and its errors.

use std::collections::BTreeMap;

use partita_host::Key;
use partita_kernel::Span;
use partita_load::History;

use super::words::Words;

/// The kind of object in a history: some operation names mean different things for different objects.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub enum ObjectKind {
    /// `read`, `write`, `cas`.
    Register,
    /// `read`, `add`; in Jepsen's histories also `inc` and `dec`.
    Counter,
    /// `read`, `add`.
    Set,
    /// `read`, `append`.
    Log,
    /// `enqueue`, `dequeue`; in Jepsen's histories also `drain`, which dequeues until the queue is empty.
    Queue,
    /// `acquire`, answered with a fencing token; `release` of a token.
    Lock,
    /// `acquire`, `release`.
    Mutex,
    /// Lists accessed by transactions, as in Elle's list-append: `[[:append 8 1] [:r 8 nil]]`.
    TransactionalList,
    /// Registers accessed by transactions, as in Elle's rw-register: `[[:w 8 1] [:r 8 nil]]`.
    TransactionalRegister,
    /// `generate`, answered with a new id.
    UniqueIds,
    /// Strings by key: `get`, `put`, and `append` to the current value.
    KeyValue,
    /// Registers accessed by transactions, where values may repeat: `[[:read :x nil] [:write :y 2]]`.
    MultiRegister,
    /// Accounts: `transfer` of `{:from 0, :to 1, :amount 5}`, `read` of all of them, answered with `{0 90, 1 110}`.
    Bank,
}

/// The file format of a history.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub enum Format {
    /// The lines of `history.jsonl`.
    Jsonl,
    /// Jepsen's events in EDN.
    Edn,
    /// Jepsen's events in JSON.
    Json,
    /// Lines of Jepsen's log.
    Log,
}

/// The meaning of a read that returned nil.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub enum Nil {
    /// The object held nil, which is a value like any other.
    Value,
    /// The result is unknown, so the read is dropped.
    Unknown,
}

/// A history that was read.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Imported {
    /// The operations of the clients. If the file has no usable times, events are one nanosecond apart.
    pub history: History,
    /// The format of the file.
    pub format: Format,
    /// Whether the times in `history` come from the file.
    pub is_timed: bool,
    /// By how much a duration in `history` may be wrong; `None` if the file has no usable times.
    pub uncertainty: Option<Span>,
    /// The file's names for its objects, if they are not small integers.
    pub names: BTreeMap<Key, String>,
    /// The file's non-integer values, if any: `history` represents each by a number.
    pub words: Words,
    /// The assumptions made where the file lacks information, in sentences.
    pub notes: Vec<String>,
}

/// The reason why the input is not a history.
#[derive(Clone, PartialEq, Eq, Debug, thiserror::Error)]
#[error("{line}:{column}: {says}")]
pub struct ReadError {
    /// The line of the error, counted from 1.
    pub line: usize,
    /// The column of the error in characters, counted from 1.
    pub column: usize,
    /// The error message.
    pub says: String,
    /// Whether the input does not resemble a history at all, so the user may have named the wrong file.
    pub is_other: bool,
}
