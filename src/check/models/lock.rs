//! Locks: with fencing tokens, and without.

use std::collections::BTreeSet;
use std::fmt;

use crate::contracts::{MutualExclusion, mutual_exclusion};
use crate::model::{Model, StateEffect};
use partita_host::{Request, Value};
use partita_kernel::Gather;
use partita_load::{History, Operation, Outcome};

/// A lock that gives each holder a fencing token greater than all earlier ones (Kleppmann 2016, "How to do
/// distributed locking"). Only the holder's token releases it, so a client that never learns its token cannot.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default)]
pub struct FencedLock;

/// A lock without tokens, like Jepsen's mutex. Every release is assumed to come from the holder.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default)]
pub struct Mutex;

/// The holder of a lock.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub enum Holder {
    /// Nobody holds the lock.
    Free,
    /// The lock is held, with an unknown token or none.
    Unknown,
    /// The lock is held with this token.
    Token(i64),
}

/// The state of a [`FencedLock`].
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub struct Fenced {
    holder: Holder,
    /// The last token that is known.
    last: Option<i64>,
}

impl fmt::Display for Holder {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Free => f.write_str("free"),
            Self::Unknown => f.write_str("held"),
            Self::Token(token) => write!(f, "held with token {token}"),
        }
    }
}

impl fmt::Display for Fenced {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match (self.holder, self.last) {
            (Holder::Token(_), _) | (_, None) => self.holder.fmt(f),
            (holder, Some(last)) => write!(f, "{holder}, last token {last}"),
        }
    }
}

/// Names the anomaly if refused acquisitions or refused releases are the only suspects in a refuted history.
fn refusal(refuted: &History) -> Option<&'static str> {
    let refused = refuted.operations.iter().filter(|operation| matches!(operation.outcome, Outcome::No(_)));
    let (acquisitions, releases): (Vec<&Operation>, Vec<&Operation>) =
        refused.partition(|operation| matches!(operation.request, Request::Acquire { .. }));
    match (acquisitions.is_empty(), releases.is_empty()) {
        (false, true) => Some("refused while free"),
        (true, false) => Some("not given back"),
        _ => None,
    }
}

impl Model for FencedLock {
    type State = Fenced;

    fn initial(&self) -> Fenced {
        Fenced { holder: Holder::Free, last: None }
    }

    fn supports(&self, request: &Request) -> bool {
        matches!(request, Request::Acquire { .. } | Request::Release { .. })
    }

    fn step(&self, state: &Fenced, request: &Request, answer: Option<&Outcome>) -> Option<Fenced> {
        let Fenced { holder, last } = *state;
        match (request, answer) {
            (Request::Acquire { .. }, Some(Outcome::Ok(Value::Int(token)))) => (holder == Holder::Free
                && last.is_none_or(|last| last < *token))
            .then_some(Fenced { holder: Holder::Token(*token), last: Some(*token) }),
            (Request::Acquire { .. }, None) => {
                (holder == Holder::Free).then_some(Fenced { holder: Holder::Unknown, last })
            }
            (Request::Acquire { .. }, Some(Outcome::No(_))) => (holder != Holder::Free).then_some(*state),
            (Request::Release { token, .. }, Some(Outcome::Ok(_)) | None) => {
                (holder == Holder::Token(*token)).then_some(Fenced { holder: Holder::Free, last })
            }
            (Request::Release { token, .. }, Some(Outcome::No(_))) => {
                (holder != Holder::Token(*token)).then_some(*state)
            }
            _ => None,
        }
    }

    fn anomaly(&self, refuted: &History) -> Option<&'static str> {
        let token_of = |operation: &Operation| match (&operation.request, &operation.outcome) {
            (Request::Acquire { .. }, Outcome::Ok(Value::Int(token))) => Some(*token),
            _ => None,
        };
        let told: BTreeSet<i64> = refuted.operations.iter().filter_map(token_of).gather();
        let is_strange = |operation: &Operation| match (&operation.request, &operation.outcome) {
            (Request::Release { token, .. }, Outcome::Ok(_)) => !told.contains(token),
            _ => false,
        };
        let by_another = || refuted.operations.iter().any(is_strange).then_some("given back by another");
        let worst = mutual_exclusion(refuted).worst(refuted).map(|(anomaly, ..)| anomaly);
        worst.or_else(by_another).or_else(|| refusal(refuted))
    }
}

impl Model for Mutex {
    type State = Holder;

    fn initial(&self) -> Holder {
        Holder::Free
    }

    fn supports(&self, request: &Request) -> bool {
        matches!(request, Request::Acquire { .. } | Request::Release { .. })
    }

    fn step(&self, state: &Holder, request: &Request, answer: Option<&Outcome>) -> Option<Holder> {
        match self.effect(request, answer) {
            StateEffect::Move { from, to } => (from == *state).then_some(to),
            StateEffect::Observe(holder) => (holder == *state).then_some(holder),
            _ => None,
        }
    }

    fn effect(&self, request: &Request, answer: Option<&Outcome>) -> StateEffect<Holder> {
        let (free, held) = (Holder::Free, Holder::Unknown);
        match (request, answer) {
            (Request::Acquire { .. }, Some(Outcome::Ok(_)) | None) => StateEffect::Move { from: free, to: held },
            (Request::Acquire { .. }, Some(Outcome::No(_))) => StateEffect::Observe(held),
            (Request::Release { .. }, Some(Outcome::Ok(_)) | None) => StateEffect::Move { from: held, to: free },
            (Request::Release { .. }, Some(Outcome::No(_))) => StateEffect::Observe(free),
            _ => StateEffect::Other,
        }
    }

    fn anomaly(&self, refuted: &History) -> Option<&'static str> {
        let together = MutualExclusion { tokens: Vec::new(), ..mutual_exclusion(refuted) };
        together.worst(refuted).map(|(anomaly, ..)| anomaly).or_else(|| refusal(refuted))
    }
}
