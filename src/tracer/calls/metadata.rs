//! The times and numbers of files, which the kernel takes from the real world.
//!
//! After a change to a file of the machine, the tracer overwrites the kernel's times with simulated ones. A process cannot set the
//! time of the last change of status, so that is kept as the time of access. Times that the tracer has missed, such as those of
//! folders, are recognised as real ones and replaced when a process first asks for them.

use std::collections::BTreeMap;
use std::io;
use std::os::fd::OwnedFd;

use nix::fcntl::AT_FDCWD;
use nix::sys::epoll::{Epoll, EpollCreateFlags};
use nix::sys::stat::{UtimensatFlags, fstat, major, stat, utimensat};
use nix::sys::time::TimeSpec;
use syscalls::Sysno;

use super::call::{Call, Outcome, SUCCESS};
use crate::failure::Result;
use crate::machine::Machine;
use crate::machine::clock::TimeFormat;
use crate::sandbox::root::DISK_MEBIBYTES;
use crate::sys;

/// The indices of the words of `struct stat`. Each time has two.
const DEVICE: usize = 0;
const INODE: usize = 1;
const LINKS: usize = 2;
const MODE: usize = 3;
const ACCESSED: usize = 9;
const MODIFIED: usize = 11;
const CHANGED: usize = 13;
const WORDS: usize = 15;

/// The time of everything that has no meaningful one: 2024-01-01.
const FIXED_SECONDS: u64 = 1_704_067_200;

#[derive(Debug)]
pub struct FileIdentities {
    pub anonymous_device: u64,
    pub pipe_device: u64,
    pub proc_device: u64,
    root_device: u64,
    real_start: i64,
    /// The replacements for numbers that differ from run to run, in the order in which processes have seen them.
    devices: BTreeMap<u64, u64>,
    inodes: BTreeMap<[u64; 2], u64>,
}

impl FileIdentities {
    pub fn new() -> io::Result<Self> {
        Ok(Self {
            anonymous_device: fstat(Epoll::new(EpollCreateFlags::empty())?.0)?.st_dev,
            pipe_device: fstat(io::pipe()?.0)?.st_dev,
            proc_device: stat("/proc")?.st_dev,
            root_device: stat("/")?.st_dev,
            real_start: sys::real_seconds(),
            devices: BTreeMap::new(),
            inodes: BTreeMap::new(),
        })
    }

    fn is_real(&self, seconds: i64) -> bool {
        const MARGIN_SECONDS: i64 = 60;
        seconds >= self.real_start - MARGIN_SECONDS && seconds <= sys::real_seconds() + MARGIN_SECONDS
    }
}

fn number_of<K: Ord>(numbers: &mut BTreeMap<K, u64>, key: K) -> u64 {
    let next = numbers.len() as u64 + 1;
    *numbers.entry(key).or_insert(next)
}

impl Machine {
    /// Replaces the real times of a file on the machine's disk. If it `has_changed`, the time of that change is now.
    pub(super) fn stamp(&self, file: &OwnedFd, has_changed: bool) -> Result<()> {
        let metadata = fstat(file)?;
        let is_modified = self.files.is_real(metadata.st_mtime);
        if !self.sandbox.owns(metadata.st_dev)
            || !(has_changed || is_modified || self.files.is_real(metadata.st_atime))
        {
            return Ok(());
        }

        let [seconds, nanos] = TimeFormat::Timespec.words(self.clock.wall());
        let now = TimeSpec::new(seconds as i64, nanos as i64);
        let modified = if is_modified { now } else { TimeSpec::UTIME_OMIT };
        let path = sys::path_of(file);
        Ok(utimensat(AT_FDCWD, path.as_str(), &now, &modified, UtimensatFlags::FollowSymlink)?)
    }

