//! The time that a deep run adds to `settle`, because its faults leave elections and backlogs that the file did not plan for.
//!
//! A fixed addition would be too short for a queue with a visibility timeout of 30 s, and too long for a quorum store without hinted
//! handoff, which also agrees a minute later. So the run watches the system, and its resolved scenario has the sum as `settle`.

use partita_check::LEADER;
use partita_host::{NodeSet, Simulation};
use partita_kernel::{Span, Time};

use crate::model::faults::Heal;
use crate::model::indices::ServiceIndex;
use crate::model::scenario::Scenario;
use crate::run::epilogue::event_budget;
use crate::run::system_state::{ProcessState, ReplicaState, SystemState};

/// The grace ends after this many steps without progress, unless a queue has a longer wait.
const IDLE_STEPS: u64 = 20;
const LONGEST: Span = Span::from_secs(3_600);

#[derive(Clone)]
pub(super) struct Grace {
    pub(super) start: Time,
    step: Span,
    next_look: Time,
    last_event: u64,
    lost_machines: NodeSet,
    state: SystemState,
    smallest_backlog: usize,
    last_progress: Time,
    patience: Span,
}

impl Grace {
    /// Returns `None` if the run gets no grace. The recovery begins at `resent_by`, when the pending retransmissions have fired.
    pub(super) fn begin(
        scenario: &Scenario,
        simulation: &Simulation,
        resent_by: Time,
        lost_machines: impl FnOnce() -> NodeSet,
    ) -> Option<Self> {
        let step = scenario.deep_run.filter(|_| scenario.heal != Heal::Nothing)?.recovery_step;
        let start = simulation.now();
        let lost_machines = lost_machines();

        Some(Self {
            start,
            step,
            next_look: start.max(resent_by) + step,
            last_event: simulation.events() + event_budget(simulation.events()) / 8,
            state: SystemState::of(scenario, simulation, &lost_machines),
            lost_machines,
            smallest_backlog: usize::MAX,
            last_progress: start.max(resent_by),
            patience: step.times(IDLE_STEPS),
        })
    }

    /// Looks at the system if that is due. Returns the length of the grace if the system has recovered, or has had its chance.
    pub(super) fn length_if_over(
        &mut self,
        scenario: &Scenario,
        simulation: &mut Simulation,
        now: Time,
    ) -> Option<Span> {
        if now < self.next_look {
            return None;
        }
        let elapsed = now.since(self.start);
        self.next_look = now + self.step.max(Span::from_nanos(elapsed.as_nanos() / 8));

        let state = SystemState::of(scenario, simulation, &self.lost_machines);
        let mut backlog = 0;
        for service in scenario.service_indices() {
            let held = backlog_of(scenario, &state, service);
            backlog += held;
            if held > 0 {
                self.patience = self.patience.max(longest_wait(scenario, simulation, service).times(2));
            }
        }
        if backlog < self.smallest_backlog {
            self.smallest_backlog = backlog;
            self.last_progress = now;
        }

        let is_serving = scenario.service_indices().all(|service| is_serving(scenario, &state, service));
        let has_recovered = is_serving && backlog == 0 && state.has_same_objects_as(&self.state);
        let is_stuck = now.since(self.last_progress) >= self.patience
            || elapsed >= LONGEST
            || simulation.events() >= self.last_event;
        self.state = state;
        (has_recovered || is_stuck).then(|| Span::from_millis(elapsed.as_nanos().div_ceil(1_000_000)))
    }
}

/// Counts the messages and writes that a service holds for others. The hints of a store are part of its repair, which `settle` limits.
fn backlog_of(scenario: &Scenario, state: &SystemState, service: ServiceIndex) -> usize {
    let is_store = scenario.routes.is_store(service.0);
    let held = state.replicas(service).iter().flat_map(|replica| &replica.held);
    held.filter(|held| !is_store || held.group.is_some()).count()
}

/// Returns the longest time for which a service or one of its consumers may rightly wait.
fn longest_wait(scenario: &Scenario, simulation: &mut Simulation, service: ServiceIndex) -> Span {
    let consumers = scenario.routes.workers(service.0).iter().chain(scenario.routes.followers(service.0));
    let mut longest = Span::ZERO;
    for spec in consumers.chain([&service.0]).map(|&index| &scenario.services[index]) {
        let nodes = simulation.replicas(&spec.name).collect();
        longest = longest.max(
            simulation.longest_pending_wait(&nodes).min(LONGEST)
                + spec.what.declaration().session_timeout.min(LONGEST),
        );
    }
    longest
}

/// Whether no replica of a service is still starting, and each of its groups has the leader that it needs.
fn is_serving(scenario: &Scenario, state: &SystemState, service: ServiceIndex) -> bool {
    let spec = scenario.service(service);
    if spec.what.declaration().external().is_some() {
        // A real server that keeps exiting has a wait of its own.
        return true;
    }

    let replicas = state.replicas(service);
    let is_starting = |replica: &ReplicaState| {
        replica.process == ProcessState::NotReady
            || replica.process == ProcessState::Down && scenario.heal == Heal::Everything
    };

    let mut groups = replicas.chunks(spec.group_size().max(1) as usize);
    let has_leaders = !spec.what.roles().contains(&LEADER)
        || groups.all(|group| group.iter().any(|replica| replica.leads_in.is_some()));
    has_leaders && !replicas.iter().any(is_starting)
}
