//! The seccomp filter, which decides at which system calls a thread stops.

use libc::{BPF_ABS, BPF_JEQ, BPF_JMP, BPF_JSET, BPF_K, BPF_LD, BPF_RET, BPF_W, sock_filter};
use syscalls::Sysno;

/// The calls that reveal nothing of the real world, never block, wake nobody, and see no change that another thread makes. They run
/// without a stop. A call with which a loop could poll has to stop, because only stops end a turn.
#[rustfmt::skip]
const UNWATCHED: [Sysno; 26] = {
    use Sysno::*;
    [
        munmap, brk, madvise, mremap, membarrier, rt_sigprocmask, rt_sigreturn, sigaltstack,
        getpid, gettid, getuid, geteuid, getgid, getegid, getresuid, getresgid, getpgrp, uname, umask, dup, fadvise64,
        arch_prctl, set_robust_list, set_tid_address, prlimit64, getrlimit,
    ]
};

/// The calls that stop only if one of their arguments passes a test: by the index of that argument, the jump that tests it, and its operand.
const WATCHED_IF: [(Sysno, u32, u32, i32); 3] = [
    // The tracer uses this signal to emulate instructions.
    (Sysno::rt_sigaction, 0, BPF_JEQ, libc::SIGSEGV),
    // These may let a process change a file without a system call.
    (Sysno::mmap, 3, BPF_JSET, libc::MAP_SHARED),
    (Sysno::mprotect, 2, BPF_JSET, libc::PROT_WRITE),
];

const X86_64: u32 = 0xc000_003e;

/// The offsets of fields in `seccomp_data`.
const NUMBER: u32 = 0;
const ARCHITECTURE: u32 = 4;
const FIRST_ARGUMENT: u32 = 16;

const fn load(offset: u32) -> sock_filter {
    sock_filter { code: (BPF_LD | BPF_W | BPF_ABS) as u16, jt: 0, jf: 0, k: offset }
}

const fn skip(test: u32, operand: u32, if_true: u8, otherwise: u8) -> sock_filter {
    sock_filter { code: (BPF_JMP | test | BPF_K) as u16, jt: if_true, jf: otherwise, k: operand }
}

const fn finish(action: u32) -> sock_filter {
    sock_filter { code: (BPF_RET | BPF_K) as u16, jt: 0, jf: 0, k: action }
}

pub fn instructions() -> Vec<sock_filter> {
    let stop = finish(libc::SECCOMP_RET_TRACE);
    let allow = finish(libc::SECCOMP_RET_ALLOW);

    let mut program = vec![
        load(ARCHITECTURE),
        skip(BPF_JEQ, X86_64, 1, 0),
        // The calls of i386 fail, as on a kernel without them.
        finish(libc::SECCOMP_RET_ERRNO | libc::ENOSYS as u32),
        load(NUMBER),
    ];
    for call in UNWATCHED {
        program.extend([skip(BPF_JEQ, call.id() as u32, 0, 1), allow]);
    }
    for (call, argument, test, operand) in WATCHED_IF {
        program.push(skip(BPF_JEQ, call.id() as u32, 0, 4));
        program.extend([load(FIRST_ARGUMENT + 8 * argument), skip(test, operand as u32, 0, 1), stop, allow]);
    }
    program.push(stop);
    program
}
