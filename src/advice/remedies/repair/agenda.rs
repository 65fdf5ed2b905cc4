//! The order of the candidates: the least doubtful first, and among those the smallest.
//!
//! So three changes that each gain a guarantee or follow a cause are tried before the first guess. A refuted candidate waits as a
//! base, and its extensions are read only when their turn has come.

use std::cmp::Reverse;
use std::collections::BTreeSet;
use std::sync::Arc;

use super::proposals::{Candidate, extensions, reductions};
use super::runs::Lead;
use super::variant::Design;

/// No base is extended once this many candidates have been read.
const MOST_CANDIDATES: usize = 2_000;

enum Entry {
    Candidate(Candidate),
    /// A candidate to extend, with the lead of the run that has refuted it.
    Base(Candidate, Arc<Lead>),
}

impl Entry {
    fn rank(&self) -> impl Ord + use<> {
        match self {
            Self::Base(base, _) => (false, base.doubt, false, base.steps + 1, None),
            Self::Candidate(Candidate { variant, doubt, steps, relies_on_timing }) => {
                let relevance = variant.changes.iter().map(|change| change.relevance).max();
                // R = W = 2 of three replicas survives the loss of one, and R = 3 does not.
                let merit = (Reverse(variant.assurance), variant.largest_quorum, variant.lost.len(), relevance);
                (*relies_on_timing, *doubt, variant.is_last_resort(), *steps, Some(merit))
            }
        }
    }
}

pub(super) struct Agenda {
    entries: Vec<Entry>,
    /// The keys of the variants that have had their turn.
    taken: BTreeSet<u64>,
    read: usize,
    /// The lead of the kept failure, which shrinking has reduced to one cause.
    story: Lead,
}

impl Agenda {
    pub(super) const fn new(story: Lead) -> Self {
        Self { entries: Vec::new(), taken: BTreeSet::new(), read: 0, story }
    }

    pub(super) fn add_base(&mut self, base: Candidate, lead: Arc<Lead>) {
        self.taken.insert(base.variant.key);
        self.entries.push(Entry::Base(base, lead));
    }

    /// Removes and returns the best candidate whose doubt and number of steps are still wanted.
    pub(super) fn next(&mut self, design: &Design, is_wanted: impl Fn(u32, usize) -> bool) -> Option<Candidate> {
        loop {
            let best = (0..self.entries.len()).min_by_key(|&place| self.entries[place].rank())?;
            match self.entries.remove(best) {
                Entry::Candidate(it) if is_wanted(it.doubt, it.steps) && self.taken.insert(it.variant.key) => {
                    return Some(it);
                }
                Entry::Base(base, lead) if is_wanted(base.doubt, base.steps + 1) && self.read < MOST_CANDIDATES => {
                    let candidates = extensions(design, &base, &[&lead, &self.story]);
                    self.read += candidates.len();
                    self.entries.extend(candidates.into_iter().map(Entry::Candidate));
                }
                _ => {}
            }
        }
    }

    /// Returns an untried part of a candidate that is to be tried in its place. The candidate then gets another turn.
    pub(super) fn smaller_than(&mut self, design: &Design, candidate: &Candidate) -> Option<Candidate> {
        let mut parts = reductions(design, candidate).into_iter();
        let part = parts
            .find(|it| it.variant.assurance >= candidate.variant.assurance && self.taken.insert(it.variant.key))?;

        self.taken.remove(&candidate.variant.key);
        self.entries.push(Entry::Candidate(candidate.clone()));
        Some(part)
    }
}
