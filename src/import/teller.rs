//! Conversion of a history's calls to its operations.

use std::collections::BTreeMap;

use super::calls::ImportedCall;
use super::times::EventTimes;
use partita_host::Request;
use partita_load::{Operation, Outcome};

/// Builds the operations of a history from its calls.
pub(super) struct Teller<'c> {
    pub(super) clock: &'c EventTimes,
    pub(super) clients: Clients,
    pub(super) operations: Vec<Operation>,
}

impl Teller<'_> {
    /// Converts a call to an operation and adds it.
    pub(super) fn add_operation(&mut self, call: &ImportedCall, request: Request, outcome: Outcome) {
        let operation = self.operation(call, request, outcome);
        self.operations.push(operation);
    }

    pub(super) fn operation(&mut self, call: &ImportedCall, request: Request, outcome: Outcome) -> Operation {
        let number = call.number as u64;
        let invoked = self.clock.at(call.from);
        Operation {
            client: self.clients.number(name(call)),
            number,
            session: call.process.unwrap_or(number),
            request,
            intended: invoked,
            invoked,
            completed: call.end.as_ref().map_or_else(|| self.clock.last(), |(place, _)| self.clock.at(*place)),
            outcome,
        }
    }
}

/// Returns the name of a call's client: `p3` for process 3, or `event` if the file names no process.
pub(super) fn name(call: &ImportedCall) -> String {
    call.process.map_or_else(|| "event".to_owned(), |process| format!("p{process}"))
}

pub(super) fn still_open() -> Outcome {
    Outcome::Info("still open at the end".to_owned())
}

/// The names of the clients, numbered in order of first appearance.
#[derive(Default)]
pub(super) struct Clients {
    pub(super) names: Vec<String>,
    numbers: BTreeMap<String, u32>,
}

impl Clients {
    pub(super) fn number(&mut self, name: String) -> u32 {
        *self.numbers.entry(name).or_insert_with_key(|name| {
            self.names.push(name.clone());
            u32::try_from(self.names.len() - 1).expect("fewer events than 2^32 fit into a file that is read")
        })
    }
}
