//! The fields `extends` and `set`, with which a file takes over another and changes it.
//!
//! There is no merge: a top-level field replaces that of the base, and `set` works like `--set`. With a deep merge, a field that is
//! written out in full would silently keep parts of the base. The result is one text, which the rest of the reader takes for a file.

use std::collections::{BTreeMap, BTreeSet};
use std::ops::Range;
use std::sync::Arc;

use serde_json::{Value, json};

use partita_kernel::Gather;

use crate::format::grid::pointer_of;
use crate::format::parameters::{members, place_of};
use crate::reader::document::{Document, order_of_change};
use crate::reader::input::{Fields, anything, text, titled};
use crate::reader::origins::Origins;
use crate::reader::problem::{Place, Problem, Problems, quoted};
use crate::reader::tree::{Member, Tree, TreeValue};

const EXTENDS: &str = "extends";
const SET: &str = "set";

/// The fields that describe one file. With the `expected_verdict` of its base, a repair that fails would pass a suite.
const NOT_INHERITED: [&str; 12] = [
    "$schema",
    "version",
    "title",
    "story",
    "question",
    "answer",
    "note",
    "controls",
    "expected_verdict",
    "only_measures",
    "found_in",
    "revision",
];

/// The largest number of files in a chain. It also ends a cycle whose paths are spelt in different ways.
const LONGEST_CHAIN: usize = 8;

/// The largest number of entries in `set`. The text is parsed again after each.
const MOST_CHANGES: usize = 1_000;

/// Takes the name of a file and the value of its `extends`, and returns the name and the content of that base.
type Loader<'a> = &'a dyn Fn(&str, &str) -> Result<(String, Vec<u8>), String>;

/// Describes the two fields. A document that is read has neither.
pub(crate) fn declare(fields: &mut Fields<'_>) {
    fields.maybe(
        EXTENDS,
        "The scenario from which this one takes the fields that it lacks: a path from this file that ends in `.json`, or a bundled \
         name. Only `version` and `title` are then required.",
        text(),
    );
    fields.maybe(
        SET,
        "Changes of single values after `extends`, by JSON Pointer or by the name of a parameter, as with `--set`. `null` removes a value.",
        titled(anything()),
    );
}

/// Lets a schema require the inherited fields only of a file without `extends`.
pub(crate) fn relax_schema(schema: &mut Value) {
    let required = schema["required"].as_array().cloned().unwrap_or_default();
    let (own, inherited): (Vec<_>, Vec<_>) =
        required.into_iter().partition(|it| NOT_INHERITED.iter().any(|own| it == own));
    schema["required"] = own.into();
    schema["if"] = json!({ "required": [EXTENDS] });
    schema["else"] = json!({ "required": inherited });
}

/// Returns the problem of a document that still has one of the two fields.
pub(crate) fn unresolved(document: &Document) -> Option<Problem> {
    let fields = members(Some(document.tree()));
    if let Some(field) = fields.iter().find(|field| field.key == EXTENDS) {
        let help = "write `extends` in a file, and give that file to a command or a property test";
        return Some(
            Problem::new(&place_of("", field), "the base of this scenario cannot be loaded here").help(help),
        );
    }

    let field = fields.iter().find(|field| field.key == SET)?;
    let help = "name the base in \"extends\", or write the values in their places";
    Some(Problem::new(&place_of("", field), "`set` changes a base, but this file extends none").help(help))
}

#[doc(hidden)]
impl Document {
    /// Returns the document with the fields of its bases written out. This layer reads no files, so `load` has to.
    ///
    /// # Errors
    /// If a base is missing or is no scenario, the chain is too long, or a change of `set` cannot be made.
    pub fn flattened(self, load: Loader<'_>) -> Result<Self, Problems> {
        if self.tree().get(EXTENDS).is_none() {
            return Ok(self);
        }
        self.with_bases(load, &mut Vec::new())
    }

    /// `chain` has the names of the files that extend this one.
    fn with_bases(self, load: Loader<'_>, chain: &mut Vec<String>) -> Result<Self, Problems> {
        let origins = Origins::of_file(self.source());
        let child = self.with_origins(origins);
        let Some(Tree { node, span }) = child.tree().get(EXTENDS) else { return Ok(child) };

        let place = Place { pointer: format!("/{EXTENDS}"), span: span.clone() };
        let refusal = |says: String| child.refusal(Problem::new(&place, says));
        let TreeValue::Text(reference) = node else {
            return Err(refusal("expected the name of one base, such as \"design.json\"".to_owned()));
        };

        chain.push(child.source().name.clone());
        let (name, bytes) = load(&child.source().name, reference).map_err(refusal)?;
        check_chain(chain, &name).map_err(refusal)?;

        let base = Self::parse(name.as_str(), &bytes)?.with_bases(load, chain)?;
        if base.tree().get("services").is_none() {
            return Err(refusal(format!("a base must be a whole scenario, but {name} has no \"services\"")));
        }
        if child
            .tree()
            .get("version")
            .is_some_and(|own| base.tree().get("version").is_none_or(|it| it.node != own.node))
        {
            return Err(refusal(format!("{name} and this file must have the same \"version\"")));
        }

        let folder = reference.rfind(['/', '\\']).map_or("", |slash| &reference[..=slash]);
        let base = base.with_tables_in(folder).map_err(refusal)?;
        child.apply_set(child.on_top_of(&base)?.assembled_from(&child, &base))
    }

