//! Runs the trials of a search on several threads. The search sees the outcomes in its own order, so its result does not depend on the
//! number of threads. Runs that it no longer wants are dropped, and do not count against its budget.

use std::collections::BTreeMap;
use std::ops::RangeInclusive;
use std::sync::atomic::{AtomicBool, AtomicUsize, Ordering};
use std::sync::mpsc;

use partita_scenario::Scenario;

use crate::quiet::quietly;

use super::price::{Price, PriceSheet};
use super::search::RemedySearch;

impl RemedySearch {
    /// Advances the search on `jobs` threads until it ends or `stop` is set. Calls `watch` after each run.
    pub fn run(&mut self, jobs: usize, stop: &AtomicBool, mut watch: impl FnMut(&Self)) {
        while !stop.load(Ordering::Relaxed) {
            let trials = self.trials();
            if trials.is_empty() {
                return;
            }
            let (next, is_obsolete) = (AtomicUsize::new(0), AtomicBool::new(false));
            let (send, receive) = mpsc::channel();
            std::thread::scope(|scope| {
                for _ in 0..jobs.clamp(1, trials.len()) {
                    let (send, trials, next, is_obsolete) = (send.clone(), &trials, &next, &is_obsolete);
                    let work = move || {
                        while !stop.load(Ordering::Relaxed) && !is_obsolete.load(Ordering::Relaxed) {
                            let place = next.fetch_add(1, Ordering::Relaxed);
                            let Some(trial) = trials.get(place) else { return };
                            let outcome = trial.run();
                            // A run that was cancelled has no outcome, and must not be taken for an invalid candidate.
                            if stop.load(Ordering::Relaxed) || send.send((place, outcome)).is_err() {
                                return;
                            }
                        }
                    };
                    scope.spawn(move || quietly(work));
                }
                drop(send);
                let (mut finished, mut recorded) = (BTreeMap::new(), 0);
                for (place, outcome) in receive {
                    finished.insert(place, outcome);
                    while let Some(outcome) = finished.remove(&recorded) {
                        recorded += 1;
                        let goes_on = self.record(outcome);
                        watch(self);
                        if !goes_on {
                            return is_obsolete.store(true, Ordering::Relaxed);
                        }
                    }
                }
            });
        }
    }
}

/// Returns the price of the second scenario against the first, from runs of both under each seed on `jobs` threads. Returns `None`
/// if a run fails or `stop` is set.
#[must_use]
pub fn price_of(
    scenarios: [Scenario; 2],
    seeds: RangeInclusive<u64>,
    jobs: usize,
    stop: &AtomicBool,
) -> Option<Price> {
    let scenarios = scenarios.map(Scenario::audited);
    let sheets = |seed: u64| {
        if stop.load(Ordering::Relaxed) {
            return None;
        }
        let [one, other] = scenarios.each_ref().map(|it| Some(PriceSheet::of(it, &it.measure(seed).ok()?)));
        Some((seed, [one?, other?]))
    };

    let mut pairs = BTreeMap::new();
    std::thread::scope(|scope| {
        let shares = (0..jobs).map(|job| seeds.clone().skip(job).step_by(jobs));
        let threads: Vec<_> =
            shares.map(|seeds| scope.spawn(|| quietly(|| seeds.map(sheets).collect::<Option<Vec<_>>>()))).collect();
        for thread in threads {
            pairs.extend(thread.join().ok()??);
        }
        Some(())
    })?;
    Some(Price::of(&pairs.values().map(<[_; 2]>::each_ref).collect::<Vec<_>>()))
}
