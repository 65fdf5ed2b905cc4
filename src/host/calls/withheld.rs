//! The record of attempts that a caller did not send, because a guard refused them or no replica was ready.
//!
//! The availability of a service has to count them: otherwise an open breaker would hide the outage that opened it. The record is no
//! part of the digest, and is kept only with the calls.

use crate::internals::Internals;
use crate::{Headers, IdempotencyKey, Key, NodeId, Request, Simulation};
use partita_kernel::Time;

/// An attempt that its caller did not send.
#[derive(Clone, Debug)]
pub struct WithheldCall {
    /// The node that wanted to call.
    pub caller: NodeId,
    /// The first replica of the service that it wanted to call.
    pub callee: NodeId,
    /// The time at which the attempt failed.
    pub at: Time,
    /// The request that it would have sent.
    pub request: Request,
    /// The idempotency key that it would have sent.
    pub key: Option<IdempotencyKey>,
    /// The headers that it would have sent.
    pub headers: Headers,
    /// The reason, as a history has it.
    pub reason: String,
}

impl Internals<'_> {
    /// Notes an attempt that was not sent. `is_failure_of_callee` is false if the caller's own limit refused it.
    pub fn note_withheld(
        &mut self,
        callee: NodeId,
        (request, key, headers): (Request, Option<IdempotencyKey>, Headers),
        (reason, is_failure_of_callee): (&dyn ToString, bool),
    ) {
        if request.is_of_worker() || request.key() == Some(Key::PROBE) {
            return;
        }
        if is_failure_of_callee {
            let shards = self.core.directory.shards(callee);
            let replica = shards.map_or(callee, |shards| NodeId(shards.range(shards.shard_for(&request)).start));
            self.core.measure_withheld(replica, key);
        }
        if self.core.calls.kept.needed.contains(self.me, callee, &request) {
            let (caller, at, reason) = (self.me, self.core.now(), reason.to_string());
            self.core.calls.withheld.push(WithheldCall { caller, callee, at, request, key, headers, reason });
        }
    }
}

impl Simulation {
    /// Returns the needed attempts that callers did not send, in their order. Each has a number that no call has.
    pub fn withheld_calls(&self) -> impl Iterator<Item = (u64, &WithheldCall)> {
        (self.core.calls.made()..).zip(&self.core.calls.withheld)
    }
}
