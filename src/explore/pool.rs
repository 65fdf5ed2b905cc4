//! Runs jobs in parallel, with ordering, cancellation and the memory limit. Every search with many runs uses this pool.
//!
//! Jobs start in the order of their iterator, which is read lazily and may be endless. The calling thread receives the results.
//! A pool of one thread starts no thread at all, so a search that uses it also works in WebAssembly.

use std::collections::BTreeMap;
use std::ops::ControlFlow;
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Mutex, PoisonError, mpsc};

use partita_scenario::Scenario;

use super::quiet::{caught, quietly};

/// The number of jobs that may run at once, and the condition under which no further job starts.
pub struct Pool<'a> {
    threads: usize,
    is_cancelled: Box<dyn Fn() -> bool + Sync + 'a>,
    /// The messages of the panics that [`Self::try_in_order`] has caught.
    panics: Mutex<Vec<String>>,
}

impl<'a> Pool<'a> {
    /// Creates a pool for runs of these scenarios. It has at least one thread, and fewer than `threads` if the runs would together
    /// exceed the memory limit of a scenario.
    ///
    /// No job starts once `is_cancelled` returns true. To end the runs in progress too, use [`Scenario::cancelled_by`].
    pub fn new<'s>(
        threads: usize,
        scenarios: impl IntoIterator<Item = &'s Scenario>,
        is_cancelled: impl Fn() -> bool + Sync + 'a,
    ) -> Self {
        let available = if cfg!(target_family = "wasm") { 1 } else { threads.max(1) };

        // A forecast may simulate the start of a run, which a single thread can do without.
        let limiting = scenarios.into_iter().take_while(|_| available > 1 && !is_cancelled());
        let threads =
            limiting.map(|scenario| super::quiet::quietly(|| scenario.runs_at_once())).fold(available, usize::min);
        Self { threads, is_cancelled: Box::new(is_cancelled), panics: Mutex::default() }
    }

    /// Whether no further job may start.
    pub fn is_cancelled(&self) -> bool {
        (self.is_cancelled)()
    }

    /// Passes the results to `receive` in the order of their jobs, until it returns `Break`. Later results are dropped, so `receive`
    /// sees the same sequence for any number of threads. After a cancellation it sees a prefix of the jobs.
    pub fn run_in_order<J: Send, R: Send>(
        &self,
        jobs: impl Iterator<Item = J> + Send,
        work: impl Fn(J) -> R + Sync,
        mut receive: impl FnMut(R) -> ControlFlow<()>,
    ) {
        let mut waiting = BTreeMap::new();
        let mut next_place = 0;
        let mut flow = ControlFlow::Continue(());

        self.run_unordered(
            (0_u64..).zip(jobs),
            |(place, job)| (place, work(job)),
            |(place, result)| {
                waiting.insert(place, result);
                while flow.is_continue()
                    && let Some(result) = waiting.remove(&next_place)
                {
                    next_place += 1;
                    flow = receive(result);
                }
                flow
            },
        );
        debug_assert!(flow.is_break() || waiting.is_empty(), "the jobs that have started leave no gap");
    }

    /// As [`Self::run_in_order`], for the trials of a search, which may have no result. A trial that panics outside its nodes has none
    /// either, so that one bad candidate does not end the search. The caller has to report such [panics](Self::into_panics).
    pub fn try_in_order<J: Send, R: Send>(
        &self,
        jobs: impl Iterator<Item = J> + Send,
        work: impl Fn(J) -> Option<R> + Sync,
        mut receive: impl FnMut(Option<R>) -> ControlFlow<()>,
    ) {
        self.run_in_order(jobs, |job| caught(|| work(job)), |result| receive(self.noting_panic(result)));
    }

    /// Makes one trial on the calling thread, unless the pool is cancelled.
    pub fn try_here<R>(&self, work: impl FnOnce() -> Option<R>) -> Option<R> {
        if self.is_cancelled() { None } else { self.noting_panic(caught(work)) }
    }

    fn noting_panic<R>(&self, result: Result<Option<R>, String>) -> Option<R> {
        result.unwrap_or_else(|message| {
            self.panics.lock().unwrap_or_else(PoisonError::into_inner).push(message);
            None
        })
    }

    /// Returns the message of each trial that has panicked, in the order of the trials.
    pub fn into_panics(self) -> Vec<String> {
        self.panics.into_inner().unwrap_or_else(PoisonError::into_inner)
    }

    /// Passes each result to `receive` as soon as its job has finished. After a `Break` no job starts, but the results of the jobs
    /// that have started still arrive. A panic that escapes from a job stops the pool, and then propagates.
    pub fn run_unordered<J: Send, R: Send>(
        &self,
        mut jobs: impl Iterator<Item = J> + Send,
        work: impl Fn(J) -> R + Sync,
        receive: impl FnMut(R) -> ControlFlow<()>,
    ) {
        let jobs = std::iter::from_fn(|| if self.is_cancelled() { None } else { jobs.next() }).fuse();

        // Where a panic cannot be caught, as in WebAssembly, the program's hook has to see its message.
        let work = |job| if cfg!(panic = "unwind") { quietly(|| work(job)) } else { work(job) };

        if self.threads == 1 {
            let _ = jobs.map(work).try_for_each(receive);
        } else {
            run_on_threads(self.threads, jobs, &work, receive);
        }
    }
}

/// The number of results that may wait for the receiver.
const WAITING_RESULTS: usize = 256;

