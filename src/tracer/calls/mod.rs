//! The table of system calls. A call that is not in it, or among the unwatched ones of the filter, ends the run.

pub mod call;
mod controls;
mod descriptor;
pub mod disk_faults;
pub mod epoll;
mod files;
pub mod futex;
pub mod mappings;
pub mod metadata;
mod names;
mod paths;
mod polling;
mod proc_files;
mod processes;
pub mod scheduling;
mod small_transfers;
mod system;
mod time;
mod timers;
mod transfers;

use syscalls::Sysno;

use crate::failure::{Errno, Result, Unsupported, fail, refuse};
use crate::machine::Machine;
use crate::machine::thread::Interest;
use call::{Call, Outcome, SUCCESS};
pub use descriptor::{Descriptor, DescriptorKind};

/// The time that a sync takes. Without it, no other transaction could overlap with a commit.
const SYNC_NANOS: u64 = 1_000_000;

const YIELD_NANOS: u64 = 10_000;

impl Machine {
    #[rustfmt::skip]
    fn dispatch(&mut self, call: &mut Call) -> Result<Outcome> {
        use Sysno::*;
        match call.number {
            clock_gettime | gettimeofday | time | clock_getres => self.read_clock(call),
            nanosleep | clock_nanosleep => self.sleep(call),
            sched_yield => Ok(Outcome::Yield { result: 0, nanos: YIELD_NANOS }),
            futex => self.futex(call),

            alarm | setitimer | getitimer => self.interval_timer(call),
            timer_create | timer_settime | timer_gettime | timer_getoverrun | timer_delete => self.posix_timer(call),
            timerfd_create => self.create_timer_descriptor(call),
            timerfd_settime | timerfd_gettime => self.control_timer_descriptor(call),

            epoll_wait | epoll_pwait | epoll_pwait2 | poll | ppoll | select | pselect6 | rt_sigtimedwait | semtimedop => {
                self.wait_with_timeout(call)
            }
            signalfd | signalfd4 => self.create_signal_descriptor(),
            pause | rt_sigsuspend => self.wait_for(call, Interest::OnlySignals),
            wait4 | waitid => self.wait_for_child(call),
            semop | msgsnd | msgrcv => self.wait_for(call, Interest::Anything),
            flock => self.lock_file(call),
            fcntl => self.control_descriptor(call),
            ioctl => self.control_device(call),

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
            ftruncate | fallocate => self.resize_open_file(call),
            truncate => self.truncate_named_file(call),
            mkdir | mkdirat | link | linkat | symlink | symlinkat => self.create_name(call),
            unlink | unlinkat | rmdir => self.remove_name(call),
            rename | renameat | renameat2 => self.rename(call),
            chmod | fchmod | fchmodat | chown | lchown | fchown | fchownat => self.change_permissions(call),
            utime | utimes | futimesat | utimensat => self.set_file_times(call),
            fsync | fdatasync | sync | syncfs => self.sync(call),
            mmap => self.map_file(call),
            mprotect => self.unprotect_mapping(call),
            msync => self.sync_mapping(call),

            clone | fork | vfork | execve | execveat | exit | exit_group => self.change_threads(call),
            kill | tkill | tgkill | rt_sigqueueinfo | rt_tgsigqueueinfo | pidfd_send_signal => self.send_signal(call),
            pidfd_open => self.open_process(call),
            rt_sigaction => self.set_fault_handler(call),

            getrandom => self.draw_random_bytes(call),
            sysinfo => self.describe_system(call),
            times => self.report_times(call),
            getrusage => system::report_usage(call),
            prctl => system::control_process(call),
            getcpu => self.report_core(call),
            getpriority | setpriority | ioprio_get | ioprio_set => self.control_priority(call),
            sched_getaffinity | sched_setaffinity | sched_getscheduler | sched_setscheduler | sched_getparam | sched_setparam => {
                self.control_scheduling(call)
            }

            // These may end the wait of another thread.
            close if self.network.may_linger => self.close_and_linger(call),
            close | close_range | dup2 | dup3 | epoll_ctl | semctl | msgctl => {
                self.activity += 1;
                Ok(Outcome::Pass)
            }

            // These stop only because a loop may poll with them.
            lseek | pread64 | preadv | access | faccessat | faccessat2 | readlink | readlinkat | getdents | getdents64
            | getcwd | getppid | rt_sigpending => Ok(Outcome::Pass),

            pipe | pipe2 | eventfd | eventfd2 | epoll_create | epoll_create1 | memfd_create
            | inotify_init | inotify_init1 | inotify_add_watch | inotify_rm_watch | chdir | fchdir
            | getxattr | lgetxattr | fgetxattr | listxattr | llistxattr | flistxattr
            | shmget | shmat | shmdt | shmctl | semget | msgget
            | setsid | getsid | setpgid | getpgid | setrlimit | getgroups | setgroups | capget | capset
            | setuid | setgid | setreuid | setregid | setresuid | setresgid | setfsuid | setfsgid
            | sched_get_priority_max | sched_get_priority_min => Ok(Outcome::Pass),

            // By their man pages, these make nothing durable. The kernel checks their arguments.
            readahead | sync_file_range => Ok(Outcome::Pass),

            // No page of a machine is ever swapped out.
            mlock | mlock2 | munlock | mlockall | munlockall => Ok(SUCCESS),

            // Programs do without these, as on an older kernel or in a container.
            rseq | clone3 | statx | openat2 | fchmodat2 | copy_file_range | preadv2 | pwritev2 | futex_waitv | seccomp | bpf
            | io_uring_setup | io_setup | perf_event_open | userfaultfd | mincore | cachestat | name_to_handle_at
            | get_mempolicy | set_mempolicy | mbind | move_pages | pkey_alloc | sched_getattr | sched_setattr
            | landlock_create_ruleset | keyctl | add_key | request_key | map_shadow_stack | mseal => fail(Errno::ENOSYS),
            splice | tee | vmsplice => fail(Errno::EINVAL),
            setxattr | lsetxattr | fsetxattr | removexattr | lremovexattr | fremovexattr => fail(Errno::EOPNOTSUPP),
            ptrace | unshare | setns | mount | umount2 | chroot | sethostname | settimeofday | clock_settime | adjtimex
            | clock_adjtime | syslog | process_vm_readv | process_vm_writev => fail(Errno::EPERM),

            other => refuse(Unsupported::Call(other)),
        }
    }
}
