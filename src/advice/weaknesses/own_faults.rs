//! The file's own faults as one experiment. They express deployments and peaks, which no review can guess.
//!
//! They run together and under the file's own hypothesis, because one fault may be the repair of another, as a rollback is.

use partita_check::Verdict;
use partita_scenario::{Document, ExpectedVerdict, RunOptions, Scenario};
use serde_json::{Value, json};

use partita_explore::Failure;
use partita_explore::origin::Origin;

use super::candidate::Candidate;
use super::control::Control;
use super::experiment::{Experiment, Mode};
use super::goal::{Level, Purpose};
use super::result::{Doubt, ExperimentReport, Harm, Mechanism, Obstacle, Question, Weakness, WeaknessId};

/// Returns the experiment, unless the file lacks faults or a hypothesis, or is meant to be refuted.
pub(super) fn experiment(control: &Control, document: &Document, scenario: &Scenario) -> Option<Experiment> {
    let is_demonstration =
        Origin::stated_in(document).is_some() || matches!(scenario.expected_verdict(), ExpectedVerdict::Refuted(_));
    (control.facts().has_listed_faults && !control.facts().expectations.is_empty() && !is_demonstration)
        .then(|| Experiment { length: scenario.duration, ..Experiment::of_design(Mode::OwnFaults) })
}

/// Returns the author's file without its generated faults.
pub(super) fn file(control: &Control, written: &Value) -> Value {
    let mut file = written.clone();
    if let Some(fields) = file.as_object_mut() {
        fields.retain(|name, _| !["nemesis", "chaos", "swarm", "maybe"].contains(&name.as_str()));
    }
    file["seed"] = json!(control.run.setup.seed);
    file
}

pub(super) fn conduct(control: &Control, report: &mut ExperimentReport) -> Result<Option<Candidate>, Obstacle> {
    let runner = &control.runner;
    let scenario = runner.read(&report.scenario)?;
    let verdict = runner.counted(|| scenario.measure(scenario.seed))?.verdict;
    if verdict == Verdict::Inconclusive {
        return Err(Obstacle::Undecided);
    }

    report.questions.insert(Question::Health);
    if verdict == Verdict::Holds {
        return Ok(None);
    }

    let run = runner.counted(|| scenario.run(RunOptions { seed: scenario.seed, keep_trace: false }))?;
    let check = Failure::deciding(verdict, &run.checks).ok_or(Obstacle::Undecided)?;
    let explained = check.clone();

    let id = WeaknessId {
        question: Question::Health,
        part: report.experiment.part.clone(),
        mechanism: Mechanism::OwnFaults,
    };
    let harm = Harm::Check { finding: Box::new(explained.finding.clone()), purpose: Purpose::Stated };
    let mut finding = Weakness {
        explained: Some(explained),
        scenario: report.scenario.clone(),
        ..Weakness::new(id, Level::Weakness, harm)
    };

    // Unlike the other experiments, this run includes the start of the system, which may fail by itself.
    let mut muted = scenario.resolved.clone();
    muted["faults"].as_array_mut().into_iter().flatten().for_each(|fault| fault["muted"] = json!(true));
    let muted = runner.read(&muted)?;
    let without_faults = runner.counted(|| muted.measure(scenario.seed))?;
    let mut refuted = run.checks.iter().filter(|check| check.verdict.class().is_some());
    if refuted.all(|check| {
        without_faults
            .checks
            .iter()
            .any(|it| (&it.name, it.phase, it.verdict) == (&check.name, check.phase, check.verdict))
    }) {
        finding.level = Level::Unclear;
        finding.doubt = Some(Doubt::FailsFromColdStart);
    }
    Ok(Some(Candidate::of_complete(control, finding, None)))
}
