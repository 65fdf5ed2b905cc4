//! The workers that hold the messages of a queue.
//!
//! A queue hides a delivered message until its visibility timeout ends. If no worker has the message any more, it is waiting, although
//! the queue does not know that.

use partita_kernel::Time;

use crate::core::Core;
use crate::internals::Internals;
use crate::{CallError, CallId, NodeId, QueuedRequest, Reply, RequestId};

/// The process to which a message was delivered.
#[derive(Clone, Copy, Debug)]
pub(super) struct Worker {
    node: NodeId,
    incarnation: u64,
    /// The call whose reply carries the message.
    poll: CallId,
    pub(super) receipt: u64,
}

/// A message on its way to a worker.
#[derive(Clone, Copy, Debug)]
pub(super) struct Delivery {
    queue: NodeId,
    worker: NodeId,
    receipt: u64,
    /// When the queue stored the message, unless it has been delivered before.
    stored: Option<Time>,
}

/// The last delivery that a queue has tracked. The reply that carries the message follows at the same instant.
#[derive(Clone, Copy, Debug)]
pub(super) struct LastDelivery {
    pub(super) message: u64,
    pub(super) at: Time,
}

impl Core {
    /// Notes the worker whose poll a queue answers with a message.
    pub(crate) fn note_worker(&mut self, queue: NodeId, poll: RequestId, delivery: &QueuedRequest) {
        let (now, service) = (self.now(), self.nodes[queue.0 as usize].service);
        let Some(messages) = self.measures.messages.get_mut(&service) else { return };
        let last = messages.last_delivery.take().filter(|last| last.at == now);
        let Some(message) = last.and_then(|last| messages.all.get_mut(&last.message)) else { return };
        let (node, receipt) = (poll.from, delivery.receipt);
        message.worker =
            Some(Worker { node, incarnation: self.parts[node.0 as usize].incarnation, poll: poll.call, receipt });
        if self.calls.is_open(poll.call) {
            let stored = (message.deliveries == 1).then_some(message.since);
            messages.abandoned.remove(&receipt);
            self.measures.deliveries.insert(poll.call, Delivery { queue, worker: node, receipt, stored });
        } else {
            messages.abandoned.insert(receipt);
            if self.has_returns && !self.state(node).is_silent {
                self.return_message(node, service, receipt);
            }
        }
    }

    /// Returns the receipts of the messages that the present process of a worker holds, each with the index of its queue.
    pub(crate) fn receipts_of(&self, node: NodeId) -> Vec<(u32, u64)> {
        let process = (node, self.parts[node.0 as usize].incarnation);
        let mut held = Vec::new();
        for (&queue, messages) in &self.measures.messages {
            let workers =
                messages.all.values().filter(|message| message.is_away).filter_map(|message| message.worker);
            held.extend(workers.filter(|it| (it.node, it.incarnation) == process).map(|it| (queue, it.receipt)));
        }
        held
    }

    /// Takes the result of a call. If a poll fails after the queue has answered it, the message has reached nobody.
    #[inline]
    pub(super) fn end_delivery(&mut self, call: CallId, result: &Result<Reply, CallError>) {
        let Some(Delivery { queue, worker, receipt, stored }) = self.measures.deliveries.remove(call) else { return };
        if result.is_err() {
            self.abandon_message(queue, receipt);
        } else {
            self.measures.node_mut(worker).0.jobs.last_stored = stored;
        }
    }

    fn abandon_message(&mut self, queue: NodeId, receipt: u64) {
        if let Some(messages) = self.measures.messages.get_mut(&self.nodes[queue.0 as usize].service) {
            messages.abandoned.insert(receipt);
        }
    }

    /// Whether the worker of a delivery has died, has not got the message, or has given it up.
    pub(super) fn is_abandoned(&self, queue: NodeId, Worker { node, incarnation, poll, receipt }: Worker) -> bool {
        let messages = self.measures.messages.get(&self.nodes[queue.0 as usize].service);

        // If the network has lost the reply, the poll stays open until its timeout.
        let is_undelivered = self.measures.deliveries.get(poll).is_some();
        is_undelivered
            || self.parts[node.0 as usize].incarnation != incarnation
            || messages.is_some_and(|messages| messages.abandoned.contains(&receipt))
    }
}

impl Internals<'_> {
    /// Notes that this worker will do nothing more for a message, which stays in the queue of that replica.
    pub fn abandon_message(&mut self, queue: NodeId, receipt: u64) {
        self.core.abandon_message(queue, receipt);
    }
}
