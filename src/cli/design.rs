//! The scenario of a search: the file as it is written, or with `--design` the design in which a kept failure was found.

use partita_advice::remedies::FollowedDesign;
use partita_advice::remedies::repair::KeptFile;
use partita_explore::origin::{Origin, StatedOrigin};
use partita_scenario::{Document, Registry, Scenario};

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
    let (document, scenario) = files::with_document(registry, name, if wants_design { &[] } else { changes })?;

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

/// Returns the design that `why` repairs in place of the file `name`, if any, and the sentences that tell the user so.
pub(super) fn followed(
    registry: &Registry,
    name: &str,
    changes: &[String],
    is_refuted: bool,
) -> Result<(Option<FollowedDesign>, Vec<String>), CommandError> {
    let Some(stated) = Origin::stated_in(&files::document(name)?) else { return Ok((None, Vec::new())) };
    if !is_refuted {
        let remark = "This is a kept failure, and its run says little about its design.";
        return Ok((None, vec![remark.to_owned()]));
    }

    Ok(match design_of(registry, name, stated, changes) {
        Ok(design) => {
            let search = design.origin.search.name();
            let remark = format!("The search changes a copy of the design in which `{search}` found this failure.");
            (Some(design), vec![remark])
        }
        Err(reason) => {
            (None, vec![format!("{reason}, so the file counts as hand-written, and the search ignores its design.")])
        }
    })
}

/// The error is the reason why the file no longer stands for its design.
fn design_of(
    registry: &Registry,
    name: &str,
    stated: StatedOrigin,
    changes: &[String],
) -> Result<FollowedDesign, &'static str> {
    let StatedOrigin { origin, is_edited: false } = stated else { return Err("This kept failure was edited") };
    let (_, unchanged) = embedded(registry, name, &origin, &[]).map_err(|_| "\"found_in\" has no valid scenario")?;

    // Another load or fault makes another failure, while a setting such as a quorum means the same in both files.
    let mut pointers = changes.iter().filter_map(|change| change.split('=').next());
    let are_settings = pointers.all(|pointer| KeptFile::is_setting_of(&unchanged, pointer));
    let changed = embedded(registry, name, &origin, changes).ok().filter(|_| are_settings);
    let (document, scenario) = changed.ok_or("--set changes more than the settings of the design")?;
    Ok(FollowedDesign { origin, document, scenario })
}

/// Reads the design of the kept failure `name`, with the changes of --set.
fn embedded(
    registry: &Registry,
    name: &str,
    origin: &Origin,
    changes: &[String],
) -> Result<(Document, Scenario), CommandError> {
    let written = origin.document(name).map_err(|problems| CommandError::Problems(Box::new(problems)))?;
    let file = ChangedFile::of(name, &written, changes)?;
    file.read(registry, file.document.clone(), &[])
}
