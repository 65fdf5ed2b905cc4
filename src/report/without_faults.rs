//! The report of a design that its hunt has refuted without any fault.

use serde_json::{Value, json};

use partita_explore::Failure;
use partita_scenario::FailureWithoutFaults;

use super::audience::wrap;
use super::findings::explanation_of_check;
use super::values::integer;

pub struct WithoutFaultsReport<'a>(pub &'a FailureWithoutFaults);

impl WithoutFaultsReport<'_> {
    /// Returns the failure that decides the verdict of the run.
    pub fn failure(&self) -> Failure {
        Failure::of_run(&self.0.run).expect("the run is refuted")
    }

    /// Returns an opening sentence, and a paragraph for each refuted check.
    pub fn paragraphs(&self) -> Vec<String> {
        let after = self.0.election.map(|time| format!(", even after {time} for its first election"));
        let mut paragraphs = vec![format!("The design fails without any fault{}.", after.unwrap_or_default())];
        for check in self.0.refuted_checks() {
            paragraphs.push(format!("{}: {}", check.name, explanation_of_check(&self.0.run, check)));
        }
        paragraphs
    }

    pub fn text(&self, width: usize) -> String {
        let mut text = String::new();
        for paragraph in self.paragraphs() {
            wrap(&mut text, &paragraph, "  ", width);
        }
        text
    }

    /// Returns the options with which `run` repeats the run, after those that the hunt had.
    pub fn options(&self) -> Vec<String> {
        self.0.changes.iter().flat_map(|(pointer, json)| ["--set".to_owned(), format!("{pointer}={json}")]).collect()
    }

    pub fn document(&self, command: &str) -> Value {
        let failure = self.failure();
        json!({
            "seed": integer(self.0.run.seed), "check": failure.name(), "class": failure.class, "anomaly": failure.anomaly,
            "story": self.paragraphs().join("\n"), "command": command,
        })
    }
}
