//! External control of links, and the fate of messages that are not delivered normally.

use partita_kernel::{Span, Table, Time, stable_hash};

use crate::calls::call_packet::CallPacket;
use crate::core::{Bodies, CLIENT, Core, NO_RECORD, kind, size};
use crate::event::{Body, Event, Packet, class};
use crate::network::link_faults::{Letter, Toll};
use crate::network::{Journey, MessageFate, Stretch, names, pair};
use crate::telemetry::record::Tag;
use crate::telemetry::tally::Touch;
use crate::{
    CallError, CallId, ConnectionFault, Cut, CutAt, DropCause, EndpointId, FaultId, LinkFault, Links, MessageFault,
    NodeId, NodeSet, Passage, SentMessage, Simulation,
};

impl Simulation {
    /// Cuts links until [`Self::heal`].
    pub fn cut(&mut self, fault: FaultId, cut: Cut, at: CutAt) {
        self.record_external(Tag::Cut, NodeId(0), fault.0, stable_hash(&cut));
        self.core.outages.cut(fault, &cut, self.core.agenda.now());
        self.core.network.faults.cut(fault, cut, at);
        self.core.network.faults.follow_cuts(self.core.agenda.now());
    }

    /// Applies a fault to links until [`Self::heal`], in addition to other faults. A fault that resets connections also resets
    /// those that are open.
    pub fn disturb(&mut self, fault: FaultId, links: Links, what: LinkFault) {
        self.record_external(Tag::Disturb, NodeId(0), fault.0, stable_hash(&links));
        let resets = matches!(what, LinkFault::Connections { how: ConnectionFault::Reset, .. });
        self.core.outages.disturb(fault, (&links, &what), self.core.agenda.now());
        self.core.network.faults.disturb(fault, links, what);
        if resets {
            self.reset_open_calls(fault);
        }
    }

    /// Lets a fault of latency that has not started yet delay only the answers of one endpoint.
    pub fn confine_to_endpoint(&mut self, fault: FaultId, endpoint: EndpointId) {
        self.core.network.faults.confine(fault, endpoint);
    }

    /// Resets the open calls that a new fault hits. The callee may still execute their requests.
    fn reset_open_calls(&mut self, fault: FaultId) {
        let Core { calls, network, nodes, .. } = &self.core;
        let is_hit = |&(call, caller, callee): &(CallId, NodeId, NodeId)| {
            network.faults.resets(fault, (caller, callee), names(nodes, caller, callee), call)
        };
        let hit: Vec<_> = calls.ends().filter(is_hit).collect();
        self.core.touch(fault, Touch::Requests, hit.len() as u64);
        for (call, caller, callee) in hit {
            self.with_bodies(callee, |core, bodies| {
                core.answer_call(callee, caller, call, Err(CallError::Reset), bodies);
            });
        }
    }

    /// Arms a fault for a single message. Nothing is recorded until that message is sent, so this may be called before the run.
    pub fn await_message(&mut self, fault: FaultId, what: MessageFault) {
        self.core.network.faults.await_message(fault, what);
    }

    /// Returns the time at which the fault of a single message was triggered.
    pub fn met(&self, fault: FaultId) -> Option<Time> {
        self.core.network.faults.met(fault)
    }

    /// Heals the links that this fault has cut or disturbed. Held messages arrive now, a nanosecond apart on each link, so that
    /// their order does not depend on tie-breaking.
    pub fn heal(&mut self, fault: FaultId) {
        self.record_external(Tag::Heal, NodeId(0), fault.0, 0);
        self.core.outages.end(fault, None, self.core.agenda.now());
        let released = self.core.network.faults.end(fault);
        self.core.network.faults.follow_cuts(self.core.agenda.now());
        self.release(released);
    }

    /// Returns the time by which all pending retransmissions have fired; the present if there are none. Healing a link does not
    /// hasten them, since no sender learns of it.
    pub fn last_retransmission(&self) -> Time {
        self.core.last_retransmission().max(self.core.network.faults.last_return_of_links())
    }

    /// Returns the last time at which TCP backoff lost a message on a link whose cut had ended.
    pub const fn last_loss_in_backoff(&self) -> Option<Time> {
        self.core.network.faults.last_loss_in_backoff()
    }

