//! The rows of a sweep on disk, each written when its run ends, so that an interruption loses no finished run.

use std::collections::BTreeSet;
use std::fs::{File, OpenOptions};
use std::io::{self, BufRead, BufReader, Write};
use std::path::{Path, PathBuf};

use serde::{Deserialize, Serialize};
use serde_json::Value;

use partita_explore::{Detail, Row, Rows};
use partita_kernel::Span;
use partita_scenario::{Covered, SIMULATION_REVISION};

use super::layout::{Layout, PARTIAL_ROWS, ROWS};
use super::output::CommandError;
use super::writing;

/// The first line of a journal. It identifies the sweep, so that rows of different sweeps are never mixed.
#[derive(Clone, PartialEq, Debug, Serialize, Deserialize)]
pub(super) struct JournalHeader {
    /// The version of the journal format.
    pub(super) version: u32,
    /// The version of Partita. Another version may run the same seed differently.
    pub(super) partita: String,
    /// The [`SIMULATION_REVISION`] of the build that last wrote the journal. Builds from before the first revision recorded none.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(super) revision: Option<u32>,
    pub(super) scenario: String,
    /// The overrides of the scenario, as `/pointer=JSON`.
    pub(super) changes: Vec<String>,
    /// A hash of the resolved scenarios of all points.
    pub(super) scenario_hash: String,
    /// The first seed, and the one after the last.
    pub(super) seeds: (u64, u64),
    /// The shard's number and the number of shards; `None` for a whole sweep.
    pub(super) shard: Option<(u64, u64)>,
    /// The conditions for stopping before the last seed, if any.
    pub(super) until: Option<Until>,
    /// The pointers that are varied, and the JSON texts at each point.
    pub(super) varied: Vec<String>,
    pub(super) values: Vec<Vec<String>>,
    /// The data that is kept for each run besides its figures.
    pub(super) detail: Detail,
    /// The coverage entries that the runs could reach, over all points.
    pub(super) coverable: Covered,
    /// How long operations are started, in nanoseconds: the longest of all points.
    pub(super) duration_ns: u64,
    /// The columns of the figures that the file wants plotted.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub(super) plotted: Vec<String>,
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub(super) only_measures: bool,
}

/// The conditions for an early stop. The sweep stops as soon as one of them is met.
#[derive(Clone, Copy, PartialEq, Debug, Default, Serialize, Deserialize)]
pub(super) struct Until {
    /// The interval of the rate of holding runs is this narrow ...
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(super) width: Option<f64>,
    /// ... with this confidence.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(super) confidence: Option<f64>,
    /// The number of consecutive seeds that have covered nothing new.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(super) plateau: Option<u64>,
}

impl JournalHeader {
    pub(super) const VERSION: u32 = 3;

    /// Whether this build is known to make the same rows as the build that wrote the header.
    pub(super) fn is_current(&self) -> bool {
        self.partita == env!("CARGO_PKG_VERSION") && self.revision == Some(SIMULATION_REVISION)
    }

    /// Returns this header as the version of a stored one would have written it. Another version may resolve the same scenario to
    /// other fields, so only a replay shows whether its runs are the same.
    pub(super) fn in_version_of(&self, stored: &Self) -> Self {
        if self.partita == stored.partita {
            return self.clone();
        }
        Self { partita: stored.partita.clone(), scenario_hash: stored.scenario_hash.clone(), ..self.clone() }
    }

    /// How many runs the whole sweep has.
    pub(super) fn runs(&self) -> u64 {
        (self.values.len() as u64).saturating_mul(self.seeds_per_point())
    }

    /// Returns the files of the sweep's folder.
    pub(super) const fn layout(&self) -> Layout {
        let Detail { bucket_ns, requests } = self.detail;
        Layout::Sweep { points: self.values.len(), has_series: bucket_ns.is_some(), has_requests: requests }
    }

    /// Adds figures to those that are plotted.
    pub(super) fn plot_too(&mut self, columns: &[String]) {
        self.plotted.retain(|column| !columns.contains(column));
        self.plotted.extend_from_slice(columns);
    }

    /// Returns all changes of the scenario at a point, as `/pointer=JSON`.
    pub(super) fn changes_at(&self, point: usize) -> Vec<String> {
        let set = self.varied.iter().zip(&self.values[point]).map(|(pointer, value)| format!("{pointer}={value}"));
        self.changes.iter().cloned().chain(set).collect()
    }

    /// Describes the grid by the distinct values of each pointer.
    fn grid_in_words(&self) -> String {
        let dimension = |(place, pointer): (usize, &String)| {
            let mut seen = BTreeSet::new();
            let values: Vec<&str> = self
                .values
                .iter()
                .filter_map(|point| point.get(place))
                .map(String::as_str)
                .filter(|value| seen.insert(*value))
                .collect();
            format!("{pointer}=[{}]", values.join(","))
        };
        let dimensions: Vec<_> = self.varied.iter().enumerate().map(dimension).collect();
        if dimensions.is_empty() { "none".to_owned() } else { dimensions.join(" ") }
    }

