//! Runs, sweeps and reductions of scenarios from the editor.

use serde_json::{Value, json};

use crate::course::measure::Measure;
use partita_check::Verdict;
use partita_explore::origin::{FoundBy, Origin};
use partita_explore::{
    Detail, Estimate, Failure, FailureGroup, Hunt, IrrelevantPart, Row, ShrinkError, Shrinking, Shrunk, Size, Summary,
};
use partita_report::{HuntReport, Side, WithoutFaultsReport, digest, integer, page_document, shrunk_steps};
use partita_scenario::{
    Check, Control, ControlKind, Document, Folding, Needs, Problems, Registry, Run, Scenario, Setting,
};

use super::IS_SIMULATING;
use super::request::EditorText;
use super::texts::{listed, unrunnable};

/// The confidence of intervals.
const CONFIDENCE: f64 = 0.95;

/// The needs of a run that the page shows.
pub(super) const PAGE: Needs<'_> = Needs { page: true, ..Needs::CAUSES };

/// Reads a scenario without running it, and returns its text, seed, warnings and controls.
pub(super) fn read(registry: &Registry, written: &EditorText) -> Result<Value, Problems> {
    written.scenario(registry).map(|(document, scenario)| told(&document, &scenario))
}

fn told(document: &Document, scenario: &Scenario) -> Value {
    let controls: Vec<_> = scenario.controls.iter().map(control).collect();
    json!({
        "text": document.source().text,
        "seed": scenario.seed.to_string(),
        "warnings": listed(&scenario.warnings),
        "controls": controls,
    })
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
pub(super) fn run(registry: &Registry, sides: &[EditorText], measures: &[Measure]) -> Result<Value, Problems> {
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
    for (side, (_, scenario, run)) in played.iter().enumerate().filter(|_| !measures.is_empty()) {
        reply["page"]["runs"][side]["measured"] = measures.iter().map(|it| json!(it.in_run(scenario, run))).collect();
    }
    Ok(reply)
}

fn play(registry: &Registry, written: &EditorText) -> Result<(Document, Scenario, Run), Problems> {
    let (document, scenario) = written.scenario(registry)?;
    let run = simulate(&document, &scenario, written.seed.unwrap_or(scenario.seed), PAGE)?;
    Ok((document, scenario, run))
}

pub(super) fn simulate(
    document: &Document,
    scenario: &Scenario,
    seed: u64,
    needs: Needs<'_>,
) -> Result<Run, Problems> {
    scenario.run_with(seed, in_page(needs)).map_err(|error| unrunnable(document, &error))
}

fn in_page(needs: Needs<'_>) -> Needs<'_> {
    Needs { accepts_cancelled_run: true, is_simulating: |is_simulating| IS_SIMULATING.set(is_simulating), ..needs }
}

/// Runs with many seeds, up to the first failure if only that is wanted.
pub(super) fn sweep(
    registry: &Registry,
    of: &EditorText,
    (first, count, to_failure): (Option<u64>, u64, bool),
    tell: &mut dyn FnMut(Value),
) -> Result<Value, Problems> {
    let (document, scenario) = of.scenario(registry)?;
    let scenario = scenario.folded(Folding::FIGURES);
    let first = first.unwrap_or(scenario.seed);
    let mut rows = Vec::new();
    for (index, seed) in (0..).zip(first..first.saturating_add(count)) {
        let run = simulate(&document, &scenario, seed, Needs::FIGURES)?;
        let digest = digest(run.digest().value());
        let checks: Vec<_> = run.checks.iter().map(check).collect();
        let expectations = run.by_expectation().into_iter();
        let expectations: Vec<_> =
            expectations.map(|it| json!({ "phase": it.phase.name(), "holds": it.holds() })).collect();
        tell(json!({
            "seed": seed.to_string(), "verdict": run.verdict.name(), "digest": digest, "checks": checks, "expectations": expectations,
        }));

        rows.push(Row::new(index, 0, &run, Detail::default()));
        if to_failure && rows.last().is_some_and(|row| !row.holds()) {
            break;
        }
    }
    let summary = Summary::of(rows.iter(), CONFIDENCE);
    let group = |group: &FailureGroup| {
        let FailureGroup { failure, runs, lowest_seed, .. } = group;
        json!({ "failure": self::failure(failure), "runs": integer(*runs), "seed": lowest_seed.to_string() })
    };
    Ok(json!({
        "runs": integer(summary.runs),
        "holding": summary.holding.map(estimate),
        "availability": summary.availability.map(estimate),
        "failures": summary.failures.iter().map(group).collect::<Vec<_>>(),
    }))
}

/// Runs a design without faults, and then seeds of the deep search. If the first run is refuted, `without_faults` of the reply says why.
pub(super) fn hunt(
    registry: &Registry,
    of: &EditorText,
    count: u64,
    tell: &mut dyn FnMut(Value),
) -> Result<Value, Problems> {
    let (document, scenario) = of.scenario(registry)?;
    let scenario = scenario.under_deep_search(registry);
    let without_faults =
        scenario.failure_without_faults(in_page(Needs::CAUSES)).map_err(|error| unrunnable(&document, &error))?;

    let mut reply = hunt_seeds(&document, &scenario, count, tell)?;
    reply["without_faults"] = without_faults.map(|it| WithoutFaultsReport(&it).paragraphs().join(" ")).into();
    Ok(reply)
}

/// The reply has the resolved scenario of the first failure, or the account of the hunt.
fn hunt_seeds(
    document: &Document,
    scenario: &Scenario,
    count: u64,
    tell: &mut dyn FnMut(Value),
) -> Result<Value, Problems> {
    if scenario.has_nothing_to_hunt() {
        return Ok(json!({ "runs": 0, "doubt": partita_scenario::Scenario::NOTHING_TO_HUNT, "lines": [] }));
    }

    let mut hunt = Hunt::default();
    let mut doubted_seed = None;

    for seed in 0..count {
        let run = simulate(document, scenario, seed, Needs::FIGURES)?;
        hunt.add(&run);
        if let Some((_, found)) = &hunt.found {
            let run = simulate(document, scenario, seed, Needs::CAUSES)?;
            let kept = Origin::new(document, FoundBy::seeds_of(scenario), seed).written_into(&run.resolved);
            return Ok(json!({ "seed": seed.to_string(), "failure": failure(found), "text": format!("{kept:#}\n") }));
        }

        doubted_seed = doubted_seed.or((!run.holds_as_far_as_exercised()).then_some(seed));
        tell(json!({ "runs": hunt.runs }));
        if hunt.is_hopeless() {
            break;
        }
    }

    let lines = HuntReport { scenario, hunt: &hunt }.lines();
    let doubt = match doubted_seed {
        Some(seed) if hunt.lacks_conclusive_runs() => {
            let run = simulate(document, scenario, seed, Needs::CAUSES)?;
            run.checks.into_iter().find(|it| it.verdict != Verdict::Holds).map(|it| it.explanation)
        }
        _ => scenario.doubt_about_hunt().or_else(|| hunt.doubt_about_exercises()),
    };
    Ok(json!({ "runs": hunt.runs, "doubt": doubt, "lines": lines }))
}

fn check(check: &Check) -> Value {
    json!({ "name": check.name, "kind": check.finding.check, "phase": check.phase.name(), "verdict": { "name": check.verdict.name() } })
}

fn failure(failure: &Failure) -> Value {
    json!({ "class": failure.class, "kind": failure.kind(), "subject": failure.subject(), "anomaly": failure.anomaly })
}

fn estimate(Estimate { value, low, high }: Estimate) -> Value {
    json!([value, low, high])
}

/// Searches for the smallest scenario that fails in the same way.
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
        Ok(shrunk) => Ok(shrunk_reply(&shrunk, &Origin::of_shrunk(&document, &scenario, seed))),
        Err(ShrinkError::Run(error)) => Err(unrunnable(&document, &error)),
        Err(error) => Ok(json!({ "refused": error.to_string() })),
    }
}

fn shrunk_reply(shrunk: &Shrunk, origin: &Origin) -> Value {
    let Size { faults, messages, operations, clients, replicas } = shrunk.after;
    let part = |part: &IrrelevantPart| match part {
        IrrelevantPart::Field(name) => json!({ "field": name }),
        IrrelevantPart::NetworkField(name) => json!({ "network": name }),
        IrrelevantPart::Other(words) => json!({ "words": words }),
    };
    json!({
        "text": format!("{:#}\n", origin.written_into(&shrunk.scenario)),
        // Shrinking may move on to another seed, and the small scenario fails with that one only.
        "seed": shrunk.run.seed.to_string(),
        "failure": failure(&shrunk.failure),
        "size": { "faults": faults, "messages": messages, "operations": operations, "clients": clients, "replicas": replicas },
        "irrelevant": shrunk.irrelevant.iter().map(part).collect::<Vec<_>>(),
        "runs": shrunk.runs,
        "exhausted": shrunk.is_exhausted,
        "steps": shrunk_steps(&shrunk.run),
    })
}
