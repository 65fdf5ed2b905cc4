//! Compound shapes: lists, maps, alternatives, definitions and conversions.

use std::sync::LazyLock;

use serde_json::{Map, Value, json};

use super::outline::{Deferred, Domain, Outline};
use super::scalars::{NAME_PATTERN, name_described_as, name_flaw};
use super::shape::{Definitions, Form, Input, Reading, Shape, Spanned, Types};
use super::short_forms::{ShortForm, quoted_value};
use crate::reader::problem::{Problem, quoted};
use crate::reader::tree::{Tree, TreeValue};

impl<T: 'static> Shape<T> {
    /// Converts the value after it is read.
    #[must_use]
    pub fn map<U: 'static>(self, into: impl Fn(T) -> U + Send + Sync + 'static) -> Shape<U> {
        self.try_map(move |value| Ok(into(value)))
    }

    /// Converts the value after it is read. An error becomes a problem at the value's position.
    #[must_use]
    pub fn try_map<U: 'static>(self, into: impl Fn(T) -> Result<U, String> + Send + Sync + 'static) -> Shape<U> {
        self.wrapped(move |shape, Input { tree, place, problems }| {
            let reading = shape.0.read(Input { tree, place: place.clone(), problems })?;
            match into(reading.value) {
                Ok(value) => Some(Reading { value, resolved: reading.resolved }),
                Err(says) => {
                    problems.add(Problem::new(&place, says));
                    None
                }
            }
        })
    }

    /// Adds the source position to the value.
    #[must_use]
    pub fn spanned(self) -> Shape<Spanned<T>> {
        self.wrapped(|shape, input| {
            let place = input.place.clone();
            let Reading { value, resolved } = shape.0.read(input)?;
            Some(Reading { value: Spanned { value, place }, resolved })
        })
    }

    /// Reads an invalid value as `None` instead of failing its container, so that the other elements of a list are still
    /// checked. The problems are still reported.
    #[must_use]
    pub fn lenient(self) -> Shape<Option<T>> {
        self.wrapped(|shape, input| {
            let tree = input.tree;
            Some(match shape.0.read(input) {
                Some(Reading { value, resolved }) => Reading { value: Some(value), resolved },
                None => Reading { value: None, resolved: tree.to_value() },
            })
        })
    }

    /// Returns a shape that is read by `read`, which gets this shape. Its schema, outline and description stay the same.
    fn wrapped<U: 'static>(
        self,
        read: impl Fn(&Self, Input<'_>) -> Option<Reading<U>> + Send + Sync + 'static,
    ) -> Shape<U> {
        Shape::new(Wrapped { shape: self, read })
    }
}

/// See [`Shape::wrapped`].
struct Wrapped<T, F> {
    shape: Shape<T>,
    read: F,
}

impl<T, U, F: Fn(&Shape<T>, Input<'_>) -> Option<Reading<U>> + Send + Sync> Form<U> for Wrapped<T, F> {
    fn read(&self, input: Input<'_>) -> Option<Reading<U>> {
        (self.read)(&self.shape, input)
    }

    fn describe(&self, definitions: &mut Definitions) -> Value {
        self.shape.0.describe(definitions)
    }

    fn outline(&self) -> Outline {
        self.shape.0.outline()
    }

    fn types(&self) -> Types {
        self.shape.0.types()
    }

    fn expects(&self) -> String {
        self.shape.0.expects()
    }
}

/// A list of any length.
#[must_use]
pub fn list<T: 'static>(shape: Shape<T>) -> Shape<Vec<T>> {
    Shape::new(List { shape, at_least: 0 })
}

/// A list of at least one element.
#[must_use]
pub fn non_empty_list<T: 'static>(shape: Shape<T>) -> Shape<Vec<T>> {
    Shape::new(List { shape, at_least: 1 })
}

struct List<T> {
    shape: Shape<T>,
    at_least: usize,
}

