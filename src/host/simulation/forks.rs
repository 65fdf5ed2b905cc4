//! What the driver of a simulation needs to let a clone of it go on as another run.

use partita_kernel::{EventClass, Time};

use super::Simulation;

impl Simulation {
    /// Returns the time and the class of each pending event, in no particular order.
    pub fn pending_events(&mut self) -> Vec<(Time, EventClass)> {
        let mut events = Vec::new();
        self.core.agenda.look_through(|_, at, class, _| events.push((at, class)));
        events
    }

    /// Replaces the limit on the number of events.
    pub fn limit_events(&mut self, events: u64) {
        self.limits.events = events;
        self.next_check = self.next_check.min(events.saturating_add(1));
    }
}