    /// Ends this fault only on these links, for which [`Self::disturb`] was called.
    pub fn calm(&mut self, fault: FaultId, links: &Links) {
        self.record_external(Tag::Heal, NodeId(0), fault.0, stable_hash(links));
        self.core.outages.end(fault, Some(links), self.core.agenda.now());
        let released = self.core.network.faults.end_on(fault, links);
        self.release(released);
    }

    fn release(&mut self, packets: Vec<Packet>) {
        let now = self.now();
        let mut released: Table<u64, u64> = Table::default();
        for packet in packets {
            let before = released.get_or_default(pair(packet.from, packet.to));
            let at = now + Span::from_nanos(*before);
            *before += 1;
            self.core.schedule(at, class::DELIVERY, packet.to, Event::Arrive(packet));
        }
    }

    /// Returns the nodes that are neither down nor paused and can exchange messages with `contact` in both directions. It
    /// includes `contact` if that node is running.
    pub fn reachable(&self, contact: NodeId) -> NodeSet {
        let cut = self.cut_off_from(&[contact]).pop().map(|(_, cut)| cut).unwrap_or_default();
        self.running_nodes().reachable_from(contact, &cut)
    }

    /// Returns the nodes that no fault keeps down or pauses.
    pub fn running_nodes(&self) -> NodeSet {
        self.nodes().filter(|&node| !self.is_taken_out(node)).collect()
    }

    /// Returns the contacts that cannot exchange messages in both directions with some nodes, each with those nodes.
    pub fn cut_off_from(&self, contacts: &[NodeId]) -> Vec<(NodeId, NodeSet)> {
        let faults = &self.core.network.faults;
        if !faults.may_cut_off() {
            return Vec::new();
        }
        let with_cut = |&contact: &NodeId| {
            let is_caller = self.core.nodes[contact.0 as usize].service == CLIENT;
            (contact, faults.cut_off_from(contact, is_caller, self.now()))
        };
        contacts.iter().map(with_cut).filter(|(_, cut)| !cut.is_empty()).collect()
    }

    /// Drops or holds an arriving packet if its link is cut or clogged, and returns whether it did.
    #[cold]
    pub(crate) fn is_stopped(&mut self, packet: Packet) -> bool {
        let Packet { from, to, number, cause, .. } = packet;
        let faults = &mut self.core.network.faults;
        if from == to {
            return false;
        }
        if let Some(fault) = faults.severed_at_arrival(from, to) {
            self.lose_packet(packet, DropCause::Cut(fault));
            return true;
        }
        let Some(fault) = faults.hold(packet) else { return false };
        self.core.touch(fault, Touch::of(packet.body), 1);
        self.core.enter(Tag::Held, (to, from, number, 0), cause, String::new);
        true
    }

    /// Applies connection faults to an arriving reply, which is then lost or turned into a reset. Returns whether it is lost.
    #[cold]
    pub(crate) fn is_reply_lost(&mut self, packet: &Packet, slot: u32) -> bool {
        let CallPacket::Answer { result: Ok(_), .. } = self.core.posts.get(slot) else { return false };
        let broken = self.core.broken((packet.to, packet.from), packet, |how| how != ConnectionFault::Refuse);
        match broken {
            None | Some((_, ConnectionFault::Refuse)) => false,
            Some((fault, ConnectionFault::HalfOpen)) => {
                self.drop_packet(*packet, DropCause::Loss(Some(fault)));
                true
            }
            Some((fault, ConnectionFault::Reset)) => {
                self.core.touch(fault, Touch::Requests, 1);
                if let CallPacket::Answer { result, seen, .. } = self.core.posts.get_mut(slot) {
                    *result = Err(CallError::Reset);
                    *seen = None;
                }
                false
            }
        }
    }
}

impl Core {
    /// Stalls the link of a message that a cut has lost, if its service has TCP backoff.
    pub(crate) fn back_off(&mut self, Packet { from, to, body, .. }: Packet, fault: FaultId) {
        if let (Body::Message(_), Some(reconnect_after)) = (body, self.rules_of(from).and_then(|it| it.tcp_backoff)) {
            let now = self.now();
            self.network.faults.change_stalled(|stalled| stalled.note_loss((from, to), fault, reconnect_after, now));
        }
    }

    /// Returns the fault, if any, that refuses a request which its node would otherwise serve.
    pub(crate) fn refusing(&self, packet: &Packet) -> Option<FaultId> {
        if !self.network.faults.affect_arrivals() {
            return None;
        }
        let broken = self.broken((packet.from, packet.to), packet, |how| how == ConnectionFault::Refuse);
        broken.map(|(fault, _)| fault)
    }

