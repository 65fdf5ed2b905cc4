//! Chooses the measures for one finding after the other, by single runs. No review is made here.

use std::collections::BTreeSet;

use partita_scenario::{Run, Scenario};

use crate::remedies::gate::{self, Regression};
use crate::remedies::measures::{Measure, Technique};
use crate::remedies::path::causes_of;
use crate::remedies::redesign::Redesign;
use crate::remedies::repair::guaranteed_changes;
use crate::remedies::row::Harm;
use crate::weaknesses::{Question, WeaknessId};

use super::bench::{Bench, Cancelled, RepairStage};
use super::fallback::{Breadth, found_measures};
use super::table::{Bundles, Table};
use super::variant::{Step, Variant};
use super::witness::Test;

/// One scenario in which a weakness shows. A weakness that several faults show has several targets.
#[derive(Clone)]
pub(super) struct Target {
    pub(super) id: WeaknessId,
    pub(super) test: Test,
    /// Whether the review has confirmed this very scenario.
    pub(super) is_confirmed: bool,
    /// Whether the design has passed the experiment, and the scenario only demands a margin.
    pub(super) is_for_margin: bool,
    pub(super) state: State,
    pub(super) attempts: Attempts,
}

#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum State {
    Pending,
    Repaired,
    /// Nothing has helped the variant with this key.
    Stuck(u64),
}

#[derive(Clone, Default)]
pub(super) struct Attempts {
    pub(super) tried: u64,
    /// The first proposal, if it was not enough.
    pub(super) obvious: Vec<Step>,
    /// The steps that are enough, but fail the gate.
    pub(super) trade_offs: Vec<(Vec<Step>, Regression)>,
    /// The proposals that are the author's to choose.
    pub(super) offers: Bundles,
    pub(super) redesign: Option<Redesign>,
    rounds: u32,
}

impl Target {
    pub(super) fn new(id: &WeaknessId, test: Test, is_confirmed: bool) -> Self {
        let attempts = Attempts::default();
        Self { id: id.clone(), test, is_confirmed, is_for_margin: false, state: State::Pending, attempts }
    }
}

pub(super) struct Planner<'a> {
    pub(super) bench: &'a Bench<'a>,
    pub(super) current: Variant,
    pub(super) targets: Vec<Target>,
    /// The tests that the original passes, and that each variant therefore has to pass.
    pub(super) gate: Vec<Test>,
    /// The tests of data under the faults of each service. They apply to a change of the calls to it.
    pub(super) tests_of_calls: Vec<(String, Test)>,
    breadth: Breadth,
    pruned: Vec<Measure>,
}

impl<'a> Planner<'a> {
    pub(super) fn new(bench: &'a Bench<'a>, breadth: Breadth) -> Self {
        Self {
            bench,
            current: bench.original.clone(),
            targets: Vec::new(),
            gate: vec![Test::StaysHealthy(bench.healthy.clone()), Test::RidesOut(bench.healthy.clone())],
            tests_of_calls: Vec::new(),
            breadth,
            pruned: Vec::new(),
        }
    }

    /// Changes the current variant until it passes the gate, and as many targets as possible.
    pub(super) fn advance(&mut self) {
        self.enforce_gate();
        self.repair_due_targets();

        // A later step may have led to other values for the earlier ones, such as a larger bulkhead.
        for target in self.targets.iter_mut().filter(|target| target.state == State::Repaired) {
            if self.bench.fails(&target.test, &self.current) {
                target.state = State::Pending;
            }
        }
        self.repair_due_targets();
        self.prune();
    }

    fn repair_due_targets(&mut self) {
        for place in 0..self.targets.len() {
            let mut target = self.targets[place].clone();
            let is_due = match target.state {
                State::Pending => target.is_confirmed || !self.is_stuck(&target.id),
                // The repair of a later finding may be what this one lacked.
                State::Stuck(key) => {
                    target.is_confirmed
                        && key != self.current.key
                        && target.attempts.rounds < 2
                        && target.attempts.redesign.is_none()
                }
                State::Repaired => false,
            };

            if is_due && !self.bench.has_to_stop() {
                self.bench.show(Some(RepairStage::Finding {
                    id: &target.id,
                    done: place,
                    total: self.targets.len(),
                }));
                self.repair(&mut target);
                self.targets[place] = target;
            }
        }
    }

    pub(super) fn is_stuck(&self, id: &WeaknessId) -> bool {
        self.targets.iter().any(|it| it.id == *id && it.is_confirmed && matches!(it.state, State::Stuck(_)))
    }

