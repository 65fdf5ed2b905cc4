//! The public result of a run.

use partita_check::{Check, Figure, Metrics, Phase, Verdict, Windows};
use partita_fault::FaultReport;
use partita_host::{Census, End, Exchange, NodeId, Point, SentMessage};
use partita_kernel::{Digest, Time, Trace};
use partita_load::{History, Operation, Recording};

use crate::model::scenario::Home;
use crate::observe::coverage::Covered;
use crate::observe::gauges::Gauge;
use crate::observe::guard_uses::GuardUse;

/// A finished run.
#[derive(Clone, Debug)]
pub struct Run {
    /// The seed of the run.
    pub seed: u64,
    /// Whether the hypothesis held.
    pub verdict: Verdict,
    /// The result of each expectation, and of the other checks that decide the verdict.
    pub checks: Vec<Check>,
    /// Notes on the verdict, as sentences.
    pub notes: Vec<String>,
    /// A description of the families of faults that `chaos` or `swarm` used, their intensity, and the other values that the seed
    /// drew.
    pub chaos: Option<String>,
    /// The clients' operations and their results.
    pub recording: Recording,
    /// The number of final reads, which are the last operations of the history.
    pub final_reads: usize,
    /// For each operation of the history: whether it was not answered, and the faults made an answer impossible at some instant.
    pub unavailable_by_design: Vec<bool>,
    /// The time windows of the phases "before", "during" and "after". "during" includes the time that its `within` exempts from checks.
    pub windows: Windows,
    /// The outcomes and exact latencies of all operations after the warm-up: the source of the `figures` of all clients.
    pub metrics: Metrics,
    /// Every named measurement, whatever the hypothesis asks.
    pub figures: Vec<Figure>,
    /// The report on each fault.
    pub faults: Vec<FaultReport>,
    /// The counts of messages by outcome.
    pub census: Census,
    /// Why the run ended early, if it did.
    pub ended_early: Option<End>,
    /// The simulated time at the end.
    pub simulated: Time,
    /// The number of events.
    pub events: u64,
    /// A hash of the final state of all nodes and disks.
    pub final_state: u64,
    /// The run's coverage: rare paths, roles, and the states of nodes hit by faults.
    pub covered: Covered,
    /// The points that were switched on, by name, and how often nodes passed and took each.
    pub points: Vec<(String, Point)>,
    /// How often each rare path was reached.
    pub reached: Vec<(&'static str, u64)>,
    /// The names of the nodes, by number.
    pub names: Vec<String>,
    /// The service and zone of each node, by number.
    pub homes: Vec<Home>,
    /// The digest, and the records if the trace was kept.
    pub trace: Trace,
    /// All sent messages in order, if the trace was kept.
    pub messages: Vec<SentMessage>,
    /// All calls by number, if the trace was kept and services call each other.
    pub exchanges: Vec<Exchange>,
    /// The gauges of services and clients over time, if records were requested.
    pub gauges: Vec<Gauge>,
    /// The statistics of each guard.
    pub guards: Vec<GuardUse>,
    /// The scenario with defaults, the seed and every choice of the faults filled in.
    pub resolved: serde_json::Value,
}

impl Run {
    /// The digest of everything that happened.
    #[must_use]
    pub const fn digest(&self) -> &Digest {
        self.trace.digest()
    }

    /// The share of the operations due in a phase that were answered, in parts per billion; `None` if none was due.
    #[must_use]
    pub fn availability(&self, phase: Phase) -> Option<u64> {
        Metrics::of(self.history(), &self.windows, phase).availability()
    }

    /// The number of clients, without those of the final reads. They come first in the history.
    #[must_use]
    pub fn clients(&self) -> usize {
        self.homes.iter().filter(|home| home.service.is_none()).count()
    }

    /// Returns the history of the clients' operations.
    #[must_use]
    pub const fn history(&self) -> &History {
        &self.recording.history
    }

    /// Returns the clients' operations without the final reads.
    #[must_use]
    pub fn load_operations(&self) -> &[Operation] {
        let operations = &self.history().operations;
        &operations[..operations.len() - self.final_reads]
    }

    /// The name of a node.
    #[must_use]
    pub fn name(&self, node: NodeId) -> &str {
        self.names.get(node.0 as usize).map_or("?", String::as_str)
    }
}
