//! The size of a replica's machine, and the upgrades that change it at a start of the process.

use std::sync::Arc;

use partita_kernel::{Span, Time};

use super::parts::NodeParts;
use super::request_work::RequestCosts;
use crate::core::Core;
use crate::telemetry::tally::Touch;
use crate::{NodeId, Simulation};

/// Settings of a machine that an upgrade can change. A setting that is left out keeps its value.
#[derive(Clone, Debug, Default)]
pub struct MachineSize {
    pub cores: Option<u32>,
    pub cpu: Option<Span>,
    pub send_cpu: Option<Span>,
    pub slowness_ppb: Option<u64>,
    pub queue: Option<u32>,
    pub work: RequestCosts,
    pub max_connections: Option<u32>,
    pub keeps_abandoned_connections: Option<bool>,
}

/// The machine that comes with other settings of a service.
#[derive(Clone, Debug, Default)]
pub struct MachineUpgrade {
    pub size: MachineSize,
    /// Whether only the machine changes, so that the process keeps the settings of its kind.
    pub is_alone: bool,
}

/// The machines of one service.
#[derive(Debug)]
struct MachinePlan {
    initial: MachineSize,
    /// By the number of the settings, from 1.
    upgrades: Vec<MachineUpgrade>,
}

/// The machine of one node, as far as [`HostSettings`](crate::HostSettings) does not describe it.
#[derive(Clone, Debug, Default)]
pub(crate) struct NodeMachine {
    plan: Option<Arc<MachinePlan>>,
    pub(super) work: RequestCosts,
    /// `None` if connections are not counted.
    pub(crate) max_connections: Option<u32>,
    /// Whether a request holds its connection even after its caller has gone.
    pub(crate) keeps_abandoned_connections: bool,
    /// Each earlier number of cores, and until when the node had it.
    earlier_cores: Vec<(u32, Time)>,
}

impl NodeParts {
    fn resize(&mut self, size: &MachineSize) {
        if let Some(cores) = size.cores {
            (self.run.cores, self.computations.cores) = (cores, cores);
        }
        self.cpu = size.cpu.unwrap_or(self.cpu);
        self.send_cpu = size.send_cpu.unwrap_or(self.send_cpu);
        self.slowness_ppb = size.slowness_ppb.unwrap_or(self.slowness_ppb);
        self.run.limit = size.queue.unwrap_or(self.run.limit);
        self.machine.work.extend(size.work.clone());
        self.machine.max_connections = size.max_connections.or(self.machine.max_connections);
        self.machine.keeps_abandoned_connections =
            size.keeps_abandoned_connections.unwrap_or(self.machine.keeps_abandoned_connections);
    }

    fn undo_upgrades(&mut self) {
        let Some(plan) = self.machine.plan.clone() else { return };
        let is_ever_limited = plan.upgrades.iter().any(|upgrade| upgrade.size.max_connections.is_some());
        self.machine.work.clear();
        self.machine.max_connections = is_ever_limited.then_some(u32::MAX);
        self.machine.keeps_abandoned_connections = false;
        self.resize(&plan.initial);
    }

    pub(super) fn reset_machine(&mut self) {
        self.machine.earlier_cores.clear();
        self.undo_upgrades();
    }
}

impl Core {
    /// Gives a starting process the machine that faults have chosen, and returns the number of its settings. Of several faults the last
    /// one counts for the settings of the kind, and for each setting of the machine.
    pub(crate) fn configure_start(&mut self, node: NodeId) -> u32 {
        let (now, part) = (self.now(), self.part(node));
        let (plan, cores) = (part.machine.plan.clone(), part.computations.cores);
        let upgrade = |number: u32| plan.as_ref()?.upgrades.get(number.checked_sub(1)? as usize);
        let changes = part.ails.settings.clone();
        part.undo_upgrades();
        changes.iter().filter_map(|&(_, number)| upgrade(number)).for_each(|upgrade| part.resize(&upgrade.size));
        if part.computations.cores != cores {
            part.machine.earlier_cores.push((cores, now));
        }
        self.refresh(node);
        self.show_connections(node);
        let of_kind = changes.iter().rfind(|&&(_, number)| !upgrade(number).is_some_and(|upgrade| upgrade.is_alone));
        for change @ &(fault, number) in &changes {
            if Some(change) == of_kind || upgrade(number).is_some_and(|upgrade| !upgrade.size.is_empty()) {
                self.touch(fault, Touch::Processes, 1);
            }
        }
        let settings = of_kind.map_or(0, |&(_, number)| number);
        self.part(node).ails.last_start = (now, settings);
        settings
    }
}

impl MachineSize {
    fn is_empty(&self) -> bool {
        let Self { cores, cpu, send_cpu, slowness_ppb, queue, work, max_connections, keeps_abandoned_connections } =
            self;
        cores.or(*queue).or(*max_connections).is_none()
            && cpu.or(*send_cpu).is_none()
            && slowness_ppb.is_none()
            && keeps_abandoned_connections.is_none()
            && work.is_empty()
    }
}

impl Simulation {
    /// Describes the machines of a service before the first step: their complete size at the start, and the upgrade that comes with each number
    /// of its settings, from 1.
    pub fn plan_machines(&mut self, service: &str, initial: &MachineSize, upgrades: &[MachineUpgrade]) {
        let plan = Arc::new(MachinePlan { initial: initial.clone(), upgrades: upgrades.to_vec() });
        for node in self.replicas(service) {
            let part = self.core.part(node);
            part.machine.plan = Some(Arc::clone(&plan));
            part.reset_machine();
        }
    }

    /// Whether a replica that is not parked has yet to finish its start, or to pass a readiness probe.
    pub fn is_unready(&self, node: NodeId) -> bool {
        !self.is_parked(node) && (self.core.parts[node.0 as usize].is_unready || !self.is_ready(node))
    }

    /// Notes whether a replica has yet to pass a readiness probe.
    pub fn set_unready(&mut self, node: NodeId, is_unready: bool) {
        self.core.part(node).is_unready = is_unready;
    }

    /// The time of all cores of a node while its process existed between two instants.
    pub fn core_time(&self, node: NodeId, mut from: Time, to: Time) -> Span {
        let earlier = self.core.parts[node.0 as usize].machine.earlier_cores.iter().copied();
        let mut total = Span::ZERO;
        for (cores, until) in earlier.chain([(self.cores(node), to)]) {
            let until = until.min(to).max(from);
            total = total + self.time_up(node, std::mem::replace(&mut from, until), until).times(cores.into());
        }
        total
    }
}
