//! Waits: of requests at a node, which end with its process, and of messages in a queue, which may outlast it.

use std::collections::{BTreeMap, BTreeSet};

use partita_kernel::{Span, Time};

use super::deliveries::{LastDelivery, Worker};
use crate::core::Core;
use crate::telemetry::readings::{FOR_CORE, FOR_PLACE, MESSAGES, RUN_QUEUE, WAITED, WAITING};
use crate::{Context, Node, NodeId, Simulation};

/// What has happened to a message of a queue: see [`Context::track_message`].
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum MessageEvent {
    /// The queue has stored it, so that it survives a crash.
    Stored,
    /// The queue holds it in memory only.
    Buffered,
    /// It was given to a worker; the number counts its deliveries from 1.
    Delivered(u32),
    /// It was not acknowledged, and waits again.
    Returned,
    /// It is done, or was given up.
    Removed,
}

/// The messages of one service that are not done.
#[derive(Clone, Debug)]
pub(super) struct TrackedMessages {
    /// The replica that reported last. It has the gauge.
    holder: NodeId,
    pub(super) all: BTreeMap<u64, TrackedMessage>,
    /// The highest id so far.
    newest: Option<u64>,
    pub(super) last_delivery: Option<LastDelivery>,
    /// The receipts of the deliveries that reached no worker, or that their worker has given up.
    pub(super) abandoned: BTreeSet<u64>,
}

#[derive(Clone, Copy, Debug)]
pub(super) struct TrackedMessage {
    pub(super) since: Time,
    pub(super) deliveries: u32,
    pub(super) is_away: bool,
    is_durable: bool,
    /// The worker to which the message is away, if that is known.
    pub(super) worker: Option<Worker>,
}

impl TrackedMessage {
    const fn new(since: Time, is_durable: bool) -> Self {
        Self { since, deliveries: 0, is_away: false, is_durable, worker: None }
    }
}

impl Core {
    /// Measures a wait that ends now, however it ends.
    pub(crate) fn end_wait(&mut self, node: NodeId, since: Time) {
        if since < self.now() {
            self.measure(node, WAITED, self.now().since(since));
            self.add_time_in_line(node, since);
        }
    }

    pub(crate) fn add_time_in_line(&mut self, node: NodeId, since: Time) {
        self.period();
        let now = self.now();
        let (accumulators, periods) = self.measures.node_mut(node);
        for (period, part) in periods.divide(since, now) {
            let sum = accumulators.time_in_line.at(period);
            *sum = *sum + part.end.since(part.start);
        }
    }

    /// Ends the waits of a process that has ended. Returns whether the node has the gauge of tracked messages.
    pub(super) fn end_waits(&mut self, node: NodeId) -> bool {
        if self.measures.node(node).is_none() {
            return false;
        }
        let waits = std::mem::take(&mut self.measures.node_mut(node).0.waits);
        waits.into_values().for_each(|since| self.end_wait(node, since));
        self.end_place_waits(node);
        let Some(messages) = self.messages_held_by(node) else { return false };
        let lost: Vec<_> =
            messages.all.iter().filter(|(_, message)| !message.is_durable).map(|(&id, _)| id).collect();
        lost.into_iter().for_each(|id| self.remove_message(node, id));
        self.show_messages(node);
        true
    }

    fn messages_held_by(&self, node: NodeId) -> Option<&TrackedMessages> {
        self.measures.messages.get(&self.nodes[node.0 as usize].service).filter(|messages| messages.holder == node)
    }

    /// The messages of a node's service.
    fn messages(&mut self, node: NodeId) -> &mut TrackedMessages {
        let service = self.nodes[node.0 as usize].service;
        self.measures.messages.entry(service).or_insert(TrackedMessages {
            holder: node,
            all: BTreeMap::new(),
            newest: None,
            last_delivery: None,
            abandoned: BTreeSet::new(),
        })
    }

    fn remove_message(&mut self, node: NodeId, id: u64) {
        let Some(message) = self.messages(node).all.remove(&id) else { return };
        if message.deliveries == 0 {
            self.measure(node, WAITED, self.now().since(message.since));
        }
        self.add_time_in_line(node, message.since);
    }

    /// Moves the gauge of a service's messages to this replica, and updates it.
    fn show_messages(&mut self, node: NodeId) {
        let messages = self.messages(node);
        let (before, count) = (std::mem::replace(&mut messages.holder, node), messages.all.len() as u64);
        if before != node {
            self.set_gauge(before, MESSAGES, 0);
        }
        self.set_gauge(node, MESSAGES, count);
    }

