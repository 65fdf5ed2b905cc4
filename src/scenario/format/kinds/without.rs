//! The field `without`, which removes safeguards.

use std::collections::BTreeSet;

use partita_kernel::Gather;

use crate::reader::input::{Fields, Shape, Tuning, list, one_of};

/// Reads the set of safeguards to remove. `doc` describes each safeguard.
pub(super) fn without<S, const N: usize>(
    fields: &mut Fields<'_>,
    doc: &str,
    safeguards: [(&'static str, S); N],
) -> Option<BTreeSet<S>>
where
    S: Copy + Ord + Send + Sync + 'static,
{
    let shape: Shape<BTreeSet<S>> = list(one_of(safeguards)).map(|taken| taken.into_iter().gather());
    fields.optional("without", doc, shape.tuned(Tuning::Safeguards), serde_json::json!([]))
}

/// Like [`without`], for a store that supports compensations. Also returns whether the store keeps their tombstones.
pub(super) fn without_or_tombstones<S>(
    fields: &mut Fields<'_>,
    doc: &str,
    safeguards: impl IntoIterator<Item = (&'static str, S)>,
) -> Option<(BTreeSet<S>, bool)>
where
    S: Copy + Ord + Send + Sync + 'static,
{
    let choices =
        safeguards.into_iter().map(|(name, safeguard)| (name, Some(safeguard))).chain([("tombstones", None)]);
    let doc =
        format!("{doc} Also `tombstones` (a write that was compensated is refused, whether it comes late or again).");
    let taken =
        fields.optional("without", &doc, list(one_of(choices)).tuned(Tuning::Safeguards), serde_json::json!([]))?;
    Some((taken.iter().copied().flatten().gather(), !taken.contains(&None)))
}
