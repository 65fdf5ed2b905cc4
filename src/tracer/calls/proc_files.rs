//! The files of /proc. A few are real, some have a fixed text, and all others do not exist.

use std::fs::{self, File};
use std::os::unix::fs::FileExt;

use syscalls::Sysno;

use super::Descriptor;
use super::call::{Call, Outcome};
use super::system::{CLOCK_TICK_NANOS, FREE_MEMORY_BYTES, TOTAL_MEMORY_BYTES};
use crate::failure::{Errno, Result, fail};
use crate::machine::Machine;
use crate::machine::clock::SECOND;
use crate::sys::tracee::Tracee;
use crate::sys::{Pid, path_of};

enum Content {
    Real,
    Text(String),
    Hidden,
}

fn text(content: &str) -> Content {
    Content::Text(content.to_owned())
}

/// The end of the path serves as the empty name of a memfd.
fn memfd_arguments(path_address: u64, path: &[u8], flags: i32) -> [u64; 2] {
    let flags = if flags & libc::O_CLOEXEC == 0 { 0 } else { libc::MFD_CLOEXEC };
    [path_address + path.len() as u64, flags.into()]
}

impl Machine {
    /// Decides about a file of /proc that a process has just opened as `number`. Deciding afterwards covers every spelling of a path.
    pub(super) fn replace_proc_file(
        &mut self,
        call: &Call,
        opened: &Descriptor,
        number: i64,
        path_address: u64,
        flags: i32,
    ) -> Result<Outcome> {
        let path = fs::read_link(path_of(&opened.copy))?;
        let content = self.content_of(&path.to_string_lossy());
        if matches!(content, Content::Real) {
            return Ok(Outcome::Answer(number));
        }

        self.inject(call.tracee, Sysno::close, &[number as u64])?;
        let Content::Text(text) = content else { return fail(Errno::ENOENT) };

        let path = call.tracee.read_path(path_address)?;
        let replacement =
            self.inject(call.tracee, Sysno::memfd_create, &memfd_arguments(path_address, &path, flags))?;
        self.fill_replacement(call, replacement, &text)
    }

    /// Opens `/proc/self/stat` or `statm` with fewer stops, because servers poll these for their memory. Returns `None` for other paths.
    pub(super) fn open_polled_proc_file(
        &mut self,
        call: &mut Call,
        path_address: u64,
        flags: i32,
    ) -> Result<Option<Outcome>> {
        let path = call.tracee.read_path(path_address)?;
        let Some(name @ ("stat" | "statm")) =
            str::from_utf8(&path).ok().and_then(|it| it.strip_prefix("/proc/self/"))
        else {
            return Ok(None);
        };
        let Content::Text(text) =
            self.content_of_process(call.process, &format!("/proc/{}/{name}", call.process), &[name])
        else {
            return Ok(None);
        };

        call.replace(Sysno::memfd_create, &memfd_arguments(path_address, &path, flags))?;
        let replacement = self.execute(call)?;
        self.fill_replacement(call, replacement, &text).map(Some)
    }

    fn fill_replacement(&self, call: &Call, result: i64, text: &str) -> Result<Outcome> {
        if result >= 0 {
            File::from(self.descriptor(call, result as i32)?.copy).write_all_at(text.as_bytes(), 0)?;
        }
        Ok(Outcome::Answer(result))
    }

    fn content_of(&mut self, path: &str) -> Content {
        let parts: Vec<_> = path.split('/').skip(2).collect();
        match parts[..] {
            [pid, "task", _, ref rest @ ..] | [pid, ref rest @ ..] if pid.parse::<i32>().is_ok() => {
                match pid.parse() {
                    Ok(pid) if self.is_visible(pid) => self.content_of_process(pid, path, rest),
                    _ => Content::Hidden,
                }
            }
            _ => self.content_of_system(&parts),
        }
    }

    fn content_of_process(&self, pid: Pid, path: &str, parts: &[&str]) -> Content {
        let process = self.threads.get(&Tracee(pid)).map(|thread| &self.processes[&thread.process]);
        describe_process(path, parts, process.map_or(self.clock.now, |process| process.started_at))
    }

