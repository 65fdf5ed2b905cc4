//! The stored runs that a later correction has changed. Stored files are never written again, so their exceptions are listed here.

/// Each entry has the stored digest and today's, under a comment that names the run and its row in the changelog. Before you add one,
/// check with `partita diff` that the first differing event is the corrected situation.
const CORRECTED: &[(&str, &str)] = &[];

/// Returns the digest that a stored run has to have today.
pub(super) fn expected_digest(stored: &str) -> &str {
    CORRECTED.iter().find(|(before, _)| *before == stored).map_or(stored, |(_, now)| now)
}

/// Whether a stored run is listed. A run of which only the verdict or a figure was corrected is listed with two equal digests.
pub(super) fn is_corrected(stored: &str) -> bool {
    CORRECTED.iter().any(|(before, _)| *before == stored)
}
