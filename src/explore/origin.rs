//! The origin of a kept failure: the design and the search that found it, as the field `found_in` stores them.
//!
//! The design is embedded, because a path would go stale. The failing run is not, because its seed draws it again.
//!
//! `FILE#design` names the design in every command, also in `compare`, which has two scenarios and so no `--design`.
use serde_json::{Value, json};

use partita_kernel::stable_hash_str;
use partita_scenario::{Document, Problems, Registry, Scenario, fingerprint, is_unedited, stamp};

const FIELD: &str = "found_in";
const CHECKSUM: &str = "checksum";

/// The fields of a file that its embedded copy lacks. They affect no run, and may name other files.
const NOT_EMBEDDED: [&str; 4] = [FIELD, "$schema", "sweep", "controls"];

/// The search that has found a failure.
#[derive(Clone, PartialEq, Eq, Debug)]
pub enum FoundBy {
    Hunt,
    /// `finding` is the id of the weakness, such as `isolation:ledger.hang`.
    Weaknesses {
        finding: String,
    },
    /// A run under the design's own faults, which count as hand-written.
    Run,
}

impl FoundBy {
    /// Returns the search that the seeds of a scenario make.
    pub fn seeds_of(scenario: &Scenario) -> Self {
        if scenario.is_deep() { Self::Hunt } else { Self::Run }
    }

    /// Returns the name of the command.
    pub const fn name(&self) -> &'static str {
        match self {
            Self::Hunt => "hunt",
            Self::Weaknesses { .. } => "weaknesses",
            Self::Run => "run",
        }
    }
}

#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Origin {
    /// The file that was searched. It keeps its parameters, so that an edit of it also fits the user's own file.
    pub design: Value,
    pub search: FoundBy,
    pub seed: u64,
}

/// The origin that a file states.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct StatedOrigin {
    pub origin: Origin,
    /// Whether the file has changed since it was written, so that it may no longer be a failure of that design.
    pub is_edited: bool,
}

impl Origin {
    /// `design` is the searched file, with the changes of `--set` and the included schedules.
    pub fn new(design: &Document, search: FoundBy, seed: u64) -> Self {
        Self { design: without(design.self_contained(), &NOT_EMBEDDED), search, seed }
    }

    /// Returns the origin of a failure of a scenario that has no file of its own, such as a point of a sweep.
    pub fn of_resolved(design: &Scenario, seed: u64) -> Self {
        Self { design: without(design.resolved.clone(), &NOT_EMBEDDED), search: FoundBy::seeds_of(design), seed }
    }

    /// Reads the origin of a file; `None` if it has no valid one.
    pub fn stated_in(file: &Document) -> Option<StatedOrigin> {
        let mut field = file.tree().get(FIELD)?.to_value();
        let search = match field["search"].as_str()? {
            "hunt" => FoundBy::Hunt,
            "weaknesses" => FoundBy::Weaknesses { finding: field["finding"].as_str()?.to_owned() },
            "run" => FoundBy::Run,
            _ => return None,
        };

        let origin = Self { design: field.get_mut("design")?.take(), search, seed: field["seed"].as_u64()? };
        Some(StatedOrigin { origin, is_edited: !is_unedited(&file.as_stored()) })
    }

    /// Returns the origin of a file, unless the file was edited.
    pub fn of_unedited(file: &Document) -> Option<Self> {
        Self::stated_in(file).filter(|stated| !stated.is_edited).map(|stated| stated.origin)
    }

    /// Returns the origin of the failure that is shrunk from a run of a file: the file's own origin, or else the file itself.
    pub fn of_shrunk(file: &Document, scenario: &Scenario, seed: u64) -> Self {
        Self::of_unedited(file).unwrap_or_else(|| Self::new(file, FoundBy::seeds_of(scenario), seed))
    }

    /// Returns the file of a failure with this origin. Any later change of the file counts as an edit.
    pub fn written_into(&self, failure: &Value) -> Value {
        let mut field = json!({ "search": self.search.name(), "seed": self.seed });
        if let FoundBy::Weaknesses { finding } = &self.search {
            field["finding"] = json!(finding);
        }

        let mut file = failure.clone();
        stamp(&mut file);
        field["fingerprint"] = fingerprint(&file).into();
        field["design"] = self.design.clone();
        file[FIELD] = field;
        file[FIELD][CHECKSUM] = checksum(&file).into();
        file
    }

    /// Whether a file is a failure exactly as a search has written it, so that replacing it loses no work. Here a changed note, title or
    /// embedded design counts too. Files without a checksum show only the edits that change their run.
    pub fn is_untouched(file: &Document) -> bool {
        if Self::of_unedited(file).is_none() {
            return false;
        }

        let mut content = file.as_stored();
        let stated = content[FIELD].as_object_mut().and_then(|field| field.shift_remove(CHECKSUM));
        stated.is_none_or(|stated| stated == checksum(&content))
    }

    /// Returns the design as a file. `name` is that of the kept failure, for error messages.
    ///
    /// # Errors
    /// If the design is nested too deeply.
    pub fn document(&self, name: &str) -> Result<Document, Problems> {
        Document::from_value(format!("the design in {name}"), &self.design)
    }

    /// Reads the design.
    ///
    /// # Errors
    /// If it is no valid scenario with these kinds.
    pub fn read(&self, name: &str, registry: &Registry) -> Result<(Document, Scenario), Problems> {
        let document = self.document(name)?;
        let scenario = Scenario::read(&document, registry)?;
        Ok((document, scenario))
    }

    /// Whether a file is the design of a kept failure, apart from its prose and its layout. A migration gives that design the
    /// defaults of its time, so its stored form counts too.
    pub fn has_design(kept: &Document, file: &Document) -> bool {
        let wanted = fingerprint(&file.self_contained());
        [kept.as_stored(), kept.tree().to_value()].iter().any(|form| fingerprint(&form[FIELD]["design"]) == wanted)
    }
}

fn without(mut file: Value, names: &[&str]) -> Value {
    if let Some(fields) = file.as_object_mut() {
        fields.retain(|name, _| !names.contains(&name.as_str()));
    }
    file
}

/// Hashes all of a file but its white space. Stored files have this hash, so it must never change.
pub fn checksum(file: &Value) -> String {
    format!("{:016x}", stable_hash_str(&file.to_string()))
}
