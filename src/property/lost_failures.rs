//! The kept failures that another revision of the simulation has stored, and that no longer fail. None of them passes in silence.

use std::path::Path;

use partita_explore::origin::Origin;
use partita_scenario::{Document, ForeignFailure, stamp};

use super::environment::Environment;
use super::regressions::write_whole;

/// Returns the warning about such a failure of a test, or renews its file if the environment asks for that.
///
/// It is an error if only Partita can have changed the run. Otherwise the user has probably repaired the bug, which is the usual state
/// of a regression.
pub(super) fn report(
    test: &str,
    (path, kept): (&Path, &Document),
    failure: ForeignFailure,
    environment: &Environment,
) -> Result<Option<String>, String> {
    if environment.renews {
        return renew(path, kept).map(|()| None);
    }

    let loss = format!("{test}: {} {failure}", path.display());
    if failure.depends_only_on_partita {
        return Err(format!(
            "{loss}. Partita has changed, and not the design, so this file guards nothing any more. Remove it and let the test \
             search again, or accept that with PARTITA_RENEW=1."
        ));
    }
    Ok(Some(format!(
        "{loss}. If that is because you have repaired the bug, PARTITA_RENEW=1 stores it for this revision"
    )))
}

/// Stores a kept failure as one of this revision. An unedited one stays unedited.
fn renew(path: &Path, kept: &Document) -> Result<(), String> {
    let mut file = kept.tree().to_value();
    stamp(&mut file);
    if let Some(origin) = Origin::of_unedited(kept) {
        file = origin.written_into(&file);
    }
    write_whole(path, format!("{file:#}\n").as_bytes())
        .map_err(|error| format!("cannot write {}: {error}", path.display()))
}
