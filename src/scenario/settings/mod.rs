//! The index of a scenario's settings: each value with its pointer, its owner and its role. Searches ask it, and do not guess what a
//! name means.

mod callers;
pub mod design;
pub(crate) mod guarantees;
pub(crate) mod index;
mod retime;

pub use crate::reader::input::outline::{Deferred, Domain, FieldOutline, Outline};
pub use crate::reader::input::role::{Part, Role};
pub use crate::reader::input::tuning::Tuning;
pub use callers::Guarantor;
pub use guarantees::DesignGuarantees;
pub use index::{IndexedSetting, SettingOwner};
