//! The plan of a sweep whose shards a scheduler runs. The sweep's folder has `plan.json` and the resolved scenarios, so a shard needs
//! no other file. Shard I keeps its rows in `shards/I`; the plan and the shards are removed once their rows are in the sweep's journal.

use std::fs;
use std::num::NonZeroU64;
use std::path::{Path, PathBuf};

use serde::{Deserialize, Serialize};

use partita_explore::{GridPoint, Rows, Shard, Sweep};
use partita_scenario::Registry;

use super::journal::{self, JournalHeader, StoredJournal};
use super::layout::{self, Layout, MANIFEST, PARTIAL_ROWS, PLAN, ROWS, SHARDS};
use super::output::{CommandError, Output};
use super::{backups, files, inputs, lock, resolved, writing};

/// The file of a shard in which two runs of one seed differed.
const NONDETERMINISM: &str = "nondeterministic.txt";
/// The list of the jobs that a scheduler has accepted.
const JOBS: &str = "jobs.txt";

/// The most shards of a plan, and the largest job array that Slurm allows by default.
pub(super) const MOST_SHARDS: u64 = 1_000;

/// The content of `plan.json`.
#[derive(Serialize, Deserialize)]
pub(super) struct SweepPlan {
    #[serde(skip)]
    pub(super) folder: PathBuf,
    pub(super) sweep: JournalHeader,
    pub(super) shards: u64,
    recheck: Option<NonZeroU64>,
}

impl SweepPlan {
    /// Writes the plan of a sweep into its folder.
    pub(super) fn write(
        folder: &Path,
        (sweep, header): (&Sweep, &JournalHeader),
        shards: u64,
        output: &mut Output<'_>,
    ) -> Result<Self, CommandError> {
        let (folder, shards) = (folder.to_owned(), shards.min(sweep.len()));
        let plan = Self { folder, sweep: header.clone(), shards, recheck: sweep.recheck_one_in };
        writing::create_folder(&plan.shards_folder())?;
        for scenario in resolved::of_points(&sweep.points) {
            let (name, bytes) = scenario?;
            let path = plan.folder.join(name);
            if !inputs::is_input(&path) {
                writing::create_parent(&path)?;
                backups::write_scenario(&path, &bytes, output)?;
            }
        }
        writing::write(&plan.folder.join(PLAN), format!("{:#}\n", serde_json::json!(plan)).as_bytes())?;
        Ok(plan)
    }

    /// Whether a file is a plan, valid or not. The folder may have a file of the user's with that name.
    pub(super) fn is_plan(path: &Path) -> bool {
        Layout::of_sweep(&layout::first_value(path)["sweep"]).is_some()
    }

    /// Reads the plan in a folder, if there is one.
    pub(super) fn read(folder: &Path) -> Result<Option<Self>, CommandError> {
        let path = folder.join(PLAN);
        if !Self::is_plan(&path) || !journal::is_there(folder) {
            return Ok(None);
        }
        let wrong = |says: String| {
            CommandError::usage(format!("error: {} is not the plan of a sweep: {says}", path.display()))
        };
        let plan: Self = serde_json::from_slice(&inputs::read(&path)?).map_err(|error| wrong(error.to_string()))?;
        if !(1..=MOST_SHARDS).contains(&plan.shards) {
            return Err(wrong(format!("it has {} shards", plan.shards)));
        }
        Ok(Some(Self { folder: folder.to_owned(), ..plan }))
    }

    pub(super) fn shards_folder(&self) -> PathBuf {
        self.folder.join(SHARDS)
    }

    pub(super) fn folder_of(&self, shard: u64) -> PathBuf {
        self.shards_folder().join(shard.to_string())
    }

    /// Returns the file that a shard writes if two runs of one seed differ.
    pub(super) fn discord_of(&self, shard: u64) -> PathBuf {
        self.folder_of(shard).join(NONDETERMINISM)
    }

    /// Returns the file that receives the output of a shard's job.
    pub(super) fn log_of(&self, shard: u64) -> PathBuf {
        self.folder_of(shard).with_extension("log")
    }

    pub(super) fn jobs_file(&self) -> PathBuf {
        self.shards_folder().join(JOBS)
    }

