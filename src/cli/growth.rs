//! A sweep that gains seeds or points keeps the runs that it has.

use std::collections::BTreeMap;
use std::sync::Arc;

use partita_explore::{GridPoint, Row, Rows, Sweep};
use partita_kernel::stable_hash_str;
use partita_scenario::REVISION;

use super::journal::JournalHeader;

/// Returns the hash of the resolved scenarios of some points.
pub(super) fn scenario_hash<'a>(points: impl Iterator<Item = &'a GridPoint>) -> String {
    let mut resolved = String::new();
    for point in points {
        // A replay decides whether the runs of another revision may stay.
        let mut file = point.scenario.resolved.clone();
        file.as_object_mut().and_then(|fields| fields.shift_remove(REVISION));
        resolved += &file.to_string();
    }
    format!("{:016x}", stable_hash_str(&resolved))
}

/// Returns the rows of an earlier sweep at their places in this one; `None` unless all its seeds and points are in this one.
pub(super) fn carried_over(
    (sweep, header): (&Sweep, &JournalHeader),
    found: &JournalHeader,
    rows: Rows,
) -> Option<Rows> {
    let is_whole = |it: &JournalHeader| it.shard.is_none() && it.until.is_none();
    let is_alike = (&found.varied, found.detail) == (&header.varied, header.detail);
    let has_seeds = header.seeds.0 <= found.seeds.0 && found.seeds.1 <= header.seeds.1;
    let by_values: BTreeMap<_, usize> = header.values.iter().zip(0..).collect();
    let places: Vec<usize> =
        found.values.iter().map(|values| by_values.get(values).copied()).collect::<Option<_>>()?;
    let scenario_hash = scenario_hash(places.iter().map(|&place| &sweep.points[place]));
    let of_stored_points = JournalHeader { scenario_hash, ..header.clone() }.in_version_of(found);
    let is_same_scenario = of_stored_points.scenario_hash == found.scenario_hash;
    if !(is_whole(header) && is_whole(found) && is_alike && has_seeds && is_same_scenario) {
        return None;
    }
    let moved = |row: Row| {
        let (point, is_rechecked) = (places[row.point], sweep.is_rechecked(row.seed));
        let index = point as u64 * (header.seeds.1 - header.seeds.0) + (row.seed - header.seeds.0);
        // Drop a run that now needs a determinism recheck and has had none, so that it is run again.
        (row.is_rechecked || !is_rechecked).then_some(Row { index, point, is_rechecked, ..row })
    };
    Some(rows.iter().map(Arc::unwrap_or_clone).filter_map(moved).collect())
}
