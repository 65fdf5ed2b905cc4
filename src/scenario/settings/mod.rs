//! The index of a scenario's settings: each value with its pointer, its owner and its role. Searches ask it, and do not guess what a
//! name means.
//!
//! The index comes from an outline of the shapes, and not from reading a file. The shrinker measures thousands of
//! candidates that it never reads, `why` needs the settings that a file leaves out, and a test has to visit every
//! setting.

mod callers;
pub mod design;
pub(crate) mod guarantees;
pub(crate) mod index;
mod measured;
mod numbers;
mod retime;

pub use crate::reader::input::outline::{Deferred, Domain, FieldOutline, Outline};
pub use crate::reader::input::role::{Part, Role};
pub use crate::reader::input::tuning::Tuning;
pub use callers::Guarantor;
pub use guarantees::DesignGuarantees;
pub use index::{IndexedSetting, SettingOwner};
pub use measured::summaries_of_data;
pub use numbers::WholeNumber;
