//! The determinism of whole runs.

mod determinism;
