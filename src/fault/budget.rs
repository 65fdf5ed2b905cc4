//! Fault budgets: the number of replicas of a service that faults leave running. Each shard counts as a service.
//!
//! A replica is out while a fault keeps it down, paused or cut off from the others, or may do so: because of a turn in the fault's
//! timetable, a planted bug or a memory limit. When a fault with a budget starts, it counts the replicas that are already out, and
//! takes no more than the budget leaves. A fault without a budget hits all its targets. Clogged nodes, and nodes whose links lose
//! everything, count as cut off. So do nodes with a stalled or failing disk: they can store nothing, and may stop.
//! A replica that has restarted stays out until it is ready, unless the fault is exempt from that rule for its service.
//! The replicas that an autoscaler has parked or is removing do not count, and a budget grants none of them.
//!
//! A count at the start needs no knowledge of the future, and covers listed and triggered faults too. The price: in a scenario
//! with generators, the removal of one fault may let a later one take more replicas. In a resolved scenario it cannot.
//!
//! A rolling fault counts as one replica. If all its turns counted, it could restart only two of five. If only the present
//! turn counted, another fault could take the place that the next turn needs.

use partita_host::{Cut, Links, NodeId, NodeSet, Simulation};
use partita_kernel::Draw;

/// The number of replicas of every service that faults must leave available.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Keep {
    /// More than half.
    Majority,
    /// A number of replicas.
    Replicas(u32),
}

impl Keep {
    fn of(self, replicas: usize) -> usize {
        match self {
            Self::Majority => replicas / 2 + 1,
            Self::Replicas(count) => count as usize,
        }
    }
}

/// The nodes that are out.
#[derive(Clone, Debug, Default)]
pub(super) struct Out {
    pub(super) nodes: NodeSet,
    /// For each active rolling fault, the nodes with a present or future turn; one of them is out at a time.
    pub(super) rolling: Vec<NodeSet>,
    /// The nodes that do not count as out while they recover from a crash.
    pub(super) exempt: NodeSet,
}

impl Out {
    fn recovering(&self, simulation: &Simulation) -> impl Iterator<Item = NodeId> {
        simulation.nodes().filter(|&node| simulation.is_recovering(node) && !self.exempt.contains(node))
    }
}

/// Returns the replicas of each service or shard, without those that an autoscaler has parked or is removing.
fn running_groups(simulation: &Simulation) -> Vec<Vec<NodeId>> {
    let mut groups = simulation.replica_groups();
    for replicas in &mut groups {
        replicas.retain(|&replica| !simulation.is_scaled_in(replica));
    }
    groups
}

/// Whether a rolling fault has to skip the turn of a node, because the replicas that still recover use up its budget.
pub(super) fn skips_turn((keep, out): &(Keep, Out), node: NodeId, simulation: &Simulation) -> bool {
    let recovering: NodeSet = out.recovering(simulation).filter(|&other| !out.nodes.contains(other)).collect();
    let is_available = |replica: NodeId| !out.nodes.contains(replica) && !recovering.contains(replica);
    if recovering.is_empty() || !is_available(node) {
        return false;
    }

    let groups = running_groups(simulation);
    let Some(peers) = groups.iter().find(|replicas| replicas.contains(&node)) else { return false };
    let available = peers.iter().filter(|&&peer| is_available(peer)).count();
    peers.iter().any(|&peer| recovering.contains(peer)) && available <= keep.of(peers.len())
}

/// Returns the nodes of `wanted` that the budget allows, chosen at random if it does not allow all. Clients do not count against a
/// budget.
pub(super) fn granted(
    keep: Keep,
    wanted: &NodeSet,
    out: &Out,
    simulation: &Simulation,
    draws: &mut impl Draw,
) -> NodeSet {
    let services = running_groups(simulation);
    let mut order: Vec<_> = wanted.iter().filter(|&node| !simulation.is_scaled_in(node)).collect();
    draws.shuffle(&mut order);

    let (rolling, held) = (&out.rolling, &out.nodes);
    let mut out: NodeSet = out.nodes.iter().chain(out.recovering(simulation)).collect();
    let may_go = |node: &NodeId| {
        let fits = services.iter().find(|replicas| replicas.contains(node)).is_none_or(|replicas| {
            let is_in = |replica: &NodeId| !out.contains(*replica);
            let left = replicas.iter().filter(|replica| is_in(replica)).count();
            let rolls = |turns: &&NodeSet| turns.iter().any(|turn| is_in(&turn) && replicas.contains(&turn));
            let turns = rolling.iter().filter(rolls).count();
            let needed = keep.of(replicas.len()) + turns;

            // To keep a recovering replica out would take the place that a rolling fault waits for.
            if out.contains(*node) { held.contains(*node) || turns == 0 || left >= needed } else { left > needed }
        });
        if fits {
            out.insert(*node);
        }
        fits
    };
    order.into_iter().filter(may_go).collect()
}

