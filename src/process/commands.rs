//! The commands from the folder `tests`: which may start, what they print, and how they end.

use std::collections::VecDeque;

use partita_host::{NodeId, NotDone, Reply, Request, RequestId, Value};
use partita_kernel::{Time, stable_hash};
use partita_store::commands::{CommandKind, CommandResult, CommandRun, Contact, patience_with};
use partita_tracer::protocol::{Exit, Input, JobId, SocketUse};

use crate::lock;
use crate::log::{Source, shortened};
use crate::machine::{Event, Machine, describe_exit, is_broken_script};

/// The last lines of a test runner are often only counts. So a quotation also has the first lines that name a failure.
const QUOTED_FAILURES: usize = 6;
const QUOTED_LAST_LINES: usize = 8;

/// The lines of a command that a report may quote, with their numbers.
#[derive(Debug, Default)]
struct Excerpt {
    failures: Vec<(usize, String)>,
    last: VecDeque<(usize, String)>,
    count: usize,
}

impl Excerpt {
    fn add(&mut self, text: &str) {
        if text.trim().is_empty() {
            return;
        }
        self.count += 1;

        let lower = text.to_lowercase();
        let names_failure =
            ["error:", "exception:", "fail ", "fail:", "failed", "not ok", "panic:", "●", "✖", "expected"];

        // The name of a test that passes may mention a failure.
        let is_pass = ["✔", "✓", "ok "].iter().any(|mark| lower.trim_start().starts_with(mark));
        if self.failures.len() < QUOTED_FAILURES && !is_pass && names_failure.iter().any(|word| lower.contains(word))
        {
            self.failures.push((self.count, shortened(text)));
        }
        self.last.push_back((self.count, shortened(text)));
        if self.last.len() > QUOTED_LAST_LINES {
            self.last.pop_front();
        }
    }

    fn quote(&self) -> String {
        let Some(&(first_of_last, _)) = self.last.front() else { return "It has printed nothing.".to_owned() };
        let earlier = self.failures.iter().filter(|&&(number, _)| number < first_of_last);

        let mut text = "It printed:".to_owned();
        let mut previous = 0;
        for (number, line) in earlier.chain(&self.last) {
            let gap = if *number > previous + 1 { "\n| ..." } else { "" };
            text += &format!("{gap}\n| {line}");
            previous = *number;
        }
        text
    }
}

#[derive(Debug)]
pub(crate) struct RunningCommand {
    node: NodeId,
    job: JobId,
    pub(crate) name: String,
    started: Time,
    /// The time from which it hangs.
    pub(crate) deadline: Time,
    request: Option<RequestId>,
    is_killed: bool,
    has_called_server: bool,
    has_used_file: bool,
    excerpt: Excerpt,
}

impl RunningCommand {
    /// Whether it is a test that has lost its place to the next one. Only a template's own rules keep its commands apart.
    fn is_abandoned(&self, now: Time) -> bool {
        CommandKind::of(&self.name) == CommandKind::Plain && now >= self.deadline
    }
}

/// The commands of all machines of a run. Its times count from the start of the boot.
#[derive(Debug, Default)]
pub(crate) struct Commands {
    pub(crate) running: Vec<RunningCommand>,
    pub(crate) ended: Vec<CommandRun>,
    /// The kinds that operations have started so far.
    started_kinds: Vec<CommandKind>,
    requests: u64,
}

impl Commands {
    fn may_start(&self, kind: CommandKind, now: Time) -> bool {
        use CommandKind::{Anytime, SingletonDriver};
        let shares_run_with_singleton = kind != Anytime
            && self.started_kinds.iter().any(|&it| it == SingletonDriver || kind == SingletonDriver && it != Anytime);

        let mut rivals = self.running.iter().filter(|other| !other.is_abandoned(now));
        !shares_run_with_singleton && rivals.all(|other| kind.may_overlap_with(CommandKind::of(&other.name)))
    }

    fn find(&mut self, node: NodeId, job: JobId) -> Option<&mut RunningCommand> {
        self.running.iter_mut().find(|command| command.node == node && command.job == job)
    }
}

impl Machine {
    /// Starts one of the commands that a request names.
    pub(crate) fn start_operation(&mut self, id: RequestId, request: &Request) -> Result<(), NotDone> {
        let now = self.sockets.stack.now;
        let mut names = self.replica.service.program.commands_for(request);
        if names.is_empty() {
            return Err(NotDone::Unsupported);
        }

        let mut commands = lock(&self.shared.commands);
        names.retain(|name| commands.may_start(CommandKind::of(name), now));
        if names.is_empty() {
            return Err(NotDone::Overloaded);
        }

        commands.requests += 1;
        let choice = stable_hash(&(self.shared.seed, commands.requests)) % names.len() as u64;
        let name = names[choice as usize].to_owned();
        if !commands.started_kinds.contains(&CommandKind::of(&name)) {
            commands.started_kinds.push(CommandKind::of(&name));
        }
        drop(commands);

        self.kill_commands(|command| command.is_abandoned(now));
        self.start_command(&name, Some(id));
        Ok(())
    }

