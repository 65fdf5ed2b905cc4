//! The report of a run on one screen: the question, the result, its cause and the next commands. `--details` has the rest.

mod checks;
mod ending;
pub(super) mod timeline;

use std::fmt::Write as _;

use crate::check::{Phase, Subject, by_number, counted, served_by_phase};
use crate::explore::needed_faults::NeededFaults;
use crate::host::End;
use crate::kernel::Time;
use crate::scenario::{Run, Scenario};

use super::audience::{Audience, wrap};
use super::figures::{quantity, words_of};
use super::needed::needed_sentences;
use super::prose::answered;
use super::screen::{LINES, Part, fitted, height, more};
use super::visible::Paint;

#[cfg(feature = "cli")]
pub(super) use checks::failure_lines;

/// The largest numbers of clients and notes that are shown.
const CLIENTS: usize = 5;
const NOTES: usize = 3;

/// The fewest lines for what came out, however long the question is.
const LEAST: usize = 13;

/// What is known before the run: the title, the setting, and a question to be answered by the reader first.
#[must_use]
pub fn opening(scenario: &Scenario, seed: u64, audience: &Audience<'_>) -> String {
    let paint = Paint(audience.colour);
    let name = format!("{}, seed {seed}", audience.scenario);
    let (title, width) = (&scenario.title, audience.width);
    let room = width.saturating_sub(title.chars().count() + name.chars().count());
    let mut text = match room {
        0 | 1 => {
            let mut lines = String::new();
            wrap(&mut lines, title, "", width);
            format!("{}\n{name}\n\n", paint.bold(lines.trim_end()))
        }
        _ => format!("{}{}{name}\n\n", paint.bold(title), " ".repeat(room)),
    };
    if !scenario.story.is_empty() {
        wrap(&mut text, &scenario.story, "  ", width);
        text.push('\n');
    }
    if !scenario.question.is_empty() {
        wrap(&mut text, &format!("Predict first: {}", scenario.question), "  ", width);
        text.push('\n');
    }
    paint.finish(&text)
}

/// What came out, in the lines that the opening leaves of a screen.
#[must_use]
pub fn outcome(scenario: &Scenario, run: &Run, audience: &Audience<'_>) -> String {
    labelled_outcome(scenario, run, audience, "")
}

/// Whether a run was refused at its start, because its load would exceed the memory limit.
pub(super) fn was_not_started(run: &Run) -> bool {
    run.ended_early == Some(End::MemorySpent) && run.simulated == Time::ZERO
}

/// Like [`outcome`], with what repeats of the run have shown about its faults.
#[doc(hidden)]
#[must_use]
pub fn outcome_with_needed(
    scenario: &Scenario,
    run: &Run,
    needed: &[NeededFaults],
    audience: &Audience<'_>,
) -> String {
    fitted_outcome(scenario, run, needed, audience, "")
}

/// Like [`outcome`], for one report among several: `label` ends the names of the files that its suggested commands write.
pub(crate) fn labelled_outcome(scenario: &Scenario, run: &Run, audience: &Audience<'_>, label: &str) -> String {
    fitted_outcome(scenario, run, &[], audience, label)
}

fn fitted_outcome(
    scenario: &Scenario,
    run: &Run,
    needed: &[NeededFaults],
    audience: &Audience<'_>,
    label: &str,
) -> String {
    let (paint, width) = (Paint(audience.colour), audience.width);
    let before = height(&opening(scenario, run.seed, &Audience { colour: false, ..*audience }), width);
    // One line is for the prompt between the two.
    let lines = LINES.saturating_sub(before + 1).max(LEAST);
    let mut answer = String::new();
    wrap(&mut answer, &answered(scenario, run), "  ", width);
    let (mut parts, has_started) = (Vec::new(), !was_not_started(run));
    if has_started {
        parts.extend([Part::whole(answer), served(run, width), timeline::fault_lines(run, needed, width)]);
        parts.extend(scenario.only_measures().then(|| measured(run, width)));
    }
    parts.extend(checks::failure_lines(run, (width, paint)));
    parts.push(needed_lines(run, needed, width));
    parts.extend(checks::omission_lines(run, (width, paint)));
    parts.extend(bottleneck(run, width));
    parts.extend(has_started.then(|| note_lines(run, width)));
    parts.push(ending::verdict_lines(scenario, (run, has_started), audience, label));
    paint.finish(&fitted(parts, (lines, width)))
}

/// Says which faults the refuted checks need. No screen is too small for the first statement.
fn needed_lines(run: &Run, needed: &[NeededFaults], width: usize) -> Part {
    let statements = needed_sentences(run, needed);
    let form = |shown: usize| {
        let mut text = String::new();
        statements.iter().take(shown).for_each(|statement| wrap(&mut text, statement, "  ", width));
        text
    };
    Part { forms: (1..=statements.len().clamp(1, NOTES)).rev().map(form).collect(), spare: 0, weight: 3 }
}

