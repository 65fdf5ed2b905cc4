//! Time as nodes see it: their clocks, the faults and the synchronisation of these, and timers.

pub(crate) mod clock;
pub(crate) mod clock_faults;
pub(crate) mod clock_sync;
pub(crate) mod stamps;
pub(crate) mod timers;
