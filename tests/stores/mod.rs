//! The built-in stores, run from scenario files: what each promises, and what each of its parts is for.

mod first_leader;
mod lost_disks;
mod orders;
mod points;
mod primary_replica;
mod quorum;
mod raft;
