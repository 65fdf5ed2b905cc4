//! A scenario's written answer, and the formatting of numbers in sentences.

use partita_check::{Figure, FigureSpec, FigureUnit, Phase, Quantity};
use partita_host::End;
use partita_kernel::Span;
use partita_scenario::{Check, Run, Scenario};

use super::figures::{label, words, words_of};
use super::findings::Printer;

/// Returns the scenario's answer, with placeholders such as `{stale_reads of store}` replaced by this run's figures.
/// It is empty for a run that the answer does not describe.
pub(super) fn answered(scenario: &Scenario, run: &Run) -> String {
    let (mut text, mut rest) = (String::new(), if is_whole(run) { scenario.answer_for(run.seed) } else { "" });
    while let Some((before, behind)) = rest.split_once('{') {
        text.push_str(before);
        let Some((name, after)) = behind.split_once('}') else {
            text.push('{');
            rest = behind;
            continue;
        };
        match named(run, name) {
            Some(value) => text.push_str(&value.in_prose()),
            None => text.push_str(&format!("{{{name}}}")),
        }
        rest = after;
    }
    text + rest
}

/// Returns the scenario's story. A change on the command line may have made it false, so it then has a mark.
pub(super) fn story_of(scenario: &Scenario) -> String {
    if scenario.is_changed() && !scenario.story.is_empty() {
        return format!("Before your changes: {}", scenario.story);
    }
    scenario.story.clone()
}

/// The scenario's answer is about a whole run, so a run that was stopped before it could be judged has none.
const fn is_whole(run: &Run) -> bool {
    !matches!(run.ended_early, Some(End::MemorySpent | End::Cancelled))
}

/// The value that a name in an answer stands for.
pub(super) enum NamedValue<'a> {
    Figure(&'a Figure),
    /// The availability of all clients during the faults, which is not one of a run's figures.
    AvailabilityDuringFaults(u64),
    /// The value that a check has measured.
    Check(&'a Check),
}

impl NamedValue<'_> {
    pub(super) fn in_prose(&self) -> String {
        match *self {
            Self::Figure(figure) if FigureSpec::unit_of(figure.name) == Some(FigureUnit::Number) => {
                words_of(figure.name, figure.quantity)
            }
            Self::Figure(figure) => in_prose(figure.quantity),
            Self::AvailabilityDuringFaults(share) => in_prose(Quantity::Share(share)),
            Self::Check(check) => Printer::short(&check.finding).measured(),
        }
    }
}

/// Returns the values that an answer names. They are measured, so a changed run has them too.
pub(super) fn asked<'a>(scenario: &Scenario, run: &'a Run) -> Vec<NamedValue<'a>> {
    let answer = if is_whole(run) { scenario.answer.as_str() } else { "" };
    let names = answer.split('{').skip(1).filter_map(|behind| behind.split_once('}'));
    names.filter_map(|(name, _)| named(run, name)).collect()
}

/// Finds a figure by its name in prose, such as `latency p99 of left during faults` or `availability of all`, or else a check.
fn named<'a>(run: &'a Run, name: &str) -> Option<NamedValue<'a>> {
    if name == "availability during faults of all" {
        return run.availability(Phase::During).map(NamedValue::AvailabilityDuringFaults);
    }
    let wanted = name.strip_suffix(" of all").unwrap_or(name).replace('_', " ");
    let figure = run.figures.iter().find(|figure| label(figure).replace('_', " ") == wanted).map(NamedValue::Figure);
    let is_named = |check: &&Check| check.finding.check == name;
    figure.or_else(|| run.checks.iter().find(is_named).map(NamedValue::Check))
}

/// Prints a quantity for a sentence.
pub(super) fn in_prose(quantity: Quantity) -> String {
    words(rounded_for_prose(quantity))
}

/// Rounds a share to a tenth of a percent, and a time to two digits.
pub(super) fn rounded_for_prose(quantity: Quantity) -> Quantity {
    match quantity {
        // Never rounded to all or nothing: 99.99% must not read as 100%.
        Quantity::Share(parts) => {
            let rounded = (parts + 500_000) / 1_000_000;
            let tenths = if parts == 0 || parts == partita_check::BILLION { rounded } else { rounded.clamp(1, 999) };
            Quantity::Share(tenths * 1_000_000)
        }
        Quantity::Time(span) => {
            let nanoseconds = span.as_nanos();
            let unit = 10u64.pow(nanoseconds.checked_ilog10().unwrap_or(0).saturating_sub(1));
            Quantity::Time(Span::from_nanos((nanoseconds + unit / 2) / unit * unit))
        }
        other => other,
    }
}
