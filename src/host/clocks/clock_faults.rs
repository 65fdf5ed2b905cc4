//! The faults to blame for a node's wrong clocks, while they are active and afterwards.

use crate::FaultId;
use crate::NodeId;
use crate::core::Core;
use crate::telemetry::tally::Touch;

/// How much of a node's time depends on a fault; each includes what stands before it.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub(crate) enum ClockInfluence {
    /// What the wall clock shows.
    Wall,
    /// What either clock shows.
    Both,
    /// How fast they run, and with that when timers fire.
    Rate,
}

/// The faults that have bent a node's clocks, in the order in which they began.
#[derive(Clone, Debug, Default)]
pub(crate) struct ClockFaults(Vec<Bend>);

#[derive(Clone, Copy, Debug)]
struct Bend {
    fault: FaultId,
    /// What it does now.
    at_work: Option<ClockInfluence>,
    /// Its permanent effect.
    lasting: Option<ClockInfluence>,
}

impl ClockFaults {
    /// A fault begins to bend them.
    pub(crate) fn begin(&mut self, fault: FaultId, reach: ClockInfluence) {
        match self.0.iter_mut().find(|bend| bend.fault == fault) {
            Some(bend) => bend.at_work = Some(reach),
            None => self.0.push(Bend { fault, at_work: Some(reach), lasting: None }),
        }
    }

    /// A fault is over, but for what it leaves behind.
    pub(crate) fn end(&mut self, fault: FaultId, leaves: Option<ClockInfluence>) {
        for bend in self.0.iter_mut().filter(|bend| bend.fault == fault) {
            bend.at_work = None;
            bend.lasting = bend.lasting.max(leaves);
        }
        self.0.retain(|bend| bend.at_work.max(bend.lasting).is_some());
    }

    /// A daemon corrects the clocks by what they show: from now on they depend on every fault that has bent them.
    pub(crate) fn corrected(&mut self) {
        self.0.iter_mut().for_each(|bend| bend.lasting = Some(ClockInfluence::Rate));
    }

    fn of(&self, reach: ClockInfluence) -> impl Iterator<Item = FaultId> {
        self.0.iter().filter(move |bend| bend.at_work.max(bend.lasting) >= Some(reach)).map(|bend| bend.fault)
    }

    pub(crate) fn clear(&mut self) {
        self.0.clear();
    }
}

impl Core {
    /// Counts that a node depends on its clocks, this many times, for each fault by which that is another time.
    #[inline]
    pub(crate) fn touch_clocks(&mut self, node: NodeId, reach: ClockInfluence, what: Touch, times: u64) {
        if times > 0 && !self.part(node).clock_faults.0.is_empty() {
            let Self { parts, touched, .. } = self;
            for fault in parts[node.0 as usize].clock_faults.of(reach) {
                touched.entry(fault).or_default().add(what, times);
            }
        }
    }
}
