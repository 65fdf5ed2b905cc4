//! Scenarios in which the fate of messages is random.

use partita_scenario::settings::{IndexedSetting, Part, Role};

/// The most message faults that a reader can follow. A random network counts as this many, and is kept if more
/// messages matter.
pub(super) const MOST_LEFT: usize = 8;

/// Whether the network, the scheduler or a fault treats messages randomly.
pub(super) fn has_chance(index: &IndexedSetting<'_>) -> bool {
    index.all().any(|setting| match setting.owner.part {
        // An object is a distribution of latencies, or a random schedule.
        None => {
            (setting.is(Role::Chance) || setting.is(Role::Latency)) && (setting.value.is_object() || setting.is_on())
        }
        Some(_) => setting.outline.part == Some(Part::Fault) && setting.kind_takes(Role::Chance),
    })
}
