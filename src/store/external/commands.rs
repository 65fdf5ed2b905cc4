//! The executables in the folder `tests` of a program, and the assertions that processes report.

use partita_host::NodeId;
use partita_kernel::{Span, Time};

/// A command that takes longer than this, and ten times as long as it usually does, hangs.
pub const LEAST_PATIENCE: Span = Span::from_secs(60);

/// The limit for a command whose usual time is unknown.
pub const LONGEST_COMMAND: Span = Span::from_secs(600);

/// The part that a command plays. All but the first are those of the test templates of Antithesis.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum CommandKind {
    Plain,
    First,
    ParallelDriver,
    SerialDriver,
    SingletonDriver,
    Anytime,
    Eventually,
    Finally,
}

impl CommandKind {
    const PREFIXES: [(&str, Self); 7] = [
        ("first_", Self::First),
        ("parallel_driver_", Self::ParallelDriver),
        ("serial_driver_", Self::SerialDriver),
        ("singleton_driver_", Self::SingletonDriver),
        ("anytime_", Self::Anytime),
        ("eventually_", Self::Eventually),
        ("finally_", Self::Finally),
    ];

    pub fn of(file_name: &str) -> Self {
        let known = Self::PREFIXES.into_iter().find(|(prefix, _)| file_name.starts_with(prefix));
        known.map_or(Self::Plain, |(_, kind)| kind)
    }

    /// Whether an operation may start it. The others run before or after the load.
    pub const fn is_of_load(self) -> bool {
        !matches!(self, Self::First | Self::Eventually | Self::Finally)
    }

    pub const fn is_final(self) -> bool {
        matches!(self, Self::Eventually | Self::Finally)
    }

    pub const fn is_driver(self) -> bool {
        matches!(self, Self::ParallelDriver | Self::SerialDriver | Self::SingletonDriver)
    }

    /// Whether a run with a command of this kind cannot have a further command of the other kind.
    pub const fn excludes_from_run(self, other: Self) -> bool {
        match (self, other) {
            (Self::First, Self::First) | (Self::Eventually | Self::Finally, Self::Eventually | Self::Finally) => true,
            (Self::SingletonDriver, rival) | (rival, Self::SingletonDriver) => rival.is_driver(),
            _ => false,
        }
    }

    pub const fn may_overlap_with(self, other: Self) -> bool {
        matches!(
            (self, other),
            (Self::Anytime, _) | (_, Self::Anytime) | (Self::ParallelDriver, Self::ParallelDriver)
        )
    }
}

/// One execution of a command that has ended.
#[derive(Clone, Debug)]
pub struct CommandRun {
    pub node: NodeId,
    pub name: String,
    /// Whether it ran before time zero. Its end is zero then.
    pub is_of_boot: bool,
    pub ended: Time,
    pub length: Span,
    pub result: CommandResult,
    pub contact: Contact,
    /// A sentence that quotes its output.
    pub output: String,
}

/// Whether a command has used the system.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Contact {
    Made,
    /// The system has servers, and it has neither connected nor sent a datagram to any of them.
    NoServer,
    /// The system has no server, and it has neither opened nor looked up a file in the data folder.
    NoFile,
}

#[derive(Clone, PartialEq, Eq, Debug)]
pub enum CommandResult {
    Passed,
    /// It has ended by itself, as a phrase such as `exited with code 1` says.
    Failed(String),
    /// It, or an executable that it needs, could not be started.
    Broken(String),
    /// Its machine has crashed.
    Interrupted,
    /// Partita has killed it, because it took too long.
    Overdue,
}

impl CommandRun {
    pub fn kind(&self) -> CommandKind {
        CommandKind::of(&self.name)
    }

    pub fn has_passed(&self) -> bool {
        self.result == CommandResult::Passed
    }

    /// Whether no `finally_` command may follow. That may assume that all work was done, and an `anytime_` command only watches.
    pub fn rules_out_finally(&self) -> bool {
        self.kind() != CommandKind::Anytime
            && matches!(self.result, CommandResult::Interrupted | CommandResult::Overdue)
    }

    /// Returns the predicate of a sentence about its end.
    pub fn how(&self) -> String {
        match &self.result {
            CommandResult::Passed => "passed".to_owned(),
            CommandResult::Failed(how) | CommandResult::Broken(how) => how.clone(),
            CommandResult::Interrupted => "died with its machine".to_owned(),
            CommandResult::Overdue => format!("did not end within {} of simulated time", self.length.whole_seconds()),
        }
    }
}

/// Returns the time after which a command hangs, given the executions so far.
pub fn patience_with(name: &str, runs: &[CommandRun]) -> Span {
    let first_pass = runs.iter().find(|run| run.name == name && run.has_passed());
    first_pass.map_or(LONGEST_COMMAND, |run| run.length.times(10).max(LEAST_PATIENCE))
}

/// The largest number of characters that a report quotes of one line.
const QUOTED_CHARACTERS: usize = 300;

/// Returns a line or the message of an assertion as a run keeps it. Shortening it again changes nothing.
pub fn shortened(line: &str) -> String {
    match line.char_indices().nth(QUOTED_CHARACTERS) {
        Some((end, _)) => format!("{}...", &line[..end]),
        None => line.to_owned(),
    }
}

/// The reports on all assertions with one message.
#[derive(Clone, Debug, Default)]
pub struct Assertion {
    pub is_reached: bool,
    /// Whether it is an `always`, and no `always_or_unreachable`. It checks nothing until it is reached.
    pub is_always: bool,
    /// Whether a test that is thorough enough has to reach it, and for `sometimes` with a true condition.
    pub is_goal: bool,
    pub is_met: bool,
    pub violation: Option<Violation>,
}

/// The first failure of an assertion.
#[derive(Clone, Debug)]
pub struct Violation {
    pub node: NodeId,
    pub at: Time,
    /// Its rank among the violations of a run.
    pub order: usize,
    pub location: Option<String>,
    pub details: Option<String>,
}
