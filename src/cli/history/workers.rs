//! Worker threads that judge files in parallel until the time limit.
//!
//! The shared `Pool` waits for every job that it has started. These threads are detached, so that the limit holds even if a read blocks.

use std::num::NonZero;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, AtomicUsize, Ordering};
use std::sync::mpsc::{self, RecvTimeoutError};
use std::time::Duration;

use partita_check::Budget;

/// How long to wait for results after the time limit. A search stops within this time and reports what it knows. Work
/// that ignores its budget, such as reading a file, is abandoned.
const MOMENT: Duration = Duration::from_millis(500);

/// Returns the result for each file, in order, or `None` for a file that was not judged in time.
#[expect(
    clippy::disallowed_methods,
    clippy::disallowed_types,
    reason = "a time limit is the user's own wish, and a worker that is late must not be waited for"
)]
pub(super) fn judge_all<T: Send + 'static>(
    paths: &[PathBuf],
    limit: Option<Duration>,
    judge: impl Fn(&Path, Budget) -> T + Send + Sync + 'static,
) -> Vec<Option<T>> {
    let start = std::time::Instant::now();
    // Leaking the flag is harmless, because the process ends with this command.
    let cancelled: &'static AtomicBool = Box::leak(Box::new(AtomicBool::new(limit.is_some_and(|it| it.is_zero()))));
    let budget = Budget { cancelled: Some(cancelled), ..Budget::default() };
    let work = Arc::new((paths.to_vec(), AtomicUsize::new(0), judge));
    let (answer, answers) = mpsc::channel();
    for _ in 0..std::thread::available_parallelism().map_or(1, NonZero::get).min(paths.len()) {
        let (work, answer) = (Arc::clone(&work), answer.clone());
        std::thread::spawn(move || {
            let (paths, next, judge) = &*work;
            let mut place = next.fetch_add(1, Ordering::Relaxed);
            while let Some(path) = paths.get(place)
                && answer.send((place, judge(path, budget))).is_ok()
            {
                place = next.fetch_add(1, Ordering::Relaxed);
            }
        });
    }
    drop(answer);
    let mut judged: Vec<Option<T>> = paths.iter().map(|_| None).collect();
    for limit in [limit, limit.map(|limit| limit.saturating_add(MOMENT))] {
        let next = || match limit {
            None => answers.recv().map_err(|_| RecvTimeoutError::Disconnected),
            Some(limit) => answers.recv_timeout(limit.saturating_sub(start.elapsed())),
        };
        let end = loop {
            match next() {
                Ok((place, answer)) => judged[place] = Some(answer),
                Err(end) => break end,
            }
        };
        let is_whole = judged.iter().all(Option::is_some);
        assert!(is_whole || end == RecvTimeoutError::Timeout, "a worker ends when all files are judged");
        cancelled.store(true, Ordering::Relaxed);
    }
    judged
}
