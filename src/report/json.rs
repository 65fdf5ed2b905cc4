//! The one JSON document of a run. It holds no wall-clock fact; integers above 2^53 are strings.

use serde_json::{Map, Value, json};

use partita_check::Quantiles;
use partita_check::finding::Omission;
use partita_fault::FaultReport;
use partita_host::{End, Point};
use partita_kernel::Span;
use partita_load::Outcome;
use partita_scenario::{Aspect, Check, Run};

use super::figures::early;
pub use super::values::{digest, integer, ratio, signed, with};

/// The version of the document's form.
const VERSION: u32 = 1;

/// Returns the JSON document of a run. `scenario` is the scenario's name.
pub fn document(scenario: &str, run: &Run) -> Value {
    let served = run.metrics.with_never_started(run.overdue.len());
    json!({
        "version": VERSION,
        "scenario": scenario,
        "seed": integer(run.seed),
        "digest": digest(run.digest().value()),
        "final_state": digest(run.final_state),
        "verdict": run.verdict.name(),
        "class": run.verdict.class().map(|class| class.name()),
        "ended": ended(run.ended_early.as_ref()),
        "simulated_ns": integer(run.simulated.as_nanos()),
        "events": integer(run.events),
        "messages": messages(run),
        "operations": operations(run),
        "availability": served.availability().map(ratio),
        "latency_ns": latencies(served.quantiles()),
        "figures": super::figures::all(run),
        "replicas": super::load::document(run),
        "guards": super::guards::document(run),
        "checks": run.checks.iter().map(|check| self::check(run, check)).collect::<Vec<_>>(),
        "faults": run.faults.iter().map(|report| fault(run, report)).collect::<Vec<_>>(),
        "reached": run.reached.iter().map(|&(name, count)| (name.to_owned(), integer(count))).collect::<Map<_, _>>(),
        "points": run.points.iter().map(|(name, point)| (name.clone(), self::point(*point))).collect::<Map<_, _>>(),
        "covered": Aspect::ALL.into_iter().map(|aspect| (aspect.name().to_owned(), json!(run.facts.covered.of(aspect)))).collect::<Map<_, _>>(),
        "notes": run.notes,
    })
}

fn point(point: Point) -> Value {
    json!({ "passed": integer(point.passed), "taken": integer(point.taken) })
}

fn messages(run: &Run) -> Value {
    let census = &run.census;
    let dropped: Map<_, _> =
        census.dropped.iter().map(|(&cause, &count)| (cause.to_owned(), integer(count))).collect();
    json!({
        "sent": integer(census.sent),
        "duplicated": integer(census.duplicated),
        "delivered": integer(census.delivered),
        "dropped": dropped,
        "in_flight": integer(census.in_flight),
    })
}

fn operations(run: &Run) -> Value {
    let count =
        |of: fn(&Outcome) -> bool| run.load_operations().iter().filter(|operation| of(&operation.outcome)).count();
    json!({
        "invoked": run.load_operations().len(),
        "ok": count(|outcome| matches!(outcome, Outcome::Ok(_))),
        "no": count(|outcome| matches!(outcome, Outcome::No(_))),
        "degraded": run.load_operations().iter().filter(|operation| operation.is_degraded()).count(),
        "fail": count(|outcome| matches!(outcome, Outcome::Fail(_))),
        "refused": run.load_operations().iter().filter(|operation| operation.is_refused()).count(),
        "info": count(|outcome| matches!(outcome, Outcome::Info(_))),
        "final_reads": run.final_reads,
        "warm_up": integer(early(run)),
        "never_started": run.recording.never_started(),
        "unavailable_by_design": run.unavailable_by_design.iter().filter(|&&by_design| by_design).count(),
    })
}

fn latencies(quantiles: Quantiles) -> Value {
    // The infinite latency of an unanswered operation becomes null.
    let nanoseconds =
        |span: Option<Span>| span.filter(|&span| span != Span::MAX).map(|span| integer(span.as_nanos()));
    json!({
        "p50": nanoseconds(quantiles.p50),
        "p90": nanoseconds(quantiles.p90),
        "p99": nanoseconds(quantiles.p99),
        "p999": nanoseconds(quantiles.p999),
        "max": nanoseconds(quantiles.max),
    })
}

fn check(run: &Run, check: &Check) -> Value {
    let history = run.history();
    let id = |&index: &usize| history.operations.get(index).map(|operation| history.id(operation));
    let ids = check.operations.iter().filter_map(id);
    let prefix = check.finding.witness.prefix.as_ref().map(|prefix| {
        let stuck = prefix.stuck.iter().map(|(operation, why)| json!({ "operation": id(operation), "why": why }));
        json!({
            "linearized": prefix.linearized.iter().filter_map(id).collect::<Vec<_>>(),
            "state_after": prefix.state_after,
            "stuck": stuck.collect::<Vec<_>>(),
        })
    });
    let omission = |omission: &Omission| {
        json!({
            "reason": omission.reason.name(),
            "count": integer(omission.count),
            "could_change_verdict": omission.could_change_verdict,
            "description": omission.words.to_string(),
        })
    };
    json!({
        "name": check.name,
        "phase": check.phase.name(),
        "verdict": check.verdict.name(),
        "class": check.verdict.class().map(|class| class.name()),
        "anomaly": check.anomaly,
        "observed": check.observed,
        "expected": check.expected,
        "explanation": check.explanation,
        "operations": ids.collect::<Vec<_>>(),
        "longest_prefix": prefix,
        "judged": check.finding.judged.map(integer),
        "not_judged": check.finding.not_judged.iter().map(omission).collect::<Vec<_>>(),
    })
}

fn fault(run: &Run, fault: &FaultReport) -> Value {
    json!({
        "id": fault.id,
        "kind": fault.kind,
        "targets": fault.targets.iter().map(|&node| run.name(node)).collect::<Vec<_>>(),
        "start_ns": fault.start.map(|start| integer(start.as_nanos())),
        "end_ns": fault.end.map(|end| integer(end.as_nanos())),
        "found": fault.found.iter().map(|&(node, state)| json!({ "node": run.name(node), "state": state })).collect::<Vec<_>>(),
        "touched": integer(fault.touched),
        "touches": touches(fault),
        "dropped": integer(fault.dropped),
        "muted": fault.is_muted,
    })
}

/// Returns the number of a fault's effects, by kind of effect.
pub(super) fn touches(fault: &FaultReport) -> Value {
    fault.tally.iter().map(|(what, times)| (what.name().to_owned(), integer(times))).collect::<Map<_, _>>().into()
}

/// How the run ended, in one word.
fn ended(end: Option<&End>) -> &'static str {
    match end {
        None => "completed",
        Some(End::Panic { .. }) => "node_panic",
        Some(End::EndlessLoop { .. }) => "endless_loop",
        Some(End::BudgetSpent) => "event_budget_spent",
        Some(End::MemorySpent) => "memory_limit_reached",
        Some(End::Cancelled) => "interrupted",
        Some(End::Unsupported { .. }) => "unsupported_code",
        Some(End::FatalSignal { .. }) => "fatal_signal",
        Some(_) => "numbers_exhausted",
    }
}