    /// Returns the report of a shard in which two runs of one seed differed.
    pub(super) fn discord(&self) -> Option<String> {
        (1..=self.shards).find_map(|shard| fs::read_to_string(self.discord_of(shard)).ok())
    }

    /// Returns the shards that have not finished.
    pub(super) fn missing(&self) -> Vec<u64> {
        (1..=self.shards).filter(|&shard| !journal::is_finished(&self.folder_of(shard))).collect()
    }

    /// Returns the runs of one shard.
    pub(super) fn sweep_of(&self, registry: &Registry, shard: Shard) -> Result<Sweep, CommandError> {
        Ok(Sweep { shard, recheck_one_in: self.recheck, ..stored_sweep(registry, &self.folder, &self.sweep)? })
    }

    /// Returns the rows that the shards have made so far.
    pub(super) fn rows(&self) -> Result<Rows, CommandError> {
        Ok(journal::merged(self.shard_journals()?))
    }

    /// Returns the journals of the shards that have begun.
    pub(super) fn shard_journals(&self) -> Result<Vec<StoredJournal>, CommandError> {
        (1..=self.shards).filter_map(|shard| self.journal_in(&self.folder_of(shard)).transpose()).collect()
    }

    /// Returns the journal with the rows from before the plan, and those of the shards.
    pub(super) fn journals(&self) -> Result<Vec<StoredJournal>, CommandError> {
        Ok(self.journal_in(&self.folder)?.into_iter().chain(self.shard_journals()?).collect())
    }

    /// Reads the journal in a folder, which has to belong to this plan.
    fn journal_in(&self, folder: &Path) -> Result<Option<StoredJournal>, CommandError> {
        let Some((header, rows)) = journal::read(folder)? else { return Ok(None) };
        if let Some(difference) = self.sweep.differs(&JournalHeader { shard: None, ..header.clone() }).first() {
            let says =
                format!("error: {} is not of this plan: it differs in {difference}. Delete it", folder.display());
            return Err(CommandError::usage(says));
        }
        Ok(Some((header, rows)))
    }

    /// Removes the plan and the files of its shards. Other files stay, with their folders.
    pub(super) fn remove(self) -> Result<(), CommandError> {
        writing::remove(&self.folder.join(PLAN))?;
        let lock = lock::file_name(MANIFEST);
        for shard in 1..=self.shards {
            let files = [ROWS, PARTIAL_ROWS, NONDETERMINISM, &lock].map(|name| self.folder_of(shard).join(name));
            // The results are complete, so it does not matter if a file that a job still holds cannot be removed.
            files.into_iter().chain([self.log_of(shard)]).for_each(|file| drop(fs::remove_file(file)));
            let _ = fs::remove_dir(self.folder_of(shard));
        }
        let _ = fs::remove_file(self.jobs_file());
        let _ = fs::remove_dir(self.shards_folder());
        Ok(())
    }
}

/// Rebuilds a whole sweep from its header and the resolved scenarios in its folder.
pub(super) fn stored_sweep(
    registry: &Registry,
    folder: &Path,
    header: &JournalHeader,
) -> Result<Sweep, CommandError> {
    let JournalHeader { varied, values, seeds, detail, .. } = header;
    let mut points = Vec::new();
    for (place, own) in values.iter().enumerate() {
        let path = folder.join(layout::scenario_of_point(place, values.len()));
        let scenario = files::scenario(registry, &path.to_string_lossy(), &[])?;
        points.push(GridPoint { values: varied.iter().cloned().zip(own.iter().cloned()).collect(), scenario });
    }

    Ok(Sweep { detail: *detail, is_exported: true, ..Sweep::new(points, seeds.0..seeds.1) })
}

/// Returns ascending numbers as ranges, in the notation of job arrays: `1-3,7`.
pub(super) fn ranges(numbers: &[u64]) -> String {
    let range =
        |run: &[u64]| if let [first, .., last] = run { format!("{first}-{last}") } else { run[0].to_string() };
    numbers.chunk_by(|one, next| one + 1 == *next).map(range).collect::<Vec<_>>().join(",")
}
