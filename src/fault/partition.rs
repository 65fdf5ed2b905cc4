//! Partitions and the links that they cut: by sides, one by one, or by a random pattern.

use std::collections::BTreeSet;

use partita_host::{Cut, Links, NodeId, NodeSet, Simulation, shard_name};
use partita_kernel::{Draw, Stream};

use super::family::{Family, parameter};
use super::found::hit_by_links;
use super::ground::Ground;
use super::links::LinkSelector;
use super::mistake::PlanMistake;
use super::selector::{Selector, Which};
use super::targets::{check_link_selector, check_selector};

/// Which links a partition cuts. One link in both directions is two groups of one node each.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum PartitionShape {
    /// Every link between two different groups.
    Groups(Vec<Group>),
    /// Every link from one group to another, in that direction only.
    OneWay {
        /// The senders whose messages are lost.
        from: Group,
        /// The receivers.
        to: Group,
    },
    /// These links.
    Links(LinkSelector),
    /// A random split of a service's replicas.
    Drawn {
        /// The service.
        of: String,
        /// The pattern.
        pattern: Pattern,
    },
}

/// A side of a partition. A node that two sides choose is in the first. Nodes on no side keep all their links.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Group {
    /// These nodes.
    Of(Selector),
    /// The remaining replicas of the services that the other groups name or whose replicas they list. Clients
    /// are never among them.
    Rest,
}

/// A way to split a service, drawn when the fault starts. Clients keep all their links.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Pattern {
    /// Two halves; of an odd number, one has one more.
    Halves,
    /// One replica against the rest.
    SplitOne,
    /// The smallest majority against the largest minority.
    Majority,
    /// This number of groups, of nearly equal size.
    Groups(u32),
    /// Two halves and one replica that both can reach.
    Bridge,
    /// Every replica reaches a majority, and no two reach the same one (Jepsen's majorities ring).
    MajoritiesRing,
}

/// The family of partitions.
pub(super) const FAMILIES: &[Family] = &[Family {
    name: "partition",
    does: "Cuts links: between groups, in one direction, any set of them, or by a random pattern.",
    parameters: &[
        parameter(
            "groups",
            "Two or more sides that cannot reach each other; nodes on no side keep all their links. A node may be \
                 named on one side only. If selectors overlap, it counts for the first.",
        ),
        parameter("from", "Instead of `groups`: the nodes whose messages are lost on the way to `to`."),
        parameter("to", "The nodes that `from` does not reach; the other direction works."),
        parameter("links", "Instead of `groups`: the links to cut."),
        parameter(
            "pattern",
            "Instead of `groups`: a random split of the replicas of a service. Clients keep all their links.",
        ),
        parameter(
            "cut",
            "When a cut link loses a message: if it is cut when the message is sent or arrives, or only if it is \
             cut when the message is sent.",
        ),
    ],
    touches: "messages dropped",
    elsewhere: "all; bridge and ring: Jepsen",
}];

impl PartitionShape {
    /// Its sides, in order; none if it is not made of sides.
    pub fn groups(&self) -> Vec<&Group> {
        match self {
            Self::Groups(groups) => groups.iter().collect(),
            Self::OneWay { from, to } => vec![from, to],
            Self::Links(_) | Self::Drawn { .. } => Vec::new(),
        }
    }

    /// The services that its groups name, or whose replicas they list, in the order of their names.
    fn services(&self, ground: &dyn Ground) -> Vec<String> {
        let mut services = BTreeSet::new();
        for group in self.groups() {
            match group {
                Group::Of(Selector::Replicas { of, .. }) => {
                    services.insert(of.clone());
                }
                Group::Of(Selector::Nodes(nodes)) => {
                    services.extend(nodes.iter().filter_map(|&node| ground.service_of(node)));
                }
                Group::Rest => {}
            }
        }
        services.into_iter().collect()
    }

    /// The replicas of these services.
    fn replicas(&self, simulation: &Simulation) -> impl Iterator<Item = NodeId> {
        self.services(simulation).into_iter().flat_map(move |name| simulation.replicas(&name).collect::<Vec<_>>())
    }

    /// The links that it cuts now. Groups choose in their order, and the first one keeps a node.
    pub(super) fn resolve(&self, simulation: &Simulation, stream: &mut Stream) -> Cut {
        match self {
            Self::Links(links) => return Cut::Links(links.resolve(simulation, stream)),
            Self::Drawn { of, pattern } => {
                let groups = simulation.groups_of(of);
                let cuts = groups.iter().map(|group| pattern.draw(simulation.replicas(group).collect(), stream));
                return cuts.reduce(united).unwrap_or(Cut::Groups(Vec::new()));
            }
            Self::Groups(_) | Self::OneWay { .. } => {}
        }
        let mut taken = NodeSet::default();
        let choose = |group: &Group| match group {
            Group::Of(selector) => {
                let nodes = selector.resolve(simulation, stream);
                Some(nodes.iter().filter(|&node| taken.insert(node)).collect::<NodeSet>())
            }
            Group::Rest => None,
        };
        let chosen: Vec<_> = self.groups().into_iter().map(choose).collect();
        let rest: NodeSet = self.replicas(simulation).filter(|&node| !taken.contains(node)).collect();
        let mut sides = chosen.into_iter().map(|side| side.unwrap_or_else(|| rest.clone()));
        if matches!(self, Self::OneWay { .. }) {
            let from = sides.next().unwrap_or_default();
            return Cut::OneWay { from, to: sides.next().unwrap_or_default() };
        }
        Cut::Groups(sides.collect())
    }

