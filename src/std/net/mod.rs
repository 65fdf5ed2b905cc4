//! The operating system of a real program: sockets, names, an environment, and one thread for blocking closures.
//!
//! While the code of a program runs, its thread has *entered* its [`Machine`], and the functions in `glibc/` answer from there. On any
//! other thread, and at any other time, they are glibc's own. Only `glibc/` has unsafe code.

#![allow(missing_docs, reason = "hidden from users")]

mod arrivals;
mod blocking;
mod epoll;
mod glibc;
mod refusal;
mod sockets;
mod symbols;
mod used_socket;
mod watchdog;

use std::cell::Cell;
use std::collections::BTreeSet;
use std::ffi::{CStr, CString};
use std::mem::ManuallyDrop;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};

use partita::kernel::{Span, Time};
use partita_host::{Directory, FutileSegment, NodeId, Segment, TcpStack};
use partita_tcp::Errno;
use partita_tcp::stack::Stack;

use arrivals::Arrivals;
pub use blocking::BlockingThread;
pub use glibc::note_polled_task;
pub(crate) use glibc::watch_futex;
pub use partita_tcp::names::{KnownService, RECONNECT_AFTER};
use refusal::{Refusal, RefusedCall};
use sockets::Descriptors;
pub(crate) use symbols::statics_changed_by;
pub use used_socket::{UsedSocket, take_short_read, take_used_socket};
use watchdog::Turns;
pub(crate) use watchdog::Watchdog;

thread_local! {
    /// Allocators call `getenv`, so this has no destructor.
    static ENTERED: Cell<Option<ManuallyDrop<Arc<Machine>>>> = const { Cell::new(None) };
}

/// Calls `act` with the kernel that this thread has entered. Meanwhile it has entered none, so nothing can lock that twice.
fn with_kernel<T>(act: impl FnOnce(&mut Kernel) -> T) -> Option<T> {
    let machine = ENTERED.take()?;
    let result = act(&mut machine.kernel());
    ENTERED.set(Some(machine));
    Some(result)
}

/// Returns the value of a variable, if this thread runs a program that has it.
pub(crate) fn variable_of_program(name: &CStr) -> Option<&'static CStr> {
    with_kernel(|kernel| kernel.process.variable(name.to_bytes()))?
}

/// Notes that this thread lists the environment, and so finds it empty. A program would miss its settings, and run with others than
/// those of the scenario.
pub(crate) fn note_listing_of_variables() {
    with_kernel(|kernel| {
        if kernel.process.has_settings() {
            _ = kernel.refuse::<()>(Refusal::ListedVariables);
        }
    });
}

/// Returns a copy that is never freed, because a library may keep the result of `getenv` in a static.
fn interned(text: &CStr) -> &'static CStr {
    static TEXTS: Mutex<BTreeSet<&CStr>> = Mutex::new(BTreeSet::new());
    let mut texts = TEXTS.lock().unwrap_or_else(PoisonError::into_inner);
    let copy = texts.get(text).copied().unwrap_or_else(|| Box::leak(text.into()));
    texts.insert(copy);
    copy
}

#[derive(Debug)]
struct Kernel {
    stack: Stack,
    arrivals: Arrivals,
    process: Process,
}

#[derive(Debug, Default)]
struct Process {
    is_alive: bool,
    has_runtime: bool,
    may_start_thread: bool,
    descriptors: Descriptors,
    /// Each assignment so far. The first is the name of the host.
    environment: Vec<(Vec<u8>, Option<&'static CStr>)>,
    /// The timeout of the last `epoll_wait`, if it would have slept.
    wanted_sleep: Option<Span>,
    refusal: Option<RefusedCall>,
}

impl Process {
    fn variable(&self, name: &[u8]) -> Option<&'static CStr> {
        self.environment.iter().rfind(|(known, _)| known == name)?.1
    }

    /// Whether it has a variable besides the name of its host.
    fn has_settings(&self) -> bool {
        self.environment.iter().skip(1).any(|(name, _)| self.variable(name).is_some())
    }
}

impl Kernel {
    /// Ends the run as inconclusive, whatever the program does with the error.
    fn refuse<T>(&mut self, refusal: Refusal) -> Result<T, Errno> {
        // The destructors that run after a crash fail as a matter of course.
        let is_alive = self.process.is_alive;
        let capture = || is_alive.then(|| Box::new(glibc::CallStack::capture()));
        self.process.refusal.get_or_insert_with(|| RefusedCall { refusal, stack: capture() });
        Err(libc::EACCES)
    }
}

