//! The resolved scenarios of a sweep in its folder: `scenario.json`, or of a grid `scenarios/point-0.json` and so on, in the
//! order of its points. Each can be run.

use std::fs;
use std::path::{Path, PathBuf};

use crate::explore::GridPoint;

use super::files;
use super::output::CommandError;
use super::overwrite;

pub(super) fn path(folder: &Path, point: usize, of: usize) -> PathBuf {
    if of == 1 { folder.join(files::RESOLVED) } else { folder.join(files::GRID).join(format!("point-{point}.json")) }
}

/// Writes the scenarios of the points of a sweep, except for one that the command has read.
pub(super) fn write(folder: &Path, points: &[GridPoint]) -> Result<(), CommandError> {
    for (number, point) in points.iter().enumerate() {
        let path = path(folder, number, points.len());
        if overwrite::is_input(&path) {
            continue;
        }
        make_parent(&path)?;
        files::write(&path, format!("{:#}\n", point.scenario.resolved_for(point.scenario.seed)).as_bytes())?;
    }
    Ok(())
}

/// That of the first point, or null: an older folder may have none.
pub(super) fn first(folder: &Path) -> serde_json::Value {
    let found = [1, usize::MAX].into_iter().find_map(|of| fs::read(path(folder, 0, of)).ok());
    found.and_then(|bytes| serde_json::from_slice(&bytes).ok()).unwrap_or_default()
}

/// Copies them from a folder to another.
pub(super) fn copy(from: &Path, to: &Path) -> Result<(), CommandError> {
    let points = (0..).take_while(|&point| path(from, point, usize::MAX).exists()).count().max(1);
    for number in 0..points {
        let [from, to] = [from, to].map(|folder| path(folder, number, points));
        let bytes = files::read(&from)?;
        make_parent(&to)?;
        files::write(&to, &bytes)?;
    }
    Ok(())
}

fn make_parent(path: &Path) -> Result<(), CommandError> {
    let Some(folder) = path.parent() else { return Ok(()) };
    fs::create_dir_all(folder).map_err(|error| CommandError::io("make the folder", folder, &error))
}
