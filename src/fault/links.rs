//! Faults of links: their links, their effects, and their steps.

use partita_host::{LinkFault, Links, MessageFault, NodeSet, OldPlace, Simulation};
use partita_kernel::{Draw, Span};

use super::family::{Family, Parameter, parameter};
use super::profile::{Demand, FaultEnd, Profile, Targets};
use super::selector::{WHOLE_PPB, links_of};
use super::{PlanMistake, Selector, Stage};

/// The links of a fault, resolved when it starts.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum LinkSelector {
    /// Every link.
    All,
    /// The links from the first to the second of each pair, in that direction.
    Pairs(Vec<(Selector, Selector)>),
    /// The links between the two, in both directions.
    Between(Selector, Selector),
    /// The links among these.
    Among(Selector),
    /// Every link that starts or ends at one of these.
    Of(Selector),
}

/// The effect of a fault on links.
#[derive(Clone, Debug, PartialEq)]
pub enum LinkEffect {
    /// One effect from start to end.
    Disturb {
        /// Which links.
        links: LinkSelector,
        /// What it does to them.
        what: LinkFault,
    },
    /// The links are cut and healed repeatedly, beginning with a cut.
    Flap {
        /// Which links.
        links: LinkSelector,
        /// How long they are cut each time; above zero.
        down: Span,
        /// How long they are connected each time; above zero.
        up: Span,
    },
    /// Nodes are clogged one by one, and released one by one in another order (as in FoundationDB's tests).
    SwizzleClog(Swizzle),
    /// One message is lost, delayed or duplicated. The fault waits for it from the start of the run; its reported start and end
    /// are the time of that message.
    Message(MessageFault),
}

/// The nodes that a swizzle-clog clogs, with their times.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Swizzle {
    /// Each of these with probability one half, but at least one; from a random instant of the first half of the
    /// fault to a random one of the second half.
    Among(Selector),
    /// These, each with all its links.
    Explicit(Vec<Stage>),
}

const LINKS: Parameter = parameter("links", "The affected links.");
const SHARE: Parameter = parameter("share", "The share of the messages.");

