//! The folder of a sweep, as `sweep` and `collect` open and finish it.

use std::path::Path;

use partita_check::{by_number, counted};
use partita_explore::Rows;
use partita_report::SummarySubject;

use super::journal::{self, JournalHeader};
use super::layout::{self, PARTIAL_ROWS, PLOTS, SHRUNK, TIMING};
use super::output::{CommandError, Output};
use super::plan::SweepPlan;
use super::resolved::{self, ResolvedFile};
use super::results_folder::ResultsFolder;
use super::{drawn, tables, writing};

/// Locks and checks the folder of a sweep.
pub(super) fn open(
    path: &Path,
    header: &JournalHeader,
    output: &mut Output<'_>,
) -> Result<ResultsFolder, CommandError> {
    // The journal refuses any other scenario than that of its sweep, so the stored one may be the input.
    let folder = ResultsFolder::open(path, header.layout(), journal::is_there(path), output)?;
    if folder.earlier.is_run {
        return Err(CommandError::usage(format!(
            "error: {} holds the results of a run: choose another folder",
            path.display()
        )));
    }
    Ok(folder)
}

/// A sweep that has all its rows.
pub(super) struct FinishedSweep<'a> {
    pub(super) subject: SummarySubject<'a>,
    pub(super) header: &'a JournalHeader,
    pub(super) rows: &'a Rows,
    /// The plan whose shards have made rows; it is removed with them.
    pub(super) plan: Option<SweepPlan>,
    /// The content of `timing.json`, if the command has timed the runs.
    pub(super) timing: Option<serde_json::Value>,
    /// Whether the command asks for plots. Without that, only earlier plots are drawn again.
    pub(super) wants_plots: bool,
    /// Whether the command goes on to shrink the failures.
    pub(super) shrinks: bool,
}

impl FinishedSweep<'_> {
    /// Replaces the results in the folder, and returns whether it did. Until then the journal and the shards keep their rows.
    pub(super) fn write(
        self,
        folder: &ResultsFolder,
        scenarios: impl Iterator<Item = ResolvedFile>,
        output: &mut Output<'_>,
    ) -> bool {
        let Self { subject, header, rows, .. } = self;
        let digest = || layout::first_value(&folder.path.join(layout::MANIFEST))["digest"].take();
        let earlier_digest = digest();
        let is_written = folder.replace(false, output, |staging| {
            self.timing.iter().try_for_each(|timing| staging.write(TIMING, format!("{timing:#}\n")))?;
            tables::stage(staging, subject, (header, rows), scenarios)
        });
        if !is_written {
            return false;
        }
        let has_changed = digest() != earlier_digest;
        if has_changed && !self.shrinks && layout::shrunk_failures(&folder.path).next().is_some() {
            let shrunk = folder.path.join(SHRUNK);
            output.hint(&format!(
                "note: the failures in {} are from the earlier runs; `sweep --shrink` renews them",
                shrunk.display()
            ));
        }
        if self.wants_plots || has_changed {
            let drawn = self.draw(&folder.path, output);
            output.written(drawn);
        }
        output.written(self.plan.map_or(Ok(()), SweepPlan::remove));
        output.written(writing::remove(&folder.path.join(PARTIAL_ROWS)));
        true
    }

    /// Draws the plots that are wanted, and renews those that the folder has.
    fn draw(&self, folder: &Path, output: &mut Output<'_>) -> Result<(), CommandError> {
        let (out, rows, confidence) = (folder.join(PLOTS), self.rows, self.subject.confidence);
        let Some(earlier) = drawn::earlier_figures(&out, rows).or(self.wants_plots.then(Vec::new)) else {
            return Ok(());
        };
        let mut header = self.header.clone();
        header.plot_too(&earlier);
        let points = tables::summaries(&header, rows, confidence);
        let is_finished = true;
        let scenario = resolved::first(folder, points.len());
        let mut plots = drawn::drawn(&header, rows, is_finished, &points, confidence, &scenario);
        plots.retain(|plot| {
            let edited =
                drawn::file_names(&plot.name).into_iter().map(|name| out.join(name)).find(|it| drawn::is_foreign(it));
            edited
                .inspect(|path| {
                    output.hint(&format!("note: {} was edited, so it is not drawn again", path.display()))
                })
                .is_none()
        });
        let count = drawn::write(&out, &plots)?.len();
        output.hint(&format!("{} {} in {}", counted(count, "plot"), by_number(count, "is", "are"), out.display()));
        Ok(())
    }
}
