//! The part of the short report that says how many operations were answered, by client and phase.

use std::fmt::Write as _;

use partita_check::finding::Reason;
use partita_check::{ServedByPhase, ServedCounts, by_number, counted, served_by_phase};
use partita_scenario::{Check, Run};

use super::audience::wrap;
use super::screen::{self, Part, left_aligned, right_aligned};

/// The largest number of clients that are shown.
const CLIENTS: usize = 5;

/// The headings of [`ServedByPhase::columns`]. The third has the operations that belong to no phase, so that a row adds up to all.
const HEADINGS: [&str; 4] = ["before", "during faults", "in between", "after"];

/// Says how many operations of each client were answered before, during, between and after the faults.
pub(super) fn served(run: &Run, width: usize) -> Part {
    let rows =
        served_by_phase((run.history(), &run.recording.folded().groups), &run.windows, run.clients(), &run.overdue);
    let is_shown = |column: &usize| rows.iter().any(|row| row.columns()[*column].due > 0);
    let columns: Vec<usize> = (0..HEADINGS.len()).filter(is_shown).collect();
    let total: ServedCounts = rows.iter().flat_map(ServedByPhase::columns).sum();
    let unstarted = unstarted(run);
    if total.answered == total.due || columns.len() * rows.len() <= 1 {
        let mut text = String::new();
        wrap(&mut text, format!("{} {unstarted}", sentence(run, total)).trim(), "  ", width);
        return Part::whole(text);
    }
    let heading = |&column: &usize| if columns == [0] { "total" } else { HEADINGS[column] }.to_owned();
    let mut lines: Vec<Vec<String>> =
        vec![std::iter::once(String::new()).chain(columns.iter().map(heading)).collect()];
    for row in &rows {
        let cells = columns.iter().map(|&column| match row.columns()[column] {
            ServedCounts { due: 0, .. } => "-".to_owned(),
            ServedCounts { due, answered, degraded: 0 } => format!("{answered} of {due}"),
            ServedCounts { due, answered, degraded } => format!("{answered} of {due} ({degraded} degraded)"),
        });
        lines.push(std::iter::once(format!("{} answered", row.name)).chain(cells).collect());
    }
    let shown = |most: usize| {
        let mut text = String::new();
        table(&mut text, &lines[..=most.min(rows.len())], width);
        if rows.len() > most {
            let _ = writeln!(text, "  and {}", counted(rows.len() - most, "more client"));
        }
        if !unstarted.is_empty() {
            wrap(&mut text, &unstarted, "  ", width);
        }
        text
    };
    // Leaving out a single row saves nothing, because a line says that it is missing.
    let fewer = (1..CLIENTS.min(rows.len().saturating_sub(1))).rev();
    let forms = std::iter::once(CLIENTS.min(rows.len())).chain(fewer).map(shown).collect();
    Part { forms, spare: 0, weight: 5 }
}

/// Returns the sentence that replaces the table if it would have one cell, or if everything was answered.
fn sentence(run: &Run, ServedCounts { due, answered, degraded }: ServedCounts) -> String {
    let degraded = match degraded {
        0 => String::new(),
        _ if answered == 1 => ", with a degraded answer".to_owned(),
        degraded => format!(", {degraded} of them degraded"),
    };
    let share = format!(
        "{answered} of {} {}",
        counted(due, "operation"),
        by_number(if due == 1 { due } else { answered }, "was", "were")
    );
    match due {
        0 => String::new(),
        1 if answered == 1 => format!("The one operation was answered{degraded}."),
        _ if answered == due => format!("All {due} operations were answered{degraded}."),
        _ if fails_only_at_start(run) => format!(
            "{share} answered{degraded}. The others were sent before the first answer; \"warm_up\" leaves them out."
        ),
        _ => format!("{share} answered{degraded}."),
    }
}

/// Returns the sentence on operations that never started, unless a line `not judged` reports them.
fn unstarted(run: &Run) -> String {
    let is_listed = |check: &Check| {
        let mut omissions = check.finding.not_judged.iter();
        omissions.any(|it| it.could_change_verdict && [Reason::NoSession, Reason::ClientDown].contains(&it.reason))
    };
    match (run.recording.never_started(), run.overdue.len()) {
        (0, _) => String::new(),
        (all, 0) if run.ended_early.is_some() => {
            format!("{} had not started when the run ended.", counted(all, "further operation"))
        }
        (_, 0) if run.checks.iter().any(is_listed) => String::new(),
        (1, 0) => "One more operation never started, because its client was down or had no free session.".to_owned(),
        (more, 0) => {
            format!("Another {more} operations never started, because their client was down or had no free session.")
        }
        (all, overdue) => format!(
            "{} never started; the {overdue} that had waited for a session beyond the timeout {} as unanswered.",
            counted(all, "operation"),
            by_number(overdue, "counts", "count"),
        ),
    }
}

/// Writes columns, or a line for each row if there is no room for them.
fn table(text: &mut String, lines: &[Vec<String>], width: usize) {
    let columns = lines[0].len();
    let widest = |column: usize| lines.iter().map(|line| screen::columns(&line[column])).max().unwrap_or_default();
    let widths: Vec<usize> = (0..columns).map(widest).collect();
    if 2 + widths.iter().sum::<usize>() + 3 * (columns - 1) > width {
        for line in &lines[1..] {
            let cells = lines[0].iter().zip(line).skip(1).filter(|(_, cell)| *cell != "-");
            let cells: Vec<_> = cells.map(|(head, cell)| format!("{cell} ({head})")).collect();
            wrap(text, &format!("{}: {}", line[0], cells.join(", ")), "  ", width);
        }
        return;
    }
    for line in lines {
        let mut written = format!("  {}", left_aligned(&line[0], widths[0]));
        for (cell, width) in line.iter().zip(&widths).skip(1) {
            let _ = write!(written, "   {}", right_aligned(cell, *width));
        }
        let _ = writeln!(text, "{}", written.trim_end());
    }
}

/// Whether every unanswered operation was sent before the first answer, and no check says so already.
fn fails_only_at_start(run: &Run) -> bool {
    let of = |is_answered| run.load_operations().iter().filter(move |it| it.outcome.is_answered() == is_answered);
    let first = of(true).map(|operation| operation.completed).min();
    let is_early = |first| of(false).all(|it| it.invoked < first) && of(true).any(|it| it.invoked > first);
    let is_explained = run.checks.iter().any(|check| check.blames_first_election());
    run.faults.is_empty() && run.overdue.is_empty() && !is_explained && first.is_some_and(is_early)
}
