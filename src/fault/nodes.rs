//! Faults of nodes: of their processes, their disks and their clocks.

use partita_host::{
    CrashKeeps, CrashSettings, DiskFault, Drift, FaultId, InjectedErrors, LinkFault, MemoryLimit, NodeId, NodeSet,
    PlantedPanic, Simulation, SwitchId,
};
use partita_kernel::{Draw, Sampler, Span, Time};

use super::family::{DISK_KEEPS, Family, Parameter, SILENT, TO, WHERE, parameter};
use super::ground::Ground;
use super::profile::{Demand, FaultEnd, Profile, Targets};
use super::selector::{Selector, WHOLE_PPB, links_of};

/// The effect of a fault on a node.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum NodeEffect {
    /// The process is down while the fault lasts, and starts again at its end.
    Crash(CrashSettings),
    /// A crash that ends by itself: the process starts again after a delay, or at once.
    Restart {
        /// How it dies.
        how: CrashSettings,
        /// How long it is down.
        after: Span,
    },
    /// The processor stands still while the fault lasts.
    Pause,
    /// Processor, disk and network times are multiplied by these factors (in billionths, at least 10^9) while the fault lasts.
    Slow {
        /// The factor on processor time.
        cpu_ppb: u64,
        /// The factor on the time of disk operations.
        disk_ppb: u64,
        /// The factor on the latency of the node's links.
        network_ppb: u64,
    },
    /// Something is wrong with the disk while the fault lasts; what it damages stays damaged.
    Disk(DiskFault),
    /// The wall clock is ahead by `nanos` (behind, if negative) while the fault lasts.
    ClockOffset {
        /// Nanoseconds; above `i64::MIN`, so that they can be taken back.
        nanos: i64,
    },
    /// Both clocks run at another rate while the fault lasts; what they gained or lost stays.
    ClockDrift(Drift),
    /// The wall clock moves by `nanos`, once. The fault is over at once and its effect is not undone.
    ClockStep {
        /// Nanoseconds.
        nanos: i64,
    },
    /// The host cannot reach its time server while the fault lasts.
    ClockSyncLoss,
    /// The wall clock claims this bound for its error while the fault lasts, true or not.
    ClockBound {
        /// The bound.
        bound: Span,
    },
    /// The process panics at some of the events that it handles while the fault lasts.
    Panic(PlantedPanic),
    /// The process is killed when it holds too much, while the fault lasts.
    MemoryLimit(MemoryLimit),
    /// The process is restarted at once with other settings of its service, and with its own again when the fault ends.
    Settings {
        /// The number of the settings ([`partita_host::Birth::settings`]).
        settings: u32,
    },
    /// The process is down while the fault lasts, and then permanently has other settings of its service.
    Upgrade {
        /// How it dies.
        how: CrashSettings,
        /// The number of the settings ([`partita_host::Birth::settings`]).
        settings: u32,
    },
    /// A client asks for more while the fault lasts.
    Surge {
        /// The factor by which its load is multiplied, in billionths. It is greater than 10^9.
        factor_ppb: u64,
    },
    /// An operator turns a switch on or off, and back at the end.
    Switch {
        /// The switch.
        switch: SwitchId,
        /// Its position while the fault lasts.
        is_on: bool,
    },
    /// The host fails some requests before its process handles them, while the fault lasts.
    Errors(InjectedErrors),
}

const SECTORS: Parameter = parameter("share", "The share of the sectors.");
const AFTER: Parameter =
    parameter("after", "The time until a process restarts; at the latest it restarts when the fault ends.");

