//! Explanations of a finished run: causes, the origin of a violation, and turning points.

pub(crate) mod cause;
pub(crate) mod clock_order;
pub(crate) mod compensations;
pub(crate) mod doubled_writes;
pub(crate) mod findings;
pub(crate) mod first_election;
pub(crate) mod lost_update;
pub(crate) mod missing_writes;
pub(crate) mod mistakes;
pub(crate) mod notes;
pub(crate) mod origin;
pub(crate) mod turning_points;
pub(crate) mod witnesses;
pub(crate) mod words;
