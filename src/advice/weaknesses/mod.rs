//! The search for weaknesses: it breaks each part of a healthy design in each way, and reports the harm that the design itself says
//! should not happen.
//!
//! 1. `control` runs the design without a fault, and `objectives` turns its hypothesis into goals that a short window can judge.
//! 2. `table` lists the experiments, with the times from `timing`.
//! 3. `conduct` runs one. `data`, `recovery` and `masking` each ask their questions of that run, and run on only if it leaves doubt.
//!    `short_hunt`, `own_faults`, `bad_requests` and `bad_message` plan and run their own experiments.
//! 4. `confirm` makes a scenario of each candidate, and has the ordinary checks refute it. `merge` ranks and groups the findings.
//!
//! The screening counts requests itself, because one run has to answer for many windows and flows. It decides no weakness alone.
mod autoscalers;
mod bad_message;
mod bad_requests;
mod candidate;
mod claims;
mod conduct;
mod confirm;
mod contacts;
mod control;
mod data;
mod episode;
mod experiment;
mod for_repairs;
mod goal;
mod health;
mod masking;
mod merge;
mod objectives;
mod own_faults;
mod recovery;
mod remarks;
mod result;
mod runner;
mod search;
mod setup;
mod shared_limits;
mod short_hunt;
mod strict;
mod suspicion;
mod table;
mod timeline;
mod timers;
mod timing;
mod transition;

pub(crate) use data::violations;
pub(crate) use experiment::caller_selectors;
pub use experiment::{Experiment, Mode, Place, Stage, Strength, Target};
pub use goal::{Basis, Level, Purpose, Scope, ShareGoal};
pub use result::{
    Answer, Doubt, ExperimentReport, Grade, Harm, Mechanism, Obstacle, Question, Remark, Review, SlowTimer, Weakness,
    WeaknessId,
};
pub use search::{DEFAULT_EVENTS, Progress, WeaknessSearch};
pub use timeline::{Curve, Tally};
pub(crate) use timeline::{Timeline, seconds, whole_seconds};