    pub(super) fn broken(
        &self,
        link: (NodeId, NodeId),
        packet: &Packet,
        wanted: impl Fn(ConnectionFault) -> bool,
    ) -> Option<(FaultId, ConnectionFault)> {
        self.network.faults.breaks(link, names(&self.nodes, packet.from, packet.to), packet, wanted)
    }

    /// Sends a packet that may be lost, duplicated or otherwise disturbed, and not only delayed.
    #[inline(never)]
    pub(crate) fn send_by_fate(
        &mut self,
        (from, to): (NodeId, NodeId),
        ordinal: u64,
        body: Body,
        bodies: &mut dyn Bodies,
    ) {
        let packet = Packet { from, to, cause: self.moment.record, number: ordinal * 2, body };
        let journey = Journey { now: self.now(), from, to, names: names(&self.nodes, from, to), ordinal };
        let Self { network, nodes, posts, .. } = self;
        if network.faults.watch_sending() && network.faults.count_message(from, to, || kind(body, bodies, posts)) {
            return self.send_disturbed(packet, journey, bodies);
        }
        match network.fate(nodes, journey, Stretch::default(), || size(body, bodies, posts)) {
            MessageFate::Dropped(cause) => self.lose_packet(packet, cause, bodies),
            MessageFate::Arrives { at, damage, copy_at } => {
                copy_at.into_iter().for_each(|copy_at| self.send_copy(packet, copy_at, bodies));
                let draws = damage.map(|draw| (None, draw));
                self.send_damaged(packet, at, draws, bodies);
            }
        }
    }

    /// Sends a packet that may meet faults.
    #[inline(never)]
    fn send_disturbed(&mut self, packet: Packet, journey: Journey, bodies: &mut dyn Bodies) {
        let Packet { from, to, body, .. } = packet;
        let kind = kind(body, bodies, &self.posts);
        let size_bytes = size(body, bodies, &self.posts);
        let is_answer = matches!(body, Body::Call(slot) | Body::Segment(slot) if self.posts.get(slot).is_answer());
        let endpoint = self.answered_endpoint(body);
        let is_call = !matches!(body, Body::Message(_)) && self.datagram_in(body).is_none();
        let letter = Letter { journey, kind, size_bytes, is_call, is_answer, endpoint };
        let Toll { dropped, is_singled_out, stretch, endpoint_delay, damages, forgeries, astray, copies, touched } =
            self.network.faults.toll(&letter);
        let rejected = if dropped.is_none() { self.forge(&packet, &forgeries, bodies) } else { None };
        let misled = astray.filter(|&(_, taker)| !self.takes(taker, &packet));
        let fate = match dropped.or(rejected).or(misled.map(|(fault, _)| DropCause::StaleName(fault))) {
            Some(cause) => MessageFate::Dropped(cause),
            None => self.network.fate(&self.nodes, journey, stretch, || size_bytes),
        };
        match fate {
            MessageFate::Arrives { at, damage, copy_at } => {
                let at = at + endpoint_delay;
                touched.into_iter().for_each(|fault| self.touch(fault, Touch::of(body), 1));
                let copies =
                    copies.into_iter().map(|after| self.network.ordered_arrival(&self.nodes, from, to, at + after));
                let copies: Vec<_> = copy_at.into_iter().chain(copies).collect();
                let after = |copy: &Time| copy.since(at);
                self.log(&packet, &letter, || Passage::Takes {
                    time: at.since(journey.now),
                    copies: copies.iter().map(after).collect(),
                });
                let packet = self.lead(packet, astray);
                copies.into_iter().for_each(|copy_at| self.send_copy(packet, copy_at, bodies));
                let own = damage.map(|draw| (None, draw)).into_iter();
                let draws = own.chain(damages.into_iter().map(|(fault, draw)| (Some(fault), draw)));
                self.send_damaged(packet, at, draws, bodies);
            }
            MessageFate::Dropped(cause) => {
                self.log(&packet, &letter, || if cause.is_chance() { Passage::Lost } else { Passage::Barred });
                if is_singled_out || rejected.is_some() || matches!(cause, DropCause::StaleName(_)) {
                    self.drop_packet(packet, cause, bodies);
                } else {
                    self.lose_packet(packet, cause, bodies);
                }
            }
        }
    }

