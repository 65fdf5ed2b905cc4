//! The errors of a plan.

use partita_host::NodeId;
use partita_kernel::StreamClash;

/// Why a plan cannot be carried out.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[error("fault \"{fault}\": {mistake}")]
pub struct PlanError {
    /// The id of the fault that is wrong.
    pub fault: String,
    /// What is wrong with it.
    pub mistake: PlanMistake,
}

/// An error in a fault.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum PlanMistake {
    /// Another fault has this id.
    #[error("another fault has this id")]
    IdTaken,
    /// Its id and another fault's select the same random stream.
    #[error("{0}")]
    StreamClash(StreamClash),
    /// There is no service of this name.
    #[error("no service is named \"{0}\"")]
    NoSuchService(String),
    /// There is no node with this number.
    #[error("there is no node number {}", .0.0)]
    NoSuchNode(NodeId),
    /// It acts on processes, and lists only clients, which have none.
    #[error("it acts on replicas' processes, which clients do not have")]
    NoProcess,
    /// It wants more replicas than there are.
    #[error("it selects {wanted} replicas, but there are only {replicas}")]
    TooMany {
        /// How many it wants.
        wanted: u32,
        /// How many there are.
        replicas: u32,
    },
    /// It wants a share above the whole, in parts per billion.
    #[error("a share of {0} parts per billion is above 100%")]
    ShareAboveOne(u64),
    /// A partition with fewer than two groups cuts nothing.
    #[error("a partition needs at least two groups")]
    TooFewGroups,
    /// Two groups are both given as the rest.
    #[error("only one group can be the rest")]
    TwoRests,
    /// The other groups name no service, so that there is no rest.
    #[error("the other groups name no service, so the rest is undefined")]
    NoRest,
    /// Two groups list this node.
    #[error("\"{0}\" is in two groups")]
    InTwoGroups(String),
    /// The fault ends by itself, but is also given a length.
    #[error("it ends by itself and cannot be given a length")]
    EndsByItself,
    /// The fault spreads its steps over its length, but has none.
    #[error("it spreads its steps over its length, which is missing")]
    NeedsLength,
    /// The named duration is zero, but must be positive.
    #[error("\"{0}\" must be above zero")]
    NoTime(&'static str),
    /// It waits for a message of a node to itself, which no link carries.
    #[error("a message from a node to itself crosses no link")]
    OwnMessage,
    /// Messages are counted from 1.
    #[error("messages are counted from 1")]
    MessageZero,
    /// Messages are counted from the start of the run, and a later start is given.
    #[error("messages are counted from the start of the run: it cannot start later")]
    CountsFromStart,
    /// A bandwidth of zero carries nothing: that is a cut.
    #[error("the bandwidth must be above zero; cut the links instead")]
    NoBandwidth,
    /// Its nemesis would make more faults than this limit.
    #[error("it would generate more than {0} faults: increase the interval between them")]
    TooManyFaults(u32),
    /// It has a budget, but takes no node out.
    #[error("a budget applies only to faults that stop nodes or cut them off")]
    NothingToKeep,
    /// A turn in it does not end after it begins.
    #[error("a turn must end after it begins")]
    NoTurn,
    /// The backup that it restores is not taken before it starts.
    #[error("the backup must be taken before the fault starts")]
    BackupTooLate,
    /// It restores a backup, and its trigger may occur before that is taken.
    #[error("a fault that restores a backup must start at an instant: a trigger may fire before the backup")]
    BackupOfTriggered,
    /// It shifts a clock by `i64::MIN` nanoseconds, which cannot be taken back.
    #[error("the offset is too large to be undone")]
    OffsetTooLarge,
}
