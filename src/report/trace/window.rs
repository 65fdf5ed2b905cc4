//! A time window of a run, in every trace format.

use partita_kernel::Time;

/// A time window from `from` on, and before `until` if that is given.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default)]
pub(super) struct Window {
    pub(super) from: Time,
    pub(super) until: Option<Time>,
}

impl Window {
    pub(super) fn contains(self, at: Time) -> bool {
        self.from <= at && self.until.is_none_or(|until| at < until)
    }

    /// Whether an interval overlaps the window.
    pub(super) fn overlaps(self, (start, end): (Time, Time)) -> bool {
        self.from <= end && self.until.is_none_or(|until| start < until)
    }
}
