//! Congestion control for the reads that checks send, so that a check does not overload the system that it judges.

use std::collections::VecDeque;

use partita_host::Simulation;
use partita_kernel::{Span, Time};
use partita_load::Operation;

/// The largest number of open reads that counts as harmless before any answer has shown the system's throughput.
const LARGEST_BURST: u64 = 16;

/// The largest number of open reads after congestion. It is small because services have timeouts of their own, which
/// may be much shorter than those of their clients.
const LARGEST_WINDOW: usize = 4;

/// Decides whether a further read may start.
#[derive(Clone)]
pub(super) struct CongestionControl {
    /// The longest time that a read should wait behind other reads.
    tolerated_wait: Span,
    usual_latency: Span,
    /// The processor time that an operation of the load took at the busiest node.
    usual_work: Span,
    /// The number of reads that end within `tolerated_wait` even if they are served one after the other.
    burst: usize,
    /// The times of the answers within the last `tolerated_wait`.
    recent_answers: VecDeque<Time>,
    /// The requests that services had refused before the first read.
    earlier_refusals: u64,
    is_congested: bool,
}

impl CongestionControl {
    /// `load` has the operations of the scenario, whose latency is an estimate of the cost of a read.
    pub(super) fn new(load: &[Operation], tolerated_wait: Span, simulation: &Simulation) -> Self {
        let reads = load.iter().filter(|operation| operation.request.is_read());
        let usual_latency = median_latency(reads).or_else(|| median_latency(load.iter())).unwrap_or_default();
        let burst = (tolerated_wait.as_nanos() / usual_latency.as_nanos().max(1)).clamp(1, LARGEST_BURST) as usize;

        let busiest = simulation.nodes().map(|node| simulation.busy_time(node)).max().unwrap_or_default();
        let usual_work = Span::from_nanos((busiest / load.len().max(1) as u128) as u64).min(usual_latency);
        Self {
            tolerated_wait,
            usual_latency,
            usual_work,
            burst,
            recent_answers: VecDeque::new(),
            earlier_refusals: refusals(simulation),
            is_congested: false,
        }
    }

    pub(super) fn note_answer(&mut self, at: Time) {
        self.recent_answers.push_back(at);
    }

    /// Returns the bound on open reads, once they have piled up.
    pub(super) fn window(&self) -> Option<usize> {
        self.is_congested.then(|| self.burst.min(LARGEST_WINDOW))
    }

    /// Whether a read may join `open` others, the oldest of which has waited for `longest_wait`.
    pub(super) fn admits(&mut self, open: usize, longest_wait: Span, simulation: &Simulation) -> bool {
        if let Some(window) = self.window() {
            // At a limit that refuses requests, new reads would take every free place from a read that backs off.
            return open < window && longest_wait <= self.tolerated_wait.min(self.usual_latency.times(2));
        }

        let now = simulation.now();
        let outdated = self.recent_answers.partition_point(|&at| at + self.tolerated_wait < now);
        self.recent_answers.drain(..outdated);

        // By Little's law, a read waits longer than tolerated if more are open than were answered in that time. On a
        // slow network many reads are open without any wait, so congestion also needs a queue or a late answer.
        let are_too_many = open >= self.burst.max(self.recent_answers.len());

        // If a read takes 700 ms of a timeout of 1 s, the first one that has to queue is already too late.
        let would_time_out = self.usual_work.times(open as u64 + 1) > self.tolerated_wait.times(2);
        self.is_congested = are_too_many
            && (would_time_out || longest_wait > self.usual_latency.times(2) || simulation.has_waiting_work());

        // A service that sheds load shows no queue.
        self.is_congested |= open >= self.burst.min(LARGEST_WINDOW) && refusals(simulation) > self.earlier_refusals;
        !self.is_congested
    }
}

fn refusals(simulation: &Simulation) -> u64 {
    simulation.counts().filter(|&(_, name, _)| name == "refused_at_entry").map(|(.., count)| count).sum()
}

fn median_latency<'h>(operations: impl Iterator<Item = &'h Operation>) -> Option<Span> {
    let answered = operations.filter(|operation| operation.outcome.is_answered());
    let mut latencies: Vec<_> = answered.map(|operation| operation.completed.since(operation.invoked)).collect();
    let middle = latencies.len().checked_sub(1)? / 2;
    Some(*latencies.select_nth_unstable(middle).1)
}
