//! The lines that real servers have logged while a request or a test failed.

use partita_check::Verdict;
use partita_check::finding::{Finding, Text, text};
use partita_host::NodeId;

use crate::observe::finished::FinishedRun;

/// A finding quotes the errors of this many servers.
const QUOTED: usize = 3;

/// Quotes the errors of servers, each on lines of its own.
pub(super) fn logged_errors(run: &FinishedRun<'_>, errors: &[(NodeId, String)]) -> Text {
    let quote =
        |(node, line): &(NodeId, String)| format!("\nMeanwhile {} logged:\n| {line}", run.simulation.name(*node));
    Text::prose(errors.iter().take(QUOTED).map(quote).collect::<String>())
}

/// Adds the first failed request of a finding that does not hold, with the output of its command and the errors of the servers.
pub(super) fn with_server_errors(run: &FinishedRun<'_>, mut finding: Finding) -> Finding {
    let (Some(processes), Some((first_due, _))) = (&run.processes, finding.witness.failures_due) else {
        return finding;
    };
    let failed = run.history().operations.iter().filter(|it| it.intended >= first_due && !it.outcome.is_answered());
    let Some(first) = failed.min_by_key(|it| it.intended).filter(|_| finding.verdict != Verdict::Holds) else {
        return finding;
    };

    let mut commands = run.aftermath.commands.iter().filter(|it| !it.is_of_boot && !it.has_passed());
    let command = commands.find(|it| (first.invoked..=first.completed).contains(&it.ended));
    let errors = processes.logged_errors(first.invoked, first.completed);
    if command.is_none() && errors.is_empty() {
        return finding;
    }

    let lead = match command {
        Some(command) => format!("The command of the first failed request {}. {}", command.how(), command.output),
        None => format!("The first failed request was open from {} to {}.", first.invoked, first.completed),
    };

    // Further sentences must not continue a quoted line.
    let evidence = text!("{}{}\n", Text::prose(lead), logged_errors(run, &errors));
    finding.explanation = finding.explanation.then(evidence);
    finding
}