    pub(super) fn objection(&self, variant: &Variant) -> Result<Option<Regression>, Cancelled> {
        self.bench.objection(&self.gate, variant)
    }

    fn tests_for<'s>(&'s self, steps: &'s [Step]) -> impl Iterator<Item = &'s Test> {
        let is_affected =
            |callee| steps.iter().any(|step| step.measure.affects_calls_to(callee, &self.current.draft));
        self.tests_of_calls.iter().filter(move |(callee, _)| is_affected(callee)).map(|(_, test)| test)
    }

    /// Takes back the steps with which the current variant fails the gate. An essential one gets the chance of a further repair.
    fn enforce_gate(&mut self) {
        let bench = self.bench;
        let mut chances = self.gate.len();

        while !self.current.steps.is_empty()
            && let Some(test) = self.gate.iter().find(|test| bench.fails(test, &self.current)).cloned()
        {
            let steps = &self.current.steps;
            let blamed = steps.iter().rfind(|step| bench.passes(&test, &bench.without(&self.current, step)));
            let blamed = blamed.unwrap_or(&steps[steps.len() - 1]).clone();

            if let Test::Holds(_, id) = &test
                && blamed.is_essential()
                && chances > 0
            {
                chances -= 1;
                let mut target = Target::new(id, test.clone(), false);
                self.repair(&mut target);
                if target.state == State::Repaired {
                    self.targets.push(target);
                    continue;
                }
            }

            self.current = bench.without(&self.current, &blamed);
            for target in self.targets.iter_mut().filter(|target| target.state == State::Repaired) {
                target.state = State::Pending;
            }

            // A bulkhead may have been large enough only with the workers that have just been taken back.
            let failed: Vec<_> =
                self.tests_for(&self.current.steps).filter(|it| bench.fails(it, &self.current)).cloned().collect();
            self.gate.extend(failed);
        }
    }

    fn repair(&mut self, target: &mut Target) {
        let repaired = match self.bench.passes(&target.test, &self.current) {
            true => Some(self.current.clone()),
            false => self.search(target),
        };
        target.state = if repaired.is_some() { State::Repaired } else { State::Stuck(self.current.key) };

        // Only a search that has run out of proposals shows that another structure is needed.
        if repaired.is_some() || self.bench.has_to_stop() {
            target.attempts.redesign = None;
        }
        self.current = repaired.unwrap_or_else(|| self.current.clone());
    }

    fn search(&self, target: &mut Target) -> Option<Variant> {
        let bench = self.bench;
        let (scenario, run) = bench.explained(&target.test, &self.current)?;
        let id = target.id.clone();
        target.attempts.rounds += 1;
        target.attempts.redesign = Redesign::against_weakness(&id, &scenario, &run, bench.job.registry);
        if matches!(target.attempts.redesign, Some(Redesign::ReplicatedKind(_))) {
            return None;
        }

        let causes = causes_of(&run);
        let table = Table { id: &id, causes: &causes, draft: &self.current.draft, profile: &bench.profile };
        let mut proposals = table.proposals();
        target.attempts.offers = table.offers();

        // `why` edits no file, so its reader makes the decisions anyway.
        if self.breadth == Breadth::Named {
            for bundles in [&mut proposals.preferred, &mut proposals.last_resorts] {
                target.attempts.offers.extend(bundles.extract_if(.., |it| it.iter().any(|it| table.is_decision(it))));
            }
        } else {
            let is_of_surge =
                |bundle: &Vec<Measure>| bundle.iter().all(|it| matches!(it.technique, Technique::Quota { .. }));
            proposals.preferred.splice(..0, table.offers().into_iter().filter(is_of_surge));
        }
        if matches!(target.attempts.redesign, Some(Redesign::DeadLetterQueue(_))) {
            return None;
        }

        let mut screening = Screening {
            planner: self,
            gate: self.gate.iter().filter(|test| bench.passes(test, &self.current)).collect(),
            companions: &proposals.companions,
            deduplication: table.deduplication(),
            seen: BTreeSet::from([self.current.key]),
            insufficient: Vec::new(),
            target,
        };

        screening
            .alone_then_combined(&proposals.preferred)
            .or_else(|| screening.alone_then_combined(&proposals.last_resorts))
            .or_else(|| screening.by_search(&scenario, &run))
    }

