//! One machine: its processes, its clocks, and the loop that gives its threads their turns.

pub mod clock;
pub mod crash_points;
mod instructions;
mod jobs;
mod lifecycle;
mod pace;
mod signals;
mod spins;
mod stops;
pub mod thread;
pub mod timers;
mod turn;
mod waits;

use std::collections::{BTreeMap, BTreeSet, VecDeque};
use std::io;
use std::net::Ipv4Addr;
use std::os::fd::AsFd;

use nix::sys::epoll::{Epoll, EpollCreateFlags, EpollEvent, EpollFlags, EpollTimeout};
use partita_kernel::{Draw, SplitMix64};

use crate::calls::disk_faults::DiskFaults;
use crate::calls::metadata::FileIdentities;
use crate::disk::Disk;
use crate::failure::{Errno, Failure, Result};
use crate::net::{Network, WaitingConnection};
use crate::protocol::{Clocks, DiskLoss, Input, JobId, Output, PackedFile, PowerLoss, Slice};
use crate::sandbox::{self, CLOCK_FILE, Sandbox, archive};
use crate::sys::Pid;
use crate::sys::lent_clock::LentClock;
use crate::sys::tracee::Tracee;
use clock::Clock;
use crash_points::Rest;
use jobs::Job;
use pace::Pace;
use stops::Stops;
use thread::{Process, State, Thread};
use timers::{TimerKey, Timers};

/// A machine returns to Partita after this much of its time. That bounds the delay of its inputs and outputs.
const SLICE_NANOS: u64 = 100_000;

/// It also returns once it has this many bytes for the network, so that Partita can hold back a fast sender.
const SLICE_BYTES: usize = 64 << 10;

/// While other threads are ready, the waiting ones get another try after this many turns.
const TURNS_BETWEEN_RETRIES: u64 = 16;

/// A descriptor of the tracer whose other end a process has.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub enum Channel {
    Socket(u64),
    Timer(u64),
    Job(JobId),
}

impl Channel {
    const fn token(self) -> u64 {
        match self {
            Self::Socket(id) => id << 2,
            Self::Timer(id) => id << 2 | 1,
            Self::Job(id) => (id as u64) << 2 | 2,
        }
    }

    const fn of_token(token: u64) -> Self {
        match token & 3 {
            0 => Self::Socket(token >> 2),
            1 => Self::Timer(token >> 2),
            _ => Self::Job((token >> 2) as JobId),
        }
    }
}

pub struct Machine {
    pub sandbox: Sandbox,
    pub seed: u64,
    pub clock: Clock,
    pub threads: BTreeMap<Tracee, Thread>,
    pub processes: BTreeMap<Pid, Process>,
    pub network: Network,
    pub timers: Timers,
    pub files: FileIdentities,
    pub disk: Disk,
    pub disk_faults: DiskFaults,
    pub outputs: Vec<Output>,
    /// Counts the events that may have ended a wait in the kernel.
    pub activity: u64,
    /// The bytes that this slice has for the network.
    pub relayed_bytes: usize,
    pub has_signal_descriptor: bool,
    activity_at_io_signals: u64,
    pace: Pace,
    rest: Rest,
    calls_of_slice: u64,
    lent_clock: LentClock,
    /// A test switches this off, to show that the readings do not depend on it.
    lends_readings: bool,
    entropy: SplitMix64,
    schedule: SplitMix64,
    serial: u64,
    jobs: BTreeMap<JobId, Job>,
    stops: Stops,
    /// The threads that have to take a signal before any other thread can.
    urgent: VecDeque<Tracee>,
    channels: Epoll,
    executables: BTreeSet<String>,
    processor_features: BTreeMap<[u32; 2], [u32; 4]>,
}

