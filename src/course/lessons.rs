//! The course: two halves, whose lessons are in `cap.json` and `resilience.json`, and the recommended route in `route.json`.
//!
//! The playground shows the same files as screens, and `src/playground/web/course/syllabus.js` describes all their fields.
//! This module reads those that a terminal needs.

use serde::Deserialize;
use serde_json::{Map, Value};

use super::bundled::find;
use crate::scenario::Document;

/// A part of the course that can be taught alone.
#[derive(Deserialize)]
pub(crate) struct Half {
    /// Its name on the command line and in the playground's address.
    pub(crate) name: String,
    pub(crate) title: String,
    /// In the order of their numbers.
    pub(crate) lessons: Vec<Lesson>,
}

/// A selection of lessons that leaves time for discussion and a challenge.
#[derive(Deserialize)]
pub(crate) struct Route {
    /// Its name in the playground's address.
    pub(crate) name: String,
    pub(crate) title: String,
    pub(crate) lessons: Vec<usize>,
    /// The minutes for discussion, in addition to those of the lessons.
    pub(crate) discussion: u32,
    pub(crate) challenge: RouteChallenge,
}

#[derive(Deserialize)]
pub(crate) struct RouteChallenge {
    pub(crate) name: String,
    pub(crate) minutes: u32,
}

/// A few experiments on one topic.
#[derive(Deserialize)]
pub(crate) struct Lesson {
    /// Commands and links name a lesson by this number, so it never changes.
    pub(crate) number: usize,
    pub(crate) title: String,
    pub(crate) minutes: u32,
    about: String,
    pub(crate) experiments: Vec<LessonExperiment>,
    pub(crate) task: Task,
    pub(crate) terminal: Option<TerminalStep>,
    pub(crate) discuss: String,
    /// The terms that the lesson introduces, with their definitions.
    pub(crate) words: Map<String, Value>,
}

/// A question, and the run or the comparison that answers it.
#[derive(Deserialize)]
pub(crate) struct LessonExperiment {
    ask: String,
    pub(crate) choices: Vec<Prediction>,
    run: LessonRun,
    /// The second side of a comparison. It inherits the scenario and the changes of `run`.
    versus: Option<LessonRun>,
    /// The number of seeds, if the experiment is a sweep.
    seeds: Option<u64>,
}

/// An answer that a learner can choose.
#[derive(Deserialize)]
pub(crate) struct Prediction {
    pub(crate) says: String,
    #[serde(default)]
    pub(crate) right: bool,
}

#[derive(Deserialize)]
struct LessonRun {
    #[serde(default)]
    scenario: String,
    /// Values by JSON Pointer.
    #[serde(default)]
    set: Map<String, Value>,
}

/// A problem that the learner solves with the controls of the playground.
#[derive(Deserialize)]
pub(crate) struct Task {
    pub(crate) says: String,
    /// The label of a setting by the name of its control.
    pub(crate) solution: Map<String, Value>,
    /// A tempting attempt that fails, in the same form.
    pub(crate) wrong: Map<String, Value>,
    /// Whether no setting meets all goals. `solution` is then the closest attempt.
    #[serde(default)]
    pub(crate) impossible: bool,
    /// The closing sentence.
    pub(crate) found: String,
}

/// A last step that only the command line offers.
#[derive(Deserialize)]
pub(crate) struct TerminalStep {
    pub(crate) says: String,
    /// Without the program's name.
    pub(crate) command: Vec<String>,
}

pub(crate) fn route() -> Route {
    serde_json::from_str(include_str!("route.json")).expect("the bundled route is valid")
}

pub(crate) fn halves() -> [Half; 2] {
    [include_str!("cap.json"), include_str!("resilience.json")]
        .map(|text| serde_json::from_str(text).expect("the bundled course is valid"))
}

impl Half {
    pub(crate) fn minutes(&self) -> u32 {
        self.lessons.iter().map(|lesson| lesson.minutes).sum()
    }
}

impl Lesson {
    /// The scenario that opens the lesson.
    pub(crate) fn scenario(&self) -> &str {
        &self.experiments[0].run.scenario
    }

    /// The sentence that introduces that scenario.
    pub(crate) fn about(&self) -> String {
        with_settings(&self.about, &[&self.experiments[0].run])
    }
}

impl LessonExperiment {
    /// The question, with the settings of the last side.
    pub(crate) fn question(&self) -> String {
        with_settings(&self.ask, &[&self.run].into_iter().chain(&self.versus).collect::<Vec<_>>())
    }

    /// The command that runs the experiment, without the program's name.
    pub(crate) fn command(&self) -> Vec<String> {
        let verb = match (&self.versus, self.seeds) {
            (Some(_), _) => "compare",
            (None, Some(_)) => "sweep",
            (None, None) => "run",
        };
        let mut words = vec![verb.to_owned(), self.run.scenario.clone()];
        words.extend(self.versus.iter().map(|other| other.scenario.clone()).filter(|name| !name.is_empty()));
        words.extend(self.run.options("--set"));
        words.extend(self.versus.iter().flat_map(|other| other.options("--set-b")));
        words.extend(self.seeds.into_iter().flat_map(|count| ["--seeds".to_owned(), format!("0..{count}")]));
        words
    }
}

impl LessonRun {
    fn options(&self, flag: &str) -> impl Iterator<Item = String> {
        self.set.iter().flat_map(move |(pointer, value)| [flag.to_owned(), format!("{pointer}={value}")])
    }
}

/// Replaces each `{/json/pointer}` in a text with that setting of the scenario that `layers` describe together.
fn with_settings(text: &str, layers: &[&LessonRun]) -> String {
    let bundled = layers.iter().rev().find_map(|run| find(&run.scenario)).expect("a lesson uses a bundled scenario");
    let mut document = Document::parse(bundled.name, bundled.text.as_bytes()).expect("a bundled scenario is JSON");
    for (pointer, value) in layers.iter().flat_map(|run| &run.set) {
        document = document.set(pointer, &value.to_string()).expect("a lesson changes a setting that exists");
    }
    let fill = |part: &str| match part.split_once('}') {
        Some((pointer, rest)) => {
            let setting = document.tree().pointer(pointer).expect("a lesson names a setting that exists");
            setting_in_prose(&setting.to_value()) + rest
        }
        None => part.to_owned(),
    };
    text.split('{').map(fill).collect()
}

/// A list reads as its length, and a duration gets a space before its unit.
fn setting_in_prose(setting: &Value) -> String {
    match setting {
        Value::Array(items) => items.len().to_string(),
        Value::String(text) => match text.split_at(text.find(|c: char| !c.is_ascii_digit()).unwrap_or(0)) {
            (number, unit @ ("ms" | "s")) => format!("{number} {unit}"),
            _ => text.clone(),
        },
        other => other.to_string(),
    }
}
