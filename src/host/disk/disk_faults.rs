//! Faults of a running disk.
//!
//! Each fault has its own random key, and draws for each operation. So faults are independent of each other and of how long
//! operations take.

use partita_kernel::Draw;

use crate::core::Core;
use crate::disk::drive::DriveOperation;
use crate::event::{Event, Task, class};
use crate::processes::parts::NodeParts;
use crate::speed::{NORMAL_SPEED_PPB, SpeedChange};
use crate::telemetry::tally::Touch;
use crate::{Disk, DiskError, DiskId, DiskOperation, DiskResult, FaultId, NodeId, Simulation};

/// A fault of a running disk. Probabilities are in parts per billion, and are drawn independently for each operation or sector.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum DiskFault {
    /// Sectors that are read have one bit flipped permanently.
    BitRot {
        /// The probability per sector.
        ppb: u64,
    },
    /// Sectors that a sync writes overwrite another sector instead.
    Misdirection {
        /// The probability per sector.
        ppb: u64,
    },
    /// Reads or writes fail, and change nothing.
    Errors {
        /// The operations that can fail.
        of: DiskAccess,
        /// The probability per operation.
        ppb: u64,
    },
    /// Syncs fail.
    FailedSync {
        /// The probability per sync.
        ppb: u64,
        /// Whether the writes that it should have made durable are dropped from the cache. Otherwise they stay there, and
        /// another sync may make them durable.
        /// File systems mark the pages clean after a failed `fsync`, so a retry succeeds and writes nothing (Rebello et al., Can
        /// Applications Recover from fsync Failures?, USENIX ATC 2020).
        drops: bool,
    },
    /// The disk is full: no file can grow.
    Full,
    /// The disk works more slowly while the fault lasts, also on operations that began earlier.
    Slow {
        /// The factor on their time, in parts per billion.
        factor_ppb: u64,
    },
    /// No operation completes until the fault ends.
    Stall,
}

/// A class of disk operations other than syncs.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug)]
pub enum DiskAccess {
    /// Reading and listing.
    Reads,
    /// Every change.
    Writes,
    /// Both.
    Both,
}

impl DiskAccess {
    const fn includes(self, what: &DiskOperation) -> bool {
        match what {
            DiskOperation::Sync { .. } => false,
            DiskOperation::Read { .. } | DiskOperation::List => matches!(self, Self::Reads | Self::Both),
            _ => matches!(self, Self::Writes | Self::Both),
        }
    }
}

impl DiskFault {
    /// How much longer operations take, if they do.
    pub(crate) const fn slowness_ppb(self) -> Option<u64> {
        match self {
            Self::Slow { factor_ppb } => Some(factor_ppb),
            _ => None,
        }
    }

    /// Applies this fault to an operation that is about to run. Sets `result` if the fault fails or executes the operation itself.
    /// Returns the number of touches to count.
    fn act_on(
        self,
        part: &mut NodeParts,
        what: &DiskOperation,
        draws: &mut impl Draw,
        result: &mut Option<DiskResult>,
    ) -> u64 {
        let disk = &mut part.drive.disk;
        match (self, what) {
            (Self::BitRot { ppb }, DiskOperation::Read { file, offset, length }) => {
                let sectors = disk.sectors_read(file, *offset, *length);
                let rotten = |sector: &u64| {
                    let (rots, bit) = (draws.chance(ppb), draws.next_u64());
                    rots && disk.rot(file, *sector, bit)
                };
                sectors.filter(rotten).count() as u64
            }
            (Self::Misdirection { ppb }, DiskOperation::Sync { file }) => {
                let mut astray = || {
                    let (strays, place) = (draws.chance(ppb), draws.next_u64());
                    strays.then_some(place)
                };
                disk.sync_astray(file, &mut astray)
            }
            (Self::Errors { of, ppb }, what) if of.includes(what) && draws.chance(ppb) => {
                *result = Some(Err(DiskError::Io));
                1
            }
            (Self::FailedSync { ppb, drops }, DiskOperation::Sync { file }) if draws.chance(ppb) => {
                if drops {
                    disk.drop_unsynced(file);
                }
                *result = Some(Err(DiskError::Io));
                1
            }
            (Self::Full, what) => {
                let grown = disk.would_grow(what);
                if grown {
                    *result = Some(Err(DiskError::Full));
                }
                u64::from(grown)
            }
            _ => 0,
        }
    }
}

impl Simulation {
    /// Applies a fault to a node's disk until [`Self::end_disk_fault`], in addition to other faults. It has no effect on
    /// clients.
    pub fn begin_disk_fault(&mut self, fault: FaultId, node: NodeId, what: DiskFault) {
        if self.replica(node).is_none() {
            return;
        }
        let drive = &mut self.core.part(node).drive;
        drive.faults.push((fault, what));
        let queued = drive.queue.len() as u64;

        let delayed = match what {
            DiskFault::Stall => {
                self.core.halt_drive(node);
                queued
            }
            DiskFault::Slow { factor_ppb } => {
                self.core.reschedule_drive(node, SpeedChange { before_ppb: NORMAL_SPEED_PPB, after_ppb: factor_ppb })
            }
            _ => 0,
        };
        self.core.touch(fault, Touch::DiskOperations, delayed);
        self.report_disk_faults(node);
    }

