//! Why requests, calls and probes failed.

use partita_host::{CallLoss, SpanOutcome};
use partita_kernel::{Span, Time};

use super::names::{Faults, Group, NodeName, Nodes, Owner};
use super::time::{Activity, Condition, Sightings};

#[derive(Clone, Debug)]
pub(crate) enum FailureCause {
    /// The most common failure among `total` failures.
    Largest {
        of: Failed,
        total: usize,
        failure: Failure,
    },
    /// A less common failure of clients' operations.
    Further(Failure),
    /// The number of operations whose failures are too rare to list.
    Unlisted(usize),
    Attempt(Attempt, Failure),
    /// Most of the failed operations are of one kind, although that kind does not dominate the load.
    OneKind {
        are_reads: bool,
        count: usize,
        total: usize,
    },
    /// The number of operations that never got a session.
    NeverStarted(u64),
    /// The start of the longest outage.
    OutageBegan(Time),
    /// The following causes are of the operations that ended after this time.
    NotRecoveredAt(Time),
    /// Nothing slowed the calls, so their timeout is too short.
    ShortTimeout {
        caller: Owner,
        timeout: Span,
    },
    /// The number of refusals by a circuit breaker after the end of the fault that had opened it.
    BreakerStayedOpen {
        caller: Owner,
        refusals: usize,
    },
    PoolsHeldConnections {
        node: NodeName,
        callers: u32,
        pooled: u32,
        idle: u32,
        limit: u32,
    },
    /// The lost packets would have been resent over TCP.
    NoTcp,
    /// Callers still had an outdated list of the ready replicas.
    LateDiscovery,
    /// A rollout killed a process that had not finished its work within this time.
    GraceExpired(Span),
    /// A rollout stopped replicas before their callers had learnt that they were leaving.
    ShortDrain {
        delay: Span,
        notice: Span,
    },
    /// The autoscaler killed a process that had not finished its work within this time.
    KilledByAutoscaler(Span),
    /// These rollouts took a replica out of service while no other was ready.
    HastyRollout(Faults),
    /// These rollouts took a replica out of service at this time, which left this number of ready ones.
    RolloutLeft {
        faults: Faults,
        at: Time,
        ready: u32,
    },
    /// `downtime` is the longest time until a restart, and `backoff` its part beyond `restart_after`.
    LivenessKills {
        kills: usize,
        downtime: Span,
        backoff: Span,
    },
    Probes(ProbeFailures),
    Leaderless(Group, LeaderGap),
    /// Votes usually arrive after their election has timed out.
    SlowVotes {
        service: Owner,
        round_trip: Span,
        timeout: Span,
    },
}

/// A population of failures.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) enum Failed {
    UnansweredRequests,
    DegradedRequests,
    FinalReads,
    Calls,
    /// The calls that a figure counts.
    CountedCalls,
    CallsOfWorkers,
    CallsBeforeRepeats,
    AbandonedCalls,
    CallsToCache,
    Deliveries,
    OtherDeliveries,
    /// The last failed call before each of this many refusals.
    CallsBeforeRefusals(usize),
    CallsDuringRefusals,
    CallsWithoutReply,
    CallsBeforeBackoff,
    CallsBeforeRedelivery,
    Probes,
}

impl Failed {
    pub(crate) const fn is_of_clients(self) -> bool {
        matches!(self, Self::UnansweredRequests | Self::DegradedRequests)
    }

    /// Whether these failures are behind another failure. Their guards and probes are not followed, so that a diagnosis ends.
    pub(crate) const fn is_secondary(self) -> bool {
        matches!(
            self,
            Self::CallsBeforeRefusals(_)
                | Self::CallsDuringRefusals
                | Self::CallsWithoutReply
                | Self::CallsBeforeBackoff
                | Self::CallsBeforeRedelivery
                | Self::Probes
        )
    }
}

/// The role of one failed attempt in the fate of a write or a read.
#[derive(Clone, Debug)]
pub(crate) enum Attempt {
    Last,
    LastOfLateWrite,
    Compensation,
    RepeatedBy(NodeName),
    RepeatedDelivery,
    Acknowledgement,
    Refresh,
    Invalidation,
    /// The request that would have sent an invalidation.
    Write,
}

/// The common failure of `count` requests at some nodes.
#[derive(Clone, Debug)]
pub(crate) struct Failure {
    pub(crate) count: usize,
    pub(crate) nodes: Nodes,
    pub(crate) mode: FailureMode,
    pub(crate) sightings: Sightings,
}

#[derive(Clone, Debug)]
pub(crate) enum FailureMode {
    Lost(CallLoss, Faults),
    Died(Faults),
    TooFewReplicas(ReplicaShortage),
    NoFixedPrimary(NodeName, Faults),
    NoLeader(Option<LeaderGap>),
    /// An earlier cause describes the period.
    NoLeaderAgain,
    NoReadyReplica(Option<Gap>),
    KilledByProbe,
    RejectedAtEntry {
        guard: String,
        condition: Option<Condition>,
    },
    RefusedByGuard(String),
    /// If `is_of_call_only`, the activity dominates the call that timed out, but not the whole request.
    TimedOut {
        activity: Activity,
        condition: Option<Condition>,
        is_of_call_only: bool,
    },
    /// `reason` is the error message of the service.
    Ended {
        outcome: SpanOutcome,
        reason: Option<String>,
        faults: Faults,
        condition: Option<Condition>,
    },
}

#[derive(Clone, Debug)]
pub(crate) struct ReplicaShortage {
    pub(crate) need: ReplicaNeed,
    pub(crate) reached: usize,
    pub(crate) replicas: usize,
    pub(crate) witnesses: usize,
    pub(crate) faults: Faults,
}

#[derive(Clone, Copy, Debug)]
pub(crate) enum ReplicaNeed {
    Majority,
    /// A primary needs the confirmation of replicas.
    Confirmation,
    /// Some of the replicas that hold the key.
    Copies,
}

/// The longest of some periods, and the number of the others.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Gap {
    pub(crate) start: Time,
    pub(crate) length: Span,
    pub(crate) shorter: usize,
}

impl Gap {
    pub(crate) fn longest(periods: &[(Time, Time)]) -> Option<Self> {
        let &(start, end) = periods.iter().max_by_key(|(start, end)| end.since(*start))?;
        Some(Self { start, length: end.since(start), shorter: periods.len() - 1 })
    }
}

#[derive(Clone, Debug)]
pub(crate) struct LeaderGap {
    pub(crate) gap: Gap,
    pub(crate) faults: Faults,
    /// Whether the faults stopped or isolated the last leader. Otherwise they were only active at the time.
    pub(crate) is_deposed: bool,
}

/// What the failed probes of a service had in common.
#[derive(Clone, Debug)]
pub(crate) struct ProbeFailures {
    pub(crate) service: Owner,
    /// The timeout that most of them ran into.
    pub(crate) timeout: Option<Span>,
    /// Whether they failed at another service, which their steps call.
    pub(crate) is_of_dependency: bool,
    /// Whether most of them waited or were refused at the entry of the service.
    pub(crate) is_at_entry: bool,
}