/// The families of faults that hit nodes at once.
pub(super) const FAMILIES: &[Family] = &[
    Family {
        name: "crash",
        does: "Kills processes; each restarts from its disk when the fault ends. A client loses its sessions, and \
         its open operations have an unknown outcome.",
        parameters: &[
            WHERE,
            SILENT,
            DISK_KEEPS,
            parameter(
                "permanent",
                "Whether the machines are lost for good, with their disks. For `after` and `recovered_after`, such a fault ends when \
                 it starts. Not with `for`, and not for a nemesis.",
            ),
        ],
        touches: "processes killed, messages lost at them",
        elsewhere: "all",
    },
    Family {
        name: "restart",
        does: "Kills processes and restarts them after a delay.",
        parameters: &[WHERE, parameter("after", "How long each process is down."), SILENT, DISK_KEEPS],
        touches: "processes killed, messages lost at them",
        elsewhere: "all",
    },
    Family {
        name: "pause",
        does: "Stops processes, clients too: arriving messages wait, timers fire late, nothing is lost.",
        parameters: &[WHERE],
        touches: "work and messages delayed",
        elsewhere: "TigerBeetle, MadSim, Jepsen, Antithesis",
    },
    Family {
        name: "clock_offset",
        does: "Shifts wall clocks while it lasts.",
        parameters: &[WHERE, parameter("by", "The shift: ahead, or behind if negative.")],
        touches: "clock readings, timers moved",
        elsewhere: "Jepsen",
    },
    Family {
        name: "clock_drift",
        does: "Makes wall and monotonic clocks run fast or slow; the difference that they gain remains.",
        parameters: &[WHERE, parameter("rate", "The drift: fast, or slow if negative.")],
        touches: "clock readings, timers moved",
        elsewhere: "Jepsen",
    },
    Family {
        name: "clock_step",
        does: "Steps wall clocks once, permanently.",
        parameters: &[WHERE, parameter("by", "The step: forwards, or backwards if negative.")],
        touches: "clock readings, timers moved",
        elsewhere: "Jepsen",
    },
    Family {
        name: "wrong_settings",
        does: "Restarts processes with other settings of their service, and with the original settings when the \
         fault ends.",
        parameters: &[WHERE, TO],
        touches: "processes killed, starts with these settings",
        elsewhere: "none",
    },
    Family {
        name: "panic",
        does: "Plants a bug: processes die while they handle an event, and the messages of that event are not \
               sent. The disk keeps everything.",
        parameters: &[
            WHERE,
            parameter("on", "The kind of event."),
            parameter("nth", "The interval between panics: every n-th event of this kind kills the process."),
            parameter("times", "The largest number of panics of one process."),
            AFTER,
        ],
        touches: "processes killed, messages lost at them",
        elsewhere: "FoundationDB (BUGGIFY), fail points",
    },
    Family {
        name: "memory_limit",
        does: "Kills processes that use too much memory, as they report it (`Context::holds`). The disk keeps \
         everything.",
        parameters: &[WHERE, parameter("limit", "The memory that a process may use."), AFTER],
        touches: "processes killed, messages lost at them",
        elsewhere: "Antithesis",
    },
    Family {
        name: "surge",
        does: "Multiplies the load of clients with an open loop (`constant`, `poisson`, `schedule`).",
        parameters: &[
            parameter("where", "The clients."),
            parameter("factor", "The factor, above 1. The additional operations are numbered from 10^9."),
        ],
        touches: "additional operations",
        elsewhere: "Chaos Toolkit (load generators)",
    },
    Family {
        name: "switch",
        does: "Flips a switch of `handler` services (an `if` step), as an operator does to protect the rest of the \
         system.",
        parameters: &[
            WHERE,
            parameter("name", "The name of the switch."),
            parameter("on", "The position of the switch. It reverts when the fault ends."),
        ],
        touches: "requests that take other steps",
        elsewhere: "feature toggles",
    },
    Family {
        name: "errors",
        does: "Fails requests to a service with an error. They have no effect. Its own health probes are spared, and by default so are \
         the messages that it takes from a queue or topic.",
        parameters: &[
            WHERE,
            parameter("share", "The share of the requests; each attempt is drawn anew."),
            parameter(
                "of",
                "The requests that may fail. `one_message` is a poison message instead: the next message that a handler takes fails at each delivery.",
            ),
            parameter("endpoint", "The only endpoint whose requests may fail; by default any."),
        ],
        touches: "requests failed",
        elsewhere: "Envoy (fault injection)",
    },
    Family {
        name: "slow",
        does: "Slows machines down: a gray failure.",
        parameters: &[
            WHERE,
            parameter("cpu", "The factor for processor time; at least one of the three is above 1."),
            parameter("disk", "The factor for disk operations."),
            parameter("network", "The factor for the latency of messages in both directions."),
        ],
        touches: "work, disk operations and messages delayed",
        elsewhere: "FoundationDB (disks), Antithesis",
    },
    Family {
        name: "bit_rot",
        does: "Permanently flips one bit in sectors that are read.",
        parameters: &[WHERE, SECTORS],
        touches: "sectors damaged",
        elsewhere: "FoundationDB, TigerBeetle, Turmoil, moonpool, Jepsen (lazyfs)",
    },
    Family {
        name: "misdirected_writes",
        does: "Writes sectors to the wrong location during a sync; the damage is permanent.",
        parameters: &[WHERE, SECTORS],
        touches: "sectors misdirected",
        elsewhere: "TigerBeetle",
    },
    Family {
        name: "disk_errors",
        does: "Disk operations fail without an effect.",
        parameters: &[
            WHERE,
            parameter("of", "The operations that fail."),
            parameter("share", "The share of these operations."),
        ],
        touches: "operations failed",
        elsewhere: "FoundationDB, Turmoil, moonpool",
    },
    Family {
        name: "failed_sync",
        does: "Syncs fail, and the unsynced writes are dropped from the page cache or stay there.",
        parameters: &[
            WHERE,
            parameter("share", "The share of the syncs."),
            parameter(
                "drops",
                "Whether the page cache drops the writes of the failed sync. Otherwise a later sync may still make \
                 them durable.",
            ),
        ],
        touches: "syncs failed",
        elsewhere: "Turmoil, moonpool",
    },
    Family {
        name: "disk_full",
        does: "No file can grow.",
        parameters: &[WHERE],
        touches: "operations failed",
        elsewhere: "FoundationDB, Turmoil (by capacity)",
    },
    Family {
        name: "disk_slow",
        does: "Disk operations take longer.",
        parameters: &[WHERE, parameter("factor", "The factor, above 1.")],
        touches: "operations delayed",
        elsewhere: "FoundationDB, TigerBeetle, moonpool",
    },
    Family {
        name: "disk_stall",
        does: "Disks stall, and complete their pending operations when the fault ends.",
        parameters: &[WHERE],
        touches: "operations delayed",
        elsewhere: "FoundationDB, moonpool",
    },
    Family {
        name: "clock_sync_loss",
        does: "Cuts hosts off from their time servers, so that their clocks drift; for hosts with `clock_sync`.",
        parameters: &[WHERE],
        touches: "polls missed",
        elsewhere: "none",
    },
    Family {
        name: "clock_bound",
        does: "Makes wall clocks report this bound on their error, true or not.",
        parameters: &[WHERE, parameter("bound", "The reported bound.")],
        touches: "clock readings",
        elsewhere: "none",
    },
];

