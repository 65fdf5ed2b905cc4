//! Integration tests with many runs: `cargo test --profile ci --test heavy`. Without optimisation they try fewer cases, and the slowest
//! are ignored.

#![recursion_limit = "256"]

mod absurd;
mod coverage;
mod determinism;
mod docs;
mod explore;
mod fuzz;
mod intervals;
mod isolation;
mod laws;
mod nemesis;
mod papers;
mod points;
mod quorum;
mod real;
mod scenarios;
mod services;
mod shrink;
mod touched;
mod witness;

/// The allocator of the program: with the system's, runs spend a third of their time on memory.
#[global_allocator]
static ALLOCATOR: mimalloc::MiMalloc = mimalloc::MiMalloc;