fn run_on_threads<J: Send, R: Send>(
    threads: usize,
    jobs: impl Iterator<Item = J> + Send,
    work: &(impl Fn(J) -> R + Sync),
    mut receive: impl FnMut(R) -> ControlFlow<()>,
) {
    let jobs = Mutex::new(jobs);
    let is_stopped = &AtomicBool::new(false);
    let next_job = &|| if is_stopped.load(Ordering::Relaxed) { None } else { jobs.lock().ok()?.next() };

    std::thread::scope(|scope| {
        // Results must not pile up if many threads make them faster than one receives them.
        let (sender, results) = mpsc::sync_channel(WAITING_RESULTS);

        // A thread starts only if there is a job for it.
        for first_job in std::iter::from_fn(next_job).take(threads) {
            let sender = sender.clone();
            scope.spawn(move || {
                let _stop = StopOnDrop(is_stopped);
                for job in std::iter::once(first_job).chain(std::iter::from_fn(next_job)) {
                    if sender.send(work(job)).is_err() {
                        break;
                    }
                }
            });
        }
        drop(sender);

        for result in results {
            if receive(result).is_break() {
                is_stopped.store(true, Ordering::Relaxed);
            }
        }
    });
}

/// Stops the pool when a worker ends. Otherwise the other workers would make all remaining runs before a panic is reported.
struct StopOnDrop<'a>(&'a AtomicBool);

impl Drop for StopOnDrop<'_> {
    fn drop(&mut self) {
        self.0.store(true, Ordering::Relaxed);
    }
}

#[cfg(test)]
mod tests {
    use std::panic::catch_unwind;
    use std::sync::Barrier;
    use std::sync::atomic::AtomicU64;

    use partita_scenario::Registry;
    use serde_json::json;

    use super::*;

    fn pool(threads: usize) -> Pool<'static> {
        Pool::new(threads, [], || false)
    }

    /// Returns a receiver that collects results, and breaks once it has `most` of them.
    fn collect<R>(results: &mut Vec<R>, most: usize) -> impl FnMut(R) -> ControlFlow<()> {
        move |result| {
            results.push(result);
            if results.len() < most { ControlFlow::Continue(()) } else { ControlFlow::Break(()) }
        }
    }

    #[test]
    fn results_keep_their_order_if_the_first_job_is_slow() {
        // Job 0 waits for job 3, so the other thread has delivered jobs 1 and 2 before it.
        let barrier = Barrier::new(2);
        let work = |job| {
            if job == 0 || job == 3 {
                barrier.wait();
            }
            job
        };

        let mut results = Vec::new();
        pool(2).run_in_order(0..5, work, collect(&mut results, usize::MAX));
        assert_eq!(results, [0, 1, 2, 3, 4]);
    }

    #[test]
    fn a_break_ends_endless_jobs_with_the_same_results_for_any_number_of_threads() {
        for threads in [0, 1, 2, 5] {
            let mut results = Vec::new();
            pool(threads).run_in_order(0_u64.., |job| job * 2, collect(&mut results, 3));
            assert_eq!(results, [0, 2, 4], "{threads} threads");
        }
    }

    #[test]
    fn unordered_jobs_that_have_started_are_delivered_after_a_break() {
        let barrier = Barrier::new(3);
        let mut results = Vec::new();
        pool(usize::MAX).run_unordered(0..3, |_| barrier.wait(), collect(&mut results, 1));
        assert_eq!(results.len(), 3);
    }

    #[test]
    fn a_cancelled_pool_delivers_the_jobs_that_have_started_and_starts_no_more() {
        for threads in [1, 3] {
            let started = AtomicU64::new(0);
            let pool = Pool::new(threads, [], || started.load(Ordering::SeqCst) >= 10);
            let work = |job| {
                started.fetch_add(1, Ordering::SeqCst);
                job
            };

            let mut results = Vec::new();
            pool.run_in_order(0_u64.., work, collect(&mut results, usize::MAX));
            assert_eq!(results, Vec::from_iter(0..started.load(Ordering::SeqCst)));
            assert!((10..10 + threads).contains(&results.len()), "{results:?}");
        }
    }

    #[test]
    fn a_pool_of_one_thread_uses_the_calling_thread() {
        let mut results = Vec::new();
        pool(1).run_in_order(0..2, |_| std::thread::current().id(), collect(&mut results, usize::MAX));
        assert_eq!(results, [std::thread::current().id(); 2]);
    }

    #[test]
    fn a_panic_of_a_job_or_of_the_receiver_ends_endless_jobs_and_propagates() {
        for threads in [1, 2] {
            let in_job = || pool(threads).run_unordered(0_u64.., |job| assert_ne!(job, 1), ControlFlow::Continue);
            assert!(catch_unwind(in_job).is_err());

            let in_receiver = || pool(threads).run_unordered(0_u64.., |_| (), |()| panic!("the receiver fails"));
            assert!(catch_unwind(in_receiver).is_err());
        }
    }

    #[test]
    #[cfg_attr(debug_assertions, ignore = "slow: use --ignored")]
    fn the_largest_scenario_limits_the_threads() {
        let [small, large] = ["1s", "3000s"].map(|duration| {
            let file = json!({
                "version": 1, "title": "Load", "duration": duration,
                "services": { "store": { "single": {} } },
                "clients": { "a": { "calls": "store", "arrivals": { "constant": "1000/s" }, "operations": { "read": 1 } } }
            });
            Scenario::parse("load.json", file.to_string().as_bytes(), &Registry::standard()).expect("it is valid")
        });

        assert!(large.runs_at_once() < 100);
        assert_eq!(Pool::new(100, [&small], || false).threads, 100);
        assert_eq!(Pool::new(100, [&small, &large], || false).threads, large.runs_at_once());
    }
}
