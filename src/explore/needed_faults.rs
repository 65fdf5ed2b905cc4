//! The faults that the refuted checks of a run need, found by repeating the run with faults muted.
//!
//! Repeats start from the resolved scenario, so the other faults keep their times and targets. The search has no thread and no clock:
//! its caller asks for one repeat at a time, and the result is the same on every machine. Faults are indices into `Run::faults`.
//!
//! A fault is muted and not removed, because the phases `during` and `after` depend on its window. The search finds
//! sets from which no fault can be dropped. Ruling out a smaller, overlapping set would take a run for each subset.
mod subsets;

use std::collections::{BTreeMap, BTreeSet};

use serde_json::{Value, json};

use partita_check::Verdict;
use partita_check::finding::{Finding, Measure, Piece, Text};
use partita_host::End;
use partita_kernel::{Arrange, Gather};
use partita_scenario::settings::WholeNumber;
use partita_scenario::{Check, Document, Needs, Registry, Run, RunError, RunOptions, Scenario};

use subsets::{FaultSet, Knowledge};
pub use subsets::{RepeatOutcome, SufficientSet};

/// The bound of a search. It covers all checks together.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct RepeatLimit {
    pub runs: usize,
    /// The events of all repeats together.
    pub events: u64,
}

impl Default for RepeatLimit {
    fn default() -> Self {
        Self { runs: 12, events: 20_000_000 }
    }
}

/// What the repeats have shown about one refuted check. Each field is an observation, and none is inferred.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct NeededFaults {
    /// The index into `Run::checks`.
    pub check: usize,
    /// The smallest set that was found to suffice. Before the first repeat, it has all faults.
    pub smallest: SufficientSet,
    /// A set of other faults that also suffices, and from which no fault can be dropped.
    pub alternative: Option<SufficientSet>,
    /// The faults that are in neither set, ascending, without those that the file has muted.
    pub others: Vec<usize>,
    /// The outcome with both sets muted and the others active, if that was run.
    pub with_only_others: Option<RepeatOutcome>,
    /// The outcome with all faults muted, if that was run.
    pub without_faults: Option<RepeatOutcome>,
    /// The finding with all faults muted, if that repeat reached its end or refuted the check.
    pub finding_without_faults: Option<Finding>,
    /// The number of repeats of the whole search, if it stopped before it was done with this check.
    pub stopped_after: Option<usize>,
}

/// A search for the faults that the refuted checks of a run need. All checks share its repeats.
#[derive(Clone, Debug)]
pub struct FaultSearch {
    resolved: Value,
    /// The events of the original run, which estimate those of a repeat.
    events_per_run: u64,
    /// The part of the bound that is not used yet.
    left: RepeatLimit,
    repeats: usize,
    /// The faults that the file has not muted.
    candidates: FaultSet,
    targets: Vec<Target>,
}

/// A refuted check of the original run.
#[derive(Clone, Debug)]
struct Target {
    index: usize,
    check: Check,
    /// The number of earlier checks with the same name, phase and limit.
    occurrence: usize,
    /// Whether the check is the early end of the run, as by a panic. A run that reaches its end lacks such a check.
    is_early_end: bool,
    /// The finding of the original run, and whether its explanation names a fault.
    finding: Finding,
    names_faults: bool,
    knowledge: Knowledge,
    /// The refutations among the repeats, by their active faults.
    refutations: BTreeMap<FaultSet, Finding>,
    /// See [`NeededFaults::finding_without_faults`].
    finding_without_faults: Option<Finding>,
}

impl FaultSearch {
    /// Starts a search from a result of [`Scenario::run`]. It has nothing to do if no check is refuted or the run has no faults.
    pub fn new(run: &Run, limit: RepeatLimit) -> Self {
        let listed = run.resolved["faults"].as_array().map_or(0, Vec::len).min(run.faults.len());
        let candidates: FaultSet = (0..listed).filter(|&place| !run.faults[place].is_muted).gather();
        let is_target = |(_, check): &(usize, &Check)| is_refuted(check) && !candidates.is_empty();
        let target = |(index, check): (usize, &Check)| {
            let suspects = named_faults(run, check);
            let mut order: Vec<_> = candidates.iter().copied().collect();
            order.arrange_by_key(|&place| (!suspects.contains(&place), run.faults[place].touched == 0, place));
            Target {
                index,
                check: check.clone(),
                occurrence: run.checks[..index].iter().filter(|other| is_same(other, check)).count(),
                is_early_end: ["no_panic", "time_passes"].contains(&check.name.as_str()),
                finding: check.finding.clone(),
                names_faults: !suspects.is_empty(),
                knowledge: Knowledge::new(order, suspects),
                refutations: BTreeMap::new(),
                finding_without_faults: None,
            }
        };
        let mut targets: Vec<_> = run.checks.iter().enumerate().filter(is_target).map(target).collect();
        // The checks that decide the verdict get the first repeats.
        targets.arrange_by_key(|target| (target.check.verdict != run.verdict, target.index));
        let resolved = if targets.is_empty() { Value::Null } else { run.resolved.clone() };
        Self {
            resolved,
            events_per_run: run.events + run.facts.epilogue_events,
            left: limit,
            repeats: 0,
            candidates,
            targets,
        }
    }

