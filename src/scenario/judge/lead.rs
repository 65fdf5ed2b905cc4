//! What the judges hand to the explanations: each finding with a lead, which says where its cause is to be looked for.

use partita_check::finding::Finding;
use partita_check::{Expectation, Replica};
use partita_host::{NodeId, Request};
use partita_kernel::{Span, Time};

use crate::model::observations::Suspect;
use crate::observe::endpoints::CallerFilter;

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
    /// The requests of these callers that have a symptom.
    Requests(CallerFilter, Symptom),
    /// The longest wait or the longest line, at a node during an interval.
    Wait(NodeId, (Time, Time)),
    /// The history and the stores of a service, which is given by its place in the scenario.
    Service {
        service: usize,
        expectation: Expectation,
        trail: ServiceTrail,
    },
    /// An operation that some of the compared stores lack.
    Disagreement(Disagreement),
    Assessment(Suspect),
}

/// What went wrong with the requests that refute an expectation.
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

/// The operations behind a finding on a service, as places in that service's own history. That history also has the calls of other
/// services, which the witness of the finding lacks.
#[derive(Default)]
pub(crate) struct ServiceTrail {
    /// The group of endpoints that the finding is about, if the service has several.
    pub(crate) part: Option<usize>,
    /// The operations of the witness.
    pub(crate) operations: Vec<usize>,
    /// For each of the finding's [explanations](Finding::explanations): the first write that its store has lost.
    pub(crate) lost: Vec<Option<LostWrite>>,
    pub(crate) late: Option<LateWrites>,
}

pub(crate) struct LostWrite {
    pub(crate) write: usize,
    /// `None` if no store had to get the write.
    pub(crate) store: Option<usize>,
    /// The live replicas of the store; `None` if they hide their objects.
    pub(crate) replicas: Option<Vec<Replica>>,
}

/// Acknowledged writes that still wait in front of one store.
pub(crate) struct LateWrites {
    pub(crate) writes: Vec<usize>,
    pub(crate) store: Option<usize>,
}

/// An operation that is in some stores only, or in none although it was acknowledged.
pub(crate) struct Disagreement {
    /// The place of the operation in the history.
    pub(crate) index: usize,
    /// The operation's own request and the writes that were generated for it.
    pub(crate) requests: Vec<Request>,
    /// Each compared store, by its place in the scenario, and whether it has the operation.
    pub(crate) stores: Vec<(usize, bool)>,
    /// Whether a queue or a worker still held one of the requests at the end.
    pub(crate) is_unfinished: bool,
}
