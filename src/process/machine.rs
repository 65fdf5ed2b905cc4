//! Partita's side of one machine of the tracer: its jobs, their lines, and the slices in which it runs.
//!
//! A slice takes simulated time, so its outputs are held until its end. The boot and the node both drive a machine through
//! [`Machine::advance`].

use std::collections::{BTreeMap, BTreeSet};
use std::sync::{Arc, Mutex};

use partita_host::{End, FaultId, NodeId, Reply, RequestId};
use partita_kernel::{Span, Time, stable_hash};
use partita_store::ProcessExit;
use partita_tracer::protocol::{
    Clocks, Command, DiskError, Exit, Input, JobId, Output, PROGRAMS_FOLDER, Response, Slice,
};
use partita_tracer::{Tracer, TracerError};

use crate::assertions;
use crate::client::{Conversation, Question};
use crate::lock;
use crate::log::{Log, Source, printable, shortened};
use crate::replica::{Replica, Shared};
use crate::setup::Setup;
use crate::shutdown::Shutdown;
use crate::sites::{Outlet, Sites};
use crate::sockets::Sockets;

/// The monotonic time at the start of the boot. Some programs take a time near zero for "never".
const UPTIME: Span = Span::from_secs(1_000);

/// A longer line of a log is split, and a longer answer of a client is an error.
const LONGEST_LINE: usize = 64 << 10;
const LONGEST_ANSWER: usize = 16 << 20;

/// A check may print this many violations. The others are only in the log.
const MOST_VIOLATIONS: usize = 20;

#[derive(Debug)]
pub(crate) enum Event {
    Answer(RequestId, Reply),
    Ended(Source, Exit),
    FatalSignal { signal: String, command: String },
    ReachedSite(Arc<str>),
    DiskFaultHit(FaultId),
}

#[derive(Debug)]
struct Job {
    source: Source,
    /// The unfinished lines of its standard output and of its standard error.
    unfinished: [Vec<u8>; 2],
}

/// The times at which a machine has to be advanced again, on the host's clocks.
#[derive(Clone, Copy, Debug, Default)]
pub(crate) struct Wakeup {
    pub(crate) monotonic: Option<u64>,
    pub(crate) wall: Option<u64>,
    /// The hash of the outputs that take effect at the monotonic time, if there are any.
    pub(crate) checksum: Option<u64>,
}

#[derive(Debug)]
pub(crate) struct Machine {
    pub(crate) replica: Replica,
    pub(crate) shared: Arc<Shared>,
    pub(crate) sockets: Sockets,
    pub(crate) log: Log,
    /// The length of the boot, once it is over. The machine's clocks and its stack stay ahead of the host's by that much.
    pub(crate) boot: Span,
    pub(crate) executables: BTreeSet<String>,
    pub(crate) host_files: Vec<(String, u64)>,
    pub(crate) setup: Option<Arc<Setup>>,
    /// The time at which its server has started, on the clock of its stack; `None` while it has none.
    started: Option<Time>,
    pub(crate) server_job: JobId,
    /// Whether its server has ever waited for peers on a socket.
    pub(crate) has_served: bool,
    pub(crate) shutdown: Shutdown,
    pub(crate) exits: Vec<ProcessExit>,
    /// Whether the next kill only clears up after an exit.
    pub(crate) has_exited: bool,
    pub(crate) system_calls: u64,
    /// The crash points, once the boot is over.
    pub(crate) sites: Option<Sites>,
    /// The errors that faults of the disk have given the present processes. After one, they may give up on purpose.
    pub(crate) disk_errors: BTreeSet<DiskError>,
    /// The lines that the latest check has printed, and its exit once it has ended.
    pub(crate) violations: Vec<String>,
    pub(crate) check_exit: Option<Exit>,
    tracer: Arc<Mutex<Tracer>>,
    conversation: Conversation,
    jobs: BTreeMap<JobId, Job>,
    started_jobs: JobId,
    pub(crate) inputs: Vec<Input>,
    /// The latest slice. Its outputs are taken at its end.
    slice: Slice,
    /// A hash of all outputs so far.
    pub(crate) checksum: u64,
}

