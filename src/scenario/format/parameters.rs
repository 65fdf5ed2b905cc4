//! Named parameters and tables. Both are replaced in the tree before its fields are read, so the resolved scenario has neither.
//!
//! `"$rate"` stands for the value of a parameter, `"${rate}/s"` puts it into a string, and `$$` is a dollar sign. A file without
//! `parameters` has no such syntax.

use std::collections::{BTreeMap, BTreeSet};

use serde_json::Value;

use crate::format::tables::{self, TablePlace};
use crate::reader::document::Document;
use crate::reader::input::{Fields, anything, text, titled};
use crate::reader::problem::{Place, Problem, Problems, listed, quoted};
use crate::reader::tree::{Member, Tree, TreeValue};

/// The fields that declare parameters.
pub(crate) const FIELDS: [&str; 3] = ["parameters", "variants", "variant"];

/// The other top-level fields in which parameters are not substituted.
pub(crate) const VERBATIM: [&str; 12] = [
    "$schema", "revision", "title", "story", "question", "answer", "note", "sweep", "controls", "found_in",
    "extends", "set",
];

/// The most values that parameters may add to a file.
const MOST_VALUES: usize = 2_000_000;

/// Describes and checks the fields that declare parameters. Returns the labels of the variants, unless the file chooses one.
pub(crate) fn declare(fields: &mut Fields<'_>) -> Vec<String> {
    fields.maybe(
        "parameters",
        "Values by name. Elsewhere in the file `\"$name\"` stands for such a value, and `${name}` puts it into a string.",
        titled(anything()),
    );
    let variants = fields.maybe(
        "variants",
        "Values of several parameters together, by label. A sweep runs every variant.",
        titled(titled(anything())),
    );
    let chosen = fields.maybe("variant", "The label of the one variant to run.", text());
    let variants = variants.flatten().filter(|_| chosen == Some(None));
    variants.into_iter().flatten().map(|(label, _)| label.value).collect()
}

pub(super) fn members(tree: Option<&Tree>) -> &[Member] {
    if let Some(Tree { node: TreeValue::Object(members), .. }) = tree { members } else { &[] }
}

pub(super) fn place_of(pointer: &str, member: &Member) -> Place {
    Place { pointer: pointer.to_owned(), span: 0..0 }.child(&member.key, member.key_span.clone())
}

/// Returns the document's tree with parameters and tables substituted, and warnings about unused parameters. Returns `None` if the
/// document has neither.
pub(crate) fn expand(document: &Document, problems: &mut Problems) -> Option<(Tree, Vec<Problem>)> {
    let root = document.tree();
    let loader = document.table_loader();
    if FIELDS.iter().all(|field| root.get(field).is_none()) && (loader.is_none() || tables_in(root).is_empty()) {
        return None;
    }

    let (mut tree, unused) = substitute(document, problems);
    if let Some(loader) = loader
        && problems.is_empty()
    {
        tables_in(&tree).iter().for_each(|table| tables::include(&mut tree, table, loader, problems));
    }
    Some((tree, unused))
}

/// Returns the places of the tables that a run reads.
pub(super) fn tables_in(root: &Tree) -> Vec<TablePlace> {
    tables::places_with_files(root, &[&FIELDS[..], &VERBATIM].concat())
}

/// Returns the document's tree with its parameters substituted, and warnings about unused ones.
pub(super) fn substitute(document: &Document, problems: &mut Problems) -> (Tree, Vec<Problem>) {
    let root = document.tree();
    let values = values(root, problems);
    let mut expansion = Expansion { values, used: BTreeSet::new(), added: 0, problems };
    let mut tree = root.clone();
    if let (TreeValue::Object(fields), Some(_)) = (&mut tree.node, root.get("parameters")) {
        for field in fields.iter_mut().filter(|it| !FIELDS.contains(&&*it.key) && !VERBATIM.contains(&&*it.key)) {
            let place = place_of("", field);
            expansion.replace(&mut field.value, &place);
        }
    }
    let unused = members(root.get("parameters")).iter().filter(|it| !expansion.used.contains(&it.key)).map(|it| {
        Problem::new(&place_of("/parameters", it), format!("the parameter {} is not used", quoted(&it.key)))
            .help(format!("write \"${}\" where its value belongs", it.key))
    });
    let unused = unused.collect();
    (tree, unused)
}

