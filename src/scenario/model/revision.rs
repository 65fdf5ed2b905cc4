//! The revision of the simulation, and the kept failures that another revision has stored.

use std::fmt;

use serde_json::Value;

/// The revision of the simulation. It rises with each change that gives some scenario and seed another digest, verdict or figure.
pub const SIMULATION_REVISION: u32 = 23;

/// The field in which a generated file names the revision that wrote it.
pub const REVISION: &str = "revision";

/// Lets a generated file name this revision, right after its `version`.
pub fn stamp(file: &mut Value) {
    let Some(fields) = file.as_object_mut() else { return };
    fields.shift_remove(REVISION);
    let place = fields.keys().position(|name| name == "version").map_or(0, |version| version + 1);
    fields.shift_insert(place, REVISION.to_owned(), SIMULATION_REVISION.into());
}

/// A kept failure that another revision of the simulation has stored. Its run may have changed since.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct ForeignFailure {
    /// `None` for the files of releases before 0.7.0, which name no revision.
    pub revision: Option<u32>,
    /// Whether the file is unedited and runs no code of a user, so that only a change of Partita can make it pass.
    pub depends_only_on_partita: bool,
}

impl fmt::Display for ForeignFailure {
    /// Writes the clause that reports the loss of the failure.
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self.revision {
            Some(revision) => write!(f, "was kept by revision {revision} of the simulation")?,
            None => write!(f, "was kept by revision 11 of the simulation or an earlier one")?,
        }
        write!(f, ", and no longer fails under revision {SIMULATION_REVISION}")
    }
}
