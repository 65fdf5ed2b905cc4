//! Reading the scenario that a command names.

use std::path::Path;
use std::rc::Rc;
use std::sync::Arc;

use clap::{Arg, Args};

use partita_explore::origin::Origin;
use partita_scenario::{Document, Problem, Registry, Scenario, pointer_of};

use super::courses;
use super::ending::cancelled;
use super::inputs::{self, STDIN};
use super::layout::{self, GRID, MANIFEST, RESOLVED};
use super::output::CommandError;
use crate::course::tables::TableFiles;
use crate::course::{bases, bundled};

/// `FILE#design` names the design of a kept failure.
pub(super) const DESIGN: &str = "design";

/// The scenario that a command is about, and its seed.
#[derive(Args)]
pub(super) struct Chosen {
    /// A scenario file, the name of a bundled scenario, or - for standard input.
    #[arg(value_name = "FILE|NAME")]
    pub(super) scenario: String,
    /// The random seed; by default the scenario's own.
    #[arg(long, value_name = "N", allow_negative_numbers = true, value_parser = seed)]
    pub(super) seed: Option<u64>,
    /// Overrides a value of the scenario, such as '/network/loss="5%"' (a JSON Pointer and a JSON value), or a parameter, such as
    /// rate=80/s. May be repeated.
    #[arg(long = "set", value_name = "/POINTER=JSON")]
    pub(super) changes: Vec<String>,
}

fn seed(text: &str) -> Result<u64, String> {
    text.parse().map_err(|_| format!("a seed is a whole number from 0 to {}", u64::MAX))
}

impl Chosen {
    /// Reads the scenario; returns it with its own seed, unless another was given.
    pub(super) fn read(&self, registry: &Registry) -> Result<(Scenario, u64), CommandError> {
        let scenario = scenario(registry, &self.scenario, &self.changes)?;
        let seed = self.seed.unwrap_or(scenario.seed);
        Ok((scenario, seed))
    }
}

/// Whether an argument of a command names a scenario.
pub(super) fn names_scenario(argument: &Arg) -> bool {
    argument.get_value_names().is_some_and(|names| names[0].ends_with("FILE|NAME"))
}

/// Returns a spelling of a file name that cannot be mistaken for an option.
pub(super) fn operand(name: &str) -> String {
    if name.starts_with('-') && name != STDIN { format!("./{name}") } else { name.to_owned() }
}

/// Reads a scenario: a file, the folder of a run's results, or a bundled one by its name. `changes` are `/pointer=JSON` texts.
pub(super) fn scenario(registry: &Registry, name: &str, changes: &[String]) -> Result<Scenario, CommandError> {
    with_document(registry, name, changes).map(|(_, scenario)| scenario)
}

/// Like [`scenario`], but also returns the changed file.
pub(super) fn with_document(
    registry: &Registry,
    name: &str,
    changes: &[String],
) -> Result<(Document, Scenario), CommandError> {
    let file = ChangedFile::open(name, changes)?;
    file.read(registry, file.document.clone(), &[])
}

/// A scenario file with the changes of --set.
pub(super) struct ChangedFile {
    tables: Arc<TableFiles>,
    /// The changes, as pointers and JSON texts.
    changes: Vec<(String, String)>,
    pub(super) document: Document,
}

impl ChangedFile {
    pub(super) fn open(name: &str, changes: &[String]) -> Result<Self, CommandError> {
        let written = document(name)?;
        if courses::is_course(&written) {
            let help = format!("name one of its scenarios as {name}#NAME, or use the command `learn`");
            return Err(CommandError::usage(format!("error: {name} is a course; {help}")));
        }
        Self::of(name, &written, changes)
    }

    /// Applies the changes to a document that comes from the file `name`.
    pub(super) fn of(name: &str, written: &Document, changes: &[String]) -> Result<Self, CommandError> {
        let wrong = |says| CommandError::Override(format!("--set {says}"));
        let changes = changes.iter().map(|change| parts(change)).collect::<Result<Vec<_>, _>>().map_err(wrong)?;
        check_parameters(written, "--set", &changes)?;
        let document = written.set_all(changes.iter().map(|(pointer, json)| (&**pointer, &**json))).map_err(wrong)?;
        let tables = TableFiles::beside(Path::new(name), |path| inputs::read_once(path).map(|bytes| bytes.to_vec()));
        Ok(Self { changes, document: document.with_tables(Arc::clone(&tables) as _), tables })
    }

    /// Returns the file with its neutral faults muted.
    pub(super) fn muting_neutral_faults(&self) -> Self {
        let document = self.document.muting_neutral_faults();
        Self { tables: Arc::clone(&self.tables), changes: self.changes.clone(), document }
    }

    /// Sets the values of --vary in the file's document, or in a narrower one, and reads the scenario.
    pub(super) fn read(
        &self,
        registry: &Registry,
        mut document: Document,
        varied: &[(String, String)],
    ) -> Result<(Document, Scenario), CommandError> {
        check_parameters(&document, "--vary", varied)?;
        for (pointer, json) in varied {
            let wrong = |says| CommandError::Override(format!("--vary {pointer}: {says}"));
            document = document.set(pointer, json).map_err(wrong)?;
        }
        // A flag may have chosen a variant.
        let flags = [("--set", &*self.changes), ("--vary", varied)];
        flags.iter().try_for_each(|(flag, values)| check_parameters(&document, flag, values))?;
        let document = document.with_tables(Arc::clone(&self.tables) as _);
        let scenario = Scenario::read(&document, registry).map_err(|problems| {
            let mut all = document.problems();
            problems.iter().for_each(|problem| all.add(with_origin(problem.clone(), &flags)));
            CommandError::Problems(Box::new(all))
        })?;
        Ok((document, scenario.cancelled_by(cancelled())))
    }
}

