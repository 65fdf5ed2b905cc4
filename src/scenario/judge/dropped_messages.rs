//! Messages that a queue has given up on their way to a service without a store, such as another company's API.
//!
//! No final state shows such a loss, and the stores of the same requests may have all their writes. So it keeps `lost_writes` from
//! holding, unless the file states how many dead letters it accepts.

use partita_check::finding::{Finding, Measure, Omission, Reason, Text, text};
use partita_check::{Expectation, Verdict};

use crate::model::descriptor::{JudgedBy, WorkEffect};
use crate::model::hypothesis::Clause;
use crate::model::observations::DEAD_LETTERS;
use crate::model::scenario::Scenario;
use crate::observe::evidence::ServiceEvidence;
use crate::observe::finished::FinishedRun;

pub(super) fn account_for_dropped_messages(
    run: &FinishedRun<'_>,
    services: &[ServiceEvidence<'_>],
    clause: &Clause,
    finding: &mut Finding,
) {
    let JudgedBy::EachService(expectation @ Expectation::LostWrites { at_most }) = &clause.what.judged_by else {
        return;
    };
    let judged = services.iter().find(|service| finding.subject.service.as_deref() == Some(service.name()));
    let (Some(service), Verdict::Holds) = (judged, finding.verdict) else { return };

    let mut total = match finding.measured.map(|number| number.value) {
        Some(Measure::Count(lost)) => lost,
        _ => 0,
    };
    for queue in service.behind().into_iter().filter(|&queue| drops_unseen(run.scenario, queue)) {
        let count = service.for_expectation(expectation).deliveries().counted(queue, DEAD_LETTERS);
        if count == 0 {
            continue;
        }

        total += count;
        let name = run.scenario.services[queue].name.as_str();
        let words = text!(
            "{} that \"{}\" gave up on the way to a service without a store",
            Text::count(count, "message"),
            name
        );
        finding.not_judged.push(Omission {
            reason: Reason::Dropped,
            count,
            words,
            could_change_verdict: total > *at_most,
        });
    }
}

/// Whether a service is a queue that may drop the message of a required call, without a store or a stated limit to show that.
fn drops_unseen(scenario: &Scenario, queue: usize) -> bool {
    let service = &scenario.services[queue];
    let declaration = service.what.declaration();
    if declaration.max_deliveries().is_none() || declaration.dead_letters_to().is_some() {
        return false;
    }

    let limits_dead_letters = |clause: &Clause| {
        clause.what.work_effect == WorkEffect::DeadLetters
            && clause.subject.as_ref().is_none_or(|subject| subject.value == service.name)
    };
    scenario.routes.stores(queue).is_empty()
        && !scenario.hypothesis.clauses().iter().any(limits_dead_letters)
        && scenario.possible_visits().iter().any(|visit| visit.service == queue && !visit.is_optional)
}
