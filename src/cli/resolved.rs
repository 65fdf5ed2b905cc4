//! The resolved scenarios of a sweep in its folder: `scenario.json`, or of a grid `scenarios/point-0.json` and so on, in the
//! order of its points. Each can be run.

use std::fs;
use std::path::Path;

use partita_explore::GridPoint;

use super::layout::{first_value, scenario_of_point};
use super::output::CommandError;

/// The name of a resolved scenario within its folder, and its content.
pub(super) type ResolvedFile = Result<(String, Vec<u8>), CommandError>;

/// Returns the files of these points.
pub(super) fn of_points(points: &[GridPoint]) -> impl Iterator<Item = ResolvedFile> {
    points.iter().enumerate().map(|(number, GridPoint { scenario, .. })| {
        let text = format!("{:#}\n", scenario.resolved_for(scenario.seed));
        Ok((scenario_of_point(number, points.len()), text.into_bytes()))
    })
}

/// Returns the files of a stored sweep with this number of points.
pub(super) fn stored_in(folder: &Path, points: usize) -> impl Iterator<Item = ResolvedFile> {
    (0..points).map(move |number| {
        let name = scenario_of_point(number, points);
        let path = folder.join(&name);
        fs::read(&path).map(|bytes| (name, bytes)).map_err(|error| CommandError::io("read", &path, &error))
    })
}

/// Returns the scenario of the first point of a stored sweep, or null: an older folder may have none.
pub(super) fn first(folder: &Path, points: usize) -> serde_json::Value {
    first_value(&folder.join(scenario_of_point(0, points)))
}
