//! Layer 8: the bundled scenarios, and the lessons of a course that uses them.

pub(crate) mod bundled;
#[cfg_attr(not(feature = "cli"), expect(dead_code, reason = "only `partita learn` reads every field"))]
pub(crate) mod lessons;
#[cfg(feature = "cli")]
pub(crate) mod topics;
