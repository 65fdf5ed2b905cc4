//! The end of the short report: the verdict, and the next commands.

use serde_json::Value;

use crate::audience::{Audience, look_line, shell_word, shrink_line, typed, verdict_of_run, why_line};
use crate::screen::{Part, line};
use crate::visible::Paint;
use partita_check::finding::Finding;
use partita_check::{Quantity, Verdict, counted};
use partita_fault::FaultReport;
use partita_scenario::{Run, Scenario, escaped};

/// The verdict, and the next commands.
pub(super) fn verdict_lines(
    scenario: &Scenario,
    (run, has_started): (&Run, bool),
    audience: &Audience<'_>,
    label: &str,
) -> Part {
    let expectations = run.by_expectation();
    let mut written: Vec<_> = expectations.iter().filter_map(|expectation| expectation.verdict()).collect();
    let checks = run.checks.iter().skip(expectations.iter().map(|expectation| expectation.checks.len()).sum());

    // The checks of idle faults and of unfinished rollouts are not among the expectations that the user wrote.
    let (idle, others): (Vec<_>, Vec<_>) = checks.partition(|check| check.finding.check == Finding::TOUCHED);
    let (rollouts, others): (Vec<_>, Vec<_>) =
        others.into_iter().partition(|check| check.finding.check == Finding::ROLLOUT);
    written.extend(others.iter().map(|check| check.verdict));
    let is_idle = |fault: &&FaultReport| {
        let name = fault.nemesis.as_ref().unwrap_or(&fault.id);
        idle.iter().any(|check| check.finding.subject.name.as_ref() == Some(name))
    };
    let idle = match run.faults.iter().filter(is_idle).count() {
        0 => String::new(),
        count => format!(" {} had no effect.", counted(count, "fault")),
    };
    let unfinished = match rollouts.len() {
        0 => String::new(),
        count => format!(" The load did not fully test {}.", counted(count, "rollout")),
    };

    let holds = match (written.iter().filter(|&&verdict| verdict == Verdict::Holds).count(), written.len()) {
        _ if !has_started => "Nothing was tested.".to_owned(),
        (_, 0) => "The scenario has no hypothesis.".to_owned(),
        (1, 1) if scenario.only_measures() => "The scenario has no hypothesis.".to_owned(),
        (1, 1) => "The expectation holds.".to_owned(),
        (2, 2) => "Both expectations hold.".to_owned(),
        (holding, all) if holding == all => format!("All {all} expectations hold."),
        (0, 1) if run.verdict == Verdict::Inconclusive => "The expectation is undecided.".to_owned(),
        (0, 1) => "The expectation does not hold.".to_owned(),
        (1, all) => format!("1 of {all} expectations holds."),
        (holding, all) => format!("{holding} of {all} expectations hold."),
    };
    let seed = (run.seed != scenario.seed).then_some(run.seed);
    let verdict = format!("{}  ", verdict_of_run(scenario, run, Paint(audience.colour)));
    let text = line(
        &verdict,
        &format!("{holds}{idle}{unfinished}{} Use --details for more.", abandoned_work(run)),
        audience.width,
    );
    if !has_started {
        return Part::whole(text);
    }
    let look = look_line(audience, seed, label);
    let forms = if scenario.has_processes() {
        let logs =
            format!("logs:     {} --out {}\n", typed(audience, "run", seed), shell_word(&format!("results{label}")));
        let search = match run.verdict {
            Verdict::Refuted(_) => why_line(audience, seed) + &shrink_line(audience, seed, label),
            Verdict::Holds if scenario.expects_safety() => format!("hunt:     {}\n", typed(audience, "hunt", None)),
            _ => String::new(),
        };
        vec![format!("{text}{search}{look}{logs}")]
    } else if let Verdict::Refuted(_) = run.verdict {
        let (why, shrink) = (why_line(audience, seed), shrink_line(audience, seed, label));
        vec![format!("{text}{why}{look}{shrink}"), format!("{text}{why}{look}"), text + &why]
    } else {
        let change = suggested_control_change(scenario)
            .or_else(|| restored_safeguards(run).filter(|_| !scenario.has_parameters()));
        let compare = |change: String| {
            format!("change:   {} --set-b {}\n", typed(audience, "compare", seed), shell_word(&change))
        };
        let change = change.map(compare).unwrap_or_default();
        let is_worth_a_hunt = run.verdict == Verdict::Holds && scenario.expects_safety();
        let hunt =
            if is_worth_a_hunt { format!("hunt:     {}\n", typed(audience, "hunt", None)) } else { String::new() };

        let review = if run.faults.is_empty() && run.ended_early.is_none() && scenario.is_worth_a_review() {
            format!("review:   {}\n", typed(audience, "weaknesses", seed))
        } else {
            String::new()
        };

        let mut forms = vec![
            format!("{text}{look}{change}{hunt}{review}"),
            format!("{text}{look}{change}{review}"),
            text + &look + &review,
        ];
        forms.dedup();
        forms
    };
    Part { spare: forms.len(), forms, weight: 2 }
}

/// The figures that count work which was given up without failing any request, each with its label.
const ABANDONED_WORK: [(&str, &str); 4] = [
    ("dead_letters", "Dead letters"),
    ("skipped_messages", "Skipped messages"),
    ("expired_messages", "Expired messages"),
    ("optional_calls_failed", "Failed optional calls"),
];

/// Says how much work was given up, since no answer to a client shows that. A run that does not hold names only its dead letters.
fn abandoned_work(run: &Run) -> String {
    let total = |name: &str| -> u64 {
        let figures = run.figures.iter().filter(|it| it.name == name);
        figures.map(|it| if let Quantity::Count(count) = it.quantity { count } else { 0 }).sum()
    };
    let shown = if run.verdict == Verdict::Holds { &ABANDONED_WORK[..] } else { &ABANDONED_WORK[..1] };
    let sentence = |&(name, label): &(&str, &str)| match total(name) {
        0 => String::new(),
        count => format!(" {label}: {count}."),
    };
    shown.iter().map(sentence).collect()
}

/// Returns the change that moves a control to its far end, for the first control that one short value sets.
fn suggested_control_change(scenario: &Scenario) -> Option<String> {
    const SHORT: usize = 20;
    let single = scenario.controls.iter().filter(|control| control.at.len() == 1);
    let mut changes = single.flat_map(|control| control.changes(control.far_end()));
    changes.find(|(_, json)| json.len() <= SHORT).map(|(pointer, json)| format!("{pointer}={json}"))
}

/// Returns the change that puts back the safeguards of the first service that lacks some.
fn restored_safeguards(run: &Run) -> Option<String> {
    let services = run.resolved["services"].as_object()?.iter();
    let mut unguarded = services.flat_map(|(name, service)| {
        let lacks =
            |(_, settings): &(&String, &Value)| settings["without"].as_array().is_some_and(|it| !it.is_empty());
        let kinds = service.as_object().into_iter().flatten().filter(lacks);
        kinds.map(|(kind, _)| format!("/services/{}/{kind}/without=[]", escaped(name)))
    });
    unguarded.next()
}
