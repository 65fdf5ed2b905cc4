//! The state of a search: it proposes scenarios, runs them, and keeps those that are smaller and fail in the same way.

use std::collections::{BTreeMap, BTreeSet};
use std::ops::ControlFlow::{self, Break, Continue};
use std::rc::Rc;
use std::sync::atomic::{AtomicBool, Ordering};

use serde_json::Value;

use partita_check::finding::Limit;
use partita_check::{Class, Phase, Verdict};
use partita_kernel::stable_hash;
use partita_scenario::settings::{IndexedSetting, Outline, WholeNumber};
use partita_scenario::{CauseSignature, Document, Needs, Run, RunError, RunOptions, Scenario};

use super::super::row::Failure;
use super::edit::{faults, is_of_message, size, with, with_scripts, without};
use super::lineage::Lineage;
use super::measure::ScenarioSize;
use super::preserved::Preserved;
use super::rough::RoughRuns;
use super::task::{ShrinkError, Shrinking, Size};

/// Runs with at most this many events keep their trace. That costs little, and the next step may need it.
const TRACED: u64 = 200_000;

/// The number of other seeds tried per removed part, early and late in the search, and the maximum per candidate.
const SEEDS_AT_FIRST: u64 = 4;
const SEEDS_LATER: u64 = 16;
const MOST_SEEDS: u64 = 32;

/// The state of a shrinking search: the best scenario so far, the failure to preserve, and the budget.
pub(super) struct Shrinker<'a> {
    settings: Shrinking<'a>,
    outline: Outline,
    /// The flag that cancels a run in progress.
    cancelled: Option<&'static AtomicBool>,
    target: Failure,
    /// The largest cause of the original failure, if its causes are known.
    cause: Option<CauseSignature>,
    /// The phase and limit of the expectation that the original fails. `None` if the judge reports another failure.
    clause: Option<(Phase, Option<Limit>)>,
    pub(super) preserved: Preserved,
    /// The resolved original, without the settings that have been reset. Its clients are not scripted. A script fixes
    /// the session of each operation, so under other settings scripted operations would queue where the original's do
    /// not.
    original: Value,
    /// The pointers to the settings that the original needs in order to fail in the same way.
    needed: BTreeSet<String>,
    /// The settings that repair the original, as pointers and values. Each must repair every smaller scenario too.
    repairs: Vec<(String, Value)>,
    /// Whether the original fails only with its faults, so that a smaller scenario must not fail without them.
    needs_faults: bool,
    accepts_any_anomaly: bool,
    pub(super) runs: u64,
    /// The cost of the candidates of real processes so far.
    system_calls: u64,
    /// The run count at which the current pass has to end.
    last: u64,
    /// The number of other seeds tried per removed part.
    seeds: u64,
    /// The smallest scenario so far that fails in the same way.
    pub(super) best: Value,
    measure: ScenarioSize,
    size: Size,
    /// The run of the best scenario.
    pub(super) run: Run,
    lineage: Option<Rc<Lineage>>,
    /// The hashes of rejected scenarios, so that they are not run again.
    refused: BTreeSet<u64>,
    /// Present while the candidates are rough runs of real processes.
    pub(super) rough: Option<RoughRuns>,
}

/// Returns the signature of the largest cause of the check that decides the verdict.
fn largest_cause(run: &Run) -> Option<CauseSignature> {
    Failure::deciding(run.verdict, &run.checks)?.signature()
}

/// Returns the phase and the limit of the expectation that refutes a run.
fn refuted_clause(run: &Run) -> Option<(Phase, Option<Limit>)> {
    let check = Failure::deciding(run.verdict, &run.checks).filter(|_| run.verdict.class().is_some())?;
    Some((check.phase, check.finding.limit))
}

