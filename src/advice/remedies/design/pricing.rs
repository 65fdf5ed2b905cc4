//! The repairs of a variant with their findings, and their price. Each figure compares the user's file with the repaired one.

use partita_check::{Concern, Quantity, Subject};
use partita_kernel::Span;

use crate::remedies::change::{Edit, differences, set};
use crate::remedies::price::{Cost, EJECTIONS, Price, lost_guarantees};
use crate::remedies::strain::{Strain, guarded_services};
use crate::remedies::trial::healthy_file;
use crate::weaknesses::{Review, seconds};

use super::bench::Bench;
use super::outcome::{AppliedRepair, WholePrice};
use super::planner::{Planner, State};
use super::variant::Variant;

/// Under a strain, a share counts from this difference in parts per billion, and a number of calls from about as much.
const STRAINED_SHARE: u64 = 10_000_000;
const STRAINED_COUNT: u64 = 12;

const PRICED_DELAYS_MS: [u64; 6] = [250, 500, 1_000, 2_000, 6_000, 20_000];

/// The figures of resources that one run measures reliably.
const EQUIPMENT: [&str; 4] = ["replicas", "replica_time", "cores", "zones"];

pub(super) fn repairs(planner: &Planner<'_>, first: &Review, variant: &Variant) -> Vec<AppliedRepair> {
    let bench = planner.bench;
    let whole = costs(bench, [&bench.original, variant], None);
    let mut stages = vec![bench.original.clone()];
    let mut repairs = Vec::new();
    for (step, changes) in variant.steps.iter().zip(&variant.changes) {
        let earlier = &stages[repairs.len()];
        let later = bench.extended(earlier, [step]);

        let own = costs(bench, [earlier, &later], None);
        let shared = whole.iter().filter(|cost| own.iter().any(|it| is_same_figure(it, cost)));
        let guarantees = lost_guarantees(&earlier.scenario.guarantees(), &later.scenario.guarantees());
        repairs.push(AppliedRepair {
            measure: step.measure.clone(),
            changes: changes.clone(),
            findings: vec![step.purpose.clone()],
            price: Price { guarantees, costs: shared.cloned().collect(), ..Price::default() },
            undo: Vec::new(),
            precaution: None,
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
        earlier.price.costs.retain(|cost| !repair.price.costs.contains(cost));
        earlier.price.costs.extend(repair.price.costs);
        earlier.price.costs.sort_by_key(|cost| cost.concern);
    }
    joined
}

/// Returns the price of a variant without faults, at twice the load, and from the smallest delay of each guarded service that has one.
/// If callers now eject replicas, it also has the first brief outage that makes them do so.
pub(super) fn prices(bench: &Bench<'_>, variant: &Variant) -> Vec<WholePrice> {
    let facts = &bench.original.draft.facts;
    let changes = variant.changes.concat();
    let price = |strain: Option<Strain>| {
        let costs = costs(bench, [&bench.original, variant], strain.as_ref());
        let edits = edits_for(bench, strain.as_ref());
        (!costs.is_empty()).then(|| WholePrice { strain, edits, price: Price { costs, ..Price::default() } })
    };
    if changes.is_empty() {
        return Vec::new();
    }

    let mut prices = Vec::from_iter(price(None));
    prices.extend(price(Some(Strain::DoubleLoad)));

    let patience = facts.clients.iter().map(|client| client.timeout).max().unwrap_or_default();
    for service in guarded_services(&changes, facts) {
        let delays = PRICED_DELAYS_MS.map(Span::from_millis).into_iter().filter(|&delay| delay < patience);
        let mut priced =
            delays.filter_map(|delay| price(Some(Strain::Delay { service: service.name.clone(), delay })));
        prices.extend(priced.find(|it| it.price.costs.iter().any(|cost| cost.before.name != EJECTIONS)));
    }

    if changes.iter().any(|change| change.concerns("outlier_detection")) {
        let called = facts.services.iter().filter(|service| !service.callers.is_empty());
        let mut blips = called.filter_map(|service| price(Some(Strain::Blip(service.name.clone()))));
        prices.extend(blips.find(|blip| blip.price.has(EJECTIONS)));
    }
    prices
}

/// Returns the edits that put the user's file under a strain, or under no fault at all.
fn edits_for(bench: &Bench<'_>, strain: Option<&Strain>) -> Vec<Edit> {
    let scenario = &bench.original.scenario;
    let mut wanted = healthy_file(scenario, (bench.request_rate * seconds(scenario.duration)) as u64, strain);

    // Only the other phases depend on the file's faults.
    let hypothesis = &scenario.resolved["hypothesis"];
    if ["before", "during", "after"]
        .iter()
        .all(|phase| hypothesis[phase].get(0).is_none() && !hypothesis[phase].is_object())
    {
        wanted["hypothesis"] = hypothesis.clone();
    }

    let fields =
        ["faults", "nemesis", "swarm", "chaos", "maybe", "expected_verdict", "hypothesis", "warm_up", "duration"];
    let changed = fields.into_iter().filter(|&name| {
        wanted[name] != scenario.resolved[name]
            && !(wanted[name].is_null() && bench.original.draft.file[name].is_null())
    });
    changed.map(|name| Edit { pointer: format!("/{name}"), value: wanted[name].clone() }).collect()
}

/// The price comes from one pair of runs, so it leaves out the tails and the peaks, which differ by chance.
fn costs(bench: &Bench<'_>, variants: [&Variant; 2], strain: Option<&Strain>) -> Vec<Cost> {
    let edits = edits_for(bench, strain);
    let outcomes = variants.map(|variant| {
        let mut file = variant.draft.file.clone();
        edits.iter().for_each(|edit| set(&mut file, &edit.pointer, edit.value.clone()));
        bench.outcome(&file, bench.job.seed, true)
    });
    let [Some(before), Some(after)] = outcomes else { return Vec::new() };

    let all = Price::of(&[[&before.sheet, &after.sheet]]).costs;
    let mut costs = Vec::<Cost>::new();
    for cost in all.iter().filter(|cost| !all.iter().any(|other| is_of_endpoint(other, cost))) {
        let is_listed = match (&cost.before.subject, cost.before.name) {
            (Subject::Client(_), "availability" | "degraded" | "latency_p50") => strain.is_none() || is_large(cost),
            (Subject::Client(_) | Subject::Service(_), EJECTIONS) => strain.is_some(),
            (Subject::Service(_), "optional_calls_failed") => is_large(cost),
            (_, name) => strain.is_none() && EQUIPMENT.contains(&name),
        };
        if is_listed {
            costs.push(Cost { concern: cost.concern.min(Concern::Resources), ..cost.clone() });
        }
    }
    costs
}

/// Whether a cost is the part of a client's cost that one of its endpoints has, and so says the same more exactly.
fn is_of_endpoint(part: &Cost, whole: &Cost) -> bool {
    let (Subject::Client(endpoint), Subject::Client(client)) = (&part.before.subject, &whole.before.subject) else {
        return false;
    };
    part.before.name == whole.before.name && endpoint.split_once('/').is_some_and(|(of, _)| of == client)
}

fn is_large(cost: &Cost) -> bool {
    match (cost.before.quantity, cost.after) {
        (Quantity::Share(before), Quantity::Share(after)) => before.abs_diff(after) >= STRAINED_SHARE,
        (Quantity::Time(before), Quantity::Time(after)) => after >= before.times(2),
        (Quantity::Count(before), Quantity::Count(after)) => after >= before + STRAINED_COUNT,
        _ => false,
    }
}

fn is_same_figure(one: &Cost, other: &Cost) -> bool {
    (one.before.name, &one.before.subject) == (other.before.name, &other.before.subject)
}
