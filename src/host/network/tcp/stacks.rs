//! The TCP stacks of the machines that run real programs.
//!
//! The host owns a stack, so it works while its process is paused and after that has died. Segments are ordinary packets, which every
//! fault of the network may lose, delay and reorder. The stack repairs that, and `partita-tcp` implements it.

use std::any::Any;
use std::collections::{BTreeMap, BTreeSet};
use std::fmt::Debug;
use std::sync::Arc;

use partita_kernel::{EventId, Span, Time, stable_hash};

use super::payloads::Payloads;
use super::segment::{FirstWindow, FutileSegment, Segment, SegmentContent};
use crate::calls::call_packet::CallPacket;
use crate::core::{Core, NO_RECORD};
use crate::event::{Body, Event, Outgoing, Packet, Task, class};
use crate::internals::Internals;
use crate::service::NoBodies;
use crate::telemetry::record::Tag;
use crate::telemetry::sign::SeenSign;
use crate::telemetry::tally::Touch;
use crate::{
    ConnectionFault, CrashKeeps, CrashLoss, Directory, DiskFault, DropCause, End, FaultId, NodeId, Simulation,
};

/// The listeners and connections of one machine. The sockets of its process share them.
pub trait TcpStack: Any + Debug + Send + Sync {
    /// Takes in a segment. Returns whether the process has to be woken.
    fn receive(&self, from: NodeId, segment: Segment, now: Time) -> bool;

    /// Tells whether the process would get nothing from a segment that is about to arrive.
    fn futility_of(&self, segment: &Segment) -> Option<FutileSegment>;

    /// Fires the timers that are due. Returns whether the process has to be woken.
    fn expire(&self, now: Time) -> bool;

    /// Takes the segments to send, and returns the time of the next timer.
    fn transmit(&self, now: Time, directory: &Directory, send: &mut dyn FnMut(NodeId, Segment)) -> Time;

    /// Closes the sockets of a process that has died. A silent machine forgets its connections instead.
    fn end_process(&self, is_silent: bool, now: Time);

    /// Returns the time until each connection that has timed out before has made its next retransmission.
    fn longest_backoff(&self, now: Time) -> Span;

    /// Notes a step of the machine's wall clock. Returns whether the process has to be woken.
    fn note_clock_step(&self) -> bool {
        false
    }

    /// Asks the real server of the machine to stop, if it has one. Returns whether it has.
    fn request_stop(&self, _now: Time) -> bool {
        false
    }

    /// Returns whether the real server has stopped since that request; `None` if the machine has no real server.
    fn has_stopped(&self) -> Option<bool> {
        None
    }

    /// Applies a crash to the real files of the machine, if it has any. They take the place of the node's modelled disk.
    fn crash_files(&self, _: CrashKeeps, _seed: u64, _now: Time) -> Option<CrashLoss> {
        None
    }

    /// Takes the faults that now apply to those files. Returns whether the process has to be woken.
    fn set_disk_faults(&self, _: &[(FaultId, DiskFault)]) -> bool {
        false
    }
}

#[derive(Clone, Debug, Default)]
pub(super) struct Stacks {
    hosted: BTreeMap<NodeId, HostedStack>,
    /// The replicas that have accepted a connection for a stand-in, each with its client.
    stand_ins: BTreeSet<(NodeId, NodeId)>,
    /// The futile segments by the records of their arrivals, if the run keeps its trace.
    futile: BTreeMap<usize, FutileSegment>,
    pub(super) payloads: Payloads,
}

#[derive(Clone, Debug)]
struct HostedStack {
    stack: Arc<dyn TcpStack>,
    timer: Option<(Time, EventId)>,
}

impl Internals<'_> {
    /// Returns the stack of this machine, which its first process creates.
    pub fn tcp_stack<S: TcpStack>(&mut self, create: impl FnOnce() -> S) -> Arc<S> {
        let hosted = self.core.tcp.stacks.hosted.entry(self.me);
        let stack: Arc<dyn Any + Send + Sync> =
            hosted.or_insert_with(|| HostedStack { stack: Arc::new(create()), timer: None }).stack.clone();
        stack.downcast().expect("there is one type of stack")
    }

    /// Adds the segments of the stack to the output of this handler.
    pub fn transmit_segments(&mut self) {
        self.core.queue_segments(self.me);
    }

    /// Lets the triggers `reached` see a crash site of this machine.
    pub fn reach_site(&mut self, site: &str) {
        self.core.show(self.me, SeenSign::Reached(site));
    }

    /// Counts a call on real files that a fault has delayed or failed.
    pub fn touch_disk_fault(&mut self, fault: FaultId) {
        self.core.touch(fault, Touch::DiskOperations, 1);
    }

    /// Returns the `reconnect_after` of a replica, unless its calls are datagrams.
    pub fn reconnect_after_of(&self, server: NodeId) -> Option<Span> {
        Some(self.core.tcp_of(server)?.reconnect_after)
    }
}

