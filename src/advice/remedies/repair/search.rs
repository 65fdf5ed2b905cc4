//! The state machine of the repair.
//!
//! It draws the whole failure again from its seed. Each candidate then faces the replays of all known failures, and after them a
//! hunt, whose failure joins the known ones. A refuted candidate is the base of further changes, so a second bug is one more step.

use std::collections::BTreeSet;
use std::ops::Range;
use std::sync::Arc;

use partita_kernel::Arrange;
use partita_scenario::{Document, Registry, Run, Scenario, WholeFailure};

use crate::remedies::avoided::Avoided;
use crate::remedies::budget::{SearchBudget, SearchEnd};
use crate::remedies::change::edits;
use crate::remedies::driver::Search;
use crate::remedies::price::Price;
use crate::remedies::redesign::Redesign;
use crate::remedies::result::{Judge, Remedies};
use crate::remedies::row::{HuntResult, ReplayEvidence, Row, RowHunt};
use partita_explore::Hunt;
use partita_explore::origin::Origin;

use super::agenda::Agenda;
use super::pricing::{price_runs, priced_row};
use super::proposals::{Candidate, REASONED, STRUCTURAL, extensions};
use super::runs::{Lead, PlannedRun, RunResult, Wanted};
use super::variant::{Design, hunted};

/// The least number of seeds of a confirming hunt.
const SEEDS: u64 = 100;

/// If only its hunt speaks for a change, that hunt goes on up to one of these limits.
const LONG_HUNT: SearchBudget = SearchBudget { runs: 1_000, events: 5_000_000 };

/// Once the replays have cost this much, guesses are no longer combined.
const GUESSING: SearchBudget = SearchBudget { runs: 400, events: 3_000_000 };

/// The largest number of trade-offs after which the search still looks for a remedy.
const MOST_TRADE_OFFS: usize = 2;

struct KnownFailure {
    seed: u64,
    whole: WholeFailure,
    lead: Arc<Lead>,
}

/// A candidate under test.
struct Test {
    candidate: Candidate,
    /// Its scenario under the deep search.
    scenario: Arc<Scenario>,
    /// The replays of the known failures, as far as they have started.
    replays: Vec<Arc<Scenario>>,
    hunt: Hunt,
    is_supported: bool,
}

enum Stage {
    /// Runs the unchanged design from the seed of the kept failure on, until it fails.
    Repeat(Hunt),
    Replay(Test),
    Confirm(Test),
    Price(Test, Vec<PlannedRun>, Vec<RunResult>),
    /// Hunts for the failure that a partial repair leaves.
    Remainder(Test),
    Ended(SearchEnd),
}

/// A search for the repair of a design in which a hunt has found a failure.
pub struct RepairSearch {
    design: Design,
    /// The assurance of the unchanged design.
    assurance: i64,
    budget: SearchBudget,
    spent_on_replays: SearchBudget,
    stage: Stage,
    agenda: Agenda,
    failures: Vec<KnownFailure>,
    /// The digests of the failed runs. A guess that leaves one of them as it was is no step towards a repair.
    digests: BTreeSet<u64>,
    /// The best reasoned change, and the first change of timing, that avoid the first failure.
    partial: [Option<Candidate>; 2],
    /// The largest doubt that a candidate may have. None is more doubtful than an earlier row.
    most_doubt: u32,
    /// Whether a hunt proves too little, so that a change also needs a guarantee in its favour.
    needs_support: bool,
    /// The hunt of the unchanged design.
    unchanged: HuntResult,
    found: Remedies,
}

impl RepairSearch {
    /// The default budget, which pays for several long hunts.
    pub const BUDGET: SearchBudget = SearchBudget { runs: 5_000, ..SearchBudget::DEFAULT };

    /// Starts a search. `design` was read from `document`, its hunt failed under `seed`, and `story` is
    /// the run of the kept failure.
    pub fn new(
        document: &Document,
        registry: &Registry,
        design: &Scenario,
        seed: u64,
        story: &Run,
        budget: SearchBudget,
    ) -> Self {
        let redesign = Redesign::against(design, story);
        Self {
            design: Design::new(document, registry, design),
            assurance: 0,
            budget,
            spent_on_replays: SearchBudget::default(),
            stage: Stage::Repeat(Hunt::default()),
            agenda: Agenda::new(Lead::of(design, story)),
            failures: Vec::new(),
            digests: BTreeSet::new(),
            partial: [None, None],
            most_doubt: if redesign.is_some() { REASONED } else { u32::MAX },
            needs_support: false,
            unchanged: HuntResult::of(seed.min(u64::MAX - 1), &Hunt::default()),
            found: Remedies { redesign, has_only_scripts: design.has_only_scripts(), ..Remedies::default() },
        }
    }

