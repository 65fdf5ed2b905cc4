//! Keeps the runs of builds that simulate differently out of one sweep.
//!
//! Most corrections change only a few kinds of run. So a journal of another version or revision is not refused at once: its rows are
//! replayed, and the sweep goes on if this build repeats them.

use std::collections::BTreeSet;

use partita_explore::{Row, Rows, Sweep};
use partita_scenario::{RunOptions, SIMULATION_REVISION};

use super::journal::JournalHeader;
use super::many;
use super::output::CommandError;
use super::timed::quietly;

/// The size of the sample that is replayed first. It is all that is replayed of the current revision.
const MOST_REPLAYS: usize = 64;

/// The index of a row, and the header and the rows of the journal that holds it.
type StoredRow<'a> = (u64, &'a JournalHeader, &'a Rows);

/// Replays the rows that other builds may have written, and fails at the first difference.
pub(super) fn check_alike<'a>(
    sweep: &Sweep,
    journals: impl IntoIterator<Item = (&'a JournalHeader, &'a Rows)>,
) -> Result<(), CommandError> {
    let has_own_code = sweep.points.iter().any(|point| point.scenario.may_run_own_code());
    let foreign = journals.into_iter().filter(|(header, _)| has_own_code || !header.is_current());
    let mut stored: Vec<_> =
        foreign.flat_map(|(header, rows)| rows.indexes().map(move |index| (index, header, rows))).collect();
    let mut replayed = sample(stored.clone());

    // A correction may have changed any one run of another revision.
    let sampled: BTreeSet<_> = replayed.iter().map(|&(index, ..)| index).collect();
    stored.retain(|(index, header, _)| header.revision != Some(SIMULATION_REVISION) && !sampled.contains(index));
    replayed.extend(stored);
    if replayed.is_empty() {
        return Ok(());
    }

    let progress = many::progress(replayed.len() as u64);
    let result = progress.wrap_iter(replayed.into_iter()).try_for_each(|stored| replay(sweep, stored));
    progress.finish_and_clear();
    result
}

/// Chooses the rows to replay. A correction often changes only rare failures, so one row of each outcome at each point comes first.
fn sample(mut rows: Vec<StoredRow<'_>>) -> Vec<StoredRow<'_>> {
    rows.sort_by_key(|&(index, ..)| index);
    let mut outcomes = BTreeSet::new();
    let (representatives, others): (Vec<_>, Vec<_>) = rows
        .into_iter()
        .partition(|&(index, _, rows)| outcomes.insert(rows.get(index).map(|row| (row.point, row.failure.clone()))));

    let mut sample = evenly_spaced(&representatives, MOST_REPLAYS);
    sample.extend(evenly_spaced(&others, MOST_REPLAYS - sample.len()));
    sample
}

/// Returns up to `most` items at equal distances, from the first to the last.
fn evenly_spaced<T: Copy>(items: &[T], most: usize) -> Vec<T> {
    let count = most.min(items.len());
    (0..count).map(|step| items[step * (items.len() - 1) / (count - 1).max(1)]).collect()
}

fn replay(sweep: &Sweep, (index, header, rows): StoredRow<'_>) -> Result<(), CommandError> {
    let stored = &*rows.get(index).expect("the index is one of these rows");
    let options = RunOptions { seed: stored.seed, keep_trace: false };
    let (run, _) = quietly(|| sweep.points[stored.point].scenario.run(options))?;
    let Some(difference) = difference(stored, &Row::new(stored.index, stored.point, &run, sweep.detail)) else {
        return Ok(());
    };

    let build = if header.partita == env!("CARGO_PKG_VERSION") { "another build of " } else { "" };
    let point = if sweep.points.len() > 1 { format!(" at point {}", stored.point) } else { String::new() };
    Err(CommandError::usage(format!(
        "error: this sweep has runs of {build}Partita {}, whose run of seed {}{point} differs in its {difference}: finish the \
         sweep with that build, or start it again in another folder",
        header.partita, stored.seed
    )))
}

/// Names the first result of a stored row that its replay does not repeat. A later build may add figures and coverage entries to an
/// unchanged run, so those are no difference.
fn difference(stored: &Row, replayed: &Row) -> Option<String> {
    let counts = |row: &Row| [row.simulated_ns, row.events, row.sent, row.dropped, row.invoked, row.answered];
    let parts = [
        ("verdict", stored.verdict == replayed.verdict && stored.class == replayed.class),
        ("failure", stored.failure == replayed.failure),
        ("digest", stored.digest == replayed.digest),
        ("counts", counts(stored) == counts(replayed)),
        ("latencies", stored.latencies == replayed.latencies && stored.latency == replayed.latency),
        ("availability", stored.served == replayed.served),
        ("series", stored.series == replayed.series),
        ("requests", stored.requests == replayed.requests),
    ];
    if let Some((part, _)) = parts.into_iter().find(|(_, is_same)| !is_same) {
        return Some(part.to_owned());
    }

    // A row has these two marks only if they apply, so their absence is a result too.
    let mut columns = stored.figures.iter().map(|(column, _)| column.as_str()).chain([Row::NOT_JUDGED, Row::STARVED]);
    let column = columns.find(|column| stored.measure(column) != replayed.measure(column))?;
    Some(format!("figure `{column}`"))
}
