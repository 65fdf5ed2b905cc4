//! What kept a replica, a worker or the holder of a lock from doing its part.

use partita_kernel::{Span, Time};

use super::names::{Faults, NodeName, Nodes, Owner};

#[derive(Clone, Debug)]
pub(crate) enum NodeCause {
    Hindered(Moment, Hindrance),
    WrongClock(NodeName, Faults),
    /// The wall clock of a node moved ahead by `nanos` between two grants of a lock, or back if that is negative.
    ClockJumped {
        node: NodeName,
        at: Time,
        nanos: i64,
        faults: Faults,
    },
    /// The replicas that granted a lock to two holders, each with the time of its grant.
    GrantedTwice([(NodeName, Time); 2]),
    Restarted(NodeName, Faults),
    /// The cores of a replica were busy for this percentage of the time.
    BusyReplica(NodeName, u64),
    /// A replica had received `writes` in `length`, and needs `cost` for each.
    UnappliedWrites {
        replica: NodeName,
        writes: usize,
        length: Span,
        cost: Span,
    },
    /// A request at `node` waits for `needed` of the replicas that hold data.
    WaitsForPeers {
        node: NodeName,
        needed: usize,
        replicas: usize,
        has_witnesses: bool,
        delay: PeerDelay,
    },
    FellBackToAsync(NodeName),
    LeaseExpired(NodeName),
    HolderKilled {
        holder: NodeName,
        granted: Time,
        faults: Faults,
    },
    /// The requests for this number of objects all waited for the same lock.
    SharedLock(Owner, usize),
    RemovedSafeguards(Owner, Vec<String>),
}

#[derive(Clone, Debug)]
pub(crate) enum PeerDelay {
    FaultAt(Nodes),
    /// Only this many replicas are in the zone of the one that was asked, including itself.
    FewInZone(usize),
}

/// The time of a hindrance, relative to the preceding cause.
#[derive(Clone, Copy, Debug)]
pub(crate) enum Moment {
    Same,
    DuringWrite,
    SinceWrite,
    UnderLock,
    BeforeRedelivery,
    BeforeTakeover,
    BehindProgram,
}

#[derive(Clone, Debug)]
pub(crate) struct Hindrance {
    pub(crate) node: NodeName,
    /// The other end of the link, if the impairment is of a link.
    pub(crate) partner: Option<NodeName>,
    pub(crate) impairment: Impairment,
    pub(crate) faults: Faults,
}

impl Hindrance {
    pub(crate) const fn at(self, moment: Moment) -> NodeCause {
        NodeCause::Hindered(moment, self)
    }
}

/// The effect of a fault on a node, the strongest first.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) enum Impairment {
    Killed,
    Down,
    Paused,
    CutOff,
    /// A fault lost or delayed messages on the link.
    BadLink,
    /// A fault slowed the node, or changed its settings.
    Degraded,
}

impl Impairment {
    /// Whether the node could not do its part at all. The other impairments may have been too slight to matter.
    pub(crate) const fn is_stop(self) -> bool {
        !matches!(self, Self::BadLink | Self::Degraded)
    }
}
