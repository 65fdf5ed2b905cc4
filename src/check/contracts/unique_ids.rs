//! Unique ids: no id is given twice.

use std::collections::BTreeMap;

use crate::finding::{Text, text};
use crate::sentence::clause;
use partita_host::{Request, Value};
use partita_load::{History, Outcome};

/// The request for an id: [`Request::Custom`] of this name.
pub const GENERATE: &str = "generate";

/// The result of checking the issued ids.
#[derive(Clone, PartialEq, Eq, Debug, Default)]
pub struct UniqueIds {
    /// The number of ids that were issued.
    pub given: u64,
    /// Pairs of operation indices: an operation that got a duplicate id, and the operation that got that id first.
    pub repeated: Vec<(usize, usize)>,
}

impl UniqueIds {
    /// The first repetition in a sentence.
    pub fn sentence(&self, history: &History) -> Option<Text> {
        let &(again, first) = self.repeated.first()?;
        Some(text!("{} got an id that was already issued: {}.", clause(history, again), clause(history, first)))
    }
}

/// Checks every answer to [`GENERATE`]. Operations of unknown outcome are ignored.
pub fn unique_ids(history: &History) -> UniqueIds {
    let mut found = UniqueIds::default();
    let mut first: BTreeMap<&Value, usize> = BTreeMap::new();
    for (index, operation) in history.operations.iter().enumerate() {
        if let (Request::Custom { name, .. }, Outcome::Ok(id)) = (&operation.request, &operation.outcome)
            && name == GENERATE
        {
            found.given += 1;
            match first.get(id) {
                Some(&before) => found.repeated.push((index, before)),
                None => drop(first.insert(id, index)),
            }
        }
    }
    found
}
