//! What a step of a call site has to tell the host's telemetry. None of it affects the calls.

use partita_host::{Activity, NodeId};

use super::super::{Guard, Reason};
use super::Ticket;

#[derive(Clone, Debug, Default)]
pub(super) struct StepRecord {
    /// The waits and refusals, each with the number of its call.
    pub(super) activities: Vec<(u64, Activity)>,
    /// The attempts that failed without being sent.
    pub(super) withheld: Vec<(Ticket, Reason)>,
    /// The attempts that joined the line of a guard (`true`), or left it.
    pub(super) line_changes: Vec<(Ticket, bool)>,
}

impl StepRecord {
    /// Forgets what the driver did not take.
    #[inline]
    pub(super) fn clear(&mut self) {
        self.activities.clear();
        self.withheld.clear();
        self.line_changes.clear();
    }

    pub(super) fn begin_wait(&mut self, ticket: Ticket, guard: &Guard, callee: NodeId) {
        self.activities.push((ticket.call, Activity::GuardWaitBegan { guard: guard.name(), callee }));
        self.line_changes.push((ticket, true));
    }

    pub(super) fn end_wait(&mut self, ticket: Ticket, guard: &Guard, callee: NodeId, timed_out: bool) {
        self.activities.push((ticket.call, Activity::GuardWaitEnded { guard: guard.name(), callee, timed_out }));
        self.line_changes.push((ticket, false));
        if timed_out {
            self.withhold(ticket, guard);
        }
    }

    pub(super) fn refuse(&mut self, ticket: Ticket, guard: &Guard, callee: NodeId) {
        self.activities.push((ticket.call, Activity::Refused { guard: guard.name(), callee: Some(callee) }));
        self.withhold(ticket, guard);
    }

    /// Lists an attempt that did not get past a guard. A wait that times out may end twice: by its own timer and by an outer timeout.
    fn withhold(&mut self, ticket: Ticket, guard: &Guard) {
        if self.withheld.last().is_none_or(|(last, _)| *last != ticket) {
            self.withheld.push((ticket, Reason::RefusedBy(guard.name().to_owned())));
        }
    }
}
