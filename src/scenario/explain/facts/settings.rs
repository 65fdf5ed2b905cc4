//! The settings that each cause names. The search for remedies tries them first, and prefers them to other changes.

use partita_host::{CallLoss, SpanKind, SpanOutcome};

use super::chain::{Cause, Chain, Origin};
use super::load::{LoadCause, MissReason, RepeatKind, ScalingDecision, SenderName};
use super::messages::{ConsumerEvent, MessageCause, SilenceLimit};
use super::names::Owner;
use super::nodes::NodeCause;
use super::reads::{ReadCause, SourceRole};
use super::requests::{Attempt, Failure, FailureCause, FailureMode, ReplicaNeed};
use super::time::{Activity, Condition, TimeCause, TimeUse};
use super::weaknesses::{CallTimeout, Hop, TcpTimer, Weakness};
use super::writes::{Obstacle, WriteCause, WriteFate, WriteLoss};

/// A setting, a guard or a group of settings that bears on a cause.
#[derive(Clone, PartialEq, Eq, Debug)]
#[non_exhaustive]
pub struct NamedSetting {
    /// The name of the field or of the guard in a scenario file.
    pub name: String,
    /// The service or client that has the setting; `None` for any.
    pub owner: Option<String>,
    /// The service that is called, if the setting belongs to a call.
    pub callee: Option<String>,
    /// The endpoint whose steps have the call; `None` for any.
    pub endpoint: Option<String>,
    /// Whether the setting's value is the cause. Otherwise the setting is a usual defence against the cause.
    pub is_cause: bool,
    /// Whether the guard of this name should go.
    pub is_removal: bool,
}

impl NamedSetting {
    /// Returns the settings that give a service more capacity, as defences.
    #[must_use]
    pub fn capacity_of(service: &str) -> Vec<Self> {
        let mut settings = Settings::default();
        settings.defence(Of(service), &["cores", "replicas"]);
        settings.0
    }
}

/// Returns the settings of all causes in a chain.
pub(crate) fn named_settings(causes: &Chain) -> Vec<NamedSetting> {
    let mut settings = Settings::default();
    settings.chain(causes);
    settings.0
}

