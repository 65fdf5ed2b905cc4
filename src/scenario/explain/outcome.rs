//! The result of a run, which outlives its scenario and its simulation.

use std::collections::{BTreeMap, BTreeSet};
use std::fmt;

use partita_check::finding::Finding;
use partita_check::{Figure, Metrics, Phase, Population, Quantity, Subject, Traffic, Verdict, Windows};
use partita_fault::{FaultReport, Stage};
use partita_host::{
    Census, End, Exchange, FutileSegment, NodeId, Point, Remark, ReplicaLoad, SentMessage, SpanTrees, TracedPayload,
};
use partita_kernel::{Digest, Span, Time, Trace};
use partita_load::{History, Operation, Recording};
use partita_store::ExternalRecords;
use partita_store::commands::Assertion;
use serde_json::Value;

use crate::explain::findings::Check;
use crate::judge::exercises::{Exercises, holds_as_far_as_exercised};
use crate::judge::test_commands::UNEXPLAINED_FAILURE;
use crate::model::scenario::Home;
use crate::observe::coverage::Covered;
use crate::observe::endpoints::CallEndpoints;
use crate::observe::exposure::Exposure;
use crate::observe::gauges::Gauge;
use crate::observe::guard_uses::GuardUse;
use crate::observe::sites::ReachedSites;

/// A finished run.
///
/// Begin with [`verdict`](Self::verdict), [`checks`](Self::checks), [`figures`](Self::figures) and [`history`](Self::history). Most
/// other fields serve Partita's own reports and searches. Unless the manual names them, they may change with any release.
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
    /// The outcomes and latencies of all operations after the warm-up: the source of the `figures` of all clients.
    pub metrics: Metrics,
    /// Every named measurement, whatever the hypothesis asks.
    pub figures: Vec<Figure>,
    pub(crate) populations: Vec<Population>,
    /// The names of the [only figures](crate::Needs::only_figures) that the run has, if it lacks the others and `unavailable_by_design`.
    pub(crate) only_figures: Option<&'static [&'static str]>,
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
    /// The statistics of each guard.
    pub guards: Vec<GuardUse>,
    /// The scenario with defaults, the seed and every choice of the faults filled in.
    pub resolved: Value,
    /// The logs and the executables of real processes.
    pub processes: ExternalRecords,
    /// The phase of each expectation, and the number of its checks. One without `of` has a check for each service that it concerns.
    pub expectations: Vec<(Phase, usize)>,
    /// The note that says where the slowest requests spent their time. Short reports leave it out.
    pub latency_note: Option<String>,
    /// The notes on mistakes in the code of a kind, which property tests print.
    pub mistakes: Vec<String>,
    /// The notes on services that chaos spares, which property tests print after the mistakes.
    pub spared_by_chaos: Vec<String>,
    /// The histories that an application's data checks judged, as tuples of service name, store names and history.
    pub judged_histories: Vec<(String, String, History)>,
    /// The client and the due time of each operation after the warm-up that counts as unanswered because it never got a session.
    pub overdue: Vec<(u32, Time)>,
    /// The estimated memory of the run without its optional records.
    pub needed_memory: u64,
    /// The assertions that real processes have reported, by their messages.
    pub assertions: BTreeMap<String, Assertion>,
    /// The likely causes, if another run of the same seed has differed.
    pub divergence: DivergenceClues,
    /// Whether a service is of a kind that the user has written.
    pub has_own_kinds: bool,
    /// The turns of each fault that hits nodes one after the other, by its id.
    pub turns: BTreeMap<String, Vec<Stage>>,
    /// The records that traces, pages and tables read.
    pub records: RunRecords,
    /// The facts that hunts, reviews and the search for repairs read.
    pub facts: SearchFacts,
}

