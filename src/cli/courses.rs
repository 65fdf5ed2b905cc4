//! Reading the course file that a command names, or one of its scenarios.

use std::path::Path;
use std::rc::Rc;

use partita_scenario::{Document, Problems};

use super::inputs;
use super::output::CommandError;

/// Whether a file is meant as a course, even if it has mistakes.
pub(super) fn is_course(document: &Document) -> bool {
    let has = |field: &str| document.tree().get(field).is_some();
    !has("services") && ["lessons", "routes", "scenarios"].into_iter().any(has)
}

pub(super) fn refused(problems: Problems) -> CommandError {
    CommandError::Problems(Box::new(problems))
}

/// Returns the text of the scenario that `FILE#NAME` names, or `None` if the operand does not have that form.
pub(super) fn scenario_text(operand: &str) -> Result<Option<Rc<[u8]>>, CommandError> {
    let Some((file, name)) = operand.rsplit_once('#').filter(|(file, _)| Path::new(file).is_file()) else {
        return Ok(None);
    };

    let bytes = inputs::read_once(Path::new(file)).map_err(inputs::unreadable)?;
    let document = Document::parse(file, &bytes).map_err(refused)?;
    let Some(scenario) = document.tree().get("scenarios").and_then(|all| all.get(name)) else {
        return Err(CommandError::usage(format!("error: {file} has no scenario \"{name}\" under \"scenarios\"")));
    };
    Ok(Some(document.source().text.as_bytes()[scenario.span.clone()].into()))
}
