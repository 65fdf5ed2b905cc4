//! Why a write was lost, late or doubled.

use partita_host::CallId;
use partita_kernel::{Span, Time};

use super::names::{Faults, NodeName, Nodes, Owner};

/// Writes are given by the ids of their operations.
#[derive(Clone, Debug)]
pub(crate) enum WriteCause {
    KilledAfterAcknowledgement {
        node: NodeName,
        at: Time,
        faults: Faults,
    },
    /// The replica that acknowledged the write could reach no majority at that time.
    AcknowledgedWhileCutOff {
        node: NodeName,
        at: Time,
        peers: Nodes,
        faults: Faults,
    },
    /// The number of lost writes to which the preceding cause applies, and the number of all.
    LostAlike {
        alike: usize,
        lost: usize,
    },
    /// A handler was killed while it still owed compensations.
    SagaKilled {
        node: NodeName,
        faults: Faults,
    },
    Unsynced(Owner),
    /// The disk of the store keeps nothing in a crash.
    VolatileDisk(Owner),
    /// The faults that restarted a primary whose disk lost the write.
    PrimaryRestarted(Faults),
    /// The first late write was a message that no worker had finished.
    Queued,
    /// The obstacle of one of this many late writes.
    Late(usize, Obstacle),
    /// The write was repeated after it had reached its store.
    Repeated(String),
    Hedged(NodeName),
    /// The repetition came after the service had forgotten the idempotency key.
    KeyForgotten(Owner, Span),
    /// A worker had done the work at this time, before the message was delivered again.
    AlreadyDone(NodeName, Time),
    Doubled(Duplication),
    MissingAtReplica {
        replica: String,
        write: String,
        acknowledged_by: NodeName,
        at: Time,
    },
    MissingAtStore(Owner, String),
    OutOfOrder {
        store: Owner,
        older: String,
        at: Time,
        later: String,
    },
    /// The fate of an operation at one of the stores that are compared.
    Fate(Owner, WriteFate),
    /// Work on the operation was still pending at the end.
    Unfinished,
}

/// Why an acknowledged write is lost.
#[derive(Clone, Debug)]
pub(crate) enum WriteLoss {
    /// A saga sent a compensation to the store.
    Compensated {
        store: String,
    },
    Discarded(Failover),
    /// No replica shows any object although no fault occurred, so its kind probably hides them without declaring that.
    BlankReplicas,
    Overwritten(LostUpdate),
    /// Two operations of clients have read the same set, and each has written it back with only its own element.
    ConcurrentInsert {
        store: String,
        /// The id of the other operation.
        other: String,
        /// Whether the store has picked one of the two by its timestamp.
        is_last_writer_wins: bool,
    },
    /// A service sent an older value to the store after the write.
    Overtaken {
        sender: String,
        store: String,
    },
    /// The store never acknowledged the write. The list holds the obstacles on the write's route.
    Undelivered(Progress, Vec<Obstacle>),
}

/// A failover in which a store discarded a write.
#[derive(Clone, Debug)]
pub(crate) struct Failover {
    /// The primary that acknowledged the write, and its epoch.
    pub(crate) old: (String, u64),
    /// The new primary and its epoch.
    pub(crate) new: (String, u64),
    pub(crate) promoted: Option<Time>,
    /// Whether the write is an addition. Equal additions are indistinguishable, so the store may have discarded a different
    /// one.
    pub(crate) is_addition: bool,
}

/// The progress of a write that no store acknowledged.
#[derive(Clone, Debug)]
pub(crate) enum Progress {
    /// The store received no write at all.
    StoreUnused(String),
    Sent(String),
    NotSent(String),
    /// No particular store had to receive the write.
    NoStore,
    /// The message for which a worker had to generate the write was not completed.
    NotCompleted,
}

