//! The catalogue: one row for each built-in figure. The order of the rows has no effect.
//!
//! A name that a user's node counts or measures has no row. It is a figure only in the runs in which it occurs.

use partita_host::{CONNECTIONS, EXPIRED_AT_WORK, GROUP_LAG, MESSAGES, REFUSED_CONNECTIONS, REQUESTS, WAITED};

use super::spec::ColumnPlace::{self, End, EndIfOtherIsZero, EndIfZero, Middle};
use super::spec::CountedBy::{Cache, Declaration, EntryGuard, Fence, Gauge, Guard};
use super::spec::FigureUnit::{self, Count, Number, Share, Time};
use super::spec::Subjects::{AllClients, Any, Caller, Client, Clients, Service};
use super::spec::{FigureSpec, row};

static ROWS: &[FigureSpec] = &[
    // The operations of clients.
    row("operations", Count, Clients, Middle).main(),
    row("ok", Count, AllClients, Middle),
    row("no", Count, AllClients, Middle),
    row("fail", Count, AllClients, Middle),
    row("info", Count, AllClients, Middle),
    row("unavailable_by_design", Count, AllClients, Middle),
    row("availability", Share, Any, Middle).main(),
    row("latency_p50", Time, Clients, Middle).main().pooled_over_all(500),
    row("latency_p90", Time, Clients, Middle).pooled_over_all(900),
    row("latency_p99", Time, Clients, Middle).main().pooled_over_all(990),
    row("latency_p999", Time, Clients, Middle).pooled_over_all(999),
    row("latency_max", Time, Clients, Middle),
    row("attempts_per_operation", Number, Client, Middle).main(),
    row("degraded", Share, Client, Middle).main(),
    row("completion_time", Time, Client, Middle),
    row("items_done", Count, Client, Middle),
    // Throughput, and the latency of answered operations.
    row("throughput_per_second", Number, AllClients, End),
    row("answered_latency_mean", Time, AllClients, End),
    row("answered_latency_p50", Time, AllClients, End).pooled_over_answered(500),
    row("answered_latency_p90", Time, AllClients, End).pooled_over_answered(900),
    row("answered_latency_p99", Time, AllClients, End).pooled_over_answered(990),
    row("answered_latency_p999", Time, AllClients, End).pooled_over_answered(999),
    row("latency_trend", Share, AllClients, End),
    // Outages.
    row("longest_outage", Time, Clients, End),
    row("longest_write_outage", Time, Clients, End),
    row("recovered_after", Time, Clients, End),
    // The data of a service.
    row("stale_reads", Count, Service, Middle).main().adding_up(),
    row("stale_by_at_most", Time, Service, Middle),
    row("versions_behind_at_most", Count, Service, Middle),
    row("lost_writes", Count, Service, Middle).main().adding_up(),
    row("conflicting_reads", Count, Service, Middle).adding_up(),
    row("t_visibility_p999", Time, Service, Middle),
    row("converged_after", Time, Service, Middle),
    row("judged_reads", Count, Service, End),
    row("stale_share", Share, Service, End).out_of("judged_reads"),
    row("behind_2_share", Share, Service, End).out_of("judged_reads"),
    row("behind_3_share", Share, Service, End).out_of("judged_reads"),
    row("behind_5_share", Share, Service, End).out_of("judged_reads"),
    row("stale_by_p50", Time, Service, End),
    row("stale_by_p90", Time, Service, End),
    row("stale_by_p99", Time, Service, End),
    // The load of a service or of a shard.
    row("busy", Share, Service, EndIfZero).main(),
    row("wasted", Share, Service, EndIfZero).main(),
    row("most_waiting", Count, Service, EndIfOtherIsZero("most_waiting")),
    row("backlog_gone_after", Time, Service, EndIfOtherIsZero("most_waiting")),
    row(WAITED, Time, Service, EndIfOtherIsZero("most_waiting")).main(),
    row("total_waiting_time", Time, Service, End),
    row("requests", Count, Service, Middle),
    row("share_of_requests", Share, Service, Middle),
    row("most_connections", Count, Service, Middle),
    row(REFUSED_CONNECTIONS, Count, Service, EndIfZero).by(Gauge(CONNECTIONS)).ending_with_load(),
    // The life cycle of replicas.
    row("most_replicas", Count, Service, Middle),
    row("replica_time", Time, Service, Middle).main(),
    row("fewest_ready_replicas", Count, Service, Middle),
    row("unready_time", Time, Service, Middle),
    row("restarts", Count, Service, Middle),
    // Stores.
    row("time_to_new_leader", Time, Service, End),
    row("replication_lag", Time, Service, Middle),
    row("failovers", Count, Service, Middle).by(Declaration),
    row("discarded_entries", Count, Service, Middle).by(Declaration),
    row("fallbacks_to_async", Count, Service, Middle).by(Declaration),
    row("leases_expired", Count, Service, Middle).by(Declaration),
    row("refused_by_fence", Count, Service, EndIfZero).by(Fence),
    // Handlers.
    row("answered_too_late", Count, Service, EndIfZero).by(Gauge(REQUESTS)),
    row("expired_while_waiting", Count, Service, EndIfZero).by(Gauge(REQUESTS)),
    row(EXPIRED_AT_WORK, Count, Service, EndIfZero).by(Gauge(REQUESTS)).ending_with_load(),
    row("refused_at_entry", Count, Service, EndIfZero).by(EntryGuard),
    row("refused_after_too_many_hops", Count, Service, EndIfZero),
    row("not_understood", Count, Service, Middle),
    row("compensations", Count, Service, EndIfZero).by(Declaration),
    row("compensations_failed", Count, Service, EndIfZero).by(Declaration),
    row("failed_by_step", Count, Service, EndIfZero).by(Declaration),
    row("optional_calls_failed", Count, Service, EndIfZero).by(Declaration),
    row("recognised", Count, Service, EndIfZero).by(Declaration),
    row("lock_waits_expired", Count, Service, Middle).by(Declaration),
    row("locks_lost", Count, Service, End).by(Declaration),
    // Caches.
    row("cache_hits", Count, Service, EndIfZero).by(Cache).ending_with_load(),
    row("cache_misses", Count, Service, EndIfZero).by(Cache).ending_with_load(),
    row("cache_stale_answers", Count, Service, EndIfZero).by(Cache),
    row("cache_outdated_fills", Count, Service, EndIfZero).by(Cache),
    // Queues. The columns of `notified_p50` and `notified_p99` were published without a unit, and keep their names.
    row("dead_letters", Count, Service, EndIfZero).by(Gauge(MESSAGES)),
    row("notified_p50", Time, Service, Middle).without_time_suffix(),
    row("notified_p99", Time, Service, Middle).without_time_suffix(),
    row("never_notified", Count, Service, Middle),
    // Consumer groups.
    row(GROUP_LAG, Count, Service, Middle),
    row("rebalances", Count, Service, Middle),
    row("expired_messages", Count, Service, EndIfZero),
    row("failed_messages", Count, Service, Middle).by(Declaration),
    row("skipped_messages", Count, Service, Middle).by(Declaration),
    row("slow_batches", Count, Service, Middle).by(Declaration),
    row("refused_commits", Count, Service, EndIfZero).by(Declaration),
    // Guards. A gate is a guard that a user has written.
    row("refused_by_circuit_breaker", Count, Caller, EndIfZero).by(Guard("circuit_breaker")),
    row("refused_by_bulkhead", Count, Caller, EndIfZero).by(Guard("bulkhead")),
    row("refused_by_adaptive_limit", Count, Caller, EndIfZero).by(Guard("adaptive_limit")),
    row("refused_by_rate_limit", Count, Caller, EndIfZero).by(Guard("rate_limit")),
    row("refused_by_throttle", Count, Caller, EndIfZero).by(Guard("throttle")),
    row("refused_by_outlier_detection", Count, Caller, EndIfZero),
    row("refused_by_gate", Count, Caller, EndIfZero),
    row("ejections", Count, Caller, End),
    row("share_in_bulkhead", Share, Caller, EndIfZero).by(Guard("bulkhead")),
    row("share_in_connection_pool", Share, Caller, EndIfZero).by(Guard("connection_pool")),
    row("share_in_rate_limit", Share, Caller, EndIfZero).by(Guard("rate_limit")),
    row("share_in_retry", Share, Caller, EndIfZero).by(Guard("retry")),
    row("share_in_gate", Share, Caller, EndIfZero),
];

