//! The settings of load balancing.

mod balancer;
mod outliers;
mod peak_ewma;
mod rule;
mod shards;
#[cfg(test)]
mod tests;

use std::sync::Arc;

use partita_kernel::Span;

pub use balancer::{Balancer, ReplicaQuery};
pub use rule::{BalanceRule, EligibleReplica, FinishedAttempt, ReplicaChoice};
pub(crate) use shards::ShardBalancers;

/// How a caller spreads its requests over the replicas of a service. If a replica names a leader, requests that need the leader go
/// there first, until one of them fails.
#[derive(Clone, PartialEq, Eq, Debug, Default)]
pub struct Balance {
    /// The rule.
    pub by: BalanceBy,
    /// The number of replicas among which the rule chooses for each object, as in shuffle sharding; `None`: all.
    pub subset: Option<u32>,
    /// When to leave out replicas that fail; `None`: never.
    pub outlier_detection: Option<OutlierDetection>,
    /// The time in which the weight of a replica grows from a tenth to one, after it has joined or has come back from an ejection.
    /// It has no effect on [`BalanceBy::ByKey`].
    pub slow_start: Option<Span>,
    /// The rule that chooses instead of `by`.
    pub rule: Option<rule::InitialRule>,
    /// Whether the rule applies to the candidates in the caller's zone, as long as there is one.
    pub prefers_zone: bool,
    /// Whether a refused connection and a retry may leave the replica of the first attempt. By default they may, except that the
    /// refusal of a draining replica fails the attempt.
    pub redispatch: Option<bool>,
    /// Whether `two_choices` may draw the same replica twice.
    pub draws_with_replacement: bool,
    /// The rule that replaces `consecutive_failures`.
    pub counted_failures: Option<CountedFailures>,
    /// The time for an attempt whose replica does not answer its handshake, in place of the timeout of an attempt.
    pub connect_timeout: Option<Span>,
    /// Whether an attempt that ends with the time of its whole call says nothing about its replica.
    pub ignores_abandoned: bool,
    /// The calls whose error replies are passed on as they are, as by a proxy.
    pub passes_errors: Option<PassedErrors>,
}

/// The `max_fails` and `fail_timeout` of nginx.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct CountedFailures {
    /// The number of failures that eject a replica.
    pub limit: u32,
    /// The time after the last failure from which a request can reset the count.
    pub forgotten_after: Span,
    /// Whether a request that neither succeeds nor fails resets it too.
    pub is_reset_by_any_end: bool,
}

/// The calls for which an error reply is an answer, and no failure of its replica.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum PassedErrors {
    /// Reads and writes.
    All,
    /// Writes, unless a guard may resend them.
    NonIdempotent,
}

impl Balance {
    /// Returns the default settings with a rule. Like `two_choices`, the rule may draw random numbers and compare loads.
    pub fn with_rule(rule: impl BalanceRule + Clone) -> Self {
        Self { by: BalanceBy::TwoChoices, rule: Some(rule::InitialRule(Arc::new(rule))), ..Self::default() }
    }

    /// Returns the default settings with the rule `peak_ewma`.
    pub fn peak_ewma(decay: Span, initial: Span) -> Self {
        Self::with_rule(peak_ewma::PeakEwma::new(decay, initial))
    }

    /// Whether the choice of a replica may draw random numbers.
    pub const fn is_random(&self) -> bool {
        self.slow_start.is_some() || matches!(self.by, BalanceBy::Random | BalanceBy::TwoChoices)
    }
}

/// A rule by which one of several replicas is chosen.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default)]
pub enum BalanceBy {
    /// One after the other.
    #[default]
    RoundRobin,
    /// At random.
    Random,
    /// The one with the fewest requests of this caller under way.
    LeastRequest,
    /// Of two at random, the one with fewer requests of this caller under way (Mitzenmacher, The Power of Two Choices in Randomized
    /// Load Balancing, 2001).
    TwoChoices,
    /// Always the same for one object (rendezvous hashing; Thaler and Ravishankar, 1998).
    ByKey,
}

/// When to leave out replicas that fail, as Envoy does.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct OutlierDetection {
    /// The number of failures in a row after which a replica is ejected.
    pub consecutive_failures: u32,
    /// When a replica is ejected that fails more often than the others; `None`: never.
    pub success_rate: Option<SuccessRate>,
    /// How long it is left out the first time. The second time in a row it is twice as long, and so on.
    pub ejected_for: Span,
    /// The longest time, unless `ejected_for` is longer.
    pub ejected_for_at_most: Span,
    /// The largest share of the listed replicas that may be left out at once, in parts per billion; one always may.
    pub max_ejected: u64,
    /// If a smaller share of the listed replicas is left, in parts per billion, all are asked. With zero, a call fails if none is left.
    pub panic_below: u64,
}

/// When the share of the requests that a replica has answered is too far below that of the others.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct SuccessRate {
    /// How often the replicas are compared, by their requests since the last time.
    pub interval: Span,
    /// The fewest replicas that a comparison needs.
    pub min_replicas: u32,
    /// The fewest requests that a replica needs to be compared.
    pub min_requests: u32,
    /// The distance from the mean at which a replica is ejected, in billionths of the standard deviation.
    pub deviations: u64,
}

impl Default for SuccessRate {
    /// Every 10 s, of 5 replicas with 100 requests each, those that lie 1.9 standard deviations below the mean.
    fn default() -> Self {
        Self { interval: Span::from_secs(10), min_replicas: 5, min_requests: 100, deviations: 1_900_000_000 }
    }
}

impl Default for OutlierDetection {
    /// After 5 failures, or by the success rate, for 30 s, at most 5 minutes; at most 10% of the replicas, and none if less than half are
    /// left.
    fn default() -> Self {
        Self {
            consecutive_failures: 5,
            success_rate: Some(SuccessRate::default()),
            ejected_for: Span::from_secs(30),
            ejected_for_at_most: Span::from_secs(300),
            max_ejected: 100_000_000,
            panic_below: 500_000_000,
        }
    }
}
