//! Safe wrappers for the interfaces of the kernel that `nix` lacks, or offers only without real-time signals.
//!
//! The tracer has one thread, and several of these functions rely on that.

pub mod abi;
pub mod lent_clock;
pub mod takeover;
pub mod tracee;
pub mod traps;

use std::ffi::CStr;
use std::net::Ipv4Addr;
use std::os::fd::{AsRawFd, BorrowedFd, FromRawFd, OwnedFd};
use std::{io, ptr};

use libc::{c_int, c_long};
use nix::sys::signal::{SaFlags, SigAction, SigHandler, SigSet, Signal, sigaction};

use abi::{SignalAction, SignalInformation};

pub type Pid = i32;

/// The argument of [`wait_for`] that accepts every thread.
pub const ANY_THREAD: Pid = -1;

pub const PAGE_BYTES: u64 = 4_096;

/// The real time between two looks of the watchdog.
pub const WATCHDOG_PERIOD_MICROS: i64 = 50_000;

fn checked(result: c_long) -> io::Result<c_long> {
    if result < 0 { Err(io::Error::last_os_error()) } else { Ok(result) }
}

fn new_descriptor(result: c_long) -> io::Result<OwnedFd> {
    let number = checked(result)? as c_int;
    // SAFETY: the kernel has just created this descriptor, so nothing else owns it.
    Ok(unsafe { OwnedFd::from_raw_fd(number) })
}

/// Returns a path that leads to the file behind one of the tracer's descriptors.
pub fn path_of(descriptor: &impl AsRawFd) -> String {
    format!("/proc/self/fd/{}", descriptor.as_raw_fd())
}

pub fn exit(code: i32) -> ! {
    // SAFETY: it has no preconditions.
    unsafe { libc::_exit(code) }
}

/// Returns the pid of the child in the parent, and `None` in the child.
pub fn fork() -> io::Result<Option<Pid>> {
    // The child has to reach `exec` without a signal.
    traps::lift();

    // SAFETY: the tracer has one thread, so the child inherits no held lock.
    let pid = checked(unsafe { libc::fork() }.into())? as Pid;
    Ok((pid != 0).then_some(pid))
}

/// Waits for a thread to stop or end, and returns it with its status. The watchdog interrupts the wait.
pub fn wait_for(thread: Pid, flags: c_int) -> io::Result<Option<(Pid, c_int)>> {
    let mut status = 0;
    // SAFETY: the pointer is valid for the call.
    let pid = checked(unsafe { libc::waitpid(thread, &raw mut status, libc::__WALL | flags) }.into())? as Pid;
    Ok((pid != 0).then_some((pid, status)))
}

/// Makes a signal interrupt the tracer's waits at regular intervals, and keeps a closed socket from killing it.
pub fn start_watchdog() -> io::Result<()> {
    extern "C" fn interrupt(_: c_int) {}

    for (signal, handler) in
        [(Signal::SIGALRM, SigHandler::Handler(interrupt)), (Signal::SIGPIPE, SigHandler::SigIgn)]
    {
        // SAFETY: the handler does nothing.
        unsafe { sigaction(signal, &SigAction::new(handler, SaFlags::empty(), SigSet::empty())) }?;
    }
    SigSet::empty().thread_set_mask()?;
    set_watchdog(WATCHDOG_PERIOD_MICROS)
}

/// Sets the real time until the next look of the watchdog.
pub fn set_watchdog(micros: i64) -> io::Result<()> {
    let [it_value, it_interval] =
        [micros, WATCHDOG_PERIOD_MICROS].map(|tv_usec| libc::timeval { tv_sec: 0, tv_usec });
    let timer = libc::itimerval { it_interval, it_value };
    // SAFETY: the pointers are valid or null.
    checked(unsafe { libc::syscall(libc::SYS_setitimer, libc::ITIMER_REAL, &raw const timer, ptr::null::<u8>()) })?;
    Ok(())
}

/// Gives all signals their default action, because `exec` keeps the ignored ones.
pub fn reset_signals() {
    let default_action = SignalAction::default();
    for signal in 1..=64 {
        // SAFETY: the pointers are valid or null.
        unsafe { libc::syscall(libc::SYS_rt_sigaction, signal, &raw const default_action, ptr::null::<u8>(), 8) };
    }
}

