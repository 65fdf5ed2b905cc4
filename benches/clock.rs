//! The clock of the benchmarks.

use std::sync::LazyLock;
use std::time::Instant;

/// Returns the processor time of this thread on Linux, and the elapsed time elsewhere.
pub(crate) fn processor_seconds() -> f64 {
    static START: LazyLock<Instant> = LazyLock::new(Instant::now);
    let statistics = std::fs::read_to_string("/proc/thread-self/schedstat").unwrap_or_default();
    let nanoseconds = statistics.split(' ').next().and_then(|word| word.parse::<f64>().ok());
    nanoseconds.map_or_else(|| START.elapsed().as_secs_f64(), |it| it / 1e9)
}
