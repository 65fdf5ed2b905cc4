//! The points of the kind `single`.

use crate::RarePoint;
use crate::log::SHORT_GROUP;

pub(super) const EARLY_SYNC: RarePoint = RarePoint {
    name: "single.early_sync",
    doc: "Acknowledged records are synced at once instead of at the end of the interval.",
};
pub(super) const HOLD_ANSWERS: RarePoint = RarePoint {
    name: "single.hold_answers",
    doc: "Accepted writes are acknowledged 5 ms later, or with the next ones.",
};
pub(super) const REFUSE_WRITE: RarePoint =
    RarePoint { name: "single.refuse_write", doc: "A write is refused although it could be accepted." };

pub(super) const ALL: [RarePoint; 4] = [EARLY_SYNC, HOLD_ANSWERS, REFUSE_WRITE, SHORT_GROUP];
