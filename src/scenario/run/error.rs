//! The errors that prevent a run.

use partita_fault::PlanError;
use partita_host::BuildError;
use partita_load::LoadError;
use std::fmt;

/// Why a scenario cannot be run, although its file is well-formed.
#[derive(Clone, PartialEq, Eq, Debug)]
#[non_exhaustive]
pub enum RunError {
    /// The scenario's nodes cannot be built.
    Build(BuildError),
    /// The scenario's clients are invalid.
    Load(LoadError),
    /// The scenario's faults are invalid.
    Plan(PlanError),
    /// The values that the seed drew are invalid; the string says why.
    Drawn(String),
    /// The run was [cancelled](crate::Scenario::cancelled_by).
    Cancelled,
    /// An exploration needs a copy of the run, but cloning a node has panicked with this message.
    NotCloneable(String),
    /// The real processes of the scenario cannot be run; the string says why.
    Processes(String),
}

impl fmt::Display for RunError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Build(error) => error.fmt(f),
            Self::Load(error) => error.fmt(f),
            Self::Plan(error) => error.fmt(f),
            Self::Drawn(says) | Self::Processes(says) => f.write_str(says),
            Self::Cancelled => f.write_str("it was cancelled before its end"),
            Self::NotCloneable(message) => {
                write!(f, "exploration clones the nodes, but {message}; use `sweep` to try many seeds instead")
            }
        }
    }
}

impl std::error::Error for RunError {}