/// An obstacle that keeps a write from reaching its store.
#[derive(Clone, Debug)]
pub(crate) enum Obstacle {
    /// A queue that acknowledged the write has dead letters at the end. `deliveries` is known if the write is one of them.
    DeadLetters { queue: String, count: u64, deliveries: Option<u32> },
    /// The last attempt to forward the write was a move to this dead-letter queue.
    DeadLetterMove { queue: String, is_acknowledged: bool, has_workers: bool },
    /// A consumer fetched the write, and commits before it does the work.
    EarlyCommit { consumer: String },
    /// A consumer fetched the write, and skipped messages after failures.
    Skipped { consumer: String, group: String, count: u64 },
    /// A topic deleted messages that a group had not committed.
    Expired { source: String, group: String, count: u64 },
    /// A service acknowledged the write on a branch of its steps that makes no call.
    NotPassedOn { service: String },
    /// No handler consumes a queue.
    NoConsumer { queue: String },
    /// Nothing blocks the write, but the run ended too soon.
    ShortSettle,
}

/// An insertion that was stored, and then overwritten with a set that had been read earlier.
#[derive(Clone, Debug)]
pub(crate) struct LostUpdate {
    pub(crate) stored: Time,
    /// The node that overwrote the insertion.
    pub(crate) writer: String,
    /// The times at which the writer read the set and completed its write.
    pub(crate) read: Time,
    pub(crate) overwritten: Time,
    pub(crate) lease: Option<LostLease>,
}

/// A lock that went to the next node before its holder had finished writing.
#[derive(Clone, Debug)]
pub(crate) struct LostLease {
    /// The name of the lock service.
    pub(crate) service: String,
    /// The call in which the holder acquired the lock.
    pub(crate) acquire: CallId,
    /// The holder and its successor, each with the time at which it acquired the lock.
    pub(crate) holder: (String, Time),
    pub(crate) successor: (String, Time),
}

/// A write that a store holds more than once.
#[derive(Clone, Debug)]
pub(crate) struct Duplication {
    pub(crate) store: String,
    pub(crate) source: CopySource,
}

/// The point at which a write was first duplicated.
#[derive(Clone, Debug)]
pub(crate) enum CopySource {
    /// The store received the write only once.
    Store,
    /// The judged service is a consumer, and its source delivered the write several times.
    Subscription { source: String, service: String, times: usize },
    /// The callers of the judged service sent the write several times.
    Callers { service: String, times: usize },
    /// A queue on the way delivered the write several times.
    Queue { queue: String, receivers: Vec<String>, times: usize, acknowledges_first: bool },
    /// A service on the way sent more copies than it received.
    Sender { sender: String, receivers: Vec<String>, times: usize },
    /// A real program sent copies that no idempotency key connects.
    Program { sender: String, times: usize },
}

/// A write that the callers of a service sent several times, and whose store applies every copy.
#[derive(Clone, Debug)]
pub(crate) struct ResentWrite {
    /// The id of the operation.
    pub(crate) write: String,
    pub(crate) service: String,
    pub(crate) store: String,
    pub(crate) times: usize,
}

/// The fate of an operation's writes and their compensations at one store, as shown by the calls to that store.
#[derive(Clone, Copy, Debug)]
pub(crate) enum WriteFate {
    /// The store has the write.
    Kept(Compensation),
    /// The store lacks the write, which was never sent there.
    NeverSent(Compensation),
    /// The store lacks the write, and acknowledged its compensation.
    Compensated,
    /// The store lacks the write, and a compensation was sent but not acknowledged.
    PerhapsCompensated,
    /// The store acknowledged the write, and discarded it in a failover.
    Discarded,
    /// The store acknowledged the write, and lacks it for another reason.
    Lost,
    Unacknowledged,
}

#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) enum Compensation {
    /// No service of the scenario has a compensation.
    Impossible,
    NotSent,
    /// The handler tried to compensate, but no attempt left it, as behind an open breaker.
    Withheld,
    Unacknowledged,
    Acknowledged,
    /// The compensation was acknowledged before the write was applied.
    Early,
}

/// Two clock readings that order an acknowledged write before another write that had ended before the first one began.
#[derive(Clone, Debug)]
pub(crate) struct ClockInversion {
    /// The index of the newer write in the run's history, if a client made the write.
    pub(crate) write: Option<usize>,
    pub(crate) older: ClockReading,
    pub(crate) newer: ClockReading,
}

/// The timestamp that a node gave a write.
#[derive(Clone, Debug)]
pub(crate) struct ClockReading {
    pub(crate) node: String,
    /// The wall clock's reading, in nanoseconds.
    pub(crate) nanos: u64,
    /// The id of the write.
    pub(crate) write: String,
}
