//! A machine as a node of the simulation, and as the TCP stack that the host owns.

use std::convert::Infallible;
use std::sync::{Arc, Mutex};

use partita_host::{
    Context, CrashKeeps, CrashLoss, Directory, DiskFault, End, EndpointId, FaultId, FutileSegment, NoClone, Node,
    NodeId, NotDone, Reply, Request, RequestId, Segment, TcpStack,
};
use partita_kernel::{Span, Time};
use partita_tracer::protocol::{Clocks, Exit};

use crate::client::Question;
use crate::lock;
use crate::log::Source;
use crate::machine::{Event, Machine, describe_exit};
use crate::shutdown::Shutdown;
use crate::sockets::Sockets;

/// A machine after its boot. It outlives the crashes of its node.
#[derive(Debug)]
pub(crate) struct HostedMachine {
    pub(crate) machine: Mutex<Machine>,
    pub(crate) endpoints: Vec<String>,
}

impl HostedMachine {
    /// Lets the stack act, and returns whether that has given the processes their first pending event.
    fn change_sockets(&self, now: Time, act: impl FnOnce(&mut Sockets)) -> bool {
        let mut machine = lock(&self.machine);
        machine.set_time(now);
        let was_quiet = !machine.sockets.has_events();
        act(&mut machine.sockets);
        was_quiet && machine.sockets.has_events()
    }
}

impl TcpStack for HostedMachine {
    fn receive(&self, from: NodeId, segment: Segment, now: Time) -> bool {
        if segment.is_datagram() && !lock(&self.machine).is_running() {
            return false;
        }
        self.change_sockets(now, |sockets| sockets.receive(from, segment))
    }

    fn futility_of(&self, segment: &Segment) -> Option<FutileSegment> {
        lock(&self.machine).sockets.stack.futility_of(segment)
    }

    fn expire(&self, now: Time) -> bool {
        self.change_sockets(now, |sockets| sockets.stack.expire())
    }

    fn transmit(&self, now: Time, directory: &Directory, send: &mut dyn FnMut(NodeId, Segment)) -> Time {
        let mut machine = lock(&self.machine);
        machine.set_time(now);
        match machine.sockets.transmit(&|replica| directory.is_listed(replica), send) {
            Time::MAX => Time::MAX,
            due => Time::from_nanos(due.as_nanos().saturating_sub(machine.boot.as_nanos())),
        }
    }

    fn end_process(&self, is_silent: bool, now: Time) {
        let mut machine = lock(&self.machine);
        machine.set_time(now);
        if machine.shutdown == Shutdown::Signalled {
            machine.note(Source::Fault, "its `run` has not ended since SIGTERM".to_owned());
        }

        let was_running = machine.is_running();
        machine.kill(is_silent);
        if was_running {
            machine.note(Source::Partita, "all processes are killed".to_owned());
        }
    }

    fn request_stop(&self, now: Time) -> bool {
        let mut machine = lock(&self.machine);
        machine.set_time(now);
        machine.request_stop();
        true
    }

    fn has_stopped(&self) -> Option<bool> {
        Some(lock(&self.machine).shutdown == Shutdown::Finished)
    }

    fn crash_files(&self, keeps: CrashKeeps, seed: u64, now: Time) -> Option<CrashLoss> {
        let mut machine = lock(&self.machine);
        machine.set_time(now);
        Some(machine.crash_files(keeps, seed))
    }

    fn set_disk_faults(&self, faults: &[(FaultId, DiskFault)]) -> bool {
        let mut machine = lock(&self.machine);
        machine.set_disk_faults(faults);
        machine.is_running()
    }

    fn note_clock_step(&self) -> bool {
        lock(&self.machine).note_clock_step()
    }

    fn longest_backoff(&self, now: Time) -> Span {
        let mut machine = lock(&self.machine);
        machine.set_time(now);
        machine.sockets.stack.longest_backoff()
    }
}

#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug)]
#[expect(clippy::enum_variant_names, reason = "a trace shows these names without their type")]
pub(crate) enum Timer {
    /// A slice ends. Its timer puts a hash of all bytes that the processes have written into the digest.
    ProcessOutput {
        checksum: u64,
    },
    ProcessTimer,
    ProcessWallTimer,
}

#[derive(Clone, Default)]
pub(crate) struct ProcessNode {
    hosted: Option<NoClone<Arc<HostedMachine>>>,
}

