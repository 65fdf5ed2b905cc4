//! The [`Declaration`] of a handler, derived from its steps.

use partita_call::{Balance, refusal_counts};
use partita_host::{EXPIRED_AT_WORK, SizeKind, WAITING_SHARE};
use partita_store::{Declaration, ServiceFunction, ServiceProperties, SideCalls};

use super::dependencies::call_plan;
use super::locked::LOCK_WAITS_EXPIRED;
use super::node::EXPIRED_IN_LINE;
use super::own_time::{own_time, time_per_unit};
use super::renewal::LOCKS_LOST;
use super::saga::{COMPENSATIONS, FAILED_COMPENSATIONS};
use super::side_call::OPTIONAL_FAILURES;
use super::strand::FAIL_STEPS;
use super::{CallStep, Deadlines, GeneratedKind, Handler, HandlerStep, HealthSpec};
use crate::circuits;

/// What every handler may count.
const COUNTS: [&str; 7] = [
    "refused_at_entry",
    "refused_after_too_many_hops",
    "answered_too_late",
    "not_understood",
    EXPIRED_IN_LINE,
    EXPIRED_AT_WORK,
    WAITING_SHARE,
];

pub(super) fn declaration(handler: &Handler) -> Declaration {
    let steps = HandlerStep::flattened(&handler.steps);
    let mut properties = ServiceProperties {
        function: ServiceFunction::Router,
        traces_writes: true,
        ignores_deadlines: handler.deadlines == Deadlines::Ignore,
        call_plan: Some(call_plan(&handler.steps)),
        own_time: own_time(handler),
        time_per_unit: SizeKind::ALL.map(|kind| time_per_unit(&steps, kind)),
        slow_after: circuits::slow_after(&handler.guards),
        health: handler.health.as_ref().map(HealthSpec::declared),
        never_computes: !steps.iter().any(|step| matches!(step, HandlerStep::Work(_))),
        prefers_zone: steps.iter().any(|step| matches!(step, HandlerStep::Call(call) if call.balance.prefers_zone)),
        heartbeat: handler.heartbeat.map(|it| it.every),
        ..ServiceProperties::of(handler)
    };
    let mut counts = COUNTS.to_vec();

    for step in &steps {
        match step {
            HandlerStep::Call(call) => add_call(&mut properties, &mut counts, call),
            HandlerStep::Locked(call, _) => {
                add_call(&mut properties, &mut counts, call);
                properties.locks.push(call.service.clone());
                counts.push(LOCK_WAITS_EXPIRED);
                counts.extend(call.lock.and_then(|lock| lock.renew_every).map(|_| LOCKS_LOST));
            }
            HandlerStep::ByEndpoint(branches, _) => {
                properties.endpoints.extend(branches.iter().map(|(endpoint, _)| endpoint.name.clone()));
            }
            HandlerStep::Fail => counts.push(FAIL_STEPS),
            _ => {}
        }
    }
    let probing =
        handler.health.iter().flat_map(|health| &health.steps).flat_map(|steps| HandlerStep::flattened(steps));
    for step in probing {
        if let HandlerStep::Call(call) = step {
            properties.endpoints.extend(call.endpoint.iter().map(|endpoint| endpoint.name.clone()));
        }
    }

    if let Some(consumer) = &handler.consumer {
        properties.group = Some(consumer.group.to_string());
        properties.follows_changes = consumer.follows_changes;
        properties.session_timeout = consumer.session_timeout;
        properties.max_poll = Some(consumer.max_poll);
        properties.batch = consumer.batch;
        properties.skips_failures = consumer.skips_failures;
        counts.extend(super::consumer::COUNTS);
    }
    if let Some(work) = &handler.work {
        properties.messages_at_once = Some(work.at_once);
        properties.acknowledges_before_work = work.acknowledges_before;
        counts.extend(work.remembers_for.map(|_| "recognised"));
    }
    Declaration { properties }.counting(counts)
}

fn add_call(properties: &mut ServiceProperties, counts: &mut Vec<&'static str>, call: &CallStep) {
    let side_calls = match &call.side {
        None if call.undo.is_some() => SideCalls::Unchanged,
        None => SideCalls::None,
        Some(side) if side.kind.is_some_and(|kind| kind != GeneratedKind::Read) => SideCalls::Writes,
        Some(side) if side.generates() => SideCalls::Generated,
        Some(_) => SideCalls::Unchanged,
    };
    properties.side_calls = properties.side_calls.max(side_calls);

    let limits =
        [properties.slow_after, circuits::slow_after(&call.guards), circuits::slow_after(&call.cache_guards)];
    properties.slow_after = limits.into_iter().flatten().min();
    properties.read_preferences.extend(call.reads.map(|reads| (call.service.clone(), reads)));
    properties.caches.extend(call.cache.iter().map(|cache| cache.service.clone()));
    properties.endpoints.extend(call.endpoint.iter().map(|endpoint| endpoint.name.clone()));
    properties.fenced_calls.extend(call.is_fenced.then(|| (call.service.clone(), call.written_at.clone())));

    counts.extend(refusal_counts(&call.guards, &call.balance));
    counts.extend(refusal_counts(&call.cache_guards, &Balance::default()));
    counts.extend(call.is_optional().then_some(OPTIONAL_FAILURES));
    if let Some(undo) = &call.undo {
        counts.extend([COMPENSATIONS, FAILED_COMPENSATIONS]);
        counts.extend(refusal_counts(&undo.guards, &call.balance));
    }
}
