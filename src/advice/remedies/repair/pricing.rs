//! The runs that price a repair. The design as it is written shows the latency, and only the faults of a failure show that a strict
//! quorum is less available than a sloppy one.

use std::collections::BTreeSet;
use std::sync::Arc;

use partita_check::Concern;
use partita_scenario::{Document, Scenario, WholeFailure};

use crate::remedies::change::Change;
use crate::remedies::gate::{self, Regression};
use crate::remedies::price::Price;
use crate::remedies::row::Row;
use crate::remedies::strain::Strain;
use crate::remedies::trial::HEALTHY_REQUESTS;

use super::runs::{PlannedRun, RunResult, Wanted};
use super::variant::Design;

/// The numbers of seeds with the design as it is written, and with the faults of the failure.
const WRITTEN_SEEDS: usize = 3;
const FAILURE_SEEDS: usize = 5;

/// Without faults, a repair has to keep this percentage of the design's availability. A system that answers nothing is safe too.
const LEAST_ANSWERS: u64 = 50;

/// Returns pairs of runs of the unchanged and the changed design: without faults, as written, under the failure, and under strains.
pub(super) fn price_runs(
    design: &Design,
    changed: &Scenario,
    changes: &[Change],
    failure: &WholeFailure,
) -> Option<Vec<PlannedRun>> {
    let sides = [&*design.scenario, changed];
    let calm = sides.map(|it| design.original.healthy(it, HEALTHY_REQUESTS, None));
    let written = sides.map(|it| without_swarm(design, it).map(Scenario::audited));
    let failing = sides.map(|it| failure.on(it, &design.original.registry).ok());

    let mut runs = Vec::new();
    let groups =
        [(calm, 1, Wanted::Health), (written, WRITTEN_SEEDS, Wanted::Price), (failing, FAILURE_SEEDS, Wanted::Price)];
    let strained = strains(design, changes)
        .into_iter()
        .map(|strain| (sides.map(|it| design.original.healthy(it, 0, Some(&strain))), 1, Wanted::Health));
    for ([before, after], seeds, wanted) in groups.into_iter().chain(strained) {
        let pair = [before?, after?].map(Arc::new);
        for seed in (0..seeds as u64).map(|offset| pair[0].seed.wrapping_add(offset)) {
            runs.extend(pair.clone().map(|scenario| PlannedRun { scenario, seed, wanted }));
        }
    }
    Some(runs)
}

fn strains(design: &Design, changes: &[Change]) -> Vec<Strain> {
    let mut strains = Strain::of_gate(changes, &design.scenario.design_facts());
    strains.retain(|strain| design.original.healthy(&design.scenario, 0, Some(strain)).is_some());
    strains
}

fn without_swarm(design: &Design, scenario: &Scenario) -> Option<Scenario> {
    let mut file = scenario.resolved.clone();
    file.as_object_mut()?.shift_remove("swarm");
    let scenario = Scenario::read(&Document::without_text(&file), &design.original.registry).ok()?;
    Some(design.original.cancellable(scenario))
}

/// Confirms a row with the results of all [`price_runs`]; `None` if the change silences the system.
pub(super) fn priced_row(design: &Design, mut row: Row, results: &[RunResult]) -> Option<Row> {
    let ([before, after], pairs) = results.as_chunks::<2>().0.split_first()?;
    if after.availability * 100 < before.availability * LEAST_ANSWERS {
        return None;
    }

    let (written, pairs) = pairs.split_at(WRITTEN_SEEDS);
    let (failing, strained) = pairs.split_at(FAILURE_SEEDS);
    let mut costs = price_of(failing)?.costs;
    costs.retain(|cost| cost.before.name == "availability" && cost.concern == Concern::Clients);

    // A figure near its limit exceeds it now and then by chance, so most seeds have to agree.
    let refutations = |side: usize, check| written.iter().filter(|pair| pair[side].refuted.contains(check)).count();
    let checks: BTreeSet<_> = written.iter().flat_map(|[_, after]| &after.refuted).collect();
    let broken =
        checks.into_iter().filter(|check| refutations(0, check) == 0 && refutations(1, check) * 2 > WRITTEN_SEEDS);

    // A repair of data may cost time.
    let changed = after.outcome.as_ref()?;
    row.regressions = gate::regressions(before.outcome.as_ref()?, changed, changed);
    row.regressions.retain(|regression| !matches!(regression, Regression::Expectation(_)));
    row.regressions.extend(broken.cloned().map(Regression::Expectation));
    row.regressions.extend(strains(design, &row.changes).iter().zip(strained).find_map(
        |(strain, [before, after])| gate::under_strain(strain, before.outcome.as_ref()?, after.outcome.as_ref()?),
    ));

    // These runs have other seeds than the replays, and the file's own faults, so they may show a failure that the hunt has missed.
    let mut changed_runs = results.iter().skip(1).step_by(2);
    let failure = changed_runs.find_map(|run| run.hunt.found.as_ref());
    row.regressions.extend(failure.map(|(_, failure)| Regression::Refuted(failure.name())));

    row.replays.as_mut()?.price = Price { costs, ..Price::default() };
    Some(Row { is_confirmed: true, price: price_of(written)?, ..row })
}

fn price_of(pairs: &[[RunResult; 2]]) -> Option<Price> {
    let sheets =
        pairs.iter().map(|[before, after]| Some([&before.outcome.as_ref()?.sheet, &after.outcome.as_ref()?.sheet]));
    Some(Price::of(&sheets.collect::<Option<Vec<_>>>()?))
}