/// The families of faults of links and single messages.
pub(super) const FAMILIES: &[Family] = &[
    Family {
        name: "clog",
        does: "Holds arriving messages; when it ends they all arrive at once, on each link in the order of sending.",
        parameters: &[LINKS],
        touches: "messages held",
        elsewhere: "FoundationDB, TigerBeetle, moonpool, Turmoil (hold and release)",
    },
    Family {
        name: "swizzle_clog",
        does: "Clogs all links of some nodes, one node after the other in the first half of its time, and releases \
               them in another order in the second half.",
        parameters: &[
            parameter(
                "where",
                "The candidates: each node is clogged with probability one half, and at least one is.",
            ),
            parameter("steps", "Instead of `where`: the clogged nodes and their times."),
        ],
        touches: "messages held",
        elsewhere: "FoundationDB",
    },
    Family {
        name: "loss",
        does: "Loses messages, each independently of the others.",
        parameters: &[LINKS, SHARE],
        touches: "messages dropped",
        elsewhere: "TigerBeetle, MadSim, Jepsen, Stateright, Antithesis",
    },
    Family {
        name: "burst_loss",
        does: "Loses messages in bursts (Gilbert and Elliott): each message on a link advances a two-state Markov \
         chain.",
        parameters: &[
            LINKS,
            parameter("starts", "The probability that a message starts a burst."),
            parameter("ends", "The probability that a message within a burst ends it."),
            parameter("within", "The probability that a message within a burst is lost."),
            parameter("between", "The probability that any other message is lost."),
        ],
        touches: "messages dropped",
        elsewhere: "netem in part",
    },
    Family {
        name: "duplication",
        does: "Messages arrive twice, the copy possibly much later. Calls do not: they are connections.",
        parameters: &[LINKS, SHARE, parameter("after", "The delay of the copy after the original.")],
        touches: "messages copied",
        elsewhere: "TigerBeetle, Jepsen, Stateright, AnySystem",
    },
    Family {
        name: "reordering",
        does: "Delays messages, so that later ones overtake them; on a link with `fifo` the later ones wait.",
        parameters: &[LINKS, SHARE, parameter("within", "The longest delay; delays are uniform.")],
        touches: "messages held back",
        elsewhere: "Jepsen; others through latency",
    },
    Family {
        name: "corruption",
        does: "Damages messages. A damaged part of a call is always dropped.",
        parameters: &[
            LINKS,
            SHARE,
            parameter(
                "checksums",
                "Whether damage is detected and the message dropped. Otherwise it arrives damaged, if its protocol says how it can \
                 be damaged.",
            ),
        ],
        touches: "messages dropped or damaged",
        elsewhere: "FoundationDB, moonpool, Jepsen, AnySystem",
    },
    Family {
        name: "latency",
        does: "Delays messages: slow links, or with a small share latency spikes.",
        parameters: &[
            LINKS,
            SHARE,
            parameter("factor", "The factor by which the latency grows; this or `add` is needed."),
            parameter("add", "The additional latency."),
            parameter(
                "endpoint",
                "Delays only the answers to calls of this endpoint, as a slow query does. It needs `add`.",
            ),
        ],
        touches: "messages delayed",
        elsewhere: "FoundationDB, Jepsen, Antithesis; in part most",
    },
    Family {
        name: "bandwidth",
        does: "Limits the throughput of each link.",
        parameters: &[
            LINKS,
            parameter("rate", "The throughput of one link."),
            parameter("queue", "The longest wait, beyond which a message is dropped; by default unlimited."),
        ],
        touches: "messages delayed or dropped",
        elsewhere: "Jepsen, SimGrid, happysim",
    },
    Family {
        name: "flapping",
        does: "Cuts links and heals them repeatedly, beginning with a cut.",
        parameters: &[
            LINKS,
            parameter("down", "The length of each cut."),
            parameter("up", "The time between two cuts."),
        ],
        touches: "messages dropped",
        elsewhere: "none as a family",
    },
    Family {
        name: "connections",
        does: "Breaks calls, not messages.",
        parameters: &[
            parameter("links", "The affected links."),
            parameter("share", "The share of the calls."),
            parameter(
                "how",
                "Refused calls certainly have no effect. With `reset` the callee does its work and the caller only \
                 learns of the reset, also for calls open at the start of the fault. With `half_open` the callee \
                 does its work and the caller waits until it gives up.",
            ),
        ],
        touches: "calls broken",
        elsewhere: "FoundationDB, moonpool, Turmoil",
    },
    Family {
        name: "stale_name",
        does: "The names of some nodes still point to their old address after a move. Replies to calls arrive, \
         because they return over the connection.",
        parameters: &[
            parameter("links", "The links from the nodes that know only the old address to those that have moved."),
            parameter(
                "old_place",
                "What is at the old address: nothing, so that messages are lost; a host without the process, which \
                 refuses calls and drops messages; or another node, which handles requests as its own, and \
                 messages if they are of its service.",
            ),
        ],
        touches: "messages lost at or delivered to the old address",
        elsewhere: "none",
    },
    Family {
        name: "tampering",
        does: "Forges the contents of messages and calls so that no checksum detects it: the value of a write or a \
         reply changes. Messages that cannot be forged are dropped, as are all forged messages on links with \
         `authenticated`.",
        parameters: &[LINKS, SHARE],
        touches: "messages and calls changed or dropped",
        elsewhere: "AnySystem (by corruption); Byzantine simulators",
    },
    Family {
        name: "message",
        does: "Loses, delays or duplicates one message. The fault starts and ends with that message, and changes \
               nothing before it.",
        parameters: &[
            parameter("from", "The sender."),
            parameter("to", "The receiver."),
            parameter(
                "kind",
                "The kind of message, as the trace names it; for calls `request`, `reply` or an error such as \
                 `refused`. By default any kind.",
            ),
            parameter(
                "nth",
                "The number of the matching message, counted from 1 at the start of the run. Lost messages count, \
                 copies made by the network do not.",
            ),
            parameter("drop", "Loses the message."),
            parameter("delay", "Instead of `drop`: the additional latency."),
            parameter("duplicate", "Instead of `drop`: a copy arrives this long after the original."),
        ],
        touches: "the message",
        elsewhere: "Stateright, by exploring",
    },
];

impl LinkSelector {
    /// The links that it selects now.
    pub(super) fn resolve(&self, simulation: &Simulation, draws: &mut impl Draw) -> Links {
        self.links(simulation, |selector| selector.resolve(simulation, draws))
    }

    /// Every link that it can select.
    pub(super) fn candidates(&self, simulation: &Simulation) -> Links {
        self.links(simulation, |selector| selector.candidates(simulation).into_iter().collect())
    }

    fn links(&self, simulation: &Simulation, mut nodes: impl FnMut(&Selector) -> NodeSet) -> Links {
        Links(match self {
            Self::All => vec![(simulation.nodes().collect(), simulation.nodes().collect())],
            Self::Pairs(pairs) => pairs.iter().map(|(from, to)| (nodes(from), nodes(to))).collect(),
            Self::Between(one, other) => {
                let (one, other) = (nodes(one), nodes(other));
                vec![(one.clone(), other.clone()), (other, one)]
            }
            Self::Among(selector) => {
                let among = nodes(selector);
                vec![(among.clone(), among)]
            }
            Self::Of(selector) => links_of(nodes(selector), simulation).0,
        })
    }

    /// The selector of exactly these links.
    pub(super) fn explicit(links: &Links) -> Self {
        Self::Pairs(links.0.iter().map(|(from, to)| (Selector::listed(from), Selector::listed(to))).collect())
    }

    /// The selectors of nodes in it.
    pub(super) fn parts(&self) -> Vec<&Selector> {
        match self {
            Self::All => Vec::new(),
            Self::Pairs(pairs) => pairs.iter().flat_map(|(from, to)| [from, to]).collect(),
            Self::Between(one, other) => vec![one, other],
            Self::Among(nodes) | Self::Of(nodes) => vec![nodes],
        }
    }
}

