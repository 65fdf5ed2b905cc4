//! Time as nodes see it: clocks, clock faults, synchronisation and timers.

pub(crate) mod clock;
pub(crate) mod clock_faults;
pub(crate) mod clock_sync;
pub(crate) mod stamps;
pub(crate) mod timers;
