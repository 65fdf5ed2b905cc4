//! The result of the repair of a whole design.

use std::sync::Arc;

use serde_json::Value;

use crate::remedies::budget::SearchBudget;
use crate::remedies::change::{Change, Edit};
use crate::remedies::gate::Regression;
use crate::remedies::measures::{Measure, Technique};
use crate::remedies::price::Price;
use crate::remedies::redesign::Redesign;
use crate::remedies::strain::Strain;
use crate::weaknesses::{Review, WeaknessId};

pub struct RepairedDesign {
    /// The edits of the original file. None lies within another.
    pub edits: Vec<Edit>,
    /// The resolved form of the design that was reviewed.
    pub resolved: Value,
    pub repairs: Vec<AppliedRepair>,
    /// The price of all repairs together, under each condition in which there is one.
    pub prices: Vec<WholePrice>,
    /// What the reader still warns of, each with its help.
    pub warnings: Vec<(String, Option<String>)>,
    pub decisions: Vec<Decision>,
    pub open: Vec<OpenFinding>,
    pub before: Arc<Review>,
    pub after: Arc<Review>,
    /// The review of the repaired design under the next seed, if it was made.
    pub second: Option<Arc<Review>>,
    pub reviews: usize,
    pub spent: SearchBudget,
}

pub struct AppliedRepair {
    pub measure: Measure,
    pub changes: Vec<Change>,
    pub findings: Vec<WeaknessId>,
    /// The guarantees that it gives up, and those figures of the whole price without faults to which it contributes.
    pub price: Price,
    /// The edits of the repaired design that take back only this repair. There are none if another repair builds on it.
    pub undo: Vec<Edit>,
    /// Why it is made, if the review finds nothing more without it.
    pub precaution: Option<Precaution>,
    /// The places of its steps in the repaired variant.
    pub(super) steps: Vec<usize>,
}

/// The reason to keep a repair that the review does not need.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Precaution {
    /// The usual repair of its finding includes it.
    Companion,
    /// It is the only new guard of a call whose harm has spread.
    OnlyGuard,
    /// Clearly fewer requests fail with it until the design has reacted.
    SoftensTransition,
    /// Without it the design passes so narrowly that another seed may refute it.
    Margin,
}

/// The figures that are worse in the repaired file than in the original, in one run of each.
pub struct WholePrice {
    pub strain: Option<Strain>,
    /// The edits of either file that give that run.
    pub edits: Vec<Edit>,
    pub price: Price,
}

/// Some weaknesses whose repair depends on what only the author knows.
pub struct Decision {
    pub choice: Choice,
    pub findings: Vec<WeaknessId>,
}

#[derive(PartialEq)]
pub enum Choice {
    Redesign(Redesign),
    /// These changes of the repaired design remove the findings, but they alter what users get, or have this regression.
    Offer {
        technique: Technique,
        changes: Vec<Change>,
        edits: Vec<Edit>,
        regression: Option<Box<Regression>>,
    },
}

pub struct OpenFinding {
    pub id: WeaknessId,
    /// The first usual change, which was not enough.
    pub obvious: Vec<Change>,
    pub tried: u64,
}

impl RepairedDesign {
    /// Returns the weaknesses that only the second seed shows.
    pub fn contradictions(&self) -> Vec<&WeaknessId> {
        let is_known = |id: &WeaknessId| self.after.open_findings().any(|finding| finding.id == *id);
        self.second
            .iter()
            .flat_map(|review| review.open_findings())
            .map(|it| &it.id)
            .filter(|id| !is_known(id))
            .collect()
    }

    /// Returns that of the review, or 3 if the second seed does not confirm a pass.
    pub fn exit_code(&self) -> u8 {
        match self.after.exit_code() {
            0 if self.second.as_ref().is_some_and(|second| second.exit_code() != 0) => 3,
            code => code,
        }
    }
}
