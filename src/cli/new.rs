//! `partita new`: a scenario to start from.

use std::fs::File;
use std::io::{ErrorKind, Write};
use std::path::{Path, PathBuf};

use clap::Args;

use partita_report::shell_word;
use partita_scenario::closest;

use super::output::{CommandError, CommandResult, Output};
use super::starters::{self, ExampleFile};
use super::{backups, files, writing};
use crate::course::bundled;

/// Creates the scenario file NAME.json, from a commented template or a bundled scenario.
#[derive(Args)]
pub(super) struct NewArguments {
    /// The name of the file, with or without `.json`.
    name: String,
    /// Copies this bundled scenario. One with real processes, such as processes/web, comes with its scripts in the folder `programs`.
    #[arg(long, value_name = "SCENARIO")]
    from: Option<String>,
}

/// The template for new scenarios.
const TEMPLATE: &str = include_str!("template.json");

pub(super) fn new(arguments: &NewArguments, output: &mut Output<'_>) -> CommandResult {
    let (text, programs) = match arguments.from.as_deref() {
        None => (TEMPLATE.to_owned(), Vec::new()),
        Some(name) => match starters::find(name) {
            Some((scenario, programs)) => (scenario.text.to_owned(), programs),
            None => (copied(name)?, Vec::new()),
        },
    };

    let name = arguments.name.strip_suffix(".json").unwrap_or(&arguments.name);
    let path = PathBuf::from(format!("{name}.json"));
    if path.exists() {
        return Err(CommandError::usage(format!("error: {} exists; choose another name", path.display())));
    }

    let folder = path.parent().unwrap_or(Path::new(""));
    let missing = missing_files(folder, &programs)?;
    writing::write(&path, text.as_bytes())?;
    output.say(&format!("{}\n", path.display()));
    for (path, text) in missing {
        write_file_of_program(&path, text)?;
        output.say(&format!("{}\n", path.display()));
    }

    let file = files::operand(&path.display().to_string());
    let mut command = format!("{} run {}", shell_word(&output.program), shell_word(&file));
    if !programs.is_empty() {
        command += &format!(" --programs {}", shell_word(&folder.join(starters::PROGRAMS).display().to_string()));
    }
    output.hint(&format!("run it: {command}"));
    Ok(0)
}

/// Returns the files that a folder lacks. Two examples may share a program, but a file that differs is the user's.
fn missing_files(folder: &Path, files: &[ExampleFile]) -> Result<Vec<(PathBuf, &'static str)>, CommandError> {
    let mut missing = Vec::new();
    for file in files {
        let path = folder.join(file.path);
        match path.symlink_metadata() {
            Err(error) if error.kind() == ErrorKind::NotFound => missing.push((path, file.text)),
            Err(error) => return Err(CommandError::io("write", &path, &error)),
            Ok(_) if backups::has_content(&path, file.text.as_bytes()) => {}
            Ok(_) => {
                return Err(CommandError::usage(format!(
                    "error: {} exists and differs from the example's, so nothing was written; use another folder",
                    path.display()
                )));
            }
        }
    }
    Ok(missing)
}

fn write_file_of_program(path: &Path, text: &str) -> Result<(), CommandError> {
    let mut options = File::options();
    options.write(true).create_new(true);
    #[cfg(unix)]
    std::os::unix::fs::OpenOptionsExt::mode(&mut options, if text.starts_with("#!") { 0o777 } else { 0o666 });

    writing::create_parent(path)?;
    let written = options.open(path).and_then(|mut file| file.write_all(text.as_bytes()));
    written.map_err(|error| CommandError::io("write", path, &error))
}

/// Returns the text of a bundled scenario without its schema path, which is valid only at the original location.
fn copied(name: &str) -> Result<String, CommandError> {
    let Some(bundled) = bundled::find(name) else {
        let hint = match closest(name, bundled::SCENARIOS.iter().map(|bundled| bundled.name)) {
            _ if name.starts_with("process") => {
                format!("those with real processes are {}", starters::names().join(", "))
            }
            Some(near) => format!("did you mean {near}?"),
            None => "`list --all` shows their names".to_owned(),
        };
        return Err(CommandError::usage(format!("error: --from {name}: there is no such bundled scenario; {hint}")));
    };
    let is_schema = |line: &&str| line.trim_start().starts_with("\"$schema\"");
    Ok(bundled.text.split_inclusive('\n').filter(|line| !is_schema(line)).collect())
}
