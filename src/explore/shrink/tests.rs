//! What the unit tests of shrinking share.

use partita_scenario::settings::Outline;
use partita_scenario::{Document, Registry, Scenario};
use serde_json::json;

/// Returns the outline of files with the built-in kinds.
pub(super) fn standard_outline() -> Outline {
    let any = json!({ "version": 1, "title": "Any", "duration": "1s", "services": { "db": { "single": {} } } });
    Scenario::read(&Document::without_text(&any), &Registry::standard()).expect("a scenario").file_outline().clone()
}
