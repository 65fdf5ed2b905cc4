//! Explanations of a finished run. `cause` diagnoses a finding, `facts` has the types of the result, and `words` phrases them.

pub(crate) mod cause;
pub(crate) mod facts;
pub(crate) mod findings;
pub(crate) mod mistakes;
pub(crate) mod notes;
pub(crate) mod outcome;
pub(crate) mod process_notes;
pub(crate) mod turning_points;
pub(crate) mod words;
