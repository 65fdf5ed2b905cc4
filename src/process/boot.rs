//! The time before zero: machines run on a perfect network until their servers are ready.

use std::os::unix::ffi::OsStrExt;
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, Mutex};

use partita_host::{End, NodeId, SegmentContent, WALL_EPOCH_NANOS};
use partita_kernel::{Span, Time, stable_hash};
use partita_store::BootRequest;
use partita_tcp::names::{KnownService, address_of};
use partita_tracer::protocol::{Clocks, Command, Exit};
use partita_tracer::{Tracer, TracerError};

use crate::lock;
use crate::log::Source;
use crate::machine::{Event, Machine, describe_exit, is_broken_script};
use crate::rehearsal::rehearse;
use crate::replica::{Replica, Shared};
use crate::sites::Sites;
use crate::sockets::{Sockets, visible_ip};

/// The boot, and each setup, may take this long.
pub(crate) const LONGEST_BOOT: Span = Span::from_secs(120);

/// A `ready` that has failed runs again after this time.
const READY_INTERVAL: Span = Span::from_millis(500);

/// A server without `ready` counts as ready after this time. Every server gets this long for its client to start.
const DEFAULT_START: Span = Span::from_secs(1);

/// The names and addresses of a run, which all machines know.
pub(crate) struct Names {
    pub(crate) services: Vec<KnownService>,
}

impl Names {
    /// Returns the lines of /etc/hosts. The name of a service with several replicas leads to any of them.
    pub(crate) fn hosts(&self) -> String {
        let mut lines = String::new();
        for service in &self.services {
            let is_single = service.replicas.len() == 1;
            let alias = if is_single { format!(" {}", service.name) } else { String::new() };
            for (node, name) in &service.replicas {
                lines += &format!("{} {name}{alias}\n", visible_ip(address_of(*node)));
            }
            if !is_single {
                lines += &format!("{} {}\n", visible_ip(service.address()), service.name);
            }
        }
        lines
    }
}

/// Starts a tracer with one idle machine for each replica.
pub(crate) fn start_machines(
    replicas: &[Replica],
    names: &Names,
    shared: &Arc<Shared>,
    cancelled: Option<&'static AtomicBool>,
) -> Result<Vec<Machine>, TracerError> {
    let mut tracer = Tracer::start(cancelled)
        .map_err(|error| TracerError::Failed(format!("the tracer cannot be started: {error}")))?;
    let programs = replicas[0].service.folder.absolute.as_os_str().as_bytes().to_vec();
    tracer.ask(&Command::Prepare { programs: programs.into(), hosts: names.hosts() })?;

    let tracer = Arc::new(Mutex::new(tracer));
    let mut machines = Vec::new();
    for replica in replicas {
        let seed = stable_hash(&(shared.seed, &replica.name));
        let mut services = names.services.clone();
        services.sort_by_key(|service| service.name != replica.service_name);

        let sockets = Sockets::new(replica.node, services, seed);
        let machine = Machine::new(replica.clone(), sockets, Arc::clone(&tracer), Arc::clone(shared));
        let address = visible_ip(address_of(replica.node));
        machine.tell_tracer(&Command::AddMachine {
            machine: replica.node.0,
            name: replica.name.clone(),
            address,
            seed,
        })?;
        machines.push(machine);
    }
    Ok(machines)
}

/// An event loop for machines whose packets arrive at once. All other nodes refuse connections.
pub(crate) struct PerfectNetwork<'a> {
    pub(crate) machines: &'a mut [Machine],
    pub(crate) now: Time,
    /// The wall clock at the start.
    pub(crate) wall_start: u64,
    pub(crate) cancelled: Option<&'static AtomicBool>,
}

