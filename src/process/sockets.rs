//! Joins the sockets that the tracer relays to the TCP stack of their machine.

use std::collections::{BTreeMap, BTreeSet, VecDeque};
use std::net::{IpAddr, Ipv4Addr, SocketAddr, SocketAddrV4};

use partita_host::{NodeId, Payload, Segment, SegmentContent};
use partita_kernel::Time;
use partita_tcp::connection::{Connection, State};
use partita_tcp::names::{KnownService, address_of, private_alias, without_alias};
use partita_tcp::options::Options;
use partita_tcp::stack::{EndId, Endpoint, Listener, Stack};
use partita_tracer::protocol::{Input, Output, SocketOption, StreamId};

/// A paused machine keeps this many datagrams, and drops further ones as a full socket would.
const MOST_WAITING_DATAGRAMS: usize = 256;

/// Returns an address of the stack as processes see it.
pub(crate) fn visible_ip(address: IpAddr) -> Ipv4Addr {
    match address {
        IpAddr::V4(address) => private_alias(address),
        IpAddr::V6(_) => unreachable!("processes have no IPv6"),
    }
}

fn visible_address(address: SocketAddr) -> SocketAddrV4 {
    SocketAddrV4::new(visible_ip(address.ip()), address.port())
}

fn address_in_stack(address: SocketAddrV4) -> SocketAddr {
    SocketAddr::new(without_alias((*address.ip()).into()), address.port())
}

fn options_of(list: Vec<SocketOption>) -> Options {
    let mut options = Options::default();
    for SocketOption { level, name, value } in list {
        options.set((level, name), value);
    }
    options
}

#[derive(Clone, Copy, PartialEq, Eq, Debug)]
enum Phase {
    /// It waits in the queue of a listener.
    Offered,
    Connecting,
    Open,
    /// The tracer has been told of its error.
    Failed,
}

#[derive(Debug)]
struct Stream {
    end: EndId,
    phase: Phase,
    options: Options,
    /// The bytes of the process for which the stack has had no room.
    unsent: VecDeque<u8>,
    /// Whether the tracer has been told to send no more.
    holds_tracer_back: bool,
    is_held_by_tracer: bool,
    has_passed_end: bool,
    /// The process's calls that take effect after the unsent bytes.
    is_shut_down: bool,
    is_closed: bool,
    /// Whether the process waits in `close` until the peer has all bytes.
    lingers: bool,
}

impl Stream {
    fn new(end: EndId, phase: Phase, options: Options) -> Self {
        Self {
            end,
            phase,
            options,
            unsent: VecDeque::new(),
            holds_tracer_back: false,
            is_held_by_tracer: false,
            has_passed_end: false,
            is_shut_down: false,
            is_closed: false,
            lingers: false,
        }
    }
}

#[derive(Debug)]
pub(crate) struct Sockets {
    pub(crate) stack: Stack,
    streams: BTreeMap<StreamId, Stream>,
    ids: BTreeMap<EndId, StreamId>,
    /// The streams that may have something to move, although the stack reports no edge.
    changed: BTreeSet<StreamId>,
    offered: u64,
    inputs: Vec<Input>,
    outgoing_datagrams: Vec<(NodeId, Segment)>,
}

impl Sockets {
    /// The first of `services` is the machine's own.
    pub(crate) fn new(me: NodeId, services: Vec<KnownService>, seed: u64) -> Self {
        let mut stack = Stack::new(me, seed);
        stack.names.services = services;
        Self {
            stack,
            streams: BTreeMap::new(),
            ids: BTreeMap::new(),
            changed: BTreeSet::new(),
            offered: 0,
            inputs: Vec::new(),
            outgoing_datagrams: Vec::new(),
        }
    }

    pub(crate) fn has_events(&self) -> bool {
        !(self.stack.edges.is_empty() && self.inputs.is_empty())
    }

