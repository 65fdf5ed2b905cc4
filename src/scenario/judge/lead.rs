//! The input that judges pass to the explanations: each finding with a lead, which says where to look for the cause.

use partita_check::finding::Finding;
use partita_check::{Expectation, Interval, LiveReplicas};
use partita_host::{Key, NodeId, Request, Value};
use partita_kernel::{Span, Time};
use partita_load::History;

use crate::model::indices::StoreIndex;
use crate::model::observations::Suspect;
use crate::observe::endpoints::CallerFilter;
use crate::observe::load::Named;
use crate::run::stuck_calls::StuckCalls;

pub(crate) struct Judged {
    pub(crate) finding: Finding,
    pub(crate) lead: Option<Lead>,
}

impl From<Finding> for Judged {
    fn from(finding: Finding) -> Self {
        Self { finding, lead: None }
    }
}

pub(crate) enum Lead {
    /// The selected callers' requests that show the symptom.
    Requests(CallerFilter, Symptom),
    /// The node and the interval of the longest wait or the longest queue.
    Wait(NodeId, (Time, Time)),
    /// The reads that did not complete after the load.
    StuckProbes,
    /// The calls that hold the work for which the check has waited.
    StuckCalls(StuckCalls),
    /// The busiest replica or the replicas of the busiest service, and their busiest stretch unless that is the whole phase.
    Busy(Vec<NodeId>, Option<Interval>),
    /// Another expectation about the load of a client or service, or of all.
    Strain(Expectation, Option<Named>),
    /// A history of two operations: an outdated read, and the write that it missed.
    OldRead(History),
    /// An object, and its final value at each of the compared stores.
    DifferentValues(Key, Vec<(usize, Value)>),
    /// The history and the stores of a service, identified by its index in the scenario.
    Service {
        service: usize,
        expectation: Expectation,
        trail: ServiceTrail,
    },
    /// An operation that some of the compared stores lack.
    Disagreement(Disagreement),
    Assessment(Suspect, CallerFilter),
}

/// The way in which requests violated an expectation.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Symptom {
    Unanswered,
    /// Unanswered, or answered after more than this time.
    Late(Span),
    Degraded,
}

/// A finding on one service, with the operations behind it.
pub(crate) struct ServiceFinding {
    pub(crate) finding: Finding,
    pub(crate) trail: ServiceTrail,
}

impl From<Finding> for ServiceFinding {
    fn from(finding: Finding) -> Self {
        Self { finding, trail: ServiceTrail::default() }
    }
}

/// The operations behind a finding on a service, as indices into that service's own history. Unlike the finding's witness, that
/// history also includes the calls from other services.
#[derive(Default)]
pub(crate) struct ServiceTrail {
    /// The place of the part of the evidence that the finding is about, such as a group of endpoints.
    pub(crate) part: usize,
    /// The operations of the witness.
    pub(crate) operations: Vec<usize>,
    /// For each of the finding's [explanations](Finding::explanations), the first write that the corresponding store lost.
    pub(crate) lost: Vec<LostWrite>,
    pub(crate) late: Option<LateWrites>,
}

pub(crate) struct LostWrite {
    /// The part in whose history the write is.
    pub(crate) part: usize,
    pub(crate) write: usize,
    /// The store that lost the write, or `None` if no particular store had to receive it.
    pub(crate) store: Option<StoreIndex>,
    /// The live replicas of the store; `None` if they hide their objects.
    pub(crate) replicas: Option<LiveReplicas>,
    /// The end of the read that shows the loss, or [`Time::MAX`] if the final state does. No later fault is to blame.
    pub(crate) lost_by: Time,
}

/// Acknowledged writes that are still pending upstream of one store.
pub(crate) struct LateWrites {
    pub(crate) writes: Vec<usize>,
    pub(crate) store: Option<StoreIndex>,
}

/// An operation that is in some stores only, or in none although it was acknowledged.
pub(crate) struct Disagreement {
    /// The index of the operation in the history.
    pub(crate) index: usize,
    /// The operation's own request and the writes that were generated for it.
    pub(crate) requests: Vec<Request>,
    /// The scenario index of each compared store, and whether that store contains the operation.
    pub(crate) stores: Vec<(usize, bool)>,
    /// Whether a queue or a worker still held one of the requests at the end.
    pub(crate) is_unfinished: bool,
}
