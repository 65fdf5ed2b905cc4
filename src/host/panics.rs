//! The message and the source location of a caught panic.
//!
//! `catch_unwind` yields only the payload of the last panic. A runtime that catches a task's panic raises a generic one instead, and a
//! payload has no location. So a panic hook remembers the first panic of each event. It prints nothing and calls the earlier hook.

use std::any::Any;
use std::cell::{Cell, RefCell};
use std::fmt;
use std::panic::{AssertUnwindSafe, PanicHookInfo, catch_unwind, set_hook, take_hook};
use std::sync::{Once, OnceLock};

/// A panic as its hook saw it.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct SeenPanic {
    /// The message.
    pub message: String,
    /// The file, line and column.
    pub location: Option<String>,
}

thread_local! {
    /// Whether `FIRST` has a panic. Every event reads it, and a value without a destructor is cheaper to read.
    static HAS_PANICKED: Cell<bool> = const { Cell::new(false) };
    static FIRST: RefCell<Option<SeenPanic>> = const { RefCell::new(None) };
}

/// Whether a panic that begins now replaces an earlier one.
static SUPERSEDES: OnceLock<fn() -> bool> = OnceLock::new();

/// Returns the message in the payload of a panic, or a placeholder if the payload is not a string.
pub fn panic_message(payload: &(dyn Any + Send)) -> &str {
    let formatted = payload.downcast_ref::<String>().map(String::as_str);
    formatted.or(payload.downcast_ref::<&str>().copied()).unwrap_or("a panic without a message")
}

/// The message, followed by the location in parentheses.
impl fmt::Display for SeenPanic {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.message)?;
        self.location.iter().try_for_each(|location| write!(f, " ({location})"))
    }
}

impl SeenPanic {
    /// Remembers a panic, unless an earlier one of this thread has not been taken yet. A hook that does not call its predecessor
    /// has to call this.
    pub fn remember(panic: &PanicHookInfo<'_>) {
        let seen = || Self {
            message: panic_message(panic.payload()).to_owned(),
            location: panic.location().map(ToString::to_string),
        };
        if HAS_PANICKED.get() && !SUPERSEDES.get().is_some_and(|supersedes| supersedes()) {
            return;
        }

        // A thread that is ending may have dropped its locals.
        if FIRST.try_with(|first| first.replace(Some(seen()))).is_ok() {
            HAS_PANICKED.set(true);
        }
    }

    /// Lets a panic replace an earlier one if `supersedes` says so. A task that still runs has caught its earlier panics.
    pub fn supersede_if(supersedes: fn() -> bool) {
        SUPERSEDES.get_or_init(|| supersedes);
    }

    /// Returns the message of the panic that has not been taken yet.
    pub fn pending_message() -> Option<String> {
        FIRST.with_borrow(|first| Some(first.as_ref()?.message.clone()))
    }

    /// Calls `act`. If a panic leaves it, returns the first one that nobody has [taken](Self::take).
    #[inline]
    pub(crate) fn catch<T>(act: impl FnOnce() -> T) -> Result<T, Self> {
        Self::install_hook();
        // Discard any panic from before this call, which no node has caused.
        Self::take();
        catch_unwind(AssertUnwindSafe(act)).map_err(|panic| {
            // A program may have replaced the hook.
            Self::take().unwrap_or_else(|| Self { message: panic_message(&*panic).to_owned(), location: None })
        })
    }

    /// Installs the hook, once for each process.
    fn install_hook() {
        static HOOK: Once = Once::new();
        HOOK.call_once(|| {
            let earlier = take_hook();
            set_hook(Box::new(move |panic| {
                Self::remember(panic);
                earlier(panic);
            }));
        });
    }

    /// Whether this thread has a panic that has not been taken yet.
    #[inline(always)]
    pub fn is_pending() -> bool {
        HAS_PANICKED.get()
    }

    /// Takes the first panic of this thread since the last call.
    #[inline]
    pub(crate) fn take() -> Option<Self> {
        if HAS_PANICKED.replace(false) { FIRST.take() } else { None }
    }
}
