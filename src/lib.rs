//! Partita, a deterministic simulator of distributed systems.
//!
//! A scenario says which services run, who calls them, what breaks and what should hold. One seed decides everything else, so the
//! same scenario and seed give the same run on every machine. The manual, in the repository's folder `docs`,
//! describes the fields of a scenario in `reference/scenario-reference.md`.
//!
//! The program `partita` runs scenario files without any Rust. This library is for those who want to
//! [measure from a program](#researchers-measure-many-seeds), [test their own code](#engineers-find-a-failing-seed) or
//! [build a lesson](#teachers-compare-two-designs).
//!
//! # Researchers: measure many seeds
//!
//! A [`Scenario`](scenario::Scenario) is a checked file. Each [`Run`](scenario::Run) of it has a verdict, figures and the
//! [`History`](load::History) of all operations. For parallel runs, confidence intervals and CSV files, use `partita sweep`.
//!
//! ```
//! use partita::scenario::{Registry, RunOptions, Scenario};
//!
//! let file = br#"{
//!     "version": 1, "title": "One server at half of its capacity", "duration": "60s",
//!     "network": { "latency": "1us" },
//!     "services": { "api": { "handler": { "steps": [{ "work": "10ms" }] } } },
//!     "clients": { "users": { "calls": "api", "arrivals": { "poisson": "50/s" }, "operations": { "read": 1 } } },
//!     "hypothesis": { "always": [{ "availability": { "at_least": "100%" } }] }
//! }"#;
//! let scenario = Scenario::parse("queue.json", file, &Registry::standard())?;
//!
//! let mut latencies = Vec::new();
//! for seed in 0..5 {
//!     let run = scenario.run(RunOptions { seed, keep_trace: false })?;
//!     let answered = run.history().operations.iter().filter(|operation| operation.outcome.is_answered());
//!     latencies.extend(answered.map(|operation| operation.completed.since(operation.intended).as_nanos()));
//! }
//!
//! // Queueing theory predicts 15 ms for an M/D/1 queue at this load.
//! let mean = latencies.iter().sum::<u64>() / latencies.len() as u64;
//! assert!((14_000_000..16_000_000).contains(&mean));
//! # Ok::<(), Box<dyn std::error::Error>>(())
//! ```
//!
//! # Engineers: find a failing seed
//!
//! Your code joins a scenario as a kind of service. A replica is a [`Node`](host::Node) that acts through its
//! [`Context`](host::Context). A [`Protocol`](store::Protocol) builds the replicas, and the [`Registry`](scenario::Registry) gives it
//! a name. The [`prelude`] imports all of these, and has a complete small store.
//!
//! Under `cargo test`, a [`Property`](property::Property) with your registry searches the seeds, shrinks a failure and keeps it as a
//! regression. For the built-in kinds, [`hunt_file`] does that in one line. The same steps are also functions:
//!
//! ```
//! use partita::check::Verdict;
//! use partita::explore::shrink;
//! use partita::report::shrunk_story;
//! use partita::scenario::{Registry, RunOptions, Scenario};
//!
//! let file = br#"{
//!     "version": 1, "title": "A store that answers before it syncs", "duration": "2s",
//!     "services": { "db": { "single": { "sync": "never" } } },
//!     "clients": { "app": { "calls": "db", "arrivals": { "poisson": "20/s" }, "operations": { "append": 1 } } },
//!     "faults": [{ "crash": { "where": ["db-0"], "at": "1s", "for": "100ms" } }],
//!     "hypothesis": { "always": ["lost_writes"] }
//! }"#;
//! let registry = Registry::standard();
//! let scenario = Scenario::parse("db.json", file, &registry)?;
//!
//! let verdict_of = |seed| scenario.run(RunOptions { seed, keep_trace: false }).map(|run| run.verdict);
//! let seed = (0..100).find(|&seed| matches!(verdict_of(seed), Ok(Verdict::Refuted(_)))).expect("a seed loses a write");
//!
//! let most_runs = 500;
//! let shrunk = shrink(&scenario, seed, &registry, most_runs)?;
//! assert_eq!((shrunk.after.faults, shrunk.after.operations), (1, 1));
//! println!("{}", shrunk_story(&shrunk));
//! # Ok::<(), Box<dyn std::error::Error>>(())
//! ```
//!
//! A binary that hands its registry to
#![cfg_attr(feature = "cli", doc = "[`cli::main`]")]
#![cfg_attr(not(feature = "cli"), doc = "`cli::main` (feature `cli`)")]
//! has the whole command line for its own kinds. The packages `partita-tokio` and `partita-std` run async code and whole programs,
//! and the module `process` runs unmodified servers.
//!
//! # Teachers: compare two designs
//!
//! A lesson is one load and one fault under two designs. [`Document::set`](scenario::Document::set) changes a value of a file, by its
//! JSON Pointer. Each [`Check`](check::Check) of a run has an explanation and a [`Verdict`](check::Verdict): it holds, is refuted, or is
//! inconclusive if the run has not tested it. `partita learn` presents such lessons as a course.
//!
//! ```
//! use partita::check::Verdict;
//! use partita::scenario::{Document, Registry, RunOptions, Scenario};
//!
//! let file = br#"{
//!     "version": 1, "title": "A partition forces a choice", "duration": "5s",
//!     "services": { "store": { "quorum": { "replicas": 3 } } },
//!     "clients": {
//!         "left": { "calls": "store", "arrivals": { "poisson": "20/s" }, "operations": { "write": 1 } },
//!         "right": { "calls": "store", "prefer": "store-2", "arrivals": { "poisson": "20/s" }, "operations": { "read": 1 } }
//!     },
//!     "faults": [{ "partition": { "groups": [["right", "store-2"], "rest"], "at": "1s", "for": "3s" } }],
//!     "hypothesis": { "during": [{ "of": "right", "availability": { "at_least": "90%" } }, "stale_reads"] }
//! }"#;
//! let lesson = Document::parse("cap.json", file)?;
//!
//! // A read from one replica stays available, and a read from a majority stays fresh.
//! for (replicas_per_read, price) in [("1", "stale_reads"), ("2", "availability:right")] {
//!     let design = lesson.set("/services/store/quorum/r", replicas_per_read)?;
//!     let run = Scenario::read(&design, &Registry::standard())?.run(RunOptions { seed: 1, keep_trace: false })?;
//!
//!     let failed: Vec<_> = run.checks.iter().filter(|check| check.verdict != Verdict::Holds).collect();
//!     assert!(failed.len() == 1 && failed[0].name == price);
//!     println!("{}", failed[0].explanation);
//! }
//! # Ok::<(), Box<dyn std::error::Error>>(())
//! ```
//!
//! # Features
//!
//! | feature | adds |
//! |---|---|
//! | `cli`, on by default | the command line, and `processes`. Turn it off if you need only the library |
//! | `processes` | unmodified Linux programs as services |
//! | `proptest` | random scenarios for property tests |
//!
//! # Stability
//!
//! This crate exports the names that the manual teaches, and programs that use them keep working. The packages behind it, such as
//! `partita-host`, export much more, and change with any release.

