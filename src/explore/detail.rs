//! Optional data that a sweep keeps of a run besides its figures: time series, and every request.

use serde::{Deserialize, Serialize};

use partita_check::Phase;
use partita_kernel::{Arrange, Span, Time};
use partita_load::{LatencyCounter, Outcome};
use partita_scenario::Run;

use super::latencies::{Counts, counted};
use super::statistics::batch_means;

/// Optional data to keep of each run.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default, Serialize, Deserialize)]
pub struct Detail {
    /// The width of the buckets of its time series, in nanoseconds; `None`: no series.
    pub bucket_ns: Option<u64>,
    /// Whether every request is kept.
    pub requests: bool,
}

impl Detail {
    /// Whether any optional data is requested.
    pub(super) const fn is_asked(self) -> bool {
        self.bucket_ns.is_some() || self.requests
    }
}

/// Returns the end of a run's warm-up in nanoseconds, or `u64::MAX` if the run ended during it.
pub(super) fn warm_up(run: &Run) -> u64 {
    run.windows.of(Phase::Always).first().map_or(u64::MAX, |measured| measured.start.since(Time::ZERO).as_nanos())
}

/// The operations that were meant to start within one bucket of time.
#[derive(Clone, PartialEq, Eq, Debug, Default, Serialize, Deserialize)]
pub struct Bucket {
    /// The number of operations.
    pub invoked: u64,
    /// How many were answered.
    pub answered: u64,
    /// Their latencies.
    pub latencies: Counts,
}

/// Returns a run's buckets, from time 0 to the intended start of its last operation, warm-up included.
pub(super) fn series(run: &Run, width: Span) -> Vec<Bucket> {
    let mut buckets: Vec<(Bucket, LatencyCounter)> = Vec::new();
    for operation in run.load_operations() {
        let place = (operation.intended.since(Time::ZERO).as_nanos() / width.as_nanos().max(1)) as usize;
        if buckets.len() <= place {
            buckets.resize_with(place + 1, Default::default);
        }
        let (bucket, latencies) = &mut buckets[place];
        bucket.invoked += 1;
        if operation.outcome.is_answered() {
            bucket.answered += 1;
            latencies.push(operation.completed.since(operation.intended));
        }
    }
    let filled =
        |(bucket, latencies): (Bucket, LatencyCounter)| Bucket { latencies: counted(&latencies.finish()), ..bucket };
    buckets.into_iter().map(filled).collect()
}

/// One operation of a run.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct Asked {
    /// Its stable id.
    pub id: String,
    /// The session that ran it.
    pub session: u64,
    /// The kind of operation: `read`, `write` ...
    pub operation: String,
    /// Its object.
    pub key: Option<u64>,
    /// When it was meant to start, in nanoseconds.
    pub intended_ns: u64,
    /// When it actually started, in nanoseconds.
    pub invoked_ns: u64,
    /// When it ended.
    pub completed_ns: u64,
    /// `ok`, `no`, `fail` or `info`.
    pub outcome: String,
}

/// The operations of a run, in the order in which they started.
pub(super) fn requests(run: &Run) -> Vec<Asked> {
    let nanos = |time: Time| time.since(Time::ZERO).as_nanos();
    let asked = |operation: &partita_load::Operation| Asked {
        id: run.history().id(operation),
        session: operation.session,
        operation: operation.request.kind().to_owned(),
        key: operation.request.key().map(|key| key.0),
        intended_ns: nanos(operation.intended),
        invoked_ns: nanos(operation.invoked),
        completed_ns: nanos(operation.completed),
        outcome: match operation.outcome {
            Outcome::Ok(_) => "ok",
            Outcome::No(_) => "no",
            Outcome::Fail(_) => "fail",
            Outcome::Info(_) => "info",
        }
        .to_owned(),
    };
    run.load_operations().iter().map(asked).collect()
}

/// A mean within one run, in billionths. The operations of a run are not independent, so the error is estimated by
/// batch means.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct WithinRun {
    /// The mean.
    pub mean: u64,
    /// Its standard error.
    pub error: u64,
}

/// The mean latency of the answered operations, in nanoseconds, and the availability, in parts per billion; each without the
/// warm-up, and `None` where there are too few operations for batches.
pub(super) fn within_run(run: &Run) -> [Option<WithinRun>; 2] {
    let folded = run.recording.folded();
    let started =
        run.load_operations().iter().map(|it| (it.intended, it.outcome.is_answered().then(|| it.latency())));
    let mut later: Vec<_> = started.chain(run.overdue.iter().map(|&(_, due)| (due, None))).collect();
    later.retain(|&(due, _)| due >= folded.until() && run.windows.contains(Phase::Always, due));
    later.arrange_by_key(|&(due, _)| due);

    let mut series = folded.series.clone();
    later.into_iter().for_each(|(_, latency)| series.push(latency));

    [series.latencies, series.served].map(|observations| {
        let (mean, error) = batch_means(&observations.means())?;
        Some(WithinRun { mean: mean as u64, error: error as u64 })
    })
}
