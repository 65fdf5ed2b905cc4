//! Layer 8: the bundled scenarios, and the lessons of a course that uses them.

pub(crate) mod bundled;
pub(crate) mod lessons;
#[cfg(feature = "cli")]
pub(crate) mod topics;
