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

/// On which terms a client asks. Everything is optional: a store that knows nothing of it may ignore it.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Default)]
#[expect(clippy::exhaustive_structs, reason = "frozen API")]
pub struct Terms {
    /// Which operation this is an attempt at. Every attempt at one operation carries the same key, so that a store can
    /// apply it once however often it arrives.
    pub idempotency: Option<IdempotencyKey>,
    /// How many replicas are to answer, if this one operation wants another number than the service is set up with.
    pub answers: Option<u32>,
    /// What the client has seen of the object, as an earlier reply told.
    pub seen: Option<CausalContext>,
}

impl Terms {
    /// No terms at all.
    pub const NONE: Self = Self { idempotency: None, answers: None, seen: None };

    /// The terms of a call that serves a request on these. `place` tells apart the calls for one request. Its idempotency key
    /// follows from both, so every attempt at the call has the same one, on whichever replica, and two calls have two; each
    /// is a session of its own, since calls of several requests need not arrive in their order.
    #[must_use]
    pub fn for_call(&self, place: u64) -> Self {
        let derived = |IdempotencyKey { session, number }| IdempotencyKey {
            // Sessions of clients are below.
            session: stable_hash(&(session, number, place)) | 1 << 63,
            number: 1,
        };
        Self { idempotency: self.idempotency.map(derived), ..self.clone() }
    }
}

/// Names an operation for its service: sessions are unique in a run, and number their operations in ascending
/// order, one at a time. An operation of a higher number says that those below are over.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug)]
#[expect(clippy::exhaustive_structs, reason = "frozen API")]
pub struct IdempotencyKey {
    /// The session.
    pub session: u64,
    /// The operation's number in the session, from 1.
    pub number: u64,
}

/// What a client has seen of an object: a token that a store hands out with a reply and gets back with the client's next
/// request on the same object (the context of `get` and `put` in `DeCandia` et al., Dynamo, SOSP 2007, section 4.4).
/// Clients do not look inside.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Default)]
#[expect(clippy::exhaustive_structs, reason = "frozen API")]
pub struct CausalContext(pub Vec<(u64, u64)>);
