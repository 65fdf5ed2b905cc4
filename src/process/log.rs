//! The log of a machine: the lines of its scripts, with simulated times.

use std::collections::{BTreeMap, VecDeque};
use std::fmt::Write;
use std::ops::RangeInclusive;

use partita_host::NodeId;
use partita_kernel::{Span, Time, stable_hash};
use partita_store::LoggedLine;
pub(crate) use partita_store::commands::shortened;

/// A log drops its oldest lines beyond this size.
const MOST_BYTES: usize = 16 << 20;

/// The memory of a line besides its text.
const LINE_BYTES: usize = 64;

/// A message quotes this many lines.
const QUOTED_LINES: usize = 10;

/// The cause of an exit is looked for in this many lines.
const LONGEST_STACK_TRACE: usize = 50;

/// A line is no news if its node has printed one of the same form within this time.
const REPEAT_INTERVAL: Span = Span::from_secs(5);
const MOST_NEWS: usize = 2_000;

/// The writer of a line.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) enum Source {
    Setup,
    Run,
    Ready,
    Client,
    Check,
    /// A command from the folder `tests`.
    Test,
    /// A request to the client, or its answer.
    Exchange,
    Partita,
    /// The effects of a fault, such as the site of a crash and the files that it has changed. A story quotes these lines.
    Fault,
}

impl Source {
    pub(crate) const fn name(self) -> &'static str {
        match self {
            Self::Setup => "setup",
            Self::Run => "run",
            Self::Ready => "ready",
            Self::Client | Self::Exchange => "client",
            Self::Check => "check",
            Self::Test => "test",
            Self::Partita | Self::Fault => "partita",
        }
    }
}

#[derive(Clone, Debug)]
struct Line {
    /// The time since the start of the boot.
    at: Time,
    source: Source,
    text: String,
}

#[derive(Clone, Debug, Default)]
pub(crate) struct Log {
    lines: VecDeque<Line>,
    bytes: usize,
    dropped: u64,
}

/// Returns bytes as a text that is safe to print on a terminal.
pub(crate) fn printable(bytes: &[u8]) -> String {
    let mut text = String::new();
    for character in without_colours(&String::from_utf8_lossy(bytes.strip_suffix(b"\r").unwrap_or(bytes))).chars() {
        if character.is_control() && character != '\t' {
            text.extend(character.escape_default());
        } else {
            text.push(character);
        }
    }
    text
}

/// Removes the sequences that set colours. All other control characters stay, because they may be the point of a line.
fn without_colours(text: &str) -> String {
    const START: &str = "\u{1b}[";
    let mut parts = text.split(START);
    let mut plain = parts.next().unwrap_or_default().to_owned();
    for part in parts {
        match part.trim_start_matches(|it: char| it.is_ascii_digit() || it == ';').strip_prefix('m') {
            Some(rest) => plain += rest,
            None => plain.extend([START, part]),
        }
    }
    plain
}

/// Returns the last of some lines that states an error, such as `KeyError: 3`, or else the last that mentions one. The frames of a
/// stack trace do not count.
fn clearest_error<'l>(lines: impl Iterator<Item = &'l str>) -> Option<&'l str> {
    const WORDS: [&str; 4] = ["error", "exception", "fatal", "panic"];
    let rank = |line: &str| {
        let text = line.to_lowercase();
        let is_stated = WORDS.iter().any(|word| text.contains(&format!("{word}:")));
        (!line.starts_with(char::is_whitespace) && WORDS.iter().any(|word| text.contains(word))).then_some(is_stated)
    };
    lines.filter_map(|line| Some((rank(line)?, line))).max_by_key(|&(is_stated, _)| is_stated).map(|(_, line)| line)
}

/// Hashes the words of a line that have no digit.
fn form_of(text: &str) -> u64 {
    let words = text.split(|it: char| !it.is_alphanumeric());
    stable_hash(&Vec::from_iter(words.filter(|word| word.len() > 1 && word.chars().all(char::is_alphabetic))))
}

impl Log {
    pub(crate) fn add(&mut self, at: Time, source: Source, text: String) {
        self.bytes += text.len() + LINE_BYTES;
        self.lines.push_back(Line { at, source, text });
        while self.bytes > MOST_BYTES
            && let Some(oldest) = self.lines.pop_front()
        {
            self.bytes -= oldest.text.len() + LINE_BYTES;
            self.dropped += 1;
        }
    }

    /// Returns the last line of a script that names an error, or else its last line. A stack trace may come before or after that line.
    pub(crate) fn last_error(&self, source: Source) -> Option<String> {
        let lines = self.last_lines(source, LONGEST_STACK_TRACE);
        clearest_error(lines.iter().map(String::as_str)).map(str::to_owned).or(lines.last().cloned())
    }

