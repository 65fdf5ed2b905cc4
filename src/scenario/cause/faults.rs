//! The fault that was active where a request ended.

use std::collections::BTreeSet;

use crate::faults::{Harm, harm};
use partita_fault::FaultReport;
use partita_host::NodeId;
use partita_kernel::{Gather, Time};

use super::trail::Stop;

/// One fault, or several of one kind.
pub(super) struct Blamed<'f>(Vec<&'f FaultReport>);

impl Blamed<'_> {
    /// How they are called in a sentence.
    pub(super) fn named(&self) -> String {
        match self.0.as_slice() {
            [fault] => named(fault),
            faults => format!("{} faults ({})", faults.len(), faults.first().map_or("none", |fault| fault.kind)),
        }
    }

    /// How many messages they have lost.
    pub(super) fn dropped(&self) -> u64 {
        self.0.iter().map(|fault| fault.dropped).sum()
    }
}

/// The fault with this effect that was at work at most of these stops: on the node that was asked, or on its links. If none was alone, those
/// of one kind that were together.
pub(super) fn at_work<'f>(faults: &'f [FaultReport], stops: &[Stop], wanted: Harm) -> Option<Blamed<'f>> {
    let candidates: Vec<_> =
        faults.iter().filter(|fault| fault.touched > 0 && harm(fault.kind) == Some(wanted)).collect();
    let are_most = |hit: usize| hit > 0 && hit * 2 >= stops.len();
    let alone = |fault: &FaultReport| stops.iter().filter(|stop| hits(fault, stop)).count();
    let most = candidates
        .iter()
        .map(|fault| (alone(fault), *fault))
        .reduce(|one, other| if other.0 > one.0 { other } else { one });
    if let Some((_, fault)) = most.filter(|(hit, _)| are_most(*hit)) {
        return Some(Blamed(vec![fault]));
    }
    let kinds: BTreeSet<_> = candidates.iter().map(|fault| fault.kind).gather();
    let of_kind = |kind: &str| candidates.iter().copied().filter(|fault| fault.kind == kind).collect::<Vec<_>>();
    let together =
        |faults: &[&FaultReport]| stops.iter().filter(|stop| faults.iter().any(|fault| hits(fault, stop))).count();
    kinds.into_iter().map(of_kind).find(|faults| are_most(together(faults))).map(Blamed)
}

fn hits(fault: &FaultReport, stop: &Stop) -> bool {
    let is_there = fault.targets.contains(&stop.callee) || fault.found.iter().any(|(node, _)| *node == stop.callee);
    is_there && overlaps(fault, (stop.from, stop.to))
}

fn overlaps(fault: &FaultReport, (from, to): (Time, Time)) -> bool {
    fault.start.is_some_and(|start| start <= to && fault.end.is_none_or(|end| from < end || start == end))
}

/// The fault on some of these nodes that began last before or in an interval, and reaches into it.
pub(super) fn around<'f>(
    faults: &'f [FaultReport],
    nodes: &[NodeId],
    interval: (Time, Time),
) -> Option<&'f FaultReport> {
    let is_meant = |fault: &&FaultReport| {
        fault.touched > 0 && overlaps(fault, interval) && fault.targets.iter().any(|target| nodes.contains(target))
    };
    faults.iter().filter(is_meant).max_by_key(|fault| fault.start.filter(|&start| start <= interval.0))
}

/// How a fault is called in a sentence.
pub(super) fn named(fault: &FaultReport) -> String {
    format!("the fault \"{}\" ({})", fault.id, fault.kind)
}
