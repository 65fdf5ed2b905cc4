//! The record by which checks follow a write from service to service. It is no part of the digest.
//!
//! Each hop derives a new idempotency key, so services note from which key they derived it. Workers also note the messages that they
//! have completed, because calls alone do not tell a message that was filtered out from one that was skipped after a failure.
//!
//! An identifier in the requests would change every digest, so a write is followed by its key. In a register, a later
//! write hides a dropped message, and only the calls reveal that loss. The price: a run that queues writes to
//! registers always keeps its calls and its stores' order, because the figure `lost_writes` must not depend on the
//! hypothesis.

use std::collections::BTreeSet;

use crate::internals::Internals;
use crate::{IdempotencyKey, NodeId, Request, Simulation};

/// A change feed publishes the n-th repeat of a write under the key for the call with the place `REPEAT + n`.
pub(crate) const REPEAT: u64 = 1 << 48;

/// A call that generates a write, is optional, or carries a read for which a later service may generate a write.
#[derive(Clone, Copy, Debug)]
pub struct SideLink {
    /// The key of the request for which the call was made.
    pub received: IdempotencyKey,
    /// The key of the call.
    pub sent: IdempotencyKey,
    /// Whether the request can succeed without the call.
    pub is_optional: bool,
}

impl Internals<'_> {
    /// Notes a [`SideLink`], if the run keeps its calls.
    pub fn note_side_link(
        &mut self,
        received: Option<IdempotencyKey>,
        sent: Option<IdempotencyKey>,
        is_optional: bool,
    ) {
        if let Some((received, sent)) = received.zip(sent).filter(|_| self.core.calls.kept.are_needed()) {
            self.core.calls.side_links.push(SideLink { received, sent, is_optional });
        }
    }

    /// Notes that a write that came with the key `received` goes on under the key `sent`.
    pub fn note_passed_on(&mut self, received: Option<IdempotencyKey>, sent: Option<IdempotencyKey>) {
        if !self.core.calls.omits_lineage {
            self.core.calls.lineage.extend(sent.zip(received).filter(|(sent, received)| sent != received));
        }
    }

    /// Notes that this node has run all its steps for a message, if the run keeps its calls.
    pub fn note_completion(&mut self, message: &Request, key: Option<IdempotencyKey>) {
        if self.core.calls.kept.are_needed() {
            self.core.calls.completions.push((self.me, key, message.clone()));
        }
    }
}

impl Simulation {
    /// Returns each completed message with its worker and its key.
    pub fn completions(&self) -> &[(NodeId, Option<IdempotencyKey>, Request)] {
        &self.core.calls.completions
    }

    /// Returns a link for each attempt of a call that generates a write, may lead to one, or is optional.
    pub fn side_links(&self) -> &[SideLink] {
        &self.core.calls.side_links
    }

    /// Returns each derived key of a write, with the key from which it was derived. `feeds` names the stores with a change feed.
    pub fn derived_keys(&self, feeds: &[&str]) -> impl Iterator<Item = (IdempotencyKey, IdempotencyKey)> + use<'_> {
        self.core.calls.lineage.iter().copied().chain(self.keys_of_repeats(feeds))
    }

    /// Finds the repeats that consumers have fetched from change feeds, each with the key of its write.
    fn keys_of_repeats(&self, feeds: &[&str]) -> Vec<(IdempotencyKey, IdempotencyKey)> {
        if feeds.is_empty() {
            return Vec::new();
        }
        let mut received: BTreeSet<_> = self.core.calls.lineage.iter().map(|&(_, received)| received).collect();

        let mut repeats = Vec::new();
        for (_, (call, _)) in feeds.iter().flat_map(|feed| self.exchanges_to(feed)) {
            let (request, terms) = &*call.asked;
            let Some(key) = terms.idempotency.filter(|_| !request.is_read()) else { continue };
            let candidates = (1..).map_while(|number| terms.for_call(REPEAT + number).idempotency);
            repeats.extend(candidates.take_while(|repeat| received.remove(repeat)).map(|repeat| (repeat, key)));
        }
        repeats
    }
}
