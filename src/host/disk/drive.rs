//! A node's disk drive: operations take time and run one after the other.

use std::collections::VecDeque;

use partita_kernel::{Draw, EventId, Sampler, Span, Time};

use crate::core::scale;
use crate::disk::disk_faults::DiskFault;
use crate::{Disk, DiskId, DiskOperation, FaultId};

/// A disk with its queue of operations, which run one at a time.
#[derive(Clone, Debug)]
pub(crate) struct Drive {
    pub(crate) disk: Disk,
    pub(crate) timing: DiskTiming,
    pub(crate) queue: VecDeque<DriveOperation>,
    /// The active faults, in the order in which they began.
    pub(crate) faults: Vec<(FaultId, DiskFault)>,
    busy_until: Time,
    operations: u64,
}

/// An operation in the queue of a drive.
#[derive(Clone, Debug)]
pub(crate) struct DriveOperation {
    pub(crate) operation: DiskId,
    pub(crate) what: DiskOperation,
    /// The record of the handler that asked for it.
    pub(crate) cause: u64,
    /// The time that the operation still needs once the earlier ones are done.
    pub(crate) takes: Span,
    /// The time and the event of its completion; `None` while the drive is stalled.
    pub(crate) ends: Option<(Time, Option<EventId>)>,
}

impl DriveOperation {
    /// Returns the time that the drive still has to spend on this operation.
    pub(crate) fn rest(&self, now: Time) -> Span {
        self.ends.map_or(self.takes, |(ends_at, _)| self.takes.min(ends_at.since(now)))
    }
}

/// How long disk operations take.
#[derive(Clone, Debug, PartialEq)]
pub struct DiskTiming {
    /// Reading, and listing files.
    pub read: Sampler,
    /// Writing into the cache: append, write, truncate, rename, remove.
    pub write: Sampler,
    /// Making writes durable.
    pub sync: Sampler,
}

impl Default for DiskTiming {
    /// A solid-state disk: 100 us to read, 20 us to write into the cache, 1 ms to sync.
    fn default() -> Self {
        Self {
            read: Sampler::constant(Span::from_micros(100)),
            write: Sampler::constant(Span::from_micros(20)),
            sync: Sampler::constant(Span::from_millis(1)),
        }
    }
}

impl DiskTiming {
    const fn of(&self, operation: &DiskOperation) -> &Sampler {
        match operation {
            DiskOperation::Read { .. } | DiskOperation::List => &self.read,
            DiskOperation::Sync { .. } => &self.sync,
            _ => &self.write,
        }
    }
}

impl Drive {
    pub(crate) const fn new(disk: Disk, timing: DiskTiming) -> Self {
        Self { disk, timing, queue: VecDeque::new(), faults: Vec::new(), busy_until: Time::ZERO, operations: 0 }
    }

    /// The number of a new operation.
    pub(crate) fn number(&mut self) -> DiskId {
        self.operations += 1;
        DiskId(self.operations)
    }

    /// How long an operation takes.
    pub(crate) fn takes(&self, what: &DiskOperation, draws: &mut impl Draw) -> Span {
        let takes = self.timing.of(what).sample(draws);
        self.faults.iter().filter_map(|(_, fault)| fault.slowness_ppb()).fold(takes, scale)
    }

    /// When an operation ends that is started now, behind those started before.
    pub(crate) fn ends_at(&mut self, now: Time, takes: Span) -> Time {
        self.busy_until = now.max(self.busy_until) + takes;
        self.busy_until
    }

    /// Whether a fault stalls the drive.
    pub(crate) fn is_stalled(&self) -> bool {
        self.faults.iter().any(|(_, fault)| *fault == DiskFault::Stall)
    }

    /// Stalls the drive, and returns the events to cancel. Each operation keeps the time that it still needs.
    pub(crate) fn halt(&mut self, now: Time) -> Vec<EventId> {
        self.busy_until = Time::ZERO;
        let mut events = Vec::new();
        for pending in &mut self.queue {
            pending.takes = pending.rest(now);
            events.extend(pending.ends.take().and_then(|(_, event)| event));
        }
        events
    }

    /// Stops the drive in a crash, and returns the events to cancel. Pending writes reach the cache and share its fate; pending
    /// syncs do not happen.
    pub(crate) fn stop(&mut self) -> Vec<EventId> {
        self.busy_until = Time::ZERO;
        let mut events = Vec::new();
        for DriveOperation { what, ends, .. } in self.queue.drain(..) {
            events.extend(ends.and_then(|(_, event)| event));
            if !matches!(what, DiskOperation::Sync { .. }) {
                // The process is dead, so an error is ignored.
                let _ = self.disk.execute(what);
            }
        }
        events
    }

    /// Resets the drive to its initial state.
    pub(crate) fn reset(&mut self) {
        self.disk.clear();
        self.queue.clear();
        self.faults.clear();
        self.busy_until = Time::ZERO;
        self.operations = 0;
    }
}