/// Returns the value of each parameter. A value in the chosen variant overrides the declared value.
fn values<'t>(root: &'t Tree, problems: &mut Problems) -> BTreeMap<&'t str, &'t Tree> {
    let (declared, variants) = (members(root.get("parameters")), members(root.get("variants")));
    let mut values = BTreeMap::new();
    for parameter in declared {
        let name = parameter.key.as_str();
        if name.is_empty() || !name.chars().all(|c| c.is_ascii_alphanumeric() || c == '_') || name == "variant" {
            let says = "the name of a parameter consists of letters, digits and `_`, and is not \"variant\"";
            problems.add(Problem::new(&place_of("/parameters", parameter), says));
        }
        values.insert(name, &parameter.value);
    }
    for variant in variants {
        for set in
            members(Some(&variant.value)).iter().filter(|it| it.key != "note" && !values.contains_key(&*it.key))
        {
            let place = place_of(&place_of("/variants", variant).pointer, set);
            problems.add(Problem::unknown_name(&place, "parameter", &set.key, values.keys().copied()));
        }
    }
    if let Some(Tree { node: TreeValue::Text(label), span }) = root.get("variant") {
        match variants.iter().find(|variant| variant.key == *label) {
            Some(variant) => {
                values.extend(members(Some(&variant.value)).iter().map(|it| (it.key.as_str(), &it.value)))
            }
            None => {
                let place = Place { pointer: "/variant".to_owned(), span: span.clone() };
                problems.add(Problem::unknown_name(
                    &place,
                    "variant",
                    label,
                    variants.iter().map(|it| it.key.as_str()),
                ));
            }
        }
    }
    values
}

struct Expansion<'t, 'p> {
    values: BTreeMap<&'t str, &'t Tree>,
    used: BTreeSet<String>,
    /// The total size of the values substituted so far.
    added: usize,
    problems: &'p mut Problems,
}

fn size(tree: &Tree) -> usize {
    match &tree.node {
        TreeValue::List(items) => 1 + items.iter().map(size).sum::<usize>(),
        TreeValue::Object(members) => 1 + members.iter().map(|member| size(&member.value)).sum::<usize>(),
        TreeValue::Text(text) | TreeValue::Number(text) => 1 + text.len() / 16,
        TreeValue::Null | TreeValue::Bool(_) => 1,
    }
}

