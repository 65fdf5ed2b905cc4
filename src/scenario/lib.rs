//! Layer 6: scenario files and their runs. [`Scenario::parse`] reads and validates a file, [`Scenario::run`] returns a [`Run`]
//! with its verdict, and a [`Registry`] has the kinds of service that files can use. [`input`] reads the settings of your own
//! kinds.
//!
//! This module uses neither the file system nor the terminal. A file arrives as bytes, and `cli` renders the problems.

mod analysis;
mod explaining;
mod fields;
mod judging;
mod reader;
mod running;

pub use reader::input;

pub use analysis::topology::{Connection, LateCall, Multiplied, Participant, SinglePoint, Topology};
#[doc(hidden)]
pub use explaining::turning_points::{Turn, TurnEvent};
pub use fields::chaos::chaos_page;
pub use fields::controls::{Control, ControlKind, Setting};
pub use fields::distribution::distribution;
pub use fields::expectations::{Assessment, Judge, Observations};
#[doc(hidden)]
pub use fields::expected_verdict::ExpectedVerdict;
#[doc(hidden)]
pub use fields::faults::is_fault;
pub use fields::grid::{Dimension, Grid, check_pointer};
#[doc(hidden)]
pub use fields::grid::{pointer_of, range_values};
pub use fields::hypothesis::Hypothesis;
pub use fields::model::{Home, Scenario};
pub use fields::points::points_page;
pub use fields::reference::reference_page;
pub use fields::registry::{Deployable, Registry, Watched};
pub use fields::written::VERSION;
pub use reader::document::Document;
pub use reader::problem::{Place, Problem, Problems, Source, closest};
pub use reader::tree::{Member, Tree, TreeValue};
#[doc(hidden)]
pub use reader::tree::{escaped, unescaped};
pub use reader::units::{Frequency, duration};
#[doc(hidden)]
pub use reader::units::{in_one_unit, per_second};
pub use running::choices::{Choice, RunInProgress};
pub use running::coverage::{Aspect, Covered};
pub use running::deploy::RunOptions;
pub use running::gauges::Gauge;
pub use running::guard_uses::GuardUse;
pub use running::outcome::{Run, RunError};
pub use running::resolve::scripted;

/// The earlier name of [`TreeValue`].
#[doc(hidden)]
pub use TreeValue as Node;

/// The earlier name of [`Frequency`].
#[deprecated = "it is called `Frequency`"]
pub type Rate = Frequency;
