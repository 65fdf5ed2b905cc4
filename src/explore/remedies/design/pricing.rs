//! The repairs of a variant, each with its findings and its price.

use partita_check::{Concern, Subject};
use partita_kernel::Span;

use crate::remedies::change::{Edit, differences};
use crate::remedies::gate::{self, Regression};
use crate::remedies::price::{Cost, Price, lost_guarantees};
use crate::weaknesses::{Review, WeaknessSearch};

use super::bench::Bench;
use super::outcome::AppliedRepair;
use super::planner::{Planner, State};
use super::variant::{Step, Variant};
use super::witness::Witness;

const PRICED_DELAYS_MS: [u64; 6] = [250, 500, 1_000, 2_000, 6_000, 20_000];

/// The figures of resources that one run measures reliably.
const EQUIPMENT: [&str; 4] = ["replicas", "replica_time", "cores", "zones"];

pub(super) fn repairs(
    planner: &Planner<'_>,
    search: &WeaknessSearch,
    first: &Review,
    variant: &Variant,
) -> Vec<AppliedRepair> {
    let bench = planner.bench;
    let mut stages = vec![bench.original.clone()];
    let mut repairs = Vec::new();
    for (step, changes) in variant.steps.iter().zip(&variant.changes) {
        let earlier = &stages[repairs.len()];
        let later = bench.extended(earlier, [step]);

        let price = price(bench, earlier, &later);
        repairs.push(AppliedRepair {
            measure: step.measure.clone(),
            changes: changes.clone(),
            findings: vec![step.purpose.clone()],
            price,
            price_of_delay: price_of_delay(bench, search, step, [earlier, &later]),
            undo: Vec::new(),
            steps: vec![repairs.len()],
        });
        stages.push(later);
    }

    // A finding that has gone on the way belongs to the repair from which on its scenario holds.
    for target in planner.targets.iter().filter(|target| target.is_confirmed && target.state == State::Repaired) {
        if first.open_findings().any(|it| it.id == target.id)
            && repairs.iter().all(|repair| !repair.findings.contains(&target.id))
        {
            let place = stages[1..].partition_point(|stage| !bench.passes(&target.test, stage));
            if let Some(repair) = repairs.get_mut(place) {
                repair.findings.push(target.id.clone());
            }
        }
    }

    let mut repairs = joined(repairs);
    for repair in &mut repairs {
        repair.undo = edits_without(bench, variant, &repair.steps);
    }
    repairs
}

/// Returns the edits that take some steps out of a variant, or none if its other steps would then make other changes.
fn edits_without(bench: &Bench<'_>, variant: &Variant, steps: &[usize]) -> Vec<Edit> {
    let others = (0..variant.steps.len()).filter(|place| !steps.contains(place));
    let without = bench.extended(&bench.original, others.clone().map(|place| &variant.steps[place]));
    if !without.changes.iter().map(Vec::len).eq(others.map(|place| variant.changes[place].len())) {
        return Vec::new();
    }
    differences(&variant.draft.file, &without.draft.file)
}

/// Joins a repair that only tunes an earlier one with that one.
fn joined(repairs: Vec<AppliedRepair>) -> Vec<AppliedRepair> {
    let mut joined = Vec::<AppliedRepair>::new();
    for repair in repairs {
        let tunes = |earlier: &&mut AppliedRepair| {
            repair.changes.iter().all(|new| earlier.changes.iter().any(|old| old.continued_by(new).is_some()))
        };
        let Some(earlier) = joined.iter_mut().find(tunes) else {
            joined.push(repair);
            continue;
        };

        earlier.steps.extend(&repair.steps);
        for old in &mut earlier.changes {
            for new in &repair.changes {
                *old = old.continued_by(new).unwrap_or_else(|| old.clone());
            }
        }
        earlier.findings.retain(|id| !repair.findings.contains(id));
        earlier.findings.extend(repair.findings);
        earlier.price.guarantees.extend(repair.price.guarantees);
        earlier.price.costs.extend(repair.price.costs);
        earlier.price.costs.sort_by_key(|cost| cost.concern);
        earlier.price_of_delay = repair.price_of_delay.or(earlier.price_of_delay.take());
    }
    joined
}

/// A limit or a timeout fails requests that would only have been slow. This finds the delay at which that begins.
fn price_of_delay(
    bench: &Bench<'_>,
    search: &WeaknessSearch,
    step: &Step,
    stages: [&Variant; 2],
) -> Option<Regression> {
    let draft = &stages[0].draft;
    let callees = || draft.facts.services.iter().filter(|it| step.measure.affects_calls_to(&it.name, draft));
    let delays = PRICED_DELAYS_MS
        .map(Span::from_millis)
        .into_iter()
        .filter(|&delay| draft.facts.clients.iter().any(|it| it.timeout > delay));

    delays.flat_map(|delay| callees().map(move |callee| (&callee.name, delay))).find_map(|(callee, delay)| {
        let witness = Witness::new(&search.file_with_delay(callee, delay)?, &bench.original, bench.job.registry)?;
        let [before, after] = stages.map(|stage| bench.detailed_outcome(&witness, stage));
        gate::under_delay(callee, delay, [&*before?, &*after?], false)
    })
}

/// The price comes from one pair of runs, so it leaves out the tails and the peaks, which differ by chance.
fn price(bench: &Bench<'_>, earlier: &Variant, later: &Variant) -> Price {
    let guarantees = lost_guarantees(&earlier.scenario.guarantees(), &later.scenario.guarantees());
    let [Some(before), Some(after)] = [earlier, later].map(|it| bench.detailed_outcome(&bench.healthy, it)) else {
        return Price { guarantees, ..Price::default() };
    };

    let all = Price::of(&[[&before.sheet, &after.sheet]]).costs;
    let mut costs = Vec::<Cost>::new();
    for cost in &all {
        let is_listed = match (&cost.before.subject, cost.before.name) {
            (Subject::Client(_), "availability" | "degraded") => true,
            // The latency of a whole client repeats that of its endpoints, and a p90 often repeats the median.
            (Subject::Client(client), "latency_p50" | "latency_p90") => {
                later.scenario.resolved["clients"][client]["endpoints"].is_null()
                    && costs.iter().all(|it| (&it.before.subject, it.after) != (&cost.before.subject, cost.after))
            }
            (_, name) => EQUIPMENT.contains(&name),
        };
        if is_listed {
            costs.push(Cost { concern: cost.concern.min(Concern::Resources), ..cost.clone() });
        }
    }
    Price { guarantees, costs, ..Price::default() }
}
