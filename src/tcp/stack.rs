//! The listeners and connections of one machine, and the routing of their segments.
//!
//! A connection within the machine uses the same segments as any other, but they arrive before the call of the process returns.

use core::net::SocketAddr;
use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet, VecDeque};

use partita_host::{FutileSegment, NodeId, Segment, SegmentContent};
use partita_kernel::{Draw, Span, SplitMix64, Time, stable_hash};

use crate::connection::{Connection, Settings, State};
use crate::names::{Names, address_of};

/// One end of a connection.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub struct EndId {
    pub connection: u64,
    pub is_server: bool,
}

/// The part of the stack behind a socket.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub enum Endpoint {
    Listener(SocketAddr),
    Stream(EndId),
}

#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Route {
    /// The replica is chosen when the first segment leaves.
    Undecided,
    Local,
    Remote(NodeId),
}

#[derive(Debug)]
pub struct End {
    pub connection: Connection,
    pub local: SocketAddr,
    pub peer: SocketAddr,
    route: Route,
    /// The replicas to try after a refusal.
    untried: Vec<NodeId>,
    /// The modelled replica that has accepted a connection to its stand-in, and the time of that.
    stands_in_for: Option<(NodeId, Time)>,
    deadline: Time,
}

impl End {
    const fn new(connection: Connection, [local, peer]: [SocketAddr; 2], route: Route) -> Self {
        Self { connection, local, peer, route, untried: Vec::new(), stands_in_for: None, deadline: Time::MAX }
    }

    pub const fn remote_peer(&self) -> Option<NodeId> {
        if let Route::Remote(node) = self.route { Some(node) } else { None }
    }
}

#[derive(Debug)]
pub struct Listener {
    pub waiting: VecDeque<EndId>,
    pub backlog: usize,
    pub takes_ipv4: bool,
    pub settings: Settings,
}

/// Shortens reads, writes and segments while the point `sockets.split` is taken.
#[derive(Debug)]
pub struct Splitter {
    pub is_on: bool,
    draws: SplitMix64,
}

impl Splitter {
    pub fn split(&mut self, length: usize) -> usize {
        if !self.is_on || length < 2 {
            return length;
        }

        // Headers and terminators are at the ends of a frame, so those places are more likely.
        let near = self.draws.log_uniform(1, length as u64 - 1) as usize;
        [length, length, near, length - near][self.draws.below(4) as usize]
    }
}

#[derive(Debug)]
pub struct Stack {
    pub names: Names,
    pub listeners: BTreeMap<SocketAddr, Listener>,
    pub ends: BTreeMap<EndId, End>,
    /// The edges for epoll, in the order of their causes.
    pub edges: VecDeque<Endpoint>,
    pub splitter: Splitter,
    /// The time of the host's latest call.
    pub now: Time,
    /// A new process goes on with the next port, because a peer may still have a connection from an earlier one.
    pub ports_used: u16,
    seed: u64,
    dialled: u64,
    /// The connections that were ever accepted. Real sequence numbers keep a late SYN from opening one of them again.
    accepted: BTreeSet<u64>,
    /// The ends that may have segments for another machine, in any order and perhaps repeated.
    unflushed: Vec<EndId>,
    timers: BTreeSet<(Time, EndId)>,
    loopback: VecDeque<Segment>,
    outgoing: Vec<(NodeId, Segment)>,
}

/// The calls of the process.
impl Stack {
    pub fn new(me: NodeId, seed: u64) -> Self {
        Self {
            names: Names { me, services: Vec::new() },
            listeners: BTreeMap::new(),
            ends: BTreeMap::new(),
            edges: VecDeque::new(),
            splitter: Splitter { is_on: false, draws: SplitMix64::new(seed) },
            now: Time::ZERO,
            seed,
            ports_used: 0,
            dialled: 0,
            accepted: BTreeSet::new(),
            unflushed: Vec::new(),
            timers: BTreeSet::new(),
            loopback: VecDeque::new(),
            outgoing: Vec::new(),
        }
    }

    /// Begins a handshake. Returns `None` for an address outside the scenario.
    pub fn connect(&mut self, local: SocketAddr, peer: SocketAddr, settings: Settings) -> Option<EndId> {
        let (route, untried, reconnect_after) = if self.names.is_own(peer.ip()) {
            (Route::Local, Vec::new(), Span::MAX)
        } else {
            let (service, replicas) = self.names.destination(peer.ip())?;
            (Route::Undecided, replicas, service.reconnect_after)
        };

        self.dialled += 1;
        let id = EndId { connection: u64::from(self.names.me.0) << 32 | self.dialled, is_server: false };
        let connection = Connection::new(State::Connecting, settings, reconnect_after);
        self.ends.insert(id, End { untried, ..End::new(connection, [local, peer], route) });
        self.change(id, |_| ());
        Some(id)
    }

