//! The times and numbers of files, which the kernel takes from the real world.
//!
//! The tracer keeps the times of the machine's own files, and puts them into each result of `stat`. As with the option `noatime`, a
//! read changes no time.

use std::collections::{BTreeMap, BTreeSet};
use std::{fs, io};

use nix::sys::epoll::{Epoll, EpollCreateFlags};
use nix::sys::stat::{FileStat, fstat, major, stat};
use partita_kernel::stable_hash;
use syscalls::Sysno;

use super::call::{Call, Outcome, SUCCESS};
use crate::failure::{Result, Unsupported, refuse};
use crate::machine::Machine;
use crate::protocol::JobId;
use crate::sandbox::root::DISK_MEBIBYTES;
use crate::sys::abi::{Stat, StatFs, TimeValue};
use crate::sys::path_of;

/// The time of everything that has no meaningful one: 2024-01-01.
const FIXED_TIME: TimeValue = TimeValue { seconds: 1_704_067_200, fraction: 0 };

const BLOCK_BYTES: u64 = 4_096;

/// The device and the inode of a file.
type FileKey = [u64; 2];

#[derive(Clone, Copy, Debug)]
struct FileTimes {
    accessed: TimeValue,
    modified: TimeValue,
    changed: TimeValue,
}

impl FileTimes {
    const fn all(time: TimeValue) -> Self {
        Self { accessed: time, modified: time, changed: time }
    }
}

#[derive(Debug)]
pub struct FileIdentities {
    pub anonymous_device: u64,
    pub pipe_device: u64,
    pub proc_device: u64,
    root_device: u64,
    /// The replacements for numbers that differ from run to run, in the order in which processes have seen them.
    devices: BTreeMap<u64, u64>,
    inodes: BTreeMap<FileKey, u64>,
    /// The times of each file that the machine has ever had. Its file systems use no inode twice.
    times: BTreeMap<FileKey, FileTimes>,
    /// The hashes of the states in which processes have seen files of the host.
    states_of_host: BTreeSet<u64>,
    /// The new ones among those, each with its path.
    pub news_of_host: Vec<(String, u64)>,
    /// The jobs that have opened or looked up a file in the data folder in this slice.
    pub disk_users: BTreeSet<JobId>,
}

impl FileIdentities {
    pub fn new() -> io::Result<Self> {
        Ok(Self {
            anonymous_device: fstat(Epoll::new(EpollCreateFlags::empty())?.0)?.st_dev,
            pipe_device: fstat(io::pipe()?.0)?.st_dev,
            proc_device: stat("/proc")?.st_dev,
            root_device: stat("/")?.st_dev,
            devices: BTreeMap::new(),
            inodes: BTreeMap::new(),
            times: BTreeMap::new(),
            states_of_host: BTreeSet::new(),
            news_of_host: Vec::new(),
            disk_users: BTreeSet::new(),
        })
    }

    pub fn has_times(&self, file: &FileStat) -> bool {
        self.times.contains_key(&[file.st_dev, file.st_ino])
    }

    pub fn modified(&self, file: FileKey) -> TimeValue {
        self.times.get(&file).map_or(FIXED_TIME, |times| times.modified)
    }

    /// Gives times to a file that the tracer has created.
    pub fn set_times(&mut self, file: FileKey, modified: TimeValue) {
        self.times.insert(file, FileTimes::all(modified));
    }
}

fn number_of<K: Ord>(numbers: &mut BTreeMap<K, u64>, key: K) -> u64 {
    let next = numbers.len() as u64 + 1;
    *numbers.entry(key).or_insert(next)
}

