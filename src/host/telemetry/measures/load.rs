//! The load of a replica: how busy its cores were, and what waited there.

use std::cmp::Reverse;
use std::ops::Range;

use partita_kernel::{Span, Time};

use super::periods::{contains, overlap};
use super::{TimeWindow, find};
use crate::core::Core;
use crate::telemetry::readings::{FOR_PLACE, WAITED};
use crate::{NodeId, Simulation};

/// The load of one replica in a part of a run.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct ReplicaLoad {
    /// The replica.
    pub node: NodeId,
    /// The time that its cores spent on events and computations, including unfinished ones; at most `core_time`.
    pub busy: Span,
    /// The time of all its cores while its process existed.
    pub core_time: Span,
    /// The largest number of requests, calls, events and messages that waited there, and when it was first reached; `None` if nothing waited.
    pub most_waiting: Option<(u64, Time)>,
    /// The time from then until nothing waited; `None` if that never happened.
    pub backlog_gone_after: Option<Span>,
    /// The longest wait that began in that part of the run, and its start. Waits that were given up or have not ended count too.
    pub waited: Option<(Span, Time)>,
    /// The sum of all waits, as far as they lie in that part of the run. A message of a queue counts until it is done.
    pub time_in_line: Span,
    /// `most_waiting` and `time_in_line`, without the waits of the replica's own calls for guards and locks.
    pub own_backlog: (Option<(u64, Time)>, Span),
}

impl ReplicaLoad {
    /// The share of the time in which its cores were busy, in parts per billion; `None` if its process never existed.
    pub fn busy_share(&self) -> Option<u64> {
        let share =
            (u128::from(self.busy.as_nanos()) * 1_000_000_000).checked_div(self.core_time.as_nanos().into())?;
        u64::try_from(share).ok()
    }
}

impl Core {
    /// Notes that a request or a call ends at a node. Unlike busy cores, that leaves out heartbeats, probes and idle polls.
    #[inline]
    pub(super) fn note_work(&mut self, node: NodeId) {
        let now = self.now();
        if self.measures.notes_work_from.is_some_and(|from| from <= now) {
            let period = self.period();
            let accumulators = self.measures.node_mut(node).0;
            *accumulators.last_work.at(period) = (now, accumulators.busy.integral(now));
        }
    }

    /// Updates the number of busy cores of a node, after work has begun, ended, stopped or resumed.
    pub(crate) fn measure_cores(&mut self, node: NodeId) {
        let part = &self.parts[node.0 as usize];
        let running = part.run.running() + part.computations.running();
        if running != self.measures.node(node).map_or(0, |node| node.busy.value()) {
            self.period();
            let now = self.now();
            let (accumulators, periods) = self.measures.node_mut(node);
            accumulators.busy.set(running, now, periods);
        }
    }
}

impl Simulation {
    /// The time that the cores of a node have spent on events and computations so far, in nanoseconds.
    pub fn busy_time(&self, node: NodeId) -> u128 {
        self.core.measures.node(node).map_or(0, |node| node.busy.integral(self.now()))
    }

    /// Like [`Self::busy_time`], up to a later instant before which nothing happens.
    pub fn busy_time_until(&self, node: NodeId, until: Time) -> u128 {
        self.core.measures.node(node).map_or(0, |node| node.busy.integral(until))
    }

    /// Notes the last work of each node from an instant on, for [`Self::last_work_in`].
    pub const fn note_last_work_from(&mut self, from: Time) {
        self.core.measures.notes_work_from = Some(from);
    }

    /// Returns the time of a node's last work in an interval, and for how long its cores were busy in the interval until then.
    pub fn last_work_in(&self, node: NodeId, interval: Range<Time>) -> Option<(Time, Span)> {
        let (accumulators, periods) = (self.core.measures.node(node)?, &self.core.measures.periods);
        let earlier =
            accumulators.busy.integral_in(&[Range { start: Time::ZERO, end: interval.start }], self.now(), periods);
        let &(at, integral) = accumulators.last_work.within(periods, &[interval]).max()?;
        Some((at, Span::from_nanos(u64::try_from(integral.saturating_sub(earlier)).unwrap_or(u64::MAX))))
    }

    /// Returns the `busy` and the `core_time` of the [load](Self::load_in) of a replica.
    pub fn use_of_cores(&self, node: NodeId, window: TimeWindow<'_>) -> (Span, Span) {
        let measures = &self.core.measures;
        let core_time = window.iter().fold(Span::ZERO, |sum, part| sum + self.core_time(node, part.start, part.end));

        // Events and computations have cores of their own, so that together they can do more work than there is time.
        let busy = measures.node(node).map_or(0, |node| node.busy.integral_in(window, self.now(), &measures.periods));
        (Span::from_nanos(u64::try_from(busy).unwrap_or(u64::MAX)).min(core_time), core_time)
    }

    /// The load of a replica in a window.
    pub fn load_in(&self, node: NodeId, window: TimeWindow<'_>) -> ReplicaLoad {
        let (now, periods, accumulators) = (self.now(), &self.core.measures.periods, self.core.measures.node(node));
        let (busy, core_time) = self.use_of_cores(node, window);
        let own_peak = accumulators.and_then(|node| node.line.highest_in(window, now, periods));
        let with_places = accumulators.and_then(|node| node.line_with_places.as_ref());
        let peak = with_places.map_or(own_peak, |line| line.highest_in(window, now, periods));
        let ended = accumulators.and_then(|node| find(&node.durations, WAITED));
        let ended = ended.into_iter().flat_map(|waits| waits.within(periods, window)).flatten().copied();
        let for_places = accumulators.into_iter().flat_map(|node| node.place_waits.values().copied());
        let open = self.core.in_line(node).filter_map(|(since, waits)| waits.then_some(since)).chain(for_places);
        let open = open.filter(|&since| contains(window, since));
        let longest = ended.chain(open.map(|since| (now.since(since), Reverse(since)))).max();
        let left = accumulators.into_iter().flat_map(|node| node.time_in_line.within(periods, window)).copied();
        let in_line = left.chain(self.core.in_line(node).map(|(since, _)| overlap(window, since, now)));
        let in_line = in_line.fold(Span::ZERO, |sum, span| sum + span);
        let for_places = self.core.gauge(node, FOR_PLACE).map_or(0, |gauge| gauge.integral_in(window, now, periods));
        ReplicaLoad {
            node,
            busy,
            core_time,
            most_waiting: peak.map(|peak| (peak.value, peak.at)),
            backlog_gone_after: peak.map_or(Some(Span::ZERO), |peak| Some(peak.cleared?.since(peak.at))),
            waited: longest.filter(|(span, _)| !span.is_zero()).map(|(span, Reverse(since))| (span, since)),
            time_in_line: in_line + Span::from_nanos(u64::try_from(for_places).unwrap_or(u64::MAX)),
            own_backlog: (own_peak.map(|peak| (peak.value, peak.at)), in_line),
        }
    }
}