/// The records of a run beside its trace. Most are empty unless its caller has asked for them.
#[derive(Clone, Debug)]
pub struct RunRecords {
    /// All sent messages in order, if the trace was kept.
    pub messages: Vec<SentMessage>,
    /// All calls by number, if the trace was kept and services call each other.
    pub exchanges: Vec<Exchange>,
    /// The gauges of services and clients over time, if records were requested.
    pub gauges: Vec<Gauge>,
    /// The span trees of the requests, if the run kept its trace or was asked for them.
    pub spans: Option<SpanTrees>,
    /// The endpoints, if the run kept its trace.
    pub endpoints: CallEndpoints,
    /// The part of the run that the trace and the spans cover, if they are an excerpt.
    pub trace_window: Option<TraceWindow>,
    /// The messages of the whole run over time, if the trace is an excerpt for a page.
    pub traffic: Option<Traffic>,
    /// The remarks of async nodes, if the run kept its trace.
    pub remarks: Vec<Remark>,
    /// The segments that have brought their processes nothing, by their records.
    pub futile_segments: BTreeMap<usize, FutileSegment>,
    /// The bytes of the segments in the trace, in the order of their records.
    pub payloads: Vec<TracedPayload>,
    /// The unfinished tasks of each async node at the end, if the run kept its trace.
    pub waiting_tasks: Vec<(NodeId, String)>,
    /// The series of all replicas, if they were asked for.
    pub replica_columns: Vec<ReplicaColumn>,
    /// For each operation of the history, the time that it has spent in waiting lines, if that was asked for and recorded.
    pub waiting_times: Vec<Option<Span>>,
    /// The notes on records that were too large to keep. They are also among the notes of the run.
    pub missing_records: Vec<String>,
    /// Whether the run began to record its requests, and had to drop them.
    pub has_dropped_requests: bool,
}

/// What a search needs to know of a run, besides its checks and figures.
#[derive(Clone, Debug)]
pub struct SearchFacts {
    /// The run's coverage: rare paths, roles, and the states of nodes hit by faults.
    pub covered: Covered,
    /// The crash sites that they have reached, and the faults at those.
    pub sites: ReachedSites,
    /// Whether a hunt has made this run to judge the availability after faults.
    pub judges_recovery: bool,
    /// The findings of the checks that an [audit](crate::Scenario::audited) has added.
    pub audit: Vec<Finding>,
    /// The things on which its checks depend, and whether it has exercised each.
    pub exercises: Exercises,
    /// Whether the audit was left out, because it did not fit into the memory limit.
    pub lacks_audit: bool,
    /// The events after the run was sealed, which count against the budgets of searches.
    pub epilogue_events: u64,
    /// The messages and delayed writes that each service still had at the end of a `settle` that is no deadline.
    pub backlogs: BTreeMap<String, u64>,
    /// The services that cannot keep up with the last rate, and do not shed the excess.
    pub overloaded_services: BTreeSet<String>,
    /// Whether work was stuck, or open at a limit, so that the figures of work are only lower bounds.
    pub has_unfinished_work: bool,
    /// Whether something was still open, but the run was made [for other checks](crate::Needs::only_checks).
    pub has_skipped_epilogue: bool,
    /// How hard the run has tested its system. Only a deep run counts more than whether it was starved.
    pub exposure: Exposure,
    /// The `settle` that a repair may need, if a deep run with consumers has violated safety.
    pub(crate) ample_settle: Option<Span>,
    /// Whether the deep search has changed nothing but the order of tasks, so that all expectations apply.
    pub only_reorders_tasks: bool,
    /// The time at which a replica first violated an invariant.
    pub first_violation: Option<Time>,
    /// The replicas that `heal` has stopped because they are outside the core.
    pub outside_the_core: Vec<NodeId>,
    /// The load of each replica, from the end of the warm-up to the end of the load.
    pub replica_loads: Vec<ReplicaLoad>,
    /// For each rollout whose untested replicas do not make the run inconclusive, their number.
    pub untested_replicas: BTreeMap<String, usize>,
    /// Whether the run or its epilogue has ended at the memory limit.
    pub(crate) has_spent_memory: bool,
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
        let operations = partita_load::Counted::all(self.history(), &self.recording.folded().groups);
        Metrics::in_phase(operations, &self.windows, phase).availability()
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

#[doc(hidden)]
impl Run {
    /// Returns the latencies behind the quantiles of clients, endpoints, phases and kinds of operation.
    #[must_use]
    pub fn populations(&self) -> &[Population] {
        &self.populations
    }

