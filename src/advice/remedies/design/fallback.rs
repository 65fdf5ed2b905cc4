//! Asks the general search for a finding that no usual measure repairs, for example in a kind of the user's own.

use partita_scenario::{Document, Run, Scenario};

use crate::remedies::budget::SearchBudget;
use crate::remedies::change::{Action, Change, Relevance};
use crate::remedies::driver::Search;
use crate::remedies::measures::Measure;
use crate::remedies::row::{Harm, Row};
use crate::remedies::search::RemedySearch;

use super::bench::Bench;

/// The budget of runs if only the settings that the cause names are tried.
const NARROW_RUNS: u64 = 60;

#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Breadth {
    /// Only what the cause names, and nothing that removes a protection. Nobody reads such a change before it is written.
    Named,
    All,
}

/// Returns the changes under which a refuted scenario holds, and the number of those that were tried.
pub(super) fn found_measures(
    bench: &Bench<'_>,
    scenario: &Scenario,
    run: &Run,
    breadth: Breadth,
) -> (Vec<Measure>, u64) {
    let left = bench.budget.less(bench.spent());
    let most_runs = if breadth == Breadth::Named { NARROW_RUNS } else { u64::MAX };
    let budget = SearchBudget { runs: most_runs.min(left.runs / 2), events: left.events / 2 };

    let search = RemedySearch::new(
        &Document::without_text(&scenario.resolved),
        bench.job.registry,
        scenario,
        run,
        budget,
        bench.job.avoided,
    );
    let mut search = search.for_proposals(breadth == Breadth::Named);
    search.run(bench.job.pool, &|_| bench.show(None));
    bench.charge(search.spent());

    let found = search.result();
    let rows =
        found.remedies.into_iter().filter(|row| !is_dodge(row) && (breadth == Breadth::All || is_conventional(row)));
    (rows.map(|row| Measure::of_changes(row.changes)).collect(), found.tried)
}

fn is_dodge(row: &Row) -> bool {
    // Dozens of attempts only wait for the end of the fault.
    row.changes.iter().any(|change| change.keeps_trying && change.growth() > Some(3))
        || row.relies_on_timing
        || row.harms().iter().any(|harm| matches!(harm, Harm::OutlastsFault | Harm::PassesByChance))
}

fn is_conventional(row: &Row) -> bool {
    // The table has already tried capacity and new guards, with fitted values.
    let is_plain = |change: &Change| {
        let is_of_author = ["reads", "at_once", "timeout", "target"].iter().any(|name| change.concerns(name));
        change.relevance == Relevance::Cause
            && !is_of_author
            && !change.is_removal()
            && !change.is_capacity
            && !matches!(change.action, Action::Add(_))
    };
    !row.is_trade_off() && row.changes.iter().all(is_plain)
}