#![warn(missing_docs)]

#[cfg(feature = "cli")]
pub mod cli;

mod course;
#[cfg(feature = "playground")]
#[doc(hidden)]
pub mod playground;
pub mod prelude;
pub mod property;

#[cfg(feature = "proptest")]
pub use property::{any_scenario, check};
pub use property::{check_file, hunt_file};

/// Simulated time, seeded randomness and stable hashes.
pub mod kernel {
    pub use partita_kernel::{Digest, Draw, Purpose, Span, Stream, Time, stable_hash};
}

/// The environment of a replica: messages, requests, timers, clocks and its disk. Begin with [`Node`](host::Node) and
/// [`Context`](host::Context).
pub mod host {
    pub use partita_host::{
        Activity, Birth, Breach, CallError, CallId, CausalContext, ComputationId, Context, DebugMessage, Directory,
        DiscardedWrite, DiskError, DiskId, DiskOperation, DiskOutput, DiskResult, GuardAccount, Headers,
        IdempotencyKey, Invariants, Key, MergedInsert, Message, NoClone, Node, NodeId, NodeSet, NotDone,
        QueuedRequest, ReadPreference, Reply, Request, RequestId, ShardMap, SpanId, StateTime, Terms, Value, View,
        WallTime, Watch, World,
    };
}

/// A kind of service with its promises and its durable log, and the safeguards that the built-in stores can do without.
pub mod store {
    pub use partita_store::{
        Crashes, Declaration, Dependency, MajorityRegisterSafeguard, PrimaryReplicaSafeguard, Promise, Protocol,
        QueueReplies, QuorumSafeguard, RaftSafeguard, RarePoint, SingleSafeguard, Tolerance, TopicSafeguard,
        TransactionalSafeguard, WriteAheadLog,
    };
}

/// The caller's side of a call. A [`CallSite`](call::CallSite) gives your service guards and load balancing.
/// [`Gate`](call::Gate), [`Repeater`](call::Repeater) and [`BalanceRule`](call::BalanceRule) are the traits of your own policies.
pub mod call {
    pub use partita_call::{
        Admission, Attempts, Balance, BalanceRule, CallSite, Candidate, Directive, Done, EligibleReplica,
        FailureKind, Feedback, FinishedAttempt, Gate, Guard, Permit, Repeater, ReplicaChoice, Retry, Ticket,
    };
}

/// The operations of the clients, as a run has recorded them.
pub mod load {
    pub use partita_load::{History, Operation, Outcome, Recording};
}

/// Verdicts, figures, and the check of a history against a [`Model`](check::Model).
pub mod check {
    pub use partita_check::{
        Budget, Class, Decision, Expectation, Figure, Linearizability, Model, Phase, Quantity, Register, StateEffect,
        Verdict, linearizable,
    };
    pub use partita_scenario::Check;
}

/// Scenario files, the [`Registry`](scenario::Registry) of their kinds and expectations, and one run.
pub mod scenario {
    pub use partita_scenario::{
        Assessment, Document, Judge, Observations, Problems, Registry, Run, RunError, RunOptions, Scenario,
    };

    /// The readers of the settings of your own kind. Each validates a field, fills in its default, and describes it in the schema.
    pub mod input {
        pub use partita_scenario::input::{
            Fields, Kind, Shape, bandwidth, bare, boolean, count, duration, either, integer, kind, list, map, name,
            non_empty_list, number, object, one_of, positive_duration, rate, ratio, service_name, size, tagged, text,
        };
    }
}

/// Searches that make many runs: shrinking a failure, and checking that a node is deterministic.
pub mod explore {
    pub use partita_explore::{Failure, ShrinkError, Shrunk, Size, check_determinism, quietly, shrink};
}

/// Results as text.
pub mod report {
    pub use partita_report::shrunk_story;
}

/// Unmodified Linux programs as services.
#[cfg(all(feature = "processes", target_os = "linux", target_arch = "x86_64"))]
pub mod process {
    pub use partita_process::Processes;
}
