//! The attempts of a call, below all guards: the first replica, failovers, and the meaning of a result.

use partita_host::{Activity, CallError, NodeId, NodeSet, NotDone, Reply, Value};
use partita_kernel::{Draw, Time};

use super::super::guard::{FailureKind, Feedback};
use super::super::{PassedErrors, Reason, ReplicaQuery};
use super::parts::{Conclusion, Layer, LayerState, Transition};
use super::{CallSite, Directive, Present, Ticket};
use crate::Guard;

/// The name under which outlier detection refuses a call that has no replica left.
const GUARD: &str = "outlier_detection";

impl CallSite {
    /// Sends an attempt that has passed all guards to a replica.
    pub(super) fn send(&mut self, ticket: Ticket, parent: Option<u32>, until: Time, (now, draws): Present<'_>) {
        let Some(call) = self.calls.get_mut(ticket.call) else { return };

        // A hedge, or a retry within a subset, avoids every replica that the call has tried, while another is left.
        let mut avoided = call.occupied();
        if !call.tried.is_empty() {
            let all_tried = [&avoided[..], &call.tried].concat();
            if self.balancer.of(call.shard).has_replica_besides(&all_tried, call.key, now) {
                avoided = all_tried;
            }
        }
        let query = ReplicaQuery {
            key: call.key,
            needs_leader: call.needs_leader,
            refused: None,
            occupied: &avoided,
            pinned: call.pinned,
        };
        // A hedge is meant for another replica.
        let kept = call.kept.filter(|_| query.occupied.is_empty());
        let Some(chosen) = kept.or_else(|| self.balancer.of(call.shard).choose(query, now, draws)) else {
            let callee = self.balancer.service();
            let (reason, activity) = if self.balancer.of(call.shard).has_no_ready_replica() {
                (Reason::NoReadyReplica, Activity::NoReadyReplica { callee })
            } else {
                self.directives.push_back(Directive::Refused { figure: crate::refusals::ALL_EJECTED });
                (Reason::RefusedBy(GUARD.to_owned()), Activity::Refused { guard: GUARD, callee: Some(callee) })
            };
            self.last_step.activities.push((ticket.call, activity));
            self.last_step.withheld.push((ticket, reason.clone()));

            // A proxy without a server answers with an error of its own, and does not try again.
            let is_passed_on =
                reason == Reason::NoReadyReplica && call.entrance.passes_errors == Some(PassedErrors::All);
            let outcome = match is_passed_on {
                true => Conclusion::Declined(reason),
                false => Conclusion::Failed(FailureKind::Unavailable, reason),
            };
            return self.work.push_back(Transition::Leave(ticket.call, parent, outcome));
        };
        // The balancer chooses even if the caller has, so that a replayed operation shifts no later choice.
        let to = call
            .first
            .take()
            .filter(|&first| self.balancer.of(call.shard).is_usable(first, call.key, now))
            .unwrap_or(chosen);
        if to != chosen {
            self.balancer.of(call.shard).has_chosen(to);
            call.pinned = Some(to);
        }
        call.kept = (self.redispatch == Some(false)).then_some(to);
        self.balancer.of(call.shard).begin(to, now);
        let (level, state) = (self.guards.len(), LayerState::Asks { replica: to, refused: NodeSet::default() });
        call.layers.push(Layer { number: ticket.part, parent, level, since: now, until, state });
        self.directives.push_back(Directive::Send { call: ticket.call, ticket, to, timeout: until.since(now) });
    }

