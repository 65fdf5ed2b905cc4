//! The messages between the replicas of a majority register.

use std::fmt;

use crate::log::{LogRecord, RecordReader, put_number, put_value};
use partita_host::{Key, Message, NodeId, Value};

/// The version of a register's value. Every write of a register has a different one.
///
/// Lynch and Shvartsman (1997) order writes by a counter, and break ties by the writer's id. Their writers run one write at a time
/// and never restart. Here a coordinator runs many at once, and forgets its counters in a crash, so the tag also includes the
/// number of the operation.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct RegisterTag {
    /// One more than the highest counter that the write's query found.
    pub(super) counter: u64,
    /// The coordinator of the write.
    pub(super) coordinator: NodeId,
    /// The number that distinguishes this write from all others of its coordinator, across restarts.
    pub(super) operation: u64,
}

impl fmt::Debug for RegisterTag {
    /// Keeps the name `Tag`, which stored traces contain.
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Self { counter, coordinator, operation } = self;
        f.debug_struct("Tag")
            .field("counter", counter)
            .field("coordinator", coordinator)
            .field("operation", operation)
            .finish()
    }
}

/// A register's value with its version.
#[derive(Clone, PartialEq, Eq, Hash, Debug)]
pub struct Tagged {
    pub(super) tag: RegisterTag,
    pub(super) value: Value,
}

impl Tagged {
    /// The initial state of a register. Its tag is lower than that of every write.
    pub(super) const UNWRITTEN: Self =
        Self { tag: RegisterTag { counter: 0, coordinator: NodeId(0), operation: 0 }, value: Value::Nil };
}

/// A message of the protocol. Its `operation` is the coordinator's number for the operation, and matches answers to requests.
#[derive(Clone, Hash, Debug)]
pub enum MajorityRegisterMessage {
    /// Asks a replica for its value of a register.
    Query {
        /// The operation that asks.
        operation: u64,
        /// The register.
        key: Key,
    },
    /// The answer to a query.
    Found {
        /// The operation that asked.
        operation: u64,
        /// The replica's durable value.
        held: Tagged,
    },
    /// Tells a replica to store a value, unless it has a newer one.
    Store {
        /// The operation that asks.
        operation: u64,
        /// The register.
        key: Key,
        /// The value to store.
        newer: Tagged,
    },
    /// Acknowledges that the replica durably holds the value of a `Store`, or a newer one.
    Stored {
        /// The operation that asked.
        operation: u64,
    },
}

impl Message for MajorityRegisterMessage {
    fn kind(&self) -> &'static str {
        match self {
            Self::Query { .. } => "query",
            Self::Found { .. } => "found",
            Self::Store { .. } => "store",
            Self::Stored { .. } => "stored",
        }
    }

    fn size_bytes(&self) -> u32 {
        const KIND: u32 = 1;
        const NUMBER: u32 = 8;
        match self {
            Self::Query { .. } => KIND + 2 * NUMBER,
            Self::Found { held, .. } => KIND + NUMBER + size_of_tagged(held),
            Self::Store { newer, .. } => KIND + 2 * NUMBER + size_of_tagged(newer),
            Self::Stored { .. } => KIND + NUMBER,
        }
    }

    /// The protocol has no checksums of its own, so every message can be corrupted.
    fn corrupt(&mut self, draw: u64) -> bool {
        let bit = 1u64 << (draw % 64);
        match self {
            Self::Found { held: Tagged { value: Value::Int(value), .. }, .. }
            | Self::Store { newer: Tagged { value: Value::Int(value), .. }, .. } => *value ^= bit.cast_signed(),
            Self::Query { key, .. } => key.0 ^= bit,
            Self::Found { operation, .. } | Self::Store { operation, .. } | Self::Stored { operation } => {
                *operation ^= bit;
            }
        }
        true
    }
}

fn size_of_tagged(tagged: &Tagged) -> u32 {
    tagged.value.size_bytes().saturating_add(20)
}

/// A record of a replica's log: a new value of a register.
#[derive(Clone, Debug)]
pub(super) struct Update {
    pub(super) key: Key,
    pub(super) newer: Tagged,
}

impl LogRecord for Update {
    fn encode(&self, bytes: &mut Vec<u8>) {
        let RegisterTag { counter, coordinator, operation } = self.newer.tag;
        for number in [self.key.0, counter, u64::from(coordinator.0), operation] {
            put_number(number, bytes);
        }
        put_value(&self.newer.value, bytes);
    }

    fn decode(fields: &mut RecordReader<'_>) -> Option<Self> {
        let key = Key(fields.number()?);
        let counter = fields.number()?;
        let coordinator = NodeId(u32::try_from(fields.number()?).ok()?);
        let tag = RegisterTag { counter, coordinator, operation: fields.number()? };
        Some(Self { key, newer: Tagged { tag, value: fields.value()? } })
    }
}
