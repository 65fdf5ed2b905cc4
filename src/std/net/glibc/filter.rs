//! The seccomp filter of a thread that runs programs. It keeps their code from the real network and from changing files, also if that
//! code bypasses glibc. It guards against accidents, and is no sandbox.
//!
//! Linux raises SIGSYS for a denied call. The handler notes the reason for the verdict, and lets the call fail.

use std::cell::Cell;
use std::ffi::{c_int, c_long, c_void};
use std::io;
use std::mem::offset_of;

use libc::{BPF_ABS, BPF_JEQ, BPF_JGE, BPF_JMP, BPF_LD, BPF_RET, BPF_W, seccomp_data, sock_filter};

use super::CallStack;
use crate::net::refusal::{Refusal, RefusedCall};
use crate::net::sockets::FIRST_DESCRIPTOR;

/// The reasons for a trap, which the handler gets as `si_errno`.
const SOCKET: u32 = 1;
const FILE: u32 = 2;
const SLEEP: u32 = 3;

const WRITES: u32 = (libc::O_ACCMODE | libc::O_CREAT | libc::O_TRUNC) as u32;

/// The system calls to deny, with a reason.
struct Rule {
    calls: &'static [c_long],
    /// The number of an argument, a comparison, and the value to compare it with.
    condition: (usize, u32, u32),
    reason: u32,
}

const ALWAYS: (usize, u32, u32) = (0, BPF_JGE, 0);

#[rustfmt::skip]
const RULES: &[Rule] = {
    use libc::*;
    &[
        Rule { reason: SOCKET, condition: ALWAYS, calls: &[
            SYS_socket, SYS_connect, SYS_bind, SYS_listen, SYS_accept, SYS_accept4, SYS_sendto, SYS_sendmsg, SYS_sendmmsg,
            SYS_recvfrom, SYS_recvmsg, SYS_recvmmsg, SYS_splice, SYS_io_uring_setup,
        ] },
        Rule { reason: SOCKET, condition: (0, BPF_JGE, FIRST_DESCRIPTOR as u32), calls: &[
            SYS_read, SYS_write, SYS_readv, SYS_writev, SYS_close, SYS_dup, SYS_dup3, SYS_fcntl, SYS_ioctl, SYS_shutdown,
            SYS_getsockopt, SYS_setsockopt, SYS_getsockname, SYS_getpeername,
            #[cfg(target_arch = "x86_64")]
            SYS_sendfile,
        ] },
        Rule { reason: SLEEP, condition: ALWAYS, calls: &[SYS_nanosleep, SYS_clock_nanosleep] },
        Rule { reason: FILE, condition: (2, BPF_JSET, WRITES), calls: &[SYS_openat] },
        Rule { reason: FILE, condition: ALWAYS, calls: &[
            SYS_openat2, SYS_mkdirat, SYS_mknodat, SYS_unlinkat, SYS_renameat, SYS_renameat2, SYS_linkat, SYS_symlinkat,
            SYS_truncate, SYS_ftruncate, SYS_fchmod, SYS_fchmodat, SYS_fchown, SYS_fchownat, SYS_utimensat, SYS_chdir,
            SYS_setxattr, SYS_lsetxattr, SYS_fsetxattr, SYS_removexattr, SYS_lremovexattr, SYS_fremovexattr,
        ] },
        #[cfg(target_arch = "x86_64")]
        Rule { reason: FILE, condition: (1, BPF_JSET, WRITES), calls: &[SYS_open] },
        #[cfg(target_arch = "x86_64")]
        Rule { reason: FILE, condition: ALWAYS, calls: &[
            SYS_creat, SYS_mkdir, SYS_rmdir, SYS_mknod, SYS_unlink, SYS_rename, SYS_link, SYS_symlink, SYS_chmod, SYS_chown,
            SYS_lchown, SYS_utime, SYS_utimes,
        ] },
    ]
};

thread_local! {
    static IS_FILTERED: Cell<bool> = const { Cell::new(false) };
    /// The reason for the first trap that has not been reported yet, or 0.
    static TRAPPED: Cell<u32> = const { Cell::new(0) };
    static TRAPPED_AT: Cell<Option<CallStack>> = const { Cell::new(None) };
}

