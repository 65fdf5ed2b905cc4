//! A page through which the tracer lends the rest of a turn as readings of clocks, and the vDSO that uses them up.
//!
//! Half of all system calls of a typical server read a clock. Through this page they need no stop, and return the same times.

use std::fs::File;
use std::io::{self, Write};
use std::os::fd::AsRawFd;
use std::path::Path;
use std::ptr;
use std::sync::atomic::{AtomicU64, Ordering::Relaxed};

use super::{PAGE_BYTES, checked};
use crate::machine::clock::TICK_NANOS;

const WALL_CLOCKS: u32 = 1 << libc::CLOCK_REALTIME | 1 << libc::CLOCK_REALTIME_COARSE;
const MONOTONIC_CLOCKS: u32 = 1 << libc::CLOCK_MONOTONIC
    | 1 << libc::CLOCK_MONOTONIC_RAW
    | 1 << libc::CLOCK_MONOTONIC_COARSE
    | 1 << libc::CLOCK_BOOTTIME;

std::arch::global_asm!(
    include_str!("vdso.s"),
    tick = const TICK_NANOS,
    wall_clocks = const WALL_CLOCKS,
    lent_clocks = const WALL_CLOCKS | MONOTONIC_CLOCKS,
    clock_gettime = const libc::SYS_clock_gettime,
    gettimeofday = const libc::SYS_gettimeofday,
    time = const libc::SYS_time,
);

// SAFETY: `vdso.s` defines this many constant bytes.
unsafe extern "C" {
    safe static partita_vdso: [u8; PAGE_BYTES as usize];
}

/// The page behind the vDSO. Processes can overwrite it, so the true clock stays in the tracer.
#[repr(C)]
#[derive(Debug)]
struct Page {
    readings_left: AtomicU64,
    /// The monotonic time of the last reading. The others are one tick apart.
    last_reading: AtomicU64,
    wall_offset: AtomicU64,
}

#[derive(Debug)]
pub struct LentClock {
    page: &'static Page,
    lent: u64,
}

impl LentClock {
    /// Creates the file of two pages that processes map: the vDSO, and the readings.
    pub fn create(path: &Path) -> io::Result<Self> {
        let mut file = File::create_new(path)?;
        file.write_all(&partita_vdso)?;
        file.set_len(2 * PAGE_BYTES)?;

        let access = libc::PROT_READ | libc::PROT_WRITE;
        // SAFETY: the kernel chooses a free address.
        let address = checked(unsafe {
            libc::syscall(libc::SYS_mmap, 0, PAGE_BYTES, access, libc::MAP_SHARED, file.as_raw_fd(), PAGE_BYTES)
        })?;
        // SAFETY: the page is never unmapped, and any bytes are valid atomics.
        Ok(Self { page: unsafe { &*ptr::with_exposed_provenance(address as usize) }, lent: 0 })
    }

    /// Offers this many readings after the monotonic time `now`.
    pub fn lend(&mut self, readings: u64, now: u64, wall_offset: i64) {
        self.lent = readings;
        self.page.readings_left.store(readings, Relaxed);
        self.page.last_reading.store(now + readings * TICK_NANOS, Relaxed);
        self.page.wall_offset.store(wall_offset as u64, Relaxed);
    }

    pub fn readings_left(&self) -> u64 {
        self.page.readings_left.load(Relaxed).min(self.lent)
    }

    /// Returns the number of readings that were used since the last call.
    pub fn take_used(&mut self) -> u64 {
        let used = self.lent - self.readings_left();
        self.lent -= used;
        used
    }
}
