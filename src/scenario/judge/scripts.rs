//! The finding on a check from the folder of a program.

use partita_check::finding::{Finding, FindingSubject, Text};
use partita_check::{Class, text};
use partita_store::ScriptResult;

use crate::model::hypothesis::Clause;
use crate::observe::aftermath::RepeatedScript;
use crate::observe::finished::FinishedRun;

/// The largest number of replicas in a sentence.
const LISTED: usize = 3;

pub(crate) fn judge_script(run: &FinishedRun<'_>, clause: &Clause, name: &str) -> Finding {
    let service = clause.subject_name().unwrap_or_default();
    let not_run = RepeatedScript::new(service.clone(), name.to_owned());
    let check = run.aftermath.scripts.iter().find(|it| it.service == service && it.name == name).unwrap_or(&not_run);
    let script = Text::prose(format!("\"{name}\""));

    let failure = check.replicas.iter().find_map(|(node, result)| match result {
        ScriptResult::Failed(reason) => Some((Text::node(run.simulation.name(*node)), reason)),
        ScriptResult::Finished(_) => None,
    });
    let finding = if let Some(finding) = violation(run, check, &script) {
        finding
    } else if let Some((node, reason)) = failure {
        let says = text!("On {}, the check {} {}", &node, &script, Text::prose(reason));
        Finding::inconclusive(text!("it failed on {}", node), says)
    } else if check.replicas.is_empty() {
        let says = text!("The check {} did not run, because no replica was running at the end.", &script);
        Finding::inconclusive("it did not run", says)
    } else if has_only_failed_operations(run) {
        let says = text!(
            "The check {} printed nothing, but no operation of the load was answered, so it has tested nothing.",
            &script
        );
        Finding::inconclusive("no operation was answered", says)
    } else {
        clean(run, check, &script)
    };

    let subject = FindingSubject { name: Some(service.clone()), service: Some(service) };
    finding.of_check(&clause.what.name, clause.phase, text!("{} reports no violation", script)).about(subject)
}

fn violation(run: &FinishedRun<'_>, check: &RepeatedScript, script: &Text) -> Option<Finding> {
    let (first, output) = check.violations().next()?;
    let nodes = Text::list(check.violations().map(|(node, _)| Text::node(run.simulation.name(node))), LISTED);
    let printed = text!(
        "On {}, the check {} printed:\n{}",
        Text::node(run.simulation.name(first)),
        script,
        Text::prose(output)
    );

    if run.scenario.waits_for_processes() && run.aftermath.ended_early.is_some() {
        let says = text!("The wait for the system's work ended early.").then(printed);
        return Some(Finding::inconclusive(text!("it still reported violations on {}", nodes), says));
    }
    let horizon = run.scenario.waits_for_processes().then(|| {
        text!(
            "It was repeated until {} after the run. A written `settle` sets that time.",
            check.waited.whole_seconds()
        )
    });
    let says = Text::from(horizon).then(printed);
    Some(
        Finding::refuted(Class::Safety, text!("it reported violations on {}", nodes), says).with_anomaly(&check.name),
    )
}

fn clean(run: &FinishedRun<'_>, check: &RepeatedScript, script: &Text) -> Finding {
    let replicas = Text::count(check.replicas.len(), "replica");
    let Some((node, output)) = &check.first_violation else {
        let says = text!("The check {} printed nothing on {}.", script, &replicas);
        return Finding::holds(text!("no violation on {}", replicas), says);
    };

    let waited = check.waited.whole_seconds();
    let says = text!(
        "The check {} printed nothing {} after the run. A written `settle` would be a deadline. At first it printed on {}:\n{}",
        script,
        waited,
        Text::node(run.simulation.name(*node)),
        Text::prose(output)
    );
    Finding::holds(text!("no violation on {}, {} after the run", replicas, waited), says)
}

/// Whether the load has never reached the system, as with a client that has a wrong port. A system without clients may make its own load.
fn has_only_failed_operations(run: &FinishedRun<'_>) -> bool {
    let operations = &run.history().operations;
    let load = &operations[..operations.len() - run.final_reads];
    !load.is_empty() && !load.iter().any(|operation| operation.outcome.is_answered())
}
