//! The properties of a check that searches and reports need, so that none of them keeps a list of names.

/// The properties that all findings of one expectation share. The default assumes nothing, and applies to users' own checks.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default)]
pub struct CheckTraits {
    pub finality: Finality,
    /// The name of the measured count in a price, if the check is priced by the number of its violations.
    pub counted_as: Option<&'static str>,
    /// Whether the measured value means nothing without the words around it: `up to 2 at once`, `dead_letters is 5`.
    pub is_measured_in_words: bool,
}

/// Whether more time could undo a violation of safety or liveness.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default)]
pub enum Finality {
    /// The check may judge the final state, which a correct system needs time to reach.
    #[default]
    Revocable,
    /// The check judges the final state, and is refuted for safety only once the epilogue has shown that waiting does not help.
    ProvenByEpilogue,
    /// No later event can undo a violation.
    Irrevocable,
}

impl From<Finality> for CheckTraits {
    fn from(finality: Finality) -> Self {
        Self { finality, ..Self::default() }
    }
}
