//! Layer 6: scenario files and their runs. [`Scenario::parse`] reads and validates a file, [`Scenario::run`] returns a [`Run`]
//! with its verdict, and a [`Registry`] has the kinds of service that files can use. [`input`] reads the settings of your own
//! kinds.
//!
//! This module uses neither the file system nor the terminal. A file arrives as bytes, and `cli` renders the problems.

mod deep;
mod explain;
mod format;
mod judge;
mod lint;
mod model;
mod observe;
mod pipeline;
mod reader;
mod run;
pub mod settings;

pub use reader::input;

pub use explain::outcome::{DivergenceClues, ReplicaColumn, Run, RunRecords, SearchFacts, TraceWindow};
pub use format::chaos::chaos_page;
pub use format::clients::DRIVER_FIELDS;
pub use format::distribution::distribution;
pub use format::faults::is_fault;
pub use format::grid::{check_pointer, pointer_of, range_values};
pub use format::points::points_page;
pub use format::reference::reference_page;
pub use format::written::VERSION;
pub use model::controls::{Control, ControlKind, Setting};
pub use model::deployable::{Deployable, Watched};
pub use model::expected_verdict::ExpectedVerdict;
pub use model::grid::{Dimension, Grid};
pub use model::hypothesis::{Clauses, Hypothesis};
pub use model::observations::{Assessment, Judge, Observations};
pub use model::registry::Registry;
pub use model::scenario::{Folding, Home, Scenario};
pub use model::topology::{Connection, LateCall, Multiplied, Participant, SinglePoint, Topology};
pub use observe::coverage::{Aspect, Covered};
pub use observe::exposure::Exposure;
pub use observe::gauges::Gauge;
pub use observe::guard_uses::GuardUse;
pub use observe::sites::{HitSite, ReachedSites, Site};
pub use pipeline::choices::{Choice, RunInProgress};
pub use pipeline::scripted::scripted;
pub use pipeline::without_faults::FailureWithoutFaults;
pub use reader::document::Document;
pub use reader::problem::{Place, Problem, Problems, closest};
pub use reader::source::Source;
pub use reader::table_loader::{TableKind, TableLoader};
pub use reader::tree::{Member, Tree, TreeValue, escaped, unescaped};
pub use reader::units::{Frequency, duration, in_one_unit, measured_nanos, per_second, time_unit};
pub use run::deploy::RunOptions;
pub use run::error::RunError;
pub use {
    explain::{
        facts::{setting_names::SettingName, settings::NamedSetting, signature::CauseSignature},
        findings::Check,
        turning_points::{Turn, TurnEvent},
    },
    format::{
        fingerprint::{canonical, fingerprint, is_unedited},
        migrate::Provenance,
    },
    judge::exercises::Exercises,
    model::{
        guarantee::Guarantee,
        revision::{ForeignFailure, REVISION, SIMULATION_REVISION, stamp},
    },
    observe::copies::{HeldCopies, Versions},
    pipeline::{needs::Needs, replay::WholeFailure, shared_starts::SharedStarts, upgrades::UpgradedDesign},
};
