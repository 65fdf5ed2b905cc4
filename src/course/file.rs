//! Reads a course file, and checks without a run that its names and scenarios fit together.

use std::collections::BTreeSet;

use serde_json::{Map, Value};

use partita_scenario::{Document, Place, Problem, Problems, Provenance, Registry, Scenario, escaped};

use super::bundled::SCENARIOS;
use super::format;
use super::lessons::{Course, Lesson, LessonExperiment, Task, Variant, with_settings};
use super::measure::Measure;
use super::sandbox::Sandbox;

/// A course with its text, in which problems have their positions.
pub(crate) struct CourseFile<'a> {
    pub(crate) course: Course,
    document: &'a Document,
    pub(super) registry: &'a Registry,
}

impl<'a> CourseFile<'a> {
    pub(crate) fn read(document: &'a Document, registry: &'a Registry) -> Result<Self, Problems> {
        let mut problems = document.problems();
        if format::course().read(document, &mut problems).is_none() || !problems.is_empty() {
            return Err(problems);
        }

        let course = match serde_json::from_value(Self::content(document)) {
            Ok(course) => course,
            Err(error) => {
                problems.add(Problem::new(&Place { pointer: String::new(), span: 0..1 }, error.to_string()));
                return Err(problems);
            }
        };
        let file = Self { course, document, registry };
        file.check_routes(&mut problems);
        file.check_own_scenarios(&mut problems);
        file.sandboxes().for_each(|(at, sandbox)| file.check_sandbox(&at, sandbox, &mut problems));

        // Each lesson would repeat the problems of its scenario.
        if problems.is_empty() {
            file.lessons().for_each(|(at, lesson)| file.check_lesson(&at, lesson, &mut problems));
        }
        if problems.is_empty() { Ok(file) } else { Err(problems) }
    }

    /// Returns the JSON of a course without its comments.
    pub(crate) fn content(document: &Document) -> Value {
        let mut content = document.tree().to_value();
        let mut open = vec![&mut content];
        while let Some(value) = open.pop() {
            match value {
                Value::Array(elements) => open.extend(elements),
                Value::Object(fields) => {
                    fields.retain(|name, value| name != "note" || value.is_object());
                    open.extend(fields.values_mut());
                }
                _ => {}
            }
        }

        normalise_counts(&mut content);
        content
    }

    /// Returns each lesson with its pointer.
    pub(super) fn lessons(&self) -> impl Iterator<Item = (String, &Lesson)> {
        self.course.lessons.iter().enumerate().map(|(place, lesson)| (format!("/lessons/{place}"), lesson))
    }

    /// Returns each task in the sandbox with its pointer.
    pub(super) fn sandboxes(&self) -> impl Iterator<Item = (String, &Sandbox)> {
        let of_lessons = self.lessons().flat_map(|(at, lesson)| {
            lesson.sandboxes.iter().enumerate().map(move |(place, it)| (format!("{at}/sandboxes/{place}"), it))
        });
        self.course.sandbox.iter().map(|it| ("/sandbox".to_owned(), it)).chain(of_lessons)
    }

    /// Returns the position of a value, or of the nearest value around it that the file has.
    pub(super) fn place(&self, pointer: &str) -> Place {
        match self.document.tree().pointer(pointer) {
            Some(tree) => Place { pointer: pointer.to_owned(), span: tree.span.clone() },
            None => self.place(pointer.rsplit_once('/').map_or("", |(parent, _)| parent)),
        }
    }

    pub(super) fn problem(&self, pointer: &str, says: impl Into<String>) -> Problem {
        Problem::new(&self.place(pointer), says)
    }

    fn check_routes(&self, problems: &mut Problems) {
        let mut numbers = BTreeSet::new();
        for (at, lesson) in self.lessons().filter(|(_, lesson)| !numbers.insert(lesson.number)) {
            problems
                .add(self.problem(&format!("{at}/number"), format!("two lessons have the number {}", lesson.number)));
        }

        let mut names = BTreeSet::new();
        for (place, route) in self.course.routes.iter().enumerate() {
            if !names.insert(&route.name) {
                problems.add(self.problem(&format!("/routes/{place}/name"), "two routes have this name"));
            }

            let mut left = numbers.clone();
            for (step, number) in route.lessons.iter().enumerate().filter(|(_, number)| !left.remove(number)) {
                let says =
                    if numbers.contains(number) { "the route already has lesson" } else { "there is no lesson" };
                problems.add(self.problem(&format!("/routes/{place}/lessons/{step}"), format!("{says} {number}")));
            }
        }
    }