    /// Returns the fields of the base in their order, each replaced by this file's if it has one, and then this file's other fields.
    fn on_top_of(&self, base: &Self) -> Result<Self, Problems> {
        let own = members(Some(self.tree())).iter().filter(|field| ![EXTENDS, SET].contains(&field.key.as_str()));
        let own_by_name: BTreeMap<_, _> = own.clone().map(|field| (&field.key, field)).gather();
        let of_base = members(Some(base.tree()));
        let names_of_base: BTreeSet<_> = of_base.iter().map(|field| &field.key).gather();

        let inherited = of_base.iter().filter_map(|field| match own_by_name.get(&field.key) {
            Some(&own) => Some((self, own)),
            None => (!NOT_INHERITED.contains(&field.key.as_str())).then_some((base, field)),
        });
        let added = own.filter(|field| !names_of_base.contains(&field.key)).map(|field| (self, field));

        // A missing field is reported at the opening brace.
        let mut text = String::from("{");
        let mut origins = Origins::default();
        origins.append(self.origins(), self.tree().span.start..self.tree().span.start + 1, 0);

        for (index, (file, field)) in inherited.chain(added).enumerate() {
            let range = field.key_span.start..field.value.span.end;
            text.push_str(if index == 0 { "\n  " } else { ",\n  " });
            origins.append(file.origins(), range.clone(), text.len());
            text.push_str(&file.source().text[range]);
        }
        text.push_str("\n}\n");
        Ok(Self::parse_plain(self.source().name.as_str(), text.as_bytes())?.with_origins(origins))
    }

    /// Makes the changes of this file's `set` in the assembled document.
    fn apply_set(&self, mut assembled: Self) -> Result<Self, Problems> {
        let Some(set) = self.tree().get(SET) else { return Ok(assembled) };
        let place = Place { pointer: format!("/{SET}"), span: set.span.clone() };
        let TreeValue::Object(entries) = &set.node else {
            let help = r#"write pointers and their values, as in { "/duration": "5s" }"#;
            return Err(self.refusal(Problem::new(&place, "expected an object").help(help)));
        };
        if entries.len() > MOST_CHANGES {
            let says = format!("`set` has at most {MOST_CHANGES} entries");
            return Err(self.refusal(Problem::new(&place, says).help("replace a whole object or list instead")));
        }

        let pointers: Vec<_> = entries.iter().map(|entry| pointer_of(&entry.key)).collect();
        let mut changes: Vec<_> = pointers.iter().zip(entries).filter(|(_, entry)| entry.key != "note").collect();
        changes.sort_by_key(|&(pointer, entry)| order_of_change(pointer, self.text_at(&entry.value.span)));

        let refusal = |entry, says| self.refusal(Problem::new(&place_of(&place.pointer, entry), says));
        for &(pointer, entry) in &changes {
            assembled = self.apply_change(&assembled, pointer, entry).map_err(|says| refusal(entry, says))?;
        }

        // A later change may have chosen a variant that overrides a parameter.
        for (pointer, entry) in changes.into_iter().filter(|(_, entry)| entry.value.node != TreeValue::Null) {
            assembled.check_parameter(pointer, false).map_err(|says| refusal(entry, says))?;
        }
        Ok(assembled)
    }

    fn apply_change(&self, assembled: &Self, pointer: &str, entry: &Member) -> Result<Self, String> {
        assembled.check_parameter(pointer, false)?;
        if let Some(field @ (EXTENDS | SET)) = pointer.split('/').nth(1) {
            return Err(format!("`set` cannot change {}", quoted(field)));
        }

        let value = self.text_at(&entry.value.span);
        let (range, inserted) = assembled.change(pointer, value)?;

        // The key of a new field stands for the pointer that names it.
        let (key, value) = inserted.split_at(inserted.len().saturating_sub(value.len()));
        let origin = |span: &Range<usize>| Some((Arc::clone(self.source()), span.clone()));
        assembled.spliced(range, &[(key, origin(&entry.key_span)), (value, origin(&entry.value.span))])
    }

    fn text_at(&self, span: &Range<usize>) -> &str {
        &self.source().text[span.clone()]
    }

    pub(super) fn refusal(&self, problem: Problem) -> Problems {
        let mut problems = self.problems();
        problems.add(problem);
        problems
    }
}

fn check_chain(chain: &[String], base: &String) -> Result<(), String> {
    let problem = if chain.contains(base) {
        "these files extend each other in a cycle".to_owned()
    } else if chain.len() >= LONGEST_CHAIN {
        format!("these files form a cycle, or a chain of more than {LONGEST_CHAIN}")
    } else {
        return Ok(());
    };
    Err(format!("{problem}: {} -> {base}", chain.join(" -> ")))
}