    pub(super) fn read_metadata(&mut self, call: &mut Call) -> Result<Outcome> {
        let result = self.execute(call)?;
        if result < 0 {
            return Ok(Outcome::Answer(result));
        }

        let address = call.arguments[if call.number == Sysno::newfstatat { 2 } else { 1 }];
        let mut words: [u64; WORDS] = call.tracee.read_words(address)?;
        let device = words[DEVICE];
        if self.sandbox.owns(device) {
            self.correct_times_on_disk(call, &mut words)?;
        } else {
            self.correct_other_file(&mut words);
        }

        // The kernel numbers file systems without a device as they are mounted.
        if major(device) == 0 {
            words[DEVICE] = number_of(&mut self.files.devices, device);
        }
        call.tracee.write_words(address, &words)?;
        Ok(SUCCESS)
    }

    fn correct_times_on_disk(&self, call: &Call, words: &mut [u64; WORDS]) -> Result<()> {
        let is_modified = self.files.is_real(words[MODIFIED] as i64);
        if is_modified || self.files.is_real(words[ACCESSED] as i64) {
            let [first, second, ..] = call.arguments;
            let file = match call.number {
                Sysno::fstat => self.find_file_at(call, call.int(0), 0, true),
                Sysno::newfstatat => {
                    self.find_file_at(call, call.int(0), second, call.int(3) & libc::AT_SYMLINK_NOFOLLOW == 0)
                }
                number => self.find_file_at(call, libc::AT_FDCWD, first, number == Sysno::stat),
            };
            if let Ok(file) = file {
                self.stamp(&file, false)?;
            }

            let now = TimeFormat::Timespec.words(self.clock.wall());
            words[ACCESSED..][..2].copy_from_slice(&now);
            if is_modified {
                words[MODIFIED..][..2].copy_from_slice(&now);
            }
        }
        words.copy_within(ACCESSED..ACCESSED + 2, CHANGED);
        Ok(())
    }

    fn correct_other_file(&mut self, words: &mut [u64; WORDS]) {
        let device = words[DEVICE];
        let is_special = !matches!(words[MODE] as u32 & libc::S_IFMT, libc::S_IFREG | libc::S_IFDIR | libc::S_IFLNK);
        let is_in_kernel = [self.files.proc_device, self.files.anonymous_device].contains(&device);

        // A memfd has no links.
        if is_special || is_in_kernel || words[LINKS] == 0 {
            words[INODE] = number_of(&mut self.files.inodes, [device, words[INODE]]);
            words[LINKS] = words[LINKS].min(1);
        } else if device != self.files.root_device {
            // Other programs on the host may read this file at any time.
            words.copy_within(MODIFIED..MODIFIED + 2, ACCESSED);
            return;
        }
        words[ACCESSED..].copy_from_slice([[FIXED_SECONDS, 0]; 3].as_flattened());
    }

    /// Reports the same size and the same free space for every file system, and the type of an ordinary disk for the data folder.
    pub(super) fn describe_file_system(&mut self, call: &mut Call) -> Result<Outcome> {
        const BLOCK_BYTES: u64 = 4_096;
        const BLOCKS: u64 = (DISK_MEBIBYTES << 20) / BLOCK_BYTES;
        const FREE: u64 = BLOCKS / 10 * 9;

        let result = self.execute(call)?;
        if result == 0 {
            // These are the fields from `f_bsize` to `f_frsize`.
            call.tracee.write_words(
                call.arguments[1] + 8,
                &[BLOCK_BYTES, BLOCKS, FREE, FREE, BLOCKS, FREE, 0, 255, BLOCK_BYTES],
            )?;

            let file = match call.number {
                Sysno::fstatfs => self.find_file_at(call, call.int(0), 0, true),
                _ => self.find_file_at(call, libc::AT_FDCWD, call.arguments[0], true),
            };
            if file.is_ok_and(|file| fstat(&file).is_ok_and(|it| it.st_dev == self.sandbox.device)) {
                call.tracee.write_words(call.arguments[1], &[libc::EXT4_SUPER_MAGIC as u64])?;
            }
        }
        Ok(Outcome::Answer(result))
    }
}