impl PerfectNetwork<'_> {
    /// Runs the machines until they have events, each with the index of its machine, or else until a time.
    pub(crate) fn run_until(&mut self, until: Time) -> Result<Vec<(usize, Event)>, End> {
        loop {
            if self.cancelled.is_some_and(|flag| flag.load(Ordering::Relaxed)) {
                return Err(End::Cancelled);
            }

            let clocks = Clocks { monotonic: self.now.as_nanos(), wall: self.wall_start + self.now.as_nanos() };
            let mut events = Vec::new();
            for (index, machine) in self.machines.iter_mut().enumerate() {
                machine.set_time(self.now);
                machine.sockets.stack.expire();
                let own = machine.advance(clocks)?;
                events.extend(own.into_iter().map(|event| (index, event)));
            }

            let next_of_stacks = self.exchange_packets();
            if !events.is_empty() || self.now >= until {
                return Ok(events);
            }
            self.now = self.next_wakeup().min(next_of_stacks).min(until).max(self.now);
        }
    }

    fn next_wakeup(&self) -> Time {
        let mut next = Time::MAX;
        for machine in self.machines.iter() {
            let wakeup = machine.wakeup();
            if wakeup.checksum.is_none() && machine.sockets.has_events() {
                return self.now;
            }
            let times = wakeup.monotonic.into_iter().chain(wakeup.wall.map(|at| at.saturating_sub(self.wall_start)));
            next = times.map(Time::from_nanos).fold(next, Time::min);
        }
        next
    }

    /// Delivers packets until none is left, and returns the time of the next timer of a stack.
    fn exchange_packets(&mut self) -> Time {
        loop {
            let mut packets = Vec::new();
            let mut next_timer = Time::MAX;
            for machine in self.machines.iter_mut() {
                let from = machine.replica.node;
                next_timer = next_timer
                    .min(machine.sockets.transmit(&|_| true, &mut |to, segment| packets.push((from, to, segment))));
            }
            if packets.is_empty() {
                return next_timer;
            }

            for (from, to, segment) in packets {
                if let Some(receiver) = self.machine(to) {
                    receiver.sockets.receive(from, segment);
                } else if let (SegmentContent::Connect { .. }, Some(sender)) = (&segment.content, self.machine(from))
                {
                    sender.sockets.receive(to, segment.reply(SegmentContent::Refuse));
                }
            }
        }
    }

    fn machine(&mut self, node: NodeId) -> Option<&mut Machine> {
        self.machines.iter_mut().find(|machine| machine.replica.node == node)
    }
}

#[derive(Clone, Copy, PartialEq, Eq)]
enum Stage {
    /// The services that it needs are not ready.
    Waiting,
    /// It runs `ready` at this time, or counts as ready then if it has none.
    Starting(Time),
    Probing,
    Ready,
}

/// Starts the servers, and runs the commands that precede the faults. Returns the time after which all servers were ready.
pub(crate) fn boot(machines: &mut [Machine], request: &BootRequest<'_>) -> Result<Span, End> {
    let cancelled = request.cancelled;
    let mut network = PerfectNetwork { machines, now: Time::ZERO, wall_start: WALL_EPOCH_NANOS, cancelled };
    let result = await_servers(&mut network).and_then(|()| {
        let startup = network.now.since(Time::ZERO);
        rehearse(&mut network, request).map(|()| startup)
    });

    let length = network.now.since(Time::ZERO);
    for machine in machines {
        machine.boot = length;
        machine.sites = Some(Sites::default());
        if result.is_err() {
            machine.finish_lines();
        }
    }
    result
}

fn await_servers(network: &mut PerfectNetwork<'_>) -> Result<(), End> {
    let deadline = Time::ZERO + LONGEST_BOOT;
    let mut stages = vec![Stage::Waiting; network.machines.len()];
    let mut earliest_end = Time::ZERO;

    loop {
        probe_due_machines(network, &mut stages);
        for index in startable(network.machines, &stages) {
            let machine = &mut network.machines[index];
            machine.start_server();
            earliest_end = network.now + DEFAULT_START;
            stages[index] =
                Stage::Starting(if machine.replica.service.program.has_ready { network.now } else { earliest_end });
        }

        let unready = stages.iter().position(|stage| !matches!(stage, Stage::Ready | Stage::Waiting));
        let until = match unready {
            None if network.now >= earliest_end => return Ok(()),
            None => earliest_end,
            Some(index) if network.now >= deadline => return Err(never_ready(&mut network.machines[index])),
            Some(_) => {
                let starts =
                    stages.iter().filter_map(|stage| if let Stage::Starting(at) = stage { Some(*at) } else { None });
                starts.fold(deadline, Time::min)
            }
        };

        for (index, event) in network.run_until(until)? {
            let machine = &mut network.machines[index];
            match event {
                Event::Ended(Source::Ready, Exit::Code(0)) => stages[index] = Stage::Ready,
                Event::Ended(Source::Ready, exit) if !is_broken_script(&exit) => {
                    stages[index] = Stage::Starting(network.now + READY_INTERVAL);
                }
                other => return Err(failed_start(machine, other)),
            }
        }
    }
}

