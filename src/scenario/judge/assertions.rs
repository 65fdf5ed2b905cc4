//! The finding on the assertions that real processes report, and on the commands of their test templates.

use partita_check::Class;
use partita_check::finding::{Finding, Text, text};
use partita_store::commands::{CommandKind, CommandResult, CommandRun, Violation};

use crate::judge::test_commands::{UNEXPLAINED_FAILURE, command_in_words, without_fault};
use crate::model::hypothesis::Clause;
use crate::observe::finished::FinishedRun;

pub(crate) fn judge_assertions(run: &FinishedRun<'_>, clause: &Clause) -> Finding {
    let finding = violated_assertion(run).or_else(|| failed_command(run)).unwrap_or_else(|| without_failure(run));
    finding.of_check(&clause.what.name, clause.phase, "no assertion fails")
}

fn violated_assertion(run: &FinishedRun<'_>) -> Option<Finding> {
    let assertions = run.aftermath.assertions.iter();
    let violations = assertions.filter_map(|(message, assertion)| Some((message, assertion.violation.as_ref()?)));
    let (message, first) = violations.clone().min_by_key(|(_, violation)| violation.order)?;
    let Violation { node, at, location, details, .. } = first;

    let quoted = Text::prose(format!("\"{message}\""));
    let place = location.as_ref().map(|location| text!(", in {}", Text::prose(location)));
    let node = Text::node(run.simulation.name(*node));
    let mut says = text!("At {}, the assertion {} failed on {}{}.", *at, &quoted, node, Text::from(place));

    if let Some(details) = details {
        says = says.then(Text::prose(format!("Its details are:\n| {details}\n")));
    }

    let others = violations.filter(|(other, _)| *other != message).map(|(other, _)| format!("\"{other}\""));
    if others.clone().next().is_some() {
        says = says.then(text!("Later, {} failed too.", Text::list(others.map(Text::prose), 3)));
    }
    Some(Finding::refuted(Class::Safety, text!("{} failed", quoted), says).with_anomaly(message))
}

/// The commands of a template are written to outlive faults, so an error of their own is a failure.
fn failed_command(run: &FinishedRun<'_>) -> Option<Finding> {
    let commands = run.aftermath.commands.iter().filter(|command| command.kind() != CommandKind::Plain);
    let first = commands.clone().find(|it| matches!(it.result, CommandResult::Failed(_) | CommandResult::Broken(_)));

    let Some(command) = first else {
        // A driver may be killed, but a whole test or a final check that never ends has decided nothing.
        let is_undecided = |it: &&CommandRun| {
            it.result == CommandResult::Overdue
                && (it.kind() == CommandKind::SingletonDriver || !it.kind().is_of_load())
        };
        let says = text!("The command {}", command_in_words(run, commands.clone().find(is_undecided)?));
        return Some(Finding::inconclusive("a command did not end", says).with_anomaly(UNEXPLAINED_FAILURE));
    };
    if run.is_before_faults(command.ended) {
        return Some(without_fault(run, command));
    }

    let says = text!("The command {}", command_in_words(run, command));
    Some(match command.result {
        CommandResult::Broken(_) => {
            Finding::inconclusive("a command could not run", says).with_anomaly(UNEXPLAINED_FAILURE)
        }
        _ => Finding::refuted(Class::Safety, text!("tests/{} failed", Text::prose(&command.name)), says)
            .with_anomaly(&command.name),
    })
}

fn without_failure(run: &FinishedRun<'_>) -> Finding {
    let reached = run.aftermath.assertions.values().filter(|assertion| assertion.is_reached).count();
    if reached == 0 {
        let says = "No process has reached an assertion. Check that the load runs such code, that its SDK is switched on, and that \
                    the process inherits the variable ANTITHESIS_SDK_LOCAL_OUTPUT from `run` or from its command.";
        return Finding::inconclusive("no assertion was reached", says);
    }

    let reached = Text::count(reached, "assertion");
    Finding::holds(text!("none of {} failed", &reached), text!("The processes reached {}, and none failed.", reached))
}
