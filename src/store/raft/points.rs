//! The points of the kind `raft`.
//!
//! A rejected append costs the leader a round trip. A follower that rejected all of them would never follow, and on links
//! without latency time would stand still. So it never rejects twice in a row.

use crate::RarePoint;
use crate::log::SHORT_GROUP;

pub(super) const COMPACT_NOW: RarePoint = RarePoint {
    name: "raft.compact_now",
    doc: "A replica takes a snapshot early, and drops from memory all entries that the snapshot covers.",
};
pub(super) const HAND_OVER: RarePoint = RarePoint {
    name: "raft.hand_over",
    doc: "A leader transfers leadership to another member unasked, and accepts no requests meanwhile.",
};
pub(super) const IMPATIENT: RarePoint = RarePoint {
    name: "raft.impatient",
    doc: "A replica starts an election at once; with lease reads, only if it has heard from no leader for the \
          shortest election timeout.",
};
pub(super) const REJECT_APPEND: RarePoint = RarePoint {
    name: "raft.reject_append",
    doc: "A follower rejects entries that would fit, but never twice in a row, and the leader has to find out again where the logs \
          agree.",
};
pub(super) const SHORT_APPEND: RarePoint =
    RarePoint { name: "raft.short_append", doc: "A leader sends a single entry where it could send several." };
pub(super) const STEP_DOWN: RarePoint =
    RarePoint { name: "raft.step_down", doc: "A leader steps down instead of sending a heartbeat." };

pub(super) const ALL: [RarePoint; 7] =
    [SHORT_GROUP, COMPACT_NOW, HAND_OVER, IMPATIENT, REJECT_APPEND, SHORT_APPEND, STEP_DOWN];
