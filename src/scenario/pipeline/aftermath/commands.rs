//! The commands that run after the faults: the tries of each test, and the last command of a test template.

use partita_host::NodeId;
use partita_kernel::{Span, stable_hash};
use partita_store::commands::{CommandKind, CommandRun, LEAST_PATIENCE};

use super::Continuation;
use crate::observe::aftermath::RepeatedTest;

/// The end of a command is noticed within this time.
const STEP: Span = Span::from_millis(20);

/// A recovery may violate an assertion. So the servers run for this long after the faults, and for twice the time of their boot.
const WATCH: Span = Span::from_secs(5);

/// After a restart, a test is tried when the servers should be ready, and again after these times.
const RETRIES_AFTER_RESTART: [Span; 2] = [Span::from_secs(10), Span::from_secs(60)];

impl Continuation<'_> {
    /// Lets the commands of the load end, and kills those that hang.
    pub(super) fn finish_running_commands(&mut self) {
        // A driver may loop for ever. A singleton is a whole test, whose assertions may come last.
        let end_of_drivers = self.simulation.now() + LEAST_PATIENCE;
        let deadlines = self.processes.running_commands().into_iter().map(|(name, deadline)| {
            let is_whole_test = matches!(CommandKind::of(&name), CommandKind::Plain | CommandKind::SingletonDriver);
            if is_whole_test { deadline } else { end_of_drivers }
        });
        if let Some(deadline) = deadlines.max() {
            self.await_commands(deadline.since(self.simulation.now()));
        }
    }

    /// Waits until no command runs. After some time, it kills them.
    fn await_commands(&mut self, patience: Span) {
        let deadline = self.simulation.now() + patience;
        while !self.processes.running_commands().is_empty() && self.advance_to(self.simulation.now() + STEP) {
            if self.simulation.now() >= deadline {
                // On a machine that stays paused, even the kill has to wait.
                self.processes.kill_commands(&mut self.simulation);
                self.advance_to(self.simulation.now() + STEP);
                return;
            }
        }
    }

    fn run_command(&mut self, node: NodeId, name: &str) -> Option<CommandRun> {
        if self.ended_early.is_some() || !self.processes.running_commands().is_empty() {
            return None;
        }

        self.processes.start_command(node, name, &mut self.simulation);
        let (_, deadline) = self.processes.running_commands().pop()?;
        self.await_commands(deadline.since(self.simulation.now()));
        self.processes.ended_commands().pop().filter(|_| self.processes.running_commands().is_empty())
    }

    fn live_replica(&self, service: &str) -> Option<NodeId> {
        self.simulation.replicas(service).find(|&node| self.simulation.is_responsive(node))
    }

    fn try_test(&mut self, test: &RepeatedTest) -> Option<CommandRun> {
        self.run_command(self.live_replica(&test.service)?, &test.name)
    }

    /// Tries each test until it passes.
    pub(super) fn repeat_tests(&mut self) -> Vec<RepeatedTest> {
        let new_test = |(service, name): (&str, &str)| RepeatedTest {
            service: service.to_owned(),
            name: name.to_owned(),
            tries: Vec::new(),
            errors: Vec::new(),
            restarted: Vec::new(),
            passes_after_restart: false,
        };
        let mut tests = Vec::from_iter(self.run.scenario.tests().into_iter().map(new_test));

        let mut rounds = self.new_rounds();
        while self.run.healed_at().is_some()
            && !tests.iter().all(RepeatedTest::has_passed)
            && let Some(round) = rounds.next(&mut self.simulation)
            && self.advance_to(round)
        {
            for test in tests.iter_mut().filter(|test| !test.has_passed()) {
                let start = self.simulation.now();
                if let Some(attempt) = self.try_test(test) {
                    test.tries.push(attempt);
                    test.errors = self.processes.logged_errors(start, self.simulation.now());
                }
            }
        }
        tests
    }

    /// Finds out whether the tests that still fail do so because of the memory of a server. Otherwise the cause is in the data, and
    /// may be what an interrupted test has left behind.
    pub(super) fn try_restart(&mut self, tests: &mut [RepeatedTest]) {
        let testers = Vec::from_iter(tests.iter().map(|test| test.service.clone()));
        let mut failing =
            Vec::from_iter(tests.iter_mut().filter(|test| !test.tries.is_empty() && !test.has_passed()));
        if failing.is_empty() || self.ended_early.is_some() {
            return;
        }

        let servers = self.servers_that_keep_data(&testers);
        servers.iter().for_each(|&node| self.simulation.park(node));
        self.advance_to(self.simulation.now() + STEP);
        servers.iter().for_each(|&node| self.simulation.unpark(node));

        for wait in [self.processes.boot_length().times(2)].into_iter().chain(RETRIES_AFTER_RESTART) {
            if servers.is_empty() || failing.is_empty() || !self.advance_to(self.simulation.now() + wait) {
                return;
            }
            for test in &mut failing {
                test.restarted.clone_from(&servers);
                test.passes_after_restart = self.try_test(test).is_some_and(|attempt| attempt.has_passed());
            }
            failing.retain(|test| !test.passes_after_restart);
        }
    }

    /// Returns the servers whose restart should lose no data: the callers of other services, or else those that write to their disks.
    fn servers_that_keep_data(&self, testers: &[String]) -> Vec<NodeId> {
        let mut callers = Vec::new();
        let mut writers = Vec::new();
        for service in self.run.scenario.services.iter().filter(|service| !testers.contains(&service.name)) {
            for node in self.simulation.replicas(&service.name) {
                if !service.what.calls().is_empty() && self.processes.running_since(node).is_some() {
                    callers.push(node);
                } else if !self.processes.crash_points(node, 0).is_empty() {
                    writers.push(node);
                }
            }
        }
        if callers.is_empty() { writers } else { callers }
    }

    /// Watches the recovery, and runs one `eventually_` or `finally_` command. `earlier` are the commands that have ended.
    pub(super) fn conclude_assertions(&mut self, earlier: &[CommandRun]) -> Option<CommandRun> {
        let scenario = self.run.scenario;
        let is_violated = self.processes.assertions().values().any(|assertion| assertion.violation.is_some());
        if !scenario.reads_assertions() || is_violated {
            return None;
        }

        let healed_at = self.run.healed_at()?;
        if scenario.waits_for_processes() {
            let end_of_watch = healed_at + WATCH + self.processes.boot_length().times(2);
            self.advance_to(end_of_watch.max(self.simulation.now()));
        }

        let allows_finally = !earlier.iter().any(CommandRun::rules_out_finally);
        let mut candidates = Vec::new();
        for (service, external) in scenario.external_services() {
            for name in external.commands() {
                let kind = CommandKind::of(name);
                if kind == CommandKind::Eventually || kind == CommandKind::Finally && allows_finally {
                    candidates.extend(self.live_replica(service).map(|node| (node, name)));
                }
            }
        }

        let choice = stable_hash(&(self.run.seed, "last command")).checked_rem(candidates.len() as u64)?;
        let (node, name) = candidates[choice as usize];
        self.run_command(node, name)
    }
}
