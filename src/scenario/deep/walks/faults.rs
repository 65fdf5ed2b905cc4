//! The timed faults of a walk. Each acts on the simulation as the injector would for its written form.

use partita_host::{
    CrashKeeps, CrashSettings, Cut, CutAt, DiskAccess, DiskFault, Drift, FaultId, LinkFault, Links, NodeId,
    Simulation,
};
use partita_kernel::{Time, stable_hash_str};
use partita_store::Crashes;
use serde_json::{Value, json};

use super::subject::{MOST_REPLICAS, Subject};

/// The links from some replicas to some others. Each set has a bit for each replica.
#[derive(Clone, Copy, Debug)]
pub(super) struct LinkSet {
    pub(super) from: u32,
    pub(super) to: u32,
    pub(super) is_both_ways: bool,
}

fn members(set: u32) -> impl Iterator<Item = NodeId> {
    (0..MOST_REPLICAS).filter(move |replica| set >> replica & 1 == 1).map(NodeId)
}

impl LinkSet {
    pub(super) const fn contains(self, NodeId(from): NodeId, NodeId(to): NodeId) -> bool {
        self.from >> from & self.to >> to & 1 == 1 || self.is_both_ways && self.from >> to & self.to >> from & 1 == 1
    }

    fn links(self) -> Links {
        let directions =
            [(self.from, self.to), (self.to, self.from)].into_iter().take(1 + usize::from(self.is_both_ways));
        Links(directions.map(|(from, to)| (members(from).collect(), members(to).collect())).collect())
    }

    fn written(self, simulation: &Simulation) -> Value {
        let [from, to] = [self.from, self.to].map(|set| Vec::from_iter(members(set).map(|it| simulation.name(it))));
        if self.is_both_ways { json!({ "between": [from, to] }) } else { json!({ "from": from, "to": to }) }
    }
}

#[derive(Clone, Copy)]
pub(super) enum Effect {
    Cut(LinkSet),
    Clog(LinkSet),
    Crash { node: NodeId, keeps_unsynced: bool },
    Pause(NodeId),
    DiskStall(NodeId),
    DiskErrors(NodeId, DiskAccess),
    Drift(NodeId, i64),
}

impl Effect {
    pub(super) fn is_tolerated(self, subject: &Subject<'_>, simulation: &Simulation) -> bool {
        let tolerance = subject.tolerance;
        match self {
            Self::Cut(_) => tolerance.partitions,
            Self::Clog(_) => tolerance.messages,
            Self::Crash { node, .. } => {
                let out = (0..subject.replicas).map(NodeId).filter(|&it| it == node || !simulation.is_ready(it));
                simulation.is_up(node)
                    && match tolerance.crashes {
                        Crashes::All => true,
                        Crashes::Minority => 2 * out.count() < subject.replicas as usize,
                        Crashes::None => false,
                    }
            }
            Self::Pause(_) | Self::DiskStall(_) => tolerance.pauses,
            // A node may rightly stop at an error of its disk.
            Self::DiskErrors(..) => tolerance.crashes == Crashes::All,
            Self::Drift(_, ppb) => ppb != 0 && ppb.unsigned_abs() <= tolerance.drift_ppb,
        }
    }

    const fn family(self) -> &'static str {
        match self {
            Self::Cut(_) => "partition",
            Self::Clog(_) => "clog",
            Self::Crash { .. } => "crash",
            Self::Pause(_) => "pause",
            Self::DiskStall(_) => "disk_stall",
            Self::DiskErrors(..) => "disk_errors",
            Self::Drift(..) => "clock_drift",
        }
    }
}

pub(super) struct TimedFault {
    effect: Effect,
    name: String,
    start: Time,
    end: Option<Time>,
}

impl TimedFault {
    pub(super) fn start(effect: Effect, number: usize, simulation: &mut Simulation) -> Self {
        let fault = Self { effect, name: format!("walk-{number}"), start: simulation.now(), end: None };
        let id = fault.id();
        match effect {
            Effect::Cut(links) => simulation.cut(id, Cut::Links(links.links()), CutAt::SendAndArrival),
            Effect::Clog(links) => simulation.disturb(id, links.links(), LinkFault::Clog),
            Effect::Crash { node, keeps_unsynced } => {
                let keeps = if keeps_unsynced { CrashKeeps::Everything } else { CrashKeeps::Nothing };
                simulation.crash(id, node, CrashSettings { silent: false, keeps });
            }
            Effect::Pause(node) => simulation.pause(id, node),
            Effect::DiskStall(node) => simulation.begin_disk_fault(id, node, DiskFault::Stall),
            Effect::DiskErrors(node, of) => {
                simulation.begin_disk_fault(id, node, DiskFault::Errors { of, ppb: 1_000_000_000 })
            }
            Effect::Drift(node, ppb) => simulation.begin_drift(id, node, drift(ppb)),
        }
        fault
    }

    fn id(&self) -> FaultId {
        FaultId(stable_hash_str(&self.name))
    }

    pub(super) const fn is_active_block(&self) -> bool {
        self.end.is_none() && matches!(self.effect, Effect::Cut(_) | Effect::Clog(_))
    }

    /// Ends the fault, unless it has ended already or has only just begun.
    pub(super) fn end(&mut self, simulation: &mut Simulation) {
        if self.end.is_some() || self.start == simulation.now() {
            return;
        }

        self.end = Some(simulation.now());
        let id = self.id();
        match self.effect {
            Effect::Cut(_) | Effect::Clog(_) => simulation.heal(id),
            Effect::Crash { node, .. } => simulation.restart(id, node),
            Effect::Pause(node) => simulation.resume(id, node),
            Effect::DiskStall(node) | Effect::DiskErrors(node, _) => simulation.end_disk_fault(id, node),
            Effect::Drift(node, ppb) => simulation.end_drift(id, node, drift(ppb)),
        }
    }

    pub(super) fn written(&self, subject: &Subject<'_>, simulation: &Simulation, end_of_walk: Time) -> Value {
        let only = |node| [simulation.name(node)];
        let mut settings = match self.effect {
            Effect::Cut(links) => json!({ "links": links.written(simulation), "cut": "send_and_arrival" }),
            Effect::Clog(links) => json!({ "links": links.written(simulation) }),
            Effect::Crash { node, keeps_unsynced } => {
                json!({ "where": only(node), "silent": false, "disk_keeps": if keeps_unsynced { "everything" } else { "nothing" } })
            }
            Effect::Pause(node) | Effect::DiskStall(node) => json!({ "where": only(node) }),
            Effect::DiskErrors(node, of) => {
                json!({ "where": only(node), "of": if of == DiskAccess::Reads { "reads" } else { "writes" }, "share": 1 })
            }
            Effect::Drift(node, ppb) => json!({ "where": only(node), "rate": format!("{ppb}ppb") }),
        };
        settings["at"] = json!(self.start.to_string());
        settings["for"] = json!(self.end.unwrap_or(end_of_walk).since(self.start).to_string());

        // Shrinking moves faults, and must not turn them into crashes that the kind does not tolerate.
        let mut fault = json!({ "id": self.name, self.effect.family(): settings });
        if matches!(self.effect, Effect::Crash { .. }) && subject.tolerance.crashes != Crashes::All {
            fault["keep"] = json!("majority");
        }
        fault
    }
}

fn drift(ppb: i64) -> Drift {
    Drift::from_ppb(ppb).expect("a walk draws no drift that stops a clock")
}
