//! Generated faults that strike just after an event, at the node where it happened.
//!
//! Such a fault waits from its planned start until that of its successor. If its cue comes, it becomes an ordinary fault with an
//! instant and named nodes. Otherwise it is no part of the run.

use std::ops::Range;

use partita_host::{Lookout, NodeId, Sign, Simulation};
use partita_kernel::{Draw, EventClass, Span, SplitMix64, Time};

use super::links::{LinkEffect, LinkSelector};
use super::partition::{Group, PartitionShape};
use super::plan::Effect;
use super::selector::{Selector, Which};

/// The event that the faults of a generator wait for. In their effect, [`Which::One`] means the node of that event.
#[derive(Clone, Debug)]
pub struct Reaction {
    cue: Sign,
    service: String,
    delay: Span,
    has_placeholders: bool,
    pub(super) is_exclusive: bool,
}

impl Reaction {
    /// Returns the reaction that follows a cue at a replica of a service after a delay.
    pub const fn new(cue: Sign, service: String, delay: Span) -> Self {
        Self { cue, service, delay, has_placeholders: false, is_exclusive: false }
    }

    /// Turns the replicas that an effect lists into placeholders. The first replica of the service stands for the node of the cue, and
    /// the next ones for its peers. All faults that follow one cue agree on the order of the peers, if their delays are above zero.
    #[must_use]
    pub const fn with_placeholders(mut self) -> Self {
        self.has_placeholders = true;
        self
    }

    /// Lets each fault last until the next exclusive one has started, instead of for its planned length.
    #[must_use]
    pub const fn exclusive(mut self) -> Self {
        self.is_exclusive = true;
        self
    }

    /// Returns the trigger for the first cue whose token falls into a window.
    pub(super) fn lookout(&self, window: Range<Time>, simulation: &Simulation, class: EventClass) -> Lookout {
        let at = simulation.replicas(&self.service).collect();
        Lookout { sign: self.cue.clone(), at, times: 1, window, delay: self.delay, class }
    }

    /// Aims the effect of a fault that starts at `start`, after a cue at `node`.
    pub(super) fn aim(&self, effect: &mut Effect, node: NodeId, start: Time, simulation: &Simulation) {
        for selector in selectors(effect) {
            match selector {
                Selector::Replicas { which: Which::One, .. } => *selector = Selector::Nodes(vec![node]),
                Selector::Nodes(listed) if self.has_placeholders => {
                    let pairs = simulation.replicas(&self.service).zip(self.group_around(node, start, simulation));
                    *listed = pairs.filter(|(placeholder, _)| listed.contains(placeholder)).map(|it| it.1).collect();
                }
                Selector::Replicas { .. } | Selector::Nodes(_) => {}
            }
        }
    }

    /// Returns a node, and then the other replicas of its shard in an order that depends only on the time of the cue.
    fn group_around(&self, node: NodeId, start: Time, simulation: &Simulation) -> Vec<NodeId> {
        let groups = simulation.groups_of(&self.service);
        let own = groups.iter().filter(|group| simulation.replicas(group).any(|replica| replica == node));
        let mut group: Vec<_> = own.flat_map(|group| simulation.replicas(group)).filter(|&it| it != node).collect();

        SplitMix64::new(start.as_nanos() - self.delay.as_nanos()).shuffle(&mut group);
        group.insert(0, node);
        group
    }
}

fn selectors(effect: &mut Effect) -> Vec<&mut Selector> {
    match effect {
        Effect::Nodes { whom, .. } => vec![whom],
        Effect::Partition { shape: PartitionShape::Groups(groups), .. } => {
            groups.iter_mut().filter_map(of_group).collect()
        }
        Effect::Partition { shape: PartitionShape::OneWay { from, to }, .. } => {
            [from, to].into_iter().filter_map(of_group).collect()
        }
        Effect::Partition { shape: PartitionShape::Links(links), .. }
        | Effect::Links(LinkEffect::Disturb { links, .. }) => of_links(links),
        Effect::Partition { .. } | Effect::Links(_) | Effect::Staged { .. } => Vec::new(),
    }
}

const fn of_group(group: &mut Group) -> Option<&mut Selector> {
    if let Group::Of(selector) = group { Some(selector) } else { None }
}

fn of_links(links: &mut LinkSelector) -> Vec<&mut Selector> {
    match links {
        LinkSelector::All => Vec::new(),
        LinkSelector::Pairs(pairs) => pairs.iter_mut().flat_map(|(from, to)| [from, to]).collect(),
        LinkSelector::Between(one, other) => vec![one, other],
        LinkSelector::Among(nodes) | LinkSelector::Of(nodes) => vec![nodes],
    }
}
