//! The checks of a finished run, and the evidence for them.

pub(crate) mod agreement;
pub(crate) mod evidence;
pub(crate) mod hops;
pub(crate) mod judge;
pub(crate) mod mistakes;
pub(crate) mod observe;
pub(crate) mod reach;
pub(crate) mod recovery;
