//! Checks the answers of a course against its runs: the right predictions, and the solutions of the tasks.

use std::collections::BTreeSet;

use serde_json::{Map, Value};

use partita_check::{Class, Verdict};
use partita_scenario::{Check, Control, Document, Problem, Problems, Run, RunOptions, Scenario};

use super::CourseFile;
use super::lessons::{Goal, LessonExperiment, Task};
use super::measure::Measure;
use super::sandbox::{Sandbox, turns};

/// A task is judged under the seeds from 1 to this one, as in the playground.
const SEEDS: u64 = 20;

/// A narration follows at most this many operations.
const MOST_NARRATED: usize = 6;

/// All settings of a task are tried if it has at most this many.
const MOST_SETTINGS: usize = 64;

/// The place of one setting for each control of a task.
type Setting = Vec<usize>;

impl CourseFile<'_> {
    /// Adds the answers that the runs contradict to `errors`, and the results that one seed decides to `warnings`.
    pub(crate) fn check_answers(&self, errors: &mut Problems, warnings: &mut Problems) {
        for (at, sandbox) in self.sandboxes() {
            self.check_sandbox_solution(&at, sandbox, errors);
        }

        for (at, lesson) in self.lessons() {
            for (place, experiment) in lesson.experiments.iter().enumerate() {
                self.check_prediction(&format!("{at}/experiments/{place}"), experiment, errors);
            }
            if let Some(task) = &lesson.task {
                self.check_solution(&format!("{at}/task"), task, errors, warnings);
            }
        }
    }

    fn check_sandbox_solution(&self, at: &str, sandbox: &Sandbox, errors: &mut Problems) -> Option<()> {
        let solution = &sandbox.solution;
        let store = sandbox.stores.iter().find(|store| store.label == solution.store)?;
        let (_, scenario) = sandbox.scenario(store, &solution.actions, self.registry).ok()?;
        let run = self.measured_run(at, &scenario, &[], errors)?;

        let missed = sandbox.first_missed_goal(&turns(&solution.actions, &run))?;
        let problem = self.problem(&format!("{at}/goals/{missed}"), "the solution misses this goal");
        errors.add(problem.help("its actions have to meet the goals in their order; try them in the playground"));
        Some(())
    }

    /// Reports the filters that cannot apply, or that name something which the run lacks. A fault may also be one of
    /// the scenario with which the run is `compared`.
    fn check_filters(&self, at: &str, measures: &[Measure], run: &Run, compared: &Scenario, errors: &mut Problems) {
        let kinds: BTreeSet<_> = run.load_operations().iter().map(|it| it.request.kind()).collect();
        let others = compared.resolved["faults"].as_array().into_iter().flatten().filter_map(|it| it["id"].as_str());
        let ids: BTreeSet<_> = run.faults.iter().map(|fault| fault.id.as_str()).chain(others).collect();

        for (place, measure) in measures.iter().enumerate() {
            let here = format!("{at}/measures/{place}");
            if let Some(filter) = measure.inapplicable_filter() {
                let says = format!("\"{filter}\" does not apply to the measure \"{}\"", measure.of);
                let problem = self.problem(&format!("{here}/{filter}"), says);
                errors.add(problem.help("remove it, or choose a measure that counts requests"));
            }

            if let Some(kind) = measure.kind.as_deref().filter(|kind| !kinds.contains(kind)) {
                let place = self.place(&format!("{here}/kind"));
                errors.add(Problem::unknown_name(&place, "operation", kind, kinds.iter().copied()));
            }
            for (index, id) in measure.faults.iter().flatten().enumerate() {
                if !ids.contains(id.as_str()) {
                    let place = self.place(&format!("{here}/faults/{index}"));
                    errors.add(Problem::unknown_name(&place, "fault", id, ids.iter().copied()));
                }
            }
        }
    }

    /// Runs a scenario, and reports the measures that find nothing in the run.
    fn measured_run(
        &self,
        at: &str,
        scenario: &Scenario,
        measures: &[Measure],
        errors: &mut Problems,
    ) -> Option<Run> {
        let run = scenario.run(RunOptions { seed: scenario.seed, keep_trace: false });
        let run = run.map_err(|error| errors.add(self.problem(at, error.to_string()))).ok()?;
        for (place, measure) in measures.iter().enumerate() {
            if measure.of != "seeds" && measure.in_run(scenario, &run).is_none() {
                let problem = self.problem(&format!("{at}/measures/{place}"), "the run has nothing for this measure");
                errors
                    .add(problem.help(
                        "check its filters and its name; `partita run --details` lists the figures and checks",
                    ));
            }
        }
        Some(run)
    }

    fn check_prediction(&self, at: &str, experiment: &LessonExperiment, errors: &mut Problems) -> Option<()> {
        let (_, first) = self.scenario(at, &experiment.run, errors)?;
        if experiment.narrated {
            let run = self.measured_run(at, &first, &[], errors)?;
            if run.load_operations().len() > MOST_NARRATED && run.verdict != Verdict::Refuted(Class::Safety) {
                let says = format!(
                    "only a run that violates safety, or has at most {MOST_NARRATED} operations, can be narrated"
                );
                errors.add(self.problem(&format!("{at}/narrated"), says));
            }
        }

        let (_, scenario) = self.scenario(at, &experiment.last_side(), errors)?;
        let run = self.measured_run(at, &scenario, &experiment.measures, errors)?;
        self.check_filters(at, &experiment.measures, &run, &first, errors);

        let deciding = &experiment.measures[0];
        if deciding.is_share_figure(&run) {
            self.check_share_ranges(at, experiment, errors);
        }

        let value = match experiment.seeds.filter(|_| deciding.of == "seeds") {
            None => deciding.in_run(&scenario, &run)?.value,
            Some(seeds) => {
                let holding =
                    (0..seeds).filter(|&seed| scenario.measure(seed).is_ok_and(|it| it.verdict == Verdict::Holds));
                holding.count() as f64 / seeds as f64
            }
        };

        let choices = &experiment.choices;
        let shown = choices.iter().find(|it| (it.range.0..=it.range.1.unwrap_or(f64::INFINITY)).contains(&value));
        if shown.is_none_or(|choice| !choice.right) {
            let which = shown.map_or("in no range".to_owned(), |choice| format!("\"{}\"", choice.says));
            let says = format!(
                "this choice is marked as right, but the run measures {}, which is {which}",
                (value * 1e4).round() / 1e4
            );
            errors.add(self.problem(&format!("{at}/choices/{}", choices.iter().position(|it| it.right)?), says));
        }
        Some(())
    }

    fn check_solution(&self, at: &str, task: &Task, errors: &mut Problems, warnings: &mut Problems) -> Option<()> {
        let (document, scenario) = self.scenario_of_task(at, task, errors)?;
        let controls: Vec<_> = scenario.controls.iter().filter(|it| task.controls.contains(&it.title)).collect();
        let start = setting_of(&controls, &Map::new());
        let solution = setting_of(&controls, &task.solution);
        let wrong = task.wrong.as_ref().map(|labels| setting_of(&controls, labels));

        let mut settings = all_settings(&controls);
        settings.extend([start.clone(), solution.clone()].into_iter().chain(wrong.clone()));
        settings.sort_unstable();
        settings.dedup();

        for setting in settings {
            let is_solution = setting == solution;
            let Some(changed) = self.with_setting(&document, &controls, &setting) else {
                if is_solution {
                    errors.add(
                        self.problem(&format!("{at}/solution"), "these settings together are no valid scenario"),
                    );
                }
                continue;
            };
            if is_solution && let Some(run) = self.measured_run(at, &changed, &task.measures, errors) {
                self.check_filters(at, &task.measures, &run, &scenario, errors);
            }

            let labels = controls
                .iter()
                .zip(&setting)
                .map(|(it, &place)| format!("{} = {}", it.title, it.settings[place].label));
            let labels = labels.collect::<Vec<_>>().join("; ");
            let failing: Vec<_> = (1..=SEEDS).filter(|&seed| !meets_goals(&changed, task, seed)).take(2).collect();
            match failing[..] {
                [seed, ..] if is_solution && !task.impossible => {
                    errors.add(self.missed_goal(at, &changed, task, seed));
                }
                [] if setting == start => {
                    errors.add(self.problem(&format!("{at}/goals"), "the task is solved before any control is moved"))
                }
                [] if task.impossible => {
                    errors.add(self.problem(&format!("{at}/impossible"), format!("{labels} meets all goals")))
                }
                [] if Some(&setting) == wrong.as_ref() => {
                    errors.add(self.problem(&format!("{at}/wrong"), "this attempt meets all goals"))
                }
                [seed] => {
                    let problem = self.problem(&format!("{at}/goals"), format!("only seed {seed} rejects {labels}"));
                    warnings
                        .add(problem.help("move the goal further from this setting's result, or lengthen the run"));
                }
                _ => {}
            }
        }
        Some(())
    }

    /// Describes the first goal that the solution misses under a seed, with the measured value and the limit.
    fn missed_goal(&self, at: &str, solved: &Scenario, task: &Task, seed: u64) -> Problem {
        let pointer = format!("{at}/solution");
        let run = match solved.measure(seed) {
            Ok(run) => run,
            Err(error) => {
                return self.problem(&pointer, format!("the solution cannot run under seed {seed}: {error}"));
            }
        };

        let (goal, checks) = first_missed_goal(task, &run).expect("the solution has missed a goal under this seed");
        let says = format!("the solution misses the goal \"{}\" under seed {seed}", goal.says);
        let mut problem = self.problem(&pointer, says);
        let unmet = checks.iter().find(|check| check.verdict != Verdict::Holds);
        problem.help =
            unmet.map(|it| format!("expected {}, but observed {}. {}", it.expected, it.observed, it.explanation));
        problem
    }

    fn with_setting(&self, document: &Document, controls: &[&Control], setting: &[usize]) -> Option<Scenario> {
        let moved = controls.iter().zip(setting).filter(|(control, place)| control.now != **place);
        let changed = document.set_all(moved.flat_map(|(control, &place)| control.changes(place))).ok()?;
        Scenario::read(&changed, self.registry).ok()
    }
}

