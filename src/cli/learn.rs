//! `partita learn`: our workshop, or a course file, as text.

use std::collections::BTreeMap;
use std::fmt::Write as _;

use clap::Args;
use serde_json::{Map, Value};

use partita_kernel::Gather;
use partita_report::{columns, left_aligned, shell_word, wrap};

use super::output::{CommandError, CommandResult, Output};
use super::{courses, files};
use crate::course::CourseFile;
use crate::course::lessons::{Course, Lesson, LessonExperiment, Route, Task};
use crate::course::sandbox::Sandbox;
use partita_scenario::Registry;

/// Says where a teacher gets the course as screens.
const PLAYGROUND: &str = "The playground shows the lessons in a browser, with nothing to install. In a checkout, src/playground/build writes it as one file, playground.html.";

/// Says how a teacher turns a course file into screens.
const OWN_PLAYGROUND: &str = "To show the lessons in a browser, choose \"Open a course file\" in the playground, and then \"Save with this course\".";

/// Prints the lessons of our workshop, or of a course file.
///
/// Each lesson has questions to predict, the commands that answer them, and a question to discuss. Each route of our
/// workshop takes 90 minutes, and ends with a challenge.
#[derive(Args)]
pub(super) struct LearnArguments {
    /// The number of a lesson, or a course file.
    #[arg(value_name = "LESSON|COURSE")]
    first: Option<String>,
    /// The number of a lesson of that course file.
    lesson: Option<usize>,
    /// Prints the whole course in Markdown, as in docs/workshop.md
    #[arg(long, conflicts_with = "lesson")]
    markdown: bool,
    /// Explains the terms of the course
    #[arg(long, conflicts_with_all = ["lesson", "markdown"])]
    words: bool,
}

/// A course, and its file unless it is our workshop.
struct Taught<'a> {
    course: Course,
    file: Option<&'a str>,
}

impl Taught<'_> {
    fn command(&self, experiment: &LessonExperiment) -> Vec<String> {
        experiment.command(&|name| match self.file {
            Some(file) if self.course.scenarios.contains_key(name) => format!("{}#{name}", files::operand(file)),
            _ => name.to_owned(),
        })
    }

    /// Returns a question for the terminal, with its choices if the course is a file.
    fn question(&self, experiment: &LessonExperiment) -> String {
        let question = self.course.question(experiment);
        if self.file.is_none() {
            return question;
        }

        let choices: Vec<_> = experiment.choices.iter().map(|choice| choice.says.as_str()).collect();
        format!("{question} ({})", choices.join(" / "))
    }

    /// Returns the command that lists its lessons.
    fn learn_command(&self, program: &str) -> String {
        let words: Vec<_> = ["learn".to_owned()].into_iter().chain(self.file.map(files::operand)).collect();
        command(program, &words)
    }
}

pub(super) fn learn(registry: &Registry, arguments: &LearnArguments, output: &mut Output<'_>) -> CommandResult {
    let first = arguments.first.as_deref();
    let (file, number) = match first.and_then(|word| word.parse().ok()) {
        Some(number) if arguments.lesson.is_none() => (None, Some(number)),
        _ => (first, arguments.lesson),
    };
    let course = match file {
        Some(name) => CourseFile::read(&files::document(name)?, registry).map_err(courses::refused)?.course,
        None => Course::workshop(),
    };
    let taught = Taught { course, file };
    let course = &taught.course;
    let learn = taught.learn_command(&output.program);

    match number {
        None if arguments.markdown => output.say(&markdown(&taught)),
        None if arguments.words => output.say(&glossary(course, output.width)),
        None => {
            output.say(&contents(&taught, output.width));
            output.hint(&format!("\nbegin: {learn} {}", course.lessons[0].number));
        }
        Some(_) if arguments.markdown || arguments.words => {
            return Err(CommandError::usage(
                "error: --markdown and --words cannot be used with the number of a lesson",
            ));
        }
        Some(number) => {
            let mut rest = course.lessons.iter().skip_while(|lesson| lesson.number != number);
            let Some(lesson) = rest.next() else {
                return Err(CommandError::usage(format!("error: there is no lesson {number}; `{learn}` lists them")));
            };
            output.say(&screen(&taught, lesson, &output.program, output.width));
            if let Some(next) = rest.next() {
                output.hint(&format!("\nnext: {learn} {}", next.number));
            }
        }
    }
    Ok(0)
}