    /// Starts a search if a file seems to be a shrunk failure of a hunt, but has no `found_in`. It stands in for its own design.
    pub fn without_design(
        document: &Document,
        registry: &Registry,
        scenario: &Scenario,
        run: &Run,
        budget: SearchBudget,
    ) -> Option<Self> {
        let is_wanted = scenario.looks_hunted_and_shrunk() && Origin::stated_in(document).is_none();

        // The file's own seed keeps its faults in a hunt.
        let search = is_wanted.then(|| Self::new(document, registry, scenario, scenario.seed, run, budget))?;
        Some(Self { most_doubt: REASONED, needs_support: true, ..search })
    }

    pub(crate) fn avoiding(mut self, avoided: &[Avoided]) -> Self {
        self.design.original = self.design.original.avoiding(avoided);
        self
    }

    /// Returns the seeds that every hunt of a candidate has. They include those of all known failures.
    fn needed_seeds(&self) -> Range<u64> {
        let first = self.failures[0].seed;
        let start = if first < LONG_HUNT.runs { 0 } else { first.min(u64::MAX - LONG_HUNT.runs) };
        start..self.failures.iter().map(|failure| failure.seed + 1).fold(start + SEEDS, u64::max)
    }

    /// Returns the seeds that the hunt of a candidate still has to run.
    fn open_seeds(&self, Test { hunt, is_supported, .. }: &Test, is_confirming: bool) -> Range<u64> {
        let Range { start, end } = self.needed_seeds();
        let is_long = is_confirming && !is_supported && hunt.events < LONG_HUNT.events && !hunt.is_inconclusive();
        let end = if is_long { start + LONG_HUNT.runs } else { end };
        if hunt.is_decided() { end..end } else { start + hunt.runs..end }
    }

    /// The seed of the kept failure no longer fails if the design or the code of a kind has changed, and then the next ones follow.
    fn open_seeds_of_design(&self) -> Range<u64> {
        let Range { start, end } = self.unchanged.seeds;
        end..start.saturating_add(if start == end { 1 } else { LONG_HUNT.runs })
    }

    /// Returns the stage after a run; `None` if the current candidate is done with.
    fn after(&mut self, stage: Stage, result: RunResult) -> Option<Stage> {
        match stage {
            Stage::Repeat(hunt) => self.after_repeat(hunt, result),
            Stage::Replay(test) => self.after_replay(test, result),
            Stage::Confirm(test) => self.after_confirmation(test, result),
            Stage::Price(test, runs, mut results) => {
                results.push(result);
                if results.len() < runs.len() {
                    return Some(Stage::Price(test, runs, results));
                }
                let row = priced_row(&self.design, self.row(&test), &results)?;
                self.accept(test, row)
            }
            Stage::Remainder(test) => self.after_remainder(test, result),
            Stage::Ended(_) => Some(stage),
        }
    }

    fn after_repeat(&mut self, mut hunt: Hunt, result: RunResult) -> Option<Stage> {
        hunt.merge(result.hunt.clone());
        self.unchanged = HuntResult::of(self.unchanged.seeds.start, &hunt);
        let Some(failure) = &result.failure else {
            let goes_on =
                !self.open_seeds_of_design().is_empty() && !hunt.is_hopeless() && hunt.events < LONG_HUNT.events;
            return goes_on.then_some(Stage::Repeat(hunt));
        };

        // A design without expectations is judged by the promises of its kinds, which only a drawn scenario lists.
        self.design.demanded =
            failure.on(&self.design.scenario, &self.design.original.registry).ok()?.demanded_guarantees();
        let variant = self.design.variant(Vec::new())?;
        self.assurance = variant.assurance;
        self.remember(Candidate { variant, doubt: REASONED, steps: 0, relies_on_timing: false }, result);
        None
    }

    /// Adds the failure of a hunt to the known ones.
    fn remember(&mut self, refuted: Candidate, result: RunResult) {
        let (Some((seed, _)), Some(whole), Some(lead)) = (result.hunt.found, result.failure, result.lead) else {
            return;
        };
        self.digests.insert(result.digest);
        self.agenda.add_base(refuted, Arc::clone(&lead));
        self.failures.push(KnownFailure { seed, whole, lead });
    }

