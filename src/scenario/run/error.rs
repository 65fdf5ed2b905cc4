//! The errors that prevent a run.

use partita_fault::PlanError;
use partita_host::BuildError;
use partita_load::LoadError;

/// Why a scenario cannot be run, although its file is well-formed.
#[derive(Clone, PartialEq, Eq, Debug, thiserror::Error)]
#[non_exhaustive]
pub enum RunError {
    /// The scenario's nodes cannot be built.
    #[error(transparent)]
    Build(BuildError),
    /// The scenario's clients are invalid.
    #[error(transparent)]
    Load(LoadError),
    /// The scenario's faults are invalid.
    #[error(transparent)]
    Plan(PlanError),
    /// The values that the seed drew are invalid; the string says why.
    #[error("{0}")]
    Drawn(String),
    /// The run was [cancelled](crate::Scenario::cancelled_by).
    #[error("it was cancelled before its end")]
    Cancelled,
    /// An exploration needs a copy of the run, but cloning a node has panicked with this message.
    #[error("exploration clones the nodes, but {0}; use `sweep` to try many seeds instead")]
    NotCloneable(String),
    /// The real processes of the scenario cannot be run; the string says why.
    #[error("{0}")]
    Processes(String),
}
