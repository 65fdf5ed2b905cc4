//! The last stage of a run with processes: the checks from the folders of their programs, and the waits for their exits.
//!
//! These take place in a continuation of the run, so that they change none of its figures.

mod commands;

use partita_host::{End, NodeId, Simulation, Step, class};
use partita_kernel::{Span, Time};
use partita_store::{ExternalRun, ProcessExit, ScriptResult};

use crate::model::descriptor::JudgedBy;
use crate::model::scenario::Scenario;
use crate::observe::aftermath::{Aftermath, CrashLoop, RepeatedScript};
use crate::observe::finished::FinishedRun;
use crate::run::rounds::{Rounds, SHORT_WAIT};

/// A server is back once it has run for this long, and for twice as long as before its last error.
const STABLE_LIFE: Span = Span::from_secs(10);

/// This many exits in a row are no accident of timing.
const LONG_LOOP: usize = 20;

struct Continuation<'a> {
    run: &'a FinishedRun<'a>,
    processes: &'a dyn ExternalRun,
    simulation: Simulation,
    ended_early: Option<End>,
}

/// Returns the service and the name of each check that the hypothesis needs.
fn wanted_scripts(scenario: &Scenario) -> Vec<(String, String)> {
    let mut wanted = Vec::new();
    for clause in scenario.hypothesis.clauses() {
        if let (JudgedBy::Script(name), Some(service)) = (&clause.what.judged_by, &clause.subject) {
            wanted.push((service.value.clone(), name.value.clone()));
        }
    }
    wanted
}

pub(super) fn follow_processes(run: &mut FinishedRun<'_>) {
    let Some(processes) = run.processes.clone() else { return };
    let scripts = wanted_scripts(run.scenario);
    let exits = processes.exits();
    let is_needed = !scripts.is_empty()
        || !run.scenario.tests().is_empty()
        || run.scenario.reads_assertions()
        || !servers_that_have_to_return(run, &exits).is_empty()
        || may_exceed_exits(run, &exits) && run.keeps_watch_at(run.latest_simulation().now());

    let latest = match &mut run.ending.epilogue {
        _ if run.ended_early.is_some() || !is_needed => None,
        Some(epilogue) if epilogue.ended_early.is_some() => None,
        Some(epilogue) => Some(&mut epilogue.simulation),
        None => Some(&mut run.simulation),
    };
    run.aftermath = match latest.map(|latest| latest.split_off_epilogue(u64::MAX)) {
        Some(simulation) => {
            Continuation { run, processes: &*processes, simulation, ended_early: None }.follow(scripts)
        }
        None => Aftermath {
            exits,
            commands: processes.ended_commands(),
            assertions: processes.assertions(),
            ..Aftermath::default()
        },
    };
}

/// Whether an expectation `exits` still holds, so that a further exit could refute it.
fn may_exceed_exits(run: &FinishedRun<'_>, exits: &[ProcessExit]) -> bool {
    run.scenario.hypothesis.clauses().iter().any(|clause| match (&clause.what.judged_by, &clause.subject) {
        (JudgedBy::Exits(limit), Some(service)) => {
            run.counted_exits(exits, &service.value).len() as u64 <= limit.value
        }
        _ => false,
    })
}

/// Returns the nodes that have exited with an error after a fault, and that have no excuse once the faults have healed.
fn servers_that_have_to_return(run: &FinishedRun<'_>, exits: &[ProcessExit]) -> Vec<NodeId> {
    if exits.is_empty() || run.healed_at().is_none() || exits.iter().any(|exit| run.is_unprovoked(exit)) {
        return Vec::new();
    }

    let wiped = run.wiped_nodes();
    let errors = exits.iter().filter(|exit| exit.is_error && !wiped.contains(exit.node));
    let mut nodes: Vec<_> = errors.map(|exit| exit.node).collect();
    nodes.sort_unstable();
    nodes.dedup();
    nodes
}

impl<'a> Continuation<'a> {
    fn follow(mut self, wanted_scripts: Vec<(String, String)>) -> Aftermath {
        self.finish_running_commands();
        let mut commands = self.processes.ended_commands();

        // A written `settle` is the time of the checks, so they come first.
        let scripts = self.repeat_scripts(wanted_scripts);
        let mut tests = self.repeat_tests();
        commands.extend(self.conclude_assertions(&commands));
        self.watch_for_exits();
        let crash_loops = self.await_servers();

        // The restarts are Partita's own experiment, so nothing that follows them counts against the system.
        let exits = self.processes.exits();
        let assertions = self.processes.assertions();
        let ended_early = self.ended_early.clone();
        self.try_restart(&mut tests);

        let ended_early = ended_early.or(self.ended_early.filter(|end| *end == End::Cancelled));
        Aftermath { exits, crash_loops, scripts, tests, commands, assertions, ended_early }
    }

