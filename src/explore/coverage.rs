//! The combined coverage of many runs, and its gaps.
//!
//! Almost any load executes most lines. The hard cases are rare paths, roles, and the state in which a fault hits a
//! node. The price: each kind has to declare what it can reach.

use std::collections::{BTreeMap, BTreeSet};
use std::ops::Deref;

use partita_fault::SERVING;
use partita_kernel::Gather;
use partita_scenario::{Aspect, Covered};

use super::row::Row;

/// How often an item was covered.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct Sight {
    /// The number of runs that covered it.
    pub runs: u64,
    /// The lowest seed among them.
    pub first_seed: u64,
}

/// The items that some run covered, and the coverable items that no run did.
#[derive(Clone, PartialEq, Eq, Debug, Default)]
pub struct Coverage {
    seen: BTreeMap<(Aspect, String), Sight>,
    never: BTreeSet<(Aspect, String)>,
}

impl Coverage {
    /// Combines the coverage of rows, and compares it with the items that their runs could have covered.
    pub fn of(rows: impl Iterator<Item = impl Deref<Target = Row>>, coverable: &Covered) -> Self {
        let mut seen = BTreeMap::<(Aspect, String), Sight>::new();
        for row in rows {
            for (aspect, name) in row.covered.iter() {
                let first = Sight { runs: 0, first_seed: row.seed };
                let sight = seen.entry((aspect, name.to_owned())).or_insert(first);
                *sight = Sight { runs: sight.runs + 1, first_seed: sight.first_seed.min(row.seed) };
            }
        }
        let coverable = coverable.iter().map(|(aspect, name)| (aspect, name.to_owned()));
        // The replicas of a kind that declares no roles are expected to be hit in the state `serving`, which a role replaces.
        let roles = seen.keys().filter(|(aspect, _)| *aspect == Aspect::Role);
        let with_roles: BTreeSet<_> = roles.filter_map(|(_, name)| name.split(' ').next()).gather();
        let is_replaced = |(aspect, name): &(Aspect, String)| {
            let mut parts = name.rsplit(' ');
            *aspect == Aspect::Hit
                && parts.next() == Some(SERVING)
                && parts.next().is_some_and(|service| with_roles.contains(service))
        };
        let never = coverable.filter(|one| !seen.contains_key(one) && !is_replaced(one)).gather();
        Self { seen, never }
    }

    /// The covered items of an aspect, by name.
    pub fn seen(&self, aspect: Aspect) -> impl Iterator<Item = (&str, Sight)> {
        self.seen.iter().filter(move |((of, _), _)| *of == aspect).map(|((_, name), sight)| (name.as_str(), *sight))
    }

    /// The coverable items of an aspect that no run covered, by name.
    pub fn never(&self, aspect: Aspect) -> impl Iterator<Item = &str> {
        self.never.iter().filter(move |(of, _)| *of == aspect).map(|(_, name)| name.as_str())
    }
}

/// Counts consecutive runs that covered nothing new.
#[derive(Clone, Debug, Default)]
pub struct Plateau {
    seen: BTreeSet<(Aspect, String)>,
    length: u64,
}

impl Plateau {
    /// Adds the next run, and returns the number of consecutive runs that have covered nothing new.
    pub fn add(&mut self, covered: &Covered) -> u64 {
        let before = self.seen.len();
        self.seen.extend(covered.iter().map(|(aspect, name)| (aspect, name.to_owned())));
        self.length = if self.seen.len() > before { 0 } else { self.length + 1 };
        self.length
    }
}

#[cfg(test)]
mod tests {
    use super::super::row::testing::row;
    use super::*;

    fn covered(paths: &[&str], hits: &[&str]) -> Covered {
        let set = |names: &[&str]| names.iter().map(|&name| name.to_owned()).collect();
        Covered { paths: set(paths), hits: set(hits), ..Covered::default() }
    }

    #[test]
    fn what_was_never_covered_is_what_could_have_been() {
        let covering = |seed, covered| Row { covered, ..row(seed, "holds", Vec::new()) };
        let rows = [
            covering(5, covered(&["a"], &["crash of store leader"])),
            covering(3, covered(&["a", "b"], &[])),
            covering(4, Covered::default()),
        ];
        let coverage = Coverage::of(rows.iter(), &covered(&["a", "c"], &["crash of store follower"]));
        let seen: Vec<_> =
            coverage.seen(Aspect::Path).map(|(name, sight)| (name, sight.runs, sight.first_seed)).collect();
        assert_eq!(seen, [("a", 2, 3), ("b", 1, 3)]);
        assert_eq!(coverage.never(Aspect::Path).collect::<Vec<_>>(), ["c"]);
        assert_eq!(coverage.seen(Aspect::Hit).count(), 1);
        assert_eq!(coverage.never(Aspect::Hit).collect::<Vec<_>>(), ["crash of store follower"]);
    }

    #[test]
    fn a_plateau_ends_with_whatever_is_new() {
        let mut plateau = Plateau::default();
        let mut check =
            |paths: &[&str], hits: &[&str], expected| assert_eq!(plateau.add(&covered(paths, hits)), expected);
        check(&[], &[], 1);
        check(&["a"], &[], 0);
        check(&["a"], &[], 1);
        check(&[], &[], 2);
        // The same name under another aspect is a different item.
        check(&[], &["a"], 0);
        check(&["a"], &["a"], 1);
    }
}
