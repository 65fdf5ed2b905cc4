//! Additions to messages whose text and hash have to stay as they are.

use std::fmt;
use std::hash::{Hash, Hasher};

/// A field of a message, paired with extra data that traces and digests omit. So a run in which the extra data has no effect keeps
/// its digest.
#[derive(Clone, Copy, PartialEq, Eq, Default)]
pub struct Detailed<T, D>(pub(crate) T, pub(crate) D);

impl<T: fmt::Debug, D> fmt::Debug for Detailed<T, D> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.0.fmt(f)
    }
}

impl<T: Hash, D> Hash for Detailed<T, D> {
    fn hash<H: Hasher>(&self, state: &mut H) {
        self.0.hash(state);
    }
}
