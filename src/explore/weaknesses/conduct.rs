//! Carries out one experiment. Its first run is short, and serves all four questions.

use std::collections::BTreeSet;

use partita_check::Phase;
use partita_kernel::Span;

use super::candidate::Candidate;
use super::claims::claims;
use super::control::Control;
use super::experiment::Experiment;
use super::goal::Scope;
use super::masking::HeldRuns;
use super::result::{ExperimentReport, Grade, Mechanism, Obstacle, Question, WeaknessId};
use super::setup::Setup;
use super::timeline::{Curve, whole_seconds};
use super::{data, recovery, transition};

/// Most designs have recovered this soon after a fault, and their experiment ends there.
const FIRST_LOOK: Span = Span::from_secs(3);
/// The number of requests that show this.
const RECOVERED_REQUESTS: f64 = 100.0;

pub(super) struct Conducted {
    pub(super) report: ExperimentReport,
    pub(super) candidates: Vec<Candidate>,
}

/// Returns the first run of an experiment, without goals.
pub(super) fn first_setup(control: &Control, experiment: &Experiment) -> Setup {
    let usual = control.setup(experiment);
    let time_to_recover = FIRST_LOOK.min(experiment.deadline);
    let window = whole_seconds(RECOVERED_REQUESTS / control.total_rate()).clamp(FIRST_LOOK, Span::from_secs(60));
    Setup {
        time_to_mask: usual.time_to_mask.min(experiment.reaction),
        time_to_recover,
        duration: usual.fault_end() + time_to_recover + window,
        ..usual
    }
}

pub(super) fn untested(control: &Control, experiment: &Experiment, obstacle: Obstacle) -> Conducted {
    let report = ExperimentReport {
        experiment: experiment.clone(),
        grade: Grade::NotTested,
        obstacle: Some(obstacle),
        questions: BTreeSet::new(),
        harmed: Vec::new(),
        curve: Curve::default(),
        scenario: control.runner.file(&first_setup(control, experiment)),
    };
    Conducted { report, candidates: Vec::new() }
}

/// What an experiment has found before an obstacle stays found.
pub(super) fn conduct(control: &Control, experiment: &Experiment) -> Conducted {
    let mut conducted = untested(control, experiment, Obstacle::Interrupted);
    conducted.report.obstacle = ask_questions(control, experiment, &mut conducted).err();
    if conducted.report.obstacle.is_none() {
        conducted.report.grade = if conducted.report.harmed.is_empty() { Grade::Masked } else { Grade::Expected };
    }
    conducted
}

fn ask_questions(control: &Control, experiment: &Experiment, conducted: &mut Conducted) -> Result<(), Obstacle> {
    let Conducted { report, candidates } = conducted;
    let of_data = data::goals(control, experiment);
    let of_recovery = recovery::goals(control, experiment);
    let claims = claims(control, experiment);

    let setup = first_setup(control, experiment)
        .checking(Phase::During, claims.iter().flat_map(|claim| &claim.goals))
        .checking(Phase::After, &of_recovery)
        .checking(Phase::Always, of_data.iter().chain(transition::watched_goals(&claims)));
    let first = control.runner.measure(setup)?;
    report.curve = control.curve(&first, None, None);

    let panic = WeaknessId { question: Question::Data, part: experiment.part.clone(), mechanism: Mechanism::Panic };
    if let Some(candidate) = Candidate::of_breakdown(control, panic, &first) {
        report.questions.insert(Question::Data);
        candidates.push(candidate);
        return Ok(());
    }
    if !first.had_effect {
        return Err(Obstacle::NoEffect);
    }

    // A fault may be over before the judged window, and a closed loop that hangs sends nothing in it.
    let has_requests = |window| first.timeline.tally(&Scope::all(control.facts()).flows, None, window).due > 0;
    let judged = first.setup.start + experiment.reaction..first.setup.fault_end();
    let from_start = first.setup.start - Span::from_secs(1)..first.setup.window(Phase::After).start;
    report.harmed = control.harmed_flows(&first, if has_requests(&judged) { &judged } else { &from_start });

    if !of_data.is_empty() {
        candidates.extend(data::candidates(control, experiment, &first, &of_data));
        report.questions.insert(Question::Data);
    }
    if !of_recovery.is_empty() {
        candidates.extend(recovery::candidate(control, experiment, &first, &of_recovery)?);
        report.questions.insert(Question::Recovery);
    }

    let mut held = HeldRuns::new(control, experiment, &claims);
    for claim in &claims {
        match held.candidate(&first, claim)? {
            Some(candidate) => candidates.push(candidate),
            None if claim.question == Question::Redundancy && report.harmed.is_empty() => {
                candidates.extend(transition::note(control, experiment, &first, &claims));
            }
            None => {}
        }
        report.questions.insert(claim.question);
    }
    Ok(())
}
