//! A call without a timeout that nothing can answer holds its request for ever. That refutes `liveness`, and each check that waits
//! for the work of the call. While a fault has not healed, it may be to blame, and such a check is inconclusive.

use partita_check::finding::decision::StuckCall;
use partita_check::finding::{Finding, Text, text};

use crate::judge::unfinished_work::judged_services;
use crate::model::faults::Heal;
use crate::model::hypothesis::Clause;
use crate::model::scenario::Scenario;
use crate::observe::finished::FinishedRun;
use crate::run::stuck_calls::StuckCalls;

/// Returns the first stuck calls on the path of a check, and what its verdict has to know of them.
pub(super) fn stuck_calls_on_path(
    run: &FinishedRun<'_>,
    clause: &Clause,
    finding: &Finding,
) -> Option<(StuckCalls, StuckCall)> {
    let judged = judged_services(run.scenario, clause, finding);
    let routes = &run.scenario.routes;
    let is_related = |calls: &StuckCalls| {
        let caller = calls.caller.0;
        judged.is_empty() || judged.iter().any(|&it| routes.leads_to(it, caller) || routes.leads_to(caller, it))
    };
    let calls = run.stuck_calls().into_iter().find(is_related)?;

    let fact = StuckCall {
        count: calls.count,
        cause: sentence(run.scenario, &calls),
        is_forbidden: clause.is_liveness(),
        have_faults_healed: run.scenario.heal != Heal::Nothing,
    };
    Some((calls, fact))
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