pub(crate) fn describe_exit(exit: &Exit) -> String {
    match exit {
        Exit::Code(code) => format!("exited with code {code}"),
        Exit::Signal(signal) => format!("was killed by {signal}"),
        Exit::NotStarted(reason) => {
            format!("could not be started ({reason}; machines do not see the host's /tmp and /run)")
        }
    }
}

/// Whether a script has failed in a way that another try cannot mend. A shell uses these codes for a command that it cannot run.
pub(crate) const fn is_broken_script(exit: &Exit) -> bool {
    matches!(exit, Exit::NotStarted(_) | Exit::Code(126 | 127))
}

impl Machine {
    pub(crate) fn new(replica: Replica, sockets: Sockets, tracer: Arc<Mutex<Tracer>>, shared: Arc<Shared>) -> Self {
        Self {
            replica,
            conversation: Conversation::new(Arc::clone(&shared.sets)),
            shared,
            sockets,
            log: Log::default(),
            boot: Span::ZERO,
            executables: BTreeSet::new(),
            host_files: Vec::new(),
            setup: None,
            started: None,
            server_job: 0,
            has_served: false,
            shutdown: Shutdown::NotRequested,
            exits: Vec::new(),
            has_exited: false,
            system_calls: 0,
            sites: None,
            disk_errors: BTreeSet::new(),
            violations: Vec::new(),
            check_exit: None,
            tracer,
            jobs: BTreeMap::new(),
            started_jobs: 0,
            inputs: Vec::new(),
            slice: Slice::default(),
            checksum: 0,
        }
    }

    pub(crate) fn tell_tracer(&self, command: &Command) -> Result<Response, TracerError> {
        lock(&self.tracer).ask(command)
    }

    pub(crate) const fn set_time(&mut self, now: Time) {
        self.sockets.stack.now = Time::from_nanos(now.as_nanos() + self.boot.as_nanos());
    }

    /// Turns a time of the stack into one of the host. The boot counts as time zero.
    pub(crate) const fn host_time(&self, at: Time) -> Time {
        Time::from_nanos(at.as_nanos().saturating_sub(self.boot.as_nanos()))
    }

    pub(crate) const fn is_running(&self) -> bool {
        self.started.is_some()
    }

    pub(crate) fn running_since(&self) -> Option<Time> {
        self.started.map(|at| self.host_time(at))
    }

    /// Returns the end of a run in which this machine cannot go on. Both texts follow its name. Without a summary, its code cannot be
    /// simulated.
    pub(crate) fn trouble(&self, summary: Option<&'static str>, explanation: String) -> End {
        End::unsupported(self.replica.node, summary, explanation)
    }

    /// Ends the run when the machine is next advanced, because of an action that cannot be simulated.
    pub(crate) fn refuse(&mut self, action: String) {
        self.slice.refusal = Some(action);
    }

    /// Returns whether the machine has to run because of a step of its wall clock.
    pub(crate) fn note_clock_step(&mut self) -> bool {
        if self.slice.watches_wall_clock {
            self.inputs.push(Input::ClockStep);
        }
        self.slice.watches_wall_clock
    }

    pub(crate) fn note_exit(&mut self, exit: &Exit) {
        self.exits.push(ProcessExit {
            node: self.replica.node,
            started: self.running_since().unwrap_or(Time::ZERO),
            at: self.host_time(self.sockets.stack.now),
            how: describe_exit(exit),
            is_error: *exit != Exit::Code(0),
            last_lines: self.log.quote(Source::Run),
            last_error: self.log.last_error(Source::Run),
        });
    }

    pub(crate) fn note(&mut self, source: Source, text: String) {
        self.log.add(self.sockets.stack.now, source, text);
    }

