//! The changes that came closest to a remedy.

use partita_kernel::Arrange;

use super::change::{Change, Relevance};
use super::plan::{Candidate, HELPED, Rejected, distance_alone};
use super::row::{NearMiss, Row};
use super::trial::Outcome;

/// The most near misses that a result lists.
pub(super) const CLOSEST: usize = 3;

/// Returns the changes that helped most, each setting once. A pair is listed only if it is better than either of its changes.
pub(super) fn closest<'a>(
    rejected: &'a [Rejected],
    unchanged: &[Outcome],
    remedies: impl Iterator<Item = &'a Candidate>,
) -> Vec<Row> {
    let alone = |change: &Change| distance_alone(rejected, change).unwrap_or(1.0);
    let has_helped = |it: &&Rejected| match &it.candidate.changes[..] {
        [first, second] => it.distance < HELPED * alone(first).min(alone(second)),
        _ => it.distance < HELPED,
    };
    let mut helped: Vec<_> = rejected.iter().filter(has_helped).collect();
    helped.arrange_by(|one, other| one.distance.total_cmp(&other.distance));

    let mut targets: Vec<_> = remedies.map(|remedy| &remedy.changes[0].target).collect();
    // Beside a trade-off or a change that works by timing, only a near miss that follows the cause is worth a row.
    helped
        .retain(|it| targets.is_empty() || it.candidate.changes.iter().all(|it| it.relevance != Relevance::Unnamed));
    helped.retain(|it| {
        let is_new = !targets.contains(&&it.candidate.changes[0].target);
        targets.push(&it.candidate.changes[0].target);
        is_new
    });

    let rows = helped.into_iter().take(CLOSEST).map(|Rejected { candidate, outcome, .. }| Row {
        is_insufficient: true,
        miss: Some(NearMiss::of(&unchanged[candidate.seed], outcome)),
        ..Row::of(candidate.changes.clone())
    });
    rows.collect()
}
