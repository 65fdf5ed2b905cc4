//! An index of a history by client, so that the figures of all clients together take one pass over it.

use std::ops::Range;

use super::Operation;

/// The indices of each client's operations.
#[derive(Clone, PartialEq, Eq, Debug, Default)]
pub(super) struct OperationsByClient {
    clients: Vec<ClientOperations>,
    /// The number of operations in the index.
    len: usize,
}

/// The first operations that follow each other in the history are a range, so the index of a single client needs no memory.
#[derive(Clone, PartialEq, Eq, Debug, Default)]
struct ClientOperations {
    first: Range<u32>,
    others: Vec<u32>,
}

impl OperationsByClient {
    /// Adds the operations that have been appended to a history since the last call.
    pub(super) fn extend(&mut self, history: &[Operation]) {
        let known = std::mem::replace(&mut self.len, history.len());
        for (index, operation) in (known as u32..).zip(history.iter().skip(known)) {
            let client = operation.client as usize;
            if self.clients.len() <= client {
                self.clients.resize_with(client + 1, ClientOperations::default);
            }
            let ClientOperations { first, others } = &mut self.clients[client];
            match *first {
                Range { end: 0, .. } => *first = index..index + 1,
                Range { end, .. } if end == index => first.end += 1,
                _ => others.push(index),
            }
        }
    }

    /// Returns the indices of a client's operations in ascending order.
    pub(super) fn of(&self, client: u32) -> impl Iterator<Item = usize> + Clone {
        let own = self.clients.get(client as usize);
        let (first, others) = own.map_or((0..0, &[][..]), |own| (own.first.clone(), &own.others));
        first.chain(others.iter().copied()).map(|index| index as usize)
    }
}
