//! The words of a cell in the matrix of experiments, which the page of a review and the playground share.

use partita_advice::weaknesses::{Experiment, ExperimentReport, Grade, Level, Place, Review};
use partita_check::counted;

use super::words;

/// Returns the sign of a grade, which does not rely on colour, and its name.
pub(super) const fn sign_and_name(grade: Grade) -> (char, &'static str) {
    match grade {
        Grade::Finding(Level::Weakness) => ('✕', "weakness"),
        Grade::Finding(Level::Unclear) => ('?', "unclear"),
        Grade::Finding(Level::Note) => ('!', "note"),
        Grade::Expected => ('○', "expected harm"),
        Grade::Masked => ('✓', "no harm"),
        Grade::NotTested => ('–', "not tested"),
    }
}

pub(super) fn row_of(experiment: &Experiment) -> &str {
    match experiment.place {
        Place::Load => "all clients",
        Place::Design => "whole design",
        Place::Service(_) | Place::Client(_) | Place::Zone => &experiment.part,
    }
}

/// Says what happened to the requests in an experiment, and which questions it has tested.
pub(super) fn outcome(review: &Review, report: &ExperimentReport) -> String {
    if let Some(obstacle) = &report.obstacle {
        return format!("The experiment has no full result: {}.", words::obstacle(obstacle));
    }

    if let Some((runs, inconclusive)) = report.hunted {
        return format!(
            "The hunt made {}, with {inconclusive} undecided. It leaves out the checks of data that another experiment has refuted.",
            counted(runs, "run")
        );
    }
    if report.experiment.place == Place::Design {
        return "The file ran with its own faults, duration and hypothesis.".to_owned();
    }

    let harm = match report.grade {
        Grade::Masked => "After the design's time to react, no group of requests suffered noticeably. ".to_owned(),
        Grade::Expected => {
            let flows: Vec<_> = report.harmed.iter().map(|&flow| words::flow(review, flow)).collect();
            format!("These requests suffered, which broke no rule of the review: {}. ", flows.join(", "))
        }
        Grade::Finding(_) | Grade::NotTested => String::new(),
    };

    let questions: Vec<_> = report.questions.iter().map(|question| question.name()).collect();
    if questions.is_empty() {
        return format!("{harm}None of the four questions applied.");
    }
    format!("{harm}Questions tested: {}.", questions.join(", "))
}
