//! The faults of a machine's disk. They concern only the data folder, whose reads come from the page cache and never wait.

use std::ops::Range;

use partita_kernel::{Draw, SplitMix64};
use syscalls::Sysno;

use super::SYNC_NANOS;
use super::call::{Call, Outcome};
use crate::disk::SECTOR_BYTES;
use crate::failure::{Errno, Result, fail};
use crate::machine::Machine;
use crate::machine::thread::State;
use crate::protocol::{DiskError, DiskFault, FaultId, Output};

const BILLION: u64 = 1_000_000_000;

#[derive(Debug)]
struct ActiveFault {
    id: FaultId,
    fault: DiskFault,
    /// Each fault has its own draws, so that removing one changes no other.
    draws: SplitMix64,
}

#[derive(Debug, Default)]
pub struct DiskFaults(Vec<ActiveFault>);

#[derive(Clone, Copy, PartialEq, Eq)]
enum Access {
    Read,
    Change,
    Sync,
}

impl Machine {
    pub fn replace_disk_faults(&mut self, faults: Vec<(FaultId, DiskFault)>) {
        let mut earlier = std::mem::take(&mut self.disk_faults.0);
        for (id, fault) in faults {
            let kept = earlier.extract_if(.., |it| it.id == id && it.fault == fault).next();
            let active = kept.unwrap_or_else(|| ActiveFault { id, fault, draws: SplitMix64::new(id ^ self.seed) });
            self.disk_faults.0.push(active);
        }

        for thread in self.threads.values_mut() {
            if matches!(thread.state, State::Stalled) {
                thread.state = State::Ready;
            }
        }
    }

    /// Returns the result of the first fault that has one, and reports that fault.
    fn first_hit<T>(
        &mut self,
        error_of: impl FnOnce(&T) -> Option<DiskError>,
        mut effect: impl FnMut(DiskFault, &mut SplitMix64) -> Option<T>,
    ) -> Option<T> {
        let mut faults = self.disk_faults.0.iter_mut();
        let (fault, result) = faults.find_map(|it| Some((it.id, effect(it.fault, &mut it.draws)?)))?;
        self.outputs.push(Output::DiskFaultHit { fault, error: error_of(&result) });
        Some(result)
    }

    /// Handles a call, unless a fault of the disk holds it up or makes it fail first.
    pub fn dispatch_under_disk_faults(&mut self, call: &mut Call) -> Result<Outcome> {
        let access = if self.disk_faults.0.is_empty() { None } else { self.access_to_disk(call) };
        let Some(access) = access else { return self.dispatch(call) };

        let stall = |fault, _: &mut _| (fault == DiskFault::Stall).then_some(());
        if access != Access::Read && self.first_hit(|_| None, stall).is_some() {
            return Ok(Outcome::Postpone(State::Stalled));
        }

        // The delay comes before the change, so that other threads can act between a look at a file and a write to it.
        if access == Access::Change && !call.was_delayed {
            let delay = self.first_hit(
                |_| None,
                |fault, draws| match fault {
                    DiskFault::Slow { factor_ppb } => Some(draws.below(slowed(SYNC_NANOS, factor_ppb).max(1))),
                    _ => None,
                },
            );
            if let Some(delay) = delay {
                return Ok(Outcome::Postpone(State::Delayed(self.clock.now + delay)));
            }
        }

        let error = self.first_hit(
            |()| Some(DiskError::FailedCall),
            |fault, draws| {
                let DiskFault::Errors { fails_reads, fails_writes, ppb } = fault else { return None };
                let may_fail = access == Access::Read && fails_reads || access == Access::Change && fails_writes;
                (may_fail && draws.chance(ppb)).then_some(())
            },
        );
        if error.is_some() { fail(Errno::EIO) } else { self.dispatch(call) }
    }

    /// Returns the way in which a call is about to use the data folder. A call with bad arguments does not use it.
    fn access_to_disk(&self, call: &Call) -> Option<Access> {
        use Sysno::*;
        let is_on_disk =
            || self.descriptor(call, call.int(0)).is_ok_and(|file| file.metadata.st_dev == self.sandbox.device);
        match call.number {
            read | readv | pread64 | preadv if is_on_disk() => Some(Access::Read),
            write | writev | pwrite64 | pwritev | sendfile | ftruncate | fallocate if is_on_disk() => {
                Some(Access::Change)
            }
            fsync | fdatasync | syncfs if is_on_disk() => Some(Access::Sync),
            sync => Some(Access::Sync),
            msync if !self.mappings_to_sync(call).ok()?.is_empty() => Some(Access::Sync),
            _ => self.changes_name_on_disk(call).then_some(Access::Change),
        }
    }

    /// Returns the time that a sync takes.
    pub(super) fn time_of_sync(&mut self) -> u64 {
        let slow = self.first_hit(
            |_| None,
            |fault, _| match fault {
                DiskFault::Slow { factor_ppb } => Some(slowed(SYNC_NANOS, factor_ppb)),
                _ => None,
            },
        );
        slow.unwrap_or(SYNC_NANOS)
    }

    /// Decides whether a sync fails. If so, returns whether its writes will never reach the disk.
    pub(super) fn draw_failure_of_sync(&mut self) -> Option<bool> {
        let error = |&drops_writes: &bool| Some(DiskError::FailedSync { drops_writes });
        self.first_hit(error, |fault, draws| match fault {
            DiskFault::FailedSync { ppb, drops_writes } if draws.chance(ppb) => Some(drops_writes),
            _ => None,
        })
    }

    /// If a full disk keeps a file from growing to the end of a write, returns the number of bytes that still fit into its last sector.
    pub(super) fn room_on_full_disk(&mut self, size: u64, write: Range<u64>) -> Option<u64> {
        let limit = size.next_multiple_of(SECTOR_BYTES);
        let error = |&room: &u64| Some(if room == 0 { DiskError::NoSpace } else { DiskError::ShortWrite });
        self.first_hit(error, |fault, _| {
            (fault == DiskFault::Full && write.end > limit).then(|| limit.saturating_sub(write.start))
        })
    }

    /// Whether a full disk keeps a file from getting the blocks up to an offset.
    pub(super) fn lacks_blocks(&mut self, size: u64, end: u64) -> bool {
        self.room_on_full_disk(size, end..end).is_some()
    }

    pub(super) fn is_disk_full(&self) -> bool {
        self.disk_faults.0.iter().any(|it| it.fault == DiskFault::Full)
    }
}

fn slowed(nanos: u64, factor_ppb: u64) -> u64 {
    (u128::from(nanos) * u128::from(factor_ppb) / u128::from(BILLION)) as u64
}
