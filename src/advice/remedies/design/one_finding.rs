//! The repair of one weakness, as rows for `why`.
//!
//! The original design is not reviewed again. It runs only in the scenarios that a changed design fails.

use std::sync::Arc;

use crate::remedies::budget::{SearchBudget, SearchEnd};
use crate::remedies::change::{Change, Edit, Versions, edits};
use crate::remedies::driver::Search;
use crate::remedies::result::{Judge, Remedies};
use crate::remedies::row::{NearMiss, ReviewEvidence, Row};
use crate::remedies::search::RemedySearch;
use crate::remedies::trial::FailingFile;
use crate::weaknesses::{DEFAULT_EVENTS, Level, WeaknessId, WeaknessSearch};
use partita_scenario::settings::WholeNumber;

use super::bench::{Bench, DesignRepair};
use super::planner::Target;
use super::rounds::{Rounds, Terms};
use super::variant::Variant;
use super::witness::{Test, Witness};

const LISTED_TRADE_OFFS: usize = 2;

impl DesignRepair<'_> {
    /// `file` is the scenario of the finding. Returns `None` if the design cannot be run.
    pub(crate) fn of_finding(
        &self,
        id: &WeaknessId,
        file: &FailingFile<'_>,
        budget: SearchBudget,
    ) -> Option<Remedies> {
        let search = WeaknessSearch::new(self.document, self.registry, self.scenario, self.seed, DEFAULT_EVENTS);
        let bench = Bench::new(self, &search, budget)?;
        let mut witness = Witness::new(&file.scenario.resolved, &bench.original, self.registry)?;
        witness.seed = file.run.seed;

        let mut rounds =
            Rounds::new(&bench, &search, Terms { only: Some(id), accepted: &[], events: DEFAULT_EVENTS });
        rounds.planner.targets.push(Target::new(id, Test::Holds(witness, id.clone()), true));
        rounds.improve();
        let rows = rows(&mut rounds);

        let left = budget.less(bench.spent());
        let confirmation = RemedySearch::new(file.document, self.registry, file.scenario, &file.run, left, &[]);
        let mut confirmation = confirmation.with_needed_faults(&file.run, &file.needed).without_candidates();
        confirmation.run(self.pool, &|_| bench.show(None));

        let rows =
            rows.into_iter().map(|(variant, row)| under_more_seeds(&bench, &mut confirmation, file, &variant, row));
        let (closest, remedies): (Vec<_>, Vec<_>) = rows.partition(|row| row.is_insufficient);
        bench.charge(confirmation.spent());

        let targets = &rounds.planner.targets;
        let has_remedy = remedies.iter().any(|row| row.is_confirmed && !row.is_trade_off());
        let end = if has_remedy { None } else { budget.end_after(bench.spent()) };
        Some(Remedies {
            judge: Judge::Review(id.clone()),
            remedies,
            closest,
            redesign: if has_remedy {
                None
            } else {
                targets.iter().rev().find_map(|it| it.attempts.redesign.clone())
            },
            pinned: Vec::new(),
            fixed: Vec::new(),
            tried: targets.iter().map(|target| target.attempts.tried).sum(),
            spent: bench.spent(),
            end: (!self.pool.is_cancelled()).then_some(end.unwrap_or(SearchEnd::Found)),
            ..confirmation.result()
        })
    }
}

/// Returns the best reviewed design. Unless that is enough, the trade-offs follow, or else the obvious change that has failed.
fn rows(rounds: &mut Rounds<'_>) -> Vec<(Variant, Row)> {
    let best = rounds.best().map(|place| rounds.reviewed[place].variant.clone());
    let planner = &rounds.planner;
    let bench = planner.bench;

    // The budget may have ended before the first review.
    let base = best.unwrap_or_else(|| planner.current.clone());
    let mut rows = Vec::new();
    let is_complete = !bench.job.pool.is_cancelled() || rounds.reviewed.iter().any(|it| it.variant.key == base.key);
    if !base.steps.is_empty()
        && is_complete
        && let Ok(regression) = planner.objection(&base)
    {
        let row = Row { regressions: Vec::from_iter(regression), ..reviewed_row(rounds, &base) };
        if !row.is_insufficient {
            return vec![(base, row)];
        }
        rows.push((base.clone(), row));
    }

    let trade_offs = planner.targets.iter().flat_map(|target| &target.attempts.trade_offs);
    for (steps, regression) in trade_offs.take(LISTED_TRADE_OFFS) {
        let variant = bench.extended(&base, steps);
        if variant.key != base.key && rows.iter().all(|(listed, _)| listed.key != variant.key) {
            let row = Row { regressions: vec![regression.clone()], ..reviewed_row(rounds, &variant) };
            rows.push((variant, row));
        }
    }

    if rows.is_empty() {
        rows.extend(obvious_row(bench, &planner.targets[0]));
    }
    rows
}