/// The machine of one replica. It outlives its processes.
#[derive(Debug)]
pub struct Machine {
    name: &'static CStr,
    kernel: Mutex<Kernel>,
    turns: Arc<Turns>,
}

impl Machine {
    pub fn new(me: NodeId, name: &str, seed: u64) -> Self {
        Self {
            name: interned(&CString::new(name).unwrap_or_default()),
            kernel: Mutex::new(Kernel {
                stack: Stack::new(me, seed),
                arrivals: Arrivals::default(),
                process: Process::default(),
            }),
            turns: Turns::of_this_run(),
        }
    }

    fn kernel(&self) -> MutexGuard<'_, Kernel> {
        self.kernel.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Begins a process. The first of `services` is its own.
    pub fn start_process(&self, services: Vec<KnownService>, environment: Vec<(String, String)>) {
        let environment = environment
            .into_iter()
            .map(|(name, value)| (name.into_bytes(), CString::new(value).ok().as_deref().map(interned)))
            .collect();
        let refusal = glibc::filter_this_thread()
            .err()
            .map(|error| RefusedCall { refusal: Refusal::NoFilter(error), stack: None });

        let mut kernel = self.kernel();
        kernel.stack.names.services = services;
        kernel.process = Process { is_alive: true, environment, refusal, ..Process::default() };
    }

    /// Lets this thread run the code of the process. The first stay is for building its runtime.
    pub fn enter(self: &Arc<Self>) {
        self.turns.begin(self.name);
        ENTERED.set(Some(ManuallyDrop::new(Arc::clone(self))));
    }

    /// Returns the explanation of the first thing that the process did and that cannot be simulated.
    pub fn leave(&self) -> Option<String> {
        drop(ENTERED.take().map(ManuallyDrop::into_inner));
        self.turns.end();

        let process = &mut self.kernel().process;
        process.has_runtime = true;
        if let Some(trapped) = glibc::take_trapped_call() {
            process.refusal.get_or_insert(trapped);
        }
        process.refusal.as_ref().map(RefusedCall::to_string)
    }

    pub fn set_splitting(&self, is_on: bool) {
        self.kernel().stack.splitter.is_on = is_on;
    }

    /// Returns the time for which the runtime has just tried to sleep.
    pub fn take_wanted_sleep(&self) -> Option<Span> {
        self.kernel().process.wanted_sleep.take()
    }
}

impl TcpStack for Machine {
    fn receive(&self, from: NodeId, segment: Segment, now: Time) -> bool {
        let Kernel { stack, arrivals, .. } = &mut *self.kernel();
        let earlier_edges = stack.edges.len();
        stack.now = now;
        stack.receive(from, segment);

        // A process with earlier edges has been woken already, and is paused or busy.
        let has_news = stack.edges.len() > earlier_edges;
        if !has_news || earlier_edges > 0 && !arrivals.is_gathering {
            return false;
        }

        // Gathering would join the segments that the point `sockets.split` has cut.
        arrivals.is_gathering = arrivals.count(now) && !stack.splitter.is_on;
        !arrivals.is_gathering
    }

    fn futility_of(&self, segment: &Segment) -> Option<FutileSegment> {
        self.kernel().stack.futility_of(segment)
    }

    fn expire(&self, now: Time) -> bool {
        let Kernel { stack, arrivals, .. } = &mut *self.kernel();
        let awaits_wakeup = std::mem::take(&mut arrivals.is_gathering) || stack.edges.is_empty();
        stack.now = now;
        stack.expire();
        awaits_wakeup && !stack.edges.is_empty()
    }

    fn transmit(&self, now: Time, directory: &Directory, send: &mut dyn FnMut(NodeId, Segment)) -> Time {
        let Kernel { stack, arrivals, .. } = &mut *self.kernel();
        stack.now = now;

        // Timers follow all deliveries of their instant, so this one ends the gathering. The answers then carry the acknowledgements.
        // Another event, such as a request or a crash, may have taken the edges sooner.
        arrivals.is_gathering &= !stack.edges.is_empty();
        if arrivals.is_gathering {
            return now;
        }
        stack.transmit(&|replica| directory.is_listed(replica), send)
    }

    fn end_process(&self, is_silent: bool, _: Time) {
        let mut kernel = self.kernel();
        kernel.process.is_alive = false;
        kernel.close_all();
        if is_silent {
            kernel.stack.lose_power();
        }
    }

    fn longest_backoff(&self, now: Time) -> Span {
        let stack = &mut self.kernel().stack;
        stack.now = now;
        stack.longest_backoff()
    }
}