    /// The number of repeats that have been recorded.
    pub const fn repeats(&self) -> usize {
        self.repeats
    }

    /// Returns the scenario file of the next repeat, or `None` if the search is over. Run it with its own seed, and pass the
    /// result to [`Self::record`].
    pub fn next_repeat(&self) -> Option<Value> {
        let active = self.next_set()?;
        let mut file = self.resolved.clone();
        self.candidates.difference(&active).for_each(|&place| file["faults"][place]["muted"] = json!(true));
        // A repeat may be much longer than the original, which a panic may have ended at once.
        if self.limits_events() {
            file["limits"]["events"] = json!(self.left.events);
        }
        Some(file)
    }

    /// Records the run of [`Self::next_repeat`]. `None` stands for a repeat that could not be run, and proves nothing.
    pub fn record(&mut self, repeat: Option<&Run>) {
        let Some(active) = self.next_set() else { return };
        match repeat.and_then(|run| run.ended_early.as_ref()) {
            Some(End::Cancelled) => return self.left.runs = 0,
            Some(End::BudgetSpent) if self.limits_events() => return self.left.events = 0,
            _ => {}
        }
        self.repeats += 1;
        self.left.runs -= 1;
        self.left.events =
            self.left.events.saturating_sub(repeat.map_or(0, |run| run.events + run.facts.epilogue_events));
        for target in &mut self.targets {
            let outcome = repeat.map_or(RepeatOutcome::Inconclusive, |run| target.outcome_in(run));
            if let Some(run) = repeat.filter(|_| outcome == RepeatOutcome::Refuted) {
                let refutation = |check: &Check| (active.clone(), check.finding.clone());
                target.refutations.extend(target.check_in(run).map(refutation));
            }
            if let Some(run) = repeat
                && active.is_empty()
                && (run.ended_early.is_none() || outcome == RepeatOutcome::Refuted)
            {
                target.finding_without_faults = target.check_in(run).map(|check| check.finding.clone());
            }
            target.knowledge.record(active.clone(), outcome);
        }
    }