    /// Starts a script of the program in the next slice.
    pub(crate) fn start_script(&mut self, source: Source, script: &str) -> JobId {
        // An SDK may print a notice, which would count as an answer or a violation.
        let mut environment = self.replica.environment.clone();
        if self.shared.reads_assertions && matches!(source, Source::Run | Source::Test) {
            environment.extend(assertions::variables());
        }

        self.started_jobs += 1;
        self.jobs.insert(self.started_jobs, Job { source, unfinished: Default::default() });
        self.inputs.push(Input::Start {
            job: self.started_jobs,
            executable: format!("{PROGRAMS_FOLDER}/{}/{script}", self.replica.service.program.name),
            environment,
            has_input: source == Source::Client,
        });
        self.started_jobs
    }

    /// Starts a check in the next slice, and returns the node. An earlier check that has not ended is ignored from now on.
    pub(crate) fn start_check(&mut self, name: &str) -> NodeId {
        self.jobs.retain(|_, job| job.source != Source::Check);
        self.violations.clear();
        self.check_exit = None;
        self.start_script(Source::Check, &format!("checks/{name}"));
        self.replica.node
    }

    pub(crate) fn is_checking(&self) -> bool {
        self.jobs.values().any(|job| job.source == Source::Check)
    }

    pub(crate) fn start_server(&mut self) {
        self.started = Some(self.sockets.stack.now);
        self.server_job = self.start_script(Source::Run, "run");
        if self.replica.service.program.has_client {
            self.start_script(Source::Client, "client");
        }
    }

    /// Passes a request to the client, and returns whether it has a form for it.
    pub(crate) fn ask(&mut self, question: &Question<'_>) -> bool {
        let Some((&job, _)) = self.jobs.iter().find(|(_, job)| job.source == Source::Client) else { return false };
        let Some(line) = self.conversation.ask(question) else { return false };
        self.note(Source::Exchange, format!("> {line}"));
        self.inputs.push(Input::StandardInput { job, bytes: (line + "\n").into_bytes().into() });
        true
    }

    /// Takes the outputs of a slice that has ended, and runs the next one if there is a reason to. `clocks` are the host's.
    pub(crate) fn advance(&mut self, clocks: Clocks) -> Result<Vec<Event>, End> {
        let clocks =
            Clocks { monotonic: clocks.monotonic + self.monotonic_lead(), wall: clocks.wall + self.boot.as_nanos() };
        if !self.slice.outputs.is_empty() && clocks.monotonic < self.slice.end {
            return Ok(Vec::new());
        }

        let mut events = Vec::new();
        for output in std::mem::take(&mut self.slice.outputs) {
            self.take_output(output, &mut events)?;
        }
        if let Some(action) = self.slice.refusal.take() {
            self.finish_lines();
            let explanation = format!("cannot go on: {action}. {}", self.log.quote(self.latest_source()));
            return Err(self.trouble(None, explanation));
        }

        self.inputs.extend(self.sockets.take_inputs());
        let is_due = self.slice.next_monotonic.is_some_and(|at| at <= clocks.monotonic)
            || self.slice.next_wall.is_some_and(|at| at <= clocks.wall);
        if is_due || !self.inputs.is_empty() {
            self.run_slice(clocks)?;
        }
        Ok(events)
    }

    fn latest_source(&self) -> Source {
        if self.is_running() { Source::Run } else { Source::Setup }
    }

    /// Returns the monotonic time of the machine, as far as no fault has changed its clock.
    pub(crate) const fn uptime(&self) -> u64 {
        UPTIME.as_nanos() + self.sockets.stack.now.as_nanos()
    }

    const fn monotonic_lead(&self) -> u64 {
        UPTIME.as_nanos() + self.boot.as_nanos()
    }

