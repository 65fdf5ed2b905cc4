//! The original design with a list of measures.

use std::rc::Rc;

use serde_json::Value;

use partita_kernel::stable_hash_str;
use partita_scenario::{Document, Registry, Scenario, canonical};

use crate::remedies::avoided::Avoided;
use crate::remedies::change::{Change, set};
use crate::remedies::measures::{Draft, Measure, Profile};
use crate::remedies::patience::keep_timeouts;
use crate::weaknesses::{Mechanism, Question, WeaknessId};

#[derive(Clone, PartialEq)]
pub(super) struct Step {
    pub(super) measure: Measure,
    /// The finding for which it was taken.
    pub(super) purpose: WeaknessId,
    /// Whether it stays even if no known scenario needs it.
    pub(super) is_kept: bool,
}

impl Step {
    /// Whether it keeps data or adds a second machine. Only such a step may cost time, or lead to further repairs.
    pub(super) fn is_essential(&self) -> bool {
        self.purpose.question == Question::Data || self.purpose.mechanism == Mechanism::Single
    }
}

#[derive(Clone)]
pub(super) struct Variant {
    /// In the order in which they were fitted.
    pub(super) steps: Vec<Step>,
    /// The changes of each step. None is empty.
    pub(super) changes: Vec<Vec<Change>>,
    pub(super) draft: Rc<Draft>,
    pub(super) scenario: Rc<Scenario>,
    /// The hash of the resolved design.
    pub(super) key: u64,
}

impl Variant {
    pub(super) fn of(file: Value, registry: &Registry) -> Option<Self> {
        let scenario = Scenario::read(&Document::without_text(&file), registry).ok()?;
        Some(Self {
            steps: Vec::new(),
            changes: Vec::new(),
            key: stable_hash_str(&canonical(&scenario.resolved)),
            draft: Rc::new(Draft::new(file, &scenario)),
            scenario: Rc::new(scenario),
        })
    }

    /// Takes further steps, except for those that change nothing, make the design invalid, or are avoided.
    pub(super) fn with<'s>(
        &self,
        steps: impl IntoIterator<Item = &'s Step>,
        profile: &Profile,
        registry: &Registry,
        avoided: &[Avoided],
    ) -> Self {
        let mut variant = self.clone();
        for step in steps {
            let mut draft = Draft::clone(&variant.draft);
            let mut changes = step.measure.apply(&mut draft, profile);
            if changes.is_empty()
                || !Avoided::allow(avoided, &changes)
                || variant.steps.iter().any(|taken| taken.measure == step.measure)
            {
                continue;
            }

            if let Some(next) =
                variant.changed_to(draft.file, &mut changes, registry).filter(|it| it.key != variant.key)
            {
                variant = Self { steps: variant.steps, changes: variant.changes, ..next };
                variant.steps.push(step.clone());
                variant.changes.push(changes);
            }
        }
        variant
    }

    /// Reads the file that some changes have made of this variant, with the timeouts that its clients had.
    fn changed_to(&self, file: Value, changes: &mut [Change], registry: &Registry) -> Option<Self> {
        let changed = Self::of(file, registry)?;
        keep_timeouts(changes, &self.scenario, &changed.scenario);
        if changes.iter().all(|change| change.kept_timeouts.is_empty()) {
            return Some(changed);
        }

        let mut file = changed.draft.file.clone();
        for kept in changes.iter().flat_map(|change| &change.kept_timeouts) {
            set(&mut file, &kept.pointer, kept.value.clone());
        }
        Self::of(file, registry)
    }

    /// Returns the steps that another variant lacks, each with its changes.
    fn beyond<'v>(&'v self, other: &'v Self) -> impl Iterator<Item = (&'v Step, &'v Vec<Change>)> {
        self.steps.iter().zip(&self.changes).filter(|(step, _)| !other.steps.contains(step))
    }

    pub(super) fn steps_beyond(&self, other: &Self) -> Vec<Step> {
        self.beyond(other).map(|(step, _)| step.clone()).collect()
    }

    pub(super) fn changes_beyond(&self, other: &Self) -> Vec<Change> {
        self.beyond(other).flat_map(|(_, changes)| changes.clone()).collect()
    }
}