/// The minutes of a route's lessons, and those of the whole route.
fn minutes_of(route: &Route, course: &Course) -> (u32, u32) {
    let chosen = course.lessons.iter().filter(|lesson| route.lessons.contains(&lesson.number));
    let taught = chosen.map(|lesson| lesson.minutes).sum();
    (taught, taught + route.discussion + route.challenge.as_ref().map_or(0, |it| it.minutes))
}

fn route_sentence(route: &Route, course: &Course) -> String {
    let numbers: Vec<_> = route.lessons.iter().map(usize::to_string).collect();
    let (taught, total) = minutes_of(route, course);

    let mut parts = vec![format!("{taught} for its lessons ({})", numbers.join(", "))];
    parts.extend((route.discussion > 0).then(|| format!("{} for discussion", route.discussion)));
    parts.extend(route.challenge.iter().map(|it| format!("{} for {}", it.minutes, it.name)));
    format!("{} takes {total} minutes: {}.", route.title, parts.join(", "))
}

/// Escapes the characters of an author's text that Markdown would read as markup.
fn literal(text: &str) -> String {
    let mut escaped = String::new();
    for character in text.chars() {
        if "\\`*_[]<&|#~".contains(character) {
            escaped.push('\\');
        }
        escaped.push(character);
    }
    escaped
}

/// A line for each lesson, the routes through them, and where to get the playground.
fn contents(taught: &Taught<'_>, width: usize) -> String {
    let course = &taught.course;
    let widest = course.lessons.iter().map(|lesson| columns(&lesson.title)).max().unwrap_or_default();
    let row = |lesson: &Lesson| {
        let Lesson { number, title, minutes, .. } = lesson;
        format!("{number:>3}  {}  {minutes:>2} min  {}\n", left_aligned(title, widest), lesson.scenario())
    };
    let mut text: String = course.lessons.iter().map(row).collect();
    text.push('\n');
    course.routes.iter().for_each(|route| wrap(&mut text, &route_sentence(route, course), "", width));
    text.push('\n');
    wrap(&mut text, if taught.file.is_some() { OWN_PLAYGROUND } else { PLAYGROUND }, "", width);
    text
}

/// A command as it is typed to a shell.
fn command(program: &str, words: &[String]) -> String {
    let words = words.iter().map(String::as_str);
    [program].into_iter().chain(words).map(shell_word).collect::<Vec<_>>().join(" ")
}

/// A lesson as text for a terminal. That of a course file has its choices and its task, which ours leave out to fit one screen.
fn screen(taught: &Taught<'_>, lesson: &Lesson, program: &str, width: usize) -> String {
    let mut text = format!("{}  {}  ({} minutes)\n\n", lesson.number, lesson.title, lesson.minutes);
    wrap(&mut text, &taught.course.about(lesson), "  ", width);

    text.push_str("\nPredict, then run:\n");
    let experiments =
        lesson.experiments.iter().map(|experiment| (taught.question(experiment), taught.command(experiment)));
    let last = lesson.terminal.iter().map(|step| (step.says.clone(), step.command.clone()));
    for (says, words) in experiments.chain(last) {
        wrap(&mut text, &format!("- {says}"), "  ", width);
        let _ = writeln!(text, "  {}", command(program, &words));
    }

    text.push('\n');
    for sandbox in lesson.sandboxes.iter().filter(|_| taught.file.is_some()) {
        wrap(&mut text, &format!("Sandbox, in the playground: {}", sandbox.says), "", width);
    }
    if let Some(task) = lesson.task.as_ref().filter(|_| taught.file.is_some()) {
        wrap(&mut text, &format!("Task, in the playground: {}", task.says), "", width);
    }
    if let Some(discuss) = taught.course.discussion(lesson) {
        wrap(&mut text, &format!("Discuss: {discuss}"), "", width);
    }
    let names: Vec<_> = lesson.words.keys().map(String::as_str).collect();
    if !names.is_empty() {
        wrap(
            &mut text,
            &format!("Words: {} ({} --words)", names.join(", "), taught.learn_command(program)),
            "",
            width,
        );
    }
    text
}

