//! The choice of the next set of faults for one check, from the outcomes of the sets that were tried.
//!
//! The choice assumes that fewer faults never do more harm, and bisects, so a set of k among n faults takes about k log n repeats.
//! The results do not assume it: a set counts as minimal only when each set with one fault less has been run.

use std::collections::BTreeSet;

use partita_check::Class;
use partita_kernel::Gather;

/// The result of one check in a repeat.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum RepeatOutcome {
    Refuted,
    Holds,
    /// The check is refuted for another class than in the original run, as when writes are late instead of lost.
    OtherClass(Class),
    /// The repeat proves nothing: the check was inconclusive, or the run failed or ended early.
    Inconclusive,
}

/// Faults that refute a check while all others are muted.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct SufficientSet {
    /// The faults, ascending. The set is empty if the check needs no fault.
    pub faults: Vec<usize>,
    /// The outcome if any one of them is muted too: `Holds` if the check held each time, or else another outcome. It is `None` if
    /// the search stopped before it had tried that, so that a smaller set may suffice.
    pub with_one_less: Option<RepeatOutcome>,
}

/// The largest set that is reduced by dropping one fault at a time.
const FEW: usize = 7;

/// The faults that are active in a run.
pub(super) type FaultSet = BTreeSet<usize>;

/// The outcomes of one check.
#[derive(Clone, Debug)]
pub(super) struct Knowledge {
    /// All faults, the most suspicious first.
    order: Vec<usize>,
    /// The faults that the report names as causes. They are tested before the bisection starts.
    suspects: FaultSet,
    /// The original run, and then the repeats.
    tried: Vec<(FaultSet, RepeatOutcome)>,
}

impl Knowledge {
    pub(super) fn new(order: Vec<usize>, suspects: FaultSet) -> Self {
        let tried = vec![(order.iter().copied().gather(), RepeatOutcome::Refuted)];
        Self { order, suspects, tried }
    }

    pub(super) fn record(&mut self, active: FaultSet, outcome: RepeatOutcome) {
        self.tried.push((active, outcome));
    }

    pub(super) fn outcome(&self, active: &FaultSet) -> Option<RepeatOutcome> {
        self.tried.iter().find(|(tried, _)| tried == active).map(|&(_, outcome)| outcome)
    }

    /// Returns the next set that reduces the smallest sufficient set, and then the set of all other faults.
    pub(super) fn next_for_smallest(&self) -> Option<FaultSet> {
        let smallest = self.smallest();
        self.next_within(smallest).or_else(|| self.untried(self.all() - smallest))
    }

    /// Returns the next set that reduces the other faults, if they suffice too, and then the set of the remaining faults.
    pub(super) fn next_for_alternative(&self) -> Option<FaultSet> {
        let alternative = self.alternative()?;
        self.next_within(alternative).or_else(|| self.untried(&(self.all() - self.smallest()) - alternative))
    }

    /// Splits the faults into the smallest sufficient set, a minimal alternative, and the rest.
    pub(super) fn partition(&self) -> (SufficientSet, Option<SufficientSet>, FaultSet) {
        let alternative = self.alternative().filter(|set| self.with_one_less(set).is_some());
        let others = &(self.all() - self.smallest()) - alternative.unwrap_or(&FaultSet::new());
        let describe = |set: &FaultSet| SufficientSet {
            faults: set.iter().copied().collect(),
            with_one_less: self.with_one_less(set),
        };
        (describe(self.smallest()), alternative.map(describe), others)
    }

    fn all(&self) -> &FaultSet {
        &self.tried[0].0
    }

    fn sufficient(&self) -> impl Iterator<Item = &FaultSet> {
        self.tried.iter().filter(|(_, outcome)| *outcome == RepeatOutcome::Refuted).map(|(set, _)| set)
    }

    fn smallest(&self) -> &FaultSet {
        self.sufficient().min_by_key(|set| set.len()).unwrap_or(self.all())
    }

    /// Returns the smallest sufficient set that shares no fault with the smallest of all.
    fn alternative(&self) -> Option<&FaultSet> {
        let smallest = Some(self.smallest()).filter(|set| !set.is_empty())?;
        self.sufficient().filter(|set| set.is_disjoint(smallest)).min_by_key(|set| set.len())
    }

    fn untried(&self, set: FaultSet) -> Option<FaultSet> {
        self.outcome(&set).is_none().then_some(set)
    }

    /// See [`SufficientSet::with_one_less`].
    fn with_one_less(&self, set: &FaultSet) -> Option<RepeatOutcome> {
        let mut all = RepeatOutcome::Holds;
        for &fault in set {
            match self.outcome(&without(set, fault))? {
                RepeatOutcome::Holds => {}
                other @ RepeatOutcome::OtherClass(_) => all = other,
                _ => all = RepeatOutcome::Inconclusive,
            }
        }
        Some(all)
    }

