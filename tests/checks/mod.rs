//! Checks of whole runs and of large histories. The unit tests of `src/check/` compare the checkers with their definitions.

mod beyond_the_first_store;
mod contracts;
mod endings;
mod fates;
mod isolation;
mod late_repeats;
mod liveness;
mod one_session;
mod open_work;
mod own_load;
mod passes;
mod reaction;
mod readable_writes;
mod replicas;
mod required_writes;
mod roles;
mod unanswered_kinds;