    /// Takes out each step without which all repaired targets still hold, but each only once.
    fn prune(&mut self) {
        for step in self.current.steps.clone() {
            if step.is_kept
                || self.is_only_guard(&self.current, &step)
                || self.pruned.contains(&step.measure)
                || self.bench.has_to_stop()
            {
                continue;
            }

            let fewer = self.bench.without(&self.current, &step);
            if self.holds_without(&step, &fewer)
                && !self.softens_transition(&step, [&self.current, &fewer])
                && self.passes_gate(&fewer)
            {
                self.current = fewer;
                self.pruned.push(step.measure);
            }
        }
    }

    /// A probe hides the hang that a bulkhead is for, but not slow answers. So only another guard of that call replaces one.
    pub(super) fn is_only_guard(&self, variant: &Variant, step: &Step) -> bool {
        let call = (&step.measure.service, &step.measure.caller);
        let of_call = variant.steps.iter().filter(|other| (&other.measure.service, &other.measure.caller) == call);

        step.measure.caller.is_some()
            && of_call.count() == 1
            && step.purpose.question == Question::Isolation
            && !self.is_futile(step, &step.purpose)
    }

    /// A bulkhead is worth having against a part of a weakness. A timeout, a limit or a further machine only shifts its threshold.
    fn is_futile(&self, step: &Step, against: &WeaknessId) -> bool {
        let technique = &step.measure.technique;
        let only_shifts =
            technique.adds_capacity() || matches!(technique, Technique::Timeout { .. } | Technique::LongerRetention);
        only_shifts && self.is_stuck(against)
    }

    /// Returns the repaired targets that may need a step, beginning with those for which it was taken.
    fn targets_of(&self, step: &Step) -> Vec<&Target> {
        let mut repaired: Vec<_> = self.targets.iter().filter(|target| target.state == State::Repaired).collect();
        repaired.retain(|target| !self.is_futile(step, &target.id));
        repaired.sort_by_key(|target| target.id != step.purpose);
        repaired
    }

    fn holds_without(&self, step: &Step, fewer: &Variant) -> bool {
        self.targets_of(step).iter().all(|target| self.bench.passes(&target.test, fewer))
    }

    pub(super) fn softens_transition(&self, step: &Step, with_and_without: [&Variant; 2]) -> bool {
        let mut own = self.targets_of(step).into_iter().filter(|target| target.id == step.purpose);
        own.any(|target| softens(self.bench, target, step, with_and_without))
    }

    pub(super) fn passes_gate(&self, variant: &Variant) -> bool {
        self.objection(variant) == Ok(None)
            && self.tests_for(&variant.steps).all(|test| self.bench.passes(test, variant))
    }
}

/// Whether a step clearly lessens the harm of a fault until the design has reacted, which the test of the target does not judge.
fn softens(bench: &Bench<'_>, target: &Target, step: &Step, with_and_without: [&Variant; 2]) -> bool {
    if step.measure.technique.adds_capacity() || target.id.question != Question::Redundancy {
        return false;
    }
    let [with, without] =
        with_and_without.map(|it| Some(bench.faulty_outcome(target.test.witness(), it, 0)?.unanswered));
    with.zip(without).is_some_and(|(with, without)| gate::exceeds(without as f64, with as f64, 2.0))
}

/// The trial of the proposals for one target.
struct Screening<'a> {
    planner: &'a Planner<'a>,
    target: &'a mut Target,
    gate: Vec<&'a Test>,
    companions: &'a [Measure],
    deduplication: Vec<Measure>,
    /// The keys of the variants that have been tried.
    seen: BTreeSet<u64>,
    insufficient: Vec<Vec<Measure>>,
}

enum Screened {
    Accepted(Variant),
    Insufficient,
    Refused,
    /// It has been tried before, or the search has to stop.
    Skipped,
}

