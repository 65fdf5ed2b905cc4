//! The facts about real processes that no operation shows: their exits, their assertions, and the results of their checks and tests.

use std::collections::BTreeMap;

use partita_host::{End, NodeId};
use partita_kernel::{Span, Time};
use partita_store::commands::{Assertion, CommandRun};
use partita_store::{ProcessExit, ScriptResult};

#[derive(Default)]
pub(crate) struct Aftermath {
    /// All exits after the boot, in the order of their times.
    pub(crate) exits: Vec<ProcessExit>,
    pub(crate) crash_loops: Vec<CrashLoop>,
    pub(crate) scripts: Vec<RepeatedScript>,
    pub(crate) tests: Vec<RepeatedTest>,
    /// The commands of the boot and of the load, and the last one of a test template.
    pub(crate) commands: Vec<CommandRun>,
    pub(crate) assertions: BTreeMap<String, Assertion>,
    /// The reason why the wait for servers or checks could not go on.
    pub(crate) ended_early: Option<End>,
}

/// A server that has not stayed up from the end of the faults until the end of the wait.
pub(crate) struct CrashLoop {
    pub(crate) node: NodeId,
    pub(crate) since: Time,
    pub(crate) until: Time,
}

/// The tries of a test after the faults.
pub(crate) struct RepeatedTest {
    pub(crate) service: String,
    pub(crate) name: String,
    pub(crate) tries: Vec<CommandRun>,
    /// The errors that servers have logged during the last of them.
    pub(crate) errors: Vec<(NodeId, String)>,
    /// If it has never passed, the servers that were then restarted, and whether it has passed after that.
    pub(crate) restarted: Vec<NodeId>,
    pub(crate) passes_after_restart: bool,
}

impl RepeatedTest {
    pub(crate) fn has_passed(&self) -> bool {
        self.tries.last().is_some_and(CommandRun::has_passed)
    }
}

/// The results of one check on the replicas of a service.
pub(crate) struct RepeatedScript {
    pub(crate) service: String,
    pub(crate) name: String,
    /// The latest result of each replica.
    pub(crate) replicas: Vec<(NodeId, ScriptResult)>,
    /// The time from the end of the run to the latest round.
    pub(crate) waited: Span,
    pub(crate) first_violation: Option<(NodeId, String)>,
}

impl RepeatedScript {
    pub(crate) const fn new(service: String, name: String) -> Self {
        Self { service, name, replicas: Vec::new(), waited: Span::ZERO, first_violation: None }
    }

    /// Takes in a round. Only a check that succeeds on the same replica can clear a violation.
    pub(crate) fn add_round(&mut self, results: Vec<(NodeId, ScriptResult)>, waited: Span) {
        let is_cleared = |node: NodeId| {
            results.iter().any(|(other, it)| *other == node && matches!(it, ScriptResult::Finished(_)))
        };
        let standing = self.violations().filter(|&(node, _)| !is_cleared(node));
        let mut replicas =
            Vec::from_iter(standing.map(|(node, output)| (node, ScriptResult::Finished(output.to_owned()))));

        for (node, result) in results {
            if replicas.iter().all(|(other, _)| *other != node) {
                replicas.push((node, result));
            }
        }
        replicas.sort_by_key(|&(node, _)| node);

        self.replicas = replicas;
        self.waited = waited;
        if self.first_violation.is_none() {
            let first = self.violations().next().map(|(node, output)| (node, output.to_owned()));
            self.first_violation = first;
        }
    }

    pub(crate) fn violations(&self) -> impl Iterator<Item = (NodeId, &str)> {
        self.replicas.iter().filter_map(|(node, result)| match result {
            ScriptResult::Finished(output) if !output.is_empty() => Some((*node, output.as_str())),
            ScriptResult::Finished(_) | ScriptResult::Failed(_) => None,
        })
    }
}