    /// Returns the next subset to try of a sufficient set, of which no subset is known to suffice.
    fn next_within(&self, set: &FaultSet) -> Option<FaultSet> {
        if let Some(none) = self.untried(FaultSet::new()) {
            return Some(none);
        }
        // A superset that did not refute contradicts the assumption, and is no guide.
        let guides =
            self.tried.iter().filter(|(tried, outcome)| *outcome != RepeatOutcome::Refuted && !set.is_subset(tried));
        let insufficient: Vec<_> = guides.map(|(tried, _)| tried).collect();
        let only_missing = |tried: &&FaultSet| {
            let mut missing = set.difference(tried);
            missing.next().copied().filter(|_| missing.next().is_none())
        };
        let required: FaultSet = insufficient.iter().filter_map(only_missing).gather();
        let open: Vec<_> =
            self.order.iter().copied().filter(|it| set.contains(it) && !required.contains(it)).collect();
        if open.is_empty() {
            return set.iter().find_map(|&fault| self.untried(without(set, fault)));
        }
        // Bisect for the shortest prefix of the open faults that suffices together with the required ones.
        let covered = |tried: &&FaultSet| open.iter().take_while(|fault| tried.contains(fault)).count();
        let length = match insufficient.iter().filter(|tried| required.is_subset(tried)).map(covered).max() {
            // A small set that needs several faults often needs most of them, and dropping one at a time proves that.
            known if set.len() <= FEW && required.len() > usize::from(known.is_none()) => open.len() - 1,
            None => 0,
            Some(too_short) if too_short < self.suspects.len().min(2) && self.suspects.contains(&open[too_short]) => {
                too_short + 1
            }
            Some(too_short) => too_short.midpoint(open.len()),
        };
        Some(required.iter().chain(&open[..length]).copied().gather())
    }
}

fn without(set: &FaultSet, fault: usize) -> FaultSet {
    set.iter().copied().filter(|&other| other != fault).gather()
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;
    use RepeatOutcome::{Holds, Inconclusive, Refuted};

    /// Searches without a bound, and returns the knowledge with the number of repeats.
    fn search(count: usize, suspects: &[usize], oracle: impl Fn(&FaultSet) -> RepeatOutcome) -> (Knowledge, usize) {
        let order = suspects.iter().copied().chain((0..count).filter(|fault| !suspects.contains(fault))).collect();
        let mut knowledge = Knowledge::new(order, suspects.iter().copied().collect());
        while let Some(set) = knowledge.next_for_smallest().or_else(|| knowledge.next_for_alternative()) {
            assert_eq!(knowledge.outcome(&set), None, "{set:?} is tried twice");
            let outcome = oracle(&set);
            knowledge.record(set, outcome);
        }
        let repeats = knowledge.tried.len() - 1;
        (knowledge, repeats)
    }

    /// An oracle that is refuted if all faults of one of the sets are active.
    fn any_of<'a>(sets: &'a [&[usize]]) -> impl Fn(&FaultSet) -> RepeatOutcome + 'a {
        move |active| if sets.iter().any(|set| set.iter().all(|it| active.contains(it))) { Refuted } else { Holds }
    }

    #[test]
    fn one_culprit_takes_a_bisection_or_a_good_guess() {
        assert_eq!(search(1, &[], any_of(&[&[0]])).1, 1);
        assert_eq!(search(200, &[], any_of(&[&[]])).1, 1);
        for culprit in 0..200 {
            // No fault, at most 8 halvings, the culprit alone, and all others.
            let (knowledge, repeats) = search(200, &[], any_of(&[&[culprit]]));
            assert!(knowledge.partition().0.faults == [culprit] && repeats <= 11, "{culprit}: {repeats}");
            assert_eq!(search(200, &[culprit], any_of(&[&[culprit]])).1, 3);
        }
    }

    #[test]
    fn seven_faults_that_are_all_needed_take_at_most_twelve_repeats() {
        assert!(search(7, &[], any_of(&[&[0, 1, 2, 3, 4, 5, 6]])).1 <= 12);
    }

    #[test]
    fn faults_that_each_suffice_are_both_found() {
        let (knowledge, _) = search(5, &[], any_of(&[&[0, 1], &[3]]));
        let (smallest, alternative, others) = knowledge.partition();
        assert_eq!((smallest.faults, alternative.map(|it| it.faults)), (vec![3], Some(vec![0, 1])));
        assert_eq!((knowledge.outcome(&others), others), (Some(Holds), [2, 4].into()));
    }

    proptest! {
        #![proptest_config(ProptestConfig { failure_persistence: None, ..ProptestConfig::default() })]

        #[test]
        fn results_are_true_of_any_oracle(
            table in prop::collection::vec(prop::sample::select(vec![Refuted, Holds, Holds, Holds, Inconclusive]), 31),
            suspects in prop::sample::subsequence(vec![3, 1, 4], 0..=3),
        ) {
            let oracle = |set: &FaultSet| *table.get(set.iter().map(|it| 1 << it).sum::<usize>()).unwrap_or(&Refuted);
            let (smallest, alternative, _) = search(5, &suspects, oracle).0.partition();
            for SufficientSet { faults, with_one_less } in [smallest].into_iter().chain(alternative) {
                let set: FaultSet = faults.into_iter().collect();
                let smaller: Vec<_> = set.iter().map(|&fault| oracle(&without(&set, fault))).collect();
                prop_assert!(oracle(&set) == Refuted && !smaller.contains(&Refuted));
                prop_assert_eq!(with_one_less, Some(if smaller.contains(&Inconclusive) { Inconclusive } else { Holds }));
            }
        }
    }
}
