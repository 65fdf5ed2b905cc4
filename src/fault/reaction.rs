//! Generated faults that strike just after an event, at the node where it happened.
//!
//! Such a fault waits from its planned start until that of its successor. If its cue comes, it becomes an ordinary fault with an
//! instant and named nodes. Otherwise it is no part of the run.

use partita_host::{Cue, NodeId};
use partita_kernel::Span;

use super::links::{LinkEffect, LinkSelector};
use super::partition::{Group, PartitionShape};
use super::plan::Effect;
use super::selector::{Selector, Which};

/// The event that the faults of a generator wait for. In their effect, [`Which::One`] means the node of that event.
#[derive(Clone, Debug)]
pub struct Reaction {
    pub(super) cue: Cue,
    pub(super) service: String,
    pub(super) delay: Span,
}

impl Reaction {
    /// Returns the reaction that follows a cue at a replica of a service after a delay.
    #[must_use]
    pub const fn new(cue: Cue, service: String, delay: Span) -> Self {
        Self { cue, service, delay }
    }
}

/// Replaces each choice of one random replica by the node at which the cue came.
pub(super) fn aim_at(effect: &mut Effect, node: NodeId) {
    for selector in selectors(effect) {
        if matches!(selector, Selector::Replicas { which: Which::One, .. }) {
            *selector = Selector::Nodes(vec![node]);
        }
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