    pub(crate) fn start_command(&mut self, name: &str, request: Option<RequestId>) {
        self.note(Source::Partita, format!("tests/{name} starts"));
        let job = self.start_script(Source::Test, &format!("tests/{name}"));

        let started = self.sockets.stack.now;
        let mut commands = lock(&self.shared.commands);
        let deadline = started + patience_with(name, &commands.ended);
        commands.running.push(RunningCommand {
            node: self.replica.node,
            job,
            name: name.to_owned(),
            started,
            deadline,
            request,
            is_killed: false,
            has_called_server: false,
            has_used_file: false,
            excerpt: Excerpt::default(),
        });
    }

    /// Kills some commands of this machine in its next slice. Returns whether there are any.
    pub(crate) fn kill_commands(&mut self, is_meant: impl Fn(&RunningCommand) -> bool) -> bool {
        let earlier_inputs = self.inputs.len();
        for command in &mut lock(&self.shared.commands).running {
            if command.node == self.replica.node && !command.is_killed && is_meant(command) {
                command.is_killed = true;
                self.inputs.push(Input::Kill { job: command.job });
            }
        }
        self.inputs.len() > earlier_inputs
    }

    pub(crate) fn note_line_of_command(&self, job: JobId, text: &str) {
        if let Some(command) = lock(&self.shared.commands).find(self.replica.node, job) {
            command.excerpt.add(text);
        }
    }

    pub(crate) fn note_socket_use(&mut self, job: JobId, socket_use: SocketUse) {
        match socket_use {
            SocketUse::Serves => self.has_served |= job == self.server_job,
            // On a machine without a server, a test runner has only called its own workers or mocks.
            SocketUse::CallsOwnMachine if !self.has_served => {}
            SocketUse::CallsOwnMachine | SocketUse::CallsOtherMachine => {
                if let Some(command) = lock(&self.shared.commands).find(self.replica.node, job) {
                    command.has_called_server = true;
                }
            }
        }
    }

    pub(crate) fn note_file_use(&self, job: JobId) {
        if let Some(command) = lock(&self.shared.commands).find(self.replica.node, job) {
            command.has_used_file = true;
        }
    }

    /// Records the end of a command, which has no exit if its machine has crashed. Returns the answer to its operation.
    pub(crate) fn end_command(&mut self, job: JobId, exit: Option<&Exit>) -> Option<Event> {
        let node = self.replica.node;
        let now = self.sockets.stack.now;
        let mut commands = lock(&self.shared.commands);
        let command = commands.running.extract_if(.., |it| it.node == node && it.job == job).next()?;

        let result = match exit {
            Some(Exit::Code(0)) => CommandResult::Passed,
            _ if command.is_killed => CommandResult::Overdue,
            Some(exit) if is_broken_script(exit) => CommandResult::Broken(describe_exit(exit)),
            Some(exit) => CommandResult::Failed(describe_exit(exit)),
            None => CommandResult::Interrupted,
        };

        // A system without any server, such as an embedded database, can only be tested through its files.
        let has_servers = self.has_served || self.sockets.stack.names.services.len() > 1;
        let contact = match has_servers {
            true if !command.has_called_server => Contact::NoServer,
            false if !command.has_called_server && !command.has_used_file => Contact::NoFile,
            _ => Contact::Made,
        };

        let run = CommandRun {
            node,
            name: command.name,
            is_of_boot: self.sites.is_none(),
            ended: if self.sites.is_none() { Time::ZERO } else { self.host_time(now) },
            length: now.since(command.started),
            output: command.excerpt.quote(),
            contact,
            result,
        };

        let sentence = format!("tests/{} {}", run.name, run.how());
        let reply = if run.has_passed() { Reply::Ok(Value::Nil) } else { Reply::Unknown(sentence.clone()) };
        commands.ended.push(run);
        drop(commands);

        self.note(Source::Partita, sentence);
        command.request.map(|id| Event::Answer(id, reply))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_quotation_has_the_first_failures_and_the_last_lines() {
        let mut excerpt = Excerpt::default();
        assert_eq!(excerpt.quote(), "It has printed nothing.");

        ["ok 1", "not ok 2", " ", "ok 3"].iter().for_each(|line| excerpt.add(line));
        assert_eq!(excerpt.quote(), "It printed:\n| ok 1\n| not ok 2\n| ok 3");

        (0..QUOTED_LAST_LINES).for_each(|_| excerpt.add("#"));
        assert_eq!(excerpt.quote(), format!("It printed:\n| ...\n| not ok 2\n| ...{}", "\n| #".repeat(8)));
    }
}
