//! An input error, before its line and column are computed.

/// What is wrong, and at which byte.
#[derive(Clone, PartialEq, Eq, Debug)]
pub(super) struct Flaw {
    pub(super) at: usize,
    pub(super) says: String,
    /// Whether the text is something else than a history.
    pub(super) is_other: bool,
}

impl Flaw {
    pub(super) fn new(at: usize, says: impl Into<String>) -> Self {
        Self { at, says: says.into(), is_other: false }
    }

    /// What a text is that is no history.
    pub(super) fn other(at: usize, says: impl Into<String>) -> Self {
        Self { is_other: true, ..Self::new(at, says) }
    }
}
