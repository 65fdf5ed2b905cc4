//! The results of a sweep, as text and as JSON.

use std::fmt::Write as _;

use serde_json::{Value, json};

use partita_check::counted;
use partita_check::finding::Finding;
use partita_explore::{Coverage, FailureGroup, FigureMean, Summary, figure_name, trials_for_width};

use super::audience::shell_word;
use super::coverage::coverage_document;
use super::dimensions::point_name;
use super::figures::pooled;
use super::many::{PointSummary, SummarySubject, estimate, group, name, percent, percentages};
use super::means;
use super::values::{integer, nanos_or_never};

/// A sweep as text. For a scenario that only measures, it omits the verdicts of points whose runs all completed. It always lists
/// the `plotted` figures, because a study is about them.
pub fn sweep_text(
    subject: SummarySubject<'_>,
    points: &[PointSummary],
    only_measures: bool,
    plotted: &[String],
) -> String {
    let mut text = String::new();
    for PointSummary { values, summary } in points {
        let at = if values.is_empty() { subject.scenario.to_owned() } else { point_name(values) };
        let _ = writeln!(text, "{at}: {}", counted(summary.runs, "run"));
        let verdicts = summary.verdicts.iter().map(|(verdict, count)| format!("{count} {verdict}"));
        let has_verdicts = !only_measures || !summary.failures.is_empty();
        if has_verdicts {
            let _ = writeln!(text, "  verdicts      {}", verdicts.collect::<Vec<_>>().join(", "));
        }
        let _ = writeln!(text, "  rechecked     {}", rechecked(summary.rechecked));
        if !only_measures {
            holding(&mut text, subject, summary);
        }
        if let Some(availability) = &summary.availability {
            let _ = writeln!(text, "  availability  {}", percentages(availability, subject.confidence));
        }
        let rows = [("throughput", throughput(summary)), ("latency", latency(summary))];
        for (head, lines) in
            rows.into_iter().chain([("warning", means::unsteady(&summary.figures).into_iter().collect())])
        {
            let heads = std::iter::once(head).chain(std::iter::repeat(""));
            heads.zip(lines).for_each(|(head, line)| _ = writeln!(text, "  {head:<13} {line}"));
        }
        let listed = summary.figures.iter().filter(|it| {
            subject.tells_figures || plotted.contains(&it.column) || figure_name(&it.column) == "completion_time"
        });
        means::write_means(&mut text, subject, &listed.collect::<Vec<_>>());
        for group in &summary.failures {
            failure(&mut text, subject, values, group);
        }
    }
    text
}

fn figure<'a>(summary: &'a Summary, column: &str) -> Option<&'a FigureMean> {
    summary.figures.iter().find(|figure| figure.column == column)
}

pub(super) fn throughput(summary: &Summary) -> Vec<String> {
    figure(summary, "throughput_per_second")
        .map(|it| format!("{} answers per second", means::estimated(it)))
        .into_iter()
        .collect()
}

/// Returns a line for the mean latency, and one for each quantile. Quantiles that never ended are also given for the answered operations.
pub(super) fn latency(summary: &Summary) -> Vec<String> {
    let said = |figure: &FigureMean| match means::caveat(figure) {
        Some(caveat) if figure.mean.value.is_finite() => format!("{}; {caveat}", means::estimated(figure)),
        _ => means::estimated(figure),
    };
    let quantile = |&(share, nanos): &(f64, u64)| {
        let name = name(share);
        let of_all = figure(summary, &format!("latency_{name}_ns")).map_or_else(|| pooled(nanos), said);
        match figure(summary, &format!("answered_latency_{name}_ns")).filter(|_| nanos == u64::MAX) {
            Some(answered) => format!("{name:<4} {of_all}; answered only: {}", said(answered)),
            None => format!("{name:<4} {of_all}"),
        }
    };
    let is_all = summary.availability.is_none_or(|availability| availability.value >= 1.0);
    let of = if is_all { "" } else { "(answered only) " };
    let mean = figure(summary, "answered_latency_mean_ns").map(|mean| format!("mean {of}{}", said(mean)));
    mean.into_iter().chain(summary.quantiles.iter().map(quantile)).collect()
}

