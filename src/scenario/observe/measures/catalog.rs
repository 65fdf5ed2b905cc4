//! What the built-in kinds and guards count, declared once. Any other name that a node counts is a count of the whole run after the
//! warm-up, and is a figure only in the runs in which it was counted.

use partita_host::{CONNECTIONS, EXPIRED_AT_WORK, MESSAGES, REFUSED_CONNECTIONS, REQUESTS};

pub(super) use crate::observe::load::{CACHE_HITS, CACHE_MISSES};

/// The prefix of the sums of time that are reported as shares.
pub(super) const SHARE_PREFIX: &str = "share_in_";

/// The figure of a shard: its part of the requests to its service.
pub(super) const SHARE_OF_REQUESTS: &str = "share_of_requests";

/// Who can count something, and so has a figure of zero if it never does.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum CountedBy {
    /// A service that has this gauge.
    Gauge(&'static str),
    /// A service that counts hits or misses.
    Cache,
    /// A service with a guard at its entry.
    EntryGuard,
    /// A caller with this guard.
    Guard(&'static str),
    /// A service that declares it.
    Declaration,
    /// A store that declares it, in a scenario with fenced calls.
    Fence,
}

pub(super) const COUNTS: [(&str, CountedBy); 34] = [
    ("answered_too_late", CountedBy::Gauge(REQUESTS)),
    ("expired_while_waiting", CountedBy::Gauge(REQUESTS)),
    (EXPIRED_AT_WORK, CountedBy::Gauge(REQUESTS)),
    ("dead_letters", CountedBy::Gauge(MESSAGES)),
    (REFUSED_CONNECTIONS, CountedBy::Gauge(CONNECTIONS)),
    (CACHE_HITS, CountedBy::Cache),
    (CACHE_MISSES, CountedBy::Cache),
    ("cache_stale_answers", CountedBy::Cache),
    ("cache_outdated_fills", CountedBy::Cache),
    ("refused_at_entry", CountedBy::EntryGuard),
    ("refused_by_circuit_breaker", CountedBy::Guard("circuit_breaker")),
    ("refused_by_bulkhead", CountedBy::Guard("bulkhead")),
    ("refused_by_adaptive_limit", CountedBy::Guard("adaptive_limit")),
    ("refused_by_rate_limit", CountedBy::Guard("rate_limit")),
    ("refused_by_throttle", CountedBy::Guard("throttle")),
    ("share_in_bulkhead", CountedBy::Guard("bulkhead")),
    ("share_in_connection_pool", CountedBy::Guard("connection_pool")),
    ("share_in_rate_limit", CountedBy::Guard("rate_limit")),
    ("share_in_retry", CountedBy::Guard("retry")),
    ("compensations", CountedBy::Declaration),
    ("compensations_failed", CountedBy::Declaration),
    ("discarded_entries", CountedBy::Declaration),
    ("failed_by_step", CountedBy::Declaration),
    ("failed_messages", CountedBy::Declaration),
    ("failovers", CountedBy::Declaration),
    ("fallbacks_to_async", CountedBy::Declaration),
    ("leases_expired", CountedBy::Declaration),
    ("lock_waits_expired", CountedBy::Declaration),
    ("optional_calls_failed", CountedBy::Declaration),
    ("recognised", CountedBy::Declaration),
    ("refused_commits", CountedBy::Declaration),
    ("skipped_messages", CountedBy::Declaration),
    ("slow_batches", CountedBy::Declaration),
    ("refused_by_fence", CountedBy::Fence),
];

/// The counts that an expectation reads, or that final reads would change. They end with the load, as the window of an expectation
/// does; the others go on while the run settles, until final reads begin.
pub(super) const JUDGED: [&str; 4] = [CACHE_HITS, CACHE_MISSES, EXPIRED_AT_WORK, REFUSED_CONNECTIONS];
