//! The report of a run on one screen: the question, the result, its cause and the next commands. `--details` has the rest.

use std::fmt::Write as _;

use serde_json::Value;

use crate::check::{Check, Class, Phase, Quantity, Subject, Verdict, counted};
use crate::fault::FaultReport;
use crate::host::End;
use crate::kernel::{Arrange, Span, Time};
use crate::load::{Operation, Outcome};
use crate::scenario::{Run, Scenario, duration, escaped};

use super::audience::{Audience, look_line, shell_word, shrink_line, typed, verdict, wrap};
use super::fallback;
use super::figures::{quantity, words_of};
use super::findings::{Printer, brief};
use super::prose::answered;
use super::screen::{LINES, Part, columns, fitted, height};
use super::served::served;
use super::visible::Paint;

/// The largest numbers of faults, operations and notes that are shown.
const FAULTS: usize = 4;
const OPERATIONS: usize = 4;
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

/// Like [`outcome`], for one report among several: `label` ends the names of the files that its suggested commands write.
pub(crate) fn labelled_outcome(scenario: &Scenario, run: &Run, audience: &Audience<'_>, label: &str) -> String {
    let (paint, width) = (Paint(audience.colour), audience.width);
    let before = height(&opening(scenario, run.seed, &Audience { colour: false, ..*audience }), width);
    let failed: Vec<&Check> = run.checks.iter().filter(|check| check.verdict != Verdict::Holds).collect();
    let mut answer = String::new();
    wrap(&mut answer, &answered(scenario, run), "  ", width);
    let (mut parts, has_started) = (Vec::new(), !was_not_started(run));
    if has_started {
        parts.extend([Part::whole(answer), served(run, width), fault_lines(run, width)]);
        parts.extend(scenario.only_measures().then(|| measured(run, width)));
    }
    // What is refuted matters more than what was not put to the test.
    let decides = |check: &&&Check| check.verdict == run.verdict;
    let first = failed.iter().find(decides).or_else(|| failed.first()).copied();
    parts.extend(first.map(|check| check_lines(run, check, (width, paint))));
    parts.push(others(run, &failed, first, (width, paint)));
    parts.extend(omission_lines(run, (width, paint)));
    parts.extend(bottleneck(run, width));
    parts.extend(has_started.then(|| note_lines(run, width)));
    parts.push(end(scenario, run, audience, label));
    // One line is for the prompt between the two.
    paint.finish(&fitted(parts, (LINES.saturating_sub(before + 1).max(LEAST), width)))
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

/// Returns a line for each fault.
fn fault_lines(run: &Run, width: usize) -> Part {
    let told = |fault: &FaultReport| {
        let when = match (fault.start, fault.end) {
            (None, _) => "never".to_owned(),
            (Some(start), None) => format!("from {}", brief(start)),
            (Some(start), Some(end)) if end == start => format!("at {}", brief(start)),
            (Some(start), Some(end)) => format!("{} to {}", brief(start), brief(end)),
        };
        if !fault.started && fault.start.is_some() && run.ended_early.is_some() {
            return format!("{when}: {} \"{}\" was due, but the run ended first", fault.kind, fault.id);
        }
        let idle = if fault.touched == 0 { "; had no effect" } else { "" };
        format!("{when}: {} \"{}\" of {}{idle}", fault.kind, fault.id, targets(run, fault))
    };
    let shown = |most: usize| {
        let mut text = String::new();
        // Faults that touched nothing are the first to be left out.
        let mut places: Vec<usize> = (0..run.faults.len()).collect();
        places.arrange_by_key(|&place| run.faults[place].touched == 0);
        places.truncate(most);
        places.arrange();
        places.into_iter().for_each(|place| wrap(&mut text, &told(&run.faults[place]), "  ", width));
        if run.faults.len() > most {
            let _ = writeln!(text, "  and {}", more(run.faults.len() - most, "fault"));
        }
        text
    };
    let mut forms: Vec<_> = (1..=FAULTS.min(run.faults.len())).rev().map(shown).collect();
    forms.push(String::new());
    Part { spare: forms.len(), forms, weight: 1 }
}

/// The targets of a fault: the sides of a partition, or nodes.
pub(super) fn targets(run: &Run, fault: &FaultReport) -> String {
    let list = |names: Vec<&str>| match names.len() {
        0 => "no node".to_owned(),
        1..=6 => names.join(", "),
        more => format!("{} and {} others", names[..4].join(", "), more - 4),
    };
    let plan = run.resolved["faults"].as_array();
    let written = plan.and_then(|faults| faults.iter().find(|written| written["id"] == fault.id.as_str()));
    match written.and_then(|written| sides(&written["partition"])) {
        Some(sides) if sides.len() > 1 => sides.into_iter().map(list).collect::<Vec<_>>().join(" | "),
        _ => list(fault.targets.iter().map(|&node| run.name(node)).collect()),
    }
}

/// Returns the sides of a resolved partition: its groups, or the two ends of links that it cuts in both directions.
fn sides(partition: &Value) -> Option<Vec<Vec<&str>>> {
    fn names(side: &Value) -> Option<Vec<&str>> {
        side.as_array()?.iter().map(Value::as_str).collect()
    }
    if let Some(groups) = partition["groups"].as_array() {
        return groups.iter().map(names).collect();
    }
    let [there, back] = partition["links"].as_array()?.as_slice() else { return None };
    let (one, mut other) = (names(&there["from"])?, names(&there["to"])?);
    other.retain(|name| !one.contains(name));
    (there["from"] == back["to"] && there["to"] == back["from"] && !other.is_empty()).then(|| vec![one, other])
}

/// Describes an expectation that does not hold, with its explanation and the operations of its witness.
fn check_lines(run: &Run, check: &Check, (width, paint): (usize, Paint)) -> Part {
    let mark = match check.verdict {
        Verdict::Refuted(_) => paint.red("refuted"),
        _ => paint.yellow("inconclusive"),
    };
    let when = if check.phase == Phase::Always { String::new() } else { format!(" {}", check.phase) };
    let explained = run.details().finding(check);
    let (finding, printer) = (&explained.finding, Printer::short(&explained.finding).without_times(run.history()));
    let (name, observed, expected) = (&check.name, printer.observed(), printer.expected());
    // "Not linearizable; expected linearizable" would say it twice.
    let is_said = finding.is_refuted() && (finding.states_expected || fallback::repeats_expected(finding));
    let expected = if is_said { String::new() } else { format!("; expected {expected}") };
    let begins = format!("  {mark}{when}  ");
    let mut head = line(&begins, &format!("{name}: {observed}{expected}"), width);
    let is_of_safety = check.verdict == Verdict::Refuted(Class::Safety);
    if is_of_safety && head.lines().count() > 1 {
        // What is expected of safety goes without saying.
        head = line(&begins, &format!("{name}: {observed}"), width);
    }
    // If requests were unanswered or late, their cause replaces what the checker saw.
    let sentences = printer.sentences(&match (explained.account(), check.verdict.class()) {
        (Some(account), _) => account.clone(),
        (None, Some(Class::Availability | Class::Latency)) => fallback::first_paragraph(explained.explanation()),
        (None, _) => explained.explanation(),
    });
    let form = |told: usize, shown: usize| {
        let mut text = head.clone();
        wrap(&mut text, &sentences[..told].concat(), "    ", width);
        text + &operations(run, &check.operations[..shown], width)
    };
    let most = if is_of_safety { check.operations.len().min(OPERATIONS) } else { 0 };
    // The last operations of many give way first, then the last sentences, then all operations.
    // Where an order is impossible, it takes all of them to see it.
    let (all, least) = (sentences.len(), if check.prefix.is_some() { most } else { most.min(2) });
    let mut forms: Vec<_> = (least..=most).rev().map(|shown| form(all, shown)).collect();
    forms.extend((1..all).rev().map(|told| form(told, least)));
    forms.push(form(all.min(1), 0));
    // The first two sentences matter more than blank lines.
    let spare = forms.len().saturating_sub(3);
    Part { forms, spare, weight: 4 }
}

/// The other expectations that do not hold: explained, or by name.
fn others(run: &Run, failed: &[&Check], first: Option<&Check>, (width, paint): (usize, Paint)) -> Part {
    /// The number of items that are explained or named.
    const SHOWN: usize = 3;
    let others: Vec<&Check> =
        failed.iter().copied().filter(|check| !first.is_some_and(|it| std::ptr::eq(it, *check))).collect();
    let mut names: Vec<_> = others.iter().take(SHOWN).map(|check| check.name.as_str()).collect();
    let rest = format!("{} more", others.len().saturating_sub(SHOWN));
    names.extend((others.len() > SHOWN).then_some(rest.as_str()));
    let mut forms = Vec::new();
    if others.len() <= SHOWN {
        let each: Vec<_> = others.iter().map(|check| check_lines(run, check, (width, paint)).forms).collect();
        forms.push(each.iter().filter_map(|forms| forms.first().cloned()).collect());
        forms.push(each.iter().filter_map(|forms| forms.last().cloned()).collect());
    }
    let mut named = String::new();
    if !others.is_empty() {
        wrap(&mut named, &format!("Also not met: {}", names.join(", ")), "  ", width);
    }
    forms.push(named);
    forms.extend((!others.is_empty()).then(|| format!("  and {} not met\n", more(others.len(), "expectation"))));
    Part { spare: forms.len(), forms, weight: 3 }
}

/// Says what checks left out, where that could have changed their verdicts. No screen is too small for the first line.
fn omission_lines(run: &Run, (width, paint): (usize, Paint)) -> Option<Part> {
    let describe = |check: &Check| {
        let omissions = Printer::short(&run.details().finding(check).finding).omissions(true)?;
        let when = if check.phase == Phase::Always { String::new() } else { format!(" {}", check.phase) };
        Some(line(
            &format!("  {}{when}  ", paint.yellow("not judged")),
            &format!("{}: {omissions}", check.name),
            width,
        ))
    };
    // An omission matters most if its check holds.
    let mut checks: Vec<_> = run.checks.iter().collect();
    checks.arrange_by_key(|check| check.verdict != Verdict::Holds);
    let lines: Vec<_> = checks.into_iter().filter_map(describe).collect();
    let form = |shown: usize| match lines.len() - shown {
        0 => lines.concat(),
        rest => format!("{}  and {} that left something out\n", lines[..shown].concat(), more(rest, "check")),
    };
    let forms: Vec<_> = (1..=lines.len().min(NOTES)).rev().map(form).collect();
    (!forms.is_empty()).then_some(Part { spare: forms.len(), forms, weight: 3 })
}

/// Returns `1 more fault` or `2 more faults`.
fn more(count: usize, noun: &str) -> String {
    counted(count, &format!("more {noun}"))
}

/// A line that begins so, or more lines if it is too long for one.
fn line(begins: &str, says: &str, width: usize) -> String {
    let whole = format!("{begins}{says}");
    if columns(&whole) <= width {
        return whole + "\n";
    }
    let mut text = String::new();
    wrap(&mut text, &whole, if begins.starts_with(' ') { "  " } else { "" }, width);
    text
}

/// Operations in the order of their start, in milliseconds from the start of the run.
fn operations(run: &Run, places: &[usize], width: usize) -> String {
    let history = run.history();
    let mut shown = places.to_vec();
    shown.arrange();
    shown.dedup();
    let shown: Vec<&Operation> = shown.into_iter().filter_map(|index| history.operations.get(index)).collect();
    let millis = |at: Time| format!("{:.1}", at.as_nanos() as f64 / 1e6);
    let digits = shown.iter().map(|operation| millis(operation.completed).len()).max().unwrap_or_default();
    let told = |operation: &&Operation| {
        let outcome = match &operation.outcome {
            Outcome::Ok(value) if operation.request.is_read() => value.in_brief().to_string(),
            Outcome::Ok(_) => "ok".to_owned(),
            Outcome::No(value) if operation.is_degraded() => format!("degraded: {value}"),
            Outcome::No(value) => format!("no: found {value}"),
            Outcome::Fail(reason) => format!("failed: {}", fallback::shortened(reason)),
            Outcome::Info(reason) => format!("unknown: {}", fallback::shortened(reason)),
        };
        let (from, to) = (millis(operation.invoked), millis(operation.completed));
        let (id, request) = (history.id(operation), &operation.request);
        let line = format!("    {from:>digits$} .. {to:>digits$} ms  {id:<13} {request} -> {outcome}");
        if columns(&line) <= width {
            return line + "\n";
        }
        line.chars().take(width.saturating_sub(3)).chain("...\n".chars()).collect()
    };
    shown.iter().map(told).collect()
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

/// The verdict, and the next commands.
fn end(scenario: &Scenario, run: &Run, audience: &Audience<'_>, label: &str) -> Part {
    // The check of a fault without an effect is not among the expectations that the user wrote.
    let (idle, written): (Vec<_>, Vec<_>) =
        run.checks.iter().partition(|check| run.details().finding(check).finding.check == "touched");
    let idle =
        if idle.is_empty() { String::new() } else { format!(" {} had no effect.", counted(idle.len(), "fault")) };
    let holds = match (written.iter().filter(|check| check.verdict == Verdict::Holds).count(), written.len()) {
        _ if was_not_started(run) => "Nothing was tested.".to_owned(),
        (_, 0) => "The scenario has no hypothesis.".to_owned(),
        (1, 1) if scenario.only_measures() => "The scenario has no hypothesis.".to_owned(),
        (1, 1) => "The expectation holds.".to_owned(),
        (2, 2) => "Both expectations hold.".to_owned(),
        (holding, all) if holding == all => format!("All {all} expectations hold."),
        (0, 1) if run.verdict == Verdict::Inconclusive => "The expectation is undecided.".to_owned(),
        (0, 1) => "The expectation does not hold.".to_owned(),
        (1, all) => format!("1 of {all} expectations holds."),
        (holding, all) => format!("{holding} of {all} expectations hold."),
    };
    let seed = (run.seed != scenario.seed).then_some(run.seed);
    let verdict = match scenario.only_measures() && run.verdict == Verdict::Holds {
        true => "MEASURED  ".to_owned(),
        false => format!("{}  ", verdict(run.verdict, Paint(audience.colour))),
    };
    let mut text =
        line(&verdict, &format!("{holds}{idle}{} Use --details for more.", dead_letters(run)), audience.width);
    if was_not_started(run) {
        return Part::whole(text);
    }
    text.push_str(&look_line(audience, seed, label));
    let changed = suggested_control_change(scenario)
        .or_else(|| change(run).filter(|_| !scenario.has_parameters()))
        .map_or(String::new(), |change| {
            let compared = typed(audience, "compare", seed);
            format!("change:   {compared} --set-b {}\n", shell_word(&change))
        });
    let mut forms = vec![format!("{text}{changed}"), text];
    if let Verdict::Refuted(_) = run.verdict {
        let shrink = format!("{}{}", forms[0], shrink_line(audience, seed, label));
        forms.insert(0, shrink);
    }
    Part { spare: forms.len(), forms, weight: 2 }
}

/// How many messages were given up, if some were.
fn dead_letters(run: &Run) -> String {
    let figures = run.figures.iter().filter(|it| it.name == "dead_letters");
    let counts = figures.map(|it| if let Quantity::Count(count) = it.quantity { count } else { 0 });
    match counts.sum::<u64>() {
        0 => String::new(),
        dead => format!(" Dead letters: {dead}."),
    }
}

/// Returns the change that moves a control to its far end, for the first control that one short value sets.
fn suggested_control_change(scenario: &Scenario) -> Option<String> {
    const SHORT: usize = 20;
    let single = scenario.controls.iter().filter(|control| control.at.len() == 1);
    let mut changes = single.flat_map(|control| control.changes(control.far_end()));
    changes.find(|(_, json)| json.len() <= SHORT).map(|(pointer, json)| format!("{pointer}={json}"))
}

/// A change of the file that is worth a comparison: a safeguard that is back, or else a fault that lasts half as long.
fn change(run: &Run) -> Option<String> {
    let services = run.resolved["services"].as_object()?.iter();
    let mut unguarded = services.flat_map(|(name, service)| {
        let lacks =
            |(_, settings): &(&String, &Value)| settings["without"].as_array().is_some_and(|it| !it.is_empty());
        let kinds = service.as_object().into_iter().flatten().filter(lacks);
        kinds.map(|(kind, _)| format!("/services/{}/{kind}/without=[]", escaped(name)))
    });
    let shorter = || {
        let fault =
            run.faults.first().filter(|fault| fault.touched > 0 && fault.nemesis.is_none() && run.chaos.is_none())?;
        let written = &run.resolved["faults"][0];
        let lasts = duration(written[fault.kind]["for"].as_str()?).ok()?;
        let half = Span::from_nanos(lasts.as_nanos() / 2);
        (written["id"] == fault.id.as_str()).then(|| format!("/faults/0/{}/for=\"{half}\"", fault.kind))
    };
    unguarded.next().or_else(shorter)
}