    fn check_own_scenarios(&self, problems: &mut Problems) {
        for (name, scenario) in &self.course.scenarios {
            let read = Document::from_value(name, scenario)
                .and_then(|written| written.migrated(Provenance::Unknown))
                .and_then(super::bases::with_bundled_base)
                .and_then(|it| Scenario::read(&it, self.registry));
            for problem in read.err().iter().flat_map(Problems::iter) {
                let place = self.place(&format!("/scenarios/{}{}", escaped(name), problem.place.pointer));
                problems.add(Problem { place, ..problem.clone() });
            }
        }
    }

    fn check_sandbox(&self, at: &str, sandbox: &Sandbox, problems: &mut Problems) {
        let mut labels = BTreeSet::new();
        for (place, store) in sandbox.stores.iter().enumerate() {
            let here = format!("{at}/stores/{place}");
            if !labels.insert(store.label.as_str()) {
                problems.add(self.problem(&format!("{here}/label"), "two stores have this label"));
            }

            let read = sandbox.scenario(store, &sandbox.solution.actions, self.registry);
            for problem in read.err().iter().flat_map(Problems::iter) {
                let pointer = match problem.place.pointer.strip_prefix("/services/store") {
                    Some(inner) => format!("{here}/service{inner}"),
                    None => format!("{here}/client"),
                };
                problems.add(Problem { place: self.place(&pointer), ..problem.clone() });
            }
        }

        let chosen = &sandbox.solution.store;
        if !labels.contains(chosen.as_str()) {
            let place = self.place(&format!("{at}/solution/store"));
            problems.add(Problem::unknown_name(&place, "store", chosen, labels.iter().copied()));
        }
    }

    /// Reads the variant at a pointer. A problem in a changed value stands at that change.
    pub(super) fn scenario(
        &self,
        at: &str,
        variant: &Variant,
        problems: &mut Problems,
    ) -> Option<(Document, Scenario)> {
        self.scenario_with_places(at, variant, &|_| None, problems)
    }

    /// Reads the scenario of the task at a pointer. A problem in its hypothesis stands at the goal.
    pub(super) fn scenario_of_task(
        &self,
        at: &str,
        task: &Task,
        problems: &mut Problems,
    ) -> Option<(Document, Scenario)> {
        self.scenario_with_places(at, &task.variant(), &|inner| task.pointer_of_goal(inner), problems)
    }

    /// `written_at` returns the pointer below `at` for a part of the scenario that the course does not write in `set`.
    fn scenario_with_places(
        &self,
        at: &str,
        variant: &Variant,
        written_at: &dyn Fn(&str) -> Option<String>,
        problems: &mut Problems,
    ) -> Option<(Document, Scenario)> {
        let known = self.course.scenarios.keys().map(String::as_str).chain(SCENARIOS.iter().map(|it| it.name));
        if known.clone().all(|name| name != variant.scenario) {
            problems.add(Problem::unknown_name(
                &self.place(&format!("{at}/scenario")),
                "scenario",
                &variant.scenario,
                known,
            ));
            return None;
        }

        let document = self
            .course
            .document(variant)
            .map_err(|says| problems.add(self.problem(&format!("{at}/set"), says)))
            .ok()?;
        let scenario = Scenario::read(&document, self.registry);
        for problem in scenario.as_ref().err().into_iter().flat_map(Problems::iter) {
            let inner = &problem.place.pointer;
            let pointer = match (written_at(inner), variant.set.keys().find(|changed| inner.starts_with(*changed))) {
                (Some(written), _) => format!("{at}{written}"),
                (None, Some(changed)) => format!("{at}/set/{}{}", escaped(changed), &inner[changed.len()..]),
                (None, None) => format!("{at}/set"),
            };
            problems.add(Problem { place: self.place(&pointer), ..problem.clone() });
        }
        Some((document, scenario.ok()?))
    }

