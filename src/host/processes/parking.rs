//! The host's part in the life cycle of a replica: parked replicas, which are not needed at the moment, and draining ones.

use crate::core::Core;
use crate::{Context, CrashKeeps, CrashSettings, FaultId, Node, NodeId, REQUESTS, Simulation, Touch};

/// The pseudo-fault that keeps a parked replica down. Real faults have hashes of their names as ids.
const PARKED: FaultId = FaultId(0);

/// How far a replica has got in leaving its service, for a restart or because the autoscaler removes it.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Departure {
    /// Callers are learning that the replica leaves. It still accepts work.
    Announced,
    /// The replica refuses connections, takes no messages, and finishes its work.
    Closed,
}

impl Departure {
    /// The pseudo-fault under which the autoscaler drains a replica.
    pub const BY_AUTOSCALER: FaultId = PARKED;
}

impl Core {
    /// Returns the fault for which a draining replica refuses new work.
    #[inline]
    pub(crate) fn closed_by(&self, node: NodeId) -> Option<FaultId> {
        let mut departures = self.parts[node.0 as usize].departures.iter();
        departures.find(|(_, departure)| *departure == Departure::Closed).map(|&(fault, _)| fault)
    }
}

impl Simulation {
    /// Stops a replica that is not needed, or keeps it from starting, as an autoscaler does. Faults do not draw it at random.
    pub fn park(&mut self, node: NodeId) {
        self.crash(PARKED, node, CrashSettings { silent: false, keeps: CrashKeeps::Everything });
    }

    /// Starts a replica that was [parked](Self::park).
    pub fn unpark(&mut self, node: NodeId) {
        self.restart(PARKED, node);
    }

    /// Whether a replica is parked.
    pub fn is_parked(&self, node: NodeId) -> bool {
        self.core.parts[node.0 as usize].crashes.iter().any(|kept| kept.fault == PARKED)
    }

    /// The replicas of a service that are not parked.
    pub fn present(&self, service: &str) -> impl Iterator<Item = NodeId> + '_ {
        self.replicas(service).filter(|&node| !self.is_parked(node))
    }

    /// Sets how far a rolling fault or the autoscaler has drained a replica; `None` returns the replica to service.
    pub fn set_departure(&mut self, fault: FaultId, node: NodeId, departure: Option<Departure>) {
        // A real server decides for itself which connections it still accepts.
        let closes = departure == Some(Departure::Closed);
        if closes && self.core.stack_of(node).is_some_and(|machine| machine.request_stop(self.now())) {
            return self.wake_sockets(node);
        }

        let departures = &mut self.core.part(node).departures;
        departures.retain(|&(other, _)| other != fault);
        departures.extend(departure.map(|departure| (fault, departure)));
        let is_departing = !departures.is_empty();
        self.core.directory.set_departing(node, is_departing);

        match departure {
            Some(Departure::Announced) => {
                // The fault has an effect from now on, even if it ends before it stops the process.
                self.core.touch(fault, Touch::Processes, 1);
                self.note_health(node, "is leaving: its callers begin to learn that");
            }
            Some(Departure::Closed) => self.note_health(node, "is draining: it accepts no more work"),
            None => {}
        }
    }

    /// Whether a replica is being drained with `drain`, or a rolling fault keeps it down after that.
    pub fn is_departing(&self, node: NodeId) -> bool {
        self.core.directory.is_departing(node)
    }

    /// Whether the autoscaler has parked a replica or is removing it.
    pub fn is_scaled_in(&self, node: NodeId) -> bool {
        let part = &self.core.parts[node.0 as usize];
        self.is_parked(node)
            || part.is_draining
            || part.departures.iter().any(|&(by, _)| by == Departure::BY_AUTOSCALER)
    }

    /// Whether a replica has no work left, and no call of its own either, such as an acknowledgement or the commit of an offset.
    pub fn has_drained(&self, node: NodeId) -> bool {
        if let Some(has_stopped) = self.core.stack_of(node).and_then(|machine| machine.has_stopped()) {
            return has_stopped || !self.is_up(node);
        }

        let has_calls = self.core.calls.ends().any(|(_, caller, _)| caller == node);
        !self.is_up(node)
            || !has_calls
                && self.gauge_level(node, REQUESTS) <= Some(0)
                && self.core.calls.received_by(node).is_empty()
    }

    /// Begins or ends the removal of a replica by an autoscaler without `drain`: see [`Context::is_draining`].
    pub fn set_draining(&mut self, node: NodeId, is_draining: bool) {
        self.core.part(node).is_draining = is_draining;
    }

    /// Whether a replica has requests or messages in progress, or a request is on its way to it.
    pub fn has_work_in_progress(&self, node: NodeId) -> bool {
        self.is_up(node)
            && (self.gauge_level(node, REQUESTS) > Some(0)
                || self.core.calls.ends().any(|(_, _, callee)| callee == node))
    }
}

impl<N: Node> Context<'_, N> {
    /// Whether the autoscaler or a rollout is removing a replica. That replica finishes its work, and should take no more from a queue.
    #[must_use]
    pub fn is_draining(&self, replica: NodeId) -> bool {
        self.core.parts[replica.0 as usize].is_draining || self.core.closed_by(replica).is_some()
    }
}