    /// Returns the endpoint of the call that a packet answers, while its caller waits.
    fn answered_endpoint(&mut self, body: Body) -> Option<EndpointId> {
        let Body::Call(slot) = body else { return None };
        let CallPacket::Answer { call, result: Ok(_), .. } = self.posts.get(slot) else { return None };
        self.calls.get_mut(*call)?.endpoint
    }

    /// Enters a message into the log of what is sent, if one is kept.
    fn log(&mut self, packet: &Packet, letter: &Letter, passage: impl FnOnce() -> Passage) {
        let Packet { from, to, cause, .. } = *packet;
        if let Some(log) = self.network.faults.log() {
            let cause = (cause != NO_RECORD).then_some(cause);
            let (kind, at) = (letter.kind, letter.journey.now);
            log.enter(SentMessage { from, to, kind, nth: 0, at, cause, passage: passage() });
        }
    }

    /// Applies tampering faults to a packet. Returns a cause for dropping it if authentication detects the forgery, or the message
    /// cannot be changed.
    fn forge(&mut self, packet: &Packet, forgeries: &[(FaultId, u64)], bodies: &mut dyn Bodies) -> Option<DropCause> {
        let &(first, _) = forgeries.first()?;
        if self.network.is_authenticated(&self.nodes, packet.from, packet.to) {
            return Some(DropCause::Corrupted(Some(first)));
        }
        for &(fault, draw) in forgeries {
            let is_changed = match packet.body {
                Body::Message(slot) if !bodies.corrupt(slot, draw) => return Some(DropCause::Corrupted(Some(fault))),
                Body::Message(_) => true,
                Body::Call(slot) | Body::Segment(slot) => self.posts.get_mut(slot).forge(draw),
            };
            self.touch(fault, Touch::of(packet.body), u64::from(is_changed));
        }
        None
    }

    /// Whether a node can handle a packet that was meant for another one.
    fn takes(&self, taker: NodeId, packet: &Packet) -> bool {
        let service = |node: NodeId| self.nodes[node.0 as usize].service;
        let understands = match packet.body {
            Body::Call(_) => true,
            Body::Message(_) => service(taker) == service(packet.to),
            Body::Segment(_) => false,
        };
        taker != packet.from && understands
    }

    /// Returns the packet, misrouted to another node if a fault says so.
    fn lead(&mut self, packet: Packet, astray: Option<(FaultId, NodeId)>) -> Packet {
        let Some((fault, taker)) = astray else { return packet };
        self.touch(fault, Touch::of(packet.body), 1);
        packet.led_astray(taker)
    }

    /// Sends a duplicate of a message or a datagram. Calls are not duplicated, because their connection filters out repeated
    /// segments.
    fn send_copy(&mut self, packet: Packet, at: Time, bodies: &mut dyn Bodies) {
        let body = if let Body::Message(slot) = packet.body {
            Body::Message(bodies.duplicate(slot))
        } else if let Some(datagram) = self.datagram_in(packet.body).cloned() {
            Body::Segment(self.posts.put(CallPacket::Segment(Box::new(datagram))))
        } else {
            return;
        };

        self.census.duplicated += 1;
        let copy = Packet { number: packet.number + 1, body, ..packet };
        self.schedule(at, class::DELIVERY, packet.to, Event::Arrive(copy));
    }

    /// Sends a packet that these faults or its link have corrupted. A corrupted call is always lost; a corrupted message is
    /// delivered if its type supports corruption.
    fn send_damaged(
        &mut self,
        packet: Packet,
        at: Time,
        damages: impl IntoIterator<Item = (Option<FaultId>, u64)>,
        bodies: &mut dyn Bodies,
    ) {
        for (fault, draw) in damages {
            let survives = match packet.body {
                Body::Message(slot) => bodies.corrupt(slot, draw),
                Body::Call(_) | Body::Segment(_) => false,
            };
            if !survives {
                return self.lose_packet(packet, DropCause::Corrupted(fault), bodies);
            }
            fault.into_iter().for_each(|fault| self.touch(fault, Touch::of(packet.body), 1));
        }

        if self.tcp.held() == 0 || !self.waits_behind_loss(packet, at) {
            self.schedule(at, class::DELIVERY, packet.to, Event::Arrive(packet));
        }
    }
}
