//! Repeaters: guards that make further attempts.

use std::fmt::Debug;

use partita_kernel::{Draw, Span, Time};

use super::FailureKind;

/// A guard that decides when another attempt starts: after a failure, or beside one that is under way.
///
/// Each process has a repeater of its own at each place from which it calls, and loses its state in a crash.
///
/// This one repeats a call once, at once, whatever has failed:
///
/// ```
/// # mod partita { pub use partita_call as call; pub use partita_kernel as kernel; }
/// use partita::call::{Attempts, Guard, Repeater};
/// use partita::kernel::{Draw, Span};
///
/// #[derive(Clone, Debug)]
/// struct OnceMore;
///
/// impl Repeater for OnceMore {
///     fn next(&mut self, attempts: Attempts, _: &mut dyn Draw) -> Option<Span> {
///         attempts.failed.map(|_| Span::ZERO)
///     }
///     fn most_attempts(&self) -> u32 {
///         2
///     }
///     fn boxed_clone(&self) -> Box<dyn Repeater> {
///         Box::new(self.clone())
///     }
/// }
///
/// assert_eq!(Guard::most_attempts(&[Guard::Repeater(std::sync::Arc::new(OnceMore))]), 2);
/// ```
pub trait Repeater: Debug + Send + Sync {
    /// Called when a request arrives.
    fn begin(&mut self, _now: Time) {}

    /// The wait before another attempt; `None`: there is none. Asked when an attempt has begun, and when one has failed.
    fn next(&mut self, attempts: Attempts, draws: &mut dyn Draw) -> Option<Span>;

    /// Whether this failure of one attempt ends the call, although others are under way.
    #[doc(hidden)]
    fn is_fatal(&self, _failure: FailureKind) -> bool {
        false
    }

    /// Decides at the last moment whether a planned attempt starts.
    fn may_start(&mut self, _now: Time) -> bool {
        true
    }

    /// A request was answered, this long after it came.
    fn answered(&mut self, _after: Span) {}

    /// Whether a request that changes something is sent again although it may have taken effect, or still may: safe where the service
    /// applies an operation once, however often it arrives ([`IdempotencyKey`](partita_host::IdempotencyKey)).
    fn resends_writes(&self) -> bool {
        false
    }

    /// The largest number of attempts, the first included.
    fn most_attempts(&self) -> u32;

    /// Returns a named value to chart over time, such as the attempts that a budget has left.
    fn level(&self, _now: Time) -> Option<(&'static str, u64)> {
        None
    }

    /// A copy of it: usually `Box::new(self.clone())`.
    fn boxed_clone(&self) -> Box<dyn Repeater>;
}

/// The attempts at a request so far.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct Attempts {
    /// The present time.
    pub now: Time,
    /// Their number, the first included.
    pub made: u32,
    /// The wait before the last of them; zero for the first.
    pub last_wait: Span,
    /// How the last that ended has failed; `None`: another has just begun.
    pub failed: Option<FailureKind>,
}