impl Machine {
    pub fn new(sandbox: Sandbox, address: Ipv4Addr, seed: u64) -> io::Result<Self> {
        let mut schedule = SplitMix64::new(seed);
        Ok(Self {
            network: Network::new(&sandbox, address)?,
            files: FileIdentities::new()?,
            disk: Disk::new(sandbox.data_folder(), seed),
            lent_clock: LentClock::create(&sandbox.disk_entry(CLOCK_FILE))?,
            #[expect(clippy::disallowed_methods, reason = "it changes no result")]
            lends_readings: std::env::var_os("PARTITA_STOP_AT_CLOCKS").is_none(),
            sandbox,
            seed,
            clock: Clock::default(),
            threads: BTreeMap::new(),
            processes: BTreeMap::new(),
            timers: Timers::default(),
            outputs: Vec::new(),
            activity: 0,
            relayed_bytes: 0,
            has_signal_descriptor: false,
            activity_at_io_signals: 0,
            pace: Pace::default(),
            rest: Rest::None,
            disk_faults: DiskFaults::default(),
            calls_of_slice: 0,
            entropy: SplitMix64::new(schedule.next_u64()),
            schedule,
            serial: 0,
            jobs: BTreeMap::new(),
            stops: Stops::default(),
            urgent: VecDeque::new(),
            channels: Epoll::new(EpollCreateFlags::EPOLL_CLOEXEC)?,
            executables: BTreeSet::new(),
            processor_features: BTreeMap::new(),
        })
    }

    /// Returns a number that is larger than all earlier ones of this machine.
    pub const fn next_serial(&mut self) -> u64 {
        self.serial += 1;
        self.serial
    }

    pub fn random_bytes(&mut self, length: usize) -> Vec<u8> {
        let words = std::iter::repeat_with(|| self.entropy.next_u64());
        words.flat_map(u64::to_le_bytes).take(length).collect()
    }

    pub fn watch(&self, descriptor: impl AsFd, channel: Channel) -> Result<()> {
        let events = EpollFlags::EPOLLIN | EpollFlags::EPOLLOUT | EpollFlags::EPOLLET;
        Ok(self.channels.add(descriptor, EpollEvent::new(events, channel.token()))?)
    }

    pub fn run_slice(&mut self, clocks: Clocks, inputs: Vec<Input>) -> io::Result<Slice> {
        self.clock.set(clocks);
        self.relayed_bytes = 0;
        self.disk.write_back(self.clock.now)?;

        let result = inputs.into_iter().try_for_each(|input| self.apply(input)).and_then(|()| self.run_threads());
        let refusal = match result {
            Ok(()) => None,
            Err(Failure::Refused { command, action }) => {
                // The last lines of the log belong to the explanation.
                _ = self.collect();
                Some(format!("{command} {action}"))
            }
            Err(failure) => return Err(self.internal_error(&failure)),
        };

        let (next_monotonic, next_wall) = self.next_deadlines();
        Ok(Slice {
            end: self.clock.now,
            outputs: std::mem::take(&mut self.outputs),
            next_monotonic,
            next_wall,
            host_files: std::mem::take(&mut self.files.news_of_host),
            socket_uses: std::mem::take(&mut self.network.uses),
            disk_users: std::mem::take(&mut self.files.disk_users),
            calls: std::mem::take(&mut self.calls_of_slice),
            watches_wall_clock: self.timers.watch_wall_clock(),
            refusal,
        })
    }

    fn internal_error(&self, failure: &Failure) -> io::Error {
        let cause = match failure {
            Failure::Internal(error) => error.to_string(),
            other => format!("{other:?}"),
        };
        io::Error::other(format!("the tracer has failed on {}: {cause}", self.sandbox.name))
    }

    fn apply(&mut self, input: Input) -> Result<()> {
        self.activity += 1;
        self.pace.note_news();
        match input {
            Input::Start { job, executable, environment, has_input } => {
                self.start_job(job, &executable, &environment, has_input)
            }
            Input::StandardInput { job, bytes } => self.feed_job(job, &bytes),
            Input::Terminate { job } => self.terminate_job(job),
            Input::Kill { job } => self.kill_job(job),
            Input::Connected { stream } => self.finish_handshake(stream),
            Input::Incoming { stream, listener, local, peer } => {
                self.receive_connection(listener, WaitingConnection { stream, local, peer });
                Ok(())
            }
            Input::Readable { stream } => {
                self.stop_deferring(stream);
                Ok(())
            }
            Input::Received { stream, bytes } => self.deliver_bytes(stream, bytes.into_vec()),
            Input::EndOfStream { stream } => self.deliver_end(stream),
            Input::Failed { stream, errno } => self.fail_stream(stream, Errno::from_raw(errno)),
            Input::HoldBack { stream, is_held } => self.hold_back(stream, is_held),
            Input::Flushed { stream } => self.finish_lingering(stream),
            Input::Datagram { from, to, bytes } => self.deliver_datagram(from, to, &bytes),
            Input::Unreachable { from, to } => self.network.report_closed_port(from, to),
            Input::ClockStep => {
                self.timers.note_step_of_wall_clock();
                Ok(())
            }
            Input::DiskFaults(faults) => {
                self.replace_disk_faults(faults);
                Ok(())
            }
        }
    }