    /// Returns the arrival time of everything that is queued at a node, and whether it still waits. A message that a live worker
    /// holds does not.
    pub(super) fn in_line(&self, node: NodeId) -> impl Iterator<Item = (Time, bool)> {
        let part = &self.parts[node.0 as usize];
        let announced = self.measures.node(node).into_iter().flat_map(|node| node.waits.values().copied());
        let requests = announced.chain(part.run.waiting_since()).chain(part.computations.waiting_since());
        let messages = self.messages_held_by(node).into_iter().flat_map(|messages| messages.all.values());
        let waits = move |message: &TrackedMessage| {
            !message.is_away || message.worker.is_some_and(|worker| self.is_abandoned(node, worker))
        };
        requests.map(|since| (since, true)).chain(messages.map(move |message| (message.since, waits(message))))
    }
}

impl Simulation {
    /// Whether a request or an event waits for its turn at any node. The messages of queues do not count.
    pub fn has_waiting_work(&self) -> bool {
        self.nodes().any(|node| {
            [WAITING, FOR_CORE, RUN_QUEUE, FOR_PLACE].iter().any(|gauge| self.gauge_level(node, gauge) > Some(0))
        })
    }

    /// The number of messages that are not done at the service of a replica.
    pub fn backlog(&self, replica: NodeId) -> u64 {
        let tracked = self.core.measures.messages.get(&self.core.nodes[replica.0 as usize].service);
        self.gauge_level(tracked.map_or(replica, |messages| messages.holder), MESSAGES).unwrap_or(0)
    }
}

impl<N: Node> Context<'_, N> {
    /// Starts to time the wait of a request, unless it waits already; `id` is any number that is unique at this node. The wait counts
    /// as [`WAITED`], also if the process or the run ends first.
    pub fn begin_wait(&mut self, id: u64) {
        let now = self.core.now();
        self.core.measures.node_mut(self.me).0.waits.entry(id).or_insert(now);
    }

    /// Ends the [wait](Self::begin_wait) of a request, if it waits.
    pub fn end_wait(&mut self, id: u64) {
        if let Some(since) = self.core.measures.node_mut(self.me).0.waits.remove(&id) {
            self.core.end_wait(self.me, since);
        }
    }

    /// Reports what has happened to a message of a queue. From these reports the host keeps the gauge [`MESSAGES`], and measures
    /// the age of a message at each delivery as [`WAITED`]. A message whose worker has died goes on waiting, provided that
    /// the queue reports a delivery just before it replies with the message.
    ///
    /// `id` names the message within the service, so it counts once however many replicas have it, and keeps its age through restarts
    /// and changes of leader. Ids ascend. One replica at a time should report. Returns `false` if the event was reported before, as
    /// happens when a new leader applies the log again.
    pub fn track_message(&mut self, id: u64, event: MessageEvent) -> bool {
        let (node, now) = (self.me, self.core.now());
        let TrackedMessages { all, newest, last_delivery, .. } = self.core.messages(node);
        let mut is_new = true;
        match (event, all.get_mut(&id)) {
            (MessageEvent::Stored | MessageEvent::Buffered, None) if Some(id) > *newest => {
                *newest = Some(id);
                all.insert(id, TrackedMessage::new(now, event == MessageEvent::Stored));
            }
            (MessageEvent::Delivered(deliveries), Some(message)) if deliveries > message.deliveries => {
                (message.deliveries, message.is_away, message.worker) = (deliveries, true, None);
                *last_delivery = Some(LastDelivery { message: id, at: now });
                let age = now.since(message.since);
                self.core.measure(node, WAITED, age);
            }
            (MessageEvent::Returned, Some(message)) => {
                let (worker, age) = (message.worker.take(), now.since(message.since));
                message.is_away = false;
                // The message may become a dead letter, in which case no further delivery measures this wait.
                if let Some(worker) = worker.filter(|&worker| self.core.is_abandoned(node, worker)) {
                    self.core.messages(node).abandoned.remove(&worker.receipt);
                    self.core.measure(node, WAITED, age);
                }
            }
            (MessageEvent::Removed, Some(_)) => self.core.remove_message(node, id),
            _ => is_new = false,
        }
        self.core.show_messages(node);
        is_new
    }

    /// Reports all messages that a queue has after a start. They wait for a delivery; those that were
    /// [tracked](Self::track_message) before keep their age, and all others that were tracked are gone.
    pub fn recover_messages(&mut self, ids: impl IntoIterator<Item = u64>) {
        let (node, now) = (self.me, self.core.now());
        let TrackedMessages { all: before, newest, .. } = self.core.messages(node);
        *newest = None;
        let recover = |id| {
            let since = before.remove(&id).map_or(now, |message| message.since);
            (id, TrackedMessage::new(since, true))
        };
        let recovered = ids.into_iter().map(recover).collect();
        for lost in std::mem::replace(before, recovered).into_values() {
            self.core.add_time_in_line(node, lost.since);
        }
        self.core.show_messages(node);
    }
}

impl crate::Simulation {
    /// Returns how long the earliest request that is waiting at the entry of a node has waited so far.
    pub fn oldest_wait(&self, node: NodeId) -> Span {
        let since = self.core.measures.node(node).and_then(|it| it.waits.values().next());
        since.map_or(Span::ZERO, |&since| self.now().since(since))
    }
}
