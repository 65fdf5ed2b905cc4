//! The field `heal`: the faults that heal when the load has ended.

use crate::reader::input::{Fields, one_of};

/// What heals when the load has ended.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default)]
pub(crate) enum Heal {
    /// Everything.
    #[default]
    Everything,
    /// A majority of every service, drawn at random, and all links; the other replicas stay down permanently.
    Core,
    /// Nothing: only safety can be judged.
    Nothing,
}

/// The field `heal`.
pub(crate) fn read_heal(fields: &mut Fields<'_>) -> Option<Heal> {
    fields.optional(
        "heal",
        "What heals when the load has ended: everything; all links and a random majority of every service, while \
         the other replicas stay down permanently; or nothing, so that only safety can be judged.",
        one_of([("everything", Heal::Everything), ("core", Heal::Core), ("nothing", Heal::Nothing)]),
        "everything",
    )
}
