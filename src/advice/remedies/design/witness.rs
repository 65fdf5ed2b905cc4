//! The scenarios in which variants of a design are tested.

use std::rc::Rc;

use serde_json::Value;

use partita_scenario::settings::WholeNumber;
use partita_scenario::{Document, Registry, Scenario};

use crate::remedies::change::{differences, set};
use crate::weaknesses::{Experiment, Harm, Weakness, WeaknessId};
use partita_explore::origin::{FoundBy, Origin};

use super::variant::Variant;

/// A scenario from the review of one variant, which any other can take over. Its fault and its deadlines stay, so a shorter timeout
/// does not get a milder test, and a slower reaction is no excuse.
#[derive(Clone)]
pub(super) struct Witness {
    resolved: Rc<Value>,
    design: Rc<Scenario>,
    pub(super) seed: u64,
}

impl Witness {
    pub(super) fn new(file: &Value, of: &Variant, registry: &Registry) -> Option<Self> {
        let mut file = file.clone();
        set(&mut file, "/found_in", Value::Null);

        let scenario = Scenario::read(&Document::without_text(&file), registry).ok()?;
        Some(Self {
            resolved: Rc::new(scenario.resolved.clone()),
            design: Rc::clone(&of.scenario),
            seed: scenario.seed,
        })
    }

    pub(super) fn file_for(&self, variant: &Variant) -> Value {
        with_changed_design(&self.resolved, &self.design, &variant.scenario)
    }
}

/// Puts a changed design under the load and the faults of a resolved experiment from the review of `design`.
pub fn with_changed_design(experiment: &Value, design: &Scenario, changed: &Scenario) -> Value {
    let mut file = experiment.clone();
    let has_own_faults = file["faults"] == design.resolved["faults"];

    for edit in differences(&design.resolved, &changed.resolved) {
        if has_own_faults || !edit.pointer.starts_with("/faults") {
            set(&mut file, &edit.pointer, edit.value);
        }
    }

    // The review has started each autoscaler at its settled size, which may lie below a new minimum.
    for service in file["services"].as_object_mut().into_iter().flat_map(|services| services.values_mut()) {
        if let Some(initial) = service.pointer("/scale/initial").and_then(Value::as_count) {
            service["scale"]["initial"] = service["scale"]["min"].as_count().unwrap_or(0).max(initial).into();
        }
    }
    file
}

#[derive(Clone)]
pub(super) enum Test {
    /// The scenario of this finding holds.
    Holds(Witness, WeaknessId),
    /// A hunt does not refute this check.
    SurvivesHunt(Witness, String),
    /// This fault damages no more data than in the original design.
    NoMoreDamage(Witness, Experiment),
    /// If the original rides out a strain on this healthy scenario, so does the variant.
    RidesOut(Witness),
    /// A run without faults is no worse than that of the original design.
    StaysHealthy(Witness),
}

impl Test {
    /// Returns the test that a variant has failed with this finding.
    pub(super) fn of_finding(finding: &Weakness, variant: &Variant, registry: &Registry) -> Option<Self> {
        let origin = Origin::stated_in(&Document::without_text(&finding.scenario))?.origin;
        match (&origin.search, &finding.harm) {
            (FoundBy::Hunt, Harm::Check { finding, .. }) => {
                let witness = Witness { seed: origin.seed, ..Witness::new(&origin.design, variant, registry)? };
                Some(Self::SurvivesHunt(witness, finding.check.clone()))
            }
            _ => Some(Self::Holds(Witness::new(&finding.scenario, variant, registry)?, finding.id.clone())),
        }
    }

    pub(super) const fn witness(&self) -> &Witness {
        match self {
            Self::Holds(witness, _)
            | Self::SurvivesHunt(witness, _)
            | Self::NoMoreDamage(witness, _)
            | Self::RidesOut(witness)
            | Self::StaysHealthy(witness) => witness,
        }
    }
}
