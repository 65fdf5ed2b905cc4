//! A run and its repeats, which show their progress in a terminal and can be interrupted.

use std::sync::atomic::{AtomicU64, AtomicUsize, Ordering};
use std::sync::mpsc::{self, RecvTimeoutError};
use std::time::Duration;

use indicatif::{ProgressBar, ProgressStyle};

use partita_explore::needed_faults::{FaultSearch, NeededFaults, RepeatLimit};
use partita_kernel::{Span, Time};
use partita_scenario::{Needs, Registry, Run, Scenario};

use super::ending::{end_at_next_interrupt, wait_at_next_interrupt};
use super::output::CommandError;
use super::timed::quietly;

/// A run that ends sooner than this shows no progress.
const SILENCE: Duration = Duration::from_secs(1);
const REDRAW: Duration = Duration::from_millis(200);

/// Runs a scenario, and returns the run with the time that it took. An interrupt ends the run where it is.
pub(super) fn watched(scenario: &Scenario, seed: u64, needs: Needs<'_>) -> Result<(Run, Duration), CommandError> {
    let scenario = scenario.clone().cancelled_by(wait_at_next_interrupt());
    let (now, duration) = (AtomicU64::new(0), scenario.duration);
    let progress = || {
        let now = now.load(Ordering::Relaxed);
        (now, how_far(Time::from_nanos(now), duration))
    };
    let watch = |time: Time| now.store(time.as_nanos(), Ordering::Relaxed);
    let needs = Needs { watch: &watch, accepts_cancelled_run: true, ..needs };
    let run = with_bar(duration.as_nanos(), progress, || quietly(|| scenario.run_with(seed, needs)));
    end_at_next_interrupt();
    run
}

/// Finds the faults that the refuted checks of a run need. An interrupt ends the search with the results so far.
///
/// Also returns the same run with better explanations, if the search has cleared a fault that they may name.
pub(super) fn watched_search(
    scenario: &Scenario,
    run: &Run,
    registry: &Registry,
) -> (Vec<NeededFaults>, Option<Run>) {
    let (limit, repeats) = (RepeatLimit::default(), AtomicUsize::new(0));
    let (mut search, interrupt) = (FaultSearch::new(run, limit), wait_at_next_interrupt());
    let progress = || {
        let done = repeats.load(Ordering::Relaxed);
        (done as u64, format!("muting faults: repeat {} of at most {}", done + 1, limit.runs))
    };
    let repeat = |scenario: Scenario, needs: Needs<'_>| scenario.cancelled_by(interrupt).run_with(run.seed, needs);
    let explained = with_bar(limit.runs as u64, progress, || {
        while partita_explore::quietly(|| search.advance(registry, repeat)) {
            repeats.store(search.repeats(), Ordering::Relaxed);
        }
        partita_explore::quietly(|| search.explain_again(scenario.clone().cancelled_by(interrupt), run.seed))
    });
    end_at_next_interrupt();
    (search.results(), explained)
}

/// Shows a bar while long work is under way. `progress` returns its position and its message.
fn with_bar<T>(length: u64, progress: impl Fn() -> (u64, String) + Send, work: impl FnOnce() -> T) -> T {
    let (end, ended) = mpsc::channel::<()>();
    std::thread::scope(|scope| {
        scope.spawn(move || {
            let goes_on = |time| ended.recv_timeout(time) == Err(RecvTimeoutError::Timeout);
            if !goes_on(SILENCE) {
                return;
            }
            // The bar draws nothing unless the standard error is a terminal.
            let style = ProgressStyle::with_template("{bar:40} {msg}").expect("the template is right");
            let bar = ProgressBar::new(length).with_style(style);
            loop {
                let (position, message) = progress();
                bar.set_position(position);
                bar.set_message(message);
                if !goes_on(REDRAW) {
                    return bar.finish_and_clear();
                }
            }
        });
        // Dropping the sender ends the thread, also after a panic.
        let _end = end;
        work()
    })
}

/// Describes how far a run has come.
pub(super) fn how_far(now: Time, duration: Span) -> String {
    if now >= Time::ZERO + duration {
        return format!("all {duration} simulated; settling and judging");
    }
    let percent = u128::from(now.as_nanos()) * 100 / u128::from(duration.as_nanos());
    format!("{} of {duration} simulated ({percent}%)", Span::from_millis(now.as_nanos() / 1_000_000))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn progress_is_a_share_of_the_duration() {
        let at = |seconds| how_far(Time::ZERO + Span::from_secs(seconds), Span::from_secs(40));
        assert_eq!(at(10), "10s of 40s simulated (25%)");
        assert_eq!(at(41), "all 40s simulated; settling and judging");
    }
}
