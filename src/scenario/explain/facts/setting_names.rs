//! The settings that a cause can name. The search for remedies matches them exhaustively, so a new one needs a decision on its repair.

macro_rules! settings {
    ($($variant:ident = $name:literal,)*) => {
        /// A field or a guard of a scenario file.
        #[derive(Clone, Copy, PartialEq, Eq, Debug)]
        pub enum SettingName {
            $(#[doc = $name] $variant,)*
        }

        impl SettingName {
            pub(super) const fn name(self) -> &'static str {
                match self {
                    $(Self::$variant => $name,)*
                }
            }

            pub(super) fn named(name: &str) -> Option<Self> {
                match name {
                    $($name => Some(Self::$variant),)*
                    _ => None,
                }
            }
        }
    };
}

settings! {
    Acknowledge = "acknowledge",
    AdaptiveLimit = "adaptive_limit",
    AtOnce = "at_once",
    AttemptTimeout = "attempt_timeout",
    Attempts = "attempts",
    Backoff = "backoff",
    Batch = "batch",
    Budget = "budget",
    Bulkhead = "bulkhead",
    By = "by",
    CallersLearnAfter = "callers_learn_after",
    Capacity = "capacity",
    CheckQuorum = "check_quorum",
    CircuitBreaker = "circuit_breaker",
    Coalesce = "coalesce",
    CommitEvery = "commit_every",
    Cores = "cores",
    Deadlines = "deadlines",
    Deduplicate = "deduplicate",
    DeduplicateFor = "deduplicate_for",
    Delay = "delay",
    Durable = "durable",
    EjectedFor = "ejected_for",
    ElectionTimeout = "election_timeout",
    ElseAfter = "else_after",
    Failover = "failover",
    FailureRate = "failure_rate",
    FailureThreshold = "failure_threshold",
    Fallback = "fallback",
    Fence = "fence",
    Fencing = "fencing",
    Grace = "grace",
    Heartbeat = "heartbeat",
    Hedge = "hedge",
    IfNone = "if_none",
    KeepFor = "keep_for",
    Keepalive = "keepalive",
    Key = "key",
    Lease = "lease",
    Leases = "leases",
    Max = "max",
    MaxConcurrent = "max_concurrent",
    MaxConnections = "max_connections",
    MaxEjected = "max_ejected",
    MaxPoll = "max_poll",
    MaxReceives = "max_receives",
    MaxSurge = "max_surge",
    MaxWait = "max_wait",
    MaxWaiting = "max_waiting",
    Min = "min",
    OnFailure = "on_failure",
    OpenFor = "open_for",
    Order = "order",
    OutlierDetection = "outlier_detection",
    Partitions = "partitions",
    Period = "period",
    Persistent = "persistent",
    Placement = "placement",
    Pool = "pool",
    PreVote = "pre_vote",
    PromoteAfter = "promote_after",
    R = "r",
    Readiness = "readiness",
    Reads = "reads",
    ReconnectAfter = "reconnect_after",
    ReconnectBackoff = "reconnect_backoff",
    RememberFor = "remember_for",
    RenewEvery = "renew_every",
    Replicas = "replicas",
    ResendWrites = "resend_writes",
    Retry = "retry",
    SessionTimeout = "session_timeout",
    Sloppy = "sloppy",
    SlowAfter = "slow_after",
    StaleIfError = "stale_if_error",
    Steps = "steps",
    Sync = "sync",
    Target = "target",
    Throttle = "throttle",
    ThroughEntry = "through_entry",
    Timeout = "timeout",
    Ttl = "ttl",
    Understands = "understands",
    Undo = "undo",
    Versions = "versions",
    VisibilityTimeout = "visibility_timeout",
    W = "w",
    WaitFor = "wait_for",
    WaitForReady = "wait_for_ready",
    Without = "without",
    Witnesses = "witnesses",
    Writes = "writes",
}
