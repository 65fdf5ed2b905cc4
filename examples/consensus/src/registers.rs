//! The state machine that both adapters replicate: registers with read, write and compare-and-set.

use std::collections::BTreeMap;

use partita::prelude::*;
use serde::{Deserialize, Serialize};

/// An entry of the replicated log.
#[derive(Clone, Copy, Debug, Serialize, Deserialize)]
pub struct Command {
    pub id: CommandId,
    pub operation: Operation,
}

/// Unique in a run, and increasing for each server.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub struct CommandId {
    pub server: u64,
    incarnation: u64,
    number: u64,
}

impl CommandId {
    pub fn first(birth: Birth) -> Self {
        Self { server: crate::output::server_id(birth), incarnation: birth.incarnation, number: 0 }
    }

    pub fn next(&mut self) -> Self {
        self.number += 1;
        *self
    }
}

#[derive(Clone, Copy, Debug, Serialize, Deserialize)]
pub enum Operation {
    Read { key: u64 },
    Write { key: u64, value: Option<i64> },
    CompareAndSet { key: u64, expected: Option<i64>, value: Option<i64> },
}

impl Operation {
    /// Returns `None` if registers of numbers do not support the request.
    pub fn of(request: &Request) -> Option<Self> {
        let number = |value: &Value| match value {
            Value::Nil => Some(None),
            Value::Int(number) => Some(Some(*number)),
            _ => None,
        };
        Some(match request {
            Request::Read { key } => Self::Read { key: key.0 },
            Request::Write { key, value } => Self::Write { key: key.0, value: number(value)? },
            Request::CompareAndSet { key, expected, new } => {
                Self::CompareAndSet { key: key.0, expected: number(expected)?, value: number(new)? }
            }
            _ => return None,
        })
    }
}

#[derive(Clone, Default, Serialize, Deserialize)]
pub struct Registers {
    /// The version and the value of each register.
    values: BTreeMap<u64, (u64, Option<i64>)>,
    writes: u64,
    /// The last command of each server.
    latest: BTreeMap<u64, CommandId>,
}

impl Registers {
    /// Applies a command and returns its reply. The network can duplicate a forwarded proposal, so a command is skipped unless it is
    /// newer than the last one of its server.
    pub fn apply(&mut self, Command { id, operation }: Command) -> Option<Reply> {
        if self.latest.get(&id.server).is_some_and(|latest| id <= *latest) {
            return None;
        }
        self.latest.insert(id.server, id);
        Some(match operation {
            Operation::Read { key } => Reply::Ok(self.read(key)),
            Operation::CompareAndSet { key, expected, .. } if self.read(key) != to_value(expected) => {
                Reply::No(self.read(key))
            }
            Operation::Write { key, value } | Operation::CompareAndSet { key, value, .. } => {
                self.writes += 1;
                self.values.insert(key, (self.writes, value));
                Reply::Ok(Value::Nil)
            }
        })
    }

    pub fn read(&self, key: u64) -> Value {
        to_value(self.values.get(&key).and_then(|(_, value)| *value))
    }

    pub fn observe(&self, view: &mut View) {
        for (&key, &(version, value)) in &self.values {
            view.entry(Key(key), version, to_value(value));
        }
    }
}

fn to_value(number: Option<i64>) -> Value {
    number.map_or(Value::Nil, Value::Int)
}

pub fn encode(value: &impl Serialize) -> Vec<u8> {
    postcard::to_vec(value).expect("plain data")
}

pub fn decode<'a, T: Deserialize<'a>>(bytes: &'a [u8]) -> T {
    postcard::from_bytes(bytes).expect("bytes from `encode`")
}
