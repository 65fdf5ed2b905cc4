//! The totals from which the utilisation of a resource follows: of cores, of the places of a guard, of workers, or of a replay.

use std::ops::Add;

use partita_kernel::{Span, Time};

use super::WHOLE_RUN;
use crate::internals::Internals;
use crate::telemetry::readings::{FOR_CORE, REQUESTS, RUN_QUEUE};
use crate::{NodeId, Simulation};

/// The use of a resource since the start of a run. Between two readings, the changes of `served` and `backlog` add up to the arrivals.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default)]
pub struct Occupancy {
    /// The number of requests that it can serve at once now; zero if it is down or has no such limit.
    pub places: u64,
    /// The time for which requests have held its places, in nanoseconds.
    pub work: u128,
    pub served: i64,
    pub backlog: i64,
}

impl Add for Occupancy {
    type Output = Self;

    fn add(self, other: Self) -> Self {
        Self {
            places: self.places + other.places,
            work: self.work + other.work,
            served: self.served + other.served,
            backlog: self.backlog + other.backlog,
        }
    }
}

/// The messages that a worker has begun.
#[derive(Clone, Copy, Debug, Default)]
pub(super) struct Jobs {
    begun: i64,
    /// The time in which the worker fetched them, in nanoseconds.
    fetching: u128,
    /// The shortest poll that found its message waiting.
    shortest_fetch: Option<Span>,
    /// When the message that has just arrived was stored, if this is its first delivery.
    pub(super) last_stored: Option<Time>,
    /// The messages that the member of a group has processed and not committed. It is negative if the member commits first.
    uncommitted: i64,
}

/// The entries of a log that a replica applies, one at a time.
#[derive(Clone, Copy, Debug, Default)]
pub(super) struct Replay {
    occupancy: Occupancy,
    /// When the backlog was last shown.
    since: Time,
}

impl Replay {
    fn at(&self, now: Time) -> Occupancy {
        let working = if self.occupancy.backlog > 0 { now.since(self.since).as_nanos() } else { 0 };
        Occupancy { places: 1, work: self.occupancy.work + u128::from(working), ..self.occupancy }
    }
}

impl Internals<'_> {
    /// Says how many entries this replica has yet to apply, including the one that it works on.
    pub fn show_unapplied(&mut self, count: u64) {
        let now = self.core.now();
        let replay = &mut self.core.measures.node_mut(self.me).0.replay;
        let earlier = replay.at(now);

        let backlog = count.cast_signed();
        let served = earlier.served + (earlier.backlog - backlog).max(0);
        *replay = Replay { occupancy: Occupancy { served, backlog, ..earlier }, since: now };
    }

    /// Counts a message that this worker begins, after a poll that took this long.
    pub fn count_job(&mut self, poll: Span) {
        let now = self.core.now();
        let jobs = &mut self.core.measures.node_mut(self.me).0.jobs;
        jobs.begun += 1;

        // A poll that waits for a message is mostly idle time. So is one that waits for an earlier message of the same key.
        let fetch = if jobs.last_stored.take().is_some_and(|stored| now.since(stored) >= poll) {
            let shortest = *jobs.shortest_fetch.insert(jobs.shortest_fetch.map_or(poll, |known| known.min(poll)));
            poll.min(shortest.times(2))
        } else {
            poll.min(jobs.shortest_fetch.unwrap_or_default())
        };
        jobs.fetching += u128::from(fetch.as_nanos());
    }

    /// Says how many messages this member of a group has processed and not committed. They are part of the lag, but no backlog.
    pub fn show_uncommitted(&mut self, count: i64) {
        self.core.measures.node_mut(self.me).0.jobs.uncommitted = count;
    }
}

impl Simulation {
    pub fn occupancy_of_cores(&self, node: NodeId) -> Occupancy {
        let backlog = self.level(node, FOR_CORE) + self.level(node, RUN_QUEUE);
        Occupancy {
            places: if self.is_up(node) { self.cores(node).into() } else { 0 },
            work: self.busy_time(node),
            served: self.calls_received(node, WHOLE_RUN).calls.cast_signed() - backlog,
            backlog,
        }
    }

    /// Returns the occupancy of a worker that takes `at_once` messages. Its backlog is negative: the messages that its source still
    /// counts, although the worker has begun them.
    pub fn occupancy_of_worker(&self, node: NodeId, at_once: u32) -> Occupancy {
        let jobs = self.core.measures.node(node).map(|node| node.jobs).unwrap_or_default();
        let is_up = self.is_up(node);
        Occupancy {
            places: if is_up { at_once.into() } else { 0 },
            work: self.gauge_integral(node, REQUESTS) + jobs.fetching,
            served: jobs.begun,
            backlog: if is_up { -self.level(node, REQUESTS) - jobs.uncommitted } else { 0 },
        }
    }

    /// Returns `None` for a node that is down, or has spent no time on a replay.
    pub fn occupancy_of_replay(&self, node: NodeId) -> Option<Occupancy> {
        let occupancy = self.core.measures.node(node)?.replay.at(self.now());
        (occupancy.work > 0 && self.is_up(node)).then_some(occupancy)
    }

    fn level(&self, node: NodeId, gauge: &str) -> i64 {
        self.gauge_level(node, gauge).unwrap_or(0).cast_signed()
    }
}
