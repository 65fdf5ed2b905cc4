//! The expectation `script`, which only a registry with processes knows.

use crate::model::descriptor::{Descriptor, JudgedBy, NeededEvidence, PerEndpoint, RestsOn, Scope, WorkEffect};
use crate::model::registry::Registry;
use crate::reader::input::{self, text};

const SCRIPT: &str = "script";

#[doc(hidden)]
impl Registry {
    /// Adds the expectation that runs a check from the folder of a program.
    #[must_use]
    pub fn with_scripts(self) -> Self {
        let settings = text().spanned().map(|name| Descriptor {
            name: SCRIPT.to_owned(),
            scope: Scope::Service,
            has_phases: false,
            per_endpoint: PerEndpoint::Never,
            is_per_replica: false,
            depends_on_load: false,
            rests_on: RestsOn::State,
            work_effect: WorkEffect::Unbounded,
            traits: Default::default(),
            needs: NeededEvidence::default(),
            judged_by: JudgedBy::Script(name),
        });
        let doc = "The name of a check of the program in `of`. It runs on each live replica at the end, and prints violations.";
        self.with_described(input::kind(SCRIPT, doc, settings))
    }
}
