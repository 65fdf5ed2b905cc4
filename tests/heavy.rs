//! Integration tests that try many more cases in optimised code: `cargo test --profile ci --test heavy`.

#![recursion_limit = "256"]

mod absurd;
mod determinism;
mod fuzz;
mod isolation;
mod nemesis;
mod scenarios;
mod services;
