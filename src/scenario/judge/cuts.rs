//! The parts of a run that a check judges again by themselves, so that the rest of the run cannot dilute a miss.
//!
//! | part | what would dilute it | a miss there |
//! |---|---|---|
//! | the time after the last fault | the recoveries from earlier faults | decides |
//! | the time until the end of the load | the calls of work that never ends | refutes |
//! | the first operations after a deadline, and each window that begins at one | a longer run | refutes if it is beyond chance; for a latency it is a doubt |
//! | the time with load | a silence or a trickle | is a doubt |

use partita_check::finding::{Omission, Reason, Text, text};
use partita_check::{Expectation, Interval, Phase, Verdict, Windows};
use partita_kernel::Span;

use crate::judge::deadlines::{Miss, first_miss};
use crate::judge::lead::Judged;
use crate::model::descriptor::{LoadEffect, WorkEffect};
use crate::model::hypothesis::Clause;
use crate::observe::finished::FinishedRun;
use crate::observe::load::LoadWindow;

/// The largest number of intervals in a sentence.
const LISTED: usize = 3;

struct Cut {
    windows: Windows,
    /// Whether it leaves out the work that follows the load.
    stops_with_load: bool,
    consequence: Consequence,
}

/// What it means if a check does not hold in a part of the run.
enum Consequence {
    /// The result for the part replaces that for the whole, even if it is inconclusive.
    Decides,
    Refutes,
    /// The part has been chosen because it clearly misses the limit.
    MissesDeadline(Miss),
    /// A miss is a doubt. The text names the part.
    Doubts(Text),
}

/// Judges a clause over its whole window and then over each cut, and returns the result that stands.
pub(super) fn judge_in_parts(
    run: &FinishedRun<'_>,
    clause: &Clause,
    judge: impl Fn(LoadWindow<'_>, &Windows) -> Judged,
) -> Judged {
    let judge_part = |windows: &Windows, stops_with_load: bool| {
        let load = LoadWindow::new(run, windows, clause.phase);
        judge(if stops_with_load { load.until_end_of_load() } else { load }, windows)
    };
    if !clause.is_judged_in_window() {
        return judge_part(&run.reported_windows, false);
    }

    let mut judged = judge_part(&run.windows, false);
    if judged.finding.is_refuted() {
        return judged;
    }
    for Cut { windows, stops_with_load, consequence } in cuts(run, clause) {
        judged = with_part(judged, judge_part(&windows, stops_with_load), consequence);
        if judged.finding.is_refuted() {
            break;
        }
    }
    judged
}

fn cuts(run: &FinishedRun<'_>, clause: &Clause) -> Vec<Cut> {
    let phase = clause.phase;
    let mut cuts = Vec::new();
    let mut add =
        |windows: Windows, stops_with_load, consequence| cuts.push(Cut { windows, stops_with_load, consequence });

    let has_several_recoveries = phase == Phase::After && run.windows.of(phase).len() > 1;
    if has_several_recoveries {
        add(run.reported_windows.clone(), false, Consequence::Decides);
    }

    let is_of_calls = clause.expectation().is_some() && clause.what.work_effect == WorkEffect::Calls;
    if is_of_calls && !run.ending.unfinished_work().is_empty() {
        add(run.windows.clone(), true, Consequence::Refutes);
        if has_several_recoveries {
            add(run.reported_windows.clone(), true, Consequence::Refutes);
        }
    }

    if let Some((windows, miss)) = first_miss(run, clause) {
        add(windows, true, Consequence::MissesDeadline(miss));
    }

    if clause.what.load_effect == LoadEffect::Average {
        let windows = run.windows.restricted(phase, &run.scenario.time_with_load(&run.planned_load, clause));
        let parts = windows.of(phase);
        if !parts.is_empty() && parts != run.windows.of(phase) {
            let words = Text::list(parts.iter().map(|&part| interval_in_words(run, part)), LISTED);
            add(windows, false, Consequence::Doubts(words));
        }
    }
    cuts
}

/// Combines the result for a window with that for a part of it.
fn with_part(mut whole: Judged, mut part: Judged, consequence: Consequence) -> Judged {
    let doubt = |reason, count, words| Omission { reason, count, words, could_change_verdict: true };

    match consequence {
        Consequence::Decides if part.finding.verdict != Verdict::Holds => return part,
        Consequence::Refutes if part.finding.is_refuted() => return part,

        // Late answers come in bursts, so the test of chance proves too much for them.
        Consequence::MissesDeadline(Miss { expectation: Expectation::Latency { .. }, start, sample, bad }) => {
            let late = Text::count(bad, "late or unanswered operation");
            let words = text!("{} among the first {} that were due from {} on", late, sample, start);
            whole.finding.not_judged.push(doubt(Reason::LateAtDeadline, bad, words));
        }
        Consequence::MissesDeadline(Miss { start, sample, .. }) if part.finding.is_refuted() => {
            let context = text!(
                "The first {} due from {} on, when `within` had passed, miss the limit. The whole phase has {}.",
                Text::count(sample, "operation"),
                start,
                &whole.finding.observed
            );
            part.finding.explanation = context.then(part.finding.explanation);
            part.finding.observed = text!("{} after the deadline", &part.finding.observed);
            return part;
        }

        Consequence::Doubts(times) if part.finding.is_refuted() => {
            let words =
                text!("the time with little or no load; the load {} alone has {}", times, &part.finding.observed);
            whole.finding.not_judged.push(doubt(Reason::IdleEnd, 1, words));
        }
        Consequence::Decides | Consequence::Refutes | Consequence::MissesDeadline(_) | Consequence::Doubts(_) => {}
    }
    whole
}

fn interval_in_words(run: &FinishedRun<'_>, Interval { start, end }: Interval) -> Text {
    let rounded =
        |at: partita_kernel::Time| Span::from_millis(at.min(run.scenario.measured_time().end).as_nanos() / 1_000_000);
    text!("from {} to {}", rounded(start), rounded(end))
}
