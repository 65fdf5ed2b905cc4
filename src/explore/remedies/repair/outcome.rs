//! The result of a search for the repair of a design.

use std::sync::Arc;

use partita_scenario::Scenario;

use crate::remedies::budget::SearchBudget;
use crate::remedies::change::{Change, Edit};
use crate::remedies::merit::Harm;
use crate::remedies::price::Price;
use crate::remedies::result::{HuntResult, SearchEnd};
use crate::row::Failure;

use super::redesign::Redesign;

/// The findings of a search so far.
#[derive(Clone)]
pub struct Repairs {
    /// The hunt of the unchanged design. It usually has one seed, that of the kept failure.
    pub unchanged: HuntResult,
    /// The best first.
    pub rows: Vec<Repair>,
    /// The changes that avoid the failure without repairing the design. It is empty if there is a row.
    pub partial: Vec<PartialRepair>,
    /// The pattern that is known to prevent the failure, if no setting does.
    pub redesign: Option<Redesign>,
    /// Whether all seeds of a hunt have the same operations.
    pub has_only_scripts: bool,
    /// The number of candidates that were run.
    pub tried: u64,
    pub spent: SearchBudget,
    /// Why the search has ended; `None` while it goes on.
    pub end: Option<SearchEnd>,
}

/// Changes of the design that neither a replay nor a hunt refutes.
#[derive(Clone)]
pub struct Repair {
    pub changes: Vec<Change>,
    pub edits: Vec<Edit>,
    /// The failures that the search had met, each as the scenario in which it was replayed with these changes.
    pub replays: Vec<Arc<Scenario>>,
    pub hunt: HuntResult,
    /// Whether the hunt was complete and conclusive, and the price is measured.
    pub is_confirmed: bool,
    /// Whether it restores safeguards or gains guarantees that the checks demand, and no further step would gain more.
    pub is_supported: bool,
    pub price: RepairPrice,
}

#[derive(Clone, Debug, Default)]
pub struct RepairPrice {
    /// The price under the design's own load and faults. It has only the guarantees unless the repair is confirmed.
    pub as_written: Price,
    /// The loss of availability under the load and the faults of the failure.
    pub under_faults: Price,
    /// The design's own checks that are refuted only with the changes, such as its goal of availability.
    pub broken: Vec<String>,
    /// The worst first.
    pub harms: Vec<Harm>,
}

impl RepairPrice {
    #[must_use]
    pub const fn is_trade_off(&self) -> bool {
        !self.harms.is_empty() || !self.broken.is_empty()
    }
}

/// Changes under which the replay of the failure no longer refutes its check, although the design stays unsafe.
#[derive(Clone, Debug)]
pub struct PartialRepair {
    pub changes: Vec<Change>,
    pub edits: Vec<Edit>,
    pub hunt: HuntResult,
    pub relies_on_timing: bool,
    /// Whether it restores a safeguard or gains a demanded guarantee. Otherwise it may have only dodged the failure.
    pub gains: bool,
}

impl Repairs {
    #[must_use]
    pub const fn has_advice(&self) -> bool {
        !self.rows.is_empty() || self.redesign.is_some()
    }

    /// Returns the failure of the unchanged design, once the search has repeated it.
    #[must_use]
    pub fn failure(&self) -> Option<&Failure> {
        self.unchanged.found.as_ref().map(|(_, failure)| failure)
    }
}
