//! Warnings about guards and load balancing: settings that have no effect when combined, and guard orders that are rarely
//! intended.

use partita_call::{
    Balance, BalanceBy, Bulkhead, FailureKind, Failures, Guard, Hedge, HedgeAfter, OutlierDetection, Retry,
};

/// The description of a problem, and advice on how to correct it.
type Remark = (&'static str, &'static str);

/// The remarks on the guards of a call.
pub(crate) fn of_call(guards: &[Guard]) -> Vec<Remark> {
    let place = |is: fn(&Guard) -> bool| guards.iter().position(is);
    let last = |is: fn(&Guard) -> bool| guards.iter().rposition(is);
    let is_retry: fn(&Guard) -> bool = |guard| matches!(guard, Guard::Retry(_));
    let is_breaker: fn(&Guard) -> bool = |guard| matches!(guard, Guard::CircuitBreaker(_));
    let is_timeout: fn(&Guard) -> bool = |guard| matches!(guard, Guard::Timeout(_));
    let is_fallback: fn(&Guard) -> bool = |guard| matches!(guard, Guard::Fallback(_));
    let resends: fn(&Guard) -> bool = |guard| match guard {
        Guard::Hedge(hedge) => hedge.resends_writes,
        _ => false,
    };
    let waits_for_ever: fn(&Guard) -> bool =
        |guard| matches!(guard, Guard::Bulkhead(bulkhead) if bulkhead.max_waiting > 0 && bulkhead.max_wait.is_none());
    let mut remarks = of_gates(guards);
    if let (Some(breaker), Some(retry)) = (place(is_breaker), last(is_retry))
        && breaker < retry
    {
        remarks.push((
            "the circuit breaker is outside of the retry: it sees a failure only if all attempts fail",
            "guards are listed outermost first: write `retry` before `circuit_breaker`",
        ));
    }
    if let (Some(fallback), Some(retry)) = (last(is_fallback), place(is_retry))
        && fallback > retry
    {
        remarks.push((
            "the fallback is within the retry: it turns failures into answers, so nothing is ever retried",
            "guards are listed outermost first: write `fallback` before `retry`",
        ));
    }
    if let (Some(fallback), Some(breaker)) = (last(is_fallback), place(is_breaker))
        && fallback > breaker
    {
        remarks.push((
            "the fallback is within the circuit breaker: it turns failures into answers, so the breaker does not count them",
            "guards are listed outermost first: write `fallback` before `circuit_breaker`",
        ));
    }

    if let Some(breaker) = last(is_breaker)
        && last(is_timeout).is_some_and(|timeout| timeout < breaker)
    {
        remarks.push(BLIND_BREAKER);
    }
    if place(resends).is_some() {
        remarks.push((
            "writes are hedged: two of them may arrive",
            "this is safe only where the service recognises idempotency keys, as `raft` does",
        ));
    }
    let times = |guards: &[Guard]| {
        let timeouts =
            guards.iter().filter_map(|guard| if let Guard::Timeout(time) = guard { Some(*time) } else { None });
        timeouts.min()
    };
    if let Some(retry) = place(is_retry)
        && let (Some(outside), Some(within)) = (times(&guards[..retry]), times(&guards[retry..]))
        && outside <= within
    {
        remarks.push((
            "the timeout outside of the retry expires first: a slow attempt is never retried",
            "make it longer than all attempts together, or shorten the inner timeout",
        ));
    }
    if let Some(hedge) = place(|guard| matches!(guard, Guard::Hedge(_)))
        && let Guard::Hedge(Hedge { after: HedgeAfter::Time(after), .. }) = guards[hedge]
        && times(&guards[..hedge]).is_some_and(|outside| outside <= after)
    {
        remarks.push((
            "the timeout expires before the hedge starts: a slow attempt is never hedged",
            "make `after` shorter than the timeout",
        ));
    }
    if guards.iter().any(|guard| matches!(guard, Guard::Retry(Retry { attempts: 1, budget: Some(_), .. }))) {
        remarks.push((
            "the retry makes only one attempt, so its `budget` has no effect",
            "`attempts` includes the first one",
        ));
    }
    if place(waits_for_ever).is_some() && place(is_timeout).is_none() {
        remarks.push((
            "requests wait at the bulkhead as long as their callers do",
            "give it a `max_wait`, or add a `timeout` before it",
        ));
    }
    remarks
}