impl<'t> Expansion<'t, '_> {
    fn replace(&mut self, tree: &mut Tree, place: &Place) {
        let place = Place { span: tree.span.clone(), ..place.clone() };
        match &mut tree.node {
            TreeValue::List(items) => {
                (0..)
                    .zip(items)
                    .for_each(|(at, item): (usize, _)| self.replace(item, &place.child(&at.to_string(), 0..0)));
            }
            TreeValue::Object(members) => {
                for member in members.iter_mut().filter(|member| member.key != "note") {
                    self.replace(&mut member.value, &place.child(&member.key, 0..0));
                }
            }
            TreeValue::Text(text) if text.contains('$') => {
                match text.strip_prefix('$').filter(|it| !it.starts_with(['{', '$'])) {
                    Some(name) => {
                        if let Some(value) = self.value(name, &place) {
                            *tree = value.clone();
                        }
                    }
                    None => *text = self.interpolated(text, &place),
                }
            }
            _ => {}
        }
    }

    fn value(&mut self, name: &str, place: &Place) -> Option<&'t Tree> {
        let Some(&value) = self.values.get(name) else {
            let mut problem = Problem::unknown_name(place, "parameter", name, self.values.keys().copied());
            if let Some(known) = self.values.keys().rfind(|known| name.starts_with(**known)) {
                problem = problem.help(format!("within a string, write \"${{{known}}}{}\"", &name[known.len()..]));
            }
            self.problems.add(problem);
            return None;
        };
        self.used.insert(name.to_owned());
        if self.added <= MOST_VALUES {
            self.added += size(value);
            if self.added > MOST_VALUES {
                self.problems.add(Problem::new(
                    place,
                    format!("the parameters add more than {MOST_VALUES} values to the file"),
                ));
            }
        }
        (self.added <= MOST_VALUES).then_some(value)
    }

    fn interpolated(&mut self, text: &str, place: &Place) -> String {
        let (mut result, mut rest) = (String::new(), text);
        while let Some((before, after)) = rest.split_once('$') {
            result.push_str(before);
            let Some((name, behind)) = after.strip_prefix('{').and_then(|it| it.split_once('}')) else {
                result.push('$');
                rest = after.strip_prefix('$').unwrap_or(after);
                continue;
            };
            match self.value(name, place).map(|value| &value.node) {
                Some(TreeValue::Text(value) | TreeValue::Number(value)) => {
                    let has_unit = value.starts_with(|it: char| it.is_ascii_digit()) && value.parse::<f64>().is_err();
                    if has_unit && !behind.is_empty() {
                        self.problems.note_interpolation(place, name, value, behind);
                    }
                    result.push_str(value);
                }
                Some(_) => {
                    let says =
                        format!("only a number or a string fits into a string, and {} is neither", quoted(name));
                    self.problems.add(Problem::new(place, says));
                }
                None => {}
            }
            rest = behind;
        }
        result + rest
    }
}

#[doc(hidden)]
impl Document {
    /// Rejects varying a parameter that the file does not declare, or that is also set by a variant that will run. Pointers
    /// to anything other than a parameter are accepted.
    ///
    /// # Errors
    /// If a value at this pointer would have no effect; the message explains why.
    pub fn check_parameter(&self, pointer: &str, runs_all_variants: bool) -> Result<(), String> {
        let Some(name) = pointer.strip_prefix("/parameters/").filter(|name| !name.contains('/')) else {
            return Ok(());
        };
        let (declared, chosen) =
            (members(self.tree().get("parameters")), self.tree().get("variant").map(Tree::to_value));
        let mut variants = members(self.tree().get("variants"))
            .iter()
            .filter(|it| chosen.as_ref().map_or(runs_all_variants, |label| *label == it.key));
        if declared.is_empty() {
            Err(format!(
                "{} is not a JSON Pointer, and the file has no parameters; a pointer begins with `/`",
                quoted(name)
            ))
        } else if declared.iter().all(|parameter| parameter.key != name) {
            Err(format!(
                "no parameter is named {}; there are {}",
                quoted(name),
                listed(declared.iter().map(|it| it.key.as_str()))
            ))
        } else if let Some(variant) = variants.find(|variant| variant.value.get(name).is_some()) {
            Err(format!("the variant {} sets {} too, and would override this", quoted(&variant.key), quoted(name)))
        } else {
            Ok(())
        }
    }

    /// Returns the file with its tables written out, so that it needs no other file. Its parameters stay.
    pub fn self_contained(&self) -> Value {
        let mut file = self.tree().to_value();
        let Some(loader) = self.table_loader() else { return file };

        let (mut expanded, _) = substitute(self, &mut self.problems());
        let places = tables_in(&expanded);
        places.iter().for_each(|table| tables::include(&mut expanded, table, loader, &mut self.problems()));

        for TablePlace { mut pointer, .. } in places {
            // If a parameter stands for a whole client or its arrivals, that reference is replaced.
            while file.pointer(&pointer).is_none() {
                pointer.truncate(pointer.rfind('/').unwrap_or_default());
            }
            if let (Some(written), Some(whole)) = (file.pointer_mut(&pointer), expanded.pointer(&pointer)) {
                *written = whole.to_value();
            }
        }
        file
    }
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use crate::{Document, Registry, Scenario};

