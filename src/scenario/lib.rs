//! Layer 6: the scenario file: spanned tree, problems with positions, units, shapes that read and describe.
//!
//! Absent here: the file system and the terminal. A file arrives as bytes; problems are drawn by `cli`.

mod assemble;
mod backends;
mod balance;
mod cause;
mod chaos;
mod choices;
mod clients;
mod clock_order;
mod controls;
mod coverage;
mod deploy;
mod distribution;
mod document;
mod dose;
mod evidence;
mod expectations;
mod faults;
mod file;
mod flow;
mod gauges;
mod glance;
mod grid;
mod guard_remarks;
mod guard_uses;
mod guards;
mod heal;
mod holders;
mod hops;
mod hypothesis;
pub mod input;
mod judge;
mod kinds;
mod layout;
mod measures;
mod memory;
mod model;
mod nemesis;
mod network;
mod observe;
mod origin;
mod outcome;
mod parse;
mod points;
mod problem;
mod range;
mod reach;
mod recovery;
mod reference;
mod registry;
mod replica_set;
mod resolve;
mod routes;
mod run;
mod scale;
mod scaling;
mod scheduling;
mod settling;
mod strain;
mod topology;
mod tree;
mod trigger;
mod turns;
mod units;
mod variants;
mod vary;
mod warnings;
mod written;
mod yaml;

pub use chaos::chaos_page;
pub use choices::{Choice, RunInProgress};
pub use controls::{Control, ControlKind, Setting};
pub use coverage::{Aspect, Covered};
pub use deploy::RunOptions;
pub use distribution::distribution;
pub use document::Document;
pub use expectations::{Assessment, Judge, Observations};
#[doc(hidden)]
pub use faults::is_fault;
pub use gauges::Gauge;
#[doc(hidden)]
pub use glance::{ReplicaState, newest};
pub use grid::{Dimension, Grid, check_pointer};
pub use guard_uses::GuardUse;
pub use hypothesis::Hypothesis;
pub use model::{Home, Scenario};
pub use outcome::{Run, RunError};
pub use points::points_page;
pub use problem::{Place, Problem, Problems, Source, closest};
pub use reference::reference_page;
pub use registry::{Deployable, Registry, Watched};
pub use resolve::scripted;
pub use topology::{Connection, LateCall, Multiplied, Participant, SinglePoint, Topology};
pub use tree::{Member, Tree, TreeValue};
#[doc(hidden)]
pub use tree::{escaped, unescaped};
#[doc(hidden)]
pub use turns::{Turn, TurnEvent};
#[doc(hidden)]
pub use units::in_one_unit;
pub use units::{Frequency, duration};
pub use written::VERSION;

/// The earlier name of [`TreeValue`].
#[doc(hidden)]
pub use TreeValue as Node;

/// The earlier name of [`Frequency`].
#[deprecated = "it is called `Frequency`"]
pub type Rate = Frequency;
