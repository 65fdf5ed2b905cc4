//! Processes: their life cycle, their faults and their use of the processor.

pub(crate) mod ailments;
pub(crate) mod computations;
pub(crate) mod life;
pub(crate) mod machines;
pub(crate) mod parking;
pub(crate) mod parts;
pub(crate) mod probes;
pub(crate) mod request_work;
pub(crate) mod run_queue;
pub(crate) mod uptime;
