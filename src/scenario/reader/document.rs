//! A scenario file in memory: its text and its tree, and changes to it.

use std::cmp::Reverse;
use std::ops::Range;
use std::sync::Arc;

use serde_json::Value;

use partita_kernel::{NotText, decode};

use crate::reader::origins::{Excerpt, Origins};
use crate::reader::parse::{SyntaxError, parse};
use crate::reader::problem::{Place, Problem, Problems, closest, quoted};
use crate::reader::source::Source;
use crate::reader::table_loader::{AttachedLoader, TableLoader};
use crate::reader::tree::{Tree, TreeValue, list_index, pointer_tokens};
use crate::reader::yaml;

/// The source of a JSON document, and its syntax tree with source positions.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Document {
    source: Arc<Source>,
    tree: Tree,
    /// Whether the document was edited after it was parsed.
    is_changed: bool,
    tables: AttachedLoader,
    origins: Arc<Origins>,
    /// The files from which it was assembled, each on top of the one before.
    layers: Arc<[Layer]>,
    /// The file before its migration. An edit drops it.
    stored: Option<Arc<StoredForm>>,
    /// Whether a migration has given it, or its base, the defaults of an earlier release although it names no revision.
    has_inferred_defaults: bool,
}

/// A file as it was stored. Its hashes apply to this form.
#[derive(Clone, PartialEq, Eq, Debug)]
pub(crate) struct StoredForm {
    pub(crate) file: Value,
    pub(crate) is_failure: bool,
}

/// A file that extends another.
#[derive(Clone, PartialEq, Eq, Debug)]
pub(crate) struct Layer {
    pub(crate) own: Tree,
    /// The base, with its own bases written out.
    pub(crate) base: Tree,
}

impl Document {
    /// Parses the bytes of a file as they are, without a migration. The error is the first invalid byte, the first syntax error, or
    /// all duplicate keys.
    pub(crate) fn parse_plain(name: impl Into<String>, bytes: &[u8]) -> Result<Self, Problems> {
        let (text, flaws) = match decode(bytes) {
            Ok(text) => (text.into_owned(), Vec::new()),
            Err(NotText { text, at, says }) => {
                let span = at..at + char::REPLACEMENT_CHARACTER.len_utf8();
                (text, vec![SyntaxError { span, says, label: Some("save the file as UTF-8".into()) }])
            }
        };
        let source = Arc::new(Source { name: name.into(), text });
        let parsed = if flaws.is_empty() { parse(&source.text) } else { Err(flaws) };
        match parsed {
            Ok(tree) => Ok(Self::of(source, tree)),
            Err(flaws) => Err(problems_of(source, flaws)),
        }
    }

    /// Builds a document from a value. It is pretty-printed, so that error messages have lines to show.
    ///
    /// # Errors
    /// A value nested too deeply.
    pub fn from_value(name: impl Into<String>, value: &Value) -> Result<Self, Problems> {
        Self::parse_plain(name, format!("{value:#}").as_bytes())
    }

    fn of(source: Arc<Source>, tree: Tree) -> Self {
        Self {
            source,
            tree,
            is_changed: false,
            tables: AttachedLoader::default(),
            origins: Arc::default(),
            layers: Arc::default(),
            stored: None,
            has_inferred_defaults: false,
        }
    }

    /// Returns the source text with its file name.
    #[must_use]
    pub fn source(&self) -> &Arc<Source> {
        &self.source
    }

    /// The root of the tree.
    #[must_use]
    pub fn tree(&self) -> &Tree {
        &self.tree
    }

    /// An empty collection for the problems of this document.
    #[must_use]
    pub fn problems(&self) -> Problems {
        Problems::new(Arc::clone(&self.source)).with_origins(&self.origins)
    }