impl<T: 'static> Form<Vec<T>> for List<T> {
    fn read(&self, mut input: Input<'_>) -> Option<Reading<Vec<T>>> {
        let TreeValue::List(items) = &input.tree.node else {
            input.unexpected(&self.expects(), None);
            return None;
        };
        if items.len() < self.at_least {
            input.unexpected(&self.expects(), None);
            return None;
        }
        // Keep reading after an invalid item, so that all problems are reported.
        let read =
            items.iter().enumerate().map(|(index, item)| self.shape.0.read(input.child(&index.to_string(), item)));
        let read: Vec<Option<Reading<T>>> = read.collect();
        let (mut value, mut resolved) = (Vec::with_capacity(read.len()), Vec::with_capacity(read.len()));
        for reading in read {
            let reading = reading?;
            value.push(reading.value);
            resolved.push(reading.resolved);
        }
        Some(Reading { value, resolved: Value::Array(resolved) })
    }

    fn describe(&self, definitions: &mut Definitions) -> Value {
        let mut schema = json!({ "type": "array", "items": self.shape.0.describe(definitions) });
        if self.at_least > 0 {
            schema["minItems"] = json!(self.at_least);
        }
        schema
    }

    fn outline(&self) -> Outline {
        let shape = self.shape.clone();
        Outline::new(vec![Domain::List(Deferred::new(Box::new(move || shape.outline())))])
    }

    fn types(&self) -> Types {
        Types::LIST
    }

    fn expects(&self) -> String {
        match self.at_least {
            0 => "a list".into(),
            _ => "a list that is not empty".into(),
        }
    }
}

/// An object with user-chosen names as keys (`[a-z][a-z0-9_-]*`), in the order of the file. Unlike in other objects, `note` is
/// an ordinary key here.
#[must_use]
pub fn map<T: 'static>(shape: Shape<T>) -> Shape<Vec<(Spanned<String>, T)>> {
    Shape::new(Entrywise { shape, keys: NAMES, known: Vec::new() })
}

/// An object whose keys are JSON Pointers, in the order of the file.
pub fn by_pointer<T: 'static>(shape: Shape<T>) -> Shape<Vec<(Spanned<String>, T)>> {
    Shape::new(Entrywise { shape, keys: POINTERS, known: Vec::new() })
}

/// An object whose keys are human-readable titles, in the order of the file.
pub fn titled<T: 'static>(shape: Shape<T>) -> Shape<Vec<(Spanned<String>, T)>> {
    Shape::new(Entrywise { shape, keys: TITLES, known: Vec::new() })
}

/// An object whose keys are names of points (`[a-z][a-z0-9_.-]*`), in the order of the file. The schema lists the
/// `known` points with their descriptions, but other names are accepted too.
pub(crate) fn point_names<T: 'static>(
    known: impl IntoIterator<Item = (String, String)>,
    shape: Shape<T>,
) -> Shape<Vec<(Spanned<String>, T)>> {
    Shape::new(Entrywise { shape, keys: POINTS, known: known.into_iter().collect() })
}

struct Entrywise<T> {
    shape: Shape<T>,
    keys: KeyRule,
    /// The keys that the schema lists, each with its description.
    known: Vec<(String, String)>,
}

/// The rule for the valid keys of an object.
#[derive(Clone, Copy)]
struct KeyRule {
    /// The word for one key in messages.
    noun: &'static str,
    /// The plural of `noun`.
    plural: &'static str,
    /// The placeholder for a key in hints.
    placeholder: &'static str,
    /// The regular expression of a key, for JSON Schema.
    pattern: &'static str,
    /// Returns the reason why a key is invalid, if it is.
    flaw: fn(&str) -> Option<&'static str>,
}

const NAMES: KeyRule =
    KeyRule { noun: "a name", plural: "names", placeholder: "NAME", pattern: NAME_PATTERN, flaw: name_flaw };

const POINTERS: KeyRule = KeyRule {
    noun: "a JSON Pointer",
    plural: "JSON Pointers",
    placeholder: "/POINTER",
    pattern: "^/",
    flaw: pointer_flaw,
};

const TITLES: KeyRule =
    KeyRule { noun: "a title", plural: "titles", placeholder: "TITLE", pattern: "^\\S", flaw: title_flaw };

const POINTS: KeyRule = KeyRule {
    noun: "the name of a point",
    plural: "names of points",
    placeholder: "POINT",
    pattern: "^[a-z][a-z0-9_.-]*$",
    flaw: point_flaw,
};

