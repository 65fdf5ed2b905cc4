//! Sweeps that another version of Partita has started.

use crate::explore::{Row, Sweep};
use crate::scenario::RunOptions;

use super::journal::JournalHeader;
use super::many::{Rows, by_point};
use super::output::CommandError;
use super::timed::quietly;

/// Refuses to continue a sweep of another version whose runs differ from this version's. The first of its `rows` at each point is
/// run again; they are read only if the versions differ.
pub(super) fn check_alike(
    sweep: &Sweep,
    header: &JournalHeader,
    rows: impl FnOnce() -> Result<Rows, CommandError>,
) -> Result<(), CommandError> {
    if header.partita == env!("CARGO_PKG_VERSION") {
        return Ok(());
    }
    let rows = rows()?;
    for &row in by_point(&rows, sweep.points.len()).iter().filter_map(|rows| rows.first()) {
        let options = RunOptions { seed: row.seed, keep_trace: false };
        let (run, _) = quietly(|| sweep.points[row.point].scenario.run(options))?;
        let now = Row::new(row.index, row.point, &run, sweep.detail);
        let told = |row: &Row| (row.digest, row.verdict.clone(), row.failure.clone());
        if told(&now) != told(row) {
            return Err(CommandError::usage(format!(
                "error: this sweep was started by Partita {}, whose run of seed {} was different: choose another \
                 folder",
                header.partita, row.seed
            )));
        }
    }
    Ok(())
}
