//! The facade stays small, and the programs that the manual links use nothing else.

use regex_lite::Regex;

use crate::support::{self, files_with_extension, text_of};

const MOST_NAMES: usize = 180;

/// Besides `examples/`, the manual links these programs.
const LINKED_TESTS: [&str; 3] =
    ["tests/extending/expectation.rs", "tests/extending/model.rs", "tests/services/own_kinds.rs"];

#[test]
fn the_crate_exports_few_names() {
    let facade = text_of("src/lib.rs");
    let exports = Regex::new(r"pub use [\w:]*::([^;:]+);").unwrap();
    let names: usize = exports
        .captures_iter(&facade)
        .map(|list| list[1].trim_end_matches([' ', '\n', '}', ',']).split(',').count())
        .sum();

    assert!(!facade.contains("::*"), "export names one by one");
    assert!((100..=MOST_NAMES).contains(&names), "{names} names");
}

/// Cargo lets the examples and tests of this package import its dependencies, which users do not have.
#[test]
fn the_programs_of_the_manual_import_no_inner_package() {
    let inner = Regex::new(r"\bpartita_(\w+)::").unwrap();
    let mut programs = files_with_extension(support::root().join("examples"), "rs");
    programs.extend(LINKED_TESTS.map(|name| support::root().join(name)));

    for program in programs {
        for package in inner.captures_iter(&text_of(&program)) {
            assert!(["tokio", "std"].contains(&&package[1]), "{} uses {}", program.display(), &package[0]);
        }
    }
}
