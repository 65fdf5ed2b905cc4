//! The exits of real processes that count against them, and the time for which they are watched.

use partita_host::NodeSet;
use partita_kernel::Time;
use partita_store::ProcessExit;

use crate::model::processes::wipes_disks;
use crate::observe::finished::FinishedRun;
use crate::run::rounds::keeps_watch;

impl FinishedRun<'_> {
    /// Whether the processes, which have run until an instant, are still to be watched for late harm.
    pub(crate) fn keeps_watch_at(&self, at: Time) -> bool {
        let calls = self.processes.as_ref().map_or(0, |it| it.system_calls() - self.system_calls);
        keeps_watch(self.scenario, at.since(self.ending.sealed.at), calls)
    }

    /// Returns the exits of a service that its expectation `exits` counts. An idle server that is recycled does not count for ever.
    pub(crate) fn counted_exits<'e>(&self, exits: &'e [ProcessExit], service: &str) -> Vec<&'e ProcessExit> {
        let is_own = |exit: &&ProcessExit| self.homes[exit.node.0 as usize].service.as_deref() == Some(service);
        let is_in_time =
            |exit: &&ProcessExit| exit.at <= self.ending.sealed.at || exit.is_error && !self.ending.has_deadline;
        exits.iter().filter(is_own).filter(is_in_time).collect()
    }

    /// Returns the time from which all servers have to come back: the end of the last fault. There is none if a fault has never ended.
    pub(crate) fn healed_at(&self) -> Option<Time> {
        if !self.frozen.is_empty() || self.scenario.is_probe() {
            return None;
        }
        let mut started = self.unmuted_faults().filter(|fault| fault.started);
        started.try_fold(Time::ZERO, |latest, fault| Some(latest.max(fault.end?)))
    }

    pub(crate) fn wiped_nodes(&self) -> NodeSet {
        let plan = self.injector.resolved();
        let wipes = |id: &str| plan.faults.iter().any(|fault| fault.id == id && wipes_disks(&fault.what));
        self.unmuted_faults()
            .filter(|fault| wipes(&fault.id))
            .flat_map(|fault| fault.targets.iter().copied())
            .collect()
    }

    /// Whether an exit is an error before any fault. A correct server may exit when it loses a dependency, or to be recycled.
    pub(crate) fn is_unprovoked(&self, exit: &ProcessExit) -> bool {
        exit.is_error && self.is_before_faults(exit.at)
    }

    pub(crate) fn is_before_faults(&self, at: Time) -> bool {
        let mut starts = self.unmuted_faults().filter(|fault| fault.started).filter_map(|fault| fault.start);
        starts.all(|start| at < start)
    }
}