fn instructions() -> Vec<sock_filter> {
    let step =
        |code: u32, k: u32, [jt, jf]: [usize; 2]| sock_filter { code: code as u16, jt: jt as u8, jf: jf as u8, k };
    let load = |offset: usize| step(BPF_LD | BPF_W | BPF_ABS, offset as u32, [0, 0]);

    let mut program = Vec::new();
    for &Rule { calls, condition: (argument, comparison, value), reason } in RULES {
        let trap = [
            load(offset_of!(seccomp_data, args) + argument * size_of::<u64>()),
            step(BPF_JMP | comparison, value, [0, 1]),
            step(BPF_RET, libc::SECCOMP_RET_TRAP | reason, [0, 0]),
        ];

        // A match jumps over the other calls, and the last mismatch over the trap.
        program.push(load(offset_of!(seccomp_data, nr)));
        for (others, &call) in calls.iter().enumerate().rev() {
            program.push(step(BPF_JMP | BPF_JEQ, call as u32, [others, if others == 0 { trap.len() } else { 0 }]));
        }
        program.extend(trap);
    }

    program.push(step(BPF_RET, libc::SECCOMP_RET_ALLOW, [0, 0]));
    program
}

/// # Safety
/// The arguments are those that Linux gives to a handler with `SA_SIGINFO`.
unsafe extern "C" fn note_trap(_: c_int, info: &libc::siginfo_t, context: *mut libc::ucontext_t) {
    if TRAPPED.get() == 0 {
        TRAPPED.set(info.si_errno as u32);
        TRAPPED_AT.set(Some(CallStack::capture()));
    }

    // SAFETY: The context has the registers with which the thread resumes, and nothing else uses it meanwhile.
    let machine = unsafe { &mut (*context).uc_mcontext };
    #[cfg(target_arch = "x86_64")]
    let result = &mut machine.gregs[libc::REG_RAX as usize];
    #[cfg(target_arch = "aarch64")]
    let result = &mut machine.regs[0];
    *result = -libc::EACCES as _;
}

/// Installs the filter on the thread of this run, and so on its blocking threads. It ends with them.
pub(crate) fn filter_this_thread() -> io::Result<()> {
    if !crate::run_thread::is_in_run() {
        return Err(io::Error::other("this is not the thread of a scenario's run"));
    }
    if IS_FILTERED.get() {
        return Ok(());
    }
    let check = |result: c_int| if result == 0 { Ok(()) } else { Err(io::Error::last_os_error()) };

    // SAFETY: The structure has only integers and an optional function, for which zeros are valid.
    let empty: libc::sigaction = unsafe { std::mem::zeroed() };
    let action =
        libc::sigaction { sa_sigaction: note_trap as *const c_void as usize, sa_flags: libc::SA_SIGINFO, ..empty };
    // SAFETY: The handler has the signature for these flags, and neither allocates nor locks.
    check(unsafe { libc::sigaction(libc::SIGSYS, &action, std::ptr::null_mut()) })?;

    let mut instructions = instructions();
    let program = libc::sock_fprog { len: instructions.len() as u16, filter: instructions.as_mut_ptr() };
    // SAFETY: This operation takes only integers.
    check(unsafe { libc::prctl(libc::PR_SET_NO_NEW_PRIVS, 1_usize, 0_usize, 0_usize, 0_usize) })?;
    // SAFETY: The program points to as many instructions as it says, and Linux copies them.
    check(unsafe { libc::prctl(libc::PR_SET_SECCOMP, libc::SECCOMP_MODE_FILTER as usize, &raw const program) })?;

    IS_FILTERED.set(true);
    Ok(())
}

pub(in crate::net) fn take_trapped_call() -> Option<RefusedCall> {
    let refusal = match TRAPPED.take() {
        SOCKET => Refusal::RawSocketCall,
        FILE => Refusal::FileChange,
        SLEEP => Refusal::Sleep,
        _ => return None,
    };
    Some(RefusedCall { refusal, stack: TRAPPED_AT.take().map(Box::new) })
}
