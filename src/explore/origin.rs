//! The origin of a kept failure: the design and the search that found it, as the field `found_in` stores them.
//!
//! The design is embedded, because a path would go stale. The failing run is not, because its seed draws it again.
//!
//! `FILE#design` names the design in every command, also in `compare`, which has two scenarios and so no `--design`.
#![allow(
    clippy::exhaustive_enums,
    clippy::exhaustive_structs,
    reason = "only Partita's own packages use this module"
)]

use serde_json::{Value, json};

use partita_kernel::{Arrange, stable_hash_str};
use partita_scenario::{Document, Problems, Registry, Scenario};

const FIELD: &str = "found_in";
const CHECKSUM: &str = "checksum";

/// The fields of a file that its embedded copy lacks. They affect no run, and may name other files.
const NOT_EMBEDDED: [&str; 4] = [FIELD, "$schema", "sweep", "controls"];

/// The other fields that a user may edit without changing the failure.
const DESCRIPTIONS: [&str; 5] = ["title", "story", "question", "answer", "expected_verdict"];

/// The search that has found a failure.
#[derive(Clone, PartialEq, Eq, Debug)]
pub enum FoundBy {
    Hunt {
        edition: u32,
    },
    /// `finding` is the id of the weakness, such as `isolation:ledger.hang`.
    Weaknesses {
        finding: String,
        is_strict: bool,
    },
    /// A run under the design's own faults, which count as hand-written.
    Run,
}

impl FoundBy {
    /// Returns the search that the seeds of a scenario make.
    #[must_use]
    pub fn seeds_of(scenario: &Scenario) -> Self {
        scenario.edition().map_or(Self::Run, |edition| Self::Hunt { edition })
    }

    /// Returns the name of the command.
    #[must_use]
    pub const fn name(&self) -> &'static str {
        match self {
            Self::Hunt { .. } => "hunt",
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
    #[must_use]
    pub fn new(design: &Document, search: FoundBy, seed: u64) -> Self {
        Self { design: without(design.self_contained(), &NOT_EMBEDDED), search, seed }
    }

    /// Returns the origin of a failure of a scenario that has no file of its own, such as a point of a sweep.
    #[must_use]
    pub fn of_resolved(design: &Scenario, seed: u64) -> Self {
        Self { design: without(design.resolved.clone(), &NOT_EMBEDDED), search: FoundBy::seeds_of(design), seed }
    }

    /// Reads the origin of a file; `None` if it has no valid one.
    #[must_use]
    pub fn stated_in(file: &Document) -> Option<StatedOrigin> {
        let mut field = file.tree().get(FIELD)?.to_value();
        let search = match field["search"].as_str()? {
            "hunt" => FoundBy::Hunt { edition: field["edition"].as_u64().unwrap_or(1).try_into().ok()? },
            "weaknesses" => FoundBy::Weaknesses {
                finding: field["finding"].as_str()?.to_owned(),
                is_strict: field["strict"] == true,
            },
            "run" => FoundBy::Run,
            _ => return None,
        };

        let origin = Self { design: field.get_mut("design")?.take(), search, seed: field["seed"].as_u64()? };
        Some(StatedOrigin { origin, is_edited: field["fingerprint"] != fingerprint(&file.tree().to_value()) })
    }

    /// Returns the origin of a file, unless the file was edited.
    #[must_use]
    pub fn of_unedited(file: &Document) -> Option<Self> {
        Self::stated_in(file).filter(|stated| !stated.is_edited).map(|stated| stated.origin)
    }

    /// Returns the origin of the failure that is shrunk from a run of a file: the file's own origin, or else the file itself.
    #[must_use]
    pub fn of_shrunk(file: &Document, scenario: &Scenario, seed: u64) -> Self {
        Self::of_unedited(file).unwrap_or_else(|| Self::new(file, FoundBy::seeds_of(scenario), seed))
    }

    /// Returns the file of a failure with this origin. Any later change of the file counts as an edit.
    #[must_use]
    pub fn written_into(&self, failure: &Value) -> Value {
        let mut field = json!({ "search": self.search.name(), "seed": self.seed });
        match &self.search {
            FoundBy::Hunt { edition } => field["edition"] = json!(edition),
            FoundBy::Weaknesses { finding, is_strict } => {
                field["finding"] = json!(finding);
                if *is_strict {
                    field["strict"] = json!(true);
                }
            }
            FoundBy::Run => {}
        }

        // A kept failure with neither of these fields counts as that of an earlier release, in which `settle` was always a deadline.
        let mut file = failure.clone();
        if ["settle", "settle_is_deadline", FIELD].iter().all(|name| failure.get(name).is_none()) {
            file["settle_is_deadline"] = json!(false);
        }

        field["fingerprint"] = fingerprint(&file).into();
        field["design"] = self.design.clone();
        file[FIELD] = field;
        file[FIELD][CHECKSUM] = checksum(&file).into();
        file
    }

    /// Whether a file is a failure exactly as a search has written it, so that replacing it loses no work. Here a changed note, title or
    /// embedded design counts too. Files without a checksum show only the edits that change their run.
    #[must_use]
    pub fn is_untouched(file: &Document) -> bool {
        if Self::of_unedited(file).is_none() {
            return false;
        }

        let mut content = file.tree().to_value();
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

    /// Whether a file is this design, apart from its prose and its layout.
    #[must_use]
    pub fn has_design(&self, file: &Document) -> bool {
        fingerprint(&self.design) == fingerprint(&file.self_contained())
    }
}

fn without(mut file: Value, names: &[&str]) -> Value {
    if let Some(fields) = file.as_object_mut() {
        fields.retain(|name, _| !names.contains(&name.as_str()));
    }
    file
}

/// Hashes all of a file but its white space. Stored files have this hash, so it must never change.
#[must_use]
pub fn checksum(file: &Value) -> String {
    format!("{:016x}", stable_hash_str(&file.to_string()))
}

/// Hashes the part of a file that decides its run. Stored files have this hash, so it must never change.
fn fingerprint(file: &Value) -> String {
    let essential = without(without(file.clone(), &NOT_EMBEDDED), &DESCRIPTIONS);
    format!("{:016x}", stable_hash_str(&canonical(&essential)))
}

/// Prints a value without its notes, and so that a formatter that sorts keys or writes `1.0` as `1` changes nothing.
pub(crate) fn canonical(value: &Value) -> String {
    match value {
        Value::Object(fields) => {
            let kept = fields.iter().filter(|(name, value)| *name != "note" || !value.is_string());
            let mut members: Vec<_> =
                kept.map(|(name, value)| format!("{}:{}", json!(name), canonical(value))).collect();
            members.arrange();
            format!("{{{}}}", members.join(","))
        }
        Value::Array(elements) => format!("[{}]", elements.iter().map(canonical).collect::<Vec<_>>().join(",")),
        Value::Number(number) if number.is_f64() => number.as_f64().unwrap_or_default().to_string(),
        _ => value.to_string(),
    }
}
