//! The pace of operations that run commands. A command makes many requests, and costs as much as a part of a boot.

use std::ops::ControlFlow::Continue;

use partita_kernel::Span;
use partita_store::commands::CommandKind;
use serde_json::{Value, json};

use super::guide::{Flow, Guide};
use super::state::Caller;
use crate::model::scenario::{ClientSpec, Scenario};

/// A tour runs this many commands at once, if they may overlap.
const MOST_OVERLAPPING: usize = 3;

/// The assumed length of a command that has never passed.
const UNKNOWN_LENGTH: Span = Span::from_secs(5);

/// If a template has singletons and other drivers, one seed in this many runs a singleton.
const SINGLETON_ONE_IN: u64 = 3;

/// Silences either the clients of singletons or those of other drivers, because a run has only one of the two. Otherwise the others
/// would always come first.
pub(super) fn choose_drivers(base: &Scenario, seed: u64, clients: &mut Value) {
    let has_drivers = |client: &&ClientSpec| base.commands_of(client).iter().any(|kind| kind.is_driver());
    let (singletons, others): (Vec<_>, Vec<_>) = base
        .clients
        .iter()
        .filter(has_drivers)
        .partition(|client| base.commands_of(client).iter().all(|&kind| kind == CommandKind::SingletonDriver));

    // The availability of the drivers needs their load.
    let judges_load = base.hypothesis.clauses().iter().any(|clause| clause.what.depends_on_load);
    if singletons.is_empty() || others.is_empty() || judges_load {
        return;
    }

    // The seed of the file, usually 1, may make the file's own run instead of a tour.
    let runs_singleton = seed % SINGLETON_ONE_IN == 2;
    for client in if runs_singleton { others } else { singletons } {
        let written = &mut clients[&client.name];
        *written = json!({ "calls": written["calls"], "operations": { "script": [] } });
        if base.zones.len() > 1 {
            written["zone"] = json!(base.zones[client.zone.0 as usize]);
        }
    }
}

impl Caller {
    pub(super) fn has_only_singletons(&self) -> bool {
        !self.commands.is_empty() && self.commands.iter().all(|&kind| kind == CommandKind::SingletonDriver)
    }
}

impl Guide<'_, '_> {
    /// Whether a further command of a caller would be refused, or would be one too many.
    pub(super) fn is_busy(&self, caller: usize) -> bool {
        let caller = &self.callers[caller];
        let (false, Some(processes)) = (caller.commands.is_empty(), &self.run.processes) else { return false };

        // The request for a singleton may meet a fault, so it is sent again until some driver has started.
        if caller.has_only_singletons() {
            let ended = processes.ended_commands().into_iter().map(|command| command.name);
            let mut started = processes.running_commands().into_iter().map(|(name, _)| name).chain(ended);
            if started.any(|name| CommandKind::of(&name).is_driver()) {
                return true;
            }
        }

        // A command runs only once its request has arrived, and goes on after the timeout of its operation.
        let open = caller
            .sent
            .saturating_sub(self.ended_operations().iter().filter(|it| it.client == caller.client).count());
        let mut running = processes.running_commands();
        running.retain(|&(_, deadline)| deadline > self.now);
        let running = Vec::from_iter(running.iter().map(|(name, _)| CommandKind::of(name)));

        let may_start = |kind: &CommandKind| {
            running.iter().all(|&other| kind.may_overlap_with(other)) && (open == 0 || kind.may_overlap_with(*kind))
        };
        let own = running.iter().filter(|kind| caller.commands.contains(kind)).count();
        open.max(own) >= MOST_OVERLAPPING || !caller.commands.iter().any(may_start)
    }

    /// Waits for a random part of the usual time of a command, if one is running. At its start it only loads its libraries.
    pub(super) fn let_commands_work(&mut self) -> Flow {
        let Some(processes) = self.run.processes.clone() else { return Continue(()) };
        let Some((name, _)) = processes.running_commands().pop() else { return Continue(()) };

        let first_pass = processes.ended_commands().into_iter().find(|it| it.name == name && it.has_passed());
        let part = self.dice.share(first_pass.map_or(UNKNOWN_LENGTH, |it| it.length), 0, 950);
        self.wait(part)
    }

    pub(super) fn has_violated_assertion(&self) -> bool {
        let assertions = self.run.processes.iter().flat_map(|processes| processes.assertions().into_values());
        assertions.into_iter().any(|assertion| assertion.violation.is_some())
    }
}