/// Whether a machine has a test template that may not start yet. Its entrypoint says when the system is ready, as at Antithesis.
fn awaits_setup(machine: &Machine) -> bool {
    let program = &machine.replica.service.program;
    let has_to_wait = machine.shared.reads_assertions && program.has_template() && !program.has_ready;
    has_to_wait && !lock(&machine.shared.assertions).is_set_up
}

fn probe_due_machines(network: &mut PerfectNetwork<'_>, stages: &mut [Stage]) {
    for (machine, stage) in network.machines.iter_mut().zip(stages) {
        if !matches!(*stage, Stage::Starting(at) if at <= network.now) {
            continue;
        }
        if machine.replica.service.program.has_ready {
            machine.start_script(Source::Ready, "ready");
            *stage = Stage::Probing;
        } else if awaits_setup(machine) {
            *stage = Stage::Starting(network.now + READY_INTERVAL);
        } else {
            *stage = Stage::Ready;
        }
    }
}

/// Returns the waiting machines whose needs are ready. Services that need each other start together.
fn startable(machines: &[Machine], stages: &[Stage]) -> Vec<usize> {
    let is_ready = |service: &String| {
        machines
            .iter()
            .zip(stages)
            .all(|(machine, stage)| machine.replica.service_name != *service || *stage == Stage::Ready)
    };
    let waiting = (0..machines.len()).filter(|&index| stages[index] == Stage::Waiting);
    let unblocked: Vec<_> =
        waiting.clone().filter(|&index| machines[index].replica.service.needs.iter().all(is_ready)).collect();

    let is_stuck = unblocked.is_empty() && stages.iter().all(|stage| matches!(stage, Stage::Waiting | Stage::Ready));
    if is_stuck { waiting.collect() } else { unblocked }
}

pub(crate) fn failed_start(machine: &Machine, event: Event) -> End {
    let (source, cause) = match event {
        Event::Ended(Source::Client, exit) => return machine.client_has_ended(&exit),
        Event::Ended(Source::Run, Exit::Code(0)) => {
            (Source::Run, "its `run` exited with code 0. The server has to stay in the foreground".to_owned())
        }
        Event::Ended(source, exit) => (source, format!("its `{}` {}", source.name(), describe_exit(&exit))),
        Event::FatalSignal { signal, command } => (Source::Run, format!("`{command}` died of {signal}")),
        Event::Answer(..) | Event::ReachedSite(_) | Event::DiskFaultHit(_) => {
            unreachable!("the boot has no requests, crash points or faults")
        }
    };
    machine.trouble(Some("did not start"), format!("did not start: {cause}. {}", machine.log.quote(source)))
}

fn never_ready(machine: &mut Machine) -> End {
    machine.finish_lines();
    let cause = if awaits_setup(machine) {
        format!(
            "it has a test template, but no process has reported `antithesis_setup` within {LONGEST_BOOT} of simulated time. \
             Call the SDK's `setup_complete`, or add a script `ready`."
        )
    } else {
        let lines = machine.log.quote(Source::Ready);
        format!("its `ready` did not succeed within {LONGEST_BOOT} of simulated time. {lines}")
    };
    let explanation = format!("never became ready: {cause}\n{}", machine.log.quote(Source::Run));
    machine.trouble(Some("never became ready"), explanation)
}