    pub(crate) fn receive(&mut self, from: NodeId, segment: Segment) {
        let remote = |port| SocketAddrV4::new(visible_ip(address_of(from)), port);
        let own = |port| SocketAddrV4::new(visible_ip(address_of(self.stack.names.me)), port);
        let input = match segment.content {
            SegmentContent::Datagram { from_port, to_port, payload } => {
                Input::Datagram { from: remote(from_port), to: own(to_port), bytes: payload.0.to_vec().into() }
            }
            SegmentContent::ClosedPort { from_port, to_port } => {
                Input::Unreachable { from: own(from_port), to: remote(to_port) }
            }
            _ => return self.stack.receive(from, segment),
        };
        if self.inputs.len() < MOST_WAITING_DATAGRAMS {
            self.inputs.push(input);
        }
    }

    /// Takes the packets for other machines, and returns the time of the stack's next timer.
    pub(crate) fn transmit(
        &mut self,
        is_listed: &dyn Fn(NodeId) -> bool,
        send: &mut dyn FnMut(NodeId, Segment),
    ) -> Time {
        self.outgoing_datagrams.drain(..).for_each(|(to, segment)| send(to, segment));
        self.stack.transmit(is_listed, send)
    }

    pub(crate) fn sends_to_other_machine(&self, output: &Output) -> bool {
        let peer = match output {
            Output::Sent { stream, .. } => {
                self.streams.get(stream).and_then(|it| self.stack.ends.get(&it.end)).map(|end| end.peer)
            }
            Output::Datagram { to, .. } => Some(address_in_stack(*to)),
            _ => None,
        };
        peer.is_some_and(|peer| !self.stack.names.is_own(peer.ip()))
    }

    /// Performs what a process has done with its sockets.
    pub(crate) fn apply(&mut self, output: Output) {
        match output {
            Output::Listen { address, backlog, options } => {
                let settings = options_of(options).settings();
                let listener = Listener { waiting: VecDeque::new(), backlog: 0, takes_ipv4: true, settings };
                self.stack.listeners.entry(address_in_stack(address)).or_insert(listener).backlog = backlog as usize;
            }
            Output::StopListening { address } => {
                let address = address_in_stack(address);
                for end in self.stack.listeners.get(&address).map(|it| it.waiting.clone()).unwrap_or_default() {
                    self.forget(end);
                }
                self.stack.close(Endpoint::Listener(address), true);
            }
            Output::Connect { stream, local, peer, options } => {
                self.connect(stream, local, peer, options_of(options))
            }
            Output::Accepted { stream, options } => {
                self.leave_queue(stream);
                self.change(stream, |it| it.options = options_of(options));
                self.follow_options(stream);
            }
            Output::SetOption { stream, option: SocketOption { level, name, value } } => {
                self.change(stream, |it| _ = it.options.set((level, name), value));
                self.follow_options(stream);
            }
            Output::Sent { stream, bytes } => self.change(stream, |it| it.unsent.extend(bytes.iter())),
            Output::ShutDown { stream } => self.change(stream, |it| it.is_shut_down = true),
            Output::HoldBack { stream, is_held } => self.change(stream, |it| it.is_held_by_tracer = is_held),
            Output::Closed { stream, has_unread_bytes } => self.close(stream, has_unread_bytes),
            Output::Datagram { from, to, bytes } => self.send_datagram(from, to, bytes.into_vec()),
            Output::Unreachable { from, to } => {
                self.send_packet(
                    from,
                    to.port(),
                    SegmentContent::ClosedPort { from_port: from.port(), to_port: to.port() },
                );
            }
            Output::Lingers { stream } => self.change(stream, |it| it.lingers = true),
            Output::CrashPoint { .. }
            | Output::DiskFaultHit { .. }
            | Output::Printed { .. }
            | Output::Reported { .. }
            | Output::Ended { .. }
            | Output::FatalSignal { .. }
            | Output::Executed { .. } => {
                unreachable!("the machine handles the outputs of jobs")
            }
        }
    }

