//! The result of a search for remedies.

use std::ops::Range;

use partita_check::Class;

use crate::weaknesses::WeaknessId;

use super::budget::{SearchBudget, SearchEnd};
use super::change::{Edit, edits};
use super::redesign::Redesign;
use super::row::{HuntResult, Row};

/// The findings of a search so far.
#[derive(Clone, Default)]
pub struct Remedies {
    pub judge: Judge,
    /// The seeds with which the unchanged scenario was run. The first is that of the refuted run.
    pub seeds: Range<u64>,
    /// The number of these seeds under which it fails by a check that the first run fails by.
    pub failing: u64,
    /// The same seeds with faults muted, if that was asked for and is finished.
    pub control: Option<Control>,
    /// The remedies and then the trade-offs, the best first.
    pub remedies: Vec<Row>,
    /// The changes that helped most without being enough, the closest first.
    pub closest: Vec<Row>,
    /// The structure that is known to prevent the failure, if no setting does.
    pub redesign: Option<Redesign>,
    /// The services on the witness's path whose number of replicas was no candidate, because the file names some of them.
    /// Each comes with whether the cause suggests more replicas.
    pub pinned: Vec<(String, bool)>,
    /// The durations that the cause blames and the search never changes, each as its service and its name.
    pub fixed: Vec<(String, String)>,
    /// Whether all seeds have the same operations, as in a shrunk failure.
    pub has_only_scripts: bool,
    /// The services that are real programs, whose code no search changes.
    pub programs: Vec<String>,
    /// The number of candidates that were run.
    pub tried: u64,
    pub spent: SearchBudget,
    /// Why the search has ended; `None` while it goes on.
    pub end: Option<SearchEnd>,
}

/// The test that decides whether a change is enough.
#[derive(Clone, Default)]
pub enum Judge {
    #[default]
    Seeds,
    /// A hunt. This is its result for the unchanged design, usually with only the seed of the kept failure.
    Hunt(HuntResult),
    /// A review, which has to lack this weakness.
    Review(WeaknessId),
}

impl Remedies {
    /// Returns the edits of a row for the searched design. After a review, its other edits concern only the scenario of the finding.
    pub fn design_edits(&self, row: &Row) -> Vec<Edit> {
        if let Judge::Review(_) = self.judge { edits(&row.changes) } else { row.edits.clone() }
    }

    /// The number of seeds with which the unchanged scenario was run.
    pub const fn seed_count(&self) -> u64 {
        self.seeds.end.wrapping_sub(self.seeds.start)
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
