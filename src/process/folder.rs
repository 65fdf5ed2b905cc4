//! The folder of programs, and the checks of its scripts that need no run.

use std::fs::{self, File};
use std::io::{ErrorKind, Read};
use std::os::unix::fs::PermissionsExt;
use std::path::{Path, PathBuf};

use partita_host::Request;
use partita_store::commands::CommandKind;
use partita_tracer::protocol::PROGRAMS_FOLDER;

use crate::environment;
use crate::fingerprints::Fingerprints;
use crate::setup::SetupCache;

/// The kernel reads this much of a script to find its interpreter.
const HEADER_BYTES: u64 = 256;

#[derive(Debug)]
pub(crate) struct ProgramsFolder {
    /// The path as the user has given it, for messages.
    pub(crate) shown: PathBuf,
    pub(crate) absolute: PathBuf,
    pub(crate) setups: SetupCache,
    pub(crate) fingerprints: Fingerprints,
}

/// The scripts of a program. Every program has `run`.
#[derive(Clone, Debug)]
pub(crate) struct Program {
    pub(crate) name: String,
    pub(crate) has_setup: bool,
    pub(crate) has_ready: bool,
    pub(crate) has_client: bool,
    /// The names of the executables in `tests`, in their order.
    pub(crate) commands: Vec<String>,
    /// The text of `.env`.
    pub(crate) env_file: String,
}

impl Program {
    pub(crate) fn commands_for(&self, request: &Request) -> Vec<&str> {
        let Request::Custom { name, .. } = request else { return Vec::new() };

        // A `client` gets all operations, except those with the prefix of a template.
        if self.has_client && CommandKind::of(name) == CommandKind::Plain {
            return Vec::new();
        }

        let names = self.commands.iter().map(String::as_str);
        names.filter(|it| it.starts_with(name) && CommandKind::of(it).is_of_load()).collect()
    }

    pub(crate) fn has_template(&self) -> bool {
        self.commands.iter().any(|name| CommandKind::of(name) != CommandKind::Plain)
    }
}

impl ProgramsFolder {
    pub(crate) fn new(shown: PathBuf) -> Self {
        let absolute = std::path::absolute(&shown).unwrap_or_else(|_| shown.clone());
        Self { shown, absolute, setups: SetupCache::default(), fingerprints: Fingerprints::default() }
    }

    pub(crate) fn program(&self, name: &str) -> Result<Program, String> {
        check_name(name)?;
        if !self.absolute.is_dir() {
            return Err(format!("the folder of programs {} does not exist", self.shown.display()));
        }
        if !self.absolute.join(name).is_dir() {
            let known = listed(&self.absolute, Path::is_dir);
            return Err(format!("{} has no subfolder {name:?}; its programs are: {known}", self.shown.display()));
        }

        if !self.has_script(name, "run")? {
            return Err(format!("{} is missing; it is the script that starts the server", self.show(name, "run")));
        }
        Ok(Program {
            name: name.to_owned(),
            has_setup: self.has_script(name, "setup")?,
            has_ready: self.has_script(name, "ready")?,
            has_client: self.has_script(name, "client")?,
            commands: self.commands(name)?,
            env_file: self.read_env_file(name)?,
        })
    }

    /// A team's own folder of tests also has sources and data, so only a file with the prefix of a template has to be executable.
    fn commands(&self, program: &str) -> Result<Vec<String>, String> {
        let mut commands = Vec::new();
        for name in self.files_of_tests(program) {
            match self.has_script(program, &format!("tests/{name}")) {
                Ok(_) => commands.push(name),
                Err(flaw) if CommandKind::of(&name) != CommandKind::Plain => return Err(flaw),
                Err(_) => {}
            }
        }
        Ok(commands)
    }

    fn files_of_tests(&self, program: &str) -> Vec<String> {
        let mut names = entries(&self.absolute.join(program).join("tests"), |path| !path.is_dir());
        names.retain(|name| !name.starts_with('.') && !name.starts_with("helper_") && !name.ends_with('~'));
        names
    }

    /// Returns the reason why no command of a program has a name that begins with this.
    pub(crate) fn lack_of_command(&self, program: &Program, prefix: &str) -> String {
        let files = self.files_of_tests(&program.name);
        let similar = files.iter().filter(|name| name.starts_with(prefix));
        let mut flaws = similar.filter_map(|name| self.has_script(&program.name, &format!("tests/{name}")).err());

        flaws.next().unwrap_or_else(|| {
            let known = if program.commands.is_empty() { "none".to_owned() } else { program.commands.join(", ") };
            let path = self.show(&program.name, &format!("tests/{prefix}"));
            format!("{path} is missing; the commands of this program are: {known}")
        })
    }

