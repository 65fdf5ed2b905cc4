//! The functions of glibc for clocks and entropy, which answer from the run or else forward. All other unsafe code is in `glibc/` and `net/glibc/`.
//!
//! The linker prefers a program's own definition to that of a shared library. Allocators and locks call these functions, so they neither
//! allocate nor lock.

mod environment;
mod futures_select;

use std::ffi::{CStr, c_int, c_long, c_uint, c_void};
use std::ops::Range;
use std::os::unix::fs::FileExt;
use std::sync::atomic::{AtomicPtr, Ordering};

use libc::{clockid_t, timespec};
use partita_host::Ambient;

use crate::run_thread::{entropy, is_in_run};
pub(crate) use futures_select::seed_futures_select;

pub(crate) const HAS_HOOKS: bool = true;

const NANOS_PER_SECOND: u64 = 1_000_000_000;

/// `getentropy` refuses to return more bytes than this.
const MOST_ENTROPY: usize = 256;

/// A deadline that has passed on every clock.
static EXPIRED: timespec = timespec { tv_sec: 0, tv_nsec: 0 };

type Getentropy = unsafe extern "C" fn(*mut c_void, usize) -> c_int;
type ClockGettime = unsafe extern "C" fn(clockid_t, *mut timespec) -> c_int;
type Syscall = unsafe extern "C" fn(c_long, ...) -> c_long;

/// Returns the address of glibc's own function, which is never null. Threads that race store the same value.
pub(crate) fn original(cache: &AtomicPtr<c_void>, name: &CStr) -> *mut c_void {
    let mut address = cache.load(Ordering::Relaxed);
    if address.is_null() {
        // SAFETY: The name ends with a zero, and `RTLD_NEXT` is a valid handle.
        address = unsafe { libc::dlsym(libc::RTLD_NEXT, name.as_ptr()) };
        if address.is_null() {
            std::process::abort();
        }
        cache.store(address, Ordering::Relaxed);
    }
    address
}

/// Returns a copy of some memory of this process. The kernel makes it, so those bytes may be uninitialised, or change meanwhile.
pub(crate) fn copy_of_memory(addresses: &Range<usize>) -> Option<Vec<u8>> {
    let mut bytes = vec![0; addresses.len()];
    std::fs::File::open("/proc/self/mem").ok()?.read_exact_at(&mut bytes, addresses.start as u64).ok()?;
    Some(bytes)
}

fn original_clock_gettime() -> ClockGettime {
    static CACHE: AtomicPtr<c_void> = AtomicPtr::new(std::ptr::null_mut());
    // SAFETY: The address is that of glibc's function, which has this signature.
    unsafe { std::mem::transmute::<*mut c_void, ClockGettime>(original(&CACHE, c"clock_gettime")) }
}

fn original_getentropy() -> Getentropy {
    static CACHE: AtomicPtr<c_void> = AtomicPtr::new(std::ptr::null_mut());
    // SAFETY: The address is that of glibc's function, which has this signature.
    unsafe { std::mem::transmute::<*mut c_void, Getentropy>(original(&CACHE, c"getentropy")) }
}

pub(crate) fn original_syscall() -> Syscall {
    static CACHE: AtomicPtr<c_void> = AtomicPtr::new(std::ptr::null_mut());
    // SAFETY: The address is that of glibc's function, which has this signature.
    unsafe { std::mem::transmute::<*mut c_void, Syscall>(original(&CACHE, c"syscall")) }
}

// SAFETY: It has the signature and the contract of the function that it replaces.
#[unsafe(no_mangle)]
unsafe extern "C" fn clock_gettime(clock: clockid_t, out: *mut timespec) -> c_int {
    let simulated = match clock {
        _ if out.is_null() => None,
        libc::CLOCK_REALTIME | libc::CLOCK_REALTIME_COARSE => Ambient::wall_nanos(),
        libc::CLOCK_MONOTONIC | libc::CLOCK_MONOTONIC_COARSE | libc::CLOCK_MONOTONIC_RAW | libc::CLOCK_BOOTTIME => {
            Ambient::monotonic_nanos()
        }
        _ => None,
    };
    let Some(nanos) = simulated else {
        // SAFETY: The arguments are the caller's, who has met the same contract.
        return unsafe { original_clock_gettime()(clock, out) };
    };

    let time = timespec { tv_sec: (nanos / NANOS_PER_SECOND) as i64, tv_nsec: (nanos % NANOS_PER_SECOND) as i64 };
    // SAFETY: The caller passes a pointer to a writable `timespec`.
    unsafe { out.write(time) };
    0
}

// SAFETY: It has the signature and the contract of the function that it replaces.
#[unsafe(no_mangle)]
unsafe extern "C" fn getrandom(out: *mut c_void, length: usize, flags: c_uint) -> isize {
    let Some(bytes) = entropy(length).filter(|_| !out.is_null()) else {
        // SAFETY: The system call takes the same arguments as the function.
        return unsafe { original_syscall()(libc::SYS_getrandom, out, length, flags as usize) } as isize;
    };

    for (offset, byte) in bytes.enumerate() {
        // SAFETY: The caller passes `length` writable bytes, and the offset is below that. They may be uninitialised, so no slice is made.
        unsafe { out.cast::<u8>().wrapping_add(offset).write(byte) };
    }
    length as isize
}

// SAFETY: It has the signature and the contract of the function that it replaces.
#[unsafe(no_mangle)]
unsafe extern "C" fn getentropy(out: *mut c_void, length: usize) -> c_int {
    if !is_in_run() || out.is_null() || length > MOST_ENTROPY {
        // SAFETY: The arguments are the caller's, who has met the same contract.
        return unsafe { original_getentropy()(out, length) };
    }

    // SAFETY: The caller passes `length` writable bytes. In a run, the function fills all of them.
    unsafe { getrandom(out, length, 0) };
    0
}

/// Whether a system call waits for a futex until an absolute time, as `park_timeout` and `Condvar::wait_timeout` do.
const fn waits_until_deadline(number: c_long, operation: usize, deadline: usize) -> bool {
    let command = operation as c_int & !(libc::FUTEX_PRIVATE_FLAG | libc::FUTEX_CLOCK_REALTIME);
    number == libc::SYS_futex && command == libc::FUTEX_WAIT_BITSET && deadline != 0
}

/// `getrandom` 0.2, and with it `rand` 0.8, makes the system call through this function. So do the standard library's timed waits.
// SAFETY: The original is variadic, which stable Rust cannot define. On both supported targets, variadic integers are passed like named
// ones, and glibc's own function also reads six of them, however many the caller has passed.
#[unsafe(no_mangle)]
unsafe extern "C" fn syscall(
    number: c_long,
    a: *mut c_void,
    b: usize,
    c: usize,
    d: usize,
    e: usize,
    f: usize,
) -> c_long {
    if number == libc::SYS_getrandom {
        // SAFETY: The function takes the same arguments as the system call.
        return unsafe { getrandom(a, b, c as c_uint) } as c_long;
    }

    #[cfg(feature = "net")]
    if number == libc::SYS_futex && crate::net::watch_futex(a, b as c_int, c, d != 0) {
        return 0;
    }

    // The kernel would compare a simulated deadline with the machine's uptime, and wait for the difference.
    let is_simulated = waits_until_deadline(number, b, d) && is_in_run();
    let d = if is_simulated { (&raw const EXPIRED).expose_provenance() } else { d };

    // SAFETY: The arguments are the caller's or a static deadline, and the kernel ignores those that a system call does not take.
    unsafe { original_syscall()(number, a, b, c, d, e, f) }
}