/// The terms of all lessons with their definitions, in alphabetical order.
fn words(course: &Course) -> BTreeMap<&str, &str> {
    let all = course.lessons.iter().flat_map(|lesson| &lesson.words);
    all.map(|(word, meaning)| (word.as_str(), meaning.as_str().unwrap_or_default())).gather()
}

fn glossary(course: &Course, width: usize) -> String {
    let mut text = String::new();
    words(course).into_iter().for_each(|(word, meaning)| wrap(&mut text, &format!("{word}: {meaning}"), "", width));
    text
}

/// The whole course in Markdown.
fn markdown(taught: &Taught<'_>) -> String {
    let course = &taught.course;
    let ours = "# Workshop\n\n\
         This course teaches what consistency costs and how systems are built for failure. It is for students and programmers\n\
         who know what a server and a database are. In each lesson they predict what a fault will do, watch a simulation of it,\n\
         and then change the system themselves.\n\n\
         To teach it, give your class [the playground](playground.md#the-course), and choose a route below. These teacher's notes,\n\
         which `partita learn --markdown` prints, follow the routes in turn. Links and commands use the number in a lesson's heading,\n\
         whereas the screens of a route count from 1: \"`cap` 2\" is shown there as lesson 2.\n\n\
         The right prediction is in bold, and the command below it runs the experiment in a terminal. With `--report lesson.html`, it\n\
         also writes [a page](page.md#question-and-answer) for a projector. Ask the lesson's question first, because the output and the page give the answer.\n\n\
         On Linux you can follow lesson 4 with [a demonstration on real databases](playground.md#cap-on-real-databases), in which etcd and Redis go through\n\
         one partition.\n";
    let (mut text, page) = match taught.file {
        None => (ours.to_owned(), "playground.html"),
        Some(_) => (format!("# {}\n", literal(&course.title)), "course.html"),
    };

    if !course.routes.is_empty() {
        text.push_str("\n## Routes\n\n| route | opens with |\n|---|---|\n");
    }
    for route in &course.routes {
        let _ = writeln!(text, "| {} | `{page}#route={}` |", literal(&route_sentence(route, course)), route.name);
    }
    text.push_str("\n## Lessons\n");
    course.in_teaching_order().into_iter().for_each(|lesson| lesson_in_markdown(&mut text, taught, lesson));

    if !words(course).is_empty() {
        text.push_str("\n## Words\n\n| word | meaning |\n|---|---|\n");
    }
    for (word, meaning) in words(course) {
        let _ = writeln!(text, "| {} | {} |", literal(word), literal(meaning));
    }
    if taught.file.is_none() {
        text.push_str("\nThe words of Partita itself are in the [glossary](concepts.md#glossary).\n");
    }
    text
}