    /// Returns this document with the value at `pointer` (RFC 6901) replaced by serialised JSON. The value is added if the
    /// pointer names a new key of an existing object, or the end of a list (the token `-` or the list's length).
    ///
    /// The source is edited in place, so positions and line numbers match those in an editor. `null` removes the value, since no
    /// part of a scenario is null.
    ///
    /// # Errors
    /// If a part of the pointer does not exist, or the JSON is invalid.
    pub fn set(&self, pointer: &str, json: &str) -> Result<Self, String> {
        // An edit needs positions, which a document without text lacks.
        if self.source.text.is_empty() {
            let written = self.spliced(0..0, &[(&self.tree.to_value().to_string(), None)])?;
            return written.set(pointer, json);
        }

        let value = json.trim();
        parse(value).map_err(|flaws| {
            let (line, column) =
                Source { name: String::new(), text: value.to_owned() }.line_and_column(flaws[0].span.start);
            let example = if value.contains(['[', '{', '"', '\'']) { "text" } else { value };
            format!(
                "{value:?} is not JSON: {} (line {line}, column {column}); a string needs double quotes, and in a shell \
                 single quotes around all of it, as in '/POINTER=\"{example}\"'",
                flaws[0].says
            )
        })?;
        let (range, inserted) = self.change(pointer, value)?;
        Ok(Self { is_changed: true, ..self.spliced(range, &[(&inserted, None)])? })
    }

    /// Returns the byte range that [`Self::set`] replaces, and its new text. That is empty, or ends with the value.
    pub(crate) fn change(&self, pointer: &str, value: &str) -> Result<(Range<usize>, String), String> {
        match value {
            "null" if !pointer.is_empty() => Ok((self.extent(pointer)?, String::new())),
            _ => self.edit(pointer, value),
        }
    }

    /// Returns this document with a range replaced by some texts, each with its origin if a file has it.
    pub(crate) fn spliced(&self, range: Range<usize>, parts: &[(&str, Option<Excerpt>)]) -> Result<Self, String> {
        let mut origins = self.origins.spliced(&range, parts.iter().map(|(part, _)| part.len()).sum());
        let mut text = self.source.text[..range.start].to_owned();
        for (part, origin) in parts.iter().filter(|(part, _)| !part.is_empty()) {
            if let Some(origin) = origin {
                origins.insert(text.len(), part, origin.clone());
            }
            text.push_str(part);
        }
        text.push_str(&self.source.text[range.end..]);

        let too_deep = |problems: Problems| problems.iter().map(|p| p.says.clone()).collect::<Vec<_>>().join("; ");
        let changed = Self::parse_plain(self.source.name.clone(), text.as_bytes()).map_err(too_deep)?;
        Ok(Self {
            tables: self.tables.clone(),
            layers: Arc::clone(&self.layers),
            has_inferred_defaults: self.has_inferred_defaults,
            ..changed.with_origins(origins)
        })
    }

    pub(crate) fn layers(&self) -> &[Layer] {
        &self.layers
    }

    /// Records that this document was assembled from a file and its base.
    pub(crate) fn assembled_from(self, own: &Self, base: &Self) -> Self {
        let top = Layer { own: own.tree.clone(), base: base.tree.clone() };
        let layers = base.layers.iter().cloned().chain([top]).collect();
        Self { layers, has_inferred_defaults: own.has_inferred_defaults || base.has_inferred_defaults, ..self }
    }

    pub(crate) fn note_migration(&mut self, stored: StoredForm, has_inferred_defaults: bool) {
        self.stored = Some(Arc::new(stored));
        self.has_inferred_defaults = has_inferred_defaults;
    }

    pub(crate) fn stored_form(&self) -> Option<&StoredForm> {
        self.stored.as_deref()
    }

    pub(crate) const fn has_inferred_defaults(&self) -> bool {
        self.has_inferred_defaults
    }

    /// Returns the position of the opening brace, for a problem of the file as a whole.
    pub(crate) fn opening(&self) -> Place {
        let start = self.tree.span.start;
        Place { pointer: String::new(), span: start..self.tree.span.end.min(start + 1) }
    }

    pub(crate) fn origins(&self) -> &Origins {
        &self.origins
    }

    pub(crate) fn with_origins(self, origins: Origins) -> Self {
        Self { origins: Arc::new(origins), ..self }
    }

    /// Sets several values in order, each given as a pointer and serialised JSON. Removals by `null` come last, starting from the
    /// end of a list, so that all pointers refer to the unchanged file.
    ///
    /// # Errors
    /// The first change that cannot be made, as `/pointer=JSON`, and why.
    pub fn set_all<'a>(&self, changes: impl IntoIterator<Item = (&'a str, &'a str)>) -> Result<Self, String> {
        let mut changes: Vec<_> = changes.into_iter().collect();
        changes.sort_by_key(|&(pointer, json)| order_of_change(pointer, json));

