//! The points of `Context::maybe` that a scenario switches on.

use serde_json::{Value, json};

use partita_host::Builder;
use partita_kernel::{Span, Time};

const PPB_OF_PERMILLE: u64 = 1_000_000;

/// A point that is switched on.
#[derive(Clone, PartialEq, Eq, Debug)]
pub(crate) struct Switch {
    pub(crate) name: String,
    /// The share of the passes that take the rare path, in parts per billion.
    pub(crate) ppb: u64,
    pub(crate) start: Time,
    pub(crate) stop: Time,
    /// Whether a run may hold although the point was never taken.
    pub(crate) may_miss: bool,
}

impl Switch {
    /// Creates a point that chaos switches on for an interval, for `permille` of every thousand passes. A run may hold even if
    /// the point is never taken.
    pub(crate) fn drawn(name: &str, permille: u64, start: Span, stop: Span) -> Self {
        let (start, stop) = (Time::ZERO + start, Time::ZERO + stop);
        Self { name: name.to_owned(), ppb: permille * PPB_OF_PERMILLE, start, stop, may_miss: true }
    }

    /// The share of the passes that take the rare path, in percent.
    pub(crate) fn percentage(&self) -> String {
        let permille = self.ppb / PPB_OF_PERMILLE;
        if permille.is_multiple_of(10) {
            format!("{}%", permille / 10)
        } else {
            format!("{}.{}%", permille / 10, permille % 10)
        }
    }

    /// The entry of a drawn point in the field `maybe` of the resolved scenario.
    pub(crate) fn entry(&self) -> Value {
        json!({
            "ratio": self.percentage(), "start": self.start.to_string(), "stop": self.stop.to_string(), "may_miss": self.may_miss,
        })
    }

    pub(crate) fn switch_on(&self, builder: &mut Builder) {
        builder.switch_on(&self.name, self.ppb, self.start, self.stop);
    }

    pub(crate) const fn has_to_be_taken(&self) -> bool {
        !self.may_miss
    }
}
