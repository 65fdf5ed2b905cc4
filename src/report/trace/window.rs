//! A time window of a run, in every trace format.

use partita_kernel::Time;

use super::reading::{Flight, Happening};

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

    /// Keeps the happenings and flights that lie in the window. A causal path between two of them lies in the window
    /// too, so no happens-before relation is lost.
    pub(super) fn cut(self, (happenings, flights): (Vec<Happening>, Vec<Flight>)) -> (Vec<Happening>, Vec<Flight>) {
        let mut kept = 0;
        let mut place = |happening: &Happening| {
            self.contains(happening.at).then(|| {
                kept += 1;
                kept - 1
            })
        };
        let places: Vec<Option<usize>> = happenings.iter().map(&mut place).collect();
        let within = happenings.into_iter().filter(|happening| self.contains(happening.at));
        let linked = within.map(|happening| {
            let causes = happening.causes.iter().filter_map(|&cause| places[cause]).collect();
            Happening { causes, ..happening }
        });
        let flight = |flight: Flight| Some(Flight { from: places[flight.from]?, to: places[flight.to]? });
        (linked.collect(), flights.into_iter().filter_map(flight).collect())
    }
}