/// Returns the times of access and of modification that a kind of `utime` asks for, as `utimensat` takes them.
fn requested_times(call: &Call) -> Result<[TimeValue; 2]> {
    let address = call.arguments[if matches!(call.number, Sysno::utime | Sysno::utimes) { 1 } else { 2 }];
    Ok(match call.number {
        _ if address == 0 => [TimeValue { seconds: 0, fraction: libc::UTIME_NOW }; 2],
        Sysno::utime => {
            call.tracee.read_value::<[i64; 2]>(address)?.map(|seconds| TimeValue { seconds, fraction: 0 })
        }
        Sysno::utimensat => call.tracee.read_value(address)?,
        _ => {
            let times: [TimeValue; 2] = call.tracee.read_value(address)?;
            times.map(|time| TimeValue { fraction: time.fraction * 1_000, ..time })
        }
    })
}

impl Machine {
    /// Notes a change of the status of a file, and returns its times. A new file gets the present time for all three.
    fn change_times(&mut self, file: &FileStat) -> Option<&mut FileTimes> {
        if !self.sandbox.owns(file.st_dev) {
            return None;
        }
        self.activity += 1;

        let now = TimeValue::timespec(self.clock.wall());
        let times = self.files.times.entry([file.st_dev, file.st_ino]).or_insert(FileTimes::all(now));
        times.changed = now;
        Some(times)
    }

    pub(super) fn note_status_change(&mut self, file: &FileStat) {
        self.change_times(file);
    }

    pub(super) fn note_modified(&mut self, file: &FileStat) {
        if let Some(times) = self.change_times(file) {
            times.modified = times.changed;
        }
    }

    /// Handles the kinds of `utime`.
    pub(super) fn set_file_times(&mut self, call: &mut Call) -> Result<Outcome> {
        let result = self.execute(call)?;
        if result < 0 {
            return Ok(Outcome::Answer(result));
        }
        let wanted = requested_times(call)?;
        if wanted.iter().all(|time| time.fraction == libc::UTIME_OMIT) {
            return Ok(SUCCESS);
        }

        let follows_link = call.number != Sysno::utimensat || call.int(3) & libc::AT_SYMLINK_NOFOLLOW == 0;
        let file = match call.number {
            Sysno::utime | Sysno::utimes => self.find_file_at(call, libc::AT_FDCWD, call.arguments[0], true),
            _ => self.find_file_at(call, call.int(0), call.arguments[1], follows_link),
        };
        let Ok(file) = file else {
            return refuse(Unsupported::Feature("a link of /proc to set the times of a file"));
        };

        if let Some(FileTimes { accessed, modified, changed }) = self.change_times(&fstat(file)?) {
            for (time, wanted) in [accessed, modified].into_iter().zip(wanted) {
                match wanted.fraction {
                    libc::UTIME_OMIT => {}
                    libc::UTIME_NOW => *time = *changed,
                    _ => *time = wanted,
                }
            }
        }
        Ok(SUCCESS)
    }

    pub(super) fn read_metadata(&mut self, call: &mut Call) -> Result<Outcome> {
        let result = self.execute(call)?;
        if result < 0 {
            return Ok(Outcome::Answer(result));
        }

        let address = call.arguments[if call.number == Sysno::newfstatat { 2 } else { 1 }];
        let mut file: Stat = call.tracee.read_value(address)?;
        self.note_use_of_file(call, file.device, file.mode);

        let times = if self.sandbox.owns(file.device) {
            self.files.times.get(&[file.device, file.inode]).copied()
        } else {
            // A file that was replaced after it had been opened has no links.
            if file.links == 0 && file.mode & libc::S_IFMT == libc::S_IFREG {
                self.note_host_file(call, &file);
            }
            self.correct_other_file(&mut file).inspect(|_| self.note_host_file(call, &file))
        };
        let times = times.unwrap_or(FileTimes::all(FIXED_TIME));
        file.accessed = times.accessed;
        file.modified = times.modified;
        file.changed = times.changed;

        // The kernel numbers file systems without a device as they are mounted.
        if major(file.device) == 0 {
            file.device = number_of(&mut self.files.devices, file.device);
        }
        call.tracee.write_value(address, &file)?;
        Ok(SUCCESS)
    }

