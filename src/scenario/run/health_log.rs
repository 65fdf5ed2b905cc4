//! The log of the effects that health probes had on the replicas of a service. Explanations are built from this log.

use partita_host::NodeId;
use partita_kernel::{Span, Time};

/// A probe that has failed.
#[derive(Clone, Debug)]
pub(crate) enum FailedProbe {
    /// The probe found no process at this time. The string names the fault that kept the process down, if any.
    Down(Time, Option<String>),
    /// The probe reached a process. The value is the index of the probe's span, if the run records its requests.
    Served(Option<usize>),
}

/// An event in which failed probes made a replica unready or killed its process.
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
    /// The events in chronological order.
    pub(crate) events: &'a [HealthEvent],
    pub(crate) ready_counts: &'a [(Time, u32)],
    /// The processes that an autoscaler has stopped, each with the time.
    pub(crate) stops: &'a [(NodeId, Time)],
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

    /// Returns the index of the event that killed a node's process, if that kill kept the process down at some time in the
    /// interval.
    pub(crate) fn kill_within(&self, node: NodeId, (from, to): (Time, Time)) -> Option<usize> {
        let earlier = &self.events[..self.events.partition_point(|event| event.at <= to)];
        let last = earlier.iter().rposition(|event| event.node == node && event.restart.is_some())?;
        (earlier[last].restart >= Some(from)).then_some(last)
    }
}
