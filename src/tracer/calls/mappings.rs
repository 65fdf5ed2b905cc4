//! The mappings of processes. Futexes in shared ones join processes, and stores into them change files without a system call.

use std::fs;
use std::ops::Range;
use std::path::Path;

use nix::fcntl::{FcntlArg, fcntl};
use nix::sys::stat::makedev;

use super::call::{Call, Outcome};
use crate::failure::Result;
use crate::machine::Machine;
use crate::sys::{PAGE_BYTES, Pid, path_of};

pub struct Mapping {
    pub addresses: Range<u64>,
    pub is_writable: bool,
    pub is_shared: bool,
    pub offset: u64,
    pub device: u64,
    pub inode: u64,
    /// The name of its file, without the folders.
    pub name: String,
}

impl Mapping {
    /// Reads a line of `/proc/PID/maps`.
    fn parse(line: &str) -> Option<Self> {
        let hexadecimal = |text| u64::from_str_radix(text, 16).ok();
        let mut columns = line.split(' ');
        let (start, end) = columns.next()?.split_once('-')?;
        let permissions = columns.next()?;
        let offset = hexadecimal(columns.next()?)?;
        let (major, minor) = columns.next()?.split_once(':')?;

        Some(Self {
            addresses: hexadecimal(start)?..hexadecimal(end)?,
            is_writable: permissions.contains('w'),
            is_shared: permissions.ends_with('s'),
            offset,
            device: makedev(hexadecimal(major)?, hexadecimal(minor)?),
            inode: columns.next()?.parse().ok()?,
            name: line.rsplit_once('/').map(|(_, name)| name.to_owned()).unwrap_or_default(),
        })
    }

    /// Returns the place in its file of an address, or of its nearest end.
    pub fn offset_of(&self, address: u64) -> u64 {
        self.offset + address.clamp(self.addresses.start, self.addresses.end) - self.addresses.start
    }
}

pub fn mappings(process: Pid) -> Result<Vec<Mapping>> {
    let maps = fs::read(format!("/proc/{process}/maps"))?;
    Ok(String::from_utf8_lossy(&maps).lines().filter_map(Mapping::parse).collect())
}

/// Returns the shared mappings of a process that have any of these addresses.
pub(super) fn shared_mappings(process: Pid, addresses: &Range<u64>) -> Result<Vec<Mapping>> {
    let mut mappings = mappings(process)?;
    mappings.retain(|it| it.is_shared && it.addresses.start < addresses.end && addresses.start < it.addresses.end);
    Ok(mappings)
}

/// Returns the addresses in the first two arguments of a call.
fn addresses_of(call: &Call) -> Range<u64> {
    let length = call.arguments[1].checked_next_multiple_of(PAGE_BYTES).unwrap_or(u64::MAX);
    call.arguments[0]..call.arguments[0].saturating_add(length)
}

impl Machine {
    /// Handles an `mmap` that is shared. The filter lets the others pass.
    pub(super) fn map_file(&mut self, call: &mut Call) -> Result<Outcome> {
        let result = self.execute(call)?;
        if result < 0 || call.int(3) & libc::MAP_ANONYMOUS != 0 {
            return Ok(Outcome::Answer(result));
        }

        // `mprotect` can make the mapping writable later, if the descriptor is.
        let file = self.descriptor(call, call.int(4))?;
        if self.is_on_disk(&file) && fcntl(&file.copy, FcntlArg::F_GETFL)? & libc::O_ACCMODE == libc::O_RDWR {
            self.disk.map(file.metadata.st_ino, Path::new(&path_of(&file.copy)))?;
            if call.int(2) & libc::PROT_WRITE != 0 {
                self.disk.allow_stores(file.metadata.st_ino, self.clock.now);
            }
        }
        Ok(Outcome::Answer(result))
    }

    /// Handles an `mprotect` that allows writes. The filter lets the others pass.
    pub(super) fn unprotect_mapping(&mut self, call: &mut Call) -> Result<Outcome> {
        if !self.disk.has_read_only_mappings() {
            return Ok(Outcome::Pass);
        }

        let result = self.execute(call)?;
        if result == 0 {
            for mapping in shared_mappings(call.process, &addresses_of(call))? {
                if mapping.device == self.sandbox.device {
                    self.disk.allow_stores(mapping.inode, self.clock.now);
                }
            }
        }
        Ok(Outcome::Answer(result))
    }

    /// Returns the mappings of files in the data folder that an `msync` has to wait for.
    pub(super) fn mappings_to_sync(&self, call: &Call) -> Result<Vec<Mapping>> {
        if call.int(2) & libc::MS_SYNC == 0 {
            return Ok(Vec::new());
        }
        let mut mappings = shared_mappings(call.process, &addresses_of(call))?;
        mappings.retain(|mapping| mapping.device == self.sandbox.device);
        Ok(mappings)
    }

    pub(super) fn sync_mapping(&mut self, call: &mut Call) -> Result<Outcome> {
        let result = self.execute(call)?;
        let mut outcome = Outcome::Answer(result);
        if result < 0 {
            return Ok(outcome);
        }

        let addresses = addresses_of(call);
        for mapping in self.mappings_to_sync(call)? {
            let range = mapping.offset_of(addresses.start)..mapping.offset_of(addresses.end);
            outcome = self.begin_sync(call, (mapping.inode, mapping.name), range, 0)?;
            if !matches!(outcome, Outcome::AnswerAfter { result: 0, .. }) {
                break;
            }
        }
        Ok(outcome)
    }
}
