//! The record of what health probes did to the replicas of a service, from which explanations are made.

use partita_host::NodeId;
use partita_kernel::{Span, Time};

/// A probe that has failed.
#[derive(Clone, Debug)]
pub(crate) enum FailedProbe {
    /// It found no process at this time, which the fault of this name kept down.
    Down(Time, Option<String>),
    /// It has the span with this index, if the run has a record of its requests.
    Served(Option<usize>),
}

/// Failed probes have made a replica unready, or have killed its process.
#[derive(Clone, Debug)]
pub(crate) struct HealthEvent {
    pub(crate) node: NodeId,
    pub(crate) at: Time,
    /// When the process starts again, if it was killed.
    pub(crate) restart: Option<Time>,
    /// When the replica was ready again; [`Time::MAX`] if it never was.
    pub(crate) ready: Time,
    pub(crate) probes: Vec<FailedProbe>,
}

/// The health of one service over a run.
#[derive(Clone, Copy)]
pub(crate) struct HealthLog<'a> {
    /// In the order of time.
    pub(crate) events: &'a [HealthEvent],
    pub(crate) ready_counts: &'a [(Time, u32)],
    pub(crate) callers_learn_after: Span,
}

impl HealthLog<'_> {
    /// The periods without a ready replica, in a run that has ended at `end`.
    pub(crate) fn outages(&self, end: Time) -> Vec<(Time, Time)> {
        let mut changes: Vec<_> = self.ready_counts.iter().map(|&(at, count)| (at, count == 0)).collect();
        changes.dedup_by_key(|&mut (_, is_out)| is_out);
        let ends = changes.iter().skip(1).map(|&(at, _)| at).chain([end]);
        changes.iter().zip(ends).filter(|((_, is_out), _)| *is_out).map(|(&(at, _), end)| (at, end)).collect()
    }

    /// The index of the event that killed the process of a node, if that was down for it at some time in an interval.
    pub(crate) fn kill_within(&self, node: NodeId, (from, to): (Time, Time)) -> Option<usize> {
        let earlier = &self.events[..self.events.partition_point(|event| event.at <= to)];
        let last = earlier.iter().rposition(|event| event.node == node && event.restart.is_some())?;
        (earlier[last].restart >= Some(from)).then_some(last)
    }
}