/// Where a setting is written.
#[derive(Clone, Copy)]
enum Place<'a> {
    Of(&'a str),
    CallsTo(&'a str),
    On(&'a Hop),
    OnEndpoint(&'a Hop, &'a str),
    Anywhere,
}

use Place::{Anywhere, CallsTo, Of, On, OnEndpoint};

#[derive(Default)]
struct Settings(Vec<NamedSetting>);

impl Settings {
    fn add(&mut self, place: Place<'_>, names: &[&str], is_cause: bool) {
        let (owner, callee) = match place {
            Of(owner) => (Some(owner), None),
            CallsTo(callee) => (None, Some(callee)),
            On(hop) | OnEndpoint(hop, _) => (Some(hop.caller.0.as_str()), Some(hop.callee.0.as_str())),
            Anywhere => (None, None),
        };
        self.0.extend(names.iter().map(|&name| NamedSetting {
            name: name.to_owned(),
            owner: owner.map(str::to_owned),
            callee: callee.map(str::to_owned),
            endpoint: if let OnEndpoint(_, endpoint) = place { Some(endpoint.to_owned()) } else { None },
            is_cause,
            is_removal: false,
        }));
    }

    fn cause(&mut self, place: Place<'_>, names: &[&str]) {
        self.add(place, names, true);
    }

    fn defence(&mut self, place: Place<'_>, names: &[&str]) {
        self.add(place, names, false);
    }

    fn removal(&mut self, place: Place<'_>, guards: &[&str]) {
        self.defence(place, guards);
        self.0.iter_mut().rev().take(guards.len()).for_each(|setting| setting.is_removal = true);
    }

    fn chain(&mut self, causes: &Chain) {
        for cause in &causes.0 {
            match cause {
                Cause::Weaknesses(found) => self.of_weaknesses(found),
                Cause::Failure(cause) => self.of_failure_cause(cause),
                Cause::Time(cause) => self.of_time(cause),
                Cause::Load(cause) => self.of_load(cause),
                Cause::Message(cause) => self.of_message(cause),
                Cause::Node(cause) => self.of_node(cause),
                Cause::Read(cause) => self.of_read(cause),
                Cause::Write(cause) => self.of_write(cause),
                Cause::Requests(causes)
                | Cause::Lesser(causes)
                | Cause::Check(_, causes)
                | Cause::Origin(Origin::Store { causes, .. }) => self.chain(causes),
                Cause::LostWrite { loss, behind, .. } => {
                    loss.iter().for_each(|loss| self.of_loss(loss));
                    self.chain(behind);
                }
                Cause::ClockOrder(_) => self.cause(Anywhere, &["versions"]),
                Cause::Origin(Origin::InFrontOf { resent: Some(resent), .. }) => self.of_duplicates(&resent.store),
                Cause::Origin(_) | Cause::FirstElection(..) => {}
            }
        }
    }

    fn of_weaknesses(&mut self, weaknesses: &[Weakness]) {
        let first = self.0.len();
        weaknesses.iter().for_each(|weakness| self.of_weakness(weakness));

        // The others only explain why a misleading probe failed this time.
        if weaknesses.iter().any(|weakness| matches!(weakness, Weakness::Probe { .. })) {
            self.0[first..].iter_mut().for_each(|setting| setting.is_cause = false);
        }
    }

    fn of_weakness(&mut self, weakness: &Weakness) {
        match weakness {
            Weakness::SlowDrain { .. } => self.defence(Anywhere, &["at_once", "replicas"]),
            Weakness::SlowProbe(service, _) => {
                self.cause(Of(&service.0), &["period"]);
                self.defence(CallsTo(&service.0), &["outlier_detection"]);
            }
            Weakness::SlowDisconnect { service, setting, .. } => {
                self.cause(Of(&service.0), &[setting]);
                self.defence(CallsTo(&service.0), &["outlier_detection"]);
            }
            Weakness::UncountedTimeouts(service) => self.cause(CallsTo(&service.0), &["timeout"]),
            Weakness::PiledSessions { client, .. } => self.cause(Of(&client.0), &["guards"]),
            Weakness::StuckCalls { call, .. } => self.cause(On(&call.hop), &["timeout"]),
            Weakness::Probe { service, .. } => self.defence(Of(&service.0), &["failure_threshold"]),
            Weakness::LostCache { cache, service, .. } => {
                self.defence(Of(&cache.0), &["coalesce", "replicas"]);
                self.defence(CallsTo(&service.0), &["bulkhead"]);
                self.of_shedding(service);
            }
            Weakness::ColdCache(cache) => self.defence(Of(&cache.0), &["replicas"]),
            Weakness::AbandonedWork(service) => {
                self.cause(Anywhere, &["deadlines"]);
                self.of_shedding(service);
            }
            Weakness::NoShedding(service) => self.of_shedding(service),
            Weakness::NoHeadroom(service) => self.cause(Of(&service.0), &["replicas", "cores", "placement"]),
            Weakness::HeldWorkers { hop, .. } => {
                self.cause(On(hop), &["bulkhead"]);
                self.defence(On(hop), &["timeout", "circuit_breaker"]);
            }
            Weakness::EndpointHoldsSlots { hop, endpoint, .. } => {
                self.cause(OnEndpoint(hop, endpoint), &["bulkhead"]);
                self.defence(OnEndpoint(hop, endpoint), &["timeout"]);
            }
            Weakness::EndpointOpensBreaker { hop, endpoint } => {
                self.cause(OnEndpoint(hop, endpoint), &["circuit_breaker"]);
                self.defence(On(hop), &["failure_rate"]);
                self.removal(On(hop), &["circuit_breaker"]);
            }
            Weakness::SharedBreaker(hop) => {
                self.defence(On(hop), &["failure_rate", "fallback"]);
                self.removal(On(hop), &["circuit_breaker"]);
            }
            Weakness::LongOpenBreaker { call, .. } => self.cause(On(&call.hop), &["open_for"]),
            Weakness::LongTcpBackoff { service, timer, .. } => match timer {
                TcpTimer::Retransmission => self.cause(Of(&service.0), &["reconnect_after"]),
                TcpTimer::Reconnection => self.cause(Of(&service.0), &["reconnect_backoff"]),
            },
            Weakness::FallbackBlindsBreaker(call) => self.cause(On(&call.hop), &["fallback"]),
            Weakness::BreakerIgnoresSlowAnswers(call) => self.cause(On(&call.hop), &["slow_after"]),
            // A breaker spares most requests the wait for an existing timeout.
            Weakness::AwaitedOptionalCall { call, timeout: CallTimeout::After(_) | CallTimeout::Unknown } => {
                self.cause(On(&call.hop), &["timeout", "circuit_breaker"]);
            }
            Weakness::AwaitedOptionalCall { call, .. } | Weakness::NoTimeout(call) => {
                self.cause(On(&call.hop), &["timeout"]);
            }
            Weakness::AwaitedCache(hop) => self.cause(On(hop), &["timeout"]),
            Weakness::NoRetry(service) => self.defence(CallsTo(&service.0), &["retry", "attempts"]),
            Weakness::SerialCalls { caller, .. } => self.cause(Of(&caller.0), &["at_once"]),
            Weakness::CrowdedZone { group, .. } => self.cause(Of(&group.owner.0), &["placement"]),
            Weakness::SlowFailover(timers) => self.cause(Of(&timers.service.0), &[&timers.detector, "promote_after"]),
            Weakness::AwaitedSession { consumer, .. } => self.cause(Of(&consumer.0), &["session_timeout"]),
            Weakness::AwaitedLease { service, .. } => self.cause(Of(&service.0), &["lease"]),
            Weakness::NoSpareReplica(group) => self.defence(Of(&group.owner.0), &["replicas", "witnesses"]),
            Weakness::BadReplicaStays { service, .. } => {
                self.defence(Of(&service.0), &["readiness", "keepalive"]);
                self.defence(CallsTo(&service.0), &["outlier_detection"]);
            }
            Weakness::SingleReplica(group) => {
                self.defence(Of(&group.owner.0), &["replicas", "readiness", "failover", "placement"]);
            }
            // The causes that follow these name their settings.
            Weakness::Outlasted { .. } | Weakness::Repeats { .. } | Weakness::PromotionExceedsLimit => {}
        }
    }

    fn of_shedding(&mut self, service: &Owner) {
        self.defence(Of(&service.0), &["max_waiting", "max_wait", "bulkhead", "adaptive_limit"]);
    }

    fn of_failure_cause(&mut self, cause: &FailureCause) {
        match cause {
            FailureCause::Attempt(Attempt::RepeatedBy(_) | Attempt::RepeatedDelivery, failure) => {
                self.cause(Anywhere, &["deduplicate"]);
                self.of_failure(failure);
            }
            FailureCause::Largest { failure, .. }
            | FailureCause::Further(failure)
            | FailureCause::Attempt(_, failure) => self.of_failure(failure),
            FailureCause::ShortTimeout { caller, .. } => self.cause(Of(&caller.0), &["timeout"]),
            FailureCause::BreakerStayedOpen { caller, .. } => self.cause(Of(&caller.0), &["open_for"]),
            FailureCause::PoolsHeldConnections { node, .. } => self.cause(CallsTo(&node.group.owner.0), &["pool"]),
            FailureCause::HastyRollout(_) | FailureCause::RolloutLeft { .. } => {
                self.cause(Anywhere, &["wait_for_ready", "max_surge"])
            }
            FailureCause::GraceExpired(_) | FailureCause::KilledByAutoscaler(_) => self.cause(Anywhere, &["grace"]),
            FailureCause::ShortDrain { .. } => self.cause(Anywhere, &["delay"]),
            FailureCause::LateDiscovery => self.cause(Anywhere, &["callers_learn_after"]),
            FailureCause::Probes(probes) if probes.is_of_dependency => self.cause(Of(&probes.service.0), &["steps"]),
            FailureCause::Probes(probes) if probes.is_at_entry => {
                self.cause(Of(&probes.service.0), &["through_entry"]);
                self.defence(Of(&probes.service.0), &["timeout"]);
            }
            FailureCause::Probes(probes) if probes.timeout.is_some() => {
                self.cause(Of(&probes.service.0), &["timeout", "through_entry"])
            }
            FailureCause::Leaderless(group, _) => self.of_election(&group.owner),
            FailureCause::SlowVotes { service, .. } => self.cause(Of(&service.0), &["election_timeout"]),
            _ => {}
        }
    }

    fn of_failure(&mut self, Failure { nodes, mode, .. }: &Failure) {
        let service = &nodes.group().owner.0;
        match mode {
            FailureMode::Lost(CallLoss::NoConnection, _) => self.defence(Of(service), &["max_connections"]),
            FailureMode::Lost(CallLoss::Reconnecting, _) => self.cause(Of(service), &["reconnect_backoff"]),
            FailureMode::Lost(CallLoss::SilentConnection | CallLoss::UnansweredPing, _) => {
                self.defence(Of(service), &["reconnect_after", "keepalive"]);
                self.defence(CallsTo(service), &["outlier_detection", "retry", "attempts"]);
            }
            FailureMode::Lost(CallLoss::Lost | CallLoss::Corrupted, _) => {
                self.defence(CallsTo(service), &["retry", "attempts", "attempt_timeout"])
            }
            FailureMode::Lost(..) | FailureMode::Died(_) => {
                self.defence(CallsTo(service), &["outlier_detection", "retry", "attempts", "attempt_timeout"]);
                self.defence(Of(service), &["readiness", "placement", "replicas"]);
                self.defence(Anywhere, &["stale_if_error", "resend_writes"]);
            }
            FailureMode::TooFewReplicas(shortage) => {
                self.cause(Of(service), &["placement"]);
                self.defence(
                    Of(service),
                    match shortage.need {
                        ReplicaNeed::Confirmation => &["replicas", "wait_for"],
                        ReplicaNeed::Majority | ReplicaNeed::Copies => &["replicas", "r", "w", "sloppy"],
                    },
                );
            }
            FailureMode::NoFixedPrimary(..) => {
                self.cause(Of(service), &["failover"]);
                self.defence(Of(service), &["replicas"]);
            }
            FailureMode::NoLeader(_) | FailureMode::NoLeaderAgain => self.of_election(&nodes.group().owner),
            FailureMode::NoReadyReplica(_) | FailureMode::KilledByProbe => self.defence(Of(service), &["if_none"]),
            FailureMode::RejectedAtEntry { guard, .. } | FailureMode::RefusedByGuard(guard) => {
                self.defence(Of(service), &[guard])
            }
            FailureMode::TimedOut { activity, condition, .. } => self.of_activity(activity, condition.as_ref()),
            FailureMode::Ended { outcome, .. } => match outcome {
                SpanOutcome::LockHeld => self.defence(Of(service), &["max_wait"]),
                SpanOutcome::LockLost => self.cause(Anywhere, &["lease", "renew_every"]),
                SpanOutcome::Compensated => self.cause(CallsTo(service), &["undo"]),
                SpanOutcome::NotUnderstood => self.cause(Of(service), &["understands"]),
                SpanOutcome::Overloaded => self.defence(Of(service), &["capacity"]),
                _ => self.defence(CallsTo(service), &["retry", "outlier_detection"]),
            },
        }
    }

    fn of_election(&mut self, service: &Owner) {
        self.defence(Of(&service.0), &["election_timeout", "pre_vote", "check_quorum", "failover"]);
    }

    fn of_time(&mut self, cause: &TimeCause) {
        match cause {
            TimeCause::LateAnswers { shares, .. } | TimeCause::BatchItems(shares) => {
                self.of_activity(&shares.0[0].1, None)
            }
            TimeCause::LargestPart(activity, condition) => self.of_activity(activity, Some(condition)),
            TimeCause::LargestShare { activity, condition, .. } | TimeCause::LongestWait(activity, condition) => {
                self.of_activity(activity, condition.as_ref())
            }
            TimeCause::Halted(_) => {}
        }
    }

    fn of_activity(&mut self, activity: &Activity, condition: Option<&Condition>) {
        let service = &activity.nodes.group().owner.0;
        match (activity.used, activity.guard.as_deref()) {
            (TimeUse::LostCall, _) => self.cause(CallsTo(service), &["timeout", "attempt_timeout"]),
            (TimeUse::Retransmission, _) => self.defence(CallsTo(service), &["hedge", "retry", "attempt_timeout"]),
            (TimeUse::Within(SpanKind::GuardWait), Some("connection_pool")) => self.cause(Of(service), &["pool"]),
            (TimeUse::Within(SpanKind::GuardWait), Some(guard)) => self.defence(Of(service), &[guard]),
            (TimeUse::Within(SpanKind::EntryWait), _) => self.defence(Of(service), &["max_concurrent"]),
            (TimeUse::Within(SpanKind::Backoff), _) => self.cause(Of(service), &["backoff"]),
            (TimeUse::Within(SpanKind::CoreWait), _) => {
                self.defence(CallsTo(service), &["by"]);
                self.defence(Of(service), &["cores", "replicas"]);
            }
            _ => {}
        }

        if let Some(Condition::FaultActive(..)) = condition {
            self.defence(CallsTo(service), &["timeout", "circuit_breaker", "bulkhead", "by"]);
        }
    }

    fn of_load(&mut self, cause: &LoadCause) {
        match cause {
            LoadCause::Demand(load) => {
                self.defence(Of(&load.service.0), &["replicas", "cores"]);
                for (_, sender) in &load.senders {
                    self.of_sender(sender);
                }
            }
            LoadCause::LongJobs { service, .. } => self.cause(Of(&service.0), &["cores"]),
            LoadCause::LargestSender { sender, .. } => self.of_sender(sender),
            LoadCause::Repeats(shares) => self.of_repeats(shares[0].1, &shares[0].2),
            LoadCause::Scaling(service, ScalingDecision::AtMaximum(_)) => self.cause(Of(&service.0), &["max"]),
            LoadCause::Scaling(service, _) => self.cause(Of(&service.0), &["target", "min"]),
            LoadCause::Stampede { cache, .. } => self.cause(Of(&cache.0), &["coalesce", "leases"]),
            LoadCause::Misses { shares, .. } => match shares[0].1 {
                MissReason::Expired => self.defence(Anywhere, &["ttl"]),
                MissReason::Evicted | MissReason::Dropped => self.defence(Anywhere, &["capacity"]),
                _ => {}
            },
            _ => {}
        }
    }

    fn of_sender(&mut self, sender: &SenderName) {
        if let SenderName::Repeats(kind, owner) = sender {
            self.of_repeats(*kind, owner);
        }
    }

    fn of_repeats(&mut self, kind: RepeatKind, owner: &Owner) {
        match kind {
            RepeatKind::Retry => {
                self.cause(Of(&owner.0), &["budget"]);
                self.defence(Of(&owner.0), &["attempts", "circuit_breaker", "throttle"]);
                self.removal(Of(&owner.0), &["retry"]);
            }
            RepeatKind::Hedge => self.cause(Of(&owner.0), &["hedge"]),
            RepeatKind::Redelivery => self.defence(Anywhere, &["visibility_timeout"]),
            RepeatKind::Redirect | RepeatKind::Failover => {}
        }
    }

    fn of_message(&mut self, cause: &MessageCause) {
        match cause {
            MessageCause::DeliveryLost(_, limit)
            | MessageCause::LateFirstDelivery(_, Some(limit))
            | MessageCause::LateRedelivery(_, Some(limit))
            | MessageCause::Stall(_, Some(limit)) => match limit {
                SilenceLimit::SessionTimeout => self.cause(Anywhere, &["session_timeout"]),
                SilenceLimit::VisibilityTimeout => self.cause(Anywhere, &["visibility_timeout"]),
            },
            MessageCause::Growth { .. } => self.defence(Anywhere, &["at_once", "replicas", "partitions"]),
            MessageCause::AllPlacesTaken { worker, .. } => self.cause(Of(&worker.0), &["at_once"]),
            MessageCause::Retention(topic, _) => self.cause(Of(&topic.0), &["keep_for"]),
            MessageCause::FailedRedelivery(_, queue) => self.cause(Of(&queue.0), &["visibility_timeout"]),
            MessageCause::OneAtATime(queue) => self.cause(Of(&queue.0), &["order"]),
            MessageCause::HotPartition(..) => self.defence(Anywhere, &["partitions"]),
            MessageCause::Uncommitted(_) => self.cause(Anywhere, &["commit_every"]),
            MessageCause::VisibilityExpired { queue, .. } | MessageCause::AlwaysOverdue { queue, .. } => {
                self.cause(Of(&queue.0), &["visibility_timeout"]);
                self.cause(Anywhere, &["heartbeat"]);
            }
            MessageCause::MaxPollExpired { member, .. } => {
                self.cause(Of(&member.group.owner.0), &["max_poll", "batch"])
            }
            MessageCause::ConsumerEvents(service, counts)
                if counts.iter().any(|(event, _)| matches!(event, ConsumerEvent::SlowBatch)) =>
            {
                self.cause(Of(&service.0), &["max_poll", "batch"]);
            }
            MessageCause::Skipped(consumer) => self.cause(Of(&consumer.0), &["on_failure"]),
            MessageCause::AcknowledgedEarly(worker) => self.of_early_acknowledgement(&worker.0),
            MessageCause::GivenUp(queue) => self.cause(Of(&queue.0), &["max_receives"]),
            MessageCause::Reordered(queue) => self.cause(Of(&queue.0), &["order"]),
            MessageCause::Destroyed(queue, _) => self.cause(Of(&queue.group.owner.0), &["durable", "replicas"]),
            _ => {}
        }
    }

    /// A later acknowledgement leads to redeliveries, which have to come in time and must not take effect twice.
    fn of_early_acknowledgement(&mut self, worker: &str) {
        self.cause(Of(worker), &["acknowledge"]);
        self.defence(Anywhere, &["deduplicate", "visibility_timeout", "session_timeout"]);
    }

    fn of_node(&mut self, cause: &NodeCause) {
        match cause {
            NodeCause::WaitsForPeers { node, .. } => {
                self.defence(Of(&node.group.owner.0), &["wait_for", "r", "w", "replicas"])
            }
            NodeCause::FellBackToAsync(primary) => self.cause(Of(&primary.group.owner.0), &["else_after"]),
            NodeCause::LeaseExpired(_) => self.cause(Anywhere, &["fencing", "renew_every", "lease"]),
            NodeCause::HolderKilled { .. } => self.cause(Anywhere, &["lease"]),
            NodeCause::SharedLock(service, _) => self.cause(Of(&service.0), &["key"]),
            NodeCause::RemovedSafeguards(service, _) => self.cause(Of(&service.0), &["without"]),
            _ => {}
        }
    }

    fn of_read(&mut self, cause: &ReadCause) {
        match cause {
            ReadCause::Source(node, role) => {
                let service = &node.group.owner.0;
                match role {
                    SourceRole::Cache => self.defence(Of(service), &["ttl"]),
                    SourceRole::DeposedLeader { .. } => self.cause(Of(service), &["reads", "fence"]),
                    SourceRole::NewLeader { .. } => self.cause(Of(service), &["wait_for"]),
                    SourceRole::Follower(_) => self.cause(Anywhere, &["reads"]),
                    SourceRole::Unwritten | SourceRole::Writer | SourceRole::PeerOf(_) => {}
                }
            }
            ReadCause::Refilled { .. } => self.cause(Anywhere, &["leases"]),
            ReadCause::DisjointQuorums { service, .. } => self.cause(Of(&service.0), &["r", "w"]),
            _ => {}
        }
    }

    fn of_write(&mut self, cause: &WriteCause) {
        match cause {
            WriteCause::KilledAfterAcknowledgement { node, .. } => {
                self.cause(Of(&node.group.owner.0), &["durable", "replicas", "writes"])
            }
            WriteCause::Unsynced(store) => self.cause(Of(&store.0), &["sync"]),
            WriteCause::Late(_, obstacle) => self.of_obstacle(obstacle),
            WriteCause::KeyForgotten(service, _) => self.cause(Of(&service.0), &["deduplicate", "deduplicate_for"]),
            WriteCause::Doubled(duplication) => self.of_duplicates(&duplication.store),
            WriteCause::Fate(store, WriteFate::Kept(_)) => self.defence(CallsTo(&store.0), &["undo"]),
            // Only a worker that acknowledges after its work gets another chance to finish a write.
            WriteCause::Fate(..) => self.defence(Anywhere, &["acknowledge"]),
            _ => {}
        }
    }

    fn of_duplicates(&mut self, store: &str) {
        self.cause(Of(store), &["deduplicate"]);
        self.defence(Anywhere, &["deduplicate_for", "remember_for", "resend_writes"]);
    }

    fn of_loss(&mut self, loss: &WriteLoss) {
        match loss {
            WriteLoss::Discarded(_) => self.cause(Anywhere, &["wait_for", "fence"]),
            WriteLoss::Overwritten(_) => {
                self.cause(Anywhere, &["fencing"]);
                self.defence(Anywhere, &["renew_every", "lease"]);
            }
            WriteLoss::Overtaken { .. } => self.cause(Anywhere, &["order"]),
            WriteLoss::Undelivered(_, obstacles) => obstacles.iter().for_each(|obstacle| self.of_obstacle(obstacle)),
            WriteLoss::Compensated { .. } | WriteLoss::BlankReplicas => {}
        }
    }

    fn of_obstacle(&mut self, obstacle: &Obstacle) {
        match obstacle {
            Obstacle::DeadLetters { queue, .. } => self.cause(Of(queue), &["max_receives"]),
            Obstacle::DeadLetterMove { .. } => self.cause(Anywhere, &["max_receives"]),
            Obstacle::EarlyCommit { consumer } => self.of_early_acknowledgement(consumer),
            Obstacle::Skipped { consumer, .. } => self.cause(Of(consumer), &["on_failure"]),
            Obstacle::Expired { source, .. } => self.cause(Of(source), &["keep_for"]),
            Obstacle::NotPassedOn { .. } | Obstacle::NoConsumer { .. } | Obstacle::ShortSettle => {}
        }
    }
}
