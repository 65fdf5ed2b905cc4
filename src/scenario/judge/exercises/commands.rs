//! The commands of test templates that a run has exercised.

use partita_check::finding::{Text, text};
use partita_store::commands::CommandKind;

use super::declared::{Coverage, Declared};
use crate::judge::test_commands;
use crate::observe::finished::FinishedRun;

/// Returns the fate of each command of the templates. A driver may loop until it is killed, so a command only has to start.
pub(super) fn of_templates(run: &FinishedRun<'_>) -> Vec<(Declared, Coverage)> {
    let mut declared = Vec::new();
    for (service, external) in run.scenario.external_services() {
        for name in external.commands() {
            let kind = CommandKind::of(name);
            let coverage = match kind {
                CommandKind::Plain => continue,
                _ if has_started(run, service, name) => Coverage::Exercised,
                _ if has_given_way(run, kind) => Coverage::LeftToOtherSeeds,
                _ if kind.is_final() => Coverage::Missed(text!("which was skipped because {}", obstacle(run, kind))),
                // The shrinker has removed the other commands on purpose.
                _ if run.scenario.context.is_kept_failure => continue,
                _ => Coverage::Missed(text!("which never started")),
            };

            let service = service.to_owned();
            let name = name.clone();
            let thing = if kind.is_final() {
                Declared::FinalCommand { service, name }
            } else {
                Declared::Command { service, name }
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

/// Returns the reason why a run has no final command.
fn obstacle(run: &FinishedRun<'_>, kind: CommandKind) -> Text {
    let killed = run.aftermath.commands.iter().find(|command| command.rules_out_finally());
    match killed {
        Some(driver) if kind == CommandKind::Finally && run.healed_at().is_some() => {
            text!("tests/{} {}", Text::prose(&driver.name), Text::prose(driver.how()))
        }
        _ => test_commands::obstacle(run),
    }
}
