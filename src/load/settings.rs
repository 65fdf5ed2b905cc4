//! The settings of a client.

use std::collections::BTreeSet;

use partita_call::Policy;
use partita_host::{NodeId, Request, RequestSizes};
use partita_kernel::{Gather, Span, StreamClash, Time};

use super::{Arrivals, Keys, Mix, Transactions};

/// A client: the service that it calls, how, and with which operations.
#[derive(Clone, PartialEq, Debug)]
pub struct ClientSettings {
    /// Its name: the first part of its operations' ids, and of its random streams.
    pub name: String,
    /// The replicas of the service that it calls, in the order in which it fails over.
    pub targets: Vec<NodeId>,
    /// The first target of all its sessions. `None`: the sessions start at one target after the other.
    pub prefer: Option<NodeId>,
    /// Its policy for retries.
    pub policy: Policy,
    /// How many replicas must answer its operations, unless an operation overrides that.
    pub answers: Answers,
    /// How it puts an element into a set.
    pub inserts: Inserts,
    /// How long an operation may take in all, from its first attempt.
    pub timeout: Span,
    /// From this instant no operation starts; those under way may still end.
    pub stop: Time,
    /// Its operations.
    pub workload: Workload,
}

/// How many replicas must answer an operation; `None` uses the setting of the service.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default)]
pub struct Answers {
    /// For reads.
    pub read: Option<u32>,
    /// For all other operations.
    pub write: Option<u32>,
}

/// How a client puts an element into a set.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default)]
pub enum Inserts {
    /// The service does it.
    #[default]
    ByService,
    /// The client reads the set, adds the element to all that it finds ([`with_element`](partita_call::with_element)), and writes
    /// it back. This suits a store that keeps concurrent writes as siblings.
    ByClient,
}

/// Where a client's operations come from.
#[derive(Clone, PartialEq, Debug)]
pub enum Workload {
    /// They are drawn.
    Generated(Generated),
    /// They are listed.
    Scripted(Vec<ScriptedOperation>),
}

impl Workload {
    /// How many objects its operations concern.
    pub fn objects(&self) -> u64 {
        match self {
            Self::Generated(generated) => generated.keys.count(),
            Self::Scripted(script) => {
                let parts = |operation: &ScriptedOperation| match &operation.request {
                    Request::Transaction(parts) => parts.iter().filter_map(Request::key).collect::<Vec<_>>(),
                    alone => alone.key().into_iter().collect(),
                };
                script.iter().flat_map(parts).gather::<BTreeSet<_>>().len() as u64
            }
        }
    }
}

/// Operations that are drawn.
#[derive(Clone, PartialEq, Debug)]
pub struct Generated {
    /// When they start.
    pub arrivals: Arrivals,
    /// Their kinds.
    pub operations: Mix,
    /// What transactions consist of, if there are any.
    pub transactions: Transactions,
    /// Their keys.
    pub keys: Keys,
    /// When the load begins.
    pub start: Time,
}

/// One listed operation.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct ScriptedOperation {
    /// Its number, unique for the client: with the client's name its stable id, `shoppers-17`.
    pub number: u64,
    /// The session that runs it; `None`: any free one. Each client numbers its sessions from 0, and a replacement after an unknown
    /// outcome keeps the number. A session runs its operations one after the other.
    pub session: Option<u32>,
    /// When it starts, or later if its session is busy then.
    pub at: Time,
    /// What it asks for.
    pub request: Request,
    /// How many replicas must answer; `None` uses the client's setting.
    pub answers: Option<u32>,
    /// The target of its first attempt, whatever its session did before; `None` leaves the choice to the session.
    pub asks: Option<NodeId>,
    /// The sizes of its request and its reply; `None` uses those of the client.
    pub sizes: Option<RequestSizes>,
}

impl ScriptedOperation {
    /// Returns an operation that any free session runs with the settings of its client.
    pub const fn new(number: u64, at: Time, request: Request) -> Self {
        Self { number, session: None, at, request, answers: None, asks: None, sizes: None }
    }
}

/// Why the settings of a load are invalid.
#[derive(Clone, PartialEq, Eq, Debug, thiserror::Error)]
pub enum LoadError {
    /// Two clients have this name.
    #[error("two clients are named \"{0}\"")]
    NameTaken(String),
    /// The client of this name has no service to call.
    #[error("the client \"{0}\" has no service to call")]
    NoTargets(String),
    /// Two listed operations have this id.
    #[error("two operations have the id \"{0}\"")]
    NumberTaken(String),
    /// The listed operation with this id starts after its client has stopped.
    #[error("the operation \"{0}\" starts after the end of the load")]
    StartsTooLate(String),
    /// There are more clients than 2^20.
    #[error("a load has at most 2^20 clients")]
    TooManyClients,
    /// Two clients would draw the same random numbers.
    #[error(transparent)]
    Stream(StreamClash),
}
