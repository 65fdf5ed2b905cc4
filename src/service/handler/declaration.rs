//! The [`Declaration`] of a handler, derived from its steps.

use partita_call::{Balance, refusal_counts};
use partita_host::EXPIRED_AT_WORK;
use partita_store::{Declaration, SideCalls};

use super::dependencies::call_plan;
use super::locked::LOCK_WAITS_EXPIRED;
use super::node::EXPIRED_IN_LINE;
use super::own_time::own_time;
use super::renewal::LOCKS_LOST;
use super::saga::{COMPENSATIONS, FAILED_COMPENSATIONS};
use super::side_call::OPTIONAL_FAILURES;
use super::strand::FAIL_STEPS;
use super::{CallStep, Deadlines, GeneratedKind, Handler, HandlerStep, HealthSpec};
use crate::circuits;

/// What every handler may count.
const COUNTS: [&str; 6] = [
    "refused_at_entry",
    "refused_after_too_many_hops",
    "answered_too_late",
    "not_understood",
    EXPIRED_IN_LINE,
    EXPIRED_AT_WORK,
];

pub(super) fn declaration(handler: &Handler) -> Declaration {
    let steps = HandlerStep::flattened(&handler.steps);
    let mut declaration = Declaration::of(handler)
        .tracing_writes()
        .router()
        .ignoring_deadlines(handler.deadlines == Deadlines::Ignore)
        .with_call_plan(call_plan(&handler.steps))
        .counting(COUNTS)
        .with_own_time(own_time(handler))
        .with_slow_after(circuits::slow_after(&handler.guards))
        .with_health(handler.health.as_ref().map(HealthSpec::declared));
    for step in &steps {
        declaration = match step {
            HandlerStep::Call(call) => with_call(declaration, call),
            HandlerStep::Locked(call, _) => with_call(declaration, call)
                .with_locks([call.service.clone()])
                .counting([LOCK_WAITS_EXPIRED])
                .counting(call.lock.and_then(|lock| lock.renew_every).map(|_| LOCKS_LOST)),
            HandlerStep::ByEndpoint(branches, _) => {
                declaration.with_endpoints(branches.iter().map(|(endpoint, _)| endpoint.name.clone()))
            }
            HandlerStep::Fail => declaration.counting([FAIL_STEPS]),
            _ => declaration,
        };
    }
    let probing =
        handler.health.iter().flat_map(|health| &health.steps).flat_map(|steps| HandlerStep::flattened(steps));
    for step in probing {
        if let HandlerStep::Call(call) = step {
            declaration = declaration.with_endpoints(call.endpoint.iter().map(|endpoint| endpoint.name.clone()));
        }
    }
    if !steps.iter().any(|step| matches!(step, HandlerStep::Work(_))) {
        declaration = declaration.without_computation();
    }
    let prefers_zone = steps.iter().any(|step| matches!(step, HandlerStep::Call(call) if call.balance.prefers_zone));
    declaration = declaration.preferring_zone(prefers_zone).with_heartbeat(handler.heartbeat.map(|it| it.every));
    if let Some(consumer) = &handler.consumer {
        declaration = declaration
            .in_group(&consumer.group, consumer.follows_changes)
            .with_session_timeout(consumer.session_timeout)
            .with_max_poll(consumer.max_poll)
            .skipping_failures(consumer.skips_failures)
            .counting(super::consumer::COUNTS);
    }
    let Some(work) = &handler.work else { return declaration };
    let declaration =
        declaration.with_messages_at_once(work.at_once).counting(work.remembers_for.map(|_| "recognised"));
    if work.acknowledges_before { declaration.acknowledging_before_work() } else { declaration }
}

fn with_call(declaration: Declaration, call: &CallStep) -> Declaration {
    let side_calls = match &call.side {
        None if call.undo.is_some() => SideCalls::Unchanged,
        None => SideCalls::None,
        Some(side) if side.kind.is_some_and(|kind| kind != GeneratedKind::Read) => SideCalls::Writes,
        Some(side) if side.generates() => SideCalls::Generated,
        Some(_) => SideCalls::Unchanged,
    };
    declaration
        .with_read_preference(&call.service, call.reads)
        .with_slow_after(circuits::slow_after(&call.guards))
        .using_caches(call.cache.iter().map(|cache| &cache.service))
        .with_slow_after(circuits::slow_after(&call.cache_guards))
        .counting(refusal_counts(&call.guards, &call.balance))
        .counting(refusal_counts(&call.cache_guards, &Balance::default()))
        .counting(call.is_optional().then_some(OPTIONAL_FAILURES))
        .with_endpoints(call.endpoint.iter().map(|endpoint| endpoint.name.clone()))
        .counting(call.undo.iter().flat_map(|_| [COMPENSATIONS, FAILED_COMPENSATIONS]))
        .counting(call.undo.iter().flat_map(|undo| refusal_counts(&undo.guards, &call.balance)))
        .with_fenced_calls(call.is_fenced.then(|| (call.service.clone(), call.written_at.clone())))
        .with_side_calls(side_calls)
}
