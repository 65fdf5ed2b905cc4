//! The points of the kind `quorum`.

use crate::RarePoint;
use crate::log::SHORT_GROUP;

pub(super) const ASK_ONE_MORE: RarePoint = RarePoint {
    name: "quorum.ask_one_more",
    doc: "A coordinator waits for one answer more than it needs, if the preference list has one.",
};
pub(super) const COMPARE_NOW: RarePoint = RarePoint {
    name: "quorum.compare_now",
    doc: "Right after an operation, its coordinator compares its data with another replica.",
};
pub(super) const HAND_OFF_AGAIN: RarePoint = RarePoint {
    name: "quorum.hand_off_again",
    doc: "A hint is kept after its owner has accepted it, and is handed off again.",
};
pub(super) const SKIP_READ_REPAIR: RarePoint = RarePoint {
    name: "quorum.skip_read_repair",
    doc: "A read skips read repair and leaves stale replicas to anti-entropy.",
};
pub(super) const STAND_IN_EARLY: RarePoint = RarePoint {
    name: "quorum.stand_in_early",
    doc: "Another replica stands in for a member of the preference list, or keeps a hint for it, although that \
          member is not suspected.",
};

pub(super) const ALL: [RarePoint; 6] =
    [SHORT_GROUP, ASK_ONE_MORE, COMPARE_NOW, HAND_OFF_AGAIN, SKIP_READ_REPAIR, STAND_IN_EARLY];
