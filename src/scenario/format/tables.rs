//! The places at which a scenario names a table, and their replacement by its numbers before the fields are read.

use serde_json::{Map, Value};

use crate::reader::input::{Fields, Role, count, either, text};
use crate::reader::problem::{Place, Problem, Problems, quoted};
use crate::reader::table_loader::{TableKind, TableLoader};
use crate::reader::tree::{Member, Tree, TreeValue, escaped};

const FILE: &str = "file";
const SEPARATOR: &str = "separator";

/// The unit of a file's numbers, and also that of the numbers that replace them.
pub(super) const UNIT: &str = "unit";

/// The one field of a source that is no column.
const DATE_FORMAT: &str = "format";

/// Returns the fields that say what to take from a file, with their descriptions.
const fn choices(kind: TableKind) -> &'static [(&'static str, &'static str)] {
    match kind {
        TableKind::Schedule => &[],
        TableKind::Samples => {
            &[("column", "The column of `file`, by its title or its number from 1, if there are several.")]
        }
        TableKind::Log => &[
            (
                "time",
                "The column of `file` with the times, by its title or its number from 1. It has dates, or numbers in `unit`.",
            ),
            ("size", "The column with the size of each request."),
            ("reply_size", "The column with the size of each reply."),
            (
                "key",
                "The column with the object of each request. Objects are numbered in the order of their first rows.",
            ),
            ("endpoint", "The column with the endpoint of each request, which is one of the client's `endpoints`."),
            (
                DATE_FORMAT,
                "The spelling of the dates, as for `strftime`, such as `%d/%m/%Y %H:%M:%S%.f`. Common ones need none.",
            ),
        ],
        TableKind::RoundTrips => &[
            ("from", "In a list of pairs, the column with the first zone, by its title or its number from 1."),
            ("to", "The column with the second zone."),
            ("column", "The column with the round trips."),
        ],
    }
}

/// Describes the fields that name a table. They are left only if nobody has read it, so they are refused.
pub(super) fn declare_source(fields: &mut Fields<'_>, kind: TableKind, doc_of_file: &str) -> Option<()> {
    fields.maybe(FILE, doc_of_file, text());
    let doc = "The characters between the columns of `file`. Commas, semicolons, tabs and bars need no mention.";
    fields.maybe(SEPARATOR, doc, text());
    for &(name, doc) in choices(kind) {
        let column = either(text().map(drop), count(1..=u32::MAX).role(Role::Other).map(drop));
        fields.maybe(name, doc, if name == DATE_FORMAT { text().map(drop) } else { column });
    }

    if fields.has(FILE) {
        fields.refuse(
            FILE,
            "only the command line and property tests read tables: write the numbers into the scenario",
        );
        return None;
    }
    let mut others = choices(kind).iter().map(|&(name, _)| name).chain([SEPARATOR]);
    if let Some(name) = others.find(|name| fields.has(name)) {
        fields.refuse(name, "this applies only to a \"file\"");
        return None;
    }
    Some(())
}

/// An object of a scenario that has the numbers of a table, or names its file.
pub(super) struct TablePlace {
    pub(super) kind: TableKind,
    pub(super) pointer: String,
}

/// Returns the kind of table under a key. A user's kind of service may well have a `log` with a `file`, so the parent counts too.
fn kind_under(parent: &str, key: &str) -> Option<TableKind> {
    match (parent, key) {
        ("arrivals", "schedule") => Some(TableKind::Schedule),
        ("arrivals", "log") => Some(TableKind::Log),
        ("network", "round_trips") => Some(TableKind::RoundTrips),
        (_, "samples") => Some(TableKind::Samples),
        _ => None,
    }
}

/// Returns the places that name a file, outside the top-level fields that are `skipped`.
pub(super) fn places_with_files(root: &Tree, skipped: &[&str]) -> Vec<TablePlace> {
    let mut places = Vec::new();
    let TreeValue::Object(fields) = &root.node else { return places };
    for field in fields.iter().filter(|field| !skipped.contains(&field.key.as_str())) {
        find_files(&field.value, &field.key, &mut format!("/{}", escaped(&field.key)), &mut places);
    }
    places
}

fn find_files(tree: &Tree, name: &str, pointer: &mut String, places: &mut Vec<TablePlace>) {
    let children: Vec<_> = match &tree.node {
        TreeValue::List(items) => items.iter().enumerate().map(|(index, item)| (index.to_string(), item)).collect(),
        TreeValue::Object(members) => members.iter().map(|member| (escaped(&member.key), &member.value)).collect(),
        _ => return,
    };

    for (token, child) in children {
        let length = pointer.len();
        pointer.extend(["/", &token]);
        match (kind_under(name, &token), file_of(child)) {
            (Some(kind), Some(_)) => places.push(TablePlace { kind, pointer: pointer.clone() }),
            _ => find_files(child, &token, pointer, places),
        }
        pointer.truncate(length);
    }
}

pub(super) fn file_of(object: &Tree) -> Option<&Tree> {
    object.get(FILE).filter(|file| matches!(file.node, TreeValue::Text(_)))
}

/// Replaces the fields that name a table by those that the loader has read from it.
pub(super) fn include(root: &mut Tree, table: &TablePlace, loader: &dyn TableLoader, problems: &mut Problems) {
    let object = root.pointer_mut(&table.pointer).expect("the place was found in this tree");
    let span = file_of(object).expect("the place names a file").span.clone();
    let place = Place { pointer: format!("{}/{FILE}", table.pointer), span: span.clone() };
    let TreeValue::Object(members) = &mut object.node else { unreachable!("only an object has a file") };

    let is_of_source = |member: &Member| {
        [FILE, SEPARATOR].contains(&member.key.as_str())
            || member.key == UNIT && table.kind != TableKind::Schedule
            || choices(table.kind).iter().any(|&(name, _)| name == member.key)
    };
    let source: Map<_, _> =
        members.iter().filter(|it| is_of_source(it)).map(|it| (it.key.clone(), it.value.to_value())).collect();
    let numbers = match loader.load(table.kind, &Value::Object(source)) {
        Ok(numbers) => numbers,
        Err(says) => return problems.add(Problem::new(&place, says)),
    };

    // The order of the fields is a part of the scenario's hash, so the numbers stand where the source began.
    let position = members.iter().position(is_of_source).unwrap_or_default();
    members.retain(|member| !is_of_source(member));
    if let Some(twice) = members.iter().find(|member| numbers.contains_key(&member.key)) {
        return problems.add(Problem::new(&place, format!("write either {} or a \"file\"", quoted(&twice.key))));
    }

    let member = |(key, value): (&String, &Value)| Member {
        key: key.clone(),
        key_span: span.clone(),
        value: Tree::of_value(value, &span),
    };
    members.splice(position..position, numbers.iter().map(member));
}