    /// Ends what [`Self::begin_disk_fault`] did for this fault. Damaged data stays damaged.
    pub fn end_disk_fault(&mut self, fault: FaultId, node: NodeId) {
        while let Some(place) = self.core.part(node).drive.faults.iter().position(|&(other, _)| other == fault) {
            let drive = &mut self.core.part(node).drive;
            match drive.faults.remove(place).1 {
                DiskFault::Stall if !drive.is_stalled() => self.core.run_drive(node),
                DiskFault::Slow { factor_ppb } => {
                    let change = SpeedChange { before_ppb: factor_ppb, after_ppb: NORMAL_SPEED_PPB };
                    self.core.reschedule_drive(node, change);
                }
                _ => {}
            }
            self.report_disk_faults(node);
        }
    }

    /// Completes the first operation in the queue of a node's drive.
    pub(crate) fn complete_disk(&mut self, node: NodeId) {
        let drive = &mut self.core.part(node).drive;
        let Some(DriveOperation { operation, what, cause, .. }) = drive.queue.pop_front() else { return };
        let result = if drive.faults.is_empty() {
            drive.disk.execute(what)
        } else {
            self.core.apply_faultily(node, operation, what)
        };
        self.run_or_wait(node, Task::Disk { operation, result, cause });
    }

    /// Backs up the durable content of a node's disk, for a later restore ([`crate::CrashKeeps::Backup`]).
    pub fn back_up_disk(&mut self, node: NodeId) {
        let now = self.now();
        self.core.part(node).drive.disk.back_up(now);
    }

    /// A node's disk.
    pub fn disk(&self, node: NodeId) -> &Disk {
        &self.core.parts[node.0 as usize].drive.disk
    }
}

impl Core {
    /// Gives a disk operation to the drive.
    pub(crate) fn start_disk(&mut self, node: NodeId, operation: DiskId, slot: u32) {
        let what = self.disk_operations.take(slot);
        let cause = self.moment.record;
        let now = self.now();
        let latencies = self.draws.disk;
        let part = self.part(node);
        let takes = part.drive.takes(&what, &mut latencies.link(part.name_hash, 0).draws(operation.0));
        let is_stalled = part.drive.is_stalled();
        let ends = (!is_stalled).then(|| part.drive.ends_at(now, takes));
        for place in 0..part.drive.faults.len() {
            let (fault, does) = self.part(node).drive.faults[place];
            // A slow disk does not delay an operation that takes no time.
            let delays = match does {
                DiskFault::Slow { factor_ppb } => factor_ppb != NORMAL_SPEED_PPB && !takes.is_zero(),
                does => does == DiskFault::Stall,
            };
            self.touch(fault, Touch::DiskOperations, u64::from(delays));
        }
        let ends = ends.map(|at| (at, self.schedule(at, class::DISK, node, Event::Disk { node })));
        self.part(node).drive.queue.push_back(DriveOperation { operation, what, cause, takes, ends });
    }

    /// Applies a change of speed to the queue of a drive, and returns the number of operations whose time changes.
    fn reschedule_drive(&mut self, node: NodeId, change: SpeedChange) -> u64 {
        let now = self.now();
        let rests = self.part(node).drive.queue.iter().map(|pending| pending.rest(now));
        let changed = rests.filter(|&rest| change.apply(rest) != rest).count() as u64;
        if changed == 0 {
            return 0;
        }

        self.halt_drive(node);
        let drive = &mut self.part(node).drive;
        for pending in &mut drive.queue {
            pending.takes = change.apply(pending.takes);
        }
        if !drive.is_stalled() {
            self.run_drive(node);
        }
        changed
    }

    /// Cancels the completions of a drive's operations, which stay in its queue.
    fn halt_drive(&mut self, node: NodeId) {
        let now = self.now();
        for event in self.part(node).drive.halt(now) {
            self.agenda.cancel(event);
        }
    }

    /// Schedules the completions of a halted drive.
    fn run_drive(&mut self, node: NodeId) {
        let now = self.now();
        for place in 0..self.part(node).drive.queue.len() {
            let drive = &mut self.part(node).drive;
            let at = drive.ends_at(now, drive.queue[place].takes);
            let event = self.schedule(at, class::DISK, node, Event::Disk { node });
            self.part(node).drive.queue[place].ends = Some((at, event));
        }
    }

    /// Executes a disk operation under the active faults.
    #[cold]
    pub(crate) fn apply_faultily(&mut self, node: NodeId, operation: DiskId, what: DiskOperation) -> DiskResult {
        let mut result = None;
        let key = self.draws.disk_faults;
        for place in 0..self.part(node).drive.faults.len() {
            let part = self.part(node);
            let (fault, does) = part.drive.faults[place];
            let mut draws = key.link(part.name_hash, fault.0).draws(operation.0);
            let touched = match result {
                None => does.act_on(part, &what, &mut draws, &mut result),
                // An earlier fault has already decided the result.
                Some(_) => 0,
            };
            self.touch(fault, Touch::DiskOperations, touched);
        }
        result.unwrap_or_else(|| self.part(node).drive.disk.execute(what))
    }
}
