//! Explanations of a finished run: causes, the origin of a violation, and turning points.

pub(crate) mod cause;
pub(crate) mod clock_order;
pub(crate) mod origin;
pub(crate) mod turning_points;
