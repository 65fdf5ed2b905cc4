//! The page `docs/reference/scenario-reference.md`: every field of a scenario file, printed from its schema.

use std::collections::BTreeMap;
use std::fmt::Write as _;

use serde_json::{Map, Value};

use partita_kernel::{Arrange, Gather};

use crate::model::registry::Registry;
use crate::model::scenario::Scenario;

const INTRO: &str = "\
# Scenario reference

Every field of a scenario file, printed by `partita schema --markdown`. The kind `process` needs `--programs DIR`. [The scenario file](scenario-format.md) explains how the
parts work together, and the [units](scenario-format.md#values).

- `a.b` is the field `b` of the object `a`, `a[].b` that of each element of a list, `a.*.b` that of each entry by name.
- An object with *one kind* has exactly one key that names its kind. `<kind>.x` is a field `x` that several of them have.
- A field that is not required and has no default may be left out. Every object with fixed fields also accepts `note`, a comment without effect.
";

/// The maximum number of rows for a nested object. A larger object gets a table of its own.
const MOST_ROWS: usize = 10;

/// Generates the Markdown of `docs/reference/scenario-reference.md` for the kinds of service in this registry.
pub fn reference_page(registry: &Registry) -> String {
    let schema = Scenario::plain_schema(registry);
    let mut page = INTRO.to_owned();
    section(&mut page, "", &NestedObject { suffix: String::new(), object: &schema, words: Vec::new() });
    for (name, definition) in schema["$defs"].as_object().into_iter().flatten().filter(|(name, _)| *name != SETTINGS)
    {
        let _ = write!(page, "\n## {name}\n\nWritten as {}.\n", words(definition));
        if let Some(found) = inner(definition) {
            table(&mut page, name, &found);
        }
    }
    page
}

/// The name of the schema definition for a service's replacement settings, which have the same fields as a service.
const SETTINGS: &str = "settings";

/// A field of an object, and whether it is required.
type Field<'a> = (&'a Value, bool);

/// Fields by name.
type FieldsByName<'a> = BTreeMap<&'a str, Field<'a>>;

/// An object with fields, somewhere inside a value.
struct NestedObject<'a> {
    /// The path from the enclosing value to the object's fields, such as `[]` for an object in a list.
    suffix: String,
    object: &'a Value,
    /// The strings that may be written instead of the object.
    words: Vec<&'a str>,
}

impl<'a> NestedObject<'a> {
    fn fields(&self) -> impl Iterator<Item = (&'a str, Field<'a>)> + use<'a> {
        let required = self.object["required"].as_array();
        let is_required = move |name: &str| required.is_some_and(|names| names.iter().any(|it| it == name));
        let fields = self.object["properties"].as_object().into_iter().flatten();
        let fields = fields.map(move |(name, schema)| (name.as_str(), (schema, is_required(name))));
        fields.filter(|(name, _)| *name != "note")
    }

    /// Whether this field selects the object's kind.
    fn is_kind(&self, name: &str) -> bool {
        let kinds = self.object["oneOf"].as_array().into_iter().flatten();
        kinds.into_iter().any(|kind| kind["required"][0] == name)
    }

    /// The fields that at least three kinds have in common.
    fn shared(&self) -> FieldsByName<'a> {
        let kinds = self.fields().filter(|(name, _)| self.is_kind(name));
        let fields = kinds.filter_map(|(_, (kind, _))| inner(kind)).flat_map(|object| object.fields());
        let mut occurrences = fields.groups(|one, other| one == other);
        occurrences.arrange_by_key(Vec::len);
        occurrences.iter().filter(|group| group.len() > 2).map(|group| group[0]).gather()
    }

    /// Counts the table rows that the object's fields need, excluding the `known` fields.
    fn rows(&self, known: &FieldsByName<'_>) -> usize {
        let shared = self.shared();
        let mut known_within = known.clone();
        known_within.extend(shared.clone());
        let new = self.fields().filter(|(name, field)| known.get(name) != Some(field));
        let rows = |(_, (schema, _)): (_, Field<'_>)| 1 + inner(schema).map_or(0, |found| found.rows(&known_within));
        shared.len() + new.map(rows).sum::<usize>()
    }
}

/// Returns the object with fields that a schema describes, either directly or inside a list, a map or an alternative.
fn inner(schema: &Value) -> Option<NestedObject<'_>> {
    if let Some(choices) = schema["anyOf"].as_array() {
        let words = choices.iter().flat_map(|choice| choice["enum"].as_array().into_iter().flatten());
        // Of two notations, the one with more fields includes the other's fields, as in the schema of `links`.
        let found = choices.iter().filter_map(inner).max_by_key(|found| found.fields().count())?;
        return Some(NestedObject { words: words.filter_map(Value::as_str).collect(), ..found });
    }
    let within = |part: &'static str, of: &str| {
        inner(&schema[part]).map(|found| NestedObject { suffix: format!("{of}{}", found.suffix), ..found })
    };
    if schema["type"] == "array" {
        return within("items", "[]");
    }
    if schema["additionalProperties"].is_object() {
        return within("additionalProperties", ".*");
    }
    let found = NestedObject { suffix: String::new(), object: schema, words: Vec::new() };
    found.fields().next().is_some().then_some(found)
}

