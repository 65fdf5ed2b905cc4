//! The grid of a sweep: the varied values from the file and from the command line.

use std::collections::BTreeSet;
use std::ops::Range;

use partita_explore::GridPoint;
use partita_scenario::{Dimension, Grid, Problems, Registry, Scenario, check_pointer, pointer_of, range_values};

use super::files::{self, ChangedFile};
use super::output::CommandError;

/// The maximum number of points in a grid. A larger grid is assumed to be a mistake.
const MOST_POINTS: usize = 1 << 16;

/// The change with which `run` repeats a point of a grid that has a neutral fault.
pub(super) const MUTING: &str = "/mute_neutral_faults=true";

/// The points of a sweep, and the seeds and plots that its file asks for.
pub(super) struct PlannedGrid {
    pub(super) points: Vec<GridPoint>,
    /// The changes of --set, and [`MUTING`] if a point needs it.
    pub(super) changes: Vec<String>,
    pub(super) seeds: Option<Range<u64>>,
    pub(super) plotted: Vec<String>,
    pub(super) warnings: Option<Problems>,
}

/// Returns the scenario at every point of its grid, and the seeds that its file asks for. For the same pointer, --vary
/// overrides the file.
pub(super) fn points(
    registry: &Registry,
    name: &str,
    changes: &[String],
    varied: &[String],
) -> Result<PlannedGrid, CommandError> {
    let file = ChangedFile::open(name, changes)?;
    let muting = file.muting_neutral_faults();
    let written = file.read(registry, file.document.clone(), &[]);
    // The file's own value may be the neutral one, at which its curve starts.
    let (_, base) =
        written.or_else(|error| muting.read(registry, muting.document.clone(), &[]).map_err(|_| error))?;
    let last = |grid: &Grid| {
        let says = "error: \"repeat\" goes beyond the last seed, 2^64 - 1";
        base.seed.checked_add(grid.repeat).ok_or_else(|| CommandError::usage(says))
    };
    let seeds = base.grid.as_ref().map(|grid| Ok(base.seed..last(grid)?)).transpose()?;
    let values = combinations(&dimensions(base.grid.as_ref(), varied, &fixed(changes, false))?);
    let GridPoints { points, mutes } = points_of(registry, &file, &base, &values)?;

    // The points of a grid mostly have the same warnings.
    let file = if mutes { &muting } else { &file };
    let warned = points.iter().find(|point| !point.scenario.warnings.is_empty());
    let warnings = warned.map(|point| as_in_the_file(registry, file, &point.values)).transpose()?;
    Ok(PlannedGrid {
        points,
        changes: with_muting(changes, mutes),
        seeds,
        plotted: base.plotted().to_vec(),
        warnings: warnings.map(|it| it.warnings),
    })
}

/// Returns some changes, followed by [`MUTING`] if that is needed.
pub(super) fn with_muting(changes: &[String], mutes: bool) -> Vec<String> {
    changes.iter().cloned().chain(mutes.then(|| MUTING.to_owned())).collect()
}

/// Returns the pointers that some changes set: all of them, or only those of parameters and of the variant.
pub(super) fn fixed(changes: &[String], has_all: bool) -> Vec<String> {
    let keys = changes.iter().filter_map(|change| Some(pointer_of(change.split_once('=')?.0)));
    keys.filter(|pointer| has_all || pointer == "/variant" || pointer.starts_with("/parameters/")).collect()
}

/// Returns the dimensions of a file's grid, replaced or extended by those of the command line. A `fixed` pointer is not a
/// dimension.
pub(super) fn dimensions(
    grid: Option<&Grid>,
    varied: &[String],
    fixed: &[String],
) -> Result<Vec<Dimension>, CommandError> {
    let mut dimensions = grid.map_or_else(Vec::new, |grid| grid.dimensions.clone());
    dimensions.retain(|dimension| !fixed.contains(&dimension.pointer));
    let mut said = BTreeSet::new();
    for varied in varied {
        let dimension = dimension(varied)?;
        if fixed.contains(&dimension.pointer) {
            return Err(CommandError::usage(format!(
                "error: --vary {varied}: another option sets this value; leave out one of them"
            )));
        }
        if !said.insert(dimension.pointer.clone()) {
            let pointer = &dimension.pointer;
            let says = format!(
                "error: --vary {pointer} is given twice: put all values into one list, as in {pointer}=[1,2]"
            );
            return Err(CommandError::usage(says));
        }
        match dimensions.iter_mut().find(|found| found.pointer == dimension.pointer) {
            Some(found) => *found = dimension,
            None => dimensions.push(dimension),
        }
    }
    let count = dimensions.iter().try_fold(1usize, |count, dimension| count.checked_mul(dimension.values.len()));
    if count.is_none_or(|count| count > MOST_POINTS) {
        let sizes: Vec<_> = dimensions.iter().map(|dimension| dimension.values.len().to_string()).collect();
        let says = format!("error: a grid of {} points is too large: at most {MOST_POINTS}", sizes.join(" x "));
        return Err(CommandError::usage(says));
    }
    Ok(dimensions)
}

/// The scenario at each point of a grid.
pub(super) struct GridPoints {
    pub(super) points: Vec<GridPoint>,
    /// Whether a varied value makes a fault neutral, so that it is muted there.
    pub(super) mutes: bool,
}

