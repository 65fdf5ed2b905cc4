//! The migration of the files that earlier releases have stored. No other module knows old scenarios.
//!
//! A hand-written file gets today's defaults. A generated file stands for one particular run, so the defaults of its time are written
//! into it, in memory and as ordinary fields. Searches read their candidates with the plain parser, and never get here.

mod old_defaults;
#[cfg(test)]
mod tests;

use std::collections::BTreeSet;
use std::sync::Arc;

use serde_json::{Value, json};

use crate::format::parameters::members;
use crate::model::revision::{REVISION, SIMULATION_REVISION};
use crate::model::scenario::SETTLE_IS_DEADLINE;
use crate::reader::document::{Document, StoredForm};
use crate::reader::origins::Origins;
use crate::reader::problem::{Problem, Problems};
use crate::reader::tree::{Tree, TreeValue};

/// The first revision with today's defaults, and the first that generated files name.
const REVISION_OF_DEFAULTS: u64 = 12;

/// The first revision that refuses a second latency for a pair of zones.
const REVISION_OF_UNIQUE_PAIRS: u64 = 14;

/// The first revision in which `busy` judges each replica by default.
const REVISION_OF_EACH_REPLICA: u64 = 23;

/// Every resolved scenario has these fields, and a hand-written one hardly ever has all of them.
const FIELDS_OF_RESOLVED: [&str; 5] = ["ties", "limits", "heal", "nemesis", "maybe"];

/// What the place of a file says about it.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Provenance {
    /// Only its content can tell whether Partita has written it.
    Unknown,
    /// It is in a corpus.
    Generated,
    /// It is in a folder of regressions.
    KeptFailure,
}

impl Document {
    /// Parses the bytes of a file. `name` is the file name in error messages. A scenario that an earlier release has generated keeps
    /// the defaults of that release.
    ///
    /// # Errors
    /// The first invalid byte, the first syntax error, or all duplicate keys.
    pub fn parse(name: impl Into<String>, bytes: &[u8]) -> Result<Self, Problems> {
        Self::parse_as(name, bytes, Provenance::Unknown)
    }

    /// Rewrites the top-level fields in which `new` differs from `old`. Problems still point into the stored file.
    fn with_fields_of(&self, old: &Value, new: &Value) -> Result<Self, Problems> {
        let refusal = |says: String| self.refusal(Problem::new(&self.opening(), says));
        let mut document = self.clone().with_origins(Origins::of_file(self.source()));

        for (name, value) in
            new.as_object().into_iter().flatten().filter(|(name, value)| old.get(name) != Some(value))
        {
            let text = format!("{value:#}").replace('\n', "\n  ");
            let (range, inserted) = document.change(&format!("/{name}"), &text).map_err(refusal)?;
            let origin = self.tree().get(name).map(|field| (Arc::clone(self.source()), field.span.clone()));
            document = document.spliced(range, &[(&inserted, origin)]).map_err(refusal)?;
        }
        Ok(if old == new { self.clone() } else { document })
    }
}

#[doc(hidden)]
impl Document {
    /// As [`Self::parse`], for a file whose place says what it is.
    pub fn parse_as(name: impl Into<String>, bytes: &[u8], provenance: Provenance) -> Result<Self, Problems> {
        Self::parse_plain(name, bytes)?.migrated(provenance)
    }