    fn run_slice(&mut self, clocks: Clocks) -> Result<(), End> {
        let command = Command::Run { machine: self.replica.node.0, clocks, inputs: std::mem::take(&mut self.inputs) };
        match self.tell_tracer(&command) {
            Ok(Response::Ran(slice)) => self.slice = slice,
            Ok(other) => unreachable!("a run has a slice as its response, and not {other:?}"),
            Err(TracerError::Cancelled) => return Err(End::Cancelled),
            Err(TracerError::Failed(reason)) => return Err(self.trouble(None, format!("cannot go on: {reason}."))),
        }

        self.system_calls += self.slice.calls;
        self.host_files.append(&mut self.slice.host_files);
        for (job, socket_use) in std::mem::take(&mut self.slice.socket_uses) {
            self.note_socket_use(job, socket_use);
        }
        for job in std::mem::take(&mut self.slice.disk_users) {
            self.note_file_use(job);
        }
        if !self.slice.outputs.is_empty() {
            self.checksum = stable_hash(&(self.checksum, &self.slice.outputs));
        }
        Ok(())
    }

    pub(crate) fn wakeup(&self) -> Wakeup {
        let on_host = |at: u64| at.saturating_sub(self.monotonic_lead());
        if !self.slice.outputs.is_empty() || self.slice.refusal.is_some() || !self.inputs.is_empty() {
            return Wakeup { monotonic: Some(on_host(self.slice.end)), wall: None, checksum: Some(self.checksum) };
        }
        Wakeup {
            monotonic: self.slice.next_monotonic.map(on_host),
            wall: self.slice.next_wall.map(|at| at.saturating_sub(self.boot.as_nanos())),
            checksum: None,
        }
    }

    fn take_output(&mut self, output: Output, events: &mut Vec<Event>) -> Result<(), End> {
        match output {
            Output::Printed { job, is_error, bytes } => self.take_text(job, is_error, &bytes, events)?,
            Output::Reported { process, bytes } => self.take_report(process, &bytes)?,
            Output::Executed { path } => _ = self.executables.insert(path),
            Output::FatalSignal { job, signal, command } => {
                if self.jobs.get(&job).is_some_and(|job| job.source == Source::Run) {
                    self.finish_lines();
                    events.push(Event::FatalSignal { signal, command });
                }
            }
            Output::Ended { job, exit } => {
                self.finish_lines_of(job);
                let Some(Job { source, .. }) = self.jobs.remove(&job) else { return Ok(()) };
                if source == Source::Check {
                    self.check_exit = Some(exit.clone());
                }
                events.extend(self.end_command(job, Some(&exit)));
                events.push(Event::Ended(source, exit));
            }
            Output::CrashPoint { call, previous, nanos } => {
                let now = self.host_time(self.sockets.stack.now);
                let end = now + Span::from_nanos(nanos);
                let site = self.sites.as_mut().map(|sites| sites.note_call(call, previous.as_ref(), now, end));
                events.extend(site.map(Event::ReachedSite));
            }
            Output::DiskFaultHit { fault, error } => {
                error.into_iter().for_each(|error| self.note_disk_error(error));
                events.push(Event::DiskFaultHit(FaultId(fault)));
            }
            other => {
                if self.sockets.sends_to_other_machine(&other) {
                    events.extend(self.note_output(Outlet::Send));
                }
                self.sockets.apply(other);
            }
        }
        Ok(())
    }

    fn take_report(&self, process: i32, bytes: &[u8]) -> Result<(), End> {
        let at = if self.sites.is_some() { self.host_time(self.sockets.stack.now) } else { Time::ZERO };
        lock(&self.shared.assertions).take(self.replica.node, process, at, bytes).map_err(|flaw| {
            self.trouble(Some("reported a malformed assertion"), format!("wrote a line to sdk.jsonl, but {flaw}"))
        })
    }

    fn note_output(&mut self, outlet: Outlet) -> Option<Event> {
        let now = self.host_time(self.sockets.stack.now);
        self.sites.as_mut()?.note_output(outlet, now).map(Event::ReachedSite)
    }