macro_rules! latency_rows {
    ($($kind:literal),*) => {
        &[$(($kind, [
            row(concat!($kind, "_latency_mean"), Time, AllClients, End),
            row(concat!($kind, "_latency_p50"), Time, AllClients, End),
            row(concat!($kind, "_latency_p99"), Time, AllClients, End),
        ])),*]
    };
}

/// The mean, the median and the 99th percentile of the latency of each kind of operation, in the order of their columns.
pub(super) static LATENCIES_BY_KIND: &[(&str, [FigureSpec; 3])] = latency_rows!(
    "read",
    "write",
    "compare_and_set",
    "add",
    "insert",
    "append",
    "transaction",
    "enqueue",
    "dequeue",
    "acquire",
    "release"
);

/// The prefix of the sums of time that nodes keep with `Context::spend`.
const SHARE_OF_TIME: &str = "share_in_";

/// The prefixes that several rows with [`EndIfZero`] have in common.
const FAMILIES: [&str; 4] = [SHARE_OF_TIME, "cache_", "expired_", "refused_"];

impl FigureSpec {
    /// Returns all rows.
    pub fn all() -> impl Iterator<Item = &'static Self> {
        ROWS.iter().chain(LATENCIES_BY_KIND.iter().flat_map(|(_, rows)| rows))
    }

    /// Returns the row of a built-in figure.
    #[must_use]
    pub fn named(name: &str) -> Option<&'static Self> {
        Self::all().find(|row| row.name == name)
    }

    /// Returns the unit of a built-in figure.
    #[must_use]
    pub fn unit_of(name: &str) -> Option<FigureUnit> {
        Self::named(name).map(|row| row.unit)
    }

    /// Whether a node's count, built in or not, is a sum of nanoseconds that is reported as a share of the time of all requests.
    #[must_use]
    pub fn is_share_of_time(name: &str) -> bool {
        name.starts_with(SHARE_OF_TIME)
    }

    /// Returns the place of the column of any figure. A user's count is [`EndIfZero`] if its name extends that of such a row or
    /// family, as `cache_evictions` does.
    #[must_use]
    pub fn column_place(name: &str) -> ColumnPlace {
        let mut prefixes = Self::all().filter(|row| row.column == EndIfZero).map(|row| row.name).chain(FAMILIES);
        match Self::named(name) {
            Some(row) => row.column,
            None if prefixes.any(|prefix| name.starts_with(prefix)) => EndIfZero,
            None => Middle,
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::figures::{Figure, Quantity, Subject};

    #[test]
    fn names_are_unique_and_rows_refer_to_counts() {
        for row in FigureSpec::all() {
            assert_eq!(FigureSpec::all().filter(|other| other.name == row.name).count(), 1, "{}", row.name);
            let deciding = if let EndIfOtherIsZero(other) = row.column { Some(other) } else { None };
            for other in deciding.into_iter().chain(row.share_of) {
                assert_eq!(FigureSpec::named(other).map(|other| other.unit), Some(Count), "{}", row.name);
            }
        }
    }

    #[test]
    fn the_figures_of_a_user_follow_their_prefix() {
        let places = ["cache_evictions", "busy_workers", "evictions", "ejections_seen"].map(FigureSpec::column_place);
        assert_eq!(places, [EndIfZero, EndIfZero, Middle, Middle]);
    }

    #[test]
    fn a_row_describes_only_its_unit_and_its_subjects() {
        let row = FigureSpec::named("busy").expect("a row");
        let describes = |subject, quantity| row.describes(&Figure { name: "busy", subject, quantity });
        assert!(describes(Subject::Service("api".into()), Quantity::Share(1)));
        assert!(!describes(Subject::Service("api".into()), Quantity::Count(1)));
        assert!(!describes(Subject::Client("users".into()), Quantity::Share(1)));
    }
}