/// Refuses a flag that sets a parameter without an effect.
fn check_parameters(document: &Document, flag: &str, values: &[(String, String)]) -> Result<(), CommandError> {
    let checked = values.iter().try_for_each(|(pointer, _)| document.check_parameter(pointer, false));
    checked.map_err(|says| CommandError::Override(format!("{flag}: {says}")))
}

/// Adds the flag that set the wrong value, if any, to the message, because the line that is shown is then not in the file. Each
/// flag comes with its pointers and JSON texts.
fn with_origin(mut problem: Problem, flags: &[(&str, &[(String, String)])]) -> Problem {
    let place = format!("{}/", problem.place.pointer);
    let origin = flags
        .iter()
        .flat_map(|(flag, values)| values.iter().map(move |(pointer, json)| (flag, pointer, json)))
        .rfind(|(_, pointer, json)| json.trim() != "null" && place.starts_with(&format!("{pointer}/")));
    if let Some((flag, pointer, _)) = origin {
        problem.says = format!("{} (from {flag} {pointer})", problem.says);
    }
    problem
}

/// Returns the pointer and the JSON text of a change. It may name a parameter instead of a pointer.
fn parts(change: &str) -> Result<(String, String), String> {
    if change.starts_with("'/") {
        let example = r#"--set "/duration=\"5s\"""#;
        return Err(format!("{change}: the shell has kept the single quotes; in cmd.exe, write {example}"));
    }
    let parts = change.split_once('=').ok_or_else(|| format!("{change}: write /pointer=JSON, as in --set /seed=7"));
    parts.map(|(key, value)| {
        (pointer_of(key), if pointer_of(key) == key { value.to_owned() } else { as_json(value).to_string() })
    })
}

/// Returns the value of a parameter as it is typed: JSON, or else a string without its quotes.
pub(super) fn as_json(text: &str) -> serde_json::Value {
    serde_json::from_str(text).unwrap_or_else(|_| text.trim().into())
}

/// The manifest of a folder of results, or null.
pub(super) fn kept_manifest(name: &str) -> serde_json::Value {
    layout::first_value(&Path::new(name).join(MANIFEST))
}

/// Parses the file of a scenario or a course, with its bases. They count as inputs, so no output may overwrite them.
pub(super) fn document(name: &str) -> Result<Document, CommandError> {
    let shown = if name == STDIN { "<stdin>" } else { name };
    let written = Document::parse(shown, &source(name)?).map_err(courses::refused)?;
    bases::with_bases(written, |path| inputs::read_once(path).map(|bytes| bytes.to_vec())).map_err(courses::refused)
}

/// Returns the text of the design that `FILE#design` names, or `None` if the operand names none.
fn design_text(operand: &str) -> Option<Rc<[u8]>> {
    let (file, DESIGN) = operand.rsplit_once('#')? else { return None };
    let stated = Origin::stated_in(&document(file).ok()?)?;
    Some(format!("{:#}\n", stated.origin.design).as_bytes().into())
}

/// The bytes of a scenario.
pub(super) fn source(name: &str) -> Result<Rc<[u8]>, CommandError> {
    let (path, read) = (Path::new(name), |path: &Path| inputs::read_once(path).map_err(inputs::unreadable));
    if let Some(bytes) = inputs::already_read(path) {
        return Ok(bytes);
    }
    if name == STDIN {
        return inputs::read_file_or_stdin(path).map(Rc::from);
    }
    if path.is_dir() {
        let resolved = path.join(RESOLVED);
        return if resolved.exists() {
            read(&resolved)
        } else if path.join(GRID).is_dir() {
            Err(CommandError::usage(format!(
                "error: the folder {name} holds a sweep over a grid; name the scenario of one point, as in {}",
                path.join(GRID).join("point-0.json").display()
            )))
        } else {
            Err(CommandError::usage(format!(
                "error: the folder {name} has no {RESOLVED}; name a scenario file or a folder that --out has written, \
                 or use the command `suite` to run all scenarios in a folder"
            )))
        };
    }
    if !path.exists() {
        if let Some(bundled) = bundled::find(name) {
            return Ok(bundled.text.as_bytes().into());
        }
        if let Some(text) = design_text(name) {
            return Ok(text);
        }
        if let Some(text) = courses::scenario_text(name)? {
            return Ok(text);
        }
        let with_ending = format!("{name}.json");
        if Path::new(&with_ending).exists() {
            return Err(CommandError::usage(format!("error: there is no file {name}; did you mean {with_ending}?")));
        }
        let names = bundled::SCENARIOS.iter().map(|bundled| bundled.name);
        let topic = name.trim_end_matches('/');
        if names.clone().any(|name| name.split_once('/').is_some_and(|(of, _)| of == topic)) {
            return Err(CommandError::usage(format!(
                "error: there is no file or folder {name}; `partita list --topic {topic}` lists the bundled scenarios of that topic"
            )));
        }
        let near = partita_scenario::closest(name, names);
        let hint = near.map_or("`partita list WORD` searches the bundled ones".to_owned(), |near| {
            format!("did you mean {near}?")
        });
        return Err(CommandError::usage(format!("error: there is no file and no bundled scenario {name}; {hint}")));
    }
    read(path)
}