impl Screening<'_> {
    fn alone_then_combined(&mut self, bundles: &[Vec<Measure>]) -> Option<Variant> {
        for bundle in bundles {
            match self.screen(bundle) {
                Screened::Accepted(variant) => return Some(variant),
                Screened::Insufficient => self.insufficient.push(bundle.clone()),
                Screened::Refused | Screened::Skipped => {}
            }
        }

        let mut pile = Vec::new();
        for bundle in self.insufficient.clone() {
            match self.screen(&[&pile[..], &bundle].concat()) {
                Screened::Accepted(variant) => return Some(variant),
                Screened::Insufficient | Screened::Skipped => pile.extend(bundle),
                Screened::Refused => self.insufficient.retain(|other| *other != bundle),
            }
        }
        None
    }

    /// Tries the changes that gain a demanded guarantee, and then the general search.
    fn by_search(&mut self, scenario: &Scenario, run: &Run) -> Option<Variant> {
        let Planner { bench, breadth, .. } = *self.planner;
        if self.target.id.question <= Question::Data
            && let Some(changes) = guaranteed_changes(&scenario.resolved, bench.job.registry, scenario, run)
            && let Screened::Accepted(variant) = self.screen(&[Measure::of_changes(changes)])
        {
            return Some(variant);
        }

        let Target { test, is_confirmed, attempts, .. } = &*self.target;
        let has_answer = attempts.redesign.is_some() || !attempts.trade_offs.is_empty();
        if !is_confirmed
            || attempts.rounds > 1
            || !matches!(test, Test::Holds(..))
            || bench.has_to_stop()
            || has_answer && breadth == Breadth::Named
        {
            return None;
        }

        let (measures, tried) =
            found_measures(bench, scenario, run, if has_answer { Breadth::Named } else { breadth });
        self.target.attempts.tried += tried;
        measures.into_iter().find_map(|measure| match self.screen(&[measure]) {
            Screened::Accepted(variant) => Some(variant),
            _ => None,
        })
    }

    fn steps(&self, measures: &[Measure]) -> Vec<Step> {
        let steps = measures.iter().map(|measure| Step {
            measure: measure.clone(),
            purpose: self.target.id.clone(),
            is_kept: self.companions.contains(measure),
        });
        steps.collect()
    }

    fn screen(&mut self, measures: &[Measure]) -> Screened {
        let Planner { bench, current, .. } = self.planner;
        let variant = bench.extended(current, &self.steps(measures));
        if bench.has_to_stop() || !self.seen.insert(variant.key) {
            return Screened::Skipped;
        }

        self.target.attempts.tried += 1;
        if !bench.passes(&self.target.test, &variant) {
            if self.target.attempts.tried == 1 {
                self.target.attempts.obvious = variant.steps_beyond(current);
            }
            return Screened::Insufficient;
        }

        let whole = variant.clone();
        let variant = self.reduced(variant, &|fewer| bench.passes(&self.target.test, fewer));
        let regression = match self.objection(&variant) {
            Ok(Some(regression)) => regression,
            Ok(None) => return self.accept(variant),
            Err(Cancelled) => return Screened::Skipped,
        };

        // The rest of the bundle may make up for the harm. And work that is now repeated is safe if its stores recognise it.
        let is_unsafe = matches!(Harm::of_regression(&regression), Harm::DamagesData | Harm::GivesUpPromise);
        let safer = is_unsafe.then(|| bench.extended(&variant, &self.steps(&self.deduplication)));
        if let Some(larger) = safer.into_iter().chain([whole]).find(|larger| self.is_acceptable(larger)) {
            return self.accept(self.reduced(larger, &|fewer| self.is_acceptable(fewer)));
        }

        self.target.attempts.trade_offs.push((variant.steps_beyond(current), regression));
        Screened::Refused
    }

    /// Adds those companions that pass the gate.
    fn accept(&self, mut variant: Variant) -> Screened {
        for companion in self.steps(self.companions) {
            let accompanied = self.planner.bench.extended(&variant, [&companion]);
            if self.is_acceptable(&accompanied) {
                variant = accompanied;
            }
        }
        Screened::Accepted(variant)
    }

    fn is_acceptable(&self, variant: &Variant) -> bool {
        self.planner.bench.passes(&self.target.test, variant) && self.objection(variant) == Ok(None)
    }

    fn objection(&self, variant: &Variant) -> Result<Option<Regression>, Cancelled> {
        let new = variant.steps_beyond(&self.planner.current);
        let of_calls = self.planner.tests_for(&new);
        self.planner.bench.objection(of_calls.chain(self.gate.iter().copied()), variant)
    }

    /// Takes the new steps out from the last, for as long as the rest is enough.
    fn reduced(&self, mut variant: Variant, is_enough: &dyn Fn(&Variant) -> bool) -> Variant {
        let Planner { bench, current, .. } = self.planner;

        for step in variant.steps_beyond(current).iter().rev() {
            let fewer = bench.extended(current, variant.steps_beyond(current).iter().filter(|other| *other != step));
            if is_enough(&fewer) && !softens(bench, self.target, step, [&variant, &fewer]) {
                variant = fewer;
            }
        }
        variant
    }
}