    fn read_env_file(&self, program: &str) -> Result<String, String> {
        let path = self.absolute.join(program).join(".env");
        let shown = self.show(program, ".env");

        // A folder of this name is usually a virtual environment of Python.
        if path.is_dir() || path.symlink_metadata().is_err() {
            return Ok(String::new());
        }

        let mut bytes = Vec::new();
        let limit = environment::MOST_BYTES;
        let read = File::open(&path).and_then(|file| file.take(limit as u64 + 1).read_to_end(&mut bytes));
        if read.map_err(|error| format!("{shown} cannot be read: {error}"))? > limit {
            return Err(format!("{shown} is longer than {limit} bytes; keep long values in other files"));
        }
        partita_kernel::decode(&bytes).map(String::from).map_err(|flaw| format!("in {shown}, {}", flaw.says))
    }

    /// Checks that a program has a usable check of this name.
    pub(crate) fn find_check(&self, program: &str, name: &str) -> Result<(), String> {
        check_name(name)?;
        let script = format!("checks/{name}");
        if self.has_script(program, &script)? {
            return Ok(());
        }
        let known = listed(&self.absolute.join(program).join("checks"), Path::is_file);
        Err(format!("{} is missing; the checks of this program are: {known}", self.show(program, &script)))
    }

    pub(crate) fn show(&self, program: &str, script: &str) -> String {
        self.shown.join(program).join(script).display().to_string()
    }

    /// Returns whether a script exists, and an error if it could not be executed.
    fn has_script(&self, program: &str, script: &str) -> Result<bool, String> {
        let path = self.absolute.join(program).join(script);
        let shown = self.show(program, script);
        let unreadable = |error| format!("{shown} cannot be read: {error}");

        let metadata = match path.metadata() {
            Err(error) if error.kind() == ErrorKind::NotFound && !path.is_symlink() => {
                // Such a script would otherwise be ignored without a word.
                let has_extension = self.absolute.join(program).join(format!("{script}.sh")).exists();
                return if has_extension { Err(format!("{shown}.sh has to be named {shown}")) } else { Ok(false) };
            }
            other => other.map_err(unreadable)?,
        };
        if !metadata.is_file() {
            return Err(format!("{shown} has to be an executable file"));
        }
        if metadata.permissions().mode() & 0o111 == 0 {
            return Err(format!("{shown} is not executable; run `chmod +x {shown}`"));
        }

        let mut header = Vec::new();
        File::open(&path).and_then(|file| file.take(HEADER_BYTES).read_to_end(&mut header)).map_err(unreadable)?;
        check_header(&header, &self.absolute).map(|()| true).map_err(|flaw| format!("{shown} {flaw}"))
    }
}

fn check_name(name: &str) -> Result<(), String> {
    let is_allowed = |character: char| character.is_ascii_alphanumeric() || "_-.".contains(character);
    if name.is_empty() || name.starts_with('.') || !name.chars().all(is_allowed) {
        return Err(format!("{name:?} has to be a plain name of letters, digits, `_`, `-` and `.`, and not a path"));
    }
    Ok(())
}

/// Returns the reason why the kernel would not execute a file that begins with these bytes.
fn check_header(header: &[u8], programs: &Path) -> Result<(), String> {
    if header.starts_with(b"\x7fELF") {
        return Ok(());
    }
    if [&b"\xef\xbb\xbf"[..], b"\xff\xfe", b"\xfe\xff"].iter().any(|mark| header.starts_with(mark)) {
        return Err("begins with a byte order mark; save it as UTF-8 without one".to_owned());
    }

    let text = String::from_utf8_lossy(header);
    let Some(first_line) = text.split('\n').next().and_then(|line| line.strip_prefix("#!")) else {
        return Err("has to begin with a line that names its interpreter, such as `#!/bin/sh`".to_owned());
    };
    if first_line.contains('\r') {
        return Err("has Windows line endings (CRLF); save it with LF, or run `dos2unix` on it".to_owned());
    }

    let interpreter = Path::new(first_line.split_whitespace().next().unwrap_or_default());
    let on_host = interpreter.strip_prefix(PROGRAMS_FOLDER).map_or(interpreter.to_owned(), |it| programs.join(it));
    if interpreter.is_absolute() && on_host.is_file() {
        return Ok(());
    }
    Err(format!("names the interpreter {interpreter:?}, which is not installed at that path"))
}

fn entries(folder: &Path, is_wanted: fn(&Path) -> bool) -> Vec<String> {
    let entries = fs::read_dir(folder).into_iter().flatten().flatten().filter(|entry| is_wanted(&entry.path()));
    let mut names: Vec<_> = entries.map(|entry| entry.file_name().to_string_lossy().into_owned()).collect();
    names.sort();
    names
}

fn listed(folder: &Path, is_wanted: fn(&Path) -> bool) -> String {
    let names = entries(folder, is_wanted);
    if names.is_empty() { "none".to_owned() } else { names.join(", ") }
}
