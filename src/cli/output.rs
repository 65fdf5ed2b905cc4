//! The output streams and the errors of commands.

use std::ffi::OsString;
use std::fmt::{self, Display, Write as _};
use std::io::{self, ErrorKind, Write};
use std::path::Path;

use clap::ValueEnum;

use partita_host::Ambient;
use partita_report::visible;
use partita_scenario::Problems;

use super::diagnostics::{render, render_warnings};

/// Whether `--color auto` means colours: on terminals that show them, unless a variable says otherwise (no-color.org,
/// bixense.com/clicolors).
pub(super) fn wants_colours(are_terminals: bool, variable: impl Fn(&str) -> Option<OsString>) -> bool {
    let says = |name: &str, value: &str| variable(name).is_some_and(|found| found == value);
    let is_off = variable("NO_COLOR").is_some_and(|value| !value.is_empty()) || says("CLICOLOR", "0");
    are_terminals && !is_off && !says("TERM", "dumb")
}

/// The form of a result.
#[derive(Clone, Copy, PartialEq, Eq, ValueEnum)]
pub(super) enum OutputFormat {
    /// Text for a terminal.
    Human,
    /// One JSON document.
    Json,
}

/// The two streams of a command, and the name under which it runs.
///
/// Printing cannot fail, so a command always finishes its work and reaches its verdict. [`Output::finish`] accounts for the
/// results that were not written.
pub(super) struct Output<'a> {
    pub(super) program: String,
    /// The value of `--programs`, which suggested commands have to repeat.
    pub(super) programs: Option<String>,
    stdout: &'a mut dyn Write,
    stderr: &'a mut dyn Write,
    pub(super) colour: bool,
    /// The width of text output, in columns.
    pub(super) width: usize,
    is_interactive: bool,
    /// Whether a result has suggested a command whose scenario is `-`.
    suggests_stdin: bool,
    /// The first error of standard output. Nothing is printed there after it.
    stdout_error: Option<io::Error>,
    /// The errors of output files that were written after the work.
    file_errors: Vec<CommandError>,
}

/// The standard output of the process, without the unfinished line that a simulated program may have left in its buffer.
pub(super) struct StandardOutput;

impl Write for StandardOutput {
    fn write(&mut self, bytes: &[u8]) -> io::Result<usize> {
        // The thread of a run writes to the standard error instead.
        if let isolation @ Some(_) = Ambient::enabled() {
            _ = Ambient::isolated(isolation, 0, || io::stdout().flush());
        }
        let mut stdout = io::stdout().lock();
        stdout.write_all(bytes).and_then(|()| stdout.flush()).map(|()| bytes.len())
    }

    fn flush(&mut self) -> io::Result<()> {
        self.write(&[]).map(drop)
    }
}

/// The properties of the terminal.
#[derive(Clone, Copy)]
pub(super) struct Terminal {
    pub(super) colour: bool,
    pub(super) width: usize,
    /// Whether a user can answer a prompt.
    pub(super) is_interactive: bool,
}

/// Why a command cannot go on.
#[derive(Debug)]
pub(super) enum CommandError {
    /// The command line, a file or an output destination is invalid. The message says what is wrong, where, and how to fix it.
    Usage(String),
    /// A change by `--set` or `--vary` does not fit a scenario. The message starts with the flag, and does not name the file.
    Override(String),
    /// A scenario file has problems.
    Problems(Box<Problems>),
}

/// The exit code of a command that has come to its end, or why it could not.
pub(super) type CommandResult = Result<u8, CommandError>;

/// The exit code for wrong usage.
const USAGE: u8 = 2;

/// The width at which problems are rendered, in columns.
const WIDTH: usize = 120;

impl CommandError {
    pub(super) fn usage(says: impl Into<String>) -> Self {
        Self::Usage(says.into())
    }

    /// A file or folder that could not be read or written.
    pub(super) fn io(doing: &str, path: &Path, error: &io::Error) -> Self {
        Self::Usage(format!("error: cannot {doing} {}: {error}", path.display()))
    }

    /// Returns the error message. Its only control characters are line breaks, tabs and colours.
    pub(super) fn message(&self, colour: bool) -> String {
        match self {
            Self::Usage(says) => visible(says).into_owned(),
            Self::Override(says) => format!("error: {}", visible(says)),
            Self::Problems(problems) => render(problems, WIDTH, colour),
        }
    }
}

impl<'a> Output<'a> {
    pub(super) fn new(
        program: String,
        stdout: &'a mut dyn Write,
        stderr: &'a mut dyn Write,
        Terminal { colour, width, is_interactive }: Terminal,
    ) -> Self {
        let (suggests_stdin, stdout_error, file_errors) = (false, None, Vec::new());
        Self {
            program,
            programs: None,
            stdout,
            stderr,
            colour,
            width,
            is_interactive,
            suggests_stdin,
            stdout_error,
            file_errors,
        }
    }

    /// Prints a result. Control characters are escaped as in a JSON string, because a terminal would interpret them.
    pub(super) fn say(&mut self, text: &str) {
        self.say_in_colour(&visible(text));
    }

