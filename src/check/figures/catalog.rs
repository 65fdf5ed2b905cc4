//! The catalogue: one row for each built-in figure. The order of the rows has no effect.
//!
//! A name that a user's node counts or measures has no row. It is a figure only in the runs in which it occurs.

use partita_host::{
    CONNECTIONS, EXPIRED_AT_WORK, GROUP_LAG, MESSAGES, REFUSED_CONNECTIONS, REQUESTS, RETRANSMISSIONS, WAITED,
    WAITING_SHARE,
};

use super::spec::ColumnPlace::{self, End, EndIfOtherIsZero, EndIfZero, Middle};
use super::spec::CountedBy::{Cache, Declaration, EntryGuard, Fence, Gauge, Guard};
use super::spec::FigureExtent::{self, Abandoned, GivenUp, Load, Settle, Work};
use super::spec::FigureUnit::{self, Count, Number, Share, Time};
use super::spec::Subjects::{AllClients, Any, Caller, Client, Clients, Service};
use super::spec::{Concern, FigureSpec, FigureSymptom as Symptom, row};

static ROWS: &[FigureSpec] = &[
    // The operations of clients.
    row("operations", Count, Clients, Load, Middle).main().neutral(),
    row("ok", Count, AllClients, Load, Middle).worse_if_lower().neutral().showing(Symptom::Unanswered),
    row("no", Count, AllClients, Load, Middle).neutral(),
    row("fail", Count, AllClients, Load, Middle).neutral().showing(Symptom::Unanswered),
    row("info", Count, AllClients, Load, Middle).neutral().showing(Symptom::Unanswered),
    row("unavailable_by_design", Count, AllClients, Load, Middle).showing(Symptom::Unanswered),
    row("availability", Share, Any, Load, Middle)
        .main()
        .worse_if_lower()
        .costing(Concern::Clients)
        .showing(Symptom::Unanswered),
    row("latency_p50", Time, Clients, Load, Middle).main().pooled_over_all(500).showing(Symptom::Late),
    row("latency_p90", Time, Clients, Load, Middle).pooled_over_all(900).showing(Symptom::Late),
    row("latency_p99", Time, Clients, Load, Middle).main().pooled_over_all(990).showing(Symptom::Late),
    row("latency_p999", Time, Clients, Load, Middle).pooled_over_all(999).showing(Symptom::Late),
    row("latency_max", Time, Clients, Load, Middle).showing(Symptom::Late),
    row("attempts_per_operation", Number, Client, Load, Middle)
        .main()
        .costing(Concern::Resources)
        .showing(Symptom::Attempts),
    row("degraded", Share, Client, Load, Middle).main().costing(Concern::Answers).showing(Symptom::Degraded),
    row("completion_time", Time, Client, Load, Middle).costing(Concern::Clients).showing(Symptom::Batch),
    row("items_done", Count, Client, Load, Middle).worse_if_lower().costing(Concern::Work).showing(Symptom::Batch),
    // Throughput, and the latency of answered operations.
    row("throughput_per_second", Number, AllClients, Load, End).worse_if_lower().showing(Symptom::Unanswered),
    row("answered_latency_mean", Time, Clients, Load, End).showing(Symptom::LateAnswers(None)),
    row("answered_latency_p50", Time, AllClients, Load, End)
        .pooled_over_answered(500)
        .costing(Concern::Clients)
        .showing(Symptom::LateAnswers(None)),
    row("answered_latency_p90", Time, AllClients, Load, End)
        .pooled_over_answered(900)
        .showing(Symptom::LateAnswers(None)),
    row("answered_latency_p99", Time, AllClients, Load, End)
        .pooled_over_answered(990)
        .costing(Concern::Clients)
        .showing(Symptom::LateAnswers(None)),
    row("answered_latency_p999", Time, AllClients, Load, End)
        .pooled_over_answered(999)
        .showing(Symptom::LateAnswers(None)),
    row("latency_trend", Share, AllClients, Load, End).neutral(),
    // Outages.
    row("longest_outage", Time, Clients, Load, End).showing(Symptom::Outage),
    row("longest_write_outage", Time, Clients, Load, End).showing(Symptom::WriteOutage),
    row("recovered_after", Time, Clients, Load, End).showing(Symptom::Recovery),
    // The data of a service.
    row("stale_reads", Count, Service, Load, Middle)
        .main()
        .adding_up()
        .costing(Concern::Data)
        .showing(Symptom::StaleReads),
    row("stale_by_at_most", Time, Service, Load, Middle)
        .showing_replica_lag()
        .costing(Concern::Clients)
        .showing(Symptom::StaleReads),
    row("versions_behind_at_most", Count, Service, Load, Middle).showing_replica_lag().showing(Symptom::StaleReads),
    row("lost_writes", Count, Service, Work, Middle)
        .main()
        .adding_up()
        .costing(Concern::Data)
        .showing(Symptom::LostWrites),
    row("conflicting_reads", Count, Service, Load, Middle).adding_up().costing(Concern::Clients),
    row("t_visibility_p999", Time, Service, Load, Middle).showing(Symptom::StaleReads),
    row("converged_after", Time, Service, Settle, Middle),
    row("judged_reads", Count, Service, Load, End).neutral(),
    row("stale_share", Share, Service, Load, End).out_of("judged_reads").showing(Symptom::StaleReads),
    row("behind_2_share", Share, Service, Load, End).out_of("judged_reads").showing(Symptom::StaleReads),
    row("behind_3_share", Share, Service, Load, End).out_of("judged_reads").showing(Symptom::StaleReads),
    row("behind_5_share", Share, Service, Load, End).out_of("judged_reads").showing(Symptom::StaleReads),
    row("stale_by_p50", Time, Service, Load, End).pooled_over_all(500).showing(Symptom::StaleReads),
    row("stale_by_p90", Time, Service, Load, End).pooled_over_all(900).showing(Symptom::StaleReads),
    row("stale_by_p99", Time, Service, Load, End).pooled_over_all(990).showing(Symptom::StaleReads),
    // The load of a service or of a shard.
    row("busy", Share, Service, Load, EndIfZero).main().costing(Concern::Resources).showing(Symptom::Busy),
    row("wasted", Share, Service, Load, EndIfZero).main().costing(Concern::Resources).showing(Symptom::Wasted),
    row("most_waiting", Count, Service, Work, EndIfOtherIsZero("most_waiting"))
        .showing(Symptom::Waits)
        .kept_by_host(),
    row("backlog_gone_after", Time, Service, Load, EndIfOtherIsZero("most_waiting")).showing(Symptom::Waits),
    row(WAITED, Time, Service, Work, EndIfOtherIsZero("most_waiting"))
        .main()
        .costing(Concern::Clients)
        .showing(Symptom::Waits),
    row("total_waiting_time", Time, Service, Load, End).showing(Symptom::Waits),
    row(WAITING_SHARE, Share, Service, Load, End).by(Declaration).showing(Symptom::Waits),
    row("requests", Count, Service, Load, Middle).neutral(),
    row("share_of_requests", Share, Service, Load, Middle).neutral(),
    row("most_connections", Count, Service, Load, Middle).costing(Concern::Resources),
    row(REFUSED_CONNECTIONS, Count, Service, Load, EndIfZero).by(Gauge(CONNECTIONS)).showing(Symptom::Unanswered),
    row(RETRANSMISSIONS, Count, Service, Load, End),
    // The life cycle of replicas.
    row("most_replicas", Count, Service, Load, Middle).showing(Symptom::Busy),
    row("replica_time", Time, Service, Load, Middle).main().costing(Concern::Resources).showing(Symptom::Busy),
    row("fewest_ready_replicas", Count, Service, Load, Middle).worse_if_lower().showing(Symptom::Unready),
    row("unready_time", Time, Service, Load, Middle).showing(Symptom::Unready),
    row("restarts", Count, Service, Load, Middle).costing(Concern::Resources).showing(Symptom::Kills).kept_by_host(),
    // Stores.
    row("time_to_new_leader", Time, Service, Work, End).showing(Symptom::Elections),
    row("leader_changes", Count, Service, Work, End).showing(Symptom::Elections),
    row("replication_lag", Time, Service, Work, Middle).showing_replica_lag(),
    row("failovers", Count, Service, Work, Middle)
        .by(Declaration)
        .costing(Concern::Resources)
        .showing(Symptom::Elections),
    row("discarded_entries", Count, Service, Work, Middle).by(Declaration).showing(Symptom::LostWrites),
    row("fallbacks_to_async", Count, Service, Work, Middle).by(Declaration).costing(Concern::Clients),
    row("leases_expired", Count, Service, Work, Middle).by(Declaration),
    row("refused_by_fence", Count, Service, Work, EndIfZero).by(Fence).showing(Symptom::Unanswered),
    // Handlers.
    row("answered_too_late", Count, Service, Work, EndIfZero).by(Gauge(REQUESTS)).showing(Symptom::Wasted),
    row("expired_while_waiting", Count, Service, Work, EndIfZero).by(Gauge(REQUESTS)).showing(Symptom::Unanswered),
    row(EXPIRED_AT_WORK, Count, Service, Load, EndIfZero).by(Gauge(REQUESTS)).showing(Symptom::Unanswered),
    row("refused_at_entry", Count, Service, Work, EndIfZero).by(EntryGuard).showing(Symptom::Unanswered),
    row("refused_after_too_many_hops", Count, Service, Work, EndIfZero),
    row("not_understood", Count, Service, Work, Middle).showing(Symptom::Unanswered),
    row("compensations", Count, Service, Work, EndIfZero).by(Declaration).showing(Symptom::FailedCalls),
    row("compensations_failed", Count, Service, Abandoned, EndIfZero)
        .by(Declaration)
        .costing(Concern::Work)
        .showing(Symptom::FailedCalls),
    row("failed_by_step", Count, Service, Work, EndIfZero).by(Declaration),
    row("optional_calls_failed", Count, Service, Work, EndIfZero)
        .by(Declaration)
        .costing(Concern::Clients)
        .showing(Symptom::FailedCalls),
    row("recognised", Count, Service, Work, EndIfZero).by(Declaration).neutral(),
    row("lock_waits_expired", Count, Service, Work, Middle).by(Declaration).showing(Symptom::Unanswered),
    row("locks_lost", Count, Service, Work, End).by(Declaration).showing(Symptom::Unanswered),
    // Caches.
    row("cache_hits", Count, Service, Load, EndIfZero)
        .by(Cache)
        .worse_if_lower()
        .costing(Concern::Resources)
        .showing(Symptom::Misses),
    row("cache_misses", Count, Service, Load, EndIfZero).by(Cache).showing(Symptom::Misses),
    row("cache_stale_answers", Count, Service, Work, EndIfZero).by(Cache).costing(Concern::Clients),
    row("cache_outdated_fills", Count, Service, Work, EndIfZero).by(Cache),
    // Queues. The columns of `notified_p50` and `notified_p99` were published without a unit, and keep their names.
    row("dead_letters", Count, Service, GivenUp, EndIfZero)
        .by(Gauge(MESSAGES))
        .costing(Concern::Work)
        .showing(Symptom::AbandonedWork),
    row("notified_p50", Time, Service, Work, Middle)
        .pooled_over_all(500)
        .without_time_suffix()
        .showing(Symptom::Notices),
    row("notified_p99", Time, Service, Work, Middle)
        .pooled_over_all(990)
        .without_time_suffix()
        .showing(Symptom::Notices),
    row("never_notified", Count, Service, Work, Middle).costing(Concern::Work).showing(Symptom::Notices),
    // Consumer groups.
    row(GROUP_LAG, Count, Service, Work, Middle).costing(Concern::Clients).showing(Symptom::Lag).kept_by_host(),
    row("rebalances", Count, Service, Work, Middle).showing(Symptom::Lag),
    row("expired_messages", Count, Service, GivenUp, EndIfZero).costing(Concern::Work).showing(Symptom::Lag),
    row("failed_messages", Count, Service, Work, Middle).by(Declaration).showing(Symptom::FailedWork),
    row("skipped_messages", Count, Service, GivenUp, Middle)
        .by(Declaration)
        .costing(Concern::Work)
        .showing(Symptom::SkippedWork),
    row("slow_batches", Count, Service, Work, Middle).by(Declaration).showing(Symptom::Lag),
    row("refused_commits", Count, Service, Work, EndIfZero).by(Declaration),
    // Guards. A gate is a guard that a user has written.
    row("refused_by_circuit_breaker", Count, Caller, Work, EndIfZero)
        .by(Guard("circuit_breaker"))
        .showing(Symptom::FailedCalls),
    row("refused_by_bulkhead", Count, Caller, Work, EndIfZero).by(Guard("bulkhead")).showing(Symptom::FailedCalls),
    row("refused_by_adaptive_limit", Count, Caller, Work, EndIfZero)
        .by(Guard("adaptive_limit"))
        .showing(Symptom::FailedCalls),
    row("refused_by_rate_limit", Count, Caller, Work, EndIfZero)
        .by(Guard("rate_limit"))
        .showing(Symptom::FailedCalls),
    row("refused_by_throttle", Count, Caller, Work, EndIfZero).by(Guard("throttle")).showing(Symptom::FailedCalls),
    row("refused_by_outlier_detection", Count, Caller, Work, EndIfZero).showing(Symptom::FailedCalls),
    row("refused_by_gate", Count, Caller, Work, EndIfZero).showing(Symptom::FailedCalls),
    row("ejections", Count, Caller, Work, End).showing(Symptom::FailedCalls),
    row("share_in_bulkhead", Share, Caller, Load, EndIfZero).by(Guard("bulkhead")).neutral(),
    row("share_in_connection_pool", Share, Caller, Load, EndIfZero).by(Guard("connection_pool")).neutral(),
    row("share_in_rate_limit", Share, Caller, Load, EndIfZero).by(Guard("rate_limit")).neutral(),
    row("share_in_retry", Share, Caller, Load, EndIfZero).by(Guard("retry")).neutral(),
    row("share_in_gate", Share, Caller, Load, EndIfZero).neutral(),
];