impl ProcessNode {
    /// Changes the machine, lets it run, and passes on whatever it has done.
    fn advance(
        &self,
        cx: &mut Context<'_, Self>,
        change: impl FnOnce(&mut Machine, &HostedMachine, &mut Context<'_, Self>),
    ) {
        let Some(hosted) = &self.hosted else { return };
        let mut machine = lock(&hosted.machine);
        machine.set_time(cx.internals().true_time());
        change(&mut machine, hosted, cx);

        let clocks = Clocks { monotonic: cx.monotonic_now(), wall: cx.wall_now().nanos };
        let result = machine
            .advance(clocks)
            .and_then(|events| events.into_iter().try_for_each(|it| follow(it, &mut machine, cx)));
        if let Err(end) = result {
            return cx.internals().end_run(end);
        }

        let wakeup = machine.wakeup();
        cx.cancel_timer(Timer::ProcessTimer);
        cx.cancel_timer(Timer::ProcessWallTimer);
        if let Some(at) = wakeup.monotonic {
            let timer = wakeup.checksum.map_or(Timer::ProcessTimer, |checksum| Timer::ProcessOutput { checksum });
            cx.set_timer(timer, Span::from_nanos(at.saturating_sub(clocks.monotonic)));
        }
        if let Some(at) = wakeup.wall {
            cx.set_wall_timer(Timer::ProcessWallTimer, at);
        }

        drop(machine);
        cx.internals().transmit_segments();
    }
}

fn follow(event: Event, machine: &mut Machine, cx: &mut Context<'_, ProcessNode>) -> Result<(), End> {
    match event {
        Event::Answer(id, reply) => cx.reply(id, reply),
        Event::ReachedSite(site) => cx.internals().reach_site(&site),
        Event::DiskFaultHit(fault) => cx.internals().touch_disk_fault(fault),
        Event::Ended(Source::Run, exit) if machine.shutdown == Shutdown::Signalled => machine.finish_stop(&exit),

        // A sound server may stop at an error of its disk, as PostgreSQL does. That counts as a crash, and so is no finding.
        Event::FatalSignal { signal, command } if !machine.disk_errors.is_empty() => {
            machine.note(Source::Fault, format!("after an error of the disk, `{command}` dies of {signal}"));
        }
        Event::Ended(source @ (Source::Run | Source::Client), exit) if !machine.disk_errors.is_empty() => {
            let reason = format!("after an error of the disk, its `{}` {}", source.name(), describe_exit(&exit));
            cx.exit(&reason);
            machine.has_exited = true;
            machine.note(Source::Partita, reason);
        }

        Event::FatalSignal { signal, command } => {
            let end =
                End::fatal_signal(cx.me(), signal, format!("It ran `{command}`. {}", machine.log.quote(Source::Run)));
            cx.internals().end_run(end);
        }
        Event::Ended(Source::Client, exit) => return Err(machine.client_has_ended(&exit)),
        Event::Ended(Source::Run, exit @ Exit::NotStarted(_)) => {
            let explanation = format!("cannot restart: its `run` {}.", describe_exit(&exit));
            return Err(machine.trouble(Some("did not start"), explanation));
        }
        Event::Ended(Source::Run, exit) => {
            let reason = format!("its `run` {}", describe_exit(&exit));
            cx.exit(&reason);
            machine.has_exited = true;
            machine.note_exit(&exit);
            machine.note(Source::Partita, reason);
        }
        Event::Ended(..) => {}
    }
    Ok(())
}

impl Node for ProcessNode {
    type Message = Infallible;
    type Timer = Timer;

    const HAS_SOCKETS: bool = true;

    fn start(&mut self, cx: &mut Context<'_, Self>) {
        let hosted = cx.internals().tcp_stack::<HostedMachine>(|| unreachable!("the boot has installed the machine"));
        self.hosted = Some(NoClone::new(hosted));
        cx.ready();
        self.advance(cx, |machine, _, cx| {
            // This puts the bytes of the boot into the digest.
            cx.set_timer(Timer::ProcessOutput { checksum: machine.checksum }, Span::ZERO);
            if !machine.is_running() {
                machine.note(Source::Partita, "the machine starts again".to_owned());
                machine.start_server();
            }
        });
    }

    fn request(&mut self, id: RequestId, request: &Request, cx: &mut Context<'_, Self>) {
        self.advance(cx, |machine, hosted, cx| {
            let program = &machine.replica.service.program;
            if !program.has_client || !program.commands_for(request).is_empty() {
                if let Err(reason) = machine.start_operation(id, request) {
                    cx.reply(id, Reply::NotDone(reason));
                }
                return;
            }

            let endpoint =
                hosted.endpoints.iter().find(|name| cx.headers().endpoint() == Some(EndpointId::new(name)));
            let question = Question {
                id,
                request,
                time_left: cx.time_left(),
                endpoint: endpoint.map(String::as_str),
                idempotency: cx.terms().idempotency,
            };
            if !machine.ask(&question) {
                cx.reply(id, Reply::NotDone(NotDone::Unsupported));
            }
        });
    }

    fn handle_ready_sockets(&mut self, cx: &mut Context<'_, Self>) {
        self.advance(cx, |_, _, _| ());
    }

    fn timer(&mut self, _: Timer, cx: &mut Context<'_, Self>) {
        self.advance(cx, |_, _, _| ());
    }
}
