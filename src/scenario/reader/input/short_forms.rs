//! Hints for a value that stands where an object is expected, such as `"shards": 4` for `"shards": { "count": 4 }`.

use super::shape::{Input, Kind};
use crate::reader::problem::{Place, Problems, listed, quoted};
use crate::reader::tree::{Tree, TreeValue};

/// The longest value that a hint repeats, in characters.
const LONGEST_VALUE: usize = 40;

/// The placeholder for one of several fields.
const ANY_FIELD: &str = "FIELD";

/// Returns a value as a hint repeats it.
pub(super) fn quoted_value(tree: &Tree) -> String {
    let value = tree.to_value().to_string();
    if value.chars().count() > LONGEST_VALUE { "…".to_owned() } else { value }
}

/// Reads a value, and returns whether that succeeded.
type TrialReader<'a> = &'a mut dyn FnMut(Input<'_>) -> bool;

/// The fields of an object, as places for a value that was written instead of the object.
pub(super) struct ShortForm<'a> {
    tree: &'a Tree,
    place: &'a Place,
    problems: &'a Problems,
    fields: Vec<String>,
    required: Vec<String>,
    /// The fields that accept the value.
    fitting: Vec<String>,
    /// The field whose name is the value, and whether it accepts the empty object.
    named: Option<(String, bool)>,
}

impl<'a> ShortForm<'a> {
    /// Returns `None` during a trial: trials within trials would take exponential time on nested lists.
    pub(super) fn of(input: &'a Input<'_>) -> Option<Self> {
        let Input { tree, place, problems } = input;
        let (fields, required, fitting) = Default::default();
        (!problems.is_trial()).then_some(Self { tree, place, problems, fields, required, fitting, named: None })
    }

    /// Tries the value in a field.
    pub(super) fn try_field(&mut self, name: &str, is_required: bool, read: TrialReader<'_>) {
        self.fields.push(name.to_owned());
        self.required.extend(is_required.then(|| name.to_owned()));
        if matches!(&self.tree.node, TreeValue::Text(text) if text == name) {
            let empty = Tree { node: TreeValue::Object(Vec::new()), span: self.tree.span.clone() };
            self.named = Some((name.to_owned(), self.accepts(&empty, read)));
        } else if self.accepts(self.tree, read) {
            self.fitting.push(name.to_owned());
        }
    }

    /// Tries the value as the settings of each kind.
    pub(super) fn try_kinds<T>(&mut self, kinds: &[Kind<T>]) {
        for kind in kinds {
            self.try_field(&kind.name, false, &mut |input| kind.settings.0.read(input).is_some());
        }
    }

    fn accepts(&self, tree: &Tree, read: TrialReader<'_>) -> bool {
        let mut problems = self.problems.for_trial();
        read(Input { tree, place: self.place.clone(), problems: &mut problems }) && problems.is_empty()
    }

    /// Returns the object that was probably meant, if the value fits a field or names one. Required fields are preferred.
    pub(super) fn guess(&self) -> Option<String> {
        if let Some((name, accepts_empty)) = &self.named {
            return Some(format!("write {}", self.object(name, if *accepts_empty { "{}" } else { "…" })));
        }
        let required: Vec<_> = self.fitting.iter().filter(|name| self.required.contains(name)).collect();
        let fitting = if required.is_empty() { self.fitting.iter().collect() } else { required };
        let value = quoted_value(self.tree);
        match fitting[..] {
            [] => None,
            [only] => Some(format!("write {}", self.object(only, &value))),
            _ => Some(format!(
                "write {}, with one of these fields: {}",
                self.object(ANY_FIELD, &value),
                listed(fitting.iter().map(|name| name.as_str()))
            )),
        }
    }

    /// Returns the guess, or else the fields that the object needs or has.
    pub(super) fn help(&self) -> String {
        self.guess().unwrap_or_else(|| match (self.required.first(), self.fields.is_empty()) {
            (Some(first), _) => format!("write {}", self.object(first, "…")),
            (None, true) => "write {}".to_owned(),
            (None, false) => format!("known fields: {}", listed(self.fields.iter().map(String::as_str))),
        })
    }

    /// Formats an object with one field and placeholders for the other required ones.
    fn object(&self, name: &str, value: &str) -> String {
        let others = self
            .required
            .iter()
            .filter(|other| *other != name && !(name == ANY_FIELD && self.fitting.contains(other)));
        let others: String = others.map(|other| format!(", {}: …", quoted(other))).collect();
        format!("{{ {}: {value}{others} }}", quoted(name))
    }
}
