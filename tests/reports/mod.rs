//! The text reports of runs.

mod findings;
mod snapshots;
mod wrong_data;