fn reviewed_row(rounds: &Rounds<'_>, variant: &Variant) -> Row {
    let techniques = variant.steps.iter().map(|step| step.measure.technique.clone()).collect();
    let row = Row { techniques, ..Row::of(variant.changes.concat()) };
    let Some(reviewed) = rounds.reviewed.iter().find(|it| it.variant.key == variant.key) else { return row };

    let review = &reviewed.review;
    let mut wanted = review.findings.iter().filter(|finding| rounds.is_wanted(finding));
    let remaining = wanted.find(|finding| finding.level != Level::Note || rounds.outlives_repair(finding)).cloned();
    Row {
        is_confirmed: remaining.is_none() && !review.experiments.iter().any(|report| report.is_missing()),
        is_insufficient: remaining.as_ref().is_some_and(|finding| finding.level == Level::Weakness),
        review: Some(ReviewEvidence { review: Arc::clone(review), remaining }),
        ..row
    }
}

fn obvious_row(bench: &Bench<'_>, target: &Target) -> Option<(Variant, Row)> {
    let variant = bench.extended(&bench.original, &target.attempts.obvious);
    variant.steps.first()?;

    let witness = target.test.witness();
    let before = bench.faulty_outcome(witness, &bench.original, 0)?;
    let after = bench.faulty_outcome(witness, &variant, 0)?;
    let miss = Some(NearMiss::of(&before, &after));
    let row = Row { is_insufficient: true, miss, ..Row::of(variant.changes.concat()) };
    Some((variant, row))
}

/// Adds the evidence and the price from the scenario of the finding under many seeds.
fn under_more_seeds(
    bench: &Bench<'_>,
    confirmation: &mut RemedySearch,
    file: &FailingFile<'_>,
    variant: &Variant,
    mut row: Row,
) -> Row {
    let of_scale = raised_starts(file, variant);
    row.edits.extend(of_scale.clone());
    if row.is_insufficient {
        return row;
    }

    let mut changes = row.changes.clone();
    changes.extend(of_scale.into_iter().map(|edit| Change { edit, ..row.changes[0].clone() }));
    let tested_edits = edits(&changes);
    confirmation.test(changes);
    confirmation.run(bench.job.pool, &|_| bench.show(None));

    // The search may also have tried the changes with a companion, such as a spare standby. Those runs say nothing about this row.
    match confirmation.result().remedies.into_iter().find(|it| edits(&it.changes) == tested_edits) {
        Some(tested) => Row {
            changes: row.changes,
            techniques: row.techniques,
            is_confirmed: row.is_confirmed && tested.is_confirmed,
            regressions: row.regressions,
            review: row.review,
            ..tested
        },
        None => Row { is_confirmed: false, miss: confirmation.last_miss(), ..row },
    }
}

/// The scenario of a finding starts each autoscaler at its settled size, which may lie below a new minimum.
fn raised_starts(file: &FailingFile<'_>, variant: &Variant) -> Vec<Edit> {
    let versions = Versions { file: &file.document.tree().to_value(), resolved: &file.scenario.resolved };
    let mut edits = Vec::new();
    for (name, _) in file.scenario.services() {
        let least = &variant.scenario.resolved["services"][name]["scale"]["min"];
        if versions.resolved["services"][name]["scale"]["initial"]
            .as_count()
            .is_some_and(|it| Some(it) < least.as_count())
        {
            edits.push(versions.edit(&format!("/services/{name}/scale/initial"), least.clone()));
        }
    }
    edits
}
