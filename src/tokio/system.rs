//! What an executor needs of the operating system of a `Program`. Other async nodes have none.

#![cfg_attr(not(feature = "net"), allow(dead_code))]

use std::task::Waker;

use partita::kernel::Span;
use tokio::runtime::Builder;

#[cfg(feature = "net")]
pub(crate) use partita_std::net::{UsedSocket, note_polled_task, take_short_read, take_used_socket};

#[cfg(not(feature = "net"))]
pub(crate) use without_sockets::*;

#[cfg(not(feature = "net"))]
mod without_sockets {
    pub(crate) type UsedSocket = &'static str;

    pub(crate) const fn take_used_socket() -> Option<UsedSocket> {
        None
    }

    pub(crate) const fn take_short_read() -> Option<[usize; 2]> {
        None
    }

    pub(crate) const fn note_polled_task(_: Option<&std::panic::Location<'_>>) {}
}

/// The name of the point that splits reads, writes and segments.
pub(crate) const SPLIT: &str = "sockets.split";

pub(crate) trait System {
    /// Gives a runtime its sockets, its clock and its blocking thread.
    fn configure(&self, builder: &mut Builder);

    /// Called before the code of the process runs.
    fn enter(&self);

    /// Called afterwards. Returns the explanation of something that the code did and that cannot be simulated.
    fn leave(&self) -> Option<String>;

    fn set_splitting(&self, is_on: bool);

    /// Runs the closures of `spawn_blocking`, and returns whether there were any.
    fn run_blocking(&self) -> bool;

    /// Wakes a future as soon as the runtime has tried to sleep.
    fn wake_after_sleep(&self, waker: &Waker);

    /// Returns the time for which the runtime has just tried to sleep, which is that until its next timer.
    fn take_wanted_sleep(&self) -> Option<Span>;
}