pub fn send_signal(process: Pid, signal: c_int) -> io::Result<()> {
    // SAFETY: it takes no pointer.
    checked(unsafe { libc::kill(process, signal) }.into()).map(drop)
}

pub fn send_signal_to_thread(process: Pid, thread: Pid, signal: c_int) -> io::Result<()> {
    // SAFETY: it takes no pointer.
    checked(unsafe { libc::syscall(libc::SYS_tgkill, process, thread, signal) }).map(drop)
}

/// Sends the signal of a POSIX timer to a process, or to one of its threads.
pub fn send_timer_signal(process: Pid, thread: Option<Pid>, signal: c_int, timer: i32, value: u64) -> io::Result<()> {
    let information =
        SignalInformation { signal, code: libc::SI_TIMER, timer, value, ..SignalInformation::default() };
    let information = &raw const information;

    let result = match thread {
        // SAFETY: the pointer is to a whole `siginfo_t`.
        Some(thread) => unsafe { libc::syscall(libc::SYS_rt_tgsigqueueinfo, process, thread, signal, information) },
        // SAFETY: as above.
        None => unsafe { libc::syscall(libc::SYS_rt_sigqueueinfo, process, signal, information) },
    };
    checked(result).map(drop)
}

pub fn open_process(process: Pid) -> io::Result<OwnedFd> {
    // SAFETY: it takes no pointer.
    new_descriptor(unsafe { libc::syscall(libc::SYS_pidfd_open, process, 0) })
}

/// Returns a duplicate of a descriptor of another process.
pub fn copy_descriptor(process: BorrowedFd<'_>, number: c_int) -> io::Result<OwnedFd> {
    // SAFETY: it takes no pointer.
    new_descriptor(unsafe { libc::syscall(libc::SYS_pidfd_getfd, process.as_raw_fd(), number, 0) })
}

/// Takes up to `most` events from an epoll instance, without waiting. Returns their number and their bytes.
pub fn ready_events(instance: BorrowedFd<'_>, most: c_int) -> io::Result<(i64, Vec<u8>)> {
    const EVENT_BYTES: usize = size_of::<libc::epoll_event>();
    const MOST_EVENTS: c_int = 128;

    let mut bytes = [0_u8; MOST_EVENTS as usize * EVENT_BYTES];
    let most = most.min(MOST_EVENTS);
    // SAFETY: the array has room for that many events, and the kernel needs no alignment.
    let count =
        checked(unsafe { libc::syscall(libc::SYS_epoll_wait, instance.as_raw_fd(), bytes.as_mut_ptr(), most, 0) })?;
    Ok((count, bytes[..count as usize * EVENT_BYTES].to_vec()))
}

/// Marks all descriptors except the standard ones to be closed at `exec`.
pub fn close_others_at_exec() -> io::Result<()> {
    // SAFETY: it closes nothing yet.
    checked(unsafe { libc::syscall(libc::SYS_close_range, 3, u32::MAX, libc::CLOSE_RANGE_CLOEXEC) }).map(drop)
}

/// Returns the processor time of a process in nanoseconds.
pub fn processor_time(process: Pid) -> u64 {
    const SCHEDULER_CLOCK: c_int = 2;
    let mut time = libc::timespec { tv_sec: 0, tv_nsec: 0 };
    // SAFETY: the pointer is valid. The call bypasses glibc, whose clocks `partita-std` may have replaced.
    unsafe { libc::syscall(libc::SYS_clock_gettime, !process << 3 | SCHEDULER_CLOCK, &raw mut time) };
    time.tv_sec as u64 * 1_000_000_000 + time.tv_nsec as u64
}

/// Makes a mount read-only with all mounts below it, and takes the meaning from its devices and setuid bits.
pub fn seal_mounts(path: &CStr) -> io::Result<()> {
    let attributes = [libc::MOUNT_ATTR_RDONLY | libc::MOUNT_ATTR_NOSUID | libc::MOUNT_ATTR_NODEV, 0, 0, 0];
    set_mount_attributes(path, libc::AT_RECURSIVE, attributes)
}