        let mut document = self.clone();
        for (pointer, json) in changes {
            document = document.set(pointer, json).map_err(|says| format!("{pointer}={json}: {says}"))?;
        }
        Ok(document)
    }

    pub(crate) fn table_loader(&self) -> Option<&dyn TableLoader> {
        self.tables.0.as_deref()
    }

    /// Returns this document with another tree, whose positions are in the same text.
    pub(crate) fn with_tree(&self, tree: Tree) -> Self {
        let origins = Arc::clone(&self.origins);
        Self { is_changed: self.is_changed, origins, ..Self::of(Arc::clone(&self.source), tree) }
    }

    /// Whether the document was edited after it was parsed.
    pub(crate) const fn is_changed(&self) -> bool {
        self.is_changed
    }

    /// Returns the byte range of the entry at `pointer`, including its key and its separating comma.
    fn extent(&self, pointer: &str) -> Result<Range<usize>, String> {
        let (parents, _) = pointer.rsplit_once('/').ok_or_else(|| not_a_pointer(pointer))?;
        let missing = || format!("there is nothing at {pointer} that `null` could remove");
        let spans: Vec<Range<usize>> = match self.tree.pointer(parents).map(|parent| &parent.node) {
            Some(TreeValue::Object(members)) => {
                members.iter().map(|member| member.key_span.start..member.value.span.end).collect()
            }
            Some(TreeValue::List(items)) => items.iter().map(|item| item.span.clone()).collect(),
            _ => return self.edit(pointer, "null").and_then(|_| Err(missing())),
        };
        let value = self.tree.pointer(pointer).ok_or_else(missing)?;
        let place = spans.iter().position(|span| span.end == value.span.end).ok_or_else(missing)?;
        Ok(match (place.checked_sub(1), spans.get(place + 1)) {
            (_, Some(next)) => spans[place].start..next.start,
            (Some(before), None) => spans[before].end..spans[place].end,
            (None, None) => spans[place].clone(),
        })
    }

    /// Returns the byte range to replace, and its new text, in order to set the value at `pointer`.
    fn edit(&self, pointer: &str, value: &str) -> Result<(Range<usize>, String), String> {
        let tokens = pointer_tokens(pointer).ok_or_else(|| not_a_pointer(pointer))?;
        let Some((last, parents)) = tokens.split_last() else {
            return Ok((self.tree.span.clone(), value.to_owned()));
        };
        let mut parent = &self.tree;
        let mut place = Place { pointer: String::new(), span: 0..0 };
        for (depth, token) in (1..).zip(parents) {
            // A list that a file leaves out is empty, so `-` adds its first entry.
            if depth == parents.len() && last == "-" && parent.child(token).is_none() {
                return self.edit(&pointer[..pointer.len() - "/-".len()], &format!("[{value}]"));
            }
            parent = parent.child(token).ok_or_else(|| nothing_at(parent, &place, token))?;
            place = place.child(token, 0..0);
        }
        if let Some(old) = parent.child(last) {
            return Ok((old.span.clone(), value.to_owned()));
        }
        let close = parent.span.end - 1;
        let (before, entry) = match &parent.node {
            TreeValue::Object(members) => {
                let entry = format!("{}: {value}", quoted(last));
                (members.last().map(|member| member.key_span.start..member.value.span.end), entry)
            }
            TreeValue::List(items) if last == "-" || list_index(last) == Some(items.len()) => {
                (items.last().map(|item| item.span.clone()), value.to_owned())
            }
            _ => return Err(nothing_at(parent, &place, last)),
        };
        Ok(match before {
            Some(before) => (before.end..before.end, format!(",{}{entry}", self.space_before(before.start))),
            None => (close..close, entry),
        })
    }

    /// Returns the white space to put before an entry: a line break and indentation if the entry begins a line,
    /// otherwise a space.
    fn space_before(&self, start: usize) -> &str {
        let text = &self.source.text[..start];
        let line = text.trim_end_matches([' ', '\t']);
        if line.ends_with('\n') { &text[line.len() - 1..] } else { " " }
    }
}

#[doc(hidden)]
impl Document {
    /// Builds a document without source text, which halves the time to read it. Its problems have no positions, so
    /// they must not be shown.
    pub fn without_text(value: &Value) -> Self {
        let source = Arc::new(Source { name: String::new(), text: String::new() });
        Self::of(source, Tree::of_value(value, &(0..0)))
    }

