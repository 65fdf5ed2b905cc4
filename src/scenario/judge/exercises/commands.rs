//! The commands of test templates that a run has exercised.

use partita_check::finding::text;
use partita_store::commands::CommandKind;

use super::{Coverage, Declared};
use crate::observe::finished::FinishedRun;

/// Returns the fate of each command of the templates. A driver may loop until it is killed, so a command only has to start.
pub(super) fn of_templates(run: &FinishedRun<'_>) -> Vec<(Declared, Coverage)> {
    let mut declared = Vec::new();
    for (service, external) in run.scenario.external_services() {
        for name in external.commands() {
            let kind = CommandKind::of(name);
            let thing = Declared::Command { service: service.to_owned(), name: name.clone() };
            let coverage = match kind {
                CommandKind::Plain | CommandKind::Eventually | CommandKind::Finally => continue,
                _ if has_started(run, service, name) => Coverage::Exercised,
                _ if has_given_way(run, kind) => Coverage::LeftToOtherSeeds,
                // The shrinker has removed the other commands on purpose.
                _ if run.scenario.context.is_kept_failure => continue,
                _ => Coverage::Missed(text!("which never started")),
            };
            declared.push((thing, coverage));
        }
    }
    declared
}

/// Returns the commands that could not run beside those that the seed has chosen.
pub(crate) fn left_to_other_seeds(run: &FinishedRun<'_>) -> Vec<String> {
    let left = of_templates(run).into_iter().filter(|(_, coverage)| matches!(coverage, Coverage::LeftToOtherSeeds));
    left.map(|(thing, _)| thing.words().to_string()).collect()
}

fn has_started(run: &FinishedRun<'_>, service: &str, name: &str) -> bool {
    let mut executions = run.aftermath.commands.iter().filter(|command| command.name == name);
    executions.any(|command| run.homes[command.node.0 as usize].service.as_deref() == Some(service))
}

/// Whether the run has started a command that excludes all others of this kind.
fn has_given_way(run: &FinishedRun<'_>, kind: CommandKind) -> bool {
    run.aftermath.commands.iter().any(|command| command.kind().excludes_from_run(kind))
}
