//! The usual repairs, such as "replicate this store synchronously".
//!
//! A [`Measure`] is an intention, and may change several settings or all callers of a service. So it can be taken out of a list of
//! measures again, although the positions of guards have moved. It finds its places by the fields that a kind has, and changes nothing
//! where it does not apply.

mod balancers;
mod call_sites;
mod calls;
mod draft;
mod measure;
mod profile;
mod services;
mod stores;

pub(super) use draft::Draft;
pub use measure::{Measure, Reach, Technique};
pub(super) use profile::Profile;
