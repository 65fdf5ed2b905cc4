//! Alternates planning with reviews, and learns from each review what is still weak and what has become worse.

use std::sync::Arc;

use partita_scenario::{Document, Scenario};
use serde_json::Value;

use crate::remedies::budget::SearchBudget;
use crate::remedies::gate;
use crate::remedies::trial::HEALTHY_REQUESTS;
use crate::weaknesses::{Experiment, Level, Mechanism, Mode, Question, Review, Weakness, WeaknessId, WeaknessSearch};

use super::bench::{Bench, COMPARED_SEEDS, RepairStage};
use super::fallback::Breadth;
use super::planner::{Planner, State, Target};
use super::variant::Variant;
use super::witness::{Test, Witness};

/// The number of changed designs that are reviewed.
const MOST_ROUNDS: usize = 6;

/// The last run without faults is this much longer than those of the screening.
const LONG_RUN: u64 = 4;

pub(super) struct Terms<'a> {
    /// The weakness to repair; `None` for all.
    pub(super) only: Option<&'a WeaknessId>,
    pub(super) accepted: &'a [String],
    /// The budget of each review.
    pub(super) events: u64,
}

#[derive(Clone)]
pub(super) struct Reviewed {
    pub(super) variant: Variant,
    pub(super) review: Arc<Review>,
    pub(super) second: Option<Arc<Review>>,
    /// Whether it has failed the gate, or a cancellation has kept it from passing.
    is_refused: bool,
}

/// Reviewed designs are compared by these fields in turn, and the smallest is the best.
#[derive(PartialEq, Eq, PartialOrd, Ord)]
struct Rank {
    fails_without_fault: bool,
    of_data: usize,
    /// The weaknesses, and the experiments that could not be made.
    open: usize,
    unclear: usize,
    under_second_seed: usize,
    hunted_notes: usize,
    narrow_passes: usize,
    steps: usize,
}

pub(super) struct Rounds<'a> {
    pub(super) planner: Planner<'a>,
    /// The first is the original, if the whole design is repaired.
    pub(super) reviewed: Vec<Reviewed>,
    pub(super) reviews: usize,
    bench: &'a Bench<'a>,
    original: &'a WeaknessSearch,
    terms: Terms<'a>,
}

impl<'a> Rounds<'a> {
    pub(super) fn new(bench: &'a Bench<'a>, original: &'a WeaknessSearch, terms: Terms<'a>) -> Self {
        let mut planner = Planner::new(bench, if terms.only.is_some() { Breadth::All } else { Breadth::Named });

        // A call that gives up between two writes is the usual way for a guard to damage data. Testing that early saves a review.
        if original.compares_stores() {
            for experiment in original.experiments().iter().filter(|it| {
                matches!(it.mode, Mode::Hang | Mode::Slow | Mode::SlowEndpoint) && !it.builds_on_others()
            }) {
                let test = test_of_data(bench, original, &bench.original, experiment);
                planner.tests_of_calls.extend(test.map(|test| (experiment.part.clone(), test)));
            }
        }
        Self { planner, reviewed: Vec::new(), reviews: 0, bench, original, terms }
    }

    pub(super) fn start_from(&mut self, review: Arc<Review>) {
        let damage = review.experiments.iter().flat_map(|report| report.damage.keys().cloned());
        self.bench.broken_checks.borrow_mut().extend(damage);

        self.add_targets(&self.bench.original, &review);
        self.reviewed.push(Reviewed {
            variant: self.bench.original.clone(),
            review,
            second: None,
            is_refused: false,
        });
        self.reviews += 1;
    }

    /// Plans and reviews until a design comes up again.
    pub(super) fn improve(&mut self) {
        while self.reviewed.len() <= MOST_ROUNDS && !self.bench.has_to_stop() {
            self.planner.advance();
            let variant = self.planner.current.clone();
            let is_known = variant.steps.is_empty() || self.reviewed.iter().any(|it| it.variant.key == variant.key);

            // The budget of `why` covers its reviews, while that of a whole repair only ends the search for measures.
            if is_known || self.terms.only.is_some() && self.bench.has_to_stop() {
                return;
            }

            let Some((review, is_refused)) = self.review(&variant, self.bench.job.seed) else { return };
            self.reviewed.push(Reviewed { variant, review, second: None, is_refused });
        }
    }

