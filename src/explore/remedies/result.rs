//! The result of a search for remedies.

use std::ops::{Range, RangeInclusive};

use partita_check::Class;
use partita_check::finding::Finding;

use crate::hunt::Hunt;
use crate::row::Failure;

use super::change::{Change, Edit};
use super::merit::Harm;
use super::price::Price;
use super::validation::Validation;

/// The findings of a search so far.
#[derive(Clone, Debug)]
pub struct Remedies {
    /// The seeds with which the unchanged scenario was run. The first is that of the refuted run.
    pub seeds: RangeInclusive<u64>,
    /// The number of these seeds under which it fails by a check that the first run fails by.
    pub failing: u64,
    /// The same seeds with faults muted, if that was asked for and is finished.
    pub control: Option<Control>,
    /// The remedies and then the trade-offs, the best first.
    pub remedies: Vec<Remedy>,
    /// The changes that helped most without being a remedy, the closest first.
    pub closest: Vec<NearMiss>,
    /// The services on the witness's path whose number of replicas was no candidate, because the file names some of them.
    /// Each comes with whether the cause suggests more replicas.
    pub pinned: Vec<(String, bool)>,
    /// The durations that the cause blames and the search never changes, each as its service and its name.
    pub fixed: Vec<(String, String)>,
    /// Whether all seeds have the same operations, as in a shrunk failure.
    pub has_only_scripts: bool,
    /// The number of changes and pairs of changes that were run.
    pub tried: u64,
    pub runs: u64,
    pub events: u64,
    /// Why the search has ended; `None` while it goes on.
    pub end: Option<SearchEnd>,
}

impl Remedies {
    /// The number of seeds with which the unchanged scenario was run.
    #[must_use]
    pub const fn seed_count(&self) -> u64 {
        *self.seeds.end() - *self.seeds.start() + 1
    }
}

/// The runs of the scenario with some faults muted.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Control {
    /// The ids of the muted faults.
    pub faults: Vec<String>,
    pub edits: Vec<Edit>,
    /// The number of seeds under which a check fails that the first run fails by.
    pub failing: u64,
    /// The class of those failures, if all have the same one and the first run has another.
    pub other_class: Option<Class>,
    /// The number of seeds under which none of these checks is refuted, but one is inconclusive.
    pub inconclusive: u64,
}

/// A few changes under which the hypothesis holds.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Remedy {
    pub changes: Vec<Change>,
    pub edits: Vec<Edit>,
    /// The ids of the faults that have no effect under some seed. The edits give them `may_miss`.
    pub missed: Vec<String>,
    /// The number of seeds under which the hypothesis holds with these changes.
    pub holding: u64,
    /// The seed that it was screened with, if the search ended before it was run with all [`Remedies::seeds`].
    pub only_seed: Option<u64>,
    /// A check that meets its limit under a seed that failed, but has too few operations to hold.
    pub unproven: Option<Finding>,
    /// Whether it holds under all seeds that fail without it, and there are enough of those.
    pub is_confirmed: bool,
    /// Whether it avoids a violation of safety only by durations, thresholds or speed, or has a duration that outlasts the load.
    pub relies_on_timing: bool,
    /// Its short hunt, if the run violates a check of data and the hunt was conclusive.
    pub hunt: Option<RowHunt>,
    /// Whether it needs more resources or higher limits.
    pub adds_capacity: bool,
    pub price: Price,
    /// The reasons why it is a trade-off, the worst first.
    pub harms: Vec<Harm>,
    pub validation: Validation,
}

#[derive(Clone, PartialEq, Eq, Debug)]
pub struct RowHunt {
    /// The edits of the remedy, and the one that leaves only the violated checks in the hypothesis.
    pub edits: Vec<Edit>,
    pub result: HuntResult,
}

/// The result that `partita hunt` has for a changed design.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct HuntResult {
    pub seeds: Range<u64>,
    /// The number of these seeds under which all checks hold.
    pub holding: u64,
    pub is_inconclusive: bool,
    /// The last seed and its failure, if it fails.
    pub found: Option<(u64, Failure)>,
}

impl HuntResult {
    pub(super) fn of(first_seed: u64, hunt: &Hunt) -> Self {
        Self {
            seeds: first_seed..first_seed + hunt.runs,
            holding: hunt.runs - hunt.inconclusive - u64::from(hunt.found.is_some()),
            is_inconclusive: hunt.is_inconclusive(),
            found: hunt.found.clone(),
        }
    }

    #[must_use]
    pub const fn count(&self) -> u64 {
        self.seeds.end - self.seeds.start
    }
}

/// Changes that help, but are no remedy.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct NearMiss {
    pub changes: Vec<Change>,
    pub edits: Vec<Edit>,
    /// The seed under which the hypothesis does not hold.
    pub seed: u64,
    pub misses: Vec<Miss>,
}

impl NearMiss {
    /// Whether no check is refuted after the changes, so that they may be a remedy.
    #[must_use]
    pub fn is_undecided(&self) -> bool {
        self.misses.iter().all(|miss| !miss.after.is_refuted())
    }
}

/// A check that does not hold after a change.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Miss {
    /// The finding of the unchanged scenario under the same seed; `None` if the check held.
    pub before: Option<Finding>,
    pub after: Finding,
}

/// The reason why a search has ended.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum SearchEnd {
    /// It has found a remedy that answers the cause or needs no capacity, and skips the less likely candidates.
    Found,
    /// It has tried all its candidates.
    Complete,
    OutOfRuns,
    OutOfEvents,
}
