//! The sentences that describe causes.

pub(crate) mod behind_guards;
pub(crate) mod late_answers;
pub(crate) mod sentences;
