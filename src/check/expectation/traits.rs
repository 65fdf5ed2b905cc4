//! The properties of the check of each expectation.

use super::Expectation;
use crate::finding::{CheckTraits, Finality};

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
