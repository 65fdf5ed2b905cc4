//! Changes of the speed of a processor or a disk.
//!
//! Work is scheduled as if the current speed lasted for ever, and the start or end of a slowdown reschedules the
//! rest. So a slowdown never outlasts its fault, and a run without one needs no bookkeeping.

use partita_kernel::Span;

/// The factor on the time of work at the normal speed, in parts per billion.
pub(crate) const NORMAL_SPEED_PPB: u64 = 1_000_000_000;

/// The factors on the time of work before and after a change, in parts per billion.
#[derive(Clone, Copy, Debug)]
pub(crate) struct SpeedChange {
    pub(crate) before_ppb: u64,
    pub(crate) after_ppb: u64,
}

impl SpeedChange {
    /// Returns the time that work needs after the change, if it needed `rest` before.
    pub(crate) fn apply(self, rest: Span) -> Span {
        let product = u128::from(rest.as_nanos()) * u128::from(self.after_ppb);
        let before = u128::from(self.before_ppb.max(1));

        // With this rounding, work that only waits during a slowdown gets exactly its original time back.
        let nanoseconds = if self.after_ppb > self.before_ppb { product.div_ceil(before) } else { product / before };
        Span::from_nanos(u64::try_from(nanoseconds).unwrap_or(u64::MAX))
    }
}
