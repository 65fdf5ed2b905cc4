//! The settings that each cause names. The search for remedies tries them first, and prefers them to other changes.

use partita_host::{CallLoss, SpanKind, SpanOutcome};

use super::chain::{Cause, Chain, Origin};
use super::load::{LoadCause, MissReason, RepeatKind, ScalingDecision, SenderName};
use super::messages::{ConsumerEvent, MessageCause, SilenceLimit};
use super::names::Owner;
use super::nodes::NodeCause;
use super::reads::{ReadCause, SourceRole};
use super::requests::{Attempt, Failure, FailureCause, FailureMode, ReplicaNeed};
use super::setting_names::{SettingName, SettingName as S};
use super::time::{Activity, Condition, TimeCause, TimeUse};
use super::weaknesses::{CallTimeout, Hop, TcpTimer, Weakness};
use super::writes::{Obstacle, WriteCause, WriteFate, WriteLoss};

/// A setting, a guard or a group of settings that bears on a cause.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct NamedSetting {
    /// The name of the field or of the guard in a scenario file.
    pub name: String,
    /// `None` for a guard or a timer that only the scenario names, such as one of a user's own kind.
    pub setting: Option<SettingName>,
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
    pub fn capacity_of(service: &str) -> Vec<Self> {
        let mut settings = Settings::default();
        settings.defence(Of(service), &[S::Cores, S::Replicas]);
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
    fn add(&mut self, place: Place<'_>, name: &str, is_cause: bool) {
        let (owner, callee) = match place {
            Of(owner) => (Some(owner), None),
            CallsTo(callee) => (None, Some(callee)),
            On(hop) | OnEndpoint(hop, _) => (Some(hop.caller.0.as_str()), Some(hop.callee.0.as_str())),
            Anywhere => (None, None),
        };
        self.0.push(NamedSetting {
            name: name.to_owned(),
            setting: SettingName::named(name),
            owner: owner.map(str::to_owned),
            callee: callee.map(str::to_owned),
            endpoint: if let OnEndpoint(_, endpoint) = place { Some(endpoint.to_owned()) } else { None },
            is_cause,
            is_removal: false,
        });
    }

    fn cause(&mut self, place: Place<'_>, settings: &[SettingName]) {
        settings.iter().for_each(|setting| self.add(place, setting.name(), true));
    }

    fn defence(&mut self, place: Place<'_>, settings: &[SettingName]) {
        settings.iter().for_each(|setting| self.add(place, setting.name(), false));
    }

    fn removal(&mut self, place: Place<'_>, guards: &[SettingName]) {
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
                Cause::StuckCalls(hop) => self.cause(On(hop), &[S::Timeout]),
                Cause::ClockOrder(_) => self.cause(Anywhere, &[S::Versions]),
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
            Weakness::SlowDrain { .. } => self.defence(Anywhere, &[S::AtOnce, S::Replicas]),
            Weakness::SlowProbe(service, _) => {
                self.cause(Of(&service.0), &[S::Period]);
                self.defence(CallsTo(&service.0), &[S::OutlierDetection]);
            }
            Weakness::SlowDisconnect { service, setting, .. } => {
                self.add(Of(&service.0), setting, true);
                self.defence(CallsTo(&service.0), &[S::OutlierDetection]);
            }
            Weakness::UncountedTimeouts(service) => self.cause(CallsTo(&service.0), &[S::Timeout]),
            Weakness::PiledSessions { client, .. } => self.cause(Of(&client.0), &[S::Attempts]),
            Weakness::StuckCalls { call, .. } | Weakness::HangingTrial { call, .. } => {
                self.cause(On(&call.hop), &[S::Timeout]);
            }
            Weakness::Probe { service, .. } => self.defence(Of(&service.0), &[S::FailureThreshold]),
            Weakness::LostCache { cache, service, .. } => {
                self.defence(Of(&cache.0), &[S::Coalesce, S::Replicas]);
                self.defence(CallsTo(&service.0), &[S::Bulkhead]);
                self.of_shedding(service);
            }
            Weakness::ColdCache(cache) => self.defence(Of(&cache.0), &[S::Replicas]),
            Weakness::AbandonedWork(service) => {
                self.cause(Anywhere, &[S::Deadlines]);
                self.of_shedding(service);
            }
            Weakness::NoShedding(service) => self.of_shedding(service),
            Weakness::NoHeadroom(service) => self.cause(Of(&service.0), &[S::Replicas, S::Cores, S::Placement]),
            Weakness::HeldWorkers { hop, .. } => {
                self.cause(On(hop), &[S::Bulkhead]);
                self.defence(On(hop), &[S::Timeout, S::CircuitBreaker]);
            }
            Weakness::EndpointHoldsSlots { hop, endpoint, .. } => {
                self.cause(OnEndpoint(hop, endpoint), &[S::Bulkhead]);
                self.defence(OnEndpoint(hop, endpoint), &[S::Timeout]);
            }
            Weakness::EndpointOpensBreaker { hop, endpoint } => {
                self.cause(OnEndpoint(hop, endpoint), &[S::CircuitBreaker]);
                self.defence(On(hop), &[S::FailureRate]);
                self.removal(On(hop), &[S::CircuitBreaker]);
            }
            Weakness::SharedBreaker(hop) => {
                self.defence(On(hop), &[S::FailureRate, S::Fallback]);
                self.removal(On(hop), &[S::CircuitBreaker]);
            }
            Weakness::LongOpenBreaker { call, .. } => self.cause(On(&call.hop), &[S::OpenFor]),
            Weakness::LongTcpBackoff { service, timer, .. } => match timer {
                TcpTimer::Retransmission => self.cause(Of(&service.0), &[S::ReconnectAfter]),
                TcpTimer::Reconnection => self.cause(Of(&service.0), &[S::ReconnectBackoff]),
            },
            Weakness::FallbackBlindsBreaker(call) => self.cause(On(&call.hop), &[S::Fallback]),
            Weakness::BreakerIgnoresSlowAnswers(call) => self.cause(On(&call.hop), &[S::SlowAfter]),
            // A breaker spares most requests the wait for an existing timeout.
            Weakness::AwaitedOptionalCall { call, timeout: CallTimeout::After(_) | CallTimeout::Unknown } => {
                self.cause(On(&call.hop), &[S::Timeout, S::CircuitBreaker]);
            }
            Weakness::AwaitedOptionalCall { call, .. } | Weakness::NoTimeout(call) => {
                self.cause(On(&call.hop), &[S::Timeout]);
            }
            Weakness::AwaitedCache(hop) => self.cause(On(hop), &[S::Timeout]),
            Weakness::NoRetry(service) => self.defence(CallsTo(&service.0), &[S::Retry, S::Attempts]),
            Weakness::SerialCalls { caller, .. } => self.cause(Of(&caller.0), &[S::AtOnce]),
            Weakness::CrowdedZone { group, .. } => self.cause(Of(&group.owner.0), &[S::Placement]),
            Weakness::SlowFailover(timers) => {
                self.add(Of(&timers.service.0), &timers.detector, true);
                self.cause(Of(&timers.service.0), &[S::PromoteAfter]);
            }
            Weakness::AwaitedSession { consumer, .. } => self.cause(Of(&consumer.0), &[S::SessionTimeout]),
            Weakness::AwaitedLease { service, .. } => self.cause(Of(&service.0), &[S::Lease]),
            Weakness::NoSpareReplica(group) => self.defence(Of(&group.owner.0), &[S::Replicas, S::Witnesses]),
            Weakness::BadReplicaStays { service, .. } => {
                self.defence(Of(&service.0), &[S::Readiness, S::Keepalive]);
                self.defence(CallsTo(&service.0), &[S::OutlierDetection]);
            }
            Weakness::RetriesReturn(replica) => {
                self.defence(CallsTo(&replica.group.owner.0), &[S::By, S::OutlierDetection]);
            }
            Weakness::EjectedHealthyReplica { replica, .. } => {
                self.defence(CallsTo(&replica.group.owner.0), &[S::MaxEjected, S::EjectedFor]);
            }
            Weakness::SingleReplica(group) => {
                self.defence(Of(&group.owner.0), &[S::Replicas, S::Readiness, S::Failover, S::Placement]);
            }
            // The causes that follow these name their settings.
            Weakness::Outlasted { .. } | Weakness::Repeats { .. } | Weakness::PromotionExceedsLimit => {}
        }
    }

    fn of_shedding(&mut self, service: &Owner) {
        self.defence(Of(&service.0), &[S::MaxWaiting, S::MaxWait, S::Bulkhead, S::AdaptiveLimit]);
    }

    fn of_failure_cause(&mut self, cause: &FailureCause) {
        match cause {
            FailureCause::Attempt(Attempt::RepeatedBy(_) | Attempt::RepeatedDelivery, failure) => {
                self.cause(Anywhere, &[S::Deduplicate]);
                self.of_failure(failure);
            }
            FailureCause::Largest { failure, .. }
            | FailureCause::Further(failure)
            | FailureCause::Attempt(_, failure) => self.of_failure(failure),
            FailureCause::ShortTimeout { caller, .. } => self.cause(Of(&caller.0), &[S::Timeout]),
            FailureCause::BreakerStayedOpen { caller, .. } => self.cause(Of(&caller.0), &[S::OpenFor]),
            FailureCause::PoolsHeldConnections { node, .. } => self.cause(CallsTo(&node.group.owner.0), &[S::Pool]),
            FailureCause::HastyRollout(_) | FailureCause::RolloutLeft { .. } => {
                self.cause(Anywhere, &[S::WaitForReady, S::MaxSurge])
            }
            FailureCause::GraceExpired(_) | FailureCause::KilledByAutoscaler(_) => self.cause(Anywhere, &[S::Grace]),
            FailureCause::ShortDrain { .. } => self.cause(Anywhere, &[S::Delay]),
            FailureCause::LateDiscovery => self.cause(Anywhere, &[S::CallersLearnAfter]),
            FailureCause::Probes(probes) if probes.is_of_dependency => self.cause(Of(&probes.service.0), &[S::Steps]),
            FailureCause::Probes(probes) if probes.is_at_entry => {
                self.cause(Of(&probes.service.0), &[S::ThroughEntry]);
                self.defence(Of(&probes.service.0), &[S::Timeout]);
            }
            FailureCause::Probes(probes) if probes.timeout.is_some() => {
                self.cause(Of(&probes.service.0), &[S::Timeout, S::ThroughEntry])
            }
            FailureCause::Leaderless(group, _) => self.of_election(&group.owner),
            FailureCause::SlowVotes { service, .. } => self.cause(Of(&service.0), &[S::ElectionTimeout]),
            _ => {}
        }
    }

    fn of_failure(&mut self, Failure { nodes, mode, .. }: &Failure) {
        let service = &nodes.group().owner.0;
        match mode {
            FailureMode::Lost(CallLoss::NoConnection, _) => self.defence(Of(service), &[S::MaxConnections]),
            FailureMode::Lost(CallLoss::Reconnecting, _) => self.cause(Of(service), &[S::ReconnectBackoff]),
            FailureMode::Lost(CallLoss::SilentConnection | CallLoss::UnansweredPing, _) => {
                self.defence(Of(service), &[S::ReconnectAfter, S::Keepalive]);
                self.defence(CallsTo(service), &[S::OutlierDetection, S::Retry, S::Attempts]);
            }
            FailureMode::Lost(CallLoss::Lost | CallLoss::Corrupted, _) => {
                self.defence(CallsTo(service), &[S::Retry, S::Attempts, S::AttemptTimeout])
            }
            FailureMode::Lost(..) | FailureMode::Died(_) => {
                self.defence(CallsTo(service), &[S::OutlierDetection, S::Retry, S::Attempts, S::AttemptTimeout]);
                self.defence(Of(service), &[S::Readiness, S::Placement, S::Replicas]);
                self.defence(Anywhere, &[S::StaleIfError, S::ResendWrites]);
            }
            FailureMode::TooFewReplicas(shortage) => {
                self.cause(Of(service), &[S::Placement]);
                self.defence(
                    Of(service),
                    match shortage.need {
                        ReplicaNeed::Confirmation => &[S::Replicas, S::WaitFor],
                        ReplicaNeed::Majority | ReplicaNeed::Copies => &[S::Replicas, S::R, S::W, S::Sloppy],
                    },
                );
            }
            FailureMode::NoFixedPrimary(..) => {
                self.cause(Of(service), &[S::Failover]);
                self.defence(Of(service), &[S::Replicas]);
            }
            FailureMode::NoLeader(_) | FailureMode::NoLeaderAgain => self.of_election(&nodes.group().owner),
            FailureMode::NoReadyReplica(_) | FailureMode::KilledByProbe => self.defence(Of(service), &[S::IfNone]),
            FailureMode::RejectedAtEntry { guard, .. } | FailureMode::RefusedByGuard(guard) => {
                self.add(Of(service), guard, false)
            }
            FailureMode::TimedOut { activity, condition, .. } => self.of_activity(activity, condition.as_ref()),
            FailureMode::Ended { outcome, .. } => match outcome {
                SpanOutcome::LockHeld => self.defence(Of(service), &[S::MaxWait]),
                SpanOutcome::LockLost => self.cause(Anywhere, &[S::Lease, S::RenewEvery]),
                SpanOutcome::Compensated => self.cause(CallsTo(service), &[S::Undo]),
                SpanOutcome::NotUnderstood => self.cause(Of(service), &[S::Understands]),
                SpanOutcome::Overloaded => self.defence(Of(service), &[S::Capacity]),
                _ => self.defence(CallsTo(service), &[S::Retry, S::OutlierDetection]),
            },
        }
    }

    fn of_election(&mut self, service: &Owner) {
        self.defence(Of(&service.0), &[S::ElectionTimeout, S::PreVote, S::CheckQuorum, S::Failover]);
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
            (TimeUse::LostCall, _) => self.cause(CallsTo(service), &[S::Timeout, S::AttemptTimeout]),
            (TimeUse::Retransmission, _) => self.defence(CallsTo(service), &[S::Hedge, S::Retry, S::AttemptTimeout]),
            (TimeUse::Within(SpanKind::GuardWait), Some("connection_pool")) => self.cause(Of(service), &[S::Pool]),
            (TimeUse::Within(SpanKind::GuardWait), Some(guard)) => self.add(Of(service), guard, false),
            (TimeUse::Within(SpanKind::EntryWait), _) => self.defence(Of(service), &[S::MaxConcurrent]),
            (TimeUse::Within(SpanKind::Backoff), _) => self.cause(Of(service), &[S::Backoff]),
            (TimeUse::Within(SpanKind::CoreWait), _) => {
                self.defence(CallsTo(service), &[S::By]);
                self.defence(Of(service), &[S::Cores, S::Replicas]);
            }
            _ => {}
        }

        if let Some(Condition::FaultActive(..)) = condition {
            self.defence(CallsTo(service), &[S::Timeout, S::CircuitBreaker, S::Bulkhead, S::By]);
        }
    }

    fn of_load(&mut self, cause: &LoadCause) {
        match cause {
            LoadCause::Demand(load) => {
                self.defence(Of(&load.service.0), &[S::Replicas, S::Cores]);
                for (_, sender) in &load.senders {
                    self.of_sender(sender);
                }
            }
            LoadCause::LongJobs { service, .. } => self.cause(Of(&service.0), &[S::Cores]),
            LoadCause::LargestSender { sender, .. } => self.of_sender(sender),
            LoadCause::Repeats(shares) => self.of_repeats(shares[0].1, &shares[0].2),
            LoadCause::Scaling(service, ScalingDecision::AtMaximum(_)) => self.cause(Of(&service.0), &[S::Max]),
            LoadCause::Scaling(service, _) => self.cause(Of(&service.0), &[S::Target, S::Min]),
            LoadCause::Stampede { cache, .. } => self.cause(Of(&cache.0), &[S::Coalesce, S::Leases]),
            LoadCause::Misses { shares, .. } => match shares[0].1 {
                MissReason::Expired => self.defence(Anywhere, &[S::Ttl]),
                MissReason::Evicted | MissReason::Dropped => self.defence(Anywhere, &[S::Capacity]),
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
                self.cause(Of(&owner.0), &[S::Budget]);
                self.defence(Of(&owner.0), &[S::Attempts, S::CircuitBreaker, S::Throttle]);
                self.removal(Of(&owner.0), &[S::Retry]);
            }
            RepeatKind::Hedge => self.cause(Of(&owner.0), &[S::Hedge]),
            RepeatKind::Redelivery => self.defence(Anywhere, &[S::VisibilityTimeout]),
            RepeatKind::Redirect | RepeatKind::Failover => {}
        }
    }

    fn of_message(&mut self, cause: &MessageCause) {
        match cause {
            MessageCause::DeliveryLost(_, limit)
            | MessageCause::LateFirstDelivery(_, Some(limit))
            | MessageCause::LateRedelivery(_, Some(limit))
            | MessageCause::Stall(_, Some(limit)) => match limit {
                SilenceLimit::SessionTimeout => self.cause(Anywhere, &[S::SessionTimeout]),
                SilenceLimit::VisibilityTimeout => self.cause(Anywhere, &[S::VisibilityTimeout]),
            },
            MessageCause::Growth { .. } => self.defence(Anywhere, &[S::AtOnce, S::Replicas, S::Partitions]),
            MessageCause::AllPlacesTaken { worker, .. } => self.cause(Of(&worker.0), &[S::AtOnce]),
            MessageCause::Retention(topic, _) => self.cause(Of(&topic.0), &[S::KeepFor]),
            MessageCause::FailedRedelivery(_, queue) => self.cause(Of(&queue.0), &[S::VisibilityTimeout]),
            MessageCause::OneAtATime(queue) => self.cause(Of(&queue.0), &[S::Order]),
            MessageCause::HotPartition(..) => self.defence(Anywhere, &[S::Partitions]),
            MessageCause::Uncommitted(_) => self.cause(Anywhere, &[S::CommitEvery]),
            MessageCause::VisibilityExpired { queue, .. } | MessageCause::AlwaysOverdue { queue, .. } => {
                self.cause(Of(&queue.0), &[S::VisibilityTimeout]);
                self.cause(Anywhere, &[S::Heartbeat]);
            }
            MessageCause::MaxPollExpired { member, .. } => {
                self.cause(Of(&member.group.owner.0), &[S::MaxPoll, S::Batch])
            }
            MessageCause::ConsumerEvents(service, counts)
                if counts.iter().any(|(event, _)| matches!(event, ConsumerEvent::SlowBatch)) =>
            {
                self.cause(Of(&service.0), &[S::MaxPoll, S::Batch]);
            }
            MessageCause::Skipped(consumer) => self.cause(Of(&consumer.0), &[S::OnFailure]),
            MessageCause::AcknowledgedEarly(worker) => self.of_early_acknowledgement(&worker.0),
            MessageCause::GivenUp(queue) => self.cause(Of(&queue.0), &[S::MaxReceives]),
            MessageCause::Reordered(queue) => self.cause(Of(&queue.0), &[S::Order]),
            MessageCause::Destroyed(queue, _) => self.cause(Of(&queue.group.owner.0), &[S::Durable, S::Replicas]),
            _ => {}
        }
    }

    /// A later acknowledgement leads to redeliveries, which have to come in time and must not take effect twice.
    fn of_early_acknowledgement(&mut self, worker: &str) {
        self.cause(Of(worker), &[S::Acknowledge]);
        self.defence(Anywhere, &[S::Deduplicate, S::VisibilityTimeout, S::SessionTimeout]);
    }

    fn of_node(&mut self, cause: &NodeCause) {
        match cause {
            NodeCause::WaitsForPeers { node, .. } => {
                self.defence(Of(&node.group.owner.0), &[S::WaitFor, S::R, S::W, S::Replicas])
            }
            NodeCause::FellBackToAsync(primary) => self.cause(Of(&primary.group.owner.0), &[S::ElseAfter]),
            NodeCause::LeaseExpired(_) => self.cause(Anywhere, &[S::Fencing, S::RenewEvery, S::Lease]),
            NodeCause::HolderKilled { .. } => self.cause(Anywhere, &[S::Lease]),
            NodeCause::SharedLock(service, _) => self.cause(Of(&service.0), &[S::Key]),
            NodeCause::RemovedSafeguards(service, _) => self.cause(Of(&service.0), &[S::Without]),
            _ => {}
        }
    }

    fn of_read(&mut self, cause: &ReadCause) {
        match cause {
            ReadCause::Source(node, role) => {
                let service = &node.group.owner.0;
                match role {
                    SourceRole::Cache => self.defence(Of(service), &[S::Ttl]),
                    SourceRole::DeposedLeader { .. } => self.cause(Of(service), &[S::Reads, S::Fence]),
                    SourceRole::NewLeader { .. } => self.cause(Of(service), &[S::WaitFor]),
                    SourceRole::Follower(_) => self.cause(Anywhere, &[S::Reads]),
                    SourceRole::Unwritten { .. }
                    | SourceRole::Reverted { .. }
                    | SourceRole::Writer
                    | SourceRole::PeerOf(_) => {}
                }
            }
            ReadCause::Refilled { .. } => self.cause(Anywhere, &[S::Leases]),
            ReadCause::DisjointQuorums { service, .. } => self.cause(Of(&service.0), &[S::R, S::W]),
            _ => {}
        }
    }

    fn of_write(&mut self, cause: &WriteCause) {
        match cause {
            WriteCause::KilledAfterAcknowledgement { node, .. } => {
                self.cause(Of(&node.group.owner.0), &[S::Durable, S::Replicas, S::Writes])
            }
            WriteCause::Unsynced(store) => self.cause(Of(&store.0), &[S::Sync]),
            WriteCause::VolatileDisk(store) => self.cause(Of(&store.0), &[S::Persistent]),
            WriteCause::Late(_, obstacle) => self.of_obstacle(obstacle),
            WriteCause::KeyForgotten(service, _) => self.cause(Of(&service.0), &[S::Deduplicate, S::DeduplicateFor]),
            WriteCause::Doubled(duplication) => self.of_duplicates(&duplication.store),
            WriteCause::Fate(store, WriteFate::Kept(_)) => self.defence(CallsTo(&store.0), &[S::Undo]),
            // Only a worker that acknowledges after its work gets another chance to finish a write.
            WriteCause::Fate(..) => self.defence(Anywhere, &[S::Acknowledge]),
            _ => {}
        }
    }

    fn of_duplicates(&mut self, store: &str) {
        self.cause(Of(store), &[S::Deduplicate]);
        self.defence(Anywhere, &[S::DeduplicateFor, S::RememberFor, S::ResendWrites]);
    }

    fn of_loss(&mut self, loss: &WriteLoss) {
        match loss {
            WriteLoss::Discarded(_) => self.cause(Anywhere, &[S::WaitFor, S::Fence]),
            WriteLoss::Overwritten(_) => {
                self.cause(Anywhere, &[S::Fencing]);
                self.defence(Anywhere, &[S::RenewEvery, S::Lease]);
            }
            WriteLoss::ConcurrentInsert { store, .. } => self.cause(Of(store), &[S::Versions]),
            WriteLoss::Overtaken { .. } => self.cause(Anywhere, &[S::Order]),
            WriteLoss::Undelivered(_, obstacles) => obstacles.iter().for_each(|obstacle| self.of_obstacle(obstacle)),
            WriteLoss::Compensated { .. } | WriteLoss::BlankReplicas => {}
        }
    }

    fn of_obstacle(&mut self, obstacle: &Obstacle) {
        match obstacle {
            Obstacle::DeadLetters { queue, .. } => self.cause(Of(queue), &[S::MaxReceives]),
            Obstacle::DeadLetterMove { .. } => self.cause(Anywhere, &[S::MaxReceives]),
            Obstacle::EarlyCommit { consumer } => self.of_early_acknowledgement(consumer),
            Obstacle::Skipped { consumer, .. } => self.cause(Of(consumer), &[S::OnFailure]),
            Obstacle::Expired { source, .. } => self.cause(Of(source), &[S::KeepFor]),
            Obstacle::NotPassedOn { .. } | Obstacle::NoConsumer { .. } | Obstacle::ShortSettle => {}
        }
    }
}