    /// Changes a connection, and delivers the segments that this causes within the machine.
    pub fn change<T>(&mut self, id: EndId, act: impl FnOnce(&mut Connection) -> T) -> T {
        let result = act(&mut self.ends.get_mut(&id).expect("only orphans are removed").connection);
        self.note_change(id);
        self.deliver_loopback();
        result
    }

    pub fn close(&mut self, endpoint: Endpoint, aborts: bool) {
        match endpoint {
            Endpoint::Listener(address) => {
                for id in self.listeners.remove(&address).into_iter().flat_map(|listener| listener.waiting) {
                    self.close(Endpoint::Stream(id), true);
                }
            }
            Endpoint::Stream(id) => {
                // The bytes of earlier writes have left before a reset.
                if aborts || self.ends[&id].connection.unread() > 0 {
                    self.flush(id);
                }
                self.change(id, |connection| connection.close(aborts));
            }
        }
    }

    fn note_change(&mut self, id: EndId) {
        let Some(end) = self.ends.get_mut(&id) else { return };
        if std::mem::take(&mut end.connection.has_edge) && !end.connection.is_orphan {
            self.edges.push_back(Endpoint::Stream(id));
        }

        if end.route == Route::Local {
            self.flush(id);
        } else if self.unflushed.last() != Some(&id) {
            self.unflushed.push(id);
        }
    }

    fn deliver_loopback(&mut self) {
        while let Some(segment) = self.loopback.pop_front() {
            self.deliver(Route::Local, segment);
        }
    }

    /// Sends the segments of an end, sets its timer, and removes it if nothing needs it any more.
    fn flush(&mut self, id: EndId) {
        while let Some((route, content)) = self.next_segment(id) {
            self.send(route, Segment { connection: id.connection, is_from_server: id.is_server, content });
        }

        let Some(End { connection, route, deadline, .. }) = self.ends.get_mut(&id) else { return };
        let is_lossless = *route == Route::Local && connection.state == State::Open;
        let next = if is_lossless { Time::MAX } else { connection.next_deadline() };
        if next != *deadline {
            self.timers.remove(&(std::mem::replace(deadline, next), id));
            if next < Time::MAX {
                self.timers.insert((next, id));
            }
        }

        if connection.is_orphan && connection.is_closed() && next == Time::MAX {
            self.ends.remove(&id);
        }
    }

    fn next_segment(&mut self, id: EndId) -> Option<(Route, SegmentContent)> {
        let end = self.ends.get_mut(&id)?;
        let content = if !end.connection.take_handshake(self.now) {
            end.connection.next_segment(self.now, |length| self.splitter.split(length))?
        } else if id.is_server {
            SegmentContent::Accept(end.connection.first_window())
        } else {
            let has_stand_in = self.listeners.contains_key(&end.peer);
            SegmentContent::Connect { from_port: end.local.port(), to_port: end.peer.port(), has_stand_in }
        };
        Some((end.route, content))
    }

    fn send(&mut self, route: Route, segment: Segment) {
        match route {
            Route::Local => self.loopback.push_back(segment),
            Route::Remote(to) => self.outgoing.push((to, segment)),
            // The process has closed the socket before its SYN left.
            Route::Undecided => {}
        }
    }
}

/// The calls of the host.
impl Stack {
    pub fn receive(&mut self, from: NodeId, segment: Segment) {
        if let SegmentContent::Hangup(died_at) = segment.content {
            return self.hang_up(from, died_at);
        }
        self.deliver(Route::Remote(from), segment);
        self.deliver_loopback();
    }

    pub fn futility_of(&self, segment: &Segment) -> Option<FutileSegment> {
        let id = EndId { connection: segment.connection, is_server: !segment.is_from_server };
        self.ends.get(&id)?.connection.futility_of(&segment.content)
    }

    /// Closes the connections of a stand-in whose modelled replica has died.
    fn hang_up(&mut self, replica: NodeId, died_at: Time) {
        let clients = self
            .ends
            .iter()
            .filter(|(_, end)| end.stands_in_for.is_some_and(|(node, since)| node == replica && since <= died_at));
        for server in Vec::from_iter(clients.map(|(&id, _)| EndId { is_server: true, ..id })) {
            if self.ends.contains_key(&server) {
                _ = self.change(server, |connection| connection.shut_down(true, true));
            }
        }
    }

    fn deliver(&mut self, from: Route, segment: Segment) {
        let id = EndId { connection: segment.connection, is_server: !segment.is_from_server };

        // The handshake for a stand-in may have moved on to another replica before this one answers.
        if let SegmentContent::Accept(_) = segment.content
            && let Some(end) = self.ends.get_mut(&id)
            && end.route != Route::Local
            && self.listeners.contains_key(&end.peer)
        {
            end.route = from;
        }

        let Some(end) = self.ends.get_mut(&id).filter(|end| end.route == from) else {
            return self.answer_stranger(from, id, &segment);
        };

        let before = end.connection.state;
        match (&segment.content, before, from) {
            (SegmentContent::Refuse, State::Connecting, Route::Remote(_)) if !end.untried.is_empty() => {
                end.route = Route::Undecided;
                end.connection.repeat_handshake();
            }
            (SegmentContent::Accept(_), State::Connecting, Route::Remote(replica))
                if self.listeners.contains_key(&end.peer) =>
            {
                end.route = Route::Local;
                end.stands_in_for = Some((replica, self.now));
                end.connection.repeat_handshake();
            }
            _ => end.connection.receive(segment.content, self.now),
        }

        if before == State::Accepting && end.connection.state == State::Open {
            self.hand_to_listener(id, from);
        }
        self.note_change(id);
    }

