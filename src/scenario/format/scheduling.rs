//! The `scheduling` part of a scenario: the order of events, beyond their order in time.

use partita_host::PrioritySettings;

use crate::reader::input::{Shape, count, kind, object, positive_duration, tagged};

/// How messages are scheduled.
pub(crate) fn scheduling() -> Shape<PrioritySettings> {
    let priorities = object(|fields| {
        let depth = fields.optional(
            "depth",
            "The depth of the bugs looked for: the number of pairs of events whose order matters. One message \
             fewer than this number is held back at random points.",
            count(1..=16),
            3,
        );
        let messages = fields.optional(
            "messages",
            "The range of these points, counted in messages from the start of the run; about the number that a run \
             sends.",
            count(1..=1 << 36),
            2_000,
        );
        let spread = fields.optional(
            "spread",
            "The longest extra delay of the messages of one kind on one link; single messages are delayed by up to \
             twice as much.",
            positive_duration(),
            "50ms",
        );
        Some(PrioritySettings { depth: depth?, messages: messages?, spread: spread? })
    });
    tagged(
        "scheduling",
        vec![kind("priorities", "All messages of one kind on one link get the same random extra delay.", priorities)],
    )
}
