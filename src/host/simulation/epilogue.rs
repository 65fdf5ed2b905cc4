//! The epilogue of a run: its nodes go on, while the record of the run stays as it was.
//!
//! Async and opaque nodes cannot be cloned. So the nodes move to the epilogue, and the sealed run keeps their last reports.

use std::collections::BTreeMap;

use partita_kernel::{Span, Time, Trace};

use super::{Limits, Simulation};
use crate::calls::call::OpenCalls;
use crate::calls::call_packet::CallPacket;
use crate::calls::endless::ENDLESS_FROM;
use crate::core::Core;
use crate::event::{Body, Event, Packet};
use crate::{DiscardedWrite, NodeId, NodeSet, Request, SpanTrees, View};

/// The last reports of the nodes of a sealed run.
#[derive(Clone)]
pub(crate) struct SealedNodes {
    pub(super) views: Vec<View>,
    pub(super) views_for_checks: Vec<View>,
    pub(super) applied: BTreeMap<String, Vec<Request>>,
    pub(super) discarded: BTreeMap<String, Vec<DiscardedWrite>>,
}

impl SealedNodes {
    fn of(simulation: &Simulation) -> Self {
        let services = || simulation.service_names();
        Self {
            views: simulation.nodes().map(|node| simulation.observe(node)).collect(),
            views_for_checks: simulation.nodes().map(|node| simulation.inspect(node)).collect(),
            applied: services().map(|name| (name.to_owned(), simulation.applied(name).into_owned())).collect(),
            discarded: services().map(|name| (name.to_owned(), simulation.discarded_by(name))).collect(),
        }
    }
}

impl Simulation {
    /// Seals this simulation, and returns one that continues it for at most `events` events, without a trace, points or triggers.
    /// The sealed simulation can be inspected, but must not run any more. The record of requests moves on with the nodes.
    #[must_use]
    pub fn split_off_epilogue(&mut self, events: u64) -> Self {
        self.sealed = Some(Box::new(SealedNodes::of(self)));

        let mut epilogue = Self {
            core: self.core.for_epilogue(),
            services: std::mem::take(&mut self.services),
            sealed: None,
            limits: Limits { events: self.limits.events.min(self.events.saturating_add(events)), ..self.limits },
            next_check: 0,
            told: None,
            usage: self.usage.clone(),
            panic_in_observe: self.panic_in_observe.clone(),
            ..*self
        };
        epilogue.core.calls.kept.keeps_optional &= epilogue.core.calls.kept.are_needed();
        epilogue.stop_looking_out();
        epilogue
    }

    /// Returns a copy of the record of requests so far, if it is kept.
    pub fn spans_so_far(&self) -> Option<SpanTrees> {
        self.core.spans.clone().map(|spans| spans.finish(self.now()))
    }

    /// Returns the reading of a node's monotonic clock.
    pub fn monotonic_clock_of(&self, node: NodeId) -> Time {
        self.core.monotonic(node)
    }

    /// Returns the senders of the notices that are on their way.
    pub fn senders_of_open_notices(&self) -> Vec<NodeId> {
        let arrivals = self.core.agenda.iter().filter_map(|(_, event)| match event {
            Event::Arrive(Packet { from, body: Body::Call(slot), .. }) => Some((*from, self.core.posts.get(*slot))),
            _ => None,
        });
        arrivals.filter(|(_, packet)| matches!(packet, CallPacket::Notice { .. })).map(|(from, _)| from).collect()
    }

    /// Returns the time until the last pending event of these nodes, such as a timer, the timeout of a call, or the end of a sync.
    /// A call without a timeout has an event at the end of time, which does not count.
    #[must_use]
    pub fn longest_pending_wait(&mut self, nodes: &NodeSet) -> Span {
        let now = self.now();
        let Core { agenda, calls, .. } = &mut self.core;

        let mut last = now;
        agenda.look_through(|_, at, _, event| {
            if at.since(now) < ENDLESS_FROM && waiting_node(event, calls).is_some_and(|node| nodes.contains(node)) {
                last = last.max(at);
            }
        });
        last.since(now)
    }
}

impl Core {
    /// Returns a copy for the epilogue. The largest parts are not copied, because only one of the two simulations needs each of them.
    fn for_epilogue(&mut self) -> Self {
        let trace = std::mem::replace(&mut self.trace, Trace::counting());
        let readings = std::mem::take(&mut self.readings);
        let keys = std::mem::take(&mut self.keys);
        let spans = self.spans.take();

        let copy = Self { keys, spans, maybes: BTreeMap::new(), ..self.clone() };
        self.trace = trace;
        self.readings = readings;
        copy
    }
}

/// Returns the node whose process waits for an event.
fn waiting_node(event: &Event, calls: &OpenCalls) -> Option<NodeId> {
    match *event {
        Event::Arrive(packet) => Some(packet.to),
        Event::Resend(stall) => Some(stall.to),
        Event::Reconnect { caller, .. } => Some(caller),
        Event::CallTimeout { call } => calls.caller(call),
        Event::Timer { node, .. }
        | Event::Disk { node }
        | Event::WorkDone { node, .. }
        | Event::Computed { node, .. }
        | Event::Start { node, .. }
        | Event::GoOn { node }
        | Event::Die { node }
        | Event::Revive { node, .. } => Some(node),
        Event::Ping { .. }
        | Event::StackTimer { .. }
        | Event::ClockPoll { .. }
        | Event::SlewEnd { .. }
        | Event::Token(_) => None,
    }
}
