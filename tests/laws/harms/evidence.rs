//! Plain queries of a run's history, calls and trees of requests, from which tallies are computed.

use partita::kernel::Time;
use partita::load::{Operation, Outcome};
use partita::scenario::Run;
use partita_host::{CallError, Exchange, Key, NodeId, Reply, Request, RequestSpan, SpanKind, SpanTrees, Value};

/// The end of the warm-up and the end of the load, in seconds.
pub const START: f64 = 1.0;
pub const END: f64 = 4.0;

pub fn seconds(time: Time) -> f64 {
    time.as_nanos() as f64 / 1e9
}

pub fn is_measured(time: Time) -> bool {
    (START..=END).contains(&seconds(time))
}

/// Whether a call between services is measured. The load may cause it long after its own end.
pub fn is_after_warm_up(time: Time) -> bool {
    seconds(time) >= START
}

/// Returns the seconds of an interval that lie within the load.
pub fn measured_part(from: Time, to: Time) -> f64 {
    (seconds(to).min(END) - seconds(from).max(START)).max(0.0)
}

pub fn largest(values: impl Iterator<Item = f64>) -> f64 {
    values.fold(0.0, f64::max)
}

pub fn is_of(run: &Run, node: NodeId, service: &str) -> bool {
    run.homes[node.0 as usize].service.as_deref() == Some(service)
}

pub fn operations(run: &Run) -> impl Iterator<Item = &Operation> + Clone {
    run.history().operations.iter()
}

/// The operations that changed an object and were acknowledged.
pub fn acknowledged(run: &Run) -> impl Iterator<Item = &Operation> + Clone {
    operations(run).filter(|it| !it.request.is_read() && matches!(it.outcome, Outcome::Ok(_)))
}

/// The reads that returned the value of their object, each with that value.
pub fn reads(run: &Run) -> impl Iterator<Item = (&Operation, &Value)> + Clone {
    operations(run).filter_map(|it| match &it.outcome {
        Outcome::Ok(value) if it.request.is_read() => Some((it, value)),
        _ => None,
    })
}

/// The number of operations that were answered, without degraded reads.
pub fn answered(run: &Run) -> usize {
    operations(run).filter(|it| it.outcome.is_answered() && !it.is_degraded()).count()
}

pub fn elements(value: &Value) -> &[i64] {
    if let Value::List(elements) = value { elements } else { &[] }
}

/// The calls to a service, without those of probes and workers.
pub fn calls_to<'r>(run: &'r Run, service: &'r str) -> impl Iterator<Item = &'r Exchange> + Clone {
    let is_operation = |request: &Request| !request.is_of_worker() && request.key() != Some(Key::PROBE);
    run.records.exchanges.iter().filter(move |call| is_of(run, call.callee, service) && is_operation(&call.asked.0))
}

pub fn reply(call: &Exchange) -> Option<&Result<Reply, CallError>> {
    call.ended.as_ref().map(|(_, result)| result)
}

/// Returns when a write was first sent to a store in a call that was not refused.
pub fn arrival(run: &Run, store: &str, write: &Request) -> Option<Time> {
    let is_refused = |call: &Exchange| matches!(reply(call), Some(Ok(Reply::NotDone(_)) | Err(CallError::Refused)));
    calls_to(run, store).find(|call| call.asked.0 == *write && !is_refused(call)).map(|call| call.made)
}

pub fn trees(run: &Run) -> &SpanTrees {
    run.records.spans.as_ref().expect("spans")
}

/// The spans of clients' operations, without those of probes and other background work.
pub fn spans(run: &Run) -> impl Iterator<Item = &RequestSpan> + Clone {
    let all = trees(run).all();
    all.iter().filter(|span| {
        let ancestors = std::iter::successors(Some(*span), |span| span.parent().map(|parent| &all[parent]));
        ancestors.last().is_some_and(|root| root.kind == SpanKind::Operation)
    })
}

/// Returns the largest number of intervals that share an instant within the load.
pub fn most_at_once(intervals: &[(Time, Time)]) -> f64 {
    let open_at = |at: Time| intervals.iter().filter(|&&(from, to)| from <= at && at < to).count() as f64;
    largest(intervals.iter().filter(|(from, _)| is_measured(*from) && seconds(*from) < END).map(|it| open_at(it.0)))
}
