//! The requests of the page.

use serde::{Deserialize, Deserializer, de};
use serde_json::Value;

use crate::course::measure::Measure;
use crate::course::sandbox::{Action, Sandbox};

/// A request.
#[derive(Deserialize)]
#[serde(rename_all = "snake_case", deny_unknown_fields)]
pub(super) enum PageRequest {
    /// The bundled scenarios, the lessons and the schema.
    Catalogue {},
    /// Whether a scenario is right, without a run.
    Read(EditorText),
    /// The text of a scenario with its seed in it.
    File(EditorText),
    /// A run, or two beside each other.
    Run {
        sides: Vec<EditorText>,
        /// The numbers that a lesson shows of each side.
        #[serde(default)]
        measures: Vec<Measure>,
    },
    /// The content of a course file.
    Course { name: String, text: String },
    /// Runs with at most `count` seeds, or until one fails.
    Sweep {
        of: EditorText,
        /// By default that of the scenario.
        #[serde(default, deserialize_with = "some_seed")]
        first: Option<u64>,
        count: u64,
        #[serde(default)]
        to_failure: bool,
    },
    /// The first failure of the deep search within `count` seeds.
    Hunt { of: EditorText, count: u64 },
    /// The smallest scenario that fails alike, within `budget` runs.
    Shrink { of: EditorText, budget: u64 },
    /// The run of some actions with one of the stores of a sandbox.
    Sandbox { task: Sandbox, store: usize, actions: Vec<Action> },
    /// The weaknesses of a design.
    Review(EditorText),
    /// The repair of all weaknesses of a design.
    Repair(EditorText),
    /// An experiment from the review of a design, run with that design and with a changed one.
    Replay { experiment: EditorText, design: EditorText, changed: EditorText },
    /// The remedies of a refuted run.
    Why {
        of: EditorText,
        /// The numbers of the trials that ended an earlier attempt at this request.
        #[serde(default)]
        panicked: Vec<u64>,
    },
}

/// A scenario as it stands in the editor.
#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
pub(super) struct EditorText {
    /// What messages call it.
    pub(super) name: String,
    /// By default that of the bundled scenario of this name.
    #[serde(default)]
    pub(super) text: Option<String>,
    /// By default that of the text.
    #[serde(default, deserialize_with = "some_seed")]
    pub(super) seed: Option<u64>,
    /// Changes to the text, in their order.
    #[serde(default)]
    pub(super) changes: Vec<TextChange>,
}

/// A change of a text.
#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
pub(super) struct TextChange {
    /// A JSON Pointer.
    pub(super) at: String,
    /// The value there; without it, or with `null`, the place is taken out of the text.
    pub(super) value: Option<Value>,
}

/// A seed is a text: a number of JavaScript has 53 bits.
fn some_seed<'de, D: Deserializer<'de>>(deserializer: D) -> Result<Option<u64>, D::Error> {
    String::deserialize(deserializer)?.parse().map(Some).map_err(de::Error::custom)
}