    /// Only a refutation rejects a candidate. The right repair often refuses the very operations that showed the failure.
    fn after_replay(&mut self, test: Test, result: RunResult) -> Option<Stage> {
        self.spent_on_replays.add_run(result.hunt.events);
        if test.replays.len() == 1 {
            self.found.tried += 1;
            if !result.refuted.contains(&self.unchanged.found.as_ref()?.1.name()) {
                self.note_partial(&test.candidate);
            }
        }

        if test.candidate.relies_on_timing {
            return None;
        }
        if result.hunt.found.is_none() {
            return self.next_test(test);
        }

        if self.digests.insert(result.digest) || test.candidate.doubt == REASONED {
            let lead = result.lead.unwrap_or_else(|| Arc::clone(&self.failures[test.replays.len() - 1].lead));
            self.agenda.add_base(test.candidate, lead);
        }
        None
    }

    fn note_partial(&mut self, candidate: &Candidate) {
        let best = &mut self.partial[usize::from(candidate.relies_on_timing)];
        let is_better = best.as_ref().is_none_or(|best| candidate.variant.assurance > best.variant.assurance);
        if is_better && candidate.doubt == REASONED {
            *best = Some(candidate.clone());
        }
    }

    /// Returns the next replay of a candidate, or its hunt if it has passed them all.
    fn next_test(&mut self, mut test: Test) -> Option<Stage> {
        if let Some(failure) = self.failures.get(test.replays.len()) {
            test.replays.push(Arc::new(failure.whole.on(&test.scenario, &self.design.original.registry).ok()?));
            return Some(Stage::Replay(test));
        }
        if let Some(part) = self.agenda.smaller_than(&self.design, &test.candidate) {
            return self.next_test(self.test_of(part)?);
        }

        // With one of two safeguards restored, the other bug may just be rarer.
        let assurance = test.candidate.variant.assurance;
        test.is_supported = assurance > self.assurance
            && extensions(&self.design, &test.candidate, &[]).iter().all(|it| it.variant.assurance <= assurance);
        if self.needs_support && !test.is_supported {
            self.agenda.add_base(test.candidate, Arc::clone(&self.failures[0].lead));
            return None;
        }
        Some(Stage::Confirm(test))
    }

    fn after_confirmation(&mut self, mut test: Test, result: RunResult) -> Option<Stage> {
        test.hunt.merge(result.hunt.clone());
        if test.hunt.found.is_some() {
            self.remember(test.candidate, result);
            return None;
        }
        if !self.open_seeds(&test, true).is_empty() {
            return Some(Stage::Confirm(test));
        }

        // If the hunt cannot test the change that a guarantee backs, any change that it passes is likely to be a dodge.
        if test.hunt.is_inconclusive() {
            let row = test.is_supported.then(|| self.row(&test));
            self.found.remedies.push(row?);
            return Some(Stage::Ended(SearchEnd::Found));
        }
        let runs =
            price_runs(&self.design, &test.scenario, &test.candidate.variant.changes, &self.failures[0].whole)?;
        Some(Stage::Price(test, runs, Vec::new()))
    }

    fn accept(&mut self, test: Test, row: Row) -> Option<Stage> {
        let is_remedy = !row.is_trade_off();
        self.found.remedies.push(row);
        self.most_doubt = self.most_doubt.min(test.candidate.doubt);

        // A further change may win the promise back, as deduplication does for a message that is now delivered again.
        if test.candidate.variant.gives_up_promise() {
            self.agenda.add_base(test.candidate, Arc::clone(&self.failures[0].lead));
        }
        is_remedy.then_some(Stage::Ended(SearchEnd::Found))
    }

    fn after_remainder(&mut self, mut test: Test, result: RunResult) -> Option<Stage> {
        test.hunt.merge(result.hunt);
        if !self.open_seeds(&test, false).is_empty() {
            return Some(Stage::Remainder(test));
        }

        if test.candidate.relies_on_timing || test.hunt.found.is_some() {
            test.is_supported = test.candidate.variant.assurance > self.assurance;
            self.found.closest.push(Row { is_insufficient: true, ..self.row(&test) });
        }
        None
    }

    /// Returns the first stage of the next candidate, or else the end.
    fn next_candidate(&mut self) -> Stage {
        let most_doubt = self.most_doubt;
        let may_guess = GUESSING.end_after(self.spent_on_replays).is_none();
        let is_wanted = |doubt, steps| {
            doubt <= most_doubt && (may_guess || doubt == REASONED || (doubt, steps) == (STRUCTURAL, 1))
        };

        while self.found.remedies.len() <= MOST_TRADE_OFFS
            && let Some(candidate) = self.agenda.next(&self.design, is_wanted)
        {
            if self.could_improve(&candidate)
                && let Some(stage) = self.test_of(candidate).and_then(|test| self.next_test(test))
            {
                return stage;
            }
        }

        if !self.found.remedies.is_empty() {
            return Stage::Ended(SearchEnd::Found);
        }
        let partial = self.partial.iter_mut().find_map(Option::take);
        partial.and_then(|it| self.test_of(it)).map_or(Stage::Ended(SearchEnd::Complete), Stage::Remainder)
    }

