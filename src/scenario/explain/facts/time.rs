//! Where requests spent their time, and why an activity took long.

use partita_host::SpanKind;
use partita_kernel::{Span, Time};

use super::names::{Faults, NodeName, Nodes};

#[derive(Clone, Debug)]
pub(crate) enum TimeCause {
    LateAnswers {
        count: usize,
        mean: Span,
        shares: Breakdown,
    },
    BatchItems(Breakdown),
    /// The reason for the largest part of the preceding breakdown.
    LargestPart(Activity, Condition),
    LargestShare {
        of: Timed,
        percent: u64,
        activity: Activity,
        condition: Option<Condition>,
    },
    LongestWait(Activity, Option<Condition>),
    /// Faults halted the node while its backlog built up.
    Halted(Faults),
}

/// A use of time at some nodes.
#[derive(Clone, Debug)]
pub(crate) struct Activity {
    pub(crate) used: TimeUse,
    pub(crate) nodes: Nodes,
    /// The guard that was waited for.
    pub(crate) guard: Option<String>,
    pub(crate) sightings: Sightings,
    pub(crate) queue: Option<Box<GuardQueue>>,
    /// Whether the nodes are real programs, whose time includes that of their calls.
    pub(crate) is_of_program: bool,
}

/// A sample of the instants at which a cause held, in ascending order. It includes the first and the last.
#[derive(Clone, Debug, Default)]
pub(crate) struct Sightings(pub(crate) Vec<Time>);

impl FromIterator<Time> for Sightings {
    fn from_iter<I: IntoIterator<Item = Time>>(instants: I) -> Self {
        const STEPS: usize = 16;

        let mut all = Vec::from_iter(instants);
        all.sort_unstable();
        if all.len() <= STEPS {
            return Self(all);
        }
        Self((0..=STEPS).map(|step| all[step * (all.len() - 1) / STEPS]).collect())
    }
}

/// The requests that waited for a guard in front of a service.
#[derive(Clone, Debug)]
pub struct GuardQueue {
    /// The name of that service.
    pub callee: String,
    /// The time between two samples.
    pub step: Span,
    /// The number of requests at each sample, from the start of the run.
    pub lengths: Vec<u32>,
}

/// The largest activities with their percentages, the largest first.
#[derive(Clone, Debug)]
pub(crate) struct Breakdown(pub(crate) Vec<(u64, Activity)>);

/// The state of some nodes that prolonged an activity.
#[derive(Clone, Debug)]
pub(crate) enum Condition {
    /// The cores were saturated. Only the first cause on these nodes has the measurements.
    Overloaded(Option<BusyCores>),
    FaultActive(Faults, FaultSite),
    /// These faults had lost packets. Without any, the links had lost them on their own.
    PacketsLost(Faults),
}

#[derive(Clone, Debug)]
pub(crate) struct BusyCores {
    pub(crate) percent: u64,
    /// The interval of the saturation; `None` if it is the whole phase.
    pub(crate) interval: Option<(Time, Time)>,
    /// The longest queue at any of the nodes, if more than one request waited.
    pub(crate) most_waiting: Option<u64>,
}

/// The place of a fault, relative to the nodes of the activity that it prolonged.
#[derive(Clone, Copy, Debug)]
pub(crate) enum FaultSite {
    SameNodes,
    Peers,
    Workers,
}

/// The spans whose time is broken down.
#[derive(Clone, Debug)]
pub(crate) enum Timed {
    Admitted(Admitter),
    /// Answered calls that exceeded the `slow_after` of a circuit breaker.
    CallsCountedAsSlow,
    LateCalls,
    HedgedCalls,
    Deliveries {
        mean: Span,
    },
    ExpiredDelivery,
    LockHolder(NodeName),
    LockHolders,
}

/// The guard or the entry that admitted some requests.
#[derive(Clone, Debug)]
pub(crate) enum Admitter {
    /// The preceding cause names it.
    Preceding,
    Guard(String),
    Entry(Nodes),
}

/// The activity on which a segment of a critical path was spent.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub(crate) enum TimeUse {
    Network,
    /// Waiting for a call whose request or reply was dropped, or whose callee died silently.
    LostCall,
    /// Waiting until TCP had resent a lost packet.
    Retransmission,
    /// Time spent in a span of this kind, excluding its children.
    Within(SpanKind),
}
