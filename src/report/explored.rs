//! The results of an exhaustive exploration, as text and as JSON.

use std::fmt::Write as _;

use serde_json::{Value, json};

use partita_check::counted;
use partita_explore::{DeviationLevel, Exploration, Extent, FoundFailure};

use super::audience::{output_file, shell_word};
use super::failed_story;

/// Returns the text report of an exploration with at most `bound` deviations. `files` has the file of each failure,
/// if they were written.
pub fn exploration_story(
    scenario: &str,
    bound: u32,
    found: &Exploration,
    program: &str,
    files: Option<&[String]>,
) -> String {
    let mut text = String::new();
    let _ = writeln!(text, "{scenario}: {} with up to {}", counted(found.runs(), "run"), counted(bound, "deviation"));
    let _ = writeln!(text, "  {:<16}{}", "choices", found.choices);
    let levels: Vec<_> = found.levels.iter().map(level).collect();
    let _ = writeln!(text, "  {:<16}{}", "by deviations", levels.join(", "));
    let verdicts: Vec<_> = found.verdicts.iter().map(|(verdict, count)| format!("{count} {verdict}")).collect();
    let _ = writeln!(text, "  {:<16}{}", "verdicts", verdicts.join(", "));
    let Exploration { digests, outcomes, final_states, .. } = found;
    let _ = writeln!(
        text,
        "  {:<16}{}, {} for clients, {}",
        "distinct",
        counted(*digests, "digest"),
        counted(*outcomes, "outcome"),
        counted(*final_states, "final state")
    );
    let _ = writeln!(text, "  {:<16}{}", "extent", extent(found));
    for (number, failure) in found.failures.iter().enumerate() {
        let FoundFailure { failure, runs, deviations, first } = failure;
        let _ = writeln!(
            text,
            "\n{failure}: {}, the first with {}\n",
            counted(*runs, "run"),
            counted(*deviations, "deviation")
        );
        text.push_str(&failed_story(first));
        if let Some(file) = files.and_then(|files| files.get(number)) {
            let label = if found.failures.len() > 1 { format!(".{}", number + 1) } else { String::new() };
            let (out, file) = (output_file("small", &label, "json"), shell_word(file));
            let _ = writeln!(text, "\nlook:     {program} run {file}");
            let _ = writeln!(text, "shrink:   {program} shrink {file} --out {out}");
        }
    }
    if !found.failures.is_empty() && files.is_none() {
        text.push_str("\nagain:    with --out DIR, to write the failing runs as scenarios\n");
    }
    text
}

fn level(level: &DeviationLevel) -> String {
    let DeviationLevel { deviations, runs, is_complete } = level;
    format!("{deviations}: {runs}{}", if *is_complete { "" } else { " (incomplete)" })
}

/// Describes how much of the space of runs was explored.
fn extent(found: &Exploration) -> String {
    let last = found.levels.last().map_or(0, |level| level.deviations);
    let complete = found.levels.iter().filter(|level| level.is_complete).map(|level| level.deviations).max();
    let not = match complete {
        Some(deviations) => format!("incomplete above {}", counted(deviations, "deviation")),
        None => "no run was completed".to_owned(),
    };
    match found.extent {
        Extent::Exhausted if found.is_without_choice() => {
            "only the scenario's own run: it allows no deviation".to_owned()
        }
        Extent::Exhausted if found.levels.last().is_some_and(|level| level.runs == 0) => {
            format!("every possible run, since none has {}", counted(last, "deviation"))
        }
        Extent::Exhausted => format!("every run with up to {}", counted(last, "deviation")),
        Extent::BudgetSpent => format!("{not}: the budget is spent"),
        Extent::Interrupted => format!("{not}: interrupted"),
    }
}

/// Returns the result of an exploration as one JSON document.
pub fn exploration_document(scenario: &str, bound: u32, found: &Exploration, files: Option<&[String]>) -> Value {
    let level = |level: &DeviationLevel| json!({ "deviations": level.deviations, "runs": level.runs, "complete": level.is_complete });
    let failure = |(number, found): (usize, &FoundFailure)| {
        let mut failure = json!({
            "check": found.failure.name(),
            "class": found.failure.class,
            "runs": found.runs,
            "deviations": found.deviations,
            "digest": format!("{:016x}", found.first.digest().value()),
            "scenario": found.first.resolved,
        });
        if let Some(file) = files.and_then(|files| files.get(number)) {
            failure["file"] = json!(file);
        }
        failure
    };
    json!({
        "version": 1,
        "scenario": scenario,
        "bound": bound,
        "extent": match found.extent {
            Extent::Exhausted => "exhausted",
            Extent::BudgetSpent => "budget spent",
            Extent::Interrupted => "interrupted",
        },
        "choices": found.choices,
        "runs": found.runs(),
        "levels": found.levels.iter().map(level).collect::<Vec<_>>(),
        "verdicts": found.verdicts,
        "distinct": { "digests": found.digests, "outcomes": found.outcomes, "final_states": found.final_states },
        "failures": found.failures.iter().enumerate().map(failure).collect::<Vec<_>>(),
    })
}
