//! The keys of Jepsen's operations, and helpers that all kinds of object share.

use std::collections::BTreeMap;

use super::edn::{Edn, EdnForm};
use super::event::{EventStage, ImportedEvent};
use super::flaw::Flaw;
use partita_host::Key;
use partita_kernel::Gather;
use partita_load::Outcome;

/// Maps operations to the keys of their objects. A history is keyed, as by Jepsen's `independent`, if every value is
/// a `[key value]` pair, or `[key [expected new]]` for a compare-and-set. Otherwise it has a single object.
pub(super) struct Keying {
    is_keyed: bool,
    /// The key for each object name; `None` if all names are non-negative integers.
    numbers: Option<BTreeMap<String, Key>>,
}

impl Keying {
    /// Infers the keys from the function and the value of each invocation.
    pub(super) fn of<'f>(asked: impl Iterator<Item = (&'f str, &'f EdnForm)> + Clone) -> Self {
        let is_keyed_operation = |(function, value): (&str, &EdnForm)| match value.pair() {
            Some((_, inner)) => !is_compare_and_set(function) || inner.pair().is_some(),
            None => false,
        };
        let is_keyed = asked.clone().next().is_some() && asked.clone().all(is_keyed_operation);
        let names = asked.filter_map(|(_, value)| Some(value.pair()?.0));
        Self { is_keyed, numbers: if is_keyed { numbers(names) } else { None } }
    }

    /// Collects the keys from the micro-operations of the invoked transactions.
    pub(super) fn of_transactions<'f>(asked: impl Iterator<Item = &'f EdnForm> + Clone) -> Self {
        Self::named(asked.filter_map(EdnForm::elements).flatten().filter_map(|part| part.elements()?.get(1)))
    }

    /// Assigns keys to the objects with these names.
    pub(super) fn named<'f>(names: impl Iterator<Item = &'f EdnForm> + Clone) -> Self {
        Self { is_keyed: true, numbers: numbers(names) }
    }

    /// Splits the value of an event into its key and the rest.
    pub(super) fn split<'f>(&self, value: &'f EdnForm) -> Result<(Key, &'f EdnForm), Flaw> {
        if !self.is_keyed {
            return Ok((Key(0), value));
        }
        let (name, inner) =
            value.pair().ok_or_else(|| Flaw::new(value.at, format!("{value} is not a [key value] pair")))?;
        Ok((self.of_name(name)?, inner))
    }

    /// Returns the key of the object with this name.
    pub(super) fn of_name(&self, name: &EdnForm) -> Result<Key, Flaw> {
        let key = match (&self.numbers, &name.value) {
            (Some(numbers), _) => numbers.get(&name.to_string()).copied(),
            (None, Edn::Integer(number)) => u64::try_from(*number).ok().map(Key),
            _ => None,
        };
        key.ok_or_else(|| Flaw::new(name.at, format!("no invocation names the object {name}")))
    }

    /// Returns the file's name for each key. Empty if all names are non-negative integers.
    pub(super) fn into_names(self) -> BTreeMap<Key, String> {
        self.numbers.into_iter().flatten().map(|(name, key)| (key, name)).gather()
    }
}

/// Assigns a key to each name, or returns `None` if all names are non-negative integers already.
fn numbers<'f>(mut names: impl Iterator<Item = &'f EdnForm> + Clone) -> Option<BTreeMap<String, Key>> {
    let named = names.clone();
    if names.all(|name| matches!(name.value, Edn::Integer(0..))) {
        return None;
    }
    let mut numbers = BTreeMap::new();
    for name in named {
        let next = Key(numbers.len() as u64);
        numbers.entry(name.to_string()).or_insert(next);
    }
    Some(numbers)
}

pub(super) fn is_compare_and_set(function: &str) -> bool {
    matches!(function, "cas" | "compare-and-set" | "compare_and_set")
}

/// Returns the outcome of a failed or indeterminate operation, and `None` for a successful one.
pub(super) fn unanswered(end: &ImportedEvent) -> Option<Outcome> {
    let reason = |otherwise: &str| end.reason.clone().unwrap_or_else(|| otherwise.to_owned());
    match end.stage {
        EventStage::Ok => None,
        EventStage::Fail => Some(Outcome::Fail(reason("failed"))),
        EventStage::Info | EventStage::Invoke => Some(Outcome::Info(reason("unknown"))),
    }
}

pub(super) fn integer(form: &EdnForm) -> Result<i64, Flaw> {
    match form.value {
        Edn::Integer(number) => Ok(number),
        _ => Err(Flaw::new(form.at, format!("a 64-bit integer is expected here, not {form}"))),
    }
}
