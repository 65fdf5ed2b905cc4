//! Gives the tracer the traps of `rdtsc` and `cpuid` that its threads have.
//!
//! The kernel writes a control register at each switch between a task with such a trap and one without. In a virtual machine, that
//! costs several times as much as all the rest of a stop. The tracer itself seldom needs those instructions, and then lifts the traps.

use std::io;
use std::sync::atomic::{AtomicBool, Ordering};

use libc::c_int;
use nix::sys::signal::{SaFlags, SigAction, SigHandler, SigSet, Signal, sigaction};

pub const ARCH_SET_CPUID: u64 = 0x1012;

static HAS_HANDLER: AtomicBool = AtomicBool::new(false);
static ARE_SET: AtomicBool = AtomicBool::new(false);

/// Lets the tracer survive its traps. Before this call, [`set`] does nothing.
pub fn install_handler() -> io::Result<()> {
    /// The instruction is tried again afterwards. If it has faulted for another reason, it then ends the tracer.
    extern "C" fn on_fault(_: c_int) {
        if ARE_SET.load(Ordering::Relaxed) {
            lift();
        } else {
            // SAFETY: `signal` may be called in a handler.
            unsafe { libc::signal(libc::SIGSEGV, libc::SIG_DFL) };
        }
    }

    let action = SigAction::new(SigHandler::Handler(on_fault), SaFlags::empty(), SigSet::empty());
    // SAFETY: the handler only makes system calls and uses an atomic flag.
    unsafe { sigaction(Signal::SIGSEGV, &action) }?;
    HAS_HANDLER.store(true, Ordering::Relaxed);
    Ok(())
}

pub fn set() {
    if HAS_HANDLER.load(Ordering::Relaxed) && !ARE_SET.swap(true, Ordering::Relaxed) {
        configure(libc::PR_TSC_SIGSEGV, false);
    }
}

pub fn lift() {
    if ARE_SET.swap(false, Ordering::Relaxed) {
        configure(libc::PR_TSC_ENABLE, true);
    }
}

/// A processor that cannot trap `cpuid` refuses that for the threads too.
fn configure(counter_mode: c_int, allows_cpuid: bool) {
    // SAFETY: it takes no pointer.
    unsafe { libc::syscall(libc::SYS_prctl, libc::PR_SET_TSC, counter_mode, 0, 0, 0) };
    // SAFETY: as above.
    unsafe { libc::syscall(libc::SYS_arch_prctl, ARCH_SET_CPUID, u64::from(allows_cpuid)) };
}
