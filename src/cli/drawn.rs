//! The plots and the page of a sweep.

use serde_json::Value;

use crate::explore::{over_time, pooled};
use crate::kernel::Span;
use crate::report::{Plotted, PointSummary, SummarySubject, SweepPage, plots_with_faults, sweep_page};
use crate::scenario::duration;

use super::journal::JournalHeader;
use super::many::Rows;

/// The plots that the runs of a sweep allow, by the names of their files. `scenario` is the resolved one of a point.
pub(super) fn drawn(
    header: &JournalHeader,
    rows: &Rows,
    points: &[PointSummary],
    confidence: f64,
    scenario: &Value,
) -> Vec<(String, String)> {
    let of = |point: usize| rows.values().filter(move |row| row.point == point);
    let latencies: Vec<_> = (0..points.len()).map(|point| pooled(of(point))).collect();
    let bucket = header.detail.bucket_ns.map(Span::from_nanos);
    let moments = |point| bucket.map_or_else(Vec::new, |width| over_time(of(point), width, confidence));
    let moments: Vec<_> = (0..points.len()).map(moments).collect();
    let plotted = Plotted { scenario: &header.scenario, points, latencies: &latencies, moments: &moments };
    plots_with_faults(plotted, &faults(scenario))
}

/// The page of a sweep.
pub(super) fn page(
    header: &JournalHeader,
    rows: &Rows,
    points: &[PointSummary],
    subject: SummarySubject<'_>,
    scenario: &Value,
) -> String {
    let plots = drawn(header, rows, points, subject.confidence, scenario);
    sweep_page(SweepPage { subject, scenario, seeds: header.seeds, points, plots: &plots })
}

/// The names, starts and ends of the faults that happen at times of their own.
fn faults(scenario: &Value) -> Vec<(String, Span, Span)> {
    let fault = |entry: &Value| {
        let (kind, settings) = entry.as_object()?.iter().find(|(_, value)| value.get("at").is_some())?;
        let time = |name: &str| duration(settings.get(name)?.as_str()?).ok();
        let start = time("at")?;
        Some((entry["id"].as_str().unwrap_or(kind).to_owned(), start, start + time("for").unwrap_or(Span::ZERO)))
    };
    scenario["faults"].as_array().into_iter().flatten().filter_map(fault).collect()
}
