//! The table of system calls. A call that is not in it, or among the unwatched ones of the filter, ends the run.

pub mod call;
mod descriptor;
pub mod epoll;
mod files;
pub mod futex;
mod mappings;
pub mod metadata;
mod polling;
mod proc_files;
mod processes;
mod system;
mod time;
pub mod timers;
mod transfers;

use syscalls::Sysno;

use crate::failure::{Result, fail, refuse};
use crate::machine::Machine;
use crate::machine::thread::Interest;
use call::{Call, Outcome, SUCCESS};
pub use descriptor::{Descriptor, DescriptorKind};

/// The time that a sync takes. Without it, no other transaction could overlap with a commit.
const SYNC_NANOS: u64 = 1_000_000;

const YIELD_NANOS: u64 = 10_000;

impl Machine {
    #[rustfmt::skip]
    pub fn dispatch(&mut self, call: &mut Call) -> Result<Outcome> {
        use Sysno::*;
        match call.number {
            clock_gettime | gettimeofday | time | clock_getres => self.read_clock(call),
            nanosleep | clock_nanosleep => self.sleep(call),
            sched_yield => Ok(Outcome::AnswerAfter { result: 0, nanos: YIELD_NANOS }),
            futex => self.futex(call),

            alarm | setitimer | getitimer => self.interval_timer(call),
            timer_create | timer_settime | timer_gettime | timer_getoverrun | timer_delete => self.posix_timer(call),
            timerfd_create | timerfd_settime | timerfd_gettime => self.timer_descriptor(call),

            epoll_wait | epoll_pwait | epoll_pwait2 | poll | ppoll | select | pselect6 | rt_sigtimedwait | semtimedop => {
                self.wait_with_timeout(call)
            }
            signalfd | signalfd4 => self.create_signal_descriptor(),
            pause | rt_sigsuspend => self.wait_for(call, Interest::OnlySignals),
            wait4 | waitid => self.wait_for_child(call),
            flock | semop | msgsnd | msgrcv => self.wait_for(call, Interest::Anything),
            fcntl => match call.int(1) {
                libc::F_SETLK | libc::F_SETLKW | libc::F_OFD_SETLK | libc::F_OFD_SETLKW => self.wait_for(call, Interest::Anything),
                libc::F_SETLEASE | libc::F_NOTIFY => fail(libc::EINVAL),
                _ => Ok(Outcome::Pass),
            },

            read | readv | recvfrom | recvmsg | recvmmsg => self.receive(call),
            write | writev | sendto | sendmsg | sendmmsg => self.send(call),
            sendfile => self.send_file(call),

            socket | socketpair => self.create_socket(call),
            bind | listen | connect | accept | accept4 | shutdown | getsockname | getpeername | setsockopt | getsockopt => {
                self.control_socket(call)
            }

            open | openat | creat => self.open_file(call),
            stat | lstat | fstat | newfstatat => self.read_metadata(call),
            statfs | fstatfs => self.describe_file_system(call),
            pwrite64 | pwritev => self.write_file(call, &self.descriptor(call, call.int(0))?),
            ftruncate | fallocate | fchmod | fchown => self.change_open_file(call, &self.descriptor(call, call.int(0))?),
            truncate | chmod | fchmodat | mkdir | mkdirat | utime | utimes | futimesat | utimensat => self.change_named_file(call),
            unlink | unlinkat | rename | renameat | renameat2 => self.remove_name(call),
            fsync | fdatasync | sync | syncfs => self.sync(call),
            mmap => self.map_file(call),
            mprotect | msync => self.change_mapping(call),

            clone | fork | vfork | execve | execveat | exit | exit_group => self.change_threads(call),
            kill | tkill | tgkill | rt_sigqueueinfo | rt_tgsigqueueinfo | pidfd_send_signal => self.send_signal(call),
            pidfd_open => self.open_process(call),
            rt_sigaction => self.set_fault_handler(call),

            getrandom | sysinfo | getrusage | times | getcpu | sched_getaffinity | getpriority | prctl => self.describe_system(call),

            // These may end the wait of another thread.
            close | close_range | dup2 | dup3 | epoll_ctl | semctl | msgctl | rmdir | link | linkat | symlink | symlinkat => {
                self.activity += 1;
                Ok(Outcome::Pass)
            }

            pipe | pipe2 | eventfd | eventfd2 | epoll_create | epoll_create1 | memfd_create | ioctl
            | inotify_init | inotify_init1 | inotify_add_watch | inotify_rm_watch
            | chdir | fchdir | getdents | chown | lchown | fchownat
            | getxattr | lgetxattr | fgetxattr | listxattr | llistxattr | flistxattr
            | shmget | shmat | shmdt | shmctl | semget | msgget
            | setsid | getsid | setpgid | getpgid | setrlimit | getgroups | setgroups | capget | capset
            | setuid | setgid | setreuid | setregid | setresuid | setresgid | setfsuid | setfsgid
            | sched_get_priority_max | sched_get_priority_min | sched_getparam | sched_getscheduler => Ok(Outcome::Pass),

            // These are hints, whose effects the simulation does not have.
            sched_setaffinity | sched_setscheduler | sched_setparam | setpriority | ioprio_set | ioprio_get
            | mlock | mlock2 | munlock | mlockall | munlockall | readahead | sync_file_range => Ok(SUCCESS),

            // Programs do without these, as on an older kernel or in a container.
            rseq | clone3 | statx | openat2 | fchmodat2 | copy_file_range | preadv2 | pwritev2 | futex_waitv | seccomp | bpf
            | io_uring_setup | io_setup | perf_event_open | userfaultfd | mincore | cachestat | name_to_handle_at
            | get_mempolicy | set_mempolicy | mbind | move_pages | pkey_alloc | sched_getattr | sched_setattr
            | landlock_create_ruleset | keyctl | add_key | request_key | map_shadow_stack | mseal => fail(libc::ENOSYS),
            splice | tee | vmsplice => fail(libc::EINVAL),
            setxattr | lsetxattr | fsetxattr | removexattr | lremovexattr | fremovexattr => fail(libc::EOPNOTSUPP),
            ptrace | unshare | setns | mount | umount2 | chroot | sethostname | settimeofday | clock_settime | adjtimex
            | clock_adjtime | syslog | process_vm_readv | process_vm_writev => fail(libc::EPERM),

            other => refuse(format!("made the system call `{other}`, which Partita does not simulate")),
        }
    }
}
