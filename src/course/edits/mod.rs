//! Puts the edits of a repair into the text that its author wrote, for the command line and the playground.

pub(crate) mod references;
pub(crate) mod text;

use serde_json::Value;

use partita_advice::remedies::design::RepairedDesign;
use partita_advice::remedies::{differences, set};
use partita_scenario::{Document, Scenario};

/// The fields that affect no run, and that may point to a setting which a repair has removed.
const POINTING_FIELDS: [&str; 2] = ["/controls", "/sweep"];

/// Returns the forms of the repaired file, first the one that keeps more of its references.
pub(crate) fn repaired_forms(old: &Value, result: &RepairedDesign) -> [Value; 2] {
    let mut repaired = old.clone();
    result.edits.iter().for_each(|edit| set(&mut repaired, &edit.pointer, edit.value.clone()));
    references::follow_moved_guards(&mut repaired);
    [references::with_parameters_in_use(old, &repaired), repaired]
}

/// Returns the repaired file without any reference, for edits that do not fit them.
pub(crate) fn standalone_form(document: &Document, result: &RepairedDesign) -> Value {
    let mut whole = document.self_contained();
    result.edits.iter().for_each(|edit| set(&mut whole, &edit.pointer, edit.value.clone()));
    POINTING_FIELDS.iter().for_each(|field| set(&mut whole, field, Value::Null));
    whole
}

pub(crate) fn is_reviewed_design(scenario: &Scenario, result: &RepairedDesign) -> bool {
    differences(&result.resolved, &scenario.resolved)
        .iter()
        .all(|edit| POINTING_FIELDS.contains(&edit.pointer.as_str()))
}