    /// Improves the design until the best one has also passed a long run without faults, and a review under a second seed.
    pub(super) fn improve_and_confirm(&mut self) {
        let bench = self.bench;
        let seed = bench.job.seed.wrapping_add(1);
        let long_run = self.original.healthy_file(LONG_RUN * HEALTHY_REQUESTS).and_then(|mut file| {
            file["seed"] = seed.into();
            Some(Test::StaysHealthy(Witness::new(&file, &bench.original, bench.job.registry)?))
        });

        loop {
            self.improve();
            let Some(best) = self.best() else { return };
            let Reviewed { variant, review, second, .. } = self.reviewed[best].clone();
            if second.is_some() || variant.steps.is_empty() && review.exit_code() != 0 {
                return;
            }

            let failed = long_run.as_ref().filter(|test| !variant.steps.is_empty() && bench.fails(test, &variant));
            if let Some(test) = failed {
                self.planner.gate.push(test.clone());
                self.reviewed[best].is_refused = true;
                continue;
            }
            if bench.job.pool.is_cancelled() {
                return;
            }

            let Some((second, is_refused)) = self.review(&variant, seed) else { return };
            self.reviewed[best] = Reviewed { variant, review, second: Some(second), is_refused };
        }
    }

    /// Returns the place of the best reviewed design that passes the gate, which may have grown since its review.
    pub(super) fn best(&mut self) -> Option<usize> {
        loop {
            let places = (0..self.reviewed.len()).filter(|&place| !self.reviewed[place].is_refused);
            let best = places.min_by_key(|&place| self.rank(&self.reviewed[place]))?;

            let variant = &self.reviewed[best].variant;
            if variant.steps.is_empty() || self.planner.objection(variant) == Ok(None) {
                return Some(best);
            }
            self.reviewed[best].is_refused = true;
        }
    }

    fn rank(&self, Reviewed { variant, review, second, .. }: &Reviewed) -> Rank {
        let open = || review.open_findings().filter(|finding| self.is_wanted(finding));
        let others = |level| review.findings.iter().filter(move |it| it.level == level && self.is_wanted(it));

        Rank {
            fails_without_fault: open().any(|finding| finding.id.mechanism == Mechanism::NoFault),
            of_data: open().filter(|finding| finding.id.question == Question::Data).count(),
            open: open().count() + review.experiments.iter().filter(|report| report.is_missing()).count(),
            unclear: others(Level::Unclear).count(),
            under_second_seed: second
                .iter()
                .flat_map(|it| it.open_findings())
                .filter(|it| open().all(|known| known.id != it.id))
                .count(),
            hunted_notes: others(Level::Note).filter(|note| self.outlives_repair(note)).count(),
            narrow_passes: second.iter().chain([review]).flat_map(|it| self.narrow_passes(it)).count(),
            steps: variant.steps.len(),
        }
    }

    pub(super) fn is_wanted(&self, finding: &Weakness) -> bool {
        !finding.is_accepted && self.terms.only.is_none_or(|target| target.is_like(&finding.id))
    }