    /// Whether a candidate could be better than the rows so far. One that includes a row has to give up less.
    fn could_improve(&self, Candidate { variant, relies_on_timing, .. }: &Candidate) -> bool {
        if *relies_on_timing {
            return self.found.remedies.is_empty() && self.partial[1].is_none();
        }
        self.found.remedies.iter().all(|row| {
            let includes_row = row.changes.iter().all(|old| variant.changes.iter().any(|new| old.is_like(new)));
            !variant.gives_up_promise() && (!includes_row || variant.lost.len() < row.price.guarantees.len())
        })
    }

    fn test_of(&self, candidate: Candidate) -> Option<Test> {
        let scenario = hunted(&self.design.original, &edits(&candidate.variant.changes))?;
        Some(Test { candidate, scenario, replays: Vec::new(), hunt: Hunt::default(), is_supported: false })
    }

    /// Returns the row of a candidate whose figures have not been measured.
    fn row(&self, test: &Test) -> Row {
        let variant = &test.candidate.variant;
        let result = HuntResult::of(self.needed_seeds().start, &test.hunt);
        Row {
            relies_on_timing: test.candidate.relies_on_timing,
            price: Price { guarantees: variant.lost.clone(), ..Price::default() },
            replays: Some(ReplayEvidence {
                scenarios: test.replays.clone(),
                is_supported: test.is_supported,
                is_for_liveness: self.failures.iter().all(|failure| failure.lead.is_of_liveness),
                price: Price::default(),
            }),
            hunt: Some(RowHunt { edits: edits(&variant.changes), result }),
            ..Row::of(variant.changes.clone())
        }
    }
}

impl Search for RepairSearch {
    type Run = PlannedRun;
    type Result = RunResult;

    fn make(run: &PlannedRun) -> Option<RunResult> {
        run.make()
    }

    fn result(&self) -> Remedies {
        let mut found = Remedies {
            judge: Judge::Hunt(self.unchanged.clone()),
            seeds: self.unchanged.seeds.clone(),
            failing: self.unchanged.found.is_some().into(),
            end: self.budget.end_after(self.found.spent),
            ..self.found.clone()
        };
        match &self.stage {
            Stage::Ended(end) => found.end = Some(*end),
            Stage::Confirm(test) | Stage::Price(test, ..) if test.hunt.runs > 0 => {
                found.remedies.push(self.row(test))
            }
            _ => {}
        }

        found.remedies.arrange_by_key(|row| (!row.is_confirmed, row.is_trade_off()));
        if found.end != Some(SearchEnd::Complete) || !found.remedies.is_empty() {
            found.redesign = None;
        }
        found
    }

    fn next_runs(&self) -> Vec<PlannedRun> {
        match &self.stage {
            _ if self.budget.end_after(self.found.spent).is_some() => Vec::new(),
            Stage::Repeat(_) => {
                PlannedRun::of_seeds(&self.design.scenario, self.open_seeds_of_design(), Wanted::Failure)
            }
            Stage::Replay(test) => {
                let wanted = if test.candidate.doubt == REASONED { Wanted::Causes } else { Wanted::Verdict };
                Vec::from_iter(test.replays.last().map(|it| PlannedRun {
                    scenario: Arc::clone(it),
                    seed: it.seed,
                    wanted,
                }))
            }
            Stage::Confirm(test) => {
                PlannedRun::of_seeds(&test.scenario, self.open_seeds(test, true), Wanted::Failure)
            }
            Stage::Price(_, runs, results) => runs[results.len()..].to_vec(),
            Stage::Remainder(test) => {
                PlannedRun::of_seeds(&test.scenario, self.open_seeds(test, false), Wanted::Verdict)
            }
            Stage::Ended(_) => Vec::new(),
        }
    }

    fn record(&mut self, result: Option<RunResult>) -> bool {
        self.found.spent.add_run(result.as_ref().map_or(0, |result| result.hunt.events));
        let stage = std::mem::replace(&mut self.stage, Stage::Ended(SearchEnd::Complete));
        let purpose = std::mem::discriminant(&stage);

        let next = result.and_then(|result| self.after(stage, result));
        let goes_on = next.as_ref().map(std::mem::discriminant) == Some(purpose);
        self.stage = next.unwrap_or_else(|| self.next_candidate());
        goes_on && self.budget.end_after(self.found.spent).is_none()
    }

    fn spent(&self) -> SearchBudget {
        self.found.spent
    }
}