    fn run_threads(&mut self) -> Result<()> {
        let end = self.clock.now + SLICE_NANOS;
        for turn in 1.. {
            self.fire_timers()?;
            self.end_delays()?;
            if turn % TURNS_BETWEEN_RETRIES == 0 || self.ready_threads().next().is_none() {
                self.collect()?;
                self.retry_waits()?;
            }
            self.expire_waits()?;

            if self.update_rest() || self.clock.now >= end || self.relayed_bytes >= SLICE_BYTES {
                break;
            }
            if let Some(thread) = self.choose_thread() {
                self.run_turn(thread)?;
                continue;
            }

            if !self.threads.values().any(|thread| matches!(thread.state, State::Yielding(_))) {
                self.pace = Pace::default();
            }

            // A short sleep is not worth a return to Partita, unless that has something to do.
            match self.next_deadlines().0 {
                Some(next) if next < end && self.outputs.is_empty() => self.clock.now = next,
                _ => break,
            }
        }

        self.collect()?;
        self.retry_waits()
    }

    fn ready_threads(&self) -> impl Iterator<Item = Tracee> {
        let is_ready =
            |thread: &Thread| matches!(thread.state, State::Ready) && !self.processes[&thread.process].is_stopped;
        self.threads.iter().filter(move |(_, thread)| is_ready(thread)).map(|(&tracee, _)| tracee)
    }

    fn choose_thread(&mut self) -> Option<Tracee> {
        let ready: Vec<_> = self.ready_threads().collect();
        while let Some(urgent) = self.urgent.pop_front() {
            if ready.contains(&urgent) {
                return Some(urgent);
            }
        }
        if ready.is_empty() { None } else { Some(ready[self.schedule.below(ready.len() as u64) as usize]) }
    }

    /// Takes whatever processes have written to the tracer's ends, and notices the ends that they have closed.
    pub fn collect(&mut self) -> Result<()> {
        // The kernel's order of events may differ from run to run.
        let mut changed = BTreeMap::new();
        let mut events = [EpollEvent::empty(); 64];
        loop {
            let count = self.channels.wait(&mut events, EpollTimeout::ZERO)?;
            for event in &events[..count] {
                let is_hung_up: &mut bool = changed.entry(Channel::of_token(event.data())).or_default();
                *is_hung_up |= event.events().contains(EpollFlags::EPOLLHUP);
            }
            if count < events.len() {
                break;
            }
        }

        for (channel, is_hung_up) in changed {
            match channel {
                Channel::Socket(id) => self.relay(id, is_hung_up)?,
                Channel::Timer(id) if is_hung_up => _ = self.timers.remove(TimerKey::Descriptor(id)),
                Channel::Timer(_) => {}
                Channel::Job(id) => self.exchange_with_job(id)?,
            }
        }
        Ok(())
    }

    /// Undoes unsynced changes, after all processes were killed.
    pub fn lose_power(&mut self, loss: PowerLoss) -> io::Result<DiskLoss> {
        assert!(self.processes.is_empty(), "a crash kills the processes first");
        self.network.free_ports();

        let (loss, restored) = self.disk.lose_power(PowerLoss { at: loss.at.max(self.clock.now), ..loss })?;
        for (old, new) in restored {
            self.files.set_times([self.sandbox.device, new], self.files.modified([self.sandbox.device, old]));
        }
        Ok(loss)
    }

    /// Gives a machine without processes a data folder that is wholly on its disk.
    pub fn replace_files(&mut self, files: &[PackedFile]) -> io::Result<()> {
        let folder = self.sandbox.data_folder();
        sandbox::empty_folder(&folder)?;
        self.disk.forget_changes();
        archive::unpack(&folder, files, &mut self.files)
    }

    /// Kills all processes, and leaves the machine as after a restart.
    pub fn kill(mut self, is_silent: bool) -> io::Result<Self> {
        self.kill_processes().map_err(|failure| self.internal_error(&failure))?;
        self.sandbox.forget_volatile_state()?;

        self.network.close_all(self.clock.now);
        if is_silent {
            self.network.free_ports();
        }
        Ok(Self {
            timers: Timers::default(),
            jobs: BTreeMap::new(),
            outputs: Vec::new(),
            pace: Pace::default(),
            rest: Rest::None,
            ..self
        })
    }
}
