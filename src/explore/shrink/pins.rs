//! Pins: values of a scenario that shrinking has to keep, named by JSON Pointers.

use serde_json::Value;

use partita_scenario::{closest, unescaped};

use super::edit::members;

/// A value that every smaller scenario has to contain.
pub(super) struct Pin {
    pointer: String,
    path: Vec<PathStep>,
    value: Value,
}

/// A step from an object or a list to one of its values. Shrinking removes items from some lists, so these are not found by index.
enum PathStep {
    Member(String),
    Index(usize),
    /// The item that has this value in this field: a fault by its `id`, an operation by its `number`.
    ItemWith(&'static str, Value),
    /// The item that equals this one.
    Item(Value),
}

impl PathStep {
    /// Returns the step to an item of the list at `pointer`.
    fn to_item(pointer: &str, index: usize, item: &Value) -> Self {
        match pointer.split('/').skip(1).collect::<Vec<_>>()[..] {
            ["faults"] => Self::ItemWith("id", item["id"].clone()),
            ["clients", _, "operations", "script"] => Self::ItemWith("number", item["number"].clone()),
            ["hypothesis", _] | ["hypothesis", _, "hold"] => Self::Item(item.clone()),
            _ => Self::Index(index),
        }
    }

    fn follow<'v>(&self, parent: &'v Value) -> Option<&'v Value> {
        match self {
            Self::Member(name) => parent.get(name),
            Self::Index(index) => parent.get(index),
            Self::ItemWith(field, value) => parent.as_array()?.iter().find(|item| item[field] == *value),
            Self::Item(value) => parent.as_array()?.iter().find(|&item| item == value),
        }
    }
}

impl Pin {
    /// Pins the value at a pointer. `file` is the scenario with its defaults, and `scripted` the form from which shrinking starts.
    pub(super) fn new(pointer: &str, file: &Value, scripted: &Value) -> Result<Self, String> {
        let Some(tokens) = pointer.strip_prefix('/') else {
            return Err("this is not a JSON Pointer: it must begin with `/`, as in /services/store".to_owned());
        };
        let (mut path, mut value, mut parent) = (Vec::new(), scripted, String::new());
        for token in tokens.split('/') {
            let child = format!("{parent}/{token}");
            let step = if value.is_array() {
                // A script is sorted by time for shrinking, and the pointer counts in the order of the file.
                let item = file.pointer(&child).filter(|_| parent.ends_with("/script")).or(scripted.pointer(&child));
                token.parse().ok().zip(item).map(|(index, item)| PathStep::to_item(&parent, index, item))
            } else {
                Some(PathStep::Member(unescaped(token)))
            };
            let Some((found, step)) = step.and_then(|step| Some((step.follow(value)?, step))) else {
                let is_generator = file.pointer(&child).is_some();
                return Err(if is_generator { replaced(&child) } else { nothing_at(&parent, value, token) });
            };
            path.push(step);
            (value, parent) = (found, child);
        }
        Ok(Self { pointer: pointer.to_owned(), path, value: value.clone() })
    }

    /// Whether the pinned value contains the setting at a pointer, or is a part of it. The pointer must not lead into a list.
    pub(super) fn overlaps(&self, pointer: &str) -> bool {
        self.pointer.split('/').zip(pointer.split('/')).all(|(one, other)| one == other)
    }

    pub(super) fn is_in(&self, scenario: &Value) -> bool {
        self.path.iter().try_fold(scenario, |parent, step| step.follow(parent)) == Some(&self.value)
    }
}

/// Returns the error for a generator of operations or faults, which a shrunk scenario never has.
fn replaced(pointer: &str) -> String {
    match pointer.split('/').skip(1).collect::<Vec<_>>()[..] {
        ["clients", client, ..] => format!(
            "shrinking replaces {pointer} by a list of operations; pin /clients/{client}/operations to keep all of them"
        ),
        _ => format!(
            "shrinking replaces {pointer} by the faults and values that the seed has drawn; pin those, such as /faults"
        ),
    }
}

/// Returns the error for a token that names nothing in `parent`, which is at `pointer`.
fn nothing_at(pointer: &str, parent: &Value, token: &str) -> String {
    let name = if pointer.is_empty() { "the scenario" } else { pointer };
    let reason = match parent {
        Value::Object(_) => {
            let near = closest(token, members(parent).map(|(key, _)| key.as_str()));
            let hint = near.map(|near| format!("; did you mean {near:?}?")).unwrap_or_default();
            format!("has no key {token:?}{hint}")
        }
        Value::Array(items) => format!("is a list of {}", items.len()),
        _ => "is neither an object nor a list".to_owned(),
    };
    format!("there is nothing at {pointer}/{token}: {name} {reason}")
}
