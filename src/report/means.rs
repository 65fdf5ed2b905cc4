//! The means of figures over the runs of a sweep: as text, as a table, as JSON.

use std::fmt::Write as _;

use serde_json::{Value, json};

use partita_check::{Class, Verdict, by_number};
use partita_explore::{Estimate, FigureMean, Summary, figure_name};

use super::dimensions::VariedColumns;
use super::many::{PointSummary, SummarySubject, estimate};
use super::paired::words;
use super::screen::{columns, left_aligned};
use super::table::CsvTable;
use super::values::integer;

/// Returns an estimate in words, with its interval if it has one.
pub(super) fn estimated(figure: &FigureMean) -> String {
    let (Estimate { value, low, high }, in_words) = (figure.mean, |value: f64| words(value, figure.unit));
    match low.is_finite() {
        true => format!("{} ({} to {})", in_words(value), in_words(low), in_words(high)),
        false if value.is_infinite() => "never".to_owned(),
        false => in_words(value),
    }
}

/// Returns a note on why a figure has no interval, or on the limits of its interval.
pub(super) fn caveat(figure: &FigureMean) -> Option<&'static str> {
    let (is_pooled, name) = (figure.is_pooled, figure_name(&figure.column));
    let is_quantile = name.rsplit_once("_p").is_some_and(|(_, digits)| digits.parse::<u32>().is_ok());
    match (figure.mean.value.is_infinite(), figure.mean.low.is_finite()) {
        (true, _) if is_pooled => Some("too many operations had no answer"),
        (true, _) => Some("it never ended in some runs"),
        (_, false) if figure.runs + figure.without < 2 || figure.runs < 2 && !is_pooled => {
            Some("no interval from one run")
        }
        (_, false) if is_pooled => Some("no interval: the runs are too few or too short for this quantile"),
        (_, false) if figure.deviation.is_some_and(|it| it <= figure.mean.value * 1e-12) => {
            Some("no interval: all runs are equal")
        }
        (_, false) => Some("no interval: too few runs differ from the rest"),
        _ => (is_quantile && !is_pooled).then_some("a mean of the runs' quantiles; it is too low if runs are short"),
    }
}

/// Returns the number of runs that a mean leaves out, because they have no value.
pub(super) fn runs_left_out(figure: &FigureMean) -> u64 {
    if figure.mean.value.is_finite() && !figure.is_pooled { figure.without } else { 0 }
}

/// Returns the number of inconclusive runs at a point. An estimate includes those that have a value, even if a fault has missed in them.
pub(super) fn inconclusive_runs(summary: &Summary) -> u64 {
    summary.verdicts.get(Verdict::Inconclusive.name()).copied().unwrap_or(0)
}

/// Returns the number of runs at a point that a panic has ended. Their figures cover only the time before it.
pub(super) fn crashed_runs(summary: &Summary) -> u64 {
    summary.failures.iter().filter(|group| group.failure.class == Class::Crash.name()).map(|group| group.runs).sum()
}

/// Returns the note on a figure for a table, which has no verdicts beside it.
pub(super) fn note(figure: &FigureMean, summary: &Summary) -> Option<String> {
    let inconclusive = inconclusive_runs(summary);
    let of_runs = (inconclusive > 0).then(|| {
        format!("{inconclusive} of the {} runs {} inconclusive", summary.runs, by_number(inconclusive, "is", "are"))
    });
    let crashed = crashed_runs(summary);
    let of_crashes = (crashed > 0).then(|| format!("{crashed} of the {} runs crashed", summary.runs));

    let notes: Vec<_> = caveat(figure).map(str::to_owned).into_iter().chain(of_runs).chain(of_crashes).collect();
    (!notes.is_empty()).then(|| notes.join("; "))
}

/// Returns a warning if latency rose or fell during runs without faults.
pub(super) fn unsteady(figures: &[FigureMean]) -> Option<String> {
    /// The halves may differ by 4%.
    const STEADY: (f64, f64) = (0.49, 0.51);
    let has_faults = figures.iter().any(|figure| figure.column.contains(".during."));
    let figure = figures.iter().find(|figure| figure.column == "latency_trend").filter(|_| !has_faults)?;
    let Estimate { value, .. } = figure.mean;
    // If all runs agree, the value itself serves as the interval.
    let trend = if figure.deviation.is_some_and(|it| it < 1e-9) {
        Estimate { value, low: value, high: value }
    } else {
        figure.mean
    };
    let advice =
        if trend.value > 0.5 { "the load may exceed the capacity, or `warm_up` is" } else { "`warm_up` may be" };
    let factor = trend.value / (1.0 - trend.value);
    (trend.low > STEADY.1 || trend.high < STEADY.0).then(|| {
        format!("no steady state: latency in the second half of a run is {factor:.2} times that in the first. Unless the load itself changes, {advice} too short.")
    })
}

/// Writes the `listed` estimates among the `figures` of a point, if there are any.
pub(super) fn write_means(text: &mut String, subject: SummarySubject<'_>, listed: &[&FigureMean]) {
    let Some(width) = listed.iter().map(|figure| columns(&figure.column)).max() else { return };

    let _ = writeln!(text, "  mean per run, or quantile of all runs together, with its interval");
    for figure @ FigureMean { column, runs, without, .. } in listed {
        let without = if runs_left_out(figure) > 0 {
            format!(", of {runs} runs; {without} {} no value", by_number(*without, "has", "have"))
        } else {
            String::new()
        };
        let caveat = caveat(figure).map_or_else(String::new, |caveat| format!("; {caveat}"));
        let _ = writeln!(text, "    {}  {}{without}{caveat}", left_aligned(column, width), estimated(figure));
    }
    let _ = writeln!(text, "    confidence of each interval: {}%", subject.confidence * 1e2);
}

pub fn document(subject: SummarySubject<'_>, summary: &Summary) -> Value {
    let figure = |figure: &FigureMean| {
        let needed = figure.runs_for_width(subject.wanted_width, subject.confidence);
        json!({
            "name": figure.column,
            "runs": integer(figure.runs),
            "without": integer(figure.without),
            "mean": estimate(&figure.mean),
            "runs_for_width": needed.map(integer),
            "note": note(figure, summary),
        })
    };
    summary.figures.iter().map(figure).collect()
}

pub(super) const COLUMNS: [&str; 8] =
    ["figure", "runs", "without", "mean", "mean_low", "mean_high", "runs_for_width", "note"];

/// `figures.csv`: a row for each figure at each point of a sweep. `runs_for_width` says how many runs it takes for an interval of the
/// wanted width.
pub fn figures_table(subject: SummarySubject<'_>, points: &[PointSummary]) -> String {
    let varied = VariedColumns::of_points(points);
    let mut table = CsvTable::new(varied.header(&["scenario"], &COLUMNS));
    let end = |end: f64| if end.is_finite() { end.to_string() } else { String::new() };
    for (place, point) in points.iter().enumerate() {
        for figure in &point.summary.figures {
            let FigureMean { column, runs, without, mean: Estimate { value, low, high }, .. } = figure;
            let needed = figure.runs_for_width(subject.wanted_width, subject.confidence);
            let cells = [
                column.clone(),
                runs.to_string(),
                without.to_string(),
                value.to_string(),
                end(*low),
                end(*high),
                needed.map_or_else(String::new, |runs| runs.to_string()),
                note(figure, &point.summary).unwrap_or_default(),
            ];
            table.push(varied.row(place, [subject.scenario.to_owned()], cells));
        }
    }
    table.into_text()
}
