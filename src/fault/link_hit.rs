//! The state of an active link fault.

use partita_host::{Cut, FaultId, LinkFault, Links, MessageFault, NodeId, NodeSet, Simulation};
use partita_kernel::{Arrange, Draw, Span, Time};

use super::budget::{Out, links_within, within, without_majority};
use super::found::{Found, hit_by_links, note_states};
use super::links::{LinkEffect, LinkSelector, Swizzle};
use super::selector::{Selector, links_of};
use super::{Keep, Stage};

/// A fault of links that has started.
#[derive(Clone, Debug)]
pub(super) struct LinkHit {
    /// What it does, with every choice made explicit.
    pub(super) explicit: LinkEffect,
    pub(super) targets: NodeSet,
    progress: RemainingSteps,
}

/// The steps to come.
#[derive(Clone, Debug)]
enum RemainingSteps {
    Constant,
    Flap {
        links: Links,
        is_down: bool,
        next: Time,
    },
    /// Ascending: the time, whether the links of the node are released then or clogged, and the node.
    Swizzle(Vec<(Time, bool, NodeId)>),
}

impl LinkHit {
    /// Starts an effect now; `span` is its length, if known.
    pub(super) fn begin(
        effect: &LinkEffect,
        span: Option<Span>,
        (fault, budget): (FaultId, Option<&(Keep, Out)>),
        simulation: &mut Simulation,
        draws: &mut impl Draw,
        found: &mut Found,
    ) -> Self {
        let now = simulation.now();
        match effect {
            LinkEffect::Disturb { links, what } => {
                let links = links_within(budget, links.resolve(simulation, draws), simulation, draws);
                note_states(&hit_by_links(&links, simulation), simulation, found);
                simulation.disturb(fault, links.clone(), what.clone());
                let explicit = LinkEffect::Disturb { links: LinkSelector::explicit(&links), what: what.clone() };
                Self { explicit, targets: links.ends(), progress: RemainingSteps::Constant }
            }
            &LinkEffect::Flap { ref links, down, up } => {
                let links = links_within(budget, links.resolve(simulation, draws), simulation, draws);
                let explicit = LinkEffect::Flap { links: LinkSelector::explicit(&links), down, up };
                let targets = links.ends();
                let mut hit =
                    Self { explicit, targets, progress: RemainingSteps::Flap { links, is_down: false, next: now } };
                hit.step(fault, simulation, found);
                hit
            }
            LinkEffect::SwizzleClog(swizzle) => {
                let mut cloggings = swizzle.resolve(span.unwrap_or_default(), simulation, draws);
                let nodes = cloggings.iter().map(|clogging| clogging.node).collect();
                let nodes = within(budget, nodes, simulation, draws);
                cloggings.retain(|clogging| nodes.contains(clogging.node));
                let both = |clogging: &Stage| {
                    let Stage { node, from, until } = *clogging;
                    [(now + from, false, node), (now + until, true, node)]
                };
                let mut steps: Vec<_> = cloggings.iter().flat_map(both).collect();
                steps.arrange();
                let targets = cloggings.iter().map(|clogging| clogging.node).collect();
                let explicit = LinkEffect::SwizzleClog(Swizzle::Explicit(cloggings));
                let mut hit = Self { explicit, targets, progress: RemainingSteps::Swizzle(steps) };
                hit.step(fault, simulation, found);
                hit
            }
            LinkEffect::Message(what) => {
                simulation.await_message(fault, what.clone());
                Self::met(what.clone())
            }
        }
    }

    /// A fault of a single message that has met it.
    pub(super) fn met(what: MessageFault) -> Self {
        let targets = [what.from, what.to].into_iter().collect();
        Self { explicit: LinkEffect::Message(what), targets, progress: RemainingSteps::Constant }
    }

    /// The nodes that it cuts off from most of their service, now or in one of its steps; `targets` are the ends of its links.
    pub(super) fn out(&self, simulation: &Simulation) -> NodeSet {
        match &self.explicit {
            LinkEffect::Disturb { links: LinkSelector::Pairs(pairs), .. }
            | LinkEffect::Flap { links: LinkSelector::Pairs(pairs), .. } => {
                let listed = |selector: &Selector| match selector {
                    Selector::Nodes(nodes) => nodes.iter().copied().collect(),
                    Selector::Replicas { .. } => NodeSet::default(),
                };
                let links = Links(pairs.iter().map(|(from, to)| (listed(from), listed(to))).collect());
                without_majority(&links, simulation)
            }
            LinkEffect::SwizzleClog(_) => self.targets.clone(),
            LinkEffect::Disturb { .. } | LinkEffect::Flap { .. } | LinkEffect::Message(_) => NodeSet::default(),
        }
    }

    /// When its next step is due.
    pub(super) fn next(&self) -> Option<Time> {
        match &self.progress {
            RemainingSteps::Constant => None,
            RemainingSteps::Flap { next, .. } => Some(*next),
            RemainingSteps::Swizzle(steps) => steps.first().map(|&(at, ..)| at),
        }
    }

    /// Takes the steps that are due, and notes the states of their targets.
    pub(super) fn step(&mut self, fault: FaultId, simulation: &mut Simulation, found: &mut Found) {
        let now = simulation.now();
        match (&mut self.progress, &self.explicit) {
            (RemainingSteps::Flap { links, is_down, next }, LinkEffect::Flap { down, up, .. }) => {
                if *is_down {
                    simulation.heal(fault);
                } else {
                    note_states(&hit_by_links(links, simulation), simulation, found);
                    simulation.cut(fault, Cut::Links(links.clone()), partita_host::CutAt::SendAndArrival);
                }
                *is_down = !*is_down;
                *next = now + if *is_down { *down } else { *up };
            }
            (RemainingSteps::Swizzle(steps), _) => {
                for (_, lets_go, node) in steps.extract_if(.., |&mut (at, ..)| at <= now) {
                    let one: NodeSet = [node].into_iter().collect();
                    if !lets_go {
                        note_states(&one, simulation, found);
                    }
                    let links = links_of(one, simulation);
                    if lets_go {
                        simulation.calm(fault, &links);
                    } else {
                        simulation.disturb(fault, links, LinkFault::Clog);
                    }
                }
            }
            _ => {}
        }
    }
}
