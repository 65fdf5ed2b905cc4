//! The output streams and the errors of commands.

use std::ffi::OsString;
use std::io::{self, ErrorKind, Write};
use std::path::Path;

use clap::ValueEnum;

use crate::report::visible;
use crate::scenario::Problems;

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
pub(super) struct Output<'a> {
    pub(super) program: String,
    pub(super) stdout: &'a mut dyn Write,
    pub(super) stderr: &'a mut dyn Write,
    pub(super) colour: bool,
    /// The columns of texts.
    pub(super) width: usize,
    /// Whether a terminal can answer.
    pub(super) is_interactive: bool,
    /// Whether a result has suggested a command whose scenario is `-`.
    pub(super) suggests_stdin: bool,
}

/// Why a command cannot go on.
#[derive(Debug)]
pub(super) enum CommandError {
    /// The reader of the output has closed it, which is no error.
    ClosedPipe,
    /// Something is wrong with the command line, a file, or a result's destination. Says what, where, and how to
    /// fix it.
    Usage(String),
    /// A scenario file has problems.
    Problems(Box<Problems>),
}

/// The exit code for wrong usage.
const USAGE: u8 = 2;

/// How wide a problem is drawn.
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
            Self::ClosedPipe => String::new(),
            Self::Usage(says) => visible(says).into_owned(),
            Self::Problems(problems) => render(problems, WIDTH, colour),
        }
    }
}

impl Output<'_> {
    /// Prints a result. Control characters are shown, as in a text of JSON: a terminal would obey them.
    pub(super) fn say(&mut self, text: &str) -> Result<(), CommandError> {
        self.say_in_colour(&visible(text))
    }

    /// Prints a result that has colours, and no other control characters.
    pub(super) fn say_in_colour(&mut self, text: &str) -> Result<(), CommandError> {
        self.suggests_stdin |= text.contains(&format!("{} run - ", self.program))
            || text.contains(&format!("{} compare - ", self.program));
        written(self.stdout.write_all(text.as_bytes()))
    }

    /// Says what suggested commands with `-` need, if there were any.
    pub(super) fn explain_stdin(&mut self) {
        if self.suggests_stdin {
            self.hint("note: `-` in these commands is standard input: pipe the scenario into them again");
        }
    }

    /// Waits for the enter key, if there is a terminal.
    pub(super) fn ask(&mut self, prompt: &str) -> Result<(), CommandError> {
        if self.is_interactive {
            self.say(prompt)?;
            self.flush()?;
            let _ = io::stdin().read_line(&mut String::new());
            self.say("\n")?;
        }
        Ok(())
    }

    /// Prints a hint, a warning or progress. That it cannot be printed is no reason to fail.
    pub(super) fn hint(&mut self, text: &str) {
        self.hint_in_colour(&visible(text));
    }

    fn hint_in_colour(&mut self, text: &str) {
        let _ = writeln!(self.stderr, "{}", text.trim_end());
    }

    /// Prints what may be meant otherwise in a scenario that is right.
    pub(super) fn warn(&mut self, warnings: &Problems) {
        if !warnings.is_empty() {
            self.hint_in_colour(&render_warnings(warnings, WIDTH, self.colour));
        }
    }

    pub(super) fn flush(&mut self) -> Result<(), CommandError> {
        written(self.stdout.flush())
    }

    /// Reports a failure, and returns its exit code.
    pub(super) fn fail(&mut self, failure: &CommandError) -> u8 {
        if matches!(failure, CommandError::ClosedPipe) {
            return 0;
        }
        self.hint_in_colour(&failure.message(self.colour));
        USAGE
    }
}

fn written(result: io::Result<()>) -> Result<(), CommandError> {
    result.map_err(|error| match error.kind() {
        ErrorKind::BrokenPipe => CommandError::ClosedPipe,
        _ => CommandError::usage(format!("error: cannot write the result: {error}")),
    })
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