    /// Makes the next repeat with `run`, which is usually `|scenario, needs| scenario.run_with(seed, needs)`. Returns `false` if the
    /// search was already over. A repeat that is cancelled ends the search.
    pub fn advance(
        &mut self,
        registry: &Registry,
        run: impl FnOnce(Scenario, Needs<'_>) -> Result<Run, RunError>,
    ) -> bool {
        let Some(file) = self.next_repeat() else { return false };
        let checks: Vec<_> = self.targets.iter().map(|target| target.finding.check.as_str()).collect();
        let needs = Needs { only_checks: Some(&checks), ..Needs::FIGURES };
        let scenario = Scenario::read(&Document::without_text(&file), registry).ok();
        match scenario.map(|scenario| run(scenario, needs)) {
            Some(Err(RunError::Cancelled)) => self.left.runs = 0,
            repeat => self.record(repeat.and_then(Result::ok).as_ref()),
        }
        true
    }

    /// Returns what is known so far about each refuted check, in the order of the checks.
    pub fn results(&self) -> Vec<NeededFaults> {
        let result = |Target { index, knowledge, finding_without_faults, .. }: &Target| {
            let (smallest, alternative, others) = knowledge.partition();
            let is_done = knowledge.next_for_smallest().is_none() && knowledge.next_for_alternative().is_none();
            NeededFaults {
                check: *index,
                smallest,
                alternative,
                with_only_others: knowledge.outcome(&others),
                others: others.into_iter().collect(),
                without_faults: knowledge.outcome(&FaultSet::new()),
                finding_without_faults: finding_without_faults.clone(),
                stopped_after: (!is_done).then_some(self.repeats),
            }
        };
        let mut results: Vec<_> = self.targets.iter().map(result).collect();
        results.arrange_by_key(|result| result.check);
        results
    }

    /// Runs the original scenario once more, so that its explanations suspect no fault that the repeats have cleared. Returns `None`
    /// if no explanation could change, or the bound allows no further run.
    pub fn explain_again(&self, scenario: Scenario, seed: u64) -> Option<Run> {
        let cleared: BTreeMap<_, _> = self.targets.iter().filter_map(|it| Some((it.index, it.cleared()?))).gather();
        (!cleared.is_empty() && self.has_room()).then_some(())?;
        scenario.with_cleared_faults(cleared).run(RunOptions { seed, keep_trace: false }).ok()
    }

    fn has_room(&self) -> bool {
        self.left.runs > 0 && self.left.events >= self.events_per_run.max(1)
    }

    /// Returns the faults that are active in the next repeat. Alternatives are sought only when every check has its first set.
    fn next_set(&self) -> Option<FaultSet> {
        if !self.has_room() {
            return None;
        }
        let all = || self.targets.iter().map(|target| &target.knowledge);
        all().find_map(Knowledge::next_for_smallest).or_else(|| all().find_map(Knowledge::next_for_alternative))
    }

    /// Whether the bound leaves the next repeat fewer events than the scenario allows.
    fn limits_events(&self) -> bool {
        self.resolved["limits"]["events"].as_count().is_none_or(|own| own > self.left.events)
    }
}

impl Target {
    /// Returns the faults that are not needed, if the check misses its limit by at least half as much without them.
    fn cleared(&self) -> Option<FaultSet> {
        let (smallest, _, others) = self.knowledge.partition();
        let without = self.refutations.get(&smallest.faults.iter().copied().gather::<FaultSet>())?;
        let is_as_bad = excess(without).zip(excess(&self.finding)).is_none_or(|(rest, all)| rest * 2.0 >= all);
        (self.names_faults && is_as_bad && !others.is_empty()).then_some(others)
    }

    fn check_in<'r>(&self, run: &'r Run) -> Option<&'r Check> {
        run.checks.iter().filter(|check| is_same(check, &self.check)).nth(self.occurrence)
    }

    fn outcome_in(&self, repeat: &Run) -> RepeatOutcome {
        let is_complete = repeat.ended_early.is_none();
        match self.check_in(repeat) {
            // Another panic hides whether the original one would have happened.
            Some(check) if self.is_early_end && check.anomaly != self.check.anomaly => RepeatOutcome::Inconclusive,
            Some(check) if check.verdict == self.check.verdict => RepeatOutcome::Refuted,
            Some(&Check { verdict: Verdict::Refuted(class), .. }) => RepeatOutcome::OtherClass(class),
            Some(check) if check.verdict == Verdict::Holds && is_complete => RepeatOutcome::Holds,
            None if self.is_early_end && is_complete => RepeatOutcome::Holds,
            _ => RepeatOutcome::Inconclusive,
        }
    }
}

/// Returns the distance between the measured value of a finding and its limit, which is zero if it has none.
pub fn excess(finding: &Finding) -> Option<f64> {
    let number = |measure| match measure {
        Measure::Count(count) => count as f64,
        Measure::Share(share) => share as f64 / 1e9,
        Measure::Ratio(ratio) => ratio as f64 / 1e9,
        Measure::Duration(span) => span.as_nanos() as f64,
        Measure::Never => f64::INFINITY,
    };
    Some((number(finding.measured?.value) - finding.limit.map_or(0.0, |limit| number(limit.bound))).abs())
}

const fn is_refuted(check: &Check) -> bool {
    matches!(check.verdict, Verdict::Refuted(_))
}

/// Whether two checks test the same expectation.
fn is_same(one: &Check, other: &Check) -> bool {
    (&one.name, one.phase, &one.service, &one.expected) == (&other.name, other.phase, &other.service, &other.expected)
}

/// Returns the faults that the explanation of a check names. The search tries them first.
pub fn named_faults(run: &Run, check: &Check) -> BTreeSet<usize> {
    fn collect<'t>(text: &'t Text, ids: &mut BTreeSet<&'t str>) {
        for piece in text.pieces() {
            match piece {
                Piece::Fault { id, .. } => _ = ids.insert(id),
                Piece::Aside(aside) => collect(aside, ids),
                _ => {}
            }
        }
    }
    let (text, mut ids) = (Text::from(check.account()).then(check.explanation_text()), BTreeSet::new());
    collect(&text, &mut ids);
    (0..run.faults.len()).filter(|&place| ids.contains(run.faults[place].id.as_str())).gather()
}
