//! The field `undo` of a `call`.

use partita_call::Guard;
use partita_service::{HandlerStep, UndoSpec};

use crate::format::guards::guards;
use crate::model::policies::Policies;
use crate::reader::input::{Fields, Part, Role, Tuning, boolean, positive_duration};

pub(super) fn undo(fields: &mut Fields<'_>, policies: &Policies) -> Option<Option<UndoSpec>> {
    fields.maybe(
        "undo",
        "The compensation of a `call` that appends, inserts or adds. If the request fails, its calls are compensated in reverse order.",
        policies.object(settings).part(Part::Compensation).tuned(Tuning::Protection("undo")),
    )
}

fn settings(fields: &mut Fields<'_>, policies: &Policies) -> Option<UndoSpec> {
    let timeout = fields.optional(
        "timeout",
        "The time for the compensation with all its attempts; the deadline of the request does not apply.",
        positive_duration().role(Role::Timeout),
        "10s",
    );
    let guards = fields.maybe("guards", "The guards of the compensation, the outermost first.", guards(policies));
    let is_pivot = fields.optional(
        "pivot",
        "Whether this call commits the saga. It is cancelled first; if its write was applied, that stays and nothing is compensated.",
        boolean(),
        false,
    );
    let guards = [Guard::Timeout(timeout?)].into_iter().chain(guards?.unwrap_or_default().iter().cloned()).collect();
    Some(UndoSpec { guards, is_pivot: is_pivot? })
}

/// Refuses a list of steps with an `undo` that can never run, because a pivot before it has committed the saga.
pub(super) fn with_pivot_last(steps: Vec<HandlerStep>) -> Result<Vec<HandlerStep>, String> {
    let mut undone = steps.iter().filter_map(|step| match step {
        HandlerStep::Call(call) => Some((&call.service, call.undo.as_ref()?)),
        _ => None,
    });
    match undone.find(|(_, undo)| undo.is_pivot).zip(undone.next()) {
        Some(((pivot, _), (later, _))) => Err(format!(
            "the call to \"{later}\" has an `undo`, but follows the pivot at \"{pivot}\", after which nothing is compensated; \
             make only the last call with `undo` the pivot"
        )),
        None => Ok(steps),
    }
}
