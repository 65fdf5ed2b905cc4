//! The usual repairs, such as "replicate this store synchronously".
//!
//! A [`Measure`] is an intention, and may change several settings or all callers of a service. So it can be taken out of a list of
//! measures again, although the positions of guards have moved. It finds its places by the fields that a kind has, and changes nothing
//! where it does not apply.

mod balancers;
mod call_sites;
mod calls;
mod causes;
mod draft;
mod half_done;
mod measure;
mod profile;
mod services;
mod stores;
mod timeouts;

pub(super) use causes::{
    BULKHEAD, STEP_BULKHEADS, TIGHT_BULKHEAD, TIGHT_TIMEOUT, TIMEOUT, WORKERS, at_place_of, usual_repairs,
};
pub(super) use draft::Draft;
pub use measure::{Measure, Reach, Technique};
pub(super) use profile::Profile;
