//! Time series aggregated over many runs.

use std::ops::Deref;

use partita_kernel::Span;

use super::detail::Bucket;
use super::latencies::Latencies;
use super::row::Row;
use super::sample::{ShareObserver, mean_shares};
use super::statistics::Estimate;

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
pub fn over_time(
    rows: impl Iterator<Item = impl Deref<Target = Row>> + Clone,
    width: Span,
    confidence: f64,
) -> Vec<Moment> {
    let buckets = rows.clone().map(|row| row.series.len()).max().unwrap_or(0);
    let warm_up_ns = rows.clone().filter_map(|row| row.warm_up_ns).max().unwrap_or(0);
    let served = |observe: ShareObserver<'_>| {
        for row in rows.clone() {
            row.series.iter().enumerate().for_each(|(place, it)| observe(place, (it.answered, it.invoked)));
        }
    };

    let moment = |(place, availability): (u64, _)| {
        let start_ns = place * width.as_nanos();
        Moment { start_ns, availability, latencies: Latencies::default(), is_warm_up: start_ns < warm_up_ns }
    };
    let mut moments: Vec<_> = (0..).zip(mean_shares(buckets, &served, confidence)).map(moment).collect();
    for row in rows {
        for (moment, Bucket { invoked, answered, latencies }) in moments.iter_mut().zip(&row.series) {
            moment.latencies.add_all(latencies, invoked - answered);
        }
    }
    moments
}
