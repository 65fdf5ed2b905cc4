//! The settings of the kind `topic`.

use partita_store::{TopicSafeguard, TopicSpec};

use super::without::without;
use crate::reader::input::{Fields, Role, count, duration, positive_duration};

pub(super) fn topic(fields: &mut Fields<'_>) -> Option<TopicSpec> {
    let partitions = fields.optional(
        "partitions",
        "The number of partitions. The key of a message chooses one, and each is read by one member of a group.",
        count(1..=1_000).role(Role::Capacity),
        1,
    );
    let keep_for = fields.optional(
        "keep_for",
        "The age at which a message is deleted, even if a group has not read it.",
        positive_duration().role(Role::Capacity),
        "168h",
    );
    let deduplicate_for = fields.optional(
        "deduplicate_for",
        "How long a message is recognised by its idempotency key if it is sent twice; by default not at all.",
        duration().role(Role::Timer),
        "0s",
    );
    let without = without(
        fields,
        "The safeguards to remove: `persist_log` (messages and offsets are on the disk before they are acknowledged), \
         `partition_by_key` (the messages of one key stay in one partition), `generation_check` (only the current members of a \
         group can commit).",
        TopicSafeguard::ALL.map(|safeguard| (safeguard.name(), safeguard)),
    );
    Some(TopicSpec {
        partitions: partitions?,
        keep_for: keep_for?,
        deduplicate_for: deduplicate_for?,
        without: without?,
    })
}
