//! The times at which a system that shows no open work is asked again: by a read, by a check, or whether its server stays up.
//!
//! Slow work is not lost work. So without a written `settle`, real processes get up to an hour, as the work of models does.
//!
//! The schedule is sparser than that of [`Patience`](super::patience::Patience), because each round of real processes costs system calls.
//! Such a system shows no timers either, so it is stuck if the last round has found no progress.

use partita_host::Simulation;
use partita_kernel::{Span, Time};
use partita_store::ExternalRun;

use crate::model::scenario::Scenario;
use crate::run::patience::{LONGEST_WAIT, WaitEnd, WaitLimit};

/// The times of the rounds after the first look, in seconds.
const ROUNDS: [u64; 15] = [0, 1, 3, 7, 15, 30, 60, 120, 240, 420, 600, 1_200, 1_800, 2_700, 3_600];

const _: () = assert!(
    Span::from_secs(ROUNDS[ROUNDS.len() - 1]).as_nanos() == LONGEST_WAIT.as_nanos(),
    "the rounds fill a wait"
);

pub(crate) const SHORT_WAIT: Span = Span::from_secs(60);

/// The wait of a candidate of the shrinker, whose result is confirmed with the full one.
const BRIEF_WAIT: Span = Span::from_secs(3);

/// After this time, the wait ends once the processes have made this many system calls in it.
const SURE_WAIT: Span = Span::from_secs(600);
const MOST_CALLS: u64 = 500_000;

/// A run in which nothing is missing is watched for late harm, such as a second run of a job. After the short wait, that ends at this
/// many system calls, because every pass has to pay for it.
const MOST_CALLS_OF_WATCH: u64 = 200_000;

/// As under a supervisor with a backoff, a server that keeps exiting waits longer and longer: for the time so far, divided by this.
const RESTARTS_PER_WAIT: u64 = 6;

/// Whether the watch for late harm goes on, after it has taken some time and some system calls.
pub(crate) fn keeps_watch(scenario: &Scenario, watched: Span, calls: u64) -> bool {
    let longest = if calls <= MOST_CALLS_OF_WATCH { LONGEST_WAIT } else { SHORT_WAIT };
    scenario.waits_for_processes() && !scenario.context.waits_briefly && watched < longest
}

pub(crate) struct Rounds<'a> {
    scenario: &'a Scenario,
    processes: Option<&'a dyn ExternalRun>,
    start: Time,
    /// The time from which the system has been waited for. An earlier wait for the same work shortens this one.
    waits_since: Time,
    first_call: u64,
    next: usize,
    /// Whether the latest round has shown progress.
    has_progress: bool,
}

impl<'a> Rounds<'a> {
    pub(crate) fn new(scenario: &'a Scenario, processes: Option<&'a dyn ExternalRun>, start: Time) -> Self {
        let first_call = processes.map_or(0, ExternalRun::system_calls);
        Self { scenario, processes, start, waits_since: start, first_call, next: 0, has_progress: false }
    }

    /// Counts the time and the system calls since the end of a run as a part of the wait.
    pub(crate) const fn since(self, waits_since: Time, first_call: u64) -> Self {
        Self { waits_since, first_call, ..self }
    }

    /// Returns the time of the next round. A round whose time has passed is skipped, unless it is the last.
    pub(crate) fn next(&mut self, simulation: &mut Simulation) -> Option<Time> {
        let now = simulation.now();
        loop {
            if self.next > 0 && self.is_last(self.next - 1) {
                return None;
            }
            let round = self.time_of(self.next);
            self.next += 1;

            if round >= now || self.is_last(self.next - 1) {
                self.has_progress = false;
                self.slow_down_restarts(simulation);
                return Some(round.max(now));
            }
        }
    }

    pub(super) const fn note_progress(&mut self) {
        self.has_progress = true;
    }

    /// Returns how the wait has ended after its last round.
    pub(super) fn end(self, is_done: bool) -> WaitEnd {
        assert!(self.next > 0 && self.is_last(self.next - 1), "the last round has been made");

        if is_done {
            WaitEnd::Done
        } else if self.has_progress {
            WaitEnd::AtLimit(WaitLimit::LastRound)
        } else {
            WaitEnd::Stuck
        }
    }

    fn time_of(&self, round: usize) -> Time {
        self.start + Span::from_secs(ROUNDS[round])
    }

    fn is_last(&self, round: usize) -> bool {
        let waited = self.time_of(round).since(self.waits_since);
        match self.processes {
            Some(_) if self.scenario.context.waits_briefly => waited >= BRIEF_WAIT,
            Some(processes) if self.scenario.waits_for_processes() => {
                let is_costly = processes.system_calls() - self.first_call > MOST_CALLS;
                waited >= if is_costly { SURE_WAIT } else { LONGEST_WAIT }
            }
            _ => waited >= SHORT_WAIT,
        }
    }

    fn slow_down_restarts(&self, simulation: &mut Simulation) {
        let delay = Span::from_nanos(simulation.now().since(self.start).as_nanos() / RESTARTS_PER_WAIT);
        for (service, _) in self.scenario.external_services() {
            for node in Vec::from_iter(simulation.replicas(service)) {
                simulation.delay_restarts(node, delay);
            }
        }
    }
}
