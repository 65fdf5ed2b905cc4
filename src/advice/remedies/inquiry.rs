//! The choice of the search for a refuted file. A change is judged by the search that has found the failure.
//!
//! A shrunk file without `found_in` has only a few operations. The right repair often refuses them, which makes the
//! run inconclusive, while a wrong change may pass by luck. So such a file gets the search that prefers guarantees.

use partita_scenario::{Document, Registry, Run, Scenario};

use crate::weaknesses::{Mechanism, WeaknessId};
use partita_explore::Pool;
use partita_explore::needed_faults::NeededFaults;
use partita_explore::origin::{FoundBy, Origin};

use super::avoided::Avoided;
use super::budget::SearchBudget;
use super::design::{DesignRepair, RepairProgress};
use super::driver::Search;
use super::repair::{RepairSearch, RowHunts, leading_proposals};
use super::result::Remedies;
use super::search::RemedySearch;
use super::trial::FailingFile;

/// The default budget for a file with real programs. Their runs are slow, and their bugs are usually in code, which no change reaches.
const RUNS_WITH_PROGRAMS: u64 = 100;

/// The design in which a kept failure was found.
pub struct FollowedDesign {
    pub origin: Origin,
    pub document: Document,
    pub scenario: Scenario,
}

/// The program that waits for a search.
pub trait Inquirer {
    /// Runs a scenario with its causes, and finds the faults that its refuted checks need.
    fn examine(&self, scenario: &Scenario, seed: u64) -> Option<(Run, Vec<NeededFaults>)>;

    /// Shows the share of the budget that is spent.
    fn show_progress(&self, share: f64, runs: u64);

    /// Whether it has to approve each run, because it cannot catch a panic.
    fn approves_runs(&self) -> bool {
        false
    }

    /// Takes the result so far, and returns whether the next run may be made.
    fn approve(&self, _share: f64, _found: &Remedies, _is_of_design: bool) -> bool {
        true
    }
}

pub struct Inquiry<'a> {
    pub registry: &'a Registry,
    pub pool: &'a Pool<'a>,
    pub inquirer: &'a dyn Inquirer,
    /// The budget of runs, if it is not the default of the chosen search.
    pub runs: Option<u64>,
    pub events: u64,
    pub avoided: &'a [Avoided],
}

pub struct Advice<'a> {
    pub found: Remedies,
    /// Whether the rows change the design, and not the given file.
    pub is_of_design: bool,
    /// The run of the design, if the search was for remedies against its own faults.
    pub rerun: Option<FailingFile<'a>>,
}

impl Inquiry<'_> {
    pub fn advice<'a>(&self, file: &FailingFile<'_>, design: Option<&'a FollowedDesign>) -> Advice<'a> {
        let programs = file.scenario.programs();
        let default_runs = (!programs.is_empty()).then_some(RUNS_WITH_PROGRAMS);
        let inquiry = Inquiry { runs: self.runs.or(default_runs), ..*self };

        let of_design = design.and_then(|design| inquiry.of_design(file, design));
        let mut advice =
            of_design.unwrap_or_else(|| Advice { found: inquiry.of_file(file), is_of_design: false, rerun: None });
        advice.found.programs = programs;
        advice
    }

    /// Returns `None` if the design does not have the failure.
    fn of_design<'a>(&self, file: &FailingFile<'_>, design: &'a FollowedDesign) -> Option<Advice<'a>> {
        let FollowedDesign { origin, document, scenario } = design;
        let budget = self.budget(RepairSearch::BUDGET);
        let mut rerun = None;

        let found = match &origin.search {
            FoundBy::Hunt => {
                let search = RepairSearch::new(document, self.registry, scenario, origin.seed, &file.run, budget);
                self.finish(search.avoiding(self.avoided), budget, true)
            }
            FoundBy::Run => {
                let (run, needed) = self.inquirer.examine(scenario, origin.seed)?;
                run.verdict.class()?;
                self.under_own_faults(rerun.insert(FailingFile { document, scenario, run, needed }), true)
            }
            FoundBy::Weaknesses { finding } => {
                // Only a shorter timer makes a transition cheaper, and none removes it.
                let id = WeaknessId::parse(finding).filter(|id| id.mechanism != Mechanism::Transition)?;
                let watch = |progress: RepairProgress<'_>| {
                    self.inquirer.show_progress(budget.share_of(progress.spent), progress.spent.runs)
                };
                let repair = DesignRepair {
                    document,
                    registry: self.registry,
                    scenario,
                    seed: origin.seed,
                    pool: self.pool,
                    watch: &watch,
                    avoided: self.avoided,
                };
                partita_explore::quietly(|| repair.of_finding(&id, file, budget))?
            }
        };
        Some(Advice { found, is_of_design: true, rerun })
    }

    fn of_file(&self, file: &FailingFile<'_>) -> Remedies {
        let budget = self.budget(RepairSearch::BUDGET);
        if let Some(search) =
            RepairSearch::without_design(file.document, self.registry, file.scenario, &file.run, budget)
        {
            let found = self.finish(search.avoiding(self.avoided), budget, false);
            if !found.remedies.is_empty() || found.redesign.is_some() {
                return found;
            }
        }
        self.under_own_faults(file, false)
    }

    fn under_own_faults(&self, file: &FailingFile<'_>, is_of_design: bool) -> Remedies {
        let FailingFile { document, scenario, run, needed } = file;
        let budget = self.budget(SearchBudget::DEFAULT);

        let search = RemedySearch::new(document, self.registry, scenario, run, budget, self.avoided)
            .with_needed_faults(run, needed)
            .starting_with(leading_proposals(file, self.registry, self.pool));
        let found = self.finish(search, budget, is_of_design);
        self.finish(RowHunts::new(document, self.registry, scenario, run, found, budget), budget, is_of_design)
    }

    fn budget(&self, default: SearchBudget) -> SearchBudget {
        SearchBudget { runs: self.runs.unwrap_or(default.runs), events: self.events }
    }

    fn finish<S: Search>(&self, mut search: S, budget: SearchBudget, is_of_design: bool) -> Remedies {
        if !self.inquirer.approves_runs() {
            search.run(self.pool, &|spent| self.inquirer.show_progress(budget.share_of(spent), spent.runs));
            return search.result();
        }

        while let Some(run) = search.next_runs().first() {
            let may_run = self.inquirer.approve(budget.share_of(search.spent()), &search.result(), is_of_design);
            search.record(if may_run { S::make(run) } else { None });
        }
        search.result()
    }
}
