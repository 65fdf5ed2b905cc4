//! What real time proves about the operations of a witness.

use partita_host::{Request, Value};
use partita_load::{History, Operation, Outcome};

use super::witness::{OutdatedRead, Witness};
use crate::precedence::precedes;

/// The largest witness in which an outdated read is looked for.
const FEW_OPERATIONS: usize = 16;

impl Witness {
    /// Returns the pairs of operations of which the first had ended when the second began, without those that follow from others.
    pub fn real_time_order(history: &History, operations: &[usize]) -> Vec<(usize, usize)> {
        let is_before = |one: usize, other: usize| precedes(&history.operations[one], &history.operations[other]);
        let mut pairs = Vec::new();
        for &first in operations {
            let later = operations.iter().copied().filter(|&it| is_before(first, it));
            let next = later.clone().filter(|&it| !later.clone().any(|between| is_before(between, it)));
            pairs.extend(next.map(|second| (first, second)));
        }
        pairs
    }

    /// Returns the first of the [`stale_reads`](Self::stale_reads), or else a read of a register that the other operations of the
    /// witness prove to be outdated.
    pub fn outdated_read(&self, history: &History) -> Option<OutdatedRead> {
        if !self.stale_reads.is_empty() || self.operations.len() > FEW_OPERATIONS {
            return self.stale_reads.first().copied();
        }

        let all = self.operations.iter().copied();
        let mut pairs = all.clone().flat_map(|read| all.clone().map(move |newer| OutdatedRead { read, newer }));
        pairs.find(|&pair| self.proves(pair, history) == Some(true))
    }

    /// The old value has to be in the register before the only write of the new value begins, and must not be written again.
    fn proves(&self, pair: OutdatedRead, history: &History) -> Option<bool> {
        let read = history.operations.get(pair.read).filter(|it| it.request.is_read())?;
        let is_of_object = |other: &&Operation| other.request.key() == read.request.key();
        let newer = history.operations.get(pair.newer).filter(is_of_object).filter(|it| precedes(it, read))?;
        let old = register_value(read)?;
        let new = register_value(newer).filter(|&new| new != old && *new != Value::Nil)?;

        let [old_writes, new_writes] = [old, new].map(|value| {
            let of_object = history.operations.iter().filter(is_of_object);
            of_object.filter(|it| register_write(it) == Some(value)).collect::<Vec<_>>()
        });
        let [write] = new_writes[..] else { return None };

        let mut witnesses = self.operations.iter().filter_map(|&it| history.operations.get(it)).filter(is_of_object);
        Some(match old {
            Value::Nil => old_writes.is_empty(),
            _ => old_writes.len() == 1 && witnesses.any(|it| register_value(it) == Some(old) && precedes(it, write)),
        })
    }
}

const fn register_write(operation: &Operation) -> Option<&Value> {
    match &operation.request {
        Request::Write { value, .. } | Request::CompareAndSet { new: value, .. } => Some(value),
        _ => None,
    }
}

/// Returns the value that a register held at some instant of a successful operation.
const fn register_value(operation: &Operation) -> Option<&Value> {
    match (&operation.request, &operation.outcome) {
        (Request::Read { .. }, Outcome::Ok(found @ (Value::Nil | Value::Int(_)))) => Some(found),
        (_, Outcome::Ok(_)) => register_write(operation),
        _ => None,
    }
}