/// The main figures of a scenario that only measures.
fn measured(run: &Run, width: usize) -> Part {
    let of = |name| words_of(name, quantity(run, name, &Subject::Run));
    let [rate, mean, p50, p99] =
        ["throughput_per_second", "answered_latency_mean", "answered_latency_p50", "answered_latency_p99"].map(of);
    let mut text = String::new();
    wrap(&mut text, &format!("{rate} answers per second; latency: mean {mean}, p50 {p50}, p99 {p99}."), "  ", width);
    Part { forms: vec![text, String::new()], spare: 0, weight: 6 }
}

/// The bottleneck, if there is one and the screen has room for it.
fn bottleneck(run: &Run, width: usize) -> Option<Part> {
    let mut text = String::new();
    wrap(&mut text, &super::load::bottleneck(run)?, "  ", width);
    Some(Part { forms: vec![text, String::new()], spare: 1, weight: 1 })
}

/// How many operations of each client were answered, before, during and after the faults.
fn served(run: &Run, width: usize) -> Part {
    let rows = served_by_phase(run.history(), &run.windows, run.clients());
    let phases: Vec<Phase> = [Phase::Before, Phase::During, Phase::After]
        .into_iter()
        .filter(|&phase| rows.iter().any(|row| row.of(phase).is_some()))
        .collect();
    let heads = phases.iter().map(|phase| match phase {
        Phase::Before if phases.len() == 1 => "total".to_owned(),
        Phase::During => "during faults".to_owned(),
        phase => phase.to_string(),
    });
    let mut lines: Vec<Vec<String>> = vec![std::iter::once(String::new()).chain(heads).collect()];
    for row in &rows {
        let cells = phases.iter().map(|&phase| match row.of(phase) {
            Some((answered, all)) => format!("{answered} of {all}"),
            None => "-".to_owned(),
        });
        lines.push(std::iter::once(format!("{} answered", row.name)).chain(cells).collect());
    }
    // Some operations are in no phase: those between faults, and those within the grace time after them.
    let (answered, all) = (run.metrics.answered(), run.metrics.invoked);
    let unstarted = match run.recording.never_started() {
        0 => String::new(),
        1 => " One more operation never started, because its client was down or had no free session.".to_owned(),
        more => {
            format!(" Another {more} operations never started, because their client was down or had no free session.")
        }
    };
    // One line says it all.
    if answered == all || phases.len() * rows.len() <= 1 {
        let mut text = String::new();
        let share = format!("{answered} of {} {}", counted(all, "operation"), by_number(answered, "was", "were"));
        let says = match all {
            0 => String::new(),
            1 if answered == 1 => "The one operation was answered.".to_owned(),
            _ if answered == all => format!("All {all} operations were answered."),
            _ if fails_only_at_start(run) => format!(
                "{share} answered. The others were sent before the first answer; \
                 \"warm_up\" leaves them out."
            ),
            _ => format!("{share} answered."),
        };
        wrap(&mut text, (says + &unstarted).trim_start(), "  ", width);
        return Part::whole(text);
    }
    let shown = |most: usize| {
        let mut text = String::new();
        table(&mut text, &lines[..=most.min(rows.len())], width);
        if rows.len() > most {
            let _ = writeln!(text, "  and {}", more(rows.len() - most, "client"));
        }
        if !unstarted.is_empty() {
            wrap(&mut text, unstarted.trim_start(), "  ", width);
        }
        text
    };
    // One row less is no shorter: a line says that it is missing.
    let fewer = (1..CLIENTS.min(rows.len().saturating_sub(1))).rev();
    let forms = std::iter::once(CLIENTS.min(rows.len())).chain(fewer).map(shown).collect();
    Part { forms, spare: 0, weight: 5 }
}

/// Columns, or where there is no room for them a line for each row.
fn table(text: &mut String, lines: &[Vec<String>], width: usize) {
    let columns = lines[0].len();
    let widest = |column: usize| lines.iter().map(|line| line[column].chars().count()).max().unwrap_or_default();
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
        let mut written = format!("  {:<1$}", line[0], widths[0]);
        for (cell, width) in line.iter().zip(&widths).skip(1) {
            let _ = write!(written, "   {cell:>width$}");
        }
        let _ = writeln!(text, "{}", written.trim_end());
    }
}

/// Whether every unanswered operation was sent before the first answer, as while a service elects its first leader.
fn fails_only_at_start(run: &Run) -> bool {
    let of = |is_answered| run.load_operations().iter().filter(move |it| it.outcome.is_answered() == is_answered);
    let first = of(true).map(|operation| operation.completed).min();
    let is_early = |first| of(false).all(|it| it.invoked < first) && of(true).any(|it| it.invoked > first);
    run.faults.is_empty() && first.is_some_and(is_early)
}

fn note_lines(run: &Run, width: usize) -> Part {
    let notes: Vec<_> =
        run.notes.iter().filter(|note| Some(note.as_str()) != run.details().latency_note.as_deref()).collect();
    let shown = |most: usize| {
        let mut text = String::new();
        notes.iter().take(most).for_each(|note| wrap(&mut text, &format!("note: {note}"), "  ", width));
        text
    };
    let forms: Vec<_> = (0..=NOTES.min(notes.len())).rev().map(shown).collect();
    Part { spare: forms.len(), forms, weight: 0 }
}