    /// Returns the narrow passes of those parts of the design that have been repaired.
    fn narrow_passes<'r>(&self, review: &'r Review) -> Vec<&'r (WeaknessId, Value)> {
        let is_repaired = |id: &WeaknessId| {
            self.terms.only.is_none_or(|target| target.is_like(id))
                && !self.terms.accepted.contains(&id.to_string())
                && self.planner.targets.iter().any(|it| it.id.part == id.part && it.state == State::Repaired)
        };
        review.experiments.iter().flat_map(|it| &it.narrow_passes).filter(|(id, _)| is_repaired(id)).collect()
    }

    /// Whether the hunt still finds a kind of damage that was to be repaired. For an implied check, that is only a note.
    pub(super) fn outlives_repair(&self, finding: &Weakness) -> bool {
        finding.id.is_of_hunt() && self.planner.targets.iter().any(|it| it.id.mechanism == finding.id.mechanism)
    }

    /// Reviews a variant, and learns nothing from it. Only a review that `is_read` has notes and causes.
    pub(super) fn plain_review(&mut self, variant: &Variant, seed: u64, is_read: bool) -> (WeaknessSearch, Review) {
        let bench = self.bench;
        let document = Document::without_text(&variant.draft.file);
        let scenario = bench.cancellable(Scenario::clone(&variant.scenario));
        let search = WeaknessSearch::new(&document, bench.job.registry, &scenario, seed, self.terms.events);

        self.reviews += 1;
        let watch = |progress| bench.show(Some(RepairStage::Review { number: self.reviews, progress }));
        let search = if is_read { search } else { search.without_explanations() };
        let review = search.run(bench.job.pool, self.terms.accepted, watch);
        bench.charge(SearchBudget { runs: review.runs, events: review.events });
        (search, review)
    }

    /// Returns the review of a variant, and whether it has shown a regression; `None` if it was cancelled.
    fn review(&mut self, variant: &Variant, seed: u64) -> Option<(Arc<Review>, bool)> {
        let bench = self.bench;
        let is_read = self.terms.only.is_none() && seed == bench.job.seed;
        let (search, review) = self.plain_review(variant, seed, is_read);

        // A design that passes its review stays as it is, whatever a second seed finds.
        let mut is_refused = false;
        if !variant.steps.is_empty() {
            let failed =
                [self.further_damage(variant, &search, &review), self.opened_weaknesses(variant, &review)].concat();
            is_refused = !failed.is_empty() || review.experiments.is_empty() && review.findings.is_empty();
            self.planner.gate.extend(failed);
            self.add_targets(variant, &review);
        }
        (!bench.job.pool.is_cancelled()).then(|| (Arc::new(review), is_refused))
    }

    fn first_review(&self) -> Option<&Review> {
        self.reviewed.first().filter(|first| first.variant.steps.is_empty()).map(|first| &*first.review)
    }

    /// Returns the first test in which a variant damages more data than the original. Equal ids of findings prove nothing.
    fn further_damage(&self, variant: &Variant, search: &WeaknessSearch, review: &Review) -> Vec<Test> {
        let bench = self.bench;
        let grown = review.experiments.iter().filter(|report| {
            let mut earlier = self.first_review().into_iter().flat_map(|first| &first.experiments);
            let earlier = earlier.find(|it| {
                it.experiment.is_like(&report.experiment) && it.experiment.length <= report.experiment.length
            });
            report.damage.iter().any(|(check, &count)| {
                gate::exceeds(count as f64, *earlier.and_then(|it| it.damage.get(check)).unwrap_or(&0) as f64, 0.0)
            })
        });

        // A delay is a share of the shortest timeout, so the review of the variant may have a milder one.
        let softened = self.original.experiments().iter().filter(|old| {
            old.mode == Mode::Slow
                && !search.experiments().iter().any(|new| new.is_like(old) && new.strength == old.strength)
        });

        let of_grown = grown.filter_map(|report| test_of_data(bench, search, variant, &report.experiment));
        let of_softened = softened.filter_map(|old| test_of_data(bench, self.original, &bench.original, old));
        Vec::from_iter(of_grown.chain(of_softened).find(|test| bench.fails(test, variant)))
    }

    /// Returns the tests of the findings that a variant has, and that the original passes.
    fn opened_weaknesses(&self, variant: &Variant, review: &Review) -> Vec<Test> {
        let bench = self.bench;
        let findings = review.findings.iter().filter(|it| it.level == Level::Weakness || it.id.is_of_hunt());
        let mut tests: Vec<_> = findings
            .filter(|it| {
                // The same id may now stand for a milder fault. Damage to data is compared by its counts instead.
                it.id.question != Question::Data
                    || self.first_review().is_none_or(|first| {
                        first.findings.iter().all(|old| (&old.id, old.level) != (&it.id, it.level))
                    })
            })
            .filter_map(|finding| Test::of_finding(finding, variant, bench.job.registry))
            .collect();

        tests.retain(|test| match test {
            Test::Holds(witness, id) => {
                (0..COMPARED_SEEDS).all(|offset| bench.holds(witness, id, &bench.original, offset))
                    && !self.is_known_damage(witness, variant)
            }
            Test::SurvivesHunt(_, check) => {
                !bench.broken_checks.borrow().contains(check) && bench.passes(test, &bench.original)
            }
            Test::NoMoreDamage(..) | Test::RidesOut(..) | Test::StaysHealthy(_) => false,
        });
        tests.retain(|test| bench.fails(test, variant));
        tests
    }

    /// Whether a scenario fails only by checks of data that the original breaks too. Those are compared by their counts.
    fn is_known_damage(&self, witness: &Witness, variant: &Variant) -> bool {
        let outcome = self.bench.faulty_outcome(witness, variant, 0);
        outcome.is_some_and(|it| {
            it.failed.iter().all(|(_, finding)| self.bench.broken_checks.borrow().contains(&finding.check))
        })
    }

    fn add_targets(&mut self, variant: &Variant, review: &Review) {
        let registry = self.bench.job.registry;
        for finding in &review.findings {
            let is_target = finding.is_open() || finding.level == Level::Note && self.outlives_repair(finding);
            let is_stuck = self
                .planner
                .targets
                .iter()
                .any(|it| it.id == finding.id && it.is_confirmed && it.state != State::Repaired);
            if !is_target || !self.is_wanted(finding) || is_stuck {
                continue;
            }

            let id = &finding.id;
            let others = finding.other_scenarios.iter().filter_map(|file| Witness::new(file, variant, registry));
            let targets = &mut self.planner.targets;
            targets.extend(Test::of_finding(finding, variant, registry).map(|test| Target::new(id, test, true)));
            targets.extend(others.map(|witness| Target::new(id, Test::Holds(witness, id.clone()), false)));
        }

        for (id, file) in self.narrow_passes(review) {
            let test = Witness::new(file, variant, registry).map(|witness| Test::Holds(witness, id.clone()));
            let target = test.map(|test| Target { is_for_margin: true, ..Target::new(id, test, false) });
            self.planner.targets.extend(target);
        }
    }
}

fn test_of_data(bench: &Bench<'_>, search: &WeaknessSearch, of: &Variant, experiment: &Experiment) -> Option<Test> {
    let witness = Witness::new(&search.file_with_checks_of_data(experiment)?, of, bench.job.registry)?;
    Some(Test::NoMoreDamage(witness, experiment.clone()))
}
