//! The repair of all weaknesses of a design, and the account of what was done and what is left.

use std::sync::Arc;

use partita_scenario::Scenario;

use crate::remedies::budget::SearchBudget;
use crate::remedies::change::differences;
use crate::remedies::redesign::Redesign;
use crate::weaknesses::{Review, Weakness, WeaknessSearch};

use super::bench::{Bench, DesignRepair, RepairProgress, RepairStage};
use super::outcome::{Choice, Decision, OpenFinding, RepairedDesign};
use super::planner::{Planner, State, Target};
use super::precautions;
use super::pricing::{prices, repairs};
use super::rounds::{Rounds, Terms};
use super::variant::{Step, Variant};
use super::witness::Test;

/// No further measure is tried after the events of this many first reviews, and this many more.
const REVIEWS_IN_BUDGET: u64 = 20;
const SPARE_EVENTS: u64 = 50_000_000;

impl DesignRepair<'_> {
    /// Repairs the weaknesses that are not accepted. `search` is the review of the design, with a budget of `events`.
    /// After a cancellation, the result has the best design that has been reviewed so far.
    pub fn of_all(&self, search: &WeaknessSearch, accepted: &[String], events: u64) -> RepairedDesign {
        let before = Arc::new(search.run(self.pool, accepted, |progress| {
            (self.watch)(RepairProgress {
                stage: Some(RepairStage::Review { number: 1, progress }),
                spent: SearchBudget::default(),
            });
        }));
        let mut result = self.unchanged(&before);

        let budget = SearchBudget { runs: u64::MAX, events: REVIEWS_IN_BUDGET * before.events + SPARE_EVENTS };
        let Some(bench) = Bench::new(self, search, budget) else { return result };
        bench.charge(result.spent);

        let mut rounds = Rounds::new(&bench, search, Terms { only: None, accepted, events });
        rounds.start_from(before);
        rounds.improve_and_confirm();
        let best = rounds.best().expect("the original passes the gate");
        let best = rounds.reviewed[best].clone();

        result.open.clear();
        for finding in best.review.open_findings() {
            add_leftover(&rounds.planner, &best.variant, finding, &mut result);
        }

        let prices = prices(&bench, &best.variant);
        let mut repairs = repairs(&rounds.planner, &result.before, &best.variant);
        for repair in &mut repairs {
            precautions::examine(&mut rounds, &best, repair);
        }

        RepairedDesign {
            edits: differences(&bench.original.draft.file, &best.variant.draft.file),
            resolved: best.variant.scenario.resolved.clone(),
            repairs,
            prices,
            warnings: warnings(&best.variant.scenario),
            after: best.review,
            second: best.second,
            reviews: rounds.reviews,
            spent: bench.spent(),
            ..result
        }
    }

    fn unchanged(&self, review: &Arc<Review>) -> RepairedDesign {
        RepairedDesign {
            edits: Vec::new(),
            resolved: self.scenario.resolved.clone(),
            repairs: Vec::new(),
            prices: Vec::new(),
            warnings: warnings(self.scenario),
            decisions: Vec::new(),
            open: review
                .open_findings()
                .map(|it| OpenFinding { id: it.id.clone(), obvious: Vec::new(), tried: 0 })
                .collect(),
            before: Arc::clone(review),
            after: Arc::clone(review),
            second: None,
            reviews: 1,
            spent: SearchBudget { runs: review.runs, events: review.events },
        }
    }
}

/// Returns what the reader warns of in a design, each with its help.
fn warnings(scenario: &Scenario) -> Vec<(String, Option<String>)> {
    let warnings = scenario.warnings.iter().filter(|it| !it.place.pointer.starts_with("/parameters"));
    warnings.map(|warning| (warning.says.clone(), warning.help.clone())).collect()
}

/// Lists a weakness of the repaired design as a decision, or else as open.
fn add_leftover(planner: &Planner<'_>, variant: &Variant, finding: &Weakness, result: &mut RepairedDesign) {
    let id = &finding.id;
    let targets = planner.targets.iter().filter(|target| target.id == *id && target.is_confirmed);
    let target = targets.max_by_key(|target| target.state != State::Repaired);

    // The target may be from the review of a rejected variant, and have a milder fault than the finding that is reported.
    let test = Test::of_finding(finding, variant, planner.bench.job.registry);
    let Some(choice) = target.zip(test).and_then(|(target, test)| choice(planner, variant, target, &test)) else {
        let attempts = target.map(|target| target.attempts.clone()).unwrap_or_default();
        let obvious = planner.bench.extended(variant, &attempts.obvious).changes_beyond(variant);
        result.open.push(OpenFinding { id: id.clone(), obvious, tried: attempts.tried });
        return;
    };

    match result.decisions.iter_mut().find(|decision| decision.choice == choice) {
        Some(decision) => decision.findings.push(id.clone()),
        None => result.decisions.push(Decision { choice, findings: vec![id.clone()] }),
    }
}

fn choice(planner: &Planner<'_>, variant: &Variant, target: &Target, test: &Test) -> Option<Choice> {
    let bench = planner.bench;
    let redesign = target.attempts.redesign.clone();
    if !matches!(redesign, None | Some(Redesign::DeadLetterQueue(_) | Redesign::DirectWrites(_))) {
        return redesign.map(Choice::Redesign);
    }

    let offers = target.attempts.offers.iter().map(|measures| {
        let steps =
            measures.iter().map(|it| Step { measure: it.clone(), purpose: target.id.clone(), is_kept: false });
        (steps.collect(), None)
    });
    let trade_offs =
        target.attempts.trade_offs.iter().map(|(steps, regression)| (steps.clone(), Some(regression.clone())));

    let mut choices = Vec::new();
    for (steps, known) in offers.chain(trade_offs) {
        let mut changed = bench.extended(variant, &steps);
        if changed.key == variant.key || !bench.passes(test, &changed) {
            continue;
        }
        for step in changed.steps_beyond(variant).iter().rev() {
            let fewer = bench.without(&changed, step);
            if fewer.key != variant.key && bench.passes(test, &fewer) && !step.measure.technique.adds_capacity() {
                changed = fewer;
            }
        }

        let regression = planner.objection(&changed).ok()?.or(known);
        let is_harmless = regression.is_none();
        choices.push(Choice::Offer {
            technique: changed.steps_beyond(variant).pop()?.measure.technique,
            changes: changed.changes_beyond(variant),
            edits: differences(&variant.draft.file, &changed.draft.file),
            regression: regression.map(Box::new),
        });
        if is_harmless {
            return choices.pop();
        }
    }
    choices.into_iter().next().or(redesign.map(Choice::Redesign))
}
