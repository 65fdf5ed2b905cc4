//! The operations of a trace. Those of a run are built on demand, because their spans would take more memory than the records.

use std::borrow::Cow;
use std::cell::OnceCell;
use std::collections::BTreeMap;
use std::fmt;

use serde::{Deserialize, Deserializer, Serialize, Serializer};

use partita_host::CallId;
use partita_kernel::{Gather, Time};
use partita_load::Outcome;
use partita_scenario::Run;

use super::stored_spans::StoredSpan;

/// An operation of a client.
#[derive(Clone, PartialEq, Debug, Serialize, Deserialize)]
pub(super) struct TraceOperation {
    pub(super) id: String,
    pub(super) request: String,
    /// The endpoint that was called. Older files lack it.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(super) endpoint: Option<String>,
    pub(super) invoked_ns: u64,
    pub(super) completed_ns: u64,
    /// `ok`, `no`, `fail` or `info`.
    pub(super) outcome: String,
    /// The reason why the operation was not answered.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(super) reason: Option<String>,
    /// The operation's calls, one per attempt. They are recorded explicitly, because times cannot distinguish two
    /// sessions that send the same request at once.
    pub(super) calls: Vec<u64>,
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub(super) degraded: bool,
    /// The node of its client. Files from before 0.3.0 have neither this nor the spans.
    pub(super) client: Option<u32>,
    pub(super) spans: Option<Vec<StoredSpan>>,
}

impl TraceOperation {
    /// Its invocation and its completion.
    pub(super) fn ends(&self) -> (Time, Time) {
        (Time::from_nanos(self.invoked_ns), Time::from_nanos(self.completed_ns.max(self.invoked_ns)))
    }

    pub(super) fn is_answered(&self) -> bool {
        matches!(self.outcome.as_str(), "ok" | "no")
    }
}

/// The operations of the clients, in the order in which they began.
pub(super) enum Operations<'a> {
    Stored(Vec<TraceOperation>),
    OfRun(RunOperations<'a>),
}

impl<'a> Operations<'a> {
    pub(super) fn of(run: &'a Run) -> Self {
        Self::OfRun(RunOperations { run, traced: traced_operations(run), places: OnceCell::new() })
    }

    pub(super) const fn len(&self) -> usize {
        match self {
            Self::Stored(operations) => operations.len(),
            Self::OfRun(operations) => operations.traced.len(),
        }
    }

    pub(super) const fn is_empty(&self) -> bool {
        self.len() == 0
    }

    /// Returns the operation at a place, with its spans.
    pub(super) fn get(&self, place: usize) -> Cow<'_, TraceOperation> {
        match self {
            Self::Stored(operations) => Cow::Borrowed(&operations[place]),
            Self::OfRun(operations) => Cow::Owned(operations.with_spans(place)),
        }
    }

    /// Returns the operation at a place, for a reader that needs neither its spans nor its client.
    pub(super) fn head(&self, place: usize) -> Cow<'_, TraceOperation> {
        match self {
            Self::Stored(operations) => Cow::Borrowed(&operations[place]),
            Self::OfRun(operations) => Cow::Owned(operations.head(place)),
        }
    }

    pub(super) fn iter(&self) -> impl Iterator<Item = Cow<'_, TraceOperation>> {
        (0..self.len()).map(|place| self.get(place))
    }

    pub(super) fn heads(&self) -> impl Iterator<Item = Cow<'_, TraceOperation>> {
        (0..self.len()).map(|place| self.head(place))
    }
}

impl Default for Operations<'_> {
    fn default() -> Self {
        Self::Stored(Vec::new())
    }
}

impl fmt::Debug for Operations<'_> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_list().entries(self.iter()).finish()
    }
}

impl Serialize for Operations<'_> {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        serializer.collect_seq(self.iter())
    }
}

impl<'de> Deserialize<'de> for Operations<'_> {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        Vec::deserialize(deserializer).map(Self::Stored)
    }
}

/// Returns the indices in the history of the operations that a run's trace has, ascending.
pub(crate) fn traced_operations(run: &Run) -> Vec<usize> {
    let window = run.records.trace_window;
    let operations = run.history().operations.iter().take(run.recording.calls.len()).enumerate();
    operations.filter(|(_, it)| window.is_none_or(|window| window.covers(it))).map(|(index, _)| index).collect()
}

pub(super) struct RunOperations<'a> {
    run: &'a Run,
    /// The index in the history of the operation at each place.
    traced: Vec<usize>,
    /// The place of each operation, by its root span. Only a wait for shared work needs it.
    places: OnceCell<BTreeMap<usize, usize>>,
}

impl RunOperations<'_> {
    fn head(&self, place: usize) -> TraceOperation {
        let (run, index) = (self.run, self.traced[place]);
        let operation = &run.history().operations[index];
        let (outcome, reason) = match &operation.outcome {
            Outcome::Ok(_) => ("ok", None),
            Outcome::No(_) => ("no", None),
            Outcome::Fail(reason) => ("fail", Some(reason.clone())),
            Outcome::Info(reason) => ("info", Some(reason.clone())),
        };
        let endpoint = run.recording.endpoint(operation.client, operation.number);

        TraceOperation {
            id: run.history().id(operation),
            request: operation.request.to_string(),
            endpoint: endpoint.and_then(|endpoint| run.records.endpoints.names.get(&endpoint).cloned()),
            invoked_ns: operation.invoked.as_nanos(),
            completed_ns: operation.completed.as_nanos(),
            outcome: outcome.to_owned(),
            reason,
            calls: run.recording.calls[index].iter().map(|call| call.number()).collect(),
            degraded: operation.is_degraded(),
            client: None,
            spans: None,
        }
    }

    fn with_spans(&self, place: usize) -> TraceOperation {
        let head = self.head(place);
        let Some((trees, root)) = self.run.records.spans.as_ref().zip(self.root(place)) else { return head };

        let endpoints = &self.run.records.endpoints;
        let endpoint_of = |call: CallId| {
            if head.calls.contains(&call.number()) {
                return head.endpoint.clone();
            }
            endpoints.names.get(endpoints.of_calls.get(&call.number())?).cloned()
        };
        let spans = StoredSpan::below(trees, root, |root| self.place_of_root(root), endpoint_of);
        TraceOperation { client: Some(trees.all()[root].node.0), spans: Some(spans), ..head }
    }

    fn root(&self, place: usize) -> Option<usize> {
        let history = self.run.history();
        let operation = &history.operations[self.traced[place]];
        self.run.records.spans.as_ref()?.roots_of(&history.clients[operation.client as usize])(operation.number)
    }

    fn place_of_root(&self, root: usize) -> Option<usize> {
        let places = || (0..self.traced.len()).filter_map(|place| Some((self.root(place)?, place))).gather();
        self.places.get_or_init(places).get(&root).copied()
    }
}