/// Describes the type of a value in a few words.
fn words(schema: &Value) -> String {
    noun_phrase(schema, "")
}

/// Describes the type of a value, with `ending` (such as a plural "s") appended to the noun. Alternatives stay in the singular.
fn noun_phrase(schema: &Value, ending: &str) -> String {
    if let Some(name) = schema["$ref"].as_str().and_then(|path| path.strip_prefix("#/$defs/")) {
        let (noun, title) = if name == SETTINGS { ("service", "services") } else { (name, name) };
        return link(&format!("{noun}{ending}"), title);
    }
    if let Some(title) = schema["title"].as_str() {
        return format!("{title}{ending}");
    }
    if let Some(choices) = schema["anyOf"].as_array() {
        // Omit the names of kinds here, because each kind gets a row of its own.
        let kinds = choices.iter().find(|choice| choice["oneOf"].is_array());
        let is_of_kinds = |choice: &&Value| {
            let mut names = choice["enum"].as_array().into_iter().flatten().filter_map(Value::as_str).peekable();
            names.peek().is_some()
                && kinds.is_some_and(|kinds| names.all(|name| kinds["properties"].get(name).is_some()))
        };
        let choices: Vec<_> = choices.iter().filter(|choice| !is_of_kinds(choice)).collect();
        let ending = if choices.len() == 1 { ending } else { "" };
        return choices.iter().map(|choice| noun_phrase(choice, ending)).collect::<Vec<_>>().join(" or ");
    }
    if let Some(choices) = schema["enum"].as_array() {
        return choices.iter().map(|choice| format!("`{choice}`")).collect::<Vec<_>>().join(", ");
    }
    let is_filled = schema["minItems"].as_u64().is_some_and(|least| least > 0);
    match schema["type"].as_str() {
        Some("string") => format!("string{ending}"),
        Some("array") => {
            format!("{}list{ending} of {}", if is_filled { "non-empty " } else { "" }, several(&schema["items"]))
        }
        Some("object") if schema["additionalProperties"].is_object() => {
            let is_by_pointer = schema["propertyNames"]["pattern"] == "^/";
            let keys = if is_by_pointer { "JSON Pointer" } else { "name" };
            let values = &schema["additionalProperties"];
            if values["additionalProperties"].is_object() {
                return format!("objects by {keys}, each with {}", several(values));
            }
            format!("{} by {keys}", several(values))
        }
        Some("object") if schema["oneOf"].is_array() => format!("object{ending} with one kind"),
        Some(number @ ("integer" | "number")) => range(&format!("{number}{ending}"), schema),
        Some(other) => format!("{other}{ending}"),
        None => format!("any value{ending}"),
    }
}

/// Describes the type of a value in the plural.
fn several(schema: &Value) -> String {
    noun_phrase(schema, "s")
}

fn range(noun: &str, schema: &Value) -> String {
    let bound = |name: &str| schema[name].as_f64().filter(|bound| bound.abs() < MOST);
    match (bound("minimum"), bound("maximum")) {
        (Some(least), Some(most)) if least >= most => format!("`{}`", number(least)),
        (Some(least), Some(most)) => format!("{noun} from {} to {}", number(least), number(most)),
        (Some(least), None) => format!("{noun} from {}", number(least)),
        _ => noun.to_owned(),
    }
}

/// Bounds of this magnitude or more are only the limits of the integer type, so they are not printed.
const MOST: f64 = (1_u64 << 62) as f64;

/// Formats a bound readably, such as 10^9 or 2^32 - 1.
fn number(bound: f64) -> String {
    let whole = bound as u64;
    if bound < 1e6 || bound.fract() != 0.0 {
        return bound.to_string();
    }
    match whole.ilog10() {
        zeros if 10_u64.pow(zeros) == whole => format!("10^{zeros}"),
        _ if whole.is_power_of_two() => format!("2^{}", whole.ilog2()),
        _ if (whole + 1).is_power_of_two() => format!("2^{} - 1", whole.ilog2() + 1),
        _ => whole.to_string(),
    }
}

fn link(text: &str, title: &str) -> String {
    let kept = title.chars().filter(|c| c.is_alphanumeric() || "-_ ".contains(*c));
    format!("[{text}](#{})", kept.collect::<String>().to_lowercase().replace(' ', "-"))
}

/// Returns the title for a field that gets a table of its own.
fn title(of: &str, field: &str) -> String {
    if of.is_empty() { field.to_owned() } else { format!("{of}: {field}") }
}

