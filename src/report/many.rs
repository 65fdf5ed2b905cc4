//! The shared parts of summaries of many runs.

use serde_json::{Value, json};

use partita_explore::{Estimate, FailureGroup, Summary};

use super::figures::share;
use super::values::integer;

/// A point of a sweep's grid, with the summary of its runs.
#[derive(Clone, Debug)]
pub struct PointSummary {
    /// The point's settings: a JSON Pointer and a JSON text for each dimension.
    pub values: Vec<(String, String)>,
    /// The summary of the point's runs.
    pub summary: Summary,
}

/// The scenario that a summary describes, and the options of its report.
#[derive(Clone, Copy, Debug)]
pub struct SummarySubject<'a> {
    /// The name of the program.
    pub program: &'a str,
    /// The name of the scenario.
    pub scenario: &'a str,
    /// The changes applied to the scenario, as `/pointer=JSON`.
    pub changes: &'a [String],
    /// The confidence of the intervals, between 0 and 1.
    pub confidence: f64,
    /// The target width of intervals, for the advice on the number of runs. It is absolute for a share, and relative
    /// for a mean.
    pub wanted_width: f64,
    /// Whether the report shows the means of all figures.
    pub tells_figures: bool,
}

pub(super) fn group(group: &FailureGroup) -> Value {
    json!({
        "check": group.failure.name(),
        "class": group.failure.class,
        "anomaly": group.failure.anomaly,
        "runs": integer(group.runs),
        "lowest_seed": integer(group.lowest_seed),
        "shortest_seed": integer(group.shortest_seed),
        "shortest_events": integer(group.shortest_events),
    })
}

/// Converts an estimate to JSON. An infinite bound becomes null.
pub(super) fn estimate(estimate: &Estimate) -> Value {
    let end = |end: f64| end.is_finite().then_some(end);
    json!({ "value": estimate.value, "low": end(estimate.low), "high": end(estimate.high) })
}

pub(super) fn percentages(estimate: &Estimate, confidence: f64) -> String {
    let Estimate { value, low, high } = estimate;
    if low.is_finite() {
        format!("{} ({} to {}, {}% confidence)", share(*value), share(*low), share(*high), confidence * 1e2)
    } else {
        share(*value)
    }
}

/// Returns the name of a quantile: `p50`, `p99`, `p999`.
pub(super) fn name(share: f64) -> String {
    let digits = format!("{:.3}", share);
    let digits = digits.trim_start_matches("0.").trim_end_matches('0');
    format!("p{digits:0<2}")
}

pub(super) fn percent(share: f64) -> String {
    let digits = format!("{:.2}", share * 1e2);
    format!("{}%", digits.trim_end_matches('0').trim_end_matches('.'))
}
