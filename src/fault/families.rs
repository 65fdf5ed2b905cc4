//! All families of faults, for `docs/reference/fault-families.md` and the schema of scenario files.

use super::family::Family;
use super::{links, nodes, partition, staged};

const SORTS: [&[Family]; 4] = [nodes::FAMILIES, staged::FAMILIES, partition::FAMILIES, links::FAMILIES];

const COUNT: usize = SORTS[0].len() + SORTS[1].len() + SORTS[2].len() + SORTS[3].len();

const ALL: [Family; COUNT] = {
    let mut all = [SORTS[0][0]; COUNT];
    let (mut sort, mut count) = (0, 0);
    while sort < SORTS.len() {
        let mut place = 0;
        while place < SORTS[sort].len() {
            all[count] = SORTS[sort][place];
            count += 1;
            place += 1;
        }
        sort += 1;
    }
    all
};

/// Every family that a scenario can name.
pub const FAMILIES: &[Family] = &ALL;

/// The family of this name. Constants use it, so a family without a description does not compile.
pub const fn family(name: &str) -> &'static Family {
    let mut families = FAMILIES;
    while let [family, others @ ..] = families {
        if is_same(family.name.as_bytes(), name.as_bytes()) {
            return family;
        }
        families = others;
    }
    panic!("`FAMILIES` has no family of this name")
}

const fn is_same(mut one: &[u8], mut other: &[u8]) -> bool {
    while let ([first, rest @ ..], [second, other_rest @ ..]) = (one, other) {
        if *first != *second {
            return false;
        }
        (one, other) = (rest, other_rest);
    }
    one.is_empty() && other.is_empty()
}

const INTRO: &str = "\
# Fault families

What can fail, printed by `partita list --faults`. [The reference](scenario-reference.md#faults) has the parameters with their values, [the
guide](../faults.md#rules) the rules for all faults. Every fault counts what it touches; by default, a listed fault without any
effect makes the run inconclusive.

| family | effect | parameters | touches | elsewhere |
|---|---|---|---|---|
";

/// The page `docs/reference/fault-families.md`.
pub fn families_page() -> String {
    use std::fmt::Write as _;
    let mut page = INTRO.to_owned();
    for Family { name, does, parameters, touches, elsewhere } in FAMILIES {
        let names: Vec<_> = parameters.iter().map(|parameter| format!("`{}`", parameter.name)).collect();
        let _ = writeln!(page, "| `{name}` | {does} | {} | {touches} | {elsewhere} |", names.join(", "));
    }
    page
}
