//! What the checks of liveness and of wasted work leave out, and the populations of attempts and notices.

use std::collections::{BTreeMap, BTreeSet};

use partita_check::finding::{Finding, Limit, Measure, Omission, Reason, Text, text};
use partita_check::{BILLION, Recovery, Strain};
use partita_host::Key;
use partita_kernel::{Gather, Span, Time};
use partita_load::Operation;

use crate::observe::finished::{FinishedRun, start_of_recovery};
use crate::observe::load::{LoadWindow, Named};
use crate::run::probe_queue::is_unsupported;

/// Adds the account of attempts, notices or wasted work to its finding.
pub(crate) fn of_strain(
    finding: Finding,
    strain: Option<&Strain>,
    load: &LoadWindow<'_>,
    named: Option<Named>,
) -> Finding {
    match strain {
        Some(&Strain::Attempts { operations, .. }) => finding.judging(operations),
        Some(&Strain::Notified { captured, .. }) => finding.judging(captured),
        Some(&Strain::Wasted { too_late, twice, unanswered, answers }) => {
            let (judged, count) = (answers + unanswered, load.timed_out_unanswered(named));
            let worst = u128::from(too_late + twice + unanswered + count) * u128::from(BILLION);
            let is_exceeded = |limit: Limit| {
                limit.is_exceeded_by(Measure::Share((worst / u128::from((judged + count).max(1))) as u64))
            };
            let omission = Omission {
                reason: Reason::NoAnswer,
                count,
                words: text!(
                    "{} that timed out and got no answer, not even a late one",
                    Text::count(count, "request")
                ),
                could_change_verdict: finding.limit.is_some_and(is_exceeded),
            };
            finding.judging(judged).omitting([omission])
        }
        _ => finding,
    }
}

/// Writes that still fail this long after the last fault count as not recovering, even if the expectation allows more time.
const RECOVERY_OF_WRITES: Span = Span::from_secs(1);

/// Adds the account of the probes to a finding on liveness. Its items are the objects of each client.
pub(crate) fn of_liveness(finding: Finding, run: &FinishedRun<'_>, recovery: &Recovery, within: Span) -> Finding {
    let probes = || recovery.probes.operations.iter().zip(&recovery.excused);
    let asked = || probes().filter(|(_, is_excused)| !**is_excused).map(|(probe, _)| probe);
    let object = |probe: &Operation| -> (u32, Option<Key>) { (probe.client, probe.request.key()) };
    let judged: BTreeSet<_> = asked().map(object).gather();
    let mut excused = BTreeMap::new();
    for (probe, _) in probes().filter(|(probe, _)| !judged.contains(&object(probe))) {
        *excused.entry(object(probe)).or_insert(false) |= is_unsupported(probe);
    }
    let unsupported = excused.values().filter(|is_unsupported| **is_unsupported).count();
    let omission = |reason, count: usize, noun, rest: &'static str, could_matter: bool| Omission {
        reason,
        count: count as u64,
        words: text!("{} {}", Text::count(count, noun), rest),
        could_change_verdict: could_matter,
    };
    let degraded = asked().filter(|probe| probe.is_degraded()).count();
    let writes = failing_writes(run, within.min(RECOVERY_OF_WRITES));
    finding.judging(judged.len() as u64).omitting([
        omission(
            Reason::UnavailableByDesign,
            excused.len() - unsupported,
            "object",
            "that no live replica could serve",
            true,
        ),
        omission(Reason::Unsupported, unsupported, "object", "of a service that answers no reads", false),
        omission(Reason::Degraded, degraded, "read", "with a degraded answer, counted as completed", true),
        omission(
            Reason::FailingWrites,
            writes,
            "write",
            "that kept failing until the load ended; the probes only read",
            true,
        ),
    ])
}

/// Counts the last writes of each client and endpoint, if they came after the faults and all failed for at least `patience`.
fn failing_writes(run: &FinishedRun<'_>, patience: Span) -> usize {
    let ends = run.faults.iter().filter(|fault| fault.touched > 0).map(start_of_recovery);
    let healed = ends.max().unwrap_or(Time::ZERO);
    let mut streaks: BTreeMap<_, (usize, Time, Time)> = BTreeMap::new();
    for write in run.recording.history.operations.iter().filter(|it| !it.request.is_read() && it.invoked >= healed) {
        let writer = (write.client, run.recording.endpoint(write.client, write.number));
        if write.outcome.is_answered() {
            streaks.remove(&writer);
        } else {
            let (count, _, last) = streaks.entry(writer).or_insert((0, write.invoked, write.invoked));
            (*count, *last) = (*count + 1, write.invoked);
        }
    }
    streaks.into_values().filter(|&(_, first, last)| last.since(first) >= patience).map(|(count, ..)| count).sum()
}