impl Core {
    pub(crate) fn stack_of(&self, node: NodeId) -> Option<&dyn TcpStack> {
        Some(&*self.tcp.stacks.hosted.get(&node)?.stack)
    }

    fn queue_segments(&mut self, node: NodeId) {
        let Self { tcp, agenda, directory, outbox, posts, .. } = self;
        let Some(hosted) = tcp.stacks.hosted.get_mut(&node) else { return };
        let due = hosted.stack.transmit(agenda.now(), directory, &mut |to, segment| {
            outbox
                .push(Outgoing::Send { to, body: Body::Segment(posts.put(CallPacket::Segment(Box::new(segment)))) });
        });

        // An early timer does no harm, so it is only ever brought forward.
        if due < hosted.timer.map_or(Time::MAX, |(at, _)| at) {
            if let Some((_, event)) = hosted.timer {
                agenda.cancel(event);
            }
            let event = self.schedule(due.max(self.now()), class::TIMER, node, Event::StackTimer { node });
            self.tcp.stacks.hosted.entry(node).and_modify(|hosted| hosted.timer = event.map(|event| (due, event)));
        }
    }

    fn send_segments(&mut self, node: NodeId) {
        self.queue_segments(node);
        self.flush(node, &mut NoBodies);
    }

    fn send_segment(&mut self, from: NodeId, to: NodeId, segment: Segment) {
        let body = Body::Segment(self.posts.put(CallPacket::Segment(Box::new(segment))));
        self.send(from, to, body, &mut NoBodies);
    }

    /// Returns the packet of UDP that a body holds. Faults treat it as a message, because it has no connection.
    pub(crate) fn datagram_in(&self, body: Body) -> Option<&Segment> {
        let Body::Segment(slot) = body else { return None };
        match self.posts.get(slot) {
            CallPacket::Segment(segment) if segment.is_datagram() => Some(segment),
            _ => None,
        }
    }

    /// Ends the streams of a process that has died.
    pub(crate) fn close_streams(&mut self, node: NodeId) {
        let is_silent = self.is_silent(node);
        if let Some(stack) = self.stack_of(node) {
            stack.end_process(is_silent, self.now());
            self.send_segments(node);
        }

        let served: Vec<_> =
            self.tcp.stacks.stand_ins.range((node, NodeId(0))..=(node, NodeId(u32::MAX))).copied().collect();
        for (_, client) in served {
            self.tcp.stacks.stand_ins.remove(&(node, client));
            if !is_silent {
                self.send_segment(
                    node,
                    client,
                    Segment { connection: 0, is_from_server: true, content: SegmentContent::Hangup(self.now()) },
                );
            }
        }
    }

    pub(super) fn longest_backoff_of_streams(&self) -> Span {
        self.tcp
            .stacks
            .hosted
            .values()
            .map(|hosted| hosted.stack.longest_backoff(self.now()))
            .max()
            .unwrap_or_default()
    }

    /// Returns the cause for which the host refuses a connection before any stack sees it.
    fn refusal_of_stream(&self, packet: &Packet) -> Option<DropCause> {
        let is_welcome = self.parts[packet.to.0 as usize].callers.as_ref().is_none_or(|it| it.contains(packet.from));
        if !(self.is_listening(packet.to) && is_welcome) {
            return Some(DropCause::Refused(self.closed_by(packet.to)));
        }
        self.refusing(packet).map(|fault| DropCause::Refused(Some(fault)))
    }

    /// Applies the fault `connections` to the bytes of a server.
    fn break_stream(&mut self, packet: &Packet, segment: &mut Segment) {
        if !segment.is_from_server || segment.payload_bytes() == 0 {
            return;
        }
        let Some((fault, how)) = self.broken((packet.to, packet.from), packet, |how| how != ConnectionFault::Refuse)
        else {
            return;
        };

        self.touch(fault, Touch::Messages, 1);
        segment.content = if how == ConnectionFault::Reset { SegmentContent::Reset } else { SegmentContent::Silence };
    }
}

impl Simulation {
    /// Gives a machine a stack that already has connections, before the first event.
    pub fn install_tcp_stack(&mut self, node: NodeId, stack: Arc<dyn TcpStack>) {
        self.core.tcp.stacks.hosted.insert(node, HostedStack { stack, timer: None });
    }

