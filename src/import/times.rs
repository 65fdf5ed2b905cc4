//! The times of the events of a file. The order of the file decides which event came first, whatever their times say.

use partita_kernel::{Span, Time};

/// The largest backward step in time that is corrected. Threads that read a clock and then log cause smaller ones; a
/// larger one means that the clock was set, or that the file mixes several clocks.
const LARGEST_STEP_BACK: Span = Span::from_secs(1);

/// The time of each event: that of the file, but at least a nanosecond after the previous event. If a client's event has no time, or
/// steps too far back, all events are a nanosecond apart.
pub(super) struct EventTimes {
    times: Option<Vec<u64>>,
    /// The first time of a client's event.
    first: Option<u64>,
    /// The latest time in the file.
    latest: u64,
    /// The number of client events whose time steps backward, and the largest such step.
    steps_back: (usize, Span),
    events: usize,
}

impl EventTimes {
    pub(super) const fn new() -> Self {
        Self { times: Some(Vec::new()), first: None, latest: 0, steps_back: (0, Span::ZERO), events: 0 }
    }

    /// Adds an event. Only the events of clients need a usable time.
    pub(super) fn tick(&mut self, time: Option<u64>, is_of_client: bool) {
        self.events += 1;
        let time = if is_of_client { time } else { time.max(Some(self.latest)) };
        let step_back = Span::from_nanos(time.map_or(0, |time| self.latest.saturating_sub(time)));
        let (Some(times), Some(time), true) = (&mut self.times, time, step_back <= LARGEST_STEP_BACK) else {
            self.times = None;
            return;
        };
        if !step_back.is_zero() {
            self.steps_back = (self.steps_back.0 + 1, self.steps_back.1.max(step_back));
        }
        self.first = self.first.or(is_of_client.then_some(time));
        self.latest = self.latest.max(time);
        times.push(self.latest.max(times.last().map_or(0, |&last| last + 1)));
    }

    pub(super) const fn is_timed(&self) -> bool {
        self.times.is_some()
    }

    /// Returns by how much the time between two events may be wrong; `None` if the times are missing or never advance.
    pub(super) fn uncertainty(&self) -> Option<Span> {
        (self.is_timed() && self.first != Some(self.latest)).then_some(self.steps_back.1)
    }

    /// Returns a note if any times were corrected.
    pub(super) fn note(&self) -> Option<String> {
        let (count, largest) = self.steps_back;
        let events = if count == 1 { "1 event".to_owned() } else { format!("{count} events") };
        (self.is_timed() && count > 0).then(|| {
            format!(":time steps back at {events}, by at most {largest}. Each such event gets the latest earlier time instead.")
        })
    }

    pub(super) fn at(&self, place: usize) -> Time {
        Time::from_nanos(self.times.as_ref().map_or(place as u64, |times| times[place]))
    }

    pub(super) fn last(&self) -> Time {
        self.at(self.events.saturating_sub(1))
    }
}
