//! The type `Shape` and the behaviour common to all shapes.

use std::sync::Arc;

use serde_json::{Map, Value, json};

use super::outline::Outline;
use crate::reader::document::Document;
use crate::reader::problem::{Place, Problem, Problems, quoted};
use crate::reader::tree::{Tree, TreeValue};

/// The JSON representation of a `T`. See the [module](super) for how to build and use one.
pub struct Shape<T>(pub(super) Arc<dyn Form<T>>);

impl<T> Clone for Shape<T> {
    fn clone(&self) -> Self {
        Self(Arc::clone(&self.0))
    }
}

/// A value that was read, and its JSON with every default filled in.
#[derive(Clone, PartialEq, Debug)]
pub struct Reading<T> {
    /// The value.
    pub value: T,
    /// The JSON as written, including notes, with defaults filled in. Reading it gives an equal value.
    pub resolved: Value,
}

/// A value with its source position.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Spanned<T> {
    /// The value.
    pub value: T,
    /// Its position; for a default, that of the enclosing object.
    pub place: Place,
}

/// The implementation of a shape, which can read a value or describe itself.
pub(super) trait Form<T>: Send + Sync {
    /// Reads the value, or reports at least one problem.
    fn read(&self, input: Input<'_>) -> Option<Reading<T>>;
    /// Returns the JSON Schema of the accepted values.
    fn describe(&self, definitions: &mut Definitions) -> Value;
    /// Returns the accepted values and the declarations, for the index of settings.
    fn outline(&self) -> Outline;

    /// Returns the accepted JSON types.
    fn types(&self) -> Types;
    /// Describes the accepted values in words: `a duration such as "250ms"`.
    fn expects(&self) -> String;
}

/// One value to be read.
pub(super) struct Input<'a> {
    pub(super) tree: &'a Tree,
    pub(super) place: Place,
    pub(super) problems: &'a mut Problems,
}

impl<'a> Input<'a> {
    /// Returns the input for a field or an element of this value.
    pub(super) fn child<'b>(&'b mut self, token: &str, tree: &'b Tree) -> Input<'b> {
        Input { tree, place: self.place.child(token, tree.span.clone()), problems: self.problems }
    }

    /// Reports that the value is not what was expected.
    pub(super) fn unexpected(self, expects: &str, label: Option<String>) {
        self.problems.add(Problem { label, ..self.mismatch(expects) });
    }

    /// Reports that this is not the expected object, with a hint on how to write one.
    pub(super) fn not_an_object(self, expects: &str, help: Option<String>) {
        self.problems.add(Problem { help, ..self.mismatch(expects) });
    }

    fn mismatch(&self, expects: &str) -> Problem {
        Problem::new(&self.place, format!("expected {expects}, found {}", found(&self.tree.node)))
    }
}

/// Describes a value for an error message.
fn found(node: &TreeValue) -> String {
    const SHOWN: usize = 40;
    match node {
        TreeValue::Null => "null".into(),
        TreeValue::Bool(bool) => bool.to_string(),
        TreeValue::Number(number) => format!("the number {number}"),
        TreeValue::Text(text) if text.chars().count() > SHOWN => {
            format!("{}…", quoted(&text.chars().take(SHOWN).collect::<String>()))
        }
        TreeValue::Text(text) => quoted(text),
        TreeValue::List(items) if items.is_empty() => "an empty list".into(),
        TreeValue::List(_) => "a list".into(),
        TreeValue::Object(_) => "an object".into(),
    }
}

impl<T: 'static> Shape<T> {
    pub(super) fn new(form: impl Form<T> + 'static) -> Self {
        Self(Arc::new(form))
    }

    /// Reads a whole document. On errors it adds to `problems` and returns `None`.
    pub fn read(&self, document: &Document, problems: &mut Problems) -> Option<Reading<T>> {
        let tree = document.tree();
        let place = Place { pointer: String::new(), span: tree.span.clone() };
        self.0.read(Input { tree, place, problems })
    }

    pub(crate) fn outline(&self) -> Outline {
        self.0.outline()
    }

    /// The JSON Schema (draft 2020-12) of documents of this shape.
    #[must_use]
    pub fn schema(&self, title: &str, description: &str) -> Value {
        let mut definitions = Definitions::default();
        let body = self.0.describe(&mut definitions);
        let mut schema = Map::new();
        schema.insert("$schema".into(), json!("https://json-schema.org/draft/2020-12/schema"));
        schema.insert("title".into(), json!(title));
        schema.insert("description".into(), json!(description));
        for (keyword, argument) in body.as_object().cloned().unwrap_or_default() {
            // A scalar's schema already has a title, which is kept.
            schema.entry(keyword).or_insert(argument);
        }
        if !definitions.0.is_empty() {
            schema.insert("$defs".into(), Value::Object(definitions.0));
        }
        Value::Object(schema)
    }
}

/// The schemas that others refer to, by name.
#[derive(Default)]
pub(super) struct Definitions(pub(super) Map<String, Value>);

/// A set of JSON types.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(super) struct Types(u8);

impl Types {
    pub(super) const NONE: Self = Self(0);
    pub(super) const BOOL: Self = Self(1);
    pub(super) const NUMBER: Self = Self(2);
    pub(super) const TEXT: Self = Self(4);
    pub(super) const LIST: Self = Self(8);
    pub(super) const OBJECT: Self = Self(16);

    /// The type of a value. No shape reads `null`: a field without a value is left out.
    pub(super) const fn of(node: &TreeValue) -> Self {
        match node {
            TreeValue::Null => Self::NONE,
            TreeValue::Bool(_) => Self::BOOL,
            TreeValue::Number(_) => Self::NUMBER,
            TreeValue::Text(_) => Self::TEXT,
            TreeValue::List(_) => Self::LIST,
            TreeValue::Object(_) => Self::OBJECT,
        }
    }

    pub(super) const fn and(self, other: Self) -> Self {
        Self(self.0 | other.0)
    }

    pub(super) const fn overlaps(self, other: Self) -> bool {
        self.0 & other.0 != 0
    }
}

/// One variant of a tagged object, such as `"crash"`, with the shape of its settings.
pub struct Kind<T> {
    /// The key that selects this kind.
    pub name: String,
    /// A one-sentence description for the schema.
    pub doc: String,
    /// Its settings.
    pub settings: Shape<T>,
}

impl<T> Clone for Kind<T> {
    fn clone(&self) -> Self {
        Self { name: self.name.clone(), doc: self.doc.clone(), settings: self.settings.clone() }
    }
}
