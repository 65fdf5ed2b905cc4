//! Carries out one experiment. Its first run is short, and serves all four questions.

use std::collections::{BTreeMap, BTreeSet};

use partita_check::Phase;
use partita_kernel::Span;
use serde_json::Value;

use super::candidate::Candidate;
use super::claims::claims;
use super::control::Control;
use super::experiment::{Experiment, Mode};
use super::goal::{Level, Scope};
use super::masking::HeldRuns;
use super::result::{ExperimentReport, Grade, Mechanism, Obstacle, Question, WeaknessId};
use super::setup::Setup;
use super::timeline::{Curve, whole_seconds};
use super::{bad_message, bad_requests, data, episode, own_faults, recovery, short_hunt, transition};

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

/// The design under review, and the rules by which its experiments are made.
#[derive(Clone, Copy)]
pub(super) struct Conductor<'a> {
    pub(super) control: &'a Control,
    /// The file as its author wrote it.
    pub(super) file: &'a Value,
    /// Whether a reader gets the result. The review of a proposed change needs neither notes nor shrunk failures.
    pub(super) is_reported: bool,
}

impl Conductor<'_> {
    pub(super) fn untested(&self, experiment: &Experiment, obstacle: Obstacle) -> Conducted {
        let control = self.control;
        let scenario = match experiment.mode {
            Mode::Hunt => short_hunt::file(control, &short_hunt::goals(control)),
            Mode::OwnFaults => own_faults::file(control, self.file),
            Mode::BadMessage => control.runner.file(&bad_message::setup(control, experiment)),
            mode if mode.has_bad_requests() => control.runner.file(&bad_requests::setup(control, experiment)),
            _ => control.runner.file(&first_setup(control, experiment)),
        };

        let report = ExperimentReport {
            experiment: experiment.clone(),
            grade: Grade::NotTested,
            obstacle: Some(obstacle),
            is_optional: experiment.mode == Mode::Hunt || experiment.mode.only_gives_note(),
            hunted: None,
            damage: BTreeMap::new(),
            narrow_passes: Vec::new(),
            questions: BTreeSet::new(),
            harmed: Vec::new(),
            curve: Curve::default(),
            scenario,
        };
        Conducted { report, candidates: Vec::new() }
    }

    /// Makes an experiment, without the questions that `earlier` ones have decided. Its findings before an obstacle stay.
    pub(super) fn conduct(&self, experiment: &Experiment, earlier: &[Conducted]) -> Conducted {
        let control = self.control;
        let mut conducted = self.untested(experiment, Obstacle::Interrupted);
        let Conducted { report, candidates } = &mut conducted;

        let result = match experiment.mode {
            Mode::Hunt => {
                let mut goals = short_hunt::goals(control);
                goals.retain(|goal| !earlier.iter().flat_map(|it| &it.candidates).any(|it| it.refutes(goal)));
                short_hunt::conduct(control, goals, self.is_reported, report, candidates)
            }
            mode if mode.only_gives_note() && self.is_reported => note_on_redundancy(control, report, candidates),
            mode if mode.only_gives_note() => Err(Obstacle::Needless),
            Mode::OwnFaults => own_faults::conduct(control, report).map(|found| candidates.extend(found)),
            Mode::BadMessage => bad_message::conduct(control, report).map(|found| candidates.extend(found)),
            mode if mode.has_bad_requests() => {
                bad_requests::conduct(control, report).map(|found| candidates.extend(found))
            }
            _ => {
                let brief = earlier.iter().find(|it| it.report.experiment.is_like(experiment));
                ask_questions(control, experiment, brief.map_or(&[], |it| &it.candidates), &mut conducted)
            }
        };

        conducted.report.obstacle = result.err();
        if conducted.report.obstacle.is_none() {
            conducted.report.grade = if conducted.report.harmed.is_empty() { Grade::Masked } else { Grade::Expected };
        }
        conducted
    }
}

