//! The replicas that hold copies of the same data, and the versions that each of them has.

use std::collections::BTreeMap;

use partita_check::LEADER;
use partita_host::{Key, NodeId, Simulation};

use crate::model::scenario::Scenario;

/// A version for each object; without a key, a position in the log that the replicas share.
pub type Versions = BTreeMap<Option<Key>, u64>;

#[doc(hidden)]
impl Scenario {
    /// Returns the replicas of each service or shard that has several copies of its data.
    pub fn copy_groups(&self) -> Vec<Vec<NodeId>> {
        let mut groups = Vec::new();
        let mut first = 0;
        for (_, what) in self.services() {
            let shards = what.shards().unwrap_or(1);
            let size = what.replicas() / shards;
            let declaration = what.declaration();
            if size > 1 && !declaration.is_router() && !declaration.is_cache() {
                for shard in 0..shards {
                    let holders = (0..size).filter(|&replica| !declaration.is_witness(replica as usize));
                    groups.push(holders.map(|replica| NodeId(first + shard * size + replica)).collect());
                }
            }
            first += what.replicas();
        }
        groups
    }
}

/// What the replicas of a group hold at one instant. Replicas are given by their place in the group.
#[derive(Debug)]
pub struct HeldCopies {
    /// The versions of each replica; empty if it is down.
    held: Vec<Versions>,
    newest: Versions,
    leaders: Vec<usize>,
    objects: usize,
}

impl HeldCopies {
    /// Inspects the replicas of one of [`Scenario::copy_groups`].
    pub fn of(simulation: &Simulation, nodes: &[NodeId]) -> Self {
        // Replicas without roles, such as those of a transactional store, each count their own log.
        let shares_log = nodes.iter().any(|&node| simulation.role(node).is_some());
        let mut objects = 0;
        let mut held = vec![Versions::new(); nodes.len()];
        for (&node, versions) in nodes.iter().zip(&mut held).filter(|(node, _)| simulation.is_up(**node)) {
            let view = simulation.inspect(node);
            objects += view.entries.len();
            match view.applied {
                Some(applied) if shares_log => versions.extend([(None, applied)]),
                _ => versions.extend(view.entries.iter().map(|&(key, version, _)| (Some(key), version))),
            }
        }

        let mut newest = Versions::new();
        for (&key, &version) in held.iter().flatten() {
            newest.entry(key).and_modify(|known| *known = version.max(*known)).or_insert(version);
        }

        // Entries that only a former leader holds are lost, and do not count as lag of the other replicas.
        let mut leaders = Vec::new();
        for (place, &node) in nodes.iter().enumerate() {
            if let Some((LEADER, epoch)) = simulation.role(node) {
                leaders.push((epoch, place));
            }
        }
        if let Some(&(_, place)) = leaders.iter().max() {
            newest.extend(&held[place]);
        }
        Self { held, newest, leaders: leaders.into_iter().map(|(_, place)| place).collect(), objects }
    }

    /// The number of objects that were inspected, which is the cost of [`Self::of`].
    pub const fn objects(&self) -> usize {
        self.objects
    }

    /// The newest versions in the group.
    pub const fn newest(&self) -> &Versions {
        &self.newest
    }

    /// Whether a replica believes that it leads.
    pub fn is_leader(&self, place: usize) -> bool {
        self.leaders.contains(&place)
    }

    /// Returns how far a replica is behind: in entries of a shared log, or else in objects. It counts only where the replica lacks
    /// a version of `wanted`.
    pub fn lag(&self, place: usize, wanted: &Versions) -> u64 {
        let held = &self.held[place];
        let mut lag = 0;
        for (key, &version) in held {
            if wanted.get(key).is_some_and(|&wanted| version < wanted) {
                let gap = self.newest[key].saturating_sub(version);
                lag += if key.is_some() { gap.min(1) } else { gap };
            }
        }
        lag
    }

    /// Returns the number of objects that a replica lacks altogether.
    pub(crate) fn missing(&self, place: usize) -> u64 {
        self.newest.keys().filter(|key| key.is_some() && !self.held[place].contains_key(key)).count() as u64
    }
}
