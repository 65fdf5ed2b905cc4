//! Faults that hit their nodes repeatedly or one after the other, by a timetable that is drawn when they start.

use partita_host::{CrashSettings, NodeId, NodeSet, Simulation};
use partita_kernel::{Draw, Sampler, Span};

use super::budget::{Out, within, within_by_turns};
use super::family::{DISK_KEEPS, Family, Parameter, SILENT, TO, WHERE, parameter};
use super::profile::{FaultEnd, Profile};
use super::{Keep, NodeEffect, Rollout, Selector};

/// The effect of a staged fault, and the order of its turns.
#[derive(Clone, Debug, PartialEq)]
pub enum Program {
    /// Each node pauses repeatedly and independently, as for garbage collection.
    Pauses {
        /// The running time before each pause.
        gap: Sampler,
        /// The length of a pause.
        length: Sampler,
    },
    /// Each node crashes repeatedly and independently, beginning at once.
    CrashLoop {
        /// How it dies.
        how: CrashSettings,
        /// How long it is up each time.
        up: Sampler,
        /// How long it is down.
        down: Sampler,
    },
    /// One node after the other is restarted.
    RollingRestart {
        /// How it dies.
        how: CrashSettings,
        /// How long each is down.
        down: Span,
        /// How long all are up before it is the next one's turn.
        gap: Span,
    },
    /// One node after the other is restarted with other settings of its service, which it keeps.
    RollingUpgrade {
        /// How it dies.
        how: CrashSettings,
        /// Which settings.
        settings: u32,
        /// How long each is down.
        down: Span,
        /// How long all are up before it is the next one's turn.
        gap: Span,
    },
    /// Nodes crash for one cause: some of them, one soon after the other.
    CorrelatedCrash {
        /// How they die.
        how: CrashSettings,
        /// How likely each of them is hit, in parts per billion.
        likelihood_ppb: u64,
        /// Each at a random instant up to this, from the start of the fault.
        within: Span,
    },
    /// The wall clock jumps ahead and back, all nodes at the same time.
    ClockStrobe {
        /// How far ahead, in nanoseconds; behind, if negative. Above `i64::MIN`.
        nanos: i64,
        /// How long it stays ahead, and then how long it is right. Above zero.
        period: Span,
    },
}

/// The targets of a staged fault, with their times.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Stages {
    /// These nodes, at times that the program draws when the fault starts.
    Drawn(Selector),
    /// These turns.
    Explicit(Vec<Stage>),
}

/// One node's turn.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Stage {
    /// The node.
    pub node: NodeId,
    /// How long after the fault's start it begins.
    pub from: Span,
    /// How long after the fault's start it ends; later than `from`.
    pub until: Span,
}

const DOWN: Parameter = parameter("down", "How long each process is down.");
const EVERY: Parameter = parameter("every", "The time between the return of one process and the stop of the next.");
const DRAIN: Parameter = parameter(
    "drain",
    "Shuts each replica of a handler down gracefully: callers start to learn that it leaves, it serves for `delay`, and then it only \
     finishes its work, at most until `grace`. A real process gets SIGTERM after `delay`. Later turns wait for that. By default the \
     process is killed at once.",
);
const MAX_SURGE: Parameter = parameter(
    "max_surge",
    "The number of spare replicas of a handler that start first, and of the replicas that are then replaced at a time. No process is \
     stopped until as many new ones are ready, and the spares leave at the end. By default 0; Kubernetes takes a quarter, rounded up.",
);
const STEPS: Parameter = parameter(
    "steps",
    "Instead of `where`: the timetable, as in resolved scenarios. Turns of one node start at least 100 us apart.",
);