/// The end of a process that restarts with other settings: its host stays up.
const REPLACED: CrashSettings = CrashSettings { silent: false, keeps: CrashKeeps::Everything };

/// The tolerance that a crash needs. No kind of service tolerates the loss of synced data.
const fn death(how: CrashSettings) -> Demand {
    if how.keeps.damages() { Demand::TooMuch } else { Demand::Crashes }
}

impl NodeEffect {
    /// A row for each effect: its family, the kind of its targets, whether it takes them out, its end, and the tolerance that it needs.
    pub const fn profile(&self) -> Profile {
        use Demand::{Crashes, Damage, Drift, LostClocks, Pauses, TooMuch, WallClocks};
        use FaultEnd::{After, Given};
        use Targets::{Clocks, Nodes, Processes, Replicas};
        let (family, targets, takes_out, ends, demand) = match *self {
            Self::Crash(how) => ("crash", Processes, true, Given, death(how)),
            Self::Restart { how, after } => ("restart", Processes, true, After(after), death(how)),
            Self::Pause => ("pause", Nodes, true, Given, Pauses),
            Self::Slow { .. } => ("slow", Replicas, false, Given, Pauses),
            Self::Disk(DiskFault::BitRot { .. }) => ("bit_rot", Replicas, false, Given, Damage),
            Self::Disk(DiskFault::Misdirection { .. }) => ("misdirected_writes", Replicas, false, Given, Damage),
            Self::Disk(DiskFault::Errors { .. }) => ("disk_errors", Replicas, true, Given, Crashes),
            Self::Disk(DiskFault::FailedSync { .. }) => ("failed_sync", Replicas, true, Given, Crashes),
            Self::Disk(DiskFault::Full) => ("disk_full", Replicas, true, Given, Crashes),
            Self::Disk(DiskFault::Slow { .. }) => ("disk_slow", Replicas, false, Given, Pauses),
            Self::Disk(DiskFault::Stall) => ("disk_stall", Replicas, true, Given, Pauses),
            Self::ClockOffset { .. } => ("clock_offset", Clocks, false, Given, WallClocks),
            Self::ClockDrift(drift) => ("clock_drift", Clocks, false, Given, Drift(drift.ppb().unsigned_abs())),
            Self::ClockStep { .. } => ("clock_step", Clocks, false, After(Span::ZERO), WallClocks),
            Self::ClockSyncLoss => ("clock_sync_loss", Clocks, false, Given, LostClocks),
            Self::ClockBound { .. } => ("clock_bound", Clocks, false, Given, WallClocks),
            Self::Panic(_) => ("panic", Replicas, true, Given, Crashes),
            Self::MemoryLimit(_) => ("memory_limit", Replicas, true, Given, Crashes),
            // Some wrong settings are harmless, but this layer cannot tell which.
            Self::Settings { .. } => ("wrong_settings", Replicas, true, Given, TooMuch),
            Self::Upgrade { how, .. } => ("rolling_upgrade", Replicas, true, Given, death(how)),
            Self::Surge { .. } => ("surge", Targets::Clients, false, Given, Demand::Nothing),
            Self::Errors(_) => ("errors", Replicas, false, Given, Demand::Messages),
            Self::Switch { .. } => ("switch", Replicas, false, Given, Demand::Nothing),
        };
        Profile { family, targets, takes_out, ends, demand }
    }

