//! The written answer of a scenario, and numbers as they stand in sentences.

use crate::check::{Figure, FigureSpec, FigureUnit, Phase, Quantity};
use crate::host::End;
use crate::kernel::Span;
use crate::scenario::{Run, Scenario};

use super::figures::{label, words, words_of};
use super::findings::Printer;

/// The answer to the question of a scenario, in which figures stand in braces: `{stale_reads of store}`. They are those of this run.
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
        match figure(run, name) {
            Some(quantity) => text.push_str(&quantity),
            None => text.push_str(&format!("{{{name}}}")),
        }
        rest = after;
    }
    text + rest
}

/// The scenario's answer is about a whole run, so a run that was stopped before it could be judged has none.
const fn is_whole(run: &Run) -> bool {
    !matches!(run.ended_early, Some(End::MemorySpent | End::Cancelled))
}

/// The figures that an answer names, each with its name: `("latency p99 of shoppers", "1.2s")`. They are measured, so
/// a changed run has them too.
pub(super) fn asked(scenario: &Scenario, run: &Run) -> Vec<(String, String)> {
    let answer = if is_whole(run) { scenario.answer.as_str() } else { "" };
    let names = answer.split('{').skip(1).filter_map(|behind| behind.split_once('}'));
    names
        .filter_map(|(name, _)| Some((name.trim_end_matches(" of all").replace('_', " "), figure(run, name)?)))
        .collect()
}

/// A figure by its name in prose: `latency p99 of left during faults`, `availability of all`; or else the quantity
/// that the expectation of this name has observed.
fn figure(run: &Run, name: &str) -> Option<String> {
    if name == "availability during faults of all" {
        return run.availability(Phase::During).map(|share| in_prose(Quantity::Share(share)));
    }
    let wanted = name.strip_suffix(" of all").unwrap_or(name).replace('_', " ");
    let figure = run.figures.iter().find(|figure| label(figure) == wanted);
    let observed = || {
        let check = run.checks.iter().find(|check| check.name.split(':').next() == Some(name))?;
        Some(Printer::short(&run.details().finding(check).finding).measured())
    };
    let said = |it: &Figure| {
        if FigureSpec::unit_of(it.name) == Some(FigureUnit::Number) {
            words_of(it.name, it.quantity)
        } else {
            in_prose(it.quantity)
        }
    };
    figure.map(said).or_else(observed)
}

/// A quantity in a sentence: three digits are enough.
pub(super) fn in_prose(quantity: Quantity) -> String {
    match quantity {
        // Never rounded to all or nothing: 99.99% must not read as 100%.
        Quantity::Share(parts) => {
            let rounded = (parts + 500_000) / 1_000_000;
            let tenths = if parts == 0 || parts == crate::check::BILLION { rounded } else { rounded.clamp(1, 999) };
            format!("{}.{}%", tenths / 10, tenths % 10).replace(".0%", "%")
        }
        Quantity::Time(span) => {
            let nanoseconds = span.as_nanos();
            let unit = 10u64.pow(nanoseconds.checked_ilog10().unwrap_or(0).saturating_sub(1));
            Span::from_nanos((nanoseconds + unit / 2) / unit * unit).to_string()
        }
        other => words(other),
    }
}
