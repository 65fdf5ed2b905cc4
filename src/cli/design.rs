//! The scenario of a search: the file as it is written, or with `--design` the design in which a kept failure was found.

use crate::explore::origin::Origin;
use crate::scenario::{Document, Registry, Scenario};

use super::files::{self, ChangedFile};
use super::output::{CommandError, Output};

/// Reads the scenario to search, with the changes of --set. It warns if that is a kept failure, whose load tests very little.
pub(super) fn searched(
    registry: &Registry,
    name: &str,
    changes: &[String],
    wants_design: bool,
    output: &mut Output<'_>,
) -> Result<(Document, Scenario), CommandError> {
    let (document, scenario) = files::with_document(registry, name, if wants_design { &[] } else { changes }, &[])?;

    match (Origin::stated_in(&document), wants_design) {
        (Some(stated), true) => {
            if stated.is_edited {
                output.hint(&format!("warning: {name} was edited, and its design lacks those edits; --set changes the design"));
            }
            return embedded(registry, name, &stated.origin, changes);
        }
        (None, true) => {
            return Err(CommandError::usage(format!(
                "error: --design needs a kept failure, and {name} has no \"found_in\"; name the file of the design, without --design"
            )));
        }
        (Some(_), false) => output.hint(&format!(
            "warning: {name} is a kept failure, and is searched as it is written; --design searches the design in which it was found"
        )),
        (None, false) if scenario.has_only_scripts() => output.hint(&format!(
            "warning: the load of {name} is a script, so the search tests only those operations; if it is a shrunk failure, search its design"
        )),
        (None, false) => {}
    }
    Ok((document, scenario))
}

/// Reads the design of the kept failure `name`, with the changes of --set.
pub(super) fn embedded(
    registry: &Registry,
    name: &str,
    origin: &Origin,
    changes: &[String],
) -> Result<(Document, Scenario), CommandError> {
    let written = origin.document(name).map_err(|problems| CommandError::Problems(Box::new(problems)))?;
    let file = ChangedFile::of(name, &written, changes)?;
    file.read(registry, file.document.clone(), &[])
}
