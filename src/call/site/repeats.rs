//! The further attempts of retries and hedges.

use super::super::Reason;
use super::super::guard::{Attempts, FailureKind};
use super::memory::{GuardState, note_budget};
use super::parts::{Conclusion, Layer, LayerState, Transition};
use super::{CallSite, Directive, Present, Ticket};

impl CallSite {
    /// Asks a repeater whether another attempt is to start beside the one that has just begun.
    pub(super) fn plan_beside(&mut self, ticket: Ticket, (now, draws): Present<'_>) {
        let Some(call) = self.calls.get_mut(ticket.call) else { return };
        let Some(place) = call.place(ticket.part) else { return };
        let is_read = call.is_read;
        let Layer { level, until, ref mut state, .. } = call.layers[place];
        let (GuardState::Repeater(repeater, _), LayerState::Repeats { made, last_wait, is_planned, .. }) =
            (&mut self.memories[level], state)
        else {
            return;
        };
        if !is_read && !repeater.resends_writes() || *made >= repeater.most_attempts() {
            return;
        }
        let attempts = Attempts { now, made: *made, last_wait: *last_wait, failed: None };
        if let Some(wait) = repeater.next(attempts, draws).filter(|&wait| now + wait < until) {
            *is_planned = true;
            self.directives.push_back(Directive::Wake { ticket, after: wait });
        }
    }

    /// Starts a further attempt whose time has come, if the repeater still agrees.
    pub(super) fn repeat(&mut self, ticket: Ticket, (now, draws): Present<'_>) {
        let Some(call) = self.calls.get_mut(ticket.call) else { return };
        let Some(place) = call.place(ticket.part) else { return };
        let Layer { level, ref mut state, .. } = call.layers[place];
        let (GuardState::Repeater(repeater, tally), LayerState::Repeats { made, under_way, is_planned, failed, .. }) =
            (&mut self.memories[level], state)
        else {
            return;
        };
        *is_planned = false;
        let may_start = repeater.may_start(now);
        note_budget(&**repeater, tally, now);
        if may_start {
            tally.deeds += 1;
            *made += 1;
            *under_way += 1;
            self.work.push_back(Transition::Enter(ticket.call, Some(ticket.part)));
            self.plan_beside(ticket, (now, draws));
        } else if *under_way == 0 {
            tally.failed += 1;
            let (kind, reason) =
                failed.take().unwrap_or((FailureKind::Rejected, Reason::Other("refused".to_owned())));
            let reason = Reason::BudgetSpent(Box::new(reason));
            self.pass_on(ticket.call, ticket.part, Conclusion::Failed(kind, reason));
        }
    }
}
