//! Runs, sweeps and reductions of scenarios from the editor.

use serde_json::{Value, json};

use crate::check::Check;
use crate::explore::{Detail, Estimate, Failure, FailureGroup, Row, ShrinkError, Shrinking, Size, Summary};
use crate::report::{Side, digest, integer, page_document, shrunk_story};
use crate::scenario::{Control, ControlKind, Document, Problems, Registry, Run, RunOptions, Scenario, Setting};

use super::request::EditorText;
use super::texts::{listed, unrunnable};

/// The confidence of intervals.
const CONFIDENCE: f64 = 0.95;

/// What is worth knowing of a scenario before it runs.
pub(super) fn read(registry: &Registry, written: &EditorText) -> Result<Value, Problems> {
    written.scenario(registry).map(|(document, scenario)| told(&document, &scenario))
}

fn told(document: &Document, scenario: &Scenario) -> Value {
    let controls: Vec<_> = scenario.controls.iter().map(control).collect();
    json!({ "text": document.source().text, "warnings": listed(&scenario.warnings), "controls": controls })
}

/// A control with the changes that bring each of its settings.
fn control(control: &Control) -> Value {
    let kind = match control.kind {
        ControlKind::Choice => "choice",
        ControlKind::Slider => "range",
        ControlKind::Switch => "switch",
    };
    let change = |(at, json): (&str, &str)| json!({ "at": at, "value": serde_json::from_str::<Value>(json).ok() });
    let setting = |(number, setting): (usize, &Setting)| json!({ "label": setting.label, "changes": control.changes(number).map(change).collect::<Vec<_>>() });
    let states: Vec<_> = control.settings.iter().enumerate().map(setting).collect();
    json!({ "name": control.title, "kind": kind, "states": states, "now": control.now })
}

/// One run, or two on one clock, as the page shows them.
pub(super) fn run(registry: &Registry, sides: &[EditorText]) -> Result<Value, Problems> {
    let played: Vec<_> = sides.iter().map(|written| play(registry, written)).collect::<Result<_, _>>()?;
    let shown: Vec<_> = sides
        .iter()
        .zip(&played)
        .map(|(EditorText { name, .. }, (_, scenario, run))| Side { name, scenario, run })
        .collect();
    let told = |(document, scenario, run): &(Document, Scenario, Run)| {
        let mut told = told(document, scenario);
        told["verdict"] = run.verdict.name().into();
        told["digest"] = digest(run.digest().value()).into();
        told
    };
    let mut reply = json!({ "sides": played.iter().map(told).collect::<Vec<_>>() });
    // Not within `json!`, which would copy it.
    reply["page"] = page_document(&shown);
    Ok(reply)
}

fn play(registry: &Registry, written: &EditorText) -> Result<(Document, Scenario, Run), Problems> {
    let (document, scenario) = written.scenario(registry)?;
    let options = RunOptions { seed: written.seed.unwrap_or(scenario.seed), keep_trace: true };
    let run = scenario.run(options).map_err(|error| unrunnable(&document, &error))?;
    Ok((document, scenario, run))
}

/// Runs with many seeds, up to the first failure if only that is wanted.
pub(super) fn sweep(
    registry: &Registry,
    of: &EditorText,
    (first, count, to_failure): (Option<u64>, u64, bool),
    tell: &mut dyn FnMut(Value),
) -> Result<Value, Problems> {
    let (document, scenario) = of.scenario(registry)?;
    let first = first.unwrap_or(scenario.seed);
    let mut rows = Vec::new();
    for (index, seed) in (0..).zip(first..first.saturating_add(count)) {
        let run =
            scenario.run(RunOptions { seed, keep_trace: false }).map_err(|error| unrunnable(&document, &error))?;
        let digest = digest(run.digest().value());
        let checks: Vec<_> = run.checks.iter().map(check).collect();
        tell(json!({ "seed": seed.to_string(), "verdict": run.verdict.name(), "digest": digest, "checks": checks }));
        rows.push(Row::new(index, 0, &run, Detail::default()));
        if to_failure && rows.last().is_some_and(|row| !row.holds()) {
            break;
        }
    }
    let summary = Summary::of(rows.iter(), CONFIDENCE);
    let failure = |group: &FailureGroup| {
        let FailureGroup { failure, runs, lowest_seed, .. } = group;
        json!({ "says": failure.to_string(), "runs": integer(*runs), "seed": lowest_seed.to_string() })
    };
    Ok(json!({
        "runs": integer(summary.runs),
        "holding": summary.holding.map(estimate),
        "availability": summary.availability.map(estimate),
        "failures": summary.failures.iter().map(failure).collect::<Vec<_>>(),
    }))
}

fn check(check: &Check) -> Value {
    json!({ "name": check.name, "phase": check.phase.name(), "verdict": { "name": check.verdict.name() } })
}

fn estimate(Estimate { value, low, high }: Estimate) -> Value {
    json!([value, low, high])
}

/// The smallest scenario that fails alike.
pub(super) fn shrink(
    registry: &Registry,
    of: &EditorText,
    budget: u64,
    tell: &mut dyn FnMut(Value),
) -> Result<Value, Problems> {
    let (document, scenario) = of.scenario(registry)?;
    let seed = of.seed.unwrap_or(scenario.seed);
    let tell = std::cell::RefCell::new(tell);
    let watch =
        |runs: u64, size: Size| (*tell.borrow_mut())(json!({ "runs": integer(runs), "left": size.to_string() }));
    // An inconclusive run has no failure whose cause could be found.
    let judge = |run: &Run| (run.verdict.class().is_some()).then(|| Failure::of_run(run)).flatten();
    let shrinking = Shrinking { judge: &judge, watch: &watch, ..Shrinking::new(registry, budget) };
    match shrinking.shrink(&scenario, seed) {
        // Shrinking may move on to another seed, and the small scenario fails with that one only.
        Ok(shrunk) => Ok(json!({
            "text": format!("{:#}\n", shrunk.scenario),
            "seed": shrunk.run.seed.to_string(),
            "story": shrunk_story(&shrunk),
        })),
        Err(ShrinkError::Run(error)) => Err(unrunnable(&document, &error)),
        Err(error) => Ok(json!({ "refused": error.to_string() })),
    }
}