    fn content_of_system(&mut self, parts: &[&str]) -> Content {
        let uptime = self.clock.now / SECOND;
        match parts {
            [] | ["version" | "filesystems"] => Content::Real,
            ["sys", "kernel", "hostname" | "osrelease" | "ostype" | "cap_last_cap" | "ngroups_max"] => Content::Real,
            ["sys", "kernel", "random", "uuid"] => {
                let digits: String = self.random_bytes(15).iter().map(|byte| format!("{byte:02x}")).collect();
                let [a, b, c, d, e] = [0..8, 8..12, 12..15, 15..18, 18..30].map(|range| &digits[range]);
                Content::Text(format!("{a}-{b}-4{c}-8{d}-{e}\n"))
            }
            ["sys", "kernel", "pid_max" | "threads-max"] | ["sys", "fs", "file-max"] => text("4194304\n"),
            ["sys", "net", "core", "somaxconn"] => text("4096\n"),
            ["sys", "vm", "overcommit_memory"] => text("1\n"),
            ["sys", "vm", "max_map_count"] => text("262144\n"),
            ["loadavg"] => text("0.00 0.00 0.00 1/1 1\n"),
            ["uptime"] => {
                Content::Text(format!("{uptime}.{:02} {uptime}.00\n", self.clock.now % SECOND / CLOCK_TICK_NANOS))
            }
            ["stat"] => {
                let cores =
                    ["cpu ", "cpu0", "cpu1"].map(|core| format!("{core} 1 0 1 {} 0 0 0 0 0 0\n", uptime * 100));
                Content::Text(format!(
                    "{}btime {}\n",
                    cores.concat(),
                    self.clock.wall().saturating_sub(self.clock.now) / SECOND
                ))
            }
            ["cpuinfo"] => Content::Text([0, 1].map(describe_core).concat()),
            ["meminfo"] => {
                let [total, free] = [TOTAL_MEMORY_BYTES, FREE_MEMORY_BYTES].map(|bytes| bytes >> 10);
                let unused = ["Buffers", "Cached", "Active", "Inactive", "Shmem", "SwapTotal", "SwapFree"];
                let sizes = [("MemTotal", total), ("MemFree", free), ("MemAvailable", free)]
                    .into_iter()
                    .chain(unused.map(|it| (it, 0)));
                Content::Text(sizes.map(|(name, size)| format!("{name}: {size} kB\n")).collect())
            }
            _ => Content::Hidden,
        }
    }
}

fn describe_core(number: u32) -> String {
    format!(
        "processor\t: {number}\nmodel name\t: Partita\ncpu MHz\t\t: 2000.000\nphysical id\t: 0\ncore id\t\t: {number}\ncpu cores\t: 2\n\n"
    )
}

fn describe_process(path: &str, parts: &[&str], started_at: u64) -> Content {
    let real = || String::from_utf8_lossy(&fs::read(path).unwrap_or_default()).into_owned();
    match parts {
        [] | ["fd" | "task" | "cmdline" | "comm" | "environ" | "limits"] | ["fd", _] => Content::Real,
        ["maps"] => Content::Text(real().lines().map(without_file_numbers).collect()),
        ["stat"] => Content::Text(without_counters(&real(), started_at)),
        ["status"] => {
            const KEPT: [&str; 8] = ["Name:", "Umask:", "Tgid:", "Pid:", "PPid:", "Uid:", "Gid:", "Threads:"];
            let real = real();
            let kept = real.lines().filter(|line| KEPT.iter().any(|name| line.starts_with(name)));
            let fixed = [
                "State:\tS (sleeping)",
                "TracerPid:\t0",
                "VmSize:\t100000 kB",
                "VmHWM:\t10000 kB",
                "VmRSS:\t10000 kB",
            ];
            Content::Text(kept.chain(fixed).map(|line| format!("{line}\n")).collect())
        }
        ["statm"] => text("25000 2500 1000 100 0 1000 0\n"),
        ["mounts"] => text("/dev/root / ext4 rw 0 0\n"),
        ["mountinfo"] => text("1 1 0:1 / / rw - ext4 /dev/root rw\n"),
        ["cgroup" | "smaps"] => text(""),
        _ => Content::Hidden,
    }
}

/// Removes the device and the inode from a line of `maps`.
fn without_file_numbers(line: &str) -> String {
    match line.splitn(6, ' ').collect::<Vec<_>>()[..] {
        [range, permissions, offset, _, _, name] => {
            format!("{range} {permissions} {offset} 00:00 0 {}\n", name.trim_start())
        }
        _ => format!("{line}\n"),
    }
}

/// Keeps the fields of `stat` that repeat: the relatives of the process, its threads, and the places of its code and its stack.
fn without_counters(line: &str, started_at: u64) -> String {
    let start_time = (started_at / CLOCK_TICK_NANOS).to_string();
    let Some((start, fields)) = line.trim_end().rsplit_once(") ") else { return String::new() };
    let fields = fields.split(' ').zip(3..).map(|(field, number)| match number {
        3 if field != "Z" => "S",
        3..=6 | 20 | 26..=28 | 45..=51 => field,
        22 => &start_time,
        23 => "102400000",
        24 => "2500",
        _ => "0",
    });
    format!("{start}) {}\n", fields.collect::<Vec<_>>().join(" "))
}
