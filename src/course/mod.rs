//! Layer 9: the bundled scenarios, and courses: our workshop, and the files that teachers write in its format.
//!
//! The file of a property test can extend a bundled scenario and name tables, so `bases`, `bundled` and `tables` need no feature.

#[cfg(feature = "cli")]
pub(crate) mod answers;
pub(crate) mod bases;
pub(crate) mod bundled;
#[cfg(any(feature = "cli", feature = "playground"))]
#[cfg_attr(not(feature = "cli"), expect(dead_code, reason = "the playground edits no file with a base"))]
pub(crate) mod edits;
#[cfg(any(feature = "cli", feature = "playground"))]
mod file;
#[cfg(any(feature = "cli", feature = "playground"))]
mod format;
#[cfg(any(feature = "cli", feature = "playground"))]
#[cfg_attr(not(feature = "cli"), expect(dead_code, reason = "only `partita learn` reads every field"))]
pub(crate) mod lessons;
#[cfg(any(feature = "cli", feature = "playground"))]
pub(crate) mod measure;
#[cfg(any(feature = "cli", feature = "playground"))]
#[cfg_attr(not(feature = "cli"), expect(dead_code, reason = "only `partita learn` reads every field"))]
pub(crate) mod sandbox;
pub(crate) mod tables;
#[cfg(feature = "cli")]
pub(crate) mod topics;

#[cfg(any(feature = "cli", feature = "playground"))]
pub(crate) use file::CourseFile;
#[cfg(feature = "cli")]
pub(crate) use format::schema;