    /// Whether it acts on a replica's process or disk, which clients do not have. Clients can crash, and then lose their state.
    pub const fn needs_process(&self) -> bool {
        matches!(self.profile().targets, Targets::Replicas)
    }

    /// Whether it spares the clients of a zone, which have to observe its effect.
    pub const fn spares_clients_of_zones(&self) -> bool {
        matches!(self.profile().targets, Targets::Replicas | Targets::Processes)
    }

    /// The time of the backup that it restores, if it restores one.
    pub(super) const fn backup(&self) -> Option<Time> {
        match self {
            Self::Crash(how) | Self::Restart { how, .. } | Self::Upgrade { how, .. } => match how.keeps {
                CrashKeeps::Backup { taken } => Some(taken),
                _ => None,
            },
            _ => None,
        }
    }

    /// Returns the nodes on which the effect acts if it starts now.
    pub(super) fn targets(self, selector: &Selector, simulation: &Simulation, draws: &mut impl Draw) -> NodeSet {
        let chosen = match self {
            // These effects strike the present processes. The others are conditions that a later process meets too.
            Self::Crash(_) | Self::Restart { .. } | Self::Pause | Self::Upgrade { .. } => {
                selector.resolve_running(simulation, draws)
            }
            _ => selector.resolve(simulation, draws),
        };
        affected(&chosen, self, simulation)
    }