    /// Returns this document in the form of today's release. Migrating it again changes nothing.
    ///
    /// # Errors
    /// If the added fields nest it too deeply.
    pub fn migrated(self, provenance: Provenance) -> Result<Self, Problems> {
        let tree = self.tree();
        if self.stored_form().is_some() || !matches!(tree.node, TreeValue::Object(_)) {
            return Ok(self);
        }

        let is_failure =
            provenance == Provenance::KeptFailure || tree.get("found_in").is_some() || is_early_failure(tree);
        let is_generated = is_failure || provenance == Provenance::Generated || is_resolved(tree);
        let is_older_than = |first: u64| match tree.get(REVISION).map(Tree::to_value) {
            Some(revision) => revision.as_u64().is_some_and(|revision| revision < first),
            None => is_generated,
        };
        let has_old_defaults = is_older_than(REVISION_OF_DEFAULTS);
        let may_repeat_pairs =
            is_older_than(REVISION_OF_UNIQUE_PAIRS) && tree.pointer("/network/between/1").is_some();
        let judges_means = is_older_than(REVISION_OF_EACH_REPLICA);
        if !is_failure && !judges_means && !may_repeat_pairs && !names_edition(tree) {
            return Ok(self);
        }

        let stored = tree.to_value();
        let mut file = stored.clone();
        drop_editions(&mut file);
        if may_repeat_pairs {
            drop_overridden_latencies(&mut file);
        }
        if has_old_defaults {
            restore_defaults(&mut file, is_failure);
        }
        if judges_means {
            old_defaults::judge_means_of_replicas(&mut file);
            file.pointer_mut("/found_in/design").into_iter().for_each(old_defaults::judge_means_of_replicas);
        }
        if !is_failure && file == stored {
            return Ok(self);
        }

        let mut migrated = self.with_fields_of(&stored, &file)?;
        // A file that names an old revision has asked for its defaults, and needs no note.
        let has_inferred_defaults = has_old_defaults && tree.get(REVISION).is_none();
        migrated.note_migration(StoredForm { file: stored, is_failure }, has_inferred_defaults);
        Ok(migrated)
    }
}

fn is_resolved(file: &Tree) -> bool {
    FIELDS_OF_RESOLVED.iter().all(|name| file.get(name).is_some())
}

/// Whether a file is a shrunk failure from before `found_in`. The shrinker wrote a seed, the session of each operation and the id of
/// each fault, and no prose.
fn is_early_failure(file: &Tree) -> bool {
    let all_have = |list: Option<&Tree>, field| match list.map(|list| &list.node) {
        Some(TreeValue::List(items)) => items.iter().all(|item| item.get(field).is_some()),
        _ => false,
    };
    let clients = members(file.get("clients"));

    file.get(REVISION).is_none()
        && file.get("seed").is_some()
        && ["story", "question", "$schema"].iter().all(|name| file.get(name).is_none())
        && !clients.is_empty()
        && clients.iter().all(|client| all_have(client.value.pointer("/operations/script"), "session"))
        && (file.get("faults").is_none() || all_have(file.get("faults"), "id"))
}

fn names_edition(file: &Tree) -> bool {
    file.pointer("/swarm/edition").or_else(|| file.get("set")?.get("/swarm")?.get("edition")).is_some()
}

/// Removes the choice between several hunts and several reviews. Edition 2 was today's search without its walks.
fn drop_editions(file: &mut Value) {
    for swarm in ["/swarm", "/set/~1swarm", "/found_in/design/swarm"] {
        let Some(Value::Object(swarm)) = file.pointer_mut(swarm) else { continue };
        if swarm.shift_remove("edition") == Some(json!(2)) {
            swarm.insert("walks".to_owned(), json!(false));
        }
    }

    if let Some(Value::Object(origin)) = file.get_mut("found_in") {
        origin.shift_remove("edition");
        origin.shift_remove("strict");
    }
}

/// Removes each latency between two zones that a later entry for the same pair has replaced.
fn drop_overridden_latencies(file: &mut Value) {
    for between in ["/network/between", "/found_in/design/network/between"] {
        let Some(Value::Array(entries)) = file.pointer_mut(between) else { continue };
        let mut seen = BTreeSet::new();
        for entry in entries.iter_mut().rev().filter(|entry| entry.get("latency").is_some()) {
            let pair = BTreeSet::from([0, 1].map(|side| entry["zones"][side].to_string()));
            if let (false, Value::Object(fields)) = (seen.insert(pair), entry) {
                fields.shift_remove("latency");
            }
        }
    }
}

fn restore_defaults(file: &mut Value, is_failure: bool) {
    // Releases before 0.6.0 left the default `settle` out of a kept failure, and always meant a deadline.
    if is_failure && file.get("settle").is_none() && file.get(SETTLE_IS_DEADLINE).is_none() {
        file[SETTLE_IS_DEADLINE] = json!(true);
    }

    old_defaults::write_into(file);
    file[REVISION] = json!(SIMULATION_REVISION);

    if let Some(design @ Value::Object(_)) = file.pointer_mut("/found_in/design") {
        old_defaults::write_into(design);
        design[REVISION] = json!(SIMULATION_REVISION);
    }
}
