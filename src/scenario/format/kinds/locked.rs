//! The step `locked`, and the fields of a `call` for critical sections.

use std::sync::Arc;

use partita_call::Guard;
use partita_host::Key;
use partita_kernel::Span;
use partita_service::{CallStep, HandlerStep, LockSpec};

use crate::format::guards::guards;
use crate::model::policies::Policies;
use crate::reader::input::{
    Fields, Role, Shape, Tuning, boolean, count, duration, one_of, positive_duration, service_name,
};
use crate::reader::problem::{Place, Problem};

pub(super) fn locked(
    fields: &mut Fields<'_>,
    policies: &Policies,
    steps: Shape<Vec<HandlerStep>>,
) -> Option<HandlerStep> {
    const SHORTEST_RENEWAL: Span = Span::from_millis(1);
    let service = fields.required("by", "The service that grants the lock.", service_name());
    let steps = fields.required("steps", "The steps that run under the lock.", steps);
    let key = fields.maybe(
        "key",
        "The number of one lock for all requests; by default each object has its own.",
        count(0..=u64::MAX >> 1).role(Role::Other).map(Key).tuned(Tuning::OnlyRemoved),
    );
    let retry_every = fields.optional(
        "retry_every",
        "The mean time between attempts while the lock is held; each wait is from half to one and a half times that.",
        positive_duration().role(Role::Timer),
        "20ms",
    );
    let max_wait = fields.optional(
        "max_wait",
        "The time after which a request gives up if the lock is still held.",
        duration().role(Role::Timer),
        "10s",
    );
    let renew_every = fields.maybe(
        "renew_every",
        "The interval at which the holder renews its lease; at least 1ms. It stops its steps, and the request fails, if a renewal is refused or \
         none has succeeded for a whole lease. By default it never renews, and never learns that the lease has ended.",
        positive_duration().role(Role::Timer).tuned(Tuning::Values(r#"["100ms"]"#)).tuned(Tuning::Timing),
    );
    let guards = fields.maybe(
        "guards",
        "The guards of each call that acquires, renews or releases the lock, the outermost first.",
        guards(policies),
    );
    let lock = LockSpec { key: key?, retry_every: retry_every?, max_wait: max_wait?, renew_every: renew_every? };
    if lock.renew_every.is_some_and(|every| every < SHORTEST_RENEWAL) {
        fields.refuse("renew_every", format!("choose at least {SHORTEST_RENEWAL}"));
        return None;
    }
    let mut call = CallStep { guards: guards?.unwrap_or_default(), lock: Some(lock), ..CallStep::to(service?) };
    if call.guards.iter().any(|guard| matches!(guard, Guard::Fallback(_))) {
        fields.refuse("guards", "a `fallback` cannot stand in for a lock: leave it out");
        return None;
    }
    fields.check(|place, _| call.written_at = Some(Arc::new(place.clone())));
    Some(HandlerStep::Locked(Box::new(call), steps?))
}

/// Reads `inserts` and `fencing`: whether a call inserts by a read and a write, and whether it sends its token.
pub(super) fn critical_section(fields: &mut Fields<'_>) -> Option<(Option<bool>, Option<bool>)> {
    let inserts = fields.maybe(
        "inserts",
        "Who adds an element to a set for a `call`: the service, or the caller, who reads the set and writes it back.",
        one_of([("by_service", false), ("by_caller", true)]),
    );
    let fencing = fields.maybe(
        "fencing",
        "Whether a `call` within `locked` sends the token of the lock, so that the store refuses it once a later holder has been there.",
        boolean().role(Role::Fencing),
    );
    Some((inserts?, fencing?))
}

/// Rejects a call that has `fencing` but is not inside a `locked` step.
pub(super) fn check_fencing(fields: &mut Fields<'_>, steps: &[HandlerStep]) {
    let Some(call) = HandlerStep::fenced_without_lock(steps) else { return };
    fields.check(|place, problems| {
        let place = call.written_at.as_deref().and_then(|it| it.downcast_ref::<Place>()).unwrap_or(place);
        let says =
            format!("the call to \"{}\" has `fencing`, but holds no lock whose token it could send", call.service);
        problems.add(Problem::new(place, says).help("move it into the steps of `locked`"));
    });
}
