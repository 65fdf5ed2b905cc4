//! A log of every message sent and its delay, from which a run with random links can be restated without
//! randomness. It is kept together with the trace, and changes nothing.

use std::collections::BTreeMap;

use partita_kernel::{Span, Time};

use crate::NodeId;

/// A message that was sent from one node to another.
#[derive(Clone, PartialEq, Eq, Debug)]
#[expect(clippy::exhaustive_structs, reason = "frozen API")]
pub struct SentMessage {
    /// Its sender.
    pub from: NodeId,
    /// Its receiver.
    pub to: NodeId,
    /// What it is, as [`crate::MessageFault::kind`] has it.
    pub kind: &'static str,
    /// Which one of its kind on this link, from 1, as [`crate::MessageFault::nth`] counts.
    pub nth: u64,
    /// When it was sent.
    pub at: Time,
    /// The number of the record that led to it, if one did.
    pub cause: Option<u64>,
    /// What its link had for it.
    pub passage: Passage,
}

/// What a link has for a message. It may die for other reasons: a cut, a receiver that is down.
#[derive(Clone, PartialEq, Eq, Debug)]
#[expect(clippy::exhaustive_enums, reason = "frozen API")]
pub enum Passage {
    /// It is lost by chance: by loss, or by damage that was found.
    Lost,
    /// It does not set out: its link is cut, or the queue before it is full.
    Barred,
    /// It arrives.
    Takes {
        /// So long after it was sent.
        time: Span,
        /// And again, so long after that.
        copies: Vec<Span>,
    },
}

/// See the module.
#[derive(Clone, Debug, Default)]
pub(crate) struct MessageLog {
    sent: Vec<SentMessage>,
    counts: BTreeMap<(NodeId, NodeId, &'static str), u64>,
    /// The places in `sent` of the messages of each link.
    on_links: BTreeMap<(NodeId, NodeId), Vec<usize>>,
}

impl MessageLog {
    /// Enters a message; its number is given here.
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

    /// Takes the messages out.
    pub(crate) fn take(&mut self) -> Vec<SentMessage> {
        self.on_links.clear();
        std::mem::take(&mut self.sent)
    }
}