    /// Returns the content of the file before its migration.
    pub fn as_stored(&self) -> Value {
        self.stored_form().map_or_else(|| self.tree.to_value(), |stored| stored.file.clone())
    }

    /// Returns this document with the loader of the tables that it names. Its edited forms keep that loader.
    #[must_use]
    pub fn with_tables(self, loader: Arc<dyn TableLoader>) -> Self {
        Self { tables: AttachedLoader(Some(loader)), ..self }
    }
}

fn not_a_pointer(text: &str) -> String {
    format!("{text:?} is not a JSON Pointer: it must begin with `/`, as in /services/store")
}

/// Returns the key for a stable sort of changes into the order of [`Document::set_all`].
pub(crate) fn order_of_change<'a>(pointer: &'a str, json: &str) -> impl Ord + use<'a> {
    let tokens = pointer.split('/').map(|token| (list_index(token), token));
    (json.trim() == "null").then(|| Reverse(tokens.collect::<Vec<_>>()))
}

fn problems_of(source: Arc<Source>, flaws: Vec<SyntaxError>) -> Problems {
    let yaml = yaml::recognised(&source.text);
    let mut problems = Problems::new(source);
    if let Some(problem) = yaml {
        problems.add(problem);
        return problems;
    }
    for SyntaxError { span, says, label } in flaws {
        let place = Place { pointer: String::new(), span };
        problems.add(Problem { label, ..Problem::new(&place, says) });
    }
    problems
}

