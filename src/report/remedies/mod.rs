//! The result of a search for remedies, in words and as JSON.

pub(super) mod changes;
pub(super) mod closing;
pub(super) mod evidence;
pub(super) mod harms;
pub(super) mod json;
pub(super) mod techniques;
pub(super) mod whole;
