//! What a tour remembers of its callers, its failovers and its strikes at system calls.

use std::collections::BTreeMap;
use std::sync::Arc;

use partita_host::{Key, NodeId};
use partita_kernel::Span;
use partita_store::commands::CommandKind;

/// The number of a fault in the injector.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) struct StartedFault(pub(super) usize);

/// What the outages of a service's replicas have shown so far.
#[derive(Clone, Copy)]
pub(super) enum Failover {
    Took(Span),
    NeverCame,
}

/// A client with a generated load.
pub(super) struct Caller {
    pub(super) client: u32,
    pub(super) is_driven: bool,
    /// The kinds of the commands that its operations start, and the number of its operations so far.
    pub(super) commands: Vec<CommandKind>,
    pub(super) sent: usize,
    /// Whether the tour may add reads of its keys.
    pub(super) may_read: bool,
    /// The replicas among which the tour may choose. There are none if the client has to stay with one.
    pub(super) choices: Vec<NodeId>,
    /// The keys of its writes, the latest last, and the number of those that have not been read since.
    pub(super) keys: Vec<Key>,
    pub(super) unread_keys: usize,
    pub(super) gets_reads_answered: bool,
    pub(super) gets_writes_answered: bool,
    /// Whether its reads show its writes soon, as long as nothing fails.
    pub(super) has_fresh_reads: bool,
}

/// The shape of a series of strikes at one service.
#[derive(Clone, Copy)]
pub(super) struct Series {
    pub(super) most_strikes: u32,
    pub(super) most_writes: u32,
    /// Each strike at a site divides the chance of a further one by this.
    pub(super) reluctance: u64,
    /// The share of the strikes that are errors of the disk, in percent.
    pub(super) errors: u64,
}

#[derive(Default)]
pub(super) struct Aim {
    pub(super) armed: Option<Armed>,
    /// The error of the disk that a strike has begun, with its replica.
    pub(super) open_fault: Option<(StartedFault, NodeId)>,
    /// The number of crash points of each replica that have been looked at.
    pub(super) seen_points: BTreeMap<NodeId, usize>,
    /// For each service, the strikes at each site that it has reached.
    pub(super) strikes: BTreeMap<usize, BTreeMap<Arc<str>, u32>>,
    pub(super) all_strikes: u32,
}

pub(super) struct Armed {
    pub(super) service: usize,
    pub(super) series: Series,
    /// The replicas that may be struck. While one recovers, that is the only one.
    pub(super) replicas: Vec<NodeId>,
    pub(super) last_strike: u32,
}
