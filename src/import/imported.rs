//! The result of an import, and its errors.

use std::collections::BTreeMap;
use std::fmt;

use partita_host::Key;
use partita_load::History;

use super::words::Words;

/// The kind of object in a history: some operation names mean different things for different objects.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
#[expect(clippy::exhaustive_enums, reason = "frozen API")]
pub enum ObjectKind {
    /// `read`, `write`, `cas`.
    Register,
    /// `read`, `add`; in Jepsen's histories also `inc` and `dec`.
    Counter,
    /// `read`, `add`.
    Set,
    /// `read`, `append`.
    Log,
    /// `enqueue`, `dequeue`, and in Jepsen's histories `drain`: takings until nothing is found.
    Queue,
    /// `acquire`, answered with a fencing token; `release` of a token.
    Lock,
    /// `acquire`, `release`.
    Mutex,
    /// Lists of transactions, as Elle's list-append has them: `[[:append 8 1] [:r 8 nil]]`.
    TransactionalList,
    /// Registers of transactions, as Elle's rw-register has them: `[[:w 8 1] [:r 8 nil]]`.
    TransactionalRegister,
    /// `generate`, answered with a new id.
    UniqueIds,
    /// Strings by key: `get`, `put`, and `append` to the current value.
    KeyValue,
    /// Registers that transactions read and write together, whatever the values: `[[:read :x nil] [:write :y 2]]`.
    MultiRegister,
    /// Accounts: `transfer` of `{:from 0, :to 1, :amount 5}`, `read` of all of them, answered with `{0 90, 1 110}`.
    Bank,
}

/// How a history is written.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
#[expect(clippy::exhaustive_enums, reason = "frozen API")]
pub enum Format {
    /// The lines of `history.jsonl`.
    Jsonl,
    /// Jepsen's events in EDN.
    Edn,
    /// The same in JSON.
    Json,
    /// Lines of Jepsen's log.
    Log,
}

/// The meaning of a read that returned nil.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
#[expect(clippy::exhaustive_enums, reason = "frozen API")]
pub enum Nil {
    /// That the object held nil, a value like any other.
    Value,
    /// That its result is unknown: the read is dropped.
    Unknown,
}

/// A history that was read.
#[derive(Clone, PartialEq, Eq, Debug)]
#[expect(clippy::exhaustive_structs, reason = "frozen API")]
pub struct Imported {
    /// What clients saw. Where the file has no usable times, each event happens a nanosecond after the one before.
    pub history: History,
    /// How it was written.
    pub format: Format,
    /// Whether its times are those of the file.
    pub is_timed: bool,
    /// The file's names for its objects, if they are not small integers.
    pub names: BTreeMap<Key, String>,
    /// The file's non-integer values, if any: `history` represents each by a number.
    pub words: Words,
    /// The assumptions made where the file lacks information, in sentences.
    pub notes: Vec<String>,
}

/// The reason why the input is not a history.
#[derive(Clone, PartialEq, Eq, Debug)]
#[expect(clippy::exhaustive_structs, reason = "frozen API")]
pub struct ReadError {
    /// From 1.
    pub line: usize,
    /// From 1, in characters.
    pub column: usize,
    /// What is wrong there.
    pub says: String,
    /// Whether nothing of it looks like a history, so that another file may be meant.
    pub is_other: bool,
}

impl fmt::Display for ReadError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}:{}: {}", self.line, self.column, self.says)
    }
}

impl std::error::Error for ReadError {}
