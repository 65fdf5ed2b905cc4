//! The replay of a kept failure after its design has changed. The kept file has the old settings, and would fail for ever.

use partita_explore::origin::{FoundBy, Origin};
use partita_scenario::{Document, Registry, Scenario, WholeFailure};

use super::runs::traced;

/// The scenario file of a test.
pub(super) struct TestedFile {
    pub(super) document: Document,
    /// Its scenario, under the deep search if the test hunts.
    pub(super) scenario: Scenario,
}

impl TestedFile {
    /// Returns the origin of a kept failure if it was found in another version of this file.
    pub(super) fn outdated_origin(&self, kept: &Document) -> Option<Origin> {
        if Origin::has_design(kept, &self.document) { None } else { Origin::of_unedited(kept) }
    }

    /// Returns this design under the load and the faults of a failure, or the reason why they no longer fit. `is_whole` says
    /// whether the `kept` failure is unshrunk.
    pub(super) fn under_failure(
        &self,
        origin: &Origin,
        kept: Option<&Scenario>,
        is_whole: bool,
        registry: &Registry,
    ) -> Result<Scenario, String> {
        let (_, mut old) =
            origin.read("the kept failure", registry).map_err(|_| "its own design is no longer valid")?;
        if origin.search == FoundBy::Hunt {
            old = old.under_deep_search(registry);
        }

        // One test may check several files, and the faults of one say nothing about another.
        if old.title != self.scenario.title {
            return Err(format!("it was found in {:?}", old.title));
        }

        let resolved = match kept {
            Some(whole) if is_whole => whole.resolved.clone(),
            _ => {
                // Another revision may draw other faults from the same seed.
                let redrawn = traced(&old, origin.seed)?;
                if redrawn.verdict.class().is_none()
                    && let Some(failure) = kept.and_then(Scenario::foreign_failure)
                {
                    return Err(format!("its seed {failure}"));
                }
                redrawn.resolved
            }
        };
        let mut failure = WholeFailure::new(&old, origin.seed, &resolved).map_err(|error| error.to_string())?;

        // Without expectations of its own, a hunt checks the promises of the kinds, which change with their settings.
        if old.resolved["hypothesis"] != self.scenario.resolved["hypothesis"] || !old.expects_safety() {
            failure.adopt_hypothesis(&self.scenario.drawn(origin.seed).map_err(|error| error.to_string())?);
        }
        failure.on(&self.scenario, registry)
    }
}
