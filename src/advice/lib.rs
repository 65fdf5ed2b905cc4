//! Layer 8: advice on a design, from many runs of it.
//!
//! [`weaknesses`] reviews a design with experiments that it derives from the file. [`remedies`] searches for the changes that repair
//! a failure or a weakness.

pub mod remedies;
pub mod weaknesses;
