//! The history: every operation that clients asked for, in true simulated time, as checkers read it.

use partita_call::Reason;
use partita_host::{Request, Value};
use partita_kernel::{Span, Time};

/// How an operation ended (Jepsen's outcomes: ok, fail, info).
#[derive(Clone, PartialEq, Eq, Debug)]
pub enum Outcome {
    /// It took effect. Carries what a read found.
    Ok(Value),
    /// Answered "no", without effect; carries the value that was found (compare-and-set).
    No(Value),
    /// It certainly did not happen, and was not answered. Says why.
    Fail(String),
    /// It may have taken effect, or may at any later time, or never. Says why. Operations that are still
    /// open when the run ends are of this kind.
    Info(String),
}

/// One operation of one session.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Operation {
    /// Its client, as an index into [`History::clients`].
    pub client: u32,
    /// Its number among the client's operations, from 0. With the client's name it is its stable id, `shoppers-17`.
    pub number: u64,
    /// The session (Jepsen: process) that ran it. A session runs one operation at a time, is unique in the whole history, and is
    /// retired after an unknown outcome.
    pub session: u64,
    /// What was asked.
    pub request: Request,
    /// When it was scheduled to start. Only latencies and time windows use this.
    pub intended: Time,
    /// When it was first sent.
    pub invoked: Time,
    /// When the answer was received or the client gave up. For [`Outcome::Info`] the operation's effect is not
    /// bounded by it.
    pub completed: Time,
    /// How it ended.
    pub outcome: Outcome,
}

/// What all clients did, in the order of invocation.
#[derive(Clone, PartialEq, Eq, Debug, Default)]
pub struct History {
    /// The clients' names.
    pub clients: Vec<String>,
    /// The operations, sorted by (`invoked`, `client`, `number`).
    pub operations: Vec<Operation>,
}

impl History {
    /// The stable id of an operation, `shoppers-17`.
    #[must_use]
    pub fn id(&self, operation: &Operation) -> String {
        let client = self.clients.get(operation.client as usize).map_or("?", String::as_str);
        format!("{client}-{}", operation.number)
    }
}

#[doc(hidden)]
impl History {
    /// Appends the operations of other clients, and numbers these clients and their sessions after the existing ones. Returns the
    /// number of the first new client.
    pub fn append(&mut self, other: Self) -> u32 {
        let first_client = u32::try_from(self.clients.len()).unwrap_or(u32::MAX);
        let first_session = self.operations.iter().map(|operation| operation.session + 1).max().unwrap_or(0);
        self.clients.extend(other.clients);
        self.operations.extend(other.operations.into_iter().map(|operation| Operation {
            client: first_client + operation.client,
            session: first_session + operation.session,
            ..operation
        }));
        first_client
    }

    /// Returns the indices of the operations in the order that [`Self::operations`] requires. The sort is stable.
    pub fn invocation_order(&self) -> Vec<usize> {
        let mut order: Vec<_> = (0..self.operations.len()).collect();
        order.sort_unstable_by_key(|&place| {
            let Operation { invoked, client, number, .. } = self.operations[place];
            (invoked, client, number, place)
        });
        order
    }
}

impl Operation {
    /// Returns the time from its intended start until it ended.
    #[inline]
    #[must_use]
    pub fn latency(&self) -> Span {
        self.completed.since(self.intended)
    }

    /// Whether this and another operation belong to one series: dequeues by one session that share one interval and ran in the
    /// order of their numbers. Their times within the interval are unknown. Only imported histories have such a series (a drain);
    /// otherwise a session has one operation at a time.
    #[must_use]
    pub fn is_in_series_with(&self, other: &Self) -> bool {
        let is_taking = |operation: &Self| matches!(operation.request, Request::Dequeue { .. });
        let times = |operation: &Self| (operation.session, operation.invoked, operation.completed);
        let lasts = self.invoked < self.completed || matches!(self.outcome, Outcome::Info(_));
        is_taking(self) && is_taking(other) && times(self) == times(other) && lasts
    }

    /// Whether it is a read that got a fallback answer. That says nothing about the object, so no checker may see it.
    #[inline]
    #[must_use]
    pub fn is_degraded(&self) -> bool {
        self.request.is_read() && matches!(self.outcome, Outcome::No(_))
    }

    /// Whether a guard or the service refused it because of load: nothing else has failed.
    #[must_use]
    pub fn is_refused(&self) -> bool {
        matches!(&self.outcome, Outcome::Fail(why) if Reason::parse(why).is_refusal())
    }
}

impl Outcome {
    /// Why there was no answer, without the details that differ between operations.
    #[must_use]
    pub fn kind_of_reason(&self) -> Option<String> {
        let (Self::Fail(why) | Self::Info(why)) = self else { return None };
        Some(Reason::parse(why).kind())
    }

    /// Whether the client got an answer, which may be a definite "no". Availability counts these.
    #[must_use]
    pub const fn is_answered(&self) -> bool {
        matches!(self, Self::Ok(_) | Self::No(_))
    }
}