    /// Returns the last line of the server that names an error, among those in a time since the start of the boot.
    pub(crate) fn error_within(&self, time: RangeInclusive<Time>) -> Option<String> {
        let lines = self.lines.iter().filter(|line| line.source == Source::Run && time.contains(&line.at));
        clearest_error(lines.map(|line| line.text.as_str())).map(shortened)
    }

    fn last_lines(&self, source: Source, count: usize) -> Vec<String> {
        let own = self.lines.iter().filter(|line| line.source == source && !line.text.trim().is_empty());
        let mut last: Vec<_> = own.rev().map(|line| line.text.as_str()).take(100 * count).collect();
        last.dedup();
        last.into_iter().take(count).rev().map(shortened).collect()
    }

    /// Returns a sentence with the last lines of one script. A long stack trace may have displaced its error, which then comes first.
    pub(crate) fn quote(&self, source: Source) -> String {
        let mut lines = self.last_lines(source, QUOTED_LINES);
        if let Some(error) = self.last_error(source).filter(|error| !lines.contains(error)) {
            lines.splice(..0, [error, "...".to_owned()]);
        }

        match lines.as_slice() {
            [] => format!("`{}` has printed nothing.", source.name()),
            lines => format!("The last lines of `{}` are:\n| {}", source.name(), lines.join("\n| ")),
        }
    }

    /// Returns the lines after the boot that may matter to a story.
    pub(crate) fn news(&self, node: NodeId, boot: Span) -> Vec<LoggedLine> {
        let mut latest_of_form = BTreeMap::new();
        let mut news = Vec::new();
        for (number, line) in self.lines.iter().enumerate() {
            let is_note = line.source == Source::Fault;
            let Some(nanos) = line.at.as_nanos().checked_sub(boot.as_nanos()) else { continue };
            if !(is_note || matches!(line.source, Source::Run | Source::Client)) || line.text.trim().is_empty() {
                continue;
            }

            // The frames of a stack trace would fill a story.
            if line.text.starts_with("  ") || line.text.starts_with('\t') {
                continue;
            }

            let form = form_of(&line.text);
            let is_repeat =
                latest_of_form.insert(form, line.at).is_some_and(|at| line.at.since(at) < REPEAT_INTERVAL);
            if is_note || !is_repeat && news.len() < MOST_NEWS {
                let text = shortened(&line.text);
                news.push(LoggedLine { node, at: Time::from_nanos(nanos), number, text, form, is_note });
            }
        }
        news
    }

    /// Moves the lines of a setup before the boot.
    pub(crate) fn into_prelude(mut self) -> Self {
        self.lines.iter_mut().for_each(|line| line.at = Time::ZERO);
        self
    }

    /// Returns all lines. The boot has taken `boot`, so its lines have negative times.
    pub(crate) fn to_text(&self, boot: Span) -> String {
        let mut text = String::new();
        if self.dropped > 0 {
            _ = writeln!(
                text,
                "The first {} lines were dropped, because a log keeps {} MiB.",
                self.dropped,
                MOST_BYTES >> 20
            );
        }
        for line in &self.lines {
            let sign = if line.at.as_nanos() < boot.as_nanos() { "-" } else { "" };
            let micros = line.at.as_nanos().abs_diff(boot.as_nanos()) / 1_000;
            let time = format!("{sign}{}.{:06}", micros / 1_000_000, micros % 1_000_000);
            _ = writeln!(text, "{time:>11} {:<7} {}", line.source.name(), line.text);
        }
        text
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn colours_are_dropped_and_other_controls_are_shown() {
        assert_eq!(printable(b"\x1b[31m\x1b[1;4mPOST\x1b[m 500\x1b[2J\r"), "POST 500\\u{1b}[2J");
    }

    #[test]
    fn a_quotation_keeps_the_error_above_a_long_stack_trace() {
        let mut log = Log::default();
        log.add(Time::ZERO, Source::Run, "TypeError: no prototype".to_owned());
        (0..20).for_each(|frame| log.add(Time::ZERO, Source::Run, format!("    at frame {frame}")));
        assert!(log.quote(Source::Run).contains("| TypeError: no prototype\n| ...\n|     at frame 10\n"));
    }

    #[test]
    fn an_exception_is_quoted_rather_than_a_remark_on_it() {
        let error = |text: &'static str| clearest_error(text.lines());
        let log =
            "KeyError: 1\nOperationalError: closed\n  raise Error: x\n(Background on this error at: a page)\nbye";
        assert_eq!(error(log), Some("OperationalError: closed"));
        assert_eq!(error("an error\na panic\nbye"), Some("a panic"));
        assert_eq!(error("bye"), None);
    }
}
