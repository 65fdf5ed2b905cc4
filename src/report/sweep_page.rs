//! The page of a sweep: rates with their intervals, curves, and failures by kind.

use std::fmt::Write as _;

use serde_json::Value;

use partita_check::counted;
use partita_explore::{Estimate, FailureGroup, FigureMean};

use super::dimensions::point_name;
use super::figures::share;
use super::many::{PointSummary, SummarySubject, percentages};
use super::means::{estimated, note, unsteady};
use super::page::{in_html, static_page};
use super::plot::Plot;
use super::sweep::{again, latency, throughput};

/// A sweep to be shown.
#[derive(Clone, Copy)]
pub struct SweepPage<'a> {
    pub subject: SummarySubject<'a>,
    /// The resolved scenario of the first point.
    pub scenario: &'a Value,
    pub seeds: (u64, u64),
    pub points: &'a [PointSummary],
    pub plots: &'a [Plot],
}

/// The width of the drawing of an interval, in pixels.
const WIDE: f64 = 180.0;

/// Returns one HTML file.
pub fn sweep_page(sweep: SweepPage<'_>) -> String {
    let SweepPage { subject, scenario, seeds, points, plots } = sweep;
    let text = |field: &str| in_html(scenario[field].as_str().unwrap_or_default());
    let title = text("title");
    let runs: u64 = points.iter().map(|point| point.summary.runs).sum();
    let byline = format!(
        "{} · seeds {} to {} · {}",
        subject.scenario,
        seeds.0,
        seeds.1.saturating_sub(1),
        counted(runs, "run")
    );

    // One sentence says as much as the plots of an availability that never drops.
    let mut plots = Vec::from_iter(plots);
    let mut summary = "";
    if points.iter().all(|point| point.summary.availability.is_some_and(|share| share.value >= 1.0)) {
        plots.retain(|plot| !plot.name.starts_with("availability") || plot.varies());
        summary = "<p>The availability is 100% at every point.</p>\n";
    }

    // The main curve is a figure that the user has asked for, or else the first standard plot that is not flat.
    plots.sort_by_key(|plot| (!plot.varies(), Plot::STANDARD.iter().position(|name| *name == plot.name)));
    let mut curves = plots.iter().map(|plot| {
        format!(
            "<figure class=\"paper-plot\">{}</figure>
",
            plot.svg()
        )
    });

    let mut page = format!(
        "<div class=\"static-head\">
<div>
<p class=\"byline\">{}</p>
<h1>{title}</h1>
<p class=\"story\">{}</p>
{summary}</div>
{}</div>
",
        in_html(&byline),
        text("story"),
        curves.next().unwrap_or_default(),
    );
    if curves.len() > 0 {
        page.push_str(
            "<section class=\"section\" id=\"curves\">
<h2>Curves</h2>
<div class=\"plots\">
",
        );
        page.extend(curves);
        page.push_str(
            "</div>
</section>
",
        );
    }

    rates(&mut page, subject, points, scenario["only_measures"] == true);
    figures(&mut page, points);
    failures(&mut page, subject, points);
    static_page(scenario["title"].as_str().unwrap_or_default(), &page, &Value::Null)
}

/// Returns a point's settings as a label.
fn set(point: &PointSummary) -> String {
    if point.values.is_empty() { "all runs".to_owned() } else { point_name(&point.values) }
}