    /// Folders do not count, because every shell and interpreter looks at the one in which it starts.
    pub(super) fn note_use_of_file(&mut self, call: &Call, device: u64, mode: u32) {
        if device == self.sandbox.device && mode & libc::S_IFMT != libc::S_IFDIR {
            let job = self.process(call.process).job;
            self.files.disk_users.insert(job);
        }
    }

    /// Notes the state of a file of the host, so that a report can name the file if two runs differ.
    fn note_host_file(&mut self, call: &Call, file: &Stat) {
        let state = stable_hash(&(file.inode, file.size, file.changed.seconds, file.changed.fraction));
        if !self.files.states_of_host.insert(state) {
            return;
        }

        let found = match call.number {
            Sysno::fstat => self.find_file_at(call, call.int(0), 0, true),
            Sysno::newfstatat => self.find_file_at(call, call.int(0), call.arguments[1], true),
            _ => self.find_file_at(call, libc::AT_FDCWD, call.arguments[0], true),
        };
        if let Some(path) = found.ok().and_then(|found| fs::read_link(path_of(&found)).ok())
            && let path = path.to_string_lossy()
            && !path.starts_with("/memfd:")
        {
            self.files.news_of_host.push((path.trim_end_matches(" (deleted)").to_owned(), state));
        }
    }

    /// Corrects a file that is not on the machine's disks. Returns its times, if they mean anything.
    fn correct_other_file(&mut self, file: &mut Stat) -> Option<FileTimes> {
        let kind = file.mode & libc::S_IFMT;
        let is_special = !matches!(kind, libc::S_IFREG | libc::S_IFDIR | libc::S_IFLNK);
        let is_in_kernel = [self.files.proc_device, self.files.anonymous_device].contains(&file.device);

        // A memfd has no links.
        if is_special || is_in_kernel || file.links == 0 {
            file.inode = number_of(&mut self.files.inodes, [file.device, file.inode]);
            file.links = file.links.min(1);
            return None;
        }

        // Other programs on the host may add to a folder at any time. One link means that its subfolders are not counted.
        if kind == libc::S_IFDIR {
            file.links = 1;
            file.size = BLOCK_BYTES as i64;
            file.blocks = file.size / 512;
            return None;
        }

        // They may also read a file.
        (file.device != self.files.root_device)
            .then_some(FileTimes { changed: file.changed, ..FileTimes::all(file.modified) })
    }

    /// Reports the same size and the same free space for every file system, and the type of an ordinary disk for the data folder.
    pub(super) fn describe_file_system(&mut self, call: &mut Call) -> Result<Outcome> {
        const BLOCKS: u64 = (DISK_MEBIBYTES << 20) / BLOCK_BYTES;
        const FREE: u64 = BLOCKS / 10 * 9;

        let result = self.execute(call)?;
        if result < 0 {
            return Ok(Outcome::Answer(result));
        }

        let file = match call.number {
            Sysno::fstatfs => self.find_file_at(call, call.int(0), 0, true),
            _ => self.find_file_at(call, libc::AT_FDCWD, call.arguments[0], true),
        };
        let is_data_folder = file.is_ok_and(|file| fstat(&file).is_ok_and(|it| it.st_dev == self.sandbox.device));

        let real: StatFs = call.tracee.read_value(call.arguments[1])?;
        let shown = StatFs {
            magic: if is_data_folder { libc::EXT4_SUPER_MAGIC as u64 } else { real.magic },
            block_size: BLOCK_BYTES,
            blocks: BLOCKS,
            free_blocks: FREE,
            available_blocks: FREE,
            files: BLOCKS,
            free_files: FREE,
            id: 0,
            longest_name: 255,
            fragment_size: BLOCK_BYTES,
            ..real
        };
        call.tracee.write_value(call.arguments[1], &shown)?;
        Ok(SUCCESS)
    }
}
