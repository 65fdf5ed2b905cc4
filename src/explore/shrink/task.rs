//! The task of a reduction, and its result.

use std::fmt;

use serde_json::Value;

use partita_check::counted;
use partita_scenario::{Problems, Registry, Run, RunError};

use super::super::row::Failure;

/// The settings for shrinking a failing run.
#[derive(Clone, Copy)]
pub struct Shrinking<'a> {
    /// The kinds of service that its scenario may name.
    pub registry: &'a Registry,
    /// The most runs that shrinking may make.
    pub budget: u64,
    /// No further run starts once real processes have made this many system calls in those runs.
    pub most_system_calls: u64,
    /// Returns the failure of a run, if any.
    pub judge: &'a dyn Fn(&Run) -> Option<Failure>,
    /// Whether time is up. It is called before each run.
    pub is_over: &'a dyn Fn() -> bool,
    /// Called before each run with the number of runs so far and the size of the smallest scenario.
    pub watch: &'a dyn Fn(u64, Size),
}

impl<'a> Shrinking<'a> {
    /// Settings with a limit on runs and none on time, for the failure that decides the verdict.
    pub const fn new(registry: &'a Registry, budget: u64) -> Self {
        Self {
            registry,
            budget,
            most_system_calls: u64::MAX,
            judge: &Failure::of_run,
            is_over: &|| false,
            watch: &|_, _| {},
        }
    }
}

/// How large a scenario is.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default)]
pub struct Size {
    /// The number of faults, excluding single-message faults.
    pub faults: usize,
    /// The number of single-message faults (the family `message`), which drop, delay or duplicate one message.
    pub messages: usize,
    /// The number of client operations.
    pub operations: usize,
    /// The number of clients.
    pub clients: usize,
    /// The number of replicas of all services.
    pub replicas: u64,
}

impl Size {
    /// The number of faults, single messages and operations.
    pub(super) const fn parts(self) -> usize {
        self.faults + self.messages + self.operations
    }
}

impl fmt::Display for Size {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Self { faults, messages, operations, clients, replicas } = *self;
        let named = (messages > 0).then_some((messages as u64, "single message"));
        let counts = [(faults as u64, "fault")].into_iter().chain(named).chain([
            (operations as u64, "operation"),
            (clients as u64, "client"),
            (replicas, "replica"),
        ]);
        f.write_str(&counts.map(|(number, noun)| counted(number, noun)).collect::<Vec<_>>().join(", "))
    }
}

/// The result of shrinking a failure.
#[derive(Debug)]
pub struct Shrunk {
    /// The scenario, complete and without generators.
    pub scenario: Value,
    /// Its failure, which is the original's. Only a long race may end with another anomaly of the same check. It names no service if no other called service is left.
    pub failure: Failure,
    /// Its run, with its trace.
    pub run: Run,
    /// The size of the original, with its operations listed.
    pub before: Size,
    /// The size of the shrunk scenario.
    pub after: Size,
    /// How many runs it took.
    pub runs: u64,
    /// Whether the budget ran out before shrinking was finished.
    pub is_exhausted: bool,
    /// The parts that proved irrelevant, in a few words each.
    pub irrelevant: Vec<IrrelevantPart>,
}

/// Why a run cannot be shrunk.
#[derive(Debug, thiserror::Error)]
pub enum ShrinkError {
    /// The run did not fail.
    #[error("the run does not fail: there is nothing to shrink")]
    Holds,
    /// The scenario cannot be run.
    #[error(transparent)]
    Run(RunError),
    /// The resolved scenario is invalid, which is a bug in the simulator.
    #[error("the resolved scenario is invalid: {0}")]
    Resolved(Box<Problems>),
    /// The resolved scenario does not fail in the same way. Either the simulator has a bug, or a node uses something
    /// outside its context.
    #[error(
        "a replay differs from the run, so a node is probably nondeterministic: \
         `run --check-determinism` shows the first difference and the usual causes"
    )]
    NotReplayed,
}

/// A part of a scenario that shrinking has removed.
#[derive(Clone, PartialEq, Eq, Debug)]
pub enum IrrelevantPart {
    /// A field at the top of the scenario, such as `ties`.
    Field(&'static str),
    /// A field of `network`, such as `loss`.
    NetworkField(String),
    /// Any other part, in a few words.
    Other(String),
}

impl fmt::Display for IrrelevantPart {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Field(name) => write!(f, "\"{name}\""),
            Self::NetworkField(name) => write!(f, "{name} of links"),
            Self::Other(words) => f.write_str(words),
        }
    }
}