    fn new_rounds(&self) -> Rounds<'a> {
        Rounds::new(self.run.scenario, Some(self.processes), self.simulation.now())
    }

    /// Returns rounds that end sooner by the time that has passed since the end of the run.
    fn remaining_rounds(&self) -> Rounds<'a> {
        self.new_rounds().since(self.run.ending.sealed.at, self.run.system_calls)
    }

    fn watch_for_exits(&mut self) {
        let mut rounds = self.remaining_rounds();
        while self.run.keeps_watch_at(self.simulation.now())
            && may_exceed_exits(self.run, &self.processes.exits())
            && let Some(round) = rounds.next(&mut self.simulation)
            && self.advance_to(round)
        {}
    }

    /// Runs the checks. Without a deadline, it repeats each until it is clean.
    fn repeat_scripts(&mut self, wanted: Vec<(String, String)>) -> Vec<RepeatedScript> {
        let start = self.simulation.now();
        let mut scripts: Vec<_> =
            wanted.into_iter().map(|(service, name)| RepeatedScript::new(service, name)).collect();
        let mut rounds = self.remaining_rounds();

        while let Some(round) = rounds.next(&mut self.simulation)
            && self.advance_to(round)
        {
            for script in &mut scripts {
                if round == start || needs_repeat(script, round.since(start)) {
                    let results = self.processes.run_script(&script.service, &script.name, &mut self.simulation);
                    script.add_round(results, round.since(self.run.ending.sealed.at));
                }
            }

            let is_decided =
                |script: &RepeatedScript| !needs_repeat(script, round.since(start) + Span::from_nanos(1));
            if !self.run.scenario.waits_for_processes() || scripts.iter().all(is_decided) {
                break;
            }
        }
        scripts
    }

    /// Waits until each server that has failed stays up, and returns those that never do.
    fn await_servers(&mut self) -> Vec<CrashLoop> {
        let exits = self.processes.exits();
        let mut nodes = servers_that_have_to_return(self.run, &exits);
        let healed_at = self.run.healed_at().unwrap_or(Time::ZERO);

        // A server that has kept exiting during the earlier waits has had that time.
        let has_looped =
            |node: &NodeId| exits.iter().filter(|it| it.node == *node && it.at > healed_at).count() >= LONG_LOOP;
        let mut rounds = if nodes.iter().all(has_looped) { self.remaining_rounds() } else { self.new_rounds() };
        let mut now = self.simulation.now();
        while !nodes.is_empty()
            && let Some(round) = rounds.next(&mut self.simulation)
        {
            if !self.advance_to(round) {
                return Vec::new();
            }
            now = round;
            let exits = self.processes.exits();
            nodes.retain(|&node| !self.is_back(node, &exits, healed_at, now));
        }
        nodes.into_iter().map(|node| CrashLoop { node, since: healed_at, until: now }).collect()
    }

    fn is_back(&self, node: NodeId, exits: &[ProcessExit], healed_at: Time, now: Time) -> bool {
        let Some(last) = exits.iter().rfind(|exit| exit.node == node) else { return true };
        if !last.is_error || last.started >= healed_at && last.at.since(last.started) >= SHORT_WAIT {
            return true;
        }

        let failed_life = if last.started >= healed_at { last.at.since(last.started) } else { Span::ZERO };
        self.processes
            .running_since(node)
            .is_some_and(|start| now.since(start) >= failed_life.times(2).max(STABLE_LIFE))
    }

    /// Returns whether the simulation has reached an instant.
    fn advance_to(&mut self, until: Time) -> bool {
        self.simulation.schedule_token(until, class::CHECK, 0);
        while self.ended_early.is_none() {
            match self.simulation.run_until(until) {
                None | Some(Step::Ended(End::Quiet)) => return true,
                Some(Step::Ended(end)) => self.ended_early = Some(end),
                Some(_) => {}
            }
        }
        false
    }
}

/// A check that prints gets the long wait. One that cannot run at all may be broken, so it gets only the short one.
fn needs_repeat(script: &RepeatedScript, waited: Span) -> bool {
    let has_failed =
        script.replicas.is_empty() || script.replicas.iter().any(|(_, it)| matches!(it, ScriptResult::Failed(_)));
    script.violations().next().is_some() || has_failed && waited <= SHORT_WAIT
}
