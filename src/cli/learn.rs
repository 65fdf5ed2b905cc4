//! `partita learn`: a course through the bundled scenarios.

use std::collections::BTreeMap;
use std::fmt::Write as _;

use clap::Args;

use crate::kernel::Gather;
use crate::report::{shell_word, wrap};

use super::output::{CommandError, Output};
use crate::course::bundled;
use crate::course::lessons::{LESSONS, Lesson, Try};

/// Lists the lessons of a 90-minute course, or prints one of them.
///
/// Each lesson has a scenario to predict and run, changes to try, and a question to discuss.
#[derive(Args)]
pub(super) struct LearnArguments {
    /// The number of a lesson.
    lesson: Option<usize>,
    /// Prints the whole course in Markdown, as in docs/workshop.md
    #[arg(long, conflicts_with = "lesson")]
    markdown: bool,
    /// Explains the terms of the course
    #[arg(long, conflicts_with_all = ["lesson", "markdown"])]
    words: bool,
}

pub(super) fn learn(arguments: &LearnArguments, output: &mut Output<'_>) -> Result<u8, CommandError> {
    let program = output.program.clone();
    match arguments.lesson {
        _ if arguments.markdown => output.say(&markdown())?,
        _ if arguments.words => output.say(&explained(output.width))?,
        None => {
            output.say(&contents())?;
            output.hint(&format!("\nbegin: {program} learn 1"));
        }
        Some(number) => {
            let Some(lesson) = number.checked_sub(1).and_then(|index| LESSONS.get(index)) else {
                let says = format!("error: there is no lesson {number}; choose from 1 to {}", LESSONS.len());
                return Err(CommandError::usage(says));
            };
            output.say(&told(number, lesson, &program, output.width))?;
            if number < LESSONS.len() {
                output.hint(&format!("\nnext: {program} learn {}", number + 1));
            }
        }
    }
    Ok(0)
}

/// A line for each lesson.
fn contents() -> String {
    let widest = LESSONS.iter().map(|lesson| lesson.title.len()).max().unwrap_or_default();
    let row = |(number, lesson): (usize, &Lesson)| {
        format!("{:>3}  {:<widest$}  {:>2} min  {}\n", number + 1, lesson.title, lesson.minutes, lesson.scenario)
    };
    LESSONS.iter().enumerate().map(row).collect()
}

/// The question of a lesson's scenario.
fn question(lesson: &Lesson) -> String {
    let document = bundled::find(lesson.scenario).map(|bundled| bundled.text).unwrap_or_default();
    let document: serde_json::Value = serde_json::from_str(document).unwrap_or_default();
    document["question"].as_str().unwrap_or_default().to_owned()
}

/// A command as it is typed to a shell.
fn command(program: &str, words: &[&str]) -> String {
    [program].iter().chain(words).map(|word| shell_word(word)).collect::<Vec<_>>().join(" ")
}

/// A lesson as text for a terminal, on one screen. The run itself asks the question.
fn told(number: usize, lesson: &Lesson, program: &str, width: usize) -> String {
    let mut text = format!("{number}  {}  ({} minutes)\n\n", lesson.title, lesson.minutes);
    wrap(&mut text, lesson.about, "  ", width);
    let _ = writeln!(text, "\nPredict, and run:\n  {}\n\nThen:", command(program, &["run", lesson.scenario]));
    for Try { says, command: words } in lesson.tries {
        wrap(&mut text, &format!("- {says}"), "  ", width);
        let _ = writeln!(text, "  {}", command(program, words));
    }
    text.push('\n');
    wrap(&mut text, &format!("Discuss: {}", lesson.discuss), "", width);
    let names: Vec<_> = lesson.words.iter().map(|(word, _)| *word).collect();
    wrap(&mut text, &format!("Words: {} ({program} learn --words)", names.join(", ")), "", width);
    text
}

