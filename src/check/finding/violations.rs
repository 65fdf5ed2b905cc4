//! The violations whose counts add up over the endpoints, stores and shards of a service.

use crate::sentence::by_number;
use crate::text;
use crate::text::Text;

/// A kind of violation that a check counts.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Violations {
    StaleReads,
    ConflictingReads,
    DivergentObjects,
    SumsOutOfBounds,
    RepeatedIds,
    SharedEpochs,
}

impl Violations {
    /// Returns a count of these violations, as the result of a check.
    pub fn in_words(self, count: usize) -> Text {
        match self {
            Self::StaleReads => Text::count(count, "stale read"),
            Self::ConflictingReads => Text::count(count, "conflicting read"),
            Self::DivergentObjects => {
                text!("{} {}", Text::count(count, "object"), by_number(count, "differs", "differ"))
            }
            Self::SumsOutOfBounds => text!("{} out of bounds", Text::count(count, "sum")),
            Self::RepeatedIds => text!("{} twice", Text::count(count, "id")),
            Self::SharedEpochs => text!("{} with two leaders", Text::count(count, "epoch")),
        }
    }
}
