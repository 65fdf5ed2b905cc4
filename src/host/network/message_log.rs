//! A log of every message sent and its delay, from which a run with random links can be restated without
//! randomness. It is kept together with the trace, and changes nothing.

use std::collections::{BTreeMap, BTreeSet};

use partita_kernel::{Span, Time};

use crate::NodeId;

/// A message that was sent from one node to another.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct SentMessage {
    /// Its sender.
    pub from: NodeId,
    /// Its receiver.
    pub to: NodeId,
    /// Its kind, as in [`crate::MessageFault::kind`].
    pub kind: &'static str,
    /// Its ordinal among the messages of its kind on this link, from 1, as in [`crate::MessageFault::nth`].
    pub nth: u64,
    /// When it was sent.
    pub at: Time,
    /// The number of the record that led to it, if one did.
    pub cause: Option<u64>,
    /// What the link did with it.
    pub passage: Passage,
}

/// What a link does with a message. A later cut, or a receiver that is down, may still drop it.
#[derive(Clone, PartialEq, Eq, Debug)]
pub enum Passage {
    /// It is lost at random, or corrupted and detected.
    Lost,
    /// It is not sent, because its link is cut or the link's queue is full.
    Barred,
    /// It arrives.
    Takes {
        /// The latency.
        time: Span,
        /// The delays of its duplicates after the original.
        copies: Vec<Span>,
    },
}

/// The log of sent messages.
#[derive(Clone, Debug, Default)]
pub(crate) struct MessageLog {
    sent: Vec<SentMessage>,
    counts: BTreeMap<(NodeId, NodeId, &'static str), u64>,
    /// The places in `sent` of the messages of each link.
    on_links: BTreeMap<(NodeId, NodeId), Vec<usize>>,
    /// The link and the ordinal of each message that has waited for a retransmission.
    stalled: BTreeSet<(NodeId, NodeId, u64)>,
}

impl MessageLog {
    /// Adds a message, and assigns its ordinal.
    pub(crate) fn enter(&mut self, message: SentMessage) {
        let count = self.counts.entry((message.from, message.to, message.kind)).or_default();
        *count += 1;
        self.on_links.entry((message.from, message.to)).or_default().push(self.sent.len());
        self.sent.push(SentMessage { nth: *count, ..message });
    }

    /// The message of this number on its link, counted from 0.
    pub(crate) fn on_link(&mut self, from: NodeId, to: NodeId, ordinal: u64) -> Option<&mut SentMessage> {
        let place = *self.on_links.get(&(from, to))?.get(usize::try_from(ordinal).ok()?)?;
        self.sent.get_mut(place)
    }

    /// Notes that a message waits for a retransmission, and returns it.
    pub(crate) fn mark_stalled(&mut self, from: NodeId, to: NodeId, ordinal: u64) -> Option<&mut SentMessage> {
        self.stalled.insert((from, to, ordinal));
        self.on_link(from, to, ordinal)
    }

    pub(crate) fn has_stalled(&self, from: NodeId, to: NodeId, ordinal: u64) -> bool {
        self.stalled.contains(&(from, to, ordinal))
    }

    /// Takes the messages out.
    pub(crate) fn take(&mut self) -> Vec<SentMessage> {
        self.on_links.clear();
        self.stalled.clear();
        std::mem::take(&mut self.sent)
    }
}