    /// As [`Self::say`], for a text that is too long to keep. Its formatting stops when standard output fails.
    pub(super) fn say_long(&mut self, text: &dyn Display) {
        let mut chunks = Chunks { output: self, pending: String::new() };
        if write!(chunks, "{text}").is_ok() {
            chunks.output.say(&chunks.pending);
        }
    }

    /// Prints a result that has colours, and no other control characters.
    pub(super) fn say_in_colour(&mut self, text: &str) {
        self.suggests_stdin |= text.contains(&format!("{} run - ", self.program))
            || text.contains(&format!("{} compare - ", self.program));
        self.use_stdout(|stdout| stdout.write_all(text.as_bytes()));
    }

    fn use_stdout(&mut self, write: impl FnOnce(&mut dyn Write) -> io::Result<()>) {
        if self.stdout_error.is_none() {
            self.stdout_error = write(self.stdout).err();
        }
    }

    /// Prints a note that suggested commands with `-` need the scenario piped in again, if there were any.
    pub(super) fn explain_stdin(&mut self) {
        if self.suggests_stdin {
            self.hint("note: `-` in these commands is standard input: pipe the scenario into them again");
        }
    }

    /// Waits for the enter key, if there is a terminal.
    pub(super) fn ask(&mut self, prompt: &str) {
        if self.is_interactive {
            self.say(prompt);
            self.use_stdout(|stdout| stdout.flush());
            let _ = io::stdin().read_line(&mut String::new());
            self.say("\n");
        }
    }

    /// Records the result of writing an output after the work. An error is reported at the end of the command, so that it
    /// prevents neither the other outputs nor the report.
    pub(super) fn written<T>(&mut self, result: Result<T, CommandError>) -> Option<T> {
        result.map_err(|error| self.file_errors.push(error)).ok()
    }

    /// Returns the `changes` of a [`SummarySubject`](crate::report::SummarySubject), whose commands also need `--programs`.
    pub(super) fn summary_changes(&self, changes: &[String]) -> Vec<String> {
        self.programs.iter().map(|folder| format!("--programs={folder}")).chain(changes.iter().cloned()).collect()
    }

    /// Returns the options that make a suggested command read a scenario as this one has, with these values of `--set`.
    pub(super) fn options_with<'o>(&'o self, changes: &'o [String]) -> Vec<&'o str> {
        let programs = self.programs.iter().flat_map(|folder| ["--programs", folder]);
        programs.chain(changes.iter().flat_map(|change| ["--set", change])).collect()
    }

    /// Prints a hint, a warning or progress. Write errors are ignored.
    pub(super) fn hint(&mut self, text: &str) {
        self.hint_in_colour(&visible(text));
    }

    fn hint_in_colour(&mut self, text: &str) {
        let _ = writeln!(self.stderr, "{}", text.trim_end());
    }

    /// Prints warnings about settings in a valid scenario that are probably unintended.
    pub(super) fn warn(&mut self, warnings: &Problems) {
        if !warnings.is_empty() {
            self.hint_in_colour(&render_warnings(warnings, WIDTH, self.colour));
        }
    }

    /// Reports a failure, and returns its exit code.
    pub(super) fn fail(&mut self, failure: &CommandError) -> u8 {
        self.hint_in_colour(&failure.message(self.colour));
        USAGE
    }

    /// Ends a command, and returns its exit code.
    ///
    /// A reader that has closed the pipe changes nothing. Any other error of standard output turns only a success into a failure,
    /// so that it never hides a verdict.
    pub(super) fn finish(mut self, outcome: CommandResult) -> u8 {
        self.use_stdout(|stdout| stdout.flush());
        let mut code = outcome.unwrap_or_else(|failure| self.fail(&failure));
        for failure in std::mem::take(&mut self.file_errors) {
            code = self.fail(&failure);
        }
        match self.stdout_error.take().filter(|error| error.kind() != ErrorKind::BrokenPipe) {
            Some(error) => {
                self.hint(&format!("error: cannot write the result: {error}"));
                if code == 0 { USAGE } else { code }
            }
            None => code,
        }
    }
}

/// Prints a text in chunks, because each write to standard output is a system call.
struct Chunks<'o, 'a> {
    output: &'o mut Output<'a>,
    pending: String,
}

impl fmt::Write for Chunks<'_, '_> {
    fn write_str(&mut self, text: &str) -> fmt::Result {
        self.pending.push_str(text);
        if self.pending.len() >= 1 << 16 {
            self.output.say(&self.pending);
            self.pending.clear();
        }
        if self.output.stdout_error.is_some() { Err(fmt::Error) } else { Ok(()) }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn colours_are_for_terminals_that_want_them() {
        let check = |are_terminals: bool, variables: &[(&str, &str)], expected: bool| {
            let variable =
                |name: &str| variables.iter().find(|(known, _)| *known == name).map(|(_, value)| value.into());
            assert_eq!(wants_colours(are_terminals, variable), expected, "{variables:?}");
        };
        check(true, &[], true);
        check(false, &[], false);
        check(true, &[("TERM", "xterm"), ("NO_COLOR", ""), ("CLICOLOR", "1")], true);
        check(true, &[("TERM", "dumb")], false);
        check(true, &[("CLICOLOR", "0")], false);
        check(true, &[("NO_COLOR", "0")], false);
    }
}