fn lesson_in_markdown(text: &mut String, taught: &Taught<'_>, lesson: &Lesson) {
    let Lesson { number, title, minutes, .. } = lesson;
    let place = taught.course.routes.iter().find_map(|route| {
        let place = route.lessons.iter().position(|other| other == number)?;
        Some(format!(" (`{}` {})", route.name, place + 1))
    });
    let _ = writeln!(
        text,
        "\n### {number}. {}\n\n{minutes} minutes{}. {}\n",
        literal(title),
        place.unwrap_or_default(),
        literal(&taught.course.about(lesson))
    );
    lesson.sandboxes.iter().for_each(|sandbox| sandbox_in_markdown(text, sandbox));

    let mut step = |says: &str, words: &[String]| {
        let _ = writeln!(text, "{says}\n\n```sh\n{}\n```\n", command("partita", words));
    };
    for experiment in &lesson.experiments {
        let choices = experiment.choices.iter();
        let choices: Vec<_> = choices
            .map(|it| if it.right { format!("**{}**", literal(&it.says)) } else { literal(&it.says) })
            .collect();
        step(
            &format!("{} ({})", literal(&taught.course.question(experiment)), choices.join(" / ")),
            &taught.command(experiment),
        );
    }
    if let Some(last) = &lesson.terminal {
        step(&literal(&last.says), &last.command);
    }
    if let Some(task) = &lesson.task {
        task_in_markdown(text, task);
    }
    if let Some(discuss) = taught.course.discussion(lesson) {
        let _ = writeln!(text, "**Discuss:** {}", literal(&discuss));
    }
    if !lesson.points.is_empty() {
        text.push('\n');
    }
    for point in &lesson.points {
        let _ = writeln!(text, "- {}", literal(point));
    }
}

fn sandbox_in_markdown(text: &mut String, Sandbox { says, solution, found, .. }: &Sandbox) {
    let actions: Vec<_> = solution.actions.iter().map(|action| action.words()).collect();
    let _ = writeln!(text, "**Sandbox:** {}\n", literal(says));
    let _ = writeln!(text, "- Solution, with \"{}\": {}.", literal(&solution.store), actions.join(", "));
    let _ = writeln!(text, "- {}\n", literal(found));
}

fn task_in_markdown(text: &mut String, Task { says, solution, wrong, impossible, found, .. }: &Task) {
    let settings = |labels: &Map<String, Value>| {
        let setting =
            |(control, label): (&String, &Value)| format!("{control} = {}", label.as_str().unwrap_or_default());
        labels.iter().map(setting).collect::<Vec<_>>().join("; ")
    };
    let best = if *impossible { "There is no solution. One attempt" } else { "Solution" };
    let _ = writeln!(text, "**Task:** {}\n\n- {best}: {}.", literal(says), literal(&settings(solution)));
    if let Some(wrong) = wrong {
        let _ = writeln!(text, "- An attempt that fails: {}.", literal(&settings(wrong)));
    }
    let _ = writeln!(text, "- {}\n", literal(found));
}

#[cfg(test)]
mod tests {
    use clap::Parser as _;

    use super::super::{Arguments, Command};
    use super::*;

    fn workshop() -> Taught<'static> {
        Taught { course: Course::workshop(), file: None }
    }

    #[test]
    fn each_route_takes_90_minutes() {
        let course = Course::workshop();
        assert_eq!(course.routes.iter().map(|route| minutes_of(route, &course).1).collect::<Vec<_>>(), [90; 3]);
    }

    #[test]
    fn the_notes_begin_with_the_first_route_in_its_order_and_with_its_points() {
        let (course, notes) = (Course::workshop(), markdown(&workshop()));
        let sections: Vec<_> = notes.split("\n### ").skip(1).collect();
        assert_eq!(sections.len(), course.lessons.len());

        for (section, number) in sections.iter().zip(&course.routes[0].lessons) {
            assert!(section.starts_with(&format!("{number}. ")), "{section}");
            assert!(section.split_once("**Discuss:**").is_some_and(|(_, rest)| rest.contains("\n- ")), "{section}");
        }
    }

    #[test]
    fn each_lesson_fits_a_screen() {
        for lesson in &workshop().course.lessons {
            let text = screen(&workshop(), lesson, "partita", 80);
            let lines: usize = text.lines().map(|line| line.len().div_ceil(80).max(1)).sum();
            // Two more lead to the next lesson.
            assert!(lines <= 22, "{lines} lines:\n{text}");
        }
    }

    #[test]
    #[cfg_attr(debug_assertions, ignore = "slow: use --ignored")]
    fn each_command_of_a_lesson_is_right() {
        let registry = Registry::standard();
        for lesson in &workshop().course.lessons {
            let last = lesson.terminal.iter().map(|step| step.command.clone());
            for command in lesson.experiments.iter().map(|experiment| workshop().command(experiment)).chain(last) {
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
