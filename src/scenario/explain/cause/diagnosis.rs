//! The state of the diagnosis of one finding. The other files of this folder add its steps.

use std::cell::RefCell;
use std::collections::BTreeSet;

use partita_check::Phase;
use partita_host::NodeId;
use partita_kernel::Time;

use super::explainer::Explainer;
use super::weaknesses::WeaknessLog;
use crate::observe::load::LoadWindow;

pub(crate) struct Diagnosis<'e, 'a> {
    pub(crate) explainer: &'e Explainer<'a>,
    /// The load in the phase of the check.
    pub(crate) load: LoadWindow<'a>,
    pub(crate) phase: Phase,
    pub(crate) weaknesses: WeaknessLog,
    /// The states that an earlier cause has reported, each with the first replica of its group.
    reported: RefCell<BTreeSet<(ServiceState, NodeId)>>,
}

/// A state of a service that may explain several groups of requests.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum ServiceState {
    Overload,
    Stampede,
    HeldLock,
    FailedProbes,
    /// The guard in front of this service was full.
    FullGuard(Option<usize>),
    /// The period without a leader that began at this time.
    Leaderless(Time),
}

impl<'e, 'a> Diagnosis<'e, 'a> {
    pub(crate) fn new(explainer: &'e Explainer<'a>, phase: Phase) -> Self {
        Self {
            explainer,
            load: explainer.run.load_in(phase),
            phase,
            weaknesses: WeaknessLog::default(),
            reported: RefCell::default(),
        }
    }

    /// Marks a state of a node's group as reported. Returns whether this is its first report.
    pub(crate) fn report_once(&self, state: ServiceState, node: NodeId) -> bool {
        self.reported.borrow_mut().insert((state, self.explainer.first_peer(node)))
    }
}