const BLIND_BREAKER: Remark = (
    "the circuit breaker is within the timeout: it learns nothing from calls that time out",
    "add a `timeout` after `circuit_breaker`, for each attempt",
);

/// Returns the remarks on the shared guards of a dependency, unless the `own` guards of each of its steps settle them.
pub(crate) fn of_shared_guards(shared: &[Guard], own: &[&[Guard]]) -> Vec<Remark> {
    let mut remarks = of_call(shared);
    remarks.retain(|remark| own.iter().any(|own| of_call(&[own, shared].concat()).contains(remark)));
    remarks
}

/// Returns the remarks on the `own` guards of a step, in front of the shared ones of its dependency.
pub(crate) fn of_step_with_shared(own: &[Guard], shared: &[Guard]) -> Vec<Remark> {
    let of_own = of_call(own);
    let of_shared = of_call(shared);

    // A shared breaker counts the timeouts of a step as failures.
    let mut remarks = of_call(&[own, shared].concat());
    remarks.retain(|remark| of_own.contains(remark) || !of_shared.contains(remark) && *remark != BLIND_BREAKER);

    if [own, shared].iter().all(|guards| guards.iter().any(|guard| matches!(guard, Guard::Retry(_)))) {
        remarks.push((
            "both this step and its dependency have a retry, so their attempts multiply",
            "keep one of the two",
        ));
    }
    remarks
}

/// The remarks that also apply to the guards at the entry of a service.
pub(crate) fn of_gates(guards: &[Guard]) -> Vec<Remark> {
    let mut remarks = Vec::new();
    for (place, guard) in guards.iter().enumerate() {
        match guard {
            Guard::CircuitBreaker(breaker) if breaker.failure_rate == 0 => {
                remarks.push(("the circuit breaker opens without any failure", "give it a `failure_rate` above 0"));
            }
            Guard::Bulkhead(bulkhead) => remarks.extend(of_line(bulkhead)),
            Guard::Fallback(fallback)
                if is_only_rejected(fallback.on) && guards[place..].iter().all(|it| it.gate().is_none()) =>
            {
                remarks.push(NOTHING_REJECTS);
            }
            Guard::Retry(retry)
                if is_only_rejected(retry.on) && guards[place..].iter().all(|it| it.gate().is_none()) =>
            {
                remarks.push(NOTHING_REJECTS);
            }
            _ => {}
        }
    }
    remarks
}

const NOTHING_REJECTS: Remark = (
    "`on` has only `rejected`, and no guard within this one refuses requests",
    "a refusal by the service is `overloaded`",
);

fn is_only_rejected(failures: Failures) -> bool {
    FailureKind::ALL.into_iter().all(|kind| failures.contains(kind) == (kind == FailureKind::Rejected))
}

/// Returns the warning, if any, about the wait queue of a bulkhead or a handler.
pub(crate) fn of_line(line: &Bulkhead) -> Option<Remark> {
    if line.max_waiting == 0 && line.max_wait.is_some() {
        Some(("nothing waits here, so `max_wait` has no effect", "set `max_waiting` above 0"))
    } else if line.max_waiting == 0 && (line.adaptive_lifo || line.codel.is_some()) {
        Some(("nothing waits here, so `order` and `codel` have no effect", "set `max_waiting` above 0"))
    } else if line.adaptive_lifo && line.codel.is_some() {
        Some((
            "with `adaptive_lifo`, `codel` sees only the short waits of the newest requests, and hardly refuses any",
            "use one of the two, or limit the wait with `max_wait`",
        ))
    } else {
        None
    }
}

/// The remarks on the choice of replicas.
pub(crate) fn of_balance(balance: &Balance) -> Vec<Remark> {
    let mut remarks = Vec::new();
    if balance.by == BalanceBy::ByKey && balance.slow_start.is_some() {
        remarks
            .push(("`slow_start` has no effect with `by_key`, where each object keeps its replica", "leave it out"));
    }
    if let Some(OutlierDetection { ejected_for, ejected_for_at_most, .. }) = balance.outlier_detection
        && ejected_for > ejected_for_at_most
        && ejected_for_at_most != OutlierDetection::default().ejected_for_at_most
    {
        remarks.push((
            "`ejected_for_at_most` is shorter than `ejected_for`, so every ejection lasts `ejected_for`",
            "raise `ejected_for_at_most`, or lower `ejected_for`",
        ));
    }
    remarks
}