/// Explains why `parent`, which is at `place`, has no child named `token`.
fn nothing_at(parent: &Tree, place: &Place, token: &str) -> String {
    let missing = place.child(token, 0..0).pointer;
    let whole = if place.pointer.is_empty() { "the document" } else { &place.pointer };
    match &parent.node {
        TreeValue::Object(members) => {
            let near = closest(token, members.iter().map(|member| member.key.as_str()));
            let hint = match near {
                Some(near) => format!("did you mean {}?", quoted(near)),
                None => format!("add {missing} first"),
            };
            format!("there is nothing at {missing}: {whole} has no key {}; {hint}", quoted(token))
        }
        TreeValue::List(items) => format!("there is nothing at {missing}: {whole} is a list of {}", items.len()),
        _ => format!("there is nothing at {missing}: {whole} is neither an object nor a list"),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const TEXT: &str = "{\n  \"seed\": 42,\n  \"faults\": [ { \"crash\": {} } ],\n  \"none\": [ ]\n}\n";

    #[test]
    fn set_edits_the_text() {
        let check = |pointer, json, from: &str, to: &str| {
            let document = Document::parse_plain("a.json", TEXT.as_bytes()).unwrap().set(pointer, json).unwrap();
            assert_eq!(document.source().text, TEXT.replacen(from, to, 1), "{pointer}");
        };
        check("/seed", "7", "42", "7");
        check("/faults/0/crash", " {\"at\": \"1s\"} ", "{}", "{\"at\": \"1s\"}");
        check("/faults/0/crash/at", "\"1s\"", "{}", "{\"at\": \"1s\"}");
        check("/faults/-", "1", "} } ]", "} }, 1 ]");
        check("/nemesis/-", "1", "[ ]\n", "[ ],\n  \"nemesis\": [1]\n");
        check("/faults/1", "1", "} } ]", "} }, 1 ]");
        check("/none/0", "[2]", "[ ]", "[ [2]]");
        check("/x\"~1y", "true", "[ ]\n", "[ ],\n  \"x\\\"/y\": true\n");
        check("", "[]", TEXT.trim(), "[]");
    }

    #[test]
    fn null_takes_away() {
        let text = r#"{ "a": 1, "b": [1, 2 , 3], "c": {"d~": 0} }"#;
        let check = |changes: &[&str], expected: &str| {
            let document = Document::parse_plain("a.json", text.as_bytes()).unwrap();
            let changed = document.set_all(changes.iter().map(|change| change.split_once('=').unwrap()));
            assert_eq!(
                changed.map_or_else(|says| says, |changed| changed.source().text.clone()),
                expected,
                "{changes:?}"
            );
        };
        check(&["/a=null"], r#"{ "b": [1, 2 , 3], "c": {"d~": 0} }"#);
        check(&["/c=null"], r#"{ "a": 1, "b": [1, 2 , 3] }"#);
        check(&["/c/d~0=null"], r#"{ "a": 1, "b": [1, 2 , 3], "c": {} }"#);
        // All pointers refer to the unchanged file, whatever their order.
        check(&["/b/0=null", "/b/2=null", "/b/1=5"], r#"{ "a": 1, "b": [5], "c": {"d~": 0} }"#);
        check(&["/b=null", "/b/1=null"], r#"{ "a": 1, "c": {"d~": 0} }"#);
        check(&["/d=null"], "/d=null: there is nothing at /d that `null` could remove");
        check(&["/b/3=null"], "/b/3=null: there is nothing at /b/3 that `null` could remove");
        check(&["/b/x/y=null"], "/b/x/y=null: there is nothing at /b/x: /b is a list of 3");
        check(&["a=null"], "a=null: \"a\" is not a JSON Pointer: it must begin with `/`, as in /services/store");
    }

    #[test]
    fn set_says_what_is_missing() {
        let document = Document::parse_plain("a.json", TEXT.as_bytes()).unwrap();
        let check = |pointer, json, expected: &str| {
            assert_eq!(document.set(pointer, json).unwrap_err(), expected, "{pointer}");
        };
        check("seed", "1", "\"seed\" is not a JSON Pointer: it must begin with `/`, as in /services/store");
        check(
            "/fault/0/crash",
            "1",
            "there is nothing at /fault: the document has no key \"fault\"; did you mean \"faults\"?",
        );
        check(
            "/faults/0/partition/at",
            "1",
            "there is nothing at /faults/0/partition: /faults/0 has no key \"partition\"; add /faults/0/partition first",
        );
        check("/faults/2", "1", "there is nothing at /faults/2: /faults is a list of 1");
        check("/faults/first", "1", "there is nothing at /faults/first: /faults is a list of 1");
        check("/seed/x", "1", "there is nothing at /seed/x: /seed is neither an object nor a list");
        check(
            "/seed",
            "1s",
            "\"1s\" is not JSON: `1s` is not a number (line 1, column 1); a string needs double quotes, and in a shell single quotes around all of it, as in '/POINTER=\"1s\"'",
        );
    }

    #[test]
    fn a_set_value_may_nest_too_deeply_where_it_stands() {
        let document = Document::parse_plain("a.json", TEXT.as_bytes()).unwrap();
        let deep = format!("{}{}", "[".repeat(128), "]".repeat(128));
        assert_eq!(document.set("/seed", &deep).unwrap_err(), "nested too deeply: the limit is 128 levels");
    }

    #[test]
    fn bytes_that_are_not_utf_8_are_located() {
        let problems = Document::parse_plain("a.json", b"{\n \"a\": \"\xc3\x28\" }").unwrap_err();
        assert_eq!(
            problems.to_string(),
            "error: the file is not UTF-8 text: byte 9 is 0xc3\n  --> a.json:2:8\n  = save the file as UTF-8"
        );
        assert!(Document::parse_plain("a.json", b"\xff").unwrap_err().len() == 1);
        assert!(Document::parse_plain("a.json", b"\"\xe2\x82").unwrap_err().len() == 1);
    }

    #[test]
    fn packed_files_are_no_text() {
        let problems = Document::parse_plain("a.json.gz", b"\x1f\x8b\x08\0\0").expect_err("it is packed").to_string();
        assert!(problems.contains("the file is not UTF-8 text: byte 1 is 0x8b"), "{problems}");
    }

    #[test]
    fn a_generated_document_has_lines() {
        let value = serde_json::json!({ "a": [1, { "b": "x" }] });
        let document = Document::from_value("generated", &value).unwrap();
        assert_eq!(document.tree().to_value(), value);
        let place = document.tree().pointer("/a/1/b").unwrap().span.start;
        assert_eq!(document.source().line_and_column(place), (5, 12));
        assert_eq!(Document::without_text(&value).tree().to_value(), value);

        let edited = Document::without_text(&serde_json::json!({ "a": 1 })).set("/b", "2").unwrap();
        assert_eq!(edited.tree().to_value(), serde_json::json!({ "a": 1, "b": 2 }));
    }
}
