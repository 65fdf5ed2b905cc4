//! Groups failed requests by their cause, and follows each group to what lies behind it.

use std::collections::{BTreeMap, BTreeSet};

use partita_fault::FaultReport;
use partita_host::{CallLoss, SpanKind, SpanOutcome};
use partita_kernel::{Arrange, Gather, Span};

use super::diagnosis::Diagnosis;
use super::failure::{CauseKind, RequestCause, nodes_of, places_of};
use super::faults::{Whereabouts, active_at, fault_names, separates};
use super::slowdown::Slowdown;
use crate::explain::facts::chain::{Account, Cause, Chain};
use crate::explain::facts::requests::{Attempt, Failed, Failure, FailureCause, FailureMode};
use crate::explain::facts::time::{Admitter, Sightings, TimeUse};
use crate::explain::facts::weaknesses::TcpTimer;
use crate::format::faults::Harm;
use crate::run::replica_set::callers_learn_after;

/// The maximum number of groups in an account of the operations of clients. Other accounts have one.
const GROUPS: usize = 3;

/// A group after the first is listed only if it contains at least one in this many of the requests.
const SMALLEST: usize = 10;

impl<'a> Diagnosis<'_, 'a> {
    /// Explains the failure of one attempt.
    pub(crate) fn of_attempt(&self, attempt: Attempt, cause: RequestCause<'a>) -> Chain {
        let (failure, behind) = self.of_group(&[cause], Failed::Calls);
        Chain::from(FailureCause::Attempt(attempt, failure)).then(behind)
    }

    /// Explains those of these spans that failed.
    pub(crate) fn of_failed_spans(&self, spans: &[usize], population: Failed) -> Option<Chain> {
        let (failed, causes): (Vec<_>, Vec<_>) =
            spans.iter().filter_map(|&span| Some((span, self.explainer.failure_of(span)?))).unzip();
        self.note_timeouts(failed.into_iter(), &causes);
        self.of_failures(&causes, population).map(Chain::from)
    }

    /// Explains the largest groups of failures with one cause, and counts the others.
    pub(crate) fn of_failures(&self, causes: &[RequestCause<'a>], population: Failed) -> Option<Account> {
        let total = causes.len();
        let mut groups = self.groups(causes, true);
        if groups.first()?.len() * 2 < total {
            groups = self.groups(causes, false);
        }
        debug_assert_eq!(groups.iter().map(Vec::len).sum::<usize>(), total);

        let (failure, behind) = self.weaknesses.noting_if(groups[0].len() * 2 >= total, || {
            // A failed probe is meant to fail, and needs neither a retry nor a substitute.
            if population != Failed::Probes {
                self.note_failures(&groups[0]);
            }
            self.of_group(&groups[0], population)
        });
        let mut chain = Chain::from(FailureCause::Largest { of: population, total, failure }).then(behind);

        if population.is_of_clients() {
            let mut lesser = Chain::default();
            let mut unlisted = total - groups[0].len();
            for group in groups.iter().take(GROUPS).skip(1).filter(|group| group.len() * SMALLEST >= total) {
                let (failure, mut behind) = self.weaknesses.ignoring(|| self.of_group(group, population));

                // A short drain fails requests both before and after the process stops.
                let is_short_drain = |cause: &Cause| matches!(cause, Cause::Failure(FailureCause::ShortDrain { .. }));
                if chain.0.iter().any(is_short_drain) {
                    behind.0.retain(|cause| !is_short_drain(cause));
                }
                lesser = lesser.then(FailureCause::Further(failure)).then(behind);
                unlisted -= group.len();
            }

            let rest = (unlisted > 0).then_some(FailureCause::Unlisted(unlisted));
            chain = if lesser.0.is_empty() { chain.then(rest) } else { chain.then(Cause::Lesser(lesser.then(rest))) };
        }

        let signature = self.weaknesses.ignoring(|| self.signature(&groups[0], population));
        Some(Account { causes: chain, signature })
    }

    /// Groups failures by their cause, and optionally by service. The largest group comes first.
    fn groups(&self, causes: &[RequestCause<'a>], by_service: bool) -> Vec<Vec<RequestCause<'a>>> {
        use CauseKind::{Died, Killed, Lost, NoFixedPrimary, NoLeader, NoReadyReplica, TooFewReplicas, Unconfirmed};

        let mut groups = BTreeMap::<_, Vec<RequestCause<'a>>>::new();
        for cause in causes {
            let is_of_shard = matches!(cause.kind, TooFewReplicas(_) | Unconfirmed(_) | NoFixedPrimary | NoLeader);
            let is_of_service = by_service || is_of_shard || matches!(cause.kind, NoReadyReplica | Killed);
            let service = self.explainer.service(cause.node).filter(|_| is_of_service);
            let shard = self.explainer.shard(cause.node).filter(|_| is_of_shard);

            // Losses caused by any fault form one group, and losses without a fault form another.
            let name = if let Lost(_) | Died = cause.kind { cause.name.map(|_| "") } else { cause.name };
            groups.entry((cause.kind, service, shard, name)).or_default().push(*cause);
        }

        let mut groups: Vec<_> = groups.into_values().collect();
        groups.arrange_by_key(|group| std::cmp::Reverse(group.len()));
        groups
    }

    /// Returns the common failure of a group, and the causes behind it.
    fn of_group(&self, group: &[RequestCause<'a>], population: Failed) -> (Failure, Chain) {
        let nodes = nodes_of(group);
        let guard = group[0].name.unwrap_or("guard").to_owned();

        let (mode, behind) = match group[0].kind {
            CauseKind::Lost(loss) => self.loss(loss, group, population),
            CauseKind::Died => {
                let faults = self.faults_named_by(group);
                let rollout =
                    if let [only] = faults[..] { self.explainer.run.scenario.rollout_of(&only.id) } else { None };
                let expired = rollout.and_then(|it| it.drain).map(|drain| FailureCause::GraceExpired(drain.grace));
                (FailureMode::Died(fault_names(&faults)), expired.or_else(|| self.kills_by_autoscaler(group)).into())
            }
            CauseKind::TooFewReplicas(reached) | CauseKind::Unconfirmed(reached) => {
                (self.replica_shortage(reached, group), Chain::default())
            }
            CauseKind::NoFixedPrimary => (self.no_fixed_primary(group), Chain::default()),
            CauseKind::NoLeader => self.no_leader(group),
            CauseKind::NoReadyReplica => self.no_ready_replica(group, population),
            CauseKind::Killed => (FailureMode::KilledByProbe, self.unreported_probes(group, population)),
            CauseKind::RefusedAtEntry => match self.overload(&nodes, &places_of(group)) {
                Some(Slowdown { condition, behind }) => (FailureMode::RejectedAtEntry { guard, condition }, behind),
                None => {
                    (FailureMode::RejectedAtEntry { guard, condition: None }, self.guard_of(group, population).into())
                }
            },
            CauseKind::RefusedByGuard => {
                (FailureMode::RefusedByGuard(guard), self.guard_of(group, population).into())
            }
            CauseKind::Slow(used) => self.timeout(used, group, population),
            CauseKind::Ended(outcome) => self.ending(outcome, group),
        };

        let is_within_node = matches!(group[0].kind, CauseKind::Slow(TimeUse::Within(_)) | CauseKind::Ended(_));
        let typical = group[group.len() / 2];
        let behind = if is_within_node {
            behind.then(self.hindered_behind_program(typical.node, (typical.from, typical.to)))
        } else {
            behind
        };
        (
            Failure {
                count: group.len(),
                nodes: self.explainer.node_names(&nodes),
                mode,
                sightings: sightings_of(group),
            },
            behind,
        )
    }

    /// Explains the guard that refused or delayed a group, unless the group is itself behind another failure. Probes are the
    /// exception, because a probe that waits at the entry says nothing about the requests that block it.
    pub(crate) fn guard_of(&self, group: &[RequestCause<'a>], population: Failed) -> Option<Account> {
        let is_followed = !population.is_secondary() || population == Failed::Probes && group[0].kind.is_at_entry();
        if is_followed { self.behind_guard(group, Admitter::Preceding) } else { None }
    }

    fn loss(&self, loss: CallLoss, group: &[RequestCause<'a>], population: Failed) -> (FailureMode, Chain) {
        let faults = self.faults_named_by(group);
        let places = places_of(group);
        match loss {
            CallLoss::Reconnecting => self.note_long_backoff(&faults, &places, TcpTimer::Reconnection),
            CallLoss::DeadConnection => self.note_long_backoff(&faults, &places, TcpTimer::Retransmission),
            _ => {}
        }

        let lack_of_tcp = if population.is_of_clients() { self.lack_of_tcp(loss, &faults, &places) } else { None };
        let behind = match loss {
            CallLoss::NoConnection => self.pool_holders(group),
            CallLoss::Down | CallLoss::Draining => self.short_drain(group).or(lack_of_tcp),
            _ => lack_of_tcp,
        };
        (FailureMode::Lost(loss, fault_names(&faults)), behind.into())
    }

    fn short_drain(&self, group: &[RequestCause<'a>]) -> Option<FailureCause> {
        let [only] = self.faults_named_by(group)[..] else { return None };
        let delay = self.explainer.run.scenario.rollout_of(&only.id)?.drain?.delay;
        let notice =
            callers_learn_after(&self.explainer.run.scenario.services[self.explainer.service(group[0].node)?]);
        (delay < notice).then_some(FailureCause::ShortDrain { delay, notice })
    }

    fn timeout(&self, used: TimeUse, group: &[RequestCause<'a>], population: Failed) -> (FailureMode, Chain) {
        let nodes = nodes_of(group);
        let Slowdown { condition, behind } = self.slowdown(used, &nodes, &places_of(group));
        let is_at_guard = matches!(used, TimeUse::Within(SpanKind::EntryWait | SpanKind::GuardWait));
        let mut behind = match is_at_guard && condition.is_none() {
            true => behind.then(self.guard_of(group, population)),
            false => behind.then(self.wait_for_peers(used, group)),
        };

        // Without a condition or a guard to explain the wait, the length of the timeout is the explanation.
        if let Some((caller, timeout)) = group[0].timeout
            && condition.is_none()
            && behind.0.is_empty()
            && group.iter().all(|cause| cause.timeout.is_some_and(|(_, other)| other == timeout))
        {
            behind = FailureCause::ShortTimeout { caller: self.explainer.owner(caller), timeout }.into();
        }

        let activity = self.explainer.activity(used, &nodes, (group[0].name, group[0].behind), sightings_of(group));
        let is_of_call_only = group.iter().any(|cause| cause.is_of_call_only);
        (FailureMode::TimedOut { activity, condition, is_of_call_only }, behind)
    }

    fn ending(&self, outcome: SpanOutcome, group: &[RequestCause<'a>]) -> (FailureMode, Chain) {
        let places = places_of(group);
        let reason = group[0].name.filter(|_| outcome == SpanOutcome::Unknown).map(str::to_owned);
        let faults = match outcome {
            SpanOutcome::ConnectionReset => {
                // A request that waits at a paused process is reset by a kill, although nothing has served it.
                let is_down = |&(node, (_, at)): &Whereabouts| {
                    self.explainer.simulation.time_responsive(node, at, at + Span::from_nanos(1)).is_zero()
                };
                let harm = if places.iter().all(is_down) { Harm::Kills } else { Harm::Breaks };
                active_at(&self.explainer.suspects, &places, |_, other| other == harm)
            }
            SpanOutcome::LockLost => active_at(&self.explainer.suspects, &places, separates),
            SpanOutcome::InjectedError => self.faults_named_by(group),
            _ => Vec::new(),
        };

        // These outcomes mean that an activity took too long.
        let activity = match outcome {
            SpanOutcome::Overloaded => Some(SpanKind::Queued),
            SpanOutcome::LockHeld => Some(SpanKind::LockWait),
            _ => reason.as_ref().map(|_| SpanKind::Serve),
        };
        let Slowdown { condition, behind } =
            activity.map(|kind| self.slowdown(TimeUse::Within(kind), &nodes_of(group), &places)).unwrap_or_default();
        (FailureMode::Ended { outcome, reason, faults: fault_names(&faults), condition }, behind)
    }

    /// Returns the faults that the failed spans of a group name themselves.
    pub(crate) fn faults_named_by(&self, group: &[RequestCause<'a>]) -> Vec<&'a FaultReport> {
        let names: BTreeSet<_> = group.iter().filter_map(|cause| cause.name).gather();
        self.explainer.run.faults.iter().filter(|fault| names.contains(fault.id.as_str())).collect()
    }

    /// Finds the pools that held connections at the last refusal of a group.
    fn pool_holders(&self, group: &[RequestCause<'a>]) -> Option<FailureCause> {
        let last = group.iter().max_by_key(|cause| cause.to)?;
        let held = self.explainer.simulation.connections_at_refusal(last.node, last.from)?;
        (held.callers > 0).then(|| FailureCause::PoolsHeldConnections {
            node: self.explainer.node_name(last.node),
            callers: held.callers,
            pooled: held.pooled,
            idle: held.idle,
            limit: held.limit,
        })
    }
}

/// A call that times out may end long after its cause, so its start counts. A process dies at the end of the call.
fn sightings_of(group: &[RequestCause<'_>]) -> Sightings {
    group
        .iter()
        .map(|it| if matches!(it.kind, CauseKind::Died | CauseKind::Killed) { it.to } else { it.from })
        .collect()
}