impl<'a> Shrinker<'a> {
    /// Starts a search from a scenario whose run fails with `target`.
    pub(super) fn new(
        settings: Shrinking<'a>,
        scenario: &Scenario,
        target: Failure,
        preserved: Preserved,
        (best, run): (Value, Run),
    ) -> Self {
        let outline = scenario.file_outline().clone();
        let measure = ScenarioSize::of(&IndexedSetting::of(&best, &outline));
        let size = size(&best);
        let clause = refuted_clause(&run).filter(|_| Failure::of_run(&run).as_ref() == Some(&target));
        let (lineage, refused, last) = (None, BTreeSet::new(), settings.budget);
        Self {
            settings,
            outline,
            cancelled: scenario.cancelled(),
            target,
            cause: largest_cause(&run),
            clause,
            preserved,
            original: run.resolved.clone(),
            needed: BTreeSet::new(),
            repairs: Vec::new(),
            needs_faults: false,
            accepts_any_anomaly: false,
            runs: 0,
            system_calls: 0,
            last,
            seeds: SEEDS_AT_FIRST,
            best,
            measure,
            size,
            run,
            lineage,
            refused,
            rough: None,
        }
    }

    /// Returns the index of the best scenario's settings.
    pub(super) fn index(&self) -> IndexedSetting<'_> {
        self.index_of(&self.best)
    }

    pub(super) fn index_of<'s>(&'s self, scenario: &'s Value) -> IndexedSetting<'s> {
        IndexedSetting::of(scenario, &self.outline)
    }

    pub(super) const fn target(&self) -> &Failure {
        &self.target
    }

    /// Whether the failure is a bad figure, such as a share of the requests, and not one wrong answer. A few operations can give a bad
    /// figure for reasons of their own, such as a cold cache.
    pub(super) fn is_of_figure(&self) -> bool {
        matches!(self.run.verdict, Verdict::Refuted(Class::Availability | Class::Latency))
    }

    /// Finds out whether the best scenario needs its faults. If so, every smaller one has to need them too.
    pub(super) fn insist_on_faults(&mut self) -> ControlFlow<()> {
        if self.is_over() {
            return Break(());
        }
        self.needs_faults = !self.fails_without_faults(&self.best.clone());
        Continue(())
    }

    /// Whether a failing scenario also fails without its faults. Single-message faults are kept, because they stand
    /// in for the network's randomness.
    fn fails_without_faults(&mut self, scenario: &Value) -> bool {
        let messages = faults(scenario).filter(|fault| is_of_message(fault)).cloned().collect();
        let healthy = with(scenario, "/faults", messages);
        size(scenario).faults == 0 || self.play(&healthy, false).is_ok_and(|run| self.has_target(&run))
    }

    /// Returns the original scenario with the expectations and settings that remain.
    pub(super) fn original(&self) -> Value {
        with(&self.original, "/hypothesis", self.best["hypothesis"].clone())
    }

    /// Runs the original with another value of a setting, and returns whether that repairs it. If so, it has to repair every smaller
    /// scenario too.
    pub(super) fn try_repair(&mut self, pointer: &str, value: Value) -> ControlFlow<(), bool> {
        let repair = (pointer.to_owned(), value);
        let is_repair = self.is_repaired(&self.original(), &repair)?;
        self.repairs.extend(is_repair.then_some(repair));
        Continue(is_repair)
    }

    /// Whether a scenario runs without being refuted once a setting is changed to the given value.
    fn is_repaired(&mut self, scenario: &Value, (pointer, value): &(String, Value)) -> ControlFlow<(), bool> {
        if self.is_over() {
            return Break(());
        }
        let failure =
            self.play(&with(scenario, pointer, value.clone()), false).map(|run| (self.settings.judge)(&run));
        Continue(failure.is_ok_and(|failure| failure.is_none_or(|it| it.class == Verdict::Inconclusive.name())))
    }

    /// Resets a setting to its default if both the best scenario and the original still fail in the same way. Returns
    /// whether it did.
    pub(super) fn reset(&mut self, pointer: &str) -> ControlFlow<(), bool> {
        if self.best.pointer(pointer).is_none() || self.needed.contains(pointer) {
            return Continue(false);
        }
        let candidate = without(&self.best, pointer);
        let Some(run) = self.failing_run(&candidate)? else { return Continue(false) };
        if self.is_over() {
            return Break(());
        }
        let original = without(&self.original(), pointer);
        let is_irrelevant = self.play(&original, false).is_ok_and(|run| self.is_alike(&run));
        if is_irrelevant {
            self.original = original;
            self.adopt_if_smaller(candidate, run);
        } else {
            self.needed.insert(pointer.to_owned());
        }
        Continue(is_irrelevant)
    }

    /// Returns a scenario with its defaults filled in; `None` if it is invalid.
    pub(super) fn resolved(&self, scenario: &Value) -> Option<Value> {
        Scenario::read(&Document::without_text(scenario), self.settings.registry).ok().map(|read| read.resolved)
    }

    /// The workers of the best scenario, each with its queue.
    pub(super) fn workers(&self) -> BTreeMap<String, String> {
        let document = Document::without_text(&with_scripts(&self.best, []));
        let Ok(scenario) = Scenario::read(&document, self.settings.registry) else { return BTreeMap::new() };
        scenario
            .services()
            .filter_map(|(name, kind)| Some((name.to_owned(), kind.declaration().takes_from()?.to_owned())))
            .collect()
    }

    pub(super) const fn size(&self) -> Size {
        self.size
    }

    /// Whether the time, the total budget or the budget of the current pass is spent.
    pub(super) fn is_over(&self) -> bool {
        self.runs >= self.last || self.is_exhausted()
    }

    /// Whether the budget or the time of the whole search is spent.
    pub(super) fn is_exhausted(&self) -> bool {
        let is_cancelled = || self.cancelled.is_some_and(|flag| flag.load(Ordering::Relaxed));
        self.runs >= self.settings.budget
            || self.system_calls >= self.settings.most_system_calls
            || is_cancelled()
            || (self.settings.is_over)()
    }

    /// Runs a pass with at most `1 / one_in` of the budget. Returns `None` if that was not enough.
    pub(super) fn within<T>(
        &mut self,
        one_in: u64,
        pass: impl FnOnce(&mut Self) -> ControlFlow<(), T>,
    ) -> ControlFlow<(), Option<T>> {
        let share = (self.settings.budget / one_in).max(1);
        let last = self.last;
        self.last = last.min(self.runs.saturating_add(share));
        let outcome = pass(self);
        self.last = last;
        match outcome {
            Continue(outcome) => Continue(Some(outcome)),
            Break(()) if self.is_over() => Break(()),
            Break(()) => Continue(None),
        }
    }

    /// Applies a change to the best scenario, and keeps the result if it is smaller and fails in the same way.
    /// Returns whether it was kept. Once the budget is spent, `change` is not called.
    pub(super) fn keep(&mut self, change: impl Fn(&Value) -> Value) -> ControlFlow<(), bool> {
        self.ask(&change)
    }

    /// Tries each choice with [`Self::keep`] until one is kept, and returns whether any was.
    pub(super) fn keep_first<C>(
        &mut self,
        choices: impl IntoIterator<Item = C>,
        change: impl Fn(&Value, &C) -> Value,
    ) -> ControlFlow<(), bool> {
        for choice in choices {
            if self.keep(|best| change(best, &choice))? {
                return Continue(true);
            }
        }
        Continue(false)
    }

    /// Like [`Self::keep`], but not generic, so that a pass can take it as a function pointer.
    pub(super) fn ask(&mut self, change: &dyn Fn(&Value) -> Value) -> ControlFlow<(), bool> {
        if self.is_over() {
            return Break(());
        }
        let candidate = change(&self.best);
        if ScenarioSize::of(&self.index_of(&candidate)) >= self.measure {
            Continue(false)
        } else {
            self.fails(candidate)
        }
    }

    /// Like [`Self::ask`], for a change that removes operations. It first tries to keep single-message faults on the
    /// same messages.
    pub(super) fn ask_without_operations(&mut self, change: &dyn Fn(&Value) -> Value) -> ControlFlow<(), bool> {
        if self.size.messages > 0 {
            let lineage = self.lineage()?;
            if self.ask(&|best| lineage.renumbered(change(best)))? {
                return Continue(true);
            }
        }
        self.ask(change)
    }

    /// Like [`Self::ask`], but tries the following seeds. Removing a part shifts the random draws, so a smaller
    /// scenario may fail only under another seed. The more parts are removed, the more seeds are tried.
    pub(super) fn ask_under_other_seeds(&mut self, change: &dyn Fn(&Value) -> Value) -> ControlFlow<(), bool> {
        if self.is_over() {
            return Break(());
        }
        let changed = change(&self.best);
        let gone = self.size.parts().saturating_sub(size(&changed).parts()) as u64;
        let first = changed["seed"].as_count().unwrap_or_default();
        for other in 1..=(self.seeds * gone).clamp(self.seeds, MOST_SEEDS) {
            let seed = first.wrapping_add(other);
            if self.ask(&|_| with(&changed, "/seed", Value::from(seed)))? {
                return Continue(true);
            }
        }
        Continue(false)
    }

    /// Tries more seeds from now on, which is affordable because small scenarios run fast.
    pub(super) const fn try_harder(&mut self) {
        self.seeds = SEEDS_LATER;
    }

    /// Whether the history or the event count of the best scenario changes under another seed.
    pub(super) fn hangs_on_its_seed(&mut self) -> ControlFlow<(), bool> {
        if self.is_over() {
            return Break(());
        }
        let seed = self.best["seed"].as_count().unwrap_or_default().wrapping_add(1);
        let other = with(&self.best, "/seed", Value::from(seed));
        let seen = |run: &Run| (run.history().clone(), run.events);
        Continue(self.play(&other, false).is_ok_and(|run| seen(&run) != seen(&self.run)))
    }

    /// Returns the history indexes of the operations that the deciding check names.
    pub(super) fn named(&self) -> Vec<usize> {
        let check = Failure::deciding(self.run.verdict, &self.run.checks);
        let places = check.map(|check| check.operations.as_slice()).unwrap_or_default();
        places.iter().copied().filter(|&place| place < self.run.history().operations.len()).collect()
    }

    /// Whether a candidate fails in the same way; an invalid one does not. The candidate may be larger than the best
    /// scenario, and replaces it only if it is smaller.
    pub(super) fn fails(&mut self, candidate: Value) -> ControlFlow<(), bool> {
        let Some(run) = self.failing_run(&candidate)? else { return Continue(false) };
        self.adopt_if_smaller(candidate, run);
        Continue(true)
    }

    /// Returns the run of a scenario if it fails in the same way, and depends on the same faults and bug as the
    /// original.
    fn failing_run(&mut self, candidate: &Value) -> ControlFlow<(), Option<Run>> {
        if self.is_over() {
            return Break(());
        }
        let hash = stable_hash(&(candidate, self.rough.as_ref().map(|rough| rough.aims_at_first_points)));
        if self.refused.contains(&hash) || !self.preserved.admits(candidate, &self.outline) {
            return Continue(None);
        }
        let run = self.try_candidate(candidate);
        let mut is_accepted = run.is_some() && !(self.needs_faults && self.fails_without_faults(candidate));
        for repair in self.repairs.clone() {
            is_accepted = is_accepted && self.is_repaired(candidate, &repair)?;
        }
        if !is_accepted {
            self.refused.insert(hash);
        }
        Continue(run.filter(|_| is_accepted))
    }

    /// Runs a smaller candidate without its trace and its causes, outside the budget of runs. Returns its events, and whether it fails
    /// by the same check.
    pub(super) fn glance(&self, candidate: &Value) -> ControlFlow<(), (u64, bool)> {
        if self.is_over() {
            return Break(());
        }
        let is_wanted = ScenarioSize::of(&self.index_of(candidate)) < self.measure
            && self.preserved.admits(candidate, &self.outline);
        let scenario = is_wanted.then(|| self.read(candidate).ok()).flatten();
        let needs = Needs { only_checks: Some(&[self.target.check.as_str()]), ..Needs::FIGURES };
        let run = scenario.and_then(|scenario| scenario.run_with(scenario.seed, needs).ok());
        Continue(run.map_or((0, false), |run| (run.events + run.facts.epilogue_events, self.has_target(&run))))
    }

    /// Gives the best scenario this `settle`, unless it is null or the failure then changes.
    pub(super) fn lengthen_settle(&mut self, settle: Value) {
        if settle.is_null() {
            return;
        }
        let mut longer = self.best.clone();
        longer["settle"] = settle;
        if let Some(run) = self.play(&longer, true).ok().filter(|run| self.is_alike(run)) {
            self.best = longer;
            self.set_run(run);
        }
    }

    /// From now on accepts any violation of the same check, whatever its anomaly and its cause.
    pub(super) fn accept_any_anomaly(&mut self) {
        self.accepts_any_anomaly = true;
        self.refused.clear();
    }

    pub(super) const fn budget(&self) -> u64 {
        self.settings.budget
    }

    /// Returns the run of a candidate if it fails in the same way. Most do not, which often shows without an epilogue.
    fn try_candidate(&mut self, candidate: &Value) -> Option<Run> {
        let scenario = self.read(candidate).ok()?;
        self.count_run();

        let full = Needs::of_full_run(self.run.events <= TRACED);
        let target = [self.target.check.as_str()];
        let only_checks = matches!(self.run.verdict, Verdict::Refuted(_)).then_some(target.as_slice());
        let run = scenario.run_with(scenario.seed, Needs { only_checks, ..full }).ok()?;
        self.system_calls += run.processes.system_calls;
        if !self.is_alike(&run) {
            return None;
        }
        if !run.facts.has_skipped_epilogue {
            return Some(run);
        }

        // The epilogue may find a failure that takes precedence.
        scenario.run_with(scenario.seed, full).ok().filter(|run| self.is_alike(run))
    }

    fn adopt_if_smaller(&mut self, mut candidate: Value, run: Run) {
        if self.rough.is_some() {
            RoughRuns::write_starts(&mut candidate, &run);
        }
        let measure = ScenarioSize::of(&self.index_of(&candidate));
        if measure < self.measure {
            (self.measure, self.size) = (measure, size(&candidate));
            let earlier = std::mem::replace(&mut self.best, candidate);
            self.rough.iter_mut().for_each(|rough| rough.earlier.push(earlier.clone()));
            self.lineage = None;
            self.set_run(run);
        }
    }

    /// Runs a pass with rough runs, and keeps the smallest result that fails in an ordinary run too. That run has a trace.
    pub(super) fn with_rough_runs(
        &mut self,
        rough: RoughRuns,
        pass: impl FnOnce(&mut Self) -> ControlFlow<()>,
    ) -> ControlFlow<()> {
        let original = (self.best.clone(), self.run.clone());
        self.rough = Some(rough);
        let flow = pass(self);

        let mut candidates = self.rough.take().map(|rough| rough.earlier).unwrap_or_default();
        candidates.push(self.best.clone());
        let confirmed = candidates.into_iter().skip(1).rev().find_map(|candidate| {
            let run = self.play(&candidate, true).ok().filter(|run| self.is_alike(run))?;
            Some((candidate, run))
        });

        let (best, run) = confirmed.unwrap_or(original);
        self.measure = ScenarioSize::of(&self.index_of(&best));
        self.size = size(&best);
        self.best = best;
        self.lineage = None;
        self.set_run(run);
        flow
    }

    fn set_run(&mut self, run: Run) {
        if self.run.records.has_dropped_requests {
            self.cause = largest_cause(&run);
        }
        self.run = run;
    }

    /// Whether a run fails as the original does: by the same expectation, and for the same largest cause.
    pub(super) fn is_alike(&self, run: &Run) -> bool {
        // The cause of a run that is too large to record its requests shows only in a smaller one.
        let accepts_any_cause = self.accepts_any_anomaly || self.run.records.has_dropped_requests;
        self.has_target(run)
            && (self.clause.is_none() || refuted_clause(run) == self.clause)
            && (accepts_any_cause || largest_cause(run) == self.cause)
    }

    /// Whether a run fails by the same check, on the same service, with the same class and kind of anomaly. If only
    /// one service is still called, the failure omits its name, so the name is taken from the check.
    fn has_target(&self, run: &Run) -> bool {
        let Some(mut failure) = (self.settings.judge)(run) else { return false };
        if failure.service.is_none() && self.target.service.is_some() {
            let check = Failure::deciding(run.verdict, &run.checks);
            failure.service = check.and_then(|check| check.service.clone());
        }
        if self.accepts_any_anomaly {
            failure.anomaly.clone_from(&self.target.anomaly);
        }
        failure.is_like(&self.target)
    }

    /// Returns the run of the best scenario, running it again if it has no trace.
    pub(super) fn traced(&mut self) -> ControlFlow<(), &Run> {
        if !self.run.trace.is_keeping() {
            if self.is_over() {
                return Break(());
            }
            let best = self.best.clone();
            let Ok(run) = self.play(&best, true) else { return Break(()) };
            self.set_run(run);
        }
        Continue(&self.run)
    }

    /// Runs the best scenario once more, with a trace. It must fail in the same way, with the same digest as before.
    /// If the run is cancelled, the earlier run is kept.
    pub(super) fn replay(&mut self) -> Result<(), ShrinkError> {
        let best = self.best.clone();
        let run = match self.play(&best, true) {
            Err(ShrinkError::Run(RunError::Cancelled)) => return Ok(()),
            run => run?,
        };
        let is_same = self.runs == 1 || run.digest().value() == self.run.digest().value();
        if !is_same || !self.is_alike(&run) {
            return Err(ShrinkError::NotReplayed);
        }
        self.set_run(run);
        Ok(())
    }

    /// Returns the operation that caused each message of the best scenario.
    pub(super) fn lineage(&mut self) -> ControlFlow<(), Rc<Lineage>> {
        if self.lineage.is_none() {
            self.lineage = Some(Rc::new(Lineage::of(self.traced()?)));
        }
        self.lineage.clone().map_or(Break(()), Continue)
    }

    /// Runs a scenario with its own seed.
    pub(super) fn play(&mut self, candidate: &Value, keep_trace: bool) -> Result<Run, ShrinkError> {
        let scenario = self.read(candidate)?;
        self.count_run();
        scenario.run(RunOptions { seed: scenario.seed, keep_trace }).map_err(ShrinkError::Run)
    }

    fn read(&self, candidate: &Value) -> Result<Scenario, ShrinkError> {
        let read = |document: &Document| Scenario::read(document, self.settings.registry);
        let described = |_| read(&Document::from_value("shrunk scenario", candidate)?);
        let scenario = read(&Document::without_text(candidate)).or_else(described);
        let mut scenario = scenario.map_err(|problems| ShrinkError::Resolved(Box::new(problems)))?;
        if let Some(flag) = self.cancelled {
            scenario = scenario.cancelled_by(flag);
        }
        Ok(match &self.rough {
            Some(rough) => rough.prepare(scenario, &self.run),
            None => scenario,
        })
    }

    fn count_run(&mut self) {
        (self.settings.watch)(self.runs, self.size);
        self.runs += 1;
    }
}
