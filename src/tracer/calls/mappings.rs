//! Shared mappings. Futexes in them join processes, and stores into them change files without a system call.

use std::fs;
use std::ops::Range;

use nix::sys::stat::makedev;
use syscalls::Sysno;

use super::SYNC_NANOS;
use super::call::{Call, Outcome};
use crate::failure::Result;
use crate::machine::Machine;
use crate::sys::Pid;

pub(super) struct SharedMapping {
    pub(super) addresses: Range<u64>,
    pub(super) offset: u64,
    pub(super) device: u64,
    pub(super) inode: u64,
}

impl SharedMapping {
    /// Reads a line of `/proc/PID/maps`, unless its mapping is private.
    fn parse(line: &str) -> Option<Self> {
        let hexadecimal = |text| u64::from_str_radix(text, 16).ok();
        let mut columns = line.split(' ');
        let (start, end) = columns.next()?.split_once('-')?;
        if !columns.next()?.ends_with('s') {
            return None;
        }

        let offset = hexadecimal(columns.next()?)?;
        let (major, minor) = columns.next()?.split_once(':')?;
        Some(Self {
            addresses: hexadecimal(start)?..hexadecimal(end)?,
            offset,
            device: makedev(hexadecimal(major)?, hexadecimal(minor)?),
            inode: columns.next()?.parse().ok()?,
        })
    }
}

/// Returns the shared mappings of a process that have any of these addresses.
pub(super) fn shared_mappings(process: Pid, address: u64, length: u64) -> Result<Vec<SharedMapping>> {
    let maps = fs::read(format!("/proc/{process}/maps"))?;
    let mut mappings: Vec<_> = String::from_utf8_lossy(&maps).lines().filter_map(SharedMapping::parse).collect();
    mappings.retain(|it| it.addresses.start < address.saturating_add(length) && address < it.addresses.end);
    Ok(mappings)
}

impl Machine {
    /// Handles an `mmap` that is shared. The filter lets the others pass.
    pub(super) fn map_file(&mut self, call: &mut Call) -> Result<Outcome> {
        let result = self.execute(call)?;
        if result >= 0 && call.int(3) & libc::MAP_ANONYMOUS == 0 {
            let file = self.descriptor(call, call.int(4))?;
            self.page_cache.note_mapping(&file, call.int(2) & libc::PROT_WRITE != 0);
        }
        Ok(Outcome::Answer(result))
    }

    /// Handles `msync`, and an `mprotect` that allows writes.
    pub(super) fn change_mapping(&mut self, call: &mut Call) -> Result<Outcome> {
        let result = self.execute(call)?;
        let is_sync = call.number == Sysno::msync;
        if result < 0 || is_sync && call.int(2) & libc::MS_SYNC == 0 {
            return Ok(Outcome::Answer(result));
        }

        if self.page_cache.has_read_only_mappings() {
            let mappings = shared_mappings(call.process, call.arguments[0], call.arguments[1])?;
            for mapping in mappings.iter().filter(|mapping| mapping.device == self.sandbox.device) {
                if is_sync {
                    self.page_cache.sync_file(mapping.inode, self.clock.now + SYNC_NANOS);
                } else {
                    self.page_cache.note_writable_mapping(mapping.inode);
                }
            }
        }
        Ok(if is_sync { Outcome::AnswerAfter { result, nanos: SYNC_NANOS } } else { Outcome::Answer(result) })
    }
}
