//! Why a message of a queue or topic took long, or was delivered again.

use partita_kernel::{Span, Time};

use super::load::Rate;
use super::names::{Faults, NodeName, Owner};

#[derive(Clone, Debug)]
pub(crate) enum MessageCause {
    /// This consumer does not try a failed message again.
    Skipped(Owner),
    /// This worker acknowledges a message before it processes it.
    AcknowledgedEarly(Owner),
    /// This queue limits the deliveries of a message.
    GivenUp(Owner),
    /// `took` is `None` if the message was never delivered.
    Slowest {
        arrived: Time,
        took: Option<Span>,
    },
    /// The slowest message arrived at this time, and expired.
    SlowestExpired(Time),
    /// This topic deletes a message after this time.
    Retention(Owner, Span),
    /// This many messages took at least half as long, and had failed deliveries too.
    FailedAlike(usize),
    /// A failed message came back after this time, which is the visibility timeout of this queue.
    FailedRedelivery(Span, Owner),
    /// Each replica of this worker had as many messages as it takes at once.
    AllPlacesTaken {
        worker: Owner,
        at_once: u32,
    },
    /// Every delivery of these messages took longer than the visibility timeout.
    AlwaysOverdue {
        queue: Owner,
        messages: usize,
        shortest: Span,
        timeout: Span,
    },
    FirstWithoutNotice(Time),
    /// The work was done at this time, and its only notice did not arrive.
    NoticeLost(Time),
    Deliveries(usize),
    /// The queue sent a delivery at this time, and no worker got it.
    DeliveryLost(Time, SilenceLimit),
    /// The rates while the backlog grew, of all workers or of one member of a group.
    Growth {
        length: Span,
        arriving: Rate,
        finished: Rate,
        member: Option<NodeName>,
    },
    /// This queue keeps a total order, so only one of its messages is at a worker.
    OneAtATime(Owner),
    /// Faults killed this member of a group, and it got no message afterwards.
    MemberKilled(NodeName, Faults),
    LateFirstDelivery(Span, Option<SilenceLimit>),
    LateRedelivery(Span, Option<SilenceLimit>),
    /// No worker took a message for this time.
    Stall(Span, Option<SilenceLimit>),
    /// One member of a group got this percentage of the messages.
    HotPartition(NodeName, u64),
    KilledBeforeAcknowledgement(NodeName, Faults),
    /// Faults killed this replica of a queue while a worker had the message.
    QueueKilled(NodeName, Faults),
    /// Faults destroyed the message in this replica of a queue, before it could be delivered again.
    Destroyed(NodeName, Faults),
    /// Of the messages in a lag, at most this many were unprocessed. The others waited for a commit.
    Uncommitted(u64),
    VisibilityExpired {
        queue: Owner,
        took: Span,
        timeout: Span,
    },
    MaxPollExpired {
        member: NodeName,
        took: Span,
        timeout: Span,
    },
    /// This queue had two writes of one key in delivery at once.
    Reordered(Owner),
    /// The events that delayed a consumer, each with its count.
    ConsumerEvents(Owner, Vec<(ConsumerEvent, u64)>),
}

/// The setting that says how long a source waits for a silent worker.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) enum SilenceLimit {
    SessionTimeout,
    VisibilityTimeout,
}

#[derive(Clone, Copy, Debug)]
pub(crate) enum ConsumerEvent {
    Rebalance,
    SlowBatch,
    RefusedCommit,
}
