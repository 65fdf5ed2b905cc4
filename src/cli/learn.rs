//! `partita learn`: a course through the bundled scenarios.

use std::collections::BTreeMap;
use std::fmt::Write as _;

use clap::Args;

use crate::kernel::Gather;
use crate::report::{shell_word, wrap};

use super::output::{CommandError, Output};
use crate::course::lessons::{Half, Lesson, halves};

/// Lists the lessons of a 90-minute course, or prints one of them.
///
/// Each lesson has questions to predict, the commands that answer them, and a question to discuss. The two halves of the
/// course, on CAP and on resilience, take 45 minutes each and can be taught alone.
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
    let course = halves();
    match arguments.lesson {
        _ if arguments.markdown => output.say(&markdown(&course)),
        _ if arguments.words => output.say(&glossary(&course, output.width)),
        None => {
            output.say(&contents(&course));
            output.hint(&format!("\nbegin: {program} learn 1"));
        }
        Some(number) => {
            let mut rest = lessons(&course).skip_while(|lesson| lesson.number != number);
            let Some(lesson) = rest.next() else {
                let count = lessons(&course).count();
                return Err(CommandError::usage(format!(
                    "error: there is no lesson {number}; choose from 1 to {count}"
                )));
            };
            output.say(&screen(lesson, &program, output.width));
            if let Some(next) = rest.next() {
                output.hint(&format!("\nnext: {program} learn {}", next.number));
            }
        }
    }
    Ok(0)
}

/// All lessons, in teaching order.
fn lessons(course: &[Half]) -> impl Iterator<Item = &Lesson> {
    course.iter().flat_map(|half| &half.lessons)
}

/// A heading for each half, and a line for each lesson.
fn contents(course: &[Half]) -> String {
    let widest = lessons(course).map(|lesson| lesson.title.len()).max().unwrap_or_default();
    let row = |lesson: &Lesson| {
        let Lesson { number, title, minutes, .. } = lesson;
        format!("{number:>3}  {title:<widest$}  {minutes:>2} min  {}\n", lesson.scenario())
    };
    let part = |half: &Half| {
        format!("{} ({} minutes)\n{}", half.title, half.minutes(), half.lessons.iter().map(row).collect::<String>())
    };
    course.iter().map(part).collect::<Vec<_>>().join("\n")
}

/// A command as it is typed to a shell.
fn command(program: &str, words: &[String]) -> String {
    let words = words.iter().map(String::as_str);
    [program].into_iter().chain(words).map(shell_word).collect::<Vec<_>>().join(" ")
}

/// A lesson as text for a terminal, on one screen.
fn screen(lesson: &Lesson, program: &str, width: usize) -> String {
    let mut text = format!("{}  {}  ({} minutes)\n\n", lesson.number, lesson.title, lesson.minutes);
    wrap(&mut text, &lesson.about(), "  ", width);
    text.push_str("\nPredict, then run:\n");
    let experiments = lesson.experiments.iter().map(|experiment| (experiment.question(), experiment.command()));
    let last = lesson.terminal.iter().map(|step| (step.says.clone(), step.command.clone()));
    for (says, words) in experiments.chain(last) {
        wrap(&mut text, &format!("- {says}"), "  ", width);
        let _ = writeln!(text, "  {}", command(program, &words));
    }
    text.push('\n');
    wrap(&mut text, &format!("Discuss: {}", lesson.discuss), "", width);
    let names: Vec<_> = lesson.words.keys().map(String::as_str).collect();
    wrap(&mut text, &format!("Words: {} ({program} learn --words)", names.join(", ")), "", width);
    text
}

/// The terms of all lessons with their definitions, in alphabetical order.
fn words(course: &[Half]) -> BTreeMap<&str, &str> {
    let all = lessons(course).flat_map(|lesson| &lesson.words);
    all.map(|(word, meaning)| (word.as_str(), meaning.as_str().unwrap_or_default())).gather()
}

