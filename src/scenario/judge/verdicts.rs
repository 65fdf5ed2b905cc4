//! Collects the facts about each measured finding, and lets [the one rule](partita_check::finding::decision) decide it.

use partita_check::finding::decision::{Decision, Doubt};
use partita_check::{Class, Verdict};

use crate::judge::completeness::{describe_window, missing_window};
use crate::judge::lasting_load::lasting_load;
use crate::judge::later_evidence::unfollowed_faults;
use crate::judge::lead::{Judged, Lead};
use crate::judge::stuck_calls::stuck_calls_on_path;
use crate::judge::unfinished_work::unfinished_work;
use crate::model::hypothesis::Clause;
use crate::observe::evidence::ServiceEvidence;
use crate::observe::finished::FinishedRun;

/// Decides a finding on a clause. `own_failure` is the doubt about the failures of commands, if the run has one.
pub(super) fn decided(
    run: &FinishedRun<'_>,
    services: &[ServiceEvidence<'_>],
    clause: &Clause,
    own_failure: Option<&Doubt>,
    Judged { mut finding, mut lead }: Judged,
) -> Judged {
    finding.traits = clause.what.traits;
    let mut doubts = Vec::new();
    if clause.is_judged_in_window() {
        describe_window(run, &mut finding);
        doubts.extend(missing_window(run, clause.phase));
    }

    // A probe only has to tell a healthy system from a broken one.
    let mut stuck = None;
    if !run.scenario.is_probe() {
        if doubts.is_empty() {
            let unfollowed = unfollowed_faults(run, services, clause, &finding);
            let unfinished = unfinished_work(run, clause, &finding);
            let lasting = lasting_load(run, clause, &finding);
            finding.not_judged.extend(unfollowed.into_iter().chain(unfinished).chain(lasting));
        }
        doubts.extend(finding.doubts());
        stuck = stuck_calls_on_path(run, clause, &finding);
    }
    if matches!(finding.verdict.class(), Some(Class::Availability | Class::Latency)) {
        doubts.extend(own_failure.cloned());
    }

    let decision = finding.decide(&doubts, stuck.as_ref().map(|(_, fact)| fact));

    // Failures also have a cause if they make a check inconclusive, as those before the first fault do.
    let has_failures = finding.verdict != Verdict::Holds && finding.witness.failures_due.is_some();
    if !finding.is_refuted() && !has_failures {
        lead = None;
    }

    match (decision, stuck) {
        (Decision::Stuck, Some((calls, _))) => lead = Some(Lead::StuckCalls(calls)),
        (Decision::AsMeasured(Verdict::Refuted(Class::Liveness)), Some((calls, fact))) => {
            finding.explanation = finding.explanation.then(fact.cause);

            // The probes of `liveness` have causes of their own.
            if !clause.is_liveness() {
                lead = Some(Lead::StuckCalls(calls));
            }
        }
        _ => {}
    }
    Judged { finding, lead }
}