/// `known` has the candidates of the brief stage of the same fault.
fn ask_questions(
    control: &Control,
    experiment: &Experiment,
    known: &[Candidate],
    conducted: &mut Conducted,
) -> Result<(), Obstacle> {
    let Conducted { report, candidates } = conducted;

    let weaknesses = || known.iter().filter(|candidate| candidate.finding.level == Level::Weakness);
    let mut of_data = data::goals(control, experiment);
    of_data.retain(|goal| !weaknesses().any(|candidate| candidate.refutes(goal)));
    let is_recovery_decided = weaknesses().any(|candidate| candidate.finding.id.question == Question::Recovery);
    let of_recovery = if is_recovery_decided { Vec::new() } else { recovery::goals(control, experiment) };

    let claims = claims(control, experiment);
    if weaknesses().next().is_some() && of_data.is_empty() && of_recovery.is_empty() && claims.is_empty() {
        return Err(Obstacle::Needless);
    }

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
    let mut judged = first.setup.start + experiment.reaction..first.setup.fault_end();

    // The end of the fault rescues the requests of its last hold time.
    let rescues_judged_requests = experiment.hold > judged.end - judged.start;
    if rescues_judged_requests && claims.iter().all(|claim| claim.question != Question::Redundancy) {
        judged.start = (judged.start - experiment.hold).max(first.setup.start);
    }
    let from_start = first.setup.start - Span::from_secs(1)..first.setup.window(Phase::After).start;
    report.harmed = control.harmed_flows(&first, if has_requests(&judged) { &judged } else { &from_start });

    if !of_data.is_empty() {
        let findings = of_data.iter().filter_map(|goal| first.finding(Phase::Always, goal));
        for finding in findings.filter(|finding| data::violations(finding) > 0) {
            *report.damage.entry(finding.check.clone()).or_default() += data::violations(finding);
        }
        candidates.extend(data::candidates(control, experiment, &first, &of_data)?);
    }
    if of_data.iter().any(|goal| !goal.is_liveness()) {
        report.questions.insert(Question::Data);
    }
    if !of_recovery.is_empty() {
        candidates.extend(recovery::candidate(control, experiment, &first, &of_recovery)?);
        report.questions.insert(Question::Recovery);
    }

    let mut held = HeldRuns::new(control, experiment, &claims);
    for claim in &claims {
        if claim.is_second_look {
            if !has_weakness_of_isolation(candidates) {
                candidates.extend(held.candidate(&first, claim)?);
            }
            continue;
        }

        let found = held.candidate(&first, claim)?;
        if found.as_ref().is_none_or(|candidate| candidate.finding.level == Level::Note) {
            report.narrow_passes.extend(held.narrow_pass(claim));
        }

        match found {
            Some(candidate) => candidates.push(candidate),
            None if claim.question == Question::Redundancy && report.harmed.is_empty() => {
                let unrescued = if rescues_judged_requests { held.longest() } else { None };
                candidates.extend(transition::note(
                    control,
                    experiment,
                    &first,
                    unrescued.unwrap_or(&first),
                    &claims,
                ));
            }
            None => {}
        }
        if claim.question == Question::Isolation && !has_weakness_of_isolation(candidates) {
            candidates.extend(episode::candidate(control, held.longest().unwrap_or(&first), claim)?);
        }
        report.questions.insert(claim.question);
    }
    Ok(())
}

fn note_on_redundancy(
    control: &Control,
    report: &mut ExperimentReport,
    candidates: &mut Vec<Candidate>,
) -> Result<(), Obstacle> {
    let experiment = &report.experiment;
    let claims = claims(control, experiment);
    let setup =
        first_setup(control, experiment).checking(Phase::During, claims.iter().flat_map(|claim| &claim.goals));
    let first = control.runner.measure(setup)?;
    if !first.had_effect {
        return Err(Obstacle::NoEffect);
    }

    report.curve = control.curve(&first, None, None);
    report.harmed = control.harmed_flows(&first, &first.setup.window(Phase::During));

    let mut held = HeldRuns::new(control, experiment, &claims);
    for claim in &claims {
        candidates.extend(held.candidate(&first, claim)?);
        report.questions.insert(claim.question);
    }
    Ok(())
}

fn has_weakness_of_isolation(candidates: &[Candidate]) -> bool {
    candidates.iter().any(|it| it.finding.id.question == Question::Isolation && it.finding.level == Level::Weakness)
}
