//! `queue`: captures requests at once, and keeps them until a worker has done them.
//!
//! Each write becomes a message. A worker takes one ([`Request::Take`]), and acknowledges it when it is done
//! ([`Request::Acknowledge`]). Without a timely acknowledgement the message is redelivered, so it may be processed twice; a worker
//! that acknowledges before it works may lose it. A worker can ask for more time ([`Request::Extend`]).

pub(super) mod dead_letters;
mod lines;
pub(super) mod message;
pub(super) mod messages;
pub(super) mod node;
pub(super) mod polls;
pub(super) mod recognised;

use crate::{Crashes, Declaration, Dependency, Protocol, Tolerance};
use partita_host::{Birth, NodeId, NodeSet, Request};
use partita_kernel::Span;

pub use node::{QueueNode, QueueTimer};

/// The kind `queue`, with its settings.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Queue {
    /// Whether a message is on the disk before it is acknowledged to its sender. Otherwise a crash loses all messages.
    pub durable: bool,
    /// The time after which an unacknowledged message is delivered again.
    pub visibility_timeout: Span,
    /// The number of deliveries after which a message becomes a dead letter; `None` for no limit.
    pub max_receives: Option<u32>,
    /// The maximum number of messages; further ones are refused. `None` for no limit.
    pub capacity: Option<u32>,
    /// The delivery order.
    pub order: QueueOrder,
    /// The window in which duplicates are recognised by their idempotency key. Zero disables deduplication.
    pub deduplicate_for: Span,
    /// When senders get a reply.
    pub replies: QueueReplies,
    /// The queue to which dead letters move; `None` drops them.
    pub dead_letters_to: Option<String>,
    /// Whether the messages of a worker whose process has ended return at once.
    pub redelivers_on_disconnect: bool,
    /// Whether the workers get messages in turn, and not in the order of their polls.
    pub is_round_robin: bool,
}

/// The reply that the sender of a message gets.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default)]
pub enum QueueReplies {
    /// An acknowledgement as soon as the message is enqueued.
    #[default]
    Captured,
    /// A reply once a worker has acknowledged the message; the sender waits.
    Done,
    /// An unknown outcome until the message is done; the sender polls with the same idempotency key.
    Polled,
    /// An acknowledgement as soon as the message is enqueued, and a notice when it is done.
    Notified,
}

/// The order in which a queue delivers messages.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default)]
pub enum QueueOrder {
    /// The oldest available message first.
    #[default]
    None,
    /// The oldest message first, but a message waits while an older one with the same key is in flight.
    ByKey,
    /// A message waits while any older one is in flight.
    Fifo,
}

impl Default for Queue {
    /// Like SQS: durable, with a visibility timeout of 30 s and unlimited redeliveries; no order, capacity or deduplication.
    fn default() -> Self {
        Self {
            durable: true,
            visibility_timeout: Span::from_secs(30),
            max_receives: None,
            capacity: None,
            order: QueueOrder::None,
            deduplicate_for: Span::ZERO,
            replies: QueueReplies::Captured,
            dead_letters_to: None,
            redelivers_on_disconnect: false,
            is_round_robin: false,
        }
    }
}

impl Queue {
    /// Whether a sender that asks again has to learn that its message is a dead letter.
    pub(crate) const fn reports_dead_letters(&self) -> bool {
        matches!(self.replies, QueueReplies::Done | QueueReplies::Polled) && !self.deduplicate_for.is_zero()
    }
}

impl Protocol for Queue {
    type Node = QueueNode;

    fn node(&self, _: Birth) -> QueueNode {
        QueueNode::new(self.clone())
    }

    fn declaration(&self) -> Declaration {
        let mut declaration =
            Declaration::of(self).queue(self.replies, self.max_receives).counting([node::DEAD_LETTERS]);

        let properties = &mut declaration.properties;
        properties.traces_writes = true;
        properties.visibility_timeout = Some(self.visibility_timeout);
        properties.order = Some(self.order);
        properties.redelivers_on_disconnect = self.redelivers_on_disconnect;
        if let Some(queue) = &self.dead_letters_to {
            properties.calls.push(Dependency { service: queue.clone(), attempts: 1, patience: None, attempt: None });
            properties.dead_letters_to = Some(queue.clone());
        }
        declaration
    }

    fn understands(&self, request: &Request) -> bool {
        message::can_wait(request) || !self.is_about_objects(request)
    }

    fn tolerates(&self) -> Tolerance {
        Tolerance::asynchronous(if self.durable { Crashes::All } else { Crashes::None })
    }

    fn reads_wall_clock(&self) -> bool {
        false
    }

    fn recovers(&self) -> bool {
        self.durable
    }

    fn refuses(&self, replicas: u32) -> Option<String> {
        (replicas > 1 && !self.durable)
            .then(|| "replicas keep the messages on their disks, so the queue must be `durable`".to_owned())
    }

    fn rare_paths(&self) -> &'static [&'static str] {
        &[node::BACK, node::DEAD, node::TWICE]
    }

    fn is_about_objects(&self, request: &Request) -> bool {
        !matches!(
            request,
            Request::Take | Request::Acknowledge { .. } | Request::Extend { .. } | Request::Return { .. }
        )
    }

    fn applies_once(&self) -> bool {
        !self.deduplicate_for.is_zero()
    }

    fn can_serve(&self, _: &Request, contact: NodeId, reachable: &NodeSet, _: &[NodeId]) -> bool {
        reachable.contains(contact)
    }
}
