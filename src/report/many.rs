//! The shared parts of summaries of many runs.

use serde_json::{Value, json};

use crate::explore::{Estimate, FailureGroup, Summary};

use super::figures::share;
use super::values::integer;

/// A point of a grid with what its runs came to.
#[derive(Clone, Debug)]
#[expect(clippy::exhaustive_structs, reason = "frozen API")]
pub struct PointSummary {
    /// What was set there: a JSON Pointer and a JSON text for each dimension.
    pub values: Vec<(String, String)>,
    /// What its runs came to.
    pub summary: Summary,
}

/// What a summary is about.
#[derive(Clone, Copy, Debug)]
#[expect(clippy::exhaustive_structs, reason = "frozen API")]
pub struct SummarySubject<'a> {
    /// What the program is called.
    pub program: &'a str,
    /// What the scenario is called.
    pub scenario: &'a str,
    /// What the scenario was changed by: `/pointer=JSON`.
    pub changes: &'a [String],
    /// The confidence of the intervals, between 0 and 1.
    pub confidence: f64,
    /// How wide intervals are to be, for the hints on how many runs that takes: a share, or a part of a mean.
    pub wanted_width: f64,
    /// Whether the means of all figures are told.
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

/// An estimate; an end at infinity is null.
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

/// `p50`, `p99`, `p999`.
pub(super) fn name(share: f64) -> String {
    let digits = format!("{:.3}", share);
    let digits = digits.trim_start_matches("0.").trim_end_matches('0');
    format!("p{digits:0<2}")
}

pub(super) fn percent(share: f64) -> String {
    let digits = format!("{:.2}", share * 1e2);
    format!("{}%", digits.trim_end_matches('0').trim_end_matches('.'))
}
