//! The field `undo` of a `call`.

use partita_call::Guard;
use partita_service::UndoSpec;

use crate::fields::guards::guards;
use crate::reader::input::{Fields, boolean, object, positive_duration};

pub(super) fn undo(fields: &mut Fields<'_>) -> Option<Option<UndoSpec>> {
    fields.maybe(
        "undo",
        "The compensation of a `call` that appends, inserts or adds. If the request fails, its calls are compensated in reverse order.",
        object(settings),
    )
}

fn settings(fields: &mut Fields<'_>) -> Option<UndoSpec> {
    let timeout = fields.optional(
        "timeout",
        "The time for the compensation with all its attempts; the deadline of the request does not apply.",
        positive_duration(),
        "10s",
    );
    let guards = fields.maybe("guards", "The guards of the compensation, the outermost first.", guards());
    let is_pivot = fields.optional(
        "pivot",
        "Whether this call commits the saga. It is cancelled first; if its write was applied, that stays and nothing is compensated.",
        boolean(),
        false,
    );
    let guards = [Guard::Timeout(timeout?)].into_iter().chain(guards?.unwrap_or_default().iter().cloned()).collect();
    Some(UndoSpec { guards, is_pivot: is_pivot? })
}