    fn read(parts: serde_json::Value) -> Result<Scenario, String> {
        let mut file = json!({
            "version": 1, "title": "$5 for ${x}", "duration": "${seconds}s",
            "parameters": { "seconds": 2, "n": 3, "load": { "poisson": "5/s" } },
            "variants": { "five": { "n": 5, "seconds": 4 } },
            "services": { "db": { "raft": { "replicas": "$n" }, "team": "$$n and $ alone" } },
            "clients": { "c": { "calls": "db", "arrivals": "$load", "operations": { "read": "$n" } } },
        });
        file.as_object_mut().unwrap().extend(parts.as_object().unwrap().clone());
        Scenario::read(&Document::from_value("a.json", &file).unwrap(), &Registry::standard())
            .map_err(|it| it.to_string())
    }

    #[test]
    fn parameters_and_a_variant_fill_their_places() {
        let shown = |parts| {
            let resolved = read(parts).unwrap().resolved;
            assert!(resolved.get("parameters").is_none() && resolved.get("variant").is_none());
            let pointers = [
                "/title",
                "/duration",
                "/services/db/raft/replicas",
                "/services/db/team",
                "/clients/c/arrivals/poisson",
            ];
            json!(pointers.map(|pointer| resolved.pointer(pointer).cloned()))
        };
        assert_eq!(shown(json!({})), json!(["$5 for ${x}", "2s", 3, "$n and $ alone", "5/s"]));
        assert_eq!(shown(json!({ "variant": "five" })), json!(["$5 for ${x}", "4s", 5, "$n and $ alone", "5/s"]));
    }

    #[test]
    fn a_sweep_varies_them_by_variants_lists_and_ranges() {
        let sweep = json!({ "grid": { "load": [{ "constant": "1/s" }], "/settle": { "from": "0.5s", "to": "1.5s", "step": "0.5s" } } });
        let grid = read(json!({ "sweep": sweep })).unwrap().grid.unwrap();
        let dimensions: Vec<_> =
            grid.dimensions.iter().map(|it| format!("{}={}", it.pointer, it.values.join(" "))).collect();
        assert_eq!(
            dimensions,
            ["/variant=\"five\"", "/parameters/load={\"constant\":\"1/s\"}", "/settle=\"0.5s\" \"1s\" \"1.5s\""]
        );
    }

    #[test]
    fn mistakes_are_named() {
        let check = |parts, expected: &str| {
            let says = read(parts).err().expect("an error");
            assert!(says.contains(expected), "{says}");
        };
        check(json!({ "duration": "$second" }), "did you mean \"seconds\"?");
        check(json!({ "duration": "$secondss" }), "write \"${seconds}s\"");
        check(json!({ "duration": "${load}s" }), "only a number or a string");
        check(json!({ "variant": "six" }), "no variant is named \"six\"");
        check(json!({ "variants": { "a": { "m": 1 } } }), "no parameter is named \"m\"");
        check(json!({ "variants": { "a": { "n": "many" } } }), "the variant \"a\"");
        check(json!({ "sweep": { "grid": { "n": [1] } } }), "the variant \"five\" sets \"n\" too");
        check(json!({ "sweep": { "grid": { "m": [1] } } }), "no parameter is named \"m\"");
        check(json!({ "sweep": { "grid": { "/settle": { "from": 1, "to": 9_000_000, "step": 1 } } } }), "at most");
        let unused = read(json!({ "duration": "1s" })).unwrap().warnings.to_string();
        assert!(unused.contains("the parameter \"seconds\" is not used"), "{unused}");
    }
}
