//! Expectations as descriptors: a name, the fields in a scenario file, the evidence that a run must keep, and a judge.
//!
//! A new expectation is one file here with a `Kind<Descriptor>`, and a line in [`described`]. `figure.rs` is the example.

mod agreement;
mod completion;
mod figure;
mod lag;
mod script;
mod standard;

pub(crate) use standard::{busy, in_role, standard};

use crate::model::descriptor::Descriptor;
use crate::reader::input::Kind;

/// The built-in expectations that have no variant of `partita_check::Expectation`.
pub(crate) fn described() -> Vec<Kind<Descriptor>> {
    vec![figure::kind(), completion::kind(), agreement::agree(), agreement::same_values(), lag::kind()]
}