fn glossary(course: &[Half], width: usize) -> String {
    let mut text = String::new();
    words(course).into_iter().for_each(|(word, meaning)| wrap(&mut text, &format!("{word}: {meaning}"), "", width));
    text
}

/// The whole course in Markdown.
fn markdown(course: &[Half]) -> String {
    let minutes: u32 = course.iter().map(Half::minutes).sum();
    let mut text = format!(
        "# Workshop\n\n\
         A course of {minutes} minutes on what consistency costs and how systems are built for failure, as `partita learn --markdown`\n\
         prints it. Each half can be taught alone. These are the teacher's notes: the right prediction is in bold.\n\n\
         [The playground](playground.md#the-course) shows the lessons as screens, with nothing to install; `playground.html#lesson=7`\n\
         opens lesson 7. `partita learn 7` prints it in a terminal, where `--report lesson.html` makes `run` and `compare` write\n\
         [a page](page.md) for a projector.\n"
    );
    for half in course {
        let _ = writeln!(text, "\n## {}\n", half.title);
        let _ = writeln!(text, "{} minutes. This half alone: `playground.html#half={}`.", half.minutes(), half.name);
        half.lessons.iter().for_each(|lesson| lesson_in_markdown(&mut text, lesson));
    }
    text.push_str("\n## Words\n\n| word | meaning |\n|---|---|\n");
    for (word, meaning) in words(course) {
        let _ = writeln!(text, "| {word} | {meaning} |");
    }
    text.push_str("\nThe words of Partita itself are in the [glossary](glossary.md).\n");
    text
}

fn lesson_in_markdown(text: &mut String, lesson: &Lesson) {
    let Lesson { number, title, minutes, discuss, .. } = lesson;
    let _ = writeln!(text, "\n### {number}. {title}\n\n{minutes} minutes. {}\n", lesson.about());
    let mut step = |says: &str, words: &[String]| {
        let _ = writeln!(text, "{says}\n\n```sh\n{}\n```\n", command("partita", words));
    };
    for experiment in &lesson.experiments {
        let choices = experiment.choices.iter();
        let choices: Vec<_> =
            choices.map(|it| if it.right { format!("**{}**", it.says) } else { it.says.clone() }).collect();
        step(&format!("{} ({})", experiment.question(), choices.join(" / ")), &experiment.command());
    }
    if let Some(last) = &lesson.terminal {
        step(&last.says, &last.command);
    }
    let _ = writeln!(text, "**Discuss:** {discuss}");
}

#[cfg(test)]
mod tests {
    use clap::Parser as _;

    use super::super::{Arguments, Command};
    use super::*;
    use crate::scenario::Registry;

    #[test]
    fn the_committed_course_is_what_is_printed() {
        let stale = "stale: partita learn --markdown > docs/workshop.md";
        assert!(include_str!("../../docs/workshop.md") == markdown(&halves()), "{stale}");
    }

    #[test]
    fn each_half_takes_45_minutes_and_each_number_names_one_lesson() {
        let course = halves();
        assert_eq!(course.each_ref().map(Half::minutes), [45, 45]);
        let mut numbers: Vec<_> = lessons(&course).map(|lesson| lesson.number).collect();
        numbers.sort_unstable();
        assert_eq!(numbers, (1..=numbers.len()).collect::<Vec<_>>());
    }

    #[test]
    fn each_lesson_fits_a_screen() {
        for lesson in lessons(&halves()) {
            let text = screen(lesson, "partita", 80);
            let lines: usize = text.lines().map(|line| line.len().div_ceil(80).max(1)).sum();
            // Two more lead to the next lesson.
            assert!(lines <= 22, "{lines} lines:\n{text}");
        }
    }

    #[test]
    fn each_command_of_a_lesson_is_right() {
        let registry = Registry::standard();
        for lesson in lessons(&halves()) {
            let last = lesson.terminal.iter().map(|step| step.command.clone());
            for command in lesson.experiments.iter().map(|experiment| experiment.command()).chain(last) {
                let words = ["partita"].into_iter().chain(command.iter().map(String::as_str));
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