fn failure(text: &mut String, subject: SummarySubject<'_>, values: &[(String, String)], group: &FailureGroup) {
    let FailureGroup { failure, runs, lowest_seed, shortest_seed, shortest_events } = group;
    let runs = counted(*runs, "run");
    let meaning = if failure.kind() == Finding::TOUCHED { " in which the fault had no effect" } else { "" };
    let _ = writeln!(
        text,
        "  {failure}: {runs}{meaning}; lowest seed {lowest_seed}, fewest events with seed {shortest_seed} ({shortest_events})\n    {}",
        again(subject, values, group)
    );
}

/// Returns the words of a command for one of the changes of a subject. The command line also passes whole options in that list.
pub(super) fn option_of(change: &str) -> Vec<&str> {
    if change.starts_with("--") { vec![change] } else { vec!["--set", change] }
}

/// The command that repeats the shortest run of a kind of failure.
pub(super) fn again(subject: SummarySubject<'_>, values: &[(String, String)], group: &FailureGroup) -> String {
    let values: Vec<_> = values.iter().map(|(pointer, value)| format!("{pointer}={value}")).collect();
    let options = subject.changes.iter().chain(&values).flat_map(|change| option_of(change));
    let set: String = options.map(|word| format!(" {}", shell_word(word))).collect();
    let [program, scenario] = [subject.program, subject.scenario].map(shell_word);
    format!("{program} run {scenario}{set} --seed {}", group.shortest_seed)
}

fn rechecked(runs: u64) -> String {
    match runs {
        0 => "no run was repeated".to_owned(),
        1 => "1 run was repeated, with the same result".to_owned(),
        runs => format!("{runs} runs were repeated, with the same results"),
    }
}

/// Writes the share of runs that hold, among all runs and among the conclusive ones.
fn holding(text: &mut String, subject: SummarySubject<'_>, summary: &Summary) {
    let Some(holding) = &summary.holding else { return };
    let _ = writeln!(text, "  holding       {}", percentages(holding, subject.confidence));
    if means::inconclusive_runs(summary) > 0 {
        let conclusive = summary.holding_of_conclusive.as_ref();
        let conclusive = conclusive.map_or("none".to_owned(), |rate| percentages(rate, subject.confidence));
        let _ = writeln!(
            text,
            "                inconclusive runs count as not holding; of the conclusive runs {conclusive}"
        );
    }
    if holding.width() > subject.wanted_width {
        let needed = trials_for_width(holding.value, subject.wanted_width, subject.confidence);
        let width = percent(subject.wanted_width);
        let _ = writeln!(text, "                an interval of {width} needs about {needed} runs");
    }
}

/// A sweep as one JSON document.
pub fn sweep_document(subject: SummarySubject<'_>, points: &[PointSummary], coverage: &Coverage) -> Value {
    let point = |point: &PointSummary| {
        let summary = &point.summary;
        json!({
            "values": point.values.iter().map(|(pointer, value)| (pointer.clone(), json!(value))).collect::<serde_json::Map<_, _>>(),
            "runs": integer(summary.runs),
            "verdicts": summary.verdicts,
            "rechecked": integer(summary.rechecked),
            "holding": summary.holding.as_ref().map(estimate),
            "holding_of_conclusive": summary.holding_of_conclusive.as_ref().map(estimate),
            "runs_for_width": summary.holding.map(|holding| integer(trials_for_width(holding.value, subject.wanted_width, subject.confidence))),
            "figures": means::document(subject, summary),
            "availability": summary.availability.as_ref().map(estimate),
            "latency_ns": summary.quantiles.iter().map(|&(share, nanos)| (name(share), nanos_or_never(nanos))).collect::<serde_json::Map<_, _>>(),
            "warning": means::unsteady(&summary.figures),
            "failures": summary.failures.iter().map(group).collect::<Vec<_>>(),
            "reached": summary.reached,
        })
    };
    json!({
        "version": 1,
        "scenario": subject.scenario,
        "confidence": subject.confidence,
        "wanted_width": subject.wanted_width,
        "points": points.iter().map(point).collect::<Vec<_>>(),
        "coverage": coverage_document(coverage),
    })
}
