//! Decides whether a segment wakes its process at once, or together with the others of its instant.
//!
//! A process that wakes for each segment shows the finest interleavings, and a story can name the cause of each answer. But in a
//! crowd of segments, most of its time goes into waking. So a machine then gathers them, as a busy `epoll_wait` does on Linux.

use partita::kernel::Time;

/// A crowd is more than this many segments with news for the process, at one instant.
const MOST_SINGLE_WAKEUPS: u32 = 8;

#[derive(Debug, Default)]
pub(super) struct Arrivals {
    instant: Time,
    count: u32,
    /// Whether the previous instant with arrivals had a crowd, so that the next one is gathered from its start.
    follows_crowd: bool,
    /// Whether the process waits for the rest of the segments of this instant.
    pub(super) is_gathering: bool,
}

impl Arrivals {
    /// Counts a segment with news for the process, and returns whether it belongs to a crowd.
    pub(super) fn count(&mut self, now: Time) -> bool {
        if now != self.instant {
            self.follows_crowd = self.count > MOST_SINGLE_WAKEUPS;
            self.instant = now;
            self.count = 0;
        }

        self.count += 1;
        self.follows_crowd || self.count > MOST_SINGLE_WAKEUPS
    }
}
