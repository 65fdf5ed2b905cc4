//! Time series aggregated over many runs.

use partita_kernel::Span;

use super::detail::Bucket;
use super::latencies::Latencies;
use super::row::Row;
use super::statistics::{Estimate, mean_share};

/// One time bucket, aggregated over many runs.
#[derive(Clone, Debug)]
pub struct Moment {
    /// The start of the bucket, in nanoseconds.
    pub start_ns: u64,
    /// The mean availability of the runs in this bucket.
    pub availability: Option<Estimate>,
    /// The latencies of all runs together.
    pub latencies: Latencies,
    /// Whether it begins within the warm-up of a run, which the figures leave out.
    pub is_warm_up: bool,
}

/// The time series of runs whose buckets have this width, with intervals of this confidence.
pub fn over_time<'a>(rows: impl Iterator<Item = &'a Row> + Clone, width: Span, confidence: f64) -> Vec<Moment> {
    let buckets = rows.clone().map(|row| row.series.len()).max().unwrap_or(0);
    let moment = |place: usize| {
        let buckets = rows.clone().filter_map(move |row| row.series.get(place));
        let (mut latencies, mut availabilities) = (Latencies::default(), Vec::new());
        for Bucket { invoked, answered, latencies: counts } in buckets.filter(|bucket| bucket.invoked > 0) {
            latencies.add_all(counts, invoked - answered);
            availabilities.push((*answered, *invoked));
        }
        let availability = mean_share(&availabilities, confidence);
        let start_ns = place as u64 * width.as_nanos();
        let is_warm_up = rows.clone().any(|row| row.warm_up_ns.is_some_and(|end| start_ns < end));
        Moment { start_ns, availability, latencies, is_warm_up }
    };
    (0..buckets).map(moment).collect()
}