    /// Handles a segment of a connection that this machine does not know.
    fn answer_stranger(&mut self, from: Route, id: EndId, segment: &Segment) {
        let [local, peer] = match (&segment.content, from) {
            (SegmentContent::Connect { .. }, _) if self.accepted.contains(&id.connection) => return,
            (&SegmentContent::Connect { from_port, to_port, .. }, Route::Remote(client)) => {
                [(self.names.me, to_port), (client, from_port)]
                    .map(|(node, port)| SocketAddr::new(address_of(node), port))
            }
            (SegmentContent::Connect { .. }, _) => {
                let client = &self.ends[&EndId { is_server: false, ..id }];
                [client.peer, client.local]
            }
            (
                SegmentContent::Reset
                | SegmentContent::Refuse
                | SegmentContent::Abort(_)
                | SegmentContent::Silence
                | SegmentContent::Datagram { .. }
                | SegmentContent::ClosedPort { .. }
                | SegmentContent::Hangup(_),
                _,
            ) => return,
            _ => return self.send(from, segment.reply(SegmentContent::Reset)),
        };

        let Some(listener) = self.listener_for(local).map(|address| &self.listeners[&address]) else {
            return self.send(from, segment.reply(SegmentContent::Refuse));
        };

        // Linux queues one connection more than the backlog, and ignores a SYN beyond that.
        if listener.waiting.len() <= listener.backlog {
            let mut connection =
                Connection::new(State::Accepting, listener.settings, self.names.services[0].reconnect_after);
            connection.is_orphan = true;
            self.ends.insert(id, End::new(connection, [local, peer], from));
            self.note_change(id);
        }
    }

    fn listener_for(&self, target: SocketAddr) -> Option<SocketAddr> {
        let found = self
            .listeners
            .iter()
            .find(|&(&address, listener)| self.names.covers(address, listener.takes_ipv4, target));
        found.map(|(&address, _)| address)
    }

    fn hand_to_listener(&mut self, id: EndId, from: Route) {
        if from != Route::Local {
            self.accepted.insert(id.connection);
        }

        let address = self.listener_for(self.ends[&id].local);
        let connection = &mut self.ends.get_mut(&id).expect("it has just opened").connection;
        let Some(address) = address else { return connection.close(true) };
        connection.is_orphan = false;
        self.listeners.entry(address).and_modify(|listener| listener.waiting.push_back(id));
        self.edges.push_back(Endpoint::Listener(address));
    }

    pub fn expire(&mut self) {
        while let Some(&(deadline, id)) = self.timers.first()
            && deadline <= self.now
        {
            self.timers.pop_first();
            let end = self.ends.get_mut(&id).expect("an end with a timer is kept");
            end.deadline = Time::MAX;

            // A stand-in serves for all replicas of its service, so any of them may answer.
            if let Route::Remote(silent) = end.route
                && self.listeners.contains_key(&end.peer)
                && let Some(next) = end.untried.pop()
            {
                end.untried.insert(0, silent);
                end.route = Route::Remote(next);
            }

            let now = self.now;
            self.change(id, |connection| connection.expire(now));
        }
    }

    pub fn transmit(&mut self, is_listed: &dyn Fn(NodeId) -> bool, send: &mut dyn FnMut(NodeId, Segment)) -> Time {
        self.unflushed.sort_unstable_by_key(|&id| Reverse(id));
        self.unflushed.dedup();
        while let Some(id) = self.unflushed.pop() {
            if let Some(end) = self.ends.get_mut(&id)
                && end.route == Route::Undecided
            {
                if end.untried.iter().any(|&replica| is_listed(replica)) {
                    end.untried.retain(|&replica| is_listed(replica));
                }
                let place = stable_hash(&(self.seed, id.connection)) % end.untried.len() as u64;
                end.route = Route::Remote(end.untried.remove(place as usize));
            }
            self.flush(id);
        }

        self.outgoing.drain(..).for_each(|(to, segment)| send(to, segment));
        self.timers.first().map_or(Time::MAX, |&(deadline, _)| deadline)
    }

    /// Returns the time until each connection that has timed out before has made its next retransmission.
    pub fn longest_backoff(&self) -> Span {
        let ends = self.ends.values().filter_map(|end| end.connection.end_of_backoff());
        ends.fold(self.now, Time::max).since(self.now)
    }

    pub fn lose_power(&mut self) {
        self.ends.clear();
        self.timers.clear();
        self.outgoing.clear();
    }
}