    pub(crate) fn report_clock_step(&mut self, node: NodeId) {
        if self.core.stack_of(node).is_some_and(|stack| stack.note_clock_step()) {
            self.wake_sockets(node);
        }
    }

    pub(crate) fn report_disk_faults(&mut self, node: NodeId) {
        let faults = &self.core.parts[node.0 as usize].drive.faults;
        if self.core.stack_of(node).is_some_and(|stack| stack.set_disk_faults(faults)) {
            self.wake_sockets(node);
        }
    }

    /// Lets a node that is up look at its sockets, as after a segment.
    pub fn wake_sockets(&mut self, node: NodeId) {
        self.core.record(Tag::Timer, (node, node, 0, 0), NO_RECORD, || "TcpTimer".to_owned());
        self.follow_stack(node, true);
    }

    /// Returns the `reconnect_after` of a replica, if its service has `tcp`.
    pub fn reconnect_after_of(&self, server: NodeId) -> Option<Span> {
        Some(self.core.tcp_of(server)?.reconnect_after)
    }

    /// Takes the segments that have brought their processes nothing, by the records of their arrivals.
    pub fn take_futile_segments(&mut self) -> BTreeMap<usize, FutileSegment> {
        std::mem::take(&mut self.core.tcp.stacks.futile)
    }

    #[inline(never)]
    pub(crate) fn arrive_segment(&mut self, packet: Packet, slot: u32) {
        let Packet { from, to, .. } = packet;
        let core = &mut self.core;
        if core.is_silent(to) {
            core.touch_silence(to);
            return self.drop_packet(packet, DropCause::ReceiverDown);
        }

        if let CallPacket::Segment(segment) = core.posts.get(slot)
            && let SegmentContent::Connect { .. } = segment.content
            && let Some(cause) = core.refusal_of_stream(&packet)
        {
            let refusal = segment.reply(SegmentContent::Refuse);
            core.moment.record = core.drop_packet(packet, cause, &mut NoBodies);
            return core.send_segment(to, from, refusal);
        }

        let CallPacket::Segment(mut segment) = core.posts.take(slot) else {
            unreachable!("the body names a segment")
        };
        core.break_stream(&packet, &mut segment);
        core.census.delivered += 1;
        if let Some(record) = core.next_kept_record()
            && let Some(futility) = core.stack_of(to).and_then(|stack| stack.futility_of(&segment))
        {
            core.tcp.stacks.futile.insert(record, futility);
        }
        core.keep_payload_of(&segment);
        core.record(Tag::Deliver, (to, from, packet.number, stable_hash(&segment)), packet.cause, || segment.label());
        if core.lookouts.are_for_messages() && core.lookouts.are_for_kind(segment.kind()) {
            core.show(to, SeenSign::Message(segment.kind()));
        }
        self.deliver_segment(from, to, *segment);
    }

    fn deliver_segment(&mut self, from: NodeId, to: NodeId, segment: Segment) {
        match (&segment.content, self.core.stack_of(to)) {
            (SegmentContent::Connect { has_stand_in: true, .. }, _) => {
                self.core.tcp.stacks.stand_ins.insert((to, from));
                self.core.send_segment(to, from, segment.reply(SegmentContent::Accept(FirstWindow(None))));
            }
            (_, Some(stack)) => {
                let wakes = stack.receive(from, segment, self.now());
                self.follow_stack(to, wakes);
            }
            (SegmentContent::Connect { to_port, .. }, None) => {
                let explanation = format!(
                    "connected to port {to_port} of {}, which is a model and has no sockets. Run that service as a `process`, or add a \
                     `Program::stand_in` for its port.",
                    self.name(to)
                );
                self.core.ended.get_or_insert(End::Unsupported { node: from, explanation, summary: None });
            }
            (_, None) => {}
        }
    }

    pub(crate) fn fire_stack_timer(&mut self, node: NodeId) {
        let hosted = self.core.tcp.stacks.hosted.get_mut(&node).expect("a timer has its stack");
        hosted.timer = None;
        let wakes = hosted.stack.expire(self.core.agenda.now());

        // The record gives a retransmission the time at which it was sent.
        self.core.record(Tag::Timer, (node, node, 0, 0), NO_RECORD, || "TcpTimer".to_owned());
        self.follow_stack(node, wakes);
    }

    /// Runs the process before the stack sends anything, so that an immediate answer carries the acknowledgement.
    fn follow_stack(&mut self, node: NodeId, wakes: bool) {
        if wakes && self.core.state(node).is_held {
            self.wait(node, Task::Sockets { cause: self.core.moment.record });
        } else if wakes && let (core, Some(service)) = self.parts(node) {
            service.sockets(core, node);
        }
        self.core.send_segments(node);
    }
}