/// Writes an object's heading and table, followed by the sections for the large objects nested in it.
fn section(page: &mut String, name: &str, found: &NestedObject<'_>) {
    let _ = write!(page, "\n## {}\n", if name.is_empty() { "Top level" } else { name });
    table(page, name, found);
}

fn table(page: &mut String, name: &str, found: &NestedObject<'_>) {
    // A nemesis accepts the fault families that the table of faults already lists, so they are not repeated.
    let without_kinds = without_kinds(found.object);
    let is_nemesis = name == "nemesis";
    let found = if is_nemesis {
        &NestedObject { object: &without_kinds, suffix: String::new(), words: Vec::new() }
    } else {
        found
    };
    let mut table = ReferenceTable { name, text: String::new(), apart: Vec::new() };
    table.rows(found, "", &FieldsByName::new());
    let ReferenceTable { text, apart, .. } = table;
    let _ = write!(page, "\n| field | value | default | meaning |\n|---|---|---|---|\n{text}");
    if is_nemesis {
        page.push_str(
            "\nA nemesis also has one family of [faults](#faults), without `at` and `for`: any but `message`.\n",
        );
    }
    for (name, found) in apart {
        section(page, &name, &found);
    }
}

fn without_kinds(object: &Value) -> Value {
    let found = NestedObject { suffix: String::new(), object, words: Vec::new() };
    let others = found.fields().filter(|(name, _)| !found.is_kind(name));
    let others: Map<_, _> = others.map(|(name, (schema, _))| (name.to_owned(), schema.clone())).collect();
    serde_json::json!({ "properties": others, "required": object["required"] })
}

/// A table that is being written.
struct ReferenceTable<'a, 'b> {
    name: &'b str,
    text: String,
    /// The nested objects that get tables of their own, with their titles.
    apart: Vec<(String, NestedObject<'a>)>,
}

impl<'a> ReferenceTable<'a, '_> {
    /// Writes the rows for an object's fields, except for the `known` fields that enclosing objects already list.
    fn rows(&mut self, found: &NestedObject<'a>, path: &str, known: &FieldsByName<'a>) {
        let is_known = |name: &str, field: &Field<'_>| known.get(name) == Some(field);
        let mut known_within = known.clone();
        known_within.extend(found.fields().filter(|(name, _)| !found.is_kind(name)));
        for (name, field) in found.fields().filter(|(name, field)| !found.is_kind(name) && !is_known(name, field)) {
            self.row(&format!("{path}{name}"), field, &known_within, "");
        }
        let shared = found.shared();
        for (name, field) in shared.iter().filter(|(name, field)| !is_known(name, field)) {
            self.row(&format!("{path}<kind>.{name}"), *field, &FieldsByName::new(), "");
        }
        known_within.extend(shared);
        for (name, field) in found.fields().filter(|(name, _)| found.is_kind(name)) {
            let word = if found.words.contains(&name) { name } else { "" };
            self.row(&format!("{path}{name}"), field, &known_within, word);
        }
    }

    /// Writes the row for a field, and the rows for any object nested in it. `word` is the string that may be written instead.
    fn row(&mut self, path: &str, (schema, is_required): Field<'a>, known: &FieldsByName<'a>, word: &str) {
        let found = inner(schema);
        // Readers look up top-level parts and kinds of service by name, so these always get tables of their own.
        let most = if ["", "services"].contains(&self.name) { 0 } else { MOST_ROWS };
        let is_apart = found.as_ref().is_some_and(|found| found.rows(known) > most);
        let title = title(self.name, path);
        let mut value = words(schema);
        if is_apart {
            value = link(&value, &title);
        } else if let Some(found) = &found {
            let known = found.fields().filter(|(name, field)| known.get(name) == Some(field));
            let known: Vec<_> = known.map(|(name, _)| format!("`{name}`")).collect();
            if !known.is_empty() {
                let _ = write!(value, " with {}", known.join(", "));
            }
        }
        if !word.is_empty() {
            value = if found.is_some() { format!("`\"{word}\"` or {value}") } else { format!("`\"{word}\"`") };
        }
        let default = match &schema["default"] {
            _ if is_required => "required".to_owned(),
            Value::Null => String::new(),
            Value::Object(fields) if fields.is_empty() => String::new(),
            Value::Array(items) if items.is_empty() => String::new(),
            default => format!("`{default}`"),
        };
        let meaning = schema["description"].as_str().unwrap_or_default().replace('|', "\\|");
        let _ = writeln!(self.text, "| `{path}` | {value} | {default} | {meaning} |");
        match found {
            Some(found) if is_apart => self.apart.push((title, found)),
            Some(found) => self.rows(&found, &format!("{path}{}.", found.suffix), known),
            None => {}
        }
    }
}
