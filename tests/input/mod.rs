//! Readers of files: their schema, and their answers to absurd or damaged input.

pub mod absurd;
mod fuzz;
mod schema;
