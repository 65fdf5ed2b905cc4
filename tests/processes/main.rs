//! The tests that start real processes. They need user namespaces and the servers of `examples/processes/install`, and fail without
//! them. Cargo builds them only if they are named: `cargo test --profile ci --test processes`.

mod aiming;
mod assertions;
mod databases;
mod deployments;
mod disks;
mod endings;
mod examples;
mod faults;
mod isolation;
mod linux;
mod loops;
mod maelstrom;
mod mistakes;
mod power;
mod published;
mod repetition;
mod searches;
mod starters;
mod suites;
mod support;
mod templates;
