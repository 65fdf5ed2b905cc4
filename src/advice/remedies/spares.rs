//! A primary that now waits for its only standby gets another one, or the loss of either machine would stop its writes.

use partita_scenario::Guarantee;
use partita_scenario::settings::DesignGuarantees;

use super::change::{Change, edits};
use super::measures::{Draft, Measure, Profile, Technique};
use super::trial::Original;

/// Returns the changes with those that add a spare standby; `None` if none is needed or would help. `before` has the guarantees of
/// the original, and `lost` those that the changes give up.
pub(super) fn with_spare_standby(
    original: &Original,
    before: &DesignGuarantees,
    lost: &[(String, Guarantee)],
    changes: &[Change],
) -> Option<Vec<Change>> {
    let (store, _) = lost.iter().find(|(_, guarantee)| *guarantee == Guarantee::SpareReplicas(1))?;

    // A change that uses up several spares wants all replicas, and a further one would defeat it.
    let (_, own) = before.iter().find(|(of, _)| of.name == *store)?;
    if own.iter().any(|guarantee| matches!(guarantee, Guarantee::SpareReplicas(2..))) {
        return None;
    }

    let (document, scenario) = original.edited(&edits(changes))?;
    let mut draft = Draft::new(document.tree().to_value(), &scenario);
    let further = Measure::new(Technique::SpareStandby, store).apply(&mut draft, &Profile::default());
    if further.is_empty() {
        return None;
    }

    let further =
        further.into_iter().map(|change| Change { is_companion: true, relevance: changes[0].relevance, ..change });
    Some(changes.iter().cloned().chain(further).collect())
}
