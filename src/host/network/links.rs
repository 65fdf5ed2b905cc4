//! The effects of faults on links: the types with which higher layers request them.

use partita_kernel::{Sampler, Span};

use crate::{NodeId, NodeSet};

/// A set of directed links. There is no link from a node to itself.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Default)]
pub struct Links(
    /// Pairs of senders and receivers. Each pair stands for all links from the first set to the second.
    pub Vec<(NodeSet, NodeSet)>,
);

impl Links {
    /// Whether the set contains the link from `from` to `to`.
    pub fn contain(&self, from: NodeId, to: NodeId) -> bool {
        from != to && self.0.iter().any(|(senders, receivers)| senders.contains(from) && receivers.contains(to))
    }

    /// Adds the receivers of the links from a node if `outwards`, and the senders of the links to it if `inwards`.
    pub(crate) fn add_partners(&self, node: NodeId, (outwards, inwards): (bool, bool), partners: &mut NodeSet) {
        for (senders, receivers) in &self.0 {
            if outwards && senders.contains(node) {
                partners.insert_all(receivers);
            }
            if inwards && receivers.contains(node) {
                partners.insert_all(senders);
            }
        }
    }

    /// Returns all senders and receivers of these links.
    pub fn ends(&self) -> NodeSet {
        self.0.iter().flat_map(|(senders, receivers)| senders.iter().chain(receivers.iter())).collect()
    }
}

/// Which links a partition cuts.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub enum Cut {
    /// Every link between two different groups; a node in no group keeps all its links.
    Groups(Vec<NodeSet>),
    /// Every link from a node in `from` to a node in `to`, in that direction only.
    OneWay {
        /// The senders.
        from: NodeSet,
        /// The receivers.
        to: NodeSet,
    },
    /// These links.
    Links(Links),
}

/// When a partition drops a message.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum CutAt {
    /// If the link is cut when the message is sent or when it arrives.
    SendAndArrival,
    /// Only if the link is cut when it is sent: what is in flight still arrives.
    Send,
}

impl Cut {
    /// Whether this cuts the link from `from` to `to`.
    pub fn severs(&self, from: NodeId, to: NodeId) -> bool {
        match self {
            Self::Groups(groups) => {
                let group = |node| groups.iter().position(|group| group.contains(node));
                match (group(from), group(to)) {
                    (Some(a), Some(b)) => a != b,
                    _ => false,
                }
            }
            Self::OneWay { from: senders, to: receivers } => senders.contains(from) && receivers.contains(to),
            Self::Links(links) => links.contain(from, to),
        }
    }

    /// Adds the nodes whose link to or from a node this [severs](Self::severs). It may add the node itself.
    pub(crate) fn add_severed_from(&self, node: NodeId, severed: &mut NodeSet) {
        match self {
            Self::Groups(groups) => {
                let Some(own) = groups.iter().position(|group| group.contains(node)) else { return };
                // A node that is in several groups belongs to the first.
                let mut later = NodeSet::default();
                groups[own + 1..].iter().for_each(|group| later.insert_all(group));
                groups[own].iter().for_each(|member| _ = later.remove(member));
                groups[..own].iter().chain([&later]).for_each(|group| severed.insert_all(group));
            }
            Self::OneWay { from, to } => {
                let ways = [(from, to), (to, from)].into_iter();
                ways.filter(|(own, _)| own.contains(node)).for_each(|(_, other)| severed.insert_all(other));
            }
            Self::Links(links) => links.add_partners(node, (true, true), severed),
        }
    }

    /// All nodes at an end of a link that it may cut.
    pub fn ends(&self) -> NodeSet {
        match self {
            Self::Groups(groups) => groups.iter().flat_map(NodeSet::iter).collect(),
            Self::OneWay { from, to } => from.iter().chain(to.iter()).collect(),
            Self::Links(links) => links.ends(),
        }
    }
}

