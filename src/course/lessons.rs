//! The content of a course, as far as a terminal and the checks need it. `format` describes all fields.

use serde::Deserialize;
use serde_json::{Map, Value, json};

use super::bundled::find;
use super::measure::Measure;
use super::sandbox::Sandbox;
use partita_scenario::{Document, Provenance};

/// The text of our own course.
pub(super) const WORKSHOP: &str = include_str!("workshop.json");

#[derive(Deserialize)]
pub(crate) struct Course {
    pub(crate) title: String,
    #[serde(default)]
    pub(crate) scenarios: Map<String, Value>,
    /// The task on the first screen.
    pub(super) sandbox: Option<Sandbox>,
    pub(crate) lessons: Vec<Lesson>,
    #[serde(default)]
    pub(crate) routes: Vec<Route>,
}

/// Some lessons that are taught together.
#[derive(Deserialize)]
pub(crate) struct Route {
    pub(crate) name: String,
    pub(crate) title: String,
    pub(crate) lessons: Vec<usize>,
    /// The minutes for discussion, in addition to those of the lessons.
    #[serde(default)]
    pub(crate) discussion: u32,
    pub(crate) challenge: Option<RouteChallenge>,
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
    pub(super) about: String,
    #[serde(default)]
    pub(crate) sandboxes: Vec<Sandbox>,
    pub(crate) experiments: Vec<LessonExperiment>,
    pub(crate) task: Option<Task>,
    pub(crate) terminal: Option<TerminalStep>,
    pub(crate) discuss: Option<String>,
    /// What a teacher can raise in the discussion.
    #[serde(default)]
    pub(crate) points: Vec<String>,
    /// The terms that the lesson introduces, with their definitions.
    #[serde(default)]
    pub(crate) words: Map<String, Value>,
}

/// A question, and the run or the comparison that answers it.
#[derive(Deserialize)]
pub(crate) struct LessonExperiment {
    pub(super) ask: String,
    pub(crate) choices: Vec<Prediction>,
    pub(super) run: Variant,
    pub(super) versus: Option<Variant>,
    pub(super) seeds: Option<u64>,
    pub(super) measures: Vec<Measure>,
    pub(super) explain: String,
    #[serde(default)]
    pub(super) narrated: bool,
}

/// An answer that a learner can choose.
#[derive(Deserialize)]
pub(crate) struct Prediction {
    pub(crate) says: String,
    pub(super) range: (f64, Option<f64>),
    #[serde(default)]
    pub(crate) right: bool,
}

/// A scenario with changes.
#[derive(Clone, Default, Deserialize)]
#[serde(default)]
pub(super) struct Variant {
    pub(super) scenario: String,
    /// Values by JSON Pointer.
    pub(super) set: Map<String, Value>,
    pub(super) label: String,
}

/// A problem that the learner solves with the controls of the playground.
#[derive(Deserialize)]
pub(crate) struct Task {
    pub(crate) says: String,
    scenario: String,
    #[serde(default)]
    set: Map<String, Value>,
    pub(super) controls: Vec<String>,
    pub(super) measures: Vec<Measure>,
    pub(super) goals: Vec<Goal>,
    /// The label of a setting by the name of its control.
    pub(crate) solution: Map<String, Value>,
    pub(crate) wrong: Option<Map<String, Value>>,
    #[serde(default)]
    pub(crate) impossible: bool,
    pub(crate) found: String,
}

#[derive(Deserialize)]
pub(super) struct Goal {
    pub(super) says: String,
    pub(super) phase: String,
    within: Option<String>,
    expect: Value,
}

/// A last step that only the command line offers.
#[derive(Deserialize)]
pub(crate) struct TerminalStep {
    pub(crate) says: String,
    /// Without the program's name.
    pub(crate) command: Vec<String>,
}

impl Course {
    pub(crate) fn workshop() -> Self {
        serde_json::from_str(WORKSHOP).expect("the bundled course is valid")
    }

    /// Returns the file of a variant, or the reason why there is none.
    pub(super) fn document(&self, Variant { scenario, set, .. }: &Variant) -> Result<Document, String> {
        let document = match (self.scenarios.get(scenario), find(scenario)) {
            (Some(own), _) => Document::from_value(scenario, own)
                .and_then(|written| written.migrated(Provenance::Unknown))
                .and_then(super::bases::with_bundled_base),
            (None, Some(bundled)) => Document::parse(scenario, bundled.text.as_bytes()),
            (None, None) => return Err(format!("no scenario is named \"{scenario}\"")),
        };
        let document = document.map_err(|problems| problems.to_string())?;
        set.iter().try_fold(document, |document, (pointer, value)| document.set(pointer, &value.to_string()))
    }

    /// Returns the lessons in the order of the routes. One that several routes share stands in the first, and those of no route come last.
    pub(crate) fn in_teaching_order(&self) -> Vec<&Lesson> {
        let taught: Vec<_> = self.routes.iter().flat_map(|route| &route.lessons).collect();
        let mut lessons: Vec<_> = self.lessons.iter().collect();
        lessons.sort_by_key(|lesson| taught.iter().position(|&&it| it == lesson.number).unwrap_or(usize::MAX));
        lessons
    }

    /// Returns the sentence that introduces a lesson.
    pub(crate) fn about(&self, lesson: &Lesson) -> String {
        self.told(&lesson.about, &lesson.experiments[0])
    }

    pub(crate) fn discussion(&self, lesson: &Lesson) -> Option<String> {
        lesson.discuss.as_ref().map(|text| self.told(text, &lesson.experiments[0]))
    }