/// Makes one mount read-only.
pub fn protect_mount(path: &CStr) -> io::Result<()> {
    set_mount_attributes(path, 0, [libc::MOUNT_ATTR_RDONLY, 0, 0, 0])
}

fn set_mount_attributes(path: &CStr, flags: c_int, attributes: [u64; 4]) -> io::Result<()> {
    let size = size_of_val(&attributes);
    // SAFETY: the array has the layout of `mount_attr`.
    let result = unsafe {
        libc::syscall(libc::SYS_mount_setattr, libc::AT_FDCWD, path.as_ptr(), flags, attributes.as_ptr(), size)
    };
    checked(result).map(drop)
}

/// Starts the loopback interface of the network namespace of a socket, with the machine's address as a second one. The kernel then
/// takes the whole class A network of that address as local, so that UDP sockets can connect to other machines.
pub fn start_loopback(socket: BorrowedFd<'_>, address: Ipv4Addr) -> io::Result<()> {
    configure_interface(socket, b"lo", libc::SIOCSIFFLAGS, &[libc::IFF_UP as u8])?;
    let socket_address = [[libc::AF_INET as u8, 0, 0, 0], address.octets()];
    configure_interface(socket, b"lo:1", libc::SIOCSIFADDR, socket_address.as_flattened())
}

fn configure_interface(socket: BorrowedFd<'_>, name: &[u8], command: u64, value: &[u8]) -> io::Result<()> {
    let mut request = [0_u8; size_of::<libc::ifreq>()];
    request[..name.len()].copy_from_slice(name);
    request[libc::IFNAMSIZ..][..value.len()].copy_from_slice(value);
    // SAFETY: the array has the layout of `ifreq`, with a name and a value that contains no pointer.
    checked(unsafe { libc::syscall(libc::SYS_ioctl, socket.as_raw_fd(), command, request.as_ptr()) }).map(drop)
}

pub fn fix_addresses() -> io::Result<()> {
    // SAFETY: it takes no pointer.
    checked(unsafe { libc::personality(libc::ADDR_NO_RANDOMIZE as libc::c_ulong) }.into()).map(drop)
}

pub fn install_filter(instructions: &[libc::sock_filter]) -> io::Result<()> {
    nix::sys::prctl::set_no_new_privs()?;
    let program = libc::sock_fprog { len: instructions.len() as u16, filter: instructions.as_ptr().cast_mut() };

    // Without this flag, older kernels slow the process down with defences against speculative execution.
    let flags = libc::SECCOMP_FILTER_FLAG_SPEC_ALLOW;
    // SAFETY: the program points to its instructions, which the kernel only reads.
    checked(unsafe { libc::syscall(libc::SYS_seccomp, libc::SECCOMP_SET_MODE_FILTER, flags, &raw const program) })
        .map(drop)
}

/// Copies bytes between two descriptors, from `offset` if there is one.
pub fn send_file(to: BorrowedFd<'_>, from: BorrowedFd<'_>, offset: Option<&mut i64>, count: u64) -> io::Result<i64> {
    // The watchdog's signal would shorten the copy at a real time.
    let watchdog = SigSet::from(Signal::SIGALRM);
    watchdog.thread_block()?;

    let offset = offset.map_or(ptr::null_mut(), ptr::from_mut);
    // SAFETY: the pointer is valid or null.
    let result =
        checked(unsafe { libc::syscall(libc::SYS_sendfile, to.as_raw_fd(), from.as_raw_fd(), offset, count) });
    watchdog.thread_unblock()?;
    result
}

/// Executes `cpuid`, and returns eax, ebx, ecx and edx.
pub fn cpuid(leaf: u32, subleaf: u32) -> [u32; 4] {
    let result = std::arch::x86_64::__cpuid_count(leaf, subleaf);
    [result.eax, result.ebx, result.ecx, result.edx]
}

/// Ends the tracer if Partita has closed its pipe or died.
pub fn exit_if_abandoned() {
    let mut commands = libc::pollfd { fd: libc::STDIN_FILENO, events: 0, revents: 0 };
    // SAFETY: the pointer is to one `pollfd`.
    if unsafe { libc::poll(&raw mut commands, 1, 0) } > 0 {
        exit(0);
    }
}
