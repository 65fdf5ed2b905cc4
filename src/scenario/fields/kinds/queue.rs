//! The settings of the kind `queue`.

use partita_store::{Queue, QueueOrder, QueueReplies};

use crate::reader::input::{Fields, boolean, count, duration, one_of, positive_duration};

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
        positive_duration(),
        usual.visibility_timeout.to_string(),
    );
    let max_receives = fields.maybe(
        "max_receives",
        "The largest number of deliveries of a message, by default unlimited; after that it becomes a dead letter.",
        count(1..=1_000_000),
    );
    let capacity = fields.maybe(
        "capacity",
        "The largest number of messages, by default unlimited; further ones are refused.",
        count(1..=1_000_000_000),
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
        duration(),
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
    Some(Queue {
        durable: durable?,
        visibility_timeout: visibility_timeout?,
        max_receives: max_receives?,
        capacity: capacity?,
        order: order?,
        deduplicate_for,
        replies,
    })
}
