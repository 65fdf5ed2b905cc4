//! Searches and statistics over many runs.

mod coverage;
mod exhaustive;
mod intervals;
mod needed_faults;
mod priorities;
mod shrink;
