//! Finds out what a repair is good for if the scenarios of all findings hold without it.
//!
//! Those scenarios do not show that it is needless. A second replica removes a single point of failure, but only a review finds that
//! callers then have to avoid a bad one. So the design without that repair gets a review of its own.

use crate::weaknesses::{Level, Review, WeaknessId};

use super::outcome::{AppliedRepair, Precaution};
use super::planner::Planner;
use super::rounds::{Reviewed, Rounds};
use super::variant::{Step, Variant};

/// Marks a repair as a precaution, or adds the findings that it prevents.
pub(super) fn examine(rounds: &mut Rounds<'_>, best: &Reviewed, repair: &mut AppliedRepair) {
    let bench = rounds.planner.bench;

    // A repair on which another one builds cannot be left out by itself.
    if repair.undo.is_empty() || bench.has_to_stop() {
        return;
    }

    let steps: Vec<_> = repair.steps.iter().map(|&place| &best.variant.steps[place]).collect();
    let fewer = bench.extended(&bench.original, best.variant.steps.iter().filter(|step| !steps.contains(step)));

    // A change that was made for one finding may by now be needed only for another.
    if let Some(id) = finding_in_need(&rounds.planner, &repair.findings, [&best.variant, &fewer]) {
        add_finding(repair, id);
        return;
    }

    let Some(reason) = reason_to_keep(&rounds.planner, &steps, [&best.variant, &fewer]) else { return };
    let (_, review) = rounds.plain_review(&fewer, bench.job.seed, false);
    if bench.job.pool.is_cancelled() {
        return;
    }

    // The only notes of this review are those of its hunt, which has found damage to data.
    let levels = [Level::Weakness, Level::Unclear, Level::Note];
    let finds_more = levels.into_iter().any(|level| !further_findings(&review, &best.review, level).is_empty());
    let is_complete = review.experiments.iter().all(|report| !report.is_missing());
    if !finds_more && is_complete && review.exit_code() == best.review.exit_code() {
        repair.precaution = Some(reason);
    }

    for id in further_findings(&review, &best.review, Level::Weakness) {
        add_finding(repair, id);
    }
}

/// Returns a finding with a scenario that only the first variant passes, even if that finding stays open in another scenario. The
/// `listed` findings come first.
fn finding_in_need<'p>(
    planner: &'p Planner<'_>,
    listed: &[WeaknessId],
    [variant, fewer]: [&Variant; 2],
) -> Option<&'p WeaknessId> {
    let bench = planner.bench;
    let mut targets: Vec<_> = planner.targets.iter().filter(|target| !target.is_for_margin).collect();
    targets.sort_by_key(|target| !listed.contains(&target.id));

    let in_need = targets.into_iter().find(|it| bench.fails(&it.test, fewer) && bench.passes(&it.test, variant));
    in_need.map(|target| &target.id)
}

fn add_finding(repair: &mut AppliedRepair, id: &WeaknessId) {
    if !repair.findings.contains(id) {
        repair.findings.push(id.clone());
    }
}

/// Returns why the planner has kept some steps that no target needs; `None` if an open weakness or the gate needs them.
fn reason_to_keep(planner: &Planner<'_>, steps: &[&Step], [variant, fewer]: [&Variant; 2]) -> Option<Precaution> {
    if steps.iter().any(|step| planner.is_stuck(&step.purpose)) || !planner.passes_gate(fewer) {
        return None;
    }

    let mut margins = planner.targets.iter().filter(|target| target.is_for_margin);
    if margins.any(|it| planner.bench.fails(&it.test, fewer) && planner.bench.passes(&it.test, variant)) {
        Some(Precaution::Margin)
    } else if steps.iter().any(|step| planner.softens_transition(step, [variant, fewer])) {
        Some(Precaution::SoftensTransition)
    } else if steps.iter().any(|step| step.is_kept) {
        Some(Precaution::Companion)
    } else {
        steps.iter().any(|step| planner.is_only_guard(variant, step)).then_some(Precaution::OnlyGuard)
    }
}

/// Returns the findings of a level that only the first review has, without the accepted ones.
fn further_findings<'r>(review: &'r Review, other: &Review, level: Level) -> Vec<&'r WeaknessId> {
    let is_known = |id: &WeaknessId| other.findings.iter().any(|it| it.id == *id && it.level == level);
    let of_level = review.findings.iter().filter(|it| it.level == level && !it.is_accepted);
    of_level.map(|finding| &finding.id).filter(|id| !is_known(id)).collect()
}
