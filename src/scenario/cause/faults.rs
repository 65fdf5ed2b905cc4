//! The faults that were active where requests failed or waited.

use std::collections::BTreeSet;

use partita_fault::FaultReport;
use partita_host::NodeId;
use partita_kernel::{Gather, Time};

use crate::faults::{Harm, harm};

/// A node during an interval.
pub(super) type Whereabouts = (NodeId, (Time, Time));

/// The name of one fault in a sentence, or the number of several; `None` if there is none.
pub(super) fn named(faults: &[&FaultReport]) -> Option<String> {
    let kinds: BTreeSet<_> = faults.iter().map(|fault| fault.kind).gather();
    match faults {
        [] => None,
        [fault] => Some(format!("the fault \"{}\" ({})", fault.id, fault.kind)),
        _ => Some(format!("{} faults ({})", faults.len(), kinds.into_iter().collect::<Vec<_>>().join(", "))),
    }
}

/// The faults with these effects that were active at some of the places; none unless together they were at half of them or more.
pub(super) fn active_at<'f>(
    faults: &'f [FaultReport],
    places: &[Whereabouts],
    harms: &[Harm],
) -> Vec<&'f FaultReport> {
    let hits = |fault: &FaultReport, &(node, (from, to)): &Whereabouts| {
        let overlaps = |start| start <= to && fault.end.is_none_or(|end| from < end || from <= start);
        fault.start.is_some_and(overlaps)
            && (fault.targets.contains(&node) || fault.found.iter().any(|it| it.0 == node))
    };
    let is_wanted =
        |fault: &&FaultReport| fault.touched > 0 && harm(fault.kind).is_some_and(|it| harms.contains(&it));
    let active: Vec<_> =
        faults.iter().filter(is_wanted).filter(|fault| places.iter().any(|at| hits(fault, at))).collect();
    let covered = places.iter().filter(|at| active.iter().any(|fault| hits(fault, at))).count();
    if covered * 2 >= places.len() { active } else { Vec::new() }
}
