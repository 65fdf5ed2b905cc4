//! The folders of `scenario` are the stages from a file to a verdict, and each uses only the stages before it.

use std::collections::BTreeSet;

use super::{Code, sources};

const FOLDERS: [&str; 11] =
    ["reader", "model", "lint", "format", "settings", "run", "observe", "judge", "explain", "deep", "pipeline"];

/// A source file: its path in the crate, such as `["scenario", "run", "active"]`, and its code.
type File<'a> = (&'a [String], &'a Code);

fn rank(folder: &str) -> Option<usize> {
    FOLDERS.iter().position(|known| *known == folder)
}

/// The folder of `scenario` that a file is in.
fn folder(place: &[String]) -> Option<&str> {
    place.get(1).filter(|_| place[0] == "scenario").map(String::as_str)
}

/// The name below the root of `scenario` that a path leads to: a folder, or an item that `lib.rs` exports.
fn target<'p>(place: &[String], path: &'p [String]) -> Option<&'p str> {
    let ups = path.iter().take_while(|part| *part == "super").count();
    let rest = match path {
        [root, module, rest @ ..] if root == "crate" && module == "scenario" => rest,
        _ if ups > 0 && ups + 1 == place.len() => &path[ups..],
        _ => return None,
    };
    rest.first().map(String::as_str)
}

/// The methods that later folders add to the types of `folder` and of the folders before it. Calling one needs no import.
///
/// Types are not inferred, so a name counts only if no function outside these later folders has it.
fn later_methods<'a>(files: &[File<'a>], own_rank: usize) -> BTreeSet<String> {
    let is_later = |(place, _): &&File<'_>| folder(place).and_then(rank) > Some(own_rank);
    let (later, others): (Vec<&File<'a>>, Vec<&File<'a>>) = files.iter().partition(is_later);
    let visible = others.iter().filter(|(place, _)| folder(place).is_some());
    let types: BTreeSet<_> = visible.flat_map(|(_, code)| &code.definitions).collect();
    let defined: BTreeSet<_> = others.iter().flat_map(|(_, code)| &code.definitions).collect();
    let blocks = later.iter().flat_map(|(_, code)| &code.impls);
    let methods = blocks.filter(|it| it.of_trait.is_none() && types.contains(&it.owner)).flat_map(|it| &it.methods);
    methods.filter(|name| !defined.contains(name)).cloned().collect()
}

fn violations(files: &[File<'_>]) -> Vec<String> {
    let methods: Vec<_> = (0..FOLDERS.len()).map(|rank| later_methods(files, rank)).collect();
    let mut found = BTreeSet::new();
    for &(place, code) in files {
        let (Some(folder), file) = (folder(place), place.join("/")) else { continue };
        let Some(own_rank) = rank(folder) else {
            found.insert(format!("{file}: add \"{folder}\" to FOLDERS and to docs/internals/architecture.md"));
            continue;
        };
        for path in &code.paths {
            match target(place, path).map(|name| (name, rank(name))) {
                Some((name, None)) => found.insert(format!("{file} has to import {name} from its folder")),
                Some((name, Some(rank))) if rank > own_rank => found.insert(format!("{file} uses {name}")),
                _ => continue,
            };
        }
        let called = methods[own_rank].intersection(&code.called_methods);
        found.extend(called.map(|name| format!("{file} calls {name} of a later folder")));
    }
    found.into_iter().collect()
}

#[test]
#[cfg_attr(debug_assertions, ignore = "slow: use --profile ci")]
fn the_folders_of_scenario_use_only_earlier_ones() {
    // Only the layers below can have defined a method that `scenario` calls.
    let reachable = sources().iter().filter(|source| super::layer(&source.place[0]) <= super::layer("scenario"));
    let files: Vec<_> = reachable.map(|source| (source.place.as_slice(), &source.code)).collect();
    let wrong = violations(&files);
    assert!(wrong.is_empty(), "the order is {FOLDERS:?}:\n{}", wrong.join("\n"));
    let found: BTreeSet<_> = files.iter().filter_map(|(place, _)| folder(place)).collect();
    assert_eq!(found, BTreeSet::from(FOLDERS));
}

#[test]
fn uses_against_the_order_are_found() {
    let check = |place: &str, code: &str, expected: &[&str]| {
        let files = [
            ("scenario/model/scenario", "struct Scenario;"),
            ("scenario/judge/lost", "impl Scenario { fn lost(&self) {} fn now(&self) {} }"),
            ("host/simulation", "fn now() {}"),
            (place, code),
        ];
        let places = files.map(|(place, _)| place.split('/').map(str::to_owned).collect::<Vec<_>>());
        let codes = files.map(|(_, code)| Code::of_statements(code));
        let files: Vec<_> = places.iter().map(Vec::as_slice).zip(&codes).collect();
        assert_eq!(violations(&files), expected, "{code}");
    };
    check("scenario/run/a", "use crate::scenario::{model::A, run::B}; use super::c; simulation.now()", &[]);
    check("scenario/run/a", "use crate::scenario::observe::A;", &["scenario/run/a uses observe"]);
    check("scenario/run/a", "super::super::judge::f()", &["scenario/run/a uses judge"]);
    check("scenario/run/a", "use crate::scenario::Run;", &["scenario/run/a has to import Run from its folder"]);
    check("scenario/run/a", "scenario.lost()", &["scenario/run/a calls lost of a later folder"]);
    check("scenario/explain/a", "scenario.lost()", &[]);
    check("scenario/misc/a", "", &["scenario/misc/a: add \"misc\" to FOLDERS and to docs/internals/architecture.md"]);
}
