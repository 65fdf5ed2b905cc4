//! The generic reader of JSON with positions, units and shapes. It knows no field of a scenario.

pub(crate) mod document;
pub mod input;
pub(crate) mod origins;
pub(crate) mod parameter_schema;
pub(crate) mod parse;
pub(crate) mod problem;
pub(crate) mod range;
pub(crate) mod source;
pub(crate) mod table_loader;
pub(crate) mod tree;
pub(crate) mod units;
pub(crate) mod yaml;
