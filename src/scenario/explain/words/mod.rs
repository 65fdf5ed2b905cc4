//! The sentences that describe causes.

pub(crate) mod backlogs;
pub(crate) mod behind_guards;
pub(crate) mod causes;
pub(crate) mod hindrances;
pub(crate) mod late_answers;
mod locks;
pub(crate) mod names;
pub(crate) mod old_answers;
pub(crate) mod overload;
pub(crate) mod replicas;
pub(crate) mod sentences;
pub(crate) mod strain;
pub(crate) mod write_routes;
pub(crate) mod writes;
