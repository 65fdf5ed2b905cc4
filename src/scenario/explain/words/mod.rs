//! The sentences that describe causes.

pub(crate) mod behind_guards;
pub(crate) mod causes;
pub(crate) mod late_answers;
pub(crate) mod names;
pub(crate) mod replicas;
pub(crate) mod sentences;
pub(crate) mod writes;
