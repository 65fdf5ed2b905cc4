//! Pairs the services, clients and calls of a design with those of a changed one. Steps have no names, so calls are paired by likeness.

use std::collections::BTreeSet;

use partita_scenario::Guarantee;
use partita_scenario::settings::{DesignGuarantees, Guarantor};

type Guarantees = BTreeSet<Guarantee>;
type Entry = (Guarantor, Guarantees);

/// The name of a service or client, with the guarantees that it or one of its calls had, and those that it has.
type Pair<'a> = (&'a str, &'a Guarantees, &'a Guarantees);

static NONE: Guarantees = Guarantees::new();

pub(super) fn paired_guarantees<'a>(before: &'a DesignGuarantees, after: &'a DesignGuarantees) -> Vec<Pair<'a>> {
    let mut pairing = Pairing { old: before.iter().collect(), new: after.iter().collect(), pairs: Vec::new() };

    // Unchanged calls come first, so that the order of the steps does not matter.
    pairing.one_to_one(|old, new| old == new);
    pairing.one_to_one(|old, new| old.0 == new.0);

    // A call was split into branches, or the calls of branches were merged.
    pairing.many_to_many(|old, new| old.0.is_alike(&new.0) && (old.0.encloses(&new.0) || new.0.encloses(&old.0)));

    // A call has moved to another branch, or has another operation.
    pairing.one_to_one(|old, new| old.0.is_alike(&new.0) && old.1 == new.1);
    pairing.one_to_one(|old, new| old.0.is_alike(&new.0));

    // A call that is gone needs no protection, but the new calls that take its place do.
    pairing.many_to_many(|old, new| old.0.name == new.0.name);

    let removed = pairing.old.into_iter().filter(|(guarantor, _)| guarantor.callee.is_none());
    pairing.pairs.extend(removed.map(|(guarantor, had)| (guarantor.name.as_str(), had, &NONE)));
    pairing.pairs
}

/// The pairs so far, and the entries of both designs that are still without a partner.
struct Pairing<'a> {
    old: Vec<&'a Entry>,
    new: Vec<&'a Entry>,
    pairs: Vec<Pair<'a>>,
}

impl Pairing<'_> {
    fn one_to_one(&mut self, is_pair: fn(&Entry, &Entry) -> bool) {
        self.old.retain(|&old| {
            let Some(place) = self.new.iter().position(|new| is_pair(old, new)) else { return true };
            self.pairs.push((&old.0.name, &old.1, &self.new.remove(place).1));
            false
        });
    }

    fn many_to_many(&mut self, is_pair: fn(&Entry, &Entry) -> bool) {
        let partners: Vec<_> = self.new.extract_if(.., |new| self.old.iter().any(|old| is_pair(old, new))).collect();
        for old in self.old.extract_if(.., |old| partners.iter().any(|new| is_pair(old, new))) {
            let own = partners.iter().copied().filter(|new| is_pair(old, new));
            self.pairs.extend(own.map(|new| (old.0.name.as_str(), &old.1, &new.1)));
        }
    }
}
