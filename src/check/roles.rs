//! Roles that nodes declare, and limits on the number of nodes in a role.

use std::collections::BTreeMap;
use std::fmt;

use super::finding::{Text, text};
use partita_kernel::Time;

/// A replica's declaration that it took on a role.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Declared {
    /// The time at which the replica took on the role.
    pub at: Time,
    /// The time at which the replica took on another role or its process ended; `None` if it still had the role at the end.
    pub until: Option<Time>,
    /// The replica's name.
    pub node: String,
    /// The role.
    pub role: &'static str,
    /// The epoch of the role: a term, a view or a ballot.
    pub epoch: u64,
}

/// How many replicas may be in a role.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct RoleLimit {
    /// The role.
    pub role: String,
    /// The largest number of replicas in the role.
    pub at_most: u64,
    /// Which replicas are counted together.
    pub per: Together,
}

/// Which replicas are in a role together.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Together {
    /// The replicas that have the role at the same instant, whatever their epochs.
    Instant,
    /// The replicas that took on the role in the same epoch, at any time.
    Epoch,
}

/// The name of the leader role.
pub const LEADER: &str = "leader";

impl RoleLimit {
    /// At most one leader in each epoch.
    pub(super) fn one_leader_per_epoch() -> Self {
        Self { role: LEADER.to_owned(), at_most: 1, per: Together::Epoch }
    }
}

impl fmt::Display for RoleLimit {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Self { role, at_most, per } = self;
        let nodes = if *at_most == 1 { "replica" } else { "replicas" };
        write!(f, "at most {at_most} {nodes} in the role {role} {per}")
    }
}

impl fmt::Display for Together {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            Self::Instant => "at once",
            Self::Epoch => "per epoch",
        })
    }
}

/// Replicas that were in a role together when the last of them took it on.
#[derive(Clone, PartialEq, Eq, Debug)]
pub(super) struct InRole<'a> {
    /// The replicas, each once, in the order in which they took on the role.
    pub(super) replicas: Vec<&'a Declared>,
}

impl InRole<'_> {
    /// Returns the time at which the last replica took on the role.
    pub(super) fn at(&self) -> Time {
        self.replicas.last().map_or(Time::ZERO, |last| last.at)
    }

    /// Describes which replicas had the role, and since when.
    pub(super) fn story(&self, limit: &RoleLimit) -> Text {
        let RoleLimit { role, at_most, per } = limit;
        let epoch = self.replicas.last().map_or(0, |last| last.epoch);
        let took = |declared: &&Declared| match per {
            Together::Epoch => text!("{} at {}", Text::node(&declared.node), declared.at),
            Together::Instant => {
                text!("{} since {} (epoch {})", Text::node(&declared.node), declared.at, declared.epoch)
            }
        };
        let took: Vec<Text> = self.replicas.iter().map(took).collect();
        let (number, took) = (self.replicas.len(), Text::list(&took, NAMED));
        match per {
            Together::Epoch => {
                text!(
                    "In epoch {}, {} replicas took on the role {} (limit: {}): {}.",
                    epoch,
                    number,
                    role,
                    at_most,
                    took
                )
            }
            Together::Instant => {
                text!(
                    "At {}, {} replicas were in the role {} (limit: {}): {}.",
                    self.at(),
                    number,
                    role,
                    at_most,
                    took
                )
            }
        }
    }
}

/// The maximum number of replicas that an explanation lists.
const NAMED: usize = 10;

/// For each time that a replica took on the role, returns the replicas that then shared it. `declared` and the result are in
/// time order.
pub(super) fn in_role<'a>(declared: &'a [Declared], limit: &RoleLimit) -> Vec<InRole<'a>> {
    let mut together: BTreeMap<u64, Vec<&Declared>> = BTreeMap::new();
    let takes = declared.iter().filter(|declared| declared.role == limit.role);
    let in_role = |taken: &'a Declared| {
        let group = together.entry(if limit.per == Together::Epoch { taken.epoch } else { 0 }).or_default();
        match limit.per {
            // Ignore a replica's repeated declaration for the same epoch.
            Together::Epoch if group.iter().any(|other| other.node == taken.node) => return None,
            Together::Epoch => {}
            // A replica that leaves the role at this very instant no longer counts.
            Together::Instant => {
                group.retain(|other| other.node != taken.node && other.until.is_none_or(|until| until > taken.at));
            }
        }
        group.push(taken);
        Some(InRole { replicas: group.clone() })
    };
    takes.filter_map(in_role).collect()
}

#[cfg(test)]
mod tests {
    use super::*;
    use partita_kernel::Span;

    #[test]
    fn who_was_in_a_role_together() {
        let second = |second: u64| Time::ZERO + Span::from_secs(second);
        let declared = |at: u64, until: u64, node: &str, role: &'static str, epoch: u64| Declared {
            at: second(at),
            until: (until > 0).then(|| second(until)),
            node: node.to_owned(),
            role,
            epoch,
        };
        let check = |per: Together, all: &[Declared], expected: &[&str]| {
            let limit = RoleLimit { role: "leader".to_owned(), at_most: 1, per };
            let names = |it: &InRole<'_>| it.replicas.iter().map(|it| it.node.as_str()).collect::<Vec<_>>().join("");
            let found: Vec<String> = in_role(all, &limit).iter().map(names).collect();
            assert_eq!(found, expected, "{per}: {all:?}");
        };
        let all = [
            declared(1, 5, "a", "leader", 1),
            declared(2, 3, "b", "follower", 1),
            declared(3, 6, "b", "leader", 2),
            declared(5, 7, "a", "leader", 2),
            declared(6, 0, "c", "leader", 3),
            declared(7, 8, "a", "leader", 3),
            declared(9, 0, "a", "leader", 3),
        ];
        check(Together::Instant, &all, &["a", "ab", "ba", "ac", "ca", "ca"]);
        check(Together::Epoch, &all, &["a", "b", "ba", "c", "ca"]);
        check(Together::Instant, &all[1..2], &[]);
    }
}
