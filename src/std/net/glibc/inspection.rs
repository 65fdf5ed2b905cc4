//! The call stacks of threads, their processor time and their waits, and the place of the statics.

use std::cell::Cell;
use std::ffi::{c_int, c_long, c_void};
use std::fs;
use std::ops::Range;
use std::panic::Location;
use std::path::Path;
use std::sync::{Mutex, PoisonError};
use std::time::Duration;

const DEEPEST_STACK: usize = 128;

/// The time that a thread gets to answer a signal.
const ANSWER_TIME: Duration = Duration::from_millis(10);

const THREADS: &str = "/proc/self/task";

thread_local! {
    static POLLED_TASK: Cell<Option<&'static Location<'static>>> = const { Cell::new(None) };
}

/// Notes where the task that this thread polls from now on was spawned. An optimised build has no symbol for the body of a task.
pub fn note_polled_task(spawned_at: Option<&'static Location<'static>>) {
    POLLED_TASK.set(spawned_at);
}

/// The return addresses of a thread, the innermost first.
#[derive(Clone, Copy, Debug)]
pub(in crate::net) struct CallStack {
    addresses: [usize; DEEPEST_STACK],
    depth: usize,
    /// The place where a user's code has spawned the task that was running.
    pub(in crate::net) task: Option<&'static Location<'static>>,
}

impl CallStack {
    /// It allocates nothing, so the handler of a signal may call it.
    pub(in crate::net) fn capture() -> Self {
        let mut stack = Self { addresses: [0; DEEPEST_STACK], depth: 0, task: POLLED_TASK.get() };
        let add = |frame: &backtrace::Frame| {
            stack.addresses[stack.depth] = frame.ip().addr();
            stack.depth += 1;
            stack.depth < DEEPEST_STACK
        };
        // SAFETY: The unwinder of Linux may be used by several threads at once.
        unsafe { backtrace::trace_unsynchronized(add) };
        stack
    }

    pub(in crate::net) fn addresses(&self) -> &[usize] {
        &self.addresses[..self.depth]
    }
}

/// A thread of this process, by the number that Linux has for it. Calls fail once the thread has ended.
#[derive(Clone, Copy, Debug)]
pub(in crate::net) struct Thread {
    id: libc::pid_t,
    clock: libc::clockid_t,
}

impl Thread {
    pub(in crate::net) fn current() -> Self {
        thread_local! {
            static CURRENT: Thread = Thread::ask_linux();
        }
        CURRENT.with(|&thread| thread)
    }

    fn ask_linux() -> Self {
        let mut clock = libc::CLOCK_THREAD_CPUTIME_ID;
        // SAFETY: The function has no preconditions.
        let handle = unsafe { libc::pthread_self() };
        // SAFETY: The thread is alive, and the pointer is to a writable id.
        unsafe { libc::pthread_getcpuclockid(handle, &raw mut clock) };
        // SAFETY: This system call has no arguments.
        Self { id: unsafe { libc::syscall(libc::SYS_gettid) } as libc::pid_t, clock }
    }

    pub(in crate::net) fn processor_time(&self) -> Option<Duration> {
        let mut time = libc::timespec { tv_sec: 0, tv_nsec: 0 };
        // SAFETY: The pointer is to a writable `timespec`.
        let result = unsafe { libc::clock_gettime(self.clock, &raw mut time) };
        (result == 0).then(|| Duration::new(time.tv_sec as u64, time.tv_nsec as u32))
    }

    /// Whether the thread waits for a lock, and no thread of the process is on its way to release it. A thread that writes may hold
    /// the lock of the standard error until a pager reads on. Without `/proc`, the answer is no.
    pub(in crate::net) fn waits_in_idle_process(&self) -> bool {
        // The watchdogs of parallel runs wake up together, and would each see the others running.
        static LOOKING: Mutex<()> = Mutex::new(());
        let _looking = LOOKING.lock();

        let Ok(threads) = fs::read_dir(THREADS) else { return false };
        let mut calls = threads.flatten().map(|thread| blocking_call(&thread.path()));
        let is_idle = calls.all(|call| call.is_some_and(|it| it != libc::SYS_write && it != libc::SYS_writev));

        is_idle && blocking_call(&Path::new(THREADS).join(self.id.to_string())) == Some(libc::SYS_futex)
    }

    /// Interrupts the thread to see where it is. This takes over SIGURG, so it is only for a process that is about to end.
    pub(in crate::net) fn sample_call_stack(&self) -> Option<CallStack> {
        static SAMPLE: Mutex<Option<CallStack>> = Mutex::new(None);

        extern "C" fn take_sample(_: c_int) {
            if let Ok(mut sample) = SAMPLE.try_lock() {
                *sample = Some(CallStack::capture());
            }
        }

        // SAFETY: The handler neither allocates nor waits for a lock.
        unsafe { libc::signal(libc::SIGURG, take_sample as *const c_void as usize) };
        // SAFETY: This system call takes only integers.
        unsafe { libc::syscall(libc::SYS_tgkill, std::process::id(), self.id, libc::SIGURG) };
        std::thread::sleep(ANSWER_TIME);
        SAMPLE.lock().unwrap_or_else(PoisonError::into_inner).take()
    }
}

/// Returns the number of the system call in which a thread waits; `None` if the thread is running.
fn blocking_call(folder_of_thread: &Path) -> Option<c_long> {
    let state = fs::read_to_string(folder_of_thread.join("syscall")).ok()?;
    state.split_whitespace().next()?.parse().ok()
}

/// Returns the addresses of the writable statics of the executable.
pub(in crate::net) fn addresses_of_statics() -> Range<usize> {
    // SAFETY: glibc and the linker define these symbols, and only their addresses are used.
    unsafe extern "C" {
        static __data_start: u8;
        static _end: u8;
    }
    (&raw const __data_start).addr()..(&raw const _end).addr()
}
