//! The finding on a check from the folder of a program.

use partita_check::Class;
use partita_check::finding::{Finding, FindingSubject, Text};
use partita_check::text;
use partita_store::ScriptResult;

use crate::model::hypothesis::Clause;
use crate::observe::finished::FinishedRun;

pub(crate) fn judge_script(run: &FinishedRun<'_>, clause: &Clause, name: &str) -> Finding {
    let service = clause.subject_name().unwrap_or_default();
    let script_run = run.scripts.iter().find(|it| it.service == service && it.name == name);
    let results = script_run.map_or(&[][..], |it| &it.replicas);
    let script = Text::prose(format!("\"{name}\""));

    let mut violation = None;
    let mut failure = None;
    for (node, result) in results {
        let node = Text::node(run.simulation.name(*node));
        match result {
            ScriptResult::Finished(output) if output.is_empty() => {}
            ScriptResult::Finished(output) => _ = violation.get_or_insert((node, output)),
            ScriptResult::Failed(reason) => _ = failure.get_or_insert((node, reason)),
        }
    }

    let finding = if let Some((node, output)) = violation {
        let says = text!("On {}, the check {} printed:\n{}", &node, &script, Text::prose(output));
        Finding::refuted(Class::Safety, text!("it reported violations on {}", node), says).with_anomaly(name)
    } else if let Some((node, reason)) = failure {
        let says = text!("On {}, the check {} {}", &node, &script, Text::prose(reason));
        Finding::inconclusive(text!("it failed on {}", node), says)
    } else if results.is_empty() {
        let says = text!("The check {} did not run, because no replica was running at the end.", &script);
        Finding::inconclusive("it did not run", says)
    } else if has_only_failed_operations(run) {
        let says = text!(
            "The check {} printed nothing, but no operation of the load was answered, so it has tested nothing.",
            &script
        );
        Finding::inconclusive("no operation was answered", says)
    } else {
        let replicas = Text::count(results.len() as u64, "replica");
        Finding::holds(
            text!("no violation on {}", &replicas),
            text!("The check {} printed nothing on {}.", &script, replicas),
        )
    };

    let subject = FindingSubject { name: Some(service.clone()), service: Some(service) };
    finding.of_check(&clause.what.name, clause.phase, text!("{} reports no violation", script)).about(subject)
}

/// Whether the load has never reached the system, as with a client that has a wrong port. A system without clients may make its own load.
fn has_only_failed_operations(run: &FinishedRun<'_>) -> bool {
    let operations = &run.history().operations;
    let load = &operations[..operations.len() - run.final_reads];
    !load.is_empty() && !load.iter().any(|operation| operation.outcome.is_answered())
}