    fn take_text(&mut self, id: JobId, is_error: bool, bytes: &[u8], events: &mut Vec<Event>) -> Result<(), End> {
        for piece in bytes.split_inclusive(|&byte| byte == b'\n') {
            let Some(job) = self.jobs.get_mut(&id) else { return Ok(()) };
            let is_answer = job.source == Source::Client && !is_error;
            let unfinished = &mut job.unfinished[usize::from(is_error)];
            unfinished.extend(piece);
            if !piece.ends_with(b"\n") && unfinished.len() <= if is_answer { LONGEST_ANSWER } else { LONGEST_LINE } {
                continue;
            }

            let line = std::mem::take(unfinished);
            let source = job.source;
            if !is_answer {
                self.take_line(id, source, is_error, &line);
            } else if !line.trim_ascii().is_empty() {
                events.push(self.take_answer(line.trim_ascii())?);
                events.extend(self.note_output(Outlet::Answer));
            }
        }
        Ok(())
    }

    fn take_line(&mut self, job: JobId, source: Source, is_error: bool, line: &[u8]) {
        let text = printable(line.strip_suffix(b"\n").unwrap_or(line));
        if source == Source::Check && !is_error && !text.trim().is_empty() && self.violations.len() < MOST_VIOLATIONS
        {
            self.violations.push(shortened(&text));
        }
        if source == Source::Test {
            self.note_line_of_command(job, &text);
        }
        self.note(source, text);
    }

    fn take_answer(&mut self, line: &[u8]) -> Result<Event, End> {
        let text = printable(line);
        self.note(Source::Exchange, format!("< {text}"));
        match self.conversation.read_answer(line) {
            Ok((id, reply)) => Ok(Event::Answer(id, reply)),
            Err(flaw) => {
                let explanation = format!(
                    "got a line from its `client` that is no answer: {flaw}. The line is:\n| {}\n{}",
                    shortened(&text),
                    self.log.quote(Source::Client)
                );
                Err(self.trouble(Some("has a client that printed a malformed line"), explanation))
            }
        }
    }

    fn finish_lines_of(&mut self, id: JobId) {
        let Some(job) = self.jobs.get_mut(&id) else { return };
        let source = job.source;
        for (line, is_error) in std::mem::take(&mut job.unfinished).into_iter().zip([false, true]) {
            if !line.is_empty() {
                self.take_line(id, source, is_error, &line);
            }
        }
    }

    /// Adds the lines that have no end yet to the log.
    pub(crate) fn finish_lines(&mut self) {
        Vec::from_iter(self.jobs.keys().copied()).into_iter().for_each(|job| self.finish_lines_of(job));
    }

    pub(crate) fn client_has_ended(&self, exit: &Exit) -> End {
        let explanation = format!(
            "lost its `client`, which {}. A client starts together with its server, and has to outlive all errors. {}",
            describe_exit(exit),
            self.log.quote(Source::Client)
        );
        self.trouble(Some("has a client that ended"), explanation)
    }

    /// Kills all processes. The kernel still sends what they have written, unless the machine is silent.
    pub(crate) fn kill(&mut self, is_silent: bool) {
        let Slice { outputs, refusal, .. } = std::mem::take(&mut self.slice);
        self.slice.refusal = refusal;
        for output in outputs {
            // An answer that nobody takes is lost with its client.
            _ = self.take_output(output, &mut Vec::new());
        }
        self.finish_lines();
        self.sockets.close_all(is_silent);

        let now = self.host_time(self.sockets.stack.now);
        let site = self.sites.as_mut().and_then(|sites| sites.note_kill(now));
        if let (Some(site), false) = (site, std::mem::take(&mut self.has_exited)) {
            self.note(Source::Fault, format!("the crash comes {site}"));
        }

        // A tracer that has failed says so again at the next slice.
        _ = self.tell_tracer(&Command::Kill { machine: self.replica.node.0, is_silent });
        self.conversation.forget_open_requests();
        for job in std::mem::take(&mut self.jobs).into_keys() {
            self.end_command(job, None);
        }
        lock(&self.shared.assertions).forget_unfinished_lines(self.replica.node);
        self.inputs.retain(|input| matches!(input, Input::DiskFaults(_)));
        self.disk_errors.clear();
        self.started = None;
        self.shutdown = Shutdown::NotRequested;
    }
}
