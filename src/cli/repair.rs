//! The file that `partita weaknesses --repair` writes: the user's own text, with the edits.

use std::path::{Path, PathBuf};

use serde_json::Value;

use crate::course::bases;
use crate::course::edits::text::rewritten;
use crate::course::edits::{is_reviewed_design, references, repaired_forms, standalone_form};
use partita_advice::remedies::design::RepairedDesign;
use partita_scenario::{Document, ExpectedVerdict, Registry, Scenario};

use super::destinations::Destination;
use super::files::{self, ChangedFile};
use super::output::{CommandError, Output};
use super::{backups, inputs};

const FLAG: &str = "--repair";

pub(super) struct RepairSource<'a> {
    /// The scenario as the command line names it.
    pub(super) name: &'a str,
    /// The design with its bases and the changes of --set.
    pub(super) document: &'a Document,
    pub(super) registry: &'a Registry,
    /// Whether the design is the one within a kept failure.
    pub(super) is_embedded: bool,
}

pub(super) struct WrittenFile {
    /// Its name in a command.
    pub(super) name: String,
    pub(super) scenario: Scenario,
}

impl RepairSource<'_> {
    pub(super) fn destination<'p>(&self, path: &'p Path) -> Destination<'p> {
        if self.is_at(path) { Destination::edited_scenario(FLAG, path) } else { Destination::scenario(FLAG, path) }
    }

    fn is_at(&self, path: &Path) -> bool {
        !self.is_embedded
            && path.is_file()
            && Path::new(self.name).is_file()
            && same_file::is_same_file(self.name, path).unwrap_or(false)
    }

    /// Writes the repaired design. After an interruption it writes only if there is a repair, and never over the design itself.
    pub(super) fn write(
        &self,
        result: &RepairedDesign,
        path: &Path,
        is_interrupted: bool,
        output: &mut Output<'_>,
    ) -> Option<WrittenFile> {
        if is_interrupted && result.repairs.is_empty() {
            return None;
        }
        let path = if is_interrupted && self.is_at(path) { &free_name_beside(path) } else { path };
        let name = files::operand(&path.display().to_string());

        let content = self.content(result, &name, output);
        let (bytes, scenario) = output.written(content)?;
        let was_edited =
            self.is_at(path) && files::source(self.name).is_ok_and(|read| !backups::has_content(path, &read));
        let written = backups::write_scenario(path, &bytes, output);
        output.written(written)?;

        if was_edited {
            output
                .hint(&format!("warning: {name} was edited during the repair, and only its backup has those edits"));
        }
        if !result.repairs.is_empty() && scenario.expected_verdict() != ExpectedVerdict::Holds {
            output.hint(&format!("warning: {name} keeps its `expected_verdict`, which may no longer fit"));
        }
        Some(WrittenFile { name, scenario })
    }

    /// Returns the first form of the file that reads as the design that was reviewed.
    fn content(
        &self,
        result: &RepairedDesign,
        name: &str,
        output: &mut Output<'_>,
    ) -> Result<(Vec<u8>, Scenario), CommandError> {
        let bytes =
            if self.is_embedded { self.document.source().text.as_bytes().into() } else { files::source(self.name)? };
        let own =
            Document::parse(self.name, &bytes).map_err(|problems| CommandError::Problems(Box::new(problems)))?;
        let assembled = if self.is_embedded { own.clone() } else { files::document(self.name)? }.tree().to_value();

        let old = self.document.tree().to_value();
        for wanted in repaired_forms(&old, result) {
            let text =
                self.moved(rewritten(&own, &references::own_part(&own.tree().to_value(), &assembled, &wanted)), name);
            if let Some(scenario) = self.read_back(&text, name, result) {
                for (pointer, reference) in references::replaced(&old, &wanted) {
                    output.hint(&format!("note: {pointer} no longer refers to {reference}, so a sweep over that parameter does not reach it"));
                }
                return Ok((text.into_bytes(), scenario));
            }
        }

        let whole = standalone_form(self.document, result);
        output.hint(&format!("warning: the edits do not fit the references of {}, so {name} stands alone, and has no `controls` or `sweep`", self.name));

        let text = rewritten(self.document, &whole);
        let scenario = self.read_back(&text, name, result).ok_or_else(|| {
            CommandError::usage(format!("error: {name} would not read as the repaired design, so it was not written; --format json lists the edits"))
        })?;
        Ok((text.into_bytes(), scenario))
    }

    /// Adjusts the paths of the base and of the tables to the folder of the new file.
    fn moved(&self, text: String, name: &str) -> String {
        let way = way_between_folders(Path::new(name), Path::new(self.name)).unwrap_or_default();
        let Some(document) = Document::parse(name, text.as_bytes()).ok().and_then(|it| it.with_tables_in(&way).ok())
        else {
            return text;
        };

        let mut file = document.tree().to_value();
        if let Some(Value::String(base)) = file.get_mut("extends")
            && base.to_ascii_lowercase().ends_with(".json")
            && Path::new(base).is_relative()
        {
            base.insert_str(0, &way);
        }
        rewritten(&document, &file)
    }

    fn read_back(&self, text: &str, name: &str, result: &RepairedDesign) -> Option<Scenario> {
        let own = Document::parse(name, text.as_bytes()).ok()?;
        let document = bases::with_bases(own, |path| inputs::read_once(path).map(|bytes| bytes.to_vec())).ok()?;
        let (_, scenario) = ChangedFile::of(name, &document, &[]).ok()?.read(self.registry, document, &[]).ok()?;

        is_reviewed_design(&scenario, result).then_some(scenario)
    }
}

/// Returns the relative path from the folder of one file to that of another. It is empty, or ends with a slash.
fn way_between_folders(from: &Path, to: &Path) -> Option<String> {
    let [from, to] = [from, to].map(|file| Path::new(".").join(file).parent()?.canonicalize().ok());
    let (from, to) = from.zip(to)?;

    let common = from.iter().zip(&to).take_while(|(one, other)| one == other).count();
    let down: Option<String> = to.iter().skip(common).map(|folder| Some(format!("{}/", folder.to_str()?))).collect();
    Some("../".repeat(from.iter().count() - common) + &down?)
}

fn free_name_beside(path: &Path) -> PathBuf {
    let mut free = path.with_extension("partial.json");
    let mut number = 1;
    while free.symlink_metadata().is_ok() {
        number += 1;
        free = path.with_extension(format!("partial-{number}.json"));
    }
    free
}
