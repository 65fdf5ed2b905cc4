//! The reader of a report: the width of the terminal, its colours, and the commands that were typed.

use std::path::Path;

use textwrap::{Options, WordSeparator, WordSplitter, WrapAlgorithm};

use partita_check::Verdict;
use partita_scenario::{Run, Scenario};

use super::visible::Paint;

/// The start of a line that a process has printed, within an explanation.
pub(super) const QUOTED_LINE: &str = "\n| ";

/// The terminal and the command line of the user who reads a report.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct Audience<'a> {
    /// The name of the program in suggested commands.
    pub program: &'a str,
    /// The scenario's name as typed on the command line.
    pub scenario: &'a str,
    /// The width of the terminal, in columns.
    pub width: usize,
    /// Whether the terminal shows colours.
    pub colour: bool,
    /// The other arguments of the command line, which suggested commands repeat.
    pub options: &'a [&'a str],
}

/// A verdict as a headline.
pub(super) fn verdict(verdict: Verdict, paint: Paint) -> String {
    let word = verdict.name().to_uppercase();
    match verdict {
        Verdict::Holds => paint.green(&word),
        Verdict::Refuted(class) => format!("{} ({class})", paint.red(&word)),
        _ => paint.yellow(&word),
    }
}

/// The headline of a single run. A scenario without a hypothesis does not hold; it is measured.
pub(super) fn verdict_of_run(scenario: &Scenario, run: &Run, paint: Paint) -> String {
    if scenario.only_measures() && run.verdict == Verdict::Holds {
        return "MEASURED".to_owned();
    }
    verdict(run.verdict, paint)
}

/// Returns a shell command for the run's scenario and options, with `--seed` if one is given.
pub(super) fn typed(audience: &Audience<'_>, command: &str, seed: Option<u64>) -> String {
    let Audience { program, scenario, options, .. } = audience;
    let seed = seed.map(|seed| ["--seed".to_owned(), seed.to_string()]).into_iter().flatten();
    let words = [program, command, scenario].into_iter().map(shell_word).chain(seed);
    words.chain(options.iter().copied().map(shell_word)).collect::<Vec<_>>().join(" ")
}

/// Returns the value of `--programs` among the options. A command for another file needs it too.
pub(super) fn programs_folder<'a>(audience: &Audience<'a>) -> Option<&'a str> {
    audience.options.windows(2).find(|pair| pair[0] == "--programs").map(|pair| pair[1])
}

/// Whether a run had real processes.
pub(super) fn has_processes(run: &Run) -> bool {
    !run.processes.logs.is_empty()
}

/// The command that looks for the causes and remedies of a refuted run.
pub(super) fn why_line(audience: &Audience<'_>, seed: Option<u64>) -> String {
    format!("why:      {}\n", typed(audience, "why", seed))
}

/// The command that shrinks the run. `label` ends the name of its output file.
pub(super) fn shrink_line(audience: &Audience<'_>, seed: Option<u64>, label: &str) -> String {
    format!("shrink:   {} --out {}\n", typed(audience, "shrink", seed), output_file("small", label, "json"))
}

/// The command that writes the page of the run. `label` ends the name of its output file.
pub(super) fn look_line(audience: &Audience<'_>, seed: Option<u64>, label: &str) -> String {
    format!("look:     {} --report {}\n", typed(audience, "run", seed), output_file("run", label, "html"))
}

/// Returns the output file of a suggested command, quoted for a shell: the first of `small.json`, `small-2.json` and so on that does
/// not exist in the current folder.
pub(super) fn output_file(stem: &str, label: &str, extension: &str) -> String {
    let (mut name, mut number) = (format!("{stem}{label}.{extension}"), 1);
    while Path::new(&name).exists() {
        number += 1;
        name = format!("{stem}{label}-{number}.{extension}");
    }
    shell_word(&name)
}

