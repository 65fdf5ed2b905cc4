//! Spreads the cases of a long test over all cores.

use std::num::NonZero;
use std::sync::OnceLock;
use std::sync::atomic::{AtomicUsize, Ordering};

/// Applies `work` to each item, and returns the results in the order of the items.
pub fn in_parallel<T: Sync, R: Send + Sync>(items: &[T], work: impl Fn(&T) -> R + Sync) -> Vec<R> {
    let jobs: Vec<_> = items.iter().map(|item| (item, OnceLock::new())).collect();
    let next = AtomicUsize::new(0);

    std::thread::scope(|scope| {
        for _ in 0..std::thread::available_parallelism().map_or(1, NonZero::get) {
            scope.spawn(|| {
                while let Some((item, result)) = jobs.get(next.fetch_add(1, Ordering::Relaxed)) {
                    result.get_or_init(|| work(item));
                }
            });
        }
    });

    jobs.into_iter().map(|(_, result)| result.into_inner().expect("every job is done")).collect()
}
