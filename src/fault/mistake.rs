//! The errors of a plan.

use std::fmt;

use partita_host::NodeId;
use partita_kernel::StreamClash;

/// Why a plan cannot be carried out.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct PlanError {
    /// The id of the fault that is wrong.
    pub fault: String,
    /// What is wrong with it.
    pub mistake: PlanMistake,
}

/// An error in a fault.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum PlanMistake {
    /// Another fault has this id.
    IdTaken,
    /// Its id and another fault's select the same random stream.
    StreamClash(StreamClash),
    /// There is no service of this name.
    NoSuchService(String),
    /// There is no node with this number.
    NoSuchNode(NodeId),
    /// It acts on processes, and lists only clients, which have none.
    NoProcess,
    /// It wants more replicas than there are.
    TooMany {
        /// How many it wants.
        wanted: u32,
        /// How many there are.
        replicas: u32,
    },
    /// It wants a share above the whole, in parts per billion.
    ShareAboveOne(u64),
    /// A partition with fewer than two groups cuts nothing.
    TooFewGroups,
    /// Two groups are both given as the rest.
    TwoRests,
    /// The other groups name no service, so that there is no rest.
    NoRest,
    /// Two groups list this node.
    InTwoGroups(String),
    /// The fault ends by itself, but is also given a length.
    EndsByItself,
    /// The fault spreads its steps over its length, but has none.
    NeedsLength,
    /// The named duration is zero, but must be positive.
    NoTime(&'static str),
    /// It waits for a message of a node to itself, which no link carries.
    OwnMessage,
    /// Messages are counted from 1.
    MessageZero,
    /// Messages are counted from the start of the run, and a later start is given.
    CountsFromStart,
    /// A bandwidth of zero carries nothing: that is a cut.
    NoBandwidth,
    /// Its nemesis would make more faults than this limit.
    TooManyFaults(u32),
    /// It has a budget, but takes no node out.
    NothingToKeep,
    /// A turn in it does not end after it begins.
    NoTurn,
    /// The backup that it restores is not taken before it starts.
    BackupTooLate,
    /// It restores a backup, and its trigger may occur before that is taken.
    BackupOfTriggered,
    /// It shifts a clock by `i64::MIN` nanoseconds, which cannot be taken back.
    OffsetTooLarge,
}

impl fmt::Display for PlanError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "fault \"{}\": {}", self.fault, self.mistake)
    }
}

impl fmt::Display for PlanMistake {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::IdTaken => f.write_str("another fault has this id"),
            Self::StreamClash(clash) => clash.fmt(f),
            Self::NoSuchService(name) => write!(f, "no service is named \"{name}\""),
            Self::NoSuchNode(node) => write!(f, "there is no node number {}", node.0),
            Self::NoProcess => f.write_str("it acts on replicas' processes, which clients do not have"),
            Self::TooMany { wanted, replicas } => {
                write!(f, "it selects {wanted} replicas, but there are only {replicas}")
            }
            Self::ShareAboveOne(ppb) => write!(f, "a share of {ppb} parts per billion is above 100%"),
            Self::TooFewGroups => f.write_str("a partition needs at least two groups"),
            Self::TwoRests => f.write_str("only one group can be the rest"),
            Self::NoRest => f.write_str("the other groups name no service, so the rest is undefined"),
            Self::InTwoGroups(node) => write!(f, "\"{node}\" is in two groups"),
            Self::EndsByItself => f.write_str("it ends by itself and cannot be given a length"),
            Self::NeedsLength => f.write_str("it spreads its steps over its length, which is missing"),
            Self::NoTime(what) => write!(f, "\"{what}\" must be above zero"),
            Self::OwnMessage => f.write_str("a message from a node to itself crosses no link"),
            Self::MessageZero => f.write_str("messages are counted from 1"),
            Self::CountsFromStart => {
                f.write_str("messages are counted from the start of the run: it cannot start later")
            }
            Self::NoBandwidth => f.write_str("the bandwidth must be above zero; cut the links instead"),
            Self::TooManyFaults(most) => {
                write!(f, "it would generate more than {most} faults: increase the interval between them")
            }
            Self::NothingToKeep => f.write_str("a budget applies only to faults that stop nodes or cut them off"),
            Self::NoTurn => f.write_str("a turn must end after it begins"),
            Self::BackupTooLate => f.write_str("the backup must be taken before the fault starts"),
            Self::BackupOfTriggered => f.write_str(
                "a fault that restores a backup must start at an instant: a trigger may fire before the backup",
            ),
            Self::OffsetTooLarge => f.write_str("the offset is too large to be undone"),
        }
    }
}

impl std::error::Error for PlanError {}
