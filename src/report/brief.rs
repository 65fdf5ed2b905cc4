//! The report of a run on one screen: the question, the result, its cause and the next commands. `--details` has the rest.

mod checks;
mod ending;
pub(super) mod timeline;

use partita_check::Subject;
use partita_explore::needed_faults::NeededFaults;
use partita_host::End;
use partita_kernel::Time;
use partita_scenario::{Run, Scenario};

use super::audience::{Audience, wrap};
use super::figures::{quantity, words_of};
use super::findings::brief;
use super::needed::needed_sentences;
use super::prose::answered;
use super::screen::{LINES, Part, columns, cut, fitted, height};
use super::served::served;
use super::server_logs;
use super::visible::Paint;

pub(super) use checks::failure_lines;

/// The largest number of notes, and of statements on the needed faults, that are shown.
const NOTES: usize = 3;

/// The place of the list of faults among the parts of a report.
const TIMELINE: usize = 2;

/// The minimum number of lines for the outcome, however long the opening is.
const LEAST: usize = 13;

/// Returns the part of the report that precedes the run: the title, the setting, and a question for the reader to
/// predict.
pub fn opening(scenario: &Scenario, seed: u64, audience: &Audience<'_>) -> String {
    let paint = Paint(audience.colour);
    let name = format!("{}, seed {seed}", audience.scenario);
    let (title, width) = (&scenario.title, audience.width);
    let room = width.saturating_sub(columns(title) + columns(&name));
    let mut text = match room {
        0 | 1 => {
            let mut lines = String::new();
            wrap(&mut lines, title, "", width);
            format!("{}\n{name}\n\n", paint.bold(lines.trim_end()))
        }
        _ => format!("{}{}{name}\n\n", paint.bold(title), " ".repeat(room)),
    };
    if !scenario.story.is_empty() {
        wrap(&mut text, &super::prose::story_of(scenario), "  ", width);
        text.push('\n');
    }
    // Like the answer, the question is about the unchanged file.
    if !scenario.question.is_empty() && !scenario.is_changed() {
        wrap(&mut text, &format!("Predict first: {}", scenario.question), "  ", width);
        text.push('\n');
    }
    paint.finish(&text)
}

/// Whether a run was refused at its start, because its load would exceed the memory limit.
pub(super) fn was_not_started(run: &Run) -> bool {
    run.ended_early == Some(End::MemorySpent) && run.simulated == Time::ZERO
}

/// Returns the outcome of the run, fitted into the rest of the screen below the opening. `needed` says which faults the failure
/// needs, as found by repeating the run.
pub fn outcome(scenario: &Scenario, run: &Run, needed: &[NeededFaults], audience: &Audience<'_>) -> String {
    labelled_outcome(scenario, run, needed, audience, "")
}

/// Like [`outcome`], for one report among several: `label` ends the names of the files that its suggested commands write.
pub fn labelled_outcome(
    scenario: &Scenario,
    run: &Run,
    needed: &[NeededFaults],
    audience: &Audience<'_>,
    label: &str,
) -> String {
    let (paint, width) = (Paint(audience.colour), audience.width);
    let before = height(&opening(scenario, run.seed, &Audience { colour: false, ..*audience }), width);
    // Reserve one line for the prompt between the opening and the outcome.
    let lines = LINES.saturating_sub(before + 1).max(LEAST);
    let mut answer = String::new();
    wrap(&mut answer, &answered(scenario, run), "  ", width);
    let (mut parts, has_started) = (Vec::new(), !was_not_started(run));
    if has_started {
        parts.extend([Part::whole(answer), served(run, width), timeline::fault_lines(run, needed, width)]);
        parts.extend(scenario.only_measures().then(|| measured(run, width)));
    }
    parts.extend(checks::failure_lines(run, (width, paint)));
    parts.push(logged_lines(run, width));
    parts.push(needed_lines(run, needed, width));
    parts.extend(bottleneck(run, width));
    parts.extend(has_started.then(|| note_lines(run, width)));
    let ending = ending::verdict_lines(scenario, (run, has_started), audience, label);
    parts.push(ending.below(&checks::omission_lines(run, (width, paint))));
    let mut text = fitted(parts.clone(), (lines, width));
    // As a last resort, drop the list of faults, unless some are known to be needed.
    if has_started && needed.is_empty() && height(&text, width) > lines {
        parts.remove(TIMELINE);
        text = fitted(parts, (lines, width));
    }
    paint.finish(&text)
}

/// Quotes the lines of real servers that tell most about a refutation, each cut to the width of the screen.
fn logged_lines(run: &Run, width: usize) -> Part {
    let steps = if run.verdict.class().is_some() { server_logs::telling_steps(run) } else { Vec::new() };
    let digits = steps.iter().map(|(at, _)| brief(*at).len()).max().unwrap_or(0);
    let text = steps.iter().map(|(at, says)| cut(format!("  {:>digits$}  {says}", brief(*at)), width)).collect();
    Part { forms: vec![text, String::new()], spare: 0, weight: 5 }
}

/// Says which faults the refuted checks need. The first statement is shown however small the screen is.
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

pub(super) fn note_lines(run: &Run, width: usize) -> Part {
    // Commands print the notes on missing records themselves, so that a full screen cannot hide them.
    let is_shown =
        |note: &&String| Some(*note) != run.latency_note.as_ref() && !run.records.missing_records.contains(note);
    let notes: Vec<_> = run.notes.iter().filter(is_shown).collect();
    let shown = |most: usize| {
        let mut text = String::new();
        notes.iter().take(most).for_each(|note| wrap(&mut text, &format!("note: {note}"), "  ", width));
        text
    };
    let forms: Vec<_> = (0..=NOTES.min(notes.len())).rev().map(shown).collect();
    Part { spare: forms.len(), forms, weight: 0 }
}
