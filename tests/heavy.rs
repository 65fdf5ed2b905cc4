//! Integration tests with many runs. Optimised code tries more cases, and runs the tests that `cargo test` ignores for their time:
//! `cargo test --profile ci --test heavy`.

#![recursion_limit = "256"]

mod absurd;
mod coverage;
mod determinism;
mod docs;
mod explore;
mod fuzz;
mod isolation;
mod nemesis;
mod points;
mod quorum;
mod scenarios;
mod services;
mod shrink;
mod touched;
mod witness;
