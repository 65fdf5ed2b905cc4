//! The waiting lines of the guards that admit or refuse calls.

use partita_kernel::Time;

use super::super::Reason;
use super::super::guard::FailureKind;
use super::memory::GuardState;
use super::parts::{Conclusion, Layer, LayerState, Transition};
use super::{CallSite, Directive, GATES, Present, Ticket};

impl CallSite {
    /// Ends a wait in a line, because the call's time is up or the gate lets nobody wait longer.
    pub(super) fn end_wait_by_timer(&mut self, ticket: Ticket, now: Time) {
        let Some(call) = self.calls.get_mut(ticket.call) else { return };
        let Some(place) = call.place(ticket.part) else { return };
        let Layer { parent, level, since, until, .. } = call.layers[place];
        self.directives.push_back(Directive::Waited { figure: self.guards[level].cost(), time: now.since(since) });
        let is_late = until <= now;
        self.last_step.end_wait(ticket, &self.guards[level], self.balancer.service(), is_late);
        match self.memories.get_mut(level) {
            Some(GuardState::Gate(line)) if is_late => line.leave(&ticket),
            Some(GuardState::Gate(line)) => line.turn_away(&ticket),
            _ => {}
        }
        if is_late {
            self.expire(ticket, now);
        } else {
            call.layers.remove(place);
            self.refuse(ticket, parent, level);
        }
    }

    /// Admits or refuses the calls in the line of a gate, until the gate makes one wait.
    pub(super) fn let_go_on(&mut self, level: usize, (now, draws): Present<'_>) {
        while let Some(GuardState::Gate(line)) = self.memories.get_mut(level) {
            let Some((ticket, permit)) = line.next(now, draws) else {
                let again = line.again();
                return self.wake_gate(level, again, now);
            };
            let Some(call) = self.calls.get_mut(ticket.call) else { continue };
            let Some(place) = call.place(ticket.part) else { continue };
            let waited = now.since(call.layers[place].since);
            self.directives.push_back(Directive::Waited { figure: self.guards[level].cost(), time: waited });
            self.directives.push_back(Directive::Forget { ticket });
            // A place can become free at the very instant at which the time of a waiting call ends.
            let is_late = permit.is_some() && call.layers[place].until <= now;
            self.last_step.end_wait(ticket, &self.guards[level], self.balancer.service(), is_late);
            match permit {
                Some(permit) => {
                    call.layers[place].state = LayerState::Admitted(permit);
                    self.work.push_back(Transition::Enter(ticket.call, Some(ticket.part)));
                }
                None => {
                    let parent = call.layers.remove(place).parent;
                    self.refuse(ticket, parent, level);
                }
            }
        }
    }

    /// The gate at this level refuses a call.
    pub(super) fn refuse(&mut self, ticket: Ticket, parent: Option<u32>, level: usize) {
        let guard = &self.guards[level];
        self.last_step.refuse(ticket, guard, self.balancer.service());
        self.directives.push_back(Directive::Refused { figure: guard.refusals() });
        let rejection = Conclusion::Failed(FailureKind::Rejected, Reason::RefusedBy(guard.name().to_owned()));
        self.work.push_back(Transition::Leave(ticket.call, parent, rejection));
    }

    pub(super) fn wake_gate(&mut self, level: usize, again: Option<Time>, now: Time) {
        let part = u32::try_from(level).unwrap_or(u32::MAX);
        if let Some(at) = again {
            self.wake(Ticket { call: GATES, part }, at, now);
        }
    }
}
