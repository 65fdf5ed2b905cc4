//! The task of a reduction, and its result.

use std::fmt;

use serde_json::Value;

use partita_check::counted;
use partita_scenario::{Problems, Registry, Run, RunError};

use super::super::row::Failure;

/// The settings for shrinking a failing run.
#[derive(Clone, Copy)]
#[expect(clippy::exhaustive_structs, reason = "frozen API")]
pub struct Shrinking<'a> {
    /// The kinds of service that its scenario may name.
    pub registry: &'a Registry,
    /// How many runs it may take.
    pub budget: u64,
    /// Returns the failure of a run, if any.
    pub judge: &'a dyn Fn(&Run) -> Option<Failure>,
    /// Whether time is up: asked before each run.
    pub is_over: &'a dyn Fn() -> bool,
    /// Hears before each run how many there were, and how large the smallest scenario is so far.
    pub watch: &'a dyn Fn(u64, Size),
}

impl<'a> Shrinking<'a> {
    /// Settings with a limit on runs and none on time, for the failure that decides the verdict.
    #[must_use]
    pub const fn new(registry: &'a Registry, budget: u64) -> Self {
        Self { registry, budget, judge: &Failure::of_run, is_over: &|| false, watch: &|_, _| {} }
    }
}

/// How large a scenario is.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default)]
#[expect(clippy::exhaustive_structs, reason = "frozen API")]
pub struct Size {
    /// Its faults, those of single messages apart.
    pub faults: usize,
    /// The messages that are lost, late or copied by name: faults of the family `message`.
    pub messages: usize,
    /// The operations that its clients are asked to do.
    pub operations: usize,
    /// Its clients.
    pub clients: usize,
    /// The replicas of all its services.
    pub replicas: u64,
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

/// A failure, reduced.
#[derive(Debug)]
#[expect(clippy::exhaustive_structs, reason = "frozen API")]
pub struct Shrunk {
    /// The scenario, complete and without generators.
    pub scenario: Value,
    /// Its failure, the same as the original's; it names no service if no other called service is left.
    pub failure: Failure,
    /// Its run, with its trace.
    pub run: Run,
    /// The size of the original, with its operations listed.
    pub before: Size,
    /// How large the scenario is.
    pub after: Size,
    /// How many runs it took.
    pub runs: u64,
    /// Whether the budget ended before no step made it smaller.
    pub is_exhausted: bool,
    /// The parts that proved irrelevant, in a few words each.
    pub irrelevant: Vec<String>,
}

/// Why a run cannot be shrunk.
#[derive(Debug)]
#[expect(clippy::exhaustive_enums, reason = "frozen API")]
pub enum ShrinkError {
    /// It did not fail.
    Holds,
    /// It cannot be run.
    Run(RunError),
    /// Its resolved form is refused: a defect of the simulator.
    Resolved(Box<Problems>),
    /// Its resolved form does not fail in the same way: a defect of the simulator, or a node that uses something outside its
    /// context.
    NotReplayed,
}

impl fmt::Display for ShrinkError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Holds => f.write_str("the run does not fail: there is nothing to shrink"),
            Self::Run(error) => error.fmt(f),
            Self::Resolved(problems) => write!(f, "the resolved scenario is invalid: {problems}"),
            Self::NotReplayed => f.write_str(
                "a replay differs from the run, so a node is probably nondeterministic: \
                     `run --check-determinism` shows the first difference and the usual causes",
            ),
        }
    }
}

impl std::error::Error for ShrinkError {}