fn point_flaw(text: &str) -> Option<&'static str> {
    let flaw = name_flaw(&text.replace('.', "_"));
    flaw.map(|_| "a point's name must begin with a-z and continue with a-z, 0-9, _, - and .")
}

fn title_flaw(text: &str) -> Option<&'static str> {
    (!text.starts_with(|c: char| !c.is_whitespace())).then_some("begin with a word, as in \"Replicas\"")
}

fn pointer_flaw(text: &str) -> Option<&'static str> {
    (!text.starts_with('/')).then_some("begins with `/`, as in /network/loss")
}

type Entries<T> = Vec<(Spanned<String>, T)>;

impl<T: 'static> Form<Entries<T>> for Entrywise<T> {
    fn read(&self, mut input: Input<'_>) -> Option<Reading<Entries<T>>> {
        let TreeValue::Object(members) = &input.tree.node else {
            let help = ShortForm::of(&input).map(|mut short_form| {
                short_form.try_field(self.keys.placeholder, true, &mut |input| self.shape.0.read(input).is_some());
                short_form.help()
            });
            input.not_an_object(&self.expects(), help);
            return None;
        };
        let (mut value, mut resolved) = (Vec::with_capacity(members.len()), Map::new());
        for member in members {
            let place = input.place.child(&member.key, member.key_span.clone());
            let flaw = (self.keys.flaw)(&member.key);
            if let Some(flaw) = flaw {
                let says = format!("{} is not {}", quoted(&member.key), self.keys.noun);
                input.problems.add(Problem::new(&place, says).label(flaw));
            }
            let reading = self.shape.0.read(input.child(&member.key, &member.value));
            if let (None, Some(reading)) = (flaw, reading) {
                value.push((Spanned { value: member.key.clone(), place }, reading.value));
                resolved.insert(member.key.clone(), reading.resolved);
            }
        }
        (value.len() == members.len()).then_some(Reading { value, resolved: Value::Object(resolved) })
    }

    fn describe(&self, definitions: &mut Definitions) -> Value {
        let values = self.shape.0.describe(definitions);
        let mut schema = json!({
            "type": "object", "propertyNames": { "pattern": self.keys.pattern }, "additionalProperties": values,
        });
        for (name, doc) in &self.known {
            schema["properties"][name] = values.clone();
            schema["properties"][name]["description"] = json!(doc);
        }
        schema
    }

    fn outline(&self) -> Outline {
        let shape = self.shape.clone();
        Outline::new(vec![Domain::Map(Deferred::new(Box::new(move || shape.outline())))])
    }

    fn types(&self) -> Types {
        Types::OBJECT
    }

    fn expects(&self) -> String {
        format!("an object with {} as keys", self.keys.plural)
    }
}

/// One of two shapes, distinguished by their JSON types: `"all"` or `["store-0"]`.
///
/// # Panics
/// If both shapes accept the same JSON type.
#[must_use]
pub fn either<T: 'static>(one: Shape<T>, other: Shape<T>) -> Shape<T> {
    assert!(
        !one.0.types().overlaps(other.0.types()),
        "{} and {} are of one type",
        one.0.expects(),
        other.0.expects()
    );
    Shape::new(EitherForm { one, other })
}

struct EitherForm<T> {
    one: Shape<T>,
    other: Shape<T>,
}

impl<T> EitherForm<T> {
    /// Returns a hint if a value of the wrong type would be valid when wrapped in a list.
    fn help_of_list(&self, input: &Input<'_>) -> Option<String> {
        let list = Tree { node: TreeValue::List(vec![input.tree.clone()]), span: input.tree.span.clone() };
        let shape =
            [&self.one, &self.other].into_iter().find(|shape| shape.0.types().overlaps(Types::of(&list.node)))?;
        let mut problems = (!input.problems.is_trial()).then(|| input.problems.for_trial())?;
        shape.0.read(Input { tree: &list, place: input.place.clone(), problems: &mut problems })?;
        problems.is_empty().then(|| format!("write [{}]", quoted_value(input.tree)))
    }

    /// Returns the hint that the object alternative gives for a value of the wrong type.
    fn help_of_object(&self, input: &Input<'_>) -> Option<String> {
        let object = [&self.one, &self.other].into_iter().find(|shape| shape.0.types().overlaps(Types::OBJECT))?;
        let mut problems = (!input.problems.is_trial()).then(|| input.problems.of_same_source())?;
        object.0.read(Input { tree: input.tree, place: input.place.clone(), problems: &mut problems });
        problems.iter().next()?.help.clone()
    }
}