/// The words of all lessons with their meanings, in alphabetical order.
fn words() -> BTreeMap<&'static str, &'static str> {
    LESSONS.iter().flat_map(|lesson| lesson.words).copied().gather()
}

fn explained(width: usize) -> String {
    let mut text = String::new();
    words().into_iter().for_each(|(word, meaning)| wrap(&mut text, &format!("{word}: {meaning}"), "", width));
    text
}

/// The whole course in Markdown.
fn markdown() -> String {
    let minutes: u32 = LESSONS.iter().map(|lesson| lesson.minutes).sum();
    let mut text = format!(
        "# Workshop\n\n\
         A course of {minutes} minutes on what consistency costs and how systems are built for failure, as `partita learn --markdown`\n\
         prints it. `partita learn 1` shows a lesson in the terminal.\n\n\
         In each lesson the group answers a question before the run does. On a terminal, `partita run` waits for enter between the two;\n\
         with `--report lesson.html` it writes [a page](page.md) that does the same for a projector.\n\n\
         Participants who install nothing use [the playground](playground.md): one HTML file with every lesson, its runs and its changes.\n\
         `playground.html#play=first/majority-register` is the first lesson.\n"
    );
    for (number, lesson) in (1..).zip(LESSONS) {
        let Lesson { title, minutes, about, scenario, tries, discuss, .. } = lesson;
        let _ = writeln!(text, "\n## {number}. {title}\n\n{minutes} minutes. {about}\n");
        let _ = writeln!(text, "**Predict:** {}\n", question(lesson));
        let _ = writeln!(text, "```sh\n{}\n```\n", command("partita", &["run", scenario]));
        for Try { says, command: words } in *tries {
            let _ = writeln!(text, "{says}\n\n```sh\n{}\n```\n", command("partita", words));
        }
        let _ = writeln!(text, "**Discuss:** {discuss}");
    }
    text.push_str("\n## Words\n\n| word | meaning |\n|---|---|\n");
    for (word, meaning) in words() {
        let _ = writeln!(text, "| {word} | {meaning} |");
    }
    text.push_str("\nThe words of Partita itself are in the [glossary](glossary.md).\n");
    text
}

#[cfg(test)]
mod tests {
    use clap::Parser as _;

    use super::super::files::scenario;
    use super::super::{Arguments, Command};
    use super::*;
    use crate::scenario::Registry;

    #[test]
    fn the_committed_course_is_what_is_printed() {
        let stale = "stale: partita learn --markdown > docs/workshop.md";
        assert!(include_str!("../../docs/workshop.md") == markdown(), "{stale}");
    }

    #[test]
    fn each_lesson_fits_a_screen() {
        for (number, lesson) in (1..).zip(LESSONS) {
            let text = told(number, lesson, "partita", 80);
            let lines: usize = text.lines().map(|line| line.len().div_ceil(80).max(1)).sum();
            // Two more lead to the next lesson.
            assert!(lines <= 22, "{lines} lines:\n{text}");
        }
    }

    #[test]
    fn each_command_of_a_lesson_is_right() {
        let registry = Registry::standard();
        for lesson in LESSONS {
            assert!(!question(lesson).is_empty(), "{}: no such scenario", lesson.scenario);
            let scenario = scenario(&registry, lesson.scenario, &[]).map(|scenario| scenario.controls.len());
            assert!(matches!(scenario, Ok(2..=4)), "{}: {scenario:?} controls", lesson.scenario);
            for Try { command, .. } in lesson.tries {
                let words = ["partita"].iter().chain(*command);
                let parsed = Arguments::try_parse_from(words).unwrap_or_else(|error| panic!("{command:?}: {error}"));
                let read = match parsed.command {
                    Command::Compare(arguments) => arguments.compared().scenarios(&registry).map(drop),
                    Command::Run(arguments) => arguments.chosen.read(&registry).map(drop),
                    _ => Ok(()),
                };
                assert!(read.is_ok(), "{command:?}: {read:?}");
            }
        }
    }
}
