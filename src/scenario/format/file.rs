//! Conversion of a scenario file's text to a checked scenario.

use serde_json::Value;

use crate::format::assemble::Base;
use crate::format::fingerprint::is_unedited;
use crate::format::parameters::{FIELDS, VERBATIM};
use crate::format::written::file;
use crate::format::{extends, inheritance};
use crate::model::deep::DeepSearch;
use crate::model::registry::Registry;
use crate::model::revision::{ForeignFailure, REVISION, SIMULATION_REVISION};
use crate::model::scenario::Scenario;
use crate::model::variation::Varied;
use crate::reader::document::{Document, StoredForm};
use crate::reader::parameter_schema::with_references;
use crate::reader::problem::{Place, Problem, Problems};
use crate::reader::tree::TreeValue;

impl Scenario {
    /// Parses a scenario. `name` is the file name in error messages.
    ///
    /// # Errors
    /// The first syntax error, or else all other problems.
    pub fn parse(name: &str, bytes: &[u8], registry: &Registry) -> Result<Self, Problems> {
        Self::read(&Document::parse(name, bytes)?, registry)
    }

    /// Reads a scenario from a document.
    ///
    /// # Errors
    /// All problems of the document.
    pub fn read(document: &Document, registry: &Registry) -> Result<Self, Problems> {
        let Base { mut scenario, grid, vary, controls } = Self::read_base(document, registry)?;
        scenario.context.is_changed = document.is_changed();
        scenario.has_parameters = document.tree().get("parameters").is_some();
        if let TreeValue::Object(members) = &document.tree().node {
            scenario.written_fields = members.iter().map(|member| member.key.clone()).collect();
        }
        let mut problems = document.problems();
        if let Some(grid) = &grid {
            grid.check(document, registry, &mut problems);
        }
        if !vary.is_empty() {
            scenario.varied = Some(Varied::new(document, registry, vary, &mut problems));
        }
        scenario.deep = scenario.chaos.clone().filter(|chaos| chaos.is_deep).map(|it| DeepSearch::new(it, registry));
        scenario.note_age_of(document);
        scenario.warn_of_expectations_set_aside(document);
        scenario.plotted = grid.iter().flat_map(|grid| grid.plotted.clone()).collect();
        scenario.grid = grid.map(Into::into);
        inheritance::apply(document, &mut scenario);
        for control in controls {
            match control.tried(document, registry, &scenario.resolved) {
                Ok(control) => scenario.controls.push(control),
                // An external change to the file may have removed the value that a control points to.
                Err(_) if document.is_changed() => {}
                Err(problem) => {
                    let help = problem.help.clone().unwrap_or_else(|| "the control is ignored".to_owned());
                    scenario.warnings.add(problem.help(help));
                }
            }
        }
        if problems.is_empty() { Ok(scenario) } else { Err(problems) }
    }

    /// Notes what follows from the revision that has generated a file.
    fn note_age_of(&mut self, document: &Document) {
        if document.has_inferred_defaults() {
            let says = "a release before 0.7.0 has generated this file, so it keeps the defaults of that release";
            let help = format!("if you have written it yourself, add \"{REVISION}\": {SIMULATION_REVISION}");
            self.warnings.add(Problem::new(&document.opening(), says).help(help));
        }

        let Some(StoredForm { file, is_failure: true }) = document.stored_form() else { return };
        self.context.is_kept_failure = true;

        let revision = file[REVISION].as_u64().and_then(|revision| u32::try_from(revision).ok());
        if revision != Some(SIMULATION_REVISION) {
            let depends_only_on_partita = is_unedited(file) && !self.may_run_own_code();
            self.foreign_failure = Some(ForeignFailure { revision, depends_only_on_partita });
        }
    }

    fn warn_of_expectations_set_aside(&mut self, document: &Document) {
        let Some(swarm) = document.tree().get("swarm").filter(|_| self.deep.is_some()) else { return };
        let names = self.hypothesis.set_aside_under_deep();
        if !names.is_empty() {
            let place = Place { pointer: "/swarm".to_owned(), span: swarm.span.clone() };
            let says =
                format!("the deep search changes the load and the faults, so it does not judge {}", names.join(", "));
            self.warnings.add(Problem::new(&place, says).help("the other levels judge all expectations"));
        }
    }

    /// The JSON Schema of scenario files with these kinds of service.
    #[must_use]
    pub fn schema(registry: &Registry) -> Value {
        let mut schema = with_references(Self::plain_schema(registry), &[&FIELDS[..], &VERBATIM].concat());
        extends::relax_schema(&mut schema);
        schema
    }

    /// [`Self::schema`] without references to parameters. The reference page and the playground's forms are derived from it.
    #[doc(hidden)]
    #[must_use]
    pub fn plain_schema(registry: &Registry) -> Value {
        file(registry).schema("Partita scenario", "Services, clients, faults and expectations.")
    }
}