/// The nodes of `wanted` that a fault may hit: all of them if it has no budget.
pub(super) fn within(
    budget: Option<&(Keep, Out)>,
    wanted: NodeSet,
    simulation: &Simulation,
    draws: &mut impl Draw,
) -> NodeSet {
    match budget {
        Some((keep, out)) => granted(*keep, &wanted, out, simulation, draws),
        None => wanted,
    }
}

/// As [`within`], for nodes that are taken out one at a time.
pub(super) fn within_by_turns(
    budget: Option<&(Keep, Out)>,
    wanted: NodeSet,
    simulation: &Simulation,
    draws: &mut impl Draw,
) -> NodeSet {
    let alone = |node| within(budget, NodeSet::from_iter([node]), simulation, draws);
    wanted.iter().map(alone).collect::<Vec<_>>().iter().flat_map(NodeSet::iter).collect()
}

/// Returns these links if the budget allows cutting all of them. Otherwise it returns none, since a subset would be a different
/// fault.
pub(super) fn links_within(
    budget: Option<&(Keep, Out)>,
    links: Links,
    simulation: &Simulation,
    draws: &mut impl Draw,
) -> Links {
    let wanted = without_majority(&links, simulation);
    let allowed = within(budget, wanted.clone(), simulation, draws);
    if allowed.len() == wanted.len() { links } else { Links::default() }
}

/// The replicas that a cut separates from most of their service: all but those of its largest side, the first of
/// several. Replicas on no side are with every side. If a cut has no sides: the replicas that reach no majority.
pub(super) fn cut_off(cut: &Cut, simulation: &Simulation) -> NodeSet {
    let sides: Vec<&NodeSet> = match cut {
        Cut::Groups(groups) => groups.iter().collect(),
        Cut::OneWay { from, to } => vec![from, to],
        Cut::Links(links) => return without_majority(links, simulation),
    };
    let separated = |replicas: Vec<NodeId>| {
        let on = |side: &NodeSet| replicas.iter().filter(|&&replica| side.contains(replica)).count();
        let largest = sides.iter().enumerate().rev().max_by_key(|(_, side)| on(side)).map(|(index, _)| index);
        let others = sides.iter().enumerate().filter(move |&(index, _)| Some(index) != largest);
        let others: Vec<NodeId> = others.flat_map(|(_, side)| side.iter()).collect();
        replicas.into_iter().filter(move |replica| others.contains(replica))
    };
    running_groups(simulation).into_iter().flat_map(separated).collect()
}