impl<T> Form<T> for EitherForm<T> {
    fn read(&self, input: Input<'_>) -> Option<Reading<T>> {
        let found = Types::of(&input.tree.node);
        if self.one.0.types().overlaps(found) {
            self.one.0.read(input)
        } else if self.other.0.types().overlaps(found) {
            self.other.0.read(input)
        } else {
            let help = self.help_of_list(&input).or_else(|| self.help_of_object(&input));
            input.not_an_object(&self.expects(), help);
            None
        }
    }

    fn describe(&self, definitions: &mut Definitions) -> Value {
        json!({ "anyOf": [self.one.0.describe(definitions), self.other.0.describe(definitions)] })
    }

    fn outline(&self) -> Outline {
        self.one.0.outline().or(self.other.0.outline())
    }

    fn types(&self) -> Types {
        self.one.0.types().and(self.other.0.types())
    }

    fn expects(&self) -> String {
        format!("{} or {}", self.one.0.expects(), self.other.0.expects())
    }
}

/// A shape that appears once in the schema, under `$defs`, and may be recursive. `build` is called lazily, so a function may
/// call itself inside `named`.
pub fn named<T: 'static>(name: impl Into<String>, build: impl Fn() -> Shape<T> + Send + Sync + 'static) -> Shape<T> {
    Shape::new(Definition { name: name.into(), shape: LazyLock::new(build) })
}

struct Definition<T, B> {
    name: String,
    /// Built lazily, because a shape may contain itself.
    shape: LazyLock<Shape<T>, B>,
}

impl<T: 'static, B: Fn() -> Shape<T> + Send + Sync> Form<T> for Definition<T, B> {
    fn read(&self, input: Input<'_>) -> Option<Reading<T>> {
        self.shape.0.read(input)
    }

    fn describe(&self, definitions: &mut Definitions) -> Value {
        if !definitions.0.contains_key(&self.name) {
            // Reserve the name first, so that a recursive reference finds it.
            definitions.0.insert(self.name.clone(), Value::Null);
            let schema = self.shape.0.describe(definitions);
            definitions.0.insert(self.name.clone(), schema);
        }
        json!({ "$ref": format!("#/$defs/{}", self.name) })
    }

    fn outline(&self) -> Outline {
        self.shape.0.outline()
    }

    fn types(&self) -> Types {
        self.shape.0.types()
    }

    fn expects(&self) -> String {
        self.shape.0.expects()
    }
}

/// The name of a service of the same scenario. An unknown name is reported at its position.
#[must_use]
pub fn service_name() -> Shape<String> {
    name_described_as(|| "the name of a service".into()).wrapped(|shape, Input { tree, place, problems }| {
        let reading = shape.0.read(Input { tree, place: place.clone(), problems: &mut *problems })?;
        problems.mention_service(&place, &reading.value);
        Some(reading)
    })
}

/// Wraps a shape so that it also warns about values that are valid but probably unintended. Each warning has a
/// message and a help text.
pub(crate) fn remarking<T: 'static>(
    shape: Shape<T>,
    remarks: impl Fn(&T) -> Vec<(&'static str, &'static str)> + Send + Sync + 'static,
) -> Shape<T> {
    shape.wrapped(move |shape, Input { tree, place, problems }| {
        let reading = shape.0.read(Input { tree, place: place.clone(), problems })?;
        for (says, help) in remarks(&reading.value) {
            problems.remark(Problem::new(&place, says).help(help));
        }
        Some(reading)
    })
}

/// Gives a shape that accepts no text its own hint for a name that stands in its place.
pub(crate) fn with_hint_for_name<T: 'static>(shape: Shape<T>, hint: fn(&str) -> String) -> Shape<T> {
    debug_assert!(!shape.0.types().overlaps(Types::TEXT));
    shape.wrapped(move |shape, input| match &input.tree.node {
        TreeValue::Text(text) if name_flaw(text).is_none() => {
            input.not_an_object(&shape.0.expects(), Some(hint(text)));
            None
        }
        _ => shape.0.read(input),
    })
}
