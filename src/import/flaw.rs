//! An input error, before its line and column are computed.

/// An error message and the byte offset that it refers to.
#[derive(Clone, PartialEq, Eq, Debug)]
pub(super) struct Flaw {
    pub(super) at: usize,
    pub(super) says: String,
    /// Whether the input is some other kind of file, rather than a damaged history.
    pub(super) is_other: bool,
}

impl Flaw {
    pub(super) fn new(at: usize, says: impl Into<String>) -> Self {
        Self { at, says: says.into(), is_other: false }
    }

    /// Creates the error for an input that is not a history at all.
    pub(super) fn other(at: usize, says: impl Into<String>) -> Self {
        Self { is_other: true, ..Self::new(at, says) }
    }
}