    pub(crate) fn question(&self, experiment: &LessonExperiment) -> String {
        self.told(&experiment.ask, experiment)
    }

    /// Returns a text with the settings of an experiment's last side. Reading a course has checked that they exist.
    fn told(&self, text: &str, experiment: &LessonExperiment) -> String {
        self.document(&experiment.last_side())
            .and_then(|it| with_settings(text, &it))
            .unwrap_or_else(|_| text.to_owned())
    }
}

impl Lesson {
    /// The scenario that opens the lesson.
    pub(crate) fn scenario(&self) -> &str {
        &self.experiments[0].run.scenario
    }
}

impl LessonExperiment {
    /// Returns `versus` with what it inherits, or else `run`.
    pub(super) fn last_side(&self) -> Variant {
        let mut side = self.run.clone();
        if let Some(Variant { scenario, set, label }) = self.versus.clone() {
            side.scenario = if scenario.is_empty() { side.scenario } else { scenario };
            side.set.extend(set);
            side.label = label;
        }
        side
    }

    /// The command that runs the experiment, without the program's name. `operand` says how a command names a scenario.
    pub(crate) fn command(&self, operand: &dyn Fn(&str) -> String) -> Vec<String> {
        let verb = match (&self.versus, self.seeds) {
            (Some(_), _) => "compare",
            (None, Some(_)) => "sweep",
            (None, None) => "run",
        };
        let mut words = vec![verb.to_owned(), operand(&self.run.scenario)];
        words.extend(self.versus.iter().filter(|it| !it.scenario.is_empty()).map(|it| operand(&it.scenario)));
        words.extend(self.run.options("--set"));
        words.extend(self.versus.iter().flat_map(|other| other.options("--set-b")));
        words.extend(self.seeds.into_iter().flat_map(|count| ["--seeds".to_owned(), format!("0..{count}")]));
        words
    }
}

impl Variant {
    fn options(&self, flag: &str) -> impl Iterator<Item = String> {
        self.set.iter().flat_map(move |(pointer, value)| [flag.to_owned(), format!("{pointer}={value}")])
    }
}

impl Task {
    /// Returns the pointer within the task for a pointer into the hypothesis of its [scenario](Self::variant); `None` for any other.
    pub(super) fn pointer_of_goal(&self, pointer: &str) -> Option<String> {
        let mut tokens = pointer.strip_prefix("/hypothesis")?.split('/').skip(1).peekable();
        let phase = tokens.next();
        let mut of_phase = (0..self.goals.len()).filter(|&place| Some(self.goals[place].phase.as_str()) == phase);
        tokens.next_if_eq(&"hold");

        let written = match tokens.next() {
            Some("within") => of_phase.next().map(|goal| format!("/goals/{goal}/within")),
            token => token.and_then(|index| of_phase.nth(index.parse().ok()?)).map(|goal| {
                tokens.fold(format!("/goals/{goal}/expect"), |pointer, token| format!("{pointer}/{token}"))
            }),
        };
        Some(written.unwrap_or_else(|| "/goals".to_owned()))
    }

    /// Returns its scenario, with the goals as the hypothesis.
    pub(super) fn variant(&self) -> Variant {
        let mut hypothesis = json!({});
        for Goal { phase, within, .. } in &self.goals {
            let expectations: Value =
                self.goals.iter().filter(|it| it.phase == *phase).map(|it| it.expect.clone()).collect();
            if hypothesis.get(phase).is_none() {
                hypothesis[phase] = if phase == "after" || phase == "during" && within.is_some() {
                    json!({ "within": within, "hold": expectations })
                } else {
                    expectations
                };
            }
        }

        let mut set = self.set.clone();
        set.insert("/hypothesis".to_owned(), hypothesis);
        Variant { scenario: self.scenario.clone(), set, label: String::new() }
    }
}

/// Replaces each `{/json/pointer}` in a text with that setting of a scenario, and `{/a - /b}` with the difference of two.
pub(super) fn with_settings(mut text: &str, scenario: &Document) -> Result<String, String> {
    let mut filled = String::new();
    while let Some((start, length)) = text.find("{/").and_then(|start| Some((start, text[start..].find('}')?))) {
        let inner = &text[start + 1..start + length];
        filled += &text[..start];
        filled += &match inner.split_once(" - ") {
            None => setting_in_prose(inner, scenario)?,
            Some((one, other)) => match (
                setting_in_prose(one, scenario)?.parse::<f64>(),
                setting_in_prose(other, scenario)?.parse::<f64>(),
            ) {
                (Ok(one), Ok(other)) => (one - other).to_string(),
                _ => return Err(format!("{{{inner}}} needs two numbers or lists")),
            },
        };
        text = &text[start + length + 1..];
    }
    Ok(filled + text)
}

/// A list reads as its length, and a duration gets a space before its unit.
fn setting_in_prose(pointer: &str, scenario: &Document) -> Result<String, String> {
    Ok(match scenario.tree().pointer(pointer).map(|setting| setting.to_value()) {
        None | Some(Value::Object(_)) => {
            return Err(format!("the scenario file has no number, text or list at {pointer}"));
        }
        Some(Value::Array(items)) => items.len().to_string(),
        Some(Value::String(text)) => match text.split_at(text.find(|c: char| !c.is_ascii_digit()).unwrap_or(0)) {
            (number, unit @ ("ms" | "s")) => format!("{number} {unit}"),
            _ => text,
        },
        Some(other) => other.to_string(),
    })
}