impl LinkEffect {
    /// Returns the profile of each effect: its family, whether it takes nodes out, its end, and the tolerance that it needs.
    pub(super) const fn profile(&self) -> Profile {
        use Demand::{Messages, Partitions, TooMuch};
        use FaultEnd::{Given, Required};
        let (family, takes_out, ends, demand) = match self {
            Self::Flap { .. } => ("flapping", true, Required, Partitions),
            Self::SwizzleClog(_) => ("swizzle_clog", true, Required, Messages),
            Self::Message(_) => ("message", false, FaultEnd::After(Span::ZERO), Messages),
            Self::Disturb { what, .. } => match what {
                LinkFault::Clog => ("clog", true, Given, Messages),
                LinkFault::Loss { ppb } => ("loss", *ppb >= WHOLE_PPB, Given, Messages),
                LinkFault::BurstLoss(_) => ("burst_loss", false, Given, Messages),
                LinkFault::Duplication { .. } => ("duplication", false, Given, Messages),
                LinkFault::Reordering { .. } => ("reordering", false, Given, Messages),
                LinkFault::Corruption { checksums: true, .. } => ("corruption", false, Given, Messages),
                LinkFault::Corruption { checksums: false, .. } => ("corruption", false, Given, TooMuch),
                LinkFault::Latency { .. } => ("latency", false, Given, Messages),
                LinkFault::Bandwidth { .. } => ("bandwidth", false, Given, Messages),
                LinkFault::Connections { .. } => ("connections", false, Given, Messages),
                LinkFault::Tampering { .. } => ("tampering", false, Given, Messages),
                LinkFault::StaleName { old_place } => {
                    ("stale_name", !matches!(old_place, OldPlace::Taken(_)), Given, Messages)
                }
            },
        };
        Profile { family, targets: Targets::Links, takes_out, ends, demand }
    }

    /// Finds the first mistake in its numbers.
    pub(super) fn check(&self) -> Result<(), PlanMistake> {
        let shares = match *self {
            Self::Flap { down, .. } if down.is_zero() => return Err(PlanMistake::NoTime("down")),
            Self::Flap { up, .. } if up.is_zero() => return Err(PlanMistake::NoTime("up")),
            Self::Message(MessageFault { nth: 0, .. }) => return Err(PlanMistake::MessageZero),
            Self::Message(MessageFault { from, to, .. }) if from == to => return Err(PlanMistake::OwnMessage),
            Self::Flap { .. } | Self::SwizzleClog(_) | Self::Message(_) => vec![],
            Self::Disturb { ref what, .. } => match *what {
                LinkFault::Clog | LinkFault::StaleName { .. } | LinkFault::Bandwidth { rate: 1.., .. } => vec![],
                LinkFault::Bandwidth { .. } => return Err(PlanMistake::NoBandwidth),
                LinkFault::Reordering { within, .. } if within.is_zero() => {
                    return Err(PlanMistake::NoTime("within"));
                }
                LinkFault::BurstLoss(burst) => vec![burst.starts, burst.ends, burst.within, burst.between],
                LinkFault::Loss { ppb }
                | LinkFault::Duplication { ppb, .. }
                | LinkFault::Reordering { ppb, .. }
                | LinkFault::Corruption { ppb, .. }
                | LinkFault::Latency { ppb, .. }
                | LinkFault::Tampering { ppb }
                | LinkFault::Connections { ppb, .. } => vec![ppb],
            },
        };
        shares.into_iter().find(|&ppb| ppb > WHOLE_PPB).map_or(Ok(()), |ppb| Err(PlanMistake::ShareAboveOne(ppb)))
    }
}

impl Swizzle {
    pub(super) fn resolve(&self, span: Span, simulation: &Simulation, draws: &mut impl Draw) -> Vec<Stage> {
        let candidates = match self {
            Self::Explicit(cloggings) => return cloggings.clone(),
            Self::Among(selector) => selector.resolve(simulation, draws),
        };
        let (half, whole) = (span.as_nanos() / 2, span.as_nanos());
        let mut drawn: Vec<_> = candidates
            .iter()
            .map(|node| {
                let taken = draws.chance(500_000_000);
                let from = Span::from_nanos(draws.in_range(0..=half));
                let until = Span::from_nanos(draws.in_range(half..=whole));
                (taken, Stage { node, from, until })
            })
            .collect();

        // A clog of parked replicas alone would usually have no effect.
        let mut running: Vec<_> = drawn.iter_mut().filter(|(_, turn)| !simulation.is_parked(turn.node)).collect();
        if running.iter().all(|(taken, _)| !taken) {
            let chosen = draws.below(running.len() as u64) as usize;
            running.iter_mut().skip(chosen).take(1).for_each(|(taken, _)| *taken = true);
        }
        drawn.into_iter().filter(|&(taken, _)| taken).map(|(_, clogging)| clogging).collect()
    }
}
