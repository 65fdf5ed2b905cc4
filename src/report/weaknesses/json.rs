//! The review of a design for programs.

use std::ops::Range;

use serde_json::{Value, json};

use crate::values::integer;
use partita_advice::weaknesses::{Curve, ExperimentReport, Harm, Question, Review, Weakness};
use partita_kernel::Span;

use super::text::finding_file;
use super::words;

/// `name` is the scenario as the command line names it.
pub fn review_document(review: &Review, name: &str) -> Value {
    let verdict = match review.findings.iter().any(Weakness::is_open) {
        true => "refuted",
        false if review.is_conclusive() => "holds",
        false => "inconclusive",
    };
    let questions = Question::ALL.map(|it| {
        json!({ "question": it.name(), "answer": review.answer(it).name(), "summary": words::summary(review, it) })
    });
    let experiments = review.experiments.iter().enumerate().map(|(index, report)| experiment(review, index, report));

    json!({
        "scenario": name,
        "seed": integer(review.seed),
        "verdict": verdict,
        "questions": questions,
        "findings": Value::from_iter(review.findings.iter().map(|it| finding(review, it))),
        "experiments": Value::from_iter(experiments),
        "remarks": Value::from_iter(review.remarks.iter().map(|remark| words::remark(review, remark))),
        "runs": review.runs,
        "events": review.events,
        "events_needed": review.events_needed,
    })
}

fn finding(review: &Review, finding: &Weakness) -> Value {
    let requests = match &finding.harm {
        Harm::Requests { tally, .. } => json!({ "judged": tally.due, "failed": tally.failed, "late": tally.late }),
        _ => Value::Null,
    };
    let outage = if let Harm::Transition { outage, .. } = finding.harm { Some(outage.as_nanos()) } else { None };

    json!({
        "id": finding.id.to_string(),
        "level": finding.level.name(),
        "question": finding.id.question.name(),
        "part": finding.id.part,
        "mechanism": finding.id.mechanism.name(),
        "accepted": finding.is_accepted,
        "merged_into": finding.merged_into.as_ref().map(ToString::to_string),
        "description": words::description(review, finding),
        "cause": words::cause(finding),
        "doubt": finding.doubt.as_ref().map(words::doubt),
        "smallest_trigger": finding.smallest_trigger.as_ref().map(|it| words::trigger(it, finding.fault_stays)),
        "experiments": finding.triggers,
        "harmed": flows(review, &finding.harmed),
        "requests": requests,
        "outage_ns": outage,
        "episode_ns": finding.episode.as_ref().map(|time| [time.start.as_nanos(), time.end.as_nanos()]),
        "curve": curve(&finding.curve),
        "file": finding_file(&finding.id),
        "scenario": finding.scenario,
    })
}

fn experiment(review: &Review, index: usize, report: &ExperimentReport) -> Value {
    let findings = review.findings.iter().filter(|finding| finding.triggers.contains(&index));
    json!({
        "part": report.experiment.part,
        "mode": report.experiment.mode.name(),
        "description": words::trigger(&report.experiment, false),
        "fault": report.scenario["faults"][0],
        "hunt": report.hunted.map(|(runs, inconclusive)| json!({ "runs": runs, "inconclusive": inconclusive })),
        "result": report.grade.name(),
        "reason": report.obstacle.as_ref().map(words::obstacle),
        "questions": Value::from_iter(report.questions.iter().map(|question| question.name())),
        "findings": Value::from_iter(findings.map(|finding| finding.id.to_string())),
        "harmed": flows(review, &report.harmed),
    })
}

fn flows(review: &Review, indices: &[usize]) -> Value {
    indices.iter().map(|&index| words::flow(review, index)).collect()
}

fn curve(curve: &Curve) -> Value {
    let shares = |all: &[Option<f64>]| Value::from_iter(all.iter().map(|it| it.map(|it| (1e3 * it).round() / 1e3)));
    let ends = |range: &Range<Span>| [range.start.as_nanos(), range.end.as_nanos()];
    json!({
        "from_ns": curve.from.as_nanos(),
        "step_ns": curve.step.as_nanos(),
        "fault_ns": curve.fault.as_ref().map(ends),
        "good": shares(&curve.good),
        "control": shares(&curve.control),
    })
}