/// Builds the scenario at each grid point. `base` is the scenario without the varied values.
pub(super) fn points_of(
    registry: &Registry,
    file: &ChangedFile,
    base: &Scenario,
    combinations: &[Vec<(String, String)>],
) -> Result<GridPoints, CommandError> {
    let unmuted = read_points(registry, file, combinations);
    let is_like_base = |point: &GridPoint| point.scenario.neutral_faults() == base.neutral_faults();
    if let Ok(points) = &unmuted
        && points.iter().all(is_like_base)
    {
        return unmuted.map(|points| GridPoints { points, mutes: false });
    }

    // A fault that is neutral whatever the varied values are remains a mistake.
    let points = read_points(registry, &file.muting_neutral_faults(), combinations)?;
    if points.iter().all(is_like_base) {
        return unmuted.map(|points| GridPoints { points, mutes: false });
    }
    let mutes = points.iter().any(|point| !point.scenario.neutral_faults().is_empty());
    Ok(GridPoints { points, mutes })
}

fn read_points(
    registry: &Registry,
    file: &ChangedFile,
    combinations: &[Vec<(String, String)>],
) -> Result<Vec<GridPoint>, CommandError> {
    let narrower = file.document.narrower();
    let point = |values: &Vec<_>| {
        let narrow = file.read(registry, narrower(values), values).map(|(_, scenario)| scenario);
        Ok(GridPoint {
            scenario: narrow.or_else(|_| as_in_the_file(registry, file, values))?,
            values: values.clone(),
        })
    };
    combinations.iter().map(point).collect()
}

/// Reads the scenario at a point with all variants in place, for errors and warnings that show lines of the file.
fn as_in_the_file(
    registry: &Registry,
    file: &ChangedFile,
    values: &[(String, String)],
) -> Result<Scenario, CommandError> {
    // The grid was already checked, so remove it from the point's scenario.
    let alone = file.document.tree().get("sweep").and_then(|_| file.document.set("/sweep", "{}").ok());
    file.read(registry, alone.unwrap_or_else(|| file.document.clone()), values).map(|(_, scenario)| scenario)
}

/// Every combination of values; the last dimension changes fastest.
pub(super) fn combinations(dimensions: &[Dimension]) -> Vec<Vec<(String, String)>> {
    let mut all = vec![Vec::new()];
    for Dimension { pointer, values } in dimensions {
        let with = |point: &Vec<(String, String)>| {
            let point = point.clone();
            values
                .iter()
                .map(move |value| point.iter().cloned().chain([(pointer.clone(), value.clone())]).collect())
                .collect::<Vec<_>>()
        };
        all = all.iter().flat_map(with).collect();
    }
    all
}

fn dimension(varied: &str) -> Result<Dimension, CommandError> {
    let wrong = |says: &str| {
        CommandError::usage(format!("error: --vary {varied}: {says}, as in --vary /network/loss=[0,0.01]"))
    };
    let (key, list) = varied.split_once('=').ok_or_else(|| wrong("write /pointer=[value, ...]"))?;
    let pointer = &pointer_of(key);
    let range = list.split_once("..").and_then(|(from, rest)| Some((from, rest.split_once(':')?)));
    let list: Vec<serde_json::Value> = match range.filter(|_| !list.trim_start().starts_with('[')) {
        Some((from, (to, step))) => {
            let [from, to, step] = [from, to, step].map(files::as_json);
            range_values(&from, &to, &step)
                .map_err(|says| CommandError::usage(format!("error: --vary {varied}: {says}")))?
        }
        None if list.contains("..") && !list.contains('[') => {
            return Err(wrong("write a range as FROM..TO:STEP, or a list"));
        }
        None if pointer != key && !list.trim_start().starts_with('[') => {
            check_commas(list).map_err(|says| CommandError::usage(format!("error: --vary {varied}: {says}")))?;
            list.split(',').map(files::as_json).collect()
        }
        None if !list.trim_start().starts_with('[') => {
            return Err(wrong("not a JSON array; write the values in brackets, and texts in double quotes"));
        }
        None => serde_json::from_str(list).map_err(|error| wrong(&format!("not a JSON array ({error})")))?,
    };
    if list.is_empty() {
        return Err(wrong("at least one value is needed"));
    }
    check_pointer(pointer).map_err(|says| CommandError::usage(format!("error: --vary {varied}: {says}")))?;
    Ok(Dimension { pointer: pointer.to_owned(), values: list.iter().map(serde_json::Value::to_string).collect() })
}

/// Refuses a list in which a comma is probably not meant to separate values.
fn check_commas(list: &str) -> Result<(), String> {
    if list.split(',').any(|value| value.trim().is_empty()) {
        return Err("the list has an empty value; remove the comma, or write a JSON array".to_owned());
    }
    // No number begins with a zero and a further digit, so `1,000` and `0,05` were meant as one.
    let is_split_number = |(before, after): &(&str, &str)| {
        before.ends_with(|c: char| c.is_ascii_digit()) && matches!(after.as_bytes(), [b'0', b'0'..=b'9', ..])
    };
    match list.split(',').zip(list.split(',').skip(1)).find(is_split_number) {
        Some((before, after)) => Err(format!(
            "a comma separates values, so {before},{after} would be two of them; write numbers as in 1000 or 0.05, or a JSON array"
        )),
        None => Ok(()),
    }
}