    pub(super) fn seeds_per_point(&self) -> u64 {
        self.seeds.1.saturating_sub(self.seeds.0)
    }

    /// Whether a row's index is in range and agrees with its point and seed.
    fn has(&self, row: &Row) -> bool {
        let seeds = self.seeds_per_point();
        row.index < self.runs()
            && row.point as u64 == row.index / seeds
            && row.seed == self.seeds.0 + row.index % seeds
    }

    /// Describes how another sweep differs from this one; empty if their rows belong together. The scenario's name and
    /// overrides do not matter, as long as the resolved scenario is the same. Only a replay shows whether the revision matters.
    pub(super) fn differs(&self, other: &Self) -> Vec<String> {
        let is_other_grid = self.varied != other.varied || self.values != other.values;
        let stop = |until: Option<Until>| until.map_or("none".to_owned(), |until| json(&until));
        let shard =
            |shard: Option<(u64, u64)>| shard.map_or("all".to_owned(), |(number, of)| format!("{number}/{of}"));
        [
            (
                "the version of Partita",
                self.partita != other.partita,
                [&self.partita, &other.partita].map(Clone::clone),
            ),
            ("the grid", is_other_grid, [self, other].map(Self::grid_in_words)),
            (
                "the scenario's content, by its hash",
                self.scenario_hash != other.scenario_hash && !is_other_grid,
                [self, other].map(|header| header.scenario_hash.clone()),
            ),
            (
                "the seeds",
                self.seeds != other.seeds,
                [self, other].map(|header| format!("{}..{}", header.seeds.0, header.seeds.1)),
            ),
            ("the shard", self.shard != other.shard, [self.shard, other.shard].map(shard)),
            ("the early stop", self.until != other.until, [self.until, other.until].map(stop)),
            (
                "the options --series and --requests",
                self.detail != other.detail,
                [self.detail, other.detail].map(options_of),
            ),
        ]
        .into_iter()
        .filter(|&(_, differs, _)| differs)
        .map(|(what, _, [one, other])| format!("{what} ({one}, and here {other})"))
        .collect()
    }

    /// Returns the differences apart from the seeds and the grid, which may grow. Returns `None` if there are no others.
    fn obstacles_to_growth(&self, grown: &Self) -> Option<Vec<String>> {
        let Self { shard, until, detail, .. } = *grown;
        let obstacles = self.differs(&Self { shard, until, detail, ..self.clone() });
        (!obstacles.is_empty()).then_some(obstacles)
    }
}

/// Returns the options of `sweep` that ask for this data.
fn options_of(Detail { bucket_ns, requests }: Detail) -> String {
    match (bucket_ns.map(Span::from_nanos), requests) {
        (None, false) => "neither".to_owned(),
        (None, true) => "--requests".to_owned(),
        (Some(width), false) => format!("--series {width}"),
        (Some(width), true) => format!("--series {width} --requests"),
    }
}

/// The header and the rows of a journal that has been read.
pub(super) type StoredJournal = (JournalHeader, Rows);

/// The file to which a running sweep appends its rows. The rows of a finished sweep are sorted, and have another name.
pub(super) struct Journal {
    folder: PathBuf,
    header: JournalHeader,
    file: File,
}

impl Journal {
    /// Creates a journal in a folder, or continues the existing one if `resume` is set, and returns the rows that it already
    /// has. `grown` maps the rows of a smaller sweep to their indices in this one, if this sweep contains it.
    /// `check` may refuse the stored header and rows before anything is written.
    pub(super) fn open(
        folder: &Path,
        header: &JournalHeader,
        resume: bool,
        grown: &dyn Fn(&JournalHeader, Rows) -> Option<Rows>,
        check: impl FnOnce(&JournalHeader, &Rows) -> Result<(), CommandError>,
    ) -> Result<(Self, Rows), CommandError> {
        let mut header = header.clone();
        let rows = match read(folder)? {
            None => Rows::default(),
            Some(_) if !resume => {
                let says = format!(
                    "error: {} already holds a sweep: continue or extend it with --resume, or choose another folder",
                    folder.display()
                );
                return Err(CommandError::usage(says));
            }
            Some((found, rows)) => {
                let differs = found.differs(&header.in_version_of(&found));
                let rows = if !differs.is_empty() {
                    // The sweep keeps the version that made its first runs.
                    header.partita.clone_from(&found.partita);
                    grown(&found, rows).ok_or_else(|| {
                        let partial = folder.join(PARTIAL_ROWS);
                        let give_up = format!(", or delete {} to return to its last finished state", partial.display());
                        let advice = if partial.exists() && folder.join(ROWS).exists() { &give_up } else { "" };
                        CommandError::usage(format!(
                            "error: {} holds a different sweep: it differs in {}. A sweep can only gain seeds and values; choose \
                             another folder{advice}",
                            folder.display(),
                            found.obstacles_to_growth(&header).unwrap_or(differs).join(", ")
                        ))
                    })?
                } else {
                    // Keep the stored header, so that the tables retain their original names.
                    header = JournalHeader { plotted: header.plotted, ..found.clone() };
                    rows
                };
                check(&found, &rows)?;
                rows
            }
        };
        header.revision = Some(SIMULATION_REVISION);

        let path = folder.join(PARTIAL_ROWS);
        // Rewriting the file removes any line that an interruption cut short.
        writing::write_with(&path, |out| write_lines(&header, &rows, out))?;
        let opened = OpenOptions::new().append(true).open(&path);
        let file = opened.map_err(|error| CommandError::io("write", &path, &error))?;
        Ok((Self { folder: folder.to_owned(), header, file }, rows))
    }