    fn check_lesson(&self, at: &str, lesson: &Lesson, problems: &mut Problems) {
        for (place, experiment) in lesson.experiments.iter().enumerate() {
            let here = format!("{at}/experiments/{place}");
            let last_side = experiment.last_side();
            let Some((first, _)) = self.scenario(&format!("{here}/run"), &experiment.run, problems) else { continue };
            let Some((last, scenario)) = self.scenario(&format!("{here}/versus"), &last_side, problems) else {
                continue;
            };

            let mut texts = vec![
                (format!("{here}/run/label"), &experiment.run.label, &first),
                (format!("{here}/ask"), &experiment.ask, &last),
                (format!("{here}/explain"), &experiment.explain, &last),
            ];
            texts.extend(experiment.versus.iter().map(|it| (format!("{here}/versus/label"), &it.label, &last)));
            if place == 0 {
                texts.push((format!("{at}/about"), &lesson.about, &last));
                texts.extend(lesson.discuss.iter().map(|text| (format!("{at}/discuss"), text, &last)));
            }
            for (pointer, text, document) in texts {
                with_settings(text, document)
                    .err()
                    .into_iter()
                    .for_each(|says| problems.add(self.problem(&pointer, says)));
            }
            self.check_measures(&here, &experiment.measures, &scenario, experiment.seeds.is_some(), problems);
            if experiment.measures[0].is_share() {
                self.check_share_ranges(&here, experiment, problems);
            }
        }

        if let Some(task) = &lesson.task {
            self.check_task(&format!("{at}/task"), task, problems);
        }
    }

    /// Reports each range with a bound above 1, in an experiment that a share decides.
    pub(super) fn check_share_ranges(&self, at: &str, experiment: &LessonExperiment, problems: &mut Problems) {
        for (place, choice) in experiment.choices.iter().enumerate() {
            let (least, most) = choice.range;
            let highest = most.unwrap_or(least);
            if highest <= 1.0 {
                continue;
            }

            let says = format!("the first measure is a share, which cannot be {highest}");
            let problem = self.problem(&format!("{at}/choices/{place}/range"), says);
            problems.add(problem.help("a share is a number from 0 to 1: write 0.5 for 50%"));
        }
    }

    fn check_measures(
        &self,
        at: &str,
        measures: &[Measure],
        scenario: &Scenario,
        has_seeds: bool,
        problems: &mut Problems,
    ) {
        let clients = scenario.resolved["clients"].as_object().into_iter().flat_map(Map::keys).map(String::as_str);
        for (place, measure) in measures.iter().enumerate() {
            let here = format!("{at}/measures/{place}");
            if let Some(client) = measure.client.as_ref().filter(|&it| clients.clone().all(|known| known != it)) {
                problems.add(Problem::unknown_name(
                    &self.place(&format!("{here}/client")),
                    "client",
                    client,
                    clients.clone(),
                ));
            }
            if measure.of == "seeds" && !has_seeds {
                problems.add(self.problem(&here, "this measure needs an experiment with \"seeds\""));
            }
        }
    }

    fn check_task(&self, at: &str, task: &Task, problems: &mut Problems) {
        let Some((_, scenario)) = self.scenario_of_task(at, task, problems) else { return };
        self.check_measures(at, &task.measures, &scenario, false, problems);

        let titles = scenario.controls.iter().map(|control| control.title.as_str());
        for (place, name) in
            task.controls.iter().enumerate().filter(|(_, it)| titles.clone().all(|title| title != *it))
        {
            problems.add(Problem::unknown_name(
                &self.place(&format!("{at}/controls/{place}")),
                "control",
                name,
                titles.clone(),
            ));
        }

        let attempts = [("solution", Some(&task.solution)), ("wrong", task.wrong.as_ref())];
        for (field, labels) in attempts {
            for (name, label) in labels.into_iter().flatten() {
                let place = self.place(&format!("{at}/{field}/{}", escaped(name)));
                let label = label.as_str().unwrap_or_default();
                match scenario.controls.iter().find(|control| control.title == *name) {
                    _ if !task.controls.contains(name) => {
                        problems.add(Problem::unknown_name(
                            &place,
                            "control",
                            name,
                            task.controls.iter().map(String::as_str),
                        ));
                    }
                    Some(control) if control.settings.iter().all(|it| it.label != label) => {
                        problems.add(Problem::unknown_name(
                            &place,
                            "setting",
                            label,
                            control.settings.iter().map(|it| it.label.as_str()),
                        ));
                    }
                    _ => {}
                }
            }
        }
    }
}

/// Rewrites a number such as `1.0`, which the format accepts as a count, as an integer. The parts of scenarios stay as they are
/// written, because the labels of their controls repeat their numbers.
fn normalise_counts(value: &mut Value) {
    match value {
        Value::Array(elements) => elements.iter_mut().for_each(normalise_counts),
        Value::Object(fields) => {
            let own = fields.iter_mut().filter(|(name, _)| !["scenarios", "set", "expect"].contains(&name.as_str()));
            own.for_each(|(_, value)| normalise_counts(value));
        }
        Value::Number(number) => {
            if let Some(whole) = number.as_f64().filter(|&float| float == f64::from(float as u32)) {
                *number = (whole as u32).into();
            }
        }
        _ => {}
    }
}
