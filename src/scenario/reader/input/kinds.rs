//! Kinds: values tagged by their key, from a list that is built at run time.

use std::sync::Arc;

use serde_json::{Map, Value, json};

use super::fields::object;
use super::outline::{Deferred, Domain, Outline};
use super::shape::{Definitions, Form, Input, Kind, Reading, Shape, Types};
use super::short_forms::ShortForm;
use crate::reader::problem::{Problem, listed, quoted};
use crate::reader::tree::{Tree, TreeValue};

/// A kind with settings.
#[must_use]
pub fn kind<T>(name: impl Into<String>, doc: impl Into<String>, settings: Shape<T>) -> Kind<T> {
    Kind { name: name.into(), doc: doc.into(), settings }
}

/// A kind without settings.
#[must_use]
pub fn bare<T: Clone + Send + Sync + 'static>(name: impl Into<String>, doc: impl Into<String>, value: T) -> Kind<T> {
    kind(name, doc, object(move |_| Some(value.clone())))
}

/// An object with exactly one key, which selects the kind: `{ "crash": { … } }`. If all settings have defaults, the name alone
/// is enough: `"linearizable"`. `noun` names the object in messages.
#[must_use]
pub fn tagged<T: 'static>(noun: impl Into<String>, kinds: Vec<Kind<T>>) -> Shape<T> {
    Shape::new(TaggedForm { noun: noun.into(), kinds: kinds.into() })
}

/// Reads the name of a kind whose settings all have defaults. This is the string form of [`tagged`], for objects that
/// have other fields beside the kind.
pub(crate) fn untagged<T: 'static>(noun: impl Into<String>, kinds: Vec<Kind<T>>) -> Shape<T> {
    Shape::new(Untagged { tagged: TaggedForm { noun: noun.into(), kinds: kinds.into() }, field: None })
}

/// As [`untagged`], for the short form of an object that has the kind in a field. A kind with defaults resolves to that object.
pub(crate) fn untagged_for_field<T: 'static>(field: &'static str, noun: &str, kinds: Vec<Kind<T>>) -> Shape<T> {
    Shape::new(Untagged { tagged: TaggedForm { noun: noun.into(), kinds: kinds.into() }, field: Some(field) })
}

struct Untagged<T> {
    tagged: TaggedForm<T>,
    field: Option<&'static str>,
}

impl<T: 'static> Form<T> for Untagged<T> {
    fn read(&self, input: Input<'_>) -> Option<Reading<T>> {
        match &input.tree.node {
            TreeValue::Text(name) => {
                let mut reading = self.tagged.read_bare(name, input)?;
                if let Some(field) = self.field
                    && reading.resolved.is_object()
                {
                    reading.resolved = json!({ field: reading.resolved });
                }
                Some(reading)
            }
            _ => {
                input.unexpected(&self.expects(), None);
                None
            }
        }
    }

    fn describe(&self, definitions: &mut Definitions) -> Value {
        json!({ "type": "string", "enum": self.tagged.bare_names(definitions) })
    }

    fn outline(&self) -> Outline {
        self.tagged.bare_outline()
    }

    fn types(&self) -> Types {
        Types::TEXT
    }

    fn expects(&self) -> String {
        self.tagged.expects()
    }
}

struct TaggedForm<T> {
    noun: String,
    kinds: Arc<[Kind<T>]>,
}

impl<T: 'static> TaggedForm<T> {
    fn full(&self) -> Shape<T> {
        let (noun, kinds) = (self.noun.clone(), self.kinds.clone());
        object(move |fields| fields.kind_among(&noun, &kinds))
    }

    /// Returns the names of the kinds that may be written without settings.
    fn bare_names(&self, definitions: &mut Definitions) -> Vec<&str> {
        let may_be_bare = |kind: &&Kind<T>| {
            let settings = kind.settings.0.describe(definitions);
            accepts_nothing(&settings, definitions)
        };
        self.kinds.iter().filter(may_be_bare).map(|kind| kind.name.as_str()).collect()
    }

    /// Returns the choice among the kinds that may be written without settings.
    fn bare_outline(&self) -> Outline {
        let kinds = self.kinds.clone();
        let names = Deferred::new(Box::new(move || {
            kinds.iter().filter(|kind| kind.settings.outline().may_be_empty()).map(|kind| kind.name.clone()).collect()
        }));
        Outline::new(vec![Domain::Choice(names)])
    }

    /// Returns a hint if a value that is not an object fits the settings of a kind.
    fn guess(&self, input: &Input<'_>) -> Option<String> {
        let mut short_form = ShortForm::of(input)?;
        short_form.try_kinds(&self.kinds);
        short_form.guess()
    }

    /// A name alone stands for the kind with empty settings.
    fn read_bare(&self, name: &str, input: Input<'_>) -> Option<Reading<T>> {
        let Some(kind) = self.kinds.iter().find(|kind| kind.name == name) else {
            let names = self.kinds.iter().map(|kind| kind.name.as_str());
            let mut problem =
                Problem::unknown_kind(&input.place, &self.noun, name, names.clone()).suggest(name, names);
            problem.label = problem.label.or_else(|| self.guess(&input));
            input.problems.add(problem);
            return None;
        };
        if !kind.settings.0.types().overlaps(Types::OBJECT) {
            let says = format!("{} needs settings", quoted(name));
            let help = format!("write {{ {}: … }} with {}", quoted(name), kind.settings.0.expects());
            input.problems.add(Problem::new(&input.place, says).help(help));
            return None;
        }
        let empty = Tree { node: TreeValue::Object(Vec::new()), span: input.tree.span.clone() };
        let Reading { value, resolved } =
            kind.settings.0.read(Input { tree: &empty, place: input.place, problems: input.problems })?;
        let plain = resolved.as_object().is_some_and(Map::is_empty);
        Some(Reading { value, resolved: if plain { json!(name) } else { json!({ name: resolved }) } })
    }
}

impl<T: 'static> Form<T> for TaggedForm<T> {
    fn read(&self, input: Input<'_>) -> Option<Reading<T>> {
        match &input.tree.node {
            TreeValue::Text(name) => self.read_bare(name, input),
            TreeValue::Object(_) => self.full().0.read(input),
            _ => {
                let help = self.guess(&input);
                input.not_an_object(&self.expects(), help);
                None
            }
        }
    }

    fn describe(&self, definitions: &mut Definitions) -> Value {
        let full = self.full().0.describe(definitions);
        let bare = self.bare_names(definitions);
        if bare.is_empty() { full } else { json!({ "anyOf": [{ "type": "string", "enum": bare }, full] }) }
    }

    fn outline(&self) -> Outline {
        self.bare_outline().or(self.full().outline())
    }

    fn types(&self) -> Types {
        Types::TEXT.and(Types::OBJECT)
    }

    fn expects(&self) -> String {
        format!("a {} ({})", self.noun, listed(self.kinds.iter().map(|kind| kind.name.as_str())))
    }
}

/// Whether a schema of ours accepts the empty object.
fn accepts_nothing(schema: &Value, definitions: &Definitions) -> bool {
    let reference = schema["$ref"].as_str().and_then(|path| path.strip_prefix("#/$defs/"));
    if let Some(name) = reference {
        return definitions.0.get(name).is_some_and(|target| accepts_nothing(target, definitions));
    }
    if let Some(choices) = schema["anyOf"].as_array() {
        return choices.iter().any(|choice| accepts_nothing(choice, definitions));
    }
    schema["type"] == "object" && schema.get("required").is_none() && schema.get("oneOf").is_none()
}
