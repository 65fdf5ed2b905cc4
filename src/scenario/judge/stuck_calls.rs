//! A call without a timeout that nothing can answer holds its request for ever. That refutes `liveness`, and each check that waits
//! for the work of the call. While a fault has not healed, it may be to blame, and such a check is inconclusive.

use partita_check::finding::{Finding, Reason, Text, text};
use partita_check::{Class, Verdict};

use crate::judge::lead::Lead;
use crate::judge::unfinished_work::judged_services;
use crate::model::faults::Heal;
use crate::model::hypothesis::Clause;
use crate::model::scenario::Scenario;
use crate::observe::finished::FinishedRun;
use crate::run::stuck_calls::StuckCalls;

/// The kind of violation, by which a search tells this failure from others of the same check.
const ANOMALY: &str = "stuck call";

/// The doubts of a check that has waited for work in vain.
const DOUBTS_OF_WAITING: [Reason; 5] = [
    Reason::StillWaiting,
    Reason::RedeliveryPending,
    Reason::LaterDeadLetter,
    Reason::LaterAbandoned,
    Reason::CutShort,
];

/// Changes a finding whose doubts have been weighed.
pub(super) fn account_for_stuck_calls(
    run: &FinishedRun<'_>,
    clause: &Clause,
    finding: &mut Finding,
    lead: &mut Option<Lead>,
) {
    let judged = judged_services(run.scenario, clause, finding);
    let routes = &run.scenario.routes;
    let is_related = |calls: &StuckCalls| {
        let caller = calls.caller.0;
        judged.is_empty() || judged.iter().any(|&it| routes.leads_to(it, caller) || routes.leads_to(caller, it))
    };
    let Some(calls) = run.stuck_calls().into_iter().find(is_related) else { return };
    let cause = sentence(run.scenario, &calls);

    let is_waiting = finding.verdict == Verdict::Inconclusive
        && finding.not_judged.iter().any(|it| it.is_doubt() && DOUBTS_OF_WAITING.contains(&it.reason));
    let is_late = finding.verdict == Verdict::Refuted(Class::Liveness);
    if is_late {
        finding.explanation = finding.explanation.clone().then(Some(cause));

        // The probes of `liveness` have causes of their own.
        if !clause.is_liveness() {
            *lead = Some(Lead::StuckCalls(calls));
        }
        return;
    }
    let seems_live = clause.is_liveness() && finding.verdict == Verdict::Holds;
    if !is_waiting && !seems_live {
        return;
    }

    finding.observed = text!("{} stuck", Text::count(calls.count, "call"));
    finding.measured = None;
    finding.limit = None;
    finding.is_doubted = false;
    finding.not_judged.iter_mut().for_each(|omission| omission.could_change_verdict = false);
    if run.scenario.heal == Heal::Nothing {
        finding.verdict = Verdict::Inconclusive;
        finding.explanation = cause.then(Some(text!("The faults have not healed, so they may be to blame.")));
    } else {
        finding.verdict = Verdict::Refuted(Class::Liveness);
        finding.explanation = cause;
        finding.witness.anomaly = Some(ANOMALY.to_owned());
        *lead = Some(Lead::StuckCalls(calls));
    }
}

/// Says which calls are stuck, and which timeout is missing.
pub(crate) fn sentence(scenario: &Scenario, calls: &StuckCalls) -> Text {
    let [caller, callee] = [calls.caller, calls.callee].map(|service| Text::service(&scenario.service(service).name));
    text!(
        "The call from {} to {} has no timeout, so {} will wait for an answer for ever. Give it a `timeout` guard.",
        caller,
        callee,
        Text::count(calls.count, "request")
    )
}
