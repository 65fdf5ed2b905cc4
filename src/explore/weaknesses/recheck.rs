//! Reviews a changed design, to see whether the change repairs a weakness and whether it opens another.
//!
//! The change is judged with the waits and the needs of the original design. Otherwise a longer timer would excuse anything.

use std::collections::BTreeSet;

use partita_scenario::{Document, Registry, Scenario};

use crate::pool::Pool;

use super::conduct::Conducted;
use super::experiment::{Experiment, Mode};
use super::goal::Level;
use super::result::{Mechanism, Question, Review, Weakness, WeaknessId};
use super::search::{DEFAULT_EVENTS, Focus, WeaknessSearch, candidates_of};

/// The review of a changed design, with only the findings that concern the change.
#[derive(Clone, Debug)]
pub struct Recheck {
    pub review: Review,
    /// The weakness that the change should repair.
    target: WeaknessId,
}

impl Recheck {
    /// Returns the finding that the same part still fails the same question, or that the changed design fails by itself.
    #[must_use]
    pub fn remaining(&self) -> Option<&Weakness> {
        self.review.findings.iter().find(|finding| finding.is_open() && is_like(&self.target, &finding.id))
    }

    /// Returns the weaknesses that the original design lacks.
    pub fn opened(&self) -> impl Iterator<Item = &Weakness> {
        self.review.findings.iter().filter(|finding| finding.is_open() && !is_like(&self.target, &finding.id))
    }
}

fn is_like(target: &WeaknessId, other: &WeaknessId) -> bool {
    other.question == Question::Health || (target.question, &target.part) == (other.question, &other.part)
}

/// The original design, and what its experiments have shown.
pub(crate) struct Rechecker {
    original: WeaknessSearch,
    pub(crate) target: WeaknessId,
    known: BTreeSet<WeaknessId>,
    /// The parts and modes of the experiments that show the weakness.
    triggers: BTreeSet<(String, Mode)>,
}

impl Rechecker {
    /// Makes the experiments of the original design. Returns `None` if they do not show the finding with this id.
    pub(crate) fn new(original: WeaknessSearch, id: &str, pool: &Pool<'_>) -> Option<Self> {
        let conducted = original.conduct(&original.experiments, pool, &mut |_| ());
        let candidates = candidates_of(original.unhealthy.as_ref(), &conducted);
        let findings = || candidates.iter().map(|candidate| &candidate.finding);

        // Only a shorter timer makes a transition cheaper, and none removes it.
        let target = findings()
            .map(|it| &it.id)
            .find(|it| it.to_string() == id && it.mechanism != Mechanism::Transition)?
            .clone();
        let showing =
            findings().filter(|finding| is_like(&target, &finding.id)).flat_map(|finding| &finding.triggers);
        Some(Self {
            known: findings().filter(|it| it.level != Level::Note).map(|it| it.id.clone()).collect(),
            triggers: showing.map(|&index| key(&original.experiments[index])).collect(),
            target,
            original,
        })
    }

    /// Returns the numbers of the runs and of the events of the original design.
    pub(crate) fn spent(&self) -> (u64, u64) {
        self.original.control.as_ref().map(|control| control.runner.spent()).unwrap_or_default()
    }

    pub(crate) fn recheck(
        &self,
        document: &Document,
        registry: &Registry,
        scenario: &Scenario,
        pool: &Pool<'_>,
    ) -> Recheck {
        let mut search = WeaknessSearch::new(document, registry, scenario, self.original.origin.seed, DEFAULT_EVENTS);
        self.impose_original_terms(&mut search);
        let recheck = |conducted: &[Conducted], is_wanted: &dyn Fn(&WeaknessId) -> bool| Recheck {
            review: search.conclude(conducted, Focus::Only(is_wanted), pool, &mut |_| ()),
            target: self.target.clone(),
        };

        // Most changes that are not enough fail one of these few experiments.
        let is_near = |it: &Experiment| it.part == self.target.part || self.triggers.contains(&key(it));
        let (near, others): (Vec<_>, Vec<_>) = search.experiments.iter().cloned().partition(is_near);
        let mut conducted = search.conduct(&near, pool, &mut |_| ());
        let first = recheck(&conducted, &|id| is_like(&self.target, id));
        if first.remaining().is_some() {
            return first;
        }

        // A design that failed by itself had no experiments, so nothing is known to be new.
        conducted.extend(search.conduct(&others, pool, &mut |_| ()));
        recheck(&conducted, &|id| {
            is_like(&self.target, id) || self.original.unhealthy.is_none() && !self.known.contains(id)
        })
    }

    fn impose_original_terms(&self, search: &mut WeaknessSearch) {
        for experiment in &mut search.experiments {
            if let Some(original) = self.original.experiments.iter().find(|it| key(it) == key(experiment)) {
                experiment.wait = experiment.wait.min(original.wait);
                experiment.deadline = experiment.deadline.min(original.deadline);
                experiment.backlog_deadline = experiment.backlog_deadline.min(original.backlog_deadline);
            }
        }

        // A change adds no service and no request, so the flows correspond.
        if let (Ok(changed), Ok(original)) = (&mut search.control, &self.original.control) {
            for (flow, original) in changed.runner.facts.flows.iter_mut().zip(&original.facts().flows) {
                flow.needs.retain(|service| original.needs.contains(service));
            }
        }
    }
}

fn key(experiment: &Experiment) -> (String, Mode) {
    (experiment.part.clone(), experiment.mode)
}