fn rates(page: &mut String, subject: SummarySubject<'_>, points: &[PointSummary], only_measures: bool) {
    page.push_str("<section class=\"section\" id=\"rates\">\n<h2>Rates</h2>\n");
    let confidence = subject.confidence * 1e2;
    let _ = writeln!(page, "<p class=\"lead\">With {confidence}% confidence intervals.</p>");
    let row = |point: &PointSummary| {
        let summary = &point.summary;
        let said = |estimate: &Option<Estimate>| {
            estimate.as_ref().map_or_else(|| "-".to_owned(), |estimate| percentages(estimate, subject.confidence))
        };
        let lines = |lines: Vec<String>| lines.iter().map(|line| in_html(line)).collect::<Vec<_>>().join("<br>");
        [
            in_html(&set(point)),
            summary.runs.to_string(),
            said(&summary.holding) + &summary.holding.as_ref().map_or_else(String::new, interval),
            said(&summary.availability),
            lines(throughput(summary)),
            lines(latency(summary).into_iter().chain(unsteady(&summary.figures)).collect()),
        ]
    };
    let holds = if only_measures { "complete runs" } else { "hypothesis holds" };
    table(page, ["point", "runs", holds, "availability", "throughput", "latency"], points.iter().map(row));
    page.push_str("</section>\n");
}

/// Writes the estimates of all figures, folded away for each point.
fn figures(page: &mut String, points: &[PointSummary]) {
    page.push_str("<section class=\"section\" id=\"figures\">\n<h2>Figures</h2>\n");
    for point in points {
        let _ = writeln!(page, "<details><summary>{}</summary>", in_html(&set(point)));
        let summary = &point.summary;
        let row =
            |it: &FigureMean| [&*it.column, &estimated(it), &note(it, summary).unwrap_or_default()].map(in_html);
        table(page, ["figure", "estimate", "note"], summary.figures.iter().map(row));
        page.push_str("</details>\n");
    }
    page.push_str("</section>\n");
}

/// Writes a table whose rows become cards on a narrow screen, so each cell carries its column's name.
fn table<const N: usize>(page: &mut String, heads: [&str; N], rows: impl Iterator<Item = [String; N]>) {
    let names: String = heads.iter().map(|head| format!("<th>{head}</th>")).collect();
    let _ = writeln!(
        page,
        "<div class=\"scroll\" style=\"max-height: none\"><table class=\"cards\">\n<thead><tr>{names}</tr></thead>"
    );
    for row in rows {
        let cells =
            heads.iter().zip(&row).map(|(head, cell)| format!("<td data-of=\"{head}\"><div>{cell}</div></td>"));
        let _ = writeln!(page, "<tr>{}</tr>", cells.collect::<String>());
    }
    page.push_str("</table></div>\n");
}

/// A rate between 0 and 1 with its interval, drawn.
fn interval(estimate: &Estimate) -> String {
    let x = |share: f64| share.clamp(0.0, 1.0) * (WIDE - 8.0) + 4.0;
    let (low, high, middle) = (x(estimate.low), x(estimate.high), x(estimate.value));
    format!(
        "<svg class=\"interval\" width=\"{WIDE}\" height=\"14\" role=\"img\" aria-label=\"{}\">\
         <path d=\"M4 7H{:.1}\" class=\"whole\"/><path d=\"M{low:.1} 7H{high:.1}\" class=\"range\"/>\
         <circle cx=\"{middle:.1}\" cy=\"7\" r=\"4\"/></svg>",
        share(estimate.value),
        WIDE - 4.0,
    )
}

fn failures(page: &mut String, subject: SummarySubject<'_>, points: &[PointSummary]) {
    page.push_str("<section class=\"section\" id=\"failures\">\n<h2>Failures by kind</h2>\n");
    let groups: Vec<(&PointSummary, &FailureGroup)> =
        points.iter().flat_map(|point| point.summary.failures.iter().map(move |group| (point, group))).collect();
    if groups.is_empty() {
        page.push_str("<p>No run failed.</p>\n</section>\n");
        return;
    }
    page.push_str("<p class=\"lead\">Each with a command that repeats its shortest run.</p>\n");
    let row = |(point, group): (&PointSummary, &FailureGroup)| {
        let command = format!("<code>{}</code>", in_html(&again(subject, &point.values, group)));
        [in_html(&group.failure.to_string()), in_html(&set(point)), group.runs.to_string(), command]
    };
    table(page, ["failure", "point", "runs", "command"], groups.into_iter().map(row));
    page.push_str("</section>\n");
}