    fn change(&mut self, id: StreamId, change: impl FnOnce(&mut Stream)) {
        if let Some(stream) = self.streams.get_mut(&id) {
            change(stream);
            self.changed.insert(id);
        }
    }

    fn follow_options(&mut self, id: StreamId) {
        if let Some(stream) = self.streams.get(&id) {
            self.stack.change(stream.end, |connection| connection.change_settings(stream.options.settings()));
        }
    }

    fn add(&mut self, id: StreamId, stream: Stream) {
        self.ids.insert(stream.end, id);
        self.streams.insert(id, stream);
    }

    fn forget(&mut self, end: EndId) {
        if let Some(id) = self.ids.remove(&end) {
            self.streams.remove(&id);
        }
    }

    fn connect(&mut self, id: StreamId, local: SocketAddrV4, peer: SocketAddrV4, options: Options) {
        match self.stack.connect(address_in_stack(local), address_in_stack(peer), options.settings()) {
            Some(end) => self.add(id, Stream::new(end, Phase::Connecting, options)),
            None => self.inputs.push(Input::Failed { stream: id, errno: libc::EHOSTUNREACH }),
        }
    }

    fn leave_queue(&mut self, id: StreamId) {
        if let Some(stream) = self.streams.get_mut(&id).filter(|stream| stream.phase == Phase::Offered) {
            stream.phase = Phase::Open;
            self.stack.listeners.values_mut().for_each(|listener| listener.waiting.retain(|&end| end != stream.end));
        }
    }

    fn close(&mut self, id: StreamId, has_unread_bytes: bool) {
        self.leave_queue(id);
        self.change(id, |stream| stream.is_closed = true);
        self.send_bytes(id, has_unread_bytes);
    }

    fn send_datagram(&mut self, from: SocketAddrV4, to: SocketAddrV4, bytes: Vec<u8>) {
        if self.stack.names.is_own(address_in_stack(to).ip()) {
            return self.inputs.push(Input::Datagram { from, to, bytes: bytes.into() });
        }
        let content =
            SegmentContent::Datagram { from_port: from.port(), to_port: to.port(), payload: Payload(bytes.into()) };
        self.send_packet(to, from.port(), content);
    }

    /// Sends a packet without a connection. If the address is that of a service, the own port chooses the replica.
    fn send_packet(&mut self, to: SocketAddrV4, own_port: u16, content: SegmentContent) {
        if let Some((_, replicas)) = self.stack.names.destination(address_in_stack(to).ip()) {
            let replica = replicas[usize::from(own_port) % replicas.len()];
            self.outgoing_datagrams.push((replica, Segment { connection: 0, is_from_server: false, content }));
        }
    }

    /// Moves all bytes that can move, and returns the news for the tracer.
    pub(crate) fn take_inputs(&mut self) -> Vec<Input> {
        loop {
            if let Some(id) = self.changed.pop_first() {
                self.send_bytes(id, false);
                self.receive_bytes(id);
                continue;
            }
            match self.stack.edges.pop_front() {
                Some(Endpoint::Listener(address)) => self.offer_connections(address),
                Some(Endpoint::Stream(end)) => self.changed.extend(self.ids.get(&end)),
                None => return std::mem::take(&mut self.inputs),
            }
        }
    }

    /// Tells the tracer of the new connections of a listener. They count towards its backlog until the process accepts them.
    fn offer_connections(&mut self, listener: SocketAddr) {
        let waiting = self.stack.listeners.get(&listener).into_iter().flat_map(|it| &it.waiting);
        for end in Vec::from_iter(waiting.filter(|end| !self.ids.contains_key(end)).copied()) {
            self.offered += 1;
            let stream = StreamId::Incoming(self.offered);
            let known = &self.stack.ends[&end];
            let [listener, local, peer] = [listener, known.local, known.peer].map(visible_address);
            self.inputs.push(Input::Incoming { stream, listener, local, peer });
            self.add(stream, Stream::new(end, Phase::Offered, Options::default()));
            self.changed.insert(stream);
        }
    }

