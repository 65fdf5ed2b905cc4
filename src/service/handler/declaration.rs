//! The [`Declaration`] of a handler, derived from its steps.

use partita_call::refusal_counts;
use partita_host::EXPIRED_AT_WORK;
use partita_store::Declaration;

use super::node::EXPIRED_IN_LINE;
use super::{CallStep, HandlerSpec, HealthSpec, StepSpec};

/// What every handler may count.
const COUNTS: [&str; 6] = [
    "refused_at_entry",
    "refused_after_too_many_hops",
    "answered_too_late",
    "not_understood",
    EXPIRED_IN_LINE,
    EXPIRED_AT_WORK,
];

pub(super) fn declaration(handler: &HandlerSpec) -> Declaration {
    let steps = StepSpec::flattened(&handler.steps);
    let mut declaration = Declaration::of(handler)
        .router()
        .counting(COUNTS)
        .with_health(handler.health.as_ref().map(HealthSpec::declared));
    for step in &steps {
        if let StepSpec::Call(call) = step {
            let CallStep { guards, balance, cache, .. } = &**call;
            let caches = cache.iter().map(|cache| &cache.service);
            declaration = declaration.using_caches(caches).counting(refusal_counts(guards, &balance.common));
        }
    }
    if !steps.iter().any(|step| matches!(step, StepSpec::Work(_))) {
        declaration = declaration.without_computation();
    }
    let prefers_zone = steps.iter().any(|step| matches!(step, StepSpec::Call(call) if call.balance.prefers_zone));
    declaration = declaration.preferring_zone(prefers_zone).with_heartbeat(handler.heartbeat.map(|it| it.every));
    let Some(work) = &handler.work else { return declaration };
    let declaration = declaration.counting(work.remembers_for.map(|_| "recognised"));
    if work.acknowledges_before { declaration.acknowledging_before_work() } else { declaration }
}