    /// Returns a figure; `None` if its subject has none of that name.
    ///
    /// # Panics
    /// If the run was made for [other figures](crate::Needs::only_figures).
    #[must_use]
    pub fn figure(&self, subject: &Subject, name: &str) -> Option<Quantity> {
        assert!(self.only_figures.is_none_or(|names| names.contains(&name)), "the figure {name} was not requested");
        self.figures.iter().find(|it| it.name == name && it.subject == *subject).map(|figure| figure.quantity)
    }

    /// Divides the checks by their expectations, which are ordered by phase (`before`, `during`, `after`, `always`) and then
    /// as in the file. The list is empty if the run was not judged.
    #[must_use]
    pub fn by_expectation(&self) -> Vec<ExpectationChecks<'_>> {
        let mut checks = self.checks.as_slice();
        let next =
            |&(phase, count): &(Phase, usize)| Some(ExpectationChecks { phase, checks: checks.split_off(..count)? });
        self.expectations.iter().map_while(next).collect()
    }

    /// Returns a scenario of this run's failure in the form in which it is kept. A deep run settles only as long as it has to, but a
    /// system that loses a message needs no time to deliver it again, and its repair does.
    #[must_use]
    pub fn for_keeping(&self, file: &Value) -> Value {
        let mut kept = file.clone();
        if let Some(settle) = self.facts.ample_settle {
            kept["settle"] = settle.to_string().into();
        }
        kept
    }

    /// Returns the checks that left out something that could have changed their verdicts.
    pub fn checks_with_decisive_omissions(&self) -> impl Iterator<Item = &Check> {
        self.checks.iter().filter(|check| check.finding.not_judged.iter().any(|part| part.could_change_verdict))
    }

    /// Whether the run holds, or lacks only things that other seeds may exercise. A search that counts it as a pass has to merge its
    /// [`exercises`](SearchFacts::exercises) with theirs.
    pub fn holds_as_far_as_exercised(&self) -> bool {
        self.verdict == Verdict::Holds
            || self.verdict == Verdict::Inconclusive
                && !self.facts.exercises.are_complete()
                && self.checks.iter().all(|check| holds_as_far_as_exercised(&check.finding))
    }

    /// Whether a command has failed, although perhaps by its own fault. The run is inconclusive then, and so is a search with it.
    pub fn has_unexplained_failure(&self) -> bool {
        self.checks.iter().any(|check| check.anomaly.as_deref() == Some(UNEXPLAINED_FAILURE))
    }

    /// Adds a note on a record that was too large to keep.
    pub fn note_missing_record(&mut self, note: String) {
        self.records.missing_records.push(note.clone());
        self.notes.push(note);
    }
}

/// The name of a column, such as `db-1.lag`, and its value in each bucket, in millionths.
pub type ReplicaColumn = (String, Vec<Option<u64>>);

/// What may have made two runs of one seed differ.
#[derive(Clone, Debug, Default)]
pub struct DivergenceClues {
    /// The sentence on code that could not be simulated, if only one of the runs has met it.
    pub refusal: Option<String>,
    /// The statics that a further run has changed.
    pub statics: Vec<String>,
    /// Whether the runs have had the standard library under the seed.
    pub is_isolated: bool,
}

/// The time that the excerpt of a trace covers.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct TraceWindow {
    /// The start of the excerpt.
    pub from: Time,
    /// The time of the first record that is left out; `None` if the excerpt reaches the end of the run.
    pub until: Option<Time>,
}

impl TraceWindow {
    /// Whether an operation began and ended in the window.
    #[must_use]
    pub fn covers(self, operation: &Operation) -> bool {
        self.from <= operation.invoked && self.until.is_none_or(|until| operation.completed < until)
    }
}

impl fmt::Display for TraceWindow {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self.until {
            Some(until) => write!(f, "from {} to {until}", self.from),
            None => write!(f, "from {} on", self.from),
        }
    }
}

/// The checks of one expectation.
#[derive(Clone, Copy, Debug)]
pub struct ExpectationChecks<'c> {
    pub phase: Phase,
    pub checks: &'c [Check],
}

impl ExpectationChecks<'_> {
    /// Returns the combined verdict, or `None` if the expectation concerns no service.
    pub fn verdict(&self) -> Option<Verdict> {
        self.checks.iter().map(|check| check.verdict).reduce(Verdict::and)
    }

    pub fn holds(&self) -> bool {
        self.verdict() == Some(Verdict::Holds)
    }
}
