//! The interface between a run and the judge of an expectation.

use partita_check::finding::{Finding, Text};
use partita_check::{Class, Figure, Phase, Quantity, Subject, Verdict, Windows};
use partita_host::{NodeId, Simulation, View, World};
use partita_kernel::{Span, Time};
use partita_load::{History, Operation};

/// An expectation of your own, with its settings. Add it with [`Registry::with_expectation`](crate::Registry::with_expectation).
///
/// Both methods must be pure functions of their arguments, or sweeps and shrinking cannot repeat a verdict.
pub trait Judge: Send + Sync + 'static {
    /// Returns what is expected in a few words, such as "at most 3 failures in a row".
    fn expected(&self) -> String;

    /// Judges a finished run.
    fn judge(&self, observations: &Observations<'_>) -> Assessment;
}

/// The observations of a run for the subject of an expectation: the client or service that its `of` names, or else all clients.
pub struct Observations<'a> {
    pub(crate) subject: Subject,
    pub(crate) phase: Phase,
    pub(crate) windows: &'a Windows,
    /// Returns the history of the subject, which is made on first use.
    pub(crate) history: &'a dyn Fn() -> &'a History,
    /// Returns the figures of all subjects, which are computed on first use.
    pub(crate) figures: &'a dyn Fn() -> &'a [Figure],
    /// The counts that clients and services declare.
    pub(crate) counts: &'a [(Subject, &'a str)],
    /// The batch jobs of all clients.
    pub(crate) batches: &'a [BatchProgress<'a>],
    /// Returns the largest lag of the subject's consumer groups in the phase, and a service in that group.
    pub(crate) largest_lag: &'a dyn Fn() -> Option<(u64, &'a str)>,
    /// The nodes in their final state.
    pub(crate) simulation: &'a Simulation,
}

/// The name of the expectation about a batch job's completion time, and of the corresponding figure.
pub(crate) const COMPLETION_TIME: &str = "completion_time";

/// The figure that counts the messages that a queue has given up.
pub const DEAD_LETTERS: &str = "dead_letters";

/// The name of the figure of the messages that were deleted before a group had committed them.
pub(crate) const EXPIRED_MESSAGES: &str = "expired_messages";

/// The name of the figure of the messages that a group has given up after a failure.
pub(crate) const SKIPPED_MESSAGES: &str = "skipped_messages";

/// The outcomes of the items of a batch job, including the items in the warm-up.
pub(crate) struct BatchProgress<'a> {
    pub(crate) client: &'a str,
    pub(crate) items: u64,
    pub(crate) start: Time,
    /// The end of the load. No item starts at or after this time.
    pub(crate) stop: Time,
    pub(crate) answered: u64,
    /// The answered items whose answer was degraded.
    pub(crate) degraded: u64,
    /// The items that ended without an answer.
    pub(crate) failed: u64,
    /// The items that never started, because the client was down.
    pub(crate) lost: u64,
    /// The end of the last item that has started.
    pub(crate) last_end: Time,
}

impl BatchProgress<'_> {
    /// The time from the start to the last answer, if every item was answered.
    pub(crate) fn completion_time(&self) -> Option<Span> {
        (self.answered == self.items).then(|| self.last_end.since(self.start))
    }
}

