//! The topics of the bundled scenarios.

/// The descriptions of topics. A topic is a folder of `scenarios/`; one that is missing here is listed without a description.
pub(crate) const TOPICS: &[(&str, &str)] = &[
    ("first", "First steps: logs, majorities and a missing safeguard"),
    ("raft", "Raft with one safeguard removed"),
    ("clocks", "Clock skew, drift, leases and version vectors"),
    ("schedules", "Rare schedules and crash points, for `explore`"),
    ("vacuous", "Experiments that test nothing"),
    ("cap", "Consistency against availability and latency"),
    ("fallacies", "The eight fallacies of distributed computing, each with its fix"),
    ("chaos", "Chaos experiments and random swarms of faults"),
    ("soak", "Random faults on one store, for sweeps over many seeds"),
    ("patterns", "Timeouts, retries, circuit breakers, queues, caches, balancing and scaling"),
    ("systems", "Applications: call graphs, sagas, health checks and capacity"),
    ("products", "Templates of real products, with the names of their settings"),
    ("papers", "Published results, as studies for `sweep`"),
    ("outages", "Published outages and known failure modes, each with its fix"),
    ("transactions", "Isolation levels and their anomalies"),
];
