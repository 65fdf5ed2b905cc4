//! The properties of a check that searches and reports need, so that none of them keeps a list of names.

use crate::expectation::Expectation;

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

impl From<&Expectation> for CheckTraits {
    fn from(expectation: &Expectation) -> Self {
        let counted = |name, finality: Finality| Self { counted_as: Some(name), ..finality.into() };

        match expectation {
            Expectation::LostWrites { .. } => counted("lost_writes", Finality::ProvenByEpilogue),
            Expectation::Doubled { .. } => counted("doubled_writes", Finality::ProvenByEpilogue),
            Expectation::StaleReads { .. } => counted("stale_reads", Finality::Irrevocable),
            Expectation::Resurrected { .. } => counted("resurrected_values", Finality::Revocable),
            Expectation::InRole(_) => Self { is_measured_in_words: true, ..Finality::Irrevocable.into() },
            Expectation::Age { .. }
            | Expectation::ConflictingReads { .. }
            | Expectation::Consistent(_)
            | Expectation::CounterBounds { .. }
            | Expectation::Invariants
            | Expectation::Isolation { .. }
            | Expectation::Linearizable
            | Expectation::MutualExclusion
            | Expectation::OneLeaderPerEpoch
            | Expectation::TVisibility { .. }
            | Expectation::UniqueIds
            | Expectation::VersionsBehind { .. } => Finality::Irrevocable.into(),
            Expectation::Attempts { .. }
            | Expectation::Availability { .. }
            | Expectation::Busy { .. }
            | Expectation::Convergence
            | Expectation::Degraded { .. }
            | Expectation::Hits { .. }
            | Expectation::Latency { .. }
            | Expectation::Liveness { .. }
            | Expectation::Notified { .. }
            | Expectation::Queue(_)
            | Expectation::Waited { .. }
            | Expectation::Waiting { .. }
            | Expectation::Wasted { .. } => Self::default(),
        }
    }
}
