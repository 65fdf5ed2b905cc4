//! The order of events, and the determinism of whole runs.

mod determinism;
mod pending;