/// The families of faults that hit nodes one after the other.
pub(super) const FAMILIES: &[Family] = &[
    Family {
        name: "crash_loop",
        does: "Kills processes repeatedly, each independently, starting immediately.",
        parameters: &[
            WHERE,
            parameter("up", "The time that a process is up."),
            parameter("down", "The time that a process is down."),
            STEPS,
            SILENT,
            DISK_KEEPS,
        ],
        touches: "processes killed, messages lost at them",
        elsewhere: "Jepsen",
    },
    Family {
        name: "correlated_crash",
        does: "Kills several processes within a short time, as from a common cause; all restart when the fault ends.",
        parameters: &[
            WHERE,
            parameter("likelihood", "The probability that a node is hit."),
            parameter("within", "The time within which they die, each at a random instant."),
            STEPS,
            SILENT,
            DISK_KEEPS,
        ],
        touches: "processes killed, messages lost at them",
        elsewhere: "FoundationDB (machines, data halls)",
    },
    Family {
        name: "rolling_restart",
        does: "Restarts processes one after the other; the fault ends with the last restart.",
        parameters: &[WHERE, DOWN, EVERY, DRAIN, MAX_SURGE, STEPS, SILENT, DISK_KEEPS],
        touches: "processes killed, messages lost at them",
        elsewhere: "FoundationDB",
    },
    Family {
        name: "rolling_upgrade",
        does: "Restarts processes one after the other with other settings of their service, which they keep; the \
         fault ends with the last restart.",
        parameters: &[
            WHERE,
            TO,
            DOWN,
            EVERY,
            DRAIN,
            MAX_SURGE,
            parameter(
                "wait_for_ready",
                "Whether it goes on only when the restarted process has started and passed its readiness probe, if it has one. It \
                 looks every 100 ms, and `every` counts from then. A process that never gets ready stalls it. By default it does not wait.",
            ),
            STEPS,
            SILENT,
            DISK_KEEPS,
        ],
        touches: "processes killed, messages lost at them, starts with these settings",
        elsewhere: "FoundationDB, TigerBeetle",
    },
    Family {
        name: "pauses",
        does: "Stops processes repeatedly, each independently, as garbage collection does.",
        parameters: &[
            WHERE,
            parameter("every", "The running time before each pause."),
            parameter("length", "The length of each pause."),
            STEPS,
        ],
        touches: "work and messages delayed",
        elsewhere: "Antithesis",
    },
    Family {
        name: "clock_strobe",
        does: "Makes wall clocks jump ahead and back repeatedly.",
        parameters: &[
            WHERE,
            parameter("by", "The shift: ahead, or behind if negative."),
            parameter("period", "The time between two jumps."),
            STEPS,
        ],
        touches: "clock readings, timers moved",
        elsewhere: "Jepsen",
    },
];

impl Stages {
    /// The nodes that they are for.
    pub fn targets(&self) -> Selector {
        match self {
            Self::Drawn(selector) => selector.clone(),
            Self::Explicit(stages) => Selector::Nodes(stages.iter().map(|stage| stage.node).collect()),
        }
    }
}

/// The shortest time between two turns of one node, so that a timetable has an end.
const LEAST_CYCLE: Span = Span::from_micros(100);

/// The largest number of turns of one node in a fault. Cycles are lengthened where a distribution would give more turns.
pub const MOST_TURNS: u64 = 100_000;

/// The shortest turn.
const LEAST_TURN: Span = Span::from_nanos(1);

/// From the stop of one node to that of the next.
const fn turn(down: Span, gap: Span) -> Span {
    Span::from_nanos(down.as_nanos().saturating_add(gap.as_nanos()))
}

impl Program {
    /// For each program its family and its end. The rest is the profile of its effect on a node.
    pub(super) const fn profile(&self) -> Profile {
        let (family, ends) = match self {
            Self::Pauses { .. } => ("pauses", FaultEnd::Required),
            Self::CrashLoop { .. } => ("crash_loop", FaultEnd::Required),
            Self::RollingRestart { down, gap, .. } => ("rolling_restart", FaultEnd::Turns(turn(*down, *gap))),
            Self::RollingUpgrade { down, gap, .. } => ("rolling_upgrade", FaultEnd::Turns(turn(*down, *gap))),
            Self::CorrelatedCrash { .. } => ("correlated_crash", FaultEnd::Required),
            Self::ClockStrobe { .. } => ("clock_strobe", FaultEnd::Required),
        };
        Profile { family, ends, ..self.effect().profile() }
    }

    /// The effect on a node in its turn.
    pub const fn effect(&self) -> NodeEffect {
        match *self {
            Self::Pauses { .. } => NodeEffect::Pause,
            Self::CrashLoop { how, .. } | Self::RollingRestart { how, .. } | Self::CorrelatedCrash { how, .. } => {
                NodeEffect::Crash(how)
            }
            Self::RollingUpgrade { how, settings, .. } => NodeEffect::Upgrade { how, settings },
            Self::ClockStrobe { nanos, .. } => NodeEffect::ClockOffset { nanos },
        }
    }

    const fn is_rolling(&self) -> bool {
        matches!(self.profile().ends, FaultEnd::Turns(_))
    }

    /// Returns how long a rolling fault keeps each process down, and how long it then waits.
    pub(super) fn pace(&self) -> (Span, Span) {
        match *self {
            Self::RollingRestart { down, gap, .. } | Self::RollingUpgrade { down, gap, .. } => {
                (down.max(LEAST_TURN), gap)
            }
            Self::Pauses { .. }
            | Self::CrashLoop { .. }
            | Self::CorrelatedCrash { .. }
            | Self::ClockStrobe { .. } => (Span::ZERO, Span::ZERO),
        }
    }