macro_rules! latency_rows {
    ($($kind:literal),*) => {
        &[$(($kind, [
            row(concat!($kind, "_latency_mean"), Time, AllClients, Load, End).showing(Symptom::LateAnswers(Some($kind))),
            row(concat!($kind, "_latency_p50"), Time, AllClients, Load, End)
                .pooled_over_answered(500)
                .showing(Symptom::LateAnswers(Some($kind))),
            row(concat!($kind, "_latency_p99"), Time, AllClients, Load, End)
                .pooled_over_answered(990)
                .showing(Symptom::LateAnswers(Some($kind))),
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
    pub fn named(name: &str) -> Option<&'static Self> {
        Self::all().find(|row| row.name == name)
    }

    /// Returns the unit of a built-in figure.
    pub fn unit_of(name: &str) -> Option<FigureUnit> {
        Self::named(name).map(|row| row.unit)
    }

    /// Returns the extent of any figure. A user's count ends with the work, and a sum of time belongs to the load.
    pub fn extent_of(name: &str) -> FigureExtent {
        Self::named(name).map_or(if Self::is_share_of_time(name) { Load } else { Work }, |row| row.extent)
    }

    /// Whether a node's count, built in or not, is a sum of nanoseconds that is reported as a share of the time of all requests.
    pub fn is_share_of_time(name: &str) -> bool {
        name.starts_with(SHARE_OF_TIME)
    }

    /// Returns the place of the column of any figure. A user's count is [`EndIfZero`] if its name extends that of such a row or
    /// family, as `cache_evictions` does.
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
