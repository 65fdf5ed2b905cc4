//! `partita learn`: a course through the bundled scenarios.

use std::collections::BTreeMap;
use std::fmt::Write as _;

use clap::Args;
use serde_json::{Map, Value};

use crate::kernel::{Arrange, Gather};
use crate::report::{shell_word, wrap};

use super::output::{CommandError, Output};
use crate::course::lessons::{Half, Lesson, Route, Task, halves, route};

/// Says where a teacher gets the course as screens.
const PLAYGROUND: &str = "The playground shows the lessons in a browser, with nothing to install. It is the file playground.html \
                          in the archive of each release; in a checkout, src/playground/build writes it.";

/// Lists the lessons of the course, or prints one; playground.html shows them in a browser.
///
/// Each lesson has questions to predict, the commands that answer them, and a question to discuss. The recommended route
/// takes 90 minutes, with six lessons and a challenge. The archive of each release contains playground.html.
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
            output.say(&contents(&course, output.width));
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

/// All lessons, in the order of their numbers.
fn lessons(course: &[Half]) -> impl Iterator<Item = &Lesson> {
    let mut all: Vec<_> = course.iter().flat_map(|half| &half.lessons).collect();
    all.arrange_by_key(|lesson| lesson.number);
    all.into_iter()
}

/// The minutes of a route's lessons, and those of the whole route.
fn minutes_of(route: &Route, course: &[Half]) -> (u32, u32) {
    let chosen = lessons(course).filter(|lesson| route.lessons.contains(&lesson.number));
    let taught = chosen.map(|lesson| lesson.minutes).sum();
    (taught, taught + route.discussion + route.challenge.minutes)
}

/// A sentence for the recommended route and for each half, each with its name in the playground's address.
fn routes(course: &[Half]) -> Vec<(String, String)> {
    let listed = |numbers: &[usize]| numbers.iter().map(usize::to_string).collect::<Vec<_>>().join(", ");
    let route = route();
    let (taught, total) = minutes_of(&route, course);
    let recommended = format!(
        "{} takes {total} minutes: {taught} for its lessons ({}), {} for discussion and {} for {}. The other lessons are optional.",
        route.title,
        listed(&route.lessons),
        route.discussion,
        route.challenge.minutes,
        route.challenge.name,
    );
    let half = |half: &Half| {
        let numbers: Vec<_> = half.lessons.iter().map(|lesson| lesson.number).collect();
        (half.name.clone(), format!("{} takes {} minutes: lessons {}.", half.title, half.minutes(), listed(&numbers)))
    };
    [(route.name, recommended)].into_iter().chain(course.iter().map(half)).collect()
}

/// A line for each lesson, the routes through them, and where to get the playground.
fn contents(course: &[Half], width: usize) -> String {
    let widest = lessons(course).map(|lesson| lesson.title.len()).max().unwrap_or_default();
    let row = |lesson: &Lesson| {
        let Lesson { number, title, minutes, .. } = lesson;
        format!("{number:>3}  {title:<widest$}  {minutes:>2} min  {}\n", lesson.scenario())
    };
    let mut text: String = lessons(course).map(row).collect();
    text.push('\n');
    routes(course).iter().for_each(|(_, says)| wrap(&mut text, says, "", width));
    text.push('\n');
    wrap(&mut text, PLAYGROUND, "", width);
    text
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
    let mut text = "# Workshop\n\n\
         A course on what consistency costs and how systems are built for failure, as `partita learn --markdown` prints it.\n\
         These are the teacher's notes: the right prediction is in bold, and each task has its solution.\n\n\
         [The playground](playground.md#the-course) shows the lessons as screens, with nothing to install; `playground.html#lesson=7`\n\
         opens lesson 7. It judges each task on twenty seeds. `partita learn 7` prints the lesson in a terminal, where\n\
         `--report lesson.html` makes `run` and `compare` write [a page](page.md) for a projector.\n\n\
         ## Routes\n\n| route | opens with |\n|---|---|\n"
        .to_owned();
    for (name, says) in routes(course) {
        let _ = writeln!(text, "| {says} | `playground.html#route={name}` |");
    }
    text.push_str("\n## Lessons\n");
    lessons(course).for_each(|lesson| lesson_in_markdown(&mut text, lesson));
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
    task_in_markdown(text, &lesson.task);
    let _ = writeln!(text, "**Discuss:** {discuss}");
}

fn task_in_markdown(text: &mut String, Task { says, solution, wrong, impossible, found }: &Task) {
    let settings = |labels: &Map<String, Value>| {
        let setting =
            |(control, label): (&String, &Value)| format!("{control} = {}", label.as_str().unwrap_or_default());
        labels.iter().map(setting).collect::<Vec<_>>().join("; ")
    };
    let best = if *impossible { "There is no solution. The closest attempt" } else { "Solution" };
    let (solution, wrong) = (settings(solution), settings(wrong));
    let _ =
        writeln!(text, "**Task:** {says}\n\n- {best}: {solution}.\n- An attempt that fails: {wrong}.\n- {found}\n");
}

#[cfg(test)]
mod tests {
    use clap::Parser as _;

    use super::super::{Arguments, Command};
    use super::*;
    use crate::scenario::Registry;

    #[test]
    fn each_half_takes_45_minutes_and_each_number_names_one_lesson() {
        let course = halves();
        assert_eq!(course.each_ref().map(Half::minutes), [45, 45]);
        let numbers: Vec<_> = lessons(&course).map(|lesson| lesson.number).collect();
        assert_eq!(numbers, (1..=numbers.len()).collect::<Vec<_>>());
        assert!(course.iter().all(|half| half.lessons.is_sorted_by_key(|lesson| lesson.number)));
    }

    #[test]
    fn the_recommended_route_takes_90_minutes() {
        assert_eq!(minutes_of(&route(), &halves()).1, 90);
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
