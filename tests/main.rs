//! The integration tests, with a folder for each subject. They are one program, because each further one would be linked with the
//! whole library. `support/tier.rs` says which of them run when.

#![recursion_limit = "256"]

mod checks;
mod cli;
mod explore;
mod extending;
mod faults;
mod input;
mod kernel;
mod laws;
mod promises;
mod real;
mod reports;
mod repository;
mod scenarios;
mod services;
mod stores;
mod support;

/// The allocator of the program: with the system's, runs spend a third of their time on memory.
#[global_allocator]
static ALLOCATOR: mimalloc::MiMalloc = mimalloc::MiMalloc;
