//! The load on a service: its rate, its senders, repeated calls and the misses of caches.

use partita_kernel::{Span, Time};

use super::names::{Faults, Owner};

#[derive(Clone, Debug)]
pub(crate) enum LoadCause {
    BusiestService(Owner),
    Demand(Workload),
    /// The rates at an entry whose backlog grew.
    FullEntry {
        admitted: Rate,
        answered: Rate,
    },
    LargestSender {
        among: Sent,
        percent: u64,
        sender: SenderName,
    },
    /// Requests waited behind `count` computations that were much longer than the `usual` one.
    LongJobs {
        service: Owner,
        count: usize,
        longest: Span,
        usual: Span,
    },
    Surge(Faults),
    SlowedWork(Faults),
    /// The faults after which an overload began.
    Trigger(Faults),
    Scaling(Owner, ScalingDecision),
    /// The percentage of the repeated calls for each kind and caller.
    Repeats(Vec<(u64, RepeatKind, Owner)>),
    /// The percentage of the misses for each reason. `restarts` are the faults behind [`MissReason::Restart`].
    Misses {
        shares: Vec<(u64, MissReason)>,
        restarts: Faults,
    },
    /// Of the `requests` at a store, `redundant` ones fetched a key that another miss of the cache was already fetching.
    Stampede {
        cache: Owner,
        redundant: usize,
        requests: usize,
        keys: usize,
    },
}

/// A number of events per second, in millionths. It is a whole number from ten on, and has two significant digits below.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub(crate) struct Rate(pub(crate) u128);

impl Rate {
    pub(crate) const ONE: Self = Self(1_000_000);

    pub(crate) fn of(count: usize, length: Span) -> Self {
        Self::from_millionths(count as u128 * Self::ONE.0 * 1_000_000_000 / u128::from(length.as_nanos().max(1)))
    }

    pub(crate) fn from_millionths(exact: u128) -> Self {
        let step = 10u128.pow(exact.checked_ilog10().unwrap_or_default().saturating_sub(1)).min(Self::ONE.0);
        Self((exact + step / 2) / step * step)
    }
}

/// The requests that some replicas received, against those that their cores can serve.
#[derive(Clone, Debug)]
pub(crate) struct Workload {
    pub(crate) service: Owner,
    pub(crate) rate: Rate,
    /// The earlier rate, if the load has grown.
    pub(crate) rate_before: Option<Rate>,
    pub(crate) capacity: Rate,
    pub(crate) cost: Span,
    /// The earlier work for a request, if it has grown.
    pub(crate) cost_before: Option<Span>,
    /// Whether the measurement ends at the peak of a backlog.
    pub(crate) is_of_build_up: bool,
    /// The percentage of the requests that a follower sent on to the leader, if it is substantial.
    pub(crate) redirected: Option<u64>,
    /// The largest senders, each with its percentage of the work.
    pub(crate) senders: Vec<(u64, SenderName)>,
}

#[derive(Clone, Debug)]
pub(crate) enum SenderName {
    /// A client, with its surges.
    Client(Owner, Faults),
    BatchJob(Owner),
    Background(Owner),
    Repeats(RepeatKind, Owner),
}

/// The requests among which senders are compared.
#[derive(Clone, Copy, Debug)]
pub(crate) enum Sent {
    WithinRateLimit,
    Admitted,
    UnappliedWrites,
}

/// The reaction of an autoscaler to an overload.
#[derive(Clone, Copy, Debug)]
pub(crate) enum ScalingDecision {
    Raised { at: Time, ready_after: Span },
    AtMaximum(u32),
    Unchanged(ScalingSignal),
}

#[derive(Clone, Copy, Debug)]
pub(crate) enum ScalingSignal {
    Busy,
    Requests,
    Messages,
}

/// The way in which an attempt follows the one before it.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub(crate) enum RepeatKind {
    Retry,
    Hedge,
    Redelivery,
    Redirect,
    /// The caller went to another replica at once, because the first one could not serve.
    Failover,
}

#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub(crate) enum MissReason {
    /// The cache did not answer.
    Unanswered,
    FirstRead,
    /// The process that had held the value has ended.
    Restart,
    Invalidated,
    Expired,
    Evicted,
    /// The value has expired or was evicted.
    Dropped,
}