/// Returns the setting with these labels. The other controls stay where they are.
fn setting_of(controls: &[&Control], labels: &Map<String, Value>) -> Setting {
    let places = controls.iter().map(|control| {
        let label = labels.get(&control.title).and_then(Value::as_str);
        control.settings.iter().position(|it| Some(it.label.as_str()) == label).unwrap_or(control.now)
    });
    places.collect()
}

/// Returns all combinations of some controls, or none if they are too many.
fn all_settings(controls: &[&Control]) -> Vec<Setting> {
    let mut all = vec![Vec::new()];
    for control in controls {
        if all.len() * control.settings.len() > MOST_SETTINGS {
            return Vec::new();
        }
        all = all
            .iter()
            .flat_map(|start| (0..control.settings.len()).map(|place| [&start[..], &[place]].concat()))
            .collect();
    }
    all
}

fn meets_goals(scenario: &Scenario, task: &Task, seed: u64) -> bool {
    scenario.measure(seed).is_ok_and(|run| first_missed_goal(task, &run).is_none())
}

/// Returns a goal that a run misses, with its checks. Other checks do not count, such as that of a fault which a setting has made harmless.
fn first_missed_goal<'a>(task: &'a Task, run: &'a Run) -> Option<(&'a Goal, &'a [Check])> {
    let mut expectations = run.by_expectation();
    for goal in &task.goals {
        // The expectations of one phase are in the order of its goals.
        let place = expectations.iter().position(|expectation| expectation.phase.name() == goal.phase);
        match place.map(|place| expectations.remove(place)) {
            Some(expectation) if expectation.holds() => {}
            Some(expectation) => return Some((goal, expectation.checks)),
            None => return Some((goal, &[])),
        }
    }
    None
}
