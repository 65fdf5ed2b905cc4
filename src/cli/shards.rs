//! Merging the rows of several folders into one sweep.

use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};
use std::sync::Arc;

use serde_json::json;

use partita_check::{Verdict, by_number, counted};
use partita_explore::{Row, Rows};
use partita_report::integer;

use super::journal::{self, JournalHeader, StoredJournal};
use super::nondeterminism;
use super::output::{CommandError, Output, OutputFormat};
use super::plan::{MOST_SHARDS, SweepPlan, ranges};

/// The merged contents of several shard folders.
pub(super) struct Whole {
    /// The header of the undivided sweep.
    pub(super) header: JournalHeader,
    pub(super) rows: Rows,
    /// The journals, if their rows come from several revisions of the simulation and so need a replay; otherwise empty.
    pub(super) mixed: Vec<StoredJournal>,
    /// A run that has different results in two folders.
    pub(super) contradiction: Option<Contradiction>,
}

/// Two conflicting rows of one run.
pub(super) struct Contradiction {
    folders: [PathBuf; 2],
    rows: [Row; 2],
}

/// Reads and merges the folders. There must be at least one.
pub(super) fn whole(folders: &[PathBuf]) -> Result<Whole, CommandError> {
    let mut sweep: Option<JournalHeader> = None;
    let (mut rows, mut owners) = (Rows::default(), BTreeMap::<u64, &Path>::new());
    let (mut contradiction, mut counts) = (None, BTreeSet::new());
    let mut journals = Vec::new();
    for folder in folders {
        let missing = || CommandError::usage(format!("error: {} holds no sweep", folder.display()));
        journals.push(journal::read(folder)?.ok_or_else(missing)?);
    }
    let (revision, mixed) = merged_revision(&journals);

    for (folder, (header, part)) in folders.iter().zip(journals) {
        counts.extend(header.shard.map(|(_, of)| of));
        let header = JournalHeader { shard: None, revision, ..header };
        let differs = sweep.as_ref().map(|first| first.differs(&header)).unwrap_or_default();
        if !differs.is_empty() {
            return Err(CommandError::usage(format!(
                "error: {} holds a different sweep than {}: it differs in {}",
                folder.display(),
                folders[0].display(),
                differs.join(", ")
            )));
        }
        sweep.get_or_insert(header);
        for mut row in part.iter().map(Arc::unwrap_or_clone) {
            let index = row.index;
            let Some(known) = rows.get(index) else {
                owners.insert(index, folder);
                rows.insert(row);
                continue;
            };

            // Whether a run was rechecked or exported is not part of its result.
            row.is_rechecked |= known.is_rechecked;
            if row.request_cells.is_empty() && row.replica_columns.is_empty() {
                row.request_cells.clone_from(&known.request_cells);
                row.replica_columns.clone_from(&known.replica_columns);
            }
            let known = Row {
                is_rechecked: row.is_rechecked,
                request_cells: row.request_cells.clone(),
                replica_columns: row.replica_columns.clone(),
                ..Row::clone(&known)
            };
            if known == row {
                rows.insert(row);
            } else if contradiction.is_none() {
                let folders = [owners[&index].to_owned(), folder.clone()];
                contradiction = Some(Contradiction { folders, rows: [known, row] });
            }
        }
    }
    let header = sweep.ok_or_else(|| CommandError::usage("error: name the folders of the shards"))?;
    // A sweep that stopped early is complete without its remaining runs.
    let has_stopped = header.until.is_some() && folders.iter().all(|folder| journal::is_finished(folder));
    let missing = header.runs() - rows.len() as u64;
    if missing > 0 && !has_stopped {
        let all = header.runs();
        let shards = counts.first().filter(|_| counts.len() == 1).map_or_else(String::new, |&of| {
            let mut found = BTreeMap::<u64, u64>::new();
            rows.indexes().for_each(|index| *found.entry(index % of + 1).or_default() += 1);
            let is_missing = |shard: &u64| found.get(shard).copied().unwrap_or(0) < (all - shard) / of + 1;
            let missing: Vec<_> = (1..=of.min(all)).filter(is_missing).take(MOST_SHARDS as usize).collect();
            format!("; missing or unfinished shards of {of}: {}", ranges(&missing))
        });
        return Err(CommandError::usage(format!(
            "error: {missing} of {} {} in none of these folders{shards}",
            counted(all, "run"),
            by_number(missing, "is", "are")
        )));
    }
    Ok(Whole { header, rows, mixed, contradiction })
}

/// Reads the shards of a plan, which must all be finished.
pub(super) fn of_plan(plan: &SweepPlan) -> Result<Whole, CommandError> {
    let missing = plan.missing();
    if !missing.is_empty() {
        let (folder, all) = (plan.folder.display(), plan.shards);
        return Err(CommandError::usage(format!(
            "error: {folder} has missing or unfinished shards of {all}: {}",
            ranges(&missing)
        )));
    }

    let journals = plan.journals()?;
    let (revision, mixed) = merged_revision(&journals);
    let rows = journal::merged(journals);
    Ok(Whole { header: JournalHeader { revision, ..plan.sweep.clone() }, rows, mixed, contradiction: None })
}

/// Returns the revision of the merged journal, and the journals that have to pass a replay before it is written.
fn merged_revision(journals: &[StoredJournal]) -> (Option<u32>, Vec<StoredJournal>) {
    let mut revisions = journals.iter().filter(|(_, rows)| !rows.is_empty()).map(|(header, _)| header.revision);
    let first = revisions.next().flatten();
    if revisions.all(|revision| revision == first) {
        (first, Vec::new())
    } else {
        (Some(partita_scenario::SIMULATION_REVISION), journals.to_vec())
    }
}

impl Contradiction {
    /// Reports how the run differs between the folders, and returns the exit code.
    pub(super) fn report(&self, header: &JournalHeader, format: OutputFormat, output: &mut Output<'_>) -> u8 {
        let Self { folders: [one, other], rows: [first, second] } = self;
        let changes = header.changes_at(first.point);
        let digests = [first, second].map(|row| format!("{:016x}", row.digest));
        match format {
            OutputFormat::Json => {
                let document = json!({
                    "version": 1,
                    "scenario": header.scenario,
                    "changes": changes,
                    "verdict": Verdict::Nondeterministic.name(),
                    "seed": integer(first.seed),
                    "folders": [one, other],
                    "digests": digests,
                });
                output.say(&format!("{document:#}\n"));
            }
            OutputFormat::Human => {
                let again = nondeterminism::again(output, &header.scenario, first.seed, &changes);
                let [digest, another] = digests;
                output.say(&format!(
                    "NONDETERMINISTIC\n\nThe run of seed {} is not the same in two folders:\n  {}: {}, digest {digest}\n  {}: {}, \
                     digest {another}\n\nlook:  {again}\n",
                    first.seed,
                    one.display(),
                    first.verdict,
                    other.display(),
                    second.verdict,
                ));
            }
        }
        Verdict::Nondeterministic.exit_code()
    }
}