/// A fault of some links, in addition to their own behaviour. Probabilities are in parts per billion. Except for [`Self::Clog`]
/// and [`Self::Connections`], the effect on a message is decided when it is sent.
#[derive(Clone, Debug, PartialEq)]
pub enum LinkFault {
    /// Messages are held until the fault ends, and then arrive in the order of sending, a nanosecond apart on each link. That
    /// includes messages in flight when the fault starts, as in `FoundationDB`. A cut or another clog may stop them again.
    Clog,
    /// Messages are lost, each independently of the others.
    Loss {
        /// The probability per message.
        ppb: u64,
    },
    /// Messages are lost in bursts.
    BurstLoss(BurstLoss),
    /// Messages are duplicated. Calls are not, since they use connections.
    Duplication {
        /// The probability per message.
        ppb: u64,
        /// The delay of the duplicate after the original.
        after: Sampler,
    },
    /// Messages are held back, so that later ones overtake them; on a first-in first-out link those wait.
    Reordering {
        /// The probability per message.
        ppb: u64,
        /// The maximum delay; delays are uniformly distributed.
        within: Span,
    },
    /// Messages are corrupted in transit.
    Corruption {
        /// The probability per message.
        ppb: u64,
        /// Whether a checksum detects the corruption, so that the message is dropped. Otherwise it is delivered corrupted.
        checksums: bool,
    },
    /// Messages take longer.
    Latency {
        /// The probability per message.
        ppb: u64,
        /// The factor on the latency, in parts per billion.
        factor_ppb: u64,
        /// The delay that is added after the factor.
        add: Sampler,
    },
    /// The bandwidth of each link is limited.
    Bandwidth {
        /// Bytes per second; at least 1.
        rate: u64,
        /// The longest wait; a message that would wait longer is dropped (full queue).
        queue: Span,
    },
    /// Calls fail; messages are not affected. The link is the one from the caller to the callee.
    Connections {
        /// The probability per call.
        ppb: u64,
        /// How the call fails.
        how: ConnectionFault,
    },
    /// An attacker modifies messages in transit, in a way that checksums do not detect. Authenticated links
    /// ([`crate::Link::authenticated`]) detect it and drop the messages. Keys are never stolen, and old messages are never
    /// replayed.
    Tampering {
        /// The probability per message.
        ppb: u64,
    },
    /// The senders use the address that the receivers had before a move. Replies are not affected, since they return over the
    /// connection of their call. The name is resolved when a message is sent. Its latency and ordinal are those of the link to
    /// the intended receiver, so no other random draw changes.
    StaleName {
        /// What is at the old address.
        old_place: OldPlace,
    },
}

/// What is at the address that a node had before a move.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum OldPlace {
    /// Nothing: all traffic is lost.
    Empty,
    /// A host without the process: calls are refused, and messages lost.
    Host,
    /// Another node, which treats the traffic as its own. Messages of a service that it does not belong to are lost.
    Taken(NodeId),
}

/// Loss in bursts: a two-state Markov chain that takes a step with each message on a link (Gilbert, Capacity of a Burst-Noise
/// Channel, 1960; Elliott, Estimates of Error Rates for Codes on Burst-Noise Channels, 1963). Probabilities are in parts per
/// billion. A link starts outside a burst.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct BurstLoss {
    /// The probability that a message starts a burst.
    pub starts: u64,
    /// The probability that a message in a burst ends it.
    pub ends: u64,
    /// The loss probability in a burst.
    pub within: u64,
    /// The loss probability outside a burst.
    pub between: u64,
}

/// How a call over a faulty connection fails. The variants differ in what the caller may conclude.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum ConnectionFault {
    /// The callee's host refuses it: it certainly had no effect.
    Refuse,
    /// The callee does its work, and instead of its reply the caller learns that the connection was reset.
    Reset,
    /// The callee does its work and its reply is lost, so the caller waits until its timeout.
    HalfOpen,
}

/// A fault that affects exactly one message.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct MessageFault {
    /// Its sender.
    pub from: NodeId,
    /// Its receiver.
    pub to: NodeId,
    /// A [`crate::Message::kind`], or for a call `"request"`, `"reply"` or the name of an error. `None` matches any message.
    pub kind: Option<String>,
    /// The ordinal, from 1, among all messages of this kind from the sender to the receiver. Lost messages count; duplicates
    /// made by the network do not.
    pub nth: u64,
    /// The effect on the message.
    pub deed: MessageDeed,
}

/// The effect of a fault on a single message.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum MessageDeed {
    /// It is lost.
    Drop,
    /// It is delayed by this time.
    Delay(Span),
    /// A duplicate arrives this long after the original.
    Duplicate(Span),
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_nodes_severed_from_one_are_those_of_its_severed_links() {
        // The last node is in the second word of a set.
        let nodes = [0, 1, 70].map(NodeId);
        let subset = |bits: u32| (0..3).filter(|bit| bits >> bit & 1 == 1).map(|bit| nodes[bit]).collect::<NodeSet>();
        for bits in 0..1 << 9 {
            let [a, b, c] = [bits, bits >> 3, bits >> 6].map(subset);
            let links = Cut::Links(Links(vec![(a.clone(), b.clone()), (b.clone(), c.clone())]));
            for cut in [links, Cut::OneWay { from: a.clone(), to: b.clone() }, Cut::Groups(vec![a, b, c])] {
                for node in nodes {
                    let mut severed = NodeSet::default();
                    cut.add_severed_from(node, &mut severed);
                    for other in nodes.into_iter().filter(|&other| other != node) {
                        let expected = cut.severs(node, other) || cut.severs(other, node);
                        assert_eq!(severed.contains(other), expected, "{cut:?}: {node:?} and {other:?}");
                    }
                }
            }
        }
    }
}