impl<'a> Observations<'a> {
    /// Returns the operations of the client, or those of all callers of the service, in the whole run.
    #[must_use]
    pub fn history(&self) -> &'a History {
        (self.history)()
    }

    /// Returns the operations that were due in the phase of the expectation, with their indices in the [history](Self::history).
    /// The warm-up belongs to no phase.
    pub fn operations(&self) -> impl Iterator<Item = (usize, &'a Operation)> + use<'a> {
        let (windows, phase) = (self.windows, self.phase);
        let operations = self.history().operations.iter().enumerate();
        operations.filter(move |(_, operation)| windows.contains(phase, operation.intended))
    }

    /// Returns a figure of the subject, which covers the whole run whatever the phase. A count that its kind
    /// [declares](partita_store::Declaration::counting) is 0 if it never happened.
    #[must_use]
    pub fn figure(&self, name: &str) -> Option<Quantity> {
        let mut all = self.all_figures();
        all.find(|&(subject, known, _)| known == name && *subject == self.subject).map(|(.., quantity)| quantity)
    }

    /// Returns the true state of all processes and links at the end of the run. [`World::at`] goes back to an earlier instant.
    #[must_use]
    pub fn world(&self) -> World<'a> {
        self.simulation.world()
    }

    /// Returns the replicas of the service that `of` names, or else those of all services.
    pub fn replicas(&self) -> impl Iterator<Item = NodeId> + use<'a> {
        let simulation = self.simulation;
        let mut replicas: Vec<_> = match &self.subject {
            Subject::Service(name) => simulation.replicas(name).collect(),
            _ => simulation.service_names().flat_map(|name| simulation.replicas(name)).collect(),
        };
        replicas.sort_unstable();
        replicas.into_iter()
    }

    /// Returns what a replica [reports](partita_host::Node::observe) at the end of a written `settle`, or else at the end of the
    /// work that the load has left; `None` if it is down.
    #[must_use]
    pub fn final_view(&self, replica: NodeId) -> Option<View> {
        let is_up = self.simulation.nodes().any(|node| node == replica) && self.simulation.is_up(replica);
        is_up.then(|| self.simulation.observe(replica))
    }

    /// Returns the [notes](partita_host::Context::note) of all nodes in chronological order, whatever the phase and the subject.
    pub fn notes(&self) -> impl Iterator<Item = (Time, NodeId, &'a str)> + use<'a> {
        self.simulation.notes().iter().map(|(at, node, text)| (*at, *node, text.as_str()))
    }

    /// Returns the figures of all subjects, and after them a zero for each declared count.
    pub(crate) fn all_figures(&self) -> impl Iterator<Item = (&'a Subject, &'a str, Quantity)> + use<'a> {
        let measured = (self.figures)().iter().map(|figure| (&figure.subject, figure.name, figure.quantity));
        measured.chain(self.counts.iter().map(|(subject, name)| (subject, *name, Quantity::Count(0))))
    }
}

/// The result of a [`Judge`]. `observed` is a few words for the line of the check, and `explanation` has full sentences.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Assessment {
    pub(crate) finding: Finding,
    pub(crate) suspect: Option<Suspect>,
}

/// A hint at where to look for the cause of a built-in judge's refutation.
#[derive(Clone, PartialEq, Eq, Debug)]
pub(crate) enum Suspect {
    /// The items of the batch job of this client.
    BatchJob(String),
    /// The consumer group of this service.
    ConsumerGroup(String),
    /// The figure of this name.
    Figure(String),
}

impl Assessment {
    /// The expectation was tested and holds.
    #[must_use]
    pub fn holds(observed: impl Into<String>, explanation: impl Into<String>) -> Self {
        Self::new(Verdict::Holds, observed.into(), explanation.into())
    }

    /// The expectation is violated. In the phase `before`, a violation of availability or latency becomes inconclusive, because the
    /// steady state was never reached.
    #[must_use]
    pub fn refuted(class: Class, observed: impl Into<String>, explanation: impl Into<String>) -> Self {
        Self::new(Verdict::Refuted(class), observed.into(), explanation.into())
    }

    /// The run did not test the expectation: it could not have failed.
    #[must_use]
    pub fn inconclusive(observed: impl Into<String>, explanation: impl Into<String>) -> Self {
        Self::new(Verdict::Inconclusive, observed.into(), explanation.into())
    }

    /// Adds the operations that show the result, as indices into [`Observations::history`]. Reports and the page point to them.
    #[must_use]
    pub fn with_operations(self, operations: impl IntoIterator<Item = usize>) -> Self {
        Self { finding: self.finding.with_operations(operations), ..self }
    }

    /// Names the kind of violation, if there are several. Sweeps group failures by it, and shrinking preserves it.
    #[must_use]
    pub fn with_anomaly(self, anomaly: impl Into<String>) -> Self {
        Self { finding: self.finding.with_anomaly(anomaly), ..self }
    }

    pub(crate) const fn of(finding: Finding) -> Self {
        Self { finding, suspect: None }
    }

    fn new(verdict: Verdict, observed: String, explanation: String) -> Self {
        Self::of(Finding::new(verdict, Text::prose(observed), Text::prose(explanation)))
    }
}
