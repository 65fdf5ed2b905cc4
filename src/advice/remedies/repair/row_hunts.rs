//! The short hunts of the remedies for hand-written faults.
//!
//! The user has asked about those faults, so a row that fails under others stays, as a trade-off behind the rows that
//! pass. A hunt judges only the checks of data that the run refutes: a paused primary keeps its role even if it is rightly fenced.

use std::sync::Arc;

use serde_json::json;

use partita_check::{Class, Verdict};
use partita_kernel::Arrange;
use partita_scenario::{Document, Registry, Run, Scenario};

use crate::remedies::budget::SearchBudget;
use crate::remedies::change::{Edit, edits};
use crate::remedies::driver::Search;
use crate::remedies::result::Remedies;
use crate::remedies::row::{HuntResult, RowHunt};
use crate::remedies::trial::Original;
use partita_explore::Hunt;

use super::runs::{PlannedRun, RunResult, Wanted};
use super::variant::hunted;

/// The limits of the hunt of one row.
const SHORT_HUNT: SearchBudget = SearchBudget { runs: 50, events: 500_000 };

struct OpenHunt {
    row: usize,
    edits: Vec<Edit>,
    scenario: Arc<Scenario>,
    hunt: Hunt,
}

pub struct RowHunts {
    found: Remedies,
    budget: SearchBudget,
    /// The hunts that have not ended, the next one last.
    open: Vec<OpenHunt>,
}

impl RowHunts {
    /// Continues the search that has `found` remedies for a run, within the same budget.
    pub fn new(
        document: &Document,
        registry: &Registry,
        scenario: &Scenario,
        run: &Run,
        found: Remedies,
        budget: SearchBudget,
    ) -> Self {
        let judged = run.by_expectation();
        let is_violated =
            |place: usize| judged.get(place).and_then(|it| it.verdict()) == Some(Verdict::Refuted(Class::Safety));
        let violated: Vec<_> =
            scenario.expectations_of_data().filter(|(place, _)| is_violated(*place)).map(|it| it.1).collect();
        if violated.is_empty() {
            return Self { found, budget, open: Vec::new() };
        }

        let original = Original::new(document.clone(), registry, scenario);
        let hypothesis = Edit { pointer: "/hypothesis".to_owned(), value: json!({ "always": violated }) };
        let has_remedy = found.remedies.iter().any(|remedy| !remedy.is_trade_off());

        // The rows that rank behind the remedies stay there whatever their hunts find.
        let rows = found.remedies.iter().enumerate().rev().filter(|(_, it)| it.ranks_as_remedy() || !has_remedy);
        let open = rows.filter_map(|(row, remedy)| {
            let mut edits = edits(&remedy.changes);
            edits.extend((violated.len() < judged.len()).then(|| hypothesis.clone()));
            Some(OpenHunt { row, scenario: hunted(&original, &edits)?, edits, hunt: Hunt::default() })
        });
        Self { open: open.collect(), found, budget }
    }
}

impl Search for RowHunts {
    type Run = PlannedRun;
    type Result = RunResult;

    fn make(run: &PlannedRun) -> Option<RunResult> {
        run.make()
    }

    /// Returns the rows with the hunts that have ended.
    fn result(&self) -> Remedies {
        let mut found = self.found.clone();
        if !self.open.is_empty() {
            found.end = self.budget.end_after(self.spent());
        }

        // A pass does not show that a longer timer is safe, so it overtakes nothing.
        let has_failed = |hunt: &Option<RowHunt>| hunt.as_ref().is_some_and(|it| it.result.found.is_some());
        if found.remedies.iter().any(|row| has_failed(&row.hunt)) {
            found.remedies.arrange_by_key(|row| {
                let is_doubtful = row.relies_on_timing || !row.validation.failing_seeds.is_empty();
                (!row.ranks_as_remedy(), is_doubtful || has_failed(&row.hunt))
            });
        }
        found
    }

    fn next_runs(&self) -> Vec<PlannedRun> {
        let next = self.open.last().filter(|_| self.budget.end_after(self.spent()).is_none());
        next.map(|it| PlannedRun::of_seeds(&it.scenario, it.hunt.runs..SHORT_HUNT.runs, Wanted::Verdict))
            .unwrap_or_default()
    }

    fn record(&mut self, result: Option<RunResult>) -> bool {
        let (Some(mut current), Some(result)) = (self.open.pop(), result) else { return false };
        self.found.spent.add_run(result.hunt.events);
        current.hunt.merge(result.hunt);

        let Hunt { runs, events, .. } = current.hunt;
        if !current.hunt.is_decided() && SHORT_HUNT.end_after(SearchBudget { runs, events }).is_none() {
            self.open.push(current);
            return self.budget.end_after(self.spent()).is_none();
        }

        // A pass says nothing if most runs were inconclusive, or if all had the few operations of a script.
        let OpenHunt { row, edits, scenario, hunt } = current;
        if hunt.found.is_some() || !hunt.is_inconclusive() && !scenario.has_only_scripts() {
            self.found.remedies[row].hunt = Some(RowHunt { edits, result: HuntResult::of(0, &hunt) });
        }
        false
    }

    fn spent(&self) -> SearchBudget {
        self.found.spent
    }
}
