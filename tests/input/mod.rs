//! Readers of files: their schema, and their answers to absurd or damaged input.

mod absurd;
mod fuzz;
mod schema;
