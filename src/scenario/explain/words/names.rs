//! Names and numbers in sentences.

use partita_check::BILLION;
use partita_check::finding::{Measure, Text, text};
use partita_kernel::{Span, Time};

use crate::explain::facts::load::Rate;
use crate::explain::facts::names::{Faults, Group, NodeName, Nodes, Owner};

/// The maximum number of items that a sentence lists.
pub(super) const LISTED: usize = 3;
const LISTED_FAULTS: usize = 2;

pub(super) fn percent(percent: u64) -> Text {
    Text::share(percent * (BILLION / 100))
}

/// Rounds a duration to three significant digits.
pub(crate) fn rounded(span: Span) -> Span {
    let step = 10u64.pow(span.as_nanos().checked_ilog10().unwrap_or_default().saturating_sub(2));
    Span::from_nanos(span.as_nanos().saturating_add(step / 2) / step * step)
}

/// Rounds an instant down to a millisecond.
pub(crate) const fn rounded_instant(at: Time) -> Time {
    Time::from_nanos(at.as_nanos() / 1_000_000 * 1_000_000)
}

pub(super) const fn was(count: usize) -> &'static str {
    if count == 1 { "was" } else { "were" }
}

pub(super) const fn its(count: usize) -> &'static str {
    if count == 1 { "its" } else { "their" }
}

/// Returns the grammatical number of some nodes. Many nodes are named as one service, which takes the singular.
pub(super) const fn number_of(nodes: &Nodes) -> usize {
    if nodes.0.len() > LISTED { 1 } else { nodes.0.len() }
}

pub(super) fn guard_name(guard: &str) -> String {
    guard.replace('_', " ")
}

/// Names some faults after a connective such as ", due to", or returns nothing if there is no fault.
pub(super) fn fault_clause(connective: &'static str, faults: &Faults) -> Text {
    if faults.0.is_empty() { Text::default() } else { text!("{} {}", connective, faults) }
}

/// `1 request`, `1.4 requests`.
pub(super) fn counted_rate(rate: Rate, noun: &'static str) -> Text {
    text!("{} {}{}", rate, noun, if rate == Rate::ONE { "" } else { "s" })
}

impl From<Rate> for Text {
    fn from(Rate(millionths): Rate) -> Self {
        match millionths % Rate::ONE.0 {
            0 => Self::from((millionths / Rate::ONE.0) as u64),
            _ => Measure::Ratio(millionths * 1_000).into(),
        }
    }
}

impl From<Faults> for Text {
    fn from(Faults(faults): Faults) -> Self {
        let noun = if faults.len() == 1 { "fault" } else { "faults" };
        text!("the {} {}", noun, Self::list(faults.iter().map(|(id, kind)| Self::fault(id, kind)), LISTED_FAULTS))
    }
}

impl From<Owner> for Text {
    fn from(owner: Owner) -> Self {
        Self::service(owner.0)
    }
}

impl From<Group> for Text {
    fn from(group: Group) -> Self {
        text!("{}{}", group.shard.map(|shard| text!("shard {} of ", shard)), group.owner)
    }
}

impl From<NodeName> for Text {
    fn from(node: NodeName) -> Self {
        Nodes(vec![node]).into()
    }
}

impl From<Nodes> for Text {
    /// Names the nodes, or their service if there are many.
    fn from(nodes: Nodes) -> Self {
        let group = nodes.group();
        let is_one_group = nodes.0.iter().all(|node| node.group == *group);

        if nodes.0.len() <= LISTED {
            let shard = group.shard.filter(|_| is_one_group).map(|shard| text!(" (shard {})", shard));
            text!("{}{}", Self::list(nodes.0.iter().map(|node| Self::node(&node.name)), LISTED), shard)
        } else if is_one_group {
            group.into()
        } else if nodes.0.iter().all(|node| node.group.owner == group.owner) {
            Self::from(&group.owner)
        } else {
            text!("one of {} nodes", nodes.0.len())
        }
    }
}
