//! The terms of a request: metadata that travels with it, like the headers of a call.
//!
//! So a `Request` says only what an operation means, checkers see no header, and a store can ignore terms that it does not
//! know. Like everything that a handler can see, terms are part of the digest.
//!
//! The idempotency key of a call is a hash of the client's operation and the place of the call in the handler. So
//! replicas and attempts agree on it without a message between them. Each key is a session of its own, since stores
//! drop lower numbers of a session and calls of different requests overtake each other. The price: a store has to
//! remember as many sessions as there are calls within the time in which they are repeated (`session_limit` of `raft`).

use partita_kernel::stable_hash;

/// The options of a request. All are optional, and a store may ignore those that it does not support.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Default)]
pub struct Terms {
    /// The idempotency key. Every attempt at an operation carries the same key, so that a store can apply the operation once
    /// however often it arrives.
    pub idempotency: Option<IdempotencyKey>,
    /// The number of replicas that have to reply, if this operation overrides the service's setting.
    pub answers: Option<u32>,
    /// The client's causal context for the object, from an earlier reply.
    pub seen: Option<CausalContext>,
}

impl Terms {
    /// No options.
    pub const NONE: Self = Self { idempotency: None, answers: None, seen: None };

    /// Returns the terms of a downstream call for a request with these terms. `place` distinguishes the calls for one request.
    /// The idempotency key derives from both, so all attempts at a call share one key, on any replica, and different calls have
    /// different keys. Each call is its own session, since the calls of several requests may arrive out of order.
    #[inline]
    #[must_use]
    pub fn for_call(&self, place: u64) -> Self {
        let derived = |IdempotencyKey { session, number }| IdempotencyKey {
            // The top bit keeps these sessions apart from those of clients.
            session: stable_hash(&(session, number, place)) | 1 << 63,
            number: 1,
        };
        Self { idempotency: self.idempotency.map(derived), ..self.clone() }
    }
}

/// Identifies an operation. Sessions are unique in a run, and number their operations in ascending order, one at a time. An
/// operation with a higher number implies that all lower ones have ended.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug)]
pub struct IdempotencyKey {
    /// The session.
    pub session: u64,
    /// The operation's number in the session, from 1.
    pub number: u64,
}

/// An opaque token that a store returns with a reply, and that the client sends with its next request for the same object (the
/// context of `get` and `put` in `DeCandia` et al., Dynamo, SOSP 2007, section 4.4).
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Default)]
pub struct CausalContext(pub Vec<(u64, u64)>);