    /// Returns the turns of a fault that starts now. The spares of its rollout get none.
    pub(super) fn timetable(
        &self,
        (stages, rollout): (&Stages, &Rollout),
        lasts: Option<Span>,
        budget: Option<&(Keep, Out)>,
        simulation: &Simulation,
        draws: &mut impl Draw,
    ) -> Vec<Stage> {
        let is_regular = |node: &NodeId| !rollout.spares.contains(node);
        match stages {
            Stages::Explicit(stages) => {
                let listed = stages.iter().map(|stage| stage.node).filter(is_regular).collect();
                let nodes = self.within(budget, listed, simulation, draws);
                stages.iter().copied().filter(|stage| nodes.contains(stage.node)).collect()
            }
            Stages::Drawn(selector) => {
                let mut nodes = self.effect().targets(selector, simulation, draws);
                if self.is_rolling() {
                    // A zone includes its parked replicas, which have no process to restart.
                    nodes = nodes.iter().filter(|&node| !simulation.is_parked(node)).filter(is_regular).collect();
                }

                let nodes = self.within(budget, nodes, simulation, draws);
                self.draw(&nodes, lasts.unwrap_or_default(), rollout, draws)
            }
        }
    }

    /// The nodes of `wanted` that the budget leaves.
    fn within(
        &self,
        budget: Option<&(Keep, Out)>,
        wanted: NodeSet,
        simulation: &Simulation,
        draws: &mut impl Draw,
    ) -> NodeSet {
        let allowed = if self.is_rolling() { within_by_turns } else { within };
        allowed(budget, wanted, simulation, draws)
    }

    /// The timetable for these nodes in a fault of this length. Nodes take their draws in ascending order.
    fn draw(&self, nodes: &NodeSet, lasts: Span, rollout: &Rollout, draws: &mut impl Draw) -> Vec<Stage> {
        let mut stages = Vec::new();
        match self {
            Self::Pauses { gap, length } => {
                for node in nodes.iter() {
                    let first = gap.sample(draws);
                    again_and_again(&mut stages, node, first, lasts, || (length.sample(draws), gap.sample(draws)));
                }
            }
            Self::CrashLoop { up, down, .. } => {
                for node in nodes.iter() {
                    again_and_again(&mut stages, node, Span::ZERO, lasts, || (down.sample(draws), up.sample(draws)));
                }
            }
            Self::ClockStrobe { period, .. } => {
                for node in nodes.iter() {
                    again_and_again(&mut stages, node, Span::ZERO, lasts, || (*period, *period));
                }
            }
            Self::RollingRestart { .. } | Self::RollingUpgrade { .. } => {
                stages = rolling_turns(nodes, self.pace(), rollout);
            }
            Self::CorrelatedCrash { likelihood_ppb, within, .. } => {
                for node in nodes.iter() {
                    let is_hit = draws.chance(*likelihood_ppb);
                    let from = Span::from_nanos(draws.in_range(0..=within.as_nanos()));
                    if is_hit && from < lasts {
                        stages.push(Stage { node, from, until: lasts });
                    }
                }
            }
        }
        stages
    }
}

/// Returns one turn for each node: one after the other, or `max_surge` at a time.
pub(super) fn rolling_turns(nodes: &NodeSet, (down, gap): (Span, Span), rollout: &Rollout) -> Vec<Stage> {
    let at_once = rollout.max_surge.max(1);
    let rounds = nodes.len().div_ceil(at_once);

    // A successor that starts beside a replica has another address. So callers that still list the old one cannot reach it.
    let down = match rollout.drain {
        Some(drain) if rollout.max_surge > 0 => down.max(rollout.callers_learn_after - drain.delay),
        _ => down,
    };

    let mut stages = Vec::new();
    for (place, node) in nodes.iter().enumerate() {
        let round = place / at_once;
        let from = turn(down, gap).times(round as u64);
        let is_replaced_by_spare = rollout.max_surge > 0 && round + 1 == rounds;
        let down = if is_replaced_by_spare { down.min(rollout.callers_learn_after).max(LEAST_TURN) } else { down };
        stages.push(Stage { node, from, until: from + down });
    }
    stages
}

/// Adds a node's turns from `first` until the fault ends. `turn` draws the length of each, and the gap after it.
fn again_and_again(
    stages: &mut Vec<Stage>,
    node: NodeId,
    first: Span,
    lasts: Span,
    mut turn: impl FnMut() -> (Span, Span),
) {
    let least_cycle = LEAST_CYCLE.max(Span::from_nanos(lasts.as_nanos() / MOST_TURNS));
    let mut from = first;
    while from < lasts {
        let (length, gap) = turn();
        let until = (from + length.max(LEAST_TURN)).min(lasts);
        stages.push(Stage { node, from, until });
        from = (until + gap).max(from + least_cycle);
    }
}