    /// Gives the stack the bytes of the process, and then its shutdown or its close.
    fn send_bytes(&mut self, id: StreamId, has_unread_bytes: bool) {
        let Some(stream) = self.streams.get_mut(&id) else { return };
        if !stream.unsent.is_empty() {
            let unsent = stream.unsent.make_contiguous();

            // A write would take the error of a failed connection, which the process has yet to see.
            let count = self.stack.change(stream.end, |connection| match connection.state {
                State::Failed => unsent.len(),
                _ => connection.write(unsent).unwrap_or(0),
            });
            stream.unsent.drain(..count);
        }

        let is_full = !stream.unsent.is_empty();
        let aborts = has_unread_bytes || stream.options.resets_on_close();
        let is_sent = stream.is_closed && !is_full;
        let is_done = is_sent && (!stream.lingers || self.stack.change(stream.end, Connection::await_delivery));
        if is_done || stream.is_closed && aborts {
            let end = stream.end;
            if stream.lingers {
                self.inputs.push(Input::Flushed { stream: id });
            }
            self.forget(end);
            return self.stack.close(Endpoint::Stream(end), aborts);
        }

        if !is_full && std::mem::take(&mut stream.is_shut_down) {
            _ = self.stack.change(stream.end, |connection| connection.shut_down(false, true));
        }
        if std::mem::replace(&mut stream.holds_tracer_back, is_full) != is_full {
            self.inputs.push(Input::HoldBack { stream: id, is_held: is_full });
        }
    }

    fn receive_bytes(&mut self, id: StreamId) {
        let Some(stream) = self.streams.get_mut(&id).filter(|stream| !stream.is_closed) else { return };
        let connection = &self.stack.ends[&stream.end].connection;
        if stream.phase == Phase::Connecting && connection.has_opened() {
            stream.phase = Phase::Open;
            self.inputs.push(Input::Connected { stream: id });
        }
        if stream.phase == Phase::Offered && connection.readiness() & libc::EPOLLIN != 0 {
            self.inputs.push(Input::Readable { stream: id });
        }
        if matches!(stream.phase, Phase::Offered | Phase::Failed) {
            return;
        }

        // A failed connection brings nothing more, so its last bytes need no flow control.
        let has_failed = connection.state == State::Failed;
        let error = connection.error;
        if stream.is_held_by_tracer && !has_failed {
            return;
        }
        if connection.unread() > 0
            && let Ok(bytes) = self.stack.change(stream.end, |connection| connection.read(usize::MAX, false))
        {
            self.inputs.push(Input::Received { stream: id, bytes: bytes.into() });
        }

        let has_ended = self.stack.ends[&stream.end].connection.readiness() & libc::EPOLLRDHUP != 0;
        if has_failed {
            stream.phase = Phase::Failed;
            self.inputs.push(Input::Failed { stream: id, errno: error.unwrap_or(libc::ECONNRESET) });
        } else if has_ended && !std::mem::replace(&mut stream.has_passed_end, true) {
            self.inputs.push(Input::EndOfStream { stream: id });
        }
    }

    /// Closes the sockets of processes that have died. A silent machine forgets its connections instead.
    pub(crate) fn close_all(&mut self, is_silent: bool) {
        for id in Vec::from_iter(self.streams.keys().copied()) {
            self.leave_queue(id);
            self.send_bytes(id, false);
        }

        // An orderly end must not follow a gap in the bytes.
        for stream in std::mem::take(&mut self.streams).into_values() {
            let aborts = stream.holds_tracer_back || stream.is_held_by_tracer || stream.options.resets_on_close();
            self.stack.close(Endpoint::Stream(stream.end), aborts);
        }
        for address in Vec::from_iter(self.stack.listeners.keys().copied()) {
            self.stack.close(Endpoint::Listener(address), true);
        }

        self.ids.clear();
        self.changed.clear();
        self.inputs.clear();
        self.stack.edges.clear();
        if is_silent {
            self.outgoing_datagrams.clear();
            self.stack.lose_power();
        }
    }
}
