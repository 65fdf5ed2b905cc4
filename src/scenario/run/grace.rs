//! The time that a deep run adds to `settle`, because its faults leave elections and backlogs that the file did not plan for.
//!
//! A fixed addition would be too short for a queue with a visibility timeout of 30 s, and too long for a quorum store without hinted
//! handoff, which also agrees a minute later. So the run watches the system, and its resolved scenario has the sum as `settle`.
//!
//! If the grace meets a limit, the system may still be recovering. `settle` is then no deadline, and the epilogue follows the work.

use std::collections::BTreeSet;

use partita_host::{NodeSet, Simulation};
use partita_kernel::{Span, Time};

use crate::model::faults::Heal;
use crate::model::indices::ServiceIndex;
use crate::model::scenario::Scenario;
use crate::run::open_work::{OpenWork, consumers_of};
use crate::run::patience::{Look, Patience, Purpose, Wait, WaitEnd};
use crate::run::system_state::SystemState;
use crate::run::timers::pending_timers;

#[derive(Clone)]
pub(super) struct Grace {
    patience: Patience,
    next_look: Time,
    lost_machines: NodeSet,
    state: SystemState,
}

impl Grace {
    /// Returns `None` if the run gets no grace. The recovery begins at `resent_by`, when the pending retransmissions have fired.
    pub(super) fn begin(
        scenario: &Scenario,
        simulation: &Simulation,
        resent_by: Time,
        lost_machines: impl FnOnce() -> NodeSet,
    ) -> Option<Self> {
        if scenario.heal == Heal::Nothing {
            return None;
        }

        let purpose = Purpose::Grace { step: scenario.deep_run?.recovery_step };
        let patience = Patience::new(purpose, simulation.now(), simulation.events(), resent_by);
        let lost_machines = lost_machines();
        let state = SystemState::of(scenario, simulation, &lost_machines);
        Some(Self { next_look: patience.next_look(), patience, lost_machines, state })
    }

    pub(super) const fn start(&self) -> Time {
        self.patience.start()
    }

    /// Looks at the system if that is due. Returns the ending and the length of the grace if it is over.
    pub(super) fn look(
        &mut self,
        scenario: &Scenario,
        simulation: &mut Simulation,
        now: Time,
    ) -> Option<(WaitEnd, Span)> {
        if now < self.next_look {
            return None;
        }

        let state = SystemState::of(scenario, simulation, &self.lost_machines);
        let mut open = OpenWork::before_settle(scenario, simulation, &state);

        // Objects that change keep the grace open. They are no progress, or a store that never comes to rest would meet a limit.
        if open.is_empty() {
            let changed = scenario.service_indices().find(|&it| !state.has_same_objects_at(it, &self.state));
            open.extend(changed.map(OpenWork::awaited_at));
        }
        self.state = state;

        let mut services = BTreeSet::new();
        for work in open.iter().filter(|work| work.kind.is_backlog()) {
            services.insert(work.service);
            services.extend(consumers_of(scenario, work.service).into_iter().map(ServiceIndex));
        }
        let timers = pending_timers(scenario, simulation, &services, &open);

        let look = Look { at: now, events: simulation.events(), open: &open, timers, has_advanced: false };
        match self.patience.next(&look) {
            Wait::LookAt(next) => {
                self.next_look = next;
                None
            }
            Wait::Over(end) => Some((end, Span::from_millis(now.since(self.start()).as_nanos().div_ceil(1_000_000)))),
        }
    }
}
