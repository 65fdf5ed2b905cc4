//! The settings of the kind `queue`.

use std::sync::Arc;

use partita_store::{Queue, QueueOrder, QueueReplies, Raft, ReplicatedQueue};

use crate::model::deployable::{Deployable, deploy};
use crate::reader::input::{Fields, Role, Tuning, boolean, count, duration, one_of, positive_duration, service_name};

/// Returns the service with this number of replicas, or the reason why the number is invalid.
pub(super) fn deployed(queue: Queue, replicas: u32) -> Result<Arc<dyn Deployable>, String> {
    if replicas == 1 {
        return deploy(queue, replicas, None);
    }
    deploy(ReplicatedQueue { queue, raft: Raft::default() }, replicas, None)
}

pub(super) fn queue(fields: &mut Fields<'_>) -> Option<Queue> {
    let usual = Queue::default();
    let durable = fields.optional(
        "durable",
        "Whether a message is on the disk before it is acknowledged to its sender.",
        boolean(),
        usual.durable,
    );
    let visibility_timeout = fields.optional(
        "visibility_timeout",
        "The time within which a worker must acknowledge a message; after that the message becomes visible again.",
        positive_duration().role(Role::Detector),
        usual.visibility_timeout.to_string(),
    );
    let redelivers_on_disconnect = fields.maybe(
        "redeliver_on_disconnect",
        "Whether the messages of a worker whose process has ended return at once, as in RabbitMQ. The queue does not learn of a \
         silent crash, or across a cut. By default they wait for `visibility_timeout`.",
        boolean(),
    );
    let is_round_robin = fields.maybe(
        "dispatch",
        "Which worker gets the next message: the one with the `oldest_poll`, by default, or each worker that has room in turn \
         (`round_robin`), as in RabbitMQ.",
        one_of([("oldest_poll", false), ("round_robin", true)]).tuned(Tuning::Fixed),
    );
    let max_receives = fields.maybe(
        "max_receives",
        "The largest number of deliveries of a message, by default unlimited; after that it becomes a dead letter.",
        count(1..=1_000_000).role(Role::Threshold),
    );
    let dead_letters_to = fields.maybe(
        "dead_letters_to",
        "The queue to which dead letters move; by default they are dropped. It needs `max_receives`.",
        service_name(),
    );
    let capacity = fields.maybe(
        "capacity",
        "The largest number of messages, by default unlimited; further ones are refused.",
        count(1..=1_000_000_000).role(Role::Limit),
    );
    let order = fields.optional(
        "order",
        "The next message: the oldest visible one (`none`), none while an older one for the same object is at a \
         worker (`by_key`), or none while any is (`fifo`).",
        one_of([("none", QueueOrder::None), ("by_key", QueueOrder::ByKey), ("fifo", QueueOrder::Fifo)]),
        "none",
    );
    let deduplicate_for = fields.optional(
        "deduplicate_for",
        "How long a message is recognised by its idempotency key if it is sent twice; by default not at all.",
        duration().role(Role::Timer),
        "0s",
    );
    let replies = fields.optional(
        "replies",
        "What senders are told: that a message is `captured`, at once; the same, and by a notice when it is done \
         (`notified`); that it is `done`, once a worker has acknowledged it; or, when they ask again with the same \
         idempotency key, whether it is done (`polled`): a `retry` with `resend_writes` polls in this way.",
        one_of([
            ("captured", QueueReplies::Captured),
            ("notified", QueueReplies::Notified),
            ("done", QueueReplies::Done),
            ("polled", QueueReplies::Polled),
        ]),
        "captured",
    );
    let (deduplicate_for, replies) = (deduplicate_for?, replies?);
    if replies == QueueReplies::Polled && deduplicate_for.is_zero() {
        fields.refuse("replies", "polling needs `deduplicate_for` to recognise a repeated request");
        return None;
    }
    let (max_receives, dead_letters_to) = (max_receives?, dead_letters_to?);
    if dead_letters_to.is_some() && max_receives.is_none() {
        fields.refuse("dead_letters_to", "no message becomes a dead letter without a limit: add \"max_receives\"");
        return None;
    }
    Some(Queue {
        durable: durable?,
        visibility_timeout: visibility_timeout?,
        max_receives,
        capacity: capacity?,
        order: order?,
        deduplicate_for,
        replies,
        dead_letters_to,
        redelivers_on_disconnect: redelivers_on_disconnect?.unwrap_or(false),
        is_round_robin: is_round_robin?.unwrap_or(false),
    })
}