/// Quotes a word of a suggested command for the shells of this platform, unless it needs no quotes.
pub fn shell_word(word: &str) -> String {
    let is_plain = |c: char| c.is_ascii_alphanumeric() || "-_./=:,@%+".contains(c);
    if !word.is_empty() && word.chars().all(is_plain) {
        return word.to_owned();
    }
    if cfg!(windows) { quoted_for_windows(word) } else { format!("'{}'", word.replace('\'', "'\\''")) }
}

/// Puts a usual path in double quotes, which cmd.exe, PowerShell and Git Bash read alike. Other words, such as JSON, have no common
/// form, and get the single quotes of PowerShell.
fn quoted_for_windows(word: &str) -> String {
    let is_literal = |c: char| c.is_alphanumeric() || "\\ -_./:~()".contains(c);
    if !word.is_empty() && word.chars().all(is_literal) && !word.ends_with('\\') {
        return format!("\"{word}\"");
    }
    // PowerShell also ends a string at a typographic quote.
    let doubled = |c: char| std::iter::repeat_n(c, if "'‘’‚‛".contains(c) { 2 } else { 1 });
    format!("'{}'", word.chars().flat_map(doubled).collect::<String>())
}

/// Writes prose in lines of at most `width` columns, each after `indent`. The quoted lines of a process stay as they are.
pub fn wrap(text: &mut String, prose: &str, indent: &str, width: usize) {
    let mut rest = prose;
    while let Some((paragraph, quoted)) = rest.split_once(QUOTED_LINE) {
        let line = quoted.lines().next().unwrap_or_default();
        wrap_paragraph(text, paragraph, indent, width);
        *text += &format!("{indent}| {}\n", line.trim_end());
        rest = &quoted[line.len()..];
    }
    wrap_paragraph(text, rest, indent, width);
}

fn wrap_paragraph(text: &mut String, prose: &str, indent: &str, width: usize) {
    let words: Vec<_> = prose.split_whitespace().collect();
    if words.is_empty() {
        return;
    }

    // Paths and options such as `--dry-run` stay whole, so that they can be copied.
    let options = Options::new(width)
        .initial_indent(indent)
        .subsequent_indent(indent)
        .wrap_algorithm(WrapAlgorithm::FirstFit)
        .word_separator(WordSeparator::AsciiSpace)
        .word_splitter(WordSplitter::NoHyphenation)
        .break_words(false);
    text.push_str(&textwrap::fill(&words.join(" "), options));
    text.push('\n');
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn words_survive_the_shells_of_windows() {
        let check = |word: &str, expected: &str| assert_eq!(quoted_for_windows(word), expected);
        check(r"C:\Users\Zoë\my file.json", r#""C:\Users\Zoë\my file.json""#);
        // A last backslash would escape a double quote.
        check(r"results\", r"'results\'");
        check("/title=\"it's ’\"", "'/title=\"it''s ’’\"'");
        check("$HOME", "'$HOME'");
    }

    #[test]
    #[cfg(unix)]
    fn words_survive_a_shell() {
        let check = |word: &str, expected: &str| assert_eq!(shell_word(word), expected);
        check("first/one-node", "first/one-node");
        check("/seed=7", "/seed=7");
        check("", "''");
        check("my file.json", "'my file.json'");
        check("/title=\"it's\"", "'/title=\"it'\\''s\"'");
        check("$HOME", "'$HOME'");
    }

    #[test]
    fn prose_is_broken_into_lines() {
        let mut text = String::new();
        wrap(&mut text, "a bc  def\nghij k", "  ", 8);
        assert_eq!(text, "  a bc\n  def\n  ghij k\n");
    }

    #[test]
    fn quoted_lines_stay_whole() {
        let mut text = String::new();
        wrap(&mut text, "it printed:\n| a  long line\n|   b\nand so", " ", 8);
        assert_eq!(text, " it\n printed:\n | a  long line\n |   b\n and so\n");
    }
}