/// The replicas that reach no majority of their service in both directions, themselves included.
pub(super) fn without_majority(cut: &Links, simulation: &Simulation) -> NodeSet {
    let alone = |replicas: Vec<NodeId>| {
        let talk = |one, other| !cut.contain(one, other) && !cut.contain(other, one);
        let with = |one: NodeId| replicas.iter().filter(|&&other| talk(one, other)).count();
        replicas.iter().copied().filter(|&one| with(one) <= replicas.len() / 2).collect::<Vec<_>>()
    };
    running_groups(simulation).into_iter().flat_map(alone).collect()
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::actors::{Play, actors};
    use partita_host::{Builder, HostSettings, ZoneId};
    use partita_kernel::SplitMix64;

    const IDLE: Play = |_, _, _| {};

    /// Five nodes "n" (0 to 4), two nodes "m" (5 and 6), and a client (7).
    fn cluster() -> Simulation {
        let mut builder = Builder::new(1);
        actors(&mut builder, "n", 5, &HostSettings::default(), IDLE);
        actors(&mut builder, "m", 2, &HostSettings::default(), IDLE);
        builder.client("client", ZoneId(0));
        builder.finish().expect("names are unique")
    }

    fn set(nodes: &[u32]) -> NodeSet {
        nodes.iter().copied().map(NodeId).collect()
    }

    #[test]
    fn no_more_are_granted_than_the_budget_leaves() {
        let simulation = cluster();
        let check = |keep, wanted: &[u32], out: &[u32], expected: usize| {
            for seed in 0..20 {
                let out = &Out { nodes: set(out), ..Out::default() };
                let granted = granted(keep, &set(wanted), out, &simulation, &mut SplitMix64::new(seed));
                assert_eq!(granted.len(), expected, "{keep:?}: {wanted:?} while {out:?}: {granted:?}");
                assert!(granted.iter().all(|node| wanted.contains(&node.0)));
            }
        };
        check(Keep::Majority, &[0, 1, 2, 3, 4], &[], 2);
        check(Keep::Majority, &[0, 1, 2, 3, 4], &[1], 2);
        check(Keep::Majority, &[0, 2, 3, 4], &[1], 1);
        check(Keep::Majority, &[0, 2], &[1, 3], 0);
        check(Keep::Majority, &[1, 3], &[1, 3], 2);
        check(Keep::Majority, &[1, 3], &[0, 1, 2, 3, 4], 2);
        check(Keep::Majority, &[5, 6], &[], 0);
        check(Keep::Majority, &[0, 5, 7], &[], 2);
        check(Keep::Replicas(1), &[0, 1, 2, 3, 4, 5, 6], &[], 5);
        check(Keep::Replicas(9), &[0, 5], &[], 0);
        check(Keep::Replicas(4), &[0, 1], &[5], 1);
    }

    #[test]
    fn who_goes_by_turns_goes_alone_and_leaves_room_for_the_next() {
        let simulation = cluster();
        let all = || set(&[0, 1, 2, 3, 4]);
        let by_turns = |out: &[u32]| {
            let budget = (Keep::Majority, Out { nodes: set(out), ..Out::default() });
            within_by_turns(Some(&budget), all(), &simulation, &mut SplitMix64::new(1)).len()
        };
        assert_eq!((by_turns(&[]), by_turns(&[0]), by_turns(&[0, 1]), by_turns(&[0, 1, 2])), (5, 5, 2, 3));
        // While one rolls, only one more may go, be it one that has its turn or one that has none.
        let out = Out { rolling: vec![set(&[3, 4])], ..Out::default() };
        for wanted in [set(&[0, 1]), set(&[3, 4]), all()] {
            assert_eq!(granted(Keep::Majority, &wanted, &out, &simulation, &mut SplitMix64::new(1)).len(), 1);
        }
    }

    #[test]
    fn links_are_cut_whole_or_not_at_all() {
        let simulation = cluster();
        let of =
            |nodes: &[u32]| Links(vec![(set(nodes), set(&[0, 1, 2, 3, 4])), (set(&[0, 1, 2, 3, 4]), set(nodes))]);
        let check = |nodes: &[u32], out: &[u32], whole: bool| {
            let budget = (Keep::Majority, Out { nodes: set(out), ..Out::default() });
            let links = links_within(Some(&budget), of(nodes), &simulation, &mut SplitMix64::new(1));
            assert_eq!(links == of(nodes), whole, "{nodes:?} while {out:?}");
        };
        check(&[0, 1], &[], true);
        check(&[0, 1], &[2], false);
        check(&[0, 1], &[0], true);
        check(&[7], &[0, 1], true);
    }

    #[test]
    fn whoever_is_granted_is_drawn() {
        let simulation = cluster();
        let draw = |seed| {
            let all = set(&[0, 1, 2, 3, 4]);
            granted(Keep::Replicas(4), &all, &Out::default(), &simulation, &mut SplitMix64::new(seed))
        };
        let drawn: std::collections::BTreeSet<_> =
            (0..60).flat_map(|seed| draw(seed).iter().collect::<Vec<_>>()).collect();
        assert_eq!(drawn.len(), 5, "{drawn:?}");
    }

    #[test]
    fn the_largest_side_is_not_cut_off() {
        let simulation = cluster();
        let check = |cut: Cut, expected: &[u32]| {
            let found: Vec<u32> = cut_off(&cut, &simulation).iter().map(|node| node.0).collect();
            assert_eq!(found, expected, "{cut:?}");
        };
        let groups = |sides: &[&[u32]]| Cut::Groups(sides.iter().map(|side| set(side)).collect());
        check(groups(&[&[0, 1], &[2, 3, 4]]), &[0, 1]);
        check(groups(&[&[2, 3, 4], &[0, 1]]), &[0, 1]);
        check(groups(&[&[0], &[1, 2], &[3, 4]]), &[0, 3, 4]);
        check(groups(&[&[0], &[1]]), &[1]);
        check(groups(&[&[0, 5], &[1, 2, 6]]), &[0, 6]);
        check(groups(&[&[7], &[0, 1, 2, 3, 4]]), &[]);
        check(groups(&[]), &[]);
        check(Cut::OneWay { from: set(&[0]), to: set(&[1, 2, 3, 4]) }, &[0]);
        let links = |from: &[u32], to: &[u32]| Cut::Links(Links(vec![(set(from), set(to))]));
        check(links(&[0, 5], &[1, 2, 3, 4, 6]), &[0, 5, 6]);
        check(links(&[0], &[1, 2]), &[]);
        check(links(&[7], &[0, 1, 2, 3, 4]), &[]);
    }
}