    pub(super) fn begin(self, simulation: &mut Simulation, fault: FaultId, node: NodeId) {
        match self {
            Self::Crash(how) | Self::Restart { how, .. } => simulation.crash(fault, node, how),
            Self::Pause => simulation.pause(fault, node),
            Self::Slow { cpu_ppb, disk_ppb, network_ppb } => {
                if cpu_ppb != WHOLE_PPB {
                    simulation.begin_slowness(fault, node, cpu_ppb);
                }
                if disk_ppb != WHOLE_PPB {
                    simulation.begin_disk_fault(fault, node, DiskFault::Slow { factor_ppb: disk_ppb });
                }
                let add = Sampler::constant(Span::ZERO);
                let slow = LinkFault::Latency { ppb: WHOLE_PPB, factor_ppb: network_ppb, add };
                if network_ppb != WHOLE_PPB {
                    simulation.disturb(fault, links_of(NodeSet::from_iter([node]), simulation), slow);
                }
            }
            Self::Disk(what) => simulation.begin_disk_fault(fault, node, what),
            Self::ClockOffset { nanos } | Self::ClockStep { nanos } => {
                simulation.step_clock(fault, node, nanos);
            }
            Self::ClockDrift(drift) => simulation.begin_drift(fault, node, drift),
            Self::ClockSyncLoss => simulation.begin_sync_loss(fault, node),
            Self::ClockBound { bound } => simulation.begin_bound_lie(fault, node, bound),
            Self::Panic(what) => simulation.begin_panics(fault, node, what),
            Self::MemoryLimit(limit) => simulation.begin_memory_limit(fault, node, limit),
            Self::Settings { settings } => {
                simulation.change_settings(fault, node, settings);
                simulation.crash(fault, node, REPLACED);
                simulation.restart(fault, node);
            }
            Self::Upgrade { how, settings } => {
                simulation.change_settings(fault, node, settings);
                simulation.crash(fault, node, how);
            }
            Self::Surge { factor_ppb } => simulation.begin_surge(fault, node, factor_ppb),
            Self::Switch { switch, is_on } => simulation.begin_switch(fault, node, switch, is_on),
            Self::Errors(errors) => simulation.begin_errors(fault, node, errors),
        }
    }

    pub(super) fn undo(self, simulation: &mut Simulation, fault: FaultId, node: NodeId) {
        match self {
            Self::Crash(_) | Self::Restart { .. } | Self::Upgrade { .. } => simulation.restart(fault, node),
            Self::Pause => simulation.resume(fault, node),
            Self::Slow { network_ppb, .. } => {
                simulation.end_slowness(fault, node);
                simulation.end_disk_fault(fault, node);
                if network_ppb != WHOLE_PPB {
                    simulation.calm(fault, &links_of(NodeSet::from_iter([node]), simulation));
                }
            }
            Self::Disk(_) => simulation.end_disk_fault(fault, node),
            Self::ClockOffset { nanos } => simulation.step_clock_back(fault, node, nanos),
            Self::ClockDrift(drift) => simulation.end_drift(fault, node, drift),
            Self::ClockStep { .. } => {}
            Self::ClockSyncLoss => simulation.end_sync_loss(fault, node),
            Self::ClockBound { .. } => simulation.end_bound_lie(fault, node),
            Self::Panic(_) => simulation.end_panics(fault, node),
            Self::MemoryLimit(_) => simulation.end_memory_limit(fault, node),
            Self::Surge { .. } => simulation.end_surge(fault, node),
            Self::Switch { .. } => simulation.end_switch(fault, node),
            Self::Errors(_) => simulation.end_errors(fault, node),
            Self::Settings { .. } => {
                simulation.restore_settings(fault, node);
                simulation.crash(fault, node, REPLACED);
                simulation.restart(fault, node);
            }
        }
    }
}

/// The nodes of `chosen` that an effect can act on: a zone may contain clients, which have no process.
pub(super) fn affected(chosen: &NodeSet, what: NodeEffect, simulation: &Simulation) -> NodeSet {
    let is_hit = |&node: &NodeId| !what.needs_process() || simulation.service_of(node).is_some();
    chosen.iter().filter(is_hit).collect()
}