    /// The shape of exactly this cut.
    pub(super) fn explicit(cut: &Cut) -> Self {
        let group = |nodes: &NodeSet| Group::Of(Selector::listed(nodes));
        match cut {
            Cut::Groups(groups) => Self::Groups(groups.iter().map(group).collect()),
            Cut::OneWay { from, to } => Self::OneWay { from: group(from), to: group(to) },
            Cut::Links(links) => Self::Links(LinkSelector::explicit(links)),
        }
    }

    /// Every node that it can hit.
    pub(super) fn may_hit(&self, simulation: &Simulation) -> NodeSet {
        let group = |group: &Group| match group {
            Group::Of(selector) => selector.candidates(simulation),
            Group::Rest => self.replicas(simulation).collect(),
        };
        match self {
            Self::Links(links) => hit_by_links(&links.candidates(simulation), simulation),
            Self::Drawn { of, .. } => simulation.replicas(of).collect(),
            Self::Groups(_) | Self::OneWay { .. } => self.groups().into_iter().flat_map(group).collect(),
        }
    }

    /// Finds the first mistake in it.
    pub(super) fn check(&self, ground: &dyn Ground) -> Result<(), PlanMistake> {
        match self {
            Self::Links(links) => return check_link_selector(links, ground),
            Self::Drawn { of, pattern } => {
                let wanted = pattern.least();
                // Each shard is split on its own.
                let of = if ground.shards_of(of) > 1 { shard_name(of, 0) } else { of.clone() };
                return match wanted {
                    0 | 1 => Err(PlanMistake::TooFewGroups),
                    _ => check_selector(&Selector::Replicas { of, which: Which::Count(wanted) }, ground),
                };
            }
            Self::Groups(_) | Self::OneWay { .. } => {}
        }
        let groups = self.groups();
        if groups.len() < 2 {
            return Err(PlanMistake::TooFewGroups);
        }
        let mut listed = NodeSet::default();
        for group in &groups {
            let Group::Of(selector) = group else { continue };
            check_selector(selector, ground)?;
            if let Selector::Nodes(nodes) = selector {
                let side: NodeSet = nodes.iter().copied().collect();
                if let Some(twice) = side.iter().find(|&node| !listed.insert(node)) {
                    return Err(PlanMistake::InTwoGroups(ground.name_of(twice)));
                }
            }
        }
        match groups.iter().filter(|group| ***group == Group::Rest).count() {
            0 => Ok(()),
            1 if self.services(ground).is_empty() => Err(PlanMistake::NoRest),
            1 => Ok(()),
            _ => Err(PlanMistake::TwoRests),
        }
    }
}

/// Joins the cuts that one pattern has drawn for two shards.
fn united(mut one: Cut, other: Cut) -> Cut {
    match (&mut one, other) {
        (Cut::Groups(sides), Cut::Groups(others)) => {
            sides.iter_mut().zip(others).for_each(|(side, other)| side.extend(other.iter()));
        }
        (Cut::Links(links), Cut::Links(others)) => links.0.extend(others.0),
        _ => unreachable!("a pattern draws cuts of one shape"),
    }
    one
}

/// A cut of the same shape that cuts nothing.
pub(super) fn nothing_of(cut: &Cut) -> Cut {
    match cut {
        Cut::Groups(groups) => Cut::Groups(vec![NodeSet::default(); groups.len()]),
        Cut::OneWay { .. } => Cut::OneWay { from: NodeSet::default(), to: NodeSet::default() },
        Cut::Links(_) => Cut::Links(Links::default()),
    }
}

impl Pattern {
    /// The fewest replicas that it can split.
    const fn least(self) -> u32 {
        match self {
            Self::Halves | Self::SplitOne => 2,
            Self::Majority | Self::Bridge | Self::MajoritiesRing => 3,
            Self::Groups(count) => count,
        }
    }

    /// A cut of this pattern among these.
    fn draw(self, mut replicas: Vec<NodeId>, draws: &mut impl Draw) -> Cut {
        draws.shuffle(&mut replicas);
        let count = replicas.len();
        let two = |nodes: &[NodeId], first: usize| {
            let (one, other) = nodes.split_at(first.min(nodes.len()));
            Cut::Groups(vec![one.iter().copied().collect(), other.iter().copied().collect()])
        };
        match self {
            Self::Halves => two(&replicas, count / 2),
            Self::SplitOne => two(&replicas, 1),
            Self::Majority => two(&replicas, count / 2 + 1),
            Self::Bridge => two(&replicas[1.min(count)..], count.saturating_sub(1) / 2),
            Self::Groups(groups) => {
                let of = |group: u32| replicas.iter().skip(group as usize).step_by(groups as usize).copied();
                Cut::Groups((0..groups).map(|group| of(group).collect()).collect())
            }
            Self::MajoritiesRing => Cut::Links(ring(&replicas)),
        }
    }
}

/// The links to cut so that each replica receives only from the majority around it, in a ring.
fn ring(replicas: &[NodeId]) -> Links {
    let count = replicas.len();
    let majority = count / 2 + 1;
    let unheard = |place: usize| {
        let first = place + count - majority / 2;
        (majority..count).map(|ahead| replicas[(first + ahead) % count]).collect::<NodeSet>()
    };
    let of = |(place, &receiver): (usize, &NodeId)| (unheard(place), [receiver].into_iter().collect());
    Links(replicas.iter().enumerate().map(of).collect())
}