    /// Returns the header with which the sweep was started, and the current revision.
    pub(super) const fn header(&self) -> &JournalHeader {
        &self.header
    }

    /// Appends a row to the journal.
    pub(super) fn add(&mut self, row: &Row) -> Result<(), CommandError> {
        let line = json(row) + "\n";
        let written = self.file.write_all(line.as_bytes());
        written.map_err(|error| CommandError::io("write", &self.folder.join(PARTIAL_ROWS), &error))
    }

    /// Ends the journal of a shard, which has no tables: writes its rows in their order under the final name.
    pub(super) fn finish(self, rows: &Rows) -> Result<(), CommandError> {
        writing::write_with(&self.folder.join(ROWS), |out| write_lines(&self.header, rows, out))?;
        writing::remove(&self.folder.join(PARTIAL_ROWS))
    }
}

/// Whether the sweep in a folder has finished.
pub(super) fn is_finished(folder: &Path) -> bool {
    folder.join(ROWS).exists() && !folder.join(PARTIAL_ROWS).exists()
}

/// Whether there is a sweep in a folder, running or finished.
pub(super) fn is_there(folder: &Path) -> bool {
    [PARTIAL_ROWS, ROWS].iter().any(|name| folder.join(name).exists())
}

/// The sweep in a folder, running or finished; `None` if there is none.
pub(super) fn read(folder: &Path) -> Result<Option<StoredJournal>, CommandError> {
    let paths = [PARTIAL_ROWS, ROWS].map(|name| folder.join(name));
    let Some(path) = paths.iter().find(|path| path.exists()) else { return Ok(None) };
    let unreadable = |error| CommandError::io("read", path, &error);
    let file = BufReader::new(File::open(path).map_err(unreadable)?);
    let wrong = |number: usize, says: &dyn std::fmt::Display| {
        CommandError::usage(format!("error: {}:{number}: this is not a row of a sweep: {says}", path.display()))
    };
    let mut lines = file.split(b'\n').zip(1..).filter(|(line, _)| !line.as_ref().is_ok_and(Vec::is_empty)).peekable();
    let Some((first, number)) = lines.next() else { return Ok(None) };
    let first: Value = serde_json::from_slice(&first.map_err(unreadable)?).map_err(|error| wrong(number, &error))?;
    if first["version"] != JournalHeader::VERSION && first["partita"].is_string() {
        let says = format!(
            "error: {} was written by another version of Partita ({}), in a format that this version cannot read",
            path.display(),
            first["partita"].as_str().unwrap_or_default()
        );
        return Err(CommandError::usage(says));
    }
    let header: JournalHeader = serde_json::from_value(first).map_err(|error| wrong(number, &error))?;
    let mut rows = Rows::default();
    while let Some((line, number)) = lines.next() {
        match serde_json::from_slice::<Row>(&line.map_err(unreadable)?) {
            Ok(row) if header.has(&row) => rows.insert(row),
            Ok(row) => {
                let Row { index, point, seed, .. } = row;
                let says = format!("index {index}, point {point} and seed {seed} are inconsistent");
                return Err(wrong(number, &says));
            }
            // The last line of a sweep that was killed may be half a row, and end within a character.
            Err(_) if lines.peek().is_none() => {}
            Err(error) => return Err(wrong(number, &error)),
        }
    }
    Ok(Some((header, rows)))
}

/// Returns the rows of some journals together.
pub(super) fn merged(journals: Vec<StoredJournal>) -> Rows {
    let mut all = Rows::default();
    journals.into_iter().for_each(|(_, rows)| all.extend(rows.iter()));
    all
}

/// Writes the content of a journal.
pub(super) fn write_lines(header: &JournalHeader, rows: &Rows, out: &mut dyn Write) -> io::Result<()> {
    writeln!(out, "{}", json(header))?;
    rows.iter().try_for_each(|row| writeln!(out, "{}", json(&*row)))
}

fn json(value: &impl Serialize) -> String {
    serde_json::to_string(value).expect("rows are plain data")
}