    /// Takes the result of a request that was sent.
    pub fn answered(&mut self, ticket: Ticket, result: Result<&Reply, CallError>, now: Time, draws: &mut dyn Draw) {
        self.last_step.clear();
        let Some(call) = self.calls.get_mut(ticket.call) else { return };
        let Some(place) = call.place(ticket.part) else { return };
        let Layer { parent, since, until, state: LayerState::Asks { replica, ref refused }, .. } = call.layers[place]
        else {
            return;
        };
        let (mut outcome, mut may_fail_over) = conclusion(result);
        call.may_have_changed |=
            call.may_change && matches!(outcome, Conclusion::Failed(FailureKind::Lost | FailureKind::Timeout, _));

        if matches!(outcome, Conclusion::Failed(..)) {
            let moves_within_subset = self.balancer.first().has_subsets() && self.redispatch != Some(false);
            if moves_within_subset || self.guards.iter().any(|it| matches!(it, Guard::Hedge(_))) {
                call.tried.push(replica);
            }
        }

        let redirect = if let Ok(Reply::NotDone(NotDone::Redirect(named))) = result { Some(*named) } else { None };
        if call.entrance.passes_errors.is_some_and(|passed| passed == PassedErrors::All || !call.is_read)
            && let (Ok(_), None, Conclusion::Failed(_, reason)) = (result, redirect, &outcome)
        {
            outcome = Conclusion::Declined(reason.clone());
            may_fail_over = false;
        }

        let has_failed = match &outcome {
            // The client has left before any timeout of this caller ran out. The search for a leader goes on all the same.
            Conclusion::Failed(FailureKind::Timeout, _) if self.ignores_abandoned && until == call.until => {
                self.balancer.of(call.shard).forget_leader(replica);
                None
            }
            // A follower that names its leader is healthy.
            Conclusion::Failed(..) => Some(redirect.flatten().is_none()),
            Conclusion::Declined(_) => None,
            _ => Some(false),
        };
        self.balancer.of(call.shard).end(replica, has_failed, since, now);
        self.balancer.of(call.shard).observe(replica, || feedback_for_rule(result), since, now);

        // A platform that drains replicas hides them behind one address, as a service of Kubernetes does. So the caller has no
        // other address to try.
        let redispatches = self.redispatch.unwrap_or_else(|| !self.balancer.is_departing(replica));
        if may_fail_over && now < until && (redirect.is_some() || redispatches) {
            let mut asked = refused.clone();
            asked.insert(replica);
            let leader = redirect.and_then(|named| {
                self.balancer.of(call.shard).redirected(named.filter(|&it| !asked.contains(it)), &[])
            });
            let (key, needs_leader) = (call.key, call.needs_leader);
            let query = ReplicaQuery {
                key,
                needs_leader,
                refused: Some((&asked, replica)),
                occupied: &call.occupied(),
                pinned: call.pinned,
            };
            if let Some(to) = leader.or_else(|| self.balancer.of(call.shard).choose(query, now, draws)) {
                return self.fail_over(ticket, to, now);
            }
        }
        if let Conclusion::Failed(FailureKind::Timeout, _) = outcome {
            call.layers[place].state = LayerState::Within;
            // A clock fault may make the timeout a little early.
            let now = now.max(until);
            self.expire(ticket, now);
            return self.run((now, draws));
        }
        call.layers.remove(place);
        self.leave(ticket.call, parent, outcome, (now, draws));
        self.run((now, draws));
    }

    /// Sends an attempt to another replica.
    fn fail_over(&mut self, ticket: Ticket, to: NodeId, now: Time) {
        let Some(call) = self.calls.get_mut(ticket.call) else { return };
        let Some(place) = call.place(ticket.part) else { return };
        let Layer { since, until, state: LayerState::Asks { replica, refused }, .. } = &mut call.layers[place] else {
            return;
        };
        refused.insert(std::mem::replace(replica, to));
        *since = now;
        call.kept = (self.redispatch == Some(false)).then_some(to);
        self.balancer.of(call.shard).begin(to, now);
        self.directives.push_back(Directive::Send { call: ticket.call, ticket, to, timeout: until.since(now) });
    }
}

fn feedback_for_rule(result: Result<&Reply, CallError>) -> Feedback {
    match (result, conclusion(result).0) {
        (Ok(Reply::NotDone(NotDone::Redirect(Some(_)))), _) | (_, Conclusion::Declined(_)) => Feedback::Nothing,
        (_, Conclusion::Failed(kind, _)) => Feedback::Failure(kind),
        _ => Feedback::Success,
    }
}

/// Classifies a result for the guards, and says whether another replica may do better.
fn conclusion(result: Result<&Reply, CallError>) -> (Conclusion, bool) {
    let failed = Conclusion::Failed;
    let unavailable = |reason| (failed(FailureKind::Unavailable, reason), true);
    let outcome = match result {
        Ok(Reply::NotDone(NotDone::Redirect(_))) => return unavailable(Reason::NoReplicaServes),
        Ok(Reply::NotDone(NotDone::Unavailable)) => return unavailable(Reason::Unavailable),
        Err(error) if error.certainly_not_done() => return unavailable(Reason::Unreachable),
        Ok(Reply::Ok(value)) => Conclusion::Ok(value.clone()),
        Ok(Reply::No(value)) => Conclusion::No(value.clone()),
        Ok(Reply::Message(_) | Reply::Group(_)) => Conclusion::Ok(Value::Nil),
        Ok(Reply::Degraded(value)) => Conclusion::Degraded(value.clone()),
        Ok(Reply::NotDone(NotDone::Unsupported)) => Conclusion::Declined(Reason::Unsupported),
        Ok(Reply::NotDone(NotDone::Compensated)) => Conclusion::Declined(Reason::Compensated),
        Ok(Reply::NotDone(NotDone::Fenced)) => Conclusion::Declined(Reason::Fenced),
        Ok(Reply::NotDone(NotDone::Overloaded)) => failed(FailureKind::Overloaded, Reason::Overloaded),
        Ok(Reply::NotDone(NotDone::ReportedByScript)) => failed(FailureKind::Unavailable, Reason::ReportedByScript),
        Ok(Reply::NotDone(_)) => failed(FailureKind::Unavailable, Reason::FailedBehind),
        Ok(Reply::Unknown(reason)) => failed(FailureKind::Lost, Reason::Other(reason.clone())),
        Err(CallError::Timeout) => failed(FailureKind::Timeout, Reason::Connection(CallError::Timeout)),
        Err(error) => failed(FailureKind::Lost, Reason::Connection(error)),
        #[cfg(not(clippy))]
        _ => unreachable!("clippy checks that each variant has an arm"),
    };
    (outcome, false)
}
