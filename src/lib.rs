//! Partita, a deterministic simulator of distributed systems.
//!
//! A scenario says which services run, who calls them, what breaks and what is expected to hold; one seed
//! decides everything else. The same scenario and seed give the same run, event for event, on every machine.
//!
//! # Writing a protocol
//!
//! A protocol needs these ten items. Each has an example, and [`prelude`] imports them and has a complete small store.
//!
//! | item | purpose |
//! |---|---|
//! | [`Node`](host::Node) | the trait of a replica: handlers for requests, messages and timers |
//! | [`Context`](host::Context) | a handler's access to network, time, randomness and disk; begin with its essential methods |
//! | [`Message`](host::Message) | the trait of the messages between replicas |
//! | [`Request`](host::Request) | an operation of a client, such as a read or a write |
//! | [`Reply`](host::Reply) | its outcome: done, not done or unknown |
//! | [`WriteAheadLog`](store::WriteAheadLog) | the state that survives a crash |
//! | [`View`](host::View) | the state that a replica shows to checks and reports |
//! | [`Protocol`](store::Protocol) | the trait of a kind of service: it builds the replicas and declares their promises |
//! | [`Tolerance`](store::Tolerance) | the faults under which the promises hold |
//! | [`Registry`](scenario::Registry) | gives the kind a name and settings in scenario files |
//!
//! A binary that hands its registry to
#![cfg_attr(feature = "cli", doc = "[`cli::main`]")]
#![cfg_attr(not(feature = "cli"), doc = "`cli::main` (feature `cli`)")]
//! has the whole command line; `examples/register.rs` is one.
//!
//! # Running a scenario
//!
//! Use the program `partita`, or [`scenario::Scenario`]:
//!
//! ```
//! use partita::check::Verdict;
//! use partita::scenario::{Registry, RunOptions, Scenario};
//!
//! let file = br#"{
//!     "version": 1,
//!     "title": "A replica is cut off from the others",
//!     "duration": "2s",
//!     "services": { "store": { "majority_register": { "replicas": 3 } } },
//!     "clients": {
//!         "shoppers": {
//!             "calls": "store",
//!             "arrivals": { "poisson": "100/s" },
//!             "operations": { "read": 1, "write": 1 }
//!         }
//!     },
//!     "faults": [{ "partition": { "groups": [["store-2"], "rest"], "at": "500ms", "for": "1s" } }],
//!     "hypothesis": { "always": ["linearizable", "lost_writes"] }
//! }"#;
//! let scenario = Scenario::parse("cut.json", file, &Registry::standard())?;
//! let play = || scenario.run(RunOptions { seed: 7, keep_trace: false });
//! let run = play()?;
//! assert_eq!(run.verdict, Verdict::Holds);
//! assert!(run.faults[0].touched > 0);
//! assert_eq!(run.digest().value(), play()?.digest().value());
//! # Ok::<(), Box<dyn std::error::Error>>(())
//! ```
//!
//! # Other tasks
//!
//! - To test a protocol under `cargo test`: [`check_file`] with a scenario file, or `check` with random scenarios (feature `proptest`);
//!   see [`property`].
//! - To drive a simulation by hand: [`host::Builder`], [`host::Simulation`].
//! - To judge a history: [`mod@check`].
//!
//! # Layers
//!
//! A module uses lower layers only.
//!
//! | layer | module | |
//! |---|---|---|
//! | 9 | `cli` | the command line (feature `cli`, on by default) |
//! | 9 | `playground` | requests and replies of the page that runs scenarios itself (feature `playground`) |
//! | 8 | [`report`], [`property`] | a finished run as text, JSON, CSV and traces; property tests |
//! | 7 | [`explore`] | many runs: sweeps, comparisons, shrinking, exploration |
//! | 7 | `process` | unmodified Linux programs as services (feature `processes`, which `cli` enables) |
//! | 6 | [`scenario`] | the file, the registry of kinds, one run |
//! | 6 | [`import`] | histories recorded by other tools |
//! | 5 | [`mod@check`] | verdicts |
//! | 4 | [`load`] | clients and the history that they record |
//! | 4 | [`service`] | services in front of the data |
//! | 3 | [`store`], [`call`] | replicated data systems; the client side of a call |
//! | 2 | [`fault`] | the fault plan |
//! | 1 | [`host`] | the environment of a node: processor, network, clocks, disk |
//! | 0 | [`kernel`] | time, pending events, randomness, trace |

#[cfg(feature = "cli")]
pub mod cli;

mod course;
#[cfg(feature = "playground")]
pub mod playground;
pub mod prelude;
pub mod property;
pub mod report;

#[doc(inline)]
pub use {
    partita_call as call, partita_explore as explore, partita_fault as fault, partita_host as host,
    partita_import as import, partita_kernel as kernel, partita_load as load, partita_scenario as scenario,
    partita_service as service, partita_store as store,
};

/// Verdicts on each expectation, with explanations, from a run's history and final state.
pub mod check {
    pub use partita_check::*;
    pub use partita_scenario::Check;
}

#[cfg(all(feature = "processes", target_os = "linux", target_arch = "x86_64"))]
#[doc(inline)]
pub use partita_process as process;

#[cfg(feature = "proptest")]
pub use property::{any_scenario, check};
pub use property::{check_file, hunt_file};
